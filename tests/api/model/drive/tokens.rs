//! The token endpoint: grants without a browser, and the redemption of codes and refresh tokens.

use super::{Driver, Outcome, or_skip};
use crate::{
    model::{
        held::{Evidence, Grant, HeldId, Kind, Origin, Proofs},
        observe::claims_of,
        ops::{LoginAge, Password, Pick},
        spec,
        stage::ORIGIN,
        verdict::{
            Invariant::{Finality, Identity, Safety},
            SLACK,
            Verdict::{self, May, Must},
        },
        words::{Audience, Client, MINUTE, Name, Network, Scope, Want},
        world::Policy,
    },
    support::{
        Response,
        oauth2::{ALPHA, CALLBACK, SECRET},
    },
};
use serde_json::{Value, json};

const GRANT_WORKS: &str = "a client gets the token that it is entitled to";

/// What a token request should yield.
pub struct Expected {
    pub origin: Origin,
    pub evidence: Option<Evidence>,
    /// Its scopes are those that the new token may or must have.
    pub grant: Grant,
    /// Whether the request succeeds, apart from its scopes.
    pub verdict: Verdict,
}

/// Returns the parameter `scope` of a request for a user.
pub fn with_openid(want: Want) -> String {
    if want == Want::Administration { want.to_string() } else { format!("openid email {want}") }
}

impl Driver {
    /// Returns a grant with the scopes of `want` that the world grants now.
    pub(super) fn new_grant(&mut self, client: Client, want: Want, evidence: Option<&Evidence>) -> Grant {
        let audience = want.audience();
        let decide = |scope: &Scope| (*scope, spec::is_granted(&self.world, audience, *scope, client, evidence));

        Grant {
            scopes: want.scopes().iter().map(decide).collect(),
            id: self.unique(),
            client,
            audience,
            has_openid: evidence.is_some() && want != Want::Administration,
            lacked_api: self.is_deleted_api(audience),
            consented: None,
            parent: None,
            parent_scopes: Vec::new(),
            script_version: None,
        }
    }

    fn is_deleted_api(&self, audience: Audience) -> bool {
        matches!(audience, Audience::Api(api) if !self.world.apis.contains_key(&api))
    }

    /// Returns what a grant without an earlier authorization should yield.
    pub(super) fn expect(
        &mut self,
        origin: Origin,
        client: Client,
        want: Want,
        evidence: Option<Evidence>,
    ) -> Expected {
        let grant = self.new_grant(client, want, evidence.as_ref());
        let verdict = spec::may_get_tokens(&self.world, client, evidence.as_ref());

        // The manual promises tokens for the REST API only in some grants.
        let verdict = verdict.and(Verdict::certain_if(want != Want::Administration));
        Expected { origin, evidence, grant, verdict }
    }

    /// Checks a token response, and holds its tokens. Returns the access token.
    pub(super) fn receive(&mut self, expected: Expected, response: &Response) -> Outcome<Option<HeldId>> {
        let Expected { origin, evidence, mut grant, verdict } = expected;
        let has_room = evidence.map_or(Must, |it| spec::has_room(&self.world, it.person, Some(grant.client)));

        // Without its API, a request can still yield a token with the scopes of OpenID Connect.
        let lacks_api = grant.lacked_api || self.is_deleted_api(grant.audience);
        let has_any_scope =
            Verdict::any(grant.scopes.values().copied().chain((lacks_api && grant.has_openid).then_some(May)));
        let verdict = verdict.and(has_any_scope).and(has_room);

        let tokens = &response.json;
        if !self.judge_by(verdict, tokens["access_token"].is_string(), GRANT_WORKS, response)? {
            return Ok(None);
        }

        let listed = tokens["scope"].as_str().unwrap_or_default();
        let is_ordinary = listed.split_whitespace().all(|scope| is_scope_of(grant.audience, scope));
        let verdict = Safety.requires(is_ordinary, "the scope is unknown, or belongs to another API");
        self.check_allowed(verdict, |_| format!("The new token has the scope \"{listed}\"."))?;

        let issued = issued_scopes(tokens, &grant);
        for scope in Scope::ALL {
            let verdict = grant.scopes.get(scope).copied().unwrap_or(Safety.forbids("the scope was not requested"));
            let finding =
                |_: &Self| format!("The new token has the scope \"{}\".", tokens["scope"].as_str().unwrap_or_default());
            self.check(verdict, issued.contains(scope), "a token has each scope that is granted", finding)?;
        }
        if let Some((id_token, evidence)) = tokens["id_token"].as_str().zip(evidence) {
            let outcome = self.check_claims("The ID token", &claims_of(id_token), &evidence);
            self.unless_reported(outcome)?;
        }

        if let Some(text) = tokens["refresh_token"].as_str() {
            // apis.md: without an authorization by the user, policies see the address of each token request.
            let has_address = origin != Origin::Password;
            let evidence = evidence.map(|it| Evidence { network: it.network.filter(|_| has_address), ..it });

            let id = self.world.hold(Kind::RefreshToken, origin, text, evidence, Some(grant.clone()));
            self.add_result(id);
        }

        if lacks_api {
            grant.audience = Audience::Client;
        }
        grant.scopes = issued.into_iter().map(|scope| (scope, Must)).collect();
        grant.script_version = match grant.audience {
            Audience::Api(api) if self.world.policies.get(&api) == Some(&Policy::GrantsSendByScript) => {
                Some(self.world.library_version)
            }
            _ => None,
        };
        let id = self.world.hold(Kind::AccessToken, origin, &response.field("access_token"), evidence, Some(grant));
        self.add_result(id);
        Ok(Some(id))
    }

    pub(super) async fn token_request(&self, client: Client, network: Network, form: &[(&str, &str)]) -> Response {
        self.stage.as_client(client.text(), "access_token", form).peer_ip(&self.stage.host_in(network)).send().await
    }

    pub(super) async fn client_credentials(&mut self, client: Client, want: Want) -> Outcome {
        self.tell(format!("The client {client} requests {want} for itself."));

        let expected = self.expect(Origin::ClientCredentials, client, want, None);
        let form = [("grant_type", "client_credentials"), ("scope", &want.to_string())];
        let response = self.token_request(client, Network::Office, &form).await;
        self.receive(expected, &response).map(drop)
    }

    pub(super) async fn service_token(&mut self, client: Client) -> Outcome {
        let want = Want::ClientScopes;
        self.tell(format!("The client {client} requests {want} at service/access_token."));

        let expected = self.expect(Origin::ServiceToken, client, want, None);
        let form = [("grant_type", "client_credentials"), ("scope", &want.to_string())];
        let response = self.stage.service("access_token", &form).basic(client.text(), SECRET).send().await;
        self.receive(expected, &response).map(drop)
    }

    pub(super) async fn password_grant(
        &mut self,
        name: Name,
        password: Password,
        client: Client,
        want: Want,
        network: Network,
    ) -> Outcome {
        let person = or_skip!(self.world.named(name));
        self.tell(format!("The client {client} sends {password} of {name} from {network}, for {want}."));

        let (text, is_right) = self.password_of(Some(person), password);
        let mut proofs = Proofs::default();
        proofs.password = proofs.at(self.world.now);
        let evidence = Evidence { network: Some(network), ..Evidence::new(person, proofs) };

        let mut expected = self.expect(Origin::Password, client, want, Some(evidence));
        expected.verdict = Safety.requires(is_right, "the password is wrong").and(expected.verdict);

        let scope = with_openid(want);
        let form = [("grant_type", "password"), ("username", name.text()), ("password", &text), ("scope", &scope)];
        let response = self.token_request(client, network, &form).await;

        if is_right {
            self.world[person].failures.passwords = 0;
        } else if self.world.has_lockout && spec::is_unblocked(&self.world, person) == Must {
            // A request that fails because of its client or scope has not tried the password.
            self.world[person].failures.passwords += u32::from(response.json["error"] == "invalid_grant");
        }
        if self.receive(expected, &response)?.is_none() {
            self.world.count_failure(person);
        }
        Ok(())
    }

    pub(super) async fn assert(
        &mut self,
        name: Name,
        age: LoginAge,
        client: Client,
        want: Want,
        network: Network,
    ) -> Outcome {
        let person = or_skip!(self.world.named(name).or(self.world.renamed_from(name)));
        self.tell(format!("The client {client} sends an assertion of {age} of {name} from {network}, for {want}."));

        let time = self.login_time(age);
        let mut proofs = Proofs::default();
        proofs.upstream = proofs.at(time.unwrap_or(0));
        let evidence = Evidence { person, proofs, is_asserted: true, network: Some(network) };

        let by_name = Identity.requires(self.world[person].name == name, "the user no longer has this name");
        let mut expected = self.expect(Origin::Assertion, client, want, Some(evidence));
        expected.verdict = expected.verdict.and(by_name);
        expected.grant.has_openid = false;

        let now = self.world.now;
        let issuer = self.stage.trusted_issuer().await;
        let mut claims = json!({"iss": issuer, "sub": name.text(), "aud": format!("{ORIGIN}{ALPHA}"),
            "jti": self.unique().to_string(), "iat": now, "exp": now + 2 * MINUTE});
        if let Some(time) = time {
            claims["auth_time"] = time.into();
        }

        let assertion = self.stage.issuer_key.sign(json!({"kid": self.stage.issuer_key.kid}), &claims);
        let grant_type = ("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer");
        let form = [grant_type, ("assertion", &assertion), ("scope", &want.to_string())];
        let response = self.token_request(client, network, &form).await;
        self.receive(expected, &response).map(drop)
    }

    /// Uses a credential that yields another one. If it is spent, this is a replay.
    pub(super) async fn redeem(&mut self, id: HeldId) -> Outcome {
        match self.world.held[id].kind {
            Kind::Journey => Box::pin(self.resume(id)).await,
            Kind::Cookie => Box::pin(self.sign_in_by_cookie(id)).await,
            _ => self.redeem_grant(id).await.map(drop),
        }
    }

    pub(super) async fn send_redemption(&self, id: HeldId) -> Response {
        let held = &self.world.held[id];
        self.send_grant(held.client().expect("a grant"), held.kind, &held.text).await
    }

    pub(super) async fn send_grant(&self, client: Client, kind: Kind, text: &str) -> Response {
        let (grant_type, parameter) = match kind {
            Kind::Code => ("authorization_code", "code"),
            Kind::RefreshToken => ("refresh_token", "refresh_token"),
            Kind::DeviceCode => ("urn:ietf:params:oauth:grant-type:device_code", "device_code"),
            Kind::BackchannelRequest => ("urn:openid:params:grant-type:ciba", "auth_req_id"),
            Kind::Session | Kind::Cookie | Kind::Journey | Kind::AccessToken => unreachable!("it is no grant"),
        };

        let mut form = vec![("grant_type", grant_type), (parameter, text)];
        form.extend((kind == Kind::Code).then_some(("redirect_uri", CALLBACK)));
        self.token_request(client, Network::Office, &form).await
    }

    /// RFC 6749: only its own client redeems a code or refresh token.
    pub(super) async fn redeem_as_other_client(&mut self, pick: Pick) -> Outcome {
        let id = or_skip!(self.pick(pick, |held| held.is_redeemable() && held.grant.is_some() && !held.is_spent));
        let held = self.world.held[id].clone();
        let client = if held.client() == Some(Client::Cli) { Client::Web } else { Client::Cli };
        self.tell(format!("The client {client} redeems {}, which is another client's.", self.label(id)));

        let response = self.send_grant(client, held.kind, &held.text).await;
        self.judge(Safety.forbids("the grant is another client's"), GRANT_WORKS, &response)?;

        // The server may take this for a theft, and end the grant.
        self.world.demote(May, |it| it.grant_id() == held.grant_id());
        Ok(())
    }

    /// Redeems a code, an approved request or a refresh token. Returns the access token.
    pub(super) async fn redeem_grant(&mut self, id: HeldId) -> Outcome<Option<HeldId>> {
        let response = self.send_redemption(id).await;
        self.judge_redemption(id, &response)
    }

    pub(super) fn judge_redemption(&mut self, id: HeldId, response: &Response) -> Outcome<Option<HeldId>> {
        let held = self.world.held[id].clone();
        let authorized = held.grant.clone().expect("a grant");
        let verb = if held.is_spent { "replays" } else { "redeems" };
        self.tell(format!("The client {} {verb} {}.", authorized.client, self.label(id)));

        let mut grant = authorized.clone();
        for (scope, verdict) in &mut grant.scopes {
            *verdict = spec::allowed(&self.world, &held, *scope);
        }
        let origin = if held.kind == Kind::RefreshToken { Origin::Refresh } else { held.origin };
        let expected =
            Expected { origin, evidence: held.evidence, grant, verdict: spec::is_in_force(&self.world, &held) };

        let first_new = self.world.held.len();
        let access_token = self.receive(expected, response)?;

        // reference/tokens.md: the grant itself does not change, and a scope returns when it is allowed again.
        if let Some(refresh_token) = self.world.held.get_mut(first_new).filter(|new| new.kind == Kind::RefreshToken) {
            refresh_token.grant = Some(authorized.clone());
        }

        if held.is_spent {
            self.punish_replay(id);
        } else if access_token.is_some() {
            self.world.spend(id);
        } else if held.kind != Kind::RefreshToken {
            self.world.demote(May, |it| it.original == held.original);
        }
        Ok(access_token)
    }

    /// tokens.md: reusing a code or a replaced refresh token revokes the grant, also during a withdrawal.
    fn punish_replay(&mut self, id: HeldId) {
        let held = &self.world.held[id];
        let is_remembered = match held.kind {
            Kind::Code => self.world.now + SLACK < held.issued + spec::CODE_LIFETIME,
            kind => kind == Kind::RefreshToken,
        };

        let grant = held.grant_id();
        let verdict = if is_remembered { Finality.forbids("a replay has revoked its grant") } else { May };
        self.world.demote(verdict, |it| it.grant_id() == grant);
    }
}

/// Whether the model knows `text` as a scope of a token for `audience`.
fn is_scope_of(audience: Audience, text: &str) -> bool {
    let name = match audience {
        Audience::Api(api) => text.strip_prefix(format!("api://{api}/").as_str()).unwrap_or(text),
        Audience::Client | Audience::RestApi => text,
    };
    ["openid", "email"].contains(&name) || Scope::ALL.iter().any(|scope| scope.text() == name)
}

/// Returns the scopes of a token response. Without `scope`, it has all that were requested (RFC 6749, 5.1).
fn issued_scopes(tokens: &Value, requested: &Grant) -> Vec<Scope> {
    match tokens["scope"].as_str() {
        Some(listed) => Scope::all_in(listed.split(' ')),
        None => requested.scopes.keys().copied().collect(),
    }
}
