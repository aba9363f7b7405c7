//! Stored APIs (ADR 42).
//!
//! The id of an API's document is that of its policy set. The document references the policy set, and each client, user
//! and group that it names. The log removes such a reference when its target is deleted, and a rule counts only while it
//! has its references. So a client that is created again under the same id does not inherit rules. The same holds
//! for each alternative in the `when` of a route.

use super::{
    agent_identity::client_subject,
    owners,
    principal::{universal_id, user_id},
    views::Views,
};
use quorate_policy::{
    api::{AccessRule, Alternative, Api, GroupName, InvalidApi, RuleClient, RuleSubject},
    model::{Audit, Policy},
    subject::UniversalId,
};
use quorate_raft::{Document, DocumentKey, Kind, LogPosition, RealmPath};
use serde_json::{Map, Value};
use std::{collections::HashMap, sync::Arc};

/// Member of a stored API with the subjects of the clients in its rules, where they differ from the ids.
const CLIENT_SUBJECTS: &str = "_clientSubjects";

/// Returns the key of an API's document. Like those of policy sets, names ignore letter case here.
pub fn key(realm: &RealmPath, name: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Api, &name.to_lowercase())
}

/// Returns the body that stores an API.
pub fn body(views: &Views, realm: &RealmPath, api: &Api) -> Value {
    let mut subjects = Map::new();
    for rule in &api.access {
        let RuleClient::Named(id) = &rule.client else { continue };

        let subject = client_subject(views, realm, id);
        if *subject != **id {
            subjects.insert(id.to_string(), subject.into_owned().into());
        }
    }

    let mut body = api.to_json();
    if !subjects.is_empty() {
        body[CLIENT_SUBJECTS] = Value::Object(subjects);
    }
    body
}

/// Returns a rule that names its client by the subject, as the claims of a decision do. `stored` is the API's body.
fn with_client_subject(rule: &AccessRule, stored: &Value) -> AccessRule {
    let mut rule = rule.clone();

    if let RuleClient::Named(id) = &mut rule.client
        && let Some(subject) = stored[CLIENT_SUBJECTS][&**id].as_str()
    {
        *id = subject.into();
    }
    rule
}

/// Parses the body of a stored API, including the rules and owners that have ended.
///
/// # Errors
/// If it is not the output of [`body`].
pub fn parse(stored: &Value) -> Result<Api, InvalidApi> {
    Api::parse_stored(stored)
}

/// An API as it is in force: without the rules, alternatives of routes and listed clients that name something deleted.
#[derive(Clone, Debug)]
pub struct StoredApi {
    /// The declaration. It names users and groups by their ids.
    pub api: Arc<Api>,
    /// One policy for each access rule.
    pub policies: Vec<Arc<Policy>>,
    /// Log position of its creation.
    pub generation: LogPosition,
}

impl StoredApi {
    /// Reads a document of kind [`Kind::Api`].
    ///
    /// # Errors
    /// If the body is not the output of [`body`].
    pub fn read(document: &Document) -> Result<Self, InvalidApi> {
        let json: Value = serde_json::from_slice(&document.body).unwrap_or_default();
        let mut api = parse(&json)?;
        let references = References::of(document);
        api.access.retain(|rule| references.cover(rule));
        for when in api.routes.iter_mut().filter_map(|route| route.when.as_mut()) {
            when.alternatives.retain(|alternative| references.cover_alternative(alternative));
        }
        for clients in api.implemented_by.iter_mut().chain([&mut api.introspectors]) {
            clients.retain(|id| references.find(Kind::OAuth2Client, id).is_some());
        }
        api.owners.iter_mut().for_each(|listed| owners::retain_existing(listed, document));
        api.owners.take_if(|listed| listed.is_empty());
        // The date makes the version of the policy set change with each revision.
        let audit = Audit::created("", document.revision.0.cast_signed());
        let policy = |(index, rule): (usize, &AccessRule)| {
            let identity = references.identity(rule).map(|key| UniversalId::new(universal_id(&key.realm, key)));
            Arc::new(api.policy(index, &with_client_subject(rule, &json), identity, audit.clone()))
        };
        let policies = api.access.iter().enumerate().map(policy).collect();
        Ok(Self { api: Arc::new(api), policies, generation: document.generation })
    }
}

/// References of a document, by kind and normalized name.
struct References<'d>(HashMap<(Kind, String), &'d DocumentKey>);

impl<'d> References<'d> {
    fn of(document: &'d Document) -> Self {
        Self(document.references.iter().map(|key| (Self::name(key.kind, &key.id), key)).collect())
    }

    fn name(kind: Kind, name: &str) -> (Kind, String) {
        (kind, if kind == Kind::OAuth2Client { name.to_owned() } else { user_id(name) })
    }

    fn find(&self, kind: Kind, name: &str) -> Option<&'d DocumentKey> {
        self.0.get(&Self::name(kind, name)).copied()
    }

    /// Returns the user or group of a rule.
    fn identity(&self, rule: &AccessRule) -> Option<&'d DocumentKey> {
        match &rule.subject {
            RuleSubject::Client | RuleSubject::AnyUser => None,
            RuleSubject::User(name) => self.find(Kind::User, name),
            RuleSubject::Group(name) => self.find(Kind::Group, name),
        }
    }

    fn cover_alternative(&self, alternative: &Alternative) -> bool {
        let has_group = match &alternative.group {
            Some(GroupName::Fixed(id)) => self.find(Kind::Group, id).is_some(),
            Some(GroupName::Template(_)) | None => true,
        };
        has_group && alternative.client.as_ref().is_none_or(|id| self.find(Kind::OAuth2Client, id).is_some())
    }

    fn cover(&self, rule: &AccessRule) -> bool {
        let has_client = match &rule.client {
            RuleClient::Named(id) => self.find(Kind::OAuth2Client, id).is_some(),
            RuleClient::SelfRegistered => true,
        };
        has_client
            && (matches!(rule.subject, RuleSubject::Client | RuleSubject::AnyUser) || self.identity(rule).is_some())
    }
}
