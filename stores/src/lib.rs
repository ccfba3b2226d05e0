//! The data stores. Each serves calls independently, in order of arrival.
//!
//! A store is a plain value. A call can take several steps, such as a batch of reads or an update of many documents.
//! Other steps can interleave, so the store returns its progress and is called again. A store's own actions, such as an
//! expiry or a replica catching up, are *inner steps*. Some of them are faults with a budget.

mod blind_writes;
mod call_log;
#[doc(hidden)]
pub mod clock;
mod contents;
#[doc(hidden)]
pub mod deployment;
mod handover;
mod locks;
pub mod memcached;
pub mod mongodb;
pub mod queues;
mod records;
pub mod redis;
mod seized;
#[doc(hidden)]
pub mod unsupported;
mod value;

use std::fmt;
use std::hash::{Hash, Hasher};
use std::mem::discriminant;

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::Texts;

use self::call_log::CallLog;
pub use self::call_log::RecordedCall;
pub use self::memcached::HashTable;
pub use self::mongodb::Documents;
pub use self::queues::Queues;
pub use self::redis::Redis;
use self::value::short;
pub use self::value::{inside, outside};
use overtake_base::fault::Fault;
use overtake_base::names::{Id, OwnerId, Text, VisitIds};

/// A value as stores hold it: the names in its texts are kept apart. [`outside`] makes an ordinary one of it.
pub type StoredValue = overtake_recipes::client::stores::Value<Text>;
pub(crate) use self::StoredValue as Value;

#[doc(hidden)]
#[deprecated(note = "use `HashTable`")]
pub type Dht = HashTable;
#[doc(hidden)]
#[deprecated(note = "use `Queues`")]
pub type Messages = Queues;

/// The result of one step of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Served<R, P> {
    /// The reply.
    Done(Result<R, StoreError>),
    /// Something is done, more is to do.
    Going(P),
    /// Nothing can be done now: the call waits (for a lock, for a message).
    Waits,
}

/// A store.
pub trait Service: Clone + fmt::Debug + PartialEq + Eq + Hash + VisitIds {
    /// What is asked.
    type Request;
    /// What is answered.
    type Response;
    /// How far a call has come that needs several steps.
    type Progress;
    /// What may happen inside.
    type Inner;

    /// One step of a call by the client `caller` (a name of its slot: two calls of one client have the same).
    fn serve(
        &mut self,
        caller: OwnerId,
        request: &Self::Request,
        progress: Option<&Self::Progress>,
    ) -> Served<Self::Response, Self::Progress>;

    /// What may happen inside now, always in the same order for the same value.
    fn inner(&self) -> Vec<Self::Inner>;

    /// The fault that an inner step is; `None` for one that happens some time in any case.
    fn fault(inner: &Self::Inner) -> Option<Fault>;

    /// Takes an inner step.
    fn take(&mut self, inner: &Self::Inner);

    /// An inner step as a person reads it; unique among those that may happen now.
    fn describe(&self, inner: &Self::Inner) -> String;

    /// Restores the order of what is kept in the order of names, after names were changed.
    fn normalise(&mut self) {}
}

/// A call to a store.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Call {
    /// To a node of the hash table.
    HashTable(memcached::Request),
    /// To the document store.
    Documents(mongodb::Request),
    /// To the queues.
    Queues(queues::Request),
    /// To the search endpoint.
    Search(Text),
    /// To a Redis server.
    Redis(redis::Request),
}

/// A store's reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// A node of the hash table.
    HashTable(memcached::Response),
    /// The document store.
    Documents(mongodb::Response),
    /// The queues.
    Queues(queues::Response),
    /// The search endpoint.
    Search(Text),
    /// A Redis server.
    Redis(redis::Response),
}

/// The progress of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Progress {
    /// At a node of the hash table.
    HashTable(memcached::Progress),
    /// At the document store.
    Documents(mongodb::Progress),
    /// At a Redis server.
    Redis(redis::Progress),
}

/// An internal step of a store.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Inner {
    /// The hash table.
    HashTable(memcached::Inner),
    /// The document store.
    Documents(mongodb::Inner),
    /// The queues.
    Queues(queues::Inner),
    /// That Redis server.
    Redis(u8, redis::Inner),
}

/// A stateless search endpoint. Each result is named after its query, so only the order of replies can vary.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Search;

/// The stores of a world.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Stores {
    /// The hash table.
    pub dht: Option<HashTable>,
    /// The document store.
    pub documents: Option<Documents>,
    /// The queues.
    pub messages: Option<Queues>,
    /// The search endpoint.
    pub search: Option<Search>,
    /// Redis servers that know nothing of each other.
    pub redis: Vec<Redis>,
}

fn missing(what: &str) -> ! {
    panic!("a call goes to {what}, and the world has none")
}

impl Stores {
    /// Records that the client has crashed. Its transactions will be aborted and its messages redelivered, and its
    /// connections are closed.
    pub fn died(&mut self, client: OwnerId) {
        self.documents.iter_mut().for_each(|documents| documents.died(client));
        self.messages.iter_mut().for_each(|queues| queues.died(client));
        self.redis.iter_mut().for_each(|redis| redis.died(client));
    }

    /// The client's process has exited normally, which closes its connections.
    #[doc(hidden)]
    pub fn ended(&mut self, client: OwnerId) {
        self.redis.iter_mut().for_each(|redis| redis.ended(client));
    }

    /// Whether there is any.
    pub fn any(&self) -> bool {
        self.dht.is_some()
            || self.documents.is_some()
            || self.messages.is_some()
            || self.search.is_some()
            || !self.redis.is_empty()
    }

    /// Changes all that is stored, and keeps that for which `keep` says so.
    #[doc(hidden)]
    pub fn retain(&mut self, keep: &mut dyn FnMut(&mut Value) -> bool) {
        self.dht.iter_mut().for_each(|table| table.retain(keep));
        self.documents.iter_mut().for_each(|store| store.retain(keep));
        self.messages.iter_mut().for_each(|queues| queues.retain(keep));
        self.redis.iter_mut().for_each(|redis| redis.retain(keep));
    }

    /// Changes at random what is stored and is no [`Value`].
    #[doc(hidden)]
    pub fn shuffle(&mut self, rng: &mut overtake_base::time::Rng) {
        self.redis.iter_mut().for_each(|redis| redis.shuffle(rng));
    }

    /// Restores the order of everything inside after names were changed.
    pub fn normalise(&mut self) {
        self.dht.iter_mut().for_each(Service::normalise);
        self.documents.iter_mut().for_each(Service::normalise);
        self.messages.iter_mut().for_each(Service::normalise);
        self.redis.iter_mut().for_each(Service::normalise);
    }

    /// One step of a call.
    ///
    /// # Panics
    /// When the store that is called is not there.
    pub fn serve(&mut self, caller: OwnerId, call: &Call, progress: Option<&Progress>) -> Served<Answer, Progress> {
        fn wrap<R, P>(
            served: Served<R, P>,
            answer: impl Fn(R) -> Answer,
            progress: impl Fn(P) -> Progress,
        ) -> Served<Answer, Progress> {
            match served {
                Served::Done(result) => Served::Done(result.map(answer)),
                Served::Going(going) => Served::Going(progress(going)),
                Served::Waits => Served::Waits,
            }
        }
        match call {
            Call::HashTable(request) => {
                let dht = self.dht.as_mut().unwrap_or_else(|| missing("a hash table"));
                let progress = if let Some(Progress::HashTable(progress)) = progress { Some(progress) } else { None };
                wrap(dht.serve(caller, request, progress), Answer::HashTable, Progress::HashTable)
            }
            Call::Documents(request) => {
                let documents = self.documents.as_mut().unwrap_or_else(|| missing("a document store"));
                let progress = if let Some(Progress::Documents(progress)) = progress { Some(progress) } else { None };
                wrap(documents.serve(caller, request, progress), Answer::Documents, Progress::Documents)
            }
            Call::Queues(request) => {
                let messages = self.messages.as_mut().unwrap_or_else(|| missing("queues"));
                wrap(messages.serve(caller, request, None), Answer::Queues, |never| match never {})
            }
            Call::Search(text) => {
                self.search.unwrap_or_else(|| missing("a search endpoint"));
                Served::Done(Ok(Answer::Search(*text)))
            }
            Call::Redis(request) => {
                let redis =
                    self.redis.get_mut(usize::from(request.server)).unwrap_or_else(|| missing("a Redis server"));
                let progress = if let Some(Progress::Redis(progress)) = progress { Some(progress) } else { None };
                wrap(redis.serve(caller, request, progress), Answer::Redis, Progress::Redis)
            }
        }
    }

    /// Tells the store that is about to serve `call` which earlier calls of the caller are still in flight.
    #[doc(hidden)]
    pub fn expect_late_calls<'a>(&mut self, caller: OwnerId, call: &Call, late: impl Iterator<Item = &'a Call>) {
        if let Call::Redis(request) = call
            && let Some(redis) = self.redis.get_mut(usize::from(request.server))
        {
            redis.expect_late_calls(caller, request, late);
        }
    }

    /// Selects how the next call resolves what a real server leaves unspecified. Way 0 is the default. In another, a
    /// new document gets a lower id, an unordered reply is reversed, or a queue offers another session.
    #[doc(hidden)]
    pub fn select_way(&mut self, way: u8) {
        self.documents.iter_mut().for_each(|documents| documents.draw_low_ids(way > 0));
        self.messages.iter_mut().for_each(|queues| queues.offer_session(way));
    }

    /// Applies `way` to the reply and restores the default. Returns how many ways the call has besides the default.
    #[doc(hidden)]
    pub fn finish_way(&mut self, way: u8, before: &Self, call: &Call, reply: Option<&mut Answer>) -> u8 {
        self.select_way(0);
        if let (Call::Queues(request), Some(queues)) = (call, &before.messages) {
            return queues.session_choices(request).saturating_sub(1) as u8;
        }
        let mut varies = self.documents.iter().zip(&before.documents).any(|(now, before)| now.drew_id_since(before));
        if let (Call::Redis(request), Some(Answer::Redis(replies))) = (call, reply) {
            request.each_unordered(replies, &mut |list| {
                varies |= list.len() > 1;
                if way > 0 {
                    list.reverse();
                }
            });
        }
        varies.into()
    }

    /// Lists the enabled internal steps.
    pub fn inner(&self) -> Vec<Inner> {
        let dht = self.dht.iter().flat_map(Service::inner).map(Inner::HashTable);
        let documents = self.documents.iter().flat_map(Service::inner).map(Inner::Documents);
        let messages = self.messages.iter().flat_map(Service::inner).map(Inner::Queues);
        let redis = self
            .redis
            .iter()
            .zip(0..)
            .flat_map(|(redis, at)| redis.inner().into_iter().map(move |i| Inner::Redis(at, i)));
        dht.chain(documents).chain(messages).chain(redis).collect()
    }

    /// Takes an inner step.
    pub fn take(&mut self, inner: &Inner) {
        match inner {
            Inner::HashTable(inner) => self.dht.as_mut().expect("it is there").take(inner),
            Inner::Documents(inner) => self.documents.as_mut().expect("it is there").take(inner),
            Inner::Queues(inner) => self.messages.as_mut().expect("it is there").take(inner),
            Inner::Redis(at, inner) => self.redis[usize::from(*at)].take(inner),
        }
    }

    /// Returns the process whose key expires in this step because it is no longer renewed.
    pub fn left_by(&self, inner: &Inner) -> Option<OwnerId> {
        let Inner::Redis(at, inner) = inner else { return None };
        self.redis[usize::from(*at)].left_by(inner)
    }

    /// An inner step as a person reads it.
    pub fn describe(&self, inner: &Inner) -> String {
        match inner {
            Inner::HashTable(inner) => self.dht.as_ref().expect("it is there").describe(inner),
            Inner::Documents(inner) => self.documents.as_ref().expect("it is there").describe(inner),
            Inner::Queues(inner) => self.messages.as_ref().expect("it is there").describe(inner),
            Inner::Redis(at, inner) => {
                let what = self.redis[usize::from(*at)].describe(inner);
                if self.redis.len() == 1 { what } else { format!("{what} at server {}", at + 1) }
            }
        }
    }
}

impl Call {
    /// Moves the call's strings to `sink`, one `write` each, and leaves its structure. Any structure that has to be
    /// removed with them is written as numbers.
    #[doc(hidden)]
    pub fn take_strings(&mut self, sink: &mut impl Hasher) {
        let mut take = |text: &mut Text| sink.write(std::mem::replace(text, Text::new("")).short().as_bytes());
        match self {
            Self::HashTable(request) => request.texts(&mut take),
            Self::Queues(request) => request.texts(&mut take),
            Self::Search(text) => take(text),
            Self::Redis(request) => {
                let redis::Ask::Commands(commands) = &mut request.ask else { return };
                // The name of a command is structure.
                let arguments = commands.iter_mut().flat_map(|command| command.iter_mut().skip(1));
                arguments.for_each(|argument| sink.write(std::mem::take(argument).short().as_bytes()));
            }
            // The names of fields and collections may hold a date too, and `texts` does not visit them.
            Self::Documents(request) => {
                request.clone().map(&mut |text| text.short()).hash(sink);
                *self = Self::Search(Text::new(""));
            }
        }
    }

    /// Hashes which operation it is, without its arguments.
    #[doc(hidden)]
    pub fn hash_operation(&self, hasher: &mut impl Hasher) {
        match self {
            Self::HashTable(request) => discriminant(request).hash(hasher),
            Self::Redis(redis::Request { ask: redis::Ask::Commands(commands), .. }) => {
                commands.iter().for_each(|command| command.first().hash(hasher));
            }
            other => (discriminant(other), other.outlives_its_caller()).hash(hasher),
        }
    }

    /// Whether the server may keep the caller waiting for as long as nothing happens.
    #[doc(hidden)]
    pub fn may_block(&self) -> bool {
        matches!(self, Self::Redis(_) | Self::Queues(_))
    }

    /// How many independent requests for data the call has. One that waits for an event does not count.
    #[doc(hidden)]
    pub fn requests(&self) -> usize {
        if let Self::Redis(request) = self { request.requests() } else { 1 }
    }

    /// Whether the call only tells the server that a connection is closed.
    #[doc(hidden)]
    pub fn only_closes(&self) -> bool {
        matches!(self, Self::Redis(redis::Request { ask: redis::Ask::Close { .. }, .. }))
    }

    /// Whether the two calls go to different servers of the same kind.
    #[doc(hidden)]
    pub fn goes_to_peer_of(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Redis(one), Self::Redis(other)) => one.server != other.server,
            (Self::HashTable(one), Self::HashTable(other)) => one.node() != other.node(),
            _ => false,
        }
    }

    /// Whether release 0.1.1 served the call without a step, so that its traces do not mention it.
    #[doc(hidden)]
    pub fn was_implicit(&self) -> bool {
        matches!(self, Self::Documents(request) if mongodb::options::Command::new(request).only_declares_schema())
    }

    /// The call as properties see it, without the options of a wire protocol.
    #[doc(hidden)]
    pub fn without_options(self) -> Self {
        match self {
            Self::Documents(request) => Self::Documents(mongodb::options::Command::new(&request).request.into_owned()),
            other => other,
        }
    }

    /// Whether the call still has an effect once its caller stops waiting. A read or a wait for a message has none.
    pub fn outlives_its_caller(&self) -> bool {
        match self {
            Self::HashTable(request) => {
                !matches!(request, memcached::Request::Get(..) | memcached::Request::GetMany(..))
            }
            Self::Documents(request) => mongodb::options::Command::new(request).is_write(),
            Self::Queues(request) => {
                use overtake_recipes::client::stores::messages::Request::*;
                !matches!(request, Receive(_) | AcceptSession(_))
            }
            Self::Search(_) => false,
            Self::Redis(request) => request.outlives_its_caller(),
        }
    }
}

impl Progress {
    /// Whether other steps may interleave here even if calls are otherwise atomic.
    #[doc(hidden)]
    pub fn yields(&self) -> bool {
        matches!(self, Self::Documents(progress) if progress.yields())
    }
}

impl Inner {
    /// The fault that it is; `None` for one that happens some time in any case.
    pub fn fault(&self) -> Option<Fault> {
        match self {
            Self::HashTable(inner) => HashTable::fault(inner),
            Self::Documents(inner) => Documents::fault(inner),
            Self::Queues(inner) => Queues::fault(inner),
            Self::Redis(_, inner) => Redis::fault(inner),
        }
    }
}

impl VisitIds for Call {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Self::HashTable(request) => request.texts(&mut |text| text.names(visit)),
            Self::Documents(request) => request.texts(&mut |text| text.names(visit)),
            Self::Queues(request) => request.texts(&mut |text| text.names(visit)),
            Self::Search(text) => text.names(visit),
            Self::Redis(request) => request.names(visit),
        }
    }
}

impl VisitIds for Answer {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Self::HashTable(response) => response.texts(&mut |text| text.names(visit)),
            Self::Documents(response) => response.texts(&mut |text| text.names(visit)),
            Self::Queues(response) => response.texts(&mut |text| text.names(visit)),
            Self::Search(text) => text.names(visit),
            Self::Redis(response) => response.names(visit),
        }
    }
}

impl VisitIds for Progress {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Self::HashTable(progress) => progress.names(visit),
            Self::Documents(progress) => progress.names(visit),
            Self::Redis(progress) => progress.names(visit),
        }
    }
}

impl VisitIds for Stores {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.dht.names(visit);
        self.documents.names(visit);
        self.messages.names(visit);
        self.redis.names(visit);
        if let Some(log) = self.call_log_mut() {
            log.names(visit);
        }
    }
}

/// With names as a person reads them.
impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::HashTable(request) => f.write_str(&short(request)),
            Self::Documents(request) => f.write_str(&mongodb::describe::request(request)),
            Self::Queues(request) => f.write_str(&short(request)),
            Self::Search(text) => write!(f, "search {}", text.short()),
            Self::Redis(request) => write!(f, "{request}"),
        }
    }
}

/// With names as a person reads them.
impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::HashTable(response) => f.write_str(&short(response)),
            Self::Documents(response) => f.write_str(&mongodb::describe::response(response)),
            Self::Queues(response) => f.write_str(&short(response)),
            Self::Search(text) => write!(f, "results of {}", text.short()),
            Self::Redis(replies) => redis::list(f, replies),
        }
    }
}

impl From<HashTable> for Stores {
    fn from(table: HashTable) -> Self {
        Self { dht: Some(table), ..Self::default() }
    }
}
