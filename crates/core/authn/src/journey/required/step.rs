//! The steps that a realm can add to a journey, as the journey's state stores them.

use serde::{Deserialize, Serialize};

/// Kind of second factor that a user can add.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Enrolment {
    /// Authenticator app.
    Totp,
    /// Passkey or security key.
    Passkey,
}

impl Enrolment {
    /// Query parameter with which a login asks for an enrolment.
    pub const PARAMETER: &str = "enrol";

    /// Returns the value of the parameter.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Totp => "totp",
            Self::Passkey => "passkey",
        }
    }

    /// Parses the value of the parameter.
    pub fn parse(name: &str) -> Option<Self> {
        [Self::Totp, Self::Passkey].into_iter().find(|kind| kind.name() == name)
    }
}

/// Step whose callbacks the caller has to answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequiredStep {
    /// Choose among the user's second factors.
    ChooseFactor,
    /// Enter a code of the authenticator app.
    VerifyCode,
    /// Use a passkey.
    VerifyPasskey,
    /// Enter a recovery code.
    VerifyRecoveryCode,
    /// Choose the kind of the first second factor.
    ChooseEnrolment,
    /// Scan a QR code, or create a passkey.
    Enrol(Enrolment),
    /// Enter the first code of a new authenticator app, which stores it.
    ConfirmCode,
    /// Save the new recovery codes.
    ShowRecoveryCodes,
    /// Replace a temporary password.
    ChangePassword,
    /// Enter the password, because the journey has verified only a second factor.
    VerifyPassword,
}
