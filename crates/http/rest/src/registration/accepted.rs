//! Validation of client metadata: the same for a new registration, an update, and a client ID metadata document.

use super::{metadata::Profile, rules, sector, statement::Statement};
use quorate_crest::Object;
use quorate_oauth2::request::Request;
use quorate_tokens::{
    error::Result,
    settings::{provider::Provider, registration::Registrant},
};

/// Metadata that the realm accepts.
pub struct Accepted {
    /// Attributes of the client.
    pub profile: Profile,
    /// Its attributes so far; empty for a new client.
    pub former: Profile,
    /// Its software statement.
    pub statement: Statement,
    /// Scopes that it may request although its profile does not have them; see [`rules::take_unstored_scopes`].
    pub unstored_scopes: Vec<String>,
}

impl Accepted {
    /// Validates the metadata in `body`. `members` are those that the client has so far. They are accepted from any
    /// registrant, and so are the `trusted` ones.
    ///
    /// # Errors
    /// See RFC 7591 §3.2.2.
    pub async fn of(
        request: &Request<'_>,
        provider: &Provider,
        body: &Object,
        (members, trusted): (&Object, Object),
        by: Registrant,
    ) -> Result<Self> {
        let (app, mut body) = (request.app, body.clone());
        rules::remove_empty(&mut body);
        let statement = Statement::of(request, &body, &provider.registration).await?;
        let (mut given, mut known) = (statement.over(&body), statement.over(members));
        known.extend(trusted);
        provider.algorithms.check_registration(&given, members)?;
        let former = Profile::read(members, members, Registrant::Authorized, app).unwrap_or_default();
        let unstored_scopes = rules::take_unstored_scopes(request, provider, &mut given, &former);
        if by == Registrant::Anyone {
            rules::limit_grant_types(&mut given, &former);
        }
        let mut profile = Profile::read(&given, &known, by, app)?;
        rules::complete(provider, &mut profile);
        rules::check(request, provider, &profile, &former, by)?;
        sector::check(app, &profile, &former).await?;
        Ok(Self { profile, former, statement, unstored_scopes })
    }
}
