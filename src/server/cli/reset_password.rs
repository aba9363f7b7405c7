//! `quorate reset-password`: sets a new password for the administrator, for users with access to a node's machine. The
//! node performs the change, see [`crate::server::recovery`].

use super::{Exit, ResetPassword, config};
use crate::server::{
    config::{Config, Sources},
    recovery::{self, Request},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::state::principal::ADMINISTRATOR;
use quorate_base::{host, secret::Secret};
use quorate_crypto::passwords::MIN_PASSWORD;
use std::{
    fs, io,
    path::Path,
    thread::sleep,
    time::{Duration, Instant},
};

/// Time to wait for the node.
const PATIENCE: Duration = Duration::from_secs(30);

/// Sends the request to the node and waits until it is done.
pub fn run(args: &ResetPassword) -> Exit {
    let ResetPassword { config: file, data_dir, password_file, remove_mfa } = args;
    let flags = data_dir.iter().map(|dir| ("data_dir", dir.clone())).collect();
    let config = match Config::load(&Sources { file: file.clone(), flags, ..Sources::of_process() }) {
        Ok(config) => config,
        Err(mistakes) => return config::report(&mistakes),
    };
    let (password, is_generated) = match password_file.as_deref().map(given).transpose() {
        Ok(Some(password)) => (password, false),
        Ok(None) => (Secret::new(URL_SAFE_NO_PAD.encode(host::random::<18>())), true),
        Err(error) => {
            eprintln!("cannot use the new password: {error}");
            return Exit::Misused;
        }
    };
    match ask(&config.data_dir, &password, *remove_mfa) {
        Ok(()) if is_generated => println!("{ADMINISTRATOR}'s password is {} (shown once)", password.expose()),
        Ok(()) => println!("{ADMINISTRATOR} has the new password"),
        Err(error) => {
            eprintln!("{ADMINISTRATOR}'s password was not changed: {error}");
            return Exit::Failed;
        }
    }
    Exit::Done
}

/// Reads a password from a file, or from standard input for `-`.
fn given(file: &Path) -> io::Result<Secret> {
    let password = Secret::read(if file == Path::new("-") { Path::new("/dev/stdin") } else { file })?;
    match password.expose().chars().count() {
        length if length < MIN_PASSWORD => {
            Err(io::Error::other(format!("at least {MIN_PASSWORD} characters are needed")))
        }
        _ => Ok(password),
    }
}

fn ask(data_dir: &Path, password: &Secret, removes_mfa: bool) -> io::Result<()> {
    let about = |error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", data_dir.display()));
    if !data_dir.join("LOCK").exists() {
        let text =
            "not a node's data directory: pass the directory with --data-dir, or the node's settings with --config";
        return Err(about(io::Error::other(text)));
    }
    let mut request = Request::new(password.expose()).ok_or_else(|| io::Error::other("cannot hash the password"))?;
    request.removes_mfa = removes_mfa;
    request.leave(data_dir).map_err(about)?;
    let (file, start) = (recovery::path(data_dir), Instant::now());
    while start.elapsed() < PATIENCE {
        sleep(Duration::from_millis(100));
        if !file.exists() {
            return Ok(());
        }
    }
    match fs::remove_file(&file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(about(error)),
        Ok(()) => Err(about(io::Error::other(
            "the node did not process the request: check that it is running and has a quorum, and see its log",
        ))),
    }
}
