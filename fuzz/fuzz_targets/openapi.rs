//! An OpenAPI document, as YAML or JSON. Whatever it is: it is rejected, or becomes a declaration that the server accepts
//! and that requires no less than the document. The same document gives the same declaration.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_commands::{api::{Settings, WEAKER_THAN_DOCUMENT, declaration_from_openapi}, transfer::yaml};
use quorate_policy::api::Api;

fuzz_target!(|input: &[u8]| {
    let is_odd = input.len() % 2 == 1;
    let settings = Settings { allow_head: is_odd, allow_final_slash: is_odd, ..Settings::default() };

    let text = match declaration_from_openapi(input, &settings) {
        Ok(text) => text,
        Err(message) => {
            assert!(!message.contains(WEAKER_THAN_DOCUMENT), "{message}");
            return;
        }
    };
    assert_eq!(declaration_from_openapi(input, &settings).as_ref(), Ok(&text));

    let documents = yaml::documents(&text).expect("the file is YAML");
    let [document] = &documents[..] else { panic!("the file has one document: {text}") };

    let file = document.to_json();
    let (name, declaration) = file["apis"].as_object().and_then(|apis| apis.iter().next()).expect("it has an API");

    let api = Api::parse_in_file(name, declaration).expect("the declaration is valid");
    assert!(api.void_routes().iter().all(|route| !route.is_unsafe), "a weaker route hides another: {text}");
});
