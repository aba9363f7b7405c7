//! A client that exists for one request: its client ID metadata document is valid, but no signed-in user has used it
//! yet. It can push an authorization request and send the browser to the login page, without a write to the log.

use actix_web::{HttpMessage, HttpRequest};
use quorate_raft::LogPosition;
use quorate_tokens::settings::client::Client;
use std::sync::Arc;

struct UnstoredClient(Box<str>, Arc<Client>);

/// Makes the client known for this request.
pub fn attach(http: &HttpRequest, id: &str, client: Client) {
    http.extensions_mut().insert(UnstoredClient(id.into(), Arc::new(client)));
}

/// Returns the client with a generation that no stored client has, so nothing that is issued to it can be valid.
pub fn find(http: &HttpRequest, id: &str) -> Option<(Arc<Client>, LogPosition)> {
    let extensions = http.extensions();
    let UnstoredClient(own, client) = extensions.get::<UnstoredClient>()?;
    (**own == *id).then(|| (client.clone(), LogPosition(0)))
}
