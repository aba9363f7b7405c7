//! `applications/{set}/questions`: questions that are kept with a policy set, each with its expected answer.
//! `policies?_action=check` asks all of them. AM has no such API.

use super::{object, policy_sets};
use quorate_app::{
    app::put,
    state::{privileges::Endpoint, views::set_id},
};
use quorate_crest::{Call, Description, Error, Item, Match, Object, Resource, Shape, unchanged};
use quorate_policy::evaluate::Evaluate;
use quorate_raft::{DocumentKey, Kind, LogPosition, Precondition, RealmPath};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;

/// Maximum number of questions of a policy set.
const MAX_QUESTIONS: usize = 100;

/// Question with its expected answer. Its subject is a set of claims, never a token (G5).
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SavedQuestion {
    claims: Object,
    resource: String,
    pub action: String,
    #[serde(default)]
    environment: BTreeMap<String, Vec<String>>,
    expected: bool,
}

impl SavedQuestion {
    /// Returns the request for a decision.
    pub fn request(&self) -> Result<Evaluate, Error> {
        let body =
            json!({"resources": [self.resource], "subject": {"claims": self.claims}, "environment": self.environment});
        Ok(Evaluate::of(&object(body))?)
    }
}

/// Returns the key of the questions of a policy set.
pub(super) fn key(realm: &RealmPath, set: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Settings, &format!("questions/{}", set_id(set)))
}

/// Returns the questions of a policy set and their revision; 0 if none were ever saved.
pub(super) fn saved(call: &Call<'_>, set: &str) -> (Vec<SavedQuestion>, LogPosition) {
    let Some(entry) = call.app.views().entry(&key(call.realm, set)) else { return (Vec::new(), LogPosition(0)) };
    (serde_json::from_value(entry.json()["questions"].clone()).unwrap_or_default(), entry.document.revision)
}

/// Questions of the policy set with this name.
pub struct SavedQuestions(pub String);

impl Resource for SavedQuestions {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Policies
    }

    fn put_creates(&self) -> bool {
        false
    }

    fn describe(&self) -> Description {
        let text = "`questions` of a policy set, each with claims, resource, action, environment and expected";
        Description::of(Shape::Singleton).titled("Saved questions", text)
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        policy_sets::find(call, &self.0).ok_or_else(Error::not_found)?;
        let (questions, revision) = saved(call, &self.0);
        Ok(Item::new(self.0.as_str(), Some(revision), object(json!({"questions": questions}))))
    }

    async fn update(&self, call: &Call<'_>, _: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        policy_sets::find(call, &self.0).ok_or_else(Error::not_found)?;
        let given = content.get("questions").cloned().unwrap_or_default();
        let questions: Vec<SavedQuestion> =
            serde_json::from_value(given).map_err(|error| Error::bad_request(format!("questions: {error}")))?;
        if questions.len() > MAX_QUESTIONS {
            return Err(Error::bad_request(format!("A policy set keeps {MAX_QUESTIONS} questions: remove one first")));
        }
        for question in &questions {
            question.request()?;
        }
        let when = match unchanged(when, &self.0, saved(call, &self.0).1)? {
            Precondition::Revision(LogPosition(0)) => Precondition::Absent,
            stored => stored,
        };
        let (body, set) = (json!({"questions": questions}), policy_sets::key_in(call.realm, &self.0));
        let revision = call.write(put(key(call.realm, &self.0), when, &body, vec![set], false)).await?;
        Ok(Item::new(self.0.as_str(), Some(revision), object(body)))
    }
}
