use super::*;
use crate::transfer::{declarations, yaml};
use std::path::Path;

const SCHEMES: &str = "
components:
  securitySchemes:
    oauth: {type: oauth2, flows: {clientCredentials: {scopes: {read: Read, write: 'Write: &{x}', unused: ''}}}}
    key: {type: apiKey, in: header, name: key}
    bearer: {$ref: '#/components/securitySchemes/jwt'}
    jwt: {type: http, scheme: Bearer}
";

/// Returns the file and the report. `apply` must read the same API from the file.
fn converted(text: &str) -> Result<(String, String), String> {
    let document = Document::parse("api.yaml", text)?;
    let api = convert(&document, &FromOpenApi::default())?;
    let file = to_yaml(&api);
    let written = yaml::documents(&file).expect("YAML")[0].to_json();
    let mut contents = declarations::read(Path::new("f"), written.as_object().expect("a mapping"), None, "/", &[])?;
    declarations::normalize(&mut contents.items[0]).expect("valid");
    assert_eq!(Value::Object(contents.items[0].body.clone()), api.to_json());
    Ok((file, document.report().join("\n")))
}

fn with_paths(paths: &str) -> Result<(String, String), String> {
    converted(&format!("openapi: 3.1.0\ninfo: {{title: Shop}}\npaths:\n{paths}{SCHEMES}"))
}

fn routes(file: &str) -> Vec<&str> {
    file.lines().filter_map(|line| line.strip_prefix("      - ")).collect()
}

#[test]
fn swagger_in_json_gives_the_whole_file() {
    let document = r#"{"swagger": "2.0", "info": {"title": "Pet Store \ud83d\udc36"}, "host": "pets.example.com:8443",
	"basePath": "/v2/", "security": [{"o": ["read:pets"]}],
	"securityDefinitions": {"o": {"type": "oauth2", "scopes": {"read:pets": "Read\nyour pets"}}},
	"paths": {"/pets/{id}": {"get": {}, "head": {}, "parameters": []}, "/pets/mine": {"get": {"security": []}}}}"#;
    let expected = r#"apis:
  pet-store:
    description: "Pet Store 🐶"
    hosts: [pets.example.com]
    basePath: /v2
    scopes:
      "read:pets": Read your pets
    access: []
    routes:
      - {methods: [GET], path: /pets/mine, public: true}
      - {methods: [GET, HEAD], path: "/pets/{id}", scopes: ["read:pets"]}
"#;
    assert_eq!(converted(document), Ok((expected.to_owned(), String::new())));
}

#[test]
fn a_route_never_requires_less_than_its_operation() {
    for (security, requirement, finding) in [
        ("[{oauth: [write, read]}]", "scopes: [read, write]", ""),
        ("[{oauth: [read]}, {oauth: [write]}, {oauth: [read, write]}]", "anyOf: [[read], [write]]", ""),
        ("[{oauth: [read]}, {bearer: [admin]}]", "anyOf: [[admin], [read]]", ""),
        ("[{bearer: []}]", "scopes: []", ""),
        ("[]", "public: true", ""),
        ("[{}, {oauth: [read]}]", "public: true", "optional"),
        ("[{key: []}, {bearer: []}, {oauth: [read]}]", "scopes: [read]", "other credentials"),
        ("[{key: [], oauth: [read]}]", "scopes: [read]", "must check itself"),
        ("[{key: []}]", "scopes: [key]", "No scheme with an access token"),
        ("[{undefined: []}]", "scopes: [undefined]", "does not define"),
        (
            "[{oauth: [openid, ssf.read, 'a*', read, Read]}]",
            "scopes: [read, shop.Read, shop.a, shop.openid, shop.ssf.read]",
            "reserved",
        ),
        ("[{oauth: ['https://example.com/auth/a']}]", r#"scopes: ["https://example.com/auth/a"]"#, ""),
    ] {
        let (file, report) = with_paths(&format!("  /a: {{get: {{security: {security}}}}}")).expect(security);
        assert_eq!(routes(&file), [format!("{{methods: [GET], path: /a, {requirement}}}")], "{security}");
        assert!(report.contains(finding) && report.is_empty() == finding.is_empty(), "{security}: {report}");
    }
    let (file, report) = with_paths("  /a:\n    get: {}").expect("converted");
    assert!(
        routes(&file)[0].ends_with("scopes: []}") && report.ends_with("api.yaml: line 5: paths./a.get"),
        "{report}"
    );
}

#[test]
fn paths_are_converted_and_sorted_as_routers_try_them() {
    let paths = ["/f/{proxy+}", "/f/{id}", "/f/{id}.json", "/f/{a}.{b}", "/f/a%20b", "/g/:id/x", "/h#one", "/(a|b)"];
    let (file, report) =
        with_paths(&paths.map(|path| format!("  '{path}': {{get: {{security: []}}}}\n")).concat()).expect("converted");
    let sorted = ["/f/a b", "\"/f/{id}.json\"", "\"/f/{a}.{b}\"", "\"/f/{id}\"", "\"/f/*\"", "\"/g/{id}/x\"", "/h"];
    assert_eq!(routes(&file), sorted.map(|path| format!("{{methods: [GET], path: {path}, public: true}}")));
    assert!(report.contains("query or fragment") && report.contains("regular expression"), "{report}");
}

#[test]
fn operations_that_match_the_same_requests_are_reported() {
    let operation = |path: &str, scope: &str| format!("  {path}: {{get: {{security: [{{oauth: [{scope}]}}]}}}}\n");
    let paths =
        [("/a/{x}", "read"), ("/a/{y}", "write"), ("/{z}/b", "admin")].map(|(path, scope)| operation(path, scope));
    let (file, report) = with_paths(&paths.concat()).expect("converted");
    assert!(routes(&file)[0].ends_with("scopes: [read, write]}"), "{file}");
    assert!(report.contains("scopes of both") && report.contains("also match GET /a/{x}"), "{report}");
}

#[test]
fn servers_give_hosts_and_the_base_path() {
    for (servers, expected) in [
        (
            "[{url: 'https://{t}.example.com/{v}/', variables: {t: {default: a}, v: {default: v1}}}]",
            "[a.example.com]\n    basePath: /v1\n",
        ),
        (
            "[{url: 'http://localhost:8080/api'}, {url: 'b.example.com/api'}, {url: 'https://c/x'}]",
            "[b.example.com]\n    basePath: /api\n",
        ),
        ("[{url: '/api/{tenant}'}]", "basePath: /api\n"),
        ("[{url: '/api/{tenant}'}]", "path: \"/{tenant}/a\""),
        ("[{url: '{origin}'}]", "path: /a,"),
    ] {
        let (file, _) = with_paths(&format!("  /a: {{get: {{}}}}\nservers: {servers}")).expect(servers);
        assert!(file.contains(expected), "{servers}: {file}");
    }
}

#[test]
fn only_the_parts_about_access_have_to_be_valid() {
    let deep = format!("{}1{}", "[".repeat(100), "]".repeat(100));
    let paths = format!(
        "  x-shared: &read [{{oauth: [read]}}]\n  /a:\n    get:\n      responses: {{~: !!float 1, a: {deep}, a: 2}}\n      security: *read\n  /b: {{$ref: '#/paths/~1a'}}"
    );
    let (file, _) = with_paths(&paths).expect("converted");
    assert_eq!(routes(&file), ["/a", "/b"].map(|path| format!("{{methods: [GET], path: {path}, scopes: [read]}}")));
}

#[test]
fn an_error_names_file_line_and_field() {
    for (paths, error) in [
        ("  /a:\n    get:\n      security:", "api.yaml: line 6: paths./a.get.security: must be a list"),
        ("  /a: {get: {security: [oauth]}}", "api.yaml: line 4: paths./a.get.security[0]: must map"),
        ("  /a: {$ref: 'https://example.com/a.yaml'}", "api.yaml: line 4: paths./a: refers to another file or URL"),
        ("  /a: {$ref: '#/paths/~1a'}", "api.yaml: line 4: paths./a: is part of a cycle"),
        ("  /a: {}", "api.yaml: line 3: paths: has 0 usable operations"),
        ("  /a: {}\n  /a: {}", "api.yaml: line 5: duplicate key"),
    ] {
        let found = with_paths(paths).expect_err(paths);
        assert!(found.starts_with(error), "{found}");
    }
    assert!(converted("apis: {}").is_err_and(|error| error.contains("not an OpenAPI document")));
    assert!(converted("{\"openapi\": ").is_err_and(|error| error.contains("invalid JSON") && error.contains("line 1")));
}
