//! Requests of a command to the OAuth 2.0 endpoints of its realm, and the renewal of its credentials.

use super::{
    Reply, Session, Unreachable,
    contexts::{Contexts, Proof},
    options::{Access, Credentials},
    workload::WorkloadSource,
};
use crate::transfer::realm_path;
use quorate_base::secret::Secret;
use quorate_policy::api::WRITE_SCOPE;
use url::form_urlencoded;

const JWT_BEARER: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

impl Session {
    /// Posts a form to an OAuth 2.0 endpoint of the realm of the login.
    ///
    /// # Errors
    /// Without a response, or if the server is busy.
    pub fn post_form(
        &mut self,
        endpoint: &str,
        headers: &[(&str, &str)],
        form: &[(&str, &str)],
    ) -> Result<Reply, Unreachable> {
        let reply = self.exchange_form(endpoint, headers, form)?;
        self.unless_busy(reply)
    }

    /// Requests the provider's metadata.
    ///
    /// # Errors
    /// As [`post_form`](Self::post_form).
    pub fn discover(&mut self) -> Result<Reply, Unreachable> {
        let path = format!("/oauth2{}/.well-known/openid-configuration", realm_path(&self.realm));
        let reply = self.until_node_responds(|session| session.request("GET", &path, &[], None))?;
        self.unless_busy(reply)
    }

    fn exchange_form(
        &mut self,
        endpoint: &str,
        headers: &[(&str, &str)],
        form: &[(&str, &str)],
    ) -> Result<Reply, Unreachable> {
        let body = form_urlencoded::Serializer::new(String::new()).extend_pairs(form).finish();
        let headers = [headers, &[("Content-Type", "application/x-www-form-urlencoded")]].concat();
        let path = format!("/oauth2{}/{endpoint}", realm_path(&self.realm));
        self.exchange("POST", &path, &headers, Some(body.as_bytes()))
    }

    /// Requests a client's own token with the token of its workload. `form` has scope or audience.
    ///
    /// # Errors
    /// As [`post_form`](Self::post_form), or without a workload token.
    pub fn request_as_workload(
        &mut self,
        source: &WorkloadSource,
        form: &[(&str, &str)],
    ) -> Result<Reply, Unreachable> {
        let issuer = format!("{}/oauth2{}", self.url(), realm_path(&self.realm));
        let assertion = source.token(&issuer)?;
        let own = [
            ("grant_type", "client_credentials"),
            ("client_assertion_type", JWT_BEARER),
            ("client_assertion", assertion.expose()),
        ];
        let form = [&own, form].concat();

        let reply = self.until_node_responds(|session| session.exchange_form("access_token", &[], &form))?;
        self.unless_busy(reply)
    }

    /// Uses a session token or an access token from now on.
    pub fn adopt(&mut self, proof: &Proof) {
        (self.token, self.is_bearer) = match proof {
            Proof::Session(token) => (Secret::new(token), false),
            Proof::Tokens { access, .. } => (Secret::new(access), true),
        };
    }

    /// Gets a token at the start of a command, or a new one after the server has rejected the current one.
    pub(super) fn authenticate(&mut self) -> Result<(), Unreachable> {
        let is_first = self.token.expose().is_empty();
        let token = match &self.credentials {
            Credentials::Password => return self.log_in(),
            Credentials::Stored(name) => return self.use_stored(&name.clone(), is_first),
            Credentials::AccessToken(token) if is_first => token.clone(),
            Credentials::AccessToken(_) => {
                return Err(self.rejected(
                    "QUORATE_ACCESS_TOKEN",
                    "it has expired, or lacks the scope quorate:read or quorate:write",
                ));
            }
            Credentials::Workload(source) => self.token_of_workload(&source.clone())?,
        };
        (self.token, self.is_bearer) = (token, true);
        Ok(())
    }

    /// Requests an access token with the scope that the command needs.
    fn token_of_workload(&mut self, source: &WorkloadSource) -> Result<Secret, Unreachable> {
        let lacks_scope = |reply: &Reply| reply.json["error"] == "invalid_scope";
        let scope = self.access.scope();

        let mut reply = self.request_as_workload(source, &[("scope", scope)])?;
        if self.access == Access::Read && lacks_scope(&reply) {
            reply = self.request_as_workload(source, &[("scope", WRITE_SCOPE)])?;
        }
        if self.access == Access::Plan && lacks_scope(&reply) {
            reply = self.request_as_workload(source, &[("scope", Access::Read.scope())])?;
        }
        if let Some(token) = reply.json["access_token"].as_str() {
            return Ok(Secret::new(token));
        }

        let advice = match self.access {
            _ if !lacks_scope(&reply) => "check --login-realm and the binding of the workload",
            Access::Read | Access::Plan => "its client needs the scope quorate:read or quorate:write",
            Access::ReadOnlyToken => "its client needs the scope quorate:read",
            Access::Write => "its client needs the scope quorate:write, also for token without --read-only",
        };
        Err(self.rejected("the workload", &format!("{}; {advice}", reply.message())))
    }

    fn use_stored(&mut self, name: &str, is_first: bool) -> Result<(), Unreachable> {
        let ended = || Unreachable::LoginEnded(name.to_owned());
        if is_first {
            let login = Contexts::read()?.logins.remove(name).ok_or_else(ended)?;
            self.user = login.user;
            self.adopt(&login.proof);
            return Ok(());
        }
        Contexts::update(|contexts| {
            let login =
                contexts.logins.get_mut(name).filter(|login| login.target.url == self.url()).ok_or_else(ended)?;
            let Proof::Tokens { client, access, refresh: Some(refresh) } = &mut login.proof else {
                return Err(ended());
            };
            // Otherwise another command has refreshed them meanwhile.
            if access == self.token.expose() {
                let form = [("grant_type", "refresh_token"), ("refresh_token", refresh), ("client_id", client)];
                let issued = self.post_form("access_token", &[], &form)?.json;
                issued["access_token"].as_str().ok_or_else(ended)?.clone_into(access);
                issued["refresh_token"].as_str().into_iter().for_each(|next| next.clone_into(refresh));
            }
            self.adopt(&login.proof);
            Ok(())
        })
    }
}
