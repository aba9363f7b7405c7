//! Ends journeys, with success or failure.
//!
//! | rule                                                           | implemented in        |
//! |----------------------------------------------------------------|-----------------------|
//! | find the authenticated or named user; check profile and status | [`succeed`]           |
//! | `successUrl`: tree, `goto`, profile, chain, realm, default     | [`success_url`]       |
//! | `noSession`: no session is created                             | [`succeed`]           |
//! | properties of the session                                      | `properties`          |
//! | `failureUrl`: tree, `gotoOnFail`, profile, chain, realm, none  | `failure_url`         |
//! | the same text for all failures, unless a node sets another one | [`fail`]              |
//! | failures are counted; a success resets its own counts          | [`fail`], [`succeed`] |
//! | logins are counted if a node asks for it                       | `count_login`         |

use super::{
    account_binding::AccountBinding,
    chain,
    context::JourneyContext,
    failure::{Cause, Code, Failure},
    nodes::providers::{groups, second_factor},
    objects::write::NO_PASSWORD,
    persistent, proofs,
    required::rules,
    state::{CustomCookie, Journey},
};
use crate::{
    events::{AuthenticationEvent, record},
    lockout::{self, Counted, Counter},
    profile::{Amended, LOGIN_COUNT, RETRIES, amend},
    providers::managed,
};
use actix_web::HttpMessage;
use futures_util::future::join;
use quorate_app::{
    app::{Purpose, closed},
    identity::{
        caller::{self, Accept, Caller},
        proof::{Factor, Proofs},
        sessions::{self, New, NotStarted, Started, settings},
    },
    state::{
        consensus::Unavailable,
        email,
        principal::{is_administrator, universal_id},
        user_profile,
        views::Entry,
    },
};
use quorate_raft::{DocumentKey, DurationMs, Kind};
use serde_json::{Map, Value};
use std::{collections::BTreeMap, sync::Arc};

/// Cause of a failure, for operators.
const NOT_UPSTREAM: &str = "another system manages the account, and has not signed it in: use a journey with its \
    provider or directory, or give the user a password";

/// In the extensions of a request whose response replaces the browser's session cookie. If that cookie has a session of
/// the same user, the new session continues it.
pub struct BrowserLogin;

/// Result of a successful journey.
pub struct Success {
    /// Who has authenticated.
    pub identity: Identified,
    /// The session, if one was created.
    pub session: Option<Started>,
    /// URL to which the caller is redirected.
    pub success_url: String,
    /// Additional members of the response, set by nodes.
    pub details: Map<String, Value>,
    /// Cookies that nodes set.
    pub cookies: Vec<CustomCookie>,
}

fn configured(url: Option<&str>) -> Option<String> {
    url.filter(|url| !url.is_empty()).map(str::to_owned)
}

/// Returns the first URL that is configured. As in AM 7.5, a URL set by the tree replaces `goto`.
pub fn success_url(context: &JourneyContext<'_>, journey: &Journey, profile: Option<&Entry>) -> String {
    let first = |urls: &[String]| configured(urls.first().map(String::as_str));
    let of_chain = || {
        let chain = journey.service.is_chain().then(|| chain::of(context, &journey.service).ok()).flatten()?;
        first(&chain.login_success_url)
    };
    configured(journey.state.text("successUrl"))
        .or_else(|| journey.goto.clone())
        .or_else(|| configured(profile.and_then(|entry| user_profile::SUCCESS_URL.first(entry.json()))))
        .or_else(of_chain)
        .or_else(|| first(context.settings.postauthprocess.login_success_url.as_deref()?))
        .unwrap_or_else(|| default_url(context))
}

/// Returns the default URL of the server.
pub fn default_url(context: &JourneyContext<'_>) -> String {
    format!("{}/console", context.app.site().context_path)
}

/// Returns the first URL that is configured. The URL in a profile is used only after the user has authenticated, not if
/// only the user name is known.
fn failure_url(context: &JourneyContext<'_>, journey: &Journey) -> Option<String> {
    let first = |urls: &[String]| configured(urls.first().map(String::as_str));
    let of_chain = || {
        let chain = journey.service.is_chain().then(|| chain::of(context, &journey.service).ok()).flatten()?;
        first(&chain.login_failure_url)
    };
    let of_profile = || {
        let (kind, id) = journey.subject.as_ref()?;
        let entry = context.app.document(context.realm, *kind, id)?;
        configured(user_profile::FAILURE_URL.first(entry.json()))
    };
    configured(journey.state.text("failureUrl"))
        .or_else(|| journey.goto_on_fail.clone())
        .or_else(of_profile)
        .or_else(of_chain)
        .or_else(|| first(&context.settings.postauthprocess.login_failure_url))
}

/// Returns the session to upgrade, if it is still valid.
fn upgraded(context: &JourneyContext<'_>, journey: &Journey) -> Result<Option<Caller>, NotStarted> {
    match &journey.upgrades {
        None => Ok(None),
        Some(token) => context.app.lookup_incomplete_session(token).map(Some).ok_or(NotStarted::Ended),
    }
}

/// Returns the session properties that nodes and the server set; the server's replace the nodes'. An upgraded session
/// passes on its own properties separately.
fn properties(context: &JourneyContext<'_>, journey: &Journey, url: &str) -> BTreeMap<String, String> {
    let mut all = journey.properties.clone();
    let locale = settings::locale(context.app);
    let ours = [
        ("IndexType", journey.service.index_type()),
        ("successURL", url),
        ("UserProfile", "Required"),
        ("Locale", &locale),
        ("CharSet", "UTF-8"),
        ("clientType", "genericHTML"),
    ];
    all.extend(ours.map(|(name, value)| (name.to_owned(), value.to_owned())));
    all.insert("loginURL".to_owned(), format!("{}/UI/Login", context.base_url().deployment()));
    all
}

fn is_blocked(context: &JourneyContext<'_>, key: &DocumentKey, entry: &Entry) -> bool {
    !caller::account_state(context.app.views(), key, entry).active || lockout::is_locked(entry, context.now)
}

/// Whether the journey is about an account that is inactive or locked.
pub(super) fn names_blocked_account(context: &JourneyContext<'_>, journey: &Journey) -> bool {
    let views = context.app.views();
    let Some(key) = journey.identity(views, context.realm) else { return false };

    views.entry(&key).is_some_and(|entry| is_blocked(context, &key, &entry))
}

/// Returns the identity after a successful journey, if it exists and is active.
///
/// # Errors
/// If there is no identity, no profile, the account is inactive or locked, or its manager has not signed it in.
pub fn identified(context: &JourneyContext<'_>, journey: &Journey) -> Result<(DocumentKey, Arc<Entry>), Failure> {
    let found = match journey.identity(context.app.views(), context.realm) {
        Some(_) if journey.relies_on_unverified_claim() => Err(
            "another provider has told a name or a mail address, which does not prove who somebody is here: ask for a \
             password, a code or a link in a mail as well",
        ),
        Some(key) if is_administrator(&key) && !rules::may_be_administrator(context, journey) => {
            Err(rules::NOT_ADMINISTRATOR)
        }
        found => found.ok_or("nobody was identified"),
    };
    let key = found.map_err(|cause| {
        let (service, node) = (journey.service.name(), "");
        record(context.app, context.realm, AuthenticationEvent::Fault { service, node, cause });
        reject(context, journey, base(journey))
    })?;
    closed::check_subject(context.app.views(), &key)?;

    let Some(entry) = context.app.views().entry(&key) else {
        return Err(reject(context, journey, Failure::coded(Code::ProfileRequired)));
    };
    if is_blocked(context, &key, &entry) {
        let mut failure = Failure::coded(if journey.service.is_chain() { Code::NotActive } else { Code::Locked });
        if let Some(message) = journey.state.text("lockoutMessage") {
            failure.message = message.to_owned();
        }
        return Err(reject(context, journey, failure));
    }
    let now = AccountBinding::new(context.app.views(), &key, Some(&entry));
    if !journey.account.as_ref().is_some_and(|bound| bound.matches(&now)) {
        return Err(outdated(context, journey));
    }
    if !proofs::satisfy_manager(context, journey, &key, entry.json()) {
        let (service, cause) = (journey.service.name(), NOT_UPSTREAM);
        record(context.app, context.realm, AuthenticationEvent::Fault { service, node: "", cause });
        return Err(reject(context, journey, Failure::new(401, NO_PASSWORD)));
    }
    Ok((key, entry))
}

/// Completes a successful journey: checks the identity and starts the session.
///
/// # Errors
/// As [`identified`], or if the session cannot be started.
pub async fn succeed(context: &JourneyContext<'_>, journey: Journey) -> Result<Success, Failure> {
    let (key, entry) = identified(context, &journey)?;
    let grouped = Box::pin(groups::apply(context.app, &journey.elsewhere, &key, entry.json())).await;
    grouped.map_err(|_| Unavailable::Unknown)?;
    for login in &journey.elsewhere.logins {
        let attributes = journey.elsewhere.attributes.get(&login.account);
        let followed = Box::pin(managed::follow(context.app, &key, &login.account, attributes)).await;
        followed.map_err(|_| Unavailable::Unknown)?;
    }
    // The journey may have linked an account after the login at its provider.
    for login in journey.elsewhere.logins.iter().filter(|it| it.login.has_trusted_mfa) {
        second_factor::remember(context.app, &key, &login.account).await.map_err(|_| Unavailable::Unknown)?;
    }

    let url = success_url(context, &journey, Some(&entry));
    // Before the upgraded session ends: cookies stand for its proofs, too.
    let mut cookies = persistent::cookies(context, &journey, &key, &entry);
    let session = async {
        match journey.no_session {
            true => Ok(None),
            false => start(context, &journey, &key, entry.clone(), &url).await.map(Some),
        }
    };
    // Both travel to the log together.
    let (started, ()) = join(session, count_login(context, &journey, &key)).await;
    let started = started?;
    reset_failure_counts(context, &journey, &key, &entry).await;
    confirm_addresses(context, &journey, &key, &entry).await;
    let principal = universal_id(context.realm, &key);
    let (service, session) = (journey.service.name(), started.is_some());
    record(context.app, context.realm, AuthenticationEvent::Succeeded { service, principal: &principal, session });
    let proofs = proofs::without_session(context, &journey);
    cookies.extend(journey.cookies);
    if journey.no_session {
        cookies.clear();
    }
    let identity = Identified { key, entry, level: journey.level, proofs };
    Ok(Success { identity, session: started, success_url: url, details: journey.success_details, cookies })
}

async fn start(
    context: &JourneyContext<'_>,
    journey: &Journey,
    key: &DocumentKey,
    entry: Arc<Entry>,
    url: &str,
) -> Result<Started, Failure> {
    let told = |refused: NotStarted| reject(context, journey, refused.into());
    let former = upgraded(context, journey).map_err(told)?;
    let http = &context.request.http;
    let is_in_browser = former.is_none() && http.extensions().contains::<BrowserLogin>();
    let renewed = is_in_browser.then(|| context.app.authenticate(http, Accept::PassiveSession)).flatten();
    let renewed = renewed.filter(|caller| caller.session.data.subject == *key);
    let minutes = |minutes: u64| DurationMs::from_secs(minutes.saturating_mul(60));
    let new = New {
        realm: context.realm.clone(),
        subject: key.clone(),
        entry,
        service: journey.service.name().to_owned(),
        auth_level: journey.level,
        proofs: proofs::verified(context, journey).for_new_session(context.now),
        properties: properties(context, journey, url),
        from: context.request.from,
        max_life: journey.max_session.map(minutes),
        max_idle: journey.max_idle.map(minutes),
        is_reauthentication: renewed.is_some(),
        upgraded: former.or(renewed),
    };
    sessions::start(context.app, new).await.map_err(told)
}

/// Marks the user's addresses as verified at which this journey's links or codes have arrived.
async fn confirm_addresses(context: &JourneyContext<'_>, journey: &Journey, key: &DocumentKey, entry: &Entry) {
    for address in journey.confirmed_addresses.iter().filter(|address| email::is_unverified(entry.json(), address)) {
        if let Err(error) = Box::pin(crate::email::confirm(context.app, key, address)).await {
            tracing::warn!(realm = %context.realm, %error, "failed to mark an email address as verified");
        }
    }
}

/// Counts the login in the user's profile if a node has asked for it. A login is not refused because it was not counted.
async fn count_login(context: &JourneyContext<'_>, journey: &Journey, key: &DocumentKey) {
    if journey.logins == 0 || key.kind != Kind::User {
        return;
    }
    let counted = amend(context.app, key, Purpose::SignIn, |body| {
        let so_far = body.get(LOGIN_COUNT).and_then(Value::as_u64).unwrap_or_default();
        body.insert(LOGIN_COUNT.into(), so_far.saturating_add(journey.logins).into());
        Amended::Changed { value: (), ends: false }
    });
    if let Err(error) = counted.await {
        tracing::warn!(realm = %context.realm, %error, "failed to record a login");
    }
}

/// Returns the lockout counts that the success of this journey resets. A correct code has reset its count already.
fn passed_counters(context: &JourneyContext<'_>, journey: &Journey) -> Vec<Counter> {
    let proofs = proofs::verified(context, journey);
    let factors = [
        (Factor::Password, Counter::Password),
        (Factor::Passkey { is_user_verified: false }, Counter::Passkey),
        (Factor::Passkey { is_user_verified: true }, Counter::Passkey),
        (Factor::BoundApp, Counter::BoundApp),
    ];

    let passed = factors.into_iter().filter(|(factor, _)| proofs.has(*factor)).map(|(_, counter)| counter);
    passed.chain([Counter::Journey(journey.service.name().to_owned())]).collect()
}

/// Resets the failure counts after a success. The session exists already, so if this cannot be stored, the counts just
/// remain for a while.
pub async fn reset_failure_counts(context: &JourneyContext<'_>, journey: &Journey, key: &DocumentKey, entry: &Entry) {
    let forgotten = async {
        lockout::succeeded(context.app, key, &passed_counters(context, journey)).await?;
        if !journey.counted.is_empty() && entry.json().get(RETRIES).is_some() {
            let cleared = amend(context.app, key, Purpose::SignIn, |body| {
                let Some(counts) = body.get_mut(RETRIES).and_then(Value::as_object_mut) else {
                    return Amended::Kept(());
                };
                counts.retain(|node, _| !journey.counted.contains(node));
                if counts.is_empty() {
                    body.remove(RETRIES);
                }
                Amended::Changed { value: (), ends: false }
            });
            cleared.await?;
        }
        Ok::<_, quorate_app::app::WriteError>(())
    };
    if let Err(error) = forgotten.await {
        tracing::warn!(realm = %context.realm, %error, "failed to reset the failed login counters");
    }
}

/// Returns the error that every failed journey gets.
fn base(journey: &Journey) -> Failure {
    match journey.state.text("errorMessage").filter(|message| !message.is_empty()) {
        Some(message) => Failure::of_node(message),
        None if journey.service.is_chain() => Failure::plain(Code::Failed),
        None => Failure::login(),
    }
}

/// Adds the URL and the members that belong to every failure of this journey, and records the event.
pub fn reject(context: &JourneyContext<'_>, journey: &Journey, mut failure: Failure) -> Failure {
    if failure.instead.is_some() {
        return failure;
    }
    for (name, value) in &journey.failure_details {
        failure.detail.entry(name.clone()).or_insert_with(|| value.clone());
    }
    let (service, principal) = (journey.service.name(), journey.username());
    let event = AuthenticationEvent::Failed { service, principal, cause: failure.cause, message: &failure.message };
    record(context.app, context.realm, event);
    let url = failure_url(context, journey);
    failure.with_redirect(url)
}

/// Returns the error for a journey whose account has changed. To the caller, the journey has expired.
pub fn outdated(context: &JourneyContext<'_>, journey: &Journey) -> Failure {
    let (service, cause) = (journey.service.name(), "the account has changed since the journey began");
    record(context.app, context.realm, AuthenticationEvent::Fault { service, node: "", cause });
    reject(context, journey, Failure::timed_out(false))
}

/// Returns the error after a node has failed. It looks like any other failure, but is not counted as a failed login.
pub fn node_failure(context: &JourneyContext<'_>, journey: &Journey) -> Failure {
    reject(context, journey, base(journey))
}

/// Completes a failed journey: counts the failure and returns the error.
pub async fn fail(context: &JourneyContext<'_>, journey: &Journey) -> Failure {
    let mut failure = base(journey);
    let rules = &context.settings.accountlockout;
    if let Some(key) = journey.identity(context.app.views(), context.realm) {
        let counter = journey.failed_factor.clone().unwrap_or_else(|| Counter::Journey(journey.service.name().into()));
        let counted = match journey.counted_failure {
            Some(counted) => Ok(counted),
            None => lockout::failed(context.app, rules, &key, &counter, context.now).await,
        };
        match counted {
            Ok(Counted::Quietly) => {}
            Ok(Counted::Warn(left)) => {
                let warning = format!("Warning: You will be locked out after {left} more failure(s).");
                failure.cause = Cause::LockoutWarning { left };
                failure.message = match journey.service.is_chain() {
                    true => format!("{} {warning}", failure.message),
                    false => warning,
                };
            }
            // Without earlier warnings, the lockout is not reported: this would reveal that the account exists.
            Ok(Counted::Locked) if rules.lockout_warn_user_count > 0 => failure = Failure::coded(Code::Locked),
            Ok(Counted::Locked) => {}
            // If a failure cannot be counted, its result must not be reported: it would be a free guess.
            Err(quorate_app::app::WriteError::Unavailable(unavailable)) => return unavailable.into(),
            Err(error) => {
                tracing::warn!(
                    realm = %context.realm, %error,
                    "failed to record a failed login attempt"
                );
                return quorate_app::state::consensus::Unavailable::Overloaded.into();
            }
        }
    }
    reject(context, journey, failure)
}

/// User who has authenticated.
pub struct Identified {
    /// The user's document.
    pub key: DocumentKey,
    /// Content of that document at the time of the authentication.
    pub entry: Arc<Entry>,
    /// Authentication level that was reached.
    pub level: i32,
    /// What was verified, without the proofs of an upgraded session.
    pub proofs: Proofs,
}
