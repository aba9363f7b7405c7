//! Reading and replacing text files in common encodings. All text files are read with this module.
//!
//! | saved as                                  | read as                                   |
//! |-------------------------------------------|-------------------------------------------|
//! | UTF-8, with or without a byte-order mark  | the text without the mark (RFC 8259 §8.1) |
//! | UTF-16, with a mark or beginning in ASCII | the same text                             |
//! | anything else, such as Windows-1252       | rejected with the line number             |
//!
//! Error messages never quote the file, because it may contain secrets.

use std::{
    borrow::Cow,
    fmt,
    fs::{File, Permissions},
    io::{self, Read, Write},
    path::Path,
};
use zeroize::Zeroizing;

/// Error for a text in an unknown encoding. Guessing the encoding could change characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line} is not UTF-8: save the file as UTF-8")]
pub struct UnknownEncoding {
    line: usize,
}

impl From<UnknownEncoding> for io::Error {
    fn from(unknown: UnknownEncoding) -> Self {
        Self::new(io::ErrorKind::InvalidData, unknown)
    }
}

/// Number of bytes, formatted for messages.
pub struct Size(pub u64);

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            bytes if bytes >= 1 << 20 && bytes % (1 << 20) == 0 => write!(f, "{} MiB", bytes >> 20),
            bytes if bytes >= 1 << 10 && bytes % (1 << 10) == 0 => write!(f, "{} KiB", bytes >> 10),
            bytes => write!(f, "{bytes} bytes"),
        }
    }
}

/// Reads a text file of at most `most` bytes. Larger files are rejected before they are read.
///
/// # Errors
/// Errors of the system, [`UnknownEncoding`], or an error that names the size limit.
pub fn read(path: &Path, most: u64) -> io::Result<String> {
    let bytes = read_bytes(path, most)?;
    Ok(decode(&bytes)?.into_owned())
}

/// Like [`read`], without decoding.
///
/// # Errors
/// Same as [`read`].
pub fn read_bytes(path: &Path, most: u64) -> io::Result<Zeroizing<Vec<u8>>> {
    let file = File::open(path)?;
    let too_large = || io::Error::new(io::ErrorKind::InvalidData, format!("is larger than {}", Size(most)));
    if file.metadata()?.len() > most {
        return Err(too_large());
    }
    let mut bytes = Zeroizing::new(Vec::new());
    // Special files have no length, so the limit is checked again.
    file.take(most + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > most { Err(too_large()) } else { Ok(bytes) }
}

/// Decodes bytes as text.
///
/// # Errors
/// [`UnknownEncoding`].
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, UnknownEncoding> {
    match bytes {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes).map(Cow::Owned),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes).map(Cow::Owned),
        // Text files contain no NUL characters, so the position of the zero byte shows the byte order.
        [1..=0x7f, 0, ..] => utf16(bytes, u16::from_le_bytes).map(Cow::Owned),
        [0, 1..=0x7f, ..] => utf16(bytes, u16::from_be_bytes).map(Cow::Owned),
        [0xef, 0xbb, 0xbf, rest @ ..] => utf8(rest),
        bytes => utf8(bytes),
    }
}

/// Encodes a text as the bytes that [`decode`] has read, with a byte-order mark if they have one.
pub fn encode_like(former: &[u8], text: &str) -> Vec<u8> {
    let as_utf16 = |mark: &str, unit: fn(u16) -> [u8; 2]| {
        mark.encode_utf16().chain(text.encode_utf16()).flat_map(unit).collect::<Vec<u8>>()
    };
    match former {
        [0xff, 0xfe, ..] => as_utf16("\u{feff}", u16::to_le_bytes),
        [0xfe, 0xff, ..] => as_utf16("\u{feff}", u16::to_be_bytes),
        [1..=0x7f, 0, ..] => as_utf16("", u16::to_le_bytes),
        [0, 1..=0x7f, ..] => as_utf16("", u16::to_be_bytes),
        [0xef, 0xbb, 0xbf, ..] => format!("\u{feff}{text}").into_bytes(),
        _ => text.as_bytes().to_vec(),
    }
}

/// Replaces a file atomically: writes a temporary file, flushes it and renames it. Readers see the old or the new file,
/// never a partial one. Without `permissions`, only its owner can read it.
///
/// # Errors
/// Errors of the system.
pub fn replace(path: &Path, bytes: &[u8], permissions: Option<Permissions>) -> io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut draft = tempfile::NamedTempFile::new_in(folder)?;
    draft.write_all(bytes)?;
    if let Some(permissions) = permissions {
        draft.as_file().set_permissions(permissions)?;
    }
    draft.as_file().sync_all()?;

    draft.persist(path).map_err(|error| error.error)?;
    File::open(folder)?.sync_all()
}

fn utf8(bytes: &[u8]) -> Result<Cow<'_, str>, UnknownEncoding> {
    std::str::from_utf8(bytes).map(Cow::Borrowed).map_err(|error| {
        let before = bytes.get(..error.valid_up_to()).unwrap_or_default();
        UnknownEncoding { line: 1 + before.iter().filter(|byte| **byte == b'\n').count() }
    })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, UnknownEncoding> {
    let (pairs, rest) = bytes.as_chunks::<2>();
    let mut text = String::with_capacity(pairs.len());
    for character in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        match character {
            Ok(character) => text.push(character),
            Err(_) => return Err(UnknownEncoding { line: text.lines().count().max(1) }),
        }
    }
    if rest.is_empty() { Ok(text) } else { Err(UnknownEncoding { line: text.lines().count().max(1) }) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(unit).collect()
    }

    #[test]
    fn one_text_has_many_forms() {
        let text = "{\"a\": \"schlüssel 😀\"}\r\n";
        let marked = format!("\u{feff}{text}");
        for bytes in [
            text.as_bytes().to_vec(),
            marked.as_bytes().to_vec(),
            utf16(text, u16::to_le_bytes),
            utf16(text, u16::to_be_bytes),
            utf16(&marked, u16::to_le_bytes),
            utf16(&marked, u16::to_be_bytes),
        ] {
            assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:?}");
            assert_eq!(encode_like(&bytes, text), bytes);
        }
        assert_eq!(decode(b"").as_deref(), Ok(""));
    }

    #[test]
    fn an_encoding_that_cannot_be_known_is_refused_with_its_line() {
        assert_eq!(decode(b"a\nb\nschl\xfcssel\n").expect_err("Windows-1252").line, 3);
        let half = [utf16("ab\nc", u16::to_le_bytes), vec![0x00, 0xd8]].concat();
        assert_eq!(decode(&half).expect_err("half a character").line, 2);
        let odd = [utf16("ab", u16::to_le_bytes), vec![b'c']].concat();
        assert!(decode(&odd).is_err());
    }

    #[test]
    fn a_file_has_a_largest_size() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        fs::write(file.path(), "\u{feff}12345").expect("written");
        assert_eq!(read(file.path(), 8).expect("fits"), "12345");
        let error = read(file.path(), 7).expect_err("too large");
        assert_eq!(error.to_string(), "is larger than 7 bytes");
        assert_eq!([Size(1 << 20), Size(3 << 10)].map(|size| size.to_string()), ["1 MiB", "3 KiB"]);
    }
}
