//! The system call filter of a worker. After a bug in the engine, a script still cannot touch files or other processes.

use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule,
};
use std::{collections::BTreeMap, error::Error};

/// Calls on the connection to the node, and for memory, clocks, random numbers, signal handlers and exit.
const ALLOWED: &[libc::c_long] = &[
    libc::SYS_read,
    libc::SYS_readv,
    libc::SYS_recvfrom,
    libc::SYS_write,
    libc::SYS_writev,
    libc::SYS_sendto,
    libc::SYS_sendmsg,
    libc::SYS_setsockopt,
    libc::SYS_close,
    libc::SYS_brk,
    libc::SYS_mmap,
    libc::SYS_mprotect,
    libc::SYS_mremap,
    libc::SYS_munmap,
    libc::SYS_madvise,
    libc::SYS_futex,
    libc::SYS_sched_yield,
    libc::SYS_clock_gettime,
    libc::SYS_clock_nanosleep,
    libc::SYS_gettimeofday,
    libc::SYS_getrusage,
    libc::SYS_getrandom,
    libc::SYS_getpid,
    libc::SYS_gettid,
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_sigaltstack,
    libc::SYS_restart_syscall,
    libc::SYS_exit,
    libc::SYS_exit_group,
];

/// Installs the filter for the calling thread. All other calls fail with `EPERM`.
pub(super) fn restrict() -> Result<(), Box<dyn Error>> {
    // Each call with the values of its first arguments that name this process.
    let on_itself: [(_, &[u64]); 4] = [
        (libc::SYS_setpriority, &[0, 0]),
        (libc::SYS_sched_setscheduler, &[0]),
        (libc::SYS_prlimit64, &[0]),
        (libc::SYS_tgkill, &[std::process::id().into()]),
    ];
    let mut rules: BTreeMap<_, _> = ALLOWED.iter().map(|call| (*call, Vec::new())).collect();
    for (call, arguments) in on_itself {
        let equal = |(index, value): (u8, &u64)| {
            SeccompCondition::new(index, SeccompCmpArgLen::Dword, SeccompCmpOp::Eq, *value)
        };
        rules.insert(call, vec![SeccompRule::new((0..).zip(arguments).map(equal).collect::<Result<_, _>>()?)?]);
    }
    let denied = SeccompAction::Errno(libc::EPERM.unsigned_abs());
    let filter = SeccompFilter::new(rules, denied, SeccompAction::Allow, std::env::consts::ARCH.try_into()?)?;
    Ok(seccompiler::apply_filter(&BpfProgram::try_from(filter)?)?)
}

#[cfg(test)]
mod tests {
    use std::{fs, io::ErrorKind::PermissionDenied, net::UdpSocket};

    #[test]
    fn files_sockets_and_signals_are_denied() {
        let attempts = || {
            let signal = rustix::process::test_kill_process(rustix::process::getpid()).map_err(std::io::Error::from);
            [fs::read_dir(".").map(drop), UdpSocket::bind("127.0.0.1:0").map(drop), signal]
                .map(|result| result.map_err(|error| error.kind()))
        };
        let restricted = std::thread::spawn(move || {
            super::restrict().unwrap();
            attempts()
        });
        assert_eq!(restricted.join().unwrap(), [Err(PermissionDenied); 3]);
        assert_eq!(attempts(), [Ok(()); 3]);
    }
}
