//! Entries that an administrator has removed from the lists of an object, and that its owners cannot add again.
//!
//! A restriction is recorded in the same way: as the removal of all that is looser than its entry.

use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Maximum number of removals in one list. Beyond it, the whole list is held: no removal is rejected or forgotten.
const MAX_REMOVALS: usize = 100;

/// The same, in bytes of JSON.
const MAX_BYTES: usize = 16 << 10;

/// The list of requests whose routes an administrator has restricted.
pub const RESTRICTED_REQUESTS: &str = "requests";

/// The list of access rules that an administrator has added with conditions.
pub const RESTRICTED_RULES: &str = "rules";

/// An entry that was removed from a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Removal {
    /// Name of the list.
    pub list: String,
    /// The entry; `null` stands for every entry that the list does not have.
    pub entry: Value,
    /// Digest of what a restriction has replaced. Restoring exactly that ends the hold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaced: Option<String>,
}

impl Removal {
    /// Creates the removal of an entry.
    pub fn new(list: &str, entry: impl Into<Value>) -> Self {
        Self { list: list.to_owned(), entry: entry.into(), replaced: None }
    }

    /// Returns the name by which it is listed and released.
    pub fn name(&self) -> String {
        let digest = sha256(self.entry.to_string().as_bytes());
        let kind = if self.is_restriction() { "restricted" } else { "removed" };

        format!("{kind}-{}-{}", self.list, hex::encode(&digest[..4]))
    }

    /// Whether a text has the form of such a name.
    pub fn is_name(text: &str) -> bool {
        text.starts_with("removed-") || text.starts_with("restricted-")
    }

    fn is_restriction(&self) -> bool {
        [RESTRICTED_REQUESTS, RESTRICTED_RULES].contains(&self.list.as_str())
    }

    /// Says what a write does that gives some of it back.
    fn violation(&self) -> String {
        let Self { list, .. } = self;

        match self.is_restriction() {
            true => format!("loosens {list} that an administrator has restricted: {}", self.shown()),
            false => format!("restores what an administrator has removed from {list}: {}", self.shown()),
        }
    }

    pub(super) fn shown(&self) -> Value {
        if self.entry.is_null() { "too many entries to list".into() } else { self.entry.clone() }
    }
}

/// What one write does to the lists of an API or a client.
pub trait ListChange {
    /// Returns the entries that it removes or narrows.
    fn removed(&self) -> Vec<Removal>;

    /// Whether the object has all of a removed entry afterwards.
    fn undoes(&self, removal: &Removal) -> bool;

    /// Returns the field by which the object gains some of a removed entry.
    fn restoring_field(&self, removal: &Removal) -> Option<String>;
}

/// A write that gives back what an administrator has removed.
#[derive(Debug, thiserror::Error)]
#[error(
    "Not allowed {field}: it {}. Leave out this change, or ask an administrator to release the hold `{}`.",
    .removal.violation(), .removal.name()
)]
pub struct Restored {
    /// Path of the entry.
    pub field: String,
    removal: Box<Removal>,
}

/// The removals of one object.
#[derive(Default, Serialize, Deserialize)]
pub struct Removals(pub(super) Vec<Removal>);

impl Removals {
    /// Notes the write of an administrator.
    pub fn note(&mut self, change: &impl ListChange) {
        self.release(|removal| change.undoes(removal));

        for removal in change.removed() {
            self.add(removal);
        }
    }

    /// Holds a removal.
    pub fn add(&mut self, removal: Removal) {
        let whole_list = Removal::new(&removal.list, Value::Null);
        if self.0.contains(&removal) || self.0.contains(&whole_list) {
            return;
        }
        self.0.push(removal);

        let of_list: Vec<&Removal> = self.0.iter().filter(|held| held.list == whole_list.list).collect();
        if of_list.len() > MAX_REMOVALS || json!(of_list).to_string().len() > MAX_BYTES {
            self.release(|held| held.list == whole_list.list);
            self.0.push(whole_list);
        }
    }

    /// Checks the write of an owner.
    ///
    /// # Errors
    /// The first removal of which it restores something.
    pub fn check(&self, change: &impl ListChange) -> Result<(), Restored> {
        for removal in &self.0 {
            if let Some(field) = change.restoring_field(removal) {
                return Err(Restored { field, removal: Box::new(removal.clone()) });
            }
        }
        Ok(())
    }

    /// Ends the selected holds, and returns whether there were any.
    pub fn release(&mut self, is_selected: impl Fn(&Removal) -> bool) -> bool {
        let count = self.0.len();
        self.0.retain(|removal| !is_selected(removal));

        self.0.len() < count
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
