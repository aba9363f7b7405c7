//! Nodes for what a device tells about itself: model, browser, place.
//!
//! | node                              | outcome                                                                         |
//! |-----------------------------------|---------------------------------------------------------------------------------|
//! | `DeviceProfileCollectorNode`      | `outcome`; a profile that is too large, or names no device, is a node error     |
//! | `DeviceSaveNode`                  | `outcome`; the devices that were not seen for the longest time go first         |
//! | `DeviceMatchNode`                 | `true`, `false` if too much differs or the profile has expired, `unknownDevice` |
//! | `DeviceLocationMatchNode`         | `true` near the last known place, `false`, `unknownDevice`                      |
//! | `DeviceGeoFencingNode`            | `true` near one of the given places, `false`                                    |
//! | `DeviceTamperingVerificationNode` | `true` if the device says that nobody has broken into it, `false`               |
//!
//! **Any client can say anything here.** A profile is a hint, and no second factor.
//!
//! A client without access to such data sends an empty object: the server's own pages do. The journey then goes on, and
//! the other nodes treat the device as one that they do not know. In AM, they fail.

use crate::{
    journey::{
        callback::Callback,
        node::{Node, NodeContext, Step},
        node_error::NodeError,
    },
    profile::{Amended, DEVICE_PROFILES, amend, device_id},
};
use quorate_app::app::Purpose;
use quorate_base::text::json;
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// State key of the profile.
const PROFILE: &str = "forgeRock.device.profile";

/// Largest number of values in a profile.
const MAX_VALUES: usize = 1000;

/// Longest name of a device, and longest identifier, characters.
const MAX_NAME: usize = 255;

/// Largest number of profiles of a user, whatever a node says, and their largest size together, bytes.
const MAX_PROFILES: usize = 50;
const MAX_BYTES: usize = 128 << 10;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1000;

/// Mean radius of the earth, kilometres.
const EARTH: f64 = 6371.0;

/// Reads a number that the configuration has as text.
fn decimal(text: &str) -> Result<f64, NodeError> {
    let number = text.trim().parse::<f64>().ok().filter(|number| number.is_finite() && *number >= 0.0);
    number.ok_or_else(|| NodeError::of(format!("{text} is no positive number")))
}

/// Profile that a device has sent in this journey.
#[derive(Clone, Debug)]
struct Collected(Map<String, Value>);

impl Collected {
    /// Returns the profile, if the client has one.
    fn of(visit: &NodeContext<'_, '_>) -> Option<Self> {
        let profile = visit.journey.state.get(PROFILE)?.as_object()?;
        identifier(profile).is_some().then(|| Self(profile.clone()))
    }

    fn identifier(&self) -> &str {
        identifier(&self.0).unwrap_or_default()
    }

    fn get(&self, part: &str) -> Option<&Value> {
        self.0.get(part).filter(|value| value.is_object())
    }

    fn place(&self) -> Option<Coordinates> {
        Coordinates::of(self.get("location")?)
    }
}

/// Returns the device that a profile is about.
fn identifier(profile: &Map<String, Value>) -> Option<&str> {
    let name = profile.get("identifier")?.as_str()?;
    (!name.is_empty() && name.len() <= MAX_NAME && !name.chars().any(char::is_control)).then_some(name)
}

/// Latitude and longitude, in degrees.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Coordinates {
    latitude: f64,
    longitude: f64,
}

impl Coordinates {
    fn new(latitude: f64, longitude: f64) -> Option<Self> {
        let is_there = (-90.0..=90.0).contains(&latitude) && (-180.0..=180.0).contains(&longitude);
        is_there.then_some(Self { latitude, longitude })
    }

    fn of(location: &Value) -> Option<Self> {
        Self::new(location.get("latitude")?.as_f64()?, location.get("longitude")?.as_f64()?)
    }

    /// Reads `latitude,longitude`.
    fn parse(text: &str) -> Option<Self> {
        let (latitude, longitude) = text.split_once(',')?;
        Self::new(latitude.trim().parse().ok()?, longitude.trim().parse().ok()?)
    }

    /// Returns the distance, kilometres (haversine formula).
    fn distance(self, other: Self) -> f64 {
        let [a, b] = [self, other].map(|place| (place.latitude.to_radians(), place.longitude.to_radians()));
        let half = |one: f64, other: f64| ((other - one) / 2.0).sin().powi(2);
        let h = half(a.0, b.0) + a.0.cos() * b.0.cos() * half(a.1, b.1);
        2.0 * EARTH * h.clamp(0.0, 1.0).sqrt().asin()
    }
}

/// Whether `text` contains coordinates, as `latitude,longitude`.
pub fn is_coordinates(text: &str) -> bool {
    Coordinates::parse(text).is_some()
}

/// Whether `text` is a positive number.
pub fn is_decimal(text: &str) -> bool {
    decimal(text).is_ok()
}

/// Returns the number of changes that make one value the other.
fn differences(one: &Value, other: &Value) -> usize {
    match (one, other) {
        (Value::Object(one), Value::Object(other)) => {
            let changed = one.iter().map(|(name, value)| other.get(name).map_or(1, |other| differences(value, other)));
            changed.sum::<usize>() + other.keys().filter(|name| !one.contains_key(*name)).count()
        }
        (Value::Array(one), Value::Array(other)) => {
            let changed = one.iter().zip(other).map(|(one, other)| differences(one, other));
            changed.sum::<usize>() + one.len().abs_diff(other.len())
        }
        (one, other) => usize::from(one != other),
    }
}

/// `DeviceProfileCollectorNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DeviceProfileCollector {
    maximum_size: String,
    device_metadata: bool,
    device_location: bool,
    message: Map<String, Value>,
}

impl Default for DeviceProfileCollector {
    fn default() -> Self {
        Self { maximum_size: "3".to_owned(), device_metadata: true, device_location: false, message: Map::new() }
    }
}

impl Node for DeviceProfileCollector {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let sent = visit.answers.first().map(|answer| answer.text()).unwrap_or_default();
        if sent.is_empty() {
            let message = visit.context.request.localized(&self.message, "");
            return Step::ask(vec![Callback::device_profile(self.device_metadata, self.device_location, message)]);
        }
        #[expect(clippy::cast_precision_loss, reason = "answers are small")]
        let kilobytes = sent.len() as f64 / 1024.0;
        if kilobytes > decimal(&self.maximum_size)? {
            return Err(NodeError::of("the profile of the device is too large"));
        }
        let profile = json::object(sent.as_bytes(), MAX_VALUES);
        let profile = profile.ok_or_else(|| NodeError::of("the profile of the device cannot be read"))?;
        if !profile.is_empty() && identifier(&profile).is_none() {
            return Err(NodeError::of("the profile of the device does not name it"));
        }
        visit.journey.state.put_shared(PROFILE, profile);
        Step::done()
    }
}

/// `DeviceSaveNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DeviceSave {
    variable_name: String,
    max_saved_profiles: usize,
    save_device_metadata: bool,
    save_device_location: bool,
}

impl Default for DeviceSave {
    fn default() -> Self {
        Self {
            variable_name: String::new(),
            max_saved_profiles: 5,
            save_device_metadata: true,
            save_device_location: true,
        }
    }
}

/// Returns the time at which a device was seen last, milliseconds.
fn seen(device: &Value) -> u64 {
    device.get(SEEN).and_then(Value::as_u64).unwrap_or_default()
}

const SEEN: &str = "lastSelectedDate";

/// Removes the devices that were not seen for the longest time, until there are at most `most` and they are small enough.
fn limit(devices: &mut Vec<Value>, most: usize) {
    devices.sort_by_key(seen);
    let size = |devices: &[Value]| devices.iter().map(|device| device.to_string().len()).sum::<usize>();
    while devices.len() > most.clamp(1, MAX_PROFILES) || devices.len() > 1 && size(devices) > MAX_BYTES {
        devices.remove(0);
    }
}

impl DeviceSave {
    /// Returns the stored form of a device; `former` is what was stored before.
    fn device(&self, collected: &Collected, name: Option<&str>, former: Option<Value>, now: u64) -> Value {
        let mut device = former.unwrap_or_else(|| json!({}));
        device["id"] = collected.identifier().into();
        for (part, is_saved) in [("metadata", self.save_device_metadata), ("location", self.save_device_location)] {
            if let Some(value) = collected.get(part).filter(|_| is_saved) {
                device[part] = value.clone();
            }
        }
        device[SEEN] = now.into();
        let own = device.pointer("/metadata/platform/deviceName").and_then(Value::as_str);
        let own = own.filter(|_| device.get("alias").is_none());
        if let Some(name) = name.filter(|name| !name.is_empty()).or(own) {
            let alias: String = name.chars().filter(|c| !c.is_control()).take(MAX_NAME).collect();
            device["alias"] = alias.into();
        }
        device
    }
}

impl Node for DeviceSave {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let key = visit.subject()?;
        let Some(collected) = Collected::of(visit) else { return Step::done() };
        let name = visit.journey.state.text(&self.variable_name).map(str::to_owned);
        let now = visit.context.now.unix_millis();
        let saved = amend(visit.context.app, &key, Purpose::SignIn, |body| {
            let mut devices = body.get(DEVICE_PROFILES).and_then(Value::as_array).cloned().unwrap_or_default();
            let at = devices.iter().position(|device| device_id(device) == Some(collected.identifier()));
            let former = at.map(|at| devices.remove(at));
            devices.push(self.device(&collected, name.as_deref(), former, now));
            limit(&mut devices, self.max_saved_profiles);
            body.insert(DEVICE_PROFILES.to_owned(), devices.into());
            Amended::Changed { value: (), ends: false }
        });
        saved.await?.ok_or_else(|| NodeError::of("there is no user whose device could be saved"))?;
        Step::done()
    }
}

/// Compares the device of this journey with what is stored about it, and notes that it was seen. Without something to
/// compare, the device is unknown.
async fn compare(
    visit: &NodeContext<'_, '_>,
    fits: impl Fn(&Value, &Collected) -> Option<bool>,
) -> Result<Step, NodeError> {
    const UNKNOWN: &str = "unknownDevice";
    let key = visit.subject()?;
    let Some(collected) = Collected::of(visit) else { return Step::to(UNKNOWN) };
    let now = visit.context.now.unix_millis();
    let compared = amend(visit.context.app, &key, Purpose::SignIn, |body| {
        let devices = body.get_mut(DEVICE_PROFILES).and_then(Value::as_array_mut).into_iter().flatten();
        let stored = devices.into_iter().find(|device| device_id(device) == Some(collected.identifier()));
        let Some((fits, stored)) = stored.and_then(|stored| Some((fits(stored, &collected)?, stored))) else {
            return Amended::Kept(None);
        };
        if !fits {
            return Amended::Kept(Some(false));
        }
        stored[SEEN] = now.into();
        Amended::Changed { value: Some(true), ends: false }
    });
    compared.await?.flatten().map_or_else(|| Step::to(UNKNOWN), Step::decided)
}

/// `DeviceMatchNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DeviceMatch {
    acceptable_variance: usize,
    /// Days.
    expiration: u64,
    use_script: bool,
}

impl Default for DeviceMatch {
    fn default() -> Self {
        Self { acceptable_variance: 0, expiration: 30, use_script: false }
    }
}

impl Node for DeviceMatch {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if self.use_script {
            return Err(NodeError::of("scripts cannot compare devices here: switch useScript off"));
        }
        let now = visit.context.now.unix_millis();
        let days = DAY_MILLIS.saturating_mul(self.expiration);
        let fits = |stored: &Value, collected: &Collected| {
            let (stored_metadata, metadata) = (stored.get("metadata")?, collected.get("metadata")?);
            let is_current = seen(stored).saturating_add(days) >= now;
            Some(is_current && differences(stored_metadata, metadata) <= self.acceptable_variance)
        };
        compare(visit, fits).await
    }
}

/// `DeviceLocationMatchNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct DeviceLocationMatch {
    /// Kilometres.
    distance: String,
}

impl Default for DeviceLocationMatch {
    fn default() -> Self {
        Self { distance: "10".to_owned() }
    }
}

impl Node for DeviceLocationMatch {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let most = decimal(&self.distance)?;
        let fits = |stored: &Value, collected: &Collected| {
            Some(Coordinates::of(stored.get("location")?)?.distance(collected.place()?) < most)
        };
        compare(visit, fits).await
    }
}

/// `DeviceGeoFencingNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct DeviceGeoFencing {
    locations: Vec<String>,
    /// Kilometres.
    distance: String,
}

impl Default for DeviceGeoFencing {
    fn default() -> Self {
        Self { locations: Vec::new(), distance: "10".to_owned() }
    }
}

impl Node for DeviceGeoFencing {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let most = decimal(&self.distance)?;
        let Some(here) = Collected::of(visit).and_then(|collected| collected.place()) else {
            return Step::decided(false);
        };
        let mut known = self.locations.iter().filter_map(|place| Coordinates::parse(place));
        Step::decided(known.any(|place| place.distance(here) < most))
    }
}

/// `DeviceTamperingVerificationNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct DeviceTamperingVerification {
    /// Highest accepted score, from 0 to 1.
    score: String,
}

impl Default for DeviceTamperingVerification {
    fn default() -> Self {
        Self { score: "0".to_owned() }
    }
}

impl Node for DeviceTamperingVerification {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let most = decimal(&self.score)?;
        let collected = Collected::of(visit);
        let score = collected
            .as_ref()
            .and_then(|collected| collected.get("metadata")?.get("platform")?.get("jailBreakScore")?.as_f64());
        Step::decided(score.is_some_and(|score| score <= most))
    }
}
