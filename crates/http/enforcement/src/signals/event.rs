//! Events as receivers see them: types, subjects and members.
//!
//! | source       | requirement                                             | implemented in            |
//! |--------------|---------------------------------------------------------|---------------------------|
//! | SSF §3       | the subject is in `sub_id`                              | [`RenderedEvent`]         |
//! | CAEP §2, §3  | `session-revoked`, `credential-change`; time and reason | [`EventRenderer::render`] |
//! | OIDC Core §8 | a client with pairwise subjects gets its own            | `EventRenderer::user`     |
//! | G5           | nothing in an event can be used as a token or session   | [`EventRenderer::render`] |

use super::receiver::Receiver;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{app::AppState, identity::names};
use quorate_crypto::secrets::grant_text;
use quorate_raft::{
    OwnerId, TokenHash,
    events::{Ending, Fact, StreamId, TokenName, Whose},
    signals::Record,
};
use quorate_tokens::{error::Result, session_reference};
use serde_json::{Value, json};

/// Type of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventType {
    TokenRevoked,
    TokensRevoked,
    SessionRevoked,
    CredentialChange,
    PolicyChanged,
    Verification,
    StreamUpdated,
}

impl EventType {
    /// Types that a receiver can ask for. It gets the others in any case.
    pub const OFFERED: [Self; 5] =
        [Self::TokenRevoked, Self::TokensRevoked, Self::SessionRevoked, Self::CredentialChange, Self::PolicyChanged];

    pub const fn of(fact: &Fact) -> Self {
        match fact {
            Fact::TokenRevoked { .. } => Self::TokenRevoked,
            Fact::TokensRevoked(_) => Self::TokensRevoked,
            Fact::SessionEnded { .. } | Fact::SessionsEnded { .. } => Self::SessionRevoked,
            Fact::PasswordChanged(_) => Self::CredentialChange,
            Fact::PolicyChanged { .. } | Fact::ApiDeleted { .. } => Self::PolicyChanged,
            Fact::Verification { .. } => Self::Verification,
        }
    }

    pub const fn uri(self) -> &'static str {
        match self {
            Self::TokenRevoked => "https://schemas.openid.net/secevent/oauth/event-type/token-revoked",
            Self::TokensRevoked => "https://schemas.openid.net/secevent/oauth/event-type/tokens-revoked",
            Self::SessionRevoked => "https://schemas.openid.net/secevent/caep/event-type/session-revoked",
            Self::CredentialChange => "https://schemas.openid.net/secevent/caep/event-type/credential-change",
            Self::PolicyChanged => "urn:quorate:secevent:policy-changed",
            Self::Verification => "https://schemas.openid.net/secevent/ssf/event-type/verification",
            Self::StreamUpdated => "https://schemas.openid.net/secevent/ssf/event-type/stream-updated",
        }
    }
}

/// Words for a receiver that has lost events.
pub const LOST: &str = "Events are missing, because they were not taken in time or the server was restored from a \
    backup. Forget all that you have cached of tokens, sessions and decisions.";

/// An event in the format for a receiver.
pub struct RenderedEvent {
    pub event_type: EventType,
    /// Value of `sub_id`.
    pub subject: Value,
    /// Members of the event.
    pub members: Value,
}

impl RenderedEvent {
    /// Returns the notice that a stream has lost events. It was interrupted, and goes on (SSF §8.1.5).
    pub fn loss(stream: StreamId) -> Self {
        let members = json!({ "status": "enabled", "reason": LOST, "events_lost": true });
        Self { event_type: EventType::StreamUpdated, subject: opaque(&stream.to_string()), members }
    }
}

fn opaque(id: &str) -> Value {
    json!({ "format": "opaque", "id": id })
}

/// Renders events for one receiver.
pub struct EventRenderer<'w> {
    pub app: &'w AppState,
    pub receiver: &'w Receiver,
    pub issuer: &'w str,
}

impl EventRenderer<'_> {
    /// Renders an event.
    ///
    /// # Errors
    /// `server_error` if the receiver wants pairwise subjects, and the realm cannot make them.
    pub fn render(&self, record: &Record) -> Result<RenderedEvent> {
        let event_type = EventType::of(&record.fact);
        let (subject, reason, mut members) = match &record.fact {
            Fact::TokenRevoked { client, user, grant, token } => {
                let (application, grant) = (opaque(client.as_str()), opaque(&grant_text(grant)));
                let mut subject = json!({ "format": "complex", "application": application, "grant": grant });
                if let Some(user) = user {
                    subject["user"] = self.user(user)?;
                }
                match token {
                    Some(TokenName::Opaque(hash)) => subject["token"] = opaque(&URL_SAFE_NO_PAD.encode(hash.0)),
                    Some(TokenName::Jwt { issuer, id }) => {
                        subject["token"] = json!({ "format": "jwt_id", "iss": issuer, "jti": id });
                    }
                    None => {}
                }
                (subject, if token.is_some() { "The token was revoked." } else { "The grant was revoked." }, json!({}))
            }
            Fact::TokensRevoked(whose) => {
                (self.all_of(whose)?, "All tokens that were issued so far have ended.", json!({}))
            }
            Fact::SessionEnded { whose, session, cause } => {
                let mut subject = self.complex(whose)?;
                subject["session"] = self.session(session);
                let (cause, reason) = match cause {
                    Ending::Destroyed => ("ended", "The session was ended."),
                    Ending::TimedOut => ("timed_out", "The session has timed out."),
                    Ending::Replaced => ("replaced", "Another session has taken the place of the session."),
                };
                (subject, reason, json!({ "cause": cause }))
            }
            Fact::SessionsEnded { whose, except } => {
                let members = except.map_or_else(|| json!({}), |spared| json!({ "except": self.session(&spared) }));
                (self.all_of(whose)?, "All sessions that were started so far have ended.", members)
            }
            Fact::PasswordChanged(user) => {
                let members = json!({ "credential_type": "password", "change_type": "update" });
                (self.user(user)?, "The password was changed.", members)
            }
            Fact::PolicyChanged { set, policy, revision } => {
                let members = json!({ "policy": policy, "revision": revision.0.to_string() });
                (opaque(set), "The policy set was changed.", members)
            }
            Fact::ApiDeleted { set, revision, .. } => {
                let members = json!({ "policy": null, "revision": revision.0.to_string(), "deleted": true });
                (opaque(set), "The API was deleted.", members)
            }
            Fact::Verification { stream, state } => {
                let members = state.as_ref().map_or_else(|| json!({}), |state| json!({ "state": state }));
                return Ok(RenderedEvent { event_type, subject: opaque(&stream.to_string()), members });
            }
        };
        members["event_timestamp"] = json!(record.at.unix_secs());
        members["reason_admin"] = json!({ "en": reason });
        Ok(RenderedEvent { event_type, subject, members })
    }

    fn user(&self, name: &OwnerId) -> Result<Value> {
        let subject = match &self.receiver.client {
            Some(client) => client.subject(self.app, &self.receiver.key.realm, name.as_str())?,
            None => names::subject(self.app.views(), &self.receiver.key.realm, name.as_str()),
        };
        Ok(json!({ "format": "iss_sub", "iss": self.issuer, "sub": subject }))
    }

    /// Names a session as the receiver's ID tokens do. Its key would allow an administrator to end it.
    fn session(&self, key: &TokenHash) -> Value {
        opaque(&session_reference::sid(key, self.receiver.id()))
    }

    fn complex(&self, whose: &Whose) -> Result<Value> {
        Ok(match whose {
            Whose::User(name) => json!({ "format": "complex", "user": self.user(name)? }),
            Whose::Application(id) => json!({ "format": "complex", "application": opaque(id.as_str()) }),
            Whose::Realm => json!({ "format": "complex", "tenant": opaque(self.receiver.key.realm.as_str()) }),
        })
    }

    /// Returns the subject of an event about all that somebody has. For a user it is the simple one that all receivers
    /// understand.
    fn all_of(&self, whose: &Whose) -> Result<Value> {
        match whose {
            Whose::User(name) => self.user(name),
            other => self.complex(other),
        }
    }
}
