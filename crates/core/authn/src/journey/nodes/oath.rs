//! Nodes for devices that generate one-time passwords (RFC 4226, RFC 6238).
//!
//! | rule                                                          | implemented in                               |
//! |---------------------------------------------------------------|----------------------------------------------|
//! | RFC 4226 §5.3: truncation; optional checksum and fixed offset | `Algorithm::hotp`                            |
//! | RFC 6238 §4.2: time steps; §6: resynchronisation              | `Device::accept`                             |
//! | RFC 6238 §5.2: a password is accepted once                    | `Device::accept`, on the document's revision |
//!
//! A device is part of its user's document: the encrypted secret (G5), hashes of the recovery codes, and the counter
//! after the last accepted password. If two requests use the same password, on any nodes, the document's revision
//! decides which one succeeds.

pub mod imported;

use super::recovery::{self, RecoveryCodes};
use crate::{
    journey::{
        callback::{Callback, Message, Purpose},
        node::{Node, NodeContext, Step},
        node_error::NodeError,
    },
    lockout::Counted,
    profile::{Amended, OATH_DEVICES, amend, amend_as},
    wrong_codes::{self, Code},
};
use aws_lc_rs::hmac;
use quorate_app::{
    app::{self, AppState},
    guards::Writer,
    identity::proof::Factor,
    state::credentials::oath_label,
};
use quorate_base::{
    host,
    text::{base32, percent, typed_code},
};
use quorate_crypto::{keys::KeyError, secrets::equal};
use quorate_raft::DocumentKey;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::fmt::Write as _;
use zeroize::Zeroizing;

/// State key of a device that will be stored later.
pub const POSTPONED: &str = "oathDeviceProfile";
/// Longest secret, bytes.
const MAX_SECRET_BYTES: usize = 64;
/// Largest number of counters or time steps to search.
const MAX_WINDOW: u64 = 1000;

/// Kind of one-time password.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Basis {
    /// Based on the time.
    #[default]
    Totp,
    /// Based on a counter.
    Hotp,
}

/// Hash function of the HMAC.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Digest {
    /// SHA-1. Most devices use it; it is secure as part of an HMAC.
    #[default]
    #[serde(rename = "HMAC_SHA1")]
    Sha1,
    /// SHA-256.
    #[serde(rename = "HMAC_SHA256")]
    Sha256,
    /// SHA-512.
    #[serde(rename = "HMAC_SHA512")]
    Sha512,
}

/// Number of digits in a password.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Length {
    /// Six.
    #[default]
    #[serde(rename = "SIX_DIGITS")]
    Six,
    /// Eight.
    #[serde(rename = "EIGHT_DIGITS")]
    Eight,
}

/// Parameters of a device's password algorithm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Algorithm {
    basis: Basis,
    digest: Digest,
    length: Length,
    /// Length of a time step, seconds.
    interval: u64,
    /// Truncation offset; a negative value means that the hash determines it.
    offset: i64,
    checksum: bool,
}

impl Digest {
    const fn hmac(self) -> hmac::Algorithm {
        match self {
            Self::Sha1 => hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
            Self::Sha256 => hmac::HMAC_SHA256,
            Self::Sha512 => hmac::HMAC_SHA512,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Sha1 => "SHA1",
            Self::Sha256 => "SHA256",
            Self::Sha512 => "SHA512",
        }
    }
}

/// Returns the checksum of the credit card algorithm (RFC 4226, appendix C).
fn checksum(number: u32) -> u32 {
    let (mut rest, mut double, mut total) = (number, true, 0);
    while rest > 0 {
        let digit = rest % 10;
        total += if double { digit * 2 % 10 + digit * 2 / 10 } else { digit };
        double = !double;
        rest /= 10;
    }
    (10 - total % 10) % 10
}

impl Algorithm {
    /// Returns the password for `counter`.
    fn hotp(&self, secret: &[u8], counter: u64) -> String {
        let tag = hmac::sign(&hmac::Key::new(self.digest.hmac(), secret), &counter.to_be_bytes());
        let tag = tag.as_ref();
        let last = usize::from(tag.last().copied().unwrap_or_default() & 15);
        let own = usize::try_from(self.offset).ok().filter(|offset| offset + 4 <= tag.len());
        let mut word = [0; 4];
        for (to, from) in word.iter_mut().zip(tag.iter().skip(own.unwrap_or(last))) {
            *to = *from;
        }
        let (digits, modulus) = match self.length {
            Length::Six => (6, 1_000_000),
            Length::Eight => (8, 100_000_000),
        };
        let number = (u32::from_be_bytes(word) & 0x7fff_ffff) % modulus;
        match self.checksum {
            false => format!("{number:0digits$}"),
            true => format!("{number:0digits$}{}", checksum(number)),
        }
    }
}

/// Stored device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Device {
    id: String,
    algorithm: Algorithm,
    /// Encrypted secret.
    sealed: String,
    /// First unused counter or time step.
    next: u64,
    /// Number of time steps that the device's clock is ahead of the server's.
    drift: i64,
    recovery: RecoveryCodes,
}

/// Accepted deviation of a password from the expected one.
#[derive(Clone, Copy, Debug)]
struct Window {
    /// Number of counters ahead.
    ahead: u64,
    /// Number of time steps before and after.
    steps: u64,
    /// Largest accepted clock drift, time steps.
    drift: u64,
}

impl Device {
    fn secret(&self, app: &AppState, key: &DocumentKey) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        let DocumentKey { realm, id, .. } = key;
        let label = oath_label(key, &self.id);
        app.keys().decrypt(&label, &self.sealed, &format_args!("authenticator app of user {id} in realm {realm}"))
    }

    /// Checks `code` at time `now` (seconds), and marks it as used. Returns whether it is currently valid and was not
    /// used before.
    fn accept(&mut self, secret: &[u8], code: &str, window: Window, now: u64) -> bool {
        let (first, last) = match self.algorithm.basis {
            Basis::Hotp => (self.next, self.next.saturating_add(window.ahead.min(MAX_WINDOW))),
            Basis::Totp => {
                let middle = (now / self.algorithm.interval.max(1)).saturating_add_signed(self.drift);
                let steps = window.steps.min(MAX_WINDOW);
                (middle.saturating_sub(steps).max(self.next), middle.saturating_add(steps))
            }
        };
        let mut found = None;
        for counter in first..=last {
            let fits = equal(self.algorithm.hotp(secret, counter).as_bytes(), code.as_bytes());
            if fits && found.is_none() {
                found = Some(counter);
            }
        }
        let Some(counter) = found else { return false };
        if self.algorithm.basis == Basis::Totp {
            let ours = now / self.algorithm.interval.max(1);
            let drift = i64::try_from(i128::from(counter) - i128::from(ours)).unwrap_or(i64::MAX);
            if drift.unsigned_abs() > window.drift.max(window.steps) {
                return false;
            }
            self.drift = drift;
        }
        self.next = counter.saturating_add(1);
        true
    }
}

fn stored(body: &Map<String, Value>) -> Vec<Device> {
    body.get(OATH_DEVICES).and_then(|devices| Vec::deserialize(devices).ok()).unwrap_or_default()
}

/// `OathRegistrationNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct OathRegistration {
    issuer: String,
    account_name: String,
    bg_color: String,
    generate_recovery_codes: bool,
    password_length: Length,
    min_shared_secret_length: usize,
    algorithm: Basis,
    totp_time_interval: u64,
    totp_hash_algorithm: Digest,
    truncation_offset: i64,
    add_checksum: bool,
    postpone_device_profile_storage: bool,
    #[serde(rename = "scanQRCodeMessage")]
    scan_qr_code_message: Map<String, Value>,
}

impl Default for OathRegistration {
    fn default() -> Self {
        Self {
            issuer: "ForgeRock".to_owned(),
            account_name: "USERNAME".to_owned(),
            bg_color: "032b75".to_owned(),
            generate_recovery_codes: true,
            password_length: Length::Six,
            min_shared_secret_length: 32,
            algorithm: Basis::Totp,
            totp_time_interval: 30,
            totp_hash_algorithm: Digest::Sha1,
            truncation_offset: -1,
            add_checksum: false,
            postpone_device_profile_storage: false,
            scan_qr_code_message: Map::new(),
        }
    }
}

impl OathRegistration {
    /// Creates a device, and the URI that authenticator apps read.
    fn device(&self, visit: &NodeContext<'_, '_>, key: &DocumentKey) -> Result<(Device, String), NodeError> {
        let algorithm = Algorithm {
            basis: self.algorithm,
            digest: self.totp_hash_algorithm,
            length: self.password_length,
            interval: self.totp_time_interval.max(1),
            offset: self.truncation_offset,
            checksum: self.add_checksum,
        };
        // The configured length is in hexadecimal digits. RFC 4226 §4 recommends 160 bits.
        let length = self.min_shared_secret_length.div_ceil(2).clamp(20, MAX_SECRET_BYTES);
        let mut secret = Zeroizing::new(vec![0; length]);
        host::fill_random(&mut secret);
        let id = format!("{:032x}", host::random_id());
        let sealed = visit.context.app.keys().encrypt(&oath_label(key, &id), &secret)?;
        let kind = if self.algorithm == Basis::Totp { "totp" } else { "hotp" };
        let account = match self.account_name.as_str() {
            "USERNAME" => visit.username()?,
            attribute => {
                let profile = visit.profile()?;
                let values = profile.as_ref().and_then(|entry| entry.json().get(attribute));
                let value = values.and_then(|values| values.get(0).unwrap_or(values).as_str());
                value.map_or_else(|| visit.username(), |value| Ok(value.to_owned()))?
            }
        };
        // Apps split the label at its colon, also at an encoded one.
        let issuer = visit.context.issuer_name(&self.issuer).replace(": ", " ").replace(':', " ");
        let account = account.replace(':', " ");
        let mut uri = format!("otpauth://{kind}/{}:{}", percent::encode(&issuer), percent::encode(&account));
        let digits = if self.password_length == Length::Six { 6 } else { 8 };
        let _ = write!(uri, "?secret={}&issuer={}&digits={digits}", base32::encode(&secret), percent::encode(&issuer));
        let _ = match self.algorithm {
            Basis::Totp => write!(uri, "&period={}&algorithm={}", algorithm.interval, algorithm.digest.name()),
            Basis::Hotp => write!(uri, "&counter=0&algorithm={}", algorithm.digest.name()),
        };
        let _ = write!(uri, "&b={}", percent::encode(&self.bg_color));
        Ok((Device { id, algorithm, sealed, next: 0, drift: 0, recovery: RecoveryCodes::default() }, uri))
    }
}

impl Node for OathRegistration {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        visit.check_verified()?;
        let key = visit.subject()?;
        let pending = format!("{}.device", visit.id);
        if visit.answers.is_empty() {
            // A step that is repeated keeps its key, which the user may have added to the app already.
            let waiting = visit.journey.state.get(&pending).and_then(|device| Device::deserialize(device).ok());
            let waiting = waiting.filter(|device| device.secret(visit.context.app, &key).is_ok());
            let (device, uri) = match waiting.zip(visit.journey.enrolment_uri.take()) {
                Some(shown) => shown,
                None => self.device(visit, &key)?,
            };
            visit.journey.state.put_shared(&pending, json!(device));
            visit.journey.enrolment_uri = Some(uri.clone());
            let message = visit
                .context
                .request
                .localized(&self.scan_qr_code_message, "Add the account to your authenticator app, then go on");
            return Step::ask(vec![
                Callback::text_output(Message::Information, message),
                key_callback(&uri),
                Callback::confirmation("", &["Next".to_owned()], 0),
            ]);
        }
        let device = visit.journey.state.get(&pending).and_then(|device| Device::deserialize(device).ok());
        let mut device = device.ok_or_else(|| NodeError::of("no device is waiting to be registered"))?;
        visit.journey.state.remove(&pending);
        if self.generate_recovery_codes {
            let codes = device.recovery.renew();
            visit.journey.state.put_transient(recovery::NEW_CODES, codes);
        }
        if self.postpone_device_profile_storage {
            visit.journey.state.put_shared(POSTPONED, json!(device));
            return Step::to("successOutcome");
        }
        visit.journey.enrolment_uri = None;
        let is_stored = store(visit.context.app, visit.writer(), &key, &device).await?;
        Step::to(if is_stored { "successOutcome" } else { "failureOutcome" })
    }
}

/// Returns the callback from which clients make the QR code of an `otpauth` URI.
pub fn key_callback(uri: &str) -> Callback {
    Callback::hidden_value("mfaDeviceRegistration", uri)
}

/// Stores a device and replaces earlier ones. Returns `false` if the user does not exist.
async fn store(app: &AppState, writer: Writer<'_>, key: &DocumentKey, device: &Device) -> Result<bool, NodeError> {
    let stored = amend_as(app, writer, key, app::Purpose::SignIn, |body| {
        body.insert(OATH_DEVICES.into(), json!([device]));
        wrong_codes::reset(body, Code::App);
        Amended::Changed { value: (), ends: false }
    });
    Ok(stored.await?.is_some())
}

/// `OathTokenVerifierNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct OathTokenVerifier {
    algorithm: Basis,
    hotp_window_size: u64,
    totp_time_steps: u64,
    maximum_allowed_clock_drift: u64,
    is_recovery_code_allowed: bool,
}

impl Default for OathTokenVerifier {
    fn default() -> Self {
        Self {
            algorithm: Basis::Totp,
            hotp_window_size: 100,
            totp_time_steps: 2,
            maximum_allowed_clock_drift: 5,
            is_recovery_code_allowed: false,
        }
    }
}

impl OathTokenVerifier {
    fn window(&self) -> Window {
        let Self { hotp_window_size: ahead, totp_time_steps: steps, maximum_allowed_clock_drift: drift, .. } = *self;
        Window { ahead, steps, drift }
    }

    fn fits(&self, device: &Device) -> bool {
        device.algorithm.basis == self.algorithm
    }

    /// Fails if the user has devices, and no secret of them can be decrypted. No code can be correct then, so the attempt
    /// does not count against the user, even if an outer journey turns the error into a failure.
    fn require_secret(&self, visit: &mut NodeContext<'_, '_>, key: &DocumentKey) -> Result<(), NodeError> {
        let profile = visit.profile()?;
        let devices = profile.as_ref().and_then(|entry| entry.json().as_object()).map(stored).unwrap_or_default();

        let mut failure = None;
        for device in devices.iter().filter(|device| self.fits(device)) {
            match device.secret(visit.context.app, key) {
                Ok(_) => return Ok(()),
                Err(error) => failure = Some(error),
            }
        }

        let Some(error) = failure else { return Ok(()) };
        visit.journey.counted_failure.get_or_insert(Counted::Quietly);
        Err(error.into())
    }

    /// Checks `code` and marks it as used.
    async fn verify(&self, visit: &mut NodeContext<'_, '_>, key: &DocumentKey, code: &str) -> Result<bool, NodeError> {
        let (app, now) = (visit.context.app, visit.context.now.unix_secs());
        if let Some(mut device) = postponed(visit).filter(|device| self.fits(device)) {
            visit.check_verified()?;
            let secret = device.secret(app, key)?;
            let accepted = device.accept(&secret, code, self.window(), now);
            let writer = visit.writer();
            let fits = visit
                .guarded(Code::Enrolment, async { Ok(accepted && store(app, writer, key, &device).await?) })
                .await?;
            if fits {
                visit.journey.state.remove(POSTPONED);
                visit.journey.enrolment_uri = None;
                return Ok(true);
            }
            return Ok(false);
        }
        self.require_secret(visit, key)?;
        let amended = amend(app, key, app::Purpose::SignIn, |body| {
            let mut devices = stored(body);
            for device in devices.iter_mut().filter(|device| self.fits(device)) {
                let Ok(secret) = device.secret(app, key) else { continue };
                if device.accept(&secret, code, self.window(), now) {
                    body.insert(OATH_DEVICES.into(), json!(devices));
                    return Amended::Changed { value: true, ends: false };
                }
            }
            Amended::Kept(false)
        });
        let fits = visit.guarded(Code::App, async { Ok(amended.await?.unwrap_or(false)) }).await?;
        Ok(visit.confirm(fits))
    }
}

fn postponed(visit: &NodeContext<'_, '_>) -> Option<Device> {
    visit.journey.state.get(POSTPONED).and_then(|device| Device::deserialize(device).ok())
}

impl Node for OathTokenVerifier {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let key = visit.subject()?;
        let profile = visit.profile()?;
        let body = profile.as_ref().and_then(|entry| entry.json().as_object());
        let known = body.is_some_and(|body| stored(body).iter().any(|device| self.fits(device)));
        if !known && !postponed(visit).is_some_and(|device| self.fits(&device)) {
            return Step::to("notRegisteredOutcome");
        }
        let (Some(code), Some(choice)) = (visit.answers.first(), visit.answers.get(1)) else {
            let recovery = self.is_recovery_code_allowed.then(|| "Use Recovery Code".to_owned());
            let options: Vec<String> = std::iter::once("Submit".to_owned()).chain(recovery).collect();
            return Step::ask(vec![
                Callback::name("Enter verification code", "").with_purpose(Purpose::OneTimeCode),
                Callback::confirmation("", &options, 0),
            ]);
        };
        if choice.choice() == 1 {
            return Step::to("recoveryCodeOutcome");
        }
        let code = typed_code::normal(code.text());
        if !self.verify(visit, &key, &code).await? {
            return Step::to("failureOutcome");
        }

        visit.prove(Factor::AuthenticatorApp);
        Step::to("successOutcome")
    }
}

#[cfg(test)]
mod tests;
