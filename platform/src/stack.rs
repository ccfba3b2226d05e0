//! Calls a model on a stack of its own that holds no stale bytes.
//!
//! Stale bytes would end up in the padding of the model's values and make equal states look different. Clearing needs
//! assembly for x86-64. On other architectures the calls are plain ones, and a search has more states.
#![allow(unsafe_code, reason = "assembler, and stacks of our own")]

#[cfg(all(unix, not(miri)))]
use std::num::NonZeroUsize;

#[cfg(all(unix, not(miri)))]
use crate::allocator::arena;

/// Bytes of the stack in which nothing is left over when a program is called. Programs that are built without optimisation go deep.
const DEEPEST: usize = 128 << 10;
/// Pages are hardly larger.
#[cfg(all(unix, not(miri)))]
const GUARD: usize = 64 << 10;
/// The same in pieces, each of which is known to be clear or not.
const PIECE: usize = 4 << 10;

#[cfg(all(unix, not(miri)))]
thread_local! {
    /// The end of what has to be cleared before a program is called.
    static END: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

/// Memory for a stack, whose lowest page nobody may touch.
#[cfg(all(unix, not(miri)))]
struct Place(NonZeroUsize);

#[cfg(all(unix, not(miri)))]
impl Place {
    fn new(lowest: usize) -> Option<Self> {
        // SAFETY: the page belongs to the room of runs, and to nothing else in it.
        let is_guarded = unsafe { libc::mprotect(lowest as *mut libc::c_void, GUARD, libc::PROT_NONE) } == 0;
        NonZeroUsize::new(lowest).filter(|_| is_guarded).map(Self)
    }
}

// SAFETY: a run has the place to itself (`Sandbox`), it is large, aligned, and has a guard page.
#[cfg(all(unix, not(miri)))]
unsafe impl corosensei::stack::Stack for Place {
    fn base(&self) -> NonZeroUsize {
        self.0.saturating_add(arena::STACK_SIZE)
    }

    fn limit(&self) -> NonZeroUsize {
        self.0
    }
}

/// A stack for runs. Where there is none the code runs on that of its thread.
///
/// To clear all that a program may come to would cost more than most calls. So only what was used so far is cleared, and after a run it is
/// seen whether that was enough.
#[cfg(all(unix, not(miri)))]
pub(super) struct Stack {
    stack: Option<Place>,
    /// Bytes that runs have used so far; all that lies deeper is clear, down to [`DEEPEST`].
    used: usize,
}

#[cfg(all(unix, not(miri)))]
impl Stack {
    pub fn new(chunk: usize) -> Self {
        Self { stack: arena::stack(chunk).and_then(Place::new), used: PIECE }
    }

    /// Its lowest and highest address.
    pub fn range(&self) -> (usize, usize) {
        use corosensei::stack::Stack as _;
        self.stack.as_ref().map_or((0, 0), |stack| (stack.limit().get(), stack.base().get()))
    }

    /// Runs the code; an error when it went deeper than any before it. What was left over there may have got into the program's values, so it has
    /// to run again.
    pub fn run<T>(&mut self, code: impl FnOnce() -> T) -> Result<T, T> {
        let (_, base) = self.range();
        END.set(base.saturating_sub(self.used));
        let Some(stack) = &mut self.stack else { return Ok(code()) };
        let end = corosensei::on_stack(stack, code);
        let mut deeper = (self.used / PIECE + 1..=DEEPEST / PIECE).rev().map(|pieces| pieces * PIECE);
        let Some(depth) = deeper.find(|depth| !is_clear(base - depth)) else { return Ok(end) };
        self.used = depth;
        self.clear();
        Err(end)
    }

    /// Whoever runs on it next may need less.
    pub fn reset(&mut self) {
        self.clear();
        self.used = PIECE;
    }

    fn clear(&mut self) {
        let (lowest, base) = self.range();
        if lowest < base {
            // SAFETY: nothing runs on the stack, and it is longer than that.
            unsafe { ((base - self.used) as *mut u8).write_bytes(0, self.used) };
        }
    }
}

/// Whether a piece of a stack on which nothing runs holds nothing but zeros.
#[cfg(all(target_arch = "x86_64", unix, not(miri)))]
fn is_clear(from: usize) -> bool {
    let (all, zeros): (u32, u32) = (0xFFFF, 0);
    let mut found = zeros;
    // SAFETY: the piece lies in a stack, whose ends are aligned to 16 bytes. The assembler reads what may never have been written.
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

/// Elsewhere calls are plain ones.
#[cfg(all(not(target_arch = "x86_64"), unix, not(miri)))]
fn is_clear(_: usize) -> bool {
    true
}

/// Miri knows no other stacks.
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
        Ok(code())
    }

    pub fn reset(&mut self) {}
}

/// Clears what a call has left over on the stack below.
#[inline]
pub(super) fn wipe() {
    /// Enough for what the simulator does with names, in a build without optimisation.
    #[cfg(all(target_arch = "x86_64", unix, not(miri)))]
    #[unsafe(naked)]
    extern "sysv64" fn clear() {
        std::arch::naked_asm!(
            "lea rdi, [rsp - {bytes}]",
            "mov ecx, {bytes} / 8",
            "xor eax, eax",
            "rep stosq",
            "ret",
            bytes = const 2 * PIECE,
        )
    }
    #[cfg(all(target_arch = "x86_64", unix, not(miri)))]
    clear();
}

/// Calls the code with an empty stack below it and nothing in the registers that it has to save. What the simulator leaves there
/// would get into the padding of the program's values, and make equal states look different.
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
        // SAFETY: `call_dyn` gives a pointer to its own variable. Nothing unwinds out of the job.
        unsafe { (*job)() }
    }

    /// Clears the stack below down to `end`, then calls `go(job)` with all registers that a callee saves at 0.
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
            "mov r8, rdi",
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
            "call r8",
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
    // On the stack of a thread nobody has counted. Elsewhere the simulator may have gone deeper in between than programs do, which is not seen
    // afterwards where a later [`wipe`] has cleared it.
    let end = if END.get() == 0 { here - DEEPEST } else { END.get().min(here - 4 * PIECE) } & !15;
    // SAFETY: `clean` keeps to the calling convention, and what lies below the stack pointer belongs to nobody. Threads have more
    // stack than is cleared.
    unsafe { clean(go, &raw mut job, end) }
}

#[cfg(not(all(target_arch = "x86_64", unix, not(miri))))]
fn call_dyn(job: &mut dyn FnMut()) {
    job();
}
