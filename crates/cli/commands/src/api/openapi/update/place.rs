//! Where an updated API is served. The file decides that, and the document may say something else.

use super::{Target, Updated};
use crate::{
    api::openapi::{
        FromOpenApi, Settings,
        document::Document,
        servers::{self, Place},
    },
    transfer::placeholders,
};
use quorate_policy::api::{Api, host_key};
use std::collections::HashSet;

impl Target<'_> {
    /// Returns the options for converting the document. The file says where the API is served.
    pub(super) fn options(
        &self,
        given: &FromOpenApi,
        former: &Api,
        settings: &Settings,
    ) -> Result<FromOpenApi, String> {
        let hosts: Vec<String> = former.gateway.hosts.iter().map(|host| host.name.to_string()).collect();
        let base_path = servers::normalized(self.declared["basePath"].as_str().unwrap_or_default());

        let is_other_host = |host: &String| !hosts.contains(&host_key(host).unwrap_or_else(|| host.clone()));
        let differences = [
            ("hosts", given.hosts.iter().any(is_other_host)),
            (
                "basePath",
                given.settings.base_path.as_deref().is_some_and(|path| servers::normalized(path) != base_path),
            ),
            ("allowEncodedSlashes", given.allow_encoded_slashes && !former.gateway.allows_encoded_slashes),
        ];
        if let Some((field, _)) = differences.into_iter().find(|(_, differs)| *differs) {
            return Err(self.at(field, "differs from the option, and --update does not change it; edit the file"));
        }

        Ok(FromOpenApi {
            name: Some(self.api.to_owned()),
            hosts,
            allow_encoded_slashes: former.gateway.allows_encoded_slashes,
            settings: settings.clone(),
            ..FromOpenApi::default()
        })
    }

    /// Points out a document whose servers are all at other hosts. A gateway may well have its own.
    pub(super) fn note_other_hosts(&self, place: &Place, given: &FromOpenApi, former: &Api, updated: &mut Updated) {
        let is_declared = |host: &String| {
            let wildcard = host.split_once('.').map(|(_, parent)| format!("*.{parent}"));
            former.gateway.hosts.iter().any(|own| *own.name == **host || wildcard.as_deref() == Some(&*own.name))
        };

        let is_comparable =
            given.hosts.is_empty() && !former.gateway.hosts.is_empty() && !place.server_hosts.is_empty();
        if is_comparable && !place.server_hosts.iter().any(is_declared) {
            let hosts = place.server_hosts.join(", ");
            updated.remarks.push(self.at("hosts", &format!("kept, although the document has {hosts}")));
        }
    }

    /// Returns the place of the document, with the paths of routes relative to the file's base path. If the two differ,
    /// they either split the same URLs differently, or that is a finding.
    pub(super) fn fitted(
        &self,
        document: &Document<'_>,
        place: Place,
        former: &Api,
        settings: &Settings,
        updated: &mut Updated,
    ) -> Place {
        let base_path = &*former.gateway.base_path;
        let of_hosts: Vec<&str> = former.gateway.hosts.iter().filter_map(|host| host.base_path.as_deref()).collect();

        if !placeholders::in_value(&self.declared["basePath"]).is_empty() {
            return place;
        }

        let is_chosen = settings.base_path.is_some() || of_hosts.contains(&place.base_path.as_str());
        let is_used = of_hosts.is_empty() || of_hosts.len() < former.gateway.hosts.len();
        if is_chosen && is_used && !place.server_path.is_empty() && place.server_path != base_path {
            let remark = format!("kept, although the document has {}", place.server_path);
            updated.remarks.push(self.at("basePath", &remark));
        }
        if is_chosen || place.base_path == base_path {
            return place;
        }

        // What only one of the two base paths has must begin the paths on the other side.
        let rebased = place.with_base_path(base_path);
        let has_same_urls = match place.base_path.strip_prefix(base_path).filter(|rest| rest.starts_with('/')) {
            Some(rest) => {
                let start = format!("{rest}/");
                former.routes.is_empty() || former.routes.iter().any(|route| route.path.starts_with(&start))
            }
            None => {
                let mut paths = document.root["paths"].as_object().into_iter().flatten();
                paths.any(|(path, _)| rebased.path_of(None, path).is_some())
            }
        };
        let fits = count_described(document, &rebased, former) >= count_described(document, &place, former);
        if has_same_urls && fits && of_hosts.is_empty() {
            return rebased;
        }

        let finding = format!(
            "differs from `{}/` in the document; correct it, or pass --base-path {base_path}/ if the gateway serves the \
             operations there",
            place.base_path
        );
        updated.findings.push(self.at("basePath", &finding));
        updated.has_other_base_path = true;
        place
    }
}

/// Returns the number of routes whose paths the document has at a place.
fn count_described(document: &Document<'_>, place: &Place, former: &Api) -> usize {
    let written = document.root["paths"].as_object().into_iter().flatten();
    let paths: Vec<String> = written.filter_map(|(path, _)| place.path_of(None, path)).collect();
    let described: HashSet<Vec<Option<&str>>> = paths.iter().map(|path| literal_segments(path)).collect();

    former.routes.iter().filter(|route| described.contains(&literal_segments(&route.path))).count()
}

/// Returns the segments of a path or template, with `None` for each that has a parameter.
fn literal_segments(path: &str) -> Vec<Option<&str>> {
    let is_literal = |segment: &str| !segment.starts_with(':') && !segment.contains(['{', '*']);
    path.split_terminator('/').map(|segment| is_literal(segment).then_some(segment)).collect()
}
