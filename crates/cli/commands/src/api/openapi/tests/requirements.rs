use super::{Settings, converted, routes, with_paths, with_settings};

#[test]
fn the_subject_type_follows_from_the_flows() {
    const MIXED: &str = "Users and clients need different scopes";
    for (security, requirement, finding) in [
        ("[{service: [read]}]", "scopes: [read], subjectType: client", ""),
        ("[{customer: [read]}]", "scopes: [read], subjectType: user", ""),
        ("[{oauth: [read]}]", "scopes: [read]", ""),
        ("[{oauth: [openid]}]", "scopes: [], subjectType: user", ""),
        ("[{oauth: [read], customer: [write]}]", "scopes: [read, write], subjectType: user", ""),
        ("[{service: [read]}, {customer: [read]}]", "scopes: [read]", ""),
        ("[{oauth: [read]}, {customer: [read, write]}]", "scopes: [read]", ""),
        ("[{service: [admin]}, {customer: [read]}]", "scopes: [admin, read]", MIXED),
        ("[{oauth: [admin]}, {customer: [read]}]", "scopes: [admin]", MIXED),
        ("[{service: [read], customer: [read]}]", "deny: true", "no token is both"),
        ("[{oauth: ['patient/*.read', $export]}]", r#"scopes: ["$export", "patient/*.read"]"#, ""),
    ] {
        let (file, report) = with_paths(&format!("  /a: {{get: {{security: {security}}}}}")).expect(security);

        assert_eq!(routes(&file), [format!("{{methods: [GET], path: /a, {requirement}}}")], "{security}");
        assert!(report.contains(finding) && report.is_empty() == finding.is_empty(), "{security}: {report}");
    }
}

#[test]
fn only_the_flows_with_the_required_scopes_count() {
    const SCHEME: &str = "{type: oauth2, flows: {authorizationCode: {scopes: {accounts: '', rates: ''}},
        clientCredentials: {scopes: {consents: '', rates: ''}}}}";
    for (scopes, subject_type) in [
        ("accounts", ", subjectType: user"),
        ("consents", ", subjectType: client"),
        ("consents, rates", ", subjectType: client"),
        ("rates", ""),
        ("unlisted", ""),
        ("", ""),
    ] {
        let paths = format!("paths: {{/a: {{get: {{security: [{{o: [{scopes}]}}]}}}}}}");
        let components = format!("components: {{securitySchemes: {{o: {SCHEME}}}}}");

        let (file, _) = converted(&format!("openapi: 3.0.3\ninfo: {{title: A}}\n{paths}\n{components}")).expect(scopes);

        assert_eq!(routes(&file), [format!("{{methods: [GET], path: /a, scopes: [{scopes}]{subject_type}}}")]);
    }
}

#[test]
fn swagger_has_its_own_names_for_flows() {
    let document =
        "{swagger: '2.0', info: {title: A}, paths: {/a: {get: {security: [{c: []}]}, put: {security: [{u: []}]}}},
        securityDefinitions: {c: {type: oauth2, flow: application}, u: {type: oauth2, flow: accessCode}}}";
    let (file, report) = converted(document).expect("converted");

    let expected = [
        "{methods: [GET], path: /a, scopes: [], subjectType: client}",
        "{methods: [PUT], path: /a, scopes: [], subjectType: user}",
    ];
    assert_eq!((routes(&file), report.as_str()), (expected.to_vec(), ""));
}

#[test]
fn schemes_that_routes_cannot_tell_apart_are_reported() {
    let paths = |one: &str, other: &str| format!("  /a: {{get: {{security: [{one}]}}, put: {{security: [{other}]}}}}");

    let (_, report) = with_paths(&paths("{bearer: []}", "{jwt: []}")).expect("converted");
    assert!(report.contains("`bearer` from `jwt`") && report.contains("`jwt` from `bearer`"), "{report}");

    let by_flows = paths("{service: [read]}", "{customer: [read]}");
    for distinct in [&by_flows, &paths("{bearer: [a]}", "{jwt: [b]}")] {
        assert_eq!(with_paths(distinct).expect("converted").1, "");
    }

    let (file, report) = with_settings(&by_flows, Settings { ignore_flows: true, ..Settings::default() });
    assert_eq!(routes(&file), ["{methods: [GET, PUT], path: /a, scopes: [read]}"]);
    assert!(report.contains("`service` from `customer`"), "{report}");
}

fn with_when(path: &str, when: &str) -> String {
    format!("  {path}:\n    get:\n      security: [{{oauth: [read]}}]\n      x-quorate-when: {when}\n")
}

#[test]
fn conditions_are_copied_to_the_route() {
    let paths = with_when("/users/{tags}/{+rest}", "[{params: {tags: user.subject}}, {group: support}]");
    let (file, report) = with_paths(&paths).expect("converted");

    let expected = r#"{methods: [GET], path: "/users/{tags}/{+rest}", scopes: [read], when: [{params: {tags: user.subject}}, {group: support}]}"#;
    assert_eq!((routes(&file), report.as_str()), (vec![expected], ""));
}

#[test]
fn conditions_are_never_dropped() {
    for (paths, error) in [
        (
            with_when("/a/{id}", "[{params: {user: user.subject}}]"),
            "line 7: paths./a/{id}.get.x-quorate-when[0].params",
        ),
        (with_when("/a", "[{groups: support}]"), "line 7: paths./a.get.x-quorate-when[0].groups: unknown field"),
        (with_when("/a", ""), "line 7: paths./a.get.x-quorate-when: has no value"),
        ("  /a: {get: {security: [], x-quorate-when: [{group: a}]}}".to_owned(), "x-quorate-when: needs a token"),
        ("  /a: {get: {}, x-quorate-when: [{group: a}]}".to_owned(), "line 4: paths./a.x-quorate-when: would have no"),
        ("  /a: {get: {x-quorate-whne: [{group: a}]}}".to_owned(), "paths./a.get.x-quorate-whne: would have no"),
        (
            "  /a/{b}: {get: {parameters: [{name: b, in: path, x-quorate-when: [{group: a}]}]}}".to_owned(),
            "line 4: paths./a/{b}.get.parameters[0].x-quorate-when: would have no",
        ),
        (
            "  /a: {get: {responses: {'200': {}, x-quorate-when: [{group: a}]}}}".to_owned(),
            "line 4: paths./a.get.responses.x-quorate-when: would have no",
        ),
    ] {
        let found = with_paths(&paths).expect_err(&paths);
        assert!(found.starts_with("api.yaml: ") && found.contains(error), "{found}");
    }

    let settings = Settings { public_without_security: true, ..Settings::default() };
    let (file, _) = with_settings("  /a: {get: {x-quorate-when: [{group: a}]}}", settings);
    assert_eq!(routes(&file), ["{methods: [GET], path: /a, scopes: [], when: [{group: a}]}"]);
}

#[test]
fn colliding_operations_keep_a_condition_or_are_denied() {
    let own = with_when("/a/{user}", "[{params: {user: user.subject}}]");

    let (file, _) = with_paths(&(super::get("/a/{id}", "write") + &own)).expect("converted");
    let expected =
        r#"{methods: [GET], path: "/a/{user}", scopes: [read, write], when: [{params: {user: user.subject}}]}"#;
    assert_eq!(routes(&file), [expected]);

    let (file, report) = with_paths(&(with_when("/a/{id}", "[{group: staff}]") + &own)).expect("converted");
    assert_eq!(routes(&file), [r#"{methods: [GET], path: "/a/{user}", deny: true}"#]);
    assert!(report.contains("Denied by the route") && report.contains("paths./a/{id}.get"), "{report}");
}

#[test]
fn misplaced_requirements_are_errors() {
    let shared =
        "{/a: {get: {parameters: [{$ref: '#/components/parameters/U'}]}}}\ncomponents: {parameters: {U: {name: u";
    for (rest, field) in [
        ("{/a: {get: {responses: {'200': {}, security: [{o: [admin]}]}}}}", "paths./a.get.responses.security"),
        ("{/a: {get: {responses: {default: {security: []}}}}}", "paths./a.get.responses.default.security"),
        ("{/a: {get: {parameters: [{name: a, security: [{o: [admin]}]}]}}}", "paths./a.get.parameters[0].security"),
        ("{/a: {get: {}}}\ncomponents: {security: [{o: [admin]}]}", "components.security"),
        (&*(shared.to_owned() + ", security: [{o: [admin]}]}}}"), "components.parameters.U.security"),
        (&*(shared.to_owned() + ", x-quorate-when: [{group: g}]}}}"), "components.parameters.U.x-quorate-when"),
        ("{/a: {get: {}}}\nparameters: {U: {x-quorate-when: [{group: g}]}}", "parameters.U.x-quorate-when"),
    ] {
        let error = converted(&format!("openapi: 3.0.3\ninfo: {{title: A}}\npaths: {rest}")).expect_err(rest);

        assert!(error.contains(&format!(": {field}: would have no effect")), "{error}");
    }
}

#[test]
fn security_can_be_the_name_of_something_else() {
    let document = "openapi: 3.0.3
info: {title: A}
paths:
  /security:
    parameters: [{name: security, in: query, example: {security: [high]}, examples: {security: {value: a}}}]
    get:
      security: []
      callbacks: {security: {'{$request.query.url}': {post: {security: []}}}}
      responses: {'200': {headers: {security: {}}, schema: {properties: {security: {type: array}}}}}
components:
  schemas: {security: {example: {security: []}}}
  parameters: {security: {name: security, in: query, example: {security: []}}, X-Quorate-Id: {name: id, in: header}}
  responses: {security: {description: Denied}}";

    let (file, report) = converted(document).expect("converted");

    assert_eq!((routes(&file), report.as_str()), (vec!["{methods: [GET], path: /security, public: true}"], ""));
}

#[test]
fn an_operation_within_another_is_reported() {
    let (_, report) = with_paths("  /a: {get: {security: [], delete: {}}}").expect("converted");

    assert!(report.contains("indented into another") && report.ends_with("paths./a.get.delete"), "{report}");
}
