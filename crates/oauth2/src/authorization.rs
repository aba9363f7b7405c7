//! Parts of authorization requests and responses: parameters, login, consent and redirects.

pub mod artifacts;
pub mod authorization_details;
pub mod authorize_request;
pub mod consent;
pub mod device_request;
pub mod failure;
pub mod fapi;
pub mod jarm;
pub mod login;
pub mod login_template;
pub mod own_parameters;
pub mod pkce;
pub mod prompt;
pub mod redirect;
pub mod reference;
pub mod remote_consent;
pub mod request_object;
pub mod request_uri;
pub mod resources;
pub mod response_type;
pub mod saved_consent;
pub mod validation;
