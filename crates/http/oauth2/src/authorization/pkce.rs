//! Proof Key for Code Exchange.
//!
//! | RFC             | requirement                                   | implemented in |
//! |-----------------|-----------------------------------------------|----------------|
//! | 7636 §4.1       | the verifier's syntax                         | [`verifier`]   |
//! | 7636 §4.2, §4.3 | `code_challenge`, `code_challenge_method`     | [`challenge`]  |
//! | 7636 §4.4.1     | errors: missing challenge, unsupported method | [`challenge`]  |
//! | 9700 §2.1.1     | S256 only, unless `compat.pkce_plain` is on   | [`challenge`]  |
//! | 9700 §2.1.1     | required for public clients                   | [`PkceRule`]   |

use crate::params::Params;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::app::site::Compat;
use quorate_crypto::secrets;
use quorate_raft::Challenge;
use quorate_tokens::{
    error::{Error, Result},
    settings::{
        client::{Client, ClientPkce},
        provider::PkceRule,
    },
};

/// Error message for a client that sends no S256 challenge.
pub const NO_PLAIN: &str = "Invalid value for code_challenge_method: it must be S256. Without it, plain is meant, which the server \
                            allows with its setting compat.pkce_plain.";

/// Returns the challenge of an authorization request in its stored form: the S256 hash of the verifier.
///
/// # Errors
/// `invalid_request`.
pub fn challenge(params: &Params<'_>, rule: PkceRule, client: &Client, compat: Compat) -> Result<Option<Challenge>> {
    let required = match rule {
        PkceRule::All => true,
        _ if client.pkce.is_some() => client.pkce == Some(ClientPkce::Required),
        PkceRule::Public => client.public,
        PkceRule::Passwordless => client.public && client.secrets.current.is_none(),
        PkceRule::Nobody => false,
    };
    let method = params.get("code_challenge_method");
    let Some(challenge) = params.get("code_challenge") else {
        // A method without a challenge is an incomplete PKCE request, not a request without PKCE.
        return if required || method.is_some() {
            Err(Error::invalid_request("Missing parameter, 'code_challenge'"))
        } else {
            Ok(None)
        };
    };
    match method {
        Some("S256") => {}
        // With `plain`, the challenge is the verifier itself.
        None | Some("plain") if compat.pkce_plain => {
            let fits = is_verifier(challenge).then(|| Some(secrets::s256(challenge)));
            return fits.ok_or_else(|| Error::invalid_request("Invalid value for code_challenge"));
        }
        None | Some("plain") => {
            return Err(Error::invalid_request(NO_PLAIN));
        }
        Some(_) => return Err(Error::invalid_request("Invalid value for code_challenge_method")),
    }
    let mut digest = [0; 32];
    match (challenge.len() == 43).then(|| URL_SAFE_NO_PAD.decode_slice(challenge, &mut digest)) {
        Some(Ok(32)) => Ok(Some(Challenge(digest))),
        _ => Err(Error::invalid_request("Invalid value for code_challenge")),
    }
}

/// Whether `text` is a valid verifier (RFC 7636 §4.1).
fn is_verifier(text: &str) -> bool {
    let is_unreserved = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
    (43..=128).contains(&text.len()) && text.bytes().all(is_unreserved)
}

/// Returns the stored form of a `code_verifier`. A malformed verifier becomes a value that matches no challenge, so it
/// fails in the log like any other wrong verifier.
pub fn verifier(sent: &str) -> Challenge {
    if is_verifier(sent) { secrets::s256(sent) } else { Challenge(secrets::hash(secrets::HandleKind::Code, sent).0) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Example from RFC 7636 appendix B.
    const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
    const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

    fn ask(query: &str, rule: PkceRule, public: bool) -> std::result::Result<Option<Challenge>, String> {
        let kind = if public { "Public" } else { "Confidential" };
        let client = Client::compile(&json!({ "coreOAuth2ClientConfig": { "clientType": kind } }));
        let params = Params::parse(&[query.as_bytes()]).expect("parses");
        challenge(&params, rule, &client, Compat::default()).map_err(|error| error.description().to_owned())
    }

    #[test]
    fn only_s256_and_only_well_formed() {
        let good = format!("code_challenge={CHALLENGE}&code_challenge_method=S256");
        assert_eq!(ask(&good, PkceRule::Nobody, false), Ok(Some(verifier(VERIFIER))));
        let missing = Err("Missing parameter, 'code_challenge'".to_owned());
        for (rule, public, required) in [
            (PkceRule::All, false, true),
            (PkceRule::Public, true, true),
            (PkceRule::Public, false, false),
            (PkceRule::Passwordless, true, true),
            (PkceRule::Nobody, true, false),
        ] {
            assert_eq!(ask("", rule, public), if required { missing.clone() } else { Ok(None) });
        }
        assert_eq!(ask("code_challenge_method=S256", PkceRule::Nobody, false), missing);
        for (method, names_switch) in
            [("", true), ("&code_challenge_method=plain", true), ("&code_challenge_method=s256", false)]
        {
            let description =
                ask(&format!("code_challenge={CHALLENGE}{method}"), PkceRule::Nobody, false).expect_err("refused");
            assert!(description.starts_with("Invalid value for code_challenge_method"), "{description}");
            assert_eq!(description.contains("compat.pkce_plain"), names_switch, "{description}");
        }
        for challenge in
            [&CHALLENGE[1..], &format!("{CHALLENGE}A"), &CHALLENGE.replace('E', "%2B"), &CHALLENGE.replace("cM", "cN")]
        {
            let query = format!("code_challenge={challenge}&code_challenge_method=S256");
            assert_eq!(ask(&query, PkceRule::Nobody, false), Err("Invalid value for code_challenge".to_owned()));
        }
    }

    #[test]
    fn plain_challenges_are_taken_where_the_switch_is_on() {
        let compat = Compat { pkce_plain: true, ..Compat::default() };
        let ask = |query: &str| {
            let params = Params::parse(&[query.as_bytes()]).expect("parses");
            challenge(&params, PkceRule::All, &Client::compile(&json!({})), compat)
                .map_err(|error| error.description().to_owned())
        };
        for method in ["", "&code_challenge_method=plain"] {
            assert_eq!(ask(&format!("code_challenge={VERIFIER}{method}")), Ok(Some(verifier(VERIFIER))));
            assert_eq!(
                ask(&format!("code_challenge=short{method}")),
                Err("Invalid value for code_challenge".to_owned())
            );
        }
        let s256 = ask(&format!("code_challenge={CHALLENGE}&code_challenge_method=S256"));
        assert_eq!(s256, Ok(Some(verifier(VERIFIER))));
    }

    #[test]
    fn a_verifier_outside_the_grammar_fits_nothing() {
        for bad in ["", "short", &"a".repeat(129), &format!("{}é", "a".repeat(45)), &format!("{} ", "a".repeat(45))] {
            assert_ne!(verifier(bad), secrets::s256(bad));
        }
        assert_eq!(verifier(VERIFIER), secrets::s256(VERIFIER));
    }
}
