//! frodo's file format: objects by kind and id, of one realm or of all realms, or a single journey with its
//! dependencies.
//!
//! | member of a file                     | result                                                 |
//! |--------------------------------------|--------------------------------------------------------|
//! | `application`, `script`, `policy`, … | the objects in the format of the REST API (`prepared`) |
//! | `trees`                              | for each: scripts, nodes (inner nodes first), journey  |
//! | `tree`, `nodes`, … at the top        | one journey, as in older single exports                |
//! | `global`, `realm` with realms in it  | the export of everything                               |
//! | anything else that is not empty      | reported as not imported, with the reason              |

use super::{
    Contents, Item, Kind, Realm, Shape, SkippedObject, Subtype, Unreadable, managed_users, realm_of_key, scripts, uma,
};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_app::state::managers::exported::{BLOCKED_BY, SOURCES};
use quorate_app::state::{
    groups::MEMBERS,
    principal::{named_user, user_id},
    user_profile,
};
use quorate_crest::Object;
use quorate_raft::RealmPath;
use serde_json::{Value, json};

/// Members of exported objects that are not part of their content.
const ARTEFACTS: &[&str] = &["_rev", "_provider", "_outcomes", "location", "nextDescendents"];

/// Kinds without a counterpart on this server, with the reason.
const FOREIGN: &[(&str, &str)] = &[
    ("secretstore", "keys and secrets are made here and never imported"),
    ("saml", "there is no SAML here"),
    ("theme", "pages have no themes"),
    ("idm", "identity management is another product"),
    ("managedApplication", "identity management is another product"),
    ("mapping", "identity management is another product"),
    ("sync", "identity management is another product"),
    ("internalRole", "identity management is another product"),
    ("server", "nodes are configured by their own settings"),
    ("site", "nodes are configured by their own settings"),
    ("defaultProperties", "nodes are configured by their own settings"),
    ("secrets", "keys and secrets are made here and never imported"),
    ("serverInformation", "it describes the other server"),
    ("serverVersion", "it describes the other server"),
    ("applicationTypes", PART_OF_SERVICE),
    ("conditionTypes", PART_OF_SERVICE),
    ("decisionCombiners", PART_OF_SERVICE),
    ("scripttype", PART_OF_SERVICE),
    ("subjectAttributes", PART_OF_SERVICE),
    ("subjectTypes", PART_OF_SERVICE),
    ("authenticationTreesConfiguration", "global configuration is not imported"),
    ("webhookService", "there are no webhooks here"),
    ("wsEntity", "there is no WS-Federation here"),
];

/// Members of a journey that contain objects by id, or the journey itself.
const OF_JOURNEY: [&str; 8] =
    ["scripts", "emailTemplates", "socialIdentityProviders", "nodeTypes", "innerNodes", "innernodes", "nodes", "tree"];

/// Members of a journey that are not imported.
const LEFT_OF_JOURNEY: [&str; 3] = ["saml2Entities", "circlesOfTrust", "themes"];

const PART_OF_SERVICE: &str = "it is part of the service";

/// Reads the objects of a file.
///
/// # Errors
/// [`Unreadable::Unknown`] if no member belongs to this format.
pub fn read(object: &Object, realm: &str, known: &[Realm]) -> Result<Contents, Unreadable> {
    let mut contents = Contents::default();
    if let Some(tree) = object.get("tree").and_then(Value::as_object) {
        let id = tree.get("_id").and_then(Value::as_str).unwrap_or_default().to_owned();
        journey(&mut contents, realm, &id, object);
        return Ok(contents);
    }
    if let Some(name) = object.get("_id").and_then(Value::as_str).and_then(|id| id.strip_prefix("emailTemplate/")) {
        single(&mut contents, realm, "emailTemplate", name, object.clone());
        return Ok(contents);
    }
    let of_realms = object
        .get("realm")
        .and_then(Value::as_object)
        .filter(|realms| realms.keys().any(|key| key.starts_with("root")));
    if object.contains_key("global") || of_realms.is_some() {
        let is_read = |name: &str| name == "global" || (name == "realm" && of_realms.is_some());
        note_unknown(&mut contents, object, is_read, |_| false);
        let empty = Object::new();
        let global = object.get("global").and_then(Value::as_object).unwrap_or(&empty);
        whole(&mut contents, global, of_realms.unwrap_or(&empty), known)?;
        return Ok(contents);
    }
    if !object.keys().any(|name| is_kind(name) || is_foreign(name)) {
        return Err(Unreadable::Unknown);
    }
    of_realm(&mut contents, realm, object);
    Ok(contents)
}

/// Notes the members that may contain objects and are not understood. `is_read` tells the members that are read if they
/// are JSON objects, `is_foreign` those that are known to have no counterpart here.
fn note_unknown(
    contents: &mut Contents,
    members: &Object,
    is_read: impl Fn(&str) -> bool,
    is_foreign: impl Fn(&str) -> bool,
) {
    for (name, value) in members.iter().filter(|(name, _)| *name != "meta" && !is_foreign(name)) {
        let problem = match value {
            Value::Object(inside) if inside.is_empty() || is_read(name) => continue,
            Value::Array(inside) if inside.is_empty() => continue,
            _ if is_read(name) => "is not a JSON object",
            Value::Object(_) | Value::Array(_) => "is not known at this place",
            _ => continue, // a remark, such as a version
        };
        contents.unknown.push(format!("the member `{name}` {problem}"));
    }
}

fn is_kind(member: &str) -> bool {
    Kind::of_member(member).is_some()
}

fn is_foreign(member: &str) -> bool {
    reason(member).is_some()
}

/// Reads a file that frodo wrote for global configuration.
///
/// # Errors
/// Same as [`read`].
pub fn read_global(object: &Object) -> Result<Contents, Unreadable> {
    let mut contents = Contents::default();
    whole(&mut contents, object, &Object::new(), &[])?;
    Ok(contents)
}

/// Reads an export of everything.
fn whole(contents: &mut Contents, global: &Object, realms: &Object, known: &[Realm]) -> Result<(), Unreadable> {
    note_unknown(contents, global, is_kind, is_foreign);
    let mut known = known.to_vec();
    let mut global = global.clone();
    if let Some(Value::Object(objects)) = global.get_mut("idm") {
        // One system manages the users of all realms.
        let mut of_file: Vec<Realm> = realms.keys().filter_map(|key| realm_of_key(key, &known)).collect();
        if of_file.is_empty() {
            of_file.push("/".to_owned());
        }
        if let Some(item) = managed_users::take("/", objects) {
            contents.items.extend(of_file.into_iter().map(|realm| Item { realm, ..item.clone() }));
        }
    }
    for (name, members) in &global {
        match (name.as_str(), members.as_object()) {
            ("realm", Some(realms)) => {
                known.extend(realms.values().filter_map(path_of_realm));
                section(contents, "/", "realm", realms);
            }
            ("meta", _) => {}
            (_, Some(members)) if Kind::of_member(name).is_some_and(Kind::is_of_cluster) => {
                section(contents, "/", name, members);
            }
            (_, Some(members)) if !members.is_empty() => {
                let why = reason(name).unwrap_or("global configuration is not imported");
                contents.left.push(SkippedObject {
                    realm: "/".into(),
                    what: format!("global {name}"),
                    id: format!("{} in all", members.len()),
                    why: why.to_owned(),
                    broken: false,
                });
            }
            _ => {}
        }
    }
    for (key, members) in realms {
        let realm = realm_of_key(key, &known).ok_or_else(|| Unreadable::Broken(format!("`{key}` is no realm")))?;
        let members = members.as_object().ok_or_else(|| Unreadable::Broken(format!("realm `{key}` is no object")))?;
        of_realm(contents, &realm, members);
    }
    Ok(())
}

fn reason(member: &str) -> Option<&'static str> {
    FOREIGN.iter().find(|(known, _)| *known == member).map(|(_, why)| *why)
}

/// Returns the path of a realm object.
pub fn path_of_realm(realm: &Value) -> Option<Realm> {
    let (name, parent) = (realm.get("name")?.as_str()?, realm.get("parentPath").and_then(Value::as_str).unwrap_or(""));
    match name {
        "/" => Some("/".to_owned()),
        name => Some(format!("{}/{name}", parent.trim_end_matches('/'))),
    }
}

/// Reads the objects of a realm.
fn of_realm(contents: &mut Contents, realm: &str, members: &Object) {
    note_unknown(contents, members, is_kind, is_foreign);
    let mut members = members.clone();
    if let Some(Value::Object(objects)) = members.get_mut("idm") {
        contents.items.extend(managed_users::take(realm, objects));
    }
    for (name, value) in &members {
        let Some(objects) = value.as_object().filter(|objects| !objects.is_empty()) else {
            continue;
        };
        match name.as_str() {
            "meta" => {}
            "trees" => {
                note_unknown(contents, objects, |_| true, |_| false);
                for (id, tree) in objects {
                    if let Some(tree) = tree.as_object() {
                        journey(contents, realm, id, tree);
                    }
                }
            }
            "authentication" => section(contents, realm, name, &Object::from_iter([(String::new(), value.clone())])),
            _ if is_kind(name) => section(contents, realm, name, objects),
            _ => {
                let why = reason(name).unwrap_or("there is nothing like it here").to_owned();
                let count = format!("{} in all", objects.len());
                contents.left.push(SkippedObject {
                    realm: realm.to_owned(),
                    what: name.clone(),
                    id: count,
                    why,
                    broken: false,
                });
            }
        }
    }
}

/// Reads one object of the kind that exports have in `member`.
pub(super) fn single(contents: &mut Contents, realm: &str, member: &str, id: &str, body: Object) {
    section(contents, realm, member, &Object::from_iter([(id.to_owned(), body.into())]));
}

/// Reads the objects of one kind, by id.
fn section(contents: &mut Contents, realm: &str, member: &str, objects: &Object) {
    let Some(kind) = Kind::of_member(member) else {
        return;
    };
    for (id, body) in objects {
        let left = |why: &str| SkippedObject {
            realm: realm.to_owned(),
            what: kind.name.into(),
            id: id.clone(),
            why: why.to_owned(),
            broken: false,
        };
        let Some(body) = body.as_object() else {
            contents.left.push(left("it is no object"));
            continue;
        };
        let subtype = match kind.subtype {
            Subtype::None => None,
            Subtype::Fixed(subtype) => Some(subtype.to_owned()),
            Subtype::OfBody => match body.get("_type").and_then(|of| of.get("_id")).and_then(Value::as_str) {
                Some(subtype) => Some(subtype.to_owned()),
                None => {
                    contents.left.push(left("it does not say of what type it is"));
                    continue;
                }
            },
        };
        if body.get("location").and_then(Value::as_str) == Some("global") {
            contents.left.push(left("global configuration is not imported"));
            continue;
        }
        let below = body.get("nextDescendents").and_then(Value::as_array).into_iter().flatten();
        let issuers = below.filter(|below| below["_type"]["_id"] == "scriptedJwtIssuers");
        let issuers = issuers.filter_map(|issuer| Some((issuer["_id"].as_str()?.to_owned(), issuer.clone())));
        section(contents, realm, "scriptedJwtIssuers", &issuers.collect());
        let of_body = body.get(kind.id).and_then(Value::as_str).filter(|own| !own.is_empty());
        let own = if kind.shape == Shape::Service { id.as_str() } else { of_body.unwrap_or(id) }.to_owned();
        let item = Item::new(kind, realm.to_owned(), subtype, own, body.clone());
        match prepared(item) {
            Ok(item) => contents.items.push(item),
            Err(left) => contents.left.push(left),
        }
    }
}

/// Reads a journey with its dependencies.
fn journey(contents: &mut Contents, realm: &str, id: &str, members: &Object) {
    note_unknown(
        contents,
        members,
        |name| OF_JOURNEY.contains(&name),
        |name| LEFT_OF_JOURNEY.contains(&name) || name == "variable",
    );
    if !members.contains_key("tree") {
        contents.unknown.push(format!("the journey {id} has no member `tree`"));
    }
    let objects = |name: &str| members.get(name).and_then(Value::as_object).cloned().unwrap_or_default();
    section(contents, realm, "script", &objects("scripts"));
    section(contents, realm, "emailTemplate", &objects("emailTemplates"));
    section(contents, realm, "idp", &objects("socialIdentityProviders"));
    section(contents, "/", "nodeTypes", &objects("nodeTypes"));
    for name in ["innerNodes", "innernodes", "nodes"] {
        section(contents, realm, "nodes", &objects(name));
    }
    let mut tree = Object::new();
    tree.extend(members.get("tree").cloned().map(|tree| (id.to_owned(), tree)));
    let first = contents.items.len();
    section(contents, realm, "trees", &tree);
    for name in LEFT_OF_JOURNEY {
        let count = members.get(name).map_or(0, |value| match value {
            Value::Object(members) => members.len(),
            Value::Array(items) => items.len(),
            _ => 0,
        });
        if let (Some(tree), true) = (contents.items.get_mut(first), count > 0) {
            tree.notes.push(format!("its {name} ({count}) are not imported"));
        }
    }
}

/// Converts an object to the format of the REST API, with notes about changes. Otherwise returns the reason why it
/// cannot be imported.
pub(super) fn prepared(mut item: Item) -> Result<Item, SkippedObject> {
    let universal_id = item.body.get("universalid").and_then(|ids| ids.get(0)).and_then(Value::as_str);
    item.identity = universal_id.and_then(quorate_app::state::principal::id_in_universal_id);
    item.is_renamed = item.body.remove(super::RENAMED_TO).is_some_and(|name| name == item.id.as_str());

    for artefact in ARTEFACTS {
        item.body.remove(*artefact);
    }
    // The conversion of a script needs its metadata, and its source, which may be in another file.
    let blocks = item.body.remove_entry(BLOCKED_BY).filter(|_| item.body.contains_key(SOURCES));
    for ignored in item.kind.ignored.iter().filter(|_| item.kind.member != "script") {
        item.body.remove(*ignored);
    }
    item.body.extend(blocks);
    let mut notes = Vec::new();
    if !item.kind.exact {
        without_encrypted(&mut item.body, "", &mut notes);
    }
    let left = |why: &str| SkippedObject {
        realm: item.realm.clone(),
        what: item.subtype.clone().unwrap_or_else(|| item.kind.name.to_owned()),
        id: item.id.clone(),
        why: why.to_owned(),
        broken: false,
    };
    match item.kind.member {
        "realm" => {
            let path = path_of_realm(&Value::Object(item.body.clone())).ok_or_else(|| left("it has no name"))?;
            item.id = URL_SAFE_NO_PAD.encode(&path);
            item.body.remove("_id");
        }
        "script" => {
            let text = item.body.get("script").ok_or_else(|| left("it has no text"))?;
            if scripts::file_of(text).is_none() {
                let text = scripts::to_api(text).ok_or_else(|| left("it has no text"))?;
                item.body.insert("script".into(), text);
            }
        }
        "idp" => {
            let method = item.body.get("clientAuthenticationMethod").and_then(Value::as_str).unwrap_or_default();
            let has_secret = item.body.get("clientSecret").and_then(Value::as_str).is_some_and(|text| !text.is_empty());
            if !has_secret && !["NONE", "PRIVATE_KEY_JWT"].contains(&method) {
                notes.push("its clientSecret is not in the file: set it before people sign in there".to_owned());
            }
        }
        "service" if item.id == uma::SERVICE => uma::group(&mut item.body),
        "nodeTypes" => {
            let lines = item.body.get("script").filter(|script| script.is_array());
            if let Some(text) = lines.and_then(scripts::to_api).as_ref().and_then(scripts::text) {
                item.body.insert("script".into(), text.into());
            }
        }
        "service" => {
            // A salt that the export withholds must not erase the server's, from which pairwise subjects are made.
            if let Some(Value::Object(advanced)) = item.body.get_mut("advancedOAuth2Config") {
                advanced.retain(|name, value| name != "hashSalt" || !value.is_null());
            }
        }
        "user" => {
            // Applications know the user by this id.
            let name = user_profile::USERNAME.get(&item.body).filter(|name| user_id(name) != user_id(&item.id));
            if let Some(name) = name.map(str::to_owned) {
                user_profile::SUBJECT.set(&mut item.body, &std::mem::replace(&mut item.id, name));
                item.body.remove("_id");
            }
        }
        "userGroup" => with_members(&mut item),
        "emailTemplate" => {
            // The identity manager has the kind in its ids.
            if let Some(name) = item.id.strip_prefix("emailTemplate/") {
                item.id = name.to_owned();
            }
            item.body.remove("_id");
        }
        "variable" => {
            // frodo writes the value as text unless it is told not to.
            if let Some(value) = item.body.remove("value") {
                let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
                item.body.insert("valueBase64".into(), STANDARD.encode(text).into());
            }
            item.body.entry("expressionType").or_insert_with(|| "string".into());
        }
        _ => {}
    }
    item.notes.append(&mut notes);
    Ok(item)
}

/// Converts the members of a group to user names in the place that the REST API expects. Older releases have the list
/// at the top level, and directories use distinguished names.
fn with_members(group: &mut Item) {
    let is_list = |name: &str| name.eq_ignore_ascii_case(MEMBERS);
    let at_top = group.body.keys().find(|name| is_list(name)).cloned();
    if let Some(list) = at_top.and_then(|name| group.body.remove(&name)) {
        group.body.entry("members").or_insert_with(|| json!({MEMBERS: list}));
    }
    let realm = RealmPath::from(group.realm.as_str());
    let lists = group.body.get_mut("members").and_then(Value::as_object_mut).into_iter().flatten();
    for name in lists.filter_map(|(_, list)| list.as_array_mut()).flatten() {
        if let Some(user) = name.as_str().and_then(|name| named_user(&realm, name)) {
            *name = user.into();
        }
    }
}

/// Removes values that only the exporting system can decrypt.
fn without_encrypted(body: &mut Object, place: &str, notes: &mut Vec<String>) {
    let encrypted: Vec<String> = body.keys().filter(|name| name.ends_with("-encrypted")).cloned().collect();
    for name in encrypted {
        if body.remove(&name).is_some_and(|value| !value.is_null() && value != json!("")) {
            let name = name.trim_end_matches("-encrypted");
            notes.push(format!("{place}{name} is encrypted for another system and was left out"));
        }
    }
    for (name, value) in body.iter_mut() {
        if let Value::Object(below) = value {
            without_encrypted(below, &format!("{place}{name}/"), notes);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transfer::script_conversion::converted;
    use quorate_scripts::built_in;

    const SHIPPED_ID: &str = "d22f9a0c-426a-4466-b95e-d0f125b0d5fa";

    /// Export by frodo of a journey with another provider.
    #[test]
    fn providers_come_with_their_scripts() {
        let script = |id: &str, text: &str| {
            json!({ "_id": id, "name": id, "default": false, "language": "GROOVY", "script": [text],
                "context": "SOCIAL_IDP_PROFILE_TRANSFORMATION" })
        };
        let provider =
            json!({ "_id": "okta", "_type": { "_id": "oidcConfig" }, "clientSecret": null, "transform": "a" });
        let all = contents(json!({ "trees": { "Login": {
            "scripts": { "a": script("a", "return json(object())"), "b": script("b", "rawProfile.each { it }") },
            "socialIdentityProviders": { "okta": provider }, "tree": { "_id": "Login" },
        } } }));
        let ids: Vec<_> = all.items.iter().map(|item| (item.to_string(), item.notes.concat())).collect();
        let expected = [
            ("script a", "it was translated from Groovy"),
            ("oidcConfig okta", "its clientSecret is not in the file: set it before people sign in there"),
            ("journey Login", ""),
        ];
        assert_eq!(ids, expected.map(|(what, note)| (what.to_owned(), note.to_owned())));
        assert_eq!(
            all.items[1].path(),
            "/realms/root/realms/alpha/realm-config/services/SocialIdentityProviders/oidcConfig/okta"
        );
        assert_eq!(all.left.len(), 1);
    }

    #[test]
    fn a_second_shipped_script_of_one_name_gets_another() {
        let name = built_in::find(SHIPPED_ID).expect("a script").name;
        let imported = |default: bool| {
            let script = json!({"_id": "older", "name": name, "default": default, "script": ["a"]});
            contents(json!({"script": {"older": script}})).items.remove(0).body["name"].clone()
        };
        assert_eq!(imported(true), format!("{name} (older)"));
        assert_eq!(imported(false), name, "an administrator's own script is refused by the server");
    }

    #[test]
    fn shipped_scripts_are_imported_once_somebody_has_changed_them() {
        let script = |id: &str, by: Value, source: &str| {
            let body = json!({"_id": id, "name": "x", "default": true, "lastModifiedBy": by, "script": [source]});
            contents(json!({"script": {id: body}})).items.len()
        };
        let admin = "id=amadmin,ou=user,ou=am-config";
        let of_server = "id=dsameuser,ou=user,dc=openam,dc=forgerock,dc=org";
        for (id, by, imported) in [
            (SHIPPED_ID, json!(admin), 1),
            (SHIPPED_ID, json!("null"), 0),
            (SHIPPED_ID, json!(of_server), 0),
            (SHIPPED_ID, Value::Null, 0),
            // AM ships more scripts than this server.
            ("11111111-1111-4111-8111-111111111111", json!("null"), 1),
        ] {
            assert_eq!(script(id, by.clone(), "// a"), imported, "{id} {by}");
            assert_eq!(script(id, by.clone(), "a"), 1, "{id} {by}");
        }
    }

    fn contents(file: Value) -> Contents {
        let mut contents = read(file.as_object().expect("an object"), "/alpha", &[]).expect("an export");

        for item in std::mem::take(&mut contents.items) {
            match converted(item) {
                Ok(item) => contents.items.push(item),
                Err(left) => contents.left.push(left),
            }
        }
        contents
    }

    fn told(contents: &Contents) -> Vec<String> {
        contents.items.iter().map(|item| format!("{} {item}", item.realm)).collect()
    }

    #[test]
    fn journeys_bring_their_node_types() {
        let own = json!({"x-1": {"_id": "x-1", "serviceName": "x", "displayName": "X", "script": ["a", "b"]}});
        let tree = json!({"tree": {"_id": "J", "nodes": {}}, "nodes": {}, "nodeTypes": own});
        let contents = contents(json!({"trees": {"J": tree}}));
        assert_eq!(told(&contents), ["/ nodeType x-1", "/alpha journey J"]);
        assert_eq!(contents.items[0].path(), "/node-designer/node-type/x-1");
        assert_eq!(contents.items[0].body["script"], "a\nb");
    }

    #[test]
    fn objects_by_kind() {
        let contents = contents(json!({
            "meta": {"exportTool": "frodo"},
            "application": {"web": {"_id": "web", "_rev": "1", "_provider": {"x": 1}, "coreOAuth2ClientConfig": {
                "userpassword": null, "userpassword-encrypted": "AAAA", "scopes": {"inherited": false, "value": ["a"]},
            }}},
            "script": {
                "s1": {"_id": "s1", "name": "one", "language": "JAVASCRIPT", "script": ["a", "b"], "createdBy": "x"},
                "s2": {"_id": "s2", "name": "two", "language": "GROOVY", "script": ["a"]},
                SHIPPED_ID: {"_id": SHIPPED_ID, "name": "three", "default": true, "script": [""], "lastModifiedBy": "null"},
            },
            "service": {"oauth-oidc": {"_id": "", "location": "/alpha", "nextDescendents": [], "consent": {}},
                        "audit": {"_id": "", "location": "global"}},
            "agent": {"ig": {"_id": "ig", "_type": {"_id": "IdentityGatewayAgent"}}, "odd": {"_id": "odd"}},
            "saml": {"hosted": {}},
            "idp": {},
            "authentication": {"_id": "", "core": {}},
        }));
        let items = [
            "/alpha IdentityGatewayAgent ig",
            "/alpha OAuth2Client web",
            "/alpha authentication ",
            "/alpha script s1",
            "/alpha service oauth-oidc",
        ];
        assert_eq!(told(&contents), items);
        let client = &contents.items[1];
        let expected = json!({"_id": "web", "coreOAuth2ClientConfig": {
            "userpassword": null, "scopes": {"inherited": false, "value": ["a"]},
        }});
        assert_eq!(Value::Object(client.body.clone()), expected);
        assert_eq!(
            client.notes,
            ["coreOAuth2ClientConfig/userpassword is encrypted for another system and was left out"]
        );
        assert_eq!(contents.items[3].body.get("script"), Some(&json!("YQpi")));
        assert_eq!(contents.items[3].body.get("createdBy"), None);
        let mut left: Vec<(&str, &str)> =
            contents.left.iter().map(|left| (left.what.as_str(), left.id.as_str())).collect();
        left.sort_unstable();
        let expected =
            [("agent", "odd"), ("saml", "1 in all"), ("script", SHIPPED_ID), ("script", "s2"), ("service", "audit")];
        assert_eq!(left, expected);
    }

    #[test]
    fn templates_of_mails_come_from_the_identity_manager_and_with_journeys() {
        let template = |name: &str| json!({"_id": format!("emailTemplate/{name}"), "subject": {"en": "Hi"}});
        let all = contents(json!({
            "emailTemplate": {"welcome": template("welcome")},
            "trees": {"Reset": {"tree": {"_id": "Reset"}, "emailTemplates": {"resetPassword": template("resetPassword")}}},
        }));
        assert_eq!(told(&all)[..2], ["/alpha emailTemplate welcome", "/alpha emailTemplate resetPassword"]);
        assert_eq!(Value::Object(all.items[0].body.clone()), json!({"subject": {"en": "Hi"}}));
    }

    #[test]
    fn variables_and_secrets_are_of_the_cluster_or_of_a_realm() {
        let variable = json!({"_id": "esv-a", "value": "x", "loaded": true, "lastChangedBy": "y", "description": "d"});
        let secret = json!({"_id": "esv-b", "activeValue": {"$crypto": {}}, "encoding": "generic"});
        let objects = json!({"variable": {"esv-a": variable}, "secret": {"esv-b": secret}});
        let mut expected = vec!["/alpha variable esv-a", "/alpha secret esv-b"];
        expected.sort_unstable();
        assert_eq!(told(&contents(objects.clone())), expected);
        let all = contents(json!({"global": objects, "realm": {}}));
        assert_eq!(told(&all), ["/ secret esv-b", "/ variable esv-a"]);
        assert_eq!(Value::Object(all.items[0].body.clone()), json!({"_id": "esv-b"}));
        let expected = json!({"_id": "esv-a", "valueBase64": "eA==", "expressionType": "string", "description": "d"});
        assert_eq!(Value::Object(all.items[1].body.clone()), expected);
    }

    #[test]
    fn journeys_bring_their_scripts_and_nodes() {
        let node = |of_type: &str| json!({"_type": {"_id": of_type}, "_outcomes": []});
        let tree = json!({
            "tree": {"_id": "Login", "entryNodeId": "n1", "nodes": {}},
            "nodes": {"n1": node("PageNode")},
            "innerNodes": {"n2": node("UsernameCollectorNode")},
            "scripts": {"s": {"_id": "s", "language": "JAVASCRIPT", "script": ["a"]}},
            "themes": [{}],
            "saml2Entities": {},
        });
        let expected =
            ["/alpha script s", "/alpha UsernameCollectorNode n2", "/alpha PageNode n1", "/alpha journey Login"];
        let all = contents(json!({"trees": {"Login": tree.clone()}}));
        assert_eq!(told(&all), expected);
        assert_eq!(all.items[3].notes, ["its themes (1) are not imported"]);
        assert!(!all.items[2].body.contains_key("_outcomes"));
        assert_eq!(told(&contents(tree)), expected, "the form of single exports of old");
    }

    #[test]
    fn everything_at_once() {
        let realm = |name: &str, parent: &str| json!({"name": name, "parentPath": parent, "active": true});
        let all = contents(json!({
            "meta": {},
            "global": {"realm": {"a": realm("a-b", "/"), "Lw": realm("/", "")}, "server": {"x": {}}, "idm": {}},
            "realm": {"root-a-b": {"policy": {"p": {"name": "p"}}}, "root": {"policy": {"q": {"name": "q"}}}},
        }));
        assert_eq!(told(&all), ["/ realm Lw", "/ realm L2EtYg", "/ policy q", "/a-b policy p"]);
        assert_eq!(all.left.len(), 1);
        for unknown in [json!({}), json!({"meta": {}}), json!({"x": {"y": {}}})] {
            assert_eq!(read(unknown.as_object().expect("an object"), "/", &[]), Err(Unreadable::Unknown), "{unknown}");
        }
        let broken = json!({"realm": {"root-a": 1}});
        assert!(read(broken.as_object().expect("an object"), "/", &[]).is_err());
    }
}
