//! A `sync_file_range(2)` that does what sled 0.34 expects of it.
//!
//! sled moves pages to the end of its file, calls this function, and then overwrites their old location. But the system
//! call saves neither the new length of the file nor the allocation of its new blocks, and it does not flush the cache
//! of the disk (its manual page warns of all three). After a power failure, the new location may be lost although the
//! old one is already overwritten. Then acknowledged data are lost, or the database cannot be opened any more (sled's
//! issue 1077).
//!
//! The linker prefers this definition to the one in the C library, so each such call in this process is an
//! `fdatasync(2)`. `tests/power_cuts.rs` fails without it.

#![allow(unsafe_code, reason = "replaces a function of the C library, which passes a raw file descriptor")]

use std::{
    ffi::{c_int, c_uint},
    fs::File,
    mem::ManuallyDrop,
    os::fd::FromRawFd,
    sync::atomic::{AtomicBool, Ordering},
};

/// Set when sled has called this definition.
static IN_PLACE: AtomicBool = AtomicBool::new(false);

/// Whether sled's own calls are known to be real fsyncs in this process.
pub fn is_in_place() -> bool {
    IN_PLACE.load(Ordering::Relaxed)
}

/// Makes sure that the linker sees the definition before it searches the C library.
pub fn put_in_place() {
    std::hint::black_box(sync_file_range as extern "C" fn(c_int, i64, i64, c_uint) -> c_int);
}

// SAFETY: the name and the types are those of the C library's function, and this function guarantees more.
#[unsafe(no_mangle)]
extern "C" fn sync_file_range(file: c_int, _from: i64, _count: i64, _flags: c_uint) -> c_int {
    IN_PLACE.store(true, Ordering::Relaxed);
    // SAFETY: the only caller, sled, passes the descriptor of a `File` that it keeps open during the call.
    // `ManuallyDrop` ensures that it is not closed here.
    let file = ManuallyDrop::new(unsafe { File::from_raw_fd(file) });
    // After a failure, `errno` is set as the caller expects.
    if file.sync_data().is_ok() { 0 } else { -1 }
}
