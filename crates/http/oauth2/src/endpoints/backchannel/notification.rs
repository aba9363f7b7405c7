//! Tells a client the result of its backchannel request.
//!
//! | CIBA Core | requirement                                                    | implemented in |
//! |-----------|----------------------------------------------------------------|----------------|
//! | §10.2     | ping: `auth_req_id`, with the client's bearer token            | [`deliver`]    |
//! | §10.2     | no redirect is followed; a refusal is final                    | `post`         |
//! | §10.3.1   | push: the tokens                                               | `result`       |
//! | §12       | push: `access_denied`, `expired_token` or `transaction_failed` | `result`       |

use super::{
    stored::{BackchannelRequest, Milestone},
    worker::Job,
};
use crate::{
    client_auth::authenticated::AuthenticatedClient,
    grants::backchannel::redeem,
    params::Params,
    request::{Reads, Request},
    tokens::admission::TokenRequest,
};
use actix_web::rt::time::sleep;
use quorate_app::{
    app::{AppState, consistent::Consistent},
    identity::base_url::RealmForm,
};
use quorate_outbound::web_client::NoResponse;
use quorate_tokens::{
    error::{Code, Result},
    settings::{backchannel::DeliveryMode, grant_type::GrantType},
};
use serde_json::{Value, json};
use std::time::Duration;

/// Pauses before the attempts, seconds.
const PAUSES: [u64; 5] = [0, 1, 5, 15, 40];

/// Waits for the end of the request, and notifies the client if it wants that.
///
/// # Errors
/// Without a decision, or if this node no longer leads.
pub async fn deliver(job: &Job, request: &BackchannelRequest) -> Result<()> {
    let (app, contents) = (&job.app, &request.contents);
    let (Some(token), Some(id)) = (&contents.notification_token, &contents.auth_req_id) else { return Ok(()) };
    let state = job.wait_while(|| request.is_pending(app)).await?;
    let Some(client) = AuthenticatedClient::of_backchannel(app, request) else { return Ok(()) };
    let url = client.client.backchannel.endpoint.clone().filter(|url| app.site().may_call(url));
    let Some(url) = url.filter(|_| !request.has_reached(app, Milestone::Notified)) else { return Ok(()) };
    let mut body =
        if contents.mode == DeliveryMode::Push { result(job, state, request, client).await? } else { json!({}) };
    body["auth_req_id"] = json!(id);
    // Only this node has pushed tokens, so it goes on even if another one becomes the leader.
    for pause in PAUSES {
        sleep(Duration::from_secs(pause)).await;
        let (cause, is_final) = match post(app, &url, token, &body).await {
            Ok(200..300) => break,
            Ok(status) => (format!("it answered {status}"), status < 500 && status != 429),
            Err(error) => (error.to_string(), error == NoResponse::TooLarge),
        };
        tracing::warn!(
            client = request.client_id(),
            cause,
            "CIBA notification failed: check the client's `backchannel_client_notification_endpoint`"
        );
        if is_final {
            break;
        }
    }
    request.reach(app, Milestone::Notified).await
}

/// Returns the tokens, or the error that the client gets instead.
async fn result(
    job: &Job,
    state: Consistent<'_>,
    stored: &BackchannelRequest,
    client: AuthenticatedClient,
) -> Result<Value> {
    let request = Request {
        app: &job.app,
        http: &job.http,
        realm: stored.realm().clone(),
        form: RealmForm::default(),
        params: &Params::default(),
        reference: None,
        reads: Reads::Confirmed(state),
    };
    let tokens = async { redeem(&TokenRequest::admit(&request, client, GrantType::Backchannel).await?, stored).await };
    match Box::pin(tokens).await {
        Ok(tokens) => Ok(json!(tokens)),
        Err(error) if error.is_unavailable() || error.code() == Code::AuthorizationPending => Err(error),
        Err(error) => {
            let is_known = matches!(error.code(), Code::AccessDenied | Code::ExpiredToken);
            let code = if is_known { error.code().name() } else { "transaction_failed" };
            Ok(json!({ "error": code, "error_description": error.description() }))
        }
    }
}

/// Makes one attempt, and returns the status of the response.
async fn post(app: &AppState, url: &str, token: &str, body: &Value) -> std::result::Result<u16, NoResponse> {
    let bearer = format!("Bearer {token}");
    Ok(app.web_client().notify(url, Some(&bearer), "application/json", body.to_string()).await?.status().as_u16())
}
