//! Session properties: those that every session has, those that journeys set, and which ones may be changed.
//!
//! Properties that follow from the session itself are not stored; they are computed on request.

use quorate_raft::{Session, sessions::FIRST_SESSION};
use std::{borrow::Cow, collections::BTreeMap};

/// Properties that every session has. They are set by the server, and journeys cannot change them.
const DEFAULTS: [&str; 24] = [
    CONTEXT_ID,
    "amlbcookie",
    "authInstant",
    "AuthLevel",
    AUTH_TYPE,
    "CharSet",
    "clientType",
    "FullLoginURL",
    "Host",
    "HostName",
    "IndexType",
    "Locale",
    "loginURL",
    "OidcSid",
    "Organization",
    "Principal",
    "Principals",
    "Service",
    "successURL",
    "sun.am.UniversalIdentifier",
    "UserId",
    "UserProfile",
    "UserToken",
    "XUSRef",
];

/// Property with the audit id of a session. No two sessions have the same.
pub const CONTEXT_ID: &str = "AMCtxId";

/// Property with the [`Proofs`](crate::identity::proof::Proofs) behind a session.
pub const PROOFS: &str = "am.protected.proofs";

/// Property with the types of the nodes and the names of the modules that the user has passed, separated by `|`. It
/// serves scripts and `amrMappings`, and says nothing about the strength of a login.
pub const AUTH_TYPE: &str = "AuthType";

/// Prefix of the properties that name the clients which get a logout token when the session ends.
pub const LOGOUT_CLIENT: &str = "am.protected.backchannel.";

/// Property from which release 0.4 reads the time of a login that is older than its session, in milliseconds.
pub const FACTOR_TIME: &str = "am.protected.secondFactorTime";

/// Further properties that cannot be set over REST.
const INTERNAL: [&str; 5] = ["SessionHandle", "TokenRestriction", FIRST_SESSION, FACTOR_TIME, PROOFS];

fn is_among(names: &[&str], name: &str) -> bool {
    names.iter().any(|known| known.eq_ignore_ascii_case(name))
}

/// Whether the server sets this property for every session. Names are case-insensitive: `userid` is the same property.
pub fn is_default(name: &str) -> bool {
    is_among(&DEFAULTS, name)
}

/// Whether a property cannot be set over REST.
pub fn is_protected(name: &str) -> bool {
    is_default(name) || is_among(&INTERNAL, name)
}

/// Returns the names in both values of [`AUTH_TYPE`], each once.
pub fn joined_auth_types(first: &str, second: &str) -> String {
    let mut names: Vec<&str> = first.split('|').chain(second.split('|')).filter(|name| !name.is_empty()).collect();
    names.sort_unstable();
    names.dedup();
    names.join("|")
}

/// Maximum length of a property name, in bytes.
pub const MAX_NAME_BYTES: usize = 255;

/// Returns a session property: computed from the session, or else stored, or else a constant.
pub fn get<'s>(session: &'s Session, name: &str) -> Option<Cow<'s, str>> {
    let data = &session.data;
    match name {
        "AuthLevel" => Some(Cow::Owned(data.auth_level.to_string())),
        "Principal" | "Principals" | "sun.am.UniversalIdentifier" => Some(Cow::Borrowed(&data.universal_id)),
        "UserId" | "UserToken" => Some(Cow::Borrowed(&data.name)),
        _ => {
            let stored = data.properties.get(name).map(|value| Cow::Borrowed(&**value));
            stored.or_else(|| fixed(session, name))
        }
    }
}

fn fixed<'s>(session: &'s Session, name: &str) -> Option<Cow<'s, str>> {
    Some(Cow::Borrowed(match name {
        "amlbcookie" => "01",
        "CharSet" => "UTF-8",
        "clientType" => "genericHTML",
        "HostName" => return session.data.properties.get("Host").map(|host| Cow::Borrowed(&**host)),
        "IndexType" => "service",
        "Locale" => "en_US",
        "UserProfile" => "Required",
        _ => return None,
    }))
}

/// Returns all properties of a session, including computed ones.
pub fn all(session: &Session) -> BTreeMap<String, String> {
    let stored = session.data.properties.keys().map(|name| &**name);
    let names = stored.chain(DEFAULTS).chain(INTERNAL);
    names.filter_map(|name| Some((name.to_owned(), get(session, name)?.into_owned()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::principal::universal_id;
    use quorate_raft::{DocumentKey, DurationMs, Kind, LogPosition, RealmPath, SessionData, Timestamp};
    use std::sync::Arc;

    fn session(properties: &[(&str, &str)]) -> Session {
        let realm = RealmPath::from("/alpha");
        let subject = DocumentKey::new(&realm, Kind::User, "demo");
        let data = SessionData {
            universal_id: universal_id(&realm, &subject).into(),
            realm,
            subject,
            generation: LogPosition(1),
            name: "Demo".into(),
            auth_level: 7,
            max_life: DurationMs(1),
            max_idle: DurationMs(1),
            properties: properties.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect(),
        };
        Session { data: Arc::new(data), created: Timestamp(0), used: Timestamp(0) }
    }

    /// Only properties that have a value.
    #[test]
    fn a_session_says_about_itself_what_the_reference_lists() {
        let session =
            session(&[("Host", "192.0.2.1"), ("Service", "ldapService"), ("UserId", "forged"), ("colour", "red")]);
        let all = all(&session);
        for (name, value) in [
            ("amlbcookie", "01"),
            ("AuthLevel", "7"),
            ("CharSet", "UTF-8"),
            ("clientType", "genericHTML"),
            ("colour", "red"),
            ("Host", "192.0.2.1"),
            ("HostName", "192.0.2.1"),
            ("IndexType", "service"),
            ("Locale", "en_US"),
            ("Principal", "id=demo,ou=user,o=alpha,ou=services,ou=am-config"),
            ("Service", "ldapService"),
            ("sun.am.UniversalIdentifier", "id=demo,ou=user,o=alpha,ou=services,ou=am-config"),
            ("UserId", "Demo"),
            ("UserProfile", "Required"),
            ("UserToken", "Demo"),
        ] {
            assert_eq!(all.get(name).map(String::as_str), Some(value), "{name}");
            assert_eq!(get(&session, name).as_deref(), Some(value), "{name}");
        }
        assert_eq!(get(&session, "XUSRef"), None);
        assert_eq!(get(&session, "colours"), None);
    }

    #[test]
    fn what_the_server_sets_nobody_else_does() {
        for name in ["AMCtxId", "amctxid", "Principal", "USERID", "sun.am.UniversalIdentifier"] {
            assert!(is_protected(name), "{name}");
        }
        assert!(!is_protected("colour"));
    }
}
