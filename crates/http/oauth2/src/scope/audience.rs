//! Scopes that name the API they are for: `api://{provider}/{permission}`. The policy set with the provider's name
//! decides on them when the token is issued.
//!
//! | rule                                                               | implemented in                  |
//! |--------------------------------------------------------------------|---------------------------------|
//! | the last slash separates provider and permission                   | [`audience::parse`]             |
//! | only the first requested audience is evaluated, others are dropped | [`audience::first`]             |
//! | policies see the user or client, and its claims                    | [`TokenSubject`]                |
//! | granted: rows with `actions.GRANT === true`                        | [`audience::Audience::granted`] |
//! | `aud`, the granted permissions as scope, `policyResult` true       | [`modify`]                      |
//! | nothing granted: `policyResult` false and no scope, still 200      | [`modify`]                      |
//! | no audience requested: the scope that the client's profile allows  | [`modify`]                      |
//! | reserved scopes are granted only if the client's profile has them  | [`modify`]                      |

use actix_web::HttpRequest;
use quorate_app::{
    app::AppState,
    audit::Purpose,
    state::{
        consensus::Unavailable,
        views::{Entry, set_id},
    },
};
use quorate_decisions::{NoDecision, Question};
use quorate_policy::audience;
use quorate_raft::{Kind, RealmPath};
use quorate_tokens::{
    audience_claim::Audience,
    error::Result,
    modification::Modification,
    settings::{client::Client, privileged},
    token_subject::TokenSubject,
};
use serde_json::Value;
use std::sync::Arc;

/// Requester of a token.
#[derive(Clone, Copy, Debug)]
pub struct TokenRequester<'a> {
    /// Subject of the token.
    pub subject: TokenSubject<'a>,
    /// The client's id.
    pub client: &'a str,
}

/// Returns the scope and the additional fields of a token that is about to be issued for `scope`.
///
/// # Errors
/// 503 if the policies cannot be asked.
pub async fn modify(
    app: &AppState,
    http: &HttpRequest,
    realm: &RealmPath,
    client: &Client,
    scope: Vec<Arc<str>>,
    asker: TokenRequester<'_>,
) -> Result<(Vec<Arc<str>>, Modification)> {
    let asked: Vec<&str> = scope.iter().map(|scope| &**scope).collect();
    let Some(first) = audience::first(&asked) else {
        let allowed = scope.into_iter().filter(|scope| client.scope(scope).is_some()).collect();
        return Ok((allowed, Modification { policy_result: Some(false), ..Modification::default() }));
    };
    let mut permissions = granted(app, http, realm, &first, asker).await?.unwrap_or_default();
    permissions.retain(|permission| privileged::may_be_granted(app, realm, client, permission));
    let aud = (!permissions.is_empty()).then(|| Audience::one(first.provider));
    let policy_result = Some(aud.is_some());
    Ok((permissions, Modification { aud, policy_result, ..Modification::default() }))
}

/// Returns the permissions that the provider's policy set grants to `asker`, in the order requested. Returns `None` if
/// there is no such set, or if the request cannot be evaluated. The name is case-sensitive here: it becomes the token's
/// audience, and a client id in another spelling is another client.
async fn granted(
    app: &AppState,
    http: &HttpRequest,
    realm: &RealmPath,
    audience: &audience::Audience<'_>,
    asker: TokenRequester<'_>,
) -> Result<Option<Vec<Arc<str>>>> {
    let stored = app.document(realm, Kind::PolicySet, &set_id(audience.provider));
    let is_named = |entry: &Entry| entry.json().get("name").and_then(Value::as_str) == Some(audience.provider);
    let (Some(set), Some(_)) = (app.policy_set(realm, audience.provider), stored.filter(|entry| is_named(entry)))
    else {
        return Ok(None);
    };
    let who = asker.subject.for_policies(app, realm, asker.subject.claims(app, realm, asker.client));
    let question = Question {
        app,
        http,
        realm,
        name: audience.provider,
        set: &set,
        who: &who,
        environment: &who.environment(),
        purpose: Purpose::Token,
    };
    match question.decide_for_token(&audience.resources()).await {
        Ok(decisions) => Ok(Some(audience.granted(&decisions).into_iter().map(Into::into).collect())),
        Err(NoDecision::Rejected(error)) => {
            tracing::debug!(provider = audience.provider, %error, "audience scopes cannot be evaluated");
            Ok(None)
        }
        Err(NoDecision::Unrecorded(_)) => Err(Unavailable::Overloaded.into()),
        Err(NoDecision::Unavailable(unavailable)) => Err(unavailable.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use actix_web::test::TestRequest;
    use quorate_app::testing::{app, grant};
    use serde_json::json;

    #[actix_web::test]
    async fn the_first_audience_is_decided_and_the_rest_is_dropped() {
        let (app, _) = app().await;
        grant(&app, "/", "svc", "api://svc/read", "subject", "consumer").await;
        grant(&app, "/", "svc", "api://svc/am-introspect-all-tokens", "subject", "consumer").await;
        grant(&app, "/", "svc", "api://svc/write", "client", "other").await;
        grant(&app, "/", "depot", "api://depot/read", "subject", "consumer").await;
        let client = Client::compile(&json!({ "coreOAuth2ClientConfig": { "scopes": ["plain"] } }));
        let asker = TokenRequester { subject: TokenSubject::Client("consumer"), client: "consumer" };
        let http = TestRequest::default().to_http_request();
        for (scope, granted, aud, result) in [
            ("api://svc/read api://svc/write api://depot/read plain", "read", Some("svc"), true),
            ("plain api://depot/read api://svc/read", "read", Some("depot"), true),
            ("api://svc/write", "", None, false),
            ("api://svc/am-introspect-all-tokens", "", None, false),
            ("api://nobody/read", "", None, false),
            ("plain", "plain", None, false),
        ] {
            let asked = scope.split(' ').map(Into::into).collect();
            let modified = modify(&app, &http, &RealmPath::root(), &client, asked, asker).await;
            let (scope, modification) = modified.expect("decides");
            assert_eq!(scope.join(" "), granted);
            assert_eq!(
                modification,
                Modification { aud: aud.map(Audience::one), policy_result: Some(result), ..Modification::default() }
            );
            assert_eq!(Modification::parse(&modification.to_text().unwrap()), Some(modification));
        }
    }
}
