//! Runs a client's closure in a forked process, on an ordinary tokio runtime.
//!
//! Marks and the outcome go to standard output as directives, whose fields are joined by [`SEPARATOR`]. Each step such
//! as `work()` is a connection to [`STEP_PORT`], which sends one line and receives one byte when the step is over.

use std::any::Any;
use std::future::poll_fn;
use std::hash::{BuildHasher, RandomState};
use std::io::ErrorKind;
use std::task::Poll;

use overtake_platform::seeds::tokio_select::{self, Branch};
use overtake_platform::seeds::tokio_tasks::{self, Pick, Reordering};
use overtake_sim::program::machine::{Addresses, Code, LocalStep, Remote};
use tokio::net::TcpStream;
use tokio::runtime::Builder;
use tokio::task::{JoinHandle, LocalSet, spawn_local};
use tracing_core::Dispatch;

use super::logs::{self, Events};
use crate::bounds::MAX_TASKS_BEFORE_MAIN;

/// No server has this port.
pub const STEP_PORT: u16 = 1;
/// Joins the fields of a directive.
pub const SEPARATOR: char = '\x1f';
/// Stands for a line break within a field.
pub const LINE_BREAK: char = '\x1e';

/// What the closure needs from its process.
#[derive(Clone, Copy, Debug)]
pub struct System {
    /// Writes to standard output without a lock, which another thread may have held at the fork.
    pub print: fn(&[u8]),
    /// Writes a line of the log likewise.
    pub log: fn(String),
    /// Whether the present turn is one in which the newest thread runs first. Tasks and branches then do so too.
    pub is_reordered: fn() -> bool,
    /// Ends the process without the parent's exit handlers.
    pub exit: fn() -> !,
}

impl System {
    fn direct(self, fields: &[&str]) {
        let directive = fields.join(&SEPARATOR.to_string()).replace('\n', &LINE_BREAK.to_string());
        (self.print)(format!("\novertake: {directive}\n").as_bytes());
    }
}

struct Relay(System);

struct AbortOnDrop(JoinHandle<()>);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

fn random() -> u64 {
    RandomState::new().hash_one(())
}

impl Remote for Relay {
    fn mark(&self, name: &str, value: Option<&str>) {
        self.0.direct(&["mark", name].into_iter().chain(value).collect::<Vec<_>>());
    }

    fn unmark(&self, name: &str) {
        self.0.direct(&["unmark", name]);
    }

    fn unique_id(&self) -> String {
        let digits = format!("{:016x}{:016x}", random(), random());
        format!("{}-{}-4{}-8{}-{}", &digits[..8], &digits[8..12], &digits[13..16], &digits[17..20], &digits[20..])
    }

    fn start(&self, step: LocalStep, complete: Box<dyn FnOnce(u8)>) -> Box<dyn Any> {
        let line = match step {
            LocalStep::Timer(duration) => {
                let sleep = async move {
                    tokio::time::sleep(duration).await;
                    complete(0);
                };
                return Box::new(AbortOnDrop(spawn_local(sleep)));
            }
            LocalStep::Work(label) => format!("work {label}"),
            LocalStep::Choice(alternatives) => format!("choose {alternatives}"),
            _ => "interrupt".into(),
        };
        let ask = async move { complete(ask(&line).await.expect("the checker replies")) };
        Box::new(AbortOnDrop(spawn_local(ask)))
    }
}

async fn ask(line: &str) -> std::io::Result<u8> {
    let (stream, mut reply) = (TcpStream::connect(("127.0.0.1", STEP_PORT)).await?, [0]);
    stream.writable().await?;
    stream.try_write(line.as_bytes())?;
    loop {
        stream.readable().await?;
        match stream.try_read(&mut reply) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            result => return result.map(|_| reply[0]),
        }
    }
}

/// Takes and releases the lock on `tracing`'s subscribers, which [`run`] needs.
pub fn take_tracing_lock() {
    drop(Dispatch::new(Events(drop)));
}

/// Runs the code, reports its outcome and ends the process. A panic on any thread or task ends it at once.
pub fn run(code: Code, servers: Addresses, system: System) -> ! {
    std::panic::set_hook(Box::new(move |panic| {
        let (text, owned) = (panic.payload().downcast_ref::<&str>(), panic.payload().downcast_ref::<String>());
        system.direct(&["panic", text.copied().or(owned.map(String::as_str)).unwrap_or("a panic without a message")]);
        (system.exit)()
    }));
    // The seeds of both would depend on counters that the parent's other threads advance.
    fastrand::seed(random());
    logs::take_logger(system.log);
    let _logs = tracing_core::dispatcher::set_default(&Dispatch::new(Events(system.log)));
    let pin_select = move || tokio_select::pin(if (system.is_reordered)() { Branch::Last } else { Branch::First });
    // Polling for I/O after each task is the moment to pick the next one.
    let runtime = Builder::new_current_thread().enable_all().event_interval(1).on_thread_unpark(pin_select).build();
    let (mut runtime, tasks) = (runtime.expect("tokio's runtime starts"), LocalSet::new());
    let reordering = Reordering { pick: Pick::Newest, applies: system.is_reordered };
    let mut client = std::pin::pin!(async {
        pin_select();
        code(servers.remote_host(Relay(system))).await
    });
    let mut overtakes = 0;
    let main = poll_fn(|cx| {
        if tokio_tasks::reorder() > 0 && overtakes < MAX_TASKS_BEFORE_MAIN.get() {
            overtakes += 1;
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        overtakes = 0;
        let poll = client.as_mut().poll(cx);
        tokio_tasks::reorder();
        poll
    });
    if let Err(error) = tokio_tasks::block_on(&mut runtime, Some(reordering), tasks.run_until(main)) {
        system.direct(&["error", &error]);
    }
    (system.exit)()
}
