//! Amster's file format: one object per file, with its realm and entity type.
//!
//! Each type of journey node has its own entity type in Amster. The type is also in the object itself, which is used
//! here.

use super::{Contents, Item, Kind, Shape, SkippedObject, Subtype, Unreadable, frodo::prepared, shipped_scripts};
use quorate_crest::Object;
use serde_json::Value;

/// Ids of services by their entity type in Amster.
const SERVICES: &[(&str, &str)] = &[
    ("OAuth2Provider", "oauth-oidc"),
    ("UmaProvider", "uma"),
    ("BaseUrlSource", "baseurl"),
    ("Validation", "validation"),
    ("SocialIdentityProviders", "SocialIdentityProviders"),
    ("Session", "session"),
    ("PolicyConfiguration", "policyconfiguration"),
    ("SelfServiceTrees", "selfServiceTrees"),
];

/// Whether a file has this format.
pub fn is_one(object: &Object) -> bool {
    object.get("metadata").is_some_and(Value::is_object) && object.contains_key("data")
}

/// Returns the kind of an object among those that have an entity type for each of their types.
fn kind_of_type(entity: &str, of_type: &str, data: &Object) -> Option<&'static Kind> {
    let kinds = [
        ("nodes", of_type.ends_with("Node") || data.contains_key("_outcomes")),
        ("authenticationModules", entity.ends_with("Module")),
        ("agentGroup", entity.ends_with("Groups")),
        ("idp", of_type.ends_with("Config") && data.contains_key("authenticationIdKey")),
    ];
    kinds.into_iter().find(|(_, fits)| *fits).and_then(|(member, _)| Kind::of_member(member))
}

/// Reads the object of a file; `realm` is the default realm.
///
/// # Errors
/// [`Unreadable::Broken`].
pub fn read(object: &Object, realm: &str) -> Result<Contents, Unreadable> {
    let broken = |what: &str| Unreadable::Broken(format!("an Amster file without {what}"));
    let metadata = object.get("metadata").and_then(Value::as_object).ok_or_else(|| broken("metadata"))?;
    let data = object.get("data").and_then(Value::as_object).ok_or_else(|| broken("data"))?;
    let text = |name: &str| metadata.get(name).and_then(Value::as_str);
    let entity = text("entityType").ok_or_else(|| broken("metadata.entityType"))?;
    let id = text("entityId").map(str::to_owned);
    let id = id.or_else(|| data.get("_id")?.as_str().map(str::to_owned)).unwrap_or_default();
    let realm = text("realm").unwrap_or(realm).to_owned();
    let of_type = data.get("_type").and_then(|of| of.get("_id")).and_then(Value::as_str);
    let mut contents = Contents::default();
    let service = SERVICES.iter().find(|(name, _)| *name == entity).map(|(_, id)| *id);
    // All other objects of which a realm has one are services, too.
    let is_single = data.get("_type").is_some_and(|of| of["collection"] == false);
    let service = service.or(of_type.filter(|of_type| is_single && *of_type != "EMPTY"));
    let (kind, subtype, id) = match (Kind::of_entity(entity), service, of_type) {
        (Some(kind), ..) => (Some(kind), of_type, id),
        (None, Some(service), _) => (Kind::of_member("service"), None, service.to_owned()),
        (None, None, Some(of_type)) => (kind_of_type(entity, of_type, data), Some(of_type), id),
        _ => (None, None, id),
    };
    let global = metadata.get("realm").is_some_and(Value::is_null);
    match kind {
        Some(kind) if !global || kind.shape == Shape::Realm => {
            let subtype = match kind.subtype {
                Subtype::None => None,
                Subtype::Fixed(subtype) => Some(subtype.to_owned()),
                Subtype::OfBody => Some(subtype.ok_or_else(|| broken("data._type._id"))?.to_owned()),
            };
            let realm = if kind.shape == Shape::Realm { "/".to_owned() } else { realm };
            let item = Item::new(kind, realm, subtype, id, data.clone());
            match prepared(item) {
                Ok(item) => contents.items.push(item),
                Err(left) => contents.left.push(left),
            }
        }
        _ if global => {
            if entity.ends_with("Scripts") && !shipped_scripts::is_unchanged(&id, data) {
                contents.global_scripts.insert(id.clone());
            }

            let why = "global configuration is not imported".to_owned();
            contents.left.push(SkippedObject { realm: "/".into(), what: entity.to_owned(), id, why, broken: false });
        }
        _ => {
            let why = "there is nothing like it here".to_owned();
            contents.left.push(SkippedObject { realm, what: entity.to_owned(), id, why, broken: false });
        }
    }
    Ok(contents)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn file(realm: Value, entity: &str, id: &str, data: Value) -> Contents {
        let file = json!({
            "metadata": {"realm": realm, "amsterVersion": "7.5.0", "entityType": entity, "entityId": id, "pathParams": {}},
            "data": data,
        });
        read(file.as_object().expect("an object"), "/").expect("a file")
    }

    #[test]
    fn loose_attributes_of_uma_get_their_groups() {
        let contents = file(json!("/alpha"), "UmaProvider", "UmaProvider", json!({"resharingMode": "OFF"}));
        assert_eq!(contents.items[0].path(), "/realms/root/realms/alpha/realm-config/services/uma");
        assert_eq!(json!(contents.items[0].body), json!({"generalSettings": {"resharingMode": "OFF"}}));
    }

    #[test]
    fn entities_become_objects() {
        for (entity, id, of_type, path) in [
            ("OAuth2Clients", "web", "OAuth2Client", "realm-config/agents/OAuth2Client/web"),
            ("OAuth2Provider", "OAuth2Provider", "oauth-oidc", "realm-config/services/oauth-oidc"),
            ("LdapModule", "LDAP", "ldap", "realm-config/authentication/modules/ldap/LDAP"),
            ("WebAgentGroups", "g", "WebAgent", "realm-config/agents/groups/WebAgent/g"),
            ("Policies", "p", "", "policies/p"),
            ("Applications", "s", "", "applications/s"),
            ("ResourceTypes", "t", "", "resourcetypes/t"),
            ("IdentityGatewayAgents", "ig", "IdentityGatewayAgent", "realm-config/agents/IdentityGatewayAgent/ig"),
            ("AuthTree", "Login", "AuthTree", "realm-config/authentication/authenticationtrees/trees/Login"),
            (
                "DataStoreDecision",
                "n1",
                "DataStoreDecisionNode",
                "realm-config/authentication/authenticationtrees/nodes/DataStoreDecisionNode/n1",
            ),
        ] {
            let contents = file(json!("/alpha"), entity, id, json!({"_id": id, "_type": {"_id": of_type}, "x": 1}));
            let [item] = &contents.items[..] else { panic!("{entity}: {contents:?}") };
            assert_eq!(item.path(), format!("/realms/root/realms/alpha/{path}"));
        }
        let mail = file(json!("/"), "EmailService", "x", json!({"_type": {"_id": "email", "collection": false}}));
        assert_eq!(mail.items[0].path(), "/realms/root/realm-config/services/email");
        let realm =
            file(json!(null), "Realms", "L2FscGhh", json!({"name": "alpha", "parentPath": "/", "active": true}));
        assert_eq!(realm.items[0].path(), "/global-config/realms/L2FscGhh");
        for (realm, entity) in [(json!("/"), "Kitchen"), (json!(null), "OAuth2Provider")] {
            let contents = file(realm, entity, "x", json!({}));
            assert_eq!((contents.items.len(), contents.left.len()), (0, 1), "{entity}");
        }
        for broken in [json!({"metadata": {}, "data": {}}), json!({"metadata": {"entityType": "Policies"}, "data": 1})]
        {
            assert!(read(broken.as_object().expect("an object"), "/").is_err(), "{broken}");
        }
    }
}
