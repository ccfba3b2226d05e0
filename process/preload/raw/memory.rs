//! Reads and writes the client's memory.

use std::ffi::CStr;
use std::ptr::{with_exposed_provenance, with_exposed_provenance_mut};

/// A type for which every bit pattern is valid.
pub trait Plain: Copy {}

impl Plain for u8 {}
impl Plain for u16 {}
impl Plain for u32 {}
impl Plain for u64 {}
impl Plain for i64 {}
impl Plain for usize {}
impl<T: Plain, const N: usize> Plain for [T; N] {}

pub fn read<T: Plain>(address: usize) -> T {
    // SAFETY: the address is readable (see the parent module), and any bytes are a valid `T`.
    unsafe { with_exposed_provenance::<T>(address).read_unaligned() }
}

/// Reads through a pointer that may be null.
pub fn read_optional<T: Plain>(address: usize) -> Option<T> {
    (address != 0).then(|| read(address))
}

/// Writes through a pointer, unless it is null.
pub fn write<T: Plain>(address: usize, value: T) {
    if address != 0 {
        // SAFETY: the address is writable (see the parent module), and no reference of the library points to it.
        unsafe { with_exposed_provenance_mut::<T>(address).write_unaligned(value) }
    }
}

pub fn read_bytes(address: usize, len: usize) -> Vec<u8> {
    if len == 0 {
        return Vec::new();
    }
    // SAFETY: the range is readable, and no other thread runs during the copy.
    unsafe { std::slice::from_raw_parts(with_exposed_provenance(address), len) }.to_vec()
}

pub fn write_bytes(address: usize, bytes: &[u8]) {
    // SAFETY: the range is writable and belongs to the client, so it does not overlap `bytes`.
    unsafe { with_exposed_provenance_mut::<u8>(address).copy_from_nonoverlapping(bytes.as_ptr(), bytes.len()) }
}

/// Reads a C string. A null pointer is an empty one.
pub fn read_text(address: usize) -> Vec<u8> {
    if address == 0 {
        return Vec::new();
    }
    // SAFETY: the string is readable and terminated.
    unsafe { CStr::from_ptr(with_exposed_provenance(address)) }.to_bytes().to_vec()
}

/// Reads an array of pointers up to the null pointer that ends it.
pub fn read_pointers(address: usize) -> Vec<usize> {
    let pointers = (0..).map(|at| if address == 0 { 0 } else { read::<usize>(address + 8 * at) });
    pointers.take_while(|pointer| *pointer != 0).collect()
}
