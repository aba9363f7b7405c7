//! Suspended journeys: their user gets a link by mail or from a script, and they go on when it was followed (ADR 30).
//!
//! | rule                                                                | implemented in     |
//! |---------------------------------------------------------------------|--------------------|
//! | the link has a random id; the state stays in the cluster, encrypted | [`suspend`], `key` |
//! | a journey goes on once, at any node                                 | [`resume`]         |
//! | a link is valid for a limited time                                  | `life`             |
//! | nobody learns who has an account: same answer, same time            | [`suspend`]        |
//! | the link may be opened in another browser                           | [`suspend`]        |
//!
//! Opening the link changes nothing, because scanners of mails do that, too. A POST with its id goes on.

use super::{
    auth_id::MAX_STATE_BYTES,
    context::JourneyContext,
    failure::Failure,
    node_error::NodeError,
    prompt::Prompt,
    state::{Journey, MAX_JOURNEY_MINUTES},
};
use crate::{
    mail::{
        self,
        limits::{self, Kind},
        settings::MailSettings,
        templates::{LINK, Template, plain},
    },
    profile::simulate_write,
};
use quorate_app::{
    app::{AppState, Payer, Purpose, consistent::Consistent, memory::anonymous::Pending},
    state::{consensus::Unavailable, views::Object},
};
use quorate_crypto::{
    jose::jwe::direct,
    keys::{self, KeyError},
    secrets::{HandleKind, Minted, Presented},
};
use quorate_raft::{
    Command, DurationMs, FormatLevel, Outcome, RealmPath, Rejection, TokenHash,
    journeys::{Resume, Suspend},
};
use zeroize::Zeroizing;

/// Parameter of the link with its id.
pub const SUSPENDED_ID: &str = "suspendedId";

/// Request of a node to suspend the journey.
pub struct Suspension {
    /// Step that is shown meanwhile.
    pub prompt: Prompt,
    /// Time for which the link is valid, minutes; `None` for the realm's setting.
    pub minutes: Option<u64>,
    /// Address at which the journey goes on.
    pub uri: ResumeUri,
    /// Mail with the link; `None` if a script delivers it.
    pub link: Option<Link>,
}

/// Address at which a journey goes on. It leads nowhere until the journey is suspended.
pub struct ResumeUri {
    /// The whole address.
    pub address: String,
    /// Its secret part.
    pub id: String,
    hash: TokenHash,
}

impl ResumeUri {
    /// Creates an address with a random id.
    pub fn new(context: &JourneyContext<'_>) -> Self {
        let minted = Minted::new(HandleKind::Journey, 0);
        let (hash, id) = (minted.hash(), minted.reveal());
        let page = format!("{}/UI/Login?", context.base_url().deployment());
        let query = page.len();
        let mut address = form_urlencoded::Serializer::for_suffix(page, query);
        address.append_pair("realm", context.realm.as_str()).append_pair(SUSPENDED_ID, &id);
        Self { address: address.finish(), id, hash }
    }
}

/// Mail with the link.
pub struct Link {
    /// Mail settings of the realm.
    pub settings: MailSettings,
    /// Name of the template.
    pub template: String,
    /// Address; `None` if nobody gets the mail.
    pub to: Option<String>,
    /// Name or address that the caller has typed for the user.
    pub claimed: String,
    /// Values for the template.
    pub object: Object,
}

/// Returns the key for the state of one journey.
pub fn key(app: &AppState, realm: &RealmPath, id: &str) -> Result<Zeroizing<[u8; 32]>, KeyError> {
    // An id contains no spaces or slashes, so labels are unique.
    keys::derive(&app.ring()?, &format!("suspended journey 1 {id} {realm}"))
}

/// Returns the time for which a link is valid.
fn life(context: &JourneyContext<'_>, minutes: Option<u64>) -> DurationMs {
    let minutes = minutes.unwrap_or(context.settings.trees.suspended_authentication_timeout);
    DurationMs::from_secs(minutes.clamp(1, MAX_JOURNEY_MINUTES) * 60)
}

/// Stores the journey and sends its link. If there is nobody to get it, or the person got too many already, everything
/// but that happens.
///
/// # Errors
/// If the journey cannot be suspended, whoever the user is.
pub async fn suspend(
    context: &JourneyContext<'_>,
    journey: &mut Journey,
    suspension: Suspension,
) -> Result<Prompt, NodeError> {
    let Suspension { prompt, minutes, uri: ResumeUri { address, id, hash }, link } = suspension;
    let JourneyContext { app, realm, .. } = *context;
    if journey.transaction.is_some() {
        return Err(NodeError::of(
            "a journey that confirms a transaction belongs to one session and cannot be suspended",
        ));
    }
    if app.format_level() < FormatLevel::L2 {
        return Err(NodeError::of("journeys can be suspended after `quorate cluster upgrade`"));
    }
    // The person who follows the link need not be in the browser with this session.
    journey.upgrades = None;
    journey.suspended_by = journey.at.last().filter(|_| link.is_none()).map(|frame| frame.node.clone());
    let state = serde_json::to_vec(journey).map_err(|error| NodeError::of(error.to_string()))?;
    if state.len() > MAX_STATE_BYTES {
        return Err(NodeError::of(format!("the state of the journey is larger than {MAX_STATE_BYTES} bytes")));
    }
    let state = direct::encrypt(&*key(app, realm, &id)?, &state)?;
    let life = life(context, minutes);
    let suspend = Suspend { hash, state: state.into_bytes().into(), life };
    let Some(Link { settings, template, to, claimed, mut object }) = link else {
        return store_for_script(context, suspend).await.map(|()| prompt);
    };
    object.insert(LINK.to_owned(), address.into());
    object.insert(SUSPENDED_ID.to_owned(), id.into());
    let text = match Template::find(app, realm, &template) {
        Some(template) => template.fill(context.request, &object),
        None => plain(&settings, &object),
    };
    let report = |cause: &_| tracing::warn!(%realm, template, %cause, "a link was not sent");
    let to = to.filter(|to| mail::compose(&settings, to, &text).inspect_err(report).is_ok());
    // No address has a space: whoever types one instead of a name does not exhaust its owner's mail quota.
    let person = to.clone().unwrap_or_else(|| format!("nobody called {claimed}"));
    let is_admitted = admit(context, &person, &suspend).await?;
    let Some(to) = to.filter(|_| is_admitted) else {
        // One entry in place of the journey, one in place of the mail.
        simulate_write(app).await?;
        simulate_write(app).await?;
        return Ok(prompt);
    };
    match app.propose(Command::Suspend(suspend), &Payer::anonymous(context.request.from), Purpose::SignIn).await? {
        Outcome::Issued { .. } => mail::outbox::enqueue_expiring(app, realm, to, text, life).await?,
        // An error would tell that there is an account.
        Outcome::Rejected(Rejection::Full) => {
            tracing::error!(%realm, "a link was not sent: too many journeys are suspended")
        }
        Outcome::Rejected(_) | Outcome::Done | Outcome::Written(_) => return Err(Unavailable::Unknown.into()),
    }
    Ok(prompt)
}

/// Whether the rate limits for links, and the memory budget of the caller's address, allow another suspended journey.
async fn admit(context: &JourneyContext<'_>, person: &str, suspend: &Suspend) -> Result<bool, NodeError> {
    let (app, bytes) = (context.app, suspend.state.len() as u64);
    Ok(limits::admit(app, context.realm, Kind::Link, person, context.request.from).await?
        && app.reserve_anonymous(Pending::SuspendedJourney, context.request.from, bytes, suspend.life).is_ok())
}

/// Stores a journey whose link a script has delivered. Its recipient is unknown, so only the caller's address is limited.
async fn store_for_script(context: &JourneyContext<'_>, suspend: Suspend) -> Result<(), NodeError> {
    let person = format!("recipient of {:?}", suspend.hash.0);
    if !admit(context, &person, &suspend).await? {
        return Err(NodeError::of("too many journeys were suspended for this network address"));
    }
    match context
        .app
        .propose(Command::Suspend(suspend), &Payer::anonymous(context.request.from), Purpose::SignIn)
        .await?
    {
        Outcome::Issued { .. } => Ok(()),
        Outcome::Rejected(Rejection::Full) => Err(Unavailable::Overloaded.into()),
        Outcome::Rejected(_) | Outcome::Done | Outcome::Written(_) => Err(Unavailable::Unknown.into()),
    }
}

/// Returns the journey of a link. From here on, the link is consumed.
///
/// # Errors
/// The timeout error if the link was used before, has expired or never existed; 503 if no decision was made.
pub async fn resume(context: &JourneyContext<'_>, id: &str) -> Result<Journey, Failure> {
    let JourneyContext { app, realm, .. } = *context;
    let over = || Failure::timed_out(false);
    let (hash, mut journey) = open(*app, realm, id).ok_or_else(over)?;
    match app.propose(Command::Resume(Resume(hash)), &Payer::anonymous(context.request.from), Purpose::SignIn).await? {
        Outcome::Done => {}
        Outcome::Rejected(Rejection::UnknownToken | Rejection::Replayed) => return Err(over()),
        Outcome::Rejected(_) | Outcome::Issued { .. } | Outcome::Written(_) => return Err(Unavailable::Unknown.into()),
    }
    // The time in which the user has read the mail does not count.
    journey.started = context.now.secs();
    let minutes = context.settings.trees.authentication_sessions_max_duration;
    let end = journey.started.saturating_add(minutes.saturating_mul(60));
    journey.set_expiry(end);
    Ok(journey)
}

/// Returns the key and the journey of a link, unless it was used, has expired, or its account has changed.
fn open(state: Consistent<'_>, realm: &RealmPath, id: &str) -> Option<(TokenHash, Journey)> {
    let hash = Presented::parse(HandleKind::Journey, id)?.hash;
    let stored = state.views().suspended_journey(&hash)?;
    let text = direct::decrypt(&*key(&state, realm, id).ok()?, std::str::from_utf8(&stored.state).ok()?)?;
    let mut journey: Journey = serde_json::from_slice(&text).ok()?;
    (!journey.is_outdated(state.views(), realm)).then_some((hash, journey))
}

/// Whether the link with this id is still valid.
pub fn is_pending(state: Consistent<'_>, realm: &RealmPath, id: &str) -> bool {
    open(state, realm, id).is_some()
}
