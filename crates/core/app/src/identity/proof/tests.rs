//! Tests of the strength, the methods and the time that proofs give.

use super::{Factor::*, *};
use crate::identity::sessions::properties::{AUTH_TYPE, FACTOR_TIME};
use quorate_raft::{DurationMs, Kind, LogPosition, RealmPath};
use std::sync::Arc;

const TOUCHED_KEY: Factor = Passkey { is_user_verified: false };
const UNLOCKED_KEY: Factor = Passkey { is_user_verified: true };

fn user(name: &str) -> DocumentKey {
    DocumentKey::new(&RealmPath::root(), Kind::User, name)
}

fn proofs(verified: &[(Factor, u64)]) -> Proofs {
    let proof = |(factor, at): &(Factor, u64)| Proof::verified(user("demo"), *factor, Some(Timestamp(*at)));
    Proofs::of(&user("demo"), &verified.iter().map(proof).collect::<Vec<_>>())
}

fn amr(proofs: &Proofs) -> String {
    proofs.methods().names().collect::<Vec<_>>().join(" ")
}

/// Returns a session that started at 900.
fn session(properties: &[(&str, &str)]) -> Session {
    let data = SessionData {
        universal_id: "demo".into(),
        realm: RealmPath::root(),
        subject: user("demo"),
        generation: LogPosition(1),
        name: "demo".into(),
        auth_level: 0,
        max_life: DurationMs(1),
        max_idle: DurationMs(1),
        properties: properties.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect(),
    };
    Session { data: Arc::new(data), created: Timestamp(900), used: Timestamp(900) }
}

#[test]
fn mfa_needs_a_first_and_a_second_factor() {
    let claimed = Methods::named(["sms", "mfa", "fed", "pop"]);
    let cases: [(&[Factor], &str); 14] = [
        (&[], ""),
        (&[AuthenticatorApp], "otp"),
        (&[AuthenticatorApp, RecoveryCode, TOUCHED_KEY, BoundApp], "otp hwk swk"),
        (&[Password, MailedCode, SecurityAnswers], "pwd otp kba"),
        (&[Password, AuthenticatorApp], "pwd otp mfa"),
        (&[MailedLink, RecoveryCode], "otp mfa"),
        (&[Password, TOUCHED_KEY], "pwd hwk mfa"),
        (&[UNLOCKED_KEY], "hwk mfa"),
        (&[PersistentCookie { has_first_factor: true }, AuthenticatorApp], "otp mfa"),
        (&[PersistentCookie { has_first_factor: false }, AuthenticatorApp], "otp"),
        (&[MachineKey], "swk pop"),
        (&[Upstream { methods: claimed, has_trusted_mfa: false }, Password], "pwd"),
        (&[Upstream { methods: claimed, has_trusted_mfa: true }], "mfa sms"),
        (&[Assertion { methods: claimed, has_trusted_mfa: false }], "fed"),
    ];

    for (factors, expected) in cases {
        let dated: Vec<_> = factors.iter().map(|factor| (*factor, 1)).collect();
        assert_eq!(amr(&proofs(&dated)), expected, "{factors:?}");
    }
}

#[test]
fn a_login_is_as_old_as_the_proofs_that_its_strength_needs() {
    let cases: [(&[(Factor, u64)], u64); 6] = [
        (&[(Password, 1), (Password, 5)], 5),
        (&[(Password, 1), (AuthenticatorApp, 5)], 1),
        (&[(Password, 1), (AuthenticatorApp, 2), (Password, 5)], 2),
        (&[(Password, 1), (AuthenticatorApp, 2), (Password, 5), (RecoveryCode, 6)], 5),
        (&[(Password, 1), (UNLOCKED_KEY, 5)], 5),
        (&[(UNLOCKED_KEY, 1), (TOUCHED_KEY, 5)], 1),
    ];

    for (verified, expected) in cases {
        assert_eq!(proofs(verified).time(), Some(Timestamp(expected)), "{verified:?}");
    }
}

#[test]
fn a_further_factor_does_not_renew_the_receipt_of_a_login() {
    let upstream = Upstream { methods: Methods::NONE, has_trusted_mfa: false };
    let reported = Proof::reported(user("demo"), upstream, Some(Timestamp(1)), Timestamp(5));
    let upgraded = Proofs::of(&user("demo"), [&reported]).with(&proofs(&[(AuthenticatorApp, 9)]));

    assert_eq!([upgraded.time(), upgraded.received_time()], [Some(Timestamp(1)), Some(Timestamp(5))]);
}

#[test]
fn proofs_of_another_user_do_not_count() {
    let all = [Proof::verified(user("eve"), Password, None), Proof::verified(user("demo"), AuthenticatorApp, None)];
    assert_eq!(amr(&Proofs::of(&user("demo"), &all)), "otp");
}

#[test]
fn a_session_has_only_the_proofs_that_were_written_for_it() {
    let stored = proofs(&[(AuthenticatorApp, 700)]).for_new_session(Timestamp(700)).to_property("id-1");
    let passed = (AUTH_TYPE, "DataStore|OathTokenVerifierNode");

    let own = Proofs::of_session(&session(&[(CONTEXT_ID, "id-1"), (PROOFS, &stored), passed]));
    assert_eq!((amr(&own).as_str(), own.time()), ("otp", Some(Timestamp(900))));

    let unreadable = Proofs::of_session(&session(&[(CONTEXT_ID, "id-1"), (PROOFS, "id-1 [[7]]"), passed]));
    assert_eq!((amr(&unreadable).as_str(), unreadable.time()), ("", Some(UNKNOWN_TIME)));
    assert!(!unreadable.has_first_factor());

    let copied = [(CONTEXT_ID, "id-2"), (PROOFS, &stored), passed, (FACTOR_TIME, "300")];
    let upgraded_by_earlier_release = Proofs::of_session(&session(&copied));
    assert_eq!(amr(&upgraded_by_earlier_release), "pwd otp mfa");
    assert_eq!(upgraded_by_earlier_release.time(), Some(Timestamp(300)));
}
