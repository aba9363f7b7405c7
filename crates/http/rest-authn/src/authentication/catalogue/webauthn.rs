//! Node types for passkeys and security keys.

use super::{ConfigType, ORDINARY, Outcome, Outcomes, attributes, flag, node, number};
use quorate_crest::{Object, schema::Attribute as A};

const VERIFICATION: &[&str] = &["REQUIRED", "PREFERRED", "DISCOURAGED"];

/// Registers a device.
pub const REGISTRATION: ConfigType = node!(
    "WebAuthnRegistrationNode",
    "WebAuthn Registration Node",
    &["mfa"],
    "Registers a WebAuthn device.",
    Outcomes::Of(registration),
    [
        A::default_text("relyingPartyName", "Relying party", "ForgeRock"),
        A::text("relyingPartyDomain", "Relying party identifier"),
        A::list("origins", "Origin domains"),
        A::choice("userVerificationRequirement", "User verification requirement", VERIFICATION, "PREFERRED"),
        A::choice("attestationPreference", "Preferred mode of attestation", &["NONE", "INDIRECT", "DIRECT"], "NONE"),
        A::list_of("acceptedSigningAlgorithms", "Accepted signing algorithms", |_| true, &["ES256", "RS256"]),
        A::choice(
            "authenticatorAttachment",
            "Authentication attachment",
            &["UNSPECIFIED", "PLATFORM", "CROSS_PLATFORM"],
            "UNSPECIFIED"
        ),
        A::default_text("trustStoreAlias", "Trust Store alias", "trustalias"),
        A::flag("enforceRevocationCheck", "Enforce revocation check", false),
        A::int("timeout", "Timeout", 1, 60),
        A::flag("excludeCredentials", "Limit registrations", false),
        A::flag("generateRecoveryCodes", "Generate recovery codes", true),
        A::flag("storeAttestationDataInTransientState", "Store data in transient state", false),
        A::flag("postponeDeviceProfileStorage", "Store device data in transient state", false),
        A::flag("requiresResidentKey", "Username to device", false),
        A::text("displayNameSharedState", "Shared state attribute for display name"),
        A::flag("asScript", "Return challenge as JavaScript", true),
        A::int("maxSavedDevices", "Maximum Saved Devices", 0, 0),
        A::flag("validateFidoU2fAaguid", "Validate FIDO U2F AAGUID", true),
        A::default_text("fidoCertificationLevel", "FIDO Certification Level", "OFF"),
    ],
    open: true
);

/// Verifies a device.
pub const AUTHENTICATION: ConfigType = node!(
    "WebAuthnAuthenticationNode",
    "WebAuthn Authentication Node",
    &["mfa"],
    "Verifies a WebAuthn device.",
    Outcomes::Of(authentication),
    [
        A::text("relyingPartyDomain", "Relying party identifier"),
        A::list("origins", "Origin domains"),
        A::choice("userVerificationRequirement", "User verification requirement", VERIFICATION, "PREFERRED"),
        A::flag("isRecoveryCodeAllowed", "Allow recovery code", false),
        A::int("timeout", "Timeout", 1, 60),
        A::flag("requiresResidentKey", "Username from device", false),
        A::flag("asScript", "Return challenge as JavaScript", true),
        A::flag("detectSignCountMismatch", "Detect sign count mismatch", false),
    ],
    open: true
);

/// Stores a device that was registered before.
pub const STORAGE: ConfigType = node!(
    "WebAuthnDeviceStorageNode",
    "WebAuthn Device Storage Node",
    &["mfa"],
    "Stores a WebAuthn device that was registered before.",
    Outcomes::Fixed(&[
        ("success", "Success"),
        ("failure", "Failure"),
        ("exceedDeviceLimit", "Exceed Device Limit"),
    ]),
    [
        A::flag("generateRecoveryCodes", "Generate recovery codes", true),
        A::int("maxSavedDevices", "Maximum Saved Devices", 0, 0),
    ],
    open: true
);

fn registration(config: &Object) -> Vec<Outcome> {
    let fixed = [
        Outcome::new("unsupported", "Unsupported"),
        Outcome::new("success", "Success"),
        Outcome::new("failure", "Failure"),
        Outcome::new("error", "Client Error"),
    ];
    let is_limited = number(config, "maxSavedDevices").is_some_and(|most| most > 0);
    let limit = (is_limited && !flag(config, "postponeDeviceProfileStorage"))
        .then(|| Outcome::new("exceedDeviceLimit", "Exceed Device Limit"));
    fixed.into_iter().chain(limit).collect()
}

fn authentication(config: &Object) -> Vec<Outcome> {
    let fixed = [
        Outcome::new("unsupported", "Unsupported"),
        Outcome::new("noDevice", "No Device Registered"),
        Outcome::new("success", "Success"),
        Outcome::new("failure", "Failure"),
        Outcome::new("error", "Client Error"),
    ];
    let recovery = flag(config, "isRecoveryCodeAllowed").then(|| Outcome::new("recoveryCode", "Recovery Code"));
    let mismatch = flag(config, "detectSignCountMismatch")
        .then(|| Outcome::new("successSignCountMismatch", "Success - Sign Count Mismatch"));
    fixed.into_iter().chain(recovery).chain(mismatch).collect()
}
