//! Common REST (CREST): the framework for all resources below `/json`. It does not depend on any resource.
//!
//! | topic                                      | implemented in                           |
//! |--------------------------------------------|------------------------------------------|
//! | from an HTTP request to a [`Verb`]         | [`request`]                              |
//! | parameters                                 | [`params`]                               |
//! | JSON bodies and their limits               | [`body`]                                 |
//! | dispatch to the resource's methods; upsert | [`serve()`]                              |
//! | representation of a resource; `_fields`    | [`item`]                                 |
//! | `_queryFilter`                             | [`filter`]                               |
//! | queries, paging, sorting, totals           | [`query`], [`cookie`], [`items`]         |
//! | admission of work on large resources       | [`turns`]                                |
//! | actions and their rights                   | [`action`]                               |
//! | errors                                     | [`error`]                                |
//! | PATCH                                      | [`patch`]                                |
//! | API versions                               | [`version`]                              |
//! | the service *REST APIs*                    | [`settings`]                             |
//! | transaction ids                            | [`quorate_app::identity::origin::transaction`] |
//! | API descriptors                            | [`describe`], [`named_schema`], [`openapi`] |
//!
//! # How to add a resource
//!
//! Write a type that implements [`Resource`]: its shape, its versions, and the operations that it supports. All other
//! operations return 501, as in AM. An operation gets everything it needs in the [`Call`]. When it runs, the request is
//! valid, the read barrier has passed (the views contain everything that was acknowledged), the realm exists, and the
//! caller has permission. Then register the resource: `rest::routes().resource(Scope::Realm, "notes", Notes)`.
//! [`Resource::permit`] checks permissions; by default, only administrators have access. Declare each action, with
//! its right, in [`Resource::actions`]. A resource that reads before
//! it writes uses [`unchanged`] as the precondition. If another request has changed the document in the meantime, the
//! framework runs the operation again, unless the caller asked for a certain revision.
//!
//! ```
//! use quorate_app::app;
//! use quorate_base::text::percent;
//! use quorate_crest::{Call, Create, Error, Item, Listing, Match, Object, Query, Resource, Shape, Totals, Version};
//! use quorate_raft::{DocumentKey, Kind, Precondition};
//! use serde_json::Value;
//!
//! /// `/json/{realm}/notes`: `{"text": "…"}` under an id of the caller's choice.
//! struct Notes;
//!
//! impl Notes {
//!     fn key(&self, call: &Call<'_>, id: &str) -> DocumentKey {
//!         DocumentKey::new(call.realm, Kind::Script, id)
//!     }
//!
//!     /// What may be stored: this is where unknown members are refused.
//!     fn checked(&self, content: &Object) -> Result<Object, Error> {
//!         match content.keys().find(|name| !["_id", "_rev", "text"].contains(&name.as_str())) {
//!             Some(_) => Err(Error::invalid_attribute(["text"])),
//!             None => Ok(content.iter().filter(|(name, _)| *name == "text").map(|(n, v)| (n.clone(), v.clone())).collect()),
//!         }
//!     }
//! }
//!
//! impl Resource for Notes {
//!     fn shape(&self) -> Shape {
//!         Shape::Collection
//!     }
//!
//!     async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
//!         let id = create.id.ok_or_else(|| Error::bad_request("A note needs an id"))?;
//!         let stored = self.checked(create.content)?;
//!         let write = app::put(self.key(call, id), Precondition::Absent, &Value::Object(stored.clone()), vec![], false);
//!         let revision = call.write(write).await.map_err(|refused| create.refused(call, refused, "Note exists"))?;
//!         Ok(Item::new(id, Some(revision), stored))
//!     }
//!
//!     async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
//!         let entry = call.app.document(call.realm, Kind::Script, id).ok_or_else(Error::not_found)?;
//!         let content = entry.json().as_object().cloned().unwrap_or_default();
//!         Ok(Item::new(id, Some(entry.document.revision), content))
//!     }
//!
//!     async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
//!         let stored = self.checked(content)?;
//!         let body = Value::Object(stored.clone());
//!         let write = app::put(self.key(call, id), when.precondition(), &body, vec![], false);
//!         Ok(Item::new(id, Some(call.write(write).await?), stored))
//!     }
//!
//!     async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
//!         let item = self.read(call, id).await?;
//!         call.write(app::delete(self.key(call, id), when.precondition())).await?;
//!         Ok(item)
//!     }
//!
//!     async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
//!         let all = call.collect(Kind::Script);
//!         query.answer_all(all.into_iter().map(|(id, revision, body)| Item::new(&*id, Some(revision), body)), Totals::Unpaged)
//!     }
//! }
//! # assert_eq!(percent::encode("a b"), "a%20b");
//! ```

pub mod action;
pub mod body;
pub mod cookie;
pub mod describe;
mod edits;
pub mod error;
pub mod files;
pub mod filter;
mod history;
pub mod item;
pub mod items;
pub mod named_schema;
pub mod native;
pub mod openapi;
pub mod params;
pub mod patch;
mod permissions;
pub mod pointer;
mod pretty;
pub mod query;
mod repeated_writes;
pub mod request;
pub mod response;
pub mod reused_names;
pub mod revision;
pub mod scan;
pub mod schema;
pub mod serve;
mod served;
pub mod settings;
mod text;
pub mod turns;
pub mod version;
pub mod warnings;

pub use action::Action;
pub use describe::{Description, Operation};
pub use error::{Cause, Error};
pub use history::keep_version;
pub use item::{Fields, Item};
pub use items::Items;
pub use params::Params;
pub use patch::Patch;
pub use query::{Listing, Query, Totals};
pub use quorate_app::state::views::Object;
pub use request::{Head, Match, Verb};
pub use response::Returned;
pub use serve::serve;
pub use served::Served;
pub use settings::RestSettings;
pub use version::{Accepted, Protocol, Version};

use actix_web::HttpRequest;
use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError, consistent::Consistent},
    guards::Writer,
    identity::caller::{Caller, Role},
    state::{
        consensus::Unavailable,
        principal,
        privileges::{Endpoint, Right},
    },
};
use quorate_base::text::spelling::composed;
use quorate_raft::{DocumentKey, Kind, LogPosition, Precondition, RealmPath, Rejection, Write};
use std::{cell::Cell, sync::Arc};

/// Location of a resource type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// Resources with ids, one path element each.
    Collection,
    /// Collection whose members are at other paths: it can only be queried.
    List,
    /// Single resource at the path itself.
    Singleton,
}

/// Context of an operation. All earlier checks have passed when an operation gets it.
pub struct Call<'c> {
    /// Shared application state.
    pub app: &'c AppState,
    /// Proof that the read barrier was passed; `None` for a [public](Resource::is_public) resource.
    pub consistent: Option<Consistent<'c>>,
    /// Realm of the request; it exists.
    pub realm: &'c RealmPath,
    /// Caller; `None` only if the resource is open to unauthenticated callers.
    pub caller: Option<&'c Caller>,
    /// Actions that the resource declares.
    pub actions: &'static [Action],
    /// Parameters that the framework does not use.
    pub params: &'c Params,
    /// CREST protocol version.
    pub protocol: Protocol,
    /// Selected version of the resource.
    pub version: Version,
    /// HTTP request, for resources with their own headers.
    pub request: &'c HttpRequest,
    /// Fields that the caller asked for. The framework removes all others, except from the results of actions.
    pub fields: &'c Fields,
    /// Whether the response is formatted with line breaks.
    pub pretty: bool,
    /// Log position of the last write of this request, for the response (see [`REVISION_HEADER`]).
    pub written: Cell<Option<LogPosition>>,
    /// Who pays for the writes of this request.
    pub payer: Payer,
    /// What the running operation is for.
    pub purpose: Cell<Purpose>,
}

/// Response header with the log position of a write. Callers can use it to avoid reading an older state. An extension.
pub const REVISION_HEADER: &str = "X-Quorate-Revision";

/// Request to create a resource.
#[derive(Clone, Copy)]
pub struct Create<'c> {
    /// Id in the path of a PUT. `None` for a POST: the resource reads the id from the content or generates it.
    pub id: Option<&'c str>,
    /// Content of the new resource.
    pub content: &'c Object,
}

impl Create<'_> {
    /// Returns the error for an existing id: 412 for a PUT; 409 for a POST and with protocol 1.0.
    pub fn taken(&self, call: &Call<'_>, message: impl Into<String>) -> Error {
        let precondition = self.id.is_some() && call.protocol > Protocol::V1_0;
        Error::new(if precondition { 412 } else { 409 }, message)
    }

    /// Returns the error for a refused write; `taken` is the text for an existing id.
    pub fn refused(&self, call: &Call<'_>, error: WriteError, taken: &str) -> Error {
        match error {
            WriteError::Rejected(Rejection::Exists(_)) => self.taken(call, taken),
            other => other.into(),
        }
    }
}

impl<'c> Call<'c> {
    /// Returns the state in which credentials can be checked.
    ///
    /// # Errors
    /// 401 in a [public](Resource::is_public) resource, which runs without the read barrier.
    pub fn state(&self) -> Result<Consistent<'c>, Error> {
        self.consistent.ok_or_else(Error::unauthenticated)
    }

    /// Serializes the result of an action immediately, with or without line breaks as requested. The framework does not
    /// process the result any further.
    pub fn text(&self, value: &impl serde::Serialize) -> Returned {
        Returned::Text(pretty::write(value, self.pretty))
    }

    /// Writes one document and returns its new revision.
    ///
    /// # Errors
    /// A refusal, which the resource may translate, or a failure without decision. `?` converts both to the framework's
    /// errors.
    pub async fn write(&self, write: Write) -> Result<LogPosition, WriteError> {
        self.write_all(vec![write]).await
    }

    /// Writes documents, all or none, and returns the log position.
    ///
    /// # Errors
    /// As [`write`](Self::write).
    pub async fn write_all(&self, writes: Vec<Write>) -> Result<LogPosition, WriteError> {
        self.write_for(self.purpose.get(), writes).await
    }

    /// Like [`write_all`](Self::write_all), for a handler that knows more about the purpose than its operation tells.
    ///
    /// # Errors
    /// As [`write`](Self::write).
    pub async fn write_for(&self, purpose: Purpose, mut writes: Vec<Write>) -> Result<LogPosition, WriteError> {
        history::amend(self, &mut writes);
        edits::amend(self, &mut writes);
        let new: Vec<DocumentKey> =
            writes.iter().filter(|write| write.when == Precondition::Absent).map(|write| write.key.clone()).collect();
        let writer = self.caller.map_or(Writer::Unprivileged, Writer::Caller);
        let written = self.app.write_as(writer, writes, &self.payer, purpose).await;
        let revisions = written.map_err(|error| self.conflict_or(error, new))?;
        let revision = revisions.first().copied().ok_or(WriteError::Unavailable(Unavailable::Unknown))?;
        self.written.set(Some(revision));
        Ok(revision)
    }

    /// Reports that a `new` document exists, in place of a memory limit. A PUT then becomes an update, which may end access.
    fn conflict_or(&self, error: WriteError, new: Vec<DocumentKey>) -> WriteError {
        if !matches!(error, WriteError::Unavailable(Unavailable::Memory(_))) {
            return error;
        }
        let existing = new.into_iter().find(|key| self.app.views().entry(key).is_some());
        existing.map_or(error, |key| WriteError::Rejected(Rejection::Exists(key)))
    }

    /// Returns all documents of a kind in the realm, ordered by id: id, revision, content. It copies everything, so use
    /// it for small collections only. Use [`scan`] for collections that may grow.
    pub fn collect(&self, kind: Kind) -> Vec<(Arc<str>, LogPosition, Object)> {
        let rows = self.app.rows(self.realm, kind);
        let copied = rows.iter().map(|row| {
            let content = row.entry.json().as_object().cloned().unwrap_or_default();
            (row.id.clone(), row.entry.document.revision, content)
        });
        copied.collect()
    }

    /// Checks that the caller is an administrator of the realm.
    ///
    /// # Errors
    /// 401 without a session, 403 without the privilege.
    pub fn administrator(&self) -> Result<(), Error> {
        match self.caller {
            None => Err(Error::unauthenticated()),
            Some(caller) if caller.administers(self.realm) => Ok(()),
            Some(_) => Err(Error::insufficient_privileges()),
        }
    }

    /// Whether the caller has this right in the realm by a privilege.
    pub fn may(&self, endpoint: Endpoint, right: Right) -> bool {
        self.caller.is_some_and(|caller| caller.may(endpoint, right, self.realm))
    }

    /// Checks that the caller has a session, or an administrative access token.
    ///
    /// # Errors
    /// 401 without a session.
    pub fn signed_in(&self) -> Result<&Caller, Error> {
        self.caller.ok_or_else(Error::unauthenticated)
    }

    /// Returns the key of the user of this realm whom a path names. The user need not exist.
    pub fn addressed_user(&self, name: &str) -> DocumentKey {
        principal::addressed_user(self.app.views(), self.realm, name)
    }

    /// Whether the caller has a session of the user whom a path names.
    pub fn is_addressed_user(&self, name: &str) -> bool {
        self.caller.is_some_and(|caller| {
            let own = DocumentKey::new(self.realm, Kind::User, &caller.session.data.subject.id);
            self.is_user(&own.id) && principal::addresses(self.app.views(), name, &own)
        })
    }

    /// Whether the caller has a session of the user `id` of this realm. Ids are normalized before the comparison.
    pub fn is_user(&self, id: &str) -> bool {
        self.caller.is_some_and(|caller| {
            let subject = &caller.session.data.subject;
            caller.role != Role::Agent
                && caller.token.is_none()
                && subject.realm == *self.realm
                && composed(&subject.id) == composed(id)
        })
    }
}

/// Returns the precondition for a document that was read at `revision` and is written back. The caller's precondition
/// must match, and nobody else may have changed the document.
///
/// # Errors
/// 412 if the caller asked for another revision.
pub fn unchanged(when: &Match, id: &str, revision: LogPosition) -> Result<Precondition, Error> {
    if when.fits(revision) { Ok(Precondition::Revision(revision)) } else { Err(Error::stale(id)) }
}

/// A resource: its shape, permissions and operations. Operations that are not implemented return 501.
///
/// `id` is the path element in the caller's spelling, decoded; for a singleton it is empty.
#[expect(async_fn_in_trait, reason = "handlers of a worker run on its own thread")]
#[expect(unused_variables, reason = "the names tell what an operation gets")]
pub trait Resource: 'static {
    /// Returns the shape of the resource.
    fn shape(&self) -> Shape;

    /// Returns the supported versions; the newest is the default.
    fn versions(&self) -> &[Version] {
        &[Version(1, 0)]
    }

    /// Returns the endpoint for which callers need privileges (see [`quorate_app::state::privileges`]).
    fn endpoint(&self) -> Endpoint {
        Endpoint::Configuration
    }

    /// Returns the actions of the resource, each with the right that it needs.
    fn actions(&self) -> &'static [Action] {
        &[]
    }

    /// Checks whether the caller may use `verb`. `id` is `None` for the collection itself. By default, the caller needs
    /// a privilege for the [`endpoint`](Self::endpoint).
    ///
    /// # Errors
    /// 401 or 403.
    fn permit(&self, call: &Call<'_>, id: Option<&str>, verb: &Verb) -> Result<(), Error> {
        call.permits(self.endpoint(), verb)
    }

    /// Returns the document of a resource whose earlier versions are kept, for `_action=history`.
    fn versioned(&self, realm: &RealmPath, id: &str) -> Option<DocumentKey> {
        None
    }

    /// Adds to an earlier version what a PUT needs to remove the members that only `current` has. A resource needs this
    /// if its updates keep omitted members.
    fn complete_version(&self, call: &Call<'_>, version: &mut Object, current: &Object) {}

    /// Whether unauthenticated callers may use the resource. Then operations in the top-level realm run without a read
    /// barrier.
    fn is_public(&self) -> bool {
        false
    }

    /// Whether administrative access tokens count here. A resource that is about the caller's own session says no.
    fn accepts_access_tokens(&self) -> bool {
        true
    }

    /// Describes the resource for API descriptors. The default is any content, and the usual operations of the shape.
    fn describe(&self) -> Description {
        Description::of(self.shape())
    }

    /// Returns the header `Cache-Control` of the responses.
    fn cache_control(&self) -> &'static str {
        "private"
    }

    /// Whether bodies contain the id with protocol 1.0.
    fn shows_id_in_protocol_1(&self) -> bool {
        true
    }

    /// Whether a PUT without preconditions creates a missing resource.
    fn put_creates(&self) -> bool {
        true
    }

    /// Returns the error for a missing body, if it differs from the framework's.
    fn without_body(&self) -> Option<Error> {
        None
    }

    /// Creates a resource.
    ///
    /// # Errors
    /// [`Create::taken`] if the id exists. A PUT without preconditions then becomes an update.
    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        match self.shape() {
            Shape::Collection | Shape::List => Err(Error::unsupported()),
            Shape::Singleton => Err(Error::bad_request("The singleton resource cannot be created")),
        }
    }

    /// Reads a resource.
    ///
    /// # Errors
    /// 404 if it does not exist.
    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        Err(Error::unsupported())
    }

    /// Reads a resource to keep it as an earlier version. The result must not depend on the caller.
    ///
    /// # Errors
    /// As [`read`](Self::read).
    async fn read_version(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        self.read(call, id).await
    }

    /// Replaces the content of a resource.
    ///
    /// # Errors
    /// 404 if it does not exist, 412 if `when` does not match.
    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        Err(Error::unsupported())
    }

    /// Changes single members of a resource. If an item contains everything that an update needs, use
    /// [`patch::by_update`].
    ///
    /// # Errors
    /// 404 if it does not exist, 412 if `when` does not match, 400 or 409 if a change is not possible.
    async fn patch(&self, call: &Call<'_>, id: &str, patch: &Patch, when: &Match) -> Result<Item, Error> {
        Err(Error::unsupported())
    }

    /// Deletes a resource and returns its last content.
    ///
    /// # Errors
    /// 404 if it does not exist, 412 if `when` does not match, 409 if it is in use.
    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        match self.shape() {
            Shape::Collection | Shape::List => Err(Error::unsupported()),
            Shape::Singleton => Err(Error::bad_request("The singleton resource cannot be deleted")),
        }
    }

    /// Lists resources.
    ///
    /// # Errors
    /// 501 for unsupported queries.
    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        Err(Error::unsupported())
    }

    /// Runs one of its [`actions`](Self::actions) on one resource or, without an id, on the collection or singleton.
    ///
    /// # Errors
    /// 501 for an unknown action.
    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        Err(Error::no_action(name))
    }
}
