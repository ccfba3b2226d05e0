//! Removes the custom settings that a session has introduced, such as `app.user_id`.
//!
//! `DISCARD ALL` leaves an empty *placeholder* for each, so `current_setting(…, true)` would tell a backend that is
//! reused from a new one.

use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::sync::OnceLock;

/// The beginning of a `config_generic`.
#[repr(C)]
struct Setting {
    name: *mut c_char,
    context: c_int,
    group: c_int,
    description: *const c_char,
}

/// The signature of `GetNumConfigOptions`.
type Count = extern "C" fn() -> c_int;

unsafe extern "C" {
    /// Version 15 has no parameter, and `GetNumConfigOptions` instead.
    fn get_guc_variables(count: &mut c_int) -> *const *const Setting;
    fn MarkGUCPrefixReserved(prefix: *const c_char);
    fn dlsym(handle: *mut c_void, name: *const c_char) -> *mut c_void;
}

/// The addresses of the names of those that the backend has started with.
static KEPT: OnceLock<Vec<usize>> = OnceLock::new();

fn names() -> Vec<*mut c_char> {
    let mut count = 0;
    // SAFETY: the array has so many settings, and nothing changes them meanwhile. A description is null or a string.
    unsafe {
        let settings = get_guc_variables(&mut count);
        if count == 0 {
            let address = dlsym(std::ptr::null_mut(), c"GetNumConfigOptions".as_ptr());
            count = std::mem::transmute::<*mut c_void, Option<Count>>(address).map_or(0, |count| count());
        }
        let is_placeholder =
            |it: &&Setting| !it.description.is_null() && CStr::from_ptr(it.description) == c"GUC placeholder variable";
        (0..count as usize).map(|at| &**settings.add(at)).filter(is_placeholder).map(|it| it.name).collect()
    }
}

pub fn keep_current() {
    KEPT.get_or_init(|| names().into_iter().map(<*mut _>::addr).collect());
}

/// The server removes placeholders only when their prefix is reserved, after which no new one may have it. It ignores
/// the case of a name everywhere but there, so each first gets a prefix in another case.
pub fn forget_new() {
    for name in names().into_iter().filter(|name| !KEPT.wait().contains(&name.addr())) {
        // SAFETY: the name is a string that its placeholder owns.
        let text = unsafe { CStr::from_ptr(name) }.to_bytes();
        let mut prefix = Vec::from_iter(text.iter().copied().take_while(|byte| *byte != b'.'));
        let Some(letter) = prefix.iter_mut().rfind(|byte| byte.is_ascii_alphabetic()) else { continue };
        *letter ^= b'a' ^ b'A';
        let Ok(prefix) = CString::new(prefix) else { continue };
        // SAFETY: the prefix fits into the name, whose hash and order stay the same. No transaction is open, so none
        // refers to the placeholder.
        unsafe {
            name.copy_from(prefix.as_ptr(), prefix.count_bytes());
            MarkGUCPrefixReserved(prefix.as_ptr());
        }
    }
}
