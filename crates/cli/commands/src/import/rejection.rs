//! Why the server has rejected the write of an object, with the field of its file.

use crate::{admin::Reply, transfer::Item};
use quorate_crest::Cause;
use quorate_files::{InvalidField, ObjectKind, clients::table::field_in_file};

/// A rejected write.
#[derive(Clone)]
pub struct Rejection {
    /// The message, which begins with the status if it is the server's.
    message: String,
    /// The path of the field as the server has it, and as the file has it.
    field: Option<(String, String)>,
    cause: Option<Cause>,
}

impl Rejection {
    /// Reads the response to the write of `item`.
    pub(super) fn of(item: &Item, reply: &Reply) -> Self {
        let in_file = |field: String| {
            let own = field_in_file(&field).filter(|_| item.kind.is(ObjectKind::Client)).unwrap_or(&field).to_owned();
            (field, own)
        };

        Self { message: reply.message(), field: reply.field().map(in_file), cause: reply.cause() }
    }

    /// Returns the note for a report. For a declared object, it begins with file and line.
    pub(super) fn note(&self, item: &Item) -> String {
        let Some(origin) = &item.origin else { return self.message.clone() };

        match &self.field {
            Some((_, field)) if !self.message.contains(field) => {
                format!("{}: {field}: {}", origin.of(field), self.message)
            }
            Some((_, field)) => format!("{}: {}", origin.of(field), self.message),
            None => format!("{}: {}", origin.of(""), self.message),
        }
    }

    /// Returns the path of the field as the file has it.
    pub(super) fn field_in_file(&self) -> Option<&str> {
        self.field.as_ref().map(|(_, field)| field.as_str())
    }

    /// Returns it as the error of a field, which is `body` if none is known.
    pub fn invalid_field(&self) -> InvalidField {
        let text = self.message.trim_start_matches(|c: char| c.is_ascii_digit() || c == ' ');
        let Some((of_server, field)) = &self.field else {
            return InvalidField { field: "body".to_owned(), problem: text.trim_end_matches('.').to_owned() };
        };

        // AM's message for such a value has only the label of its attribute.
        let problem =
            match text.split_once(&format!("{of_server}: ")).or_else(|| text.split_once(&format!("{field}: "))) {
                _ if self.cause == Some(Cause::InvalidValue) => {
                    "has an invalid value; `quorate schema` describes the valid ones"
                }
                Some((_, problem)) => problem,
                None => text,
            };
        InvalidField { field: field.clone(), problem: problem.trim_end_matches('.').to_owned() }
    }
}

impl From<String> for Rejection {
    fn from(message: String) -> Self {
        Self { message, field: None, cause: None }
    }
}
