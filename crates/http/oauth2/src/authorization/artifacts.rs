//! Issues what an authorization response contains: access token, code, ID token.
//!
//! | source             | requirement                                                   | implemented in            |
//! |--------------------|---------------------------------------------------------------|---------------------------|
//! | RFC 6749 §4.1.2    | `code`                                                        | `code`                    |
//! | RFC 6749 §4.2.2    | `access_token`, `token_type`, `expires_in`, `scope`           | `access_token`            |
//! | RFC 6749 §4.1.2    | a replayed code revokes what was issued with it: one grant id | [`issue`]                 |
//! | OIDC Core §3.3.2.5 | `id_token`, last, because it contains hashes of the others    | [`issue`]                 |
//! | RFC 9207 §2        | `iss` in every response                                       | [`Artifacts::parameters`] |
//! | AM                 | `client_id` if there is no ID token that names the client     | [`Artifacts::parameters`] |

use super::last_use;
use crate::{
    administration::user_grants,
    authorization::{authorize_request::AuthorizeRequest, failure::Failure, validation::ValidatedRequest},
    client_auth::authenticated::AuthenticatedClient,
    grants::login_policy,
    oidc::{
        id_token::{self, IdToken},
        logout_token, session_state,
    },
    tokens::{
        admission::TokenRequest,
        authorized_content,
        draft::AccessTokenDraft,
        issue::{Grant, TokenResponse, commit},
        owner::Owner,
    },
};
use quorate_app::{
    app::{Payer, WriteError},
    identity::{caller::Caller, login::Login, origin},
    state::consents,
};
use quorate_crypto::{
    secrets::{self, HandleKind, Minted},
    thumbprint::Thumbprint,
};
use quorate_raft::{
    ClientId, Command, OwnerId, Timestamp,
    grant_sets::{Authorization, IssueCode},
};
use quorate_tokens::{
    basis::{Approval, Basis},
    details::{Details, ParsedAuthorization},
    error::{Code, Error, unexpected},
    exchanged::Exchanged,
    settings::grant_type::GrantType,
    token_subject::TokenSubject,
};
use serde_json::{Map, Value};
use std::sync::Arc;

/// Decision of the resource owner.
pub struct Granted<'g> {
    /// The resource owner.
    pub owner: &'g Caller,
    /// Granted scope.
    pub scope: Vec<Arc<str>>,
    /// Granted authorization details.
    pub details: Vec<Value>,
    /// Authentication context class that the login has reached, if one is wanted.
    pub acr: Option<String>,
}

/// Content of a response.
#[derive(Default)]
pub struct Artifacts {
    code: Option<String>,
    access: Option<(TokenResponse, String)>,
    id_token: Option<String>,
    /// The browser's login state, if the client observes it.
    session_state: Option<String>,
}

type Result<T> = std::result::Result<T, Failure>;

/// Issues the requested artifacts, all for the same grant.
///
/// # Errors
/// See RFC 6749 §4.1.2.1 and §4.2.2.1. Artifacts issued before the error never leave the server.
pub async fn issue(
    asked: &AuthorizeRequest<'_>,
    checked: &ValidatedRequest<'_>,
    granted: Granted<'_>,
) -> Result<Artifacts> {
    let app = asked.request.app;
    let authorization = authorization(asked, checked, &granted)?;
    let client = AuthenticatedClient::at_redirection(
        asked.client_id,
        asked.client.clone(),
        asked.client_generation,
        &asked.target,
    );
    let signer = checked.signer.as_ref().filter(|_| checked.types.id_token);
    let claims = match signer {
        Some(_) => {
            let user = app.views().entry(&granted.owner.session.data.subject).ok_or_else(unexpected)?;
            let draft = id_token::IdTokenDraft {
                request: asked.request,
                provider: &asked.provider,
                client: (asked.client_id, &asked.client),
                settings: &asked.settings,
                authorization: &authorization,
                profile: user.json(),
                is_all_it_gets: !checked.types.token && !checked.types.code,
            };
            draft.claims().await?
        }
        None => Map::new(),
    };
    let used = last_use::record(app, &asked.request.realm, &asked.provider, (asked.client_id, &asked.client)).await;
    if let Err(WriteError::Unavailable(unavailable)) = used {
        return Err(Error::from(unavailable).into());
    }
    let mut artifacts = Artifacts::default();
    let mut issued = app.views().now();
    if checked.types.token {
        let (token, at) = access_token(asked, &client, &authorization).await?;
        let seconds = token.expires_in.to_string();
        (artifacts.access, issued) = (Some((token, seconds)), at);
    }
    if checked.types.code {
        let (code, at) = code(asked, authorization.stored()).await?;
        (artifacts.code, issued) = (Some(code), at);
    }
    if let Some(signer) = signer {
        let id_token = IdToken {
            app,
            realm: &asked.request.realm,
            provider: &asked.provider,
            client: &client,
            settings: &asked.settings,
            authorization: &authorization,
            claims,
            code: artifacts.code.as_deref(),
            access_token: artifacts.access.as_ref().map_or("", |(token, _)| &token.access_token),
            issued,
        };
        artifacts.id_token = Some(id_token.sign(signer)?);
    }
    if checked.signer.is_some() {
        let address = asked.client.openid.backchannel.as_ref();
        logout_token::remember(app, granted.owner, asked.client_id, address, &asked.issuer).await?;
    }
    artifacts.session_state =
        checked.signer.as_ref().and_then(|_| session_state::state(asked.client_id, &asked.client, granted.owner));
    Ok(artifacts)
}

fn authorization(
    asked: &AuthorizeRequest<'_>,
    checked: &ValidatedRequest<'_>,
    granted: &Granted<'_>,
) -> Result<ParsedAuthorization> {
    let owner = granted.owner;
    let key = asked.request.params.get("dpop_jkt").map(|key| Thumbprint::try_from(key.to_owned()));
    let login = Login::of(owner, origin::address(asked.request.app, asked.request.http));
    let known = Details {
        basis: Basis::new(
            asked.request.app,
            &asked.request.realm,
            (&asked.client, &asked.settings),
            Approval::Consent,
            login,
            &granted.scope,
        ),
        dpop_jkt: key.transpose().map_err(|_| Error::invalid_request("Invalid parameter: dpop_jkt"))?,
        exchanged: Exchanged::addressed(checked.audience.clone()).map(Box::new),
        authorized: granted.details.clone(),
        ..user_grants::details(asked.request.app, &asked.provider, &asked.client, owner, &granted.scope)
    };
    let details = match &checked.signer {
        Some(signer) => Details {
            s_hash: asked.state().map(|state| signer.half_hash(state)),
            id_token: checked.claims.id_token.clone(),
            userinfo: checked.claims.userinfo.clone(),
            ..known
        },
        None => known,
    };
    let authorization = Authorization {
        realm: asked.request.realm.clone(),
        client: ClientId::from(asked.client_id),
        client_generation: asked.client_generation,
        owner: OwnerId::from(owner.name()),
        owner_generation: owner.session.data.generation,
        scope: granted.scope.clone(),
        issuer: asked.issuer.as_str().into(),
        grant: consents::new_grant(
            asked.request.app.views(),
            &asked.request.realm,
            (asked.client_id, asked.client_generation),
            Some(owner.name()),
        ),
        redirect_uri: asked.target.uri.as_str().into(),
        redirect_uri_sent: asked.target.sent,
        challenge: checked.challenge,
        nonce: checked.nonce.map(Into::into),
        details: None,
        acr: granted.acr.as_deref().map(Into::into),
        auth_level: owner.session.data.auth_level,
        auth_time: login.time(),
    };
    Ok(ParsedAuthorization::new(authorization, details)?)
}

/// Issues the code. Returns it with the time of issue.
async fn code(asked: &AuthorizeRequest<'_>, authorization: &Arc<Authorization>) -> Result<(String, Timestamp)> {
    let Authorization { realm, client, owner, .. } = &**authorization;
    let minted = Minted::new(HandleKind::Code, secrets::grant_set_hint(realm, client, owner));
    let issue = IssueCode {
        hint: minted.hint(),
        hash: minted.hash(),
        authorization: authorization.clone(),
        ttl: asked.settings.code_ttl,
    };
    let (issued, _) = commit(asked.request.app, Command::IssueCode(issue), &Payer::of_grant(authorization)).await?;
    Ok((minted.reveal(), issued))
}

/// Issues the access token. Returns it with the time of issue.
async fn access_token(
    asked: &AuthorizeRequest<'_>,
    client: &AuthenticatedClient,
    authorization: &ParsedAuthorization,
) -> Result<(TokenResponse, Timestamp)> {
    let (app, realm, settings) = (asked.request.app, &asked.request.realm, &asked.settings);
    let admitted = TokenRequest::admit(asked.request, client.clone(), GrantType::Implicit).await?;
    let details = authorization.details().clone();
    let subject = TokenSubject::of(authorization, &details.basis);
    let login_check = login_policy::check(app, realm, &asked.client, subject)
        .map_err(|reason| Error::new(Code::AccessDenied, reason))?;

    let draft = AccessTokenDraft {
        request: asked.request,
        client: (asked.client_id, &asked.client),
        settings,
        subject,
        grant_type: GrantType::Implicit,
        approval: &details.basis.approval,
        grant: authorization.grant,
        scope: authorization.scope.clone(),
        auth_time: Some(authorization.auth_time),
        auth_level: authorization.auth_level,
    };
    let content = draft.modify().await?;
    let content = authorized_content::add(authorization, details, None, content, app.views().now());
    let grant = Grant {
        app,
        realm,
        provider: &asked.provider,
        client,
        settings,
        owner: Owner::User(authorization.owner.clone(), authorization.owner_generation),
        admission: admitted.admission(),
        login_check,
        id: authorization.grant,
        content,
        issuer: authorization.issuer.clone(),
        auth_time: Some(authorization.auth_time),
        auth_level: Some(authorization.auth_level),
    };
    Ok(grant.issue(asked.request.reads).await?)
}

impl Artifacts {
    /// Whether the client observes the browser's login state, so that the browser needs a cookie with it.
    pub fn observes_session(&self) -> bool {
        self.session_state.is_some()
    }

    /// Returns the parameters of the response, in the order in which they are sent.
    pub fn parameters<'a>(&'a self, asked: &'a AuthorizeRequest<'_>) -> Vec<(&'a str, Option<&'a str>)> {
        let token = self.access.as_ref().map(|(token, _)| token);
        vec![
            ("access_token", token.map(|token| &*token.access_token)),
            ("code", self.code.as_deref()),
            ("id_token", self.id_token.as_deref()),
            ("iss", Some(&*asked.issuer)),
            ("state", asked.state()),
            ("client_id", asked.target.client_id(asked.client_id).filter(|_| self.id_token.is_none())),
            ("token_type", token.map(|token| token.token_type)),
            ("expires_in", self.access.as_ref().map(|(_, seconds)| &**seconds)),
            ("scope", token.and_then(|token| token.scope.as_deref())),
            ("session_state", self.session_state.as_deref()),
        ]
    }
}
