//! Tests of journey nodes.

pub(crate) mod amster;
pub(crate) mod binding;
pub(crate) mod captcha;
pub(crate) mod designed;
pub(crate) mod device_profile;
pub(crate) mod ldap;
pub(crate) mod mail;
pub(crate) mod providers;
pub(crate) mod push;
pub(crate) mod scripted;
pub(crate) mod things;
pub(crate) mod webauthn;
