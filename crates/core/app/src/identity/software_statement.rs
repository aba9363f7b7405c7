//! Software statements: what a publisher attests about all instances of a program (RFC 7591 §2.3).
//!
//! A publisher is an agent `SoftwarePublisher` of the realm, which names its issuer, its keys and its algorithm. With `HS256`
//! and its like, the key is its secret.

use super::{agent_secret::StoredSecret, agents, party_keys::PartyKeys};
use crate::{
    app::AppState,
    state::{
        inheritance,
        settings::Attributes,
        views::{Entry, Views},
    },
};
use quorate_crypto::jose::{RegisteredClaims, SignatureAlgorithm, UnverifiedJwt};
use quorate_raft::RealmPath;
use serde_json::{Map, Value};

/// Type of the agents that publish software.
const PUBLISHER: &str = "SoftwarePublisher";

/// Attribute with the algorithm of a publisher.
pub const ALGORITHM: &str = "softwareStatementSigningAlgorithm";

/// Reason why a statement does not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejected {
    /// It is no statement, is not valid now, or nobody with the publisher's keys has signed it.
    #[error("the software statement is not valid")]
    Invalid,
    /// The realm does not know the publisher.
    #[error("the realm does not know the publisher of the software statement")]
    Unapproved,
}

/// Returns the algorithm with which a publisher signs.
fn algorithm(views: &Views, publisher: &Entry) -> Option<SignatureAlgorithm> {
    let group = inheritance::group(views, publisher);
    let settings = inheritance::merged(publisher.json(), group.as_deref().map(Entry::json));
    let name = Attributes::of(&settings).text(ALGORITHM).unwrap_or("RS256");
    SignatureAlgorithm::parse(name)
}

/// Returns the claims of a statement that a publisher of the realm has signed.
///
/// # Errors
/// If it does not count.
pub async fn verified(app: &AppState, realm: &RealmPath, whole: &str) -> Result<Map<String, Value>, Rejected> {
    let signed = UnverifiedJwt::parse(whole).ok_or(Rejected::Invalid)?;
    let issuer = signed.registered_claims().iss.value().ok_or(Rejected::Invalid)?;
    let views = app.views();
    let publisher = agents::by_unique(views, realm, PUBLISHER, issuer).ok_or(Rejected::Unapproved)?;
    let claims = match algorithm(views, &publisher).filter(|algorithm| *algorithm == signed.algorithm) {
        Some(SignatureAlgorithm::Key(algorithm)) => {
            let keys = PartyKeys::of_agent(views, &publisher).keys_for(app, &signed).await;
            signed.verify(&keys, &[algorithm])
        }
        Some(SignatureAlgorithm::Secret(_)) => {
            let secret = StoredSecret::of(publisher.json()).and_then(|stored| stored.open(app.keys()));
            secret.and_then(|secret| signed.verify_with_secret(&secret))
        }
        None => None,
    };
    let claims = claims.ok_or(Rejected::Invalid)?;
    let validity = RegisteredClaims::of(claims).validity().ok_or(Rejected::Invalid)?;
    validity.contains(views.now().unix_secs()).then(|| claims.clone()).ok_or(Rejected::Invalid)
}
