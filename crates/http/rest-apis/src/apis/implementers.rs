//! The clients that a write may add to `implementedBy`. Those that an API already has stay valid.

use super::validation::invalid;
use quorate_app::state::privileges::{Endpoint, Right};
use quorate_crest::{Call, Error};
use quorate_policy::{api::Api, error::excerpt};
use quorate_rest::ownership::{Manager, Ownable};
use quorate_tokens::settings::client::Client;

/// Checks the clients that implement `api`, and did not implement `former`.
///
/// # Errors
/// 400 for a self-registered client; 403 if an owner adds a client of others.
pub(super) fn check(call: &Call<'_>, api: &Api, former: Option<&Api>) -> Result<(), Error> {
    let is_new = |id: &str| former.is_none_or(|former| !former.is_implemented_by(id));
    let is_listed = api.implemented_by.is_some();

    for (index, id) in api.implementers().iter().enumerate().filter(|(_, id)| is_new(id)) {
        let Some(entry) = call.app.views().client(call.realm, id) else { continue };
        let (client, _) = Client::of(call.app.views(), call.realm, id, &entry);
        let field = if is_listed { format!("implementedBy[{index}]") } else { "implementedBy".to_owned() };

        if is_listed && client.is_self_registered {
            return Err(invalid(field, "a self-registered client cannot implement an API; name another one"));
        }

        // That client's service would be told that the tokens of this API are active, and could act on them.
        let is_own = || Manager::of(call, Ownable::Client, Right::Modify).manages_named(id);
        if !call.may(Endpoint::Apis, Right::Modify) && !is_own() {
            let problem = format!("you do not own the client `{}`, which would implement the API", excerpt(id));
            let message = format!("Not allowed {field}: {problem}; list your own clients, or ask an administrator.");
            return Err(Error::new(403, message).at(&field));
        }
    }
    Ok(())
}
