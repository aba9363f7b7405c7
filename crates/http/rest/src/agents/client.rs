//! The agent type of OAuth 2.0 clients.

use super::AgentType;
use quorate_raft::Kind;
use quorate_tokens::settings::config::client::SCHEMA;

/// Agent type of OAuth 2.0 clients.
pub static OAUTH2_CLIENT: AgentType = AgentType {
    kind: Kind::OAuth2Client,
    id: "OAuth2Client",
    listed: "OAuth2 Client Agents",
    name: "OAuth2 Clients",
    schema: SCHEMA,
    shows_password: false,
    unique: None,
};
