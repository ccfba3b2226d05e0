//! Parallel breadth-first search, level by level. Visited states are kept only as fingerprints.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Barrier, Mutex, RwLock};

use overtake_platform::panics::{self, Unwind};

use super::packed_states::Piece;
use super::table::{Table, fingerprint};
use super::{Limits, Seen, Stopped, Watch, start_thread};
use crate::search::space::{Space, Worker};

/// States whose successors are looked up together.
const BATCH: usize = 64;

/// What the threads share.
struct Shared<'a, S: Space> {
    space: &'a S,
    watch: Watch<'a>,
    table: RwLock<Table>,
    /// The pieces of the current level that no thread has taken yet, and those of the next level.
    level: Mutex<Vec<Piece>>,
    next: Mutex<Vec<Piece>>,
    /// The current and the peak size of all pieces, in bytes.
    pieces: AtomicUsize,
    most_pieces: AtomicUsize,
    seen: Mutex<Seen>,
    barrier: Barrier,
    own_bytes: AtomicUsize,
    panic: Mutex<Option<Unwind>>,
}

/// Visits every state once and evaluates the properties in it. Keeps the frontier, and 8 bytes for each state.
pub fn breadth_first<S: Space>(space: &S, limits: &Limits) -> Seen {
    let threads = limits.threads.max(1);
    let shared = Shared {
        space,
        watch: Watch::new(limits),
        table: RwLock::new(Table::new()),
        level: Mutex::default(),
        next: Mutex::default(),
        pieces: AtomicUsize::new(0),
        most_pieces: AtomicUsize::new(0),
        seen: Mutex::default(),
        barrier: Barrier::new(threads),
        own_bytes: AtomicUsize::new(0),
        panic: Mutex::default(),
    };
    start(&shared);
    std::thread::scope(|scope| {
        for _ in 1..threads {
            start_thread(scope, || work(&shared));
        }
        work(&shared);
    });
    if let Some(panic) = shared.panic.into_inner().expect("panic") {
        panic.resume();
    }
    let table = shared.table.into_inner().expect("table");
    let mut seen = shared.seen.into_inner().expect("seen");
    seen.states = table.states();
    seen.bytes = table.bytes() + shared.most_pieces.into_inner();
    seen.stopped = shared.watch.stopped();
    seen.time = shared.watch.start.elapsed();
    seen
}

fn start<S: Space>(shared: &Shared<'_, S>) {
    let table = shared.table.read().expect("table");
    let mut first = Piece::default();
    for row in shared.space.worker().initial() {
        if table.insert(fingerprint(&row)) {
            table.count(1);
            first.push(&row);
        }
    }
    shared.pieces.fetch_add(first.bytes(), Ordering::Relaxed);
    shared.level.lock().expect("level").push(first);
}

fn work<S: Space>(shared: &Shared<'_, S>) {
    let mut worker = shared.space.worker();
    let width = shared.space.width();
    loop {
        // A panic must not leave the other threads waiting at the barrier. It stops the search, and is resumed after
        // all threads have ended.
        if let Err(panic) = panics::catch(|| expand_level(shared, &mut worker, width)) {
            shared.watch.stop(Stopped::Error);
            shared.panic.lock().expect("panic").get_or_insert(panic);
        }
        shared.own_bytes.fetch_add(worker.bytes(), Ordering::Relaxed);
        if shared.barrier.wait().is_leader() {
            advance_level(shared);
        }
        shared.barrier.wait();
        if shared.level.lock().expect("level").is_empty() || shared.watch.stopped().is_some() {
            return;
        }
        shared.barrier.wait();
    }
}

/// Expands pieces of the level until none is left.
fn expand_level<S: Space>(shared: &Shared<'_, S>, worker: &mut S::Worker<'_>, width: usize) {
    let mut next = Piece::default();
    let mut states: Vec<u32> = Vec::new();
    let mut mine = Seen::default();
    let mut rows: Vec<u32> = Vec::new();
    let mut fingerprints: Vec<u64> = Vec::new();
    'pieces: while !shared.watch.check(shared.space.error().is_some()) {
        let Some(piece) = shared.level.lock().expect("level").pop() else { break };
        piece.unpack(&mut states);
        for batch in states.chunks(BATCH * width) {
            rows.clear();
            fingerprints.clear();
            let stopped = shared.watch.check(shared.space.error().is_some());
            if stopped || !make_room(shared, batch.len() / width * 64) {
                break 'pieces;
            }
            worker.prepare(batch);
            let table = shared.table.read().expect("table");
            for row in batch.chunks_exact(width) {
                let expanded = worker.expand(row, |_, notified, next| {
                    rows.extend_from_slice(next);
                    mine.notified = mine.notified.max(notified);
                });
                for next in rows[fingerprints.len() * width..].chunks_exact(width) {
                    let print = fingerprint(next);
                    table.touch(print);
                    fingerprints.push(print);
                }
                mine.violated |= expanded.violated;
                mine.reached |= expanded.reached;
            }
            mine.transitions += fingerprints.len();
            let mut inserted = 0;
            table.insert_all(&fingerprints, |i| {
                inserted += 1;
                next.push(&rows[i * width..(i + 1) * width]);
                if next.is_full(width) {
                    add_to_next_level(shared, std::mem::replace(&mut next, Piece::reserved()));
                }
            });
            table.count(inserted);
        }
        shared.pieces.fetch_sub(piece.bytes(), Ordering::Relaxed);
        if !shared.watch.limits.every_property && mine.violated != 0 {
            shared.watch.stop(Stopped::Violation);
        }
    }
    if next.rows() > 0 {
        add_to_next_level(shared, next);
    }
    let mut seen = shared.seen.lock().expect("seen");
    seen.transitions += mine.transitions;
    seen.violated |= mine.violated;
    seen.reached |= mine.reached;
    seen.notified = seen.notified.max(mine.notified);
}

/// Adds a piece to the next level.
fn add_to_next_level<S: Space>(shared: &Shared<'_, S>, piece: Piece) {
    let bytes = shared.pieces.fetch_add(piece.bytes(), Ordering::Relaxed) + piece.bytes();
    shared.most_pieces.fetch_max(bytes, Ordering::Relaxed);
    shared.next.lock().expect("next").push(piece);
}

/// Grows the table until `more` states fit. Returns false if the search must stop, as at the memory limit.
fn make_room<S: Space>(shared: &Shared<'_, S>, more: usize) -> bool {
    let values = shared.space.bytes() + shared.pieces.load(Ordering::Relaxed);
    if values > shared.watch.limits.memory {
        shared.watch.stop(Stopped::Memory);
        return false;
    }
    {
        let table = shared.table.read().expect("table");
        shared.watch.counts(table.states());
        if shared.watch.stopped().is_some() {
            return false;
        }
        if !table.must_grow(more) {
            return true;
        }
    }
    let mut table = shared.table.write().expect("table");
    while table.must_grow(more) {
        if values + table.bytes_to_grow_on(shared.watch.limits.threads) > shared.watch.limits.memory {
            shared.watch.stop(Stopped::Memory);
            return false;
        }
        table.grow_on(shared.watch.limits.threads);
    }
    true
}

/// Makes the next level the current one. One thread runs this while the others wait.
fn advance_level<S: Space>(shared: &Shared<'_, S>) {
    let next = std::mem::take(&mut *shared.next.lock().expect("next"));
    let new: usize = next.iter().map(Piece::rows).sum();
    *shared.level.lock().expect("level") = next;
    let table = shared.table.read().expect("table");
    let own = shared.own_bytes.swap(0, Ordering::Relaxed);
    let bytes = table.bytes() + shared.pieces.load(Ordering::Relaxed) + own + shared.space.bytes();
    let mut seen = shared.seen.lock().expect("seen");
    seen.depth += 1;
    seen.frontier = seen.frontier.max(new);
    let progress = &shared.watch.limits.progress;
    progress.states.store(table.states(), Ordering::Relaxed);
    progress.depth.store(seen.depth, Ordering::Relaxed);
    progress.frontier.store(new, Ordering::Relaxed);
    progress.bytes.store(bytes, Ordering::Relaxed);
    if bytes > shared.watch.limits.memory {
        shared.watch.stop(Stopped::Memory);
    }
    if shared.watch.limits.depth.is_some_and(|most| seen.depth > most) {
        shared.watch.stop(Stopped::Error);
    }
}
