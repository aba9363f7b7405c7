//! Conditions with which users restrict what they share by UMA: `Expiration` and `ClientId`, under `AND` and `OR`.
//! Policies of administrators cannot have them. There is no `NOT`, so a share that has ended never begins again.

use super::{Condition, ConditionInput, Leaf, Outcome, texts};
use crate::{
    error::Error,
    fault::Fault,
    members::Members,
    subject::MAX_DEPTH,
    trace::{Comparison, Observer},
};
use serde_json::{Value, json};

/// Key in the environment with the id of the client that asks.
pub const CLIENT: &str = "clientId";

/// Restriction of a share.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ShareLimit {
    /// Satisfied before this time, in epoch seconds.
    Expiration(i64),
    /// Satisfied for these clients.
    ClientId(Vec<String>),
}

impl Condition {
    /// Parses the `condition` member of a share.
    pub fn of_share(value: &Value) -> Result<Self, Error> {
        parse_at(value, 0)
    }

    /// Whether the condition of a share holds at `now` (epoch milliseconds) for `client`, or for some client.
    pub fn admits(&self, now: i64, client: Option<&str>) -> bool {
        match self {
            Self::And(children) => children.iter().all(|child| child.admits(now, client)),
            Self::Or(children) => children.iter().any(|child| child.admits(now, client)),
            Self::Leaf(Leaf::Share(limit)) => limit.admits(now, client),
            Self::Not(_) | Self::Leaf(_) => false,
        }
    }
}

fn parse_at(value: &Value, depth: usize) -> Result<Condition, Error> {
    if depth == MAX_DEPTH {
        return Err(Error::invalid_value("condition"));
    }
    let members = Members::of(value, "condition")?;
    let only = |name| members.only(&[&["type", name]]);
    let limit = match members.kind("condition")? {
        kind @ ("AND" | "OR") => {
            only("conditions")?;
            let children = members.values("conditions")?.filter(|children| !children.is_empty());
            let children = children.ok_or(Error::PropertyMissing("conditions"))?;
            let children = children.iter().map(|child| parse_at(child, depth + 1)).collect::<Result<_, _>>()?;
            return Ok(if kind == "AND" { Condition::And(children) } else { Condition::Or(children) });
        }
        "Expiration" => {
            only("expirationDate")?;
            let date =
                members.value("expirationDate").and_then(|date| date.as_i64().or_else(|| date.as_str()?.parse().ok()));
            ShareLimit::Expiration(date.ok_or_else(|| Error::invalid_value("expirationDate"))?)
        }
        "ClientId" => {
            only("clientIds")?;
            ShareLimit::ClientId(texts(&members, "clientIds")?)
        }
        unknown => return Err(members.unknown_kind("condition", unknown)),
    };
    Ok(Condition::Leaf(Leaf::Share(limit)))
}

impl ShareLimit {
    fn admits(&self, now: i64, client: Option<&str>) -> bool {
        match self {
            Self::Expiration(end) => now / 1000 < *end,
            Self::ClientId(ids) => client.is_none_or(|client| ids.iter().any(|id| id == client)),
        }
    }

    pub(super) fn kind(&self) -> &'static str {
        match self {
            Self::Expiration(_) => "Expiration",
            Self::ClientId(_) => "ClientId",
        }
    }

    pub(super) fn members(&self) -> Value {
        match self {
            Self::Expiration(end) => json!({"expirationDate": end}),
            Self::ClientId(ids) => json!({"clientIds": ids}),
        }
    }

    pub(super) fn evaluate(&self, scene: &ConditionInput<'_>, observer: &mut impl Observer) -> Result<Outcome, Fault> {
        let (now, client) = (scene.circumstances.now, scene.circumstances.single(CLIENT, Some)?);
        observer.compared(|| match self {
            Self::Expiration(end) => Comparison::new("time", json!({"before": end}), json!(now / 1000)),
            Self::ClientId(ids) => Comparison::new("environment.clientId", json!(ids), json!(client)),
        });
        let outcome = Outcome::plain(self.admits(now, Some(client.unwrap_or_default())));
        Ok(match self {
            Self::Expiration(end) if outcome.satisfied => Outcome { ttl: end.saturating_mul(1000), ..outcome },
            _ => outcome,
        })
    }
}
