//! Requests whose reads are confirmed by their own log entry instead of the read barrier (ADR 8).
//!
//! The entry that issues or revokes a token comes after everything that was acknowledged before the request. If no
//! document has changed by the time this node has applied the entry, then client, provider and policies were read as
//! they were at that entry (G2).

use crate::{
    endpoints::{revoke, token},
    params::Params,
    request::{Endpoint, Reads, Request, Unconfirmed},
    settings::{grant_type::GrantType, provider},
};
use actix_web::{HttpRequest, HttpResponse};
use quorate_app::{
    app::AppState,
    audit::context,
    identity::{
        base_url::RealmForm,
        realms::{self, InPath},
    },
};

/// A request that writes a log entry if it succeeds, and that can be handled twice without harm.
#[derive(Clone, Copy, Debug)]
pub(crate) enum OptimisticWrite {
    /// Issues a token for client credentials or by token exchange.
    Issue,
    /// Revokes an opaque access token that this node knows.
    Revoke,
}

impl OptimisticWrite {
    /// Classifies a request; `None` if it must pass the read barrier.
    pub(crate) fn of(app: &AppState, endpoint: Endpoint, params: &Params<'_>) -> Option<Self> {
        let is_grant = |grant: GrantType| params.get("grant_type") == Some(grant.name());
        match endpoint {
            Endpoint::AccessToken if is_grant(GrantType::ClientCredentials) || is_grant(GrantType::TokenExchange) => {
                Some(Self::Issue)
            }
            Endpoint::Revoke if revoke::is_for_stored_token(app, params) => Some(Self::Revoke),
            _ => None,
        }
    }

    /// Handles the request without the read barrier. Returns the response only if the reads behind it are confirmed.
    ///
    /// # Errors
    /// [`Unconfirmed::NeedsBarrier`] if a document has changed meanwhile, or if the request would be rejected.
    pub(crate) async fn handle(
        self,
        app: &AppState,
        http: &HttpRequest,
        in_path: &InPath,
        params: &Params<'_>,
    ) -> Result<HttpResponse, Unconfirmed> {
        if *in_path == InPath::Nothing && !http.query_string().is_empty() {
            return Err(Unconfirmed::NeedsBarrier);
        }
        let epoch = app.views().documents_epoch();
        let realm = realms::find(app, http, in_path, None).map_err(|_| Unconfirmed::NeedsBarrier)?;
        provider::check(app.views(), &realm).map_err(|_| Unconfirmed::NeedsBarrier)?;
        context::in_realm(&realm);
        let (form, reads) = (RealmForm::of(in_path), Reads::Unconfirmed);
        let request = Request { app, http, realm, form, params, reference: None, reads };
        let response = match self {
            Self::Issue => token::issue_optimistically(&request).await?,
            Self::Revoke => revoke::handle(&request).await?,
        };
        if app.views().documents_epoch() == epoch { Ok(response) } else { Err(Unconfirmed::NeedsBarrier) }
    }
}
