//! `AmsterJwtDecisionNode`: somebody who has a private SSH key signs a challenge.
//!
//! The node has the public keys themselves. In AM, it has the path of a file with them. A path would let those who write
//! trees choose any file of the server.

use crate::{
    Identities,
    journey::{
        callback::Callback,
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        nodes::{self, NodeConfig},
    },
};
use quorate_app::identity::proof::Factor;
use quorate_base::host;
use quorate_crypto::{jose::UnverifiedJwt, ssh};
use serde::Deserialize;
use uuid::Uuid;

/// Type of the node.
pub const TYPE: &str = "AmsterJwtDecisionNode";
/// State key of the challenge.
const CHALLENGE: &str = "amster.nonce";

/// `AmsterJwtDecisionNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AmsterJwtDecision {
    authorized_keys: String,
}

/// Whether the setting `authorizedKeys` contains a key.
pub fn has_keys(text: &str) -> bool {
    !ssh::keys(text).is_empty()
}

impl AmsterJwtDecision {
    /// Returns the user that a signed answer to `challenge` names.
    fn signer(&self, visit: &NodeContext<'_, '_>, challenge: &str, whole: &str) -> Option<String> {
        let signed = UnverifiedJwt::parse(whole)?;
        let claims = signed.registered_claims();
        let is_current = claims.validity()?.contains(visit.context.now.unix_secs());
        let is_answer = is_current && signed.unverified_claim("nonce") == Some(challenge);
        let is_signed = is_answer && ssh::keys(&self.authorized_keys).iter().any(|key| signed.is_signed_by(key));
        claims.sub.value().filter(|name| is_signed && !name.is_empty()).map(str::to_owned)
    }
}

impl Node for AmsterJwtDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if !has_keys(&self.authorized_keys) {
            return Err(NodeError::of("authorizedKeys has no key: paste the lines of the file, not its path"));
        }
        let Some(answer) = visit.answers.first() else {
            let challenge = Uuid::from_u128(host::random_id()).to_string();
            visit.journey.state.put_shared(CHALLENGE, challenge.as_str());
            return Step::ask(vec![Callback::hidden_value("jwt", &challenge)]);
        };
        let challenge = visit.journey.state.text(CHALLENGE).map(str::to_owned);
        visit.journey.state.remove(CHALLENGE);
        let signer = challenge.and_then(|challenge| self.signer(visit, &challenge, answer.text()));
        let Some(name) = signer else { return Step::decided(false) };
        let before = visit.journey.subject.take();
        visit.identify(Identities::Users, &name);
        if before.is_some() && before != visit.journey.subject {
            return Err(NodeError::of("the key is that of somebody else"));
        }
        // Only `amAdmin` stores such a node in the top-level realm. Others could configure one with a script.
        let stored = nodes::find(visit.context.app, visit.context.realm, TYPE, visit.id);
        if matches!(stored.as_deref(), Some(NodeConfig::AmsterJwtDecision(stored)) if stored == self) {
            visit.note_key();
            visit.prove(Factor::MachineKey);
        }
        Step::decided(true)
    }
}
