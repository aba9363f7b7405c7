//! Lists the path patterns of an actix application.

use actix_web::dev::ResourceMap;
use regex::Regex;

/// Returns the full pattern of every scope and resource, in the order of their registration.
///
/// The map has no iterator, so this reads its `Debug` output. If that format changes, the patterns go missing and the
/// walk fails with stale exceptions.
pub(super) fn patterns(map: &ResourceMap) -> Vec<String> {
    const STRING: &str = r#""(?:[^"\\]|\\.)*""#;
    let strings = Regex::new(STRING).expect("a pattern");
    let tokens = format!(r"patterns: \w+\(\[?(?:{STRING}(?:, )?)+|nodes: Some\(\[|\]\) \}}");
    let (mut found, mut scopes) = (Vec::<String>::new(), Vec::<String>::new());
    for token in Regex::new(&tokens).expect("a pattern").find_iter(&format!("{map:?}")) {
        match token.as_str() {
            "nodes: Some([" => scopes.push(found.last().expect("the pattern of the scope").clone()),
            "]) }" => drop(scopes.pop().expect("an open scope")),
            own => found.extend(strings.find_iter(own).map(|literal| {
                let pattern: String = serde_json::from_str(literal.as_str()).expect("a string literal");
                format!("{}{pattern}", scopes.last().map_or("", String::as_str))
            })),
        }
    }
    assert!(scopes.is_empty(), "the format of the resource map has changed");
    // The first one is the root of the application.
    found.split_off(1)
}
