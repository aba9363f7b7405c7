//! Recovery codes: each replaces a lost device once. They belong to a device, and are stored with it as hashes (G5).

use crate::{
    journey::{
        callback::{Callback, Message, Purpose},
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        state::Inputs,
    },
    profile::{Amended, OATH_DEVICES, WEBAUTHN_DEVICES, amend, amend_as, device_id},
    wrong_codes::Code,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};
use quorate_app::{
    app::{self, AppState, WriteError},
    guards::Writer,
    identity::proof::Factor,
    state::credentials::RECOVERY_CODES,
};
use quorate_base::{
    host,
    text::{base32, typed_code},
};
use quorate_crypto::secrets::{self, equal};
use quorate_raft::DocumentKey;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// State key of new recovery codes, until they are displayed.
pub const NEW_CODES: &str = "recoveryCodes";

/// Number of recovery codes of a device.
const CODES: usize = 10;

/// Members of a user's document that hold devices with recovery codes.
const DEVICES: [&str; 2] = [OATH_DEVICES, WEBAUTHN_DEVICES];

/// Hashes of a device's unused recovery codes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryCodes(Vec<String>);

impl RecoveryCodes {
    /// Replaces the codes, and returns the new ones.
    pub fn renew(&mut self) -> Vec<String> {
        let codes: Vec<String> = (0..CODES).map(|_| base32::encode(&host::random::<10>())).collect();
        self.0 = codes.iter().map(|code| hash(code)).collect();
        codes
    }

    /// Checks a code and removes it.
    fn spend(&mut self, code: &str) -> bool {
        let hash = hash(code);
        let before = self.0.len();
        self.0.retain(|stored| !equal(stored.as_bytes(), hash.as_bytes()));
        self.0.len() < before
    }
}

/// Hashes a code. Codes have 80 random bits, so no slow hash is needed.
fn hash(code: &str) -> String {
    let normal: String = typed_code::normal(code).chars().filter(char::is_ascii_alphanumeric).collect();
    BASE64.encode(secrets::sha256(format!("recovery {}", normal.to_ascii_uppercase()).as_bytes()))
}

/// Applies `change` to the codes of the user's devices, until it returns a result.
fn change_codes<T>(
    body: &mut Map<String, Value>,
    mut change: impl FnMut(&Value, &mut RecoveryCodes) -> Option<T>,
) -> Option<T> {
    for member in DEVICES {
        for device in body.get_mut(member).and_then(Value::as_array_mut).into_iter().flatten() {
            let stored = device.get(RECOVERY_CODES).and_then(|codes| RecoveryCodes::deserialize(codes).ok());
            let mut codes = stored.unwrap_or_default();
            if let Some(result) = change(device, &mut codes) {
                device[RECOVERY_CODES] = json!(codes);
                return Some(result);
            }
        }
    }
    None
}

/// Replaces the recovery codes of a user's device. Returns the new ones; `None` if there is no such device.
///
/// # Errors
/// If the change was not written.
pub async fn renew(
    app: &AppState,
    writer: Writer<'_>,
    key: &DocumentKey,
    device: &str,
) -> Result<Option<Vec<String>>, WriteError> {
    let renewed = amend_as(app, writer, key, app::Purpose::SignIn, |body| {
        match change_codes(body, |known, codes| (device_id(known) == Some(device)).then(|| codes.renew())) {
            Some(codes) => Amended::Changed { value: Some(codes), ends: false },
            None => Amended::Kept(None),
        }
    });
    Ok(renewed.await?.flatten())
}

/// `RecoveryCodeDisplayNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct RecoveryCodeDisplay {}

impl Node for RecoveryCodeDisplay {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let codes = visit.journey.state.get(NEW_CODES).and_then(Value::as_array);
        let codes: Vec<&str> = codes.into_iter().flatten().filter_map(Value::as_str).collect();
        if codes.is_empty() {
            return Step::done();
        }
        let text = format!("Keep these codes in a safe place. Each of them works once:\n{}", codes.join("\n"));
        visit.journey.state.remove(NEW_CODES);
        Step::ask(vec![Callback::text_output(Message::Information, &text).with_purpose(Purpose::NewRecoveryCodes)])
    }

    fn inputs(&self) -> Inputs {
        Inputs::keys([NEW_CODES])
    }
}

/// `RecoveryCodeCollectorDecisionNode`. It accepts a code of any device of the user.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct RecoveryCodeCollector {}

impl Node for RecoveryCodeCollector {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let Some(code) = visit.answers.first().map(|answer| answer.text().to_owned()) else {
            return Step::ask(vec![Callback::name("Enter Recovery Code", "").with_purpose(Purpose::RecoveryCode)]);
        };
        let key = visit.subject()?;
        let amended = amend(visit.context.app, &key, app::Purpose::SignIn, |body| {
            match change_codes(body, |_, codes| codes.spend(&code).then_some(())) {
                Some(()) => Amended::Changed { value: true, ends: false },
                None => Amended::Kept(false),
            }
        });
        let recovered = visit.guarded(Code::Recovery, async { Ok(amended.await?.unwrap_or(false)) }).await?;
        if visit.confirm(recovered) {
            visit.prove(Factor::RecoveryCode);
        }
        Step::decided(recovered)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recovery_code_is_used_once_in_any_spelling() {
        let mut codes = RecoveryCodes(vec![hash("ABCDEFGH23456777"), hash("OTHER")]);
        assert!(!codes.spend("nonsense"));
        assert!(codes.spend("abcd-efgh 2345-6777"));
        assert!(!codes.spend("ABCDEFGH23456777"));
        assert_eq!(codes.0.len(), 1);
    }

    /// Codes of all kinds of devices are found, and only the device that had the code changes.
    #[test]
    fn the_device_with_the_code_loses_it() {
        let device = |id: &str, code: &str| json!({"id": id, "recovery": [hash(code)], "sealed": "x"});
        let user =
            json!({OATH_DEVICES: [device("app", "AAAA")], WEBAUTHN_DEVICES: [device("key", "BBBB"), {"id": "bare"}]});
        let mut body = user.as_object().cloned().expect("an object");
        assert_eq!(change_codes(&mut body, |_, codes| codes.spend("CCCC").then_some(())), None);
        assert_eq!(Value::Object(body.clone()), user);
        assert_eq!(change_codes(&mut body, |_, codes| codes.spend("bbbb").then_some(())), Some(()));
        assert_eq!(body[WEBAUTHN_DEVICES][0], json!({"id": "key", "recovery": [], "sealed": "x"}));
        assert_eq!((&body[OATH_DEVICES], &body[WEBAUTHN_DEVICES][1]), (&user[OATH_DEVICES], &json!({"id": "bare"})));
    }
}
