//! `/json/{realm}/dashboard/{assigned|available|defined}`: applications that a console offers to authenticated callers,
//! by name.
//!
//! | path element | applications                                                                   |
//! |--------------|--------------------------------------------------------------------------------|
//! | `defined`    | all applications of the cluster (`global-config/services/dashboard/instances`) |
//! | `available`  | those that the realm's service `dashboard` names                               |
//! | `assigned`   | those that the caller's own service names (`users/{user}/services`)            |

use crate::{serverinfo, services};
use quorate_app::state::{layers::cluster_instances, user_profile, views::Entry};
use quorate_crest::{Call, Description, Error, Item, Object, Operation, Resource, Shape, Verb};
use serde_json::{Value, json};

/// Id of the service, and its attribute.
const SERVICE: &str = "dashboard";
const ASSIGNED: &str = "assignedDashboard";

/// Members of an application, with the attributes that they show.
const MEMBERS: [(&str, &str); 6] = [
    ("dashboardIcon", "icon"),
    ("dashboardName", "name"),
    ("dashboardLogin", "login"),
    ("ICFIdentifier", "icfIdentifier"),
    ("dashboardDisplayName", "displayName"),
    ("dashboardClassName", "className"),
];

/// The resource `dashboard`.
pub struct Dashboard;

/// Formats an application; every member is a list.
fn application(entry: &Entry) -> Value {
    let member = |(member, attribute): (&str, &str)| {
        let value = entry.json().get(attribute).and_then(Value::as_str);
        (member.to_owned(), value.into_iter().collect::<Value>())
    };
    Value::Object(MEMBERS.into_iter().map(member).collect())
}

/// Returns the names of applications in the caller's profile.
fn own(call: &Call<'_>) -> Result<Vec<String>, Error> {
    let subject = &call.signed_in()?.session.data.subject;
    let entry = call.app.views().entry(subject);
    Ok(entry.iter().flat_map(|entry| user_profile::ASSIGNED_DASHBOARD.all(entry.json())).map(str::to_owned).collect())
}

impl Resource for Dashboard {
    fn accepts_access_tokens(&self) -> bool {
        false
    }

    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("Dashboard", "Applications by their names: `assigned`, `available` or `defined`")
            .can([Operation::Read])
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, _: &Verb) -> Result<(), Error> {
        call.signed_in().map(drop)
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let realm = services::effective(call.app, call.realm, SERVICE);
        let named = match id {
            "assigned" => Some(own(call)?),
            "available" => Some(realm.list("", ASSIGNED).into_iter().map(str::to_owned).collect()),
            "defined" => None,
            _ => return Err(Error::not_found()),
        };
        let all = cluster_instances(call.app.views(), SERVICE, "instances").into_iter();
        let shown = all.filter(|(name, _)| named.as_ref().is_none_or(|named| named.contains(name)));
        let shown: Object = shown.map(|(name, entry)| (name, application(&entry))).collect();
        Ok(serverinfo::item(id, &json!(shown)))
    }
}
