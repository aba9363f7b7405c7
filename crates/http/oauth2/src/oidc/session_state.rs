//! The parameter `session_state` of authorization responses (OpenID Connect Session Management §2, §4.1).

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::identity::{caller::Caller, sessions::browser_state};
use quorate_base::host;
use quorate_crypto::secrets;
use quorate_tokens::settings::client::Client;

/// Returns the parameter `session_state` for a client that observes the session.
pub fn state(client_id: &str, client: &Client, owner: &Caller) -> Option<String> {
    let origin = client.openid.session_origin.as_deref()?;
    let salt = URL_SAFE_NO_PAD.encode(host::random::<12>());
    Some(format!("{}.{salt}", hash(client_id, origin, &browser_state::value(&owner.hash), &salt)))
}

fn hash(client_id: &str, origin: &str, browser_state: &str, salt: &str) -> String {
    let text = format!("{client_id} {origin} {browser_state} {salt}");
    URL_SAFE_NO_PAD.encode(secrets::sha256(text.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_state_differs_between_clients_origins_and_sessions() {
        let state = hash("c", "https://rp.example", "s", "salt");
        assert_eq!(state.len(), 43);
        for (client, origin, session, salt) in [
            ("d", "https://rp.example", "s", "salt"),
            ("c", "https://rp.example:8443", "s", "salt"),
            ("c", "https://rp.example", "", "salt"),
            ("c", "https://rp.example", "s", "other"),
        ] {
            assert_ne!(hash(client, origin, session, salt), state);
        }
    }
}
