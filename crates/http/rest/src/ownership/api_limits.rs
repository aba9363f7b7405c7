//! Hosts and resource indicators that an owner may give an API. Those that the API already has stay valid.

use super::{addresses::Address, forbidden, limits::Limits};
use quorate_crest::Error;
use quorate_policy::api::{Api, audience_key};

impl Limits {
    /// Checks the hosts, resource indicators, groups and attributes of `api`, which replaces `former`.
    ///
    /// # Errors
    /// 403 for a new one that the API's team does not have, and for one of a team that is removed from the owners.
    pub fn check_api(&self, api: &Api, former: Option<&Api>) -> Result<(), Error> {
        for (index, (host, path)) in api.gateway.addresses().enumerate() {
            let address = Address::new(host, path);
            let is_kept = former.is_some_and(|former| former.gateway.addresses().any(|own| own == (host, path)));
            if !is_kept && !self.allows(&address) {
                let problem = format!("cannot add {address}: {}", self.advice());
                return Err(forbidden(format!("hosts[{index}]"), problem));
            }
        }

        for (index, resource) in api.resources.iter().enumerate() {
            let is_known =
                *audience_key(resource) == *api.name || former.is_some_and(|it| it.is_identified_by(resource));
            if !is_known && !self.allows_url(resource) {
                let problem = format!("it is no URL at an allowed host: {}", self.advice());
                return Err(forbidden(format!("resources[{index}]"), problem));
            }
        }

        self.names.check_api(api, former)?;
        self.check_removed_teams(&Address::of_api(api))
    }
}
