//! The keys and bytes that releases have stored. A change of an expected value breaks their data.

use super::ALL_IDS;
use crate::{
    records::{
        apis::{ApiTombstone, HostClaims, IssuerDeletions, NoticeRecord, ResourceReservation, TeamsGuard},
        authentication::{DirectoryCheck, DirectoryGroups, NameHistory, NodeTypeDefinition},
        backups::BackupLedger,
        changes::{AppliedObject, ApplyStamp, EditedDocument, LastApply, VersionHistory},
        cluster::{
            CLUSTER_SETTINGS, Closure, LAST_ROTATION, MASTER_KEY, RESTORES, SUCCESSION, StagedPart, UnfinishedDeletion,
        },
        identities::{
            AddressReservation, AgentTombstone, Deprovisioned, FormerName, GroupNamesGuard, GroupNestingGuard,
            GroupTombstone, LookReservation, NameReservation, PastSecrets, SubjectReservation, UserTombstone,
        },
        imports::{ImportedClient, ImportedLoginRules, ImportedMembers},
        key::{Key, Record},
        migrations::{AttributesRecorded, RenamedUsersMigrated, UnrecordedAttributes},
        policies::{PolicyQuestions, ResourceTypeName},
        realms::{ProviderDeletion, RealmAlias, RealmCreation, TopLevelRealm},
        registration::{ClientUse, RegistrationQuota},
        restrictions::{RestrictionsGuard, StoredRestriction},
        scripts::{ScriptName, Stored},
        uma::{IndexEntry, RegistrationsGuard, Relation, UserLabels, resource::ProtectedResource},
    },
    views::Entry,
};
use quorate_raft::{
    Document, DocumentKey, Kind, LogPosition, Precondition, RealmPath,
    documents::{Change, DELETED_USER_PREFIX, SUBJECT_PREFIX},
    formats,
};
use serde::{Serialize, de::DeserializeOwned};
use std::sync::Arc;

/// SHA-256 of `a`.
const DIGEST: &str = "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb";

fn realm() -> RealmPath {
    RealmPath::from("/r")
}

fn document(body: &str) -> Document {
    Document {
        body: body.as_bytes().into(),
        revision: LogPosition(1),
        generation: LogPosition(1),
        references: Vec::new(),
    }
}

/// Checks the realm and id of `key`, that `body` is read and written back unchanged, and that another form is an error.
#[track_caller]
fn pin<R: Record + Serialize + DeserializeOwned>(key: &Key<R>, place: &str, body: &str) {
    assert_eq!(format!("{} {}", key.realm, key.id), place);
    assert!(R::is_at(key));

    let record = key.parse(&document(body)).expect("readable");
    let Change::Put { body: written, .. } = key.put(Precondition::Any, &record).change else { panic!("not stored") };
    assert_eq!(String::from_utf8_lossy(&written), body);

    assert!(Entry::new(Arc::new(document(body))).record(key).is_ok());
    assert!(Entry::new(Arc::new(document("null"))).record(key).is_err());
}

#[test]
fn no_id_belongs_to_two_types() {
    let roster = DocumentKey::of_roster();
    let mut ids: Vec<&str> = ALL_IDS.to_vec();
    ids.extend([&*roster.id, &*formats::key().id]);

    for (position, id) in ids.iter().enumerate() {
        assert!(!ids[..position].contains(id), "{id} is listed twice");
    }

    for prefix in ids.iter().copied().filter(|id| id.ends_with('/')) {
        // Only digests follow these two, and a digest has no slash.
        let has_digests = [DELETED_USER_PREFIX, SUBJECT_PREFIX].contains(&prefix);

        for rest in ids.iter().filter_map(|id| id.strip_prefix(prefix)) {
            assert!(rest.is_empty() || (has_digests && rest.contains('/')), "{prefix} overlaps {prefix}{rest}");
        }
    }
}

#[test]
fn formats_of_cluster() {
    pin(&*CLUSTER_SETTINGS, "/ cluster", r#"{"baseUrl":"https://a","contextPath":"/am"}"#);
    pin(&*MASTER_KEY, "/ master-key-id", r#"{"isProvisional":false,"keyId":"k","rotation":1}"#);
    pin(&*LAST_ROTATION, "/ master-key", r#"{"former":["f"],"isComplete":true,"keyId":"k","number":1,"started":2}"#);
    pin(&*RESTORES, "/ restores", r#"{"series":[1]}"#);
    pin(&*SUCCESSION, "/ succession", r#"{"cluster":"b","replaced":[{"addresses":["h:1"],"id":"a"}]}"#);
    pin(&Closure::key(), "/ closed", "{}");

    assert_eq!(*Closure::key(), DocumentKey::of_closure());
    assert_eq!(&*StagedPart::key("1/a", 2).id, "staged/1/a/2");
    assert!(UnfinishedDeletion::is_at(&DocumentKey::new(&realm(), Kind::Group, "g").of_deletion()));
    assert!(!super::cluster::Rotation::is_at(&MASTER_KEY), "an id without a slash is no prefix");
}

#[test]
fn formats_of_backups() {
    pin(&BackupLedger::key(), "/ backups", r#"{"cluster":"c","latest":null,"series":1,"since":2}"#);

    let body = concat!(
        r#"{"cluster":"c","latest":{"bytes":3,"name":"quorate-20261225T020000Z-5f3a9c0e12b4d786-2.backup","#,
        r#""place":"p"},"series":1,"since":2}"#
    );
    pin(&BackupLedger::key(), "/ backups", body);
}

#[test]
fn formats_of_realms() {
    pin(&RealmCreation::key(&realm()), "/r realm-created", r#"{"at":1}"#);
    pin(&TopLevelRealm::key(), "/ top-level-realm", r#"{"aliases":["a"]}"#);
    pin(&RealmAlias::key("A"), "/ realm-alias/a", r#"{"realm":"/r"}"#);
    pin(&ProviderDeletion::key(&realm()), "/r oauth-oidc-deleted", "{}");
}

#[test]
fn formats_of_identities() {
    for body in ["{}", r#"{"subject":null,"thing":false}"#, r#"{"subject":"s","thing":true}"#] {
        pin(&UserTombstone::key(&realm(), "A"), &format!("/r deleted-user/{DIGEST}"), body);
    }
    for body in ["{}", r#"{"takenBy":"g"}"#] {
        pin(&GroupTombstone::key(&realm(), "A"), &format!("/r deleted-user/group/{DIGEST}"), body);
    }
    for body in ["{}", r#"{"owners":[]}"#, r#"{"owners":[{"team":"t"},{"group":"g"},{"client":"c"}]}"#] {
        pin(&AgentTombstone::key(&realm(), "A"), &format!("/r deleted-user/agent/{DIGEST}"), body);
    }
    pin(
        &PastSecrets::key(&realm(), "a"),
        &format!("/r deleted-user/secrets/{DIGEST}"),
        r#"{"ended":["e"],"replaced":["r"]}"#,
    );
    for body in [r#"{"user":null}"#, r#"{"user":"u"}"#] {
        pin(&FormerName::key(&realm(), "A"), &format!("/r deleted-user/name/{DIGEST}"), body);
    }
    for body in [r#"{"client":"c"}"#, r#"{"user":"u"}"#] {
        pin(&SubjectReservation::key(&realm(), "A"), &format!("/r subject/{DIGEST}"), body);
    }

    pin(&NameReservation::key(&realm(), "A"), &format!("/r subject/name/{DIGEST}"), r#"{"user":"u"}"#);
    pin(&AddressReservation::key(&realm(), "A"), &format!("/r subject/address/{DIGEST}"), r#"{"user":"u"}"#);
    pin(&LookReservation::key(&realm(), "A"), &format!("/r subject/look/{DIGEST}"), "{}");
    pin(&GroupNamesGuard::key(&realm()), "/r group-names", "{}");
    pin(&GroupNestingGuard::key(&realm()), "/r group-nesting", "{}");

    assert!(
        UserTombstone::key(&realm(), "a").parse(&document(r#"{"thing":1}"#)).is_err(),
        "it is not that of a client"
    );
}

#[test]
fn formats_of_migrations() {
    pin(&RenamedUsersMigrated::key(), "/ migration/renamed-users", "{}");
    pin(&UnrecordedAttributes::key(&realm()), "/r migration/unrecorded-attributes", r#"{"attributes":["a"]}"#);
    pin(&AttributesRecorded::key(), "/ migration/attributes-recorded", "{}");
}

#[test]
fn formats_of_changes() {
    pin(&LastApply::key(&realm()), "/r applied", r#"{"at":1,"by":"u","objects":{"apis":["a"]}}"#);
    pin(&LastApply::key(&realm()), "/r applied", r#"{"at":1,"by":"u","objects":{},"sources":{"s":{"apis":["a"]}}}"#);
    pin(&ApplyStamp::key(&realm()), "/r applied-last", r#"{"at":1,"by":"u"}"#);
    pin(&AppliedObject::key(&realm(), "apis", "a"), "/r applied-object/apis a", r#"{"sources":[null,"s"]}"#);
    pin(
        &EditedDocument::key(&realm(), "Api a"),
        "/r applied/Api a",
        r#"{"document":"Api a","edits":[{"at":1,"by":"u","members":["m"],"operation":"changed"}],"isNew":false}"#,
    );
    pin(&VersionHistory::key(&DocumentKey::new(&realm(), Kind::Api, "a")), "/r history/Api/a", r#"{"deflated":"d"}"#);
}

#[test]
fn formats_of_apis() {
    pin(&HostClaims::key(&realm(), "h"), "/r api-host/h", r#"{"a":"/v1"}"#);
    pin(&ResourceReservation::key(&realm(), "https://h/a"), "/r api-resource/https://h/a", r#"{"api":"a"}"#);
    pin(&ApiTombstone::key(&realm(), "A"), "/r api-deleted/a", "{}");
    pin(&TeamsGuard::key(&realm()), "/r teams", r#"{"after":null}"#);
    pin(&IssuerDeletions::key(&realm(), "i"), "/r deleted-workload-issuer/i", r#"{"count":1}"#);

    pin(&RestrictionsGuard::key(&realm()), "/r restrictions", r#"{"after":7}"#);
    for body in [
        r#"{"author":"u","clients":["c"],"created":1,"expires":"2027-02-01T00:00:00Z","name":"N","reason":"r"}"#,
        r#"{"apis":["a"],"author":"u","created":1,"name":"N","routes":[{"methods":["POST"],"path":"/*"}]}"#,
    ] {
        pin(&StoredRestriction::key(&realm(), "N"), "/r restriction/N", body);
    }

    for body in [
        r#"{"api":"a","client":"c","request":"r","type":"accessRequested"}"#,
        r#"{"api":"a","client":"c","request":"r","type":"accessApproved"}"#,
        r#"{"api":"a","client":"c","request":"r","type":"accessRejected"}"#,
        r#"{"api":"a","client":"c","done":true,"expires":"e","type":"accessExpiring"}"#,
    ] {
        pin(&NoticeRecord::key(&realm(), "n"), "/r access-notices/n", body);
    }
}

#[test]
fn formats_of_authentication() {
    let source = DocumentKey::new(&realm(), Kind::Node, "T/n");

    pin(&DirectoryCheck::key(&source), "/r directory-check/T/n", r#"{"completed":1,"problem":null}"#);
    pin(&NameHistory::key(&realm(), "P"), "/r identity-provider/P", r#"{"epoch":1,"issuer":"i"}"#);
    pin(&NodeTypeDefinition::key("a-1"), "/ node-type/a-1", r#"{"displayName":"A","serviceName":"a","tags":[]}"#);
}

#[test]
fn formats_of_scripts() {
    pin(&ScriptName::key(&realm(), "A"), "/r script-name/a", r#"{"id":"i"}"#);

    let variable = concat!(
        r#"{"about":{"changed":1,"changed_by":"u","description":"d"},"#,
        r#""expression":"int","kind":"variable","value":"1"}"#
    );
    pin(&Stored::key(&realm(), "esv-a"), "/r environment/esv-a", variable);

    let secret = concat!(
        r#"{"about":{"changed":1,"changed_by":"u","description":"d"},"encoding":"pem","in_placeholders":true,"#,
        r#""is_shared":false,"kind":"secret","versions":[{"created":1,"number":1,"sealed":"s","status":"ENABLED"}]}"#
    );
    pin(&Stored::key(&realm(), "esv-a"), "/r environment/esv-a", secret);
}

#[test]
fn formats_of_policies() {
    pin(
        &PolicyQuestions::key(&realm(), "A"),
        "/r questions/a",
        r#"{"questions":[{"action":"GET","claims":{"sub":"u"},"environment":{},"expected":true,"resource":"r"}]}"#,
    );
    pin(&ResourceTypeName::key(&realm(), "A"), "/r resource-type-name/a", r#"{"uuid":"u"}"#);
}

#[test]
fn formats_of_registration() {
    pin(&ClientUse::key(&realm(), "C"), "/r client-use/C", r#"{"at":1}"#);
    pin(&RegistrationQuota::of_addresses(&realm()), "/r open-registrations", r#"{"addresses":{"a":1}}"#);
    pin(&RegistrationQuota::of_users(&realm()), "/r metadata-documents", r#"{"addresses":{"a":1}}"#);
}

#[test]
fn formats_of_imports() {
    let group = DocumentKey::new(&realm(), Kind::Group, "a");

    pin(
        &ImportedClient::key(&realm(), "a"),
        &format!("/r imported-client/{DIGEST}"),
        r#"{"id":"a","source":null,"verifier":null}"#,
    );
    pin(&ImportedMembers::key(&group, 2), &format!("/r imported-members/{DIGEST}/2"), r#"{"members":"m"}"#);
    pin(&ImportedLoginRules::key(&realm()), "/r imported-login-rules", r#"{"restrictsLogins":true}"#);
}

#[test]
fn formats_of_uma() {
    let hash = &DIGEST[..32];

    for (relation, name) in [
        (Relation::Owner, "owner"),
        (Relation::Party, "party"),
        (Relation::Requester, "requester"),
        (Relation::Server, "server"),
    ] {
        pin(&IndexEntry::key(&realm(), relation, "a", "i"), &format!("/r uma/{name}/{hash}/i"), "{}");
    }
    pin(&RegistrationsGuard::key(&realm(), "a"), &format!("/r uma/registrations/{hash}"), "{}");
    pin(
        &UserLabels::key(&realm(), "a"),
        &format!("/r uma/labels/{hash}"),
        r#"{"labels":[{"id":"l","name":"n","resourceSetIds":["i"],"type":"STAR"}]}"#,
    );

    let body = concat!(
        r#"{"denials":{"d":1},"description":{"labels":[],"resource_scopes":["s"]},"#,
        r#""history":[{"at":1,"number":0,"party":null,"type":"Policy_Created"}],"id":"i","keeps_policy":true,"#,
        r#""owner":"o","requests":[{"at":1,"id":"r","party":"p","scopes":["s"]}],"scopes":{"s":1},"serial":1,"#,
        r#""server":"c","shares":[{"active":true,"by":"o","created":1,"modified":1,"scopes":{"s":1},"with":"w"}]}"#
    );
    pin(&ProtectedResource::key(&realm(), "i"), "/r uma/resource/i", body);
}

#[test]
fn formats_of_managers() {
    let digest = "6f1a220decf545d8c0c7836e13039f318d27933c080944e1dddb7d6f315932e0";
    pin(&Deprovisioned::of_name(&realm(), "A"), &format!("/r deleted-user/scim/{digest}"), "{}");

    let digest = "2aef382cf7688ec73867da6ec1d24ff090f54daff671b0f82ee73be24d1d6363";
    pin(&Deprovisioned::of_identifier(&realm(), "A"), &format!("/r deleted-user/scim/{digest}"), "{}");

    let source = DocumentKey::new(&realm(), Kind::AuthenticationModule, "ldap/a");
    let body = r#"{"generation":1,"groups":{"cn=a":{"dn":"cn=b","id":"entryUUID=7","isMissing":false}}}"#;
    pin(&DirectoryGroups::key(&source), "/r directory-groups/ldap/a", body);

    pin(&NameHistory::key(&realm(), "a"), "/r identity-provider/a", r#"{"epoch":0,"issuer":"i","scimClients":["c"]}"#);
}
