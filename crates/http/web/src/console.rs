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
    "yaml.js",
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

/// All files as they are served. The style sheets become one, which needs one request and compresses better.
static SERVED: LazyLock<Vec<(&str, String)>> = LazyLock::new(|| {
    let sheets = STYLES.iter().filter_map(|sheet| FILES.iter().find(|(name, _)| name == sheet));
    let styles = sheets.fold(quorate_pages::BASE_CSS.to_owned(), |all, &(_, content)| all + content);

    let own = FILES
        .iter()
        .copied()
        .filter(|(name, _)| !STYLES.contains(name))
        .chain([("console.css", styles.as_str())])
        .map(|(name, content)| (name, compact(name, &without_jsdoc(content))));
    own.chain(GATEWAYS.iter().map(|&(name, content)| (name, content.to_owned()))).collect()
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

/// Removes JSDoc comments, which only the type check needs. Line numbers stay the same. The source is not parsed, so no
/// string in it may contain the start of such a comment.
fn without_jsdoc(mut source: &str) -> String {
    let mut code = String::with_capacity(source.len());
    while let Some((before, opened)) = source.split_once("/**")
        && let Some((comment, after)) = opened.split_once("*/")
    {
        code.push_str(before);
        code.extend(comment.matches('\n'));
        source = after;
    }
    code + source
}

/// Removes indentation, comment lines, and spaces around punctuation. Line numbers stay the same. A file with a template
/// literal of several lines is left as it is, and so are strings.
fn compact(name: &str, source: &str) -> String {
    if source.lines().any(|line| line.matches('`').count() % 2 == 1) {
        return source.to_owned();
    }
    let compact_line = |line: &str| match line {
        _ if is_comment(line) => "\n".to_owned(),
        _ if name.ends_with(".css") => without_spaces(line, &[" { ", "; ", ": ", ", "]) + "\n",
        _ if name.ends_with(".js") => compact_javascript(line) + "\n",
        _ => format!("{line}\n"),
    };
    source.lines().map(str::trim_start).map(compact_line).collect()
}

fn is_comment(line: &str) -> bool {
    line.starts_with("//")
        || line.strip_prefix("/*").and_then(|rest| rest.split_once("*/")).is_some_and(|(_, after)| after.is_empty())
}

fn without_spaces(code: &str, marks: &[&str]) -> String {
    marks.iter().fold(code.to_owned(), |code, mark| code.replace(mark, mark.trim()))
}

/// Returns the length of the string or template at the start of `code`; `None` if that is hard to tell.
fn plain_literal(code: &str) -> Option<usize> {
    let quote = code.chars().next().filter(|quote| ['\'', '`'].contains(quote))?;
    let (text, _) = code.get(1..)?.split_once(quote)?;
    let has_nested_template = quote == '`' && text.matches('{').count() != text.matches('}').count();

    (!text.contains('\\') && !has_nested_template).then_some(text.len() + 2)
}

/// Compacts the code between the plain strings and templates of a line. It stops where a pattern or comment may begin.
fn compact_javascript(mut line: &str) -> String {
    const MARKS: [&str; 30] = [
        ", ", " = ", " => ", " === ", " !== ", " && ", " || ", " ?? ", " ? ", " : ", ": ", "{ ", " }", " {", "} ",
        " (", ") ", " > ", " < ", " >= ", " <= ", " * ", " += ", "; ", " [", "] ", "( ", " )", " =>", "}from ",
    ];

    let mut compacted = String::with_capacity(line.len());
    loop {
        let (code, rest) = line.split_at(line.find(['\'', '"', '`', '/']).unwrap_or(line.len()));
        compacted.push_str(&without_spaces(code, &MARKS));

        let Some((literal, after)) = plain_literal(rest).map(|length| rest.split_at(length)) else {
            return compacted + rest;
        };
        compacted.push_str(literal);
        line = after;
    }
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
    fn the_console_is_small() {
        let sent = |name| file(&HASH, name, "gzip, deflate, br").and_then(|it| it.into_body().try_into_bytes().ok());
        let bytes: usize = files().map(|(name, _)| sent(name).expect("a file").len()).sum();
        assert!(bytes + INDEX.len() < 200_000, "a browser downloads {bytes} bytes for all screens");
    }

    #[test]
    fn strings_and_patterns_are_not_compacted() {
        for (line, compacted) in [
            ("const a = f('b, c', { d: 'e: f' });", "const a=f('b, c',{d:'e: f'});"),
            (r"f(a, 'it\'s, b', c)", r"f(a,'it\'s, b', c)"),
            ("f(`a, ${b}`, c, `${d ? `e, f` : g}`, h)", "f(`a, ${b}`,c,`${d ? `e, f` : g}`, h)"),
            ("f(a, /', b/, `c, d`)", "f(a,/', b/, `c, d`)"),
        ] {
            assert_eq!(compact_javascript(line), compacted);
        }
    }

    #[test]
    fn jsdoc_is_removed_and_lines_are_kept() {
        let source = "/**\n * @param {string} a\n */\nconst f = (a) => /** @type {any} */ (a + '/items/*'); // */\n";
        assert_eq!(without_jsdoc(source), "\n\n\nconst f = (a) =>  (a + '/items/*'); // */\n");
    }

    #[test]
    fn template_literals_keep_their_indentation() {
        assert_eq!(compact("a.js", "  // a\n  b(`c`);"), "\nb(`c`);\n");
        assert_eq!(compact("a.js", "  b(`\n  // c`);"), "  b(`\n  // c`);");
    }

    #[test]
    fn strings_and_patterns_keep_their_spaces() {
        assert_eq!(
            compact("a.js", "f = (a, b) => a;\ng('a, b');\nh(/a = b/);"),
            "f=(a,b)=>a;\ng('a, b');\nh(/a = b/);\n"
        );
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
