//! The only instructions from which a system call reaches the kernel.

use std::arch::{asm, global_asm};

use crate::abi::{self, nr};

global_asm!(
    ".globl overtake_syscall, overtake_sigreturn, overtake_gate_end",
    ".hidden overtake_syscall, overtake_sigreturn, overtake_gate_end",
    "overtake_syscall:",
    "mov rax, rdi",
    "mov rdi, [rsi]",
    "mov rdx, [rsi + 16]",
    "mov r10, [rsi + 24]",
    "mov r8, [rsi + 32]",
    "mov r9, [rsi + 40]",
    "mov rsi, [rsi + 8]",
    "syscall",
    "ret",
    // Unwinders recognise a signal frame by these two instructions.
    "overtake_sigreturn:",
    "mov rax, 15",
    "syscall",
    "ud2",
    "overtake_gate_end:",
);

unsafe extern "C" {
    fn overtake_syscall(number: usize, arguments: *const [usize; 6]) -> isize;
    fn overtake_sigreturn();
    fn overtake_gate_end();
}

/// Makes a system call. The result is negative for an error.
///
/// # Safety
/// Each address is valid for what the call does with it, and the call invalidates no memory of the library.
pub unsafe fn call<const N: usize>(number: usize, arguments: [usize; N]) -> isize {
    let mut all = [0; 6];
    all[..N].copy_from_slice(&arguments);
    // SAFETY: the routine follows the C calling convention, and the caller answers for the call.
    unsafe { overtake_syscall(number, &raw const all) }
}

/// Makes a system call as the client does, so that the handler receives it.
///
/// # Safety
/// As for [`call`].
pub unsafe fn trap(number: usize, [first, second]: [usize; 2]) -> isize {
    let result;
    // SAFETY: the instruction changes only these registers, and the caller answers for the call.
    unsafe {
        asm!(
            "syscall",
            inlateout("rax") number => result, in("rdi") first, in("rsi") second,
            out("rcx") _, out("r11") _, options(nostack)
        );
    }
    result
}

/// The address of code that returns from a signal handler.
pub fn sigreturn() -> usize {
    overtake_sigreturn as *const () as usize
}

/// Sends every other system call to the handler. `fork` and `exec` undo this.
pub fn intercept() -> bool {
    let (start, end) = (overtake_syscall as *const () as usize, overtake_gate_end as *const () as usize);
    // SAFETY: the kernel only compares addresses with the range, and gets no selector to read.
    unsafe { call(nr::PRCTL, [abi::PR_SET_SYSCALL_USER_DISPATCH, 1, start, end - start, 0]) == 0 }
}

/// The address of a value for the kernel to read.
pub fn input<T: ?Sized>(value: &T) -> usize {
    std::ptr::from_ref(value).cast::<u8>().expose_provenance()
}

/// The address of integers for the kernel to write.
pub fn output<T: ?Sized>(value: &mut T) -> usize {
    std::ptr::from_mut(value).cast::<u8>().expose_provenance()
}
