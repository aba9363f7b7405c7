//! `product-CaptchaNode`: another service tells people from programs.
//!
//! | the other service           | outcome                      |
//! |-----------------------------|------------------------------|
//! | confirms, with enough score | `true`                       |
//! | refuses                     | `false`                      |
//! | is away, or says nothing    | node error: nobody is let in |

use crate::journey::{
    callback::Callback,
    node::{Node, NodeContext, Step},
    node_error::NodeError,
};
use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use quorate_base::text::json;
use quorate_crypto::encrypted_attribute::decrypt_attribute;
use quorate_raft::{DocumentKey, Kind};
use serde::Deserialize;
use serde_json::Value;
use std::time::Duration;
use tokio::time::timeout;
use zeroize::Zeroizing;

/// Type of the node, which is part of the key of its document.
const TYPE: &str = "product-CaptchaNode";

/// Largest response, bytes, and largest number of values in it.
const MAX_BYTES: usize = 16 << 10;
const MAX_VALUES: usize = 100;

/// Time for the response.
const PATIENCE: Duration = Duration::from_secs(5);

/// `product-CaptchaNode`.
#[derive(Clone, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Captcha {
    site_key: String,
    /// Only from a script that configures the node. Nodes have it encrypted in their document.
    secret_key: Option<String>,
    captcha_uri: String,
    api_uri: String,
    div_class: String,
    #[serde(rename = "reCaptchaV3")]
    is_version_3: bool,
    score_threshold: String,
    disable_submission: bool,
}

impl std::fmt::Debug for Captcha {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Captcha").field("captcha_uri", &self.captcha_uri).finish_non_exhaustive()
    }
}

impl Default for Captcha {
    fn default() -> Self {
        Self {
            site_key: String::new(),
            secret_key: None,
            captcha_uri: "https://www.google.com/recaptcha/api/siteverify".to_owned(),
            api_uri: "https://www.google.com/recaptcha/api.js".to_owned(),
            div_class: "g-recaptcha".to_owned(),
            is_version_3: false,
            score_threshold: "0.0".to_owned(),
            disable_submission: true,
        }
    }
}

impl Captcha {
    fn secret(&self, visit: &NodeContext<'_, '_>) -> Result<Zeroizing<String>, NodeError> {
        let key = DocumentKey::new(visit.context.realm, Kind::Node, &format!("{TYPE}/{}", visit.id));
        let entry = visit.context.app.views().entry(&key);
        let stored = entry.as_deref().and_then(|entry| entry.json().as_object());
        let stored = stored.map(|stored| decrypt_attribute(visit.context.app.keys(), &key, stored, "secretKey"));
        let secret = self.secret_key.clone().map(Zeroizing::new).or(stored.transpose()?.flatten());
        secret.ok_or_else(|| NodeError::of("it has no secretKey"))
    }

    /// Whether the other service confirms `response`.
    async fn verify(&self, visit: &NodeContext<'_, '_>, response: &str) -> Result<bool, NodeError> {
        let app = visit.context.app;
        if !self.captcha_uri.starts_with("https://") && !app.site().compat.backchannel_to_loopback {
            return Err(NodeError::of("captchaUri has to begin with https://"));
        }
        let least: f64 =
            self.score_threshold.trim().parse().map_err(|_| NodeError::of("scoreThreshold is no number"))?;
        let secret = self.secret(visit)?;
        let mut form = form_urlencoded::Serializer::new(String::new());
        let form = form.append_pair("secret", &secret).append_pair("response", response).finish();
        let request = Request::post(&self.captcha_uri).header("content-type", "application/x-www-form-urlencoded");
        let request = request.header("accept", "application/json").body(Full::new(Bytes::from(form)));
        let request = request.map_err(|_| NodeError::of("captchaUri is no address"))?;
        let sent = timeout(PATIENCE, app.web_client().send(request, MAX_BYTES)).await;
        let sent = sent.map_err(|_| NodeError::of("the service for captchas did not answer in time"))?;
        let sent = sent.map_err(|error| NodeError::of(format!("the service for captchas is away: {error}")))?;
        let told = json::object(sent.body(), MAX_VALUES).filter(|_| sent.status().is_success());
        let told = told.ok_or_else(|| NodeError::of("the service for captchas gave no answer that can be read"))?;
        let is_enough = match told.get("score") {
            None | Some(Value::Null) => true,
            Some(score) => score.as_f64().is_some_and(|score| score >= least),
        };
        Ok(told.get("success") == Some(&Value::Bool(true)) && is_enough)
    }
}

impl Node for Captcha {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let Some(answer) = visit.answers.first() else {
            return Step::ask(vec![Callback::captcha(
                &self.site_key,
                (&self.api_uri, &self.div_class),
                self.is_version_3,
                self.disable_submission,
            )]);
        };
        match answer.text() {
            "" => Err(NodeError::of("the captcha was not answered")),
            response => Step::decided(self.verify(visit, response).await?),
        }
    }
}
