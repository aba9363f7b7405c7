//! Publishes the suspended journeys.

use super::state_actor::{Published, replaced};
use crate::views::Views;
use quorate_raft::{Journeys, journeys::JourneyChange};

impl Published for Journeys {
    fn publish(changed: Vec<JourneyChange>, views: &Views) {
        let view = views.journeys.pin();
        for (hash, journey) in changed {
            match journey {
                Some(journey) => drop(view.insert(hash, journey)),
                None => drop(view.remove(&hash)),
            }
        }
    }

    fn instead_of(&self, gone: &Self) -> Vec<JourneyChange> {
        let (old, now) = (gone.all().iter(), self.all());
        let all = now.iter().map(|(hash, journey)| (*hash, journey.clone()));
        replaced(old.map(|(hash, _)| *hash), |hash| now.get(hash).is_some(), all).collect()
    }
}
