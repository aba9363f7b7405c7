//! Hosts and resource indicators that an owner may give an API. Those that the API already has stay valid.

use super::{Manager, forbidden};
use quorate_crest::Error;
use quorate_policy::api::{Api, audience_key, host_key};

impl Manager<'_> {
    /// Checks the hosts and resource indicators that `api` has and `former` does not.
    ///
    /// # Errors
    /// 403 for one that none of the caller's teams has.
    pub fn check_api(&self, api: &Api, former: Option<&Api>) -> Result<(), Error> {
        if self.memberships.is_none() {
            return Ok(());
        }
        let (gateway, advice) = (&api.gateway, "ask an administrator to add it to the hosts of your team");
        let kept = former.map(|former| &former.gateway).filter(|former| former.base_path == gateway.base_path);
        for (index, host) in gateway.hosts.iter().enumerate() {
            if !kept.is_some_and(|kept| kept.hosts.contains(host)) && !self.has_host(host, &gateway.base_path) {
                let problem = format!("{host}{} is not yours; {advice}", gateway.base_path);
                return Err(forbidden(format!("hosts[{index}]"), problem));
            }
        }
        for (index, resource) in api.resources.iter().enumerate() {
            let is_known =
                *audience_key(resource) == *api.name || former.is_some_and(|it| it.is_identified_by(resource));
            if !is_known && !self.has_url(resource) {
                return Err(forbidden(format!("resources[{index}]"), format!("it is no URL at your hosts; {advice}")));
            }
        }
        Ok(())
    }

    pub(super) fn has_host(&self, host: &str, path: &str) -> bool {
        self.teams().iter().flat_map(|team| &team.hosts).any(|own| own.covers(host, path))
    }

    /// Whether a text is a web URL at the caller's hosts, however it is normalized.
    pub(super) fn has_url(&self, url: &str) -> bool {
        let Some(rest) = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://")) else { return false };
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        !path.contains("..")
            && !path.contains('%')
            && host_key(authority).is_some_and(|host| self.has_host(&host, path))
    }
}
