//! Callbacks that ask a browser or an app for a credential or a signature.
//!
//! The question is an object with the members that AM's clients know. They get it as it is, or as a script to run. AM's
//! SDKs do not run the script, but search it with regular expressions. So the names in it are fixed, and behind its last
//! list no `]` may follow. The server's own pages always use the object.

use super::device::Device;
use crate::journey::callback::{Callback, Message, Purpose};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD as BASE64, URL_SAFE_NO_PAD},
};
use serde_json::{Map, Value, json};

/// Id of the callback for the answer.
const OUTCOME: &str = "webAuthnOutcome";

/// Script that creates a credential with the options before it.
const REGISTER: &str = include_str!("register.js");

/// Script that signs with the options before it.
const AUTHENTICATE: &str = include_str!("authenticate.js");

/// Script that tells people to look at their device.
const WAIT: &str = include_str!("wait.js");

/// A question.
pub struct CredentialRequest {
    data: Map<String, Value>,
    script: String,
}

/// Options of both registration and authentication.
pub struct Common<'q> {
    /// Challenge of the attempt.
    pub challenge: &'q [u8],
    /// Id of the relying party.
    pub relying_party: &'q str,
    /// Time that the user has, milliseconds.
    pub timeout: u64,
    /// Devices that must not register again, or that may answer.
    pub devices: &'q [Device],
}

/// Options of a registration only.
pub struct Registration<'q> {
    /// Name of the relying party.
    pub relying_party_name: &'q str,
    /// User handle, as text.
    pub user_id: &'q str,
    /// User name.
    pub user_name: &'q str,
    /// Name that the device shows.
    pub display_name: &'q str,
    /// `none`, `indirect`, `direct`.
    pub attestation: &'q str,
    /// Numbers of the accepted algorithms.
    pub algorithms: Vec<i64>,
    /// `authenticatorSelection` of the browser.
    pub selection: Value,
}

/// Returns the index of the callback for the answer.
pub const fn callback_index(as_script: bool) -> usize {
    if as_script { 2 } else { 1 }
}

/// Writes a value as JavaScript in which HTML finds no markup.
fn literal(value: &Value) -> String {
    value.to_string().replace('<', "\\u003c").replace('\u{2028}', "\\u2028").replace('\u{2029}', "\\u2029")
}

/// Writes bytes as signed numbers.
fn numbers(bytes: &[u8]) -> Value {
    json!(bytes.iter().map(|byte| byte.cast_signed()).collect::<Vec<_>>())
}

/// Returns the credentials of `devices` as objects, and in JavaScript.
fn credentials(devices: &[Device]) -> (Value, String) {
    let ids = devices.iter().filter_map(|device| URL_SAFE_NO_PAD.decode(&device.credential_id).ok());
    let ids: Vec<Value> = ids.map(|id| numbers(&id)).collect();
    let in_script = |id: &Value| format!(r#"{{ "type": "public-key", "id": new Int8Array({id}).buffer }}"#);
    let script = ids.iter().map(in_script).collect::<Vec<_>>().join(",");
    (ids.into_iter().map(|id| json!({"type": "public-key", "id": id})).collect(), script)
}

impl CredentialRequest {
    /// Asks for a new credential.
    pub fn register(common: &Common<'_>, registration: Registration<'_>) -> Self {
        let Common { challenge, relying_party, timeout, devices } = common;
        let Registration { relying_party_name, user_id, user_name, display_name, attestation, algorithms, selection } =
            registration;
        let (excluded, excluded_script) = credentials(devices);
        let algorithms: Value =
            algorithms.into_iter().map(|number| json!({"type": "public-key", "alg": number})).collect();
        let [id, name, user, login, display] =
            [*relying_party, relying_party_name, user_id, user_name, display_name].map(|text| literal(&text.into()));
        let script = format!(
            r#"var publicKey = {{
    challenge: new Int8Array({}).buffer,
    rp: {{ id: {id}, name: {name} }},
    user: {{
        id: Uint8Array.from({user}, function (c) {{ return c.charCodeAt(0); }}),
        name: {login},
        displayName: {display}
    }},
    pubKeyCredParams: {algorithms},
    attestation: "{attestation}",
    timeout: {timeout},
    excludeCredentials: [{excluded_script}],
    authenticatorSelection: {selection}
}};
{REGISTER}"#,
            numbers(challenge)
        );
        let data = json!({
            "relyingPartyName": relying_party_name,
            "relyingPartyId": format!("id: {id},"),
            "_relyingPartyId": relying_party,
            "userId": user_id,
            "userName": user_name,
            "displayName": display_name,
            "attestationPreference": attestation,
            "authenticatorSelection": selection.to_string(),
            "_authenticatorSelection": selection,
            "pubKeyCredParams": algorithms.to_string(),
            "_pubKeyCredParams": algorithms,
            "excludeCredentials": excluded_script,
            "_excludeCredentials": excluded,
        });
        Self::new("webauthn_registration", common, data, script)
    }

    /// Asks for a signature.
    pub fn authenticate(common: &Common<'_>, user_verification: &str) -> Self {
        let Common { challenge, relying_party, timeout, devices } = common;
        let (allowed, list) = credentials(devices);
        let list = if list.is_empty() { list } else { format!("allowCredentials: [{list}]") };
        let id = literal(&(*relying_party).into());
        let script = format!(
            r#"var publicKey = {{
    rpId: {id},
    challenge: new Int8Array({}).buffer,
    timeout: {timeout},
    userVerification: "{user_verification}",
    {list}
}};
{AUTHENTICATE}"#,
            numbers(challenge)
        );
        let data = json!({
            "relyingPartyId": format!("rpId: {id},"),
            "_relyingPartyId": relying_party,
            "userVerification": user_verification,
            "allowCredentials": list,
            "_allowCredentials": allowed,
        });
        Self::new("webauthn_authentication", common, data, script)
    }

    fn new(action: &str, common: &Common<'_>, data: Value, script: String) -> Self {
        let more = json!({
            "_type": "WebAuthn",
            "_action": action,
            "challenge": BASE64.encode(common.challenge),
            "timeout": common.timeout.to_string(),
            "extensions": {},
            "supportsJsonResponse": true,
        });
        let data = [data, more].into_iter().filter_map(|part| match part {
            Value::Object(part) => Some(part),
            _ => None,
        });
        Self { data: data.flatten().collect(), script }
    }

    /// Returns the callbacks; the one for the answer is at [`callback_index`].
    pub fn callbacks(self, as_script: bool) -> Vec<Callback> {
        let Self { data, script } = self;
        let before = match as_script {
            true => [&script, WAIT].map(|text| Callback::text_output(Message::Script, text)).to_vec(),
            false => vec![Callback::metadata(data.clone())],
        };
        let answer = Callback::hidden_value(OUTCOME, "false").with_passkey(data);
        before.into_iter().map(|callback| callback.with_purpose(Purpose::Passkey)).chain([answer]).collect()
    }
}
