use super::{FromOpenApi, Settings, Updated, file, get, routes, update, update_with};

const OWN: &str = "when: [{params: {user: user.name}}]";

fn update_by(settings: Settings, paths: &str, before: &[&str]) -> Updated {
    update_with(paths, &FromOpenApi { settings, ..FromOpenApi::default() }, &file(before)).expect(paths)
}

/// Returns a route with the condition [`OWN`].
fn own(methods: &str, path: &str, scope: &str) -> String {
    format!(r#"{{methods: [{methods}], path: "{path}", scopes: [{scope}], {OWN}}}"#)
}

#[test]
fn requests_that_need_less_are_reported_with_both_requirements() {
    let public = Settings { public_without_security: true, ..Settings::default() };
    for (before, paths, change) in [
        ("path: /a, scopes: [write, admin]", get("/a", "write"), "admin]} to {scopes: [write]} by the route for /a"),
        ("path: /a, scopes: [admin]", get("/a", "public"), "GET /a go from {scopes: [admin]} to {public: true}"),
        ("path: /a, scopes: [admin]", "  /a: {get: {}}".to_owned(), "from {scopes: [admin]} to {public: true}"),
        ("path: /a, scopes: [admin]", get("/{page}", "read"), "for /{page}; to keep this route, pass its path"),
        ("path: '/{x}/b', scopes: [admin]", get("/a/{y}", "read"), "GET /a/b go from {scopes: [admin]} to"),
    ] {
        let result = update_by(public.clone(), &paths, &[&format!("{{methods: [GET], {before}}}")]);

        assert!(result.findings[0].contains("line 5: apis.shop.routes[0]: requests such as"), "{result:?}");
        assert!(result.findings[0].contains(change), "{result:?}");
    }
}

#[test]
fn requests_that_need_more_are_not_reported() {
    let paths = get("/a", "read, write") + &get("/b", "public");
    let before = file(&["{methods: [GET], path: /a, scopes: [read]}", "{path: /*, deny: true}"]);

    let result = update(&paths, &before).expect("updated");

    assert!(routes(&result.text).len() == 3 && result.findings.is_empty(), "{result:?}");
}

#[test]
fn a_route_with_more_scopes_stays_before_a_weaker_one() {
    let before = file(&[
        "{methods: [GET], path: /users/export, scopes: [admin]}",
        "{methods: [GET], path: '/users/{id}', public: true}",
    ]);

    let result = update(&get("/users/{id}", "public"), &before).expect("updated");

    assert_eq!(result.text, before);
    assert!(result.findings.is_empty() && result.remarks[0].contains("kept for its scopes"), "{result:?}");
}

#[test]
fn a_parameter_that_gets_several_segments_keeps_its_condition() {
    let settings = Settings { multi_segment: vec!["name".to_owned()], ..Settings::default() };
    let before = own("GET", "/users/{user}/files/{name}", "read");

    let result = update_by(settings, &get("/users/{id}/files/{name}", "read"), &[&before]);

    assert_eq!(routes(&result.text), [before, own("GET", "/users/{user}/files/*", "read")]);
    assert!(result.findings.is_empty(), "{result:?}");
}

#[test]
fn a_narrower_route_gets_the_restrictions_that_the_document_lacks() {
    let before = ["{methods: [GET], path: '/r/{id}', scopes: [read], subjectType: user}"];
    let for_users = "  /r/{id}: {get: {security: [{customer: [read]}]}}\n".to_owned();

    let by_hand = update(&(get("/r/{id}", "read") + &get("/r/all", "read")), &file(&before)).expect("updated");
    let relaxed = update(&(for_users + &get("/r/all", "read")), &file(&before)).expect("updated");

    assert_eq!(routes(&by_hand.text)[0], "{methods: [GET], path: /r/all, scopes: [read], subjectType: user}");
    assert!(by_hand.findings.is_empty(), "{by_hand:?}");
    assert_eq!(routes(&relaxed.text)[0], "{methods: [GET], path: /r/all, scopes: [read]}");
    assert!(relaxed.findings[0].contains("GET /r/all go from {scopes: [read], subjectType: user}"), "{relaxed:?}");
}

#[test]
fn a_crossing_route_gets_the_restrictions_of_the_one_that_it_precedes() {
    let before = "{methods: [GET], path: '/{y}/b', scopes: [read], mfa: true}";

    let result = update(&(get("/{y}/b", "read") + &get("/a/{x}", "read")), &file(&[before])).expect("updated");

    assert_eq!(routes(&result.text), [r#"{methods: [GET], path: "/a/{x}", scopes: [read], mfa: true}"#, before]);
}

#[test]
fn a_route_that_cannot_have_a_condition_denies() {
    let before = own("GET", "/users/{user}/*", "read");

    // The second has a parameter with that name, for another part of the path.
    for path in ["/users/me/orders", "/users/me/{user}"] {
        let result = update(&get(path, "read"), &file(&[&before])).expect(path);

        let routes = routes(&result.text);
        assert!(routes[0].contains(path) && routes[0].ends_with("deny: true}") && routes[1] == before, "{routes:?}");
        assert!(result.findings[0].contains("cannot get its `when`, so it denies"), "{result:?}");
    }
}

#[test]
fn head_and_a_final_slash_do_not_open_a_denied_path() {
    let settings = Settings { allow_head: true, allow_final_slash: true, ..Settings::default() };

    let result = update_by(settings, &get("/export", "read"), &["{methods: [GET], path: /export, deny: true}"]);

    let routes = routes(&result.text);
    assert!(routes.len() == 3 && routes.iter().all(|route| route.ends_with("deny: true}")), "{routes:?}");
}

#[test]
fn new_routes_stand_before_a_wildcard_and_get_its_restrictions() {
    let wildcard = format!(r#"{{path: "/users/{{user}}/*", scopes: [read], {OWN}}}"#);
    let paths = get("/users/{id}/a", "read") + "  /users/{id}/b: {post: {security: [{oauth: [read, write]}]}}";

    for keep in [Vec::new(), vec!["/users/{user}/*".to_owned()]] {
        let result = update_by(Settings { keep, ..Settings::default() }, &paths, &[&wildcard]);

        let expected =
            [own("GET", "/users/{user}/a", "read"), own("POST", "/users/{user}/b", "read, write"), wildcard.clone()];
        assert_eq!(routes(&result.text), expected);
        assert!(result.findings.is_empty(), "{result:?}");
    }
}

#[test]
fn a_new_method_gets_the_restrictions_of_its_path() {
    let paths = "  /users/{user}: {get: {security: [{oauth: [read]}]}, delete: {security: [{oauth: [write]}]}}";
    let before = own("GET", "/users/{user}", "read");

    let result = update(paths, &file(&[&before])).expect("updated");

    assert_eq!(routes(&result.text), [before, own("DELETE", "/users/{user}", "write")]);
}

#[test]
fn a_new_path_below_a_restricted_one_is_reported() {
    let paths = get("/users/{user}", "read") + &get("/users/{user}/orders", "read");

    let result = update(&paths, &file(&[&own("GET", "/users/{user}", "read")])).expect("updated");

    assert!(result.findings[0].contains("GET /users/7/orders pass without its `when`"), "{result:?}");
}

/// Returns the line of a path with an operation that needs the scope `read` of a scheme.
fn operation(method: &str, path: &str, scheme: &str) -> String {
    format!("  '{path}': {{{method}: {{security: [{{{scheme}: [read]}}]}}}}\n")
}

#[test]
fn a_new_method_gets_the_restrictions_of_its_path_whatever_else_the_file_has() {
    const PATH: &str = "/users/{user}/orders";
    let (restricted, delete) = (own("GET", PATH, "read"), operation("delete", PATH, "oauth"));
    let socket = restricted.replace("scopes:", "allowUpgrade: true, scopes:");
    let with_sibling = delete.clone() + &operation("delete", "/users/{user}/{list}", "oauth");
    let sibling = "{methods: [DELETE], path: '/users/{user}/{list}', scopes: [read]}";

    for (paths, before, keep) in [
        (&delete, vec![restricted.as_str()], None),
        (&delete, vec![restricted.as_str()], Some(PATH)),
        (&delete, vec![socket.as_str()], None),
        (&delete, vec![socket.as_str(), "{path: /*, scopes: [], subjectType: user}"], None),
        (&delete, vec![socket.as_str(), "{path: /users/*, scopes: [read]}"], Some("/users/*")),
        (&with_sibling, vec![restricted.as_str(), sibling], None),
    ] {
        let settings = Settings { keep: keep.into_iter().map(str::to_owned).collect(), ..Settings::default() };

        let result = update_by(settings, paths, &before);

        let added = routes(&result.text).into_iter().find(|route| route.contains("[DELETE]"));
        assert!(added.is_some_and(|route| route.contains(PATH) && route.contains(OWN)), "{before:?}: {result:?}");
    }
}

#[test]
fn a_request_that_opens_beside_a_restriction_is_reported() {
    for (restricted, method, path, finding) in [
        ("path: /a, deny: true", "get", "/a/{id}", "GET /a/7 pass without its `deny`"),
        ("path: /a, deny: true", "put", "/a", "PUT /a pass without its `deny`"),
        ("path: /a/, scopes: [read], mfa: true", "put", "/a/b/c", "PUT /a/b/c pass without its `mfa`"),
        ("path: /a, scopes: [read], mfa: true", "get", "/a:export", "GET /a:export pass without its `mfa`"),
        ("path: /a, scopes: [read], mfa: true", "get", "/a.csv", "GET /a.csv pass without its `mfa`"),
        ("path: /a/*, scopes: [read], mfa: true", "put", "/a/b", "PUT /a/b pass without its `mfa`"),
        ("path: /a/b, scopes: [read], mfa: true", "put", "/a/{id}", "PUT /a/b pass without its `mfa`"),
        ("path: /a/b, scopes: [read], mfa: true", "get", "/a/{id}/c", "GET /a/b/c pass without its `mfa`"),
        ("path: '/a/{id}', scopes: [read], mfa: true", "get", "/a/b/c", "GET /a/b/c pass without its `mfa`"),
        ("path: /a, deny: true", "get", "/A/{id}", "GET /A/7 pass without its `deny`"),
        ("path: /a/b, scopes: [read], mfa: true", "put", "/A/{id}", "PUT /A/b pass without its `mfa`"),
        ("path: /a, scopes: [read], subjectType: user", "put", "/a/b", "PUT /a/b pass without its `subjectType`"),
    ] {
        for rest in ["", ", allowUpgrade: true"].into_iter().filter(|it| it.is_empty() || !restricted.contains("deny"))
        {
            let before = file(&[&format!("{{methods: [GET], {restricted}{rest}}}"), "{path: /*, deny: true}"]);

            let result = update(&operation(method, path, "oauth"), &before).expect(&before);

            assert!(result.findings.join("\n").contains(finding), "{before}: {result:?}");
        }
    }
}

#[test]
fn a_subject_type_ends_with_its_operation() {
    let for_users = |path: &str| format!("{{methods: [GET], path: '{path}', scopes: [read], subjectType: user}}");
    let for_clients = |path: &str| format!("{{methods: [GET], path: {path}, scopes: [read], subjectType: client}}");

    for (deleted, path, written, moved) in
        [("/r/me", "/r/{id}", r#""/r/{id}""#, true), ("/r/{id}", "/r/all", "/r/all", true), ("/b", "/c", "/c", false)]
    {
        let paths = operation("get", "/a", "customer") + &operation("get", path, "service");

        let result = update(&paths, &file(&[&for_users("/a"), &for_users(deleted)])).expect(deleted);

        let routes = routes(&result.text);
        assert!(routes.len() == 2 && routes.contains(&for_clients(written).as_str()), "{result:?}");
        assert_eq!(result.findings.len(), usize::from(moved), "{result:?}");
    }
}

#[test]
fn a_subject_type_is_hand_written_if_the_document_has_none() {
    let before = file(&["{methods: [GET], path: /pay, scopes: [read], subjectType: user}"]);

    let result = update(&get("/payments", "read"), &before).expect("updated");

    assert!(result.findings.iter().any(|finding| finding.contains("subjectType")), "{result:?}");
}

#[test]
fn parameters_of_a_condition_that_change_places_are_a_finding() {
    let before = file(&[&own("GET", "/t/{org}/{user}", "read")]);

    let result = update(&get("/t/{user}/{org}", "read"), &before).expect("updated");

    assert!(result.findings[0].contains("check the parameters in `when`"), "{result:?}");
}

#[test]
fn a_public_operation_that_inherits_is_pointed_out() {
    let result = update(&get("/health", "public"), &file(&["{path: /*, scopes: [read], mfa: true}"])).expect("updated");

    assert!(result.remarks.join("\n").contains("gets its `mfa`, so it is not public"), "{result:?}");
}

#[test]
fn a_kept_route_that_takes_requests_of_an_operation_is_pointed_out() {
    let settings = Settings { keep: vec!["/docs/*".to_owned()], ..Settings::default() };

    let result = update_by(settings, &get("/{page}/secret", "admin"), &["{path: /docs/*, public: true}"]);

    assert!(result.remarks[0].contains("GET /docs/secret") && result.remarks[0].ends_with("--keep"), "{result:?}");
}

#[test]
fn an_update_fails_rather_than_end_a_hand_written_restriction() {
    let before = file(&[
        "{methods: [GET], path: /a/b, scopes: [read], mfa: true}",
        "{methods: [GET], path: /a/*, scopes: [read], allowUpgrade: true}",
    ]);

    let error = update(&get("/c", "read"), &before).expect_err("the kept wildcard would take /a/b");

    assert!(error.starts_with("shop.yaml: line 5: apis.shop.routes[0]: after the update, requests such"), "{error}");
}

#[test]
fn a_wider_route_does_not_hide_a_denial_for_all_methods() {
    let denial = "{path: /internal/*, deny: true}";

    let result = update(&get("/{+page}", "read"), &file(&[denial])).expect("updated");

    assert_eq!(routes(&result.text), [denial, r#"{methods: [GET], path: "/*", scopes: [read]}"#]);
}

#[test]
fn a_path_in_another_letter_case_gets_the_restrictions() {
    let orders = own("GET", "/users/{user}/orders", "read");
    let for_users = "{methods: [GET], path: /pay, scopes: [read], subjectType: user}";
    let with_method = get("/users/{user}/orders", "read") + &operation("delete", "/users/{id}/Orders", "oauth");

    for (before, paths, added, restriction) in [
        (orders.as_str(), get("/Users/{id}/orders", "read"), "/Users/{user}/orders", OWN),
        (orders.as_str(), with_method, "/users/{user}/Orders", OWN),
        (for_users, get("/pay", "read") + &get("/Pay", "read"), "/Pay", "subjectType: user"),
        ("{path: /internal/*, deny: true}", get("/Internal/jobs", "read"), "/Internal/jobs", "deny: true"),
    ] {
        let result = update(&paths, &file(&[before])).expect(added);

        let route = routes(&result.text).into_iter().find(|route| route.contains(added));
        assert!(route.is_some_and(|route| route.contains(restriction)), "{result:?}");
        assert!(result.remarks.join("\n").contains("at servers that ignore letter case"), "{result:?}");
    }
}

#[test]
fn other_scopes_for_a_path_in_another_letter_case_are_reported() {
    let before = file(&["{methods: [GET], path: /x, scopes: [read]}", "{path: /admin/*, scopes: [admin]}"]);
    let with_scope = |scope: &str| update(&(get("/x", "read") + &get("/Admin/jobs", scope)), &before).expect(scope);

    let weaker = with_scope("read");
    let same = with_scope("admin");

    let finding = "GET /Admin/jobs go from {scopes: [admin]} to {scopes: [read]}";
    assert!(weaker.findings.join("\n").contains(finding), "{weaker:?}");
    assert!(same.findings.is_empty(), "{same:?}");
}

#[test]
fn the_route_of_a_deleted_operation_is_removed_or_kept_with_a_message() {
    let before = file(&["{methods: [GET], path: /a/b, scopes: [read], when: [{group: staff}]}"]);

    let removed = update(&get("/c", "read"), &before).expect("updated");
    let kept = update(&get("/a/{id}", "read"), &before).expect("updated");

    assert!(removed.findings[0].ends_with("removed with its `when`: the document lacks GET /a/b"), "{removed:?}");
    assert!(kept.remarks[0].ends_with("kept for its `when`, although the document lacks it"), "{kept:?}");
}

#[test]
fn an_error_about_the_route_of_a_deleted_operation_has_remedies_that_work() {
    let deleted = "{methods: [GET], path: /a/b, scopes: [read], when: [{group: staff}]}";
    let keep = Settings { keep: vec!["/a/b".to_owned()], ..Settings::default() };

    for (other, paths, remedy) in [
        (
            "{methods: [GET], path: '/a/{id}', scopes: [admin]}",
            get("/a/{id}", "admin"),
            "the document lacks GET /a/b, but an update does not end its `when`: add what the operation requires",
        ),
        (
            "{methods: [GET], path: /a/*, scopes: [read], allowUpgrade: true}",
            get("/c", "read"),
            "the document lacks this route: remove it from the file",
        ),
    ] {
        let error = update(&paths, &file(&[deleted, other])).expect_err(other);
        assert!(error.starts_with("shop.yaml: line 5: apis.shop.routes[0]: "), "{error}");
        assert!(error.contains(remedy) && error.contains("--keep"), "{error}");

        update(&paths, &file(&[other])).expect("the route is removed");
        let kept = update_by(keep.clone(), &paths, &[deleted, other]);
        assert!(routes(&kept.text).contains(&deleted), "{kept:?}");
    }
}
