//! Conversion of named fields to a user. All formats pass through here, so they know the same names, and report the
//! same losses.

use super::{
    UserOptions,
    account_state::{Rule, State},
    placeholders,
};
use quorate_app::state::{
    attributes,
    user_profile::{self, MAIL, PASSWORD, PASSWORD_RESET, STATUS, SUBJECT, Status, UNVERIFIED_MAIL, USERNAME},
};
use quorate_authn::directory::imported::ImportedEntry;
use quorate_authn::journey::nodes::oath::imported::{self, ImportedDevice};
use quorate_base::text::spelling;
use quorate_commands::transfer::variables;
use quorate_crest::Object;
use quorate_crypto::{password_schemes, passwords};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Start of each note that calls a user inactive.
const INACTIVE: &str = "it is inactive";

/// Meaning of a field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Username,
    Subject,
    /// A password, or its hash.
    Password,
    Hash,
    Enabled,
    Disabled,
    /// Another field that can close the account or restrict its login.
    State(Rule),
    MailVerified,
    Temporary,
    Groups,
    Attribute(String),
    /// Bookkeeping of the other system, or ignored on request.
    Ignored,
    Unknown,
}

/// Folded names of what other systems record for their own use.
const BOOKKEEPING: &str = "objectclass structuralobjectclass entryuuid entrycsn entrydn etag creatorsname modifiersname \
    createtimestamp modifytimestamp createdtimestamp createdat updatedat pwdchangedtime dssynchist subschemasubentry \
    hassubordinates numsubordinates contextcsn pwdfailuretime pwdhistory pwdlastsuccess pwdgraceusetime nsuniqueid \
    entryid parentid entryusn passwordretrycount retrycountresettime passwordexpwarned passwordgraceusertime \
    krblastpwdchange krblastfailedauth krblastsuccessfulauth krbloginfailedcount krbextradata mepmanagedentry \
    shadowmin shadowmax shadowwarning shadowinactive shadowflag instancetype whencreated whenchanged usncreated \
    usnchanged objectcategory distinguishedname badpwdcount badpasswordtime lastlogon lastlogoff lastlogontimestamp \
    logoncount codepage countrycode samaccounttype dscorepropagationdata iscriticalsystemobject admincount \
    showinadvancedviewonly msdssupportedencryptiontypes logintime lastlogintime loginintruderattempts revision";

/// Returns a name without the differences that people do not mean: `E-Mail` is `email`.
pub(super) fn folded(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Parses the value of `--map`.
pub(super) fn mapping(text: &str) -> Result<(String, String), &'static str> {
    match text.rsplit_once('=') {
        Some((from, to)) if to.is_empty() || Target::named(to) != Target::Unknown => Ok((folded(from), to.to_owned())),
        _ => Err(
            "write FROM=TO, where TO is username, subject, passwordHash, enabled, groups, an attribute or custom-NAME",
        ),
    }
}

impl Target {
    pub fn of(name: &str, options: &UserOptions) -> Self {
        match options.mappings.iter().find(|(from, _)| *from == folded(name)) {
            Some((_, to)) if to.is_empty() => Self::Ignored,
            Some((_, to)) => Self::named(to),
            None => Self::named(name),
        }
    }

    fn named(name: &str) -> Self {
        let attribute = |name: &str| Self::Attribute(name.to_owned());
        // An attribute of LDAP can have options after a semicolon.
        if let Some(rule) = Rule::named(&folded(name.split(';').next().unwrap_or_default())) {
            return Self::State(rule);
        }
        match folded(name).as_str() {
            "username" | "user" | "login" | "loginname" | "samaccountname" => Self::Username,
            "subject" | "sub" | "id" | "userid" | "fridmuuid" => Self::Subject,
            "password" | "userpassword" => Self::Password,
            "passwordhash" | "hashedpassword" | "hash" => Self::Hash,
            "enabled" | "isenabled" | "accountenabled" | "active" | "isactive" | "status" | "accountstatus"
            | "inetuserstatus" | "orclisenabled" => Self::Enabled,
            "disabled" | "inactive" | "blocked" | "locked" | "suspended" | "nsaccountlock" | "dspwpaccountdisabled" => {
                Self::Disabled
            }
            "emailverified" | "mailverified" => Self::MailVerified,
            "pwdreset" => Self::Temporary,
            "groups" | "group" => Self::Groups,
            "email" | "emailaddress" => attribute(MAIL.name),
            "firstname" => attribute(user_profile::GIVEN_NAME.name),
            "lastname" | "surname" | "familyname" => attribute(user_profile::SURNAME.name),
            "name" | "fullname" => attribute(user_profile::COMMON_NAME.name),
            "phone" | "phonenumber" => attribute(user_profile::TELEPHONE_NUMBER.name),
            "locale" => attribute(user_profile::PREFERRED_LOCALE.name),
            other if BOOKKEEPING.split(' ').any(|known| known == other) => Self::Ignored,
            other => {
                let declared = user_profile::editable().find(|known| known.eq_ignore_ascii_case(other));
                declared
                    .map(Into::into)
                    .or_else(|| attributes::canonical(name.trim()))
                    .map_or(Self::Unknown, |known| attribute(&known))
            }
        }
    }

    /// Whether the field can provide the user name.
    pub fn is_name(&self) -> bool {
        *self == Self::Username
            || matches!(self, Self::Attribute(name) if [MAIL.name, user_profile::UID.name].contains(&name.as_str()))
    }
}

/// User as a file has it.
#[derive(Default)]
pub(super) struct Fields {
    /// Place in the file, such as `line 7`.
    pub position: String,
    pub dn: Option<String>,
    /// DNs of groups that the directory lists at the user.
    pub member_of: Vec<String>,
    /// Its entry in a directory.
    pub entry: Option<ImportedEntry>,
    /// The ID of its account at each identity provider.
    pub links: BTreeMap<String, String>,
    pub values: Vec<(String, String)>,
    /// The record of Auth0, which may have to be merged with one in another file.
    pub auth0_record: Option<Value>,
    /// The record of Keycloak, until the rules of its realm are applied.
    pub keycloak_record: Option<Value>,
    pub factors: Factors,
    /// Reasons for which the import closes the account, although the source may not have.
    pub closures: Vec<String>,
    /// Whether the source is known to accept no password of this user.
    pub is_password_withdrawn: bool,
    pub notes: Vec<String>,
    /// Reason why the user cannot be imported.
    pub problem: Option<String>,
}

/// Second factors of a user at the source.
#[derive(Default)]
pub(super) struct Factors {
    devices: Vec<ImportedDevice>,
    /// Descriptions of those that cannot be imported.
    lost: Vec<String>,
    /// Whether the user must enroll one if there is none, whatever the realm's MFA policy is.
    pub is_required: bool,
    /// Whether the source has no others, so that the server removes those of earlier imports.
    pub is_complete: bool,
}

impl Factors {
    /// Adds a second factor: the device, if it is an authenticator app that can be read.
    pub fn add(&mut self, description: String, device: Option<ImportedDevice>) {
        match device.filter(|device| device.check().is_ok()) {
            Some(device) => self.devices.push(device),
            None if self.lost.contains(&description) => {}
            None => self.lost.push(description),
        }
    }

    pub const fn is_empty(&self) -> bool {
        self.devices.is_empty() && self.lost.is_empty()
    }
}

/// User as the server takes it.
#[derive(Default)]
pub(super) struct User {
    pub position: String,
    pub dn: Option<String>,
    /// DNs of groups that the directory lists at the user.
    pub member_of: Vec<String>,
    /// Its entry in a directory.
    pub entry: Option<ImportedEntry>,
    /// The ID of its account at each identity provider.
    pub links: BTreeMap<String, String>,
    pub body: Object,
    pub groups: Vec<String>,
    pub notes: Vec<String>,
    pub problem: Option<String>,
    /// Whether the file has a password in plain text that is left out, because the option for it is missing.
    pub lacks_plain_password: bool,
    /// Each reason for which it is inactive. The server deactivates a user again for a reason that is new.
    pub inactive_reasons: Vec<String>,
    /// Whether the server removes the password that an earlier import stored.
    pub is_password_withdrawn: bool,
    /// Whether an earlier record has the same name or subject.
    pub is_duplicate: bool,
    is_unverified: bool,
    factors: Factors,
}

fn boolean(text: &str) -> Result<bool, &'static str> {
    // Spreadsheets translate TRUE and FALSE.
    match text.to_lowercase().as_str() {
        "true" | "t" | "yes" | "y" | "1" | "wahr" | "vrai" | "verdadero" => Ok(true),
        "false" | "f" | "no" | "n" | "0" | "falsch" | "faux" | "falso" => Ok(false),
        _ => Err("must be true or false"),
    }
}

fn is_enabled(text: &str) -> Result<bool, &'static str> {
    match text.to_lowercase().as_str() {
        "active" | "enabled" => Ok(true),
        "inactive" | "disabled" | "blocked" | "locked" | "suspended" | "deleted" => Ok(false),
        other => boolean(other).map_err(|_| "must be active, inactive, true or false"),
    }
}

/// Whether a text looks like a digest without the name of its scheme.
fn is_bare_digest(text: &str) -> bool {
    let is_hex = [32, 40, 56, 64, 96, 128].contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_hex || ([24, 28, 44, 88].contains(&text.len()) && text.ends_with('='))
}

impl Fields {
    pub fn at(position: String) -> Self {
        Self { position, ..Self::default() }
    }

    pub fn push(&mut self, name: &str, value: impl Into<String>) {
        self.values.push((name.to_owned(), value.into()));
    }

    /// Makes the user inactive.
    pub fn close(&mut self, reason: impl Into<String>) {
        self.closures.push(reason.into());
    }

    /// Adds a JSON value: each element of an array, and each member of an object as `name.member`.
    pub fn push_json(&mut self, name: &str, value: &Value) {
        match value {
            Value::Array(elements) => elements.iter().for_each(|element| self.push_json(name, element)),
            Value::Object(members) => {
                members.iter().for_each(|(member, value)| self.push_json(&format!("{name}.{member}"), value))
            }
            scalar => self.push(name, attributes::text(scalar).unwrap_or_default()),
        }
    }

    pub fn into_user(self, options: &UserOptions) -> User {
        let Self {
            position,
            dn,
            member_of,
            entry,
            links,
            values,
            factors,
            closures,
            is_password_withdrawn,
            notes,
            problem,
            ..
        } = self;
        let (mut user, mut dropped) = (
            User {
                position,
                dn,
                member_of,
                entry,
                links,
                notes,
                problem,
                is_password_withdrawn,
                factors,
                ..User::default()
            },
            std::collections::BTreeSet::new(),
        );
        closures.into_iter().for_each(|reason| user.close_because(reason));
        for (name, value) in &values {
            match Target::of(name, options) {
                Target::Enabled if value.trim().is_empty() => user.close(name, "is empty"),
                Target::MailVerified if value.trim().is_empty() => user.is_unverified = true,
                _ if value.trim().is_empty() => {}
                Target::State(rule) => user.set_state(name, rule.state(value.trim())),
                Target::Unknown => {
                    dropped.insert(name.as_str());
                }
                Target::Ignored => {}
                target => {
                    if let Err(problem) = user.set(target, value) {
                        user.problem.get_or_insert_with(|| format!("{name} {problem}"));
                    }
                }
            }
        }
        if !dropped.is_empty() {
            user.notes.push(format!("not imported: {} (see --map)", Vec::from_iter(dropped).join(", ")));
        }
        if user.name().is_empty() && values.iter().any(|(name, _)| Target::of(name, options) == Target::Username) {
            user.notes.push("its user name is empty, so its uid or mail is used".to_owned());
        }
        if !options.plain_passwords && user.plain_password().is_some() {
            user.lacks_plain_password = true;
            user.drop_password("its password is in plain text, and is left out (see --plain-passwords)");
        }
        user.complete();
        user
    }
}

impl User {
    pub fn name(&self) -> &str {
        USERNAME.get(&self.body).unwrap_or_default()
    }

    /// Returns the password if it is not a hash.
    pub fn plain_password(&self) -> Option<&str> {
        PASSWORD.hash(&self.body).filter(|password| password_schemes::of(password).is_none())
    }

    /// Imports the user without a password.
    pub fn drop_password(&mut self, note: &str) {
        self.body.insert(PASSWORD.name.into(), Value::Null);
        self.notes.push(note.to_owned());
    }

    /// Makes the user inactive because of a field.
    fn close(&mut self, field: &str, cause: &str) {
        self.close_because(format!("{field} {cause}"));
    }

    fn close_because(&mut self, reason: String) {
        self.set_active(false);
        self.notes.push(format!("{INACTIVE}, because {reason}"));
        self.inactive_reasons.push(reason);
    }

    /// Takes over the source's own switch for the account.
    fn set_enabled(&mut self, is_enabled: bool) {
        self.set_active(is_enabled);
        self.inactive_reasons.extend((!is_enabled).then(|| "it is disabled".to_owned()));
    }

    /// Adds the server's message to the notes. If it says that the user stays active, it replaces those that disagree.
    pub fn add_server_message(&mut self, message: String) {
        if message.starts_with("it stays active") {
            self.notes.retain(|note| !note.starts_with(INACTIVE));
        }
        self.notes.push(message);
    }

    fn set_state(&mut self, field: &str, state: State) {
        match state {
            // So that a later import opens an account that this field has closed.
            State::Open => self.set_active(true),
            State::Closed(cause) => self.close(field, cause),
            State::ClosesOn(date) => {
                self.set_active(true);
                self.notes.push(format!(
                    "{field} ends the account on {date}, which is not enforced here: deactivate it then"
                ));
            }
            State::MustChangePassword => PASSWORD_RESET.set(&mut self.body, Some("true")),
            State::HasSecondFactor => self.factors.add(field.to_owned(), None),
        }
    }

    /// Errors never quote the value: in a shifted row, any field may be the password.
    fn set(&mut self, target: Target, exact: &str) -> Result<(), &'static str> {
        let value = &*spelling::composed(exact.trim());
        if value.contains('\0') {
            return Err("has a NUL character");
        }
        if value.contains(char::REPLACEMENT_CHARACTER) {
            return Err("has bytes that are invalid in the file's encoding: see --encoding");
        }
        match target {
            Target::Username | Target::Subject if placeholders::is_reformatted_number(value) => {
                return Err("is a number that a spreadsheet has rounded or reformatted: format the column as text");
            }
            Target::Username => self.set_once(USERNAME.name, value)?,
            Target::Subject => self.set_once(SUBJECT.name, value)?,
            Target::Password | Target::Hash if placeholders::is_locked_password(value) => {
                self.close("its password", "is locked");
            }
            Target::Password | Target::Hash if placeholders::is_no_password(value) => {
                self.notes.push("its password is masked or marked as unusable".to_owned());
            }
            Target::Password | Target::Hash if password_schemes::of(value).is_some() => {
                match passwords::why_unusable(value).zip(password_schemes::of(value)) {
                    Some((cause, scheme)) => {
                        self.notes.push(format!("its password is left out, because {scheme} {cause}"))
                    }
                    None => self.set_once(PASSWORD.name, value)?,
                }
            }
            Target::Password if variables::is_variable(value) => {
                // An earlier import may have stored it.
                self.is_password_withdrawn = true;
                self.notes.push("its password is left out, because it looks like a variable of a template".to_owned());
            }
            Target::Password if !is_bare_digest(value) => self.set_once(PASSWORD.name, exact)?,
            Target::Password | Target::Hash => {
                let note = "its password is left out, because it is a hash that does not name its scheme: add a prefix such as {SSHA256}";
                self.notes.push(note.to_owned());
            }
            Target::Enabled => self.set_enabled(is_enabled(value)?),
            Target::Disabled => self.set_enabled(!boolean(value)?),
            Target::MailVerified => self.is_unverified = !boolean(value)?,
            Target::Temporary => {
                let is_temporary = boolean(value)? || PASSWORD_RESET.first(&self.body).is_some();
                PASSWORD_RESET.set(&mut self.body, is_temporary.then_some("true"));
            }
            Target::Groups => self.groups.push(value.to_owned()),
            Target::Attribute(name) => {
                if let Value::Array(values) = self.body.entry(name).or_insert_with(|| json!([]))
                    && values.last().is_none_or(|last| last != value)
                {
                    values.push(value.into());
                }
            }
            Target::State(_) | Target::Ignored | Target::Unknown => {}
        }
        Ok(())
    }

    fn set_once(&mut self, name: &str, value: &str) -> Result<(), &'static str> {
        match *self.body.entry(name).or_insert_with(|| value.into()) == value {
            true => Ok(()),
            false => Err("contradicts another value of this user: keep one of them"),
        }
    }

    /// One field that disables the account is enough.
    fn set_active(&mut self, is_active: bool) {
        let status = if is_active { STATUS.get(&self.body) } else { Status::Inactive };
        STATUS.set(&mut self.body, status);
    }

    /// Sends the devices along. A user who would lose the only second factor is inactive: otherwise the password would be
    /// enough to sign in, and to enroll another factor.
    fn complete_factors(&mut self) {
        let Factors { devices, lost, is_required, is_complete } = std::mem::take(&mut self.factors);
        if is_required {
            self.body.insert(imported::REQUIRED_MEMBER.into(), true.into());
        }

        let lost = Some(lost.join(", ")).filter(|lost| !lost.is_empty());
        if is_complete || !devices.is_empty() {
            self.body.insert(imported::MEMBER.into(), json!(devices));
        }
        if !devices.is_empty() {
            self.notes.extend(lost.map(|lost| format!("of its second factors, {lost} is not imported")));
        } else if let Some(lost) = lost {
            let advice =
                "cannot be imported: set mfaPolicy to required, and activate it when its user is ready to enroll";
            self.close(&format!("its second factor ({lost})"), advice);
        }
    }

    fn complete(&mut self) {
        self.complete_factors();
        let body = &mut self.body;
        match USERNAME.get(body).or(user_profile::UID.first(body)).or(MAIL.first(body)).map(str::to_owned) {
            Some(name) => USERNAME.set(body, &name),
            None => {
                self.problem.get_or_insert_with(|| "there is no username, uid or mail: see --map".to_owned());
            }
        }
        if self.is_unverified
            && let Some(addresses) = MAIL.stored(body).cloned()
        {
            body.insert(UNVERIFIED_MAIL.name.into(), addresses);
        }
        let names: Vec<&str> =
            [user_profile::GIVEN_NAME, user_profile::SURNAME].iter().filter_map(|part| part.first(body)).collect();
        if let Some(full_name) = Some(names.join(" ")).filter(|name| !name.is_empty()) {
            body.entry(user_profile::COMMON_NAME.name).or_insert_with(|| json!([full_name]));
        }
        if !body.contains_key(PASSWORD.name) {
            body.insert(PASSWORD.name.into(), Value::Null);
            let is_explained = self.notes.iter().any(|note| note.starts_with("its password is left out"));
            self.notes.extend((!is_explained).then(|| "it has no password in the file".to_owned()));
        }
    }
}
