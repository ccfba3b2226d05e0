//! Futexes, on which all of the C library's locks, condition variables and semaphores rest.

use crate::abi::error::{EAGAIN, EDEADLK, ENOSYS, EPERM, ETIMEDOUT};
use crate::raw::context::Call;
use crate::raw::{Global, UserPtr};
use crate::{clock, threads};

const WAIT: usize = 0;
const WAKE: usize = 1;
const REQUEUE: usize = 3;
const CMP_REQUEUE: usize = 4;
const WAKE_OP: usize = 5;
const LOCK_PI: usize = 6;
const UNLOCK_PI: usize = 7;
const TRYLOCK_PI: usize = 8;
const WAIT_BITSET: usize = 9;
const WAKE_BITSET: usize = 10;
const LOCK_PI2: usize = 13;
const PRIVATE: usize = 128;
const REALTIME: usize = 256;

/// The bits of a futex that has an owner.
const HAS_WAITERS: u32 = 1 << 31;
const OWNER_DIED: u32 = 1 << 30;
const OWNER: u32 = OWNER_DIED - 1;

struct Waiter {
    thread: u32,
    address: UserPtr,
    bits: u32,
}

/// The longest waiting comes first.
static WAITERS: Global<Vec<Waiter>> = Global::new(Vec::new());

pub fn handle(call: &Call<'_>) -> isize {
    let ([_, operation, value, _, _, bits], address, timeout) = (call.arguments(), call.pointer(0), call.pointer(3));
    let clock = if operation & REALTIME != 0 { clock::REALTIME } else { clock::MONOTONIC };
    let time = || timeout.read_optional();
    match operation & (PRIVATE - 1) {
        WAIT => wait(call, u32::MAX, time().map(clock::after)),
        WAIT_BITSET => wait(call, bits as u32, time().map(|time| clock::at(clock, time))),
        // The kernel wakes one waiter even if asked for none.
        WAKE => wake(address, (value as u32).max(1) as usize, u32::MAX),
        WAKE_BITSET => wake(address, (value as u32).max(1) as usize, bits as u32),
        CMP_REQUEUE if address.read::<u32>() != bits as u32 => EAGAIN,
        // Waiters must cope with spurious wake-ups.
        REQUEUE | CMP_REQUEUE => wake(address, usize::MAX, u32::MAX),
        WAKE_OP => wake_both(call),
        LOCK_PI => lock(address, time().map(|time| clock::at(clock::REALTIME, time))),
        LOCK_PI2 => lock(address, time().map(|time| clock::at(clock, time))),
        TRYLOCK_PI => try_lock(address).unwrap_or(EAGAIN),
        UNLOCK_PI if address.read::<u32>() & OWNER != threads::current() => EPERM,
        UNLOCK_PI => {
            address.write(0u32);
            0
        }
        _ => ENOSYS,
    }
}

pub fn is_wake(operation: usize) -> bool {
    matches!(operation & (PRIVATE - 1), WAKE | WAKE_BITSET)
}

/// Changes the second futex, and wakes its waiters too if its old value passes a test.
fn wake_both(call: &Call<'_>) -> isize {
    let ([_, _, most, most_of_second, _, code], second) = (call.arguments().map(|it| it as u32), call.pointer(4));
    let (old, operand, compared) = (second.read::<u32>() as i32, (code as i32) << 8 >> 20, (code as i32) << 20 >> 20);
    let operand = if code >> 31 != 0 { 1 << (operand & 31) } else { operand };
    let results = [operand, old.wrapping_add(operand), old | operand, old & !operand, old ^ operand];
    let tests = [old == compared, old != compared, old < compared, old <= compared, old > compared, old >= compared];
    let (Some(new), Some(passes)) = (results.get(code as usize >> 28 & 7), tests.get(code as usize >> 24 & 15)) else {
        return ENOSYS;
    };
    second.write(*new as u32);
    wake(call.pointer(0), most.max(1) as usize, u32::MAX)
        + if *passes { wake(second, most_of_second.max(1) as usize, u32::MAX) } else { 0 }
}

/// Takes a futex that holds the id of its owner, unless another thread has it. All threads have the same priority.
fn try_lock(address: UserPtr) -> Option<isize> {
    let word = address.read::<u32>();
    match word & OWNER {
        0 => address.write(word & OWNER_DIED | threads::current()),
        owner if owner == threads::current() => return Some(EDEADLK),
        // The owner will then release it with a system call, after which the waiters try again.
        _ => address.write(word | HAS_WAITERS),
    }
    (word & OWNER == 0).then_some(0)
}

fn lock(address: UserPtr, deadline: Option<u64>) -> isize {
    threads::wait(deadline, u64::MAX, || try_lock(address)).unwrap_or(ETIMEDOUT)
}

/// Marks the robust mutexes on the list of the running thread, which exits.
pub fn abandon(list: UserPtr) {
    const MAX_ENTRIES: usize = 2048;
    // The lowest bit of a link says that the mutex inherits priority.
    let entries = std::iter::successors(Some(list), |entry| Some(entry.follow().aligned(2)));
    for entry in entries.skip(1).take(MAX_ENTRIES).take_while(|entry| *entry != list && !entry.is_null()) {
        let address = entry.at(list.at(8).read());
        if address.read::<u32>() & OWNER == threads::current() {
            address.write(address.read::<u32>() & HAS_WAITERS | OWNER_DIED);
            wake(address, 1, u32::MAX);
        }
    }
}

fn wait(call: &Call<'_>, bits: u32, deadline: Option<u64>) -> isize {
    let ([_, operation, value, ..], address) = (call.arguments(), call.pointer(0));
    let has_changed = || address.read::<u32>() != value as u32;
    if has_changed() {
        return EAGAIN;
    }
    let thread = threads::current();
    WAITERS.with(|all| all.push(Waiter { thread, address, bits }));
    let is_woken = || WAITERS.with(|all| all.iter().all(|waiter| waiter.thread != thread));
    let result = match operation & PRIVATE {
        // Another process cannot reach this list.
        0 => threads::wait(deadline, call.signal_mask(), || (is_woken() || has_changed()).then_some(0)),
        _ => threads::park(deadline, call.signal_mask(), || is_woken().then_some(0)),
    };
    WAITERS.with(|all| all.retain(|waiter| waiter.thread != thread));
    result.unwrap_or_else(|ended| ended.or_timed_out(ETIMEDOUT))
}

pub fn wake(address: UserPtr, most: usize, bits: u32) -> isize {
    let mut woken = 0;
    WAITERS.with(|all| {
        all.retain(|waiter| {
            let wakes = woken < most && waiter.address == address && waiter.bits & bits != 0;
            if wakes {
                woken += 1;
                threads::unpark(waiter.thread);
            }
            !wakes
        });
    });
    woken as isize
}

/// Forgets the waiters, which do not exist in a forked child.
pub fn clear() {
    WAITERS.with(Vec::clear);
}
