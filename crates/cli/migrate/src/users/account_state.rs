//! The ways in which other systems close an account or restrict its login. All formats use this table, because tables
//! are often exports of directories.

use jiff::{
    Timestamp,
    civil::{Date, DateTime},
    tz::TimeZone,
};

/// Meaning of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rule {
    /// Any value closes the account.
    Closed,
    /// Any value but zero or false closes it.
    ClosedIfSet,
    /// The time at which it closes.
    Ends(Clock),
    /// The time at which it opens.
    Starts,
    /// The time until which it is locked. The start of 1970 means until an administrator unlocks it.
    LockedUntil,
    /// The bits of Active Directory's `userAccountControl`.
    AccountControl,
    /// The letters of Samba's `sambaAcctFlags`.
    SambaFlags,
    /// A role of 389 Directory Server, some of which disable their members.
    Role,
    /// The time at which the password must be changed.
    PasswordEnds,
    /// The time of the last password change, or zero if the password must be changed.
    PasswordChanged,
    /// Any value but zero or false says that the user has a second factor.
    SecondFactor,
    /// FreeIPA's ways to sign in, of which all but two need more than a password.
    AuthenticationType,
}

/// Notation of a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Clock {
    /// Generalized time (RFC 4517 §3.3.13), ISO 8601, or seconds since 1970.
    Text,
    /// Days since 1970.
    Days,
    /// Units of 100 ns since 1601.
    Windows,
}

/// Fields by their [folded](super::fields::folded) names. Those that are simply true or false are among the
/// [targets](super::fields::Target).
const RULES: [(Rule, &str); 14] = [
    // OpenLDAP and ForgeRock DS.
    (Rule::Closed, "pwdaccountlockedtime"),
    // Active Directory, eDirectory, IBM, and tables.
    (
        Rule::ClosedIfSet,
        "lockouttime isdeleted msdsuseraccountdisabled logindisabled lockedbyintruder ibmpwdaccountlocked deleted \
         deletedat disabledat lockedat bannedat banned isdisabled islocked isblocked accountdisabled accountlocked",
    ),
    // ForgeRock DS and AM, OpenLDAP, FreeIPA, eDirectory, Samba, Oracle, and tables.
    (
        Rule::Ends(Clock::Text),
        "dspwpaccountexpirationtime iplanetamuseraccountlife pwdendtime krbprincipalexpiration loginexpirationtime \
         sambakickofftime orclactiveenddate expires expiresat expiry expirydate expirationdate accountexpirationdate \
         validuntil",
    ),
    (Rule::Ends(Clock::Days), "shadowexpire"),
    (Rule::Ends(Clock::Windows), "accountexpires"),
    (Rule::Starts, "pwdstarttime loginactivationtime orclactivestartdate validfrom"),
    (Rule::LockedUntil, "accountunlocktime lockeduntil"),
    (Rule::AccountControl, "useraccountcontrol msdsuseraccountcontrolcomputed"),
    (Rule::SambaFlags, "sambaacctflags"),
    (Rule::Role, "nsroledn nsrole"),
    (Rule::PasswordEnds, "passwordexpirationtime krbpasswordexpiration dspwppasswordexpirationtime"),
    (Rule::PasswordChanged, "pwdlastset shadowlastchange sambapwdlastset"),
    // AM, OpenLDAP, Auth0, and tables.
    (
        Rule::SecondFactor,
        "oathdeviceprofiles pushdeviceprofiles webauthndeviceprofiles oathtotptoken oathhotptoken multifactor mfa \
         mfaenabled 2fa 2faenabled twofactorenabled totp totpenabled totpsecret otpsecret",
    ),
    (Rule::AuthenticationType, "ipauserauthtype"),
];

/// What a field says about an account today.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum State {
    Open,
    /// Holds the end of a sentence that starts with the field's name.
    Closed(&'static str),
    ClosesOn(Date),
    MustChangePassword,
    HasSecondFactor,
}

impl Rule {
    pub fn named(folded: &str) -> Option<Self> {
        RULES.iter().find(|(_, names)| names.split(' ').any(|name| name == folded)).map(|(rule, _)| *rule)
    }

    /// Reads the value of a field. One that cannot be read closes the account.
    pub fn state(self, value: &str) -> State {
        self.read(value, utc(Timestamp::now())).unwrap_or(State::Closed("cannot be read"))
    }

    fn read(self, value: &str, now: DateTime) -> Option<State> {
        const LOCKED: State = State::Closed("says that the account is locked or disabled");
        let when = |holds: bool, state: State| if holds { state } else { State::Open };
        let lower = value.to_lowercase();
        let is_set = !["0", "false", "f", "no", "n", "none", "off", "disabled", "[]"].contains(&&*lower);
        Some(match self {
            Self::Closed => LOCKED,
            Self::ClosedIfSet => when(is_set || lower == "disabled", LOCKED),
            Self::Ends(clock) => match clock.read(&lower)? {
                end if end <= now => State::Closed("says that the account has expired"),
                end => when(end.year() < DateTime::MAX.year(), State::ClosesOn(end.date())),
            },
            Self::Starts => when(is_set && Clock::Text.read(&lower)? > now, State::Closed("is in the future")),
            Self::LockedUntil if !is_set => State::Open,
            Self::LockedUntil => Clock::Text.read(&lower).map(|end| when(end > now || end.year() == 1970, LOCKED))?,
            Self::AccountControl => account_control(value.parse().ok()?, LOCKED),
            Self::SambaFlags => when(value.contains(['D', 'L']), LOCKED),
            Self::Role => when(lower.contains("nsmanageddisabledrole") || lower.contains("nsdisabledrole"), LOCKED),
            Self::PasswordEnds => when(Clock::Text.read(&lower)? <= now, State::MustChangePassword),
            Self::PasswordChanged => when(value == "0", State::MustChangePassword),
            Self::SecondFactor => when(is_set, State::HasSecondFactor),
            Self::AuthenticationType => when(!["password", "hardened"].contains(&&*lower), State::HasSecondFactor),
        })
    }
}

fn account_control(flags: i64, locked: State) -> State {
    const DISABLED_OR_LOCKED_OUT: i64 = 0x2 | 0x10;
    const SMARTCARD_REQUIRED: i64 = 0x4_0000;
    const PASSWORD_EXPIRED: i64 = 0x80_0000;
    let states = [
        (DISABLED_OR_LOCKED_OUT, locked),
        (SMARTCARD_REQUIRED, State::HasSecondFactor),
        (PASSWORD_EXPIRED, State::MustChangePassword),
    ];
    states.into_iter().find(|(bits, _)| flags & bits != 0).map_or(State::Open, |(_, state)| state)
}

fn utc(time: Timestamp) -> DateTime {
    TimeZone::UTC.to_datetime(time)
}

impl Clock {
    /// Reads a time in lower case. "Never" is the latest time.
    fn read(self, text: &str) -> Option<DateTime> {
        const DAY: i64 = 86_400;
        const SECONDS_FROM_1601: i64 = 11_644_473_600;
        // Dates such as 20200101 and 202001011200 are not seconds.
        let number = text.parse::<i64>().ok().filter(|_| self != Self::Text || ![8, 12, 14].contains(&text.len()));
        let seconds = match (self, number) {
            (_, None) if text == "never" => i64::MAX,
            (_, None) => return written_time(text),
            (Self::Days, Some(-1 | 99_999)) | (Self::Windows, Some(0)) => i64::MAX,
            (Self::Text, Some(0 | 0x7fff_ffff)) => i64::MAX,
            (Self::Days, Some(days)) => days.saturating_mul(DAY),
            (Self::Windows, Some(units)) => units / 10_000_000 - SECONDS_FROM_1601,
            // Too large for seconds, so these are milliseconds.
            (Self::Text, Some(millis @ 100_000_000_000..)) => millis / 1000,
            (Self::Text, Some(seconds)) => seconds,
        };
        Some(Timestamp::from_second(seconds.max(0)).map_or(DateTime::MAX, utc))
    }
}

/// Reads generalized time, or a date with the year first. A time without an offset is in UTC.
fn written_time(text: &str) -> Option<DateTime> {
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    let text = match text.split_at(digits) {
        (all, zone) if digits > 8 => format!("{}T{}{zone}", all.get(..8)?, all.get(8..)?),
        _ => text.replace('/', "-"),
    };
    let exact = text.parse::<Timestamp>().ok().map(utc);
    exact.or_else(|| text.trim_end_matches('z').parse().ok())
}

/// Returns the day on which shadow(5) closes an account whose password has not been changed, in days since 1970.
pub(super) fn shadow_end<'v>(value: impl Fn(&str) -> Option<&'v str>) -> Option<i64> {
    let days = |name| value(name)?.parse::<i32>().ok().filter(|days| *days >= 0).map(i64::from);
    let changed = days("shadowLastChange").filter(|day| *day > 0)?;
    Some(changed + days("shadowMax").filter(|days| *days < 99_999)? + days("shadowInactive")?)
}
