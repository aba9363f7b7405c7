//! Gives each exported object a file of its own, also on file systems that ignore case, as those of macOS and Windows do.

use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use serde_json::Value;
use std::{
    collections::HashSet,
    fs, io,
    path::{Path, PathBuf},
};

/// The paths that an export has used, as digests of their lower case.
#[derive(Default)]
pub struct DistinctPaths(HashSet<[u8; 32]>);

impl DistinctPaths {
    /// Returns `NAME.KIND.json` in `directory`, or `NAME+DIGEST.KIND.json` if that path is taken in any case. `name` is
    /// percent-encoded, so it has no `+`. `object` is the member of the file and the object's ID in it.
    ///
    /// If an earlier export has left the object under the other name, that file is removed.
    pub fn claim(&mut self, directory: &Path, name: &str, kind: &str, object: (&str, &str)) -> io::Result<PathBuf> {
        let (member, id) = object;
        let digest = hex::encode(&sha256(id.as_bytes())[..8]);
        let plain = directory.join(format!("{name}.{kind}.json"));
        let with_digest = directory.join(format!("{name}+{digest}.{kind}.json"));

        let is_free = self.0.insert(sha256(plain.to_string_lossy().to_lowercase().as_bytes()));
        let (path, other) = if is_free { (plain, with_digest) } else { (with_digest, plain) };

        // Where case is ignored, the plain name leads to the file of the other object.
        if contains(&other, member, id) {
            fs::remove_file(other)?;
        }
        Ok(path)
    }
}

fn contains(file: &Path, member: &str, id: &str) -> bool {
    let content: Option<Value> = fs::read(file).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
    content.is_some_and(|content| content[member].get(id).is_some())
}
