//! `/json/{realm}/realm-config/agents`: OAuth 2.0 clients, agents of all other types, and their groups.
//!
//! | behaviour                                                         | code                                |
//! |-------------------------------------------------------------------|-------------------------------------|
//! | PUT creates or replaces; actions; `_rev` is a hash of the content | [`Agents`], `tag`                   |
//! | wrapped values in a single GET, plain values in lists             | [`Schema`](quorate_crest::schema)           |
//! | PUT without a secret keeps the stored one                         | `secret`                            |
//! | attributes and defaults of clients                                | `quorate_tokens::settings::config`  |
//! | groups and inherited values                                       | [`Groups`], [`inheritance`]         |
//! | groups in settings and owners: ids are stored, names are shown    | `naming`                            |
//! | redirect URIs, algorithms, lifetimes, unique names                | `redirects`, `Agents::create`       |
//! | lists of all types and agents; attributes of other types          | [`AllAgents`], [`flat`], [`opaque`] |
//! | the issuer of a trusted JWT issuer is unique in its realm         | [`Unique`]                          |
//!
//! A document holds the sections with plain values, the secret in hidden members, and in `_inherited` the names of
//! attributes inherited from the group. A write that changes the status or the secret advances the document's
//! generation, which invalidates everything issued to the client before (G3). Sending the same secret again is not a
//! change, and neither is a new one while the former one still counts. [`inheritance`] explains how a status inherited
//! from a group keeps G3.

pub mod client;
pub mod flat;
mod former_secret;
mod groups;
mod imports;
mod inherited_scripts;
mod lists;
mod members;
mod naming;
pub(crate) mod numbered_subject;
pub mod opaque;
mod overrides;
mod redirects;
mod replaced_secrets;
mod rotation;
mod secret;
mod short_form;
mod streams;
mod tokens;
mod typed;

pub use client::OAUTH2_CLIENT;
pub use flat::IDENTITY_GATEWAY;
pub use groups::{AllGroups, Groups};
pub use lists::{AllAgents, Things};
pub use members::{Agents, ServerAdditions};

use self::naming::Naming;
use crate::routes::{Routes, Scope};
use quorate_app::{
    identity::agents::{TYPE, limitation},
    state::{
        inheritance,
        owners::{self, OWNERS},
        principal::is_name,
        settings::SettingsGroup,
        views::{Entry, Row, Views},
    },
};
use quorate_crest::{
    Call, Error, Item, Match, Object,
    schema::{AttributePath, Form, Schema},
    warnings,
};
use quorate_crypto::secrets::sha256;
use quorate_oauth2::scripts::selection::client_warnings;
use quorate_policy::api::WORKLOADS;
use quorate_raft::{DocumentKey, FormatLevel, Kind, RealmPath};
use quorate_tokens::settings::{
    client::{needs_format_level_6, needs_format_level_7},
    config::client::OverrideConfig,
};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};

const EXISTS: &str = "Unable to save config: Service already exists";

/// Top-level attribute whose value is unique among the agents of its type in a realm.
#[derive(Clone, Copy, Debug)]
pub struct Unique {
    /// Name.
    pub name: &'static str,
    /// Label in the console.
    pub label: &'static str,
}

/// Agent type.
#[derive(Debug)]
pub struct AgentType {
    /// Kind of its documents.
    pub kind: Kind,
    /// `_id` of the type.
    pub id: &'static str,
    /// Name in the list of types.
    pub listed: &'static str,
    /// Name in its own resources.
    pub name: &'static str,
    /// Attributes.
    pub schema: Schema,
    /// Whether a single GET shows `"userpassword": null`.
    pub shows_password: bool,
    /// Attribute with a unique value, if any.
    pub unique: Option<Unique>,
}

/// All types, in AM's order.
pub static TYPES: [&AgentType; 10] = [
    &opaque::WEB_AGENT,
    &opaque::J2EE_AGENT,
    &flat::AGENT_2_2,
    &OAUTH2_CLIENT,
    &opaque::SHARED_AGENT,
    &opaque::SOAP_STS_AGENT,
    &flat::REMOTE_CONSENT,
    &flat::SOFTWARE_PUBLISHER,
    &IDENTITY_GATEWAY,
    &flat::TRUSTED_JWT_ISSUER,
];

/// Adds agents and their groups to `routes`.
pub fn routes(routes: Routes) -> Routes {
    const AGENTS: &str = "realm-config/agents";
    let routes = routes
        .resource(Scope::Realm, AGENTS, AllAgents)
        .resource(Scope::Realm, "clients", short_form::ShortClients)
        .below(Scope::Realm, "realm-config/agents/OAuth2Client/{client}/tokens", |ids| {
            tokens::ClientTokens(ids.concat())
        })
        .below(Scope::Realm, "realm-config/agents/OAuth2Client/{client}/secret", |ids| {
            rotation::ClientSecret(ids.concat())
        })
        .resource(Scope::Realm, "realm-config/agents/streams", streams::Streams)
        .resource(Scope::Realm, "realm-config/agents/groups", AllGroups)
        .resource(Scope::Realm, "realm-config/agents/OAuth2Thing", Things)
        .resource(Scope::Realm, "realm-config/agents/IdentityGateway", Agents(&IDENTITY_GATEWAY));
    TYPES.iter().fold(routes, |routes, agent_type| {
        let routes = routes.resource(Scope::Realm, &format!("{AGENTS}/{}", agent_type.id), Agents(agent_type));
        match Groups::of(agent_type) {
            Some(groups) => routes.resource(Scope::Realm, &format!("{AGENTS}/groups/{}", agent_type.id), groups),
            None => routes,
        }
    })
}

/// Returns `_rev`: a hash of the content, so identical content has the same revision in every realm. It covers the
/// whole document, including the hash of the secret, and the group that it inherits from.
pub(crate) fn tag(body: &[u8], group: Option<&[u8]>) -> String {
    let mut whole = body.to_vec();
    whole.push(0xff); // this byte never occurs in JSON text
    whole.extend_from_slice(group.unwrap_or_default());
    let [a, b, c, d, e, f, g, h, ..] = sha256(&whole);
    i64::from_be_bytes([a, b, c, d, e, f, g, h]).to_string()
}

/// Checks the caller's precondition against a `tag`.
pub fn fits(when: &Match, id: &str, tag: &str) -> Result<(), Error> {
    match when {
        Match::Revision(wanted) if wanted != tag => Err(Error::stale(id)),
        Match::Any | Match::Revision(_) => Ok(()),
    }
}

impl AgentType {
    /// Returns the type with this id.
    pub fn by_id(id: &str) -> Option<&'static Self> {
        TYPES.into_iter().find(|agent_type| agent_type.id == id)
    }

    fn marker(&self) -> Value {
        json!({"_id": self.id, "name": self.name, "collection": true})
    }

    /// Whether a document of this type's kind is of this type.
    fn is_of(&self, entry: &Entry) -> bool {
        self.kind != Kind::Agent || entry.json().get(TYPE).and_then(Value::as_str) == Some(self.id)
    }

    /// Returns the agent with this name, if it is of this type.
    fn find(&self, views: &Views, realm: &RealmPath, name: &str) -> Option<Arc<Entry>> {
        views.document(realm, self.kind, name).filter(|entry| is_name(name) && self.is_of(entry))
    }

    /// Checks an agent or a group beyond its schema, and adds warnings for settings without effect.
    ///
    /// # Errors
    /// 400 for unusable redirect URIs.
    fn check(&self, call: &Call<'_>, content: &Object, stored: &Object) -> Result<(), Error> {
        if let Some(text) = limitation(self.id, stored) {
            warnings::warn(call.request, text.to_owned());
        }
        if self.kind != Kind::OAuth2Client {
            return Ok(());
        }
        if call.app.format_level() < FormatLevel::L6
            && let Some(settings) = needs_format_level_6(&Value::Object(stored.clone()))
        {
            return Err(Error::new(409, format!("{settings} need format level 6: finish the upgrade first")));
        }
        if call.app.format_level() < FormatLevel::L7
            && let Some(setting) = needs_format_level_7(&Value::Object(stored.clone()))
        {
            return Err(Error::new(409, format!("{setting} needs format level 7: finish the upgrade first")));
        }
        typed::check_level(call, stored)?;
        redirects::check_redirects(stored, call.app.site().compat)?;
        if redirects::has_ignored_prefixes(call, stored) {
            let text = "prefixes of URIs have no effect with FAPI or for a self-registered client: register exact URIs";
            warnings::warn(call.request, text.to_owned());
        }
        if let Some(uri) = redirects::cleartext_redirect(stored) {
            warnings::warn(call.request, format!("codes are sent to {uri} in cleartext: use https"));
        }
        let overrides = stored.get(OverrideConfig::SECTION.name).map(OverrideConfig::of_section);
        let overrides = overrides.filter(|overrides| overrides.provider_overrides_enabled);
        for text in overrides.iter().flat_map(|overrides| client_warnings(call.app, call.realm, overrides)) {
            warnings::warn(call.request, text);
        }
        let applies = |(section, _): AttributePath| overrides.is_some() || section != OverrideConfig::SECTION.name;
        let why = |place, value: &Value| self.schema.ineffective(place, value).filter(|_| applies(place));
        warnings::of_settings(call.request, &self.schema, content, stored, why);
        Ok(())
    }

    /// Returns the attribute that names the group; `None` for types without groups.
    fn group_place(&self) -> Option<AttributePath> {
        self.schema.sections.iter().find_map(|section| {
            let group = section.attributes.iter().find(|attribute| matches!(attribute.form, Form::Group))?;
            Some((section.name, group.name))
        })
    }

    fn group_key(&self, realm: &RealmPath, name: &str) -> DocumentKey {
        DocumentKey::new(realm, Kind::AgentGroup, &format!("{}/{name}", self.id))
    }

    /// Formats an agent for a single GET.
    fn wrapped(&self, naming: Naming<'_>, id: &str, tag: String, body: &Value, group: Option<&Value>) -> Item {
        let whole = naming.settings(inheritance::merged(body, group));
        let inherited: BTreeSet<(&str, &str)> = inheritance::inherited(body).collect();
        let nothing = Object::new();
        let stored = whole.as_object().unwrap_or(&nothing);
        self.item(id, tag, body, self.schema.wrapped_heir(stored, |place| inherited.contains(&place)))
    }

    /// Formats an agent for a list.
    fn plain(&self, naming: Naming<'_>, id: &str, tag: String, body: &Value, group: Option<&Value>) -> Item {
        let whole = naming.settings(inheritance::merged(body, group));
        let nothing = Object::new();
        self.item(id, tag, body, self.schema.plain(whole.as_object().unwrap_or(&nothing)))
    }

    fn item(&self, id: &str, tag: String, body: &Value, mut content: Object) -> Item {
        if self.kind == Kind::OAuth2Client {
            content.extend(body.get(WORKLOADS).map(|workloads| (WORKLOADS.to_owned(), workloads.clone())));
        }
        if self.shows_password {
            content.insert("userpassword".into(), Value::Null);
        }
        content.insert("_type".into(), self.marker());
        Item { id: id.to_owned(), revision: Some(tag), content }
    }

    /// Returns one member of [`plain_of`](Self::plain_of) without computing the others. `None` if the agent is of
    /// another type or the member is not shown.
    fn member_of(&self, naming: Naming<'_>, row: &Row, member: &str) -> Option<Value> {
        if !self.lists(row) {
            return None;
        }
        let document = &row.entry.document;
        let group = || inheritance::group_key(document).and_then(|key| naming.views.entry(key));
        match member {
            "_rev" => Some(tag(&document.body, group().as_ref().map(|group| &*group.document.body)).into()),
            "_type" => Some(self.marker()),
            OWNERS => Some(naming.owners(&owners::of(&row.entry))),
            WORKLOADS if self.kind == Kind::OAuth2Client => row.entry.json().get(WORKLOADS).cloned(),
            "userpassword" if self.shows_password => Some(Value::Null),
            _ => {
                let group = group();
                let whole = naming.settings(inheritance::merged(row.entry.json(), group.as_deref().map(Entry::json)));
                self.schema.plain_member(whole.as_object()?, member)
            }
        }
    }

    /// Whether a row is an agent of this type.
    fn lists(&self, row: &Row) -> bool {
        is_name(&row.id) && self.is_of(&row.entry)
    }

    fn plain_of(&self, naming: Naming<'_>, row: &Row) -> Item {
        let document = &row.entry.document;
        let group = inheritance::group_key(document).and_then(|key| naming.views.entry(key));
        let tag = tag(&document.body, group.as_ref().map(|group| &*group.document.body));
        naming.with_owners(
            self.plain(naming, &row.id, tag, row.entry.json(), group.as_deref().map(Entry::json)),
            &owners::of(&row.entry),
        )
    }
}
