//! Mistakes in the fields of a declared object.

/// Invalid field of an object.
#[derive(Debug, PartialEq, Eq)]
pub struct InvalidField {
    /// Path within the object.
    pub field: String,
    /// What is wrong with it.
    pub problem: String,
}

pub(super) fn invalid<T>(field: &str, problem: impl Into<String>) -> Result<T, InvalidField> {
    Err(InvalidField { field: field.to_owned(), problem: problem.into() })
}
