//! Memory of the script engine, which can be set back to an earlier state.
//!
//! To build a realm and to collect it costs several times what a short script does. So the engine keeps all that it has
//! in one region of memory. [`Heap::keep`] takes an image of the region, and [`Heap::rewind`] puts the image back: the
//! next script finds the same bytes as the first one.
//!
//! Only pages that were written are copied back. They are found as garbage collectors find them: the image's pages are
//! read-only, and the first write to one is a fault, whose handler notes the page and allows the write. Short scripts
//! write the same pages each time, so these stay writable, and a run has no fault.
//!
//! ```text
//! | allocator | library, realm, compiled scripts | what the current run has allocated |        unused        |
//! 0 ─────────────────── image ──────────────────► kept                                end                  SIZE
//! ```

use dlmalloc::Dlmalloc;
use libc::{c_int, c_void};
use rustix::param::page_size;
use std::{
    cell::Cell,
    io,
    mem::{self, MaybeUninit},
    ptr,
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

/// Size of the region, bytes. Only what is used takes memory.
pub const SIZE: usize = 160 << 20;

/// Memory beyond the image that the process keeps after a run, bytes.
const SPARE: usize = 1 << 20;

/// Runs after which all pages become read-only again. Otherwise one script that writes many would slow down all later ones.
const RUNS_PER_SURVEY: usize = 2048;

/// Bytes before each allocation, for its size.
const HEADER: usize = 16;

/// Region of memory for one engine. A thread has at most one at a time.
pub struct Heap {
    /// Boxed, because the handler of faults has its address.
    pages: Box<Pages>,
    image: Vec<u8>,
    runs: usize,
}

/// Pages of a region.
struct Pages {
    base: *mut u8,
    size: usize,
    /// By page: whether it was written since it became read-only.
    written: Box<[AtomicBool]>,
}

thread_local! {
    /// Pages of this thread's heap; null without one.
    static PAGES: Cell<*const Pages> = const { Cell::new(ptr::null()) };
}

/// Allocator of the region. It lies at the start of the region, so the image contains it.
type Chunks = Dlmalloc<Unused>;

impl Heap {
    /// Reserves a region.
    ///
    /// # Errors
    /// If the system refuses it, or this thread has one already.
    pub fn new() -> io::Result<Self> {
        if !PAGES.get().is_null() {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        FORMER_HANDLER.get_or_init(handle_faults);
        let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE;
        // SAFETY: a new mapping, at an address that the system chooses.
        let base = unsafe { libc::mmap(ptr::null_mut(), SIZE, libc::PROT_READ | libc::PROT_WRITE, flags, -1, 0) };
        if base == libc::MAP_FAILED {
            return Err(io::Error::last_os_error());
        }
        let (base, size) = (base.cast::<u8>(), page_size());
        let unused = Unused { base, end: Cell::new(size_of::<Chunks>().next_multiple_of(size)) };
        // SAFETY: the mapping is writable and aligned to a page, and `unused` begins behind the allocator.
        unsafe { base.cast::<Chunks>().write(Dlmalloc::new_with_allocator(unused)) };
        let pages = Box::new(Pages { base, size, written: (0..SIZE / size).map(|_| AtomicBool::new(false)).collect() });
        PAGES.set(&raw const *pages);
        Ok(Self { pages, image: Vec::new(), runs: 0 })
    }

    /// Returns the allocator for an engine.
    ///
    /// # Safety
    /// The engine must stay on this thread, and end before this heap.
    pub unsafe fn allocator(&self) -> Allocator {
        Allocator(self.pages.base.cast())
    }

    /// Takes the image to which [`rewind`](Self::rewind) returns.
    ///
    /// # Errors
    /// If the system does not protect the pages. The heap must not be used any more then.
    pub fn keep(&mut self) -> io::Result<()> {
        // SAFETY: the region is mapped and readable. The engine does not run, for this thread is here.
        let used = unsafe { std::slice::from_raw_parts(self.pages.base, self.end()) };
        used.clone_into(&mut self.image);
        self.survey()
    }

    /// Puts the image back.
    ///
    /// # Errors
    /// As [`keep`](Self::keep).
    ///
    /// # Safety
    /// The engine must not be running. Outside of the region, there must be exactly those references into it that there
    /// were when the image was taken: the engine counts them.
    pub unsafe fn rewind(&mut self) -> io::Result<()> {
        let (Pages { base, size, written }, end) = (&*self.pages, self.end());
        for (number, (page, written)) in self.image.chunks_exact(*size).zip(written).enumerate() {
            if written.load(Ordering::Acquire) {
                // SAFETY: the page is part of the region, and the handler has made it writable.
                unsafe { base.add(number * size).copy_from_nonoverlapping(page.as_ptr(), *size) };
            }
        }
        let spare = self.image.len() + SPARE;
        if end > spare {
            // SAFETY: this part of the region was allocated after the image was taken, and nothing refers to it.
            succeeded(unsafe { libc::madvise(base.add(spare).cast(), end - spare, libc::MADV_DONTNEED) })?;
        }
        self.runs += 1;
        if self.runs >= RUNS_PER_SURVEY { self.survey() } else { Ok(()) }
    }

    /// Makes the pages of the image read-only. They must be as the image has them.
    fn survey(&mut self) -> io::Result<()> {
        self.runs = 0;
        self.pages.written.iter().for_each(|written| written.store(false, Ordering::Release));
        // SAFETY: these pages are part of the region. `on_fault` makes them writable again.
        succeeded(unsafe { libc::mprotect(self.pages.base.cast(), self.image.len(), libc::PROT_READ) })
    }

    /// Returns the address from which on the region was never used.
    pub fn unused(&self) -> usize {
        self.pages.base.addr() + self.end()
    }

    /// Returns the length of the part that the allocator has taken; whole pages.
    fn end(&self) -> usize {
        // SAFETY: `new` has put the allocator there, and the engine, which changes it, does not run.
        unsafe { &*self.pages.base.cast::<Chunks>() }.allocator().end.get()
    }
}

impl Drop for Heap {
    fn drop(&mut self) {
        PAGES.set(ptr::null());
        // SAFETY: the mapping of `new`. Its engine has ended.
        unsafe { libc::munmap(self.pages.base.cast(), SIZE) };
    }
}

fn succeeded(result: c_int) -> io::Result<()> {
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

/// Handler of faults before [`on_fault`]: the standard library's, which reports overflows of the stack.
static FORMER_HANDLER: OnceLock<libc::sigaction> = OnceLock::new();

/// Installs [`on_fault`]. Returns the former handler.
fn handle_faults() -> libc::sigaction {
    // SAFETY: zeros are a valid `sigaction`, with an empty mask. The handler has the signature that `SA_SIGINFO` asks for.
    unsafe {
        let (mut action, mut former) = (mem::zeroed::<libc::sigaction>(), MaybeUninit::zeroed());
        action.sa_sigaction = on_fault as extern "C" fn(c_int, *mut libc::siginfo_t, *mut c_void) as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_ONSTACK;
        libc::sigaction(libc::SIGSEGV, &raw const action, former.as_mut_ptr());
        former.assume_init()
    }
}

/// Allows the first write to a page of this thread's heap. Any other fault happens again, for the former handler.
extern "C" fn on_fault(_: c_int, fault: *mut libc::siginfo_t, _: *mut c_void) {
    // SAFETY: the system passes the details of a fault, and `PAGES` is set only while its heap exists.
    let (address, pages) = unsafe { ((*fault).si_addr().addr(), PAGES.get().as_ref()) };
    if !pages.is_some_and(|pages| pages.allow_write(address)) {
        // SAFETY: zeros mean the default, which ends the process. `sigaction` may be called in a handler.
        unsafe {
            let former = FORMER_HANDLER.get().copied().unwrap_or(mem::zeroed());
            libc::sigaction(libc::SIGSEGV, &raw const former, ptr::null_mut());
        }
    }
}

impl Pages {
    /// Notes the page with `address` as written, and makes it writable. Returns false if that was not the cause of a fault.
    fn allow_write(&self, address: usize) -> bool {
        let number = address.wrapping_sub(self.base.addr()) / self.size;
        let is_first = self.written.get(number).is_some_and(|written| !written.swap(true, Ordering::AcqRel));
        let page = self.base.wrapping_add(number.wrapping_mul(self.size));
        // SAFETY: the page is part of the region, because it has an entry in `written`.
        is_first && unsafe { libc::mprotect(page.cast(), self.size, libc::PROT_READ | libc::PROT_WRITE) } == 0
    }
}

/// Part of the region that the allocator has not taken yet. It gets it piece by piece, and gives nothing back.
struct Unused {
    base: *mut u8,
    end: Cell<usize>,
}

// SAFETY: the trait below asks for it. The value never leaves its region, nor the region its thread.
unsafe impl Send for Unused {}

// SAFETY: each piece is part of the region, and is given out once.
unsafe impl dlmalloc::Allocator for Unused {
    fn alloc(&self, size: usize) -> (*mut u8, usize, u32) {
        let start = self.end.get();
        match size.checked_next_multiple_of(page_size()).filter(|size| *size <= SIZE - start) {
            Some(size) => {
                self.end.set(start + size);
                (self.base.wrapping_add(start), size, 0)
            }
            None => (ptr::null_mut(), 0, 0),
        }
    }

    fn remap(&self, _: *mut u8, _: usize, _: usize, _: bool) -> *mut u8 {
        ptr::null_mut()
    }

    fn free_part(&self, _: *mut u8, _: usize, _: usize) -> bool {
        false
    }

    fn free(&self, _: *mut u8, _: usize) -> bool {
        false
    }

    fn can_release_part(&self, _: u32) -> bool {
        false
    }

    fn allocates_zeros(&self) -> bool {
        false
    }

    fn page_size(&self) -> usize {
        page_size()
    }
}

/// Source of memory for an engine.
pub struct Allocator(*mut Chunks);

impl Allocator {
    /// Returns the memory behind the header of `chunk`, which is null or has room for the header and `size` bytes.
    unsafe fn sized(chunk: *mut u8, size: usize) -> *mut u8 {
        if chunk.is_null() {
            return chunk;
        }
        // SAFETY: chunks are aligned to two words.
        unsafe {
            chunk.cast::<usize>().write(size);
            chunk.add(HEADER)
        }
    }
}

// SAFETY: allocations come from `Chunks`, which outlives the engine and is used by it alone. The engine only passes
// pointers that it got here, and each has a header.
unsafe impl rquickjs::allocator::Allocator for Allocator {
    fn alloc(&mut self, size: usize) -> *mut u8 {
        // SAFETY: see above.
        unsafe { Self::sized((*self.0).c_malloc(size.saturating_add(HEADER)), size) }
    }

    fn calloc(&mut self, count: usize, size: usize) -> *mut u8 {
        let size = count.saturating_mul(size);
        let memory = self.alloc(size);
        if !memory.is_null() {
            // SAFETY: it has this size.
            unsafe { memory.write_bytes(0, size) };
        }
        memory
    }

    unsafe fn dealloc(&mut self, memory: *mut u8) {
        // SAFETY: see above.
        unsafe { (*self.0).c_free(memory.sub(HEADER)) }
    }

    unsafe fn realloc(&mut self, memory: *mut u8, size: usize) -> *mut u8 {
        if memory.is_null() {
            return self.alloc(size);
        }
        // SAFETY: see above.
        unsafe { Self::sized((*self.0).c_realloc(memory.sub(HEADER), size.saturating_add(HEADER)), size) }
    }

    unsafe fn usable_size(memory: *mut u8) -> usize {
        // SAFETY: see above.
        unsafe { memory.sub(HEADER).cast::<usize>().read() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rquickjs::allocator::Allocator as _;

    #[test]
    fn every_byte_returns_and_later_allocations_are_forgotten() {
        const LENGTH: usize = 300_000;
        let mut heap = Heap::new().expect("a region");
        assert!(Heap::new().is_err(), "one for a thread");
        // SAFETY: no engine runs. Memory from after the image is not used after the next rewind.
        unsafe {
            let mut allocator = heap.allocator();
            let kept = allocator.alloc(LENGTH);
            kept.write_bytes(7, LENGTH);
            heap.keep().expect("an image");
            let first = allocator.alloc(100);
            for run in 0..RUNS_PER_SURVEY + 100 {
                heap.rewind().expect("rewound");
                assert_eq!(allocator.alloc(100), first);
                assert!(std::slice::from_raw_parts(kept, LENGTH) == [7; LENGTH], "run {run}");
                kept.add(run * 4099 % LENGTH).write(1);
                assert!(!allocator.alloc(SIZE / 2).is_null() && allocator.alloc(SIZE / 2).is_null());
                allocator.dealloc(kept);
            }
        }
    }
}
