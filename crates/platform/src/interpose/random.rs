//! The random bytes that a client sees.

use crate::allocator::arena;
use crate::environment::{self, ENTROPY, Entropy, random_word};

pub const HOOKS: &[*const ()] = &[getrandom as _];

#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(buffer: *mut libc::c_void, len: libc::size_t, flags: libc::c_uint) -> libc::ssize_t {
    if !arena::is_client() || len == 0 {
        // SAFETY: the system call gets the caller's arguments.
        return unsafe { libc::syscall(libc::SYS_getrandom, buffer, len, flags) } as libc::ssize_t;
    }
    // SAFETY: the caller passes `len` writable bytes, which are initialised before the slice is made.
    let bytes = unsafe {
        buffer.cast::<u8>().write_bytes(0, len);
        std::slice::from_raw_parts_mut(buffer.cast::<u8>(), len)
    };
    // std passes `GRND_INSECURE` when it seeds hash maps.
    match ENTROPY.get().filter(|_| flags & libc::GRND_INSECURE == 0) {
        Some(entropy) => draw(entropy, bytes),
        None => bytes.chunks_mut(8).for_each(|word| word.copy_from_slice(&random_word().to_le_bytes()[..word.len()])),
    }
    len as libc::ssize_t
}

fn draw(entropy: Entropy, bytes: &mut [u8]) {
    environment::record(|usage| usage.entropy = true);
    if let (Some(id), 16) = (entropy.id, bytes.len()) {
        // Running out of ids is a refusal. It is recorded, and must not unwind through a C function.
        if let Ok(id) = std::panic::catch_unwind(id) {
            return bytes.copy_from_slice(&id);
        }
    }
    let seed = (entropy.fill)(entropy.seed, bytes);
    // An id and the keys of `ahash` have no extreme values. Every replay varies them.
    match bytes.len() {
        16 => {}
        64 => environment::record(|usage| usage.random_keys = true),
        _ => environment::record(|usage| usage.random_numbers = true),
    }
    let extreme = entropy.extreme.filter(|extreme| !extreme.bias(bytes));
    ENTROPY.set(Some(Entropy { seed, extreme, ..entropy }));
}

/// Whether a model's call reaches the hook.
pub fn probe() -> bool {
    let mut bytes = [0u8; 8];
    // SAFETY: the buffer has the given length.
    unsafe { libc::getrandom(bytes.as_mut_ptr().cast(), bytes.len(), 0) };
    bytes == random_word().to_le_bytes()
}
