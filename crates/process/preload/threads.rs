//! The client's threads, as coroutines on one kernel thread.
//!
//! A thread runs until it blocks. A blocked thread checks its own condition again whenever anything may have changed,
//! which is after each system call of another thread and at the start of each turn. Threads take turns round-robin.
//! One that is *parked* on a futex is passed over until it is woken, its wait ends or a signal is pending.

use crate::abi::error::EINTR;
use crate::network::relay;
use crate::raw::context::{Call, Suspended};
use crate::raw::{Global, UserPtr, sys};
use crate::wire::{FIRST_PROCESS_ID, PROCESS_IDS};
use crate::{clock, control, futex, identity, signals, spin, timers};

/// Above every real thread id, so that an id in a copy of the process never meets a real one.
const FIRST_ID: u32 = FIRST_PROCESS_ID + PROCESS_IDS;

/// The JVM's own threads. Their periodic timers do not concern the program, so time never passes just for them.
const HOUSEKEEPING: [&[u8]; 10] = [
    b"VM Thread",
    b"VM Periodic",
    b"C1 Compiler",
    b"C2 Compiler",
    b"Sweeper thread",
    b"Monitor Deflat",
    b"Service Thread",
    b"Common-Cleaner",
    b"GC Thread",
    b"G1 ",
];

/// The one of them that ends the JVM. It first waits for threads in native code, in steps of 10 ms, and those count.
const VM_THREAD: &[u8] = HOUSEKEEPING[0];
const MAX_EXIT_STEP: u64 = 20;

#[derive(Default)]
struct Thread {
    id: u32,
    /// `None` for the running thread.
    suspended: Option<Suspended>,
    /// The futex that `pthread_join` waits on.
    exit_futex: UserPtr,
    /// The epoch in which the thread last found that it cannot go on.
    blocked_in: u64,
    /// The end of its wait, if time may pass just for that.
    deadline: Option<u64>,
    /// The time until which it is parked.
    parked_until: u64,
    /// The head of the list of the robust mutexes that it holds.
    robust_list: UserPtr,
    is_housekeeping: bool,
    is_vm_thread: bool,
    /// Its calls of `poll` and the like since it last blocked.
    polls: u32,
}

struct Scheduler {
    /// The oldest comes first.
    threads: Vec<Thread>,
    current: u32,
    /// Counts the events that may unblock a thread.
    epoch: u64,
    turn_began_in: u64,
    idle_in: u64,
    is_newest_first: bool,
    created: u32,
}

static SCHEDULER: Global<Scheduler> = Global::new(Scheduler {
    threads: Vec::new(),
    current: 0,
    epoch: 1,
    turn_began_in: 0,
    idle_in: 0,
    is_newest_first: false,
    created: 0,
});

impl Scheduler {
    fn thread(&mut self, id: u32) -> Option<&mut Thread> {
        self.threads.iter_mut().find(|thread| thread.id == id)
    }

    fn running(&mut self) -> &mut Thread {
        self.thread(self.current).expect("the running thread exists")
    }

    /// The thread that runs after the given one, or first in a turn.
    fn next(&self, after: Option<u32>, has_signals: bool) -> Option<&Thread> {
        let now = if has_signals { u64::MAX } else { clock::now() };
        let ready = || self.threads.iter().filter(|it| it.blocked_in != self.epoch && it.parked_until <= now);
        match self.is_newest_first {
            false => ready().find(|thread| after.is_none_or(|id| thread.id > id)).or_else(|| ready().next()),
            true => ready().rfind(|thread| after.is_none_or(|id| thread.id < id)).or_else(|| ready().next_back()),
        }
    }

    fn deadline(&self) -> Option<u64> {
        self.threads.iter().filter_map(|thread| thread.deadline).chain(timers::deadline()).min()
    }
}

/// Registers the only thread of a process that was just executed or forked.
pub fn keep_only_this_one() {
    // The C library has already stored the real id.
    let id = sys::gettid() as u32;
    SCHEDULER.with(|it| (it.threads, it.current) = (vec![Thread { id, ..Thread::default() }], id));
}

pub fn begin_turn(is_newest_first: bool) {
    SCHEDULER.with(|it| {
        it.epoch += 1;
        (it.turn_began_in, it.is_newest_first) = (it.epoch, is_newest_first);
    });
}

pub fn is_newest_first() -> bool {
    SCHEDULER.with(|it| it.is_newest_first)
}

/// Notes that blocked threads may be able to go on.
pub fn note_progress() {
    SCHEDULER.with(|it| it.epoch += 1);
}

pub fn current() -> u32 {
    SCHEDULER.with(|it| it.current)
}

/// The oldest thread.
pub fn first() -> u32 {
    SCHEDULER.with(|it| it.threads.first().map_or(it.current, |thread| thread.id))
}

/// Whether the current thread is running. Between turns, it only holds the stack on which the library waits.
pub fn is_running() -> bool {
    SCHEDULER.with(|it| it.epoch != it.idle_in)
}

/// The id that `gettid` returns. That of the main thread is the process id.
pub fn public_id() -> isize {
    let id = current();
    (if id < FIRST_ID { identity::process_id() } else { id }) as isize
}

/// The thread that the client means by an id.
pub fn find(id: usize) -> Option<u32> {
    let is_main = id as u32 == identity::process_id();
    let is_meant = |thread: &u32| if is_main { *thread < FIRST_ID } else { *thread == id as u32 };
    SCHEDULER.with(|it| it.threads.iter().map(|thread| thread.id).find(is_meant))
}

pub fn set_name(name: &[u8]) {
    let is_housekeeping = HOUSEKEEPING.iter().any(|known| name.starts_with(known));
    let is_vm_thread = name.starts_with(VM_THREAD);
    SCHEDULER.with(|it| (it.running().is_housekeeping, it.running().is_vm_thread) = (is_housekeeping, is_vm_thread));
    clock::set_housekeeping(is_housekeeping);
}

/// The kernel looks after the main thread's list when the process ends.
pub fn set_robust_list(call: &Call<'_>) -> isize {
    SCHEDULER.with(|it| it.running().robust_list = call.pointer(0));
    if current() < FIRST_ID { call.forward() } else { 0 }
}

/// `clone` with `CLONE_THREAD`.
pub fn spawn(call: &Call<'_>) -> isize {
    const PARENT_SETTID: usize = 0x10_0000;
    const CHILD_CLEARTID: usize = 0x20_0000;
    let (flags, parent_id, child_id) = (call.arguments()[0], call.pointer(2), call.pointer(3));
    SCHEDULER.with(|it| {
        let id = FIRST_ID + it.created;
        it.created += 1;
        if flags & PARENT_SETTID != 0 {
            parent_id.write(id);
        }
        let exit_futex = if flags & CHILD_CLEARTID != 0 { child_id } else { UserPtr::NULL };
        it.threads.push(Thread { id, suspended: Some(call.new_thread()), exit_futex, ..Thread::default() });
        id as isize
    })
}

pub fn exit(code: usize) -> ! {
    futex::abandon(SCHEDULER.with(|it| it.running().robust_list));
    let (exit_futex, is_last) = SCHEDULER.with(|it| {
        let (exit_futex, current) = (it.running().exit_futex, it.current);
        it.threads.retain(|thread| thread.id != current);
        (exit_futex, it.threads.is_empty())
    });
    if is_last {
        sys::exit(code);
    }
    exit_futex.write(0u32);
    futex::wake(exit_futex, usize::MAX, u32::MAX);
    loop {
        schedule();
    }
}

/// Counts a call of `poll` or the like, and returns whether the thread has made many without blocking.
pub fn has_polled_often() -> bool {
    const MAX_POLLS: u32 = 64;
    SCHEDULER.with(|it| {
        it.running().polls = it.running().polls.saturating_add(1);
        it.running().polls > MAX_POLLS
    })
}

/// Lets the other threads run.
pub fn yield_now() {
    SCHEDULER.with(|it| it.running().blocked_in = 0);
    schedule();
}

/// Why a wait ended without a result.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Ended {
    TimedOut,
    /// A signal handler has run.
    Interrupted {
        restarts: bool,
    },
}

impl Ended {
    /// The result of a call that is not restarted.
    pub fn or_timed_out(self, result: isize) -> isize {
        if self == Self::TimedOut { result } else { EINTR }
    }
}

/// Blocks the running thread until `attempt` succeeds. Signals outside `mask` interrupt it.
pub fn wait<T>(deadline: Option<u64>, mask: u64, attempt: impl FnMut() -> Option<T>) -> Result<T, Ended> {
    block(deadline, 0, mask, attempt)
}

/// Like [`wait`], if `attempt` can succeed only after [`unpark`].
pub fn park<T>(deadline: Option<u64>, mask: u64, attempt: impl FnMut() -> Option<T>) -> Result<T, Ended> {
    block(deadline, deadline.unwrap_or(u64::MAX), mask, attempt)
}

pub fn unpark(id: u32) {
    SCHEDULER.with(|it| it.thread(id).into_iter().for_each(|thread| thread.parked_until = 0));
}

fn block<T>(
    deadline: Option<u64>,
    parked_until: u64,
    mask: u64,
    mut attempt: impl FnMut() -> Option<T>,
) -> Result<T, Ended> {
    // A thread that has only just started may have signals.
    signals::raise_posted();
    let turn = SCHEDULER.with(|it| it.turn_began_in);
    let is_short = deadline.is_some_and(|deadline| deadline <= clock::now() + MAX_EXIT_STEP);
    let counts = SCHEDULER.with(|it| !it.running().is_housekeeping || it.running().is_vm_thread && is_short);
    let counted = deadline.filter(|_| counts);
    let result = loop {
        if let Some(result) = attempt() {
            break Ok(result);
        }
        if let Some(restarts) = signals::deliver(mask) {
            break Err(Ended::Interrupted { restarts });
        }
        if deadline.is_some_and(|deadline| deadline <= clock::now()) {
            break Err(Ended::TimedOut);
        }
        SCHEDULER.with(|it| (it.running().blocked_in, it.running().deadline) = (it.epoch, counted));
        SCHEDULER.with(|it| it.running().parked_until = parked_until);
        schedule();
        SCHEDULER.with(|it| (it.running().deadline, it.running().polls, it.running().parked_until) = (None, 0, 0));
    };
    if SCHEDULER.with(|it| it.turn_began_in) != turn {
        spin::note_rest();
    }
    result
}

/// Runs other threads, and waits for the checker if there are none, until it is this thread's turn again.
fn schedule() {
    signals::withdraw();
    let mut after = Some(current());
    let id = loop {
        let has_signals =
            SCHEDULER.with(|it| it.threads.iter().any(|it| it.parked_until > 0)) && signals::are_pending();
        if let Some(next) = SCHEDULER.with(|it| it.next(after, has_signals).map(|next| next.id)) {
            break next;
        }
        if relay::drain() | relay::flush() {
            note_progress();
            continue;
        }
        let (deadline, has_run) = SCHEDULER.with(|it| (it.deadline(), it.epoch != it.turn_began_in));
        SCHEDULER.with(|it| it.idle_in = it.epoch);
        control::idle(deadline, has_run);
        after = None;
    };
    if id != current() {
        let (previous, next) = SCHEDULER.with(|it| {
            let previous = std::mem::replace(&mut it.current, id);
            clock::set_housekeeping(it.running().is_housekeeping);
            (previous, it.running().suspended.take().expect("only one thread runs"))
        });
        // A thread that has exited is not kept.
        next.resume(|own| SCHEDULER.with(|it| _ = it.thread(previous).map(|thread| thread.suspended = Some(own))));
    }
    signals::raise_posted();
}
