//! Rotation of the master key (ADR 60). It starts when every member has the same `next_master_key`. All progress is in
//! the replicated state, so another leader continues it. The leader also keeps the record of the key current.

use quorate_app::{
    app::{AppState, Payer, Purpose},
    maintenance::{key_record, reencryption},
    state::{master_key, records::cluster::LAST_ROTATION},
};
use quorate_crypto::keys::master::Rotation;
use quorate_enforcement::signals;
use quorate_raft::{FormatLevel, Precondition};
use std::{error::Error, time::Duration};
use tokio::time::sleep;

/// Question for the id of another node's next key.
pub const INQUIRY: &str = "next master key";

/// Interval at which the leader looks for work.
const INTERVAL: Duration = Duration::from_secs(1);

/// Runs on every node, and acts on the leader.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    loop {
        sleep(INTERVAL).await;
        if !leads() {
            continue;
        }
        if let Err(error) = update_record(&app).await {
            tracing::debug!(%error, "the record of the master key is postponed");
        }
        if let Err(error) = advance(&app).await {
            tracing::debug!(%error, "the rotation of the master key is postponed");
        }
    }
}

/// Records the key in use, after an upgrade to format level 6 and after the start of a rotation.
async fn update_record(app: &AppState) -> Result<(), Box<dyn Error>> {
    let is_current = master_key::record(app.views())?.is_some_and(|stored| *stored == app.keys().master().record());
    if is_current || app.format_level() < FormatLevel::L6 {
        return Ok(());
    }

    app.read_barrier().await?;
    let last = master_key::rotation(app.views())?;
    app.check_keys()?;

    // Early in a rotation, the former key alone still decrypts the signing keys.
    let record = app.keys().master().record();
    if last.as_ref().is_some_and(|(_, rotation)| !rotation.is_complete && rotation.key_id != record.key_id) {
        return Ok(());
    }

    app.write(key_record::writes(&record, last.as_ref()), &Payer::Server, Purpose::Upkeep).await?;
    Ok(())
}

async fn advance(app: &AppState) -> Result<(), Box<dyn Error>> {
    let (master, last) = (app.keys().master(), master_key::rotation(app.views())?);
    let when = last.as_ref().map_or(Precondition::Absent, |(revision, _)| Precondition::Revision(*revision));
    let store = async |rotation: Rotation| {
        app.write(vec![LAST_ROTATION.put(when, &rotation)], &Payer::Server, Purpose::Upkeep).await
    };

    if let Some((_, rotation)) = last.as_ref().filter(|(_, it)| !it.is_complete && it.key_id == master.current_id()) {
        app.read_barrier().await?;
        if reencryption::pass(app).await? + signals::reencrypt(app).await? == 0 {
            let mut complete = Rotation::clone(rotation);
            complete.is_complete = true;
            store(complete).await?;
            tracing::info!(key = rotation.key_id, "the master key is rotated: set master_key to the new key");
        }
        return Ok(());
    }

    let number = last.map_or(0, |(_, rotation)| rotation.number);
    let Some(rotation) = master.start_rotation(number, app.views().now().unix_secs())? else { return Ok(()) };
    // A node with a wrong master key would hand that down as the former one.
    app.check_keys()?;
    let others = app.ask_others(INQUIRY.into()).await;
    if app.format_level() >= FormatLevel::L5 && others.iter().all(|(_, next)| *next == rotation.key_id) {
        let key = rotation.key_id.clone();
        store(rotation).await?;
        tracing::info!(key, "every node has the next master key: secrets are being encrypted with it");
    }
    Ok(())
}
