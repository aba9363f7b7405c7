//! Removes the refresh tokens whose realm, client, user or consent has ended (G8). Nothing accepts them any more (G3), but they
//! may never expire, and they contain the user's name.
//!
//! | looks at                                       | when                                            |
//! |------------------------------------------------|-------------------------------------------------|
//! | the tokens of a user                           | the user has changed, or has withdrawn a client |
//! | all tokens, and their clients                  | a client that has tokens has a new generation   |
//! | all tokens, their clients and users, slowly    | after an election, and once a day               |

use quorate_app::{
    app::{AppState, Payer, Purpose},
    identity::realms,
    state::{
        consensus::Unavailable,
        consents,
        principal::user_key,
        views::{Views, offload_administrative},
    },
};
use quorate_raft::{
    ClientId, Command, DocumentKey, FormatLevel, LogPosition, RealmPath, TokenHash,
    grant_sets::{Authorization, refresh::DropRefreshTokens},
    limits::{MAX_STEP_RECORDS, SHARDS},
};
use quorate_tokens::settings::provider;
use std::{cell::Cell, collections::BTreeMap, sync::Arc, time::Duration};
use tokio::time::{Instant, sleep};

const INTERVAL: Duration = Duration::from_secs(2);

/// Time from an election to the first complete pass, and between two of them.
const FIRST_PASS: Duration = Duration::from_secs(60);
const NEXT_PASS: Duration = Duration::from_secs(24 * 3600);

/// A token with what it was issued for.
type Token = (TokenHash, Arc<Authorization>);

/// The oldest generation of each client that may still be valid; `None` for a deleted one.
type Generations = BTreeMap<(RealmPath, ClientId), Option<LogPosition>>;

/// What a pass over all tokens checks.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Depth {
    Clients,
    Users,
}

fn generation(views: &Views, realm: &RealmPath, client: &ClientId) -> Option<LogPosition> {
    let own = views.client(realm, client.as_str())?.document.generation;
    Some(own.max(realms::state(views, realm).generation).max(provider::state(views, realm).generation))
}

/// Whether a grant can never be valid again. A client or user that is merely inactive does not count.
fn has_ended(views: &Views, grant: &Authorization, depth: Depth) -> bool {
    let has_user_ended = || {
        views.entry(&user_key(views, &grant.realm, grant.owner.as_str())).is_none_or(|user| {
            user.document.generation > grant.owner_generation
                || consents::is_withdrawn(&user, grant.client.as_str(), &grant.grant)
        })
    };
    generation(views, &grant.realm, &grant.client).is_none_or(|current| current > grant.client_generation)
        || (depth == Depth::Users && has_user_ended())
}

/// Removes those of a shard's `tokens` that have ended. They were read before the documents, so a client or user that seems to
/// be missing is not a new one.
async fn drop_ended(app: &AppState, hint: u8, tokens: Vec<Token>, depth: Depth) -> Result<(), Unavailable> {
    if tokens.is_empty() {
        return Ok(());
    }
    app.read_barrier().await?;
    let views = app.views().clone();
    let ended =
        move || tokens.iter().filter(|(_, grant)| has_ended(&views, grant, depth)).map(|(handle, _)| *handle).collect();
    let ended: Vec<TokenHash> = offload_administrative(ended).await;
    for handles in ended.chunks(MAX_STEP_RECORDS) {
        app.propose(
            Command::DropRefreshTokens(DropRefreshTokens { hint, handles: handles.to_vec() }),
            &Payer::Server,
            Purpose::Upkeep,
        )
        .await?;
    }
    Ok(())
}

async fn sweep_users(app: &AppState, users: Vec<DocumentKey>) -> Result<(), Unavailable> {
    for user in users {
        let (views, id) = (app.views().clone(), user.id);
        let of_user = move || {
            let of_shard =
                |hint| views.refresh.shard(hint).of_owner(&id).map(|(handle, it)| (handle, it.authorization)).collect();
            (0..SHARDS).map(of_shard).collect::<Vec<Vec<Token>>>()
        };
        for (hint, tokens) in (0..).zip(offload_administrative(of_user).await) {
            drop_ended(app, hint, tokens, Depth::Users).await?;
        }
    }
    Ok(())
}

/// Passes over all tokens, and pauses for longer than it works.
async fn sweep_all(app: &AppState, depth: Depth, leads: &impl Fn() -> bool) -> Result<(), Unavailable> {
    for hint in 0..SHARDS {
        let mut next = Some(TokenHash([0; 32]));
        while let Some(from) = next {
            if !leads() {
                return Err(Unavailable::NoQuorum);
            }
            let (started, shard) = (Instant::now(), app.views().refresh.shard(hint));
            let read = move || {
                shard.since(&from).take(MAX_STEP_RECORDS + 1).map(|(handle, it)| (handle, it.authorization)).collect()
            };
            let mut tokens: Vec<Token> = offload_administrative(read).await;
            next = tokens.get(MAX_STEP_RECORDS).map(|(handle, _)| *handle);
            tokens.truncate(MAX_STEP_RECORDS);
            drop_ended(app, hint, tokens, depth).await?;
            sleep(started.elapsed() * if depth == Depth::Users { 9 } else { 2 }).await;
        }
    }
    Ok(())
}

fn generations(views: &Views) -> Generations {
    let mut all = Generations::new();
    for shard in views.refresh.shards() {
        all.extend(
            shard.clients().map(|(realm, client)| ((realm.clone(), client.clone()), generation(views, realm, client))),
        );
    }
    all
}

/// Follows the changes of users and clients.
async fn follow_changes(app: &AppState, leads: &impl Fn() -> bool, is_pass_due: &Cell<bool>) {
    // The first complete pass covers earlier changes. Later ones should not wait for it.
    drop(app.views().ended_grants.take());

    let mut swept = Generations::new();
    loop {
        sleep(INTERVAL).await;
        let users = app.views().ended_grants.take();
        if !leads() {
            continue;
        }
        let current = generations(app.views());
        let has_changed =
            |(client, now): (_, &Option<_>)| now.is_none() || swept.get(client).is_some_and(|before| before != now);
        if !current.iter().any(has_changed) || sweep_all(app, Depth::Clients, leads).await.is_ok() {
            swept = current;
        }
        let is_done = match users {
            Some(users) => sweep_users(app, users).await.is_ok(),
            None => false,
        };
        is_pass_due.set(is_pass_due.get() || !is_done);
    }
}

/// Runs on every node, and acts on the leader.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    let (leads, is_pass_due) = (|| leads() && app.format_level() >= FormatLevel::L5, Cell::new(true));
    let passes = async {
        let mut last = Instant::now();
        loop {
            sleep(FIRST_PASS).await;
            if !leads() {
                is_pass_due.set(true);
            } else if is_pass_due.replace(false) || last.elapsed() >= NEXT_PASS {
                last = Instant::now();
                if sweep_all(&app, Depth::Users, &leads).await.is_err() {
                    is_pass_due.set(true);
                }
            }
        }
    };
    futures_util::future::join(follow_changes(&app, &leads, &is_pass_due), passes).await;
}
