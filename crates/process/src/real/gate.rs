//! Takes the steps of a run on the real servers.

use overtake_platform::Refusal;
use overtake_postgres::Postgres;
use overtake_sim::names::{slot_of, who};
use overtake_sim::world::{Action, ClientView, Detail, ServerData, Step, StepKind, Ticks, View};

use super::calls::{self, Served};
use super::client::{Client, Stage, State};
use super::kind::{Address, KINDS};
use super::postgres::{self, Database};
use super::server::Servers;
use super::tape::Recording;
use super::zookeeper::sessions::Sessions;
use super::{Place, REPLICAS, Result, Run, Stop, zookeeper};
use crate::Role;
use crate::instance::Launch;
use crate::turn::{Reaction, Rest};

/// A client's progress in its current life.
#[derive(Clone, Copy, Default)]
struct Progress {
    origin: u64,
    turns: usize,
}

struct Gate<'a> {
    recording: &'a Recording,
    stage: Stage,
    clients: Vec<(Client, Progress)>,
    /// The seed of each process so far.
    seeds: Vec<u64>,
}

/// Sets `titles` once the servers are running.
pub fn force(recording: &Recording, run: &Run<'_>, titles: &mut Vec<String>) -> std::result::Result<(), (Place, Stop)> {
    let states = std::iter::once(run.world.initial()).chain(run.steps.iter().map(|(.., state)| *state));
    let views: Vec<_> = states.map(|state| run.world.view(state)).collect();
    let addresses = Address::all(&views[0]).map_err(|stop| (Place::Start, stop))?;
    for (at, (step, detail, _)) in run.steps.iter().enumerate() {
        if let Some(why) = obstacle(*step, detail, &views[at]) {
            return Err((Place::Step(at), Stop::Unforceable(why.into())));
        }
    }
    let servers = Servers::start(addresses).map_err(|stop| (Place::Start, stop))?;
    let postgres = Database::start(&views[0]).map_err(|stop| (Place::Start, stop))?;
    *titles = servers.titles();
    titles.extend(postgres.iter().map(|database| database.title.clone()));
    let clients = views[0].clients().map(|client| Client::new(client.name(), who(client.slot(), 0)));
    let mut gate = Gate {
        recording,
        stage: Stage { servers, postgres, sessions: Sessions::default(), deviation: None },
        clients: clients.map(|client| (client, Progress::default())).collect(),
        seeds: Vec::new(),
    };
    let opening = run.steps.iter().take_while(|(step, detail, _)| is_opening(*step, detail)).count();
    gate.begin(run.scenario, &views[opening]).map_err(|stop| (Place::Start, gate.qualify(stop)))?;

    let mut deviation = None;
    let result = run.steps.iter().enumerate().skip(opening).try_for_each(|(at, (step, detail, _))| {
        let is_last = at + 1 == run.steps.len();
        // The last step may destroy the evidence, and its reply is not delivered.
        let is_last_call = is_last && matches!(step.kind, StepKind::Call | StepKind::Serve);
        let result = if is_last_call { gate.stage.servers.compare_data(&views[at]) } else { Ok(()) };
        let result = result.and_then(|()| gate.take(*step, detail, [&views[at], &views[at + 1]], is_last));
        let why = gate.stage.deviation.or(gate.stage.postgres.as_ref().and_then(|database| database.deviation));
        deviation = deviation.or(why.map(|why| (at, why)));
        result.map_err(|stop| (Place::Step(at), stop))
    });
    let result = result.and_then(|()| gate.finish(run, &views[run.steps.len()]).map_err(|stop| (Place::End, stop)));
    // A difference after a step that was forced only roughly says nothing about the simulated server.
    result.map_err(|stopped| match (stopped, deviation) {
        ((_, Stop::Differs { what, .. }), Some((at, why))) => {
            (Place::Step(at), Stop::Unforceable(format!("{why}, and {what} differs after that")))
        }
        ((place, stop), _) => (place, gate.qualify(stop)),
    })
}

/// Whether the step changes how a client starts, before anything has happened.
fn is_opening(step: Step, detail: &Detail) -> bool {
    let Action::Store(text) = &detail.action else { return false };
    step.is_of_clock() && (text.ends_with(": does not start yet") || text.contains(": its wall clock is "))
}

/// Why no real server can be made to take this step.
fn obstacle(step: Step, detail: &Detail, before: &View<'_>) -> Option<&'static str> {
    match &detail.action {
        Action::Store(_) if step.is_of_clock() => None,
        Action::Store(_) => {
            let event = &before.servers().events()[usize::from(step.arg)];
            if KINDS.iter().any(|kind| kind.is_removal(event)) || event.of::<Postgres>().is_some() {
                return None;
            }
            let own = KINDS.iter().find_map(|kind| kind.obstacle(event));
            own.or(Some("losses of nodes, restarts and failovers happen inside the servers"))
        }
        Action::Elect { .. } => Some("elections and restarts happen inside the servers"),
        Action::Request { server: 1.., .. }
        | Action::Accept { follower: 1.., .. }
        | Action::AskAndLeave { .. }
        | Action::Commit { .. }
        | Action::Resync { .. } => Some(REPLICAS),
        Action::Duplicate { .. } => Some("a connection does not duplicate a request"),
        _ => None,
    }
}

impl Gate<'_> {
    /// A difference says nothing if the run has done something that a stock PostgreSQL cannot repeat.
    fn qualify(&self, stop: Stop) -> Stop {
        match (stop, self.stage.postgres.as_ref().and_then(Database::caveat)) {
            (Stop::Differs { what, .. }, Some(why)) => Stop::Unforceable(format!("{why}, and {what} differs")),
            (stop, _) => stop,
        }
    }

    /// Runs the setup, and starts the clients that are not held back.
    fn begin(&mut self, scenario: &str, view: &View<'_>) -> Result<()> {
        let start = if view.world().config().ticks.are_on() { Ticks::SETUP_TIME } else { 0 };
        self.stage.servers.set_time(start)?;
        if let Some(reaction) = self.run_alone("the setup", &Role::Setup(scenario.into()), start)? {
            Stop::unless_equal("the end of the setup", SUCCESS.into(), ending(&reaction))?;
            self.stage.sessions.end_all(&mut self.stage.servers)?;
            self.stage.servers.compare_data(view)?;
            self.stage.postgres.iter_mut().try_for_each(|database| database.compare_data(view))?;
        }
        self.stage.servers.set_time(millis(view))?;
        self.take_turns(None, view)
    }

    fn finish(&mut self, run: &Run<'_>, view: &View<'_>) -> Result<()> {
        self.stage.servers.compare_data(view)?;
        self.stage.postgres.iter_mut().try_for_each(|database| database.finish(view))?;
        let Some(because) = run.failed_check else { return Ok(()) };
        self.clients.clear();
        self.stage.sessions.end_all(&mut self.stage.servers)?;
        self.stage.servers.set_time(millis(view))?;
        let reaction = self.run_alone("the check", &Role::Check(run.scenario.into()), millis(view))?;
        let reaction = reaction.ok_or_else(|| Refusal::internal("the check was not run in the simulation"))?;
        let because = because.lines().next().unwrap_or_default();
        let agrees = match &reaction.rest {
            Rest::Exited(result) => result.as_ref().is_err_and(|how| because.contains(&format!("“{how}”"))),
            _ => because.contains("never ends"),
        };
        if agrees { Ok(()) } else { Stop::unless_equal("the end of the check", because.into(), ending(&reaction)) }
    }

    /// Returns `None` if the scenario has no such program.
    fn run_alone(&mut self, name: &str, role: &Role, start: u64) -> Result<Option<Reaction>> {
        let Some((command, launch)) = self.recording.auxiliary(role) else { return Ok(None) };
        let wall_clock = ServerData::START as u64 + start;
        let mut client = Client::new(name, postgres::ALONE);
        client.start(&command, &self.unique(Launch { wall_clock, ..launch }))?;
        // The clients' clock starts when that of the setup did, even if the setup sleeps.
        let origin = matches!(role, Role::Check(_)).then_some(start);
        client.run_alone(origin, &mut self.stage).map(Some)
    }

    /// Clients whose random numbers only become ids share a seed, and the simulation renames those ids.
    fn unique(&mut self, mut launch: Launch) -> Launch {
        while self.seeds.contains(&launch.seed) {
            launch.seed = launch.seed.wrapping_add(1 << 56 | 1 << 16);
        }
        self.seeds.push(launch.seed);
        launch
    }

    fn take(&mut self, step: Step, detail: &Detail, [before, after]: [&View<'_>; 2], is_last: bool) -> Result<()> {
        let (slot, Stage { servers, postgres, sessions, deviation }) = (usize::from(step.slot), &mut self.stage);
        if detail.order != 0 {
            *deviation = Some("a real server chooses this order itself");
        }
        match &detail.action {
            Action::Call { late, outcome, .. } => {
                let served = Served::new(&before.client(slot), step, *late, outcome.is_some());
                match postgres.as_mut().filter(|_| served.call.of::<Postgres>().is_some()) {
                    Some(database) => database.take_call(step, self.clients[slot].0.life, [before, after])?,
                    None => served.forward(&mut self.clients[slot].0, servers)?,
                }
                // Others can see the state between two steps of a request, and so can the end of the trace.
                let mut seen = after.clients().filter(|client| client.slot() != slot || is_last);
                if seen.any(|client| calls::is_half_applied(&self.clients[client.slot()].0, &client)) {
                    *deviation = Some("a real server cannot be stopped inside a request");
                }
            }
            Action::Request { .. } => {
                let session = before.client(slot).on(step.connection()).session();
                zookeeper::calls::forward(&mut self.clients[slot].0, session)?;
            }
            Action::Accept { .. } => {
                let (session, _) = before.ensemble().adrift[usize::from(step.arg)];
                zookeeper::calls::forward_adrift(&mut self.clients[slot_of(session)].0, session)?;
            }
            Action::Expire { at_once: false, .. } => sessions.expire(session(step), servers)?,
            Action::Expire { .. } | Action::End { .. } => sessions.end(session(step), servers)?,
            Action::Crash => {
                self.clients[slot].0.kill(&mut self.stage);
                self.clients[slot].0.disconnect(|_| true);
            }
            Action::Restart => self.clients[slot].0.life += 1,
            Action::Store(_) if !step.is_of_clock() && postgres_event(step, before).is_some() => {
                let event = postgres.as_mut().zip(postgres_event(step, before));
                event.map_or(Ok(()), |(database, index)| database.take_event(index, [before, after]))?;
            }
            Action::Sweep { .. } | Action::Store(_) if step.client().is_none() && !step.passes_time() => {
                servers.remove_expired(before, after, step.is_of_clock())?;
            }
            // The other steps only decide what a client is given.
            _ => {}
        }
        self.take_turns(Some(before), after)?;
        if let Some(database) = &mut self.stage.postgres {
            database.follow(after, &Vec::from_iter(self.clients.iter().map(|(client, _)| client.life)))?;
        }
        if step.passes_time() {
            self.flush_polls(after)?;
        }
        // What is due stays until the step in which it expires.
        let deadline = self.stage.servers.next_deadline(after);
        self.stage.servers.set_time(deadline.unwrap_or(u64::MAX).min(millis(after)))
    }

    /// Gives the clients the turns that they have between two states, in the order of time.
    fn take_turns(&mut self, before: Option<&View<'_>>, after: &View<'_>) -> Result<()> {
        let mut turns = Vec::new();
        for client in after.clients().filter(is_alive) {
            let slot = client.slot();
            let earlier = before.map(|before| before.client(slot)).filter(is_alive);
            let Some(life) = self.recording.life(&client.logged_since(earlier.as_ref())) else {
                if earlier.is_some() {
                    continue;
                }
                return Err(Refusal::internal(format!("the start of {} was not recorded", client.name())).into());
            };
            if earlier.is_none() {
                let launch = self.unique(life.launch);
                self.clients[slot].0.start(&life.command, &launch)?;
                self.clients[slot].1 = Progress { origin: millis(after), turns: 0 };
            }
            let progress = &mut self.clients[slot].1;
            let new = life.turns.iter().skip(progress.turns).cloned();
            turns.extend(new.map(|(turn, reaction)| (progress.origin + turn.now, slot, turn, reaction)));
            progress.turns = life.turns.len();
        }
        turns.sort_by_key(|(time, ..)| *time);
        for (time, slot, turn, reaction) in turns {
            if before.is_some_and(|before| millis(before) < time && millis(before) < millis(after)) {
                self.stage.servers.set_time(time.min(millis(after)))?;
            }
            self.clients[slot].0.repeat(&turn, &reaction, &mut self.stage)?;
            self.stage.sessions.name_new(slot);
        }
        Ok(())
    }

    /// Forwards the requests without a reply that the stores have taken while time passed.
    fn flush_polls(&mut self, view: &View<'_>) -> Result<()> {
        for ((client, _), simulated) in self.clients.iter_mut().zip(view.clients()) {
            if simulated.flights().is_empty() {
                let to_stores = client.connections.iter_mut().filter(|it| it.link.address != zookeeper::ADDRESS);
                let mut open = to_stores.filter(|it| matches!(it.state, State::Open(_)));
                open.try_for_each(|connection| connection.link.forward(usize::MAX))?;
            }
        }
        Ok(())
    }
}

const SUCCESS: &str = "it exits with code 0";

fn ending(reaction: &Reaction) -> String {
    let last_line = reaction.log.last().map(|line| format!(", after printing {line:?}")).unwrap_or_default();
    match &reaction.rest {
        Rest::Exited(Ok(())) => SUCCESS.into(),
        Rest::Exited(Err(how)) => format!("it ends with {how}{last_line}"),
        _ => format!("it waits forever{last_line}"),
    }
}

/// The event of a store's own step, if that store is PostgreSQL.
fn postgres_event(step: Step, before: &View<'_>) -> Option<overtake_postgres::Event> {
    before.servers().events()[usize::from(step.arg)].of::<Postgres>().copied()
}

fn is_alive(client: &ClientView<'_>) -> bool {
    client.has_started() && !client.is_crashed()
}

fn millis(view: &View<'_>) -> u64 {
    view.now().as_millis() as u64
}

/// The session that a step ends. The high bits of its argument give the order in which the nodes go.
fn session(step: Step) -> u16 {
    step.arg & 0x3FFF
}
