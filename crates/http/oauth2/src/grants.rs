//! Grants at the token endpoint, one file each.

pub mod authorization_code;
pub mod backchannel;
pub mod client_credentials;
pub mod device_code;
pub mod jwt_bearer;
pub mod login_policy;
pub mod password;
pub mod reassessment;
pub mod redeem;
pub mod refresh_token;
pub mod saml2_bearer;
pub mod thing;
pub mod token_exchange;
pub mod trusted_issuer;
