//! `quorate backups list | fetch | drill`.

use super::{Exit, Serve, config::report};
use crate::server::{
    backups::{
        drill,
        place::{BackupTarget, Found},
    },
    config::Config,
    operate::failed,
    restore,
};
use clap::Subcommand;
use quorate_app::{clock, state::records::backups::name::Name};
use quorate_base::secret::MasterKey;
use quorate_crypto::keys::KeyRing;
use std::{
    collections::BTreeSet,
    error::Error,
    path::{Path, PathBuf},
    time::Instant,
};
use tempfile::NamedTempFile;
use tokio::runtime::{Builder, Handle};

/// `quorate backups`
#[derive(Clone, Debug, Subcommand)]
pub enum Backups {
    /// List the backups in `backups.place`, oldest first
    List {
        /// Read each one, and compare it with its checksum; status 1 if one is damaged
        #[arg(long)]
        check: bool,
        /// Sources of the settings.
        #[command(flatten)]
        node: Serve,
    },
    /// Copy a backup from `backups.place` to a file, for `quorate cluster restore`
    Fetch {
        /// File to write; must not exist
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Backup to use [default: the newest]
        #[arg(long, value_name = "NAME")]
        name: Option<Name>,
        /// Sources of the settings.
        #[command(flatten)]
        node: Serve,
    },
    /// Test a restore: status 0 if a backup and the master key produce a working node
    ///
    /// Fetches a backup, checks it, restores it to a temporary directory, starts a node on it that
    /// serves no requests, and compares that with the backup. The cluster and its data directories are not
    /// touched. Needs as much memory as a node, and a bit more.
    Drill {
        /// Backup to use [default: the newest]
        #[arg(long, value_name = "NAME")]
        name: Option<Name>,
        /// Use this file instead, such as one written by `quorate cluster backup`
        #[arg(long, value_name = "FILE", conflicts_with = "name")]
        file: Option<PathBuf>,
        /// Directory for temporary files, with space for three times the backup [default: the system's]
        #[arg(long, value_name = "DIR")]
        work_dir: Option<PathBuf>,
        /// Sources of the settings.
        #[command(flatten)]
        node: Serve,
    },
}

type Outcome<T = ()> = Result<T, Box<dyn Error>>;

/// Runs a subcommand and prints the result to standard output or error.
pub fn run(command: &Backups) -> Exit {
    let (Backups::List { node, .. } | Backups::Fetch { node, .. } | Backups::Drill { node, .. }) = command;
    let config = match Config::load(&node.sources()) {
        Ok(config) => config,
        Err(mistakes) => return report(&mistakes),
    };
    let raft = match Builder::new_multi_thread().worker_threads(1).enable_all().build() {
        Ok(raft) => raft,
        Err(error) => return failed(&error),
    };
    let done = actix_web::rt::System::new().block_on(async {
        match command {
            Backups::List { check, .. } => list(&place(&config)?, *check).await,
            Backups::Fetch { file, name, .. } => fetch(&place(&config)?, *name, file).await,
            Backups::Drill { name, file, work_dir, .. } => {
                let work_dir = work_dir.clone().unwrap_or_else(std::env::temp_dir);
                practise(&config, *name, file.as_deref(), &work_dir, raft.handle()).await
            }
        }
    });
    done.map_or_else(|error| failed(&*error), |()| Exit::Done)
}

fn place(config: &Config) -> Outcome<BackupTarget> {
    let unset = "`backups.place` is not set: pass a node's settings with --config or as variables";
    Ok(BackupTarget::open(config.backups.as_ref().ok_or(unset)?, &config.outbound)?)
}

fn age(name: Name) -> String {
    match clock::now().unix_secs().saturating_sub(name.taken) / 60 {
        minutes @ 0..120 => format!("{minutes} min old"),
        minutes @ 120..2880 => format!("{} h old", minutes / 60),
        minutes => format!("{} days old", minutes / 1440),
    }
}

async fn list(place: &BackupTarget, check: bool) -> Outcome {
    let (all, mut damaged) = (place.list().await?, 0);
    if all.is_empty() {
        println!("no backups in {place}");
    }
    for Found { name, bytes, is_checked } in all {
        let state = match (is_checked, check) {
            (false, _) => "unfinished".to_owned(),
            (true, false) => "checked when written".to_owned(),
            (true, true) => match place.check(name, None).await {
                Ok(bytes) => format!("whole, {bytes} bytes"),
                Err(error) => {
                    damaged += 1;
                    format!("DAMAGED: {error}")
                }
            },
        };
        println!("{name}  {:>13}  {bytes:>12} bytes  {state}", age(name));
    }
    if damaged == 0 { Ok(()) } else { Err(format!("damaged backups: {damaged}").into()) }
}

/// A node that has lost its volume may found an empty cluster, whose backup is then the newest.
fn warn_of_several_clusters(place: &BackupTarget, complete: &[Found]) {
    let mut clusters = BTreeSet::new();
    let newest: Vec<&Found> = complete.iter().rev().filter(|found| clusters.insert(found.name.series)).collect();
    if newest.len() < 2 {
        return;
    }

    eprintln!(
        "warning: {place} has backups of {} clusters. These are the newest of each, and the first is used. Select \
         another with --name:",
        newest.len()
    );
    for Found { name, bytes, .. } in newest {
        eprintln!("  {name}  {:>13}  {bytes:>12} bytes", age(*name));
    }
}

async fn fetch(place: &BackupTarget, name: Option<Name>, file: &Path) -> Outcome {
    let about = |error: &dyn Error| format!("{}: {error}", file.display());
    if file.symlink_metadata().is_ok() {
        return Err(format!("{} exists already", file.display()).into());
    }
    let mut complete = place.list().await?;
    complete.retain(|found| found.is_checked);
    if name.is_none() {
        warn_of_several_clusters(place, &complete);
    }

    let mut checked = complete.iter().map(|found| found.name);
    let name = match name {
        Some(name) => {
            checked.find(|found| *found == name).ok_or_else(|| format!("{place} has no complete backup {name}"))?
        }
        None => checked.next_back().ok_or_else(|| format!("{place} has no backup"))?,
    };
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let copy = NamedTempFile::new_in(folder).map_err(|error| about(&error))?; // mode 0600
    let bytes = place.check(name, Some(copy.as_file())).await?;
    copy.as_file().sync_all().map_err(|error| about(&error))?;
    copy.persist_noclobber(file).map_err(|error| about(&error.error))?;
    println!("fetched {name}: {}, {bytes} bytes, checksum verified", age(name));
    Ok(())
}

async fn practise(config: &Config, name: Option<Name>, file: Option<&Path>, work_dir: &Path, raft: &Handle) -> Outcome {
    let start = Instant::now();
    if restore::missing_key_file(config).is_some() {
        return Err("there is no master key, and a restore needs it: set master_key or master_key_file".into());
    }
    let next = config.next_master_key.as_ref().map(MasterKey::expose);
    let keys = KeyRing::with_next(config.master_key.open()?.expose(), next)?;
    let work = tempfile::Builder::new().prefix("quorate-drill-").tempdir_in(work_dir)?;
    let fetched = work.path().join("backup");
    let steps = async {
        if file.is_none() {
            fetch(&place(config)?, name, &fetched).await?;
        }
        drill::run(file.unwrap_or(&fetched), &work.path().join("data"), &keys, raft, |step| println!("{step}")).await
    };
    tokio::select! {
        done = steps => done?,
        // The temporary files hold personal data, and are removed on the way out.
        Ok(()) = tokio::signal::ctrl_c() => return Err("interrupted".into()),
    }
    println!("the drill passed in {:.1} s", start.elapsed().as_secs_f64());
    Ok(())
}
