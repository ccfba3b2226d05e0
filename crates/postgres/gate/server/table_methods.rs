//! Wraps the heap's access method, through which the executor opens tables, and writes and locks their rows.
//!
//! An error of the server jumps over the frame of a wrapper, which therefore has nothing to drop.

use std::ffi::{c_char, c_int, c_void};
use std::sync::OnceLock;

use super::patches::replace;
use crate::{footprint, gaps};

type Pointer = *mut c_void;
type SlotCallbacks = unsafe extern "C" fn(relation: Pointer) -> Pointer;
type Insert = unsafe extern "C" fn(Pointer, Pointer, u32, c_int, Pointer);
type InsertSpeculative = unsafe extern "C" fn(Pointer, Pointer, u32, c_int, Pointer, u32);
type MultiInsert = unsafe extern "C" fn(Pointer, Pointer, c_int, u32, c_int, Pointer);
type Delete = unsafe extern "C" fn(Pointer, Pointer, u32, Pointer, Pointer, bool, Pointer, bool) -> c_int;
type Update =
    unsafe extern "C" fn(Pointer, Pointer, Pointer, u32, Pointer, Pointer, bool, Pointer, Pointer, Pointer) -> c_int;
type Lock = unsafe extern "C" fn(Pointer, Pointer, Pointer, Pointer, u32, c_int, c_int, u8, Pointer) -> c_int;

unsafe extern "C" {
    safe fn GetHeapamTableAmRoutine() -> *mut usize;
    fn heap_multi_insert();
    fn IsCatalogRelation(relation: Pointer) -> bool;
    fn get_rel_relkind(id: u32) -> c_char;
}

struct Methods {
    slot_callbacks: SlotCallbacks,
    insert: Insert,
    insert_speculative: InsertSpeculative,
    multi_insert: MultiInsert,
    delete: Delete,
    update: Update,
    lock: Lock,
}

static ORIGINALS: OnceLock<Methods> = OnceLock::new();

pub fn install() {
    ORIGINALS.get_or_init(wrap);
}

/// A `TableAmRoutine` is a tag and then functions. Its first is `slot_callbacks`, and those that write or lock rows
/// surround `multi_insert`.
fn wrap() -> Methods {
    const MIN_ENTRIES: usize = 40;
    let methods = GetHeapamTableAmRoutine();
    // SAFETY: every version has more entries, in that order. The wrappers behave like the originals.
    unsafe {
        let is_multi_insert = |at: &usize| methods.add(*at).read() == heap_multi_insert as *const () as usize;
        let Some(middle) = (5..MIN_ENTRIES - 3).find(is_multi_insert) else { super::exit() };
        Methods {
            slot_callbacks: replace::<SlotCallbacks>(methods.add(1).cast(), slot_callbacks),
            insert: replace::<Insert>(methods.add(middle - 3).cast(), insert),
            insert_speculative: replace::<InsertSpeculative>(methods.add(middle - 2).cast(), insert_speculative),
            multi_insert: replace::<MultiInsert>(methods.add(middle).cast(), multi_insert),
            delete: replace::<Delete>(methods.add(middle + 1).cast(), delete),
            update: replace::<Update>(methods.add(middle + 2).cast(), update),
            lock: replace::<Lock>(methods.add(middle + 3).cast(), lock),
        }
    }
}

/// The relation's `rd_id`, for which the server has only a macro. The checker's self-test verifies its offset.
///
/// # Safety
/// The relation must be open.
unsafe fn id_of(relation: Pointer) -> u32 {
    const OFFSET: usize = 72;
    // SAFETY: a `RelationData` is several times as large, and aligned for pointers.
    unsafe { relation.byte_add(OFFSET).cast::<u32>().read() }
}

/// A statement calls this for each table that it reads or writes, and for each sequence that it scans.
unsafe extern "C" fn slot_callbacks(relation: Pointer) -> Pointer {
    const SEQUENCE: c_char = b'S' as c_char;
    // SAFETY: this is the server's own argument, an open relation, so a transaction is in progress. Looking up its kind
    // opens only catalogs.
    unsafe {
        if !IsCatalogRelation(relation) {
            gaps::table_opens();
            match get_rel_relkind(id_of(relation)) {
                SEQUENCE => footprint::becomes_opaque(),
                _ => footprint::table_opens(id_of(relation)),
            }
        }
        (ORIGINALS.wait().slot_callbacks)(relation)
    }
}

/// Defines wrappers that note a write before it happens, because it may wait or fail.
macro_rules! writers {
    ($(fn $name:ident($($argument:ident: $type:ty),*) $(-> $result:ty)?;)*) => {$(
        unsafe extern "C" fn $name(relation: Pointer, $($argument: $type),*) $(-> $result)? {
            // SAFETY: these are the server's own arguments, of which the first is an open relation.
            unsafe {
                footprint::row_is_written(id_of(relation));
                (ORIGINALS.wait().$name)(relation, $($argument),*)
            }
        }
    )*};
}

writers! {
    fn insert(slot: Pointer, command: u32, options: c_int, bulk: Pointer);
    fn insert_speculative(slot: Pointer, command: u32, options: c_int, bulk: Pointer, token: u32);
    fn multi_insert(slots: Pointer, count: c_int, command: u32, options: c_int, bulk: Pointer);
    fn delete(
        address: Pointer, command: u32, snapshot: Pointer, crosscheck: Pointer, waits: bool, failure: Pointer,
        changes_partition: bool
    ) -> c_int;
    fn update(
        address: Pointer, slot: Pointer, command: u32, snapshot: Pointer, crosscheck: Pointer, waits: bool,
        failure: Pointer, mode: Pointer, indexes: Pointer
    ) -> c_int;
}

unsafe extern "C" fn lock(
    relation: Pointer,
    address: Pointer,
    snapshot: Pointer,
    slot: Pointer,
    command: u32,
    mode: c_int,
    wait_policy: c_int,
    flags: u8,
    failure: Pointer,
) -> c_int {
    /// `TM_WouldBlock`, which only `SKIP LOCKED` gets.
    const WOULD_BLOCK: c_int = 6;
    // SAFETY: these are the server's own arguments, of which the first is an open relation.
    let result = unsafe {
        footprint::row_is_locked(id_of(relation));
        (ORIGINALS.wait().lock)(relation, address, snapshot, slot, command, mode, wait_policy, flags, failure)
    };
    if result == WOULD_BLOCK {
        crate::row_is_skipped();
    }
    result
}
