//! Runs client code with a private heap, a clean stack and a controlled environment.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

use crate::allocator::arena::{self, Owner, SANDBOXES};
use crate::environment::{self, Entropy, Perturbation, Usage};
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
    /// Takes the next sandbox of a fixed pool. Two users of the same sandbox take turns.
    pub fn acquire() -> Self {
        let index = NEXT.fetch_add(1, Ordering::Relaxed) % SANDBOXES;
        if let Ok(mut stack) = STACKS[index].try_lock() {
            stack.iter_mut().for_each(Stack::reset);
        }
        Self(index)
    }

    /// Holds every lock that a run in this sandbox needs, so that a child forked meanwhile can release them.
    #[cfg(elf)]
    pub(crate) fn lock_for_fork(&self) -> impl Sized {
        (STACKS[self.0].lock(), arena::lock_for_fork())
    }

    /// Runs code whose allocations can be inspected.
    ///
    /// A run that uses more stack than was cleared is repeated, and its result is passed to `discarded`.
    pub fn run<T>(&self, perturbation: Perturbation, code: impl Fn() -> T, mut discarded: impl FnMut(T)) -> (T, Usage) {
        let mut stack = STACKS[self.0].lock().unwrap_or_else(PoisonError::into_inner);
        let stack = stack.get_or_insert_with(|| Stack::new(self.0));
        loop {
            let run = Run::begin(self, perturbation, stack.range(), matches!(perturbation, Perturbation::All { .. }));
            match stack.run(|| arena::owned_by(Owner::Model, &code)) {
                Ok(result) => return (result, run.usage()),
                Err(result) => discarded(result),
            }
        }
    }

    /// Runs production code on a new thread, so that its runtime and libraries start with fresh thread-locals.
    pub fn run_hosted<T: Send>(
        &self,
        perturbation: Perturbation,
        entropy: Entropy,
        code: impl FnOnce() -> T + Send,
    ) -> Result<(T, Usage), Refusal> {
        let _exclusive = STACKS[self.0].lock().unwrap_or_else(PoisonError::into_inner);
        let run = || {
            let run = Run::begin(self, perturbation, (0, 0), false);
            environment::ENTROPY.set(Some(entropy));
            (arena::owned_by(Owner::Hosted, code), run.usage())
        };
        std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().stack_size(HOSTED_STACK_SIZE);
            let thread = thread.spawn_scoped(scope, || panics::catch(run)).map_err(|error| {
                let help = "raise the limits on threads and address space (`ulimit -u`, `ulimit -v`)";
                Refusal::limit(format!("the client's thread could not be started: {error}"), help)
            })?;
            Ok(thread.join().expect("panics are caught").unwrap_or_else(|unwind| unwind.resume()))
        })
    }
}

/// Allocates the simulator's bookkeeping for the current run, which is not part of the client's state.
#[inline(always)]
pub fn simulator<T>(code: impl FnOnce() -> T) -> T {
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
    if arena::is_running() && !arena::is_hosted() {
        stack::wipe();
    }
    result
}

/// Calls client code and catches its panics.
pub fn call<T>(code: impl FnOnce() -> T) -> std::thread::Result<T> {
    if !arena::is_running() {
        return catch_unwind(AssertUnwindSafe(code));
    }
    environment::SPINS.set(0);
    if arena::is_hosted() {
        // The memory of a hosted client is never inspected, so stale stack bytes do not matter.
        return hash_keys::pinned(|| catch_unwind(AssertUnwindSafe(code)));
    }
    futures_select::pin_order(None);
    hash_keys::pinned(|| stack::call_clean(code))
}
