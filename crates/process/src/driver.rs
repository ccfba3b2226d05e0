//! Relays between a client's process and the simulated servers, until both are quiescent.

use std::collections::BTreeMap;
use std::io::{ErrorKind, Read, Write};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context as TaskContext, Poll};
use std::time::Duration;

use futures_util::FutureExt;
use overtake_host::forked::STEP_PORT;
use overtake_host::registry;
use overtake_host::{Network, Origins};
use overtake_platform::{Refusal, environment, fork, sandbox};
use overtake_recipes::Environment;
use overtake_sim::program::Context;
use overtake_sim::program::machine::{inside, log, outside, print, report_hidden_mark, report_uncaught};
use overtake_sim::runner::Shortcut;

use crate::bounds::MAX_TURNS_PER_STEP;
use crate::cache::{Cache, Cursor};
use crate::end::End;
use crate::instance::{Launch, refusals};
use crate::output;
use crate::real::tape::Tape;
use crate::steps::Steps;
use crate::turn::{ConnectionId, Event, Reaction, Rest, Turn};

/// The driver is polled after each observation, so it polls its operations without a waker.
pub struct Driver {
    ctx: Context,
    cursor: Cursor,
    /// The working directory, with a slash at its end.
    directory: String,
    network: Network,
    /// The client's ends of its connections to the protocols.
    ends: BTreeMap<ConnectionId, End>,
    /// Ends that the client has closed. A server still executes the requests that it has received before.
    closing: Vec<End>,
    steps: Steps,
    /// The error that a forked closure has returned.
    error: Option<String>,
    /// `None` before the first turn.
    rest: Option<Rest>,
    /// Whether the client has stopped for anything but the end of its imports.
    has_started: bool,
    timer: Option<Pin<Box<dyn Future<Output = ()>>>>,
    tape: Option<Tape>,
    origins: Option<Origins>,
}

/// The variables that tell a client where the servers are.
fn addresses(ctx: &Context) -> Vec<(&'static str, String)> {
    let mut variables = Vec::new();
    for entry in registry::entries().filter(|entry| ctx.instances(entry.kind) > 0) {
        let (endpoint, all) = (entry.endpoint(), ctx.addresses(entry.kind));
        variables.extend(endpoint.first_variable.map(|name| (name, all[0].clone())));
        variables.push((endpoint.variable, all.join(",")));
        variables.extend(endpoint.settings.iter().map(|(name, value)| (*name, (*value).into())));
    }
    variables
}

impl Driver {
    pub fn new(ctx: Context, cache: Arc<Cache>) -> Self {
        let setup = ctx.process_setup().expect("the client is a process");
        // Every runtime seeds a generator.
        environment::record(|usage| (usage.entropy, usage.random_numbers) = (true, true));
        let (seed, wall_clock, has_rivals) = (setup.seed, setup.wall_clock, setup.has_rivals);
        let network = Network::new(&ctx);
        let ports = network.ports().into_iter().chain(cache.command.closure.as_ref().map(|_| STEP_PORT)).collect();
        let seeds_jvm = ctx.may_take(Shortcut::JvmSeed);
        let (addresses, reports_origins) = (addresses(&ctx), ctx.reports_origins());
        let launch = Launch { seed, wall_clock, addresses, ports, has_rivals, seeds_jvm, reports_origins };
        // A replay on real servers starts each client in full, and so tests the template once more.
        let tape = sandbox::outside(|| Tape::start(&cache.command, &launch));
        let directory = sandbox::outside(|| cache.command.directory.canonicalize()).unwrap_or_default();
        let directory = directory.parent().map_or("\0".into(), |_| format!("{}/", directory.display()));
        let has_mongodb = ctx.instances(&overtake_sim::stores::mongodb::KIND) > 0;
        let replica_set = has_mongodb.then(|| sandbox::outside(|| cache.replica_set())).flatten();
        let network = Network::new(&ctx).with_replica_set(replica_set);
        // Only the packages tell when a client's imports are done.
        let template = cache.command.source.is_package().then(|| ctx.take_template()).flatten();
        let cursor = sandbox::outside(|| Cursor::new(cache, launch, setup, template));
        Self {
            origins: Origins::of(&ctx),
            network,
            ctx,
            cursor,
            directory,
            ends: BTreeMap::new(),
            closing: Vec::new(),
            steps: Steps::default(),
            error: None,
            rest: None,
            has_started: false,
            timer: None,
            tape,
        }
    }

    fn run(&mut self) -> Poll<Result<(), String>> {
        self.timer.take().and_then(FutureExt::now_or_never);
        let now = self.ctx.local_millis();
        for _ in 0..MAX_TURNS_PER_STEP.get() {
            // The pause after the imports must not let a reply arrive sooner than it would without.
            let has_imported = matches!(self.rest, Some(Rest::Imported { .. }));
            let events = if has_imported { Vec::new() } else { self.receive() };
            match self.rest.clone() {
                Some(Rest::Exited(result)) if self.closing.is_empty() && !self.network.is_draining() => {
                    let result = self.error.take().map_or(result, Err);
                    return Poll::Ready(result.inspect_err(|_| self.network.refuse_misconfiguration()));
                }
                Some(Rest::Exited(_)) => return Poll::Pending,
                Some(Rest::Idle(deadline)) if events.is_empty() && deadline.is_none_or(|it| it > now) => {
                    if let Some(deadline) = deadline {
                        let ctx = self.ctx.clone();
                        let timer = Box::pin(async move { ctx.sleep(Duration::from_millis(deadline - now)).await });
                        self.timer.insert(timer).now_or_never();
                    }
                    return Poll::Pending;
                }
                _ => {}
            }
            // The runtime starts in one order, so that all runs share that turn.
            let is_newest_first = self.has_started && self.ctx.reordering().is_some_and(|it| it.tasks && !it.second);
            let may_skip_finalisers = self.ctx.may_take(Shortcut::Finalisers);
            let identity = self.cursor.own_identity().filter(|_| has_imported);
            let turn = Turn { now, is_newest_first, may_skip_finalisers, identity, events };
            let taped = self.tape.is_some().then(|| turn.clone());
            let reaction =
                sandbox::outside(|| self.cursor.advance(turn)).unwrap_or_else(|refusal| self.refuse(refusal));
            self.tape.iter_mut().zip(taped).for_each(|(tape, turn)| tape.push(turn, reaction.clone()));
            self.apply(&reaction);
            if let Rest::Exited(_) = reaction.rest {
                self.closing.extend(std::mem::take(&mut self.ends).into_values());
                self.steps = Steps::default();
            }
        }
        let evidence = "the client keeps sending commands that concern only its connection, such as `PING`";
        Refusal::limit(evidence, "sleep between them").raise()
    }

    /// Ends the run. The search restarts instead of ending if a full start may not be refused.
    fn refuse(&self, refusal: Refusal) -> ! {
        if self.cursor.suspects_template() {
            self.ctx.give_up_shortcut(Shortcut::Imports);
        }
        refusal.raise()
    }

    /// Runs the servers' side of each connection once. Returns whether any made progress.
    fn work(&mut self) -> bool {
        match &mut self.origins {
            Some(origins) => self.network.work_and(|index, backlog| origins.note_work(&self.ctx, index, backlog)),
            None => self.network.work(),
        }
    }

    fn serve(&mut self) {
        while self.work() {}
        if !self.closing.is_empty() && !self.network.owes_reply() {
            self.closing.clear();
            while self.work() {}
        }
    }

    /// Takes what the servers have sent.
    fn receive(&mut self) -> Vec<Event> {
        let _section = fork::client_section();
        let mut events = self.steps.replies();
        self.serve();
        for (id, mut end) in std::mem::take(&mut self.ends) {
            let mut bytes = Vec::new();
            let is_open = loop {
                let before = bytes.len();
                let is_open = end.0.read_to_end(&mut bytes).is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
                if !is_open || bytes.len() == before {
                    break is_open;
                }
                // The server may have more than its socket could take.
                self.serve();
            };
            outside(&mut bytes);
            events.extend((!bytes.is_empty()).then_some(Event::Data(id, bytes)));
            match is_open {
                true => _ = self.ends.insert(id, end),
                false => events.push(Event::Close(id)),
            }
        }
        self.serve();
        events
    }

    fn apply(&mut self, reaction: &Reaction) {
        let _section = fork::client_section();
        for (id, end, origin) in &reaction.origins {
            self.origins.iter_mut().for_each(|origins| origins.note_writer(*id, *end, origin.clone()));
        }
        for event in &reaction.events {
            match event {
                _ if self.steps.handle(&self.ctx, event) => {}
                Event::Open(id, STEP_PORT) => self.steps.open(*id),
                Event::Open(id, port) => self.open(*id, *port),
                Event::Data(id, bytes) => self.send(*id, bytes.clone()),
                Event::Close(id) => self.closing.extend(self.ends.remove(id)),
            }
            self.serve();
        }
        sandbox::outside(|| reaction.hosts.iter().for_each(|(host, port)| self.ctx.note_host(host, *port)));
        if reaction.has_skipped_finalisers {
            self.ctx.note_shortcut(Shortcut::Finalisers);
        }
        if reaction.has_started_jvm && self.ctx.may_take(Shortcut::JvmSeed) {
            self.ctx.note_shortcut(Shortcut::JvmSeed);
        }
        match reaction.rest {
            Rest::Imported { has_chosen: true } if self.cursor.own_identity().is_some() => {
                self.ctx.give_up_shortcut(Shortcut::Imports);
            }
            Rest::Imported { .. } => {}
            _ => self.has_started = true,
        }
        // A trace may quote the log, and must replay in another checkout.
        reaction.log.iter().for_each(|line| log(line.replace(&self.directory, "")));
        reaction.printed.iter().for_each(|(line, times)| print(line.replace(&self.directory, ""), *times));
        reaction.uncaught.iter().for_each(|report| report_uncaught(report.replace(&self.directory, "")));
        if output::hides_a_mark(&reaction.directives) {
            report_hidden_mark();
        }
        for directive in &reaction.directives {
            let mut directive = directive.clone().into_bytes();
            inside(&mut directive);
            self.error = output::obey(&self.ctx, &String::from_utf8_lossy(&directive)).or(self.error.take());
        }
        self.rest = Some(reaction.rest.clone());
    }

    fn open(&mut self, id: ConnectionId, port: u16) {
        let (near, far) = End::pair().unwrap_or_else(|error| refusals::system("open a connection", &error).raise());
        self.network.accept(port, far);
        self.origins.iter_mut().for_each(|origins| origins.note_open(id));
        self.ends.insert(id, near);
    }

    fn send(&mut self, id: ConnectionId, mut bytes: Vec<u8>) {
        inside(&mut bytes);
        let mut rest = &bytes[..];
        while let Some(end) = self.ends.get_mut(&id).filter(|_| !rest.is_empty()) {
            match end.0.write(rest) {
                Ok(written) => {
                    rest = &rest[written..];
                    self.origins.iter_mut().for_each(|origins| origins.note_delivery(id, written));
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock && self.work() => {}
                // The server has closed the connection, which `receive` reports.
                Err(_) => break,
            }
        }
    }
}

impl Future for Driver {
    type Output = Result<(), String>;

    fn poll(mut self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<Self::Output> {
        let driver = &mut *self;
        driver.origins.iter_mut().for_each(|origins| origins.begin_poll(&driver.ctx));
        let poll = self.run();
        self.origins.iter().for_each(|origins| origins.end_poll(&self.ctx));
        self.tape.iter().fold(poll, |poll, tape| tape.mark(poll))
    }
}
