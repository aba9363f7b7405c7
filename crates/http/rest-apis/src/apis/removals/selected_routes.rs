//! The names by which an administrator holds or releases many routes at once.

use super::{REQUESTS, restricted_routes};
use quorate_app::state::{apis::StoredApi, holds::Holds, views::Entry};
use quorate_crest::Error;

/// Routes of an API.
#[derive(Clone, Copy)]
pub(crate) enum SelectedRoutes {
    /// Those that deny or have a condition, which a handover holds too.
    Explicit,
    /// Those that are not public.
    Protected,
}

impl SelectedRoutes {
    pub fn named(name: &str) -> Option<Self> {
        match name {
            "routes" => Some(Self::Explicit),
            "protectedRoutes" => Some(Self::Protected),
            _ => None,
        }
    }

    /// Holds these routes of a stored API.
    ///
    /// # Errors
    /// 409 if it has none.
    pub fn hold(self, stored: &Entry, holds: &mut Holds) -> Result<(), Error> {
        let api = StoredApi::read(&stored.document).map_err(|_| Error::not_found())?.api;

        let (restrictions, if_none) = match self {
            Self::Explicit => (
                restricted_routes::of_explicit_routes(&api),
                "No route has deny, when, mfa or maxAge. To hold the scopes of routes, use `protectedRoutes`.",
            ),
            Self::Protected => (
                restricted_routes::of_protected_routes(&api),
                "The API has no route that needs a token. Add one, and then hold it.",
            ),
        };
        if restrictions.is_empty() {
            return Err(Error::new(409, if_none));
        }

        for restriction in restrictions {
            holds.removals().add(restriction);
        }
        Ok(())
    }
}

/// Ends the holds of all requests that an administrator has restricted.
pub(crate) fn release(holds: &mut Holds) {
    holds.removals().release(|removal| removal.list == REQUESTS);
}
