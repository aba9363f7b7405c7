//! `{realm}/realm-audit/checks`: the numbers of gateway checks over time, by API, from all nodes. AM has no such API.

use quorate_app::{
    app::usage::history::{HistoryInquiry, HistoryReport},
    state::{
        privileges::{Endpoint, Right},
        usage::history::{Counts, Period},
    },
};
use quorate_crest::{Call, Description, Error, Item, Operation, Resource, Shape, Verb, named_schema};
use quorate_rest::{
    authorization::object,
    ownership::{Manager, Ownable},
    time::Time,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;

/// The resource.
pub struct CheckHistory;

fn period(call: &Call<'_>) -> Result<Period, Error> {
    match call.params.get("period") {
        None | Some("hour") => Ok(Period::Hour),
        Some("day") => Ok(Period::Day),
        Some(_) => Err(Error::bad_request("Invalid period: use hour or day.")),
    }
}

/// Numbers of gateway checks over time.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "CheckHistory")]
struct Shown {
    /// Start of the first interval.
    start: Time,
    interval_seconds: u64,
    /// Number of intervals.
    intervals: u64,
    /// The checks of each API, by its name.
    apis: BTreeMap<String, CheckSeries>,
    /// Nodes whose checks are missing.
    unreachable_nodes: Vec<u64>,
    /// Whether it has only the APIs that the caller owns.
    filtered_by_ownership: bool,
}

/// Numbers of checks, one for each interval.
#[derive(Serialize, JsonSchema)]
struct CheckSeries {
    allowed: Vec<u64>,
    denied: Vec<u64>,
}

impl CheckSeries {
    fn of(counts: &[Counts]) -> Self {
        Self {
            allowed: counts.iter().map(|it| it.allowed).collect(),
            denied: counts.iter().map(|it| it.denied).collect(),
        }
    }
}

impl Resource for CheckHistory {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Apis
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Gateway checks", "Allowed and denied checks of each API in the last `period`: `hour` or `day`")
            .can([Operation::Read])
            .shown(named_schema::of::<Shown>())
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
        let apis = visible.map(|(name, counts)| (name.to_string(), CheckSeries::of(counts))).collect();

        let content = json!(Shown {
            start: Time(period.first(now) * period.interval()),
            interval_seconds: period.interval() / 1000,
            intervals: period.intervals(),
            apis,
            unreachable_nodes,
            filtered_by_ownership: manager.into_limit().is_some(),
        });
        Ok(Item::new("checks", None, object(content)))
    }
}
