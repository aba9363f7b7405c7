//! `realm-config/authentication/templates`: the shipped journeys, as an export of frodo has them.

use quorate_crest::{Call, Description, Error, Item, Object, Operation, Resource, Shape};
use serde_json::Value;

const FILES: [&str; 4] = [
    include_str!("../../../../../deploy/journeys/identity-providers.json"),
    include_str!("../../../../../deploy/journeys/mfa.json"),
    include_str!("../../../../../deploy/journeys/provider-login.json"),
    include_str!("../../../../../deploy/journeys/self-service.json"),
];

/// The resource.
pub struct JourneyTemplates;

impl Resource for JourneyTemplates {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Journey templates", "Ready-made journeys with their nodes")
            .can([Operation::Read])
    }

    async fn read(&self, _: &Call<'_>, _: &str) -> Result<Item, Error> {
        let trees = |file| serde_json::from_str::<Value>(file).ok()?["trees"].as_object().cloned();
        let all: Object = FILES.into_iter().filter_map(trees).flatten().collect();
        Ok(Item::new("templates", None, Object::from_iter([("trees".to_owned(), all.into())])))
    }
}
