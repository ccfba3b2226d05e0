//! The signal frame of a system call, and switching between the stacks of threads.

use std::arch::global_asm;

use super::{memory, sys};
use crate::abi::{self, nr};

/// The kernel's `ucontext`, as words.
type Words = [usize; 38];

const ALTERNATE_STACK: usize = 2;
const REGISTERS: usize = 5;
/// `rdi`, `rsi`, `rdx`, `r10`, `r8` and `r9`.
const ARGUMENTS: [usize; 6] = [8, 9, 12, 2, 0, 1];
const RAX: usize = REGISTERS + 13;
const RSP: usize = REGISTERS + 15;
const RIP: usize = REGISTERS + 16;
const FLOATING_POINT: usize = REGISTERS + 23;
const SIGNAL_MASK: usize = 37;
const SS_DISABLE: usize = 2;

/// A system call of the client. The thread resumes in this state when the handler returns.
pub struct Call<'a>(&'a mut Words);

impl Call<'_> {
    pub fn number(&self) -> usize {
        self.0[RAX]
    }

    pub fn arguments(&self) -> [usize; 6] {
        ARGUMENTS.map(|register| self.0[REGISTERS + register])
    }

    /// Passes the call to the kernel.
    pub fn forward(&self) -> isize {
        sys::call(self.number(), self.arguments())
    }

    pub fn signal_mask(&self) -> u64 {
        self.0[SIGNAL_MASK] as u64
    }

    pub fn set_signal_mask(&mut self, mask: u64) {
        self.0[SIGNAL_MASK] = mask as usize;
    }

    pub fn set_stack(&mut self, stack: usize) {
        self.0[RSP] = stack;
    }

    /// Keeps the alternate signal stack that is set now, which the return from the handler would undo.
    pub fn keep_alternate_stack(&mut self) {
        sys::call(nr::SIGALTSTACK, [0, sys::output(&mut self.0[ALTERNATE_STACK..REGISTERS])]);
    }

    /// Lets the thread return from a signal handler of its own once this one has returned.
    pub fn resume_at_sigreturn(&mut self) {
        self.0[RIP] = sys::sigreturn();
    }

    /// Prepares a new thread that returns 0 from this call on the given stack. Returns the address to [`switch`] to.
    pub fn duplicate(&self, stack: usize) -> usize {
        const RED_ZONE: usize = 128;
        let mut frame = *self.0;
        (frame[RAX], frame[RSP], frame[FLOATING_POINT]) = (0, stack, 0);
        frame[ALTERNATE_STACK..REGISTERS].copy_from_slice(&[0, SS_DISABLE, 0]);
        let address = (stack - RED_ZONE - size_of::<Words>()) & !15;
        memory::write(address, frame);
        // What `overtake_switch` pops: six registers and a return address.
        let saved = [0, 0, 0, 0, 0, 0, sys::sigreturn()];
        memory::write(address - size_of_val(&saved), saved);
        address - size_of_val(&saved)
    }
}

extern "C" fn on_sigsys(_: i32, _: usize, context: *mut Words) {
    // SAFETY: the kernel passes the signal frame, which nothing else refers to until the handler returns.
    let mut call = Call(unsafe { &mut *context });
    call.0[RAX] = crate::dispatch::handle(&mut call) as usize;
}

/// Installs the handler, which runs with all signals blocked.
pub fn install_handler() {
    const SIGINFO_AND_RESTORER: usize = 0x0400_0004;
    let action = [on_sigsys as *const () as usize, SIGINFO_AND_RESTORER, sys::sigreturn(), usize::MAX];
    sys::call(nr::RT_SIGACTION, [abi::SIGSYS, sys::input(&action), 0, 8]);
}

global_asm!(
    ".globl overtake_switch",
    ".hidden overtake_switch",
    "overtake_switch:",
    "push rbp; push rbx; push r12; push r13; push r14; push r15",
    "mov [rdi], rsp",
    "mov rsp, rsi",
    "pop r15; pop r14; pop r13; pop r12; pop rbx; pop rbp",
    "ret",
);

unsafe extern "C" {
    fn overtake_switch(save: usize, stack: usize);
}

/// Suspends the running thread, whose stack pointer is stored at `save`, and resumes another.
pub fn switch(save: usize, stack: usize, thread_pointer: usize) {
    sys::call(nr::ARCH_PRCTL, [abi::ARCH_SET_FS, thread_pointer]);
    // SAFETY: `stack` was stored by this routine or prepared by `duplicate`, and its thread has not run since. The
    // routine preserves the callee-saved registers, and all other state of a thread is in its signal frame.
    unsafe { overtake_switch(save, stack) }
}
