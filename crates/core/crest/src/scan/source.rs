//! Where a search gets its rows: from memory, or from the state store.

use quorate_app::state::views::{Ordered, Row, StoredRows};
use std::{borrow::Cow, sync::Arc};

/// Rows in the order of their lower-case ids.
pub trait Source: Send + 'static {
    /// Returns the rows from this lower-case id on.
    fn since<'s>(&'s self, folded: &str) -> impl Iterator<Item = Cow<'s, Row>> + use<'s, Self>;

    /// Returns the rows if they are on disk.
    fn stored(&self) -> Option<&StoredRows>;
}

impl Source for Ordered {
    fn since<'s>(&'s self, folded: &str) -> impl Iterator<Item = Cow<'s, Row>> + use<'s> {
        self.since(folded).map(Cow::Borrowed)
    }

    fn stored(&self) -> Option<&StoredRows> {
        None
    }
}

impl Source for StoredRows {
    fn since<'s>(&'s self, folded: &str) -> impl Iterator<Item = Cow<'s, Row>> + use<'s> {
        self.since(folded).map(Cow::Owned)
    }

    fn stored(&self) -> Option<&StoredRows> {
        Some(self)
    }
}

/// A row that matches. Of one from the disk only the id is kept, because all of them need not fit into memory.
pub(super) enum Found<'r> {
    Resident(&'r Row),
    Stored(Arc<str>),
}

impl<'r> Found<'r> {
    pub fn of(row: Cow<'r, Row>) -> Self {
        match row {
            Cow::Borrowed(row) => Self::Resident(row),
            Cow::Owned(row) => Self::Stored(row.id),
        }
    }

    pub fn id(&self) -> &Arc<str> {
        match self {
            Self::Resident(row) => &row.id,
            Self::Stored(id) => id,
        }
    }

    /// Returns the position in the order of ids.
    pub fn place(&self) -> (&str, &str) {
        match self {
            Self::Resident(row) => (&row.folded, &row.id),
            Self::Stored(id) => (id, id),
        }
    }

    pub fn resident(self) -> Option<&'r Row> {
        if let Self::Resident(row) = self { Some(row) } else { None }
    }
}
