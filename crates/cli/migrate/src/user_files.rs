//! Finds the files with users among the files of an import.

use crate::users::{self, UserFile, UserOptions};
use quorate_commands::import::sources::{Sources, is_hidden};
use std::path::Path;

/// Checks and returns the files with users.
pub(crate) fn take(sources: &mut Sources, options: &UserOptions) -> Result<Vec<UserFile>, Vec<String>> {
    let named = std::mem::take(&mut sources.user_files).into_iter().map(|(path, format)| (path, format, true));
    let found = sources.unread.iter().filter(|path| is_user_file(path));
    let found: Vec<_> = found.filter_map(|path| Some((path.clone(), users::format_of_file(path)?, false))).collect();
    let (mut checked, mut empty) = (Vec::new(), None);
    for (path, format, is_named) in named.chain(found) {
        let file = match UserFile::check(&path, format, options) {
            // A directory may have tables about other things.
            Err(_) if !is_named && format == users::Format::Csv => continue,
            checked => checked.map_err(|error| vec![format!("{}: {error}", path.display())])?,
        };
        sources.unread.retain(|unread| *unread != path);
        if file.is_empty() {
            let error = vec![format!("{}: has no users or groups", path.display())];
            if is_named && format != users::Format::Ldif {
                return Err(error);
            }
            empty = empty.or(is_named.then_some(error));
            continue;
        }
        checked.push(file);
    }
    if let Some(error) = empty.filter(|_| checked.is_empty()) {
        return Err(error);
    }
    users::check_one_realm(&checked).map_err(|error| vec![error])?;
    Ok(checked)
}

/// Whether the name of a file in a directory says that it has users.
fn is_user_file(path: &Path) -> bool {
    let extension = path.extension().unwrap_or_default();
    !is_hidden(path)
        && ["ldif", "ldf", "ndjson", "jsonl", "csv", "tsv"].iter().any(|own| extension.eq_ignore_ascii_case(own))
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_commands::import::sources::{FileOptions, collect};
    use std::fs;

    #[test]
    fn a_directory_may_hold_lines_of_users_in_a_json_file() {
        let directory = tempfile::tempdir().expect("a directory");
        let user = "{\"email\": \"ann@example.com\"}\n";
        fs::write(directory.path().join("author.json"), user).expect("written");
        fs::write(directory.path().join("users.json"), user.repeat(2)).expect("written");

        let found =
            collect(&[directory.path().to_owned()], &FileOptions::default(), users::format_of_file).expect("sources");
        assert_eq!(found.user_files, [(directory.path().join("users.json"), users::Format::Auth0)]);
    }
}
