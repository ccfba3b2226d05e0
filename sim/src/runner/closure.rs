//! A client given as a Rust closure.

use std::pin::Pin;
use std::sync::Arc;

use overtake_platform::captured::{Captured, Change};

use super::{ProgramError, ProgramResult, RunRequest};
use crate::client::context::Context;

type Main = Pin<Box<dyn Future<Output = Result<(), String>>>>;

#[derive(Clone)]
pub(super) struct Closure {
    body: Arc<dyn Fn(Context) -> Main + Send + Sync>,
    captured: Arc<Captured>,
}

impl Closure {
    pub fn new<F, Fut>(body: F) -> Self
    where
        F: Fn(Context) -> Fut + Send + Sync + 'static,
        Fut: Future + 'static,
        Fut::Output: ProgramResult,
    {
        let body = Arc::new(body);
        Self {
            captured: Arc::new(Captured::of(body.clone())),
            body: Arc::new(move |ctx| {
                let future = body(ctx);
                Box::pin(async move { future.await.into_outcome() })
            }),
        }
    }

    pub fn call(&self, ctx: Context) -> Main {
        (self.body)(ctx)
    }

    /// Starts to watch the captured values. The result tells whether the client has certainly changed one since, and is
    /// given a function that repeats the client's run.
    pub fn watch_captures(&self) -> impl FnOnce(&dyn Fn()) -> bool {
        let before = self.captured.now();
        move |repeat| matches!(self.captured.change_since(&before, repeat), Some(Change::Certain))
    }

    /// Calls `run`, and fails if that changes a value that the closure has captured.
    ///
    /// Where the changed value may not be the closure's, `run` is called again and `differ` decides.
    pub fn guarding_captures<T>(
        &self,
        request: &RunRequest<'_>,
        run: impl Fn() -> Result<T, ProgramError>,
        differ: impl FnOnce(&T, &T) -> bool,
    ) -> Result<T, ProgramError> {
        let before = self.captured.now();
        let first = run()?;
        let has_changed = match self.captured.change_since(&before, || _ = run()) {
            None => false,
            Some(Change::Certain) => true,
            Some(Change::Possible) => differ(&first, &run()?),
        };
        if has_changed {
            Err(ProgramError::ChangesCaptured { program: request.program.name().into() })
        } else {
            Ok(first)
        }
    }
}
