//! The section `groups`. A file sets only the lists that it names, and in those only what administrators have given.

use crate::{
    keywords::with_keep,
    references::{Collector, Reference, Role},
    section::{Change, Completion, Confirmed, Declaration, Declared, Outline, Section, invalid, omission},
    version::Version,
};
use quorate_app::state::{
    groups::{EVERYBODY, MEMBERS, PRIVILEGES, SUBGROUPS, declared::PRUNABLE},
    principal::{original_name, user_id},
    records::changes::RemovedEntry,
};
use quorate_crest::Object;
use quorate_policy::api::{
    InvalidApi,
    comparison::{
        Comparison,
        text::{codes, shown},
    },
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(crate) struct Groups;

const FIELDS: [&str; 2] = ["members", SUBGROUPS];

/// Members of the REST resource that the server derives.
const DERIVED: [&str; 7] = ["cn", "dn", "objectclass", PRUNABLE, "realm", "universalid", "username"];

/// Converts the fields of the short form to the content of a request.
fn content(name: &str, fields: &Object) -> Result<Object, InvalidApi> {
    if user_id(name) == EVERYBODY {
        return invalid("members", "every user is in this group; remove it from the file");
    }

    let mut body = Object::new();
    for (field, value) in fields {
        if !FIELDS.contains(&field.as_str()) {
            return invalid(field, "unknown field; use members or subgroups");
        }

        let Some(list) = value.as_array() else {
            return invalid(
                field,
                "must be a list of names; write [] for none, or leave the field out to keep them ({keep: true} in version 2)",
            );
        };
        if let Some(index) = list.iter().position(|entry| entry.as_str().is_none_or(str::is_empty)) {
            return invalid(&format!("{field}[{index}]"), "must be a name");
        }

        body.insert(field.clone(), normalized(field, value));
    }
    Ok(body)
}

/// Returns a field with the names in `list`, as the REST API has it.
fn normalized(field: &str, list: &Value) -> Value {
    let names = list.as_array().into_iter().flatten().filter_map(Value::as_str);
    let names: BTreeSet<String> = names.map(user_id).collect();

    if field == SUBGROUPS { json!(names) } else { json!({MEMBERS: names}) }
}

/// Returns the fields of the server's version that `wanted` names, in the same form.
pub fn comparable(stored: &Object, wanted: &Object) -> Object {
    let field = |name: &String| {
        let value = stored.get(name).unwrap_or(&Value::Null);
        (name.clone(), normalized(name, value.get(MEMBERS).unwrap_or(value)))
    };

    wanted.keys().map(field).collect()
}

/// Returns the server's version for a report: without its name, and the privileges that it does not have.
pub fn reported(mut stored: Value) -> Value {
    let Some(group) = stored.as_object_mut() else { return stored };

    group.remove("username");
    if let Some(Value::Object(privileges)) = group.get_mut(PRIVILEGES) {
        privileges.retain(|_, is_granted| *is_granted == true);
    }
    stored
}

/// Returns the entries of `members` or `subgroups` in the REST resource.
fn entries<'g>(group: &'g Value, field: &str) -> &'g [Value] {
    let list = &group[field];

    list.get(MEMBERS).unwrap_or(list).as_array().map_or(&[], Vec::as_slice)
}

fn granted_privileges(group: &Value) -> Vec<&String> {
    let all = group[PRIVILEGES].as_object().into_iter().flatten();

    all.filter(|(_, is_granted)| **is_granted == true).map(|(name, _)| name).collect()
}

impl Section for Groups {
    fn outline(&self) -> Outline {
        Outline {
            key: "groups",
            description: "Groups of users by name.",
            since: Version::Unversioned,
            completed_since: Some(Version::Two),
            has_file_form: true,
            can_be_shared: false,
        }
    }

    fn fields(&self) -> Vec<&'static str> {
        FIELDS.to_vec()
    }

    fn schema(&self) -> Value {
        let names =
            |description: &str| json!({"type": "array", "items": {"type": "string"}, "description": description});
        let properties = json!({
            "members": names("Names of users. Members from SCIM, directories and identity providers stay."),
            "subgroups": names("Groups whose members count as members of this one."),
        });

        with_keep(json!({"type": "object", "properties": properties}), &[])
    }

    fn document(&self, realm: &RealmPath, name: &str) -> DocumentKey {
        DocumentKey::new(realm, Kind::Group, name)
    }

    fn read(&self, name: &str, mut fields: Object, version: Version) -> Result<Declared, InvalidApi> {
        let omitted = FIELDS.into_iter().filter(|field| !fields.contains_key(*field)).collect();
        let kept = version.take_kept(&mut fields, &FIELDS)?;

        Ok(Declared { body: content(name, &fields)?, omitted, kept, needs: None })
    }

    fn complete(&self, declared: &Declared, _: Version, stored: &Value) -> Completion {
        let lost = declared.omitted.iter().filter(|field| !entries(stored, field).is_empty());
        let errors = lost.map(|field| omission(field, "members", Some("[]"), &format!("{field}: {{keep: true}}")));

        Completion { errors: errors.collect(), ..Completion::as_declared(declared) }
    }

    fn references(&self, group: &Value) -> Vec<Reference> {
        let mut found = Collector::of(group);

        found.names(&format!("/members/{MEMBERS}"), Kind::User, Role::Member);
        found.names(&format!("/{SUBGROUPS}"), Kind::Group, Role::Member);

        found.finish()
    }

    fn effects(&self, &Change { name, before, after, .. }: &Change<'_>) -> Comparison {
        let mut result = Comparison::of("group", name);
        let group = result.object.clone();

        let granted = codes(granted_privileges(after));
        let with = if granted.is_empty() { granted } else { format!(", with the privileges {granted}") };

        let members = [before, after].map(|group| &group["members"][MEMBERS]);
        let subgroups = [before, after].map(|group| &group[SUBGROUPS]);

        result.note_deletion(after);
        result.list("members", members, |user| format!("user {}: membership of {group}{with}", shown(user)));
        result.list(SUBGROUPS, subgroups, |subgroup| format!("group {}: membership of {group}", shown(subgroup)));
        result
    }

    fn confirmed_dependents(&self, change: &Change<'_>) -> Confirmed {
        if change.after.is_null() { Confirmed::Everybody } else { Confirmed::Nobody }
    }

    fn may_restore(&self, change: &Change<'_>, field: &str, removed: &[RemovedEntry]) -> bool {
        let members = |group| -> BTreeSet<String> {
            entries(group, "members")
                .iter()
                .filter_map(Value::as_str)
                .map(|name| user_id(original_name(name)))
                .collect()
        };
        let before = members(change.before);
        let after = members(change.after);

        let returns = |entry: &RemovedEntry| match entry {
            RemovedEntry::Member(name) => after.contains(&user_id(name)) && !before.contains(&user_id(name)),
            RemovedEntry::Rule { .. } => false,
        };
        field != "members" || removed.iter().any(returns)
    }

    fn declaration(&self, _: &str, object: &Object) -> Declaration {
        let group = Value::Object(object.clone());
        let fields = FIELDS.map(|field| (field.to_owned(), entries(&group, field).into()));

        let is_attribute = |name: &&String| {
            !name.starts_with('_') && ![&FIELDS[..], &DERIVED, &[PRIVILEGES]].concat().contains(&name.as_str())
        };
        let mut missing: Vec<String> = object.keys().filter(is_attribute).cloned().collect();
        missing.extend(granted_privileges(&group).into_iter().map(|name| format!("the privilege {name}")));

        Declaration { fields: Object::from_iter(fields), missing }
    }
}
