//! Search as you type: each input starts a query, replies arrive in any order, and the display must match the latest
//! input.
//!
//! A reply reaches the client some turns of the event loop before the code that awaits it resumes. Cancellation stops a
//! pending query, but is too late for a reply that is already queued. It therefore saves work without preventing the
//! race. The fix is to number the inputs, and to check the number when the results are shown.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::{AbortHandle, abortable};

use crate::client::stores::{DataEnvironment, SearchClient};

/// The user interface.
pub trait Screen: Clone + 'static {
    /// Reports the new text of the input field.
    fn typed(&self, text: &str);

    /// Replaces the displayed results.
    fn show(&self, results: &str);
}

/// The time between two inputs.
pub const BETWEEN_INPUTS: Duration = Duration::from_millis(200);

/// The delay until the event loop runs a queued continuation.
const A_TURN: Duration = Duration::ZERO;

/// Runs a query in the background, and shows its results if `may_show` then returns `true`.
pub fn look_up<E: DataEnvironment>(
    env: &E,
    screen: &impl Screen,
    text: &'static str,
    may_show: impl Fn() -> bool + 'static,
) -> AbortHandle {
    let (own, screen, search) = (env.clone(), screen.clone(), env.search());
    let (query, cancel) = abortable(async move { search.query(text).await });
    env.spawn(async move {
        let Ok(Ok(results)) = query.await else { return };
        own.sleep(A_TURN).await;
        if may_show() {
            screen.show(&results);
        }
    });
    cancel
}

/// Shows only the results of the latest input. With `cancels`, an input also cancels the previous query, which saves
/// work.
pub async fn last_only<E: DataEnvironment>(
    env: &E,
    screen: &impl Screen,
    inputs: &'static [&'static str],
    cancels: bool,
) {
    let last = Rc::new(Cell::new(0));
    let mut before: Option<AbortHandle> = None;
    for (number, text) in inputs.iter().enumerate() {
        env.sleep(BETWEEN_INPUTS).await;
        if let Some(before) = before.take().filter(|_| cancels) {
            before.abort();
        }
        screen.typed(text);
        last.set(number);
        let last = Rc::clone(&last);
        before = Some(look_up(env, screen, text, move || last.get() == number));
    }
}

/// Shows results unless those of a later input are already shown, so the user sees results while the last reply is in
/// flight.
pub async fn newest<E: DataEnvironment>(env: &E, screen: &impl Screen, inputs: &'static [&'static str]) {
    let shown = Rc::new(Cell::new(None));
    for (number, text) in inputs.iter().enumerate() {
        env.sleep(BETWEEN_INPUTS).await;
        screen.typed(text);
        let shown = Rc::clone(&shown);
        look_up(env, screen, text, move || {
            let newer = shown.get() < Some(number);
            shown.set(shown.get().max(Some(number)));
            newer
        });
    }
}
