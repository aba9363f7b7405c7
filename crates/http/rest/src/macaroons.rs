//! `token/macaroon`: inspects and restricts macaroons for holders without a library. Both actions only compute what
//! the holder could compute, so they need no session and do not tell whether a token is valid.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_crest::{Action, Call, Description, Error, Object, Resource, Returned, Shape, Verb};
use quorate_crypto::macaroon::{Caveat, MAX_BYTES, MAX_CAVEATS, Macaroon};
use quorate_tokens::caveats::Caveats;
use serde::Deserialize;
use serde_json::{Value, json};

/// Minimum length of a third party's key, in bytes.
const MIN_KEY_BYTES: usize = 32;

/// The resource `token/macaroon`.
pub struct Macaroons;

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
enum NewCaveat {
    FirstParty {
        identifier: Object,
    },
    ThirdParty {
        identifier: String,
        key: String,
        #[serde(default)]
        location: String,
    },
}

fn presented(content: &Object) -> Result<Macaroon, Error> {
    let macaroon = content.get("macaroon").and_then(Value::as_str).and_then(Macaroon::parse);
    macaroon.ok_or_else(|| Error::bad_request("Send a macaroon in the format V1 or V2 in the member 'macaroon'"))
}

fn inspect(macaroon: &Macaroon) -> Value {
    let text = |bytes: &[u8]| Value::from(String::from_utf8_lossy(bytes));
    let caveat = |Caveat { identifier, location, verification_id }: &Caveat| match verification_id {
        Some(_) => json!({"type": "third-party", "identifier": text(identifier), "location": text(location)}),
        None => {
            let condition = serde_json::from_slice(identifier).map_or_else(|_| text(identifier), Value::Object);
            json!({"type": "first-party", "identifier": condition})
        }
    };
    json!({
        "identifier": text(&macaroon.identifier),
        "location": text(&macaroon.location),
        "caveats": macaroon.caveats.iter().map(caveat).collect::<Vec<_>>(),
        "signature": URL_SAFE_NO_PAD.encode(macaroon.signature),
    })
}

fn restrict(mut macaroon: Macaroon, caveat: Option<&Value>) -> Result<Value, Error> {
    match caveat.and_then(|caveat| NewCaveat::deserialize(caveat).ok()) {
        Some(NewCaveat::FirstParty { identifier }) => {
            let condition = Value::Object(identifier).to_string().into_bytes();
            macaroon.add_first_party(&condition);
            if Caveats::parse(&[condition]).is_none() {
                let says =
                    "The caveat would make the token invalid: use 'scope', 'exp', 'aud', or 'cnf' with 'x5t#S256'";
                return Err(Error::bad_request(says));
            }
        }
        Some(NewCaveat::ThirdParty { identifier, key, location }) => {
            let key = URL_SAFE_NO_PAD.decode(key.trim_end_matches('=')).ok().filter(|key| key.len() >= MIN_KEY_BYTES);
            let key = key.ok_or_else(|| Error::bad_request("Send at least 256 random bits in base64url as 'key'"))?;
            macaroon.add_third_party(location.as_bytes(), &key, identifier.as_bytes());
        }
        None => {
            return Err(Error::bad_request(
                "Send a 'caveat' of the type 'first-party' with an object as 'identifier', or of the type 'third-party' \
                 with 'identifier' and 'key'",
            ));
        }
    }
    let full = || Error::bad_request(format!("A macaroon has at most {MAX_CAVEATS} caveats and {MAX_BYTES} bytes"));
    Ok(json!({"macaroon": macaroon.encode().ok_or_else(full)?}))
}

impl Resource for Macaroons {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn is_public(&self) -> bool {
        true
    }

    fn permit(&self, _: &Call<'_>, _: Option<&str>, _: &Verb) -> Result<(), Error> {
        Ok(())
    }

    fn cache_control(&self) -> &'static str {
        "no-store"
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::without_right("inspect", "Shows the parts of `macaroon`"),
                Action::without_right("restrict", "Adds `caveat` to `macaroon`"),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).titled("Macaroons", "Tokens that their holder can narrow").can([])
    }

    async fn action(&self, _: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match name {
            "inspect" => Ok(inspect(&presented(content)?).into()),
            "restrict" => restrict(presented(content)?, content.get("caveat")).map(Returned::from),
            _ => Err(Error::no_action(name)),
        }
    }
}
