//! OAuth 2.0 over HTTP, as independent clients use it.
//!
//! | file             | subject                                                                 |
//! |------------------|-------------------------------------------------------------------------|
//! | `walk_throughs`  | API-to-API: the requests that administrators and clients send, in order |
//! | `decisions`      | policy decisions reflect the last write, on any node                    |
//! | `conformance`    | the tests of the OpenID Foundation for providers                        |

mod conformance;
mod decisions;
mod walk_throughs;
