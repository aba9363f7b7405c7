//! Which user of the realm a person of a directory is: the one who is tied to the entry, else the one who has its name
//! and is the same person, else a new one.

use super::{
    LoginError, Source,
    account::{Account, new_tie},
    lookup::outdated_blockers,
    names,
    profile::{self, Profile},
    relation::{Relation, tied_users},
    standing::Standing,
    tie::Tie,
};
use crate::settings::AuthenticationSettings;
use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError, denial::Denial, put},
    identity::{adoption, names::conditions_of_new_user},
    state::{
        attributes::{self, stamped, stored},
        email,
        managers::Manager,
        principal::{NewName, PrincipalId, is_administrator, user_named},
        records::is_record,
        user_profile,
        views::offload,
    },
};
use quorate_outbound::ldap::Person;
use quorate_raft::{DocumentKey, FormatLevel, Kind, Precondition, Rejection};
use serde_json::{Value, json};

/// What a person of a directory is here.
pub(super) enum Identity {
    User(Box<Account>),
    /// The person has no user yet. A leaver may still have the name.
    Newcomer,
    /// The person may not sign in, for this reason.
    Rejected(&'static str),
}

const NAME_IS_TAKEN: &str = "a directory entry has the name of another user; login rejected. If they are the same \
    person, put the entry's tie (or its DN, if it has none) into the user's iplanet-am-user-alias-list. Otherwise, \
    rename the user or the entry";

const DEPROVISIONED: &str = "SCIM has deleted the user of a directory entry, or one with its name; login rejected. To let \
    the person in, provision or create the user";

impl Identity {
    /// Returns the identity of a person with this user name. Writes nothing.
    pub(super) async fn of(app: &AppState, source: &Source, person: &Person, name: &str) -> Self {
        let views = app.views();
        views.load_named(&source.realm, name).await;

        let mut is_name_available = true;
        if let Some(holder) = Account::read(views, &user_named(views, &source.realm, name)) {
            is_name_available = match Relation::of_entry(app, source, &holder, person).await {
                Relation::Tied(_) | Relation::Named(_) => return Self::User(Box::new(holder)),
                Relation::Missing => holder.belongs_to(source) && app.format_level() >= FormatLevel::L6,
                Relation::Unlinked(_) | Relation::Elsewhere(_) | Relation::Undecided | Relation::Unknown(_) => false,
            };
        }

        match tied_users(app, source, person).await.as_slice() {
            [] if is_name_available => Self::Newcomer,
            [] => Self::Rejected(NAME_IS_TAKEN),
            [key] if !is_administrator(key) => {
                views.stored.load(key).await;
                Account::read(views, key).map_or(Self::Rejected(NAME_IS_TAKEN), |user| Self::User(Box::new(user)))
            }
            _ => Self::Rejected(
                "a directory entry is tied to several users, or to amAdmin; login rejected. Remove the other ties from \
                 iplanet-am-user-alias-list",
            ),
        }
    }
}

fn misconfigured(why: &'static str) -> LoginError {
    LoginError::Misconfigured(why.into())
}

/// The user whom a person has signed in as.
pub struct SignedIn {
    /// The user. Need not exist.
    pub user: DocumentKey,
    /// Whether this login has noticed a new password, and has ended the user's sessions and tokens.
    pub has_new_password: bool,
}

/// Returns the user that a person is whose password was verified, after it has got its tie and its present name. Creates
/// a profile if the realm wants that. Otherwise, there may be none.
///
/// # Errors
/// If no profile can be created, or no decision was possible.
pub async fn user(app: &AppState, source: &Source, person: &Person) -> Result<SignedIn, LoginError> {
    let name = source.user_name(person);
    let name = name.ok_or_else(|| misconfigured("a person has no user name, or several: see userProfileAttribute"))?;

    // Another user may have got the name since the directory was asked.
    match Identity::of(app, source, person, name).await {
        Identity::User(account) => {
            let has_new_password = Box::pin(update(app, source, &account, person)).await?;
            Ok(SignedIn { user: account.key, has_new_password })
        }
        Identity::Newcomer => {
            Ok(SignedIn { user: Box::pin(admit(app, source, person, name)).await?, has_new_password: false })
        }
        Identity::Rejected(why) => Err(misconfigured(why)),
    }
}

/// Returns whether a new password has ended the user's sessions.
async fn update(app: &AppState, source: &Source, account: &Account, person: &Person) -> Result<bool, LoginError> {
    if Standing::of(person) == Standing::Active {
        for other in outdated_blockers(app, source, account).await {
            account.lift(app, &other).await?;
        }
        account.lift(app, source).await?;
    }
    account.tie(app, person).await?;
    names::follow(app, source, account, person).await?;

    Ok(profile::follow(app, source, account, person).await?)
}

/// Frees a newcomer's name, and creates the user.
async fn admit(app: &AppState, source: &Source, person: &Person, name: &str) -> Result<DocumentKey, LoginError> {
    if names::release(app, source, name).await? {
        if !AuthenticationSettings::of(app, &source.realm).userprofile.are_created() {
            return Ok(user_named(app.views(), &source.realm, name));
        }
        if let Some(created) = create(app, source, person, name).await? {
            return Ok(created);
        }
    }

    // The same person has signed in twice at once, or another user has the name.
    match Identity::of(app, source, person, name).await {
        Identity::User(account) => Ok(account.key),
        Identity::Newcomer | Identity::Rejected(_) => {
            let alias = Tie::alias_for(person).unwrap_or_else(|| person.dn.clone());
            Err(LoginError::Misconfigured(format!("{NAME_IS_TAKEN} (user {name:?}, alias {alias:?})").into()))
        }
    }
}

async fn is_deprovisioned(app: &AppState, source: &Source, person: &Person, name: &str) -> bool {
    let views = app.views().clone();
    let realm = source.realm.clone();
    let name = name.to_owned();
    let ties: Vec<String> = Tie::all_to(person).iter().map(Tie::to_string).collect();

    offload(move || adoption::is_deprovisioned(&views, &realm, &name, &ties)).await
}

/// Creates the user for an entry; `None` if another user has got the name first.
async fn create(
    app: &AppState,
    source: &Source,
    person: &Person,
    name: &str,
) -> Result<Option<DocumentKey>, LoginError> {
    if is_deprovisioned(app, source, person, name).await {
        return Err(misconfigured(DEPROVISIONED));
    }

    let unfit =
        |error| LoginError::Misconfigured(format!("no profile was created for a directory entry: {error}").into());
    let id = PrincipalId::next(app.views(), &source.realm, Kind::User, NewName::parse(name).map_err(unfit)?);
    let key = id.key().clone();

    let place = if person.base.trim().is_empty() { &person.dn } else { &person.base };
    let mut aliases = vec![place.clone()];
    aliases.extend(new_tie(app, person).map(|tie| tie.to_string()));

    let own =
        source.attributes(person).filter_map(|(name, values)| Some((name.clone(), stored(&name, &json!(values))?)));
    let own: Vec<_> = own.chain([(user_profile::ALIASES.name.to_owned(), json!(aliases))]).collect();

    let mut body = attributes::of_new_user(&id);
    if !attributes::apply(&mut body, own, email::Writer::Trusted(&source.origin)) {
        return Err(misconfigured("the profile of a person of the directory would become too large"));
    }
    if app.format_level() >= FormatLevel::L7 {
        Manager::Directory.store_in(&mut body, FormatLevel::L7);
        Profile::of(app, source, &key, &body, person).await.write(&key, &mut body);
    }
    stamped(&mut body);

    let mut writes = vec![put(key.clone(), Precondition::Absent, &Value::Object(body), Vec::new(), false)];
    writes.extend(conditions_of_new_user(&id));

    match app.write(writes, &Payer::subject(&key), Purpose::SignIn).await {
        Ok(_) => Ok(Some(key)),
        Err(WriteError::Denied(Denial::NameIsAddress)) => {
            Err(misconfigured("the name of a person of the directory is another user's email address"))
        }
        Err(WriteError::Rejected(Rejection::Exists(rival))) if rival.kind != Kind::User && !is_record(rival.kind) => {
            Err(misconfigured("a client or agent has the name of a person of the directory"))
        }
        Err(WriteError::Rejected(_) | WriteError::Denied(_)) => Ok(None),
        Err(WriteError::Unavailable(unavailable)) => Err(unavailable.into()),
    }
}
