//! Stateright's own explorer for a scenario. Its page is at `/stateright`, and its routes (`/.status`, `/.states/…`)
//! are the usual ones. It shows the same pictures as the other pages.

use std::hash::{Hash, Hasher};
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Mutex, PoisonError};

use overtake_sim::world::{Engine, Reductions, World};
use stateright::{Model, Path, Property};
use tiny_http::Request;

use super::{HTML, Reply};
use crate::finding::replay::{Taken, enabled};
use crate::property::Property as Rule;
use crate::scenario::Scenario;
use crate::story::Timeline;

/// An unreduced world as a stateright model. The world is leaked, so it lives until the process ends.
pub struct WorldModel {
    /// The world.
    pub world: &'static World,
    rules: Vec<Rule>,
    engine: Mutex<Engine<'static>>,
}

/// A step, identified by its text in traces.
#[derive(Clone)]
pub struct Action(Taken);

/// A state.
#[derive(Clone, PartialEq, Eq)]
pub struct State(Vec<u32>);

impl PartialEq for Action {
    fn eq(&self, other: &Self) -> bool {
        self.0.step == other.0.step && self.0.state == other.0.state
    }
}

impl std::fmt::Debug for Action {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0.text)
    }
}

impl std::fmt::Debug for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?}", self.0)
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.hash(state);
    }
}

impl WorldModel {
    /// Creates the model of a scenario.
    ///
    /// # Errors
    /// If the scenario is invalid.
    pub fn new(scenario: &Scenario) -> Result<Self, String> {
        let world: &World = Box::leak(Box::new(scenario.world()?));
        let rules = scenario.all_properties().to_vec();
        Ok(Self { world, rules, engine: Mutex::new(Engine::new(world, Reductions::NONE)) })
    }

    fn steps(&self, state: &[u32]) -> (Vec<Taken>, bool) {
        let now = enabled(&mut self.engine.lock().unwrap_or_else(PoisonError::into_inner), state);
        (now.steps, now.at_rest)
    }

    /// Why the state violates a property, if it does.
    fn violation(&self, state: &[u32]) -> Option<String> {
        let (view, at_rest) = (self.world.view(state), self.steps(state).1);
        self.rules.iter().find_map(|rule| Some(format!("{}: {}", rule.name, rule.violation(&view, at_rest, 0)?)))
    }
}

impl Model for WorldModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State(self.world.initial().to_vec())]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(self.steps(&state.0).0.into_iter().map(Action));
    }

    fn next_state(&self, _: &State, action: Action) -> Option<State> {
        Some(State(action.0.state))
    }

    fn as_svg(&self, path: Path<State, Action>) -> Option<String> {
        let taken: Vec<Taken> = path.into_vec().into_iter().filter_map(|(_, action)| Some(action?.0)).collect();
        let end = taken.last().map_or(self.world.initial(), |step| &step.state);
        let because = self.violation(end).unwrap_or_else(|| "Nothing is violated here.".into());
        Some(Timeline::new(self.world, &taken, 0, &because).svg())
    }

    fn properties(&self) -> Vec<Property<Self>> {
        // Stateright takes plain functions, which capture nothing: one for all rules.
        vec![Property::always("every property holds", |model: &Self, state: &State| {
            model.violation(&state.0).is_none()
        })]
    }
}

/// Starts stateright's server, and returns a handler that forwards the requests for its routes.
pub(super) fn routes(scenario: &Scenario) -> Result<impl Fn(&Request) -> Option<Reply>, String> {
    let server = serve(scenario)?;
    Ok(move |request: &Request| {
        let reply = is_its(request.url()).then(|| ask(server, request.method().as_str(), request.url()))?;
        Some(reply.unwrap_or_else(|why| (503, HTML.into(), why.to_string().into_bytes())))
    })
}

/// Starts the server on a port of its own.
fn serve(scenario: &Scenario) -> Result<SocketAddr, String> {
    let model = WorldModel::new(scenario)?;
    let free = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|free| free.local_addr());
    let address = free.map_err(|why| format!("no free port: {why}"))?;
    std::thread::spawn(move || drop(model.checker().serve(address)));
    Ok(address)
}

/// What the server answers to a request without a body: its code, the type of the answer, and the answer.
fn ask(server: SocketAddr, method: &str, path: &str) -> io::Result<Reply> {
    let path = if path == "/stateright" { "/" } else { path };
    let mut stream = TcpStream::connect(server)?;
    write!(stream, "{method} {path} HTTP/1.0\r\nHost: {server}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")?;
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer)?;
    let head = answer.windows(4).position(|end| end == b"\r\n\r\n").ok_or(io::ErrorKind::InvalidData)?;
    let body = answer.split_off(head + 4);
    let head = String::from_utf8_lossy(&answer).into_owned();
    let code = head.split(' ').nth(1).and_then(|code| code.parse().ok()).ok_or(io::ErrorKind::InvalidData)?;
    let kind = head.lines().find_map(|line| line.strip_prefix("Content-Type: ")).unwrap_or("text/html; charset=utf-8");
    Ok((code, kind.to_owned(), body))
}

/// Whether stateright's server answers to that path.
fn is_its(path: &str) -> bool {
    matches!(path, "/stateright" | "/app.css" | "/app.js" | "/knockout-3.5.0.js") || path.starts_with("/.")
}
