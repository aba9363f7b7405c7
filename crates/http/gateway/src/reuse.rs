//! Tells a gateway for how long it may reuse a permit, and for which other paths (G18, ADR 76).
//!
//! The gateway compares only the token, method, host and path. So a permit is reusable only if it depends on nothing else
//! in the request, and on no state whose writes do not [wait](quorate_app::app::settling::permit_reuse).

use crate::{credentials, original::OriginalRequest, routes::Reached, upgrade};
use actix_web::{
    HttpResponse,
    http::header::{HeaderName, HeaderValue},
};
use quorate_app::{
    app::AppState,
    state::{permit_reuse, views::DeclaredApi},
};
use quorate_policy::api::{Alternative, Route, ids, reading};
use quorate_raft::{LogPosition, RealmPath};
use quorate_tokens::{active_token::ActiveToken, apis::withdrawal, macaroon, settings::grant_type::GrantType};

static HEADER: HeaderName = HeaderName::from_static("x-quorate-reuse");

/// A request that is allowed with an accepted token.
pub(crate) struct Permit<'r> {
    pub app: &'r AppState,
    pub realm: &'r RealmPath,
    pub api: &'r DeclaredApi,
    pub original: &'r OriginalRequest<'r>,
    pub token: &'r ActiveToken,
    pub reached: &'r Reached<'r>,
}

impl Permit<'_> {
    /// Adds the header if the permit is reusable. The views had reached `applied` when the check began to read them.
    pub fn offer_reuse(&self, applied: LogPosition, response: &mut HttpResponse) {
        let Some(millis) = self.reusable_millis(applied) else { return };
        let parameter = if self.covers_other_ids() { ";ids" } else { "" };

        if let Ok(value) = HeaderValue::try_from(format!("{millis}{parameter}")) {
            response.headers_mut().insert(HEADER.clone(), value);
        }
    }

    fn reusable_millis(&self, applied: LogPosition) -> Option<u128> {
        if !self.is_for_own_bearer_token() {
            return None;
        }

        let duration = permit_reuse::offered(self.app.views(), self.realm, applied)?;
        if self.depends_on_headers() || !self.reached.routes().all(|(_, route)| self.passes_by_client(route)) {
            return None;
        }

        let unchanged = withdrawal::time_without_change(self.app, self.realm, self.api, self.token)?;
        Some(duration.min(unchanged).as_millis()).filter(|millis| *millis > 0)
    }

    fn is_for_own_bearer_token(&self) -> bool {
        let metadata = self.token.metadata();

        !metadata.is_user
            && metadata.grant_type == GrantType::ClientCredentials.name()
            && self.token.confirmation().is_none()
    }

    /// A macaroon can depend on discharges, which are in another header.
    fn depends_on_headers(&self) -> bool {
        let check = self.original.check;

        self.original.is_preflight()
            || self.original.method_overrides().next().is_some()
            || upgrade::is_requested(check.headers())
            || credentials::in_authorization(check).ok().is_none_or(macaroon::is_macaroon)
    }

    /// Whether the `when` of a route holds without a look at the request.
    fn passes_by_client(&self, route: &Route) -> bool {
        let names_only_the_client = |Alternative { params, group, client }: &Alternative| {
            params.is_empty() && group.is_none() && client.as_deref() == Some(self.token.metadata().client)
        };

        route.when.is_none() || route.alternatives().iter().any(names_only_the_client)
    }

    /// Whether nothing that decides on the API's paths can distinguish one [id](ids::is_id) from another.
    fn covers_other_ids(&self) -> bool {
        let Self { app, realm, api, original, .. } = *self;
        let (views, settings) = (app.views(), &api.api.gateway);

        let by_restrictions = || {
            let Some(restrictions) = views.restrictions_for(realm, api) else { return false };
            let routes = restrictions.index().routes(&api.api.name);
            routes.is_some_and(|routes| routes.table(settings).matcher.distinguishes_ids())
        };
        let by_nested_apis = || {
            let host = original.routed_host().ok();
            views.apis.is_preceded(realm, &api.api, host.as_deref(), |_, taken| ids::has_id(taken))
        };
        let are_distinguished = || {
            api.matcher().distinguishes_ids()
                || settings.base_paths().any(ids::has_id)
                || by_restrictions()
                || by_nested_apis()
        };

        original.path.is_some_and(reading::is_plain) && !are_distinguished()
    }
}
