//! `realm-config/agents/OAuth2Client/{client}/secret`: rotation of a client's secret. AM has no such API.
//!
//! | request                  | effect                                                                  |
//! |--------------------------|-------------------------------------------------------------------------|
//! | GET                      | none                                                                    |
//! | POST `_action=rotate`    | sets `secret`, and keeps the former one valid for `keepFormerSeconds`   |
//! | POST `_action=endFormer` | invalidates the former secret                                           |
//!
//! Each returns `formerValidUntil`. The overlap belongs to one rotation: the client's `formerSecretLifetime` is neither
//! used nor changed.
//!
//! GET also returns what a rotation would do, and the client's `revision`. The actions take that as a precondition in
//! their content, because CREST allows no `If-Match` on a POST.

use super::{client::OAUTH2_CLIENT, former_secret::Former, replaced_secrets, secret, tag};
use crate::{
    authorization::object,
    ownership::{Manager, Ownable},
};
use quorate_app::{
    app::{Purpose, WriteError, put},
    identity::agent_secret::{FORMER, SEALED, SINCE, VERIFIER},
    state::{
        consensus::Unavailable,
        inheritance,
        privileges::{Endpoint, Right},
        views::Entry,
    },
};
use quorate_crest::{
    Action, Call, Description, Error, Item, Match, Object, Operation, Resource, Returned, Shape, Verb, named_schema,
    schema::AttributePath,
};
use quorate_raft::{DocumentKey, DurationMs, FormatLevel, Kind, Precondition, Rejection};
use quorate_tokens::settings::{
    client_secret::{self, MAX_LIFETIME, Secrets},
    config::client::SigningClientConfig,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;

const ROTATE: &str = "rotate";
const END_FORMER: &str = "endFormer";
const REVISION: &str = "revision";

/// Settings with the algorithms of what the server signs or encrypts for a client. It never uses the former secret there.
const RESPONSE_ALGORITHMS: [AttributePath; 8] = [
    SigningClientConfig::id_token_signed_response_alg().place(),
    SigningClientConfig::id_token_encryption_algorithm().place(),
    SigningClientConfig::userinfo_signed_response_alg().place(),
    SigningClientConfig::userinfo_encrypted_response_alg().place(),
    SigningClientConfig::token_introspection_signed_response_alg().place(),
    SigningClientConfig::token_introspection_encrypted_response_alg().place(),
    SigningClientConfig::authorization_response_signing_algorithm().place(),
    SigningClientConfig::authorization_response_encryption_algorithm().place(),
];

/// Secret of the client with this id.
pub struct ClientSecret(pub String);

/// The secret that a rotation has replaced.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct FormerSecret {
    /// End of its validity; `null` if only the current secret is valid. A second secret of a file has one in the year 9999.
    #[schemars(extend("format" = "date-time", "nullable" = true))]
    former_valid_until: Option<String>,
}

impl FormerSecret {
    /// Reads it from the document of a client.
    fn of(call: &Call<'_>, document: &Value) -> Self {
        let former = Secrets::compile(document).former.filter(|former| call.app.views().now() < former.until);
        let seconds = former.and_then(|former| i64::try_from(former.until.unix_secs()).ok());
        let latest = jiff::Timestamp::MAX.as_second();
        let until = seconds.and_then(|seconds| jiff::Timestamp::from_second(seconds.min(latest)).ok());

        Self { former_valid_until: until.map(|until| until.to_string()) }
    }
}

/// The state of a client's secrets, and what a rotation would do.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct SecretStatus {
    #[serde(flatten)]
    former: FormerSecret,
    /// Revision of the client, which the actions take as a precondition.
    revision: String,
    /// Whether a rotation can keep the former secret valid.
    can_keep_former: bool,
    /// Settings that make the secret the key of responses. These use a new secret at once.
    response_key_settings: Vec<&'static str>,
}

/// Content of the action `rotate`, without the revision.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Rotation {
    secret: String,
    keep_former_seconds: u64,
}

impl Rotation {
    fn parse(content: Object) -> Result<Self, Error> {
        // The parser's own message could quote the secret.
        let parsed = Self::deserialize(Value::Object(content)).ok();
        let valid = parsed.filter(|it| !it.secret.trim().is_empty() && it.keep_former_seconds <= MAX_LIFETIME);

        valid.ok_or_else(|| {
            Error::bad_request(format!(
                "Send secret, which is not empty, keepFormerSeconds, from 0 to {MAX_LIFETIME}, and optionally revision"
            ))
        })
    }

    /// Returns the client's next document.
    async fn apply(&self, call: &Call<'_>, client: &Entry) -> Result<Next, Error> {
        let group = inheritance::group(call.app.views(), client);
        let settings = inheritance::merged(client.json(), group.as_deref().map(Entry::json));

        if self.keep_former_seconds > 0 && !can_keep_former(call, &settings) {
            return Err(Unavailable::FormatLevel.into());
        }

        replaced_secrets::check_overlap(call, &settings, self.keep_former_seconds)?;

        let overlap = Former::For(DurationMs::from_secs(self.keep_former_seconds));
        let past = replaced_secrets::of_client(&settings);
        let (hidden, ends_tokens) =
            secret::written(call, Some(&self.secret), &settings, &settings, &overlap, &past).await?;
        if hidden.get(VERIFIER) == client.json().get(VERIFIER) {
            return Err(Error::new(409, "This is already the client's secret. Send a new one."));
        }

        let mut body = without(client, &[VERIFIER, SEALED, SINCE, FORMER]);
        body.extend(hidden);
        Ok(Next { body: Value::Object(body), ends_tokens })
    }
}

/// Release 0.4 drops the former secret at any write of a client without `formerSecretLifetime`.
fn can_keep_former(call: &Call<'_>, settings: &Value) -> bool {
    let has_lifetime = client_secret::lifetime_of_former(settings) != DurationMs::from_secs(0);
    has_lifetime || call.app.format_level() >= FormatLevel::L6
}

/// Returns the names of the settings that make the secret the key of a response.
fn response_key_settings(settings: &Value) -> Vec<&'static str> {
    let uses_secret =
        |&(section, name): &AttributePath| client_secret::is_key(&json!({section: {name: settings[section][name]}}));

    RESPONSE_ALGORITHMS.into_iter().filter(uses_secret).map(|(_, name)| name).collect()
}

/// Returns the client's `_rev`.
fn revision_of(call: &Call<'_>, client: &Entry) -> String {
    let group = inheritance::group(call.app.views(), client);
    tag(&client.document.body, group.as_ref().map(|group| &*group.document.body))
}

/// Removes the revision that the caller expects from the content of an action.
fn take_revision(content: &mut Object) -> Result<Option<String>, Error> {
    match content.remove(REVISION) {
        None => Ok(None),
        Some(Value::String(revision)) => Ok(Some(revision)),
        Some(_) => Err(Error::bad_request("Send revision as the string that a GET has returned")),
    }
}

/// Document of a client after a change of its secrets.
struct Next {
    body: Value,
    ends_tokens: bool,
}

fn without(client: &Entry, members: &[&str]) -> Object {
    let mut body = client.json().as_object().cloned().unwrap_or_default();
    body.retain(|name, _| !members.contains(&name.as_str()));
    body
}

impl ClientSecret {
    fn client(&self, call: &Call<'_>) -> Result<Arc<Entry>, Error> {
        OAUTH2_CLIENT.find(call.app.views(), call.realm, &self.0).ok_or_else(Error::not_found)
    }

    /// Rotates the secret, or else ends the former one. Returns the new document.
    async fn write(
        &self,
        call: &Call<'_>,
        rotation: Option<&Rotation>,
        revision: Option<&str>,
    ) -> Result<Value, Error> {
        let key = DocumentKey::new(call.realm, Kind::OAuth2Client, &self.0);
        let mut retries = call.app.retries(&key);
        loop {
            retries.next().await?;

            let client = self.client(call)?;
            Manager::of(call, Ownable::Client, Right::Modify).check_owner(&self.0, &client)?;

            if revision.is_some_and(|revision| revision != revision_of(call, &client)) {
                return Err(Error::new(
                    412,
                    "The client was changed in the meantime, so this request changed nothing. Read it again, and \
                     check whether somebody has rotated its secret.",
                ));
            }

            let mut next = match rotation {
                Some(rotation) => rotation.apply(call, &client).await?,
                None => Next { body: Value::Object(without(&client, &[FORMER])), ends_tokens: false },
            };
            let past = replaced_secrets::of_client(client.json());
            replaced_secrets::record(call, past, client.json(), &mut next.body, false);

            let when = Precondition::Revision(client.document.revision);
            let references = client.document.references.clone();
            let write = put(key.clone(), when, &next.body, references, next.ends_tokens);
            match call.write_for(Purpose::EndAccess, vec![write]).await {
                Ok(_) => return Ok(next.body),
                Err(WriteError::Rejected(Rejection::Stale { .. })) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }
}

fn revision_schema() -> Value {
    let revision = json!({"type": "string", "description": "Only if the client still has this revision"});

    json!({"type": "object", "properties": {REVISION: revision}})
}

fn rotation_schema() -> Value {
    json!({
        "type": "object",
        "required": ["secret", "keepFormerSeconds"],
        "additionalProperties": false,
        "properties": {
            "secret": {"type": "string", "format": "password", "minLength": 1},
            "keepFormerSeconds": {"type": "integer", "minimum": 0, "maximum": MAX_LIFETIME},
            REVISION: revision_schema()["properties"][REVISION],
        },
    })
}

impl Resource for ClientSecret {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Agents
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        // The actions need the same right as an update of the client.
        let update = Verb::Update(Object::new(), Match::Any);
        let verb = if matches!(verb, Verb::Action(..)) { &update } else { verb };

        Manager::permit(call, Ownable::Client, Some(&self.0), verb)
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new(ROTATE, Right::Modify, "Sets a new secret, with or without an overlap")
                    .takes(rotation_schema)
                    .answers(named_schema::of::<FormerSecret>),
                Action::new(END_FORMER, Right::Modify, "Invalidates the former secret")
                    .takes(revision_schema)
                    .answers(named_schema::of::<FormerSecret>),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Secret of a client", "Shows until when the former secret is valid, and rotates the secret")
            .can([Operation::Read])
            .shown(named_schema::of::<SecretStatus>())
            .error(409)
            .error(412)
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let client = self.client(call)?;
        let group = inheritance::group(call.app.views(), &client);
        let settings = inheritance::merged(client.json(), group.as_deref().map(Entry::json));

        let status = SecretStatus {
            former: FormerSecret::of(call, client.json()),
            revision: revision_of(call, &client),
            can_keep_former: can_keep_former(call, &settings),
            response_key_settings: response_key_settings(&settings),
        };
        Ok(Item::new(self.0.as_str(), None, object(json!(status))))
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let mut content = content.clone();
        let revision = take_revision(&mut content)?;

        let rotation = match name {
            ROTATE => Some(Rotation::parse(content)?),
            END_FORMER => None,
            _ => return Err(Error::unsupported_action(name)),
        };

        let document = self.write(call, rotation.as_ref(), revision.as_deref()).await?;
        Ok(json!(FormerSecret::of(call, &document)).into())
    }
}
