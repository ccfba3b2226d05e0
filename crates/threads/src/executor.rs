//! Runs futures on the calling thread, and parks it while they are pending.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use crate::error::Error;
use crate::sync::Threads;
use crate::wake::{INTERRUPT, WakeCell};

/// The equivalent of Java's interrupt flag. It ends a thread's current or next wait, and stays set.
pub struct Interrupt<S: Threads>(S::Mutex<Flag<S>>);

/// Whether it is set, and the thread that waits.
type Flag<S> = (bool, Option<Arc<WakeCell<S>>>);

impl<S: Threads> Interrupt<S> {
    /// Creates a flag that is not set.
    pub fn new() -> Self {
        Self(S::mutex("interrupt", (false, None)))
    }

    /// Sets the flag, and wakes the waiting thread.
    pub fn interrupt(&self) {
        let mut state = S::lock(&self.0);
        state.0 = true;
        let waiting = state.1.clone();
        drop(state);
        if let Some(cell) = waiting {
            cell.post(INTERRUPT);
        }
    }

    /// Whether it is set.
    pub fn is_set(&self) -> bool {
        S::lock(&self.0).0
    }

    /// Registers the cell on which a thread waits, unless the flag is already set.
    fn waits(&self, cell: Option<Arc<WakeCell<S>>>) -> Result<(), Error> {
        let mut state = S::lock(&self.0);
        state.1 = cell;
        if state.0 { Err(Error::Interrupted) } else { Ok(()) }
    }
}

impl<S: Threads> Default for Interrupt<S> {
    fn default() -> Self {
        Self::new()
    }
}

/// Whether it has fired.
type Timer = Cell<bool>;
type Task = Pin<Box<dyn Future<Output = ()>>>;

/// The tasks and timers that a thread runs alongside a future.
#[derive(Clone, Default)]
pub struct Tasks {
    tasks: Rc<RefCell<Vec<Task>>>,
    timers: Rc<RefCell<Vec<Weak<Timer>>>>,
}

impl Tasks {
    /// Adds a task.
    pub fn push(&self, task: impl Future<Output = ()> + 'static) {
        self.tasks.borrow_mut().push(Box::pin(task));
    }

    /// Completes at any moment, because the search has no clock.
    pub async fn sleep(&self) {
        let timer = Rc::new(Timer::new(false));
        self.timers.borrow_mut().push(Rc::downgrade(&timer));
        poll_fn(|_| if timer.get() { Poll::Ready(()) } else { Poll::Pending }).await;
    }

    /// Polls each task, and returns whether all have finished.
    pub fn poll(&self, context: &mut Context<'_>) -> bool {
        let mut waiting = Vec::new();
        loop {
            let round = self.tasks.take();
            if round.is_empty() {
                break;
            }
            for mut task in round {
                if task.as_mut().poll(context).is_pending() {
                    waiting.push(task);
                }
            }
        }
        let over = waiting.is_empty();
        self.tasks.borrow_mut().extend(waiting);
        over
    }

    /// Waits until the cell is posted to or a timer is due, and returns the notes.
    pub fn wait<S: Threads>(&self, cell: &WakeCell<S>) -> usize {
        let mut timers: Vec<Rc<Timer>> = self.timers.borrow().iter().filter_map(Weak::upgrade).collect();
        timers.retain(|timer| !timer.get());
        *self.timers.borrow_mut() = timers.iter().map(Rc::downgrade).collect();
        if timers.is_empty() {
            return cell.wait();
        }
        if let Some(notes) = cell.wait_timeout() {
            return notes;
        }
        timers[S::choose(timers.len(), |which| format!("timer {} is the first", which + 1))].set(true);
        0
    }
}

/// Runs the future and its tasks to completion on the calling thread. An interrupt drops the future and the tasks.
pub fn block_on<S: Threads, F: Future>(
    tasks: &Tasks,
    interrupt: Option<&Interrupt<S>>,
    future: F,
) -> Result<F::Output, Error> {
    let waits = |cell| interrupt.map_or(Ok(()), |interrupt| interrupt.waits(cell));
    waits(None)?;
    let mut cell = None;
    let mut future = pin!(future);
    let mut output = None;
    loop {
        // The first look costs no cell: most calls are answered at once.
        let waker = cell.as_ref().map_or(Waker::noop().clone(), |cell: &Arc<WakeCell<S>>| Waker::from(cell.clone()));
        let mut context = Context::from_waker(&waker);
        if output.is_none()
            && let Poll::Ready(ready) = future.as_mut().poll(&mut context)
        {
            output = Some(ready);
        }
        if tasks.poll(&mut context)
            && let Some(output) = output.take()
        {
            return Ok(output);
        }
        match &cell {
            None => {
                let new = Arc::new(WakeCell::new());
                waits(Some(new.clone()))?;
                cell = Some(new);
            }
            Some(cell) if tasks.wait(cell) & INTERRUPT != 0 => return Err(Error::Interrupted),
            Some(_) => {}
        }
    }
}
