//! Resources behind a pointer. The routing table holds them so, and the code that calls them is compiled once for all.

use crate::{
    Action, Call, Create, Resource, Shape,
    describe::Description,
    error::Error,
    history,
    item::Item,
    patch::Patch,
    query::{Listing, Query},
    request::{Head, Match, Verb},
    response::{ResponseFormat, Returned},
    version::Version,
};
use futures_util::future::LocalBoxFuture;
use quorate_app::state::{privileges::Endpoint, views::Object};
use quorate_raft::{DocumentKey, RealmPath};

/// Operation of a resource that is under way.
type Running<'s, T> = LocalBoxFuture<'s, Result<T, Error>>;

/// Object-safe form of [`Resource`].
pub trait Served: 'static {
    /// Returns the shape of the resource.
    fn shape(&self) -> Shape;

    /// See [`Resource::is_public`].
    fn is_public(&self) -> bool;

    /// See [`Resource::endpoint`].
    fn endpoint(&self) -> Endpoint;

    /// See [`Resource::actions`].
    fn actions(&self) -> &'static [Action];

    /// See [`Resource::accepts_access_tokens`].
    fn accepts_access_tokens(&self) -> bool;

    /// See [`Resource::describe`].
    fn describe(&self) -> Description;

    /// See [`Resource::versions`].
    fn versions(&self) -> &[Version];

    /// See [`Resource::without_body`].
    fn without_body(&self) -> Option<Error>;

    /// Selects the version for a request, and the format of the response.
    ///
    /// # Errors
    /// 404 if no version matches; 400 if the caller must name a version but has not.
    fn manner(&self, head: &Head) -> Result<ResponseFormat, Error>;

    /// See [`Resource::permit`].
    ///
    /// # Errors
    /// 401 or 403.
    fn permit(&self, call: &Call<'_>, id: Option<&str>, verb: &Verb) -> Result<(), Error>;

    /// See [`Resource::versioned`].
    fn versioned(&self, realm: &RealmPath, id: &str) -> Option<DocumentKey>;

    /// See [`Resource::complete_version`].
    fn complete_version(&self, call: &Call<'_>, version: &mut Object, current: &Object);

    /// See [`Resource::put_creates`].
    fn put_creates(&self) -> bool;

    /// See [`Resource::create`].
    fn create<'s>(&'s self, call: &'s Call<'s>, create: Create<'s>) -> Running<'s, Item>;

    /// See [`Resource::read`].
    fn read<'s>(&'s self, call: &'s Call<'s>, id: &'s str) -> Running<'s, Item>;

    /// See [`Resource::read_version`].
    fn read_version<'s>(&'s self, call: &'s Call<'s>, id: &'s str) -> Running<'s, Item>;

    /// See [`Resource::update`].
    fn update<'s>(&'s self, call: &'s Call<'s>, id: &'s str, content: &'s Object, when: &'s Match)
    -> Running<'s, Item>;

    /// See [`Resource::patch`].
    fn patch<'s>(&'s self, call: &'s Call<'s>, id: &'s str, patch: &'s Patch, when: &'s Match) -> Running<'s, Item>;

    /// See [`Resource::delete`].
    fn delete<'s>(&'s self, call: &'s Call<'s>, id: &'s str, when: &'s Match) -> Running<'s, Item>;

    /// See [`Resource::query`].
    fn query<'s>(&'s self, call: &'s Call<'s>, query: &'s Query) -> Running<'s, Listing>;

    /// See [`Resource::action`].
    fn action<'s>(
        &'s self,
        call: &'s Call<'s>,
        id: Option<&'s str>,
        name: &'s str,
        content: &'s Object,
    ) -> Running<'s, Returned>;
}

impl<R: Resource> Served for R {
    fn shape(&self) -> Shape {
        Resource::shape(self)
    }

    fn is_public(&self) -> bool {
        Resource::is_public(self)
    }

    fn endpoint(&self) -> Endpoint {
        Resource::endpoint(self)
    }

    fn actions(&self) -> &'static [Action] {
        Resource::actions(self)
    }

    fn accepts_access_tokens(&self) -> bool {
        Resource::accepts_access_tokens(self)
    }

    fn describe(&self) -> Description {
        let mut description = Resource::describe(self);
        description.actions = Resource::actions(self).to_vec();

        if Resource::versioned(self, &RealmPath::root(), "").is_some() {
            let on_instance = Resource::shape(self) == Shape::Collection;
            description.actions.push(Action { on_instance, ..history::ACTION });
        }
        description
    }

    fn versions(&self) -> &[Version] {
        Resource::versions(self)
    }

    fn without_body(&self) -> Option<Error> {
        Resource::without_body(self)
    }

    fn manner(&self, head: &Head) -> Result<ResponseFormat, Error> {
        let version = head.settings.select(Resource::versions(self), head.accepted.resource)?;
        Ok(ResponseFormat {
            pretty: head.pretty,
            protocol: head.accepted.protocol,
            version: Some(version),
            cache_control: self.cache_control(),
            id_in_v1: self.shows_id_in_protocol_1(),
            written: None,
        })
    }

    fn permit(&self, call: &Call<'_>, id: Option<&str>, verb: &Verb) -> Result<(), Error> {
        Resource::permit(self, call, id, verb)
    }

    fn versioned(&self, realm: &RealmPath, id: &str) -> Option<DocumentKey> {
        Resource::versioned(self, realm, id)
    }

    fn complete_version(&self, call: &Call<'_>, version: &mut Object, current: &Object) {
        Resource::complete_version(self, call, version, current);
    }

    fn put_creates(&self) -> bool {
        Resource::put_creates(self)
    }

    fn create<'s>(&'s self, call: &'s Call<'s>, create: Create<'s>) -> Running<'s, Item> {
        Box::pin(Resource::create(self, call, create))
    }

    fn read<'s>(&'s self, call: &'s Call<'s>, id: &'s str) -> Running<'s, Item> {
        Box::pin(Resource::read(self, call, id))
    }

    fn read_version<'s>(&'s self, call: &'s Call<'s>, id: &'s str) -> Running<'s, Item> {
        Box::pin(Resource::read_version(self, call, id))
    }

    fn update<'s>(
        &'s self,
        call: &'s Call<'s>,
        id: &'s str,
        content: &'s Object,
        when: &'s Match,
    ) -> Running<'s, Item> {
        Box::pin(Resource::update(self, call, id, content, when))
    }

    fn patch<'s>(&'s self, call: &'s Call<'s>, id: &'s str, patch: &'s Patch, when: &'s Match) -> Running<'s, Item> {
        Box::pin(Resource::patch(self, call, id, patch, when))
    }

    fn delete<'s>(&'s self, call: &'s Call<'s>, id: &'s str, when: &'s Match) -> Running<'s, Item> {
        Box::pin(Resource::delete(self, call, id, when))
    }

    fn query<'s>(&'s self, call: &'s Call<'s>, query: &'s Query) -> Running<'s, Listing> {
        Box::pin(Resource::query(self, call, query))
    }

    fn action<'s>(
        &'s self,
        call: &'s Call<'s>,
        id: Option<&'s str>,
        name: &'s str,
        content: &'s Object,
    ) -> Running<'s, Returned> {
        Box::pin(Resource::action(self, call, id, name, content))
    }
}
