//! The parts of an authorization request and of its response. [`authorize`](crate::endpoints::authorize) calls them in
//! order.
//!
//! | topic                                      | files                                                             |
//! |--------------------------------------------|-------------------------------------------------------------------|
//! | the request, its validation and its errors | [`authorize_request`], [`validation`], [`failure`], [`fapi`]      |
//! | single parameters                          | [`redirect`], [`response_type`], [`prompt`], [`pkce`]             |
//! | what the client wants access to            | [`resources`], [`authorization_details`]                          |
//! | signed and pushed requests                 | [`request_object`], [`request_uri`], [`reference`](mod@reference) |
//! | login                                      | [`login`], [`login_template`], [`own_parameters`]                 |
//! | consent                                    | [`consent`], [`saved_consent`], [`remote_consent`]                |
//! | the response                               | [`allowed_redirects`], [`artifacts`], [`jarm`]                    |
//! | requests of devices                        | [`device_request`]                                                |

pub mod allowed_redirects;
pub mod artifacts;
pub mod authorization_details;
pub mod authorize_request;
pub mod consent;
pub mod device_request;
pub mod failure;
pub mod fapi;
pub mod jarm;
pub mod last_use;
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
pub mod requirements;
pub mod resources;
pub mod response_type;
pub mod saved_consent;
pub mod unstored_client;
pub mod validation;
