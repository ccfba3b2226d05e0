//! The functions of the C library that would ask a name server. They get a name that needs none.
//!
//! Each function has the safety contract of the one that it replaces, and runs as client code, like those in `exports`.

use std::ffi::{c_char, c_int, c_void};
use std::net::{Ipv4Addr, Ipv6Addr};

use super::{UserPtr, gate};
use crate::abi::{AF_INET, AF_INET6};
use crate::network::hosts::{RESOLVE, Substitute};

unsafe extern "C" {
    fn dlsym(handle: isize, name: *const c_char) -> *mut c_void;
}

/// Calls the C library's own function, each of whose arguments is passed in one word.
macro_rules! next {
    ($name:ident($($argument:expr),*) -> $result:ty) => {{
        const RTLD_NEXT: isize = -1;
        let function = dlsym(RTLD_NEXT, concat!(stringify!($name), "\0").as_ptr().cast());
        std::mem::transmute::<*mut c_void, unsafe extern "C" fn($(next!(@word $argument)),*) -> $result>(function)(
            $($argument),*
        )
    }};
    (@word $argument:expr) => { usize };
}

/// The name to look up, which may be stored in the buffer.
///
/// # Safety
/// `name` is null or the address of a C string.
unsafe fn substitute(name: usize, buffer: &mut Substitute) -> usize {
    let buffer = gate::output(buffer);
    // SAFETY: the handler reads the name, which is null or a C string, and writes no more than the buffer holds.
    if unsafe { gate::trap(RESOLVE, [name, buffer]) } == 1 { buffer } else { name }
}

macro_rules! lookups {
    ($($name:ident($($parameter:ident),*) -> $result:ty;)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name(name: usize, $($parameter: usize),*) -> $result {
            let mut buffer = Substitute::default();
            // SAFETY: the caller passes a C string.
            let name = unsafe { substitute(name, &mut buffer) };
            // SAFETY: the function has this signature, and gets the caller's arguments or a valid name.
            unsafe { next!($name(name $(, $parameter)*) -> $result) }
        }
    )*};
}

lookups! {
    gethostbyname() -> usize;
    gethostbyname2(family) -> usize;
    gethostbyname_r(entry, space, len, result, error) -> c_int;
    gethostbyname2_r(family, entry, space, len, result, error) -> c_int;
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getaddrinfo(host: usize, service: usize, hints: UserPtr, result: usize) -> c_int {
    const AI_NUMERICHOST: u32 = 4;
    let (mut buffer, is_lookup) = (Substitute::default(), hints.read_optional().unwrap_or(0u32) & AI_NUMERICHOST == 0);
    // SAFETY: the caller passes null or a C string.
    let host = if is_lookup { unsafe { substitute(host, &mut buffer) } } else { host };
    // SAFETY: the function has this signature, and gets the caller's arguments or a valid name.
    unsafe { next!(getaddrinfo(host, service, hints.0, result) -> c_int) }
}

/// Whether the IP address of this family has a name. Only `localhost` is sure to be in the hosts file.
fn has_name(family: usize, ip: UserPtr) -> bool {
    match family {
        AF_INET => ip.read::<[u8; 4]>() == Ipv4Addr::LOCALHOST.octets(),
        AF_INET6 => ip.read::<[u8; 16]>() == Ipv6Addr::LOCALHOST.octets(),
        _ => true,
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getnameinfo(
    address: UserPtr,
    len: usize,
    host: usize,
    host_len: usize,
    service: usize,
    service_len: usize,
    flags: usize,
) -> c_int {
    const NI_NUMERICHOST: usize = 1;
    let family = usize::from(address.read_optional::<u16>().unwrap_or(0));
    let flags = if has_name(family, address.at(if family == AF_INET { 4 } else { 8 })) {
        flags
    } else {
        flags | NI_NUMERICHOST
    };
    // SAFETY: the function has this signature, and gets the caller's arguments.
    unsafe { next!(getnameinfo(address.0, len, host, host_len, service, service_len, flags) -> c_int) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn gethostbyaddr_r(
    ip: UserPtr,
    len: usize,
    family: usize,
    entry: usize,
    space: usize,
    space_len: usize,
    result: UserPtr,
    error: UserPtr,
) -> c_int {
    const HOST_NOT_FOUND: u32 = 1;
    if !has_name(family as u32 as usize, ip) {
        result.write(0usize);
        error.write(HOST_NOT_FOUND);
        return 0;
    }
    // SAFETY: the function has this signature, and gets the caller's arguments.
    unsafe { next!(gethostbyaddr_r(ip.0, len, family, entry, space, space_len, result.0, error.0) -> c_int) }
}
