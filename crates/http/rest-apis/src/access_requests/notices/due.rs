//! The notices that the requests and rules of a realm call for now, whether or not they were sent.

use crate::access_requests::{AccessRequest, Status};
use quorate_app::{
    audit::topic::timestamp,
    state::{
        owners,
        records::apis::{Notice, NoticeType},
        views::{DeclaredApi, Views},
    },
};
use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use quorate_policy::api::{AccessRule, Api, Owner};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use quorate_rest::ownership::Ownable;
use serde_json::json;

const DAY_MS: i64 = 24 * 3600 * 1000;

/// Time for which the notice of a request or decision stays due.
const RECENT_MS: i64 = DAY_MS;

/// Time before the expiry of a rule from which its notice is due.
const WARNING_MS: i64 = 7 * DAY_MS;

/// A notice with its recipients.
pub(super) struct Due {
    /// The same in every round, and on every node.
    pub id: String,
    pub notice: Notice,
    /// The owner who has caused it. Limits count by origin, so that one team cannot suppress the notices of another.
    pub origin: String,
    /// The API and the client whose owners get a mail.
    pub to_owners_of: Vec<DocumentKey>,
    /// Universal id of the request's author, if that gets a mail.
    pub to_author: Option<String>,
}

/// Returns the notices of requests and decisions, and then those of rules, with the earliest expiry first.
pub(super) fn all(views: &Views, realm: &RealmPath) -> Vec<Due> {
    let mut due = Vec::new();
    for row in views.rows(realm, Kind::AccessRequest).iter() {
        let request = AccessRequest::read(views, realm, &row.entry).filter(|request| !request.client_deleted);
        due.extend(request.iter().flat_map(|request| of_request(views, realm, &row.id, request)));
    }

    let apis = views.apis.in_realm(realm);
    let apis = apis.iter().filter(|declared| declared.has_expiring_rules);
    let mut expiring: Vec<Due> = apis.flat_map(|declared| of_rules(views, realm, declared)).collect();
    expiring.sort_by(|one, other| one.notice.expires.cmp(&other.notice.expires));

    due.append(&mut expiring);
    due
}

fn of_request(views: &Views, realm: &RealmPath, id: &str, request: &AccessRequest) -> Vec<Due> {
    let oldest = timestamp(views.now().unix_millis().cast_signed() - RECENT_MS);
    let [client, api] = request.parties(realm);
    let without_recipients = |kind: NoticeType, cause: &DocumentKey| Due {
        id: format!("{id}/{}", kind.name().to_ascii_lowercase()),
        notice: Notice {
            kind,
            api: request.api.clone(),
            client: request.client.clone(),
            request: Some(id.to_owned()),
            expires: request.rule.expires.map(|end| end.to_string()),
        },
        origin: origin(views, cause),
        to_owners_of: Vec::new(),
        to_author: None,
    };

    let mut due = Vec::new();
    if request.requested_at > oldest {
        let to_owners_of = Vec::from_iter((request.status == Status::Pending).then(|| api.clone()));
        due.push(Due { to_owners_of, ..without_recipients(NoticeType::Requested, &client) });
    }
    if request.decision.as_ref().is_some_and(|decision| decision.at > oldest) {
        let kind = if request.status == Status::Approved { NoticeType::Approved } else { NoticeType::Rejected };
        let to_author = Some(request.requested_by.clone());
        due.push(Due { to_owners_of: vec![client], to_author, ..without_recipients(kind, &api) });
    }
    due
}

/// Rules of one client that expire at the same time get the same id, and so one notice.
fn of_rules(views: &Views, realm: &RealmPath, declared: &DeclaredApi) -> Vec<Due> {
    let api = &declared.api;
    let api_key = Ownable::Api.key(realm, &api.name);
    let now = views.now().unix_millis().cast_signed();

    let due = |rule: &AccessRule| {
        let notice = Notice {
            kind: NoticeType::Expiring,
            api: api.name.to_string(),
            client: rule.named_client().unwrap_or("(self-registered)").to_owned(),
            request: None,
            expires: rule.expires.map(|end| end.to_string()),
        };
        let identity = json!([notice.api, declared.generation, notice.client, notice.expires]);
        let client_key = rule.named_client().map(|id| Ownable::Client.key(realm, id));

        Due {
            id: hex::encode(&sha256(identity.to_string().as_bytes())),
            notice,
            origin: first_owner(api.owners.as_deref().unwrap_or_default()),
            to_owners_of: client_key.into_iter().chain([api_key.clone()]).collect(),
            to_author: None,
        }
    };

    let expiring = api.access.iter().filter(|rule| !rule.has_expired(now) && rule.has_expired(now + WARNING_MS));
    expiring.filter(|rule| !is_renewed(api, rule)).map(due).collect()
}

/// Whether another rule grants the same for longer. The approval of a renewal leaves the former rule in place.
fn is_renewed(api: &Api, rule: &AccessRule) -> bool {
    api.access.iter().any(|other| {
        (other.expires.is_none() || other.expires > rule.expires)
            && other.client == rule.client
            && other.subject == rule.subject
            && (other.login.is_empty() || other.login == rule.login)
            && rule.scopes.iter().all(|scope| other.scopes.contains(scope))
    })
}

fn origin(views: &Views, object: &DocumentKey) -> String {
    first_owner(&views.entry(object).map(|entry| owners::of(&entry)).unwrap_or_default())
}

fn first_owner(owners: &[Owner]) -> String {
    owners.first().map(Owner::parts).map(|(kind, name)| format!("{kind} {name}")).unwrap_or_default()
}
