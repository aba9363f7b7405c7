//! Reads files and directories before anything is written.
//!
//! A file named on the command line must be an export or a declaration. Directories may contain other files: JSON files
//! are listed in the report, and unrelated YAML files are skipped.

use super::only_stored;
use crate::{
    admin::Expected,
    in_realm::RealmOption,
    transfer::{
        self, Contents, DefaultRealm, Item, Kind, Realm, SkippedObject, Unreadable, amster,
        config_manager::Location,
        declarations::{self, Version, all_errors, detection},
        input::{self, MAX_FILE},
        microservices,
        placeholder_script::Placeholder,
        placeholders, realm_named, realm_of_key, references, script_conversion, scripts, shipped_scripts,
        user_format::{self, DetectUsers},
        yaml::{self, Node},
    },
};
use clap::Args;
use quorate_base::{secret::Secret, text::file};
use quorate_crest::Object;
use quorate_scripts::{built_in, model::MAX_SOURCE_BYTES};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap, hash_map::Entry},
    fs, io,
    path::{Path, PathBuf},
};

/// Maximum directory depth, because symbolic links may form cycles.
const MAX_DEPTH: usize = 16;

/// Values that files leave open.
#[derive(Clone, Debug, Default, Args)]
pub struct FileOptions {
    /// Realm for files that do not specify one
    #[command(flatten)]
    pub realm: RealmOption,
    /// Create this realm of API files, fr-config-manager or imported users if it does not exist; may be repeated
    #[arg(long, value_name = "REALM")]
    pub create_realm: Vec<String>,
    /// Value for the placeholder &{NAME} in the files; may be repeated
    #[arg(long = "set", value_name = "NAME=VALUE", value_parser = placeholders::assignment)]
    pub values: Vec<(String, String)>,
    /// Directory with a file NAME for each &{secret:NAME} [default: the variables SECRET_NAME]
    #[arg(long, value_name = "DIR")]
    pub secrets: Option<PathBuf>,
}

/// Export, or document of a declaration.
struct Source {
    path: PathBuf,
    /// Whether the file was named on the command line, not found in a directory.
    named: bool,
    object: Object,
    format: Format,
    /// What was lost in reading it.
    notes: Vec<String>,
    /// State that its objects must have on the server.
    expected: Expected,
}

enum Format {
    /// Export, or JSON in an unknown format.
    Export,
    /// Declaration, with its lines if they are known.
    Declaration(Option<Node>),
    /// File in a directory of fr-config-manager.
    ConfigManager(Location),
}

/// Files that were read, and files in directories that cannot be imported.
#[derive(Default)]
pub struct Sources {
    files: Vec<Source>,
    left: Vec<SkippedObject>,
    /// Entries of directories that were not read, because they are hidden, unrelated, or neither JSON nor YAML.
    pub unread: Vec<PathBuf>,
    /// Files with the users of other systems. They are not read yet.
    pub user_files: Vec<(PathBuf, user_format::Format)>,
    options: FileOptions,
    /// Whether references to secrets get a random value instead of theirs, for a read-only plan.
    pub(crate) skips_secrets: bool,
    /// Whether objects are returned as they are written, because the caller checks their fields.
    pub(crate) skips_checks: bool,
    /// Texts by name, if a caller has sent the files. Then nothing is read from the disk of this machine.
    uploaded: Option<BTreeMap<String, String>>,
}

/// Reads files; those in directories are sorted by name.
///
/// # Errors
/// The mistakes in all files named on the command line.
pub fn collect(named: &[PathBuf], options: &FileOptions, detect: DetectUsers) -> Result<Sources, Vec<String>> {
    let (sources, bad) = collect_readable(named, options, detect);

    if bad.is_empty() { Ok(sources) } else { Err(bad) }
}

/// Like [`collect`], but returns the other files beside the mistakes.
pub(crate) fn collect_readable(
    named: &[PathBuf],
    options: &FileOptions,
    detect: DetectUsers,
) -> (Sources, Vec<String>) {
    let (mut sources, mut bad) = (Sources { options: options.clone(), ..Sources::default() }, Vec::new());
    for path in named {
        let collected = match path.is_dir() {
            true => sources.directory(path, 0, detect).map_err(|error| error.to_string()),
            false => match detect(path) {
                Some(format) => {
                    sources.user_files.push((path.clone(), format));
                    Ok(())
                }
                None => read(path, true).map(|found| sources.files.extend(found)),
            },
        };
        bad.extend(collected.err().map(|error| format!("{}: {error}", path.display())));
    }
    (sources, bad)
}

fn read(path: &Path, named: bool) -> Result<Vec<Source>, String> {
    let mut sources = parsed(path, named, &input::read(path).map_err(|error| error.to_string())?)?;

    for source in sources.iter_mut().filter(|_| is_json(path)) {
        if let Some(location) = Location::of(path, &source.object) {
            source.format = Format::ConfigManager(location);
        }
    }
    Ok(sources)
}

/// Parses the text of a file.
fn parsed(path: &Path, named: bool, text: &str) -> Result<Vec<Source>, String> {
    let source = |object, format| Source {
        path: path.to_owned(),
        named,
        object,
        format,
        notes: Vec::new(),
        expected: Expected::Any,
    };
    let mut notes = Vec::new();
    if let Some(object) = microservices::read(text, &mut notes)? {
        return Ok(vec![Source { notes, ..source(object, Format::Export) }]);
    }
    match transfer::parse(text) {
        Ok(object) if !named && detection::is_json_schema(&object) => Ok(Vec::new()),
        Ok(object) if !detection::is_export(&object) && detection::is_declaration(&object) => {
            // Almost all JSON is also YAML, whose parser reports lines.
            let node = yaml::documents(text).ok().and_then(|mut nodes| nodes.pop());
            Ok(vec![source(object, Format::Declaration(node))])
        }
        Ok(object) => Ok(vec![source(object, Format::Export)]),
        Err(_) if is_yaml(path) || input::is_standard(path) || (!is_json(path) && detection::has_section(text)) => {
            let nodes = yaml::documents(text).map_err(|error| error.to_string())?;
            if nodes.is_empty() {
                return Err("is empty".to_owned());
            }
            let has_version = |node: &Node| node.get("version").is_some();
            if let Some(other) = nodes.iter().find(|node| !has_version(node)).filter(|_| nodes.iter().any(has_version))
            {
                let problem = "is missing, but another document of this file has it; add `version: 2` to each";
                return Err(format!("line {}: version: {problem}", other.line_of("")));
            }
            let document = |node: Node| match node.to_json() {
                Value::Object(object) => Ok(source(object, Format::Declaration(Some(node)))),
                _ => Err(format!("line {}: a document must be a mapping, such as `apis: …`", node.line_of(""))),
            };
            nodes.into_iter().map(document).collect()
        }
        Err(error) => Err(error.to_string()),
    }
}

/// Whether a YAML file is meant as a declaration, even if it has mistakes.
fn is_declaration(path: &Path) -> bool {
    // A file that cannot be opened is reported.
    let Ok(bytes) = file::read_bytes(path, MAX_FILE) else { return path.exists() };
    let text = file::decode(&bytes).unwrap_or_else(|_| String::from_utf8_lossy(&bytes));
    match yaml::documents(&text) {
        Ok(nodes) => nodes.iter().any(|node| node.to_json().as_object().is_some_and(detection::is_declaration)),
        Err(_) => detection::has_section(&text),
    }
}

/// Creates the entry for a file that cannot be imported. `broken` marks an error.
fn left(path: &Path, broken: bool, why: impl ToString) -> SkippedObject {
    SkippedObject {
        realm: "/".into(),
        what: "file".into(),
        id: path.display().to_string(),
        why: why.to_string(),
        broken,
    }
}

fn needs_import(format: user_format::Format) -> String {
    format!("is {format} with users, which only `quorate import FILE` reads")
}

/// Reason for skipping a file in a directory.
pub const NOT_READ: &str = "in a directory, only JSON files and API files are read: name it in the command, or move it";

/// Whether a file is for people or tools, so that nobody expects it to be imported.
fn is_accessory(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    is_hidden(path)
        || name.ends_with(".md")
        || ["readme", "license", "codeowners"].iter().any(|start| name.starts_with(start))
}

impl Sources {
    /// Whether there are no objects other than users of other systems.
    pub fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// Adds a client of another system. It is imported as those of any export.
    pub fn add_client(&mut self, path: &Path, id: String, body: Object, notes: Vec<String>, expected: Expected) {
        let object = Object::from_iter([("application".to_owned(), json!({ id: body }))]);

        self.files.push(Source { path: path.to_owned(), named: true, object, format: Format::Export, notes, expected });
    }

    /// Returns whether `--create-realm` names a realm, and leaves its creation to the caller.
    pub fn take_realm_to_create(&mut self, realm: &str) -> bool {
        self.options.create_realm.extract_if(.., |name| realm_named(name) == realm).count() > 0
    }

    /// Reads texts by file name. Those that end with `.js` or `.groovy` are scripts that the others refer to.
    ///
    /// # Errors
    /// The mistake in the first file that is no export.
    pub fn uploaded(
        texts: BTreeMap<String, String>,
        detect: fn(&Path, &str) -> Option<user_format::Format>,
    ) -> Result<Self, String> {
        let mut files = Vec::new();
        for (name, text) in texts.iter().filter(|(name, _)| !name.ends_with(".js") && !name.ends_with(".groovy")) {
            if let Some(format) = detect(Path::new(name), text) {
                return Err(format!("{name}: {}", needs_import(format)));
            }
            files.extend(parsed(Path::new(name), true, text).map_err(|error| format!("{name}: {error}"))?);
        }
        Ok(Self { files, uploaded: Some(texts), ..Self::default() })
    }

    fn directory(&mut self, directory: &Path, depth: usize, detect: DetectUsers) -> io::Result<()> {
        if depth > MAX_DEPTH {
            return Err(io::Error::other(format!("{} is more than {MAX_DEPTH} levels deep", directory.display())));
        }
        let inside: io::Result<Vec<PathBuf>> = fs::read_dir(directory)?.map(|entry| Ok(entry?.path())).collect();
        let mut inside = inside?;
        inside.sort();
        for path in inside {
            if is_hidden(&path) {
                self.unread.push(path);
            } else if path.is_dir() {
                self.directory(&path, depth + 1, detect)?;
            } else if let Some(format) = json_with_users(&path, detect) {
                self.user_files.push((path, format));
            } else if is_json(&path) || (is_yaml(&path) && is_declaration(&path)) {
                match read(&path, false) {
                    Ok(found) => self.files.extend(found),
                    Err(why) => self.left.push(left(&path, true, why)),
                }
            } else {
                self.unread.push(path);
            }
        }
        Ok(())
    }

    /// Describes the files below `roots` whose objects may be missed or given to the wrong realm because of their path.
    pub fn misplaced(&self, roots: &[PathBuf]) -> Vec<String> {
        let unread = self.unread.iter().filter_map(|path| Some((path, why_unread(path)?)));
        let relies_on_path = |source: &&Source| !amster::is_one(&source.object) && !source.object.contains_key("realm");
        let read = self.files.iter().filter(relies_on_path).map(|source| &source.path);
        let without_realm =
            read.filter(|path| roots.iter().any(|root| path.starts_with(root) && has_mistyped_realm(path, root)));
        let without_realm =
            without_realm.map(|path| (path, "its directory looks like a realm, but is not realm/root-NAME"));
        unread.chain(without_realm).map(|(path, why)| format!("{}: {why}", path.display())).collect()
    }

    /// Returns the objects of all files, without duplicates. `realm` is the default realm; `known` are the realms on
    /// the server.
    ///
    /// # Errors
    /// The mistakes in declarations, and in exports named on the command line.
    pub fn contents(self, realm: &str, known: &[Realm]) -> Result<Contents, Vec<String>> {
        let contents = self.contents_with_errors(realm, known);

        if contents.errors.is_empty() { Ok(contents) } else { Err(contents.errors) }
    }

    /// Like [`contents`](Self::contents), but returns the other objects beside the mistakes.
    pub(crate) fn contents_with_errors(self, realm: &str, known: &[Realm]) -> Contents {
        // Realms created by the files will exist when they are needed.
        let created = self.files.iter().flat_map(|source| transfer::realms_in(&source.object));
        let known: Vec<Realm> = known.iter().cloned().chain(created).collect();
        let (mut items, mut left_out, mut bad) = (Vec::new(), self.left, Vec::new());
        let (mut unknown, mut declared_realms) = (Vec::new(), BTreeSet::new());
        let mut realms_of_version_2 = BTreeSet::new();
        let mut notices = Vec::new();
        let mut as_written = Vec::new();
        let mut global_scripts = BTreeSet::new();
        let mut placeholder_scripts = Vec::new();
        bad.extend(
            self.user_files.iter().map(|(path, format)| format!("{}: {}", path.display(), needs_import(*format))),
        );
        let is_secret = |path: &Path| self.options.secrets.as_ref().is_some_and(|secrets| path.starts_with(secrets));
        let mut unread: BTreeSet<PathBuf> =
            self.unread.into_iter().filter(|path| !is_accessory(path) && !is_secret(path)).collect();
        let mut to_create: BTreeSet<Realm> = self.options.create_realm.iter().map(|name| realm_named(name)).collect();
        let values = placeholders::Values::of(&self.options.values);
        for Source { path, named, object, format, mut notes, expected } in self.files {
            unread.remove(&path);
            let place = place_of(&path, &object, realm, &known);
            let location = if let Format::ConfigManager(location) = &format { Some(location) } else { None };
            let script_base = location.map_or(path.as_path(), |location| location.script_base(&path));
            let found = match &format {
                Format::ConfigManager(location) => location.read(&object, realm, &values, &mut |name| {
                    unread.remove(&path.with_file_name(name));
                    beside(&path, name)
                }),
                Format::Export => transfer::read(&object, &place, &known),
                Format::Declaration(node) => {
                    let realm = if let DefaultRealm::Realm(own) = &place { own } else { realm };
                    let found = declarations::read(&path, &object, node.as_ref(), realm, &values);
                    if let Ok(contents) = &found {
                        let list = if contents.realms_of_version_2.is_empty() { &mut notices } else { &mut bad };
                        list.extend(contradiction(&path, node.as_ref(), contents, &self.options.realm));
                    }
                    Ok(found.unwrap_or_else(|error| {
                        bad.push(error);
                        Contents::default()
                    }))
                }
            };
            match found {
                Ok(contents) => {
                    let is_reported = |part: &str| {
                        contents
                            .left
                            .iter()
                            .any(|left| part.contains(&format!("`{}`", left.what.trim_start_matches("global "))))
                    };
                    left_out.extend(
                        contents.unknown.iter().filter(|part| !is_reported(part)).map(|part| left(&path, false, part)),
                    );
                    left_out.extend(contents.left);
                    bad.extend(contents.errors);
                    for own in contents.declared_realms.iter().chain(location.and_then(Location::realm)) {
                        let exists = own == "/" || known.iter().any(|other| other.eq_ignore_ascii_case(own));
                        if to_create.remove(own) && !exists {
                            let version = if contents.realms_of_version_2.contains(own) {
                                Version::Two
                            } else {
                                Version::Unversioned
                            };
                            items.extend(declarations::new_realm(&path, own, version).map(|item| (item, path.clone())));
                        }
                    }
                    global_scripts.extend(contents.global_scripts);
                    declared_realms.extend(contents.declared_realms);
                    realms_of_version_2.extend(contents.realms_of_version_2);
                    unknown.extend(contents.unknown.iter().map(|part| format!("{}: {part}", path.display())));
                    for mut item in contents.items {
                        item.notes.append(&mut notes);
                        item.expected = expected.clone();
                        if let Some(script) = item.body.get("script").and_then(scripts::file_of) {
                            unread.remove(&script_base.with_file_name(script.trim_start_matches('/')));
                        }
                        item.body.values_mut().for_each(|value| placeholders::fill(value, &values));
                        item.id = placeholders::filled(&item.id, &values);
                        item.notes.extend(only_stored::note(&item));
                        let mistakes = declarations::clients::mistakes_in_secrets(&item);
                        bad.extend(mistakes.iter().map(|error| item.message(&error.field, &error.problem)));
                        bad.extend(declarations::issuers::ambiguous_claims(&item));
                        placeholder_scripts.extend(Placeholder::of(&item));
                        let item = match self.uploaded {
                            Some(_) => Ok(item),
                            None => with_secrets(item, self.options.secrets.as_deref(), self.skips_secrets),
                        };
                        let item =
                            item.and_then(|item| with_text(item.unescaped(), script_base, self.uploaded.as_ref()));
                        let global = item.iter().filter(|item| is_edited_global_script(item, &object, &format));
                        global_scripts.extend(global.map(|script| script.id.clone()));

                        let item = match item.and_then(script_conversion::converted) {
                            Ok(item) => item,
                            Err(missing) => {
                                left_out.push(missing);
                                continue;
                            }
                        };
                        as_written.extend(self.skips_checks.then(|| item.clone()));
                        match declarations::normalized(&item) {
                            Ok(item) => items.push((item, path.clone())),
                            Err(_) if self.skips_checks => {}
                            Err(errors) if item.origin.is_some() => {
                                bad.extend(errors.iter().map(|error| item.message(&error.field, &error.problem)));
                            }
                            Err(errors) => left_out.push(broken(item, all_errors::joined(&errors))),
                        }
                    }
                }
                Err(_) if !named && path.to_string_lossy().ends_with(".properties.server.json") => {
                    left_out.push(left(&path, false, "nodes are configured by their own settings"));
                }
                Err(error) if named => bad.push(format!("{}: {error}", path.display())),
                Err(error @ Unreadable::Unknown) => {
                    unknown.push(format!("{}: {error}", path.display()));
                    left_out.push(left(&path, false, error));
                }
                Err(error) => left_out.push(left(&path, true, error)),
            }
        }
        values.warn_of_unused();
        if bad.is_empty() {
            let unused = |realm: &Realm| format!("--create-realm: no API file has the realm {realm}; check both names");
            bad.extend(to_create.iter().map(unused));
        }

        let items = unique(items, &mut bad);
        let is_new_realm = |item: &Item| item.origin.is_some() && item.kind.member == "realm";
        let realm = items.iter().find(|item| !is_new_realm(item)).map_or(realm, |item| &item.realm);
        left_out
            .extend(unread.iter().map(|path| SkippedObject { realm: realm.to_owned(), ..left(path, false, NOT_READ) }));
        Contents {
            items: if self.skips_checks { as_written } else { items },
            errors: bad,
            left: left_out,
            unknown,
            declared_realms,
            realms_of_version_2,
            notices,
            global_scripts,
            placeholder_scripts,
        }
    }
}

/// Describes the conflict if the `contents` of a declaration are for another realm than `--realm`.
fn contradiction(file: &Path, node: Option<&Node>, contents: &Contents, option: &RealmOption) -> Option<String> {
    let given = option.given()?;
    let own = contents.declared_realms.iter().find(|own| !own.eq_ignore_ascii_case(&given))?;
    let line = node.map(|node| format!(": line {}", node.line_of("realm"))).unwrap_or_default();

    Some(format!(
        "{}{line}: realm: the file changes {own}, but --realm is {given}; remove one of the two",
        file.display()
    ))
}

/// Whether a directory entry is hidden, as those of version control and file managers are.
/// Whether the name of a file starts with a dot.
pub fn is_hidden(path: &Path) -> bool {
    path.file_name().is_none_or(|name| name.as_encoded_bytes().starts_with(b"."))
}

/// Whether `path` is an export or a declaration, or a directory with one. Git's data and the directories behind a mounted
/// Kubernetes volume (`..data`) do not count: they hold copies of the visible files.
fn has_export(path: &Path, depth: usize) -> bool {
    if path.is_file() {
        let has_objects = |source: &Source| match source.format {
            Format::Export => transfer::read(&source.object, &DefaultRealm::Realm("/".into()), &[]).is_ok(),
            Format::ConfigManager(_) => true,
            Format::Declaration(_) => detection::is_declaration(&source.object),
        };
        return read(path, false).is_ok_and(|found| found.iter().any(has_objects));
    }
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if depth > MAX_DEPTH || name == ".git" || name.starts_with("..") {
        return false;
    }
    let inside = fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
    let is_candidate = |path: &PathBuf| (path.is_dir() && !path.is_symlink()) || is_json(path) || is_yaml(path);
    inside.filter(is_candidate).any(|path| has_export(&path, depth + 1))
}

/// Returns the format of a JSON file in a directory, if it has users. A single object with `email` may be about anything.
fn json_with_users(path: &Path, detect: DetectUsers) -> Option<user_format::Format> {
    let format = is_json(path).then(|| detect(path)).flatten()?;
    let has_users = format == user_format::Format::Keycloak || read(path, false).is_err();

    has_users.then_some(format)
}

fn is_json(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("json"))
}

fn is_yaml(path: &Path) -> bool {
    path.extension().is_some_and(|extension| ["yaml", "yml"].iter().any(|own| extension.eq_ignore_ascii_case(own)))
}

/// Returns why a directory entry was not read, if it may contain objects. `None` for documentation, scripts and the like.
fn why_unread(path: &Path) -> Option<&'static str> {
    let is_export = has_export(path, 0);
    if is_hidden(path) {
        return is_export.then_some("it is not read, because it is hidden");
    }
    if !path.exists() {
        return Some("it is a symbolic link whose target does not exist");
    }
    let text = path.is_file().then(|| file::read(path, MAX_FILE).ok()).flatten().unwrap_or_default();
    let name = path.file_name()?.to_string_lossy().to_lowercase();
    let is_kind = |line: &str| line.trim_end().strip_suffix(':').and_then(Kind::of_member).is_some();
    let has_objects = match name.rsplit('.').next()? {
        "md" | "js" | "groovy" => false,
        "yaml" | "yml" if text.trim().is_empty() => return Some("it is empty"),
        "yaml" | "yml" if is_export || text.lines().any(is_kind) => {
            return Some("it is not read, because it looks like an export and its name does not end with .json");
        }
        _ => name.contains(".json") || text.trim_start().starts_with('{'),
    };
    (is_export || has_objects).then_some("it is not read, because its name does not end with .json, .yaml or .yml")
}

/// Whether the directories between `root` and a file have only one half of `realm/root-alpha`.
fn has_mistyped_realm(file: &Path, root: &Path) -> bool {
    let names = |path: &Path| path.iter().map(|name| name.to_string_lossy().into_owned()).collect::<Vec<_>>();
    let all = names(file.parent().unwrap_or(file));
    let has_realm =
        all.windows(2).any(|pair| matches!(pair, [realm, key] if realm == "realm" && realm_of_key(key, &[]).is_some()));
    let below = all.get(root.iter().count()..).unwrap_or_default();
    let is_half = |name: &String| name.eq_ignore_ascii_case("realm") || name.to_lowercase().starts_with("root-");
    !has_realm && below.iter().any(is_half)
}

/// Returns the realm of a file from frodo's directory structure: `realm/root-alpha/policy/x.policy.json`,
/// `global/service/x.service.json`.
fn place_of(path: &Path, object: &Object, realm: &str, known: &[Realm]) -> DefaultRealm {
    let parts: Vec<&str> = path.iter().filter_map(|part| part.to_str()).collect();
    if let [.., "global", member, _] = parts[..]
        && object.contains_key(member)
    {
        return DefaultRealm::Global;
    }
    let mut pairs = parts.iter().zip(parts.iter().skip(1)).rev();
    let named = pairs.find_map(|(part, key)| realm_of_key(key, known).filter(|_| *part == "realm"));
    DefaultRealm::Realm(named.unwrap_or_else(|| realm.to_owned()))
}

/// Whether an object is an edited built-in script of AM. There, it applies to all realms, but an export may list it in only one.
fn is_edited_global_script(item: &Item, file: &Object, format: &Format) -> bool {
    let is_built_in = item.kind.member == "script" && built_in::find(&item.id).is_some();
    let is_of_frodo = file.get("meta").is_some_and(|meta| meta["exportTool"] == "frodo");
    let is_of_am = is_of_frodo
        || matches!(format, Format::ConfigManager(_))
        || amster::is_one(file)
        || script_conversion::is_groovy(&item.body);

    is_built_in && is_of_am && !shipped_scripts::is_unchanged(&item.id, &item.body)
}

/// Creates the entry for an object with a mistake.
fn broken(item: Item, why: String) -> SkippedObject {
    SkippedObject { realm: item.realm, what: item.kind.name.into(), id: item.id, why, broken: true }
}

/// Replaces references to secrets by their values.
fn with_secrets(mut item: Item, directory: Option<&Path>, is_skipped: bool) -> Result<Item, SkippedObject> {
    let lookup = |name: &str| {
        let secret = if is_skipped { references::stand_in() } else { references::secret(name, directory)? };

        // The object is unescaped afterwards, which must not change a secret.
        Ok(Secret::new(placeholders::escaped(secret.expose())))
    };

    match references::resolve_fields(item.kind, &mut item.body, &lookup) {
        Ok(()) => Ok(item),
        Err((field, why)) => {
            let why = item.origin.as_ref().map(|origin| format!("{}: {why}", origin.of(&field))).unwrap_or(why);
            Err(broken(item, why))
        }
    }
}

/// Adds the text of a script, which frodo may have written to a separate file near `file`.
fn with_text(mut item: Item, file: &Path, uploaded: Option<&BTreeMap<String, String>>) -> Result<Item, SkippedObject> {
    let text = item.body.get("script").filter(|_| ["script", "nodeTypes"].contains(&item.kind.member));
    let Some(name) = text.and_then(scripts::file_of).map(str::to_owned) else {
        return Ok(item);
    };
    let found = match uploaded {
        Some(texts) => texts.get(&name).cloned().ok_or_else(|| io::Error::other("send it with the export")),
        None => beside(file, &name),
    };
    match found {
        Ok(text) => {
            let text = if item.kind.member == "script" { scripts::of_file(&text) } else { text.into() };
            item.body.insert("script".into(), text);
            Ok(item)
        }
        Err(error) => Err(broken(item, format!("its text is in {name}, which cannot be read: {error}"))),
    }
}

/// Reads the file `name` in the directory of `file` or below it. Other paths are rejected: otherwise the author of an
/// export could have any file of this machine stored on the server.
fn beside(file: &Path, name: &str) -> io::Result<String> {
    let directory = file.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let path = directory.join(name.trim_start_matches('/'));
    if !path.canonicalize()?.starts_with(directory.canonicalize()?) {
        return Err(io::Error::other("it lies outside of the directory of the export"));
    }
    file::read(&path, 2 * MAX_SOURCE_BYTES as u64)
}

/// Whether several files may each have a part of an object.
fn comes_in_parts(item: &Item) -> bool {
    item.kind.member == "service"
        && [quorate_app::identity::issuers::MICROSERVICES, quorate_authn::journey::objects::settings::SERVICE]
            .contains(&item.id.as_str())
}

/// Whether two declarations of an object agree on `{keep: true}`, which only version 2 tells from an omission.
fn keep_same_fields(one: &Item, other: &Item) -> bool {
    let [one, other] = [one, other].map(|item| item.origin.as_ref().filter(|origin| origin.version == Version::Two));

    one.zip(other).is_none_or(|(one, other)| one.omitted == other.omitted)
}

/// Removes duplicate objects. Of exports with different content, the last one is used, with a note. Declared objects that
/// are there twice are added to `errors`, except for equal clients, which the files of several APIs may need.
pub(crate) fn unique(items: Vec<(Item, PathBuf)>, errors: &mut Vec<String>) -> Vec<Item> {
    let mut kept: Vec<(Item, PathBuf)> = Vec::with_capacity(items.len());
    let mut places: HashMap<String, usize> = HashMap::with_capacity(items.len());
    for (mut item, file) in items {
        let place = if item.kind.ignores_case { item.path().to_lowercase() } else { item.path() };
        match places.entry(place) {
            Entry::Vacant(free) => {
                free.insert(kept.len());
                kept.push((item, file));
            }
            Entry::Occupied(taken) => {
                let Some(slot) = kept.get_mut(*taken.get()) else { continue };
                let is_declared = item.origin.is_some() || slot.0.origin.is_some();
                if slot.0.body == item.body && !(is_declared && item.kind.exact) && keep_same_fields(&slot.0, &item) {
                    if slot.0.version() == Version::Unversioned && item.version() == Version::Two {
                        *slot = (item, file);
                    }
                    continue;
                }
                if is_declared {
                    let [first, second] = [(&slot.0, &slot.1), (&item, &file)].map(|(item, file)| {
                        item.origin.as_ref().map_or_else(|| file.display().to_string(), |origin| origin.of(""))
                    });
                    errors.push(format!("{second}: {item} is already declared in {first}; remove one of the two"));
                    continue;
                }
                if comes_in_parts(&item) {
                    slot.0.body.extend(item.body);
                    continue;
                }
                let (one, other) = (slot.1.display(), file.display());
                item.notes.push(match slot.1 == file {
                    true => format!("{one} has it more than once, with different content: the last one counts"),
                    false => format!("{one} and {other} have it with different content: the last one counts"),
                });
                *slot = (item, file);
            }
        }
    }
    kept.into_iter().map(|(item, _)| item).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn object(value: Value) -> Object {
        value.as_object().cloned().expect("an object")
    }

    fn written(directory: &Path, files: &[(&str, &[u8])]) {
        for (name, content) in files {
            let path = directory.join(name);
            fs::create_dir_all(path.parent().expect("a directory")).expect("made");
            fs::write(path, content).expect("written");
        }
    }

    fn contents(named: &[PathBuf]) -> Result<Contents, Vec<String>> {
        collect(named, &FileOptions::default(), |_| None)?.contents("/", &["/".to_owned()])
    }

    #[test]
    fn places_name_realms() {
        let known = ["/a-b".to_owned()];
        let policy = object(json!({"policy": {}}));
        for (path, realm) in [
            ("out/realm/root-alpha/policy/x.policy.json", "/alpha"),
            ("out/realm/root-a-b/x.json", "/a-b"),
            ("out/realm/root/x.json", "/"),
            ("realm/exports/realm/root-alpha/policy/x.json", "/alpha"),
            ("out/x.json", "/given"),
            ("realm/x.json", "/given"),
            ("global/x.json", "/given"),
        ] {
            assert_eq!(
                place_of(Path::new(path), &policy, "/given", &known),
                DefaultRealm::Realm(realm.into()),
                "{path}"
            );
        }
        assert_eq!(place_of(Path::new("out/global/policy/x.json"), &policy, "/given", &known), DefaultRealm::Global);
    }

    #[test]
    fn a_directory_may_hold_other_files_and_a_list_of_files_may_not() {
        let directory = tempfile::tempdir().expect("a directory");
        written(
            directory.path(),
            &[
                ("realm/root/policy/p.policy.json", b"{\"policy\": {\"p\": {\"name\": \"p\"}}}"),
                ("global/server/01/sdk.properties.server.json", b"{\"_id\": \"x\"}"),
                (
                    "global/authentication/global.authentication.settings.json",
                    b"{\"authentication\": {\"_id\": \"\", \"a\": 1}}",
                ),
                ("broken.JSON", b"{"),
                ("notes.txt", b"no"),
                (".git/x.json", b"no"),
            ],
        );
        let found = contents(&[directory.path().to_owned()]).expect("contents");
        assert_eq!(found.items.iter().map(ToString::to_string).collect::<Vec<_>>(), ["policy p"]);
        let left: Vec<(&str, bool)> = found.left.iter().map(|left| (left.what.as_str(), left.broken)).collect();
        assert_eq!(left, [("file", true), ("global authentication", false), ("file", false), ("file", false)]);
        let unknown = directory.path().join("global/server/01/sdk.properties.server.json");
        let refused = contents(&[unknown]).expect_err("is named");
        assert!(refused[0].contains("neither an export of frodo nor of Amster"), "{refused:?}");
    }

    #[test]
    fn scripts_bring_the_text_of_the_file_beside_them() {
        let directory = tempfile::tempdir().expect("a directory");
        let script = |name: &str| {
            let script =
                json!({"_id": name, "name": name, "language": "JAVASCRIPT", "script": format!("file://{name}.js")});
            json!({"script": {name: script}}).to_string().into_bytes()
        };
        let link = directory.path().join("in/link.js");
        written(
            directory.path(),
            &[
                ("outside.js", b"secret"),
                ("in/a.json", &script("a")),
                ("in/a.js", b"\xef\xbb\xbfvar a = 'true';\r\n"),
                ("in/gone.json", &script("gone")),
                ("in/out.json", &script("../outside")),
                ("in/link.json", &script("link")),
            ],
        );
        std::os::unix::fs::symlink("../outside.js", link).expect("a link");
        let found = contents(&[directory.path().join("in")]).expect("contents");
        let [item] = &found.items[..] else { panic!("{found:?}") };
        assert_eq!(item.body["script"], scripts::encoded("var a = 'true';\r\n"));
        let told: Vec<(&str, bool, &str)> =
            found.left.iter().map(|left| (left.id.as_str(), left.broken, left.why.as_str())).collect();
        let gone = "its text is in gone.js, which cannot be read: No such file or directory (os error 2)";
        assert_eq!(told[0], ("gone", true, gone));
        for (id, broken, why) in &told[1..] {
            assert!(*broken && why.ends_with("it lies outside of the directory of the export"), "{id}: {why}");
        }
        assert_eq!(told.len(), 3);
    }

    #[test]
    fn ids_may_be_placeholders() {
        let directory = tempfile::tempdir().expect("a directory");
        written(directory.path(), &[("client.json", br#"{"application": {"&{client}": {"_id": "&{client}"}}}"#)]);
        let options = FileOptions { values: vec![("client".into(), "shop".into())], ..FileOptions::default() };
        let found =
            collect(&[directory.path().to_owned()], &options, |_| None).and_then(|found| found.contents("/", &[]));
        let item = found.expect("contents").items.remove(0);
        assert_eq!((item.id.as_str(), &item.body["_id"]), ("shop", &json!("shop")));
    }

    #[test]
    fn an_object_that_is_there_twice_is_told() {
        let directory = tempfile::tempdir().expect("a directory");
        let user =
            |name: &str, mail: &str| json!({"user": {name: {"_id": name, "mail": [mail]}}}).to_string().into_bytes();
        written(
            directory.path(),
            &[
                ("1.json", &user("ann", "a@example.com")),
                ("2.json", &user("Ann", "b@example.com")),
                ("3.json", &user("bob", "b@example.com")),
                ("4.json", &user("bob", "b@example.com")),
                ("5.json", b"{\"user\": {\"eve\": {\"_id\": \"eve\"}, \"eve\": {\"_id\": \"eve\"}}}"),
            ],
        );
        let found = contents(&[directory.path().to_owned()]).expect("contents");
        let told: Vec<(&str, usize)> = found.items.iter().map(|item| (item.id.as_str(), item.notes.len())).collect();
        assert_eq!(told, [("Ann", 1), ("bob", 0)]);
        let note = &found.items[0].notes[0];
        assert!(note.contains("1.json and ") && note.contains("2.json have it with different content"), "{note}");
        assert!(found.left[0].why.contains("`eve` is there twice"), "{:?}", found.left);
    }
}
