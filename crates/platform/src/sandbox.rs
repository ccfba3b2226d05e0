//! Runs client code with a private heap, a clean stack and a controlled environment.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread::JoinHandle;

use crate::allocator::arena::{self, Owner, SANDBOXES};
use crate::environment::{self, Entropy, Perturbation, Usage};
use crate::panics::Unwind;
use crate::seeds::{futures_select, hash_keys};
use crate::stack::{self, Stack};
use crate::{Refusal, panics};

/// Unoptimised libraries need a deep stack.
const HOSTED_STACK_SIZE: usize = 16 << 20;

internal_static! {
    static STACKS: [Mutex<Option<Stack>>; SANDBOXES] = [const { Mutex::new(None) }; SANDBOXES];
    static NEXT: AtomicUsize = AtomicUsize::new(0);
}

/// A heap and a stack for one run at a time.
///
/// Runs in one sandbox see the same addresses on every thread. Stale stack bytes that end up in the padding of a
/// client's values are therefore reproducible.
#[derive(Debug, PartialEq, Eq)]
pub struct Sandbox(usize);

/// Ends the run on this thread when dropped.
struct Run;

impl Run {
    fn begin(sandbox: &Sandbox, perturbation: Perturbation, stack: (usize, usize), descending: bool) -> Self {
        #[cfg(glibc)]
        crate::interpose::link();
        hash_keys::locate();
        futures_select::begin();
        environment::begin(perturbation);
        Refusal::take_recorded();
        arena::begin(sandbox.0, stack, descending);
        Self
    }

    fn usage(&self) -> Usage {
        Usage { selects: futures_select::was_used(), ..environment::usage() }
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        arena::end();
        environment::end();
    }
}

impl Sandbox {
    /// Stands in for the sandbox of a hosted client, which allocates from the system and has its thread's stack.
    pub const UNUSED: Self = Self(SANDBOXES);

    /// Takes the next sandbox of a fixed pool. Two users of the same sandbox take turns.
    pub fn acquire() -> Self {
        let index = NEXT.fetch_add(1, Ordering::Relaxed) % SANDBOXES;
        if let Ok(mut stack) = STACKS[index].try_lock() {
            stack.iter_mut().for_each(Stack::reset);
        }
        Self(index)
    }

    /// Holds the lock that a run in this sandbox needs, so that a child forked meanwhile can release it.
    #[cfg(elf)]
    pub(crate) fn lock_for_fork(&self) -> impl Sized {
        STACKS[self.0].lock()
    }

    /// Runs code whose allocations can be inspected.
    ///
    /// A run that uses more stack than was cleared is repeated, and its result is passed to `discarded`.
    pub fn run<T>(&self, perturbation: Perturbation, code: impl Fn() -> T, mut discarded: impl FnMut(T)) -> (T, Usage) {
        self.with_stack(|stack| {
            loop {
                let run = self.begin(perturbation, stack);
                match stack.run(|| arena::owned_by(Owner::Model, &code)) {
                    Ok(result) => return (result, run.usage()),
                    Err(result) => discarded(result),
                }
            }
        })
    }

    /// Like [`run`](Self::run) for code whose memory is not inspected, which saves clearing its stack.
    pub fn run_uninspected<T>(&self, perturbation: Perturbation, code: impl FnOnce() -> T) -> (T, Usage) {
        self.with_stack(|stack| {
            let run = self.begin(perturbation, stack);
            (stack.run_dirty(|| arena::owned_by(Owner::Model, code)), run.usage())
        })
    }

    fn with_stack<T>(&self, code: impl FnOnce(&mut Stack) -> T) -> T {
        let mut stack = STACKS[self.0].lock().unwrap_or_else(PoisonError::into_inner);
        code(stack.get_or_insert_with(|| Stack::new(self.0)))
    }

    fn begin(&self, perturbation: Perturbation, stack: &Stack) -> Run {
        Run::begin(self, perturbation, stack.range(), matches!(perturbation, Perturbation::All { .. }))
    }
}

/// Runs production code on a new thread, so that its runtime and libraries start with fresh thread-locals.
pub fn run_hosted<T: Send>(
    perturbation: Perturbation,
    entropy: Entropy,
    code: impl FnOnce() -> T + Send,
) -> Result<(T, Usage), Refusal> {
    std::thread::scope(|scope| {
        let thread = hosted_thread().spawn_scoped(scope, || as_hosted(perturbation, entropy, code));
        let result = thread.map_err(no_thread)?.join().expect("panics are caught");
        Ok(result.unwrap_or_else(|unwind| unwind.resume()))
    })
}

/// The thread of a hosted client that outlives the call which started it.
pub type HostedThread = JoinHandle<Result<((), Usage), Unwind>>;

/// Like [`run_hosted`], but does not wait for the code.
pub fn spawn_hosted(
    perturbation: Perturbation,
    entropy: Entropy,
    code: impl FnOnce() + Send + 'static,
) -> Result<HostedThread, Refusal> {
    hosted_thread().spawn(move || as_hosted(perturbation, entropy, code)).map_err(no_thread)
}

fn hosted_thread() -> std::thread::Builder {
    std::thread::Builder::new().stack_size(HOSTED_STACK_SIZE)
}

fn as_hosted<T>(perturbation: Perturbation, entropy: Entropy, code: impl FnOnce() -> T) -> Result<(T, Usage), Unwind> {
    panics::catch(|| {
        let run = Run::begin(&Sandbox::UNUSED, perturbation, (0, 0), false);
        environment::ENTROPY.set(Some(entropy));
        (arena::owned_by(Owner::Hosted, code), run.usage())
    })
}

fn no_thread(error: std::io::Error) -> Refusal {
    let help = "raise the limits on threads and address space (`ulimit -u`, `ulimit -v`)";
    Refusal::limit(format!("the client's thread could not be started: {error}"), help)
}

/// Allocates the simulator's bookkeeping for the current run, which is not part of the client's state.
#[inline(always)]
pub fn simulator<T>(code: impl FnOnce() -> T) -> T {
    if environment::is_hosted_thread() {
        return outside(code);
    }
    if arena::is_running() { allocating_as(Owner::Simulator, code) } else { code() }
}

/// Allocates data that is never freed and that clients may point to.
#[inline(always)]
pub fn forever<T>(code: impl FnOnce() -> T) -> T {
    allocating_as(Owner::Forever, code)
}

/// Allocates data that outlives the run.
#[inline(always)]
pub fn outside<T>(code: impl FnOnce() -> T) -> T {
    allocating_as(Owner::Outside, code)
}

#[inline(always)]
fn allocating_as<T>(owner: Owner, code: impl FnOnce() -> T) -> T {
    wiped(|| arena::owned_by(owner, code))
}

/// Runs simulator code and clears the stack that it used.
///
/// The simulator's stack frames depend on what the process did earlier, such as which names are interned. They must not
/// leak into the padding of the client's values.
#[inline(always)]
pub fn wiped<T>(code: impl FnOnce() -> T) -> T {
    #[inline(never)]
    fn in_own_frame<T>(code: impl FnOnce() -> T) -> T {
        code()
    }
    let result = in_own_frame(code);
    if stack::is_kept_clear() {
        stack::wipe();
    }
    result
}

/// Calls client code and catches its panics.
pub fn call<T>(code: impl FnOnce() -> T) -> std::thread::Result<T> {
    if !arena::is_running() {
        return catch_unwind(AssertUnwindSafe(code));
    }
    if arena::is_hosted() {
        environment::end_spinning();
    } else {
        environment::SPINS.set(0);
        futures_select::pin_order(None);
    }
    hash_keys::pinned(|| {
        if stack::is_kept_clear() { stack::call_clean(code) } else { catch_unwind(AssertUnwindSafe(code)) }
    })
}
