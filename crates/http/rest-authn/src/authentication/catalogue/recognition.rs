//! Node types that recognize devices and things, and tell people from programs.

use super::{ConfigType, ORDINARY, Outcome, Outcomes, attributes, node, number, texts};
use quorate_authn::journey::nodes::device_profile::{is_coordinates, is_decimal};
use quorate_crest::{Object, schema::Attribute as A};

const KEPT_ERRORS: &[&str] = &["Unsupported", "Abort", "Timeout"];

/// Node types.
pub const TYPES: &[ConfigType] = &[
    node!(
        "DeviceProfileCollectorNode",
        "Device Profile Collector",
        &["contextual"],
        "Asks the client for data about the device.",
        Outcomes::One,
        [
            A::checked_or("maximumSize", "Maximum Profile Size (KB)", is_decimal, "3"),
            A::flag("deviceMetadata", "Collect Device Metadata", true),
            A::flag("deviceLocation", "Collect Device Location", false),
            A::map("message", "Message"),
        ],
        open: true
    ),
    node!(
        "DeviceSaveNode",
        "Device Profile Save",
        &["contextual"],
        "Stores what the device has told about itself.",
        Outcomes::One,
        [
            A::text("variableName", "Device Name Variable"),
            A::int("maxSavedProfiles", "Maximum Saved Profiles", 1, 5),
            A::flag("saveDeviceMetadata", "Save Device Metadata", true),
            A::flag("saveDeviceLocation", "Save Device Location", true),
        ],
        open: true
    ),
    node!(
        "DeviceMatchNode",
        "Device Match",
        &["contextual"],
        "Compares the device with what is stored about it.",
        KNOWN_DEVICE,
        [
            A::int("acceptableVariance", "Acceptable Variance", 0, 0),
            A::int("expiration", "Expiration (days)", 0, 30),
            A::flag("useScript", "Use Custom Matching Script", false),
            A::text("script", "Custom Matching Script"),
        ],
        open: true
    ),
    node!(
        "DeviceLocationMatchNode",
        "Device Location Match",
        &["contextual"],
        "Tells whether the device is near its last stored location.",
        KNOWN_DEVICE,
        [A::checked_or("distance", "Maximum Distance (km)", is_decimal, "10")],
        open: true
    ),
    node!(
        "DeviceGeoFencingNode",
        "Device GeoFencing",
        &["contextual"],
        "Tells whether the device is near one of several locations.",
        Outcomes::TrueFalse,
        [
            A::list_of("locations", "Trusted Locations: latitude,longitude", is_coordinates, &[]),
            A::checked_or("distance", "Geofence Radius (km)", is_decimal, "10"),
        ],
        open: true
    ),
    node!(
        "DeviceTamperingVerificationNode",
        "Device Tampering Verification",
        &["contextual"],
        "Tells whether the device says that nobody has broken into it.",
        Outcomes::TrueFalse,
        [A::checked_or("score", "Score", is_decimal, "0")],
        open: true
    ),
    node!(
        "DeviceBindingNode",
        "Device Binding",
        &["mfa"],
        "Binds an app on a phone to the user.",
        Outcomes::Of(binding),
        [
            A::choice(
                "authenticationType",
                "Authentication Type",
                &["BIOMETRIC_ONLY", "BIOMETRIC_ALLOW_FALLBACK", "APPLICATION_PIN", "NONE"],
                "BIOMETRIC_ALLOW_FALLBACK"
            ),
            A::list("applicationIds", "Application IDs"),
            A::map("title", "Title"),
            A::map("subtitle", "Subtitle"),
            A::map("description", "Description"),
            A::int("maxSavedDevices", "Maximum Saved Devices", 0, 0),
            A::int("timeout", "Timeout", 1, 60),
            A::flag("attestation", "Android Key Attestation", false),
            A::flag("postponeDeviceProfileStorage", "Store device data in transient state", false),
            A::list_of("clientErrorOutcomes", "Client Error Outcomes", |_| true, KEPT_ERRORS),
        ],
        open: true
    ),
    node!(
        "DeviceSigningVerifierNode",
        "Device Signing Verifier",
        &["mfa"],
        "Verifies the signature of an app that is bound to the user.",
        Outcomes::Of(signing),
        [
            A::flag("challenge", "Challenge", true),
            A::text("sharedStateAttribute", "Shared State Attribute"),
            A::list("applicationIds", "Application IDs"),
            A::map("title", "Title"),
            A::map("subtitle", "Subtitle"),
            A::map("description", "Description"),
            A::int("timeout", "Timeout", 1, 60),
            A::flag("captureFailure", "Capture failure", false),
            A::list_of(
                "clientErrorOutcomes",
                "Client Error Outcomes",
                |_| true,
                &["Unsupported", "Abort", "Timeout", "ClientNotRegistered"]
            ),
        ],
        open: true
    ),
    node!(
        "DeviceBindingStorageNode",
        "Device Binding Storage",
        &["mfa"],
        "Stores an app that was bound before.",
        Outcomes::TrueFalse,
        []
    ),
    node!(
        "IotAuthenticationNode",
        "Authenticate Thing",
        &["iot"],
        "Authenticates a device, service or gateway by its key.",
        Outcomes::Fixed(&[("success", "Success"), ("failure", "Failure"), ("register", "Requires Registration")]),
        [
            A::choice(
                "jwtAuthenticationMethod",
                "JWT Authentication Method",
                &["PROOF_OF_POSSESSION", "CLIENT_ASSERTION"],
                "PROOF_OF_POSSESSION"
            ),
            A::flag("issueRestrictedToken", "Issue Restricted Token", true),
            A::list("additionalAudienceValues", "Additional Audience Values"),
        ],
        open: true
    ),
    node!(
        "IotRegistrationNode",
        "Register Thing",
        &["iot"],
        "Registers a device, service or gateway with its key.",
        Outcomes::Fixed(&[("success", "Success"), ("failure", "Failure")]),
        [
            A::choice(
                "jwtRegistrationMethod",
                "JWT Registration Method",
                &[
                    "POP_WITH_CERTIFICATE",
                    "POP_WITH_SOFTWARE_STATEMENT",
                    "POP_WITHOUT_TRUST",
                    "SOFTWARE_STATEMENT_WITHOUT_POP"
                ],
                "POP_WITH_CERTIFICATE"
            ),
            A::flag("verifySubject", "Verify Certificate Subject", true),
            A::flag("createIdentity", "Create Identity", false),
            A::flag("allowKeyRotation", "Rotate Confirmation Key", false),
            A::map("defaultAttributeValues", "Default Attribute Values"),
            A::map("claimToAttributeMapping", "Claim to Attribute Mapping"),
            A::flag("allowAttributeOverwrite", "Overwrite Attributes", false),
            A::default_text("nameValidationRegex", "Pattern of names that are refused", r".*[\*\(\)&!].*"),
        ],
        open: true
    ),
    node!(
        "product-CaptchaNode",
        "CAPTCHA",
        &["risk"],
        "Verifies the response to a CAPTCHA.",
        Outcomes::TrueFalse,
        [
            A::text("siteKey", "CAPTCHA Site Key"),
            A::secret("secretKey", "CAPTCHA Secret Key"),
            A::default_text(
                "captchaUri",
                "CAPTCHA Verification URL",
                "https://www.google.com/recaptcha/api/siteverify"
            ),
            A::default_text("apiUri", "CAPTCHA API URL", "https://www.google.com/recaptcha/api.js"),
            A::default_text("divClass", "Class of CAPTCHA HTML Element", "g-recaptcha"),
            A::flag("reCaptchaV3", "ReCaptcha V3 Node", false),
            A::checked_or("scoreThreshold", "Score Threshold", is_decimal, "0.0"),
            A::flag("disableSubmission", "Disable submission until verified", true),
        ],
        open: true
    ),
];

const KNOWN_DEVICE: Outcomes =
    Outcomes::Fixed(&[("true", "True"), ("false", "False"), ("unknownDevice", "Unknown Device")]);

/// Returns the outcomes for what clients report.
fn errors(config: &Object) -> impl Iterator<Item = Outcome> {
    texts(config, "clientErrorOutcomes").map(|error| Outcome::new(error, error))
}

fn binding(config: &Object) -> Vec<Outcome> {
    let fixed = [Outcome::new("success", "Success"), Outcome::new("failure", "Failure")];
    let is_limited = number(config, "maxSavedDevices").is_some_and(|most| most > 0);
    let limit = is_limited.then(|| Outcome::new("exceedDeviceLimit", "Exceed Device Limit"));
    fixed.into_iter().chain(limit).chain(errors(config)).collect()
}

fn signing(config: &Object) -> Vec<Outcome> {
    let fixed = [
        Outcome::new("success", "Success"),
        Outcome::new("failure", "Failure"),
        Outcome::new("noDeviceRegistered", "No Device Registered"),
        Outcome::new("keyNotFound", "Key Not Found"),
    ];
    fixed.into_iter().chain(errors(config)).collect()
}
