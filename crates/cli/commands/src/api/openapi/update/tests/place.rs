use super::{FromOpenApi, Settings, file, get, routes, update, update_with};

/// Returns a file with these fields and a route for `path`.
fn served(fields: &str, path: &str) -> String {
    file(&[&format!("{{methods: [GET], path: {path}, scopes: [read]}}")]) + "    " + fields + "\n"
}

fn at_server(url: &str, path: &str) -> String {
    format!("{}servers: [{{url: '{url}'}}]", get(path, "read"))
}

#[test]
fn routes_keep_their_urls() {
    for (paths, before) in [
        (at_server("/", "/v1/a"), served("basePath: /v1", "/a")),
        (at_server("/v1", "/a"), served("basePath: /", "/v1/a")),
        (at_server("/v1", "/a"), served("basePath: '&{base}'", "/a")),
        (at_server("/v1", "/a"), served("hosts: [{host: shop.example.com, basePath: /v1}]", "/a")),
    ] {
        let result = update(&paths, &before).expect(&before);

        assert_eq!(result.text, before);
        assert!(result.findings.is_empty() && result.remarks.is_empty(), "{result:?}");
    }
}

#[test]
fn another_base_path_is_a_finding_until_it_is_confirmed() {
    for (url, base_path) in [("/v2", "/v1"), ("/", "/v1"), ("/v1", "/")] {
        let (paths, before) = (at_server(url, "/a"), served(&format!("basePath: {base_path}"), "/a"));
        let settings = Settings { base_path: Some(base_path.to_owned()), ..Settings::default() };

        let result = update(&paths, &before).expect(url);
        let confirmed = update_with(&paths, &FromOpenApi { settings, ..FromOpenApi::default() }, &before).expect(url);

        assert_eq!(result.text, before);
        assert!(result.findings[0].contains("line 6: apis.shop.basePath: differs from"), "{result:?}");
        assert!(result.has_other_base_path && !confirmed.has_other_base_path);
        assert!(confirmed.findings.is_empty() && routes(&confirmed.text) == routes(&before), "{confirmed:?}");
    }
}

#[test]
fn a_variable_of_the_server_stays_in_the_routes() {
    let before = served("basePath: /gateway", "'/{tenant}/a'");

    assert_eq!(update(&at_server("/t/{tenant}", "/a"), &before).expect("updated").text, before);
}

#[test]
fn other_hosts_are_pointed_out() {
    let paths = at_server("https://new.example.com", "/a");

    let remarks = |hosts: &str| update(&paths, &served(hosts, "/a")).expect(hosts).remarks.join("\n");

    assert!(remarks("hosts: [shop.example.com]").ends_with("hosts: kept, although the document has new.example.com"));
    assert_eq!(remarks("hosts: ['*.example.com']"), "");
}

#[test]
fn a_path_that_begins_like_the_base_path_moves_no_route() {
    let paths = [get("/orders", "read"), get("/orders/{id}", "read"), get("/carts", "read")].concat();
    let routes =
        ["/carts", "/orders", "'/orders/{id}'"].map(|path| format!("{{methods: [GET], path: {path}, scopes: [read]}}"));
    let before = file(&routes.each_ref().map(String::as_str)) + "    basePath: /orders\n";

    let result = update(&paths, &before).expect("updated");

    assert_eq!(result.text, before);
    assert!(result.findings.len() == 1 && result.findings[0].contains("--base-path /orders/"), "{result:?}");
}

#[test]
fn a_chosen_base_path_that_the_document_lacks_is_pointed_out() {
    for before in [
        "x-from-openapi: {shop: {basePath: /v1}}\n".to_owned() + &served("basePath: /v1", "/a"),
        served("basePath: /v1\n    hosts: [a.example.com, {host: b.example.com, basePath: /v2}]", "/a"),
    ] {
        let result = update(&at_server("/v2", "/a"), &before).expect(&before);

        assert!(result.remarks[0].ends_with("basePath: kept, although the document has /v2"), "{result:?}");
    }
}
