//! Users and groups from other systems: LDIF, CSV, and exports of Keycloak and Auth0.
//!
//! | step                                               | where                                  |
//! |----------------------------------------------------|----------------------------------------|
//! | the format of a file is detected                   | [`format_of_file`]                     |
//! | bytes become text, with a limit for each record    | `input`                                |
//! | text becomes records with named fields             | `ldif`, `csv`, `auth0`, `keycloak`     |
//! | fields become the attributes of a user             | `fields`                               |
//! | what closes an account at the source closes it here | `account_state`                        |
//! | marks for "no value" are no values                 | `placeholders`                         |
//! | users, then groups, go to the server in batches    | `upload`                               |
//!
//! Files are streamed, and each is read to its end before anything is written.

mod account_state;
mod auth0;
mod csv;
mod fields;
mod format;
mod index;
mod input;
mod json;
mod keycloak;
mod ldif;
mod placeholders;
mod report_texts;
mod upload;

pub use format::{format_of_file, format_of_text};
pub use keycloak::KeycloakOptions;
pub(crate) use keycloak::{Applications, Clients, Export as KeycloakExport, ImportedClient, Target};
pub use quorate_commands::transfer::user_format::Format;
pub(crate) use upload::upload;

use clap::Args;
use encoding_rs::Encoding;
use fields::Fields;
use input::Input;
use quorate_crest::Object;
use std::{
    fs::File,
    io::{self, Read},
    path::{Path, PathBuf},
};

/// Options for files with users.
#[derive(Clone, Debug, Default, Args)]
pub struct UserOptions {
    /// For users: import a column or attribute under another name, such as `entryUUID=subject`; `NAME=` ignores it
    #[arg(long = "map", value_name = "FROM=TO", value_parser = fields::mapping)]
    pub mappings: Vec<(String, String)>,
    /// For users: encoding of the files, such as windows-1250 or shift_jis; detected by default
    #[arg(long, value_name = "NAME", value_parser = encoding)]
    pub encoding: Option<&'static Encoding>,
    /// For users: import passwords that are in plain text; by default, such users get no password
    #[arg(long)]
    pub plain_passwords: bool,
    /// For users: an object class of people in LDIF, beside the usual ones; may be repeated
    #[arg(long = "person-class", value_name = "NAME")]
    pub person_classes: Vec<String>,
    /// For users: restore users, groups, memberships and clients that were removed after an earlier import
    #[arg(long)]
    pub restore_deleted: bool,
}

fn encoding(label: &str) -> Result<&'static Encoding, &'static str> {
    Encoding::for_label_no_replacement(label.as_bytes()).ok_or("use a name such as utf-8, windows-1252 or macintosh")
}

/// Part of a file.
enum Record {
    User(Fields),
    Group(Group),
    /// What a file of Keycloak has apart from its users. It is the file's last record.
    Keycloak(keycloak::Part),
    /// Name of the realm in the other system.
    Realm(String),
    /// The other system lets users sign in with their email address.
    EmailLogin,
    /// Something that is not imported.
    Skipped {
        object: String,
        why: String,
    },
}

/// Group, as a file declares it. A large one comes in several parts.
#[derive(Default)]
struct Group {
    name: String,
    /// DN or path, which tells apart groups with the same name.
    origin: String,
    description: Option<String>,
    members: Vec<Member>,
    /// Names of the groups that contain it.
    parents: Vec<String>,
    notes: Vec<String>,
}

/// Reference to a user or group of the same import.
enum Member {
    Dn(String),
    Name(String),
}

/// Receiver of records. An error ends the reading.
type Sink<'s> = dyn FnMut(Record) -> io::Result<()> + 's;

fn malformed(line: u64, problem: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("line {line}: {problem}"))
}

fn parse(format: Format, input: Input<'_>, options: &UserOptions, sink: &mut Sink<'_>) -> io::Result<()> {
    match format {
        Format::Ldif => ldif::read(input, options, sink),
        Format::Csv => csv::read(input, options, sink),
        Format::Auth0 => auth0::read(input, sink),
        Format::Keycloak => keycloak::read(input, sink),
    }
}

/// Returns the users in a text, as they would be sent to the server, or the reason why one would not.
///
/// # Errors
/// If the text is malformed.
pub fn preview(format: Format, text: impl Read) -> io::Result<Vec<Result<Object, String>>> {
    let (options, mut users) = (UserOptions::default(), Vec::new());
    parse(format, Input::new(text, encoding_rs::UTF_8), &options, &mut |record| {
        if let Record::User(fields) = record {
            let user = fields.into_user(&options);
            users.push(user.problem.map_or(Ok(user.body), Err));
        }
        Ok(())
    })?;
    Ok(users)
}

/// File with users whose syntax was checked.
pub(crate) struct UserFile {
    pub path: PathBuf,
    /// Configuration in a file of Keycloak, until it is joined with that of the other files.
    keycloak: Option<keycloak::Part>,
    format: Format,
    encoding: &'static Encoding,
    users: u64,
    has_groups: bool,
    realm: Option<String>,
}

/// Rejects files of several Keycloak realms, whose users would be mixed in one realm.
pub(crate) fn check_one_realm(files: &[UserFile]) -> Result<(), String> {
    let realms: std::collections::BTreeSet<&str> = files.iter().filter_map(|file| file.realm.as_deref()).collect();
    match realms.len() {
        0 | 1 => Ok(()),
        _ => Err(format!(
            "the files have the Keycloak realms {}: import one at a time, with --realm",
            Vec::from_iter(realms).join(", ")
        )),
    }
}

/// Takes the configuration out of the files of Keycloak; `None` if there are no such files.
pub(crate) fn take_keycloak_export(files: &mut [UserFile]) -> Result<Option<KeycloakExport>, String> {
    KeycloakExport::join(files.iter_mut().filter_map(|file| Some((file.path.clone(), file.keycloak.take()?))))
}

impl UserFile {
    /// Reads a file to its end.
    pub fn check(path: &Path, format: Format, options: &UserOptions) -> io::Result<Self> {
        let encoding = options.encoding.map_or_else(|| input::detect_encoding(path), Ok)?;
        let file =
            Self { path: path.to_owned(), keycloak: None, format, encoding, users: 0, has_groups: false, realm: None };
        let mut keycloak = None;
        let mut users = 0;
        let mut has_groups = false;
        let mut realm = None;
        file.read(options, &mut |record| {
            match record {
                Record::User(_) => users += 1,
                Record::Group(_) => has_groups = true,
                Record::Keycloak(part) => keycloak = Some(part),
                Record::Realm(name) => realm = Some(name),
                Record::Skipped { .. } | Record::EmailLogin => {}
            }
            Ok(())
        })?;
        Ok(Self { keycloak, users, has_groups, realm, ..file })
    }

    /// Whether it has nothing to import. One of a set of LDIF files may have only containers.
    pub fn is_empty(&self) -> bool {
        self.users == 0 && !self.has_groups && self.format != Format::Keycloak
    }

    fn read(&self, options: &UserOptions, sink: &mut Sink<'_>) -> io::Result<()> {
        parse(self.format, Input::new(File::open(&self.path)?, self.encoding), options, sink)
    }
}

#[cfg(test)]
mod tests;
