//! Files with users, in each format, and password hashes.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_migrate::users::{Format, preview};

fuzz_target!(|input: &[u8]| {
    quorate_crypto::passwords::is_verifier(&String::from_utf8_lossy(input));
    for format in [Format::Csv, Format::Ldif, Format::Auth0, Format::Keycloak] {
        for user in preview(format, input).into_iter().flatten().flatten() {
            assert!(user["username"].as_str().is_some_and(|name| !name.is_empty()));
        }
    }
});
