//! Settings for scheduled backups.

mod aws;

use super::{reader::Reader, tls::check_certificates};
use quorate_base::{
    secret::Secret,
    text::{egress, uri::is_loopback},
};
use std::path::{self, Path, PathBuf};
use url::Url;

/// Longest prefix in a bucket, in bytes. A page of names must fit into the limits of the XML parser.
const MAX_PREFIX: usize = 256;

const DAY: u64 = 86_400;

/// Settings for scheduled backups.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backups {
    /// Place of the backups.
    pub destination: Destination,
    /// Times at which they are due.
    pub schedule: Schedule,
    /// Those that stay.
    pub retention: Retention,
}

/// Place of backups.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Destination {
    /// Folder that exists.
    Folder(PathBuf),
    /// Bucket of an S3-compatible store.
    Bucket(Box<BucketSettings>),
}

/// Bucket of an S3-compatible store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BucketSettings {
    /// URL of the bucket, with a slash at the end.
    pub url: Url,
    /// Beginning of all keys: empty, or with a slash at the end.
    pub prefix: String,
    /// Region, which is part of signatures.
    pub region: String,
    /// Name of the bucket.
    pub name: String,
    /// Credentials and encryption, by the names of the AWS environment variables.
    pub options: Vec<(&'static str, Secret)>,
    /// File of CAs that the store may have in addition to the system's.
    pub ca: Option<PathBuf>,
}

/// Periods of equal length, each of which gets one backup. Times are in seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// Length of a period.
    pub every: u64,
    /// Time after midnight (UTC) of the first day of 1970 at which a period began.
    pub at: u64,
}

impl Schedule {
    /// Returns the number of the period that contains a time.
    pub const fn period(self, time: u64) -> u64 {
        time.saturating_sub(self.at) / self.every
    }
}

/// Backups that stay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// Number of the newest ones; 0 for all.
    pub newest: usize,
    /// Number of days of which the last one stays, too. Days without a backup do not count.
    pub days: usize,
}

impl Backups {
    /// Returns `Some(None)` if there are no scheduled backups.
    pub(super) fn read(reader: &mut Reader<'_>, data_dir: Option<&Path>) -> Option<Option<Self>> {
        let place = reader.optional("backups.place", |text| place(text, data_dir));
        let every = reader.required("backups.every", interval);
        let at = reader.required("backups.at", time_of_day);
        let newest = reader.number("backups.keep", 0..=1000);
        let days = reader.number("backups.keep_days", 0..=3660);
        let destination = match place? {
            Some(Named::Bucket { name, prefix }) => Destination::Bucket(Box::new(bucket(reader, &name, prefix)?)),
            _ if reader.is_set("backups.endpoint") => {
                reader.reject("backups.endpoint", "needs a `backups.place` like s3://BUCKET/PREFIX");
                return None;
            }
            Some(Named::Folder(path)) => Destination::Folder(path),
            None => return Some(None),
        };
        let retention = Retention { newest: usize::try_from(newest?).ok()?, days: usize::try_from(days?).ok()? };
        Some(Some(Self { destination, schedule: Schedule { every: every?, at: at? }, retention }))
    }
}

/// Value of `backups.place`.
enum Named {
    Folder(PathBuf),
    Bucket { name: String, prefix: String },
}

fn is_plain(text: &str) -> bool {
    !matches!(text, "" | "." | "..") && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
}

fn place(text: &str, data_dir: Option<&Path>) -> Result<Named, &'static str> {
    if let Some(path) = text.strip_prefix("s3://") {
        let path = path.strip_suffix('/').unwrap_or(path);
        let (name, prefix) = path.split_once('/').unwrap_or((path, ""));
        if !path.split('/').all(is_plain) || prefix.len() > MAX_PREFIX {
            return Err("must be s3://BUCKET or s3://BUCKET/PREFIX, of letters, digits, `-`, `_`, `.` and `/`; \
                        a prefix has at most 256 bytes");
        }
        let prefix = if prefix.is_empty() { String::new() } else { format!("{prefix}/") };
        return Ok(Named::Bucket { name: name.to_owned(), prefix });
    }
    if text.is_empty() || text.contains("://") {
        return Err("must be a folder or s3://BUCKET/PREFIX; the URL of a store belongs in `backups.endpoint`");
    }
    match (path::absolute(text), data_dir.map(path::absolute)) {
        (Ok(folder), Some(Ok(data))) if folder.starts_with(&data) => Err("must not be inside of `data_dir`"),
        _ => Ok(Named::Folder(text.into())),
    }
}

fn bucket(reader: &mut Reader<'_>, name: &str, prefix: String) -> Option<BucketSettings> {
    let endpoint = reader.url("backups.endpoint");
    let region = reader.required("backups.region", |text| match is_plain(text) {
        true => Ok(text.to_owned()),
        false => Err("must be like eu-central-1"),
    });
    let (credentials, encryption) = (aws::credentials(reader), aws::encryption(reader));
    let plaintext = reader.switch("backups.plaintext");
    let ca = reader.path("backups.ca");
    if let Some(Some(ca)) = &ca {
        check_certificates(reader, "backups.ca", ca)?;
    }
    let region = region?;
    let domain = if region.starts_with("cn-") { "amazonaws.com.cn" } else { "amazonaws.com" };

    // This setting also accepts `localhost.`, with a final dot.
    let is_local = |url: &Url| is_loopback(url.as_str()) || egress::name(url) == Some("localhost");
    let url = match endpoint? {
        Some(url) if url.scheme() == "http" && !is_local(&url) && !plaintext? => {
            let problem = "must begin with https://, or `backups.plaintext` must be set: backups hold personal data";
            reader.reject("backups.endpoint", problem);
            return None;
        }
        Some(url) => format!("{}/{name}/", url.as_str().trim_end_matches('/')),
        // Amazon's certificates cover only one more label.
        None if name.contains('.') => format!("https://s3.{region}.{domain}/{name}/"),
        None => format!("https://{name}.s3.{region}.{domain}/"),
    };
    let url = Url::parse(&url).map_err(|error| reader.reject("backups.place", error)).ok()?;
    Some(BucketSettings {
        url,
        prefix,
        region,
        name: name.to_owned(),
        options: [credentials?, encryption?].concat(),
        ca: ca?,
    })
}

fn interval(text: &str) -> Result<u64, &'static str> {
    let units = [('s', 1), ('m', 60), ('h', 3600), ('d', DAY)];
    let seconds = |(unit, seconds)| text.strip_suffix(unit)?.parse::<u64>().ok()?.checked_mul(seconds);
    let seconds = units.into_iter().find_map(seconds).filter(|seconds| (1..=31 * DAY).contains(seconds));
    seconds.ok_or("must be a number with s, m, h or d, such as 6h, from 1s to 31d")
}

fn time_of_day(text: &str) -> Result<u64, &'static str> {
    let numbers = text
        .split_once(':')
        .map(|(hour, minute)| (hour.parse::<u64>(), minute.strip_suffix(":00").unwrap_or(minute).parse::<u64>()));
    match numbers {
        Some((Ok(hour @ 0..24), Ok(minute @ 0..60))) => Ok(hour * 3600 + minute * 60),
        _ => Err("must be HH:MM, such as 02:30"),
    }
}
