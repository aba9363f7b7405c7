//! The directory entry of an imported user. Its identifier keeps a later entry with the same name from getting that user.

use super::tie::{EntryId, Tie};
use quorate_app::state::{dn::Dn, links, managers::Manager, user_profile::ALIASES, views::Object};
use quorate_raft::FormatLevel;
use serde::{Deserialize, Serialize};

/// Member of an import's request with the [`ImportedEntry`] for each user name.
pub const MEMBER: &str = "directoryEntries";

/// What a file says about the entry of a user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ImportedEntry {
    /// The attribute with its identifier, and the value.
    pub id: Option<(String, String)>,
    /// Its DN. Without it, the tie holds for all directories.
    pub dn: Option<String>,
    /// Whether the former system signed the user in through the directory.
    pub is_federated: bool,
}

impl ImportedEntry {
    fn tie(&self) -> Option<Tie> {
        let (attribute, value) = self.id.as_ref()?;
        let domain = self.dn.as_deref().and_then(Dn::parse).unwrap_or_default().domain();

        // Keycloak can be configured to use a name in place of an identifier.
        let is_uuid =
            value.bytes().filter(|byte| *byte != b'-').all(|byte| byte.is_ascii_hexdigit()) && value.len() >= 32;
        Some(Tie { id: EntryId::parse(attribute, value).filter(|_| is_uuid)?, domain })
    }

    /// Whether a user is tied to another entry in the same domain, and not to this one.
    pub fn contradicts(&self, user: &Object) -> bool {
        let Some(own) = self.tie() else { return false };
        let ties: Vec<Tie> = ALIASES.all(user).filter_map(|alias| Tie::parse(&Dn::parse(alias)?)).collect();

        ties.iter().any(|tie| tie.domain == own.domain) && !ties.iter().any(|tie| tie.id.has_value_of(&own.id))
    }

    /// Ties a user who has no tie yet, and stores its manager. Needs format level 7.
    pub fn store_in(&self, user: &mut Object) {
        let manager = if self.is_federated { Manager::Directory } else { Manager::Administrator };
        manager.store_in(user, FormatLevel::L7);
        user.extend(self.dn.clone().map(|dn| (links::IMPORTED_ENTRY.to_owned(), dn.into())));

        if let Some(tie) = self.tie().filter(|_| !ALIASES.all(&*user).any(links::is_tie)) {
            let aliases: Vec<String> = ALIASES.all(&*user).map(str::to_owned).chain([tie.to_string()]).collect();
            ALIASES.set(user, aliases);
        }
    }
}
