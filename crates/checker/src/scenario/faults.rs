//! How many faults of each kind a scenario allows.

use overtake_platform::advice::Setting;
use overtake_sim::stores::server::Kind;
use overtake_sim::world::{Budget, Fault};

use super::error::{Lack, Mistake};
use super::{Scenario, TimeSettings};
use crate::plan::support::Feature;

/// The builder's calls about faults. [`Scenario::budget`] resolves them.
#[derive(Clone, Debug, Default)]
pub(super) struct FaultSettings {
    budget: Budget,
    /// The budgets that `connection_losses` stands for. Each applies only if the scenario has such a server.
    connection_losses: Vec<(Fault, u8)>,
    key_expiries_stated: bool,
    pauses_stated: bool,
}

/// For each of these fields of [`Budget`], a method of the same name that sets it.
macro_rules! budgets {
    ($($(#[$doc:meta])* $kind:ident,)*) => {
        impl Scenario {$(
            $(#[$doc])*
            pub fn $kind(mut self, most: u8) -> Self {
                self.faults.budget.$kind = most;
                self
            }
        )*}
    };
}

budgets! {
    /// The maximum number of times that a ZooKeeper follower drops out and resynchronises with the leader.
    resyncs,
    /// The maximum number of ZooKeeper sessions that expire while their client is still running.
    expiries,
    /// The maximum number of client crashes.
    crashes,
    /// The maximum number of restarts of crashed clients.
    restarts,
    /// The maximum number of interrupted calls.
    interrupts,
    /// The maximum number of empty container nodes that ZooKeeper deletes.
    sweeps,
    /// The maximum number of leader elections, or of restarts if there is only one server. Each breaks every connection
    /// and resets the session timeouts.
    elections,
    /// The maximum number of keys evicted before they expire.
    evictions,
    /// The maximum number of store requests delivered twice.
    duplicates,
    /// The maximum number of store nodes that fail. In Redis, a replica takes over.
    node_losses,
    /// The maximum number of failed nodes that rejoin with their old data.
    node_returns,
    /// The maximum number of store nodes that restart empty.
    node_restarts,
    /// The maximum number of queue messages delivered again.
    redeliveries,
}

impl Scenario {
    /// The number of faults allowed, by kind.
    pub fn budget(&self) -> Budget {
        let applies = |fault| {
            if fault == Fault::Disconnect { self.stores.has_zookeeper() } else { !self.stores.resolve().is_empty() }
        };
        let losses = self.faults.connection_losses.iter().filter(|(fault, _)| applies(*fault));
        let implies_a_pause = self.time.pause.is_some_and(|pause| !pause.is_zero()) && !self.faults.pauses_stated;
        let interrupts = self.faults.budget.interrupts.max(implies_a_pause.into());
        losses.fold(Budget { interrupts, ..self.faults.budget }, |budget, &(fault, count)| budget.with(fault, count))
    }

    /// Sets the number of faults of every kind.
    pub fn with_budget(mut self, budget: Budget) -> Self {
        self.faults.budget = budget;
        self.faults.connection_losses.clear();
        self
    }

    /// The maximum number of broken ZooKeeper connections.
    pub fn disconnects(self, most: u8) -> Self {
        self.override_connection_losses(Fault::Disconnect, most)
    }

    /// The maximum number of store calls that time out: the request is lost or delayed, or its reply is lost.
    pub fn timeouts(self, most: u8) -> Self {
        self.override_connection_losses(Fault::Timeout, most)
    }

    fn override_connection_losses(mut self, fault: Fault, count: u8) -> Self {
        self.faults.budget = self.faults.budget.with(fault, count);
        self.faults.connection_losses.retain(|(other, _)| *other != fault);
        self
    }

    /// The reason why this kind of fault can never occur, whatever the programs do, or `None` if it can.
    pub fn cannot_strike(&self, fault: Fault) -> Option<&'static str> {
        let unsupported = self.unsupported(Feature::Fault(fault)).map(|unsupported| unsupported.reason());
        unsupported.or_else(|| Some(self.lack_for(fault)?.evidence))
    }

    fn lack_for(&self, fault: Fault) -> Option<Lack> {
        use Fault::*;
        let source = self.wording;
        let allow = |fault: Fault| format!("add {}", source.set(Setting::Fault(fault.name()), 1));
        let server = |name| source.name(Setting::Server(name));
        let add_table = source.pick("add `.hash_table(…)`".into(), format!("add {}", server("memcached")));
        let add_store = source.pick(
            "add the store that the clients use, as in `.hash_table(…)`".into(),
            format!("add {} or {}", server("redis"), server("memcached")),
        );
        let (stores, budget) = (self.stores.resolve(), self.budget());
        let has_server = stores.iter().any(|server| server.kind().faults.contains(&fault));
        let has_victim = self.groups.iter().any(|group| group.setup.victim);
        let (is_possible, evidence, help) = match fault {
            Expiry | Disconnect | Crash => {
                (has_victim, "every client is spared", format!("remove {}", source.name(Setting::Spared)))
            }
            Restart => (budget.crashes > 0, "no client may crash", allow(Crash)),
            Resync => (self.servers != 1, "there is no follower", "add `.servers(3)`".into()),
            KeyExpiry => (
                has_server,
                source.pick("there is no hash table and no Redis", "there is no memcached and no Redis"),
                add_store,
            ),
            Eviction | NodeRestart => {
                (has_server, source.pick("there is no hash table", "there is no memcached"), add_table)
            }
            NodeLoss => (
                has_server,
                source.pick(
                    "there is no hash table, no document store and no Redis",
                    "there is no memcached, no MongoDB and no Redis",
                ),
                add_store,
            ),
            NodeReturn => (budget.node_losses > 0, "no node may be lost", allow(NodeLoss)),
            Timeout | Duplicate => (!stores.is_empty(), "there is no store", add_store),
            Redelivery => (has_server, "there is no queue of messages", "add `.queues(…)`".into()),
            Interrupt | Sweep | Election => return None,
        };
        (!is_possible).then_some(Lack { evidence, help })
    }

    /// The singular and plural names of a fault, matching the scenario's methods. For production code, an interruption
    /// is a pause and a missing store reply is a connection loss.
    pub fn fault_names(&self, fault: Fault) -> (&'static str, &'static str) {
        let loses_nodes = |kind: &Kind| kind.faults.contains(&Fault::NodeLoss) && !kind.profile.fails_over;
        match fault {
            Fault::Interrupt if self.counts_pauses() => ("pause", "pauses"),
            Fault::Timeout if self.any_runner(|profile| profile.wire_protocols) => {
                ("connection loss", "connection losses")
            }
            Fault::Disconnect if self.has_processes() => ("connection loss", "connection losses"),
            Fault::NodeLoss if !self.stores.resolve().iter().any(|server| loses_nodes(server.kind())) => {
                ("failover", "failovers")
            }
            _ => (fault.singular(), fault.name()),
        }
    }

    /// Removes from `budget` the kinds of faults that can never occur in this scenario.
    pub fn that_may_strike(&self, budget: Budget) -> Budget {
        let scenario = self.clone().with_budget(budget);
        let may = |fault: &Fault| scenario.cannot_strike(*fault).is_none();
        Fault::ALL.into_iter().filter(may).fold(Budget::NONE, |all, fault| all.with(fault, budget.get(fault)))
    }

    /// Checks that every allowed kind of fault can occur, so that the bounds claim no more than the search covers.
    ///
    /// # Errors
    /// If a fault cannot occur. The message names it and gives the reason.
    pub fn faults_can_strike(&self) -> Result<(), String> {
        self.reject(self.impossible_fault()).map_err(|error| error.to_string())
    }

    pub(super) fn impossible_fault(&self) -> Option<Mistake> {
        let mut allowed = self.budget().iter().filter(|(_, count)| *count > 0);
        allowed.find_map(|(fault, _)| match self.unsupported(Feature::Fault(fault)) {
            Some(unsupported) => Some(Mistake::Unsupported(unsupported)),
            None => Some(Mistake::ImpossibleFault { lack: self.lack_for(fault)?, faults: self.fault_names(fault).1 }),
        })
    }

    /// The maximum number of keys that expire at any point, whatever their TTL. This is how fencing is checked. For
    /// production code, a key also expires when the clock reaches its deadline, which needs no budget.
    pub fn key_expiries(mut self, most: u8) -> Self {
        self.faults.key_expiries_stated = true;
        self.faults.budget.key_expiries = most;
        self
    }

    /// The maximum number of connections that client libraries lose. A request in flight may already have been applied,
    /// be applied later, or never be applied.
    /// This sets [`timeouts`](Self::timeouts) if the scenario has a store, and [`disconnects`](Self::disconnects) if it
    /// has ZooKeeper.
    pub fn connection_losses(mut self, most: u8) -> Self {
        self.faults.connection_losses = vec![(Fault::Timeout, most), (Fault::Disconnect, most)];
        self
    }

    /// The maximum number of process pauses. At any point a process may stall, as in a full GC, for up to
    /// [`longest_pause`](Self::longest_pause). Its requests and replies are delayed, and its timeouts and leases run.
    pub fn pauses(mut self, most: u8) -> Self {
        self.faults.pauses_stated = true;
        self.interrupts(most)
    }

    /// Whether the scenario calls `.pauses(0)` and says nothing about expiry or time. That is refused, because
    /// programs written for release 0.1.1 assert it.
    pub(crate) fn leaves_key_expiries_open(&self) -> bool {
        let states_no_pauses = self.counts_pauses() && self.faults.pauses_stated && self.budget().interrupts == 0;
        let states_no_time = self.time == TimeSettings::default();
        let states_no_expiries = !self.faults.key_expiries_stated && self.budget().key_expiries == 0;
        states_no_pauses && states_no_time && states_no_expiries && !self.has_processes()
    }

    /// Whether [`pauses`](Self::pauses) count as faults. They do for production code; a model can already stall at any
    /// point.
    pub fn counts_pauses(&self) -> bool {
        self.any_runner(|profile| profile.own_clock)
    }

    /// The maximum number of Redis failovers. The promoted replica may lack the latest writes, even acknowledged ones.
    /// Data in flight still arrives unless [connections](Self::connection_losses) can also be lost.
    pub fn failovers(self, most: u8) -> Self {
        self.node_losses(most)
    }
}
