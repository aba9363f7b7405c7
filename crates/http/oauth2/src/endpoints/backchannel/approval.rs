//! The user's decision on a backchannel request (CIBA Core §8).
//!
//! | the request names         | a user who is signed in allows it                          |
//! |---------------------------|------------------------------------------------------------|
//! | no journey                | at once                                                    |
//! | a journey with push nodes | by answering these; the journey decides                    |
//! | another journey           | after signing in with that journey, later than the request |
//!
//! The session must also have the login that the rules of the requested APIs need. The tokens get its proofs: the button
//! proves nothing. Every session of the user can deny a request.

use super::{
    sealed::{self, Slot},
    stored::{BackchannelRequest, Milestone},
};
use crate::{
    apis::issuance::{AccessRequest, Narrowed, needed_login},
    authorization::requirements::{Requirements, is_login_after},
    oidc::logout_token,
    params::Params,
    request::{Reads, Request},
    scope::scope_policy::{self, PolicySubject},
    tokens::new_authorization::without_redirect,
};
use actix_web::HttpRequest;
use quorate_app::{
    app::AppState,
    identity::{base_url::RealmForm, caller::Caller, login::Login, origin, proof::Proofs},
};
use quorate_authn::journey::unattended::UserChannel;
use quorate_base::boxed;
use quorate_policy::api::LoginRequirement;
use quorate_raft::{Kind, OwnerId, grant_sets::Authorization};
use quorate_tokens::{
    basis::{self, Basis},
    details::{Details, reported_methods},
    error::Result,
    exchanged::Exchanged,
    settings::{client::Client, provider::Provider},
    token_subject::TokenSubject,
};
use std::sync::Arc;

/// Request that waits for a user who is signed in.
pub struct Approval<'a> {
    /// The request.
    pub request: BackchannelRequest,
    /// Its client.
    pub client: Arc<Client>,
    caller: &'a Caller,
}

impl<'a> Approval<'a> {
    /// Returns the requests that wait for the caller, the oldest first.
    pub fn all(app: &AppState, caller: &'a Caller) -> Vec<Self> {
        let session = &caller.session.data;
        let mut all = BackchannelRequest::pending(app, &session.subject);
        all.retain(|request| {
            let is_own =
                session.subject.kind == Kind::User && request.contents.user_generation == Some(session.generation);
            is_own && !request.has_reached(app, Milestone::Approved)
        });
        all.sort_by_key(|request| request.record.opened);
        all.into_iter().filter_map(|request| Some(Self { client: request.client(app)?, request, caller })).collect()
    }

    /// Returns the requirements of the login that the caller needs before allowing the request; `None` if the session
    /// meets them.
    pub fn needs_login(&self, app: &AppState, http: &HttpRequest) -> Option<Requirements> {
        let contents = &self.request.contents;
        let in_browser = contents.journey.as_ref().filter(|(channel, _)| *channel != UserChannel::OnAccountPage);
        let requirements = Requirements {
            journey: in_browser.map(|(_, name)| name.clone()),
            max_age: in_browser.map(|_| 0).or(contents.max_age),
            max_grant_age: Provider::of(app, self.request.realm()).max_grant_age,
            adds_second_factor: contents.adds_second_factor,
            acr: contents.acr.clone(),
            ..Requirements::default()
        };
        let is_fresh = is_login_after(self.caller, self.request.record.opened);

        match self.needed_step_up(app, http) {
            Some(wanted) => Some(requirements.with_step_up(wanted)),
            None => (!requirements.are_met(app, self.caller, is_fresh)).then_some(requirements),
        }
    }

    /// Returns the login with which the rules of the requested APIs would grant more.
    fn needed_step_up(&self, app: &AppState, http: &HttpRequest) -> Option<LoginRequirement> {
        let Self { request, client, caller } = self;
        let login = Login::of(caller, origin::address(app, http));
        let subject = TokenSubject::User(caller.name(), login);
        let wanted =
            needed_login(app, request.realm(), (request.client_id(), client), subject, &request.contents.scope)?;

        // If a new login has no time either, another one would not help. The scopes that need one are left out.
        let stays_undated = !login.has_time() && caller.session.created > request.record.opened;
        let lacks_factor = wanted.mfa && !login.has_second_factor();
        (lacks_factor || !stays_undated).then_some(wanted)
    }

    /// Allows the request. Returns false if it no longer waits, or if the caller has to sign in first.
    ///
    /// # Errors
    /// Without a decision.
    #[boxed(?Send)]
    pub async fn allow(&self, app: &AppState, http: &HttpRequest) -> Result<bool> {
        let Self { request, client, caller } = self;
        if self.needs_login(app, http).is_some() {
            return Ok(false);
        }
        if matches!(request.contents.journey, Some((UserChannel::OnAccountPage, _))) {
            let proofs = Proofs::of_session(&caller.session);
            if let Some(rejection) = sealed::store(app, request, Slot::Approval, &proofs).await? {
                return Err(rejection.into());
            }
            return request.reach(app, Milestone::Approved).await.map(|()| true);
        }
        let address = client.openid.backchannel.as_ref();
        logout_token::remember(app, caller, request.client_id(), address, &request.contents.issuer).await?;
        let login = Login::of(caller, origin::address(app, http));
        Approver { name: caller.name(), login, session: Some(caller) }.allow(app, http, request).await
    }
}

/// User who allows a request.
pub(super) struct Approver<'a> {
    pub name: &'a str,
    /// Login of the session, or of the journey.
    pub login: Login<'a>,
    /// Session; `None` if the server has run the journey.
    pub session: Option<&'a Caller>,
}

impl Approver<'_> {
    /// Allows as much of the request as the policies do. Returns false if it no longer waits.
    pub async fn allow(&self, app: &AppState, http: &HttpRequest, request: &BackchannelRequest) -> Result<bool> {
        let (realm, id, contents) = (request.realm(), request.client_id(), &request.contents);
        let (Some(client), Some(owner_generation)) = (request.client(app), contents.user_generation) else {
            return Ok(false);
        };
        let provider = Provider::of(app, realm);
        let settings = provider.settings(&client);
        let login = self.login;
        let (asker, approval) = match self.session {
            Some(caller) => (PolicySubject::Owner(caller, origin::address(app, http)), basis::Approval::Consent),
            None => (PolicySubject::User(self.name, login), basis::Approval::Journey),
        };
        let Narrowed { scope, denial } = Box::pin(self.approved_scope(app, http, request, &client)).await?;
        let actions = contents.details.clone();
        let scope =
            scope_policy::decide_scope(app, http, realm, (id, &client), &settings, scope, asker).await?.with_owner();
        let mut details = match self.session {
            Some(caller) => Details::by(app, &provider, &client, caller, &scope),
            None => {
                let methods = login.methods().unwrap_or_default();
                let amr = reported_methods(app, realm, &provider, methods, login.journey().as_slice());
                Details { amr, ..Details::default() }
            }
        };
        details.basis =
            Basis::new(app, realm, (&client, &settings), approval, login, &scope).with_denial(denial.as_ref());
        details.authorized =
            scope_policy::decide_details(app, http, realm, id, &settings, actions, asker).await?.allowed;
        details.exchanged = Exchanged::addressed(contents.audience.clone()).map(Box::new);
        let client_generation = request.record.request.client_generation;
        let authorization = Authorization {
            details: details.to_text()?,
            acr: contents.acr.as_deref().map(Into::into),
            ..without_redirect(
                app,
                realm,
                contents.issuer.clone(),
                (id.into(), client_generation),
                (OwnerId::from(self.name), owner_generation),
                scope,
                (login.level(), login.time()),
            )
        };
        request.decide(app, Some(authorization)).await
    }

    /// Returns the requested scope without what the rules of its APIs deny.
    async fn approved_scope(
        &self,
        app: &AppState,
        http: &HttpRequest,
        pending: &BackchannelRequest,
        client: &Client,
    ) -> Result<Narrowed> {
        let request = &Request {
            app,
            http,
            realm: pending.realm().clone(),
            form: RealmForm::Long,
            params: &Params::default(),
            reference: None,
            reads: Reads::Confirmed(app.read_barrier().await?),
        };
        let login = self.login.with_address(self.login.address().or(pending.contents.client_address));
        let subject = TokenSubject::User(self.name, login);

        let access = AccessRequest { request, client: (pending.client_id(), client), subject };
        access.approved(pending.contents.scope.clone()).await
    }
}
