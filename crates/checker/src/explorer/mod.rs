//! The explorer: a local web server for stepping through the runs of a scenario, or branching from a trace.
//!
//! A run's URL lists the index of each of its steps among the enabled ones. The run is shown on the same
//! [page](crate::story::page) as a counterexample, with links to the alternative steps. The feature `explorer` adds
//! stateright's own explorer.

#[cfg(feature = "explorer")]
mod stateright;

use std::convert::Infallible;
use std::io::{self};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};

use overtake_sim::world::{Engine, Reductions, World};
use tiny_http::{Header, Request, Response, Server};

use crate::check::named_faults;
use crate::finding::replay::{Stale, Taken, enabled, judge, replay};
use crate::finding::stored::{Replayed, replay_stored};
use crate::finding::trace::Trace;
use crate::hunt::reveals_nondeterminism;
use crate::plan::support::Feature;
use crate::property::{Kind, Property};
use crate::scenario::Scenario;
use crate::story::{advice, headline, linked_page};

#[cfg(feature = "explorer")]
pub use self::stateright::WorldModel;

/// Why the explorer does not run.
#[derive(Debug)]
pub enum ExploreError {
    /// The port cannot be listened on.
    Port(io::Error),
    /// A step of the trace is no longer possible.
    Stale(Stale),
    /// The scenario is invalid; the message says why.
    Scenario(String),
}

/// Serves the explorer on loopback until the process ends. `ready` receives the link to the end of `trace`, or to the
/// initial state if there is none. The scenario must already have the trace's bounds. Port 0 picks a free port.
///
/// # Errors
/// If it does not start, or a step of the trace is no longer possible.
pub fn explore(
    scenario: &Scenario,
    trace: Option<&Trace>,
    port: u16,
    ready: impl FnOnce(&str),
) -> Result<Infallible, ExploreError> {
    explore_with_wording(scenario, trace, port, str::to_owned, ready)
}

/// Like [`explore`], and passes each note on a property through `wording` before it is shown.
#[doc(hidden)]
pub fn explore_with_wording(
    scenario: &Scenario,
    trace: Option<&Trace>,
    port: u16,
    wording: fn(&str) -> String,
    ready: impl FnOnce(&str),
) -> Result<Infallible, ExploreError> {
    scenario.require(Feature::Explore).map_err(ExploreError::Scenario)?;
    // Only runs reveal how production code must be run, for example in processes.
    let reproduced = match trace {
        _ if !scenario.has_clock() => None,
        Some(trace) => match replay_stored(std::slice::from_ref(scenario), trace).map(|replay| replay.outcome) {
            Ok(Replayed::Violates(run) | Replayed::ForAnotherReason(run, _)) => Some(run.scenario),
            _ => None,
        },
        None => {
            while reveals_nondeterminism(scenario).map_err(ExploreError::Scenario)? {}
            None
        }
    };
    // That one has the random numbers of the trace.
    let scenario = reproduced.as_ref().unwrap_or(scenario);
    // A trace from a release without the shared clock may replay only without it.
    let clockless = scenario.without_clock();
    let replays = |scenario: &Scenario, trace: &Trace| {
        scenario.world().is_ok_and(|world| replay(&world, &trace.all_steps()).is_ok())
    };
    let is_clockless = |trace| scenario.has_clock() && !replays(scenario, trace) && replays(&clockless, trace);
    let scenario = if trace.is_some_and(is_clockless) { &clockless } else { scenario };
    let world = scenario.world().map_err(ExploreError::Scenario)?;
    let recorded = trace.map(|trace| replay(&world, &trace.all_steps())).transpose().map_err(ExploreError::Stale)?;
    #[cfg(feature = "explorer")]
    let other_routes = stateright::routes(scenario).map_err(ExploreError::Scenario)?;
    #[cfg(not(feature = "explorer"))]
    let other_routes = |_: &Request| None;
    Explorer { scenario, world: &world, recorded: recorded.zip(trace), wording }.serve(port, other_routes, ready)
}

/// Serves a counterexample in the world in which the check found it, whose bounds may exceed the scenario's.
pub(crate) fn explore_finding(
    scenario: &Scenario,
    world: &World,
    trace: &Trace,
    port: u16,
    ready: impl FnOnce(&str),
) -> Result<Infallible, ExploreError> {
    let taken = replay(world, &trace.all_steps()).map_err(ExploreError::Stale)?;
    Explorer { scenario, world, recorded: Some((taken, trace)), wording: str::to_owned }.serve(port, |_| None, ready)
}

/// The status code, content type and body of an HTTP response.
type Reply = (u16, String, Vec<u8>);

const HTML: &str = "text/html; charset=utf-8";

struct Explorer<'a> {
    scenario: &'a Scenario,
    world: &'a World,
    recorded: Option<(Vec<Taken>, &'a Trace)>,
    wording: fn(&str) -> String,
}

impl Explorer<'_> {
    fn serve(
        &self,
        port: u16,
        other_routes: impl Fn(&Request) -> Option<Reply>,
        ready: impl FnOnce(&str),
    ) -> Result<Infallible, ExploreError> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).map_err(ExploreError::Port)?;
        let own = listener.local_addr().map_err(ExploreError::Port)?;
        let server = Server::from_listener(listener, None).map_err(|why| ExploreError::Port(io::Error::other(why)))?;
        ready(&format!("http://{own}{}", self.start()));
        loop {
            let Ok(request) = server.recv() else { continue };
            let (code, kind, page) = match self.refusal(own, &request) {
                Some(refusal) => (403, HTML.into(), refusal.into_bytes()),
                None => other_routes(&request).unwrap_or_else(|| {
                    let (code, page) = self.answer(&request);
                    (code, HTML.into(), page.into_bytes())
                }),
            };
            let kind = Header::from_bytes("Content-Type", kind).expect("it is one");
            // A browser that has gone needs no answer.
            let _ = request.respond(Response::from_data(page).with_status_code(code).with_header(kind));
        }
    }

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
        notes.extend(self.world.error().map(|error| (true, error.message(self.scenario.wording()))));
        notes.iter_mut().for_each(|(_, note)| *note = (self.wording)(note));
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
                        let why = headline(&why) + &advice(&why).map(|it| format!("\n{it}")).unwrap_or_default();
                        (true, format!("✘ “{}” is violated after step {step}: {why}", property.name))
                    }
                    None => (false, format!("✔ {}", property.name)),
                }
            }
        };
        self.scenario.all_properties().iter().map(judge).collect()
    }
}
