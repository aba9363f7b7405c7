//! Base URLs for issuers and self-links. The cluster has one base URL, set at bootstrap, so that every node uses the
//! same issuer. A realm may have its own, through its service *Base URL Source* (`baseurl`).
//!
//! | source                | origin                                       | applies                                       |
//! |-----------------------|----------------------------------------------|-----------------------------------------------|
//! | `FIXED_VALUE`         | `fixedValue`, which may have a path          | always; if unset, the cluster's base URL      |
//! | `REQUEST_VALUES`      | scheme of the connection, `Host`             | if enabled and the host is known              |
//! | `X_FORWARDED_HEADERS` | `X-Forwarded-Proto`, `X-Forwarded-Host`      | the same, if a trusted proxy sent the headers |
//! | `FORWARDED_HEADER`    | `proto` and `host` of `Forwarded` (RFC 7239) | the same                                      |
//! | `EXTENSION_CLASS`     | a Java class                                 | never                                         |
//! | `contextPath`         | the path after the origin                    | always; default: see below                    |
//!
//! `REQUEST_VALUES` and the headers are enabled by `base_url_from_request`. Without `contextPath`, the cluster's
//! context path applies, or none if `fixedValue` has a path.
//!
//! Otherwise the cluster's base URL applies. A host is known if requests to it by name are accepted (see
//! [`realms::knows`]) and its port is that of the base URL or the default port of its scheme. A header therefore cannot
//! make an issuer or a link point to another site.

mod own_urls;

use crate::{
    app::AppState,
    identity::{
        keycloak_issuer,
        origin::outside::{self, ForwardedOrigin},
        realms::{self, InPath},
    },
    request::single_header,
    state::{
        layers::Layers,
        records::cluster::{CLUSTER_SETTINGS, ClusterSettings},
    },
};
use actix_web::HttpRequest;
use quorate_base::text::{
    percent,
    web::{Origin, is_context_path},
};
use quorate_raft::RealmPath;
use serde_json::Value;
use std::sync::Arc;

/// Id of the realm's service.
pub const SERVICE: &str = "baseurl";

/// Deployment URL: `base_url` with the context path.
#[derive(Clone, Debug)]
pub struct BaseUrl(Arc<ClusterSettings>);

/// Source of a realm's base URL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    /// Configuration of the realm.
    Fixed,
    /// Scheme and host of the request.
    Request,
    /// `X-Forwarded-…` headers of a proxy.
    XForwarded,
    /// `Forwarded` header of a proxy.
    Forwarded,
}

impl Source {
    /// Returns `None` for an extension class.
    fn parse(name: &str) -> Option<Self> {
        match name {
            "FIXED_VALUE" => Some(Self::Fixed),
            "REQUEST_VALUES" => Some(Self::Request),
            "X_FORWARDED_HEADERS" => Some(Self::XForwarded),
            "FORWARDED_HEADER" => Some(Self::Forwarded),
            _ => None,
        }
    }

    /// Returns the source that a realm configures; the default is the request.
    fn of(said: &BaseUrlSource) -> Option<Self> {
        match said.0.value("", "source") {
            Some(source) => source.as_str().and_then(Self::parse),
            None => Some(Self::Request),
        }
    }
}

/// Configuration of a realm's *Base URL Source*.
struct BaseUrlSource(Layers);

impl BaseUrlSource {
    fn of(app: &AppState, realm: &RealmPath) -> Self {
        Self(Layers::of(app.views(), realm, SERVICE))
    }

    fn text(&self, name: &str) -> Option<&str> {
        self.0.value("", name).and_then(Value::as_str)
    }
}

/// Form in which a URL names a realm below the top level. Clients compare the issuer with the URL that they requested,
/// as text (RFC 8414 §3.3), so a response uses the form of its request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RealmForm {
    /// `/realms/root/realms/alpha`
    #[default]
    Long,
    /// `/alpha`
    Short,
    /// `/realms/alpha` at the root of the host, for the provider's endpoints only. Other URLs have the long form.
    Keycloak,
}

impl RealmForm {
    /// Returns the form used in a request's path.
    pub const fn of(path: &InPath) -> Self {
        match path {
            InPath::Legacy(_) => Self::Short,
            InPath::Absolute(_) | InPath::Relative(_) | InPath::Nothing => Self::Long,
        }
    }
}

/// Whether `text` is a valid `fixedValue`: a base URL as in the configuration, with an optional path and trailing
/// slash.
pub fn is_fixed_value(text: &str) -> bool {
    split(text).is_some()
}

/// Splits a `fixedValue` into origin and path.
fn split(fixed: &str) -> Option<(&str, &str)> {
    let bare = fixed.strip_suffix('/').unwrap_or(fixed);
    let authority = bare.find("://")?.saturating_add(3);
    let path = bare.get(authority..)?.find('/').map_or(bare.len(), |at| at.saturating_add(authority));
    let (origin, path) = bare.split_at_checked(path)?;
    let is_fine = origin.parse::<Origin>().is_ok() && (path.is_empty() || is_context_path(path));
    is_fine.then_some((origin, path))
}

impl BaseUrl {
    /// Returns the cluster's base URL.
    pub fn of(app: &AppState) -> Self {
        // A node does not become ready while they are missing or unreadable.
        Self(app.views().cached(&CLUSTER_SETTINGS).ok().flatten().unwrap_or_default())
    }

    /// Returns the fixed base URL of `realm`, if it has one.
    pub fn fixed(app: &AppState, realm: &RealmPath) -> Option<Self> {
        let said = BaseUrlSource::of(app, realm);
        if Source::of(&said) != Some(Source::Fixed) {
            return None;
        }
        let (origin, path) = said.text("fixedValue").and_then(split)?;
        let context_path = match (path, said.text("contextPath")) {
            ("", own) => own.map(str::to_owned),
            (path, own) => Some(format!("{path}{}", own.unwrap_or_default())),
        };
        Some(Self::of(app).with(Some(origin.to_owned()), context_path.as_deref()))
    }

    /// Returns the base URL of `realm` for `request`.
    pub fn in_realm(app: &AppState, realm: &RealmPath, request: &HttpRequest) -> Self {
        let cluster = Self::of(app);
        let said = BaseUrlSource::of(app, realm);
        let origin = match Source::of(&said) {
            Some(Source::Fixed) => {
                return Self::fixed(app, realm).unwrap_or_else(|| cluster.with(None, said.text("contextPath")));
            }
            Some(source) if app.site().base_url_from_request => {
                let named = source.read(app, request);
                named.filter(|named| named.is_ours(app, &cluster)).map(|named| named.origin())
            }
            Some(_) | None => None,
        };
        cluster.with(origin, said.text("contextPath"))
    }

    /// Whether pages of `origin` are those of `realm` on this server: the realm's or the cluster's base URL leads there,
    /// or a known name of this server (see [`realms::knows`]) that is not the alias of an unrelated realm.
    pub fn has_origin(app: &AppState, realm: &RealmPath, origin: &str) -> bool {
        let Some(named) = Named::parse(origin) else { return false };
        let cluster = Self::of(app);
        let leads_there = |base: &Self| Named::parse(base.origin()).is_some_and(|own| own.is_at(&named));
        let owner = || app.views().realms.alias(realms::bare_host(&named.authority));
        leads_there(&cluster)
            || Self::fixed(app, realm).is_some_and(|base| leads_there(&base))
            || named.is_ours(app, &cluster) && owner().is_none_or(|owner| realm.is_within(&owner))
    }

    /// Whether `url` is a base URL that `realm` has for some request, ignoring scheme, letter case of the host and
    /// default ports. A DNS alias of the realm `asking` counts only if requests can choose the base URL.
    pub(super) fn may_be_of(app: &AppState, realm: &RealmPath, url: &str, asking: &RealmPath) -> bool {
        let cluster = Self::of(app);
        let at = |base: &Self| Named::parse(url.strip_suffix(&base.0.context_path)?);
        let is_same = |base: &Self| at(base).zip(Named::parse(base.origin())).is_some_and(|(one, own)| one.is_at(&own));
        let is_known = |named: Named| {
            let is_own_alias =
                || app.views().realms.alias(realms::bare_host(&named.authority)).as_ref() == Some(asking);
            named.is_ours(app, &cluster) && (app.site().base_url_from_request || !is_own_alias())
        };
        let own_path = cluster.clone().with(None, BaseUrlSource::of(app, realm).text("contextPath"));
        Self::fixed(app, realm).is_some_and(|fixed| is_same(&fixed))
            || [&cluster, &own_path].into_iter().any(|base| is_same(base) || at(base).is_some_and(is_known))
    }

    fn with(self, origin: Option<String>, context_path: Option<&str>) -> Self {
        if origin.is_none() && context_path.is_none() {
            return self;
        }
        Self(Arc::new(ClusterSettings {
            base_url: origin.unwrap_or_else(|| self.0.base_url.clone()),
            context_path: context_path.map_or_else(|| self.0.context_path.clone(), str::to_owned),
        }))
    }

    /// Returns `https://host:443`, without the context path.
    pub fn origin(&self) -> &str {
        &self.0.base_url
    }

    /// Returns `https://host:443/am`.
    pub fn deployment(&self) -> String {
        format!("{}{}", self.0.base_url, self.0.context_path)
    }

    /// Returns the issuer of a realm: `{deployment}/oauth2` for the top level, else
    /// `{deployment}/oauth2/realms/root/realms/a/realms/b` or `{deployment}/oauth2/a/b`.
    pub fn issuer(&self, realm: &RealmPath, form: RealmForm) -> String {
        self.of_realm("/oauth2", realm, form)
    }

    /// Returns the issuer at Keycloak's paths, if the realm has one. As there, it has no default port.
    pub fn keycloak_issuer(&self, app: &AppState, realm: &RealmPath) -> Option<String> {
        Some(Named::parse(self.origin())?.origin() + &keycloak_issuer::path_of(app, realm)?)
    }

    /// Returns the URL of a realm's endpoints below `prefix`, in the forms of an [`issuer`](Self::issuer).
    pub fn of_realm(&self, prefix: &str, realm: &RealmPath, form: RealmForm) -> String {
        let mut url = [&self.0.base_url, &self.0.context_path, prefix].concat();
        if *realm == RealmPath::root() {
            return url;
        }
        if form == RealmForm::Short {
            url.push_str(&percent::encode_non_ascii(realm.as_str()));
        } else {
            url.push_str("/realms/root");
            for level in realm.as_str().split('/').filter(|level| !level.is_empty()) {
                url.push_str("/realms/");
                url.push_str(&percent::encode_non_ascii(level));
            }
        }
        url
    }
}

/// Scheme and host of this server according to a request. Not trusted until [`Named::is_ours`] confirms them.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Named {
    scheme: &'static str,
    /// Host in lower case, with the port unless it is the default of the scheme.
    authority: String,
}

/// Returns a web scheme in lower case with its default port, written as at the end of an authority.
pub fn usual_port(scheme: &str) -> Option<(&'static str, &'static str)> {
    [("https", ":443"), ("http", ":80")].into_iter().find(|(known, _)| scheme.eq_ignore_ascii_case(known))
}

impl Named {
    fn new(scheme: &str, authority: &str) -> Option<Self> {
        let (scheme, usual) = usual_port(scheme.trim())?;
        let authority = authority.trim().to_ascii_lowercase();
        let authority = authority.strip_suffix(usual).unwrap_or(&authority).to_owned();
        let named = Self { scheme, authority };
        named.origin().parse::<Origin>().is_ok().then_some(named)
    }

    /// Parses `scheme://host[:port]`.
    fn parse(origin: &str) -> Option<Self> {
        let (scheme, authority) = origin.split_once("://")?;
        Self::new(scheme, authority)
    }

    fn origin(&self) -> String {
        format!("{}://{}", self.scheme, self.authority)
    }

    /// Whether both name the same host and port, or the same host and the default ports of their schemes.
    fn is_at(&self, other: &Self) -> bool {
        self.authority == other.authority
    }

    fn is_ours(&self, app: &AppState, cluster: &BaseUrl) -> bool {
        let own = Self::parse(cluster.origin());
        let port = |authority: &str| {
            let behind = authority.rsplit_once(']').map_or(authority, |(_, behind)| behind);
            behind.split_once(':').map(|(_, port)| port.to_owned())
        };
        let named = port(&self.authority);
        let fits = named.is_none() || own.is_some_and(|own| port(&own.authority) == named);
        fits && realms::knows(app, realms::bare_host(&self.authority))
    }
}

impl Source {
    /// Returns scheme and host from the source in `request`, if the sender of the headers is trusted.
    fn read(self, app: &AppState, request: &HttpRequest) -> Option<Named> {
        let named = |ForwardedOrigin { scheme, host }: ForwardedOrigin<'_>| Named::new(scheme?, host?);
        match self {
            Self::Fixed => None,
            Self::Request => {
                let scheme = if request.app_config().secure() { "https" } else { "http" };
                let in_line = request.uri().authority().map(|authority| authority.as_str());
                Named::new(scheme, in_line.or_else(|| single_header(request.headers(), "Host"))?)
            }
            Self::XForwarded => named(outside::x_forwarded(app, request)),
            Self::Forwarded => named(outside::forwarded(app, request)),
        }
    }
}
