//! Nodes for terms and conditions.

use crate::{
    journey::{
        callback::Callback,
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        objects::{USER_NAME, settings::UserSettings},
    },
    profile::TERMS_ACCEPTED,
};
use serde::Deserialize;
use serde_json::json;

/// Version that the caller is shown.
const SHOWN: &str = "termsVersion";

/// `AcceptTermsAndConditionsNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct AcceptTermsAndConditions {}

impl Node for AcceptTermsAndConditions {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let context = visit.context;
        let settings = UserSettings::of(context.app, context.realm);
        let terms = settings.terms().ok_or_else(|| NodeError::of("the realm has no terms and conditions"))?;
        let accepts = visit.answers.first().is_some_and(|answer| answer.flag(0));
        // Nobody accepts what was published while reading.
        if !accepts || visit.journey.state.text(SHOWN) != Some(terms.version) {
            visit.journey.state.put_shared(SHOWN, terms.version);
            let text = context.request.localized(terms.text, "");
            return Step::ask(vec![Callback::terms(terms.version, text, terms.date)]);
        }
        let now = jiff::Timestamp::from_millisecond(i64::try_from(context.now.0).unwrap_or(i64::MAX));
        let accepted = json!({"acceptDate": now.unwrap_or_default().to_string(), "termsVersion": terms.version});
        visit.journey.state.put_shared("termsAccepted", accepted);
        Step::done()
    }
}

/// `TermsAndConditionsDecisionNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct TermsAndConditionsDecision {
    identity_attribute: String,
}

impl Default for TermsAndConditionsDecision {
    fn default() -> Self {
        Self { identity_attribute: USER_NAME.to_owned() }
    }
}

impl Node for TermsAndConditionsDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let settings = UserSettings::of(visit.context.app, visit.context.realm);
        let user = visit.object(&self.identity_attribute).await?;
        let Some(terms) = settings.terms() else { return Step::decided(true) };
        let accepted = user.as_ref().and_then(|user| user.entry.json().get(TERMS_ACCEPTED)?.get(SHOWN)?.as_str());
        Step::decided(accepted == Some(terms.version))
    }
}
