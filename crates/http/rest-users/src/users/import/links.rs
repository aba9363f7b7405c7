//! The links of an imported user to identity providers. They follow the source, and leave all other aliases alone.

use quorate_app::state::{
    credentials, links, members::IMPORTED_LINKS, providers::StoredProvider, user_profile::ALIASES,
    views::offload_administrative,
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, Kind};
use serde::Deserialize;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// Member of a request with its [`Links`].
const MEMBER: &str = "providerLinks";

/// Maximum length of the ID of an account (OpenID Connect Core §2).
const MAX_ID: usize = 255;

/// Maximum number of providers in a request.
const MAX_PROVIDERS: usize = 1000;

const TAKEN: &str = "a link is left out, because another user has it, or this one has another at that provider: delete \
    the duplicate, and repeat the import";

/// For each provider whose links the request has completely: the ID of each user's account there, by the user's name.
#[derive(Default, Deserialize)]
pub(super) struct Links(BTreeMap<String, BTreeMap<String, String>>);

async fn has_other_holder(call: &Call<'_>, user: &DocumentKey, account: &str) -> bool {
    let rows = call.app.views().stored_rows(call.realm, Kind::User);
    let own = user.id.clone();
    let account = account.to_owned();

    offload_administrative(move || rows.ids_with(ALIASES.name, &account).any(|id| id != own)).await
}

impl Links {
    pub fn of(request: &Object) -> Result<Self, Error> {
        let links = request.get(MEMBER).map(Self::deserialize).transpose();
        let links = links.map_err(|_| Error::invalid_value(MEMBER))?.unwrap_or_default();

        Error::at_most(MEMBER, links.0.len(), MAX_PROVIDERS, "providers")?;
        Ok(links)
    }

    /// Adds the links that are new at the source, and removes those that it no longer has. Returns what to report.
    pub async fn apply(
        &self,
        call: &Call<'_>,
        name: &str,
        key: &DocumentKey,
        user: &mut Object,
    ) -> Option<&'static str> {
        let views = call.app.views();
        let mut imported: BTreeSet<String> = IMPORTED_LINKS.read_or_default(&*user);
        let mut message = None;

        for (provider, ids) in &self.0 {
            let is_there = |account: &String| {
                StoredProvider::of_account(views, call.realm, account).is_some_and(|it| it.name == *provider)
            };
            let id = ids.get(name).filter(|id| (1..=MAX_ID).contains(&id.len()));
            let sent = id.map(|id| format!("{provider}-{id}")).filter(is_there);

            let is_withdrawn = |account: &String| is_there(account) && Some(account) != sent.as_ref();
            imported
                .iter()
                .filter(|account| is_withdrawn(account))
                .for_each(|account| credentials::unlink(user, account));
            imported.retain(|account| !is_withdrawn(account));

            let Some(account) = sent.filter(|account| !imported.contains(account)) else { continue };
            let own = links::accounts_at(views, call.realm, &*user, provider);
            if own.iter().any(|other| *other != account) || has_other_holder(call, key, &account).await {
                message = Some(TAKEN);
                continue;
            }

            if own.is_empty() {
                links::link(views, call.realm, user, &account);
            }
            imported.insert(account);
        }

        if imported.is_empty() {
            user.remove(IMPORTED_LINKS.name);
        } else {
            user.insert(IMPORTED_LINKS.name.to_owned(), json!(imported));
        }
        message
    }
}
