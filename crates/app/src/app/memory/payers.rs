//! Who pays for the records that a command stores.

use crate::state::principal::user_id;
use quorate_raft::{
    ClientId, Command, DocumentKey, Kind, OwnerId, RealmPath,
    documents::Change,
    grant_sets::{
        Authorization, NewToken, RedeemCode, Template, devices::DeviceStep, redemption::Redemption, refresh::Refresh,
    },
};

/// The payers of tokens, codes or a session.
pub(super) struct Payers<'c> {
    pub realm: &'c RealmPath,
    pub client: Option<&'c ClientId>,
    /// A user or an agent: the key of its document, and its name in tokens.
    pub subject: Option<(DocumentKey, OwnerId)>,
}

impl<'c> Payers<'c> {
    pub fn new(realm: &'c RealmPath, client: &'c ClientId, user: Option<&OwnerId>) -> Self {
        let subject = user.map(|name| (DocumentKey::new(realm, Kind::User, &user_id(name.as_str())), name.clone()));
        Self { realm, client: Some(client), subject }
    }

    fn of_token(template: &'c Template) -> Self {
        Self::new(&template.realm, &template.client, template.owner_generation.map(|_| &template.owner))
    }

    fn of_grant(authorization: &'c Authorization) -> Self {
        Self::new(&authorization.realm, &authorization.client, Some(&authorization.owner))
    }

    fn of_redemption(realm: &'c RealmPath, client: &'c ClientId, token: &'c NewToken) -> Self {
        match token {
            NewToken::Opaque(access) => Self::of_token(&access.template),
            NewToken::ClientBased { .. } => Self::new(realm, client, None),
        }
    }

    fn of_session(subject: &'c DocumentKey, name: &str) -> Self {
        Self { realm: &subject.realm, client: None, subject: Some((subject.clone(), OwnerId(name.into()))) }
    }

    /// Returns the payers of a command, unless it stores no token, code or session.
    pub fn of(command: &'c Command) -> Option<Self> {
        let redeem = |it: &'c RedeemCode| Self::of_redemption(&it.realm, &it.client, &it.new_token);
        let refresh = |it: &'c Refresh| Self::of_redemption(&it.realm, &it.client, &it.new_token);
        Some(match command {
            Command::IssueAccess(issue) | Command::IssueOnce(_, issue) => Self::of_token(&issue.access.template),
            Command::IssueCode(issue) => Self::of_grant(&issue.authorization),
            Command::StartGrant(start) => Self::of_grant(&start.authorization),
            Command::RedeemCode(code) => redeem(code),
            Command::RedeemWithRefresh(with) => redeem(&with.redeem),
            Command::Refresh(token) => refresh(token),
            Command::Redeem(it) => match &it.redemption {
                Redemption::Code(code, _) => redeem(code),
                Redemption::Refresh(token) => refresh(token),
            },
            // Anybody can cause these for a public client, so they do not count against it.
            Command::Device(device) => match &device.step {
                DeviceStep::Open(_, request) => Self { realm: &request.realm, client: None, subject: None },
                _ => return None,
            },
            Command::CreateSession(create) => Self::of_session(&create.data.subject, &create.data.name),
            Command::StartSession(start) => Self::of_session(&start.data.subject, &start.data.name),
            _ => return None,
        })
    }
}

/// Returns the realm that pays for a command that writes documents. Such a command may also reserve a name in the
/// top-level realm.
pub(super) fn realm_of_writes(command: &Command) -> Option<&RealmPath> {
    let Command::WriteDocuments(writes) = command else { return None };
    writes.0.iter().filter(|write| write.change != Change::Keep).map(|write| &write.key.realm).max()
}
