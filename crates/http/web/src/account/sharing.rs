//! The account page's sections for UMA: requests for access, and resources with their shares.

use super::{AccountVisit, Fields};
use quorate_app::{
    app::Purpose,
    request::accepted_locales,
    state::records::uma::resource::{ProtectedResource, Scopes, Share},
};
use quorate_crest::Error;
use quorate_oauth2::uma::sharing::{Sharer, UNKNOWN_USER};
use quorate_pages::{
    i18n::Text,
    moment,
    sharing::{RequestRow, ResourceCard, ShareRow, SharingSections},
};
use quorate_raft::Timestamp;
use quorate_tokens::settings::client::Client;

/// Number of resources on one page, and of requests.
const PAGE: usize = 20;

impl AccountVisit<'_> {
    fn sharer(&self) -> Result<Sharer<'_>, Error> {
        Sharer::of(&self.visit.app, self.caller.realm(), &self.user())
    }

    /// Makes the change that a form names in `step`.
    pub(super) async fn change_sharing(&self, form: &Fields) -> Result<(), Error> {
        let (sharer, field) = (self.sharer()?, |name: &str| form.get(name).unwrap_or_default());
        let scopes: Scopes =
            form.0.iter().filter(|(name, _)| name == "scope").map(|(_, scope)| scope.clone()).collect();
        let refused = |text| Error::bad_request(self.visit.frame.say(text));
        let id = field("id");
        let changed = match field("step") {
            "share" | "approve" if scopes.is_empty() => Err(refused(Text::SharingNoScope)),
            "share" => {
                sharer
                    .change(id, Purpose::Add, |resource| {
                        sharer.extend(resource, &sharer.subject(field("with"))?, &scopes)
                    })
                    .await
            }
            "approve" => sharer.answer(id, field("request"), Some(&scopes)).await,
            "deny" => sharer.answer(id, field("request"), Some(&Scopes::new())).await,
            "withdraw" => {
                let is_it = |share: &Share| {
                    sharer.name_of(&share.by) == field("by") && sharer.name_of(&share.with) == field("with")
                };
                let withdraw = |resource: &mut ProtectedResource| {
                    resource.shares.retain(|share| !(is_it(share) && sharer.controls(&resource.owner, share)));
                    Ok(())
                };
                sharer.change(id, Purpose::EndAccess, withdraw).await
            }
            _ => Err(refused(Text::FormExpired)),
        };
        changed.map_err(|error| match (error.code(), error.message()) {
            (404, _) => refused(Text::SharingGone),
            (_, UNKNOWN_USER) => refused(Text::SharingNoUser),
            _ => error,
        })
    }

    /// Returns the sections. The parameters `resource` and `from` select the page.
    pub(super) fn sharing(&self) -> SharingSections {
        let Ok(sharer) = self.sharer() else { return SharingSections::default() };
        let (query, user) = (&self.visit.query, &sharer.user);
        let mut all: Vec<ProtectedResource> = sharer.visible().collect();
        all.sort_by_cached_key(|it| (it.owner != *user, it.name().to_lowercase()));
        let named = all.iter().position(|resource| Some(&*resource.id) == query.get("resource"));
        let from =
            named.map(|at| at - at % PAGE).or_else(|| query.get("from")?.parse().ok()).unwrap_or(0).min(all.len());
        let requests = all.iter().filter(|resource| resource.owner == *user).flat_map(|resource| {
            resource.requests.iter().map(|request| RequestRow {
                id: request.id.clone(),
                resource_id: resource.id.clone(),
                resource: resource.name().to_owned(),
                party: sharer.name_of(&request.party),
                scopes: request.scopes.iter().cloned().collect(),
                when: moment(Timestamp(request.at)),
            })
        });
        let link = |from: usize| format!("{}?from={from}#sharing", self.path());
        SharingSections {
            requests: requests.take(PAGE).collect(),
            resources: all.iter().skip(from).take(PAGE).map(|resource| self.card(&sharer, resource)).collect(),
            previous: (from > 0).then(|| link(from.saturating_sub(PAGE))),
            next: (from + PAGE < all.len()).then(|| link(from + PAGE)),
        }
    }

    fn card(&self, sharer: &Sharer<'_>, resource: &ProtectedResource) -> ResourceCard {
        let (rules, user) = (sharer.rules(), &sharer.user);
        let locales = accepted_locales(self.visit.http.headers(), Some(self.visit.frame.speech.language().tag));
        let client = Client::find(&self.visit.app, self.caller.realm(), &resource.server);
        let row = |share: &Share| ShareRow {
            by: sharer.name_of(&share.by),
            with: sharer.name_of(&share.with),
            is_passed_on: share.by != *user,
            scopes: share.scopes.keys().cloned().collect(),
            state: match share.applies(rules.now, None) {
                true => share.condition.as_ref().map(|_| self.visit.frame.say(Text::SharingLimited)),
                false => Some(self.visit.frame.say(Text::SharingInactive)),
            },
        };
        ResourceCard {
            id: resource.id.clone(),
            name: resource.name().to_owned(),
            server: client.as_ref().map_or(&*resource.server, |(it, _)| it.name(&locales, &resource.server)).to_owned(),
            given: (resource.owner != *user)
                .then(|| (sharer.name_of(&resource.owner), Vec::from_iter(rules.held(resource, user)))),
            shares: resource.shares.iter().filter(|share| sharer.controls(&resource.owner, share)).map(row).collect(),
            shareable: rules.shareable(resource, user).into_iter().collect(),
            is_open: self.visit.query.get("resource") == Some(&*resource.id),
        }
    }
}
