//! `realm-audit/failed-logins/{user}`: when and why a user's last logins failed. The help desk may read this, and not the
//! audit trail. AM has no such API.

use super::{conditions, run};
use crate::users::{find, not_found};
use quorate_app::state::privileges::Endpoint;
use quorate_crest::{Call, Description, Error, Item, Operation, Resource, Shape};
use quorate_rest::authorization::object;
use serde_json::{Value, json};

/// The resource.
pub struct FailedLogins;

fn failure(event: &Value) -> Value {
    let info = &event["entries"][0]["info"];
    let reason = info["failureReason"].as_str().or(event["eventName"].as_str());

    json!({"time": event["timestamp"], "reason": reason, "address": info["ipAddress"]})
}

impl Resource for FailedLogins {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Users
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Collection)
            .titled("Failed logins", "Time, reason and address of a user's last 50 failed logins")
            .can([Operation::Read])
    }

    async fn read(&self, call: &Call<'_>, user: &str) -> Result<Item, Error> {
        // An unknown name may be a password that a user typed into the wrong field.
        find(call, user).await.ok_or_else(not_found)?;

        let wanted = object(json!({"topics": ["authentication"], "person": user, "result": "FAILED"}));
        let mut found = run(call, conditions(call, &wanted)?).await?;
        let has_more = found.page.cut().is_some();

        let failures: Vec<Value> = found.page.events.iter().map(failure).collect();
        let content = json!({"failures": failures, "hasMore": has_more, "complete": found.is_complete()});
        Ok(Item::new(user, None, object(content)))
    }
}
