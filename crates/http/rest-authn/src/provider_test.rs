//! `{realm}/realm-config/authentication/provider-test`: tries an identity provider with the code that logins use. No user,
//! link or session is created. AM has no such API.
//!
//! | action     | content               | response                                        |
//! |------------|-----------------------|-------------------------------------------------|
//! | `discover` | `wellKnownEndpoint`   | the issuer and the endpoints of that document   |
//! | `start`    | `provider`            | the `url` for the browser, and the `request`    |
//! | `finish`   | `request`, `response` | the claims, and the account and groups they give |
//!
//! The caller keeps the request between the last two. It gains nothing by changing it: it can edit the provider anyway.

use quorate_app::{
    identity::base_url::BaseUrl,
    state::{
        principal::name_of,
        privileges::{Endpoint, Right},
    },
};
use quorate_authn::{
    journey::nodes::providers::{POSTED, open_posted},
    providers::{
        self, Profile, Provider, ProviderResponse, RealmProvider, Request, accounts, managed,
        provisioning::Provisioning,
    },
    upstream_groups::report::{self, ProviderInput},
};
use quorate_crest::{Action, Call, Description, Error, Match, Object, Resource, Returned, Shape, Verb};
use quorate_rest::authorization::evaluate::count_dry_run;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// The resource.
pub struct ProviderTest;

fn member<T: DeserializeOwned>(content: &Object, name: &str) -> Result<T, Error> {
    let value = content.get(name).and_then(|value| T::deserialize(value).ok());

    value.ok_or_else(|| Error::bad_request(format!("Invalid {name}: it is missing, or has the wrong form.")))
}

fn find(call: &Call<'_>, name: &str) -> Result<RealmProvider, Error> {
    let found = providers::all(call.app, call.realm).into_iter().find(|provider| provider.name == name);

    found.ok_or_else(|| Error::new(404, "The realm has no enabled provider with this name. Check it, or enable it."))
}

fn failed(cause: impl std::fmt::Display) -> Error {
    Error::new(502, format!("The test login at the provider failed: {cause}. Check the settings there and here."))
}

async fn discover(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let url: String = member(content, "wellKnownEndpoint")?;
    let metadata = providers::discover(call.app, &url).await.map_err(|cause| {
        Error::new(502, format!("The provider's discovery document cannot be read: {cause}. Check the issuer URL."))
    })?;

    Ok(json!({
        "issuer": metadata.issuer,
        "authorizationEndpoint": metadata.authorization_endpoint,
        "tokenEndpoint": metadata.token_endpoint,
    }))
}

async fn start(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let RealmProvider { name, provider, .. } = find(call, &member::<String>(content, "provider")?)?;
    let base = BaseUrl::in_realm(call.app, call.realm, call.request);

    let login_page = format!("{}/UI/Login", base.deployment());
    let (request, url) = provider.test_request(call.app, &name, login_page).await.map_err(failed)?;
    Ok(json!({"url": url, "request": request}))
}

/// Returns the provider's response, from the parameters with which the browser has come back.
fn response(call: &Call<'_>, content: &Object) -> Result<ProviderResponse, Error> {
    match content.get("response").and_then(|response| response.get(POSTED)?.as_str()) {
        Some(posted) => open_posted(call.app, posted).ok_or_else(|| failed("its response has expired")),
        None => member(content, "response"),
    }
}

/// Returns the `user` whom a login would reach, or the `problem` that would reject it. With neither, the journey decides
/// whether it creates one.
async fn account(call: &Call<'_>, name: &str, provider: &Provider, profile: &Profile) -> Result<Value, Error> {
    let Some(account) = accounts::named(call.app, call.realm, name, &profile.subject) else {
        return Ok(json!({"problem": "another provider could have an account with the same name: rename one of them"}));
    };

    let user = match Provisioning::of_account(call.app, call.realm, &account) {
        Some(provisioning) => match provisioning.user(provider, profile).await {
            Ok(user) => Some(user),
            Err(cause) => return Ok(json!({"problem": cause.to_string()})),
        },
        None => accounts::owner(call.app, call.realm, &account).await?.map(|(user, _)| user),
    };
    if user.is_none() && managed::of_new_user(call.app, call.realm, &[account]).await.is_none() {
        return Ok(json!({"problem": "SCIM has provisioned or deleted this person: set the provider's scimClient"}));
    }

    Ok(json!({"user": user.map(|user| name_of(call.app.views(), &user))}))
}

async fn finish(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let request: Request = member(content, "request")?;
    let response = response(call, content)?;

    let RealmProvider { name, provider, secret } = find(call, &request.provider)?;
    let secret = secret.map_err(|_| failed("its client secret cannot be decrypted"))?;
    let secret = secret.as_ref().map(|secret| secret.as_str());

    let profile = provider.profile(call.app, call.realm, secret, &request, &response).await.map_err(failed)?;
    let mapping = report::of_provider(call.app, call.realm, &name, ProviderInput::Claims(&profile.claims)).await;

    Ok(json!({
        "provider": name,
        "subject": profile.subject,
        "account": account(call, &name, &provider, &profile).await?,
        "claims": profile.claims,
        "lacksUserInfo": profile.lacks_user_info,
        "mapping": mapping.map_err(failed)?,
    }))
}

impl Resource for ProviderTest {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new("discover", Right::Modify, "Fetches the discovery document at `wellKnownEndpoint`"),
                Action::new("start", Right::Modify, "Returns the URL of a test login at a `provider`"),
                Action::new("finish", Right::Modify, "Returns the claims and groups of a test login"),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Test of a provider", "Tries an identity provider, and signs nobody in")
            .can([])
    }

    /// Each action makes the server send requests, so reading the settings is not enough.
    fn permit(&self, call: &Call<'_>, _: Option<&str>, _: &Verb) -> Result<(), Error> {
        call.permits(Endpoint::Configuration, &Verb::Update(Object::new(), Match::Any))
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        count_dry_run(call)?;

        let result = match name {
            "discover" => Box::pin(discover(call, content)).await,
            "start" => Box::pin(start(call, content)).await,
            "finish" => Box::pin(finish(call, content)).await,
            _ => Err(Error::no_action(name)),
        };
        result.map(Into::into)
    }
}
