//! Whether a directory still lets a person work: locks and expiry, in the attributes of each product.
//!
//! A temporary lockout after wrong passwords does not end an account. Otherwise anyone could end a user's sessions.

use super::tie::OBJECT_GUID;
use jiff::civil::DateTime;
use quorate_app::{clock, state::user_profile::STATUS};
use quorate_outbound::ldap::Person;

/// Flags of an account in Active Directory. The second bit disables it.
const ACCOUNT_CONTROL: &str = "userAccountControl";

/// End of an account in Active Directory, in units of 100 ns since 1601. 0 means never.
const ACCOUNT_EXPIRES: &str = "accountExpires";

/// What Active Directory Lightweight Directory Services has instead of the flags.
const LDS_DISABLED: &str = "msDS-UserAccountDisabled";

/// Last change of the password in Active Directory, in the unit of [`ACCOUNT_EXPIRES`].
const PASSWORD_LAST_SET: &str = "pwdLastSet";

/// The same as a generalized time: in OpenLDAP and Directory Services, in 389 Directory Server, and in FreeIPA.
const PASSWORD_CHANGED: [&str; 3] = ["pwdChangedTime", "pwdUpdateTime", "krbLastPwdChange"];

/// Seconds from 1601 to 1970.
const WINDOWS_EPOCH: i64 = 11_644_473_600;

const DAY: i64 = 24 * 3600;

/// Whether a value ends the account at a time in Unix seconds; `None` if the value is not valid.
type Rule = fn(&str, i64) -> Option<bool>;

const RULES: [(&str, Rule); 14] = [
    (STATUS.name, |status, _| Some(!status.eq_ignore_ascii_case("active"))),
    // Active Directory
    (ACCOUNT_CONTROL, |flags, _| flags.parse::<i64>().ok().map(|flags| flags & 2 != 0)),
    (ACCOUNT_EXPIRES, |end, now| end.parse::<i64>().ok().map(|end| end > 0 && end / 10_000_000 - WINDOWS_EPOCH <= now)),
    (LDS_DISABLED, is_true),
    // OpenLDAP. This time stands for a lock that only an administrator ends.
    ("pwdAccountLockedTime", |time, _| Some(time == "000001010000Z")),
    ("pwdStartTime", |start, now| has_passed(start, now).map(|has_started| !has_started)),
    ("pwdEndTime", has_passed),
    ("shadowExpire", |day, now| day.parse::<i64>().ok().map(|day| day > 0 && day <= now / DAY)),
    // 389 Directory Server and FreeIPA
    ("nsAccountLock", is_true),
    ("krbPrincipalExpiration", has_passed),
    // ForgeRock and Ping Directory Services
    ("ds-pwp-account-disabled", is_true),
    ("ds-pwp-account-expiration-time", has_passed),
    // eDirectory
    ("loginDisabled", is_true),
    ("loginExpirationTime", has_passed),
];

/// State of an account in a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    Active,
    /// It is disabled, locked by an administrator, or expired.
    Ended,
    /// This attribute is missing, or has a value that is not valid.
    Unknown(&'static str),
}

impl Standing {
    /// Returns the attributes that decide, and those of [`password_time`].
    pub(super) fn attributes() -> impl Iterator<Item = &'static str> {
        RULES.into_iter().map(|(attribute, _)| attribute).chain(PASSWORD_CHANGED).chain([PASSWORD_LAST_SET])
    }

    /// Returns the present state of an entry.
    pub(super) fn of(person: &Person) -> Self {
        Self::at(person, i64::try_from(clock::now().0 / 1000).unwrap_or(i64::MAX))
    }

    fn at(person: &Person, now: i64) -> Self {
        let mut unreadable = None;
        for (attribute, has_ended) in RULES {
            match person.values(attribute).first().map(|value| has_ended(value.trim(), now)) {
                Some(Some(true)) => return Self::Ended,
                Some(None) => unreadable = Some(attribute),
                Some(Some(false)) | None => {}
            }
        }

        // Every account in Active Directory has both. It leaves out what the service account may not read.
        let has = |attribute: &str| !person.bytes(attribute).is_empty();
        let required = [ACCOUNT_CONTROL, ACCOUNT_EXPIRES];
        if (has(OBJECT_GUID) || required.into_iter().any(has)) && !has(LDS_DISABLED) {
            unreadable = unreadable.or(required.into_iter().find(|attribute| !has(attribute)));
        }

        unreadable.map_or(Self::Active, Self::Unknown)
    }
}

/// Returns the last change of a person's password in Unix seconds; 0 if the entry does not say.
pub(super) fn password_time(person: &Person) -> i64 {
    let in_windows = person.values(PASSWORD_LAST_SET).first().and_then(|time| time.parse::<i64>().ok());
    let others = PASSWORD_CHANGED.into_iter().filter_map(|attribute| unix_seconds(person.values(attribute).first()?));

    others.chain(in_windows.map(|time| time / 10_000_000 - WINDOWS_EPOCH)).fold(0, i64::max)
}

fn is_true(value: &str, _: i64) -> Option<bool> {
    value.to_ascii_lowercase().parse().ok()
}

fn has_passed(time: &str, now: i64) -> Option<bool> {
    unix_seconds(time).map(|time| time <= now)
}

/// Parses a generalized time (RFC 4517 §3.3.13), without its fraction.
pub(super) fn unix_seconds(text: &str) -> Option<i64> {
    let (digits, rest) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    if ![10, 12, 14].contains(&digits.len()) {
        return None;
    }

    let digits = format!("{digits:0<14}");
    let field = |at: usize| digits.get(at..at + 2)?.parse::<i8>().ok();
    let year = digits.get(..4)?.parse().ok()?;
    let local = DateTime::new(year, field(4)?, field(6)?, field(8)?, field(10)?, field(12)?, 0).ok()?;

    let offset = match rest.trim_start_matches(|c: char| c == '.' || c == ',' || c.is_ascii_digit()) {
        "Z" => 0,
        zone if [3, 5].contains(&zone.len()) => format!("{zone:0<5}").parse::<i64>().ok()?,
        _ => return None,
    };

    let epoch = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);
    Some(local.duration_since(epoch).as_secs() - offset / 100 * 3600 - offset % 100 * 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2024-01-01T00:00:00Z
    const NOW: i64 = 1_704_067_200;

    fn standing(attributes: &[(&str, &str)]) -> Standing {
        let attributes = attributes.iter().map(|(name, value)| ((*name).to_owned(), vec![(*value).to_owned()]));

        Standing::at(&Person { attributes: attributes.collect(), ..Person::default() }, NOW)
    }

    #[test]
    fn locks_and_expiry_end_an_account() {
        for (attribute, active, ended) in [
            ("pwdAccountLockedTime", "20231231235900Z", "000001010000Z"),
            ("pwdEndTime", "99991231235959Z", "20231231235959.5Z"),
            ("pwdStartTime", "2023010100Z", "2025010100Z"),
            ("shadowExpire", "-1", "19723"),
            ("nsAccountLock", "false", "TRUE"),
            ("ds-pwp-account-expiration-time", "20231231233000-01", "20240101012900+0130"),
        ] {
            assert_eq!(standing(&[(attribute, active)]), Standing::Active, "{attribute}");
            assert_eq!(standing(&[(attribute, ended)]), Standing::Ended, "{attribute}");
        }
        assert_eq!(standing(&[("pwdEndTime", "soon")]), Standing::Unknown("pwdEndTime"));
    }

    #[test]
    fn an_account_in_active_directory_needs_its_flags_and_its_expiry() {
        let with = |flags: &str, end: &str| standing(&[(ACCOUNT_CONTROL, flags), (ACCOUNT_EXPIRES, end)]);

        assert_eq!(with("512", "0"), Standing::Active);
        assert_eq!(with("512", "9223372036854775807"), Standing::Active);
        assert_eq!(with("514", "0"), Standing::Ended);
        assert_eq!(with("512", "132000000000000000"), Standing::Ended);
        assert_eq!(standing(&[(ACCOUNT_EXPIRES, "0")]), Standing::Unknown(ACCOUNT_CONTROL));
        assert_eq!(standing(&[(ACCOUNT_CONTROL, "512")]), Standing::Unknown(ACCOUNT_EXPIRES));
        assert_eq!(standing(&[(ACCOUNT_CONTROL, "514")]), Standing::Ended);
    }
}
