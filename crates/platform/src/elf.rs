//! The segments of the running executable.
#![allow(unsafe_code, reason = "the kernel passes the program headers as an address")]

use std::ops::Range;

/// The program headers.
pub fn headers() -> &'static [libc::Elf64_Phdr] {
    // SAFETY: the auxiliary vector gives the address and number of the headers, which stay mapped and never change.
    unsafe {
        match (libc::getauxval(libc::AT_PHDR), libc::getauxval(libc::AT_PHNUM)) {
            (0, _) => &[],
            (address, count) => std::slice::from_raw_parts(address as *const libc::Elf64_Phdr, count as usize),
        }
    }
}

/// Translates an address in the file to one in memory.
pub fn relocate(address: u64) -> usize {
    let own = headers().iter().find(|header| header.p_type == libc::PT_PHDR);
    let bias = own.map_or(0, |own| (headers().as_ptr() as u64).wrapping_sub(own.p_vaddr));
    address.wrapping_add(bias) as usize
}

/// The addresses of the segments that match.
pub fn segments(matches: impl Fn(&libc::Elf64_Phdr) -> bool) -> Vec<Range<usize>> {
    let range = |header: &libc::Elf64_Phdr| relocate(header.p_vaddr)..relocate(header.p_vaddr + header.p_memsz);
    headers().iter().filter(|header| matches(header)).map(range).collect()
}

/// The addresses of everything declared with `internal_static!`.
pub fn internal_statics() -> Range<usize> {
    // SAFETY: the linker defines both symbols for a section whose name is an identifier. They are never read.
    unsafe extern "C" {
        static __start_overtake_statics: u8;
        static __stop_overtake_statics: u8;
    }
    &raw const __start_overtake_statics as usize..&raw const __stop_overtake_statics as usize
}
