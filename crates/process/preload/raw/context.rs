//! The signal frame of a system call, and switching between the stacks of threads.

use std::arch::{asm, global_asm};
use std::ffi::CStr;

use super::sys::Action;
use super::{UserPtr, gate};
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

/// The size of the floating-point state without extensions, and where in it the kernel describes those.
const LEGACY_STATE: usize = 512;
const SOFTWARE_BYTES: usize = 464;
const HAS_EXTENDED_STATE: u32 = 0x4650_5853;

/// A system call of the client. The thread resumes in this state when the handler returns.
pub struct Call<'a>(&'a mut Words);

impl Call<'_> {
    pub fn number(&self) -> usize {
        self.0[RAX]
    }

    pub fn arguments(&self) -> [usize; 6] {
        ARGUMENTS.map(|register| self.0[REGISTERS + register])
    }

    /// The argument at this index, which the call defines as an address.
    pub fn pointer(&self, index: usize) -> UserPtr {
        UserPtr(self.arguments()[index])
    }

    /// Passes the call to the kernel.
    pub fn forward(&self) -> isize {
        // SAFETY: the client has made this call, and does not know the library's memory.
        unsafe { gate::call(self.number(), self.arguments()) }
    }

    /// Passes the call to the kernel with another integer at this index.
    pub fn forward_with(&self, index: usize, integer: usize) -> isize {
        let mut arguments = self.arguments();
        arguments[index] = integer;
        // SAFETY: as in `forward`, and the call defines this argument as an integer or as a path that outlives it.
        unsafe { gate::call(self.number(), arguments) }
    }

    /// Passes the call to the kernel with another path at this index.
    pub fn forward_with_path(&self, index: usize, path: &CStr) -> isize {
        self.forward_with(index, gate::input(path))
    }

    /// The caller's stack pointer.
    pub fn stack(&self) -> UserPtr {
        UserPtr(self.0[RSP])
    }

    /// Passes `rt_sigaction` to the kernel, with the client's action as the library has amended it.
    pub fn forward_action(&self, action: Option<Action>) -> isize {
        assert_eq!(self.number(), nr::RT_SIGACTION);
        let [signal, _, previous, size, ..] = self.arguments();
        // SAFETY: these are the client's arguments, with a copy of its action.
        unsafe { gate::call(nr::RT_SIGACTION, [signal, action.as_ref().map_or(0, gate::input), previous, size]) }
    }

    /// Passes `fork`, `vfork` or `clone` to the kernel. The child never shares memory, so its parent keeps running.
    pub fn forward_fork(&mut self) -> isize {
        const VM_AND_VFORK: usize = 0x4100;
        let [flags, stack, parent_id, child_id, thread_pointer, _] = match self.number() {
            nr::CLONE => self.arguments(),
            _ => [abi::SIGCHLD, 0, 0, 0, 0, 0],
        };
        // SAFETY: the addresses are the client's, and the child goes on with a copy of this stack.
        let child = unsafe { gate::call(nr::CLONE, [flags & !VM_AND_VFORK, 0, parent_id, child_id, thread_pointer]) };
        if child == 0 && stack != 0 {
            self.0[RSP] = stack;
        }
        child
    }

    pub fn signal_mask(&self) -> u64 {
        self.0[SIGNAL_MASK] as u64
    }

    pub fn set_signal_mask(&mut self, mask: u64) {
        self.0[SIGNAL_MASK] = mask as usize;
    }

    /// Keeps the alternate signal stack that is set now, which the return from the handler would undo.
    pub fn keep_alternate_stack(&mut self) {
        // SAFETY: the kernel writes these three words.
        unsafe { gate::call(nr::SIGALTSTACK, [0, gate::output(&mut self.0[ALTERNATE_STACK..REGISTERS])]) };
    }

    /// Lets the thread return from a signal handler of its own once this one has returned.
    pub fn resume_at_sigreturn(&mut self) {
        self.0[RIP] = gate::sigreturn();
    }

    /// Prepares the thread that this `clone` asks for. It returns 0 from the call, on its own stack.
    pub fn new_thread(&self) -> Suspended {
        const RED_ZONE: usize = 128;
        assert_eq!(self.number(), nr::CLONE);
        let [_, stack, _, _, thread_pointer, _] = self.arguments();
        let mut frame = *self.0;
        // The thread inherits the floating-point state, which includes the rounding mode.
        let state = UserPtr(frame[FLOATING_POINT]);
        let [magic, extended_len] = state.at(SOFTWARE_BYTES).read::<[u32; 2]>();
        let state = state.read_bytes(if magic == HAS_EXTENDED_STATE { extended_len as usize } else { LEGACY_STATE });
        let state_address = (stack - RED_ZONE - state.len()) & !63;
        UserPtr(state_address).write_bytes(&state);
        (frame[RAX], frame[RSP], frame[FLOATING_POINT]) = (0, stack, state_address);
        frame[ALTERNATE_STACK..REGISTERS].copy_from_slice(&[0, SS_DISABLE, 0]);
        let address = (state_address - size_of::<Words>()) & !15;
        UserPtr(address).write(frame);
        // The saved stack pointer, and then what `overtake_switch` pops: six registers and a return address.
        let slot = address - 8 * 8;
        UserPtr(slot).write([slot + 8, 0, 0, 0, 0, 0, 0, gate::sigreturn()]);
        Suspended { slot, thread_pointer }
    }
}

extern "C" fn on_sigsys(_: i32, _: usize, context: *mut Words) {
    // SAFETY: the kernel passes the signal frame, which nothing else refers to until the handler returns.
    let mut call = Call(unsafe { &mut *context });
    call.0[RAX] = crate::dispatch::handle(&mut call) as usize;
}

type Handler = unsafe extern "C" fn(i32, usize, usize);

extern "C" fn relay(signal: i32, info: usize, context: usize) {
    // SAFETY: the kernel passes the information, and the result is the handler that the client has installed for this
    // signal with `SA_SIGINFO`.
    unsafe {
        let handler = gate::trap(crate::signals::PREPARE_HANDLER, [info, 0]);
        std::mem::transmute::<isize, Handler>(handler)(signal, info, context);
    }
}

/// A handler that calls the client's own, after the library has translated the process id in its argument.
pub fn relaying_handler() -> u64 {
    relay as *const () as u64
}

/// Installs the handler, which runs with all signals blocked.
pub fn install_handler() {
    const SIGINFO_AND_RESTORER: usize = 0x0400_0004;
    let action = [on_sigsys as *const () as usize, SIGINFO_AND_RESTORER, gate::sigreturn(), usize::MAX];
    // SAFETY: the handler has the signature that these flags call for, and the library is never unloaded.
    unsafe { gate::call(nr::RT_SIGACTION, [abi::SIGSYS, gate::input(&action), 0, 8]) };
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

/// The right to resume a thread once.
pub struct Suspended {
    /// The address, on the thread's own stack, of its stack pointer. That is 0 until the thread has stopped.
    slot: usize,
    thread_pointer: usize,
}

impl Suspended {
    /// Runs this thread instead of the running one, which is first handed to `keep`.
    pub fn resume(self, keep: impl FnOnce(Self)) {
        let (mut saved, thread_pointer) = (0usize, thread_pointer());
        let slot = gate::output(&mut saved);
        keep(Self { slot, thread_pointer });
        let stack: usize = UserPtr(self.slot).read();
        assert_ne!(stack, 0);
        // SAFETY: the stack was left by this routine or prepared by `new_thread`, and has not been used since, because
        // `self` is consumed. The routine preserves the callee-saved registers, and all other state of a thread is in
        // its signal frame. The library itself has no thread-locals.
        unsafe {
            gate::call(nr::ARCH_PRCTL, [abi::ARCH_SET_FS, self.thread_pointer]);
            overtake_switch(slot, stack);
        }
    }
}

fn thread_pointer() -> usize {
    let address;
    // SAFETY: in the ABI for thread-local storage, the first word of a thread's control block is its address.
    unsafe { asm!("mov {}, fs:0", out(reg) address, options(nostack, readonly, preserves_flags)) };
    address
}
