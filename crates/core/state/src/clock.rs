//! This node's clock. Replicated decisions use log time instead (G6).

use quorate_base::host;
use quorate_raft::Timestamp;

/// Returns the time of this node, for data that are not replicated: JWT `iat`, cookies, logs.
pub fn now() -> Timestamp {
    Timestamp(host::unix_millis())
}
