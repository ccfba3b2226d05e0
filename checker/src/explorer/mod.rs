//! The explorer: a browser on this machine walks through the runs of a scenario, or from a trace to its neighbours.
//!
//! Each run has an address: the numbers of its steps among those that were possible. It is shown as the [page](crate::story::page) of a
//! finding is, and what else could have happened is a link to the run in which it does. Stateright's own explorer is there, too.

mod stateright;

use std::convert::Infallible;
use std::io::{self};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};

use overtake_sim::world::{Engine, Reductions, World};
use tiny_http::{Header, Request, Response, Server};

use crate::check::named_faults;
use crate::finding::replay::{Stale, Taken, enabled, judge, replay};
use crate::finding::trace::Trace;
use crate::property::{Kind, Property};
use crate::scenario::Scenario;
use crate::story::{headline, linked_page};

pub use self::stateright::WorldModel;

/// Why the explorer does not run.
#[derive(Debug)]
pub enum ExploreError {
    /// The port cannot be listened on.
    Port(io::Error),
    /// A step of the trace is no longer possible.
    Stale(Stale),
    /// The scenario makes no world: a sentence.
    Scenario(String),
}

/// Serves a scenario to browsers on this machine until the process ends. With a trace, whose bounds the scenario has already, `ready`
/// gets the link to its end, else that to the start. Port 0 takes any that is free.
///
/// # Errors
/// When it does not start, or a step of the trace is no longer possible.
pub fn explore(
    scenario: &Scenario,
    trace: Option<&Trace>,
    port: u16,
    ready: impl FnOnce(&str),
) -> Result<Infallible, ExploreError> {
    // A trace from a release without the shared clock may replay only without it.
    let clockless = scenario.without_clock();
    let replays = |scenario: &Scenario, trace: &Trace| {
        scenario.world().is_ok_and(|world| replay(&world, &trace.all_steps()).is_ok())
    };
    let is_clockless = |trace| scenario.has_clock() && !replays(scenario, trace) && replays(&clockless, trace);
    let scenario = if trace.is_some_and(is_clockless) { &clockless } else { scenario };
    let world = scenario.world().map_err(ExploreError::Scenario)?;
    let recorded = trace.map(|trace| replay(&world, &trace.all_steps())).transpose().map_err(ExploreError::Stale)?;
    let behind = stateright::serve(scenario).map_err(ExploreError::Scenario)?;
    let explorer = Explorer { scenario, world: &world, recorded: recorded.zip(trace) };
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).map_err(ExploreError::Port)?;
    let own = listener.local_addr().map_err(ExploreError::Port)?;
    let server = Server::from_listener(listener, None).map_err(|why| ExploreError::Port(io::Error::other(why)))?;
    ready(&format!("http://{own}{}", explorer.start()));
    loop {
        if let Ok(request) = server.recv() {
            let (code, kind, page) = match explorer.refusal(own, &request) {
                Some(refusal) => (403, HTML.into(), refusal.into_bytes()),
                None if stateright::is_its(request.url()) => {
                    let answer = stateright::ask(behind, request.method().as_str(), request.url());
                    answer.unwrap_or_else(|why| (503, HTML.into(), why.to_string().into_bytes()))
                }
                None => {
                    let (code, page) = explorer.answer(&request);
                    (code, HTML.into(), page.into_bytes())
                }
            };
            let kind = Header::from_bytes("Content-Type", kind).expect("it is one");
            // A browser that has gone needs no answer.
            let _ = request.respond(Response::from_data(page).with_status_code(code).with_header(kind));
        }
    }
}

const HTML: &str = "text/html; charset=utf-8";

struct Explorer<'a> {
    scenario: &'a Scenario,
    world: &'a World,
    recorded: Option<(Vec<Taken>, &'a Trace)>,
}

impl Explorer<'_> {
    /// The address of the run to begin with.
    fn start(&self) -> String {
        let Some((taken, _)) = &self.recorded else { return "/".into() };
        let mut engine = Engine::new(self.world, Reductions::NONE);
        let mut state = self.world.initial();
        let numbers = taken.iter().map(|step| {
            let now = enabled(&mut engine, state).steps;
            state = &step.state;
            let number = now.iter().position(|other| other.text == step.text).expect("it was taken");
            format!("/{number}")
        });
        numbers.collect()
    }

    /// What is said to a request that does not name this machine.
    fn refusal(&self, own: SocketAddr, request: &Request) -> Option<String> {
        // A page from elsewhere can have its own name point to 127.0.0.1, and so read what is served there. Its requests carry that name.
        let host = request.headers().iter().find(|header| header.field.equiv("Host"));
        let names = ["127.0.0.1", "localhost"].map(|name| format!("{name}:{}", own.port()));
        let is_named = host.is_some_and(|host| names.iter().any(|name| *name == host.value.as_str()));
        (!is_named).then(|| format!("This page answers to http://{own}/ only.\n"))
    }

    fn answer(&self, request: &Request) -> (u16, String) {
        match self.run(request.url()) {
            Some(taken) => (200, self.page(&taken)),
            None => (404, "There is no such run. <a href=\"/\">Start</a>\n".into()),
        }
    }

    /// The run at an address.
    fn run(&self, address: &str) -> Option<Vec<Taken>> {
        let mut engine = Engine::new(self.world, Reductions::NONE);
        let mut taken: Vec<Taken> = Vec::new();
        for number in address.split('/').filter(|number| !number.is_empty()) {
            let state = taken.last().map_or(self.world.initial(), |step| &step.state);
            taken.push(enabled(&mut engine, state).steps.into_iter().nth(number.parse().ok()?)?);
        }
        Some(taken)
    }

    fn page(&self, taken: &[Taken]) -> String {
        let same = |recorded: &[Taken]| recorded.iter().map(|step| &step.text).eq(taken.iter().map(|step| &step.text));
        let recorded = self.recorded.as_ref().filter(|(recorded, _)| same(recorded)).map(|(_, trace)| *trace);
        let cycle = recorded.map(|trace| trace.cycle.clone()).unwrap_or_default();
        let mut notes = self.judged(taken, cycle.len());
        notes.extend(self.world.error().map(|error| (true, error.to_string())));
        let bad = notes.iter().find(|(bad, _)| *bad).map(|(_, note)| note.trim_start_matches("✘ ").to_owned());
        let shown = Trace {
            title: format!("{} ({})", self.scenario.name(), self.scenario.bounds()),
            scenario: self.scenario.name().into(),
            because: bad.unwrap_or_else(|| "Nothing is violated so far.".into()),
            fixed_by: self.scenario.repair().unwrap_or_default().into(),
            clients: self.scenario.size(),
            faults: named_faults(self.scenario.budget()),
            cycle,
            ..Trace::default()
        };
        linked_page(self.world, taken, &shown, &notes)
    }

    /// What each property is in the run, and whether that is bad news.
    fn judged(&self, taken: &[Taken], cycle: usize) -> Vec<(bool, String)> {
        let mut engine = Engine::new(self.world, Reductions::NONE);
        let steps = taken.iter().map(|step| (step.state.as_slice(), usize::from(step.notified)));
        let states: Vec<(&[u32], bool, usize)> = std::iter::once((self.world.initial(), 0))
            .chain(steps)
            .map(|(state, notified)| (state, enabled(&mut engine, state).at_rest, notified))
            .collect();
        let judge = |property: &Property| match &property.kind {
            Kind::Sometimes(goal) | Kind::Eventually(goal) => {
                match states.iter().position(|(state, ..)| goal(&self.world.view(state))) {
                    Some(step) => (false, format!("✔ {}: after step {step}", property.name)),
                    None => match judge(self.world, taken, cycle, property) {
                        Some(why) => (true, format!("✘ “{}” is violated: {}", property.name, headline(&why))),
                        None => (false, format!("· {}: not yet", property.name)),
                    },
                }
            }
            _ => {
                let violation = states.iter().enumerate().find_map(|(step, (state, at_rest, notified))| {
                    Some((step, property.violation(&self.world.view(state), *at_rest, *notified)?))
                });
                match violation {
                    Some((step, why)) => {
                        (true, format!("✘ “{}” is violated after step {step}: {}", property.name, headline(&why)))
                    }
                    None => (false, format!("✔ {}", property.name)),
                }
            }
        };
        self.scenario.all_properties().iter().map(judge).collect()
    }
}
