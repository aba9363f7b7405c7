//! A large file that reaches the disk while it is written.
//!
//! Otherwise the kernel collects its pages, and writes them at once. Flushes of the Raft log on the same disk then wait
//! for hundreds of milliseconds, and all requests with them.

use std::{
    fs::File,
    io::{self, Write},
};

/// Number of written bytes after which the file is flushed.
const FLUSH_EVERY: usize = 4 << 20;

/// A file that is flushed to disk every few megabytes.
#[derive(Debug)]
pub struct PacedFile {
    file: File,
    unflushed: usize,
}

impl PacedFile {
    /// Wraps a file that is open for writing.
    pub const fn new(file: File) -> Self {
        Self { file, unflushed: 0 }
    }

    /// Flushes what was written since the last flush to disk.
    ///
    /// # Errors
    /// Those of `fdatasync(2)`.
    pub fn sync(&mut self) -> io::Result<()> {
        if self.unflushed > 0 {
            self.file.sync_data()?;
            self.unflushed = 0;
        }
        Ok(())
    }
}

impl Write for PacedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.unflushed >= FLUSH_EVERY {
            match self.sync() {
                // A pipe or a device cannot be flushed, and need not be.
                Err(error) if error.kind() == io::ErrorKind::InvalidInput => self.unflushed = 0,
                flushed => flushed?,
            }
        }
        self.file.write(bytes).inspect(|written| self.unflushed += written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unflushed_bytes_are_bounded_also_for_a_device() {
        let mut file = PacedFile::new(File::create("/dev/null").unwrap());
        for _ in 0..20 {
            file.write_all(&[0; 500_000]).unwrap();
            assert!((1..FLUSH_EVERY + 500_000).contains(&file.unflushed));
        }
    }
}
