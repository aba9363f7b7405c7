//! The standard claims about a user, with their scopes and profile attributes (OpenID Connect Core §5.1, §5.4).

use crate::settings::provider::Provider;
use quorate_app::state::{email, principal::user_name, user_profile};
use serde_json::Value;

/// Claim with the time of the last change. The provider names the attributes that hold it.
pub const UPDATED_AT: &str = "updated_at";
/// Claim that tells whether `email` is verified.
pub const EMAIL_VERIFIED: &str = "email_verified";
/// Claim with the user name.
pub const PREFERRED_USERNAME: &str = "preferred_username";
/// Scope, and claim with the names of the user's groups (RFC 9068 §2.2.3.1).
pub const GROUPS: &str = "groups";

/// Scope, claim, and user attribute that holds the value.
pub const CLAIMS: [(&str, &str, &str); 12] = [
    ("profile", "given_name", user_profile::GIVEN_NAME.name),
    ("profile", "family_name", user_profile::SURNAME.name),
    ("profile", "name", user_profile::COMMON_NAME.name),
    ("profile", "locale", user_profile::PREFERRED_LOCALE.name),
    ("profile", "zoneinfo", user_profile::PREFERRED_TIME_ZONE.name),
    ("profile", UPDATED_AT, ""),
    ("profile", PREFERRED_USERNAME, ""),
    ("email", "email", user_profile::MAIL.name),
    ("email", EMAIL_VERIFIED, ""),
    ("phone", "phone_number", user_profile::TELEPHONE_NUMBER.name),
    ("address", "address", user_profile::POSTAL_ADDRESS.name),
    (GROUPS, GROUPS, ""),
];

/// Returns the names of the user claims that a provider can issue.
pub fn claim_names(provider: &Provider) -> impl Iterator<Item = &'static str> {
    let has_times = !provider.openid.timestamps.is_empty();
    CLAIMS.iter().map(|(_, claim, _)| *claim).filter(move |claim| *claim != UPDATED_AT || has_times)
}

/// Returns the scope that requests a claim; `None` for an unknown claim.
pub fn scope_of(claim: &str) -> Option<&'static str> {
    CLAIMS.iter().find(|(_, known, _)| *known == claim).map(|(scope, ..)| *scope)
}

/// Returns the values of an attribute; of `mail`, only the verified ones.
pub fn attribute_values<'p>(profile: &'p Value, attribute: &str) -> Vec<&'p str> {
    let mut attributes = profile.as_object().into_iter().flatten();
    let Some((name, value)) = attributes.find(|(name, _)| name.eq_ignore_ascii_case(attribute)) else {
        return Vec::new();
    };
    if name == user_profile::USERNAME.name {
        return vec![user_name(profile)];
    }

    let all = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice).iter().filter_map(Value::as_str);
    all.filter(|text| !text.is_empty() && (name != user_profile::MAIL.name || !email::is_unverified(profile, text)))
        .collect()
}
