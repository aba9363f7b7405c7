//! JWT bearer grant (RFC 7523 §2.1): a trusted issuer says who a user is, and what the user has consented to.
//!
//! | source        | requirement                                               | implemented in   |
//! |---------------|-----------------------------------------------------------|------------------|
//! | 7523 §3       | the realm trusts the issuer, for this user and this scope | `TrustedIssuer`  |
//! | 7523 §3       | signature, audience, times; each assertion is used once   | [`external_jwt`] |
//! | OIDC Core §2  | the time of the login is `auth_time`, or unknown          | `TrustedIssuer`  |
//! | RFC 7521 §4.1 | no refresh token: the client gets a new assertion         | [`grant`]        |

use crate::{
    external_jwt,
    grants::trusted_issuer::{AssertedUser, TrustedIssuer},
    tokens::{
        admission::TokenRequest, issue::TokenResponse, new_authorization::without_redirect, user_tokens::UserTokens,
    },
};
use quorate_app::{
    app::AppState,
    identity::{
        caller,
        login::Login,
        methods::Methods,
        proof::{Factor, Proof, Proofs},
    },
};
use quorate_crypto::{jose::UnverifiedJwt, keys::Algorithm};
use quorate_raft::{DocumentKey, OwnerId, Timestamp};
use quorate_tokens::{
    basis::Basis,
    details::{Details, ParsedAuthorization},
    error::{Code, Error, Result},
};

/// Issues tokens for an assertion of a trusted issuer.
///
/// # Errors
/// `invalid_grant` with what is wrong with the assertion. See also RFC 6749 §5.2.
pub async fn grant(asked: &TokenRequest<'_>) -> Result<TokenResponse> {
    let request = asked.http;
    let (app, realm) = (request.app, &request.realm);
    let whole =
        request.params.get("assertion").ok_or_else(|| Error::invalid_request("Missing parameter, 'assertion'"))?;
    let invalid = |description: &'static str| Error::new(Code::InvalidGrant, description);
    let signed = UnverifiedJwt::parse(whole).ok_or_else(|| invalid("JWT is not valid"))?;
    let name = signed.registered_claims().iss.value().unwrap_or_default();
    let issuer = TrustedIssuer::of_jwt(request, name).await?.ok_or_else(|| invalid("Unknown JWT issuer"))?;
    let keys = issuer.keys.keys_for(app, &signed).await;
    let claims = signed.verify(&keys, &Algorithm::ASYMMETRIC).ok_or_else(|| invalid("JWT signature is invalid"))?;
    let accepted = external_jwt::AssertionSettings::of(app, realm).check(app, realm, claims, whole).map_err(invalid)?;
    let user = issuer.asserted_user(asked, claims).await?;
    let payer = asked.client.payer(request);
    if !accepted.consume((app, request.http), realm, "grant", name, &payer).await? {
        return Err(invalid("JWT was used before"));
    }
    issue(asked, user).await
}

/// Returns the login that an assertion stands for: it has no authentication level, and happened at `time`, if that is known.
pub fn login(app: &AppState, user: &DocumentKey, time: Option<Timestamp>) -> Login<'static> {
    let factor = Factor::Assertion { methods: Methods::NONE, has_trusted_mfa: false };
    let now = app.views().now();
    let proof = Proof::reported(user.clone(), factor, time, now);

    Login::proved(&Proofs::of(user, [&proof]), 0, now)
}

/// Issues tokens for a scope to which the user has consented in some other way. There is no refresh token.
///
/// # Errors
/// `server_error` if tokens cannot be issued in the configured form.
pub async fn issue(asked: &TokenRequest<'_>, user: AssertedUser) -> Result<TokenResponse> {
    let AssertedUser { key, entry, login, scope } = user;
    let TokenRequest { http: request, client, .. } = asked;
    let app = request.app;
    let name = entry.spelled_id(&key.id);
    let authorization = without_redirect(
        app,
        &request.realm,
        request.issuer().into(),
        (client.id.clone(), client.generation),
        (OwnerId::from(name), caller::account_state(app.views(), &key, &entry).generation),
        scope.clone(),
        (login.level(), login.time()),
    );
    let authorization =
        ParsedAuthorization::new(authorization, Details { basis: Basis::asserted(login), ..Details::default() })?;
    UserTokens::prepare(asked, &authorization, entry, scope).await?.issue().await
}
