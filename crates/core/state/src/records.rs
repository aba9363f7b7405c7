//! The records that the server stores as documents of [`Kind::Settings`]. Their ids and their JSON are released formats.
//!
//! Each type creates its [`Key`], with which [`Views::get`](crate::views::Views::get) reads it and [`Key::put`] writes it.
//! A reader that cannot return [`Unreadable`] must choose the result that grants nothing.
//!
//! To add a record, list it below, and pin its key and bytes in `records/tests.rs`. `raft` has two more, which only it
//! parses: the format level (`formats`) and the roster (`leases`). If gateway checks read it, also list it in
//! [`permit_reuse`](crate::permit_reuse).

pub mod apis;
pub mod authentication;
pub mod backups;
pub mod changes;
pub mod cluster;
pub mod identities;
pub mod imports;
mod key;
pub mod migrations;
pub mod policies;
pub mod realms;
pub mod registration;
pub mod restrictions;
pub mod scripts;
#[cfg(test)]
mod tests;
pub mod uma;

pub use crate::unreadable::Unreadable;
pub use key::{Key, Record};

use quorate_raft::{Kind, documents};

/// Whether the documents of this kind are records.
pub const fn is_record(kind: Kind) -> bool {
    matches!(kind, Kind::Settings)
}

macro_rules! records {
    ($($record:ty = $($id:expr),+;)+) => {
        $(impl Record for $record {
            const IDS: &'static [&'static str] = &[$($id),+];
        })+

        #[cfg(test)]
        const ALL_IDS: &[&str] = &[$($($id,)+)+];
    };
}

// An id that ends with `/` is a prefix, which the name of each record follows.
records! {
    cluster::ClusterSettings = "cluster";
    cluster::KeyRecord = "master-key-id";
    cluster::Rotation = "master-key";
    cluster::Restores = "restores";
    cluster::Succession = "succession";
    cluster::Closure = "closed";
    cluster::UnfinishedDeletion = documents::DELETION_PREFIX;
    cluster::StagedPart = "staged/";

    backups::BackupLedger = "backups";

    realms::RealmCreation = "realm-created";
    realms::TopLevelRealm = "top-level-realm";
    realms::RealmAlias = "realm-alias/";
    realms::ProviderDeletion = documents::PROVIDER_DELETED;

    identities::UserTombstone = documents::DELETED_USER_PREFIX;
    identities::GroupTombstone = "deleted-user/group/";
    identities::AgentTombstone = "deleted-user/agent/";
    identities::PastSecrets = "deleted-user/secrets/";
    identities::Deprovisioned = "deleted-user/scim/";
    identities::FormerName = "deleted-user/name/";
    identities::SubjectReservation = documents::SUBJECT_PREFIX;
    identities::NameReservation = "subject/name/";
    identities::AddressReservation = "subject/address/";
    identities::LookReservation = "subject/look/";
    identities::GroupNamesGuard = "group-names";
    identities::GroupNestingGuard = "group-nesting";

    migrations::RenamedUsersMigrated = "migration/renamed-users";
    migrations::UnrecordedAttributes = "migration/unrecorded-attributes";
    migrations::AttributesRecorded = "migration/attributes-recorded";

    changes::LastApply = "applied";
    changes::ApplyStamp = "applied-last";
    changes::AppliedObject = "applied-object/";
    changes::EditedDocument = "applied/";
    changes::VersionHistory = documents::HISTORY_PREFIX;

    apis::HostClaims = "api-host/";
    apis::ResourceReservation = "api-resource/";
    apis::ApiTombstone = "api-deleted/";
    apis::TeamsGuard = "teams";
    apis::IssuerDeletions = "deleted-workload-issuer/";
    apis::NoticeRecord = "access-notices/";

    restrictions::StoredRestriction = documents::RESTRICTION_PREFIX;
    restrictions::RestrictionsGuard = "restrictions";

    authentication::DirectoryCheck = "directory-check/";
    authentication::DirectoryGroups = "directory-groups/";
    authentication::NameHistory = "identity-provider/";
    authentication::NodeTypeDefinition = "node-type/";

    scripts::ScriptName = "script-name/";
    scripts::Stored = "environment/";

    policies::PolicyQuestions = "questions/";
    policies::ResourceTypeName = "resource-type-name/";

    registration::ClientUse = "client-use/";
    registration::RegistrationQuota = "open-registrations", "metadata-documents";

    imports::ImportedClient = "imported-client/";
    imports::ImportedMembers = "imported-members/";
    imports::ImportedLoginRules = "imported-login-rules";

    uma::resource::ProtectedResource = "uma/resource/";
    uma::IndexEntry = "uma/owner/", "uma/party/", "uma/requester/", "uma/server/";
    uma::RegistrationsGuard = "uma/registrations/";
    uma::UserLabels = "uma/labels/";
}
