//! Exchange of tokens (RFC 8693): a service gets a token of its own that names the person it works for.
//!
//! | source    | requirement                                               | implemented in         |
//! |-----------|-----------------------------------------------------------|------------------------|
//! | 8693 §2.1 | the request, and what it may get                          | [`decision`]           |
//! | 8693 §3   | kinds of token                                            | `settings::exchange`   |
//! | 8693 §2.1 | the tokens that a client presents, checked like any other | [`presented`]          |
//! | 8693 §4.4 | who may act for the subject                               | [`may_act`], [`actor`] |
//! | 8693 §4.1 | who acts, and who acted before                            | [`chain`]              |
//! | G3        | the end of a token ends all that came of it               | [`quorate_tokens::origin`] |
//! |           | never more scope, never a longer life than the subject's  | [`quorate_tokens::exchanged`] |

pub mod actor;
pub mod chain;
pub mod decision;
pub mod id_token_grant;
pub mod may_act;
pub mod may_act_policy;
pub mod presented;
pub mod record;
