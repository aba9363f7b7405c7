//! Messages between a node and the processes that run its scripts: a kind and a few texts, each with its length.

use crate::Job;
use std::io::{self, Read};

/// Largest message, bytes.
pub const MAX_BYTES: usize = 16 << 20;

/// Most bytes of messages that are sent together. A socket takes them at once, so the two sides never both wait to write.
pub const BATCH_BYTES: usize = 64 << 10;

/// Text in the last message of a worker.
pub const LAST: &str = "last";

/// Kind of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Kind {
    /// To the worker: context, source, input, limits, setting.
    Run = 1,
    /// From the worker: name and input of a question.
    Ask = 2,
    /// To the worker: the answer, as JSON.
    Answer = 3,
    /// To the worker: an error instead of an answer.
    Error = 4,
    /// From the worker: level and text of a log line.
    Log = 5,
    /// From the worker: the result, as JSON, and [`LAST`] if the worker ends now.
    Done = 6,
    /// From the worker: [`Failure`](crate::Failure), as JSON, and [`LAST`] if the worker ends now.
    Failed = 7,
    /// To the worker: like [`Run`](Self::Run), but the source is only compiled.
    Compile = 8,
    /// To the worker: like [`Run`](Self::Run), with a program in Rego.
    Rego = 9,
    /// To the worker: like [`Run`](Self::Run), but the script is stopped if it asks or takes long. Further ones may follow
    /// before its result.
    Attempt = 10,
}

impl Kind {
    const ALL: [Self; 10] = [
        Self::Run,
        Self::Ask,
        Self::Answer,
        Self::Error,
        Self::Log,
        Self::Done,
        Self::Failed,
        Self::Compile,
        Self::Rego,
        Self::Attempt,
    ];
}

/// A message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// Kind.
    pub kind: Kind,
    /// Texts.
    pub parts: Vec<String>,
}

fn invalid(what: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

fn length(bytes: usize) -> io::Result<[u8; 4]> {
    match u32::try_from(bytes) {
        Ok(length) if bytes <= MAX_BYTES => Ok(length.to_le_bytes()),
        _ => Err(invalid("the message is too large")),
    }
}

impl Message {
    /// Encodes a message, with its length in front.
    ///
    /// # Errors
    /// If it is too large.
    pub fn encode(kind: Kind, parts: &[&str]) -> io::Result<Vec<u8>> {
        let size = 1 + parts.iter().map(|part| 4 + part.len()).sum::<usize>();
        let mut bytes = Vec::with_capacity(4 + size);
        bytes.extend(length(size)?);
        bytes.push(kind as u8);
        for part in parts {
            bytes.extend(length(part.len())?);
            bytes.extend(part.as_bytes());
        }
        Ok(bytes)
    }

    /// Returns the size of the message that begins with these four bytes.
    ///
    /// # Errors
    /// If it is too large.
    pub fn size(head: [u8; 4]) -> io::Result<usize> {
        let size = u32::from_le_bytes(head) as usize;
        if size <= MAX_BYTES { Ok(size) } else { Err(invalid("the message is too large")) }
    }

    /// Decodes a message without its length.
    ///
    /// # Errors
    /// If it is malformed.
    pub fn decode(bytes: &[u8]) -> io::Result<Self> {
        let malformed = || invalid("the message is malformed");
        let (kind, mut rest) = bytes.split_first().ok_or_else(malformed)?;
        let kind = Kind::ALL.into_iter().find(|known| *known as u8 == *kind).ok_or_else(malformed)?;
        let mut parts = Vec::new();
        while !rest.is_empty() {
            let (head, tail) = rest.split_first_chunk::<4>().ok_or_else(malformed)?;
            let (part, tail) = tail.split_at_checked(u32::from_le_bytes(*head) as usize).ok_or_else(malformed)?;
            parts.push(String::from_utf8(part.to_vec()).map_err(|_| malformed())?);
            rest = tail;
        }
        Ok(Self { kind, parts })
    }

    /// Returns a part; empty if there is none.
    pub fn part(&self, index: usize) -> &str {
        self.parts.get(index).map_or("", String::as_str)
    }
}

impl Job<'_> {
    /// Returns the message that gives this script to a worker.
    pub(super) fn message(&self, kind: Kind) -> io::Result<Vec<u8>> {
        let (input, setting) = (serde_json::to_string(&self.input)?, serde_json::to_string(&self.setting)?);
        Message::encode(kind, &[self.context, &self.source, &input, &serde_json::to_string(&self.limits)?, &setting])
    }
}

/// Reads a message.
///
/// # Errors
/// If the connection is broken or the message malformed.
pub fn read(socket: &mut impl Read) -> io::Result<Message> {
    let mut head = [0; 4];
    socket.read_exact(&mut head)?;
    let mut bytes = vec![0; Message::size(head)?];
    socket.read_exact(&mut bytes)?;
    Message::decode(&bytes)
}
