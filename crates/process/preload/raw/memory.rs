//! Reads and writes the client's memory.

use std::ffi::CStr;
use std::ptr::{with_exposed_provenance, with_exposed_provenance_mut};

/// A type for which every bit pattern is valid.
///
/// # Safety
/// The type has no padding and no invalid values.
pub unsafe trait Plain: Copy {}

macro_rules! plain {
    ($($integer:ty),*) => {$(
        // SAFETY: it is an integer.
        unsafe impl Plain for $integer {}
    )*};
}

plain!(u8, u16, u32, u64, i64, usize);

// SAFETY: an array adds no padding.
unsafe impl<T: Plain, const N: usize> Plain for [T; N] {}

/// An address that the client has passed to a system call or to a function of the C library, or null.
///
/// The client thereby promises that it is valid for what the call does with it. It cannot know the library's own
/// memory, so nothing of that is aliased. A bad address ends the client with `SIGSEGV` where the kernel would have
/// returned `EFAULT`.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
#[repr(transparent)]
pub struct UserPtr(pub(super) usize);

impl UserPtr {
    pub const NULL: Self = Self(0);

    pub fn is_null(self) -> bool {
        self == Self::NULL
    }

    /// The field or element at this offset in bytes.
    pub fn at(self, offset: usize) -> Self {
        Self(self.0.wrapping_add(offset))
    }

    /// The address without the flags in its lowest bits.
    pub fn aligned(self, alignment: usize) -> Self {
        Self(self.0 & !(alignment - 1))
    }

    /// The bytes up to the next multiple.
    pub fn distance_to_multiple(self, of: usize) -> usize {
        self.0.next_multiple_of(of) - self.0
    }

    pub fn read<T: Plain>(self) -> T {
        // SAFETY: the client promises that the address is readable, and any bytes are a valid `T`.
        unsafe { with_exposed_provenance::<T>(self.0).read_unaligned() }
    }

    /// Reads a value, unless the pointer is null.
    pub fn read_optional<T: Plain>(self) -> Option<T> {
        (!self.is_null()).then(|| self.read())
    }

    /// Reads a pointer that is part of the client's arguments. Behind a null pointer is a null pointer.
    pub fn follow(self) -> Self {
        Self(self.read_optional().unwrap_or(0))
    }

    /// Writes a value, unless the pointer is null.
    pub fn write<T: Plain>(self, value: T) {
        if !self.is_null() {
            // SAFETY: the client promises that the address is writable, and no reference of the library points to it.
            unsafe { with_exposed_provenance_mut::<T>(self.0).write_unaligned(value) }
        }
    }

    pub fn read_bytes(self, len: usize) -> Vec<u8> {
        if len == 0 {
            return Vec::new();
        }
        // SAFETY: the client promises that the range is readable, and no other thread runs during the copy.
        unsafe { std::slice::from_raw_parts(with_exposed_provenance(self.0), len) }.to_vec()
    }

    pub fn write_bytes(self, bytes: &[u8]) {
        let start = with_exposed_provenance_mut::<u8>(self.0);
        // SAFETY: the range is writable and belongs to the client, so it does not overlap `bytes`.
        unsafe { start.copy_from_nonoverlapping(bytes.as_ptr(), bytes.len()) }
    }

    /// Reads a C string. A null pointer is an empty one.
    pub fn read_text(self) -> Vec<u8> {
        if self.is_null() {
            return Vec::new();
        }
        // SAFETY: the client promises that the string is readable and terminated.
        unsafe { CStr::from_ptr(with_exposed_provenance(self.0)) }.to_bytes().to_vec()
    }

    /// Reads an array of C strings up to the null pointer that ends it.
    pub fn read_texts(self) -> Vec<Vec<u8>> {
        let texts = (0..).map(|index| self.at(8 * index).follow());
        texts.take_while(|text| !text.is_null()).map(Self::read_text).collect()
    }
}
