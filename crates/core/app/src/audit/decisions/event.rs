//! Event for one policy decision, and its log format.
//!
//! Recording must be very cheap. An [`Event`] therefore shares data where possible, and the writer thread does the
//! remaining work: sorting names, hashing the subject, formatting the line.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::telemetry::log::LogFormat;
use quorate_crypto::secrets;
use quorate_policy::{
    SetVersion,
    model::{Actions, Policy},
};
use quorate_raft::RealmPath;
use serde::Serialize;
use std::{io::Write, sync::Arc, time::Duration};

/// Target of the log lines.
pub const TARGET: &str = "quorate::decision";

/// Kind of request that caused a decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// `policies?_action=evaluate`
    Evaluate,
    /// `policies?_action=evaluateTree`
    EvaluateTree,
    /// AuthZEN request.
    AuthZen,
    /// Scopes of a token.
    Token,
    /// `policies?_action=explain`: the decision is not enforced.
    Explain,
    /// `policies?_action=whatif`: the decision is not enforced, and uses other policies than those of the realm.
    WhatIf,
    /// `authIndexType=resource`: the authentication that a resource requires.
    Advice,
}

impl Purpose {
    /// Returns the name used in events and metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Evaluate => "evaluate",
            Self::EvaluateTree => "evaluateTree",
            Self::AuthZen => "authzen",
            Self::Token => "token",
            Self::Explain => "explain",
            Self::WhatIf => "whatif",
            Self::Advice => "advice",
        }
    }
}

/// Subject of a decision. Only its hash is written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Principal {
    /// Universal id of the session's user.
    pub user: Option<String>,
    /// `sub` of the claims.
    pub sub: Option<String>,
}

/// One decision.
#[derive(Clone, Debug)]
pub struct Event {
    /// Time in epoch milliseconds.
    pub at: i64,
    /// Kind of request.
    pub purpose: Purpose,
    /// Realm of the policies.
    pub realm: RealmPath,
    /// Name of the policy set as requested.
    pub set: String,
    /// Version of the policy set.
    pub version: SetVersion,
    /// Resource as requested.
    pub resource: String,
    /// Action → allowed.
    pub actions: Actions,
    /// Names of the advices, which tell what the user has to do first.
    pub advices: Vec<String>,
    /// Policies that match this resource and, according to the index, may match this subject.
    pub policies: Vec<Arc<Policy>>,
    /// Number of further policies that are not listed.
    pub omitted: usize,
    /// Listed policies that could not be evaluated.
    pub faults: Vec<String>,
    /// Subject of the decision.
    pub principal: Principal,
    /// Duration of the request, which may include several resources.
    pub duration: Duration,
    /// Transaction id of the request, if there is one.
    pub transaction: Option<Arc<str>>,
}

/// Fields of the log line.
#[derive(Serialize)]
struct Fields<'e> {
    at: i64,
    purpose: &'static str,
    realm: &'e str,
    set: &'e str,
    version: String,
    resource: &'e str,
    actions: &'e Actions,
    advices: &'e [String],
    policies: Vec<&'e str>,
    omitted: usize,
    faults: &'e [String],
    subject: String,
    micros: u64,
    #[serde(rename = "transactionId", skip_serializing_if = "Option::is_none")]
    transaction: Option<&'e str>,
}

impl Event {
    /// Returns a hash of realm and principal. Events of one subject can be correlated without revealing the name.
    pub fn subject(&self) -> String {
        let Principal { user, sub } = &self.principal;
        // Serializing strings never fails, and different triples never give the same text.
        let named = serde_json::to_vec(&(self.realm.as_str(), user, sub)).unwrap_or_default();
        let hash = secrets::sha256(&named);
        URL_SAFE_NO_PAD.encode(hash.get(..16).unwrap_or_default())
    }

    /// Returns the names of [`policies`](Self::policies), sorted.
    pub fn policy_names(&self) -> Vec<&str> {
        let mut names: Vec<&str> = self.policies.iter().map(|policy| policy.name.as_str()).collect();
        names.sort_unstable();
        names
    }

    fn fields(&self) -> Fields<'_> {
        Fields {
            at: self.at,
            purpose: self.purpose.name(),
            realm: self.realm.as_str(),
            set: &self.set,
            version: self.version.to_string(),
            resource: &self.resource,
            actions: &self.actions,
            advices: &self.advices,
            policies: self.policy_names(),
            omitted: self.omitted,
            faults: &self.faults,
            subject: self.subject(),
            micros: u64::try_from(self.duration.as_micros()).unwrap_or(u64::MAX),
            transaction: self.transaction.as_deref(),
        }
    }

    /// Appends the log line. Control characters in names are escaped in both formats, so that a name cannot forge a
    /// line.
    pub(super) fn write(&self, format: LogFormat, lines: &mut Vec<u8>) {
        let at = jiff::Timestamp::from_millisecond(self.at).unwrap_or_default();
        // Writing to memory does not fail, and all values can be serialized.
        drop(match format {
            LogFormat::Text => self.write_text(at, lines),
            LogFormat::Json => self.write_json(at, lines),
        });
    }

    fn write_text(&self, at: jiff::Timestamp, lines: &mut Vec<u8>) -> serde_json::Result<()> {
        let fields = self.fields();
        write!(lines, "{at}  INFO {TARGET}: decision at={}", fields.at).map_err(serde_json::Error::io)?;
        field(lines, "purpose", &fields.purpose)?;
        field(lines, "realm", &fields.realm)?;
        field(lines, "set", &fields.set)?;
        field(lines, "version", &fields.version)?;
        field(lines, "resource", &fields.resource)?;
        field(lines, "subject", &fields.subject)?;
        field(lines, "actions", fields.actions)?;
        field(lines, "advices", fields.advices)?;
        field(lines, "faults", fields.faults)?;
        field(lines, "policies", &fields.policies)?;
        field(lines, "omitted", &fields.omitted)?;
        field(lines, "micros", &fields.micros)?;
        if let Some(id) = fields.transaction {
            // Without quotes, as in other log lines.
            lines.extend_from_slice(b" transactionId=");
            lines.extend_from_slice(id.as_bytes());
        }
        lines.push(b'\n');
        Ok(())
    }

    fn write_json(&self, at: jiff::Timestamp, lines: &mut Vec<u8>) -> serde_json::Result<()> {
        #[derive(Serialize)]
        struct Line<'e> {
            timestamp: String,
            level: &'static str,
            message: &'static str,
            #[serde(flatten)]
            fields: Fields<'e>,
            target: &'static str,
        }
        let line = Line {
            timestamp: at.to_string(),
            level: "INFO",
            message: "decision",
            fields: self.fields(),
            target: TARGET,
        };
        serde_json::to_writer(&mut *lines, &line)?;
        lines.push(b'\n');
        Ok(())
    }
}

/// Appends ` name=value`. Avoids `format!`, which would cost more than the rest of this code.
fn field(lines: &mut Vec<u8>, name: &str, value: &(impl Serialize + ?Sized)) -> serde_json::Result<()> {
    lines.push(b' ');
    lines.extend_from_slice(name.as_bytes());
    lines.push(b'=');
    serde_json::to_writer(lines, value)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use quorate_policy::{
        PolicySetIndex,
        model::{Audit, PolicySet},
    };
    use serde_json::{Value, json};

    /// Event for a policy set without policies.
    pub fn event(resource: &str) -> Event {
        let body = json!({"name": "w", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["t"]});
        let set = PolicySet::create(&body, |_| true, Audit::created("x", 1)).expect("a set");
        Event {
            at: 1_000,
            purpose: Purpose::Evaluate,
            realm: "/alpha".into(),
            set: "w".into(),
            version: PolicySetIndex::new(&set).version(),
            resource: resource.into(),
            actions: Actions::from([("GRANT".to_owned(), true)]),
            advices: Vec::new(),
            policies: Vec::new(),
            omitted: 0,
            faults: vec!["p".into()],
            principal: Principal { user: None, sub: Some("mona".into()) },
            duration: Duration::from_micros(3),
            transaction: Some("t-1".into()),
        }
    }

    fn line(event: &Event, format: LogFormat) -> String {
        let mut line = Vec::new();
        event.write(format, &mut line);
        String::from_utf8(line).expect("text")
    }

    #[test]
    fn a_line_says_all_but_who() {
        let event = event("api://w/\"r\"\n2026 INFO forged");
        let (version, subject) = (event.version, event.subject());
        assert_eq!(subject.len(), 22);
        assert_eq!(
            line(&event, LogFormat::Text),
            format!(
                "1970-01-01T00:00:01Z  INFO quorate::decision: decision at=1000 purpose=\"evaluate\" realm=\"/alpha\" \
                 set=\"w\" version=\"{version}\" resource=\"api://w/\\\"r\\\"\\n2026 INFO forged\" subject=\"{subject}\" \
                 actions={{\"GRANT\":true}} advices=[] faults=[\"p\"] policies=[] omitted=0 micros=3 transactionId=t-1\n"
            )
        );
        let json = line(&event, LogFormat::Json);
        assert!(json.ends_with("}\n") && json.matches('\n').count() == 1, "{json}");
        let read: Value = serde_json::from_str(&json).expect("JSON");
        assert_eq!(
            read,
            json!({"timestamp": "1970-01-01T00:00:01Z", "level": "INFO", "message": "decision", "target": TARGET,
                "at": 1000, "purpose": "evaluate", "realm": "/alpha", "set": "w", "version": version.to_string(),
                "resource": event.resource, "subject": subject, "actions": {"GRANT": true}, "advices": [],
                "faults": ["p"], "policies": [], "omitted": 0, "micros": 3, "transactionId": "t-1"})
        );
        assert!(!json.contains("mona"), "{json}");
    }

    #[test]
    fn subjects_differ_by_realm_and_by_how_they_are_known() {
        let hash = |realm: &str, user: Option<&str>, sub: Option<&str>| {
            let principal = Principal { user: user.map(str::to_owned), sub: sub.map(str::to_owned) };
            Event { realm: realm.into(), principal, ..event("x") }.subject()
        };
        let all = [
            hash("/", Some("a"), None),
            hash("/", None, Some("a")),
            hash("/", None, None),
            hash("/b", Some("a"), None),
            hash("/", Some("a"), Some("a")),
        ];
        let distinct: std::collections::BTreeSet<&String> = all.iter().collect();
        assert_eq!(distinct.len(), all.len());
        assert_eq!(hash("/", Some("a"), None), hash("/", Some("a"), None));
    }
}
