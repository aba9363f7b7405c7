//! A client calls the API on behalf of a user, with the authorization code grant.

use super::{CALLER, COOKIE, READ, REALM, REDIRECT_URI, Story, USER, api::caller_reads};
use crate::server::cli::demo::{
    Broken,
    talk::{Call, Kept},
};
use hyper::Method;
use serde_json::json;

impl Story<'_> {
    pub(super) async fn call_for_user(&mut self) -> Result<(), Broken> {
        self.talk.heading("Authorization code: a second rule lets orders read for the user ada");
        self.declare(1, &[caller_reads(), json!({"client": CALLER, "user": USER, "scopes": ["read"]})]).await?;
        self.sign_in(CALLER, READ, USER, ["USER_PASSWORD", "USER_SSO", "CODE", "USER_TOKEN"]).await?;

        let response = self.gateway_check(2, "GET", "USER_TOKEN").await?;
        self.talk.check("the token is accepted", response.status == 200);
        for (header, expected) in [("x-auth-subject", USER), ("x-auth-client", CALLER), ("x-auth-scope", "read")] {
            self.talk.check(&format!("{header} is {expected}"), response.header(header) == Some(expected));
        }
        self.talk.step("The user ada signs in, and orders reads from stock on her behalf");
        Ok(())
    }

    /// Signs a user in to a client, each step on another node. The names are those under which the password is stored,
    /// and session, code and token will be.
    pub(super) async fn sign_in(
        &mut self,
        client: &str,
        scope: &str,
        user: &str,
        [password, session, code, token]: [&'static str; 4],
    ) -> Result<(), Broken> {
        self.authenticate(2, REALM, user, [password, session]).await?;

        let session = self.talk.kept(session)?;
        let authorize = Call::new(Method::POST, self.oauth2(3, "authorize")?)
            .header("Cookie", format!("{COOKIE}={session}"))
            .form([
                ("scope", scope),
                ("response_type", "code"),
                ("client_id", client),
                ("redirect_uri", REDIRECT_URI),
                ("decision", "allow"),
                ("csrf", &session),
            ])
            .keep(Kept::Query("code"), code);
        let response = self.talk.send(authorize).await?;
        let is_to_client = response.header("location").is_some_and(|url| url.starts_with(REDIRECT_URI));
        let is_redirected = matches!(response.status, 302 | 303) && is_to_client && self.talk.kept(code).is_ok();
        self.talk.must("node 3 redirects the browser with a code", is_redirected)?;

        let redeem = Call::new(Method::POST, self.oauth2(1, "access_token")?).form([
            ("grant_type", "authorization_code"),
            ("code", &self.talk.kept(code)?),
            ("redirect_uri", REDIRECT_URI),
            ("client_id", client),
            ("client_secret", &self.secret_of(client)?),
        ]);
        self.get_token(redeem, token).await.map(drop)
    }
}
