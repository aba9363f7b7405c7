//! Properties of the parsers, for the fuzz targets `scim_filter` and `scim_patch_path`.

use crate::{
    filter::Filter,
    patch::{self, MAX_ELEMENTS},
    schema::{ENTERPRISE, GROUP, USER},
    values::{self, elements},
};
use quorate_crest::Object;
use serde_json::{Value, json};

fn object(value: &Value) -> Object {
    value.as_object().cloned().unwrap_or_default()
}

fn user() -> Object {
    object(&json!({
        "userName": "Ada", "externalId": "X", "active": true, "name": {"givenName": "Ada"},
        "emails": [{"type": "work", "value": "ada@example.com", "primary": true}, {"type": "home", "value": "é@example.org"}],
        (ENTERPRISE.name): {"department": "R&D", "manager": {"value": "uYm9zcw"}},
    }))
}

/// Parses `text` as a filter, and evaluates it.
///
/// # Panics
/// If an error is no `invalidFilter`, or if the negation of a filter gives the same result.
pub fn check_filter(text: &str) {
    let resource = user();

    for schema in [&USER, &GROUP] {
        let filter = match Filter::parse(schema, text) {
            Ok(filter) => filter,
            Err(error) => {
                assert_eq!((error.status, error.kind), (400, Some("invalidFilter")));
                continue;
            }
        };
        drop(filter.equalities());

        // The negation may exceed the maximum length.
        let is_match = filter.matches(&resource);
        if let Ok(negation) = Filter::parse(schema, &format!("not ({text})")) {
            assert_ne!(negation.matches(&resource), is_match);
        }
    }
}

/// Applies operations with the path `text` to a user.
///
/// # Panics
/// If an error is no 400, or if the result is not a valid user in its stored form.
pub fn check_patch_path(text: &str) {
    let sent =
        [json!("x"), json!(false), json!({"value": "x", "unknown": 1}), json!([{"value": "x", "primary": true}])];

    for verb in ["add", "replace", "remove"] {
        for value in &sent {
            let request = object(&json!({"Operations": [{"op": verb, "path": text, "value": value}]}));
            let mut resource = user();
            let applied = patch::parse(&USER, &request)
                .and_then(|operations| operations.iter().try_for_each(|operation| operation.apply(&mut resource)));

            if let Err(error) = applied {
                assert_eq!(error.status, 400);
                continue;
            }
            assert!(resource.values().all(|value| elements(value).len() <= MAX_ELEMENTS));
            assert!(!resource.contains_key("id") && !resource.contains_key("groups"), "they are read-only");
            assert!(resource.keys().all(|name| USER.member(name).is_some_and(|known| known.name == name)));
            assert!(values::object(&USER, &resource).is_ok(), "{resource:?}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{fs, path::Path};

    /// Checks each prefix of each seed of a target.
    fn check_seeds(target: &str, check: fn(&str)) {
        let seeds = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../fuzz/seeds").join(target);
        let files: Vec<_> = fs::read_dir(seeds).expect("seeds").map(|file| file.expect("a file").path()).collect();
        assert!(!files.is_empty());

        for file in files {
            let seed = fs::read_to_string(file).expect("text");
            (0..=seed.len()).filter_map(|end| seed.get(..end)).for_each(check);
        }
    }

    #[test]
    fn the_seeds_of_filters_have_the_properties() {
        check_seeds("scim_filter", check_filter);
    }

    #[test]
    fn the_seeds_of_paths_have_the_properties() {
        check_seeds("scim_patch_path", check_patch_path);
    }
}
