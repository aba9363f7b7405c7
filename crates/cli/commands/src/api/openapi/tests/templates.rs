use super::{Settings, converted, get, routes, with_paths, with_settings};

/// Returns the paths of the routes, with `!` before those that deny.
fn paths(file: &str) -> Vec<String> {
    let path = |route: &str| {
        let (path, rest) = route.split_once("path: ").and_then(|(_, rest)| rest.split_once(", ")).expect(route);
        format!("{}{}", if rest.starts_with("deny") { "!" } else { "" }, path.trim_matches('"'))
    };
    routes(file).into_iter().map(path).collect()
}

#[track_caller]
fn check(document: &str, expected: &[&str], finding: &str) {
    let (file, report) = with_paths(document).expect(document);
    assert_eq!(paths(&file), expected, "{document}");
    assert!(report.contains(finding) && report.is_empty() == finding.is_empty(), "{document}: {report}");
}

#[test]
fn the_templates_of_routers_are_read() {
    const UNCHECKED: &str = "do not check the pattern";
    for (template, expected, finding) in [
        ("/v2/{name=shelves/*/books/*}:move", &["/v2/shelves/{name_1}/books/{name_2}:move"][..], ""),
        ("/v1/{name=files/**}", &["/v1/files/*"], ""),
        ("/v1/{name=**}:cancel", &["/v1/{+name}:cancel"], ""),
        ("/v3/{+name}", &["/v3/*"], ""),
        ("/v3/{+name}/topics", &["/v3/{+name}/topics"], ""),
        ("/f/{name*}", &["/f/*"], ""),
        ("/f/{**rest}", &["/f/*"], ""),
        ("/f/{p:path}", &["/f/*"], ""),
        ("/f/{p:.*}", &["/f/*"], ""),
        ("/f{/parts*}", &["/f/*"], ""),
        ("/f/{id}{.type}", &["/f/{id}.{type}"], ""),
        ("/f/{id?}", &["/f", "/f/{id}"], ""),
        ("/f/*/g", &["/f/{any}/g"], ""),
        ("/Users({id})/delta()/$count", &["/Users({id})/delta()/$count"], ""),
        ("/articles/{id:[0-9]+}", &["/articles/{id}"], UNCHECKED),
        (r"/reports/{year:\d{4}}/all", &["/reports/{year}/all"], UNCHECKED),
        ("/a/{id:int}", &["/a/{id}"], UNCHECKED),
        (r"/a/:id(\d+)", &["/a/{id}"], UNCHECKED),
        (r"/a/{day:\d+/\d+}", &["/a/{day_1}/{day_2}"], UNCHECKED),
        ("/a{?q,page}", &["/a"], "query or fragment"),
        ("/a?b={c}/d", &["/a"], "query or fragment"),
    ] {
        check(&get(template, "read"), expected, finding);
    }
}

#[test]
fn what_routes_cannot_express_is_denied() {
    for (template, expected) in [
        ("/a/(b|c)/d", "!/a/{any}/d"),
        ("/a/<id>", "!/a/{any}"),
        ("/a/b;v={c}", "!/a/{any}"),
        ("/a/%7Bb%7D", "!/a/{any}"),
        ("/a/{b", "!/a/{any}"),
        ("/a/.+/b", "!/a/{+any}/b"),
        ("/a/[^/]+/b", "!/a/*"),
        (r"/a/(?P<id>\d+)/b", "!/a/*"),
        ("/a/{p:(?!b).+}", "!/a/*"),
        ("/a/{+b}/c/{+d}/e", "!/a/{+any}/e"),
        ("/a//b", "!/a/b"),
    ] {
        check(&get(template, "read"), &[expected], "Denied");
    }
}

#[test]
fn a_denied_operation_is_not_left_to_a_weaker_route() {
    let all =
        [get("/a/(b|c).json", "admin"), get("/a/{id}.json", "read"), get("/a/d", "read"), get("/{+rest}", "public")];

    check(&all.concat(), &["/a/d", "!/a/{id}.json", "!/a/{any}", "/*"], "paths./a/{id}.json.get");
}

#[test]
fn a_parameter_says_which_segments_it_has() {
    const SLASHES: &str = "allowEncodedSlashes";
    for (members, expected, finding) in [
        ("schema: {pattern: 'shelves/[^/]+/books/[^/]+'}", &["/v1/shelves/{name_1}/books/{name_2}"][..], ""),
        ("pattern: '^(folders|projects)/[^/]+$'", &["/v1/folders/{name_1}", "/v1/projects/{name_1}"], ""),
        ("allowReserved: true", &["/v1/*"], ""),
        ("allowReserved: false", &["/v1/{name}"], ""),
        ("x-ms-skip-url-encoding: true", &["/v1/*"], ""),
        ("x-reservedExpansion: true, pattern: '^jobs/[a-z]+$'", &["/v1/jobs/{name_1}"], ""),
        (r"schema: {pattern: '^\d+$'}", &["/v1/{name}"], ""),
        ("schema: {pattern: '.+'}", &["/v1/{name}"], SLASHES),
        ("description: 'See how to URL encode object names'", &["/v1/{name}"], SLASHES),
        ("example: a/b", &["/v1/{name}"], SLASHES),
    ] {
        let parameter = format!("{{name: name, in: path, {members}}}");
        check(&format!("  /v1/{{name}}: {{get: {{security: [], parameters: [{parameter}]}}}}"), expected, finding);
    }
}

#[test]
fn parameters_are_found_by_references_and_in_the_path_item() {
    let document = "
openapi: 3.0.3
info: {title: Library}
paths:
  /v1/{name}:
    parameters: [{$ref: '#/components/parameters/tags'}]
    get: {security: []}
    put: {security: [], parameters: [{name: name, in: path}, {name: name, in: query, allowReserved: true}]}
components:
  parameters: {tags: {name: name, in: path, schema: {$ref: '#/components/schemas/headers'}}}
  schemas: {headers: {allOf: [{pattern: 'shelves/[^/]+'}], properties: {a: 1, a: 2}}}
";
    let (file, report) = converted(document).expect("converted");

    assert_eq!(paths(&file), ["/v1/shelves/{name_1}", "/v1/{name}"]);
    assert_eq!(report, "");
}

#[test]
fn generators_are_recognized() {
    let grpc = "  /v1/{name}: {get: {security: [], parameters: [{name: name, in: path, pattern: .+}]}} # protobufAny";
    check(grpc, &["/v1/*"], "");

    let fastapi = "  /files/{p}: {get: {security: []}} # HTTPValidationError";
    check(fastapi, &["/files/{p}"], "FastAPI publishes");

    let (file, report) =
        with_settings(fastapi, Settings { multi_segment: vec!["p".to_owned()], ..Settings::default() });
    assert_eq!((paths(&file), report), (vec!["/files/*".to_owned()], String::new()));
}

#[test]
fn a_route_that_is_wider_than_its_operation_requires_what_the_others_do() {
    let all = [get(r"/reports/{year:\d{4}}/salaries", "admin"), get("/reports/{year}/{name}", "read")];
    let (file, report) = with_paths(&all.concat()).expect("converted");

    let expected = [
        r#"{methods: [GET], path: "/reports/{year}/salaries", scopes: [admin, read]}"#,
        r#"{methods: [GET], path: "/reports/{year}/{name}", scopes: [read]}"#,
    ];
    assert_eq!(routes(&file), expected);
    assert!(report.contains("Needs more than the document says"), "{report}");
}

#[test]
fn verbs_and_collections_come_before_the_names_of_resources() {
    let all = [
        get("/v1/{+name}", "read"),
        get("/v1/{+name}:policy", "admin"),
        get("/v1/{+parent}/topics", "list"),
        get("/v1/{+parent}/zones/topics", "zones"),
    ];
    let (file, _) = with_paths(&all.concat()).expect("converted");

    let paths = paths(&file);
    let at = |path: &str| paths.iter().position(|own| own == path).expect(path);
    assert!(at("/v1/{+parent}/zones/topics") < at("/v1/{+parent}/topics"), "{file}");
    assert_eq!((at("/v1/*"), paths.len()), (3, 4), "{file}");
}
