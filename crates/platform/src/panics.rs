//! Overtake's panic hook. It silences panics that a check reports itself, and passes on all others.

use std::any::Any;
use std::cell::Cell;
use std::fmt;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use crate::Refusal;
use crate::allocator::arena::{self, Owner};
use crate::refusal::{IS_CAUGHT, PANIC_PREFIX};

thread_local! {
    /// The source location of this thread's latest silenced panic.
    static LOCATION: Cell<Option<String>> = const { Cell::new(None) };
    /// The user's callback that this panic unwound through.
    static CALLBACK: Cell<Option<&'static str>> = const { Cell::new(None) };
    /// The first panic of the hosted client on this thread.
    static HOSTED: Cell<Option<String>> = const { Cell::new(None) };
}

internal_static! {
    static HOOK: Once = Once::new();
}

/// Why code unwound.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unwind {
    /// The code called [`Refusal::raise`].
    Refused(Refusal),
    /// The code panicked.
    Panicked(Panic),
}

/// An ordinary panic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Panic {
    /// The message.
    pub message: String,
    /// `file:line`, if the hook saw the panic.
    pub location: Option<String>,
    /// The name given to [`in_callback`], if the panic came from there.
    pub callback: Option<&'static str>,
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.location {
            Some(location) => write!(f, "panicked at {location}: {}", self.message),
            None => write!(f, "panicked: {}", self.message),
        }
    }
}

impl Unwind {
    /// Classifies a payload. Call this on the thread that caught it.
    pub fn from_payload(payload: &(dyn Any + Send)) -> Self {
        let (location, callback) = (LOCATION.take(), CALLBACK.take());
        if let Some(unwind) = payload.downcast_ref::<Self>() {
            return unwind.clone();
        }
        if let Some(refusal) = payload.downcast_ref::<Refusal>() {
            return Self::Refused(refusal.clone());
        }
        // The prefix is released as `overtake_sim::names::LIMIT`: third-party host runtimes refuse a run with it.
        match message(payload).strip_prefix(PANIC_PREFIX) {
            Some(evidence) => Self::Refused(Refusal::limit(evidence, "keep that operation out of the checked code")),
            None => Self::Panicked(Panic { message: message(payload).into(), location, callback }),
        }
    }

    /// Continues to unwind, possibly on another thread.
    pub fn resume(self) -> ! {
        match self {
            Self::Refused(refusal) => refusal.raise(),
            Self::Panicked(_) if IS_CAUGHT.get() => panic::resume_unwind(Box::new(self)),
            Self::Panicked(panic) => panic!("{panic}"),
        }
    }
}

/// The message of a panic.
pub fn message(payload: &(dyn Any + Send)) -> &str {
    let owned = payload.downcast_ref::<String>().map(String::as_str);
    owned.or(payload.downcast_ref::<&str>().copied()).unwrap_or("panic")
}

pub(crate) fn install_hook() {
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !IS_CAUGHT.get() {
                return previous(info);
            }
            if arena::is_hosted() {
                HOSTED.set(HOSTED.take().or_else(|| Some(message(info.payload()).into())));
            }
            let location = || info.location().map(|at| format!("{}:{}", at.file(), at.line()));
            LOCATION.set(arena::owned_by(Owner::Outside, location));
            CALLBACK.set(None);
        }));
    });
}

/// Runs `install`, which sets a library's own panic hook, and then discards that hook.
pub fn discard_hook_of(install: impl FnOnce()) {
    install_hook();
    let ours = std::sync::Arc::new(panic::take_hook());
    let restore = || {
        let ours = ours.clone();
        panic::set_hook(Box::new(move |info| ours(info)));
    };
    // Checks on other threads rely on the hook meanwhile.
    restore();
    install();
    restore();
}

/// Runs code whose panics on this thread are not printed. The caller catches and reports them.
pub fn silenced<T>(code: impl FnOnce() -> T) -> T {
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            IS_CAUGHT.set(self.0);
        }
    }
    install_hook();
    let _restore = Restore(IS_CAUGHT.replace(true));
    code()
}

/// Runs code, and returns its panic or refusal instead of printing it.
pub fn catch<T>(code: impl FnOnce() -> T) -> Result<T, Unwind> {
    silenced(|| panic::catch_unwind(AssertUnwindSafe(code))).map_err(|payload| Unwind::from_payload(&*payload))
}

/// Runs Overtake's own code in the middle of a client's, so that a panic is not blamed on the client.
pub fn in_checker<T>(code: impl FnOnce() -> T) -> T {
    catch(code).unwrap_or_else(|unwind| match unwind {
        Unwind::Refused(refusal) => refusal.raise(),
        Unwind::Panicked(panic) => Refusal::internal(format!("Overtake {panic}")).raise(),
    })
}

/// Runs a user's callback in the middle of Overtake's code, so that a panic is not blamed on Overtake.
#[inline]
pub fn in_callback<T>(name: &'static str, callback: impl FnOnce() -> T) -> T {
    struct Blame(&'static str);
    impl Drop for Blame {
        fn drop(&mut self) {
            CALLBACK.set(Some(self.0));
        }
    }
    let blame = Blame(name);
    let result = callback();
    std::mem::forget(blame);
    result
}

/// Takes the first panic of the hosted client on this thread. tokio does not propagate the panics of its tasks.
pub fn take_hosted() -> Option<String> {
    HOSTED.take()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::refusal::Cause;

    #[test]
    fn refusals_callbacks_and_bugs_are_told_apart() {
        let refusal = Refusal::limit("13 clients", "use 12");
        assert_eq!(catch(|| refusal.clone().raise()), Err::<(), _>(Unwind::Refused(refusal)));

        let Err::<(), _>(Unwind::Panicked(panic)) = catch(|| in_callback("total", || panic!("no cart"))) else {
            panic!("the callback panics");
        };
        assert_eq!((&*panic.message, panic.callback), ("no cart", Some("total")));
        assert!(panic.location.unwrap().contains("panics.rs:"));

        let bug = catch::<()>(|| in_checker(|| panic!("overflow")));
        assert!(matches!(bug, Err(Unwind::Refused(Refusal { cause: Cause::Internal, .. }))), "{bug:?}");
    }

    #[test]
    fn other_threads_are_not_silenced() {
        let other = || std::thread::spawn(|| IS_CAUGHT.get()).join().unwrap();
        assert_eq!(catch(|| (IS_CAUGHT.get(), other())), Ok((true, false)));
        assert!(!IS_CAUGHT.get());
    }
}
