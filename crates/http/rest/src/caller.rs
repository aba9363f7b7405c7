//! `{realm}/serverinfo/caller`: who the caller is, and what it may do in this realm. AM has no such API.

mod restrictions;

use crate::{authorization::object, time::Time};
use quorate_app::{
    identity::{access_token::TokenRights, base_url::BaseUrl, caller::Caller, names},
    state::{
        agent_identity,
        owners::Memberships,
        privileges::{Endpoint, Privilege, Right},
    },
};
use quorate_crest::{Call, Description, Error, Item, Operation, Resource, Shape, Verb, named_schema};
use quorate_policy::api::{READ_SCOPE, WRITE_SCOPE};
use quorate_raft::{Kind, RealmPath};
use restrictions::{Readable, RestrictionInForce};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;

/// The groups of resources whose rights are listed, by their names in the response.
const AREAS: [(&str, Endpoint); 9] = [
    ("configuration", Endpoint::Configuration),
    ("platform", Endpoint::Platform),
    ("users", Endpoint::Users),
    ("agents", Endpoint::Agents),
    ("apis", Endpoint::Apis),
    ("policies", Endpoint::Policies),
    ("applications", Endpoint::Applications),
    ("resourceTypes", Endpoint::ResourceTypes),
    ("realms", Endpoint::Realms),
];

const RIGHTS: [(&str, Right); 4] =
    [("read", Right::Read), ("modify", Right::Modify), ("explain", Right::Explain), ("support", Right::Support)];

/// Names of rights, by area.
type Rights = BTreeMap<&'static str, Vec<&'static str>>;

/// Who the caller is, and what it may do in this realm.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Caller")]
struct Shown<'a> {
    name: String,
    /// `user`, `client` or `agent`.
    r#type: &'a str,
    /// The `sub` of its tokens.
    subject: &'a str,
    /// Realm to which it belongs.
    realm: &'a str,
    /// Workload that has authenticated as this client.
    #[schemars(extend("nullable" = true))]
    workload: Option<&'a str>,
    privileges: Vec<&'a str>,
    /// Rights that its privileges give, by area.
    rights: Rights,
    teams: Vec<&'a str>,
    owns: OwnedObjects,
    /// Restrictions in force for the APIs and clients that it may read. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    restrictions: Vec<RestrictionInForce>,
    /// Scope of its access token.
    #[schemars(extend("nullable" = true))]
    scope: Option<&'a str>,
    /// End of its login.
    expires: Time,
    /// Public URL of the server for this realm, with the context path.
    #[serde(rename = "baseUrl")]
    base_url: String,
}

/// Names of the APIs and clients that the caller owns.
#[derive(Serialize, JsonSchema)]
struct OwnedObjects {
    apis: Vec<String>,
    clients: Vec<String>,
}

/// Returns the rights that the caller's privileges give, by area. The scope of a token can limit them further.
fn rights(caller: &Caller, realm: &RealmPath) -> Rights {
    let of = |endpoint: Endpoint, realm: &RealmPath| -> Vec<&'static str> {
        let held = RIGHTS.into_iter().filter(|(_, right)| caller.may(endpoint, *right, realm));
        held.map(|(name, _)| name).collect()
    };

    let in_realm = AREAS.into_iter().map(|(name, endpoint)| (name, of(endpoint, realm)));
    in_realm.chain([("cluster", of(Endpoint::Configuration, &RealmPath::root()))]).collect()
}

/// Returns the names of the APIs and clients that the caller owns.
fn owned(call: &Call<'_>, memberships: &Memberships) -> OwnedObjects {
    let own = |kind: Kind| {
        let rows = call.app.rows(call.realm, kind);
        rows.iter().filter(|row| memberships.own(&row.entry)).cloned().collect::<Vec<_>>()
    };

    // The id of an API's document is not spelled as its name is.
    let apis =
        own(Kind::Api).into_iter().filter_map(|row| row.entry.glance(|api| api["name"].as_str().map(str::to_owned)));
    let clients = own(Kind::OAuth2Client).into_iter().map(|row| row.id.to_string());
    OwnedObjects { apis: apis.collect(), clients: clients.collect() }
}

/// The resource.
pub struct CallerInfo;

impl Resource for CallerInfo {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled(
                "Caller",
                "The caller's name, privileges, rights, teams, objects and scope, and the end of its login",
            )
            .can([Operation::Read])
            .shown(named_schema::of::<Shown<'_>>())
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, _: &Verb) -> Result<(), Error> {
        call.signed_in().map(drop)
    }

    fn cache_control(&self) -> &'static str {
        "no-store"
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let caller = call.signed_in()?;
        let views = call.app.views();
        let session = &caller.session;

        let key = &session.data.subject;
        let (kind, subject) = match key.kind {
            Kind::User => ("user", names::subject(views, &key.realm, caller.name())),
            Kind::OAuth2Client => ("client", agent_identity::client_subject(views, &key.realm, &key.id)),
            _ => ("agent", caller.name().into()),
        };

        let held = caller.privileges_in(call.realm);
        let privileges: Vec<&str> =
            Privilege::ALL.into_iter().filter(|it| held.has(*it)).map(Privilege::name).collect();
        let memberships = caller.memberships(views, call.realm);
        let teams: Vec<&str> = memberships.teams.iter().map(|team| &*team.name).collect();

        let owns = owned(call, &memberships);
        let readable = match caller.may(Endpoint::Apis, Right::Read, call.realm) {
            true => Readable::All,
            false => Readable::Owned { apis: &owns.apis, clients: &owns.clients },
        };
        let restrictions = restrictions::in_force(views, call.realm, &readable);

        let scope = match caller.token {
            Some(TokenRights::Read) => Some(READ_SCOPE),
            Some(TokenRights::Write) => Some(WRITE_SCOPE),
            Some(TokenRights::Provision { .. }) | None => None,
        };
        let end = session.created + session.data.max_life;

        let content = json!(Shown {
            name: caller.present_name(views),
            r#type: kind,
            subject: &subject,
            realm: caller.realm().as_str(),
            workload: caller.workload(),
            privileges,
            rights: rights(caller, call.realm),
            teams,
            owns,
            restrictions,
            scope,
            expires: Time(end.unix_millis()),
            base_url: BaseUrl::in_realm(call.app, call.realm, call.request).deployment(),
        });
        Ok(Item::new("caller", None, object(content)))
    }
}
