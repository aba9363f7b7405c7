//! A client's table of claims that come from user attributes: `claim=attribute`, or `claim[]=attribute` for a list,
//! optionally followed by `|` and the places that get the claim.

use super::claims::{AUTHORIZATION_DETAILS, OVERRIDABLE, is_fixed};
use quorate_app::state::attributes::canonical;
use quorate_policy::protected_claims::{is_protected_from_policies, is_protected_from_scripts};

/// Place of a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Place {
    /// `id_token`
    IdToken,
    /// `userinfo`
    UserInfo,
    /// `access_token`
    AccessToken,
}

impl Place {
    /// All places.
    pub const ALL: [Self; 3] = [Self::IdToken, Self::UserInfo, Self::AccessToken];

    /// Returns its name in settings.
    pub const fn name(self) -> &'static str {
        match self {
            Self::IdToken => "id_token",
            Self::UserInfo => "userinfo",
            Self::AccessToken => "access_token",
        }
    }

    /// Parses names that are separated by spaces or commas; `None` if one is unknown, or if there is none.
    pub(crate) fn parse_list(text: &str) -> Option<Vec<Self>> {
        let place = |word| Self::ALL.into_iter().find(|place| place.name() == word);
        let places = text.split([' ', ',']).filter(|word| !word.is_empty()).map(place).collect::<Option<Vec<_>>>()?;
        (!places.is_empty()).then_some(places)
    }
}

/// A row of the table.
#[derive(Clone, Debug)]
pub struct ClaimMapping {
    /// Name of the claim.
    pub claim: String,
    /// Attribute with its value.
    pub attribute: String,
    /// Whether the claim is a list of all values, instead of the first.
    pub is_list: bool,
    /// Places that get it.
    pub places: Vec<Place>,
}

/// Claims that the server computes or reads, beside those that no script can set.
const RESERVED: [&str; 9] = [
    "address",
    "email",
    "email_verified",
    "groups",
    "updated_at",
    "forgerock",
    "pct",
    "permissions",
    AUTHORIZATION_DETAILS,
];

impl ClaimMapping {
    /// Parses a row; `None` for an unknown attribute or place, and for a claim of the server.
    pub fn parse(row: &str) -> Option<Self> {
        let (pair, places) = row.split_once('|').unwrap_or((row, "id_token userinfo access_token"));
        let (name, attribute) = pair.rsplit_once('=').map(|(name, attribute)| (name.trim(), attribute.trim()))?;
        let claim = name.strip_suffix("[]").unwrap_or(name);
        let places = Place::parse_list(places)?;
        let attribute = canonical(attribute)?.into_owned();
        (!claim.is_empty() && !is_protected(claim)).then(|| Self {
            claim: claim.to_owned(),
            attribute,
            is_list: claim != name,
            places,
        })
    }
}

/// Whether the server computes or reads a claim, so that no row can set it.
pub(crate) fn is_protected(claim: &str) -> bool {
    is_fixed(claim)
        || is_protected_from_scripts(claim)
        || is_protected_from_policies(claim)
        || OVERRIDABLE.iter().chain(&RESERVED).any(|name| *name == claim)
}

/// Whether a row is valid.
pub(super) fn is_claim_mapping(row: &str) -> bool {
    ClaimMapping::parse(row).is_some()
}
