//! The steps of a forked closure that are not requests: `work()`, `choose()` and `interrupted()`.

use std::collections::BTreeMap;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use overtake_sim::program::Context;

use crate::output::interned;
use crate::turn::{ConnectionId, Event};

/// Each step is a connection. It has no operation until its line has arrived.
#[derive(Default)]
pub struct Steps(BTreeMap<ConnectionId, Option<LocalBoxFuture<'static, u8>>>);

impl Steps {
    pub fn open(&mut self, id: ConnectionId) {
        self.0.insert(id, None);
    }

    /// Handles the event if it concerns a step, and returns whether it does.
    pub fn handle(&mut self, ctx: &Context, event: &Event) -> bool {
        match event {
            Event::Data(id, line) => self.0.get_mut(id).map(|step| *step = Some(start(ctx, line))).is_some(),
            Event::Close(id) => self.0.remove(id).is_some(),
            Event::Open(..) => false,
        }
    }

    /// The replies of the steps that are over.
    pub fn replies(&mut self) -> Vec<Event> {
        let reply = |(id, step): (&ConnectionId, &mut Option<LocalBoxFuture<'static, u8>>)| {
            let chosen = step.as_mut()?.now_or_never()?;
            *step = None;
            Some(Event::Data(*id, vec![chosen]))
        };
        self.0.iter_mut().filter_map(reply).collect()
    }
}

fn start(ctx: &Context, line: &[u8]) -> LocalBoxFuture<'static, u8> {
    match String::from_utf8_lossy(line).split_once(' ') {
        Some(("work", label)) => ctx.work(interned(label)).map(|()| 0).boxed_local(),
        Some(("choose", alternatives)) => ctx.choose(alternatives.parse().unwrap_or(1)).boxed_local(),
        _ => ctx.interrupted().map(|()| 0).boxed_local(),
    }
}
