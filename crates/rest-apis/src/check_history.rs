//! `{realm}/realm-audit/checks`: the numbers of gateway checks over time, by API, from all nodes. AM has no such API.

use crate::api_usage::nodes_schema;
use quorate_app::{
    app::usage::history::{HistoryInquiry, HistoryReport},
    audit::topic::timestamp,
    state::privileges::{Endpoint, Right},
};
use quorate_crest::{Call, Description, Error, Item, Object, Operation, Resource, Shape, Verb};
use quorate_rest::{
    authorization::object,
    ownership::{Manager, Ownable},
};
use quorate_usage::history::{Counts, Period};
use serde_json::{Value, json};

/// The resource.
pub struct CheckHistory;

fn period(call: &Call<'_>) -> Result<Period, Error> {
    match call.params.get("period") {
        None | Some("hour") => Ok(Period::Hour),
        Some("day") => Ok(Period::Day),
        Some(_) => Err(Error::bad_request("Invalid period: use hour or day.")),
    }
}

fn shown(counts: &[Counts]) -> Value {
    let series = |number: fn(&Counts) -> u64| counts.iter().map(number).collect::<Vec<_>>();

    json!({"allowed": series(|it| it.allowed), "denied": series(|it| it.denied)})
}

impl Resource for CheckHistory {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Apis
    }

    fn describe(&self) -> Description {
        let series = json!({"type": "array", "items": {"type": "integer"}, "description": "One number per interval"});
        let of_api = json!({"type": "object", "properties": {"allowed": series, "denied": series}});
        let properties = json!({
            "start": {"type": "string", "format": "date-time"},
            "intervalSeconds": {"type": "integer"},
            "intervals": {"type": "integer"},
            "apis": {"type": "object", "additionalProperties": of_api},
            "unreachableNodes": nodes_schema(),
            "filteredByOwnership": {"type": "boolean"},
        });

        Description::of(Shape::Singleton)
            .titled("Gateway checks", "Allowed and denied checks of each API in the last `period`: `hour` or `day`")
            .can([Operation::Read])
            .shown(json!({"type": "object", "properties": properties}))
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        match verb {
            Verb::Read(_) => Manager::permit(call, Ownable::Api, None, verb),
            _ => Err(Error::insufficient_privileges()),
        }
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let period = period(call)?;
        let now = call.app.views().now().unix_millis();

        let inquiry = HistoryInquiry { realm: call.realm.clone(), period, now };
        let HistoryReport { apis, unreachable_nodes } = inquiry.report(call.app).await;

        let manager = Manager::of(call, Ownable::Api, Right::Read);
        let visible = apis.iter().filter(|(name, _)| manager.manages_named(name));
        let apis: Object = visible.map(|(name, counts)| (name.to_string(), shown(counts))).collect();

        let content = json!({
            "start": timestamp((period.first(now) * period.interval()).cast_signed()),
            "intervalSeconds": period.interval() / 1000,
            "intervals": period.intervals(),
            "apis": apis,
            "unreachableNodes": unreachable_nodes,
            "filteredByOwnership": manager.into_limit().is_some(),
        });
        Ok(Item::new("checks", None, object(content)))
    }
}
