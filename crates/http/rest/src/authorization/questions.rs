//! `applications/{set}/questions`: questions that are kept with a policy set, each with its expected answer.
//! `policies?_action=check` asks all of them. AM has no such API.

use super::{object, policy_sets};
use quorate_app::state::{
    privileges::Endpoint,
    records::{
        Unreadable,
        policies::{PolicyQuestions, SavedQuestion},
    },
};
use quorate_crest::{Call, Description, Error, Item, Match, Object, Resource, Shape, unchanged};
use quorate_policy::evaluate::Evaluate;
use quorate_raft::{LogPosition, Precondition};
use serde_json::json;

/// Maximum number of questions of a policy set.
const MAX_QUESTIONS: usize = 100;

/// Returns the request for a decision.
pub(super) fn request(saved: &SavedQuestion) -> Result<Evaluate, Error> {
    let body =
        json!({"resources": [saved.resource], "subject": {"claims": saved.claims}, "environment": saved.environment});
    Ok(Evaluate::of(&object(body))?)
}

/// Returns the questions of a policy set and their revision; 0 if none were ever saved.
pub(super) fn saved(call: &Call<'_>, set: &str) -> Result<(Vec<SavedQuestion>, LogPosition), Unreadable> {
    let stored = call.app.views().cached_with_revision(&PolicyQuestions::key(call.realm, set))?;

    Ok(stored.map_or((Vec::new(), LogPosition(0)), |(revision, saved)| (saved.questions.clone(), revision)))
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
        let (questions, revision) = saved(call, &self.0)?;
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
            request(question)?;
        }
        let when = match unchanged(when, &self.0, saved(call, &self.0)?.1)? {
            Precondition::Revision(LogPosition(0)) => Precondition::Absent,
            stored => stored,
        };
        let record = PolicyQuestions { questions };
        let set = policy_sets::key_in(call.realm, &self.0);
        let write = PolicyQuestions::key(call.realm, &self.0).put_referencing(when, &record, vec![set]);

        let revision = call.write(write).await?;
        Ok(Item::new(self.0.as_str(), Some(revision), object(json!(record))))
    }
}
