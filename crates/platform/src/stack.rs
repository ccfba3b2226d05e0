//! Calls a model on a stack of its own that holds no stale bytes.
//!
//! Stale bytes would end up in the padding of the model's values and make equal states look different. Clearing needs
//! assembly for x86-64. On other architectures the calls are plain ones, and a search has more states.
#![allow(unsafe_code, reason = "inline assembly and stack switching")]

use std::cell::Cell;
#[cfg(all(unix, not(miri)))]
use std::num::NonZeroUsize;

#[cfg(all(unix, not(miri)))]
use crate::allocator::arena;

/// The maximum number of stack bytes that are kept clear. Unoptimised models need a deep stack.
#[cfg(all(unix, not(miri)))]
const MAX_DEPTH: usize = 128 << 10;
/// The size of the guard region: at least one page on common platforms.
#[cfg(all(unix, not(miri)))]
const GUARD: usize = 64 << 10;
/// The granularity at which stack use is measured.
#[cfg(all(unix, not(miri)))]
const PIECE: usize = 4 << 10;

#[cfg(all(unix, not(miri)))]
thread_local! {
    /// The lowest address to clear before a model is called.
    static END: Cell<usize> = const { Cell::new(0) };
}

thread_local! {
    /// Whether the memory of this thread's run may be read, so that its stack is kept clear.
    static KEEPS_CLEAR: Cell<bool> = const { Cell::new(false) };
}

/// Whether stale bytes on this thread's stack can reach a snapshot.
#[inline]
pub(super) fn is_kept_clear() -> bool {
    KEEPS_CLEAR.get()
}

/// Runs the code with [`is_kept_clear`] set.
fn keeping_clear<T>(code: impl FnOnce() -> T) -> T {
    struct Unset;
    impl Drop for Unset {
        fn drop(&mut self) {
            KEEPS_CLEAR.set(false);
        }
    }
    KEEPS_CLEAR.set(true);
    let _unset = Unset;
    code()
}

/// Stack memory with a guard region at its low end.
#[cfg(all(unix, not(miri)))]
struct GuardedStack(NonZeroUsize);

#[cfg(all(unix, not(miri)))]
impl GuardedStack {
    fn new(lowest: usize) -> Option<Self> {
        // SAFETY: the region is in the arena's mapping, and is reserved for this stack.
        let is_guarded = unsafe { libc::mprotect(lowest as *mut libc::c_void, GUARD, libc::PROT_NONE) } == 0;
        NonZeroUsize::new(lowest).filter(|_| is_guarded).map(Self)
    }
}

// SAFETY: `Sandbox` gives one run exclusive use of the memory, which is large enough, aligned and guarded.
#[cfg(all(unix, not(miri)))]
unsafe impl corosensei::stack::Stack for GuardedStack {
    fn base(&self) -> NonZeroUsize {
        self.0.saturating_add(arena::STACK_SIZE)
    }

    fn limit(&self) -> NonZeroUsize {
        self.0
    }
}

/// The stack of a sandbox. If it cannot be set up, code runs on the thread's stack.
///
/// Clearing the whole stack would cost more than most calls. It is cleared only to its high-water mark, and each run is
/// checked afterwards for having passed the mark.
#[cfg(all(unix, not(miri)))]
pub(super) struct Stack {
    stack: Option<GuardedStack>,
    /// The high-water mark in bytes. Unless the stack is dirty, everything deeper is zero, down to [`MAX_DEPTH`].
    used: usize,
    is_dirty: bool,
}

#[cfg(all(unix, not(miri)))]
impl Stack {
    pub fn new(chunk: usize) -> Self {
        Self { stack: arena::stack(chunk).and_then(GuardedStack::new), used: PIECE, is_dirty: false }
    }

    /// The lowest and the highest address.
    pub fn range(&self) -> (usize, usize) {
        use corosensei::stack::Stack as _;
        self.stack.as_ref().map_or((0, 0), |stack| (stack.limit().get(), stack.base().get()))
    }

    /// Runs the code, and returns `Err` if it passed the high-water mark. Stale bytes may then have reached the model's
    /// values, so the run must be repeated.
    pub fn run<T>(&mut self, code: impl FnOnce() -> T) -> Result<T, T> {
        if std::mem::take(&mut self.is_dirty) {
            self.clear(MAX_DEPTH);
        }
        let (_, base) = self.range();
        END.set(base.saturating_sub(self.used));
        let Some(stack) = &mut self.stack else { return Ok(keeping_clear(code)) };
        let end = keeping_clear(|| corosensei::on_stack(stack, code));
        let mut deeper = (self.used / PIECE + 1..=MAX_DEPTH / PIECE).rev().map(|pieces| pieces * PIECE);
        let Some(depth) = deeper.find(|depth| !is_clear(base - depth)) else { return Ok(end) };
        self.used = depth;
        self.clear(depth);
        Err(end)
    }

    /// Runs the code at the same addresses, but clears nothing.
    pub fn run_dirty<T>(&mut self, code: impl FnOnce() -> T) -> T {
        self.is_dirty = true;
        match &mut self.stack {
            Some(stack) => corosensei::on_stack(stack, code),
            None => code(),
        }
    }

    /// Resets the high-water mark, because the next model may need less stack.
    pub fn reset(&mut self) {
        (self.used, self.is_dirty) = (PIECE, true);
    }

    fn clear(&mut self, depth: usize) {
        let (lowest, base) = self.range();
        if lowest < base {
            // SAFETY: nothing is running on the stack, which is larger than `MAX_DEPTH`, the highest `depth`.
            unsafe { ((base - depth) as *mut u8).write_bytes(0, depth) };
        }
    }
}

/// Whether `PIECE` bytes of an idle stack are all zero.
#[cfg(all(target_arch = "x86_64", unix, not(miri)))]
fn is_clear(from: usize) -> bool {
    let (all, zeros): (u32, u32) = (0xFFFF, 0);
    let mut found = zeros;
    // SAFETY: the range is inside a stack and aligned to 16 bytes. Assembly may read uninitialised bytes.
    unsafe {
        std::arch::asm!(
            "pxor {sum}, {sum}", "pxor {zero}, {zero}",
            "2:", "por {sum}, [{at}]", "por {sum}, [{at} + 16]", "por {sum}, [{at} + 32]", "por {sum}, [{at} + 48]",
            "add {at}, 64", "cmp {at}, {end}", "jb 2b",
            "pcmpeqb {sum}, {zero}", "pmovmskb {found:e}, {sum}",
            at = inout(reg) from => _, end = in(reg) from + PIECE, found = inout(reg) found,
            sum = out(xmm_reg) _, zero = out(xmm_reg) _,
            options(nostack, readonly)
        );
    }
    found == all
}

/// Stack use is not measured on other architectures.
#[cfg(all(not(target_arch = "x86_64"), unix, not(miri)))]
fn is_clear(_: usize) -> bool {
    true
}

/// Under Miri and outside Unix, code runs on the thread's stack.
#[cfg(not(all(unix, not(miri))))]
pub(super) struct Stack;

#[cfg(not(all(unix, not(miri))))]
impl Stack {
    pub fn new(_: usize) -> Self {
        Self
    }

    pub fn range(&self) -> (usize, usize) {
        (0, 0)
    }

    pub fn run<T>(&mut self, code: impl FnOnce() -> T) -> Result<T, T> {
        Ok(keeping_clear(code))
    }

    pub fn run_dirty<T>(&mut self, code: impl FnOnce() -> T) -> T {
        code()
    }

    pub fn reset(&mut self) {}
}

/// Assembly that zeroes the caller-saved registers other than `rdi`. Compilers store whatever a register holds in place
/// of an undefined value, such as the payload of a `None`.
#[cfg(all(target_arch = "x86_64", unix, not(miri)))]
macro_rules! zero_scratch_registers {
    () => {
        "
        .irp r, eax, ecx, edx, esi, r8d, r9d, r10d, r11d
        xor \\r, \\r
        .endr
        .irp n, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15
        xorps xmm\\n, xmm\\n
        .endr
        "
    };
}

/// Clears the stale frames below the stack pointer, and the scratch registers.
#[inline]
pub(super) fn wipe() {
    #[cfg(all(target_arch = "x86_64", unix, not(miri)))]
    wipe_frames();
}

/// Clears enough for the simulator's handling of names in an unoptimised build.
#[cfg(all(target_arch = "x86_64", unix, not(miri)))]
#[unsafe(naked)]
extern "sysv64" fn wipe_frames() {
    std::arch::naked_asm!(
        "lea rdi, [rsp - {bytes}]",
        "mov ecx, {bytes} / 8",
        "xor eax, eax",
        "rep stosq",
        "xor edi, edi",
        zero_scratch_registers!(),
        "ret",
        bytes = const 2 * PIECE,
    )
}

/// Calls the code with a zeroed stack and zeroed registers, and catches its panics.
pub(super) fn call_clean<T>(code: impl FnOnce() -> T) -> std::thread::Result<T> {
    let mut code = Some(code);
    let mut result = None;
    let mut job = || {
        let code = code.take().expect("called once");
        result = Some(std::panic::catch_unwind(std::panic::AssertUnwindSafe(code)));
    };
    call_dyn(&mut job);
    result.expect("the code has run")
}

#[cfg(all(target_arch = "x86_64", unix, not(miri)))]
fn call_dyn(job: &mut dyn FnMut()) {
    extern "sysv64" fn go(job: *mut &mut dyn FnMut()) {
        // SAFETY: `call_dyn` passes a pointer to its live local variable. The job does not unwind.
        unsafe { (*job)() }
    }

    /// Clears the stack down to `end`, zeroes the registers, and calls `go(job)`.
    #[unsafe(naked)]
    unsafe extern "sysv64" fn clean(
        go: extern "sysv64" fn(*mut &mut dyn FnMut()),
        job: *mut &mut dyn FnMut(),
        end: usize,
    ) {
        std::arch::naked_asm!(
            "push rbp",
            "push rbx",
            "push r12",
            "push r13",
            "push r14",
            "push r15",
            "sub rsp, 8",
            "mov [rsp], rdi",
            "mov r9, rsi",
            "mov rdi, rdx",
            "mov rcx, rsp",
            "sub rcx, rdx",
            "jbe 2f",
            "shr rcx, 3",
            "xor eax, eax",
            "rep stosq",
            "2:",
            "mov rdi, r9",
            "xor ebx, ebx",
            "xor ebp, ebp",
            "xor r12d, r12d",
            "xor r13d, r13d",
            "xor r14d, r14d",
            "xor r15d, r15d",
            zero_scratch_registers!(),
            "call qword ptr [rsp]",
            "add rsp, 8",
            "pop r15",
            "pop r14",
            "pop r13",
            "pop r12",
            "pop rbx",
            "pop rbp",
            "ret",
        )
    }

    let mut job = job;
    let here = &raw const job as usize;
    // A thread's own stack has no high-water mark. On a sandbox's stack the simulator may have passed the mark
    // unnoticed, if a later `wipe` removed the evidence, so a minimum is always cleared.
    let end = if END.get() == 0 { here - MAX_DEPTH } else { END.get().min(here - 4 * PIECE) } & !15;
    // SAFETY: `clean` follows the calling convention, and the memory below the stack pointer is unused. Threads have
    // more stack than is cleared.
    unsafe { clean(go, &raw mut job, end) }
}

#[cfg(not(all(target_arch = "x86_64", unix, not(miri))))]
fn call_dyn(job: &mut dyn FnMut()) {
    job();
}

#[cfg(all(test, target_arch = "x86_64", unix, not(miri)))]
mod tests {
    /// Fragments of addresses would otherwise make counts depend on where the process is loaded.
    #[test]
    fn a_wipe_leaves_nothing_in_scratch_registers() {
        let left: u64;
        // SAFETY: the callee follows the declared convention, and writes only below the stack pointer.
        unsafe {
            std::arch::asm!(
                "mov rdx, -1", "mov r11, rdx", "movq xmm0, rdx", "movq xmm15, rdx",
                "call {wipe}",
                "por xmm0, xmm15", "movq rax, xmm0", "or rax, rdx", "or rax, r11",
                wipe = sym super::wipe_frames, out("rax") left, clobber_abi("sysv64"),
            );
        }
        assert_eq!(left, 0);
    }
}
