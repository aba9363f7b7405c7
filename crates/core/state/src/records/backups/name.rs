//! Names of scheduled backups, such as `quorate-20261225T020000Z-5f3a9c0e12b4d786-2.backup`.

use jiff::{Timestamp, civil::DateTime, tz::Offset};
use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};

/// Beginning of all names.
pub const PREFIX: &str = "quorate-";

/// Format of the time.
const TIME: &str = "%Y%m%dT%H%M%SZ";

/// Name of a backup. Names are ordered by time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Name {
    /// Time at which it was begun, in seconds since the epoch. It holds everything that was acknowledged before.
    pub taken: u64,
    /// Random number of the cluster. Its id would not do: clusters with the same list of members have the same.
    pub series: u64,
    /// Node that wrote it.
    pub node: u64,
}

/// Error for a text that is no name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this is not the name of a scheduled backup: see `quorate backups list`")]
pub struct NoName;

/// Formats seconds since the epoch in the basic format of ISO 8601.
fn compact_time(seconds: u64) -> String {
    let time = i64::try_from(seconds).ok().and_then(|seconds| Timestamp::from_second(seconds).ok());
    time.unwrap_or_default().strftime(TIME).to_string()
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PREFIX}{}-{:016x}-{}.backup", compact_time(self.taken), self.series, self.node)
    }
}

impl FromStr for Name {
    type Err = NoName;

    /// Accepts only what [`Display`](fmt::Display) writes, so that no other file is taken for a backup.
    fn from_str(text: &str) -> Result<Self, NoName> {
        let parse = || {
            let mut fields = text.strip_prefix(PREFIX)?.strip_suffix(".backup")?.split('-');
            let taken = Offset::UTC.to_timestamp(DateTime::strptime(TIME, fields.next()?).ok()?).ok()?;
            let series = u64::from_str_radix(fields.next()?, 16).ok()?;
            Some(Self { taken: taken.as_second().try_into().ok()?, series, node: fields.next()?.parse().ok()? })
        };
        parse().filter(|name| name.to_string() == text).ok_or(NoName)
    }
}

impl From<Name> for String {
    fn from(name: Name) -> Self {
        name.to_string()
    }
}

impl TryFrom<String> for Name {
    type Error = NoName;

    fn try_from(text: String) -> Result<Self, NoName> {
        text.parse()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_one_spelling() {
        let text = "quorate-20130524T000001Z-00000000000000ab-2.backup";
        assert_eq!(text.parse(), Ok(Name { taken: 1_369_353_601, series: 0xab, node: 2 }));
        for (part, other) in
            [("ab", "AB"), ("-2", "-02"), ("-2", "-2-copy"), ("0524", "0532"), ("up", "up.gz"), ("q", "../q")]
        {
            assert_eq!(text.replace(part, other).parse::<Name>(), Err(NoName), "{other}");
        }
    }
}
