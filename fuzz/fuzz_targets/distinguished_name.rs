//! Distinguished names: a printed name parses to the same name, and an entry is within those above it.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_state::dn::Dn;

fuzz_target!(|input: &str| {
    let Some(dn) = Dn::parse(input) else {
        return;
    };

    assert_eq!(Dn::parse(&dn.to_string()).as_ref(), Some(&dn), "printing keeps the meaning");
    assert!(dn.is_within(&dn.parent()) && dn.is_within(&dn.domain()));
    assert_eq!(dn.common_ancestor(&dn.parent()), dn.parent());
});
