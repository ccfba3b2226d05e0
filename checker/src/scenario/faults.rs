//! How many faults of each kind a scenario allows.

use overtake_sim::world::{Budget, Fault};

use super::Scenario;

/// For each of these fields of [`Budget`], a method of the same name that sets it.
macro_rules! budgets {
    ($($(#[$doc:meta])* $kind:ident,)*) => {
        impl Scenario {$(
            $(#[$doc])*
            pub fn $kind(mut self, most: u8) -> Self {
                self.budget.$kind = most;
                self
            }
        )*}
    };
}

budgets! {
    /// Followers that may fall out and synchronise again.
    resyncs,
    /// Sessions of living clients that may expire.
    expiries,
    /// Connections that may break.
    disconnects,
    /// Processes that may die.
    crashes,
    /// Dead processes that may start again.
    restarts,
    /// Calls that may be interrupted.
    interrupts,
    /// Empty containers that may be swept away.
    sweeps,
    /// Changes of the leader, or restarts of the only server: every connection breaks, sessions get a fresh time-out.
    elections,
    /// Keys that may be evicted.
    evictions,
    /// Calls to a store whose caller may get no answer: the call is lost, or arrives later, or its answer is lost.
    timeouts,
    /// Calls to a store that may arrive twice.
    duplicates,
    /// Nodes of a store that may be lost; in Redis a replica takes over.
    node_losses,
    /// Lost nodes that may come back with what they had.
    node_returns,
    /// Nodes of a store that may start again, empty.
    node_restarts,
    /// Messages that may be delivered again.
    redeliveries,
}

impl Scenario {
    /// Why faults of that kind can never strike, whatever the programs do; `None` when they may.
    pub fn cannot_strike(&self, fault: Fault) -> Option<&'static str> {
        use Fault::*;
        let (stores, budget) = (&self.stores, self.budget);
        let no = |missing: bool, why| missing.then_some(why);
        match fault {
            Expiry | Disconnect | Crash => no(!self.groups.iter().any(|g| g.setup.victim), "every client is spared"),
            Restart => no(budget.crashes == 0, "no process dies (see crashes)"),
            Resync => no(self.servers == 1, "there is no follower"),
            KeyExpiry => no(stores.dht.is_none() && stores.redis.is_empty(), "there is no hash table and no Redis"),
            Eviction | NodeRestart => no(stores.dht.is_none(), "there is no hash table"),
            NodeLoss => no(
                stores.dht.is_none() && stores.documents.is_none() && stores.redis.is_empty(),
                "there is no hash table, no document store and no Redis",
            ),
            NodeReturn => no(budget.node_losses == 0, "no node is lost (see node-losses)"),
            Timeout | Duplicate => no(!stores.any(), "there is no store"),
            Redelivery => no(stores.messages.is_none(), "there is no queue of messages"),
            Interrupt | Sweep | Election => None,
        }
    }

    /// One fault of the kind, and several, as the scenario's methods call them: what interrupts production code is a pause, and a call to its
    /// store has no answer when the connection is lost.
    pub fn fault_names(&self, fault: Fault) -> (&'static str, &'static str) {
        match fault {
            Fault::Interrupt if self.counts_pauses() => ("pause", "pauses"),
            Fault::Timeout if self.any_runner(|profile| profile.wire_protocols) => {
                ("connection loss", "connection losses")
            }
            Fault::NodeLoss if self.stores.dht.is_none() && self.stores.documents.is_none() => {
                ("failover", "failovers")
            }
            _ => (fault.singular(), fault.name()),
        }
    }

    /// The faults of a budget without the kinds that can never strike.
    pub fn that_may_strike(&self, budget: Budget) -> Budget {
        let scenario = self.clone().with_budget(budget);
        let may = |fault: &Fault| scenario.cannot_strike(*fault).is_none();
        Fault::ALL.into_iter().filter(may).fold(Budget::NONE, |all, fault| all.with(fault, budget.get(fault)))
    }

    /// Whether each kind of fault in the budget may strike somebody: bounds say what was looked at.
    ///
    /// # Errors
    /// A sentence that says which cannot, and why.
    pub fn faults_can_strike(&self) -> Result<(), String> {
        let idle = self.budget.iter().filter(|(_, n)| *n > 0);
        match idle.into_iter().find_map(|(fault, _)| Some((fault, self.cannot_strike(fault)?))) {
            Some((fault, why)) => Err(format!("in {:?} {why}: {} can never strike", self.name, fault.name())),
            None => Ok(()),
        }
    }

    /// Keys with an expiration that may expire, at any moment. Where programs set such keys in Redis it has to be said, if only that there are none.
    pub fn key_expiries(mut self, most: u8) -> Self {
        self.key_expiries_said = true;
        self.budget.key_expiries = most;
        self
    }

    /// Connections of client libraries that may be lost, with what is on its way: a request may have been done, be done later, or never.
    /// The servers are named first.
    pub fn connection_losses(self, most: u8) -> Self {
        let (stores, zookeeper) = (self.stores.any(), self.zookeeper_too || !self.stores.any());
        let losing = if stores { self.timeouts(most) } else { self };
        if zookeeper { losing.disconnects(most) } else { losing }
    }

    /// Pauses of a process: it stands still for two minutes at any moment, as in a Full GC, or waits so long for an answer, and finds its
    /// time-outs over. Where production code waits for answers with a timer running, it has to be said, if only that there are none.
    pub fn pauses(mut self, most: u8) -> Self {
        self.pauses_said = true;
        self.interrupts(most)
    }

    /// Whether processes may stand still, for all that was said.
    pub(crate) fn leaves_pauses_open(&self) -> bool {
        !self.pauses_said && self.budget.interrupts == 0
    }

    /// Whether keys in Redis may expire, for all that was said.
    pub(crate) fn leaves_key_expiries_open(&self) -> bool {
        self.counts_pauses() && !self.key_expiries_said && self.budget.key_expiries == 0
    }

    /// Whether processes may stand still for longer than any key in Redis is allowed to take.
    pub(crate) fn pauses_without_expiries(&self) -> bool {
        self.counts_pauses() && self.budget.interrupts > 0 && self.key_expiries_said && self.budget.key_expiries == 0
    }

    /// Whether [`pauses`](Self::pauses) are faults: where there are no machines, any client may stand still at any moment as it is.
    pub fn counts_pauses(&self) -> bool {
        self.any_runner(|profile| profile.own_clock)
    }

    /// Redis servers that may fail, each with a replica that takes over and may lack the latest writes, answered or not. What is on its way then arrives
    /// all the same, unless [connections](Self::connection_losses) may be lost, too.
    pub fn failovers(self, most: u8) -> Self {
        self.node_losses(most)
    }
}
