//! HTTP connections of many, slow or malicious clients. Each test uses its own node.
//!
//! | file           | subject                                                                    |
//! |----------------|----------------------------------------------------------------------------|
//! | `certificates` | client certificates                                                        |
//! | `crowd`        | more connections than allowed                                              |
//! | `slow`         | headers, bodies and handshakes that never end; responses that are not read |
//! | `framing`      | requests whose end is ambiguous for two servers                            |
//! | `protocols`    | HTTP/2, and the setting that turns it off                                  |
//! | `ext_authz`    | the gRPC port for Envoy                                                    |
//! | `sizes`        | request bodies over the limits                                             |
//! | `passwords`    | more logins than the machine can check                                     |
//! | `stopping`     | shutdown of a node while its load balancer sends requests                  |

mod certificates;
mod crowd;
mod ext_authz;
mod framing;
mod passwords;
mod protocols;
mod sizes;
mod slow;
mod stopping;
