//! `quorate export`: writes the configuration of a running node to files that frodo and `quorate import` can read.
//!
//! The files contain no passwords or secrets, because the service cannot return them. They do contain pairwise salts,
//! so only their owner may read them. Kinds that the server does not support are left out.

mod distinct_paths;
mod output;

use crate::{
    admin::{Admin, Reply, RetryTimer, Session, Unreachable, pages::Pages},
    transfer::{
        KINDS, Kind, RENAMED_TO, Realm, Shape, frodo::path_of_realm, realm_key, realm_named, realm_path,
        script_conversion::is_edited, scripts,
    },
};
use clap::Args;
use jiff::Timestamp;
use output::{Output, Unwritable};
use quorate_app::state::{
    managers::exported::AS_EXPORT,
    policy_identities::AS_FILE,
    principal::{id_in_universal_id, original_name, user_id},
};
use quorate_base::{exit::Exit, host, text::percent};
use quorate_crest::Object;
use serde_json::{Value, json};
use std::{collections::BTreeMap, path::PathBuf};

/// Number of objects requested at once. Scripts are the largest objects: even with scripts of maximum size, a response
/// has room for this many.
const PAGE: usize = 50;

/// Number of object names requested at once.
const PAGE_OF_NAMES: usize = 1000;

/// `quorate export`
#[derive(Clone, Debug, Args)]
pub struct Export {
    /// How to reach a node, and as whom.
    #[command(flatten)]
    pub admin: Admin,
    /// Realm to export; may be repeated [default: all]
    #[arg(long = "realm", value_name = "REALM")]
    pub realms: Vec<String>,
    /// File (*.json) for everything, or directory for a file per object [default: standard output]
    #[arg(long, value_name = "FILE|DIR")]
    pub out: Option<PathBuf>,
    /// Export users and groups as well, without their passwords
    #[arg(long)]
    pub users: bool,
}

/// Reason why the export failed or is incomplete.
#[derive(Debug, thiserror::Error)]
enum Stopped {
    #[error(transparent)]
    Unreachable(#[from] Unreachable),
    #[error("there is no realm {0}")]
    NoRealm(Realm),
    #[error("the realms {0} and {1} would have the same name in an export: export them separately with --realm")]
    SameKey(Realm, Realm),
    #[error(
        "the realms cannot be listed: {0}. An export needs a user with the privilege RealmAdmin or ReadOnlyAdmin; a team \
         reads its APIs with `quorate api show`"
    )]
    NotPermitted(String),
    #[error("{what} cannot be read: {why}")]
    Rejected { what: String, why: String },
    #[error(transparent)]
    Unwritable(#[from] Unwritable),
}

/// Runs the command.
pub fn run(export: &Export) -> Exit {
    match perform(export) {
        Ok(count) => {
            eprintln!("{count} objects");
            Exit::Done
        }
        Err(stopped) => {
            eprintln!("quorate: {stopped}");
            Exit::Failed
        }
    }
}

fn perform(export: &Export) -> Result<usize, Stopped> {
    let begin = |meta: &Value, global: &Object| Output::begin(export.out.as_deref(), meta, global);
    write(Session::start(&export.admin)?, &export.realms, export.users, begin)
}

/// Returns the configuration of a realm as one file, without users.
///
/// # Errors
/// The reason why the export stopped.
pub fn to_bytes(session: Session, realm: String) -> Result<Vec<u8>, String> {
    let (sender, pieces) = std::sync::mpsc::channel::<Vec<u8>>();
    let begin = |meta: &Value, global: &Object| Output::to_channel(sender, meta, global);
    write(session, &[realm], false, begin).map_err(|stopped| stopped.to_string())?;
    Ok(pieces.try_iter().flatten().collect())
}

/// Writes the `named` realms, or all, to the output that `begin` opens. Returns the number of objects.
fn write(
    mut session: Session,
    named: &[String],
    users: bool,
    begin: impl FnOnce(&Value, &Object) -> Result<Output, Unwritable>,
) -> Result<usize, Stopped> {
    let listed = session.list_realms()?;
    let Some(all) = listed.json["result"].as_array() else {
        return Err(match listed.status {
            403 => Stopped::NotPermitted(listed.message()),
            _ => Stopped::Rejected { what: "the list of realms".to_owned(), why: listed.message() },
        });
    };

    let paths: BTreeMap<Realm, &Value> = all.iter().filter_map(|realm| Some((path_of_realm(realm)?, realm))).collect();
    let wanted: Vec<Realm> = match named.is_empty() {
        true => paths.keys().cloned().collect(),
        false => named.iter().map(|realm| realm_named(realm)).collect(),
    };
    check_distinct_keys(&wanted)?;

    let mut realms = Object::new();
    for realm in &wanted {
        let object = paths.get(realm).and_then(|realm| realm.as_object()).ok_or(Stopped::NoRealm(realm.clone()))?;
        let id = object.get("_id").and_then(Value::as_str).unwrap_or_default();
        realms.insert(id.to_owned(), Value::Object(without_revision(object)));
    }
    let mut global = Object::from_iter([("realm".to_owned(), Value::Object(realms))]);
    if wanted.iter().any(|realm| realm == "/") {
        of_cluster(&mut session, &mut global)?;
    }
    let mut output = begin(&meta(&session, &wanted), &global)?;
    // Sorted by member name, the order of members in JSON.
    let mut kinds: Vec<&'static Kind> = KINDS.iter().collect();
    kinds.sort_by_key(|kind| kind.member);
    for realm in wanted {
        output.realm(&realm)?;
        let mut reader = Reader { session: &mut session, realm: &realm, output: &mut output, users };
        for kind in &kinds {
            reader.kind(kind)?;
        }
    }
    Ok(output.end()?)
}

/// An import would merge two realms with one key, such as `/eu/shop` and `/eu-shop`. File systems may ignore its case.
fn check_distinct_keys(realms: &[Realm]) -> Result<(), Stopped> {
    let mut by_key = BTreeMap::new();

    for realm in realms {
        if let Some(other) = by_key.insert(realm_key(realm).to_lowercase(), realm).filter(|other| *other != realm) {
            return Err(Stopped::SameKey(other.clone(), realm.clone()));
        }
    }
    Ok(())
}

/// Adds variables and secrets of the cluster to `global`. An older server has none.
fn of_cluster(session: &mut Session, global: &mut Object) -> Result<(), Stopped> {
    for kind in KINDS.iter().filter(|kind| kind.is_of_cluster()) {
        let path = format!("{}?_queryFilter=true", kind.collection("/", None));
        let reply = ask(session, "GET", &path, kind)?;
        let found = match reply.status {
            200 => results(&reply),
            404 | 501 => continue,
            _ => return Err(Stopped::Rejected { what: path, why: reply.message() }),
        };
        let by_id: Object =
            found.into_iter().filter_map(|one| Some((id_of(kind, &one)?, Value::Object(one)))).collect();
        if !by_id.is_empty() {
            global.insert(kind.member.to_owned(), Value::Object(by_id));
        }
    }
    Ok(())
}

/// Sends a request; repeats it until there is a response or the time limit is reached.
fn ask(session: &mut Session, method: &str, path: &str, kind: &Kind) -> Result<Reply, Stopped> {
    let body = (method == "POST").then(|| json!({}));
    let mut patience = RetryTimer::default();
    loop {
        match session.send(method, path, kind.version, body.as_ref()) {
            Ok(reply) => return Ok(reply),
            Err(error) => patience.wait_after(error)?,
        }
    }
}

fn meta(session: &Session, realms: &[Realm]) -> Value {
    let now = Timestamp::from_millisecond(i64::try_from(host::unix_millis()).unwrap_or(i64::MAX)).unwrap_or_default();
    let paths: Object = realms.iter().map(|realm| (realm_key(realm), json!(realm))).collect();
    json!({
        "origin": session.url(),
        "exportDate": now.strftime("%Y-%m-%dT%H:%M:%S%.3fZ").to_string(),
        "exportTool": "quorate",
        "exportToolVersion": env!("CARGO_PKG_VERSION"),
        "realms": paths,
    })
}

fn without_revision(object: &Object) -> Object {
    object.iter().filter(|(name, _)| *name != "_rev").map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// Reads a realm and writes its objects.
struct Reader<'s> {
    session: &'s mut Session,
    realm: &'s str,
    output: &'s mut Output,
    /// Whether users, groups and the ties of mappings are exported.
    users: bool,
}

impl Reader<'_> {
    fn kind(&mut self, kind: &'static Kind) -> Result<(), Stopped> {
        match (kind.member, kind.shape) {
            (_, Shape::Realm) | ("nodes" | "nodeTypes", _) => Ok(()),
            _ if kind.is_of_cluster() && self.realm == "/" => Ok(()),
            ("user" | "userGroup", _) if !self.users => Ok(()),
            ("trees", _) => self.journeys(kind),
            ("agent" | "agentGroup", _) => self.by_type(kind),
            ("idp" | "authenticationModules", _) => self.of_all_types(kind),
            (_, Shape::Singleton) => match self.get(kind, &kind.collection(self.realm, None))? {
                Some(object) => Ok(self.output.only(kind, &object)?),
                None => Ok(()),
            },
            (_, Shape::Service) => self.services(kind),
            _ => self.plain(kind),
        }
    }

    fn ask(&mut self, method: &str, path: &str, kind: &Kind) -> Result<Reply, Stopped> {
        ask(self.session, method, path, kind)
    }

    /// Reads an object; `None` if it does not exist.
    fn get(&mut self, kind: &Kind, path: &str) -> Result<Option<Object>, Stopped> {
        let reply = self.ask("GET", path, kind)?;
        match reply.status {
            200 => Ok(reply.json.as_object().map(without_revision)),
            404 | 501 => Ok(None),
            _ => Err(Stopped::Rejected { what: path.to_owned(), why: reply.message() }),
        }
    }

    /// Returns the objects below a collection, using its action `nextdescendents`; empty if the endpoint does not
    /// exist.
    fn descendants(&mut self, kind: &Kind, collection: &str) -> Result<Vec<Object>, Stopped> {
        let path = format!("{collection}?_action=nextdescendents");
        let reply = self.ask("POST", &path, kind)?;
        match reply.status {
            200 => Ok(results(&reply)),
            404 | 501 => Ok(Vec::new()),
            _ => Err(Stopped::Rejected { what: path, why: reply.message() }),
        }
    }

    /// Calls `take` for each object of a collection. Requests pages of `size` objects if the server supports paging.
    /// `fields` selects members; empty for all.
    fn each(
        &mut self,
        kind: &'static Kind,
        collection: &str,
        (fields, size): (&str, usize),
        take: &mut dyn FnMut(&mut Self, Object) -> Result<(), Stopped>,
    ) -> Result<(), Stopped> {
        let fields = if fields.is_empty() { String::new() } else { format!("&_fields={fields}") };
        let form = match kind.member {
            "policy" => format!("&{AS_FILE}=true"),
            "user" => format!("&{AS_EXPORT}=true"),
            _ => String::new(),
        };
        let mut pages = Pages::new(format!("{collection}?_queryFilter=true{fields}{form}"), size);
        while let Some(path) = pages.path() {
            let reply = self.ask("GET", &path, kind)?;
            if !pages.advance(&reply) && !matches!(reply.status, 404 | 501) {
                return Err(Stopped::Rejected { what: path, why: reply.message() });
            }
            results(&reply).into_iter().try_for_each(|object| take(self, object))?;
        }
        Ok(())
    }

    /// Exports a collection. Agents and groups are read individually, because lists return them incomplete or in
    /// another format.
    fn plain(&mut self, kind: &'static Kind) -> Result<(), Stopped> {
        let subtype = kind.fixed_subtype();
        let collection = kind.collection(self.realm, subtype);
        let one_by_one = subtype.is_some() || kind.member == "userGroup";
        let asked = if one_by_one { ("_id", PAGE_OF_NAMES) } else { ("", PAGE) };
        self.each(kind, &collection, asked, &mut |reader, mut object| {
            let Some(id) = id_of(kind, &object) else { return Ok(()) };
            if one_by_one {
                let form = if kind.member == "userGroup" { format!("?{AS_EXPORT}=true") } else { String::new() };
                match reader.get(kind, &format!("{collection}/{}{form}", percent::encode(&id)))? {
                    Some(whole) => object = whole,
                    None => return Ok(()), // deleted meanwhile
                }
            }
            if kind.member == "script" {
                if !is_edited(&object) {
                    return Ok(());
                }
                let text = object.get("script").map(scripts::to_lines).unwrap_or_default();
                object.insert("script".into(), text);
            }
            if matches!(kind.member, "user" | "userGroup") && is_renamed(&object, &id) {
                object.insert(RENAMED_TO.into(), id.as_str().into());
            }
            Ok(reader.output.object(kind, &id, &object)?)
        })
    }

    /// Exports agents or groups of agents whose type has no member of its own.
    fn by_type(&mut self, kind: &'static Kind) -> Result<(), Stopped> {
        let root = format!("{}/realm-config/agents", realm_path(self.realm));
        let mut named: Vec<(String, String)> = Vec::new();
        let mut note = |object: &Object| {
            let of_type = object.get("_type").and_then(|of| of.get("_id")).and_then(Value::as_str);
            named.extend(of_type.map(str::to_owned).zip(id_of(kind, object)));
        };
        match kind.member {
            "agent" => self.each(kind, &root, ("_id,_type", PAGE_OF_NAMES), &mut |_, object| {
                note(&object);
                Ok(())
            })?,
            _ => self.descendants(kind, &format!("{root}/groups"))?.iter().for_each(note),
        }
        for (of_type, id) in named {
            let has_member = KINDS.iter().any(|kind| kind.fixed_subtype() == Some(of_type.as_str()));
            if kind.member == "agent" && has_member {
                continue;
            }
            let path = format!("{}/{}", kind.collection(self.realm, Some(&of_type)), percent::encode(&id));
            if let Some(object) = self.get(kind, &path)? {
                self.output.object(kind, &id, &object)?;
            }
        }
        Ok(())
    }

    /// Exports the objects of all types that lie below one path.
    fn of_all_types(&mut self, kind: &'static Kind) -> Result<(), Stopped> {
        let service = kind.collection(self.realm, None);
        for object in self.descendants(kind, service.trim_end_matches('/'))? {
            let Some(id) = id_of(kind, &object) else { continue };

            // Lists have no ties.
            let of_type = object.get("_type").and_then(|of| of["_id"].as_str());
            let object = match of_type {
                Some(of_type) if self.users => self.instance(kind, of_type, &id)?,
                _ => Some(object),
            };
            if let Some(object) = object {
                self.output.object(kind, &id, &object)?;
            }
        }
        Ok(())
    }

    fn services(&mut self, kind: &'static Kind) -> Result<(), Stopped> {
        let collection = kind.collection(self.realm, None);
        for object in self.descendants(kind, &collection)? {
            let of_type = object.get("_type").and_then(|of| of.get("_id")).and_then(Value::as_str).map(str::to_owned);
            let Some(id) = of_type.or_else(|| id_of(kind, &object)) else {
                continue;
            };
            if let Some(mut object) = self.get(kind, &format!("{collection}/{}", percent::encode(&id)))? {
                object.insert("location".into(), json!(self.realm));
                object.insert("nextDescendents".into(), json!([]));
                self.output.object(kind, &id, &object)?;
            }
        }
        Ok(())
    }

    /// Exports journeys with their nodes, the nodes on their pages, and the scripts they use.
    fn journeys(&mut self, kind: &'static Kind) -> Result<(), Stopped> {
        let (Some(node), Some(script)) = (Kind::of_member("nodes"), Kind::of_member("script")) else {
            return Ok(());
        };
        let collection = kind.collection(self.realm, None);
        self.each(kind, &collection, ("", PAGE), &mut |reader, tree| {
            let Some(id) = id_of(kind, &tree) else { return Ok(()) };
            let (mut nodes, mut inner, mut scripts_of) = (Object::new(), Object::new(), Object::new());
            let own = tree.get("nodes").and_then(Value::as_object).cloned().unwrap_or_default();
            let named = |id: &str, of: &Value| Some((id.to_owned(), of.get("nodeType")?.as_str()?.to_owned()));
            for (id, of_type) in own.iter().filter_map(|(id, of)| named(id, of)) {
                let Some(body) = reader.instance(node, &of_type, &id)? else {
                    continue;
                };
                let page = body.get("nodes").and_then(Value::as_array).cloned().unwrap_or_default();
                for (id, of_type) in page.iter().filter_map(|of| named(of.get("_id")?.as_str()?, of)) {
                    if let Some(body) = reader.instance(node, &of_type, &id)? {
                        reader.script_of(script, &body, &mut scripts_of)?;
                        inner.insert(id, Value::Object(body));
                    }
                }
                reader.script_of(script, &body, &mut scripts_of)?;
                nodes.insert(id, Value::Object(body));
            }
            let journey = json!({
                "circlesOfTrust": {}, "emailTemplates": {}, "innerNodes": inner, "nodes": nodes, "saml2Entities": {},
                "scripts": scripts_of, "socialIdentityProviders": {}, "themes": [], "tree": tree,
            });
            let journey = journey.as_object().cloned().unwrap_or_default();
            Ok(reader.output.object(kind, &id, &journey)?)
        })
    }

    /// Reads a node, module or provider.
    fn instance(&mut self, kind: &'static Kind, of_type: &str, id: &str) -> Result<Option<Object>, Stopped> {
        let form = if self.users { format!("?{AS_EXPORT}=true") } else { String::new() };

        self.get(kind, &format!("{}/{}{form}", kind.collection(self.realm, Some(of_type)), percent::encode(id)))
    }

    fn script_of(&mut self, kind: &'static Kind, node: &Object, scripts_of: &mut Object) -> Result<(), Stopped> {
        let Some(id) = node.get("script").and_then(Value::as_str).filter(|id| *id != "[Empty]") else {
            return Ok(());
        };
        let path = format!("{}/{}", kind.collection(self.realm, None), percent::encode(id));
        if let Some(mut script) = self.get(kind, &path)? {
            let text = script.get("script").map(scripts::to_lines).unwrap_or_default();
            script.insert("script".into(), text);
            scripts_of.insert(id.to_owned(), Value::Object(script));
        }
        Ok(())
    }
}

fn id_of(kind: &Kind, object: &Object) -> Option<String> {
    let named = |name: &str| object.get(name).and_then(Value::as_str).filter(|id| !id.is_empty()).map(str::to_owned);
    named(kind.id).or_else(|| named("_id"))
}

/// Returns the objects in a list response.
/// Whether a user or group was created under another name than `name`.
fn is_renamed(object: &Object, name: &str) -> bool {
    let universal_id = object.get("universalid").and_then(|ids| ids[0].as_str());
    universal_id.and_then(id_in_universal_id).is_some_and(|id| original_name(&id) != user_id(name))
}

fn results(reply: &Reply) -> Vec<Object> {
    let result = reply.json.get("result").and_then(Value::as_array);
    result.into_iter().flatten().filter_map(Value::as_object).map(without_revision).collect()
}
