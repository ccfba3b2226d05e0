//! Finds the statics that client code may write to, from the executable's symbol table.
//!
//! A stripped executable has no such table. All of its writable data then counts, except Overtake's own.

use std::collections::BTreeSet;
use std::fs::File;
use std::ops::Range;
use std::sync::LazyLock;

use object::read::elf::ElfFile64;
use object::{NativeEndian, Object, ObjectSymbol, ReadCache, SymbolKind};

use crate::allocator::arena;
use crate::bounds::MAX_STATIC_BYTES;
use crate::elf;

/// Crates whose statics do not carry a client's state.
const INTERNAL_CRATES: [&str; 17] = [
    "std",
    "core",
    "alloc",
    "memchr",
    "memmap2",
    "futures_util",
    "overtake",
    "overtake_base",
    "overtake_checker",
    "overtake_host",
    "overtake_models",
    "overtake_platform",
    "overtake_process",
    "overtake_recipes",
    "overtake_sim",
    "overtake_stores",
    "overtake_threads",
];

/// Crates whose statics are counters, caches and registries of the whole process. Resetting a part of a registry would
/// corrupt it.
const INFRASTRUCTURE: [&str; 19] = [
    "ahash",
    "cpufeatures",
    "crossbeam_epoch",
    "crossbeam_utils",
    "foldhash",
    "getrandom",
    "log",
    "mio",
    "mlua",
    "parking_lot_core",
    "rustix",
    "sharded_slab",
    "signal_hook_registry",
    "std_detect",
    "thread_local",
    "tokio",
    "tracing",
    "tracing_core",
    "tracing_subscriber",
];

/// Crates that seed a generator of ids once in each process. That shifts the client's later random numbers, which are
/// no less random for it.
const ID_GENERATORS: [&str; 3] = ["bson", "ulid", "uuid"];

#[derive(Default)]
pub(super) struct ClientStatics {
    pub all: Vec<Range<usize>>,
    /// Those outside [`INFRASTRUCTURE`]. Without symbols there are none.
    pub of_applications: Vec<Range<usize>>,
    /// The addresses of those that belong to [`ID_GENERATORS`].
    pub of_id_generators: BTreeSet<usize>,
    /// The counters from which libraries seed the generators of new threads and runtimes.
    pub seed_counters: Vec<Range<usize>>,
    pub has_symbols: bool,
}

internal_static! {
    pub(super) static CLIENT_STATICS: LazyLock<ClientStatics> = LazyLock::new(|| {
        let writable = writable_data();
        from_symbols(&writable).unwrap_or(ClientStatics { all: writable, ..ClientStatics::default() })
    });
}

fn writable_data() -> Vec<Range<usize>> {
    let writable = elf::segments(|header| header.p_type == libc::PT_LOAD && header.p_flags & libc::PF_W != 0);
    let read_only = elf::segments(|header| header.p_type == libc::PT_GNU_RELRO);
    read_only.into_iter().chain([elf::internal_statics(), arena::tables()]).fold(writable, subtract)
}

fn subtract(ranges: Vec<Range<usize>>, hole: Range<usize>) -> Vec<Range<usize>> {
    let split = |range: Range<usize>| [range.start..range.end.min(hole.start), range.start.max(hole.end)..range.end];
    ranges.into_iter().flat_map(split).filter(|range| !range.is_empty()).collect()
}

fn from_symbols(writable: &[Range<usize>]) -> Option<ClientStatics> {
    let file = ReadCache::new(File::open("/proc/self/exe").ok()?);
    let executable = ElfFile64::<NativeEndian, _>::parse(&file).ok()?;
    let data = || executable.symbols().filter(|symbol| symbol.kind() == SymbolKind::Data);
    // `strip --discard-all` keeps the table, but drops the symbols of Rust's statics.
    data().find(|symbol| symbol.is_local() && elf::internal_statics().contains(&elf::relocate(symbol.address())))?;
    let statics = data().filter(|symbol| (1..=MAX_STATIC_BYTES.get()).contains(&symbol.size())).filter_map(|symbol| {
        let start = elf::relocate(symbol.address());
        writable.iter().find(|range| range.contains(&start))?;
        let path = format!("{:#}", rustc_demangle::try_demangle(symbol.name().ok()?).ok()?);
        (is_client_static(&path) || is_seed_counter(&path)).then(|| (start..start + symbol.size() as usize, path))
    });
    let statics: Vec<_> = statics.collect();
    let select = |test: fn(&str) -> bool| statics.iter().filter(move |(_, path)| test(path)).map(|it| it.0.clone());
    let generates_ids = |path: &str| crates(path).any(|name| ID_GENERATORS.contains(&name));
    Some(ClientStatics {
        all: select(is_client_static).collect(),
        of_applications: select(is_application_static).collect(),
        of_id_generators: select(generates_ids).map(|range| range.start).collect(),
        seed_counters: select(is_seed_counter).filter(|range| matches!(range.len(), 4 | 8)).collect(),
        has_symbols: true,
    })
}

/// The crates that a demangled path names. `<app::Config as core::ops::Deref>::deref::LAZY` names two.
fn crates(path: &str) -> impl Iterator<Item = &str> {
    let paths = path.split(|c: char| !c.is_alphanumeric() && c != '_' && c != ':');
    paths.filter_map(|path| Some(path.split_once("::")?.0)).filter(|name| !name.is_empty())
}

fn is_client_static(path: &str) -> bool {
    crates(path).any(|name| !INTERNAL_CRATES.contains(&name))
}

/// The `select!` of futures and that of tokio each have a counter, and `fastrand` hashes the thread's id.
fn is_seed_counter(path: &str) -> bool {
    let owners = ["futures_util::async_await::random::", "tokio::loom::std::rand::", "ThreadId"];
    path.ends_with("::COUNTER") && owners.iter().any(|owner| path.contains(owner)) && !is_application_static(path)
}

/// The macros of `tracing` and `cpufeatures` put a part of their crate's state into the caller's.
fn is_application_static(path: &str) -> bool {
    let is_from_macro = path.ends_with("CALLSITE") || path.ends_with("cpuid::STORAGE");
    !is_from_macro && crates(path).any(|name| !INTERNAL_CRATES.contains(&name) && !INFRASTRUCTURE.contains(&name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_static_belongs_to_its_crate_whatever_its_modules_are_called() {
        assert!(is_client_static("app::core::COUNTER"));
        assert!(is_client_static("<app::CONFIG as core::ops::deref::Deref>::deref::__stability::LAZY"));
        assert!(is_client_static("<alloc::string::String as app::Id>::next::{{closure}}::LAST"));
        assert!(!is_client_static("std::panicking::HOOK"));
        assert!(!is_client_static("<overtake_base::names::Text as core::default::Default>::default::EMPTY"));
    }

    #[test]
    fn registries_are_not_the_state_of_an_application() {
        assert!(is_application_static("mongodb::cmap::conn::wire::util::next_request_id::REQUEST_ID"));
        assert!(!is_application_static("tokio::runtime::task::id::Id::next::NEXT_ID"));
        assert!(!is_application_static("app::lock::{{closure}}::__CALLSITE"));
    }

    #[test]
    fn without_symbols_everything_but_internal_statics_counts() {
        static CLIENT: std::sync::Mutex<u8> = std::sync::Mutex::new(0);
        let counts = |address: usize| writable_data().iter().any(|range| range.contains(&address));
        assert!(counts(&raw const CLIENT as usize));
        assert!(!counts(&raw const CLIENT_STATICS as usize));
    }
}
