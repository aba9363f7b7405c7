//! `realm-config/agents/OAuth2Client/{client}/tokens`: GET counts the stored tokens of a client, DELETE ends all that it
//! holds. AM has no such API.
//!
//! Client-based access tokens are not stored, so they are not counted. They end, too: DELETE advances the client's
//! generation (G3).

use super::client::OAUTH2_CLIENT;
use crate::ownership::{Manager, Ownable};
use quorate_app::{
    app::{AppState, put},
    state::{consensus::Unavailable, privileges::Endpoint},
};
use quorate_crest::{Call, Description, Error, Item, Match, Object, Operation, Resource, Shape, Verb};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath};
use quorate_tokens::{active::authorized, principals::are_current};
use serde_json::Value;

/// Tokens of the client with this id.
pub struct ClientTokens(pub String);

/// Counts the tokens of a client. Scans all tokens, so it must not run on a worker.
fn count(app: &AppState, realm: &RealmPath, client: &str) -> Object {
    let (views, now) = (app.views(), app.views().log_time());
    let (mut access, mut refresh) = (0_u64, 0_u64);
    for token in views.access.iter() {
        let of = &token.template;
        if of.client.as_str() == client && of.realm == *realm && token.expires > now {
            let owner = of.owner_generation.map(|generation| (of.owner.as_str(), generation));
            access += u64::from(are_current(app, realm, (client, of.client_generation), owner, &token.id.grant));
        }
    }
    for (_, token) in views.refresh.shards().flat_map(|shard| shard.iter()) {
        let of = &token.authorization;
        if of.client.as_str() == client && of.realm == *realm && token.expires.is_none_or(|end| end > now) {
            refresh += u64::from(authorized(app, of).is_some());
        }
    }
    Object::from_iter([
        ("accessTokens".to_owned(), Value::from(access)),
        ("refreshTokens".to_owned(), Value::from(refresh)),
    ])
}

impl Resource for ClientTokens {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Agents
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        Manager::permit(call, Ownable::Client, Some(&self.0), verb)
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Tokens of a client", "Counts its stored tokens; deleting ends all its tokens and codes")
            .can([Operation::Read, Operation::Delete])
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        OAUTH2_CLIENT.find(call.app.views(), call.realm, &self.0).ok_or_else(Error::not_found)?;
        let (app, realm, client) = (call.app.clone(), call.realm.clone(), self.0.clone());
        let counted = actix_web::web::block(move || count(&app, &realm, &client)).await;
        Ok(Item::new(self.0.as_str(), None, counted.map_err(|_| Error::from(Unavailable::Overloaded))?))
    }

    async fn delete(&self, call: &Call<'_>, _: &str, _: &Match) -> Result<Item, Error> {
        let key = DocumentKey::new(call.realm, Kind::OAuth2Client, &self.0);

        let attempt = async || -> Result<Item, Error> {
            let entry = OAUTH2_CLIENT.find(call.app.views(), call.realm, &self.0).ok_or_else(Error::not_found)?;
            let when = Precondition::Revision(entry.document.revision);

            call.write(put(key.clone(), when, entry.json(), entry.document.references.clone(), true)).await?;
            Ok(Item::new(self.0.as_str(), None, Object::new()))
        };
        call.app.retries(&key).run(attempt).await
    }
}
