//! Text of a file as a stream: UTF-8 with `\n` at the end of lines, whatever the file has.

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use encoding_rs_io::DecodeReaderBytesBuilder;
use std::{
    cell::Cell,
    fs::File,
    io::{self, BufReader, Read},
    path::Path,
    rc::Rc,
};

/// Maximum size of one record.
const MAX_RECORD: usize = 32 << 20;

/// Size of the start of a file from which its format or header is detected.
const HEAD: u64 = 64 << 10;

/// Number of bytes that were read since the last complete record.
#[derive(Clone, Default)]
pub(super) struct RecordSize(Rc<Cell<usize>>);

impl RecordSize {
    pub fn reset(&self) {
        self.0.set(0);
    }
}

/// Decoded text. Invalid bytes become U+FFFD.
pub(super) struct Input<'r> {
    text: Box<dyn Read + 'r>,
    pub size: RecordSize,
    after_return: bool,
}

impl<'r> Input<'r> {
    /// A byte order mark overrides `encoding`.
    pub fn new(bytes: impl Read + 'r, encoding: &'static Encoding) -> Self {
        let text = DecodeReaderBytesBuilder::new().encoding(Some(encoding)).bom_override(true).build(bytes);
        Self { text: Box::new(text), size: RecordSize::default(), after_return: false }
    }

    /// Reads the start of the text.
    pub fn head(&mut self) -> io::Result<Vec<u8>> {
        let mut head = Vec::new();
        self.take(HEAD).read_to_end(&mut head)?;
        Ok(head)
    }
}

impl Read for Input<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let (read, mut kept) = (self.text.read(buffer)?, 0);
            self.size.0.set(self.size.0.get() + read);
            if self.size.0.get() > MAX_RECORD {
                return Err(io::Error::other("a record is larger than 32 MiB: look for a missing quote or line break"));
            }
            for at in 0..read {
                let byte = buffer[at];
                if !(std::mem::replace(&mut self.after_return, byte == b'\r') && byte == b'\n') {
                    buffer[kept] = if byte == b'\r' { b'\n' } else { byte };
                    kept += 1;
                }
            }
            if kept > 0 || read == 0 {
                return Ok(kept);
            }
        }
    }
}

/// Returns the encoding that the first bytes of a file show, if any.
pub(super) fn marked_encoding(path: &Path) -> io::Result<Option<&'static Encoding>> {
    let mut start = Vec::new();
    File::open(path)?.take(4).read_to_end(&mut start)?;
    match start[..] {
        [b'P', b'K', 3, 4] | [0xd0, 0xcf, 0x11, 0xe0] => {
            Err(io::Error::other("is a workbook or an archive: save it as CSV, or unpack it"))
        }
        [0x1f, 0x8b, ..] => Err(io::Error::other("is compressed: unpack it with gunzip")),
        [1..=0x7f, 0, ..] => Ok(Some(UTF_16LE)),
        [0, 1..=0x7f, ..] => Ok(Some(UTF_16BE)),
        _ => Ok(Encoding::for_bom(&start).map(|(encoding, _)| encoding)),
    }
}

/// Returns Windows-1252, which is a guess, if most characters beyond ASCII are invalid in UTF-8.
pub(super) fn detect_encoding(path: &Path) -> io::Result<&'static Encoding> {
    if let Some(encoding) = marked_encoding(path)? {
        return Ok(encoding);
    }
    let input = Input::new(File::open(path)?, UTF_8);
    let (size, mut last, mut beyond_ascii, mut invalid) = (input.size.clone(), [0; 3], 0_u64, 0_u64);
    for byte in BufReader::new(input).bytes() {
        last = [last[1], last[2], byte?];
        match last {
            [0xef, 0xbf, 0xbd] => invalid += 1,
            [.., 0xc0..=0xff] => beyond_ascii += 1,
            [.., b'\n' | b'}'] => size.reset(),
            _ => {}
        }
    }
    Ok(if 2 * invalid > beyond_ascii { WINDOWS_1252 } else { UTF_8 })
}
