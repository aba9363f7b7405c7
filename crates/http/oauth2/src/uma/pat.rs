//! Protection API tokens (FedAuthz §1.3): access tokens with which a resource server acts for one owner.

use crate::{request::Request, tokens::protected_resource};
use quorate_app::state::{principal::user_key, records::uma::resource::ProtectedResource};
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::uma::PROTECTION_SCOPE,
};

/// Resource server and owner, as a valid protection API token names them.
pub struct Pat {
    /// Client id of the resource server.
    pub server: String,
    /// Id of the owner's document.
    pub owner: String,
}

impl Pat {
    /// Checks the token of a request.
    ///
    /// # Errors
    /// See RFC 6750 §3.1.
    pub async fn of(request: &Request<'_>) -> Result<Self> {
        let (app, realm) = (request.app, &request.realm);
        let token = protected_resource::authenticated(request).await?;
        let facts = token.metadata();
        if token.api_record().is_some() || !facts.scope.iter().any(|scope| **scope == *PROTECTION_SCOPE) {
            return Err(Error::lacks_scope(realm, PROTECTION_SCOPE));
        }
        if !facts.is_user || !token.has_server_scope(app, PROTECTION_SCOPE) {
            return Err(Error::bearer(Code::InvalidToken, realm));
        }
        Ok(Self { server: facts.client.to_owned(), owner: user_key(app.views(), realm, facts.owner).id.to_string() })
    }

    /// Whether this server has registered the resource for this owner.
    pub fn covers(&self, resource: &ProtectedResource) -> bool {
        resource.server == self.server && resource.owner == self.owner
    }
}
