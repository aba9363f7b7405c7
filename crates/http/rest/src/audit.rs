//! `global-audit/{topic}` and `realm-audit/{topic}`: receives audit events from agents and administrators. Events can
//! only be created here; `quorate_rest_users::trail` reads them.
//!
//! | caller                         | `global-audit`               | `realm-audit`      |
//! |--------------------------------|------------------------------|--------------------|
//! | administrators                 | yes                          | of their realms    |
//! | agents                         | those of the top-level realm | of their own realm |
//! | users, unauthenticated callers | no                           | no                 |
//!
//! Events of a topic that this server does not record are accepted and dropped: the operator decides what is recorded,
//! and an error would not help the agent.

use quorate_app::{
    audit::{
        Topic,
        report::{NotRecorded, Report},
    },
    identity::caller::Role,
    state::consensus::Unavailable,
};
use quorate_crest::{Call, Create, Description, Error, Item, Operation, Resource, Shape, Verb, describe::Ids};
use quorate_raft::RealmPath;

/// Receives the events of a topic.
pub struct Events {
    topic: Topic,
    /// Whether the events belong to a realm.
    of_realm: bool,
}

impl Events {
    /// Creates the endpoint for events of the whole service.
    pub const fn global(topic: Topic) -> Self {
        Self { topic, of_realm: false }
    }

    /// Creates the endpoint for events of a realm.
    pub const fn of_realm(topic: Topic) -> Self {
        Self { topic, of_realm: true }
    }
}

impl Resource for Events {
    fn accepts_access_tokens(&self) -> bool {
        false
    }

    fn shape(&self) -> Shape {
        Shape::Collection
    }

    /// Events can only be created.
    fn describe(&self) -> Description {
        Description::of(self.shape()).can([Operation::Create]).ids(Ids::Server)
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        let realm = if self.of_realm { call.realm.clone() } else { RealmPath::root() };
        match call.caller {
            Some(caller)
                if caller.role == Role::Agent
                    && caller.session.data.subject.realm == realm
                    && matches!(verb, Verb::Create(_)) =>
            {
                Ok(())
            }
            _ => call.administrator(),
        }
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        if create.id.is_some() {
            return Err(Error::unsupported());
        }
        let report = Report::check(self.topic, create.content).map_err(Error::bad_request)?;
        if let Some(topics) = call.app.audit().topics() {
            let realm = self.of_realm.then_some(call.realm);
            topics.report(self.topic, realm, report).map_err(|error| match error {
                NotRecorded::RateLimit => Error::too_many_requests(1),
                NotRecorded::Full => Unavailable::Overloaded.into(),
            })?;
        }
        let mut content = create.content.clone();
        let id = content.remove("_id").and_then(|id| id.as_str().map(str::to_owned)).filter(|id| id.len() <= 255);
        let id = id.unwrap_or_else(|| uuid::Uuid::from_u128(quorate_base::host::random_id()).to_string());
        content.remove("_rev");
        Ok(Item::new(id, None, content))
    }
}
