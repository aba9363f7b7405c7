//! Verdict of a directory on a password: result codes (RFC 4511 §4.1.9), the password policy control
//! (draft-behera-ldap-password-policy §6.2, §9), and the numbers in messages of Active Directory.

use super::{ServerFailure, ber};
use ldap3::{
    LdapResult,
    controls::{Control, RawControl},
};

/// Object identifier of the password policy control.
const POLICY: &str = "1.3.6.1.4.1.42.2.27.8.5.1";

/// Verdict of a directory on a password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It is correct.
    Right(Option<Notice>),
    /// It is correct, and must be changed before it counts.
    MustChange,
    /// It is wrong, or nobody has this name.
    Wrong,
    /// The account is locked or switched off.
    Locked,
    /// The password has expired.
    Expired,
}

/// Advice to change a password soon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notice {
    /// It expires in this many seconds.
    Expires(u64),
    /// It has expired, and works this many more times.
    Grace(u64),
}

/// Reason why a directory refuses a new password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PasswordRejection {
    /// It does not meet the directory's rules.
    Weak,
    /// It is too short.
    Short,
    /// The last change was a short time ago.
    Young,
    /// The person had it before.
    Used,
}

/// Content of a password policy control.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Policy {
    notice: Option<Notice>,
    error: Option<u64>,
}

/// Returns the control with which a client asks for the password policy.
pub(super) fn policy_wanted() -> RawControl {
    RawControl { ctype: POLICY.to_owned(), crit: false, val: None }
}

fn number(digits: &[u8]) -> u64 {
    digits.iter().fold(0_u64, |so_far, byte| so_far.saturating_mul(256).saturating_add(u64::from(*byte)))
}

impl Policy {
    fn of(result: &LdapResult) -> Self {
        let own = result.ctrls.iter().find(|Control(_, control)| control.ctype == POLICY);
        own.and_then(|Control(_, control)| control.val.as_deref()).map(Self::read).unwrap_or_default()
    }

    /// Reads a sequence of a warning (`[0]`: seconds `[0]` or grace logins `[1]`) and an error (`[1]`), both optional.
    fn read(value: &[u8]) -> Self {
        let mut policy = Self::default();
        let Some((sequence, _)) = ber::split(value) else { return policy };
        for element in ber::elements(sequence.content) {
            match (element.tag, ber::split(element.content)) {
                (0xa0, Some((warning, _))) if warning.tag == 0x80 => {
                    policy.notice = Some(Notice::Expires(number(warning.content)));
                }
                (0xa0, Some((warning, _))) if warning.tag == 0x81 => {
                    policy.notice = Some(Notice::Grace(number(warning.content)));
                }
                (0x81, _) => policy.error = Some(number(element.content)),
                _ => {}
            }
        }
        policy
    }
}

/// Returns the verdict of Active Directory, which stands in the message: `…, data 532, v2580`.
fn of_active_directory(message: &str) -> Option<Verdict> {
    let (_, after) = message.split_once(", data ")?;
    Some(match after.split(',').next()?.trim() {
        // The password has expired, or the administrator wants a new one.
        "532" | "773" => Verdict::Expired,
        // Not at this time, not on this machine, switched off, account expired, locked.
        "530" | "531" | "533" | "701" | "775" => Verdict::Locked,
        _ => Verdict::Wrong,
    })
}

/// Returns the verdict in the result of a bind.
///
/// # Errors
/// If the directory has not decided.
pub(super) fn of_bind(result: &LdapResult) -> Result<Verdict, ServerFailure> {
    let policy = Policy::of(result);
    Ok(match (result.rc, policy.error) {
        (0, Some(2)) => Verdict::MustChange,
        (0, _) => Verdict::Right(policy.notice),
        (_, Some(0)) => Verdict::Expired,
        (_, Some(1)) => Verdict::Locked,
        (_, Some(2)) => Verdict::Expired,
        // Invalid credentials.
        (49, _) => of_active_directory(&result.text).unwrap_or(Verdict::Wrong),
        // No such object, or one that has no password.
        (32 | 48, _) => Verdict::Wrong,
        // OpenLDAP during maintenance.
        (53, _) if result.text == "operation restricted" => return Err(ServerFailure::of_server("a login", result)),
        // Too many attempts in some directories; switched off in others.
        (19 | 53, _) => Verdict::Locked,
        _ => return Err(ServerFailure::refused("a login", result)),
    })
}

/// Returns why a new password is refused; `None` if it is not.
///
/// # Errors
/// If the directory has not decided.
pub(super) fn of_change(result: &LdapResult) -> Result<Option<PasswordRejection>, ServerFailure> {
    Ok(match (result.rc, Policy::of(result).error) {
        (0, _) => None,
        (_, Some(6)) => Some(PasswordRejection::Short),
        (_, Some(7)) => Some(PasswordRejection::Young),
        (_, Some(8)) => Some(PasswordRejection::Used),
        // Constraint violation, unwilling to perform.
        (19 | 53, _) | (_, Some(3..=5)) => Some(PasswordRejection::Weak),
        _ => return Err(ServerFailure::refused("a new password", result)),
    })
}

#[cfg(test)]
mod tests {
    use super::{ber::element, *};

    fn result(rc: u32, text: &str, policy: Option<&[u8]>) -> LdapResult {
        let control = policy.map(|content| RawControl { val: Some(element(0x30, content)), ..policy_wanted() });
        let ctrls = control.map(|control| Control(None, control)).into_iter().collect();
        LdapResult { rc, matched: String::new(), text: text.to_owned(), refs: Vec::new(), ctrls }
    }

    #[test]
    fn a_bind_tells_more_than_right_or_wrong() {
        let warning = |tag, number| element(0xa0, &element(tag, &[number]));
        let error = |number| element(0x81, &[number]);
        let active = |data: &str| {
            format!("80090308: LdapErr: DSID-0C09042F, comment: AcceptSecurityContext error, data {data}, v2580\0")
        };
        for (result, expected) in [
            (result(0, "", None), Verdict::Right(None)),
            (result(0, "", Some(&[])), Verdict::Right(None)),
            (result(0, "", Some(&warning(0x80, 90))), Verdict::Right(Some(Notice::Expires(90)))),
            (result(0, "", Some(&warning(0x81, 3))), Verdict::Right(Some(Notice::Grace(3)))),
            (result(0, "", Some(&error(2))), Verdict::MustChange),
            (result(49, "", None), Verdict::Wrong),
            (result(49, "", Some(&error(0))), Verdict::Expired),
            (result(49, "", Some(&error(1))), Verdict::Locked),
            (result(49, &active("52e"), None), Verdict::Wrong),
            (result(49, &active("525"), None), Verdict::Wrong),
            (result(49, &active("532"), None), Verdict::Expired),
            (result(49, &active("773"), None), Verdict::Expired),
            (result(49, &active("533"), None), Verdict::Locked),
            (result(49, &active("701"), None), Verdict::Locked),
            (result(49, &active("775"), None), Verdict::Locked),
            (result(32, "", None), Verdict::Wrong),
            (result(19, "Exceed password retry limit.", None), Verdict::Locked),
            (result(53, "Account inactivated.", None), Verdict::Locked),
        ] {
            assert_eq!(of_bind(&result).ok(), Some(expected), "{result:?}");
        }
        // Busy, a referral, an encrypted connection wanted: that is no answer.
        for rc in [51, 52, 10, 13] {
            assert!(of_bind(&result(rc, "", None)).is_err(), "{rc}");
        }
    }

    #[test]
    fn a_new_password_is_refused_with_a_reason() {
        let error = |number| element(0x81, &[number]);
        for (result, expected) in [
            (result(0, "", None), None),
            (result(19, "", Some(&error(5))), Some(PasswordRejection::Weak)),
            (result(19, "", Some(&error(6))), Some(PasswordRejection::Short)),
            (result(19, "", Some(&error(7))), Some(PasswordRejection::Young)),
            (result(19, "", Some(&error(8))), Some(PasswordRejection::Used)),
            (result(53, "", None), Some(PasswordRejection::Weak)),
        ] {
            assert_eq!(of_change(&result).ok(), Some(expected), "{result:?}");
        }
        assert!(of_change(&result(2, "", None)).is_err());
    }
}
