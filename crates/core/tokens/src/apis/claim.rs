//! The record of the decision behind an API's token.

use quorate_app::identity::methods::Methods;
use quorate_decisions::repeat::ScriptResults;
use serde::{Deserialize, Serialize};
use std::{net::IpAddr, sync::Arc};

/// Marks a token that an API's policies have granted, and holds the input of that decision that cannot be looked up
/// later. An `aud` alone does not prove such a decision: by default, it is the client's own id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiClaim {
    /// Name of the API.
    pub name: Arc<str>,
    /// Address of the user's login if it is known, otherwise that of the token request unless that is an exchange.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ip: Option<IpAddr>,
    /// Journey of the user's login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub journey: Option<Box<str>>,
    /// Results of condition scripts.
    #[serde(default, skip_serializing_if = "ScriptResults::is_empty")]
    pub scripts: ScriptResults,
}

/// All input of the decision behind an API's token. Tokens that are exchanged for it keep a copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiAccess {
    /// The token's claim.
    pub claim: ApiClaim,
    /// Name or resource indicator of the API.
    pub audience: Box<str>,
    /// Scope of the token.
    pub scope: Vec<Arc<str>>,
    /// Name of the user, or id of the client that the token is about.
    pub subject: Box<str>,
    /// Level, time and methods of the user's login; `None` for a client.
    pub login: Option<(i32, u64, Option<Methods>)>,
}
