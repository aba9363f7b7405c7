//! The administration console: static files for the browser. It is a client of the REST API like any other, so nothing
//! here decides who may do what.
//!
//! The address of the files contains a hash over all of them: browsers keep them until one changes, and relative
//! imports work without a build. A node of another version does not know the hash, and answers 404.

use actix_web::{
    HttpResponse,
    http::header::{self, HeaderName, HeaderValue},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use miniz_oxide::deflate::compress_to_vec_zlib;
use quorate_crypto::secrets;
use std::sync::LazyLock;

/// The page of all screens. `{assets}` stands for the address of the files, `{context}` for the context path.
const INDEX: &str = include_str!("console/index.html");

macro_rules! files {
    ($($name:literal),* $(,)?) => { &[$(($name, include_str!(concat!("console/", $name)))),*] };
}

/// Files of the console by name.
const FILES: &[(&str, &str)] = files![
    "address.js",
    "api.js",
    "apis/access.js",
    "apis/apis.js",
    "apis/checks.js",
    "apis/conditions.js",
    "apis/denials.js",
    "apis/enforce.js",
    "apis/fields.js",
    "apis/form.js",
    "apis/gateways.js",
    "apis/grants.js",
    "apis/hosts.js",
    "apis/outcomes.js",
    "apis/packages.js",
    "apis/page.js",
    "apis/routes.js",
    "apis/rules.js",
    "apis/snippets.js",
    "apis/tests.js",
    "apis/unmatched.js",
    "apis/why.js",
    "audit/audit.js",
    "audit/events.js",
    "audit/history.js",
    "base64.js",
    "catalogue.js",
    "chart.js",
    "clients/access.js",
    "clients/clients.js",
    "clients/commands.js",
    "clients/connection.js",
    "clients/credentials.js",
    "clients/denials.js",
    "clients/new.js",
    "clients/page.js",
    "clients/rotation.js",
    "clients/settings.js",
    "clients/snippets.js",
    "clients/tokens.js",
    "clients/workloads.js",
    "cluster.js",
    "confirm.js",
    "console.css",
    "controls.js",
    "curl.js",
    "delete.js",
    "dialog.js",
    "diff.js",
    "dom.js",
    "editor.js",
    "effects.js",
    "fields.js",
    "files.js",
    "form.js",
    "forms.css",
    "forms/group.js",
    "forms/policies.js",
    "forms/policy-tree.js",
    "forms/realm.js",
    "forms/schema.js",
    "forms/settings.js",
    "frame.js",
    "generated/collection.js",
    "generated/create.js",
    "generated/everything.js",
    "generated/object.js",
    "generated/shape.js",
    "generated/starts.js",
    "groups/groups.js",
    "groups/members.js",
    "groups/page.js",
    "groups/relations.js",
    "icons.js",
    "journeys/graph.js",
    "journeys/journeys.js",
    "journeys/templates.js",
    "keys.js",
    "links.js",
    "list.js",
    "main.js",
    "managed.js",
    "map/drawing.js",
    "map/load.js",
    "map/map.js",
    "map/ring.js",
    "map/service.js",
    "map/teams.js",
    "mark.svg",
    "menu.js",
    "notice.js",
    "overview/attention.js",
    "overview/checks.js",
    "overview/first-api.js",
    "overview/health.js",
    "overview/overview.js",
    "overview/tasks.js",
    "page.css",
    "page.js",
    "plan.js",
    "policies/answer.js",
    "policies/ask.js",
    "policies/draft.js",
    "policies/question.js",
    "policies/saved.js",
    "public-url.js",
    "realm/colour.js",
    "realm/email.js",
    "realm/pages.js",
    "realm/provider-settings.js",
    "realm/provider-test.js",
    "realm/providers.js",
    "realm/provisioning.js",
    "realm/scim-client.js",
    "realm/service.js",
    "references.js",
    "restrictions/banner.js",
    "restrictions/form.js",
    "restrictions/marks.js",
    "restrictions/restrictions.js",
    "rights.js",
    "save.js",
    "schema.js",
    "screens.css",
    "screens.js",
    "scripts/editor.js",
    "scripts/samples.js",
    "scripts/script.js",
    "scripts/scripts.js",
    "search.js",
    "secret.js",
    "security.js",
    "session.js",
    "start.js",
    "tabs.js",
    "teams/form.js",
    "teams/holds.js",
    "teams/new-request.js",
    "teams/owners.js",
    "teams/page.js",
    "teams/requests.js",
    "teams/teams.js",
    "tokens/token.js",
    "transfer.js",
    "users/access.js",
    "users/edit.js",
    "users/holdings.js",
    "users/new.js",
    "users/profile.js",
    "users/sessions.js",
    "users/user.js",
    "users/users.js",
    "workloads.js",
];

/// The tested gateway configurations, which an API's page adapts.
const GATEWAYS: &[(&str, &str)] = &[
    ("gateways/Caddyfile", include_str!("../../../../deploy/gateways/Caddyfile")),
    ("gateways/envoy.yaml", include_str!("../../../../deploy/gateways/envoy.yaml")),
    ("gateways/nginx.conf", include_str!("../../../../deploy/gateways/nginx.conf")),
    ("gateways/routes.yml", include_str!("../../../../deploy/gateways/traefik/routes.yml")),
    ("gateways/traefik.yml", include_str!("../../../../deploy/gateways/traefik/traefik.yml")),
];

/// The style sheets that follow the base of all pages, in the order of the cascade.
const STYLES: [&str; 4] = ["console.css", "page.css", "forms.css", "screens.css"];

/// All style sheets as one, which needs one request and compresses better.
static STYLE_SHEET: LazyLock<String> = LazyLock::new(|| {
    let sheets = STYLES.iter().filter_map(|sheet| FILES.iter().find(|(name, _)| name == sheet));

    sheets.fold(quorate_pages::BASE_CSS.to_owned(), |all, &(_, content)| all + content)
});

/// All files as they are served.
static SERVED: LazyLock<Vec<(&str, &str)>> = LazyLock::new(|| {
    let own = FILES.iter().filter(|(name, _)| !STYLES.contains(name));

    own.chain(GATEWAYS).copied().chain([("console.css", STYLE_SHEET.as_str())]).collect()
});

/// The same files with the content coding `deflate`, which all browsers accept.
static DEFLATED: LazyLock<Vec<Vec<u8>>> =
    LazyLock::new(|| files().map(|(_, content)| compress_to_vec_zlib(content, 9)).collect());

/// Hash over names and contents.
static HASH: LazyLock<String> = LazyLock::new(|| {
    let all: Vec<u8> = files().flat_map(|(name, content)| [name.as_bytes(), b"\0", content, b"\0"].concat()).collect();
    URL_SAFE_NO_PAD.encode(secrets::sha256(&all))
});

/// Scripts and styles come from this server only, and text never becomes markup.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; \
                      require-trusted-types-for 'script'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'";

fn files() -> impl Iterator<Item = (&'static str, &'static [u8])> {
    SERVED.iter().map(|(name, content)| (*name, content.as_bytes()))
}

/// Returns the page of all screens.
pub fn page(context_path: &str) -> HttpResponse {
    let assets = format!("{context_path}/assets/{}", *HASH);
    let page = INDEX.replace("{assets}", &assets).replace("{context}", context_path);
    response("text/html;charset=UTF-8", "no-cache")
        .insert_header((header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY)))
        .insert_header((header::X_FRAME_OPTIONS, HeaderValue::from_static("DENY")))
        .insert_header((header::REFERRER_POLICY, HeaderValue::from_static("same-origin")))
        .body(page)
}

/// Returns a file of this version; `None` if there is none. `accepted` is the request's `Accept-Encoding`.
pub fn file(hash: &str, name: &str, accepted: &str) -> Option<HttpResponse> {
    let (index, (_, content)) = files().enumerate().find(|(_, (known, _))| *known == name && *HASH == hash)?;
    let media_type = match name.rsplit('.').next() {
        Some("css") => "text/css;charset=UTF-8",
        Some("svg") => "image/svg+xml",
        Some("js") => "text/javascript;charset=UTF-8",
        _ => "text/plain;charset=UTF-8",
    };
    let mut response = response(media_type, "public, max-age=31536000, immutable");
    response.insert_header((header::VARY, "Accept-Encoding"));
    Some(match accepted.split(',').any(|coding| coding.trim() == "deflate") {
        true => response.insert_header((header::CONTENT_ENCODING, "deflate")).body(DEFLATED.get(index)?.as_slice()),
        false => response.body(content),
    })
}

fn response(media_type: &'static str, cache: &'static str) -> actix_web::HttpResponseBuilder {
    let mut response = HttpResponse::Ok();
    response
        .insert_header((header::CONTENT_TYPE, HeaderValue::from_static(media_type)))
        .insert_header((header::CACHE_CONTROL, HeaderValue::from_static(cache)))
        .insert_header((header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")))
        .insert_header((
            HeaderName::from_static("cross-origin-resource-policy"),
            HeaderValue::from_static("same-origin"),
        ));
    response
}

#[cfg(test)]
mod tests {
    use super::*;
    use actix_web::body::MessageBody;
    use miniz_oxide::inflate::decompress_to_vec_zlib;
    use std::{fs, path::Path};

    /// Names of all files below `dir`.
    fn below(dir: &Path, prefix: &str) -> Vec<String> {
        let entries = fs::read_dir(dir).expect("a directory").map(|entry| entry.expect("an entry").path());
        let named = entries.map(|path| {
            let name = format!("{prefix}{}", path.file_name().and_then(|name| name.to_str()).expect("a name"));
            (path, name)
        });
        named
            .flat_map(|(path, name)| if path.is_dir() { below(&path, &format!("{name}/")) } else { vec![name] })
            .collect()
    }

    #[test]
    fn every_file_is_served() {
        let mut there = below(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src/console"), "");
        there.retain(|name| name != "index.html");
        there.sort_unstable();
        assert_eq!(FILES.iter().map(|(name, _)| *name).collect::<Vec<_>>(), there);
    }

    #[test]
    fn files_are_compressed_and_cached() {
        for (name, content) in files() {
            let response = file(&HASH, name, "gzip, deflate, br").expect("a file");
            let headers = [header::CONTENT_ENCODING, header::VARY, header::CACHE_CONTROL];
            let values = headers.map(|name| response.headers().get(name).expect("a header").clone());
            assert_eq!(values, ["deflate", "Accept-Encoding", "public, max-age=31536000, immutable"], "{name}");

            let sent = response.into_body().try_into_bytes().expect("a body");
            assert_eq!(decompress_to_vec_zlib(&sent).expect("zlib"), content, "{name}");
        }
    }

    #[test]
    fn files_of_other_versions_are_unknown() {
        assert!(
            file(&HASH, "main.js", "").is_some()
                && file("other", "main.js", "").is_none()
                && file(&HASH, "x.js", "").is_none()
        );
    }
}
