mod vectors;

use super::{
    testing::{Authenticator, Key, Manufacturer, bytes, int, map, model, text},
    *,
};
use proptest::prelude::*;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa};

const ORIGIN: &str = "https://login.example.org";
const CHALLENGE: &[u8] = &[7; 32];

fn relying_party(origin: &str) -> Option<String> {
    (origin == ORIGIN).then(|| "example.org".to_owned())
}

fn expected() -> Expected<'static> {
    Expected { challenge: CHALLENGE, relying_party: &relying_party, needs_verification: true }
}

fn authenticator() -> Authenticator {
    Authenticator::new(Key::curve(), "example.org", ORIGIN)
}

/// Registers with an attestation that was asked for.
fn registered(authenticator: &Authenticator, format: &str) -> Result<Credential, VerificationError> {
    let (client_data, object) = authenticator.create(CHALLENGE, format);
    register(&expected(), &client_data, &object, &Algorithm::ASYMMETRIC, true)
}

fn signed(authenticator: &Authenticator, credential: &Credential) -> Result<Assertion, VerificationError> {
    let (client_data, data, signature) = authenticator.get(CHALLENGE);
    authenticate(&expected(), &client_data, &data, &signature, &credential.key, credential.algorithm)
}

#[test]
fn a_credential_of_each_kind_registers_and_signs() {
    for (name, key) in Key::all() {
        let mut authenticator = Authenticator::new(key, "example.org", ORIGIN);
        for format in ["none", "packed"] {
            let credential = registered(&authenticator, format).expect(name);
            assert_eq!(
                (&*credential.id, credential.algorithm.name(), credential.model),
                (&b"credential"[..], name, [7; 16])
            );
            authenticator.counter += 1;
            let assertion = signed(&authenticator, &credential).expect(name);
            assert_eq!(assertion.counter, authenticator.counter);
            assert!(assertion.flags.has(Flags::VERIFIED) && !assertion.flags.has(Flags::BACKED_UP));
        }
    }
}

/// What must differ from a valid answer for each refusal, in both operations.
#[test]
fn each_requirement_is_checked() {
    let credential = registered(&authenticator(), "none").expect("valid");
    type Change = fn(&mut Authenticator);
    let rows: [(&str, Change, VerificationError); 8] = [
        (
            "origin",
            |it| it.origin = "https://evil.example".into(),
            VerificationError::Origin("https://evil.example".into()),
        ),
        (
            "origin below",
            |it| it.origin += ".evil.example",
            VerificationError::Origin(format!("{ORIGIN}.evil.example")),
        ),
        ("escapes", |it| it.origin = "a\\nb".into(), VerificationError::Origin("a\\nb".into())),
        ("frame", |it| it.origin += r#"","topOrigin":"https://evil.example"#, VerificationError::CrossOrigin),
        ("relying party", |it| it.relying_party = "login.example.org".into(), VerificationError::RelyingParty),
        ("presence", |it| it.flags = 0b100, VerificationError::NotPresent),
        ("verification", |it| it.flags = 1, VerificationError::NotVerified),
        ("backup", |it| it.flags |= 0b1_0000, VerificationError::AuthenticatorData),
    ];
    for (what, change, refused) in rows {
        let mut changed = authenticator();
        change(&mut changed);
        assert_eq!(registered(&changed, "none"), Err(refused.clone()), "{what}");
        assert_eq!(signed(&changed, &credential), Err(refused), "{what}");
    }
    assert_eq!(signed(&authenticator(), &credential), Err(VerificationError::Signature), "another key");
}

#[test]
fn an_answer_fits_one_operation_and_one_attempt() {
    let authenticator = authenticator();
    let credential = registered(&authenticator, "none").expect("valid");
    let (created, object) = authenticator.create(CHALLENGE, "none");
    let (got, data, signature) = authenticator.get(CHALLENGE);
    let register = |expected: &Expected<'_>, client_data: &str| {
        register(expected, client_data, &object, &[Algorithm::ES256], true).map(drop)
    };
    let authenticate = |expected: &Expected<'_>, client_data: &str| {
        authenticate(expected, client_data, &data, &signature, &credential.key, Algorithm::ES256).map(drop)
    };
    assert_eq!((register(&expected(), &created), authenticate(&expected(), &got)), (Ok(()), Ok(())));
    assert_eq!(register(&expected(), &got), Err(VerificationError::ClientData));
    assert_eq!(authenticate(&expected(), &created), Err(VerificationError::ClientData));
    for challenge in [&[8; 32][..], &[7; 31], &[]] {
        let other = Expected { challenge, ..expected() };
        assert_eq!(
            (register(&other, &created), authenticate(&other, &got)),
            (Err(VerificationError::Challenge), Err(VerificationError::Challenge))
        );
    }
    let framed = got.replace(r#""crossOrigin":false"#, r#""crossOrigin":true"#);
    assert_eq!(authenticate(&expected(), &framed), Err(VerificationError::CrossOrigin));
    let twice = got.replace(r#""other""#, r#""type""#);
    assert_eq!(
        authenticate(&expected(), &twice),
        Err(VerificationError::ClientData),
        "parsers could read it differently"
    );
    let unverified = Expected { needs_verification: false, ..expected() };
    assert_eq!(authenticate(&unverified, &got), Ok(()));
}

#[test]
fn attestations_count_only_if_they_can_be_verified() {
    let authenticator = authenticator();
    let (client_data, valid) = authenticator.create(CHALLENGE, "packed");
    let attested = |object: &[u8], is_attested| {
        register(&expected(), &client_data, object, &[Algorithm::ES256], is_attested).map(drop)
    };
    assert_eq!(attested(&valid, true), Ok(()));
    let statement = |format: &str, statement: Vec<u8>| {
        let data = attestation::Object::parse(&valid).expect("an object").data;
        map(&[(text("authData"), bytes(data)), (text("fmt"), text(format)), (text("attStmt"), statement)])
    };
    let signature = (text("sig"), bytes(&[1; 70]));
    let certificate = (text("x5c"), [&[0x81][..], &bytes(&[0x30])].concat());
    for (format, content) in [
        ("packed", map(&[(text("alg"), int(-7)), signature.clone()])),
        ("packed", map(&[(text("alg"), int(-7)), signature.clone(), certificate])),
        ("packed", map(&[])),
        ("none", map(&[signature])),
        ("tpm", map(&[])),
        ("NONE", map(&[])),
    ] {
        let object = statement(format, content);
        assert_eq!(attested(&object, true), Err(VerificationError::Attestation), "{format}");
        // Nobody has asked for one, so what it says does not matter.
        assert_eq!(attested(&object, false), Ok(()), "{format}");
    }
}

#[test]
fn security_keys_attest_with_a_certificate_for_their_model() {
    let (manufacturer, mut authenticator) = (Manufacturer::generate(), authenticator());
    let signer = |authenticator: &Authenticator, format| registered(authenticator, format).map(|it| it.attested);
    assert_eq!(signer(&authenticator, "packed"), Ok(Attested::SelfSigned));
    assert_eq!(signer(&authenticator, "tpm"), Ok(Attested::None));
    authenticator.series = Some(manufacturer.series(|_| {}));
    for format in ["packed", "fido-u2f"] {
        assert!(
            matches!(signer(&authenticator, format), Ok(Attested::Certificates(chain)) if chain.len() == 1),
            "{format}"
        );
        let (client_data, object) = authenticator.create(CHALLENGE, format);
        let other = client_data.replace('é', "e");
        assert_eq!(
            register(&expected(), &other, &object, &[Algorithm::ES256], true),
            Err(VerificationError::Attestation)
        );
    }
    type Change = fn(&mut CertificateParams);
    let rows: [(&str, Change); 4] = [
        ("another model", |it| it.custom_extensions = vec![model(8)]),
        ("critical", |it| it.custom_extensions[0].set_criticality(true)),
        ("a CA", |it| it.is_ca = IsCa::Ca(BasicConstraints::Unconstrained)),
        ("another purpose", |it| it.distinguished_name.push(DnType::OrganizationalUnitName, "Web")),
    ];
    for (what, change) in rows {
        authenticator.series = Some(manufacturer.series(change));
        assert_eq!(signer(&authenticator, "packed"), Err(VerificationError::Attestation), "{what}");
    }
}

#[test]
fn keys_are_those_of_accepted_algorithms() {
    let authenticator = authenticator();
    let (client_data, object) = authenticator.create(CHALLENGE, "none");
    let accepted = |accepted: &[Algorithm]| register(&expected(), &client_data, &object, accepted, true).map(drop);
    assert_eq!(accepted(&[Algorithm::RS256, Algorithm::ES256]), Ok(()));
    assert_eq!(accepted(&[Algorithm::RS256]), Err(VerificationError::Key));
    assert_eq!(accepted(&[]), Err(VerificationError::Key));
    let (x, y) = ((int(-2), bytes(&[1; 32])), (int(-3), bytes(&[1; 32])));
    let curve = [(int(1), int(2)), (int(3), int(-7)), (int(-1), int(1)), x, y];
    assert!(cose::key(&map(&curve)).is_some(), "the form is right, but no point of the curve has these numbers");
    let without = |at: usize| [&curve[..at], &curve[at + 1..]].concat();
    for at in 0..curve.len() {
        assert_eq!(cose::key(&map(&without(at))), None, "member {at} is missing");
        assert_eq!(cose::key(&map(&[&curve[..], &curve[at..=at]].concat())), None, "member {at} is there twice");
    }
    for (at, value) in [(0, int(4)), (1, int(5)), (1, int(-65535)), (2, int(9)), (3, int(1)), (4, vec![0xf5])] {
        let mut changed = curve.clone();
        changed[at].1 = value;
        assert_eq!(cose::key(&map(&changed)), None, "member {at}");
    }
}

#[test]
fn sizes_and_lengths_are_bounded() {
    let mut authenticator = authenticator();
    authenticator.id = vec![1; 1023];
    assert!(registered(&authenticator, "packed").is_ok());
    for id in [vec![], vec![1; 1024]] {
        authenticator.id = id;
        assert_eq!(registered(&authenticator, "none"), Err(VerificationError::AuthenticatorData));
    }
    // Lengths that are larger than the input, endless items, and deep ones.
    let hostile = [
        vec![0xbb, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff],
        vec![0xbf, 0xff],
        [&[0xa3][..], &text("attStmt"), &[0x9b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]].concat(),
        [&[0xa3][..], &text("attStmt"), &vec![0x81; 100_000]].concat(),
        [&[0xa3][..], &text("attStmt"), &vec![0x9f; 100_000]].concat(),
        [&[0xa3][..], &text("authData"), &[0x5a, 0xff, 0xff, 0xff, 0xff]].concat(),
    ];
    for object in hostile {
        assert!(attestation::Object::parse(&object).is_none(), "{:?}", object.get(..12));
        assert_eq!(cose::key(&object), None);
    }
}

proptest! {
    /// There is an answer to all bytes, and a changed one is never accepted.
    #[test]
    fn changed_answers_are_refused(at in 0usize..10_000, bit in 0u8..8, cut in 0usize..10_000) {
        let authenticator = authenticator();
        let (client_data, object) = authenticator.create(CHALLENGE, "packed");
        let is_accepted = |object: &[u8]| register(&expected(), &client_data, object, &[Algorithm::ES256], true).is_ok();
        let mut changed = object.clone();
        let at = at % object.len();
        changed[at] ^= 1 << bit;
        prop_assert!(!is_accepted(&changed), "bit {bit} of byte {at}");
        prop_assert!(!is_accepted(&object[..cut % object.len()]));
        prop_assert!(!is_accepted(&[&*object, &[0]].concat()));
    }

    #[test]
    fn any_bytes_have_an_answer(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        let _ = (attestation::Object::parse(&bytes), cose::key(&bytes), Data::parse(&bytes));
    }
}
