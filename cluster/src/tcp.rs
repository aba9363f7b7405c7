//! Socket options of peer connections. Both ends set them, so that both notice when the other host is gone.

use socket2::{SockRef, TcpKeepalive};
use std::{io, time::Duration};
use tokio::net::TcpStream;

/// Idle time after which the system probes a connection. The probes also keep firewalls from forgetting it.
const IDLE: Duration = Duration::from_secs(10);

/// Interval and number of unanswered probes, after which the connection is closed.
const PROBE_INTERVAL: Duration = Duration::from_secs(2);
const PROBES: u32 = 5;

/// Sets the options of a new connection.
pub(crate) fn configure(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let socket = SockRef::from(stream);
    socket
        .set_tcp_keepalive(&TcpKeepalive::new().with_time(IDLE).with_interval(PROBE_INTERVAL).with_retries(PROBES))?;
    // Some sandboxes lack these two options. Connections work without them.
    #[cfg(target_os = "linux")]
    {
        // No probes are sent while data is unacknowledged, so that case needs its own timeout.
        drop(socket.set_tcp_user_timeout(Some(IDLE + PROBE_INTERVAL * PROBES)));
        // Limits the unsent data in the system's buffer, so that a completed write shows progress on the link.
        drop(socket.set_tcp_notsent_lowat(64 << 10));
    }
    Ok(())
}
