//! `quorate access-request`: requests for an access rule of another team's API, and their decisions.

use crate::{
    admin::Access,
    in_realm::{InRealm, RealmClient},
    output::{Output, cell, table},
};
use clap::{Args, Subcommand, builder::NonEmptyStringValueParser};
use quorate_base::{exit::Exit, text::percent};
use serde::Serialize;
use serde_json::{Value, json};
use std::error::Error;

type Printed = Result<Output, Box<dyn Error>>;

/// `quorate access-request`
#[derive(Clone, Debug, Subcommand)]
pub enum AccessRequestCommand {
    /// Request an access rule for a client that you own
    Create(NewRequest),
    /// List the requests of your clients and for your APIs, newest first
    List(RequestFilter),
    /// Show a request with its whole rule, and the rules that it weakens
    Show(RequestId),
    /// Approve a request: add its rule, or print the line for the file that manages the API
    Approve(Decision),
    /// Reject a request
    Reject(Decision),
    /// Withdraw a pending request
    Withdraw(RequestId),
}

/// `quorate access-request create`, and the body of its request.
#[derive(Clone, Debug, Args, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NewRequest {
    /// Name of the API
    #[arg(value_name = "API")]
    api: String,
    /// Client that needs the access
    #[arg(long, value_name = "ID")]
    client: String,
    /// Scope that it needs; may be repeated
    #[arg(long = "scope", value_name = "SCOPE", required = true)]
    scopes: Vec<String>,
    /// Why it needs the access
    #[arg(long, value_name = "TEXT")]
    reason: String,
    /// User for whom the client acts, `*` for any [default: it acts for itself]
    #[arg(long = "for", value_name = "USER", group = "users")]
    #[serde(rename = "user", skip_serializing_if = "Option::is_none")]
    subject: Option<String>,
    /// Group for whose members the client acts
    #[arg(long, value_name = "GROUP", group = "users")]
    #[serde(skip_serializing_if = "Option::is_none")]
    group: Option<String>,
    /// The user's login must have a second factor
    #[arg(long, requires = "users")]
    mfa: bool,
    /// Maximum age of the user's login
    #[arg(long, value_name = "SECONDS", requires = "users")]
    #[serde(skip_serializing_if = "Option::is_none")]
    max_age: Option<u64>,
    /// Date, or time with its offset, at which the access ends [default: never]
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    expires: Option<String>,
    #[command(flatten)]
    #[serde(skip)]
    options: InRealm,
}

/// `quorate access-request list`
#[derive(Clone, Debug, Args)]
pub struct RequestFilter {
    /// List only the requests with this status
    #[arg(long, value_name = "STATUS", value_parser = ["pending", "approved", "rejected"])]
    status: Option<String>,
    #[command(flatten)]
    options: InRealm,
}

/// `quorate access-request show` and `withdraw`
#[derive(Clone, Debug, Args)]
pub struct RequestId {
    /// Id of the request
    #[arg(value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    id: String,
    #[command(flatten)]
    options: InRealm,
}

/// `quorate access-request approve` and `reject`
#[derive(Clone, Debug, Args)]
pub struct Decision {
    /// Comment for the owners of the client
    #[arg(long, value_name = "TEXT")]
    comment: Option<String>,
    #[command(flatten)]
    request: RequestId,
}

impl AccessRequestCommand {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        match self {
            Self::Create(new) => new.options.run(Access::Write, |realm| create(realm, new)),
            Self::List(filter) => filter.options.run(Access::Read, |realm| list(realm, filter)),
            Self::Show(request) => {
                request.options.run(Access::Read, |realm| realm.send("GET", &request.path(), None).map(shown))
            }
            Self::Approve(decision) => decision.run("approve"),
            Self::Reject(decision) => decision.run("reject"),
            Self::Withdraw(request) => request.options.run(Access::Write, |realm| withdraw(realm, request)),
        }
    }
}

impl RequestId {
    fn path(&self) -> String {
        format!("access-requests/{}", percent::encode(&self.id))
    }
}

impl Decision {
    fn run(&self, action: &str) -> Exit {
        let path = format!("{}?_action={action}", self.request.path());
        let body = json!({"comment": self.comment});

        self.request.options.run(Access::Write, |realm| realm.send("POST", &path, Some(&body)).map(shown))
    }
}

fn create(realm: &mut RealmClient, new: &NewRequest) -> Printed {
    realm.send("POST", "access-requests?_action=create", Some(&json!(new))).map(shown)
}

fn list(realm: &mut RealmClient, filter: &RequestFilter) -> Printed {
    let filter = filter.status.as_ref().map_or_else(|| "true".to_owned(), |status| format!("status eq \"{status}\""));
    let query = format!("access-requests?_queryFilter={}&_sortKeys=-requestedAt", percent::encode(&filter));
    let requests = realm.list(&query, "Only the requests of your clients and for your APIs are listed.")?;

    let columns =
        [("ID", "_id"), ("STATUS", "status"), ("CLIENT", "client"), ("API", "api"), ("REQUESTED", "requestedAt")];
    let text = table(&requests, &columns);
    Ok(Output::new(requests, text))
}

fn withdraw(realm: &mut RealmClient, request: &RequestId) -> Printed {
    let status = cell(&realm.send("GET", &request.path(), None)?["status"]);
    if status != "pending" {
        return Err(format!("this request is already {status}; only a pending one can be withdrawn").into());
    }

    let withdrawn = realm.send("DELETE", &request.path(), None)?;
    Ok(Output::new(withdrawn, format!("request {} was withdrawn", request.id)))
}

/// Formats a request with every field of its rule.
fn shown(request: Value) -> Output {
    let line = |name: &str, value: &Value| format!("{name}: {}", cell(value));
    let mut lines = vec![line("id", &request["_id"]), line("status", &request["status"]), line("api", &request["api"])];

    lines.extend(request["rule"].as_object().into_iter().flatten().map(|(name, value)| line(name, value)));
    lines.extend(request["weakens"].as_array().into_iter().flatten().map(|rule| line("weakens the rule", rule)));
    lines.extend(request.get("clientDeleted").map(|flag| line("client deleted", flag)));
    lines.push(format!("requested: {} by {}", cell(&request["requestedAt"]), cell(&request["requestedBy"])));

    if let Some(decision) = request.get("decision") {
        lines.push(format!("decided: {} by {}", cell(&decision["at"]), cell(&decision["by"])));
        lines.extend(decision.get("comment").map(|comment| line("comment", comment)));
    }
    if let Some(for_file) = request["decision"].get("line") {
        lines.push("\nA file manages the API. Access begins when this line is in its `access`, and is applied:".into());
        lines.push(cell(for_file));
    }
    Output::new(request, lines.join("\n"))
}
