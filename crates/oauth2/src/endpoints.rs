//! Handlers of the endpoints, one file each.

pub mod authorize;
pub mod backchannel;
pub mod check_session;
pub mod device;
pub mod device_verification;
pub mod discovery;
pub mod end_session;
pub mod idtokeninfo;
pub mod introspect;
pub mod par;
pub mod revoke;
pub mod token;
pub mod tokeninfo;
pub mod userinfo;
pub mod webfinger;
