//! A user's password, second factors and linked provider accounts, as the user's document stores them.

use super::{
    members::{PROVIDER_MFA, SELF_LINKED},
    user_profile::{ALIASES, Document, PASSWORD, PASSWORD_RESET},
};
use quorate_crypto::passwords;
use quorate_raft::DocumentKey;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

/// Registered devices for one-time passwords.
pub const OATH_DEVICES: &str = crate::members::OATH_DEVICES.name;
/// Registered passkeys and security keys.
pub const WEBAUTHN_DEVICES: &str = crate::members::WEBAUTHN_DEVICES.name;
/// Apps on registered phones that sign with keys of their own.
pub const BOUND_DEVICES: &str = crate::members::BOUND_DEVICES.name;
/// All fields that hold second factors.
pub const SECOND_FACTORS: [&str; 3] = [OATH_DEVICES, WEBAUTHN_DEVICES, BOUND_DEVICES];

/// Member of a stored device with the hashes of its unused recovery codes.
pub const RECOVERY_CODES: &str = "recovery";

/// What is known about MFA for a user's account at a provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkMfa {
    /// The provider has not reported MFA for it yet.
    Unknown,
    /// The provider has reported MFA, and the realm trusted that.
    Verified,
    /// An administrator has reset the user's factors since it was linked or last verified.
    Reset,
}

impl LinkMfa {
    /// Returns the state of one of the user's accounts.
    pub fn of(user: &impl Document, account: &str) -> Self {
        match user.field(PROVIDER_MFA.name).and_then(|states| states.get(account)) {
            None => Self::Unknown,
            Some(Value::Bool(false)) => Self::Reset,
            Some(_) => Self::Verified,
        }
    }
}

/// Records that a provider has reported trusted MFA for a linked account.
pub fn record_provider_mfa(user: &mut Map<String, Value>, account: &str) {
    let mut states = user.get(PROVIDER_MFA.name).and_then(Value::as_object).cloned().unwrap_or_default();
    states.insert(account.to_owned(), true.into());
    states.retain(|account, _| ALIASES.all(user).any(|own| own == account));

    user.insert(PROVIDER_MFA.name.into(), states.into());
}

/// Ends the role of the user's linked accounts as second factors. Those that the user has linked, and that have had this
/// role, are unlinked: they may be an attacker's, and a new password does not end them.
pub fn reset_provider_mfa(user: &mut Map<String, Value>) {
    for account in self_linked(user).keys() {
        if LinkMfa::of(user, account) == LinkMfa::Verified {
            unlink(user, account);
        }
    }

    let states: Map<String, Value> = ALIASES.all(user).map(|account| (account.to_owned(), false.into())).collect();
    if !states.is_empty() {
        user.insert(PROVIDER_MFA.name.into(), states.into());
    }
}

/// Returns the devices in one of the [`SECOND_FACTORS`].
pub fn devices<'u>(user: &'u impl Document, field: &str) -> &'u [Value] {
    user.field(field).and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default()
}

/// The fields with devices that need no password.
pub const STANDALONE_DEVICES: [&str; 2] = [WEBAUTHN_DEVICES, BOUND_DEVICES];

/// Returns the ids of what the user has added, and can sign in with alone: passkeys, bound phones and provider accounts.
pub fn standalone_factors(user: &impl Document) -> BTreeSet<String> {
    let devices = STANDALONE_DEVICES.iter().flat_map(|field| devices(user, field));
    let ids = devices.filter_map(device_id).map(str::to_owned);

    ids.chain(self_linked(user).into_iter().map(|(account, _)| account)).collect()
}

/// Removes some of the [`standalone_factors`]. The write must start a new generation. A user who loses the last device
/// must enroll another, because the password alone would otherwise be enough.
pub fn remove_standalone_factors(user: &mut Map<String, Value>, ids: &BTreeSet<String>) {
    let had_device = has_device(user);

    for field in STANDALONE_DEVICES {
        if let Some(Value::Array(devices)) = user.get_mut(field) {
            devices.retain(|device| device_id(device).is_none_or(|id| !ids.contains(id)));
        }
    }

    if had_device && !has_device(user) {
        user.insert(ENROLLMENT_REQUIRED.into(), true.into());
    }

    for account in self_linked(user).keys().filter(|account| ids.contains(*account)) {
        unlink(user, account);
    }
}

/// Returns the id of a stored device.
pub fn device_id(device: &Value) -> Option<&str> {
    device.get("id").and_then(Value::as_str)
}

/// Whether the user has registered a device here. A second factor can also be at a provider.
pub fn has_device(user: &impl Document) -> bool {
    SECOND_FACTORS.iter().any(|field| !devices(user, field).is_empty())
}

/// Member that an import sets for a user whose former system required the second factor. It is then required here too,
/// whatever the realm's policy is. Nodes below format level 5 would ignore it.
pub const FACTOR_REQUIRED: &str = "_secondFactorRequired";

/// Whether the user has a second factor that is required even in a realm without an MFA policy.
pub fn has_required_factor(user: &impl Document) -> bool {
    user.field(FACTOR_REQUIRED).is_some() && has_device(user)
}

/// Member that an import sets for a user whose former system required a second factor even if the user had none. Such
/// a user enrolls one at the next login, whatever the realm's policy is. Nodes below format level 6 would ignore it.
pub const ENROLLMENT_REQUIRED: &str = crate::members::ENROLLMENT_REQUIRED.name;

/// Member with the number of consecutive wrong codes of each kind.
pub const WRONG_CODES: &str = "_wrongCodes";

/// Number of consecutive wrong codes after which no further one of that kind is verified.
pub const MAX_WRONG_CODES: u64 = 100;

/// Whether some kind of code has reached [`MAX_WRONG_CODES`].
pub fn is_any_code_blocked(user: &impl Document) -> bool {
    let counts = user.field(WRONG_CODES).and_then(Value::as_object).into_iter().flat_map(Map::values);
    counts.filter_map(Value::as_u64).any(|count| count >= MAX_WRONG_CODES)
}

/// Returns the label that binds the encrypted secret of an authenticator app to its user and device.
pub fn oath_label(user: &DocumentKey, device: &str) -> String {
    format!("oath {} {} {device}", user.realm, user.id)
}

/// Whether the user must replace the password at the next login.
pub fn has_temporary_password(user: &impl Document) -> bool {
    PASSWORD_RESET.first(user).is_some_and(|flag| flag.eq_ignore_ascii_case("true"))
}

/// Replaces a user's password. The write must start a new generation. An attacker with the previous password may have
/// linked a provider account with it, so those links end, unless they are second factors.
pub fn replace_password(user: &mut Map<String, Value>, hash: String) {
    remove_password(user);
    PASSWORD.set_hash(user, hash);
}

/// Like [`replace_password`], but the user then has none.
pub fn remove_password(user: &mut Map<String, Value>) {
    remove_password_keeping(user, &BTreeSet::new());
}

/// Like [`remove_password`], but leaves the links to the accounts that are `kept`.
pub(crate) fn remove_password_keeping(user: &mut Map<String, Value>, kept: &BTreeSet<String>) {
    for member in [PASSWORD.name, IMPORTED_PASSWORD, REPLACED_HASH, OWN_PASSWORD, PASSWORD_RESET.name] {
        user.remove(member);
    }
    unlink_if(user, |_, account, _| !kept.contains(account));
}

/// Records that the user has linked `account`. `address` is the mailbox that identified the user, if no login did.
pub fn record_link(user: &mut Map<String, Value>, account: &str, address: Option<&str>) {
    if let Value::Object(links) = user.entry(SELF_LINKED.name).or_insert_with(|| json!({})) {
        links.insert(account.to_owned(), address.into());
    }
}

/// Records that the realm vouches for an account that the user may have linked.
pub fn confirm_link(user: &mut Map<String, Value>, account: &str) {
    if let Some(Value::Object(links)) = user.get_mut(SELF_LINKED.name) {
        links.remove(account);
    }
}

/// Removes the link to a provider account.
pub fn unlink(user: &mut Map<String, Value>, account: &str) {
    for member in [SELF_LINKED.name, PROVIDER_MFA.name] {
        if let Some(Value::Object(links)) = user.get_mut(member) {
            links.remove(account);
        }
    }
    let others: Vec<String> = ALIASES.all(user).filter(|alias| *alias != account).map(str::to_owned).collect();
    if others.is_empty() {
        user.remove(ALIASES.name);
    } else {
        ALIASES.set(user, others);
    }
}

/// Returns the accounts that the user has linked, each with the email address that proved the right to do so, or `null`.
pub fn self_linked(user: &impl Document) -> Map<String, Value> {
    user.field(SELF_LINKED.name).and_then(Value::as_object).cloned().unwrap_or_default()
}

/// Removes the user's own links for which `has_ended` holds. It gets the profile, the account and the address behind the link. A
/// second factor stays, as a device does: without it, the password would be enough to enrol another. If the realm no
/// longer trusts that provider's MFA, `quorate_app::app::links` removes it when the user is written.
pub(super) fn unlink_if(
    user: &mut Map<String, Value>,
    has_ended: impl Fn(&Map<String, Value>, &str, Option<&str>) -> bool,
) {
    for (account, address) in self_linked(user) {
        if has_ended(user, &account, address.as_str()) && LinkMfa::of(user, &account) != LinkMfa::Verified {
            unlink(user, &account);
        }
    }
}

/// Member with the fingerprints of the attributes of the last import, separated by spaces.
pub const IMPORTED: &str = crate::members::IMPORTED.name;

/// Member that an import sets. It stays until the password is changed or rehashed here; see [`has_imported_password`].
pub const IMPORTED_PASSWORD: &str = "_importedPassword";

/// Member with the Argon2id hash of the imported hash that a login has replaced. A file that still has that hash then
/// changes nothing.
pub const REPLACED_HASH: &str = "_replacedHash";

/// Member that is present if the password behind [`REPLACED_HASH`] was set here. Release 0.4 did not write it, so a hash
/// that an administrator set and a login replaced under that release counts as imported.
const OWN_PASSWORD: &str = "_ownPassword";

/// Whether the user's password, or the lack of one, comes from an import. A later import may then replace or remove it.
pub fn has_imported_password(user: &impl Document) -> bool {
    let has = |member| user.field(member).is_some();
    has(IMPORTED_PASSWORD) || (has(REPLACED_HASH) && !has(OWN_PASSWORD))
}

/// Whether a user's password has a [weak](passwords::is_weak) hash. The document is not parsed.
pub fn has_weak_hash(user: &quorate_raft::Document) -> bool {
    let rest = str::from_utf8(&user.body).ok().and_then(|body| body.split_once(&format!("\"{}\":\"", PASSWORD.name)));
    rest.and_then(|(_, rest)| rest.split_once('"')).is_some_and(|(hash, _)| passwords::is_weak(hash))
}

/// Stores another hash of the same password, and the value of [`REPLACED_HASH`].
pub fn rehash(user: &mut Map<String, Value>, hash: String, replaced: String) {
    if !has_imported_password(user) {
        user.insert(OWN_PASSWORD.into(), true.into());
    }
    user.remove(IMPORTED_PASSWORD);

    PASSWORD.set_hash(user, hash);
    user.insert(REPLACED_HASH.into(), replaced.into());
}
