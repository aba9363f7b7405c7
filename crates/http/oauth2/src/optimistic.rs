//! Requests whose reads are confirmed by their own log entry (ADR 8) or by a read lease (ADR 62), instead of the read
//! barrier.
//!
//! The entry that issues or revokes a token comes after everything that was acknowledged before the request. If no
//! document has changed by the time this node has applied the entry, then client, provider and policies were read as
//! they were at that entry (G2).

use crate::{
    endpoints::{introspect, revoke, token},
    params::Params,
    request::{Endpoint, Reads, Request, Unconfirmed},
};
use actix_web::{HttpRequest, HttpResponse};
use quorate_app::{
    app::{AppState, leased::Leased},
    audit::context,
    identity::{
        base_url::RealmForm,
        realms::{self, InPath},
    },
};
use quorate_tokens::settings::{grant_type::GrantType, provider};

/// A request that can be handled twice without harm.
#[derive(Clone, Copy)]
pub(crate) enum Optimistic<'a> {
    /// Issues a token for client credentials or by token exchange.
    Issue,
    /// Revokes an opaque access token that this node knows.
    Revoke,
    /// Introspects an access token.
    Introspect(Leased<'a>),
}

impl<'a> Optimistic<'a> {
    /// Classifies a request; `None` if it must pass the read barrier.
    pub(crate) fn of(app: &'a AppState, endpoint: Endpoint, params: &Params<'_>) -> Option<Self> {
        let is_grant = |grant: GrantType| params.get("grant_type") == Some(grant.name());
        match endpoint {
            Endpoint::AccessToken if is_grant(GrantType::ClientCredentials) || is_grant(GrantType::TokenExchange) => {
                Some(Self::Issue)
            }
            Endpoint::Revoke if revoke::is_for_stored_token(app, params) => Some(Self::Revoke),
            Endpoint::Introspect => app.lease().map(Self::Introspect),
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
        (in_path, form): (&InPath, RealmForm),
        params: &Params<'_>,
    ) -> Result<HttpResponse, Unconfirmed> {
        if *in_path == InPath::Nothing && !http.query_string().is_empty() {
            return Err(Unconfirmed::NeedsBarrier);
        }
        let epoch = app.views().documents_epoch();
        let realm = realms::find(app, http, in_path, None).map_err(|_| Unconfirmed::NeedsBarrier)?;
        provider::check(app.views(), &realm).map_err(|_| Unconfirmed::NeedsBarrier)?;
        context::in_realm(&realm);
        let request = Request { app, http, realm, form, params, reference: None, reads: Reads::Unconfirmed };
        let response = match self {
            Self::Issue => Box::pin(token::issue_optimistically(&request)).await?,
            Self::Revoke => Box::pin(revoke::handle(&request)).await?,
            Self::Introspect(state) => return Box::pin(introspect::handle_leased(state, &request)).await,
        };
        if app.views().documents_epoch() == epoch { Ok(response) } else { Err(Unconfirmed::NeedsBarrier) }
    }
}
