//! Settings that an owner may give a client. All others keep the values that an administrator chose, or their defaults.

use super::{
    addresses::Address,
    client_attributes::{self, Attribute, ORIGINS},
    forbidden,
    limits::Limits,
};
use quorate_crest::{Error, Object};
use quorate_policy::error::excerpt;
use quorate_tokens::settings::{client::Client, config::client::SCHEMA};
use serde_json::Value;

impl Limits {
    /// Checks the attributes in which `next` differs from `former`. Both include inherited values.
    ///
    /// # Errors
    /// 403 for the first one that needs an administrator, and for an origin of a team that is removed from the owners.
    pub fn check_client(&self, next: &Value, former: &Value) -> Result<(), Error> {
        self.check_implied_consent(&Client::compile(next), &Client::compile(former))?;

        let [next, former] = [next, former].map(|body| SCHEMA.plain(body.as_object().unwrap_or(&Object::new())));
        for (section, attributes) in &next {
            let before = former.get(section).unwrap_or(&Value::Null);
            let names = attributes.as_object().into_iter().chain(before.as_object()).flat_map(Object::keys);
            for name in names.filter(|name| attributes[*name] != before[*name]) {
                self.check_attribute(name, &attributes[name], &before[name])?;
            }
        }

        let origins = next.values().filter_map(|attributes| attributes[ORIGINS].as_array()).flatten();
        let addresses: Vec<Address> = origins.filter_map(|origin| Address::of_url(origin.as_str()?)).collect();
        self.check_removed_teams(&addresses)
    }

    /// A client that skips consent gets a code for every user who follows a link, so only its team may receive codes.
    fn check_implied_consent(&self, next: &Client, former: &Client) -> Result<(), Error> {
        if !former.consent_implied {
            return Ok(());
        }
        if next.public && !former.public {
            return Err(forbidden("clientType", "only an administrator makes a client public that skips consent"));
        }

        for uri in &next.redirect_uris {
            if !former.redirect_uris.contains(uri) && !self.allows_url(uri) {
                let problem = format!("cannot add {} to a client that skips consent: {}", excerpt(uri), self.advice());
                return Err(forbidden("redirectionUris", problem));
            }
        }

        let uris = next.redirect_uris.iter().chain(&next.redirect_prefixes);
        let addresses: Vec<Address> = uris.filter_map(|uri| Address::of_url(uri)).collect();
        self.check_removed_teams(&addresses)
    }

    fn check_attribute(&self, name: &str, next: &Value, former: &Value) -> Result<(), Error> {
        let attribute = client_attributes::of(name);
        let is_allowed: &dyn Fn(&str) -> bool = match &attribute {
            Attribute::Choices(is_allowed) => is_allowed,
            Attribute::Origins => &|origin| self.allows_url(origin) || is_loopback(origin),
            Attribute::Free | Attribute::Restriction(_) | Attribute::Key | Attribute::Uris => return Ok(()),
            Attribute::Privilege if client_attributes::is_stricter(name, next, former) => return Ok(()),
            Attribute::Privilege => {
                return Err(forbidden(name, "only an administrator changes this setting of a client"));
            }
        };
        let is_former = |value: &Value| former.as_array().is_some_and(|former| former.contains(value));
        let mut added = next.as_array().into_iter().flatten().filter(|value| !is_former(value));
        let Some(value) = added.find(|value| !value.as_str().is_some_and(is_allowed)) else { return Ok(()) };

        let value = value.to_string();
        let problem = match name {
            ORIGINS => format!("cannot add {}: {}", excerpt(&value), self.advice()),
            _ => format!("only an administrator adds {}", excerpt(&value)),
        };
        Err(forbidden(name, problem))
    }
}

/// Whether a client has an agent group, or another setting that no owner can return to its default.
pub(super) fn has_setting_of_administrator(client: &Value) -> bool {
    let defaults = Value::Object(SCHEMA.template());
    let values = SCHEMA.plain(client.as_object().unwrap_or(&Object::new()));
    let is_for_owners = |name: &str| !matches!(client_attributes::of(name), Attribute::Privilege);

    values.iter().any(|(section, attributes)| {
        let mut attributes = attributes.as_object().into_iter().flatten();
        attributes.any(|(name, value)| !is_for_owners(name) && *value != defaults[section][name])
    })
}

pub(super) fn is_loopback(origin: &str) -> bool {
    let host = origin.strip_prefix("http://").and_then(quorate_policy::api::host_key);
    host.is_some_and(|host| ["localhost", "127.0.0.1", "[::1]"].contains(&host.as_str()))
}
