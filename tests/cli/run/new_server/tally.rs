//! A server with one number and one lock. Like a real database, it keeps its state outside the checker, which holds
//! only an interned id.

use std::convert::Infallible;
use std::hash::Hasher;
use std::sync::Mutex;

use overtake_host::peer::{Acceptor, Incoming};
use overtake_host::sequential::{self, Exchange};
use overtake_sim::names::{Id, OwnerId, Text, VisitIds};
use overtake_sim::program::Context;
use overtake_sim::stores::server::{Endpoint, Kind, Profile, RecordNames, Served, Server, Wording, Writes};
use overtake_sim::world::{Fault, Life, Record, Shape};

pub static KIND: Kind = Kind {
    name: "tally",
    title: "Tally",
    noun: "a tally",
    builder: "the tally",
    faults: &[Fault::NodeRestart],
    profile: Profile { renames_ids: false, step_cost: 1, ..Profile::SIMULATED },
    endpoint: Some(Endpoint {
        advertised: 836..=836,
        default_port: 7411,
        members: 1,
        url: |address| address,
        variable: "TALLY",
        first_variable: None,
        settings: &[],
        instances: None,
        wording: Wording::PLAIN,
    }),
    create: Some(|| Box::new(Tally::intern(Backend::default()))),
};

#[derive(Clone, Copy, Default, PartialEq)]
struct Backend {
    count: i64,
    holder: Option<OwnerId>,
}

static STATES: Mutex<Vec<Backend>> = Mutex::new(Vec::new());

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Tally(usize);

impl Tally {
    fn intern(state: Backend) -> Self {
        let mut states = STATES.lock().unwrap();
        Self(states.iter().position(|known| *known == state).unwrap_or_else(|| {
            states.push(state);
            states.len() - 1
        }))
    }

    fn state(&self) -> Backend {
        STATES.lock().unwrap()[self.0]
    }
}

impl VisitIds for Tally {
    fn names(&mut self, _: &mut dyn FnMut(Id<'_>)) {}
}

impl Server for Tally {
    type Request = Text;
    type Reply = i64;
    type Progress = Infallible;
    /// A restart, which frees the lock.
    type Event = ();
    type Expiring = Infallible;

    const KIND: &'static Kind = &KIND;

    fn describe_request(request: &Text) -> String {
        request.full()
    }

    fn describe_reply(count: &i64) -> String {
        count.to_string()
    }

    fn outlives_its_caller(request: &Text) -> bool {
        request.full().starts_with("set")
    }

    fn may_block(request: &Text) -> bool {
        request.full() == "lock"
    }

    fn serve(&mut self, caller: OwnerId, request: &Text, _: Option<&Infallible>) -> Served<i64, Infallible> {
        let mut state = self.state();
        match request.full().as_str() {
            "lock" if state.holder.is_some() => return Served::Waits,
            "lock" => state.holder = Some(caller),
            "get" => {}
            set => state.count = set["set ".len()..].parse().unwrap(),
        }
        *self = Self::intern(state);
        Served::Done(Ok(state.count))
    }

    fn died(&mut self, client: OwnerId) {
        self.ended(client);
    }

    fn ended(&mut self, client: OwnerId) {
        let state = self.state();
        *self = Self::intern(Backend { holder: state.holder.filter(|holder| *holder != client), ..state });
    }

    fn forget_clients(&mut self) {
        *self = Self::intern(Backend { holder: None, ..self.state() });
    }

    fn events(&self) -> Vec<()> {
        Vec::from_iter(self.state().holder.map(drop))
    }

    fn fault((): &()) -> Option<Fault> {
        Some(Fault::NodeRestart)
    }

    fn take(&mut self, (): &()) {
        self.forget_clients();
    }

    fn describe_event(&self, (): &()) -> String {
        "the tally restarts".into()
    }

    fn records(&self, _: RecordNames<'_>, _: i64) -> Vec<Record> {
        let (name, value) = ("the tally".to_owned(), Shape::Text(self.state().count.to_string()));
        vec![Record { group: name.clone(), name, value, life: Life::Lasting, is_cached: false }]
    }

    fn contents(&self) -> Vec<(String, String)> {
        vec![("the tally".into(), self.state().count.to_string())]
    }

    fn writes(&mut self, _: &Self, request: &Text, _: Option<&i64>, _: RecordNames<'_>) -> Writes {
        let written = Vec::from_iter(request.full().starts_with("set").then(|| "the tally".into()));
        Writes { accepted: written.clone(), blind: written, sought: Vec::new() }
    }

    fn hash_data(&self, hasher: &mut dyn Hasher) {
        hasher.write_usize(self.0);
    }
}

/// The protocol: one line for each request, and one for its reply.
pub fn acceptor(ctx: &Context) -> Acceptor {
    let ctx = ctx.clone();
    Box::new(move |Incoming { socket, .. }| {
        let ctx = ctx.clone();
        sequential::peer(socket, move |input| {
            let end = input.iter().position(|byte| *byte == b'\n')?;
            let line = String::from_utf8(input.drain(..=end).collect()).unwrap();
            let call = ctx.request::<Tally>(Text::new(line.trim()));
            let reply = Box::pin(async move { Some(format!("{}\n", call.await.ok()?).into_bytes()) });
            Some(Exchange { reply, is_housekeeping: false, is_last: false })
        })
    })
}
