//! Auth0 delivers profiles and password hashes in separate files. Records with the same id are merged, in either order.

use crate::users::{Format, Record, UserFile, UserOptions, auth0, fields::Fields, index::Index};
use serde_json::Value;
use std::io;

/// Replaces the record of a user that has been sent.
const SENT: &str = "";

/// The merged record of each user; `None` unless there are several files of Auth0.
pub(super) struct MergedRecords(Option<Index>);

/// Adds the members that a record lacks. If the two disagree about the account, the stricter one counts.
fn merge(record: &mut Value, other: Value) {
    let (Value::Object(record), Value::Object(other)) = (record, other) else { return };
    for (name, value) in other {
        let is_stricter = (name == "blocked" && value == true) || (name == "email_verified" && value == false);
        if is_stricter || record.get(&name).is_none_or(Value::is_null) {
            record.insert(name, value);
        }
    }
}

impl MergedRecords {
    /// Reads the files.
    pub fn of(files: &[UserFile], options: &UserOptions) -> io::Result<Self> {
        let files: Vec<_> = files.iter().filter(|file| file.format == Format::Auth0).collect();
        if files.len() < 2 {
            return Ok(Self(None));
        }
        let mut index = Index::new()?;
        for file in files {
            file.read(options, &mut |record| {
                let Record::User(Fields { auth0_record: Some(mut record), .. }) = record else { return Ok(()) };
                let Some(id) = auth0::id(&record) else { return Ok(()) };
                if let Some(earlier) = index.get(&id)? {
                    merge(&mut record, serde_json::from_str(&earlier)?);
                }
                index.insert(&id, &record.to_string())
            })?;
        }
        Ok(Self(Some(index)))
    }

    /// Returns all fields of the user that a record is about; `None` if they have been returned before.
    pub fn complete(&mut self, fields: Fields) -> io::Result<Option<Fields>> {
        let Some((index, id)) = self.0.as_mut().zip(fields.auth0_record.as_ref().and_then(auth0::id)) else {
            return Ok(Some(fields));
        };
        let Some(record) = index.get(&id)?.filter(|record| record != SENT) else { return Ok(None) };
        index.insert(&id, SENT)?;
        Ok(Some(auth0::fields(fields.position, &serde_json::from_str(&record)?)))
    }
}
