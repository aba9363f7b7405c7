//! `quorate get -o yaml`

use super::collection::{Collection, Found, Result};
use quorate_app::state::{groups::EVERYBODY, policy_identities::AS_FILE, principal::user_id};
use quorate_base::text::percent;
use quorate_files::{ObjectKind, yaml};

/// Returns the text of a file with these objects.
pub(super) fn of(collection: &mut Collection, objects: &[Found]) -> Result<String> {
    let kind = collection.kind;
    let Some(section) = kind.section() else {
        return Err(
            format!("API files have no {}: use -o json, or `quorate export`", collection.resource.plural).into()
        );
    };
    let resource = kind.collection(&collection.realm, kind.fixed_subtype());

    let mut read = Vec::new();
    for Found { name, body, .. } in objects {
        if kind.is(ObjectKind::Group) && user_id(name) == EVERYBODY {
            continue;
        }

        // That form lacks the members from SCIM or a directory: a file would keep them after they have left there.
        let body = match section.outline().has_file_form {
            true => collection.send("GET", &format!("{resource}/{}?{AS_FILE}=true", percent::encode(name)), None)?,
            false => body.clone(),
        };
        let object = body.as_object().cloned().unwrap_or_default();
        read.push((name.as_str(), yaml::declaration(section, name, &object)));
    }

    Ok(yaml::file(section, &collection.realm, read.iter().map(|(name, declaration)| (*name, declaration))))
}
