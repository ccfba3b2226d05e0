//! Operating conditions in virtual time that go beyond a [`Timing`](super::Timing): measured delays and fault rates.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::program::Operation;
use crate::time::duration::SECOND;
use crate::time::{Distribution, Rng};
use crate::world::{Fault, Step, StepKind, View};

/// Where the durations of something come from.
#[derive(Clone, Debug, PartialEq)]
pub enum Durations {
    /// A distribution.
    Drawn(Distribution),
    /// At least one measurement, in nanoseconds; each is equally likely.
    Measured(Arc<[u64]>),
}

/// Something that takes time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Delay {
    /// One way between a client and a server.
    Latency,
    /// The server's work on one request.
    Service,
    /// Committing the end of a session.
    Commit,
    /// From a follower to the leader.
    Forward,
    /// From the leader to a follower.
    Replicate,
    /// A piece of a client's work.
    Work,
    /// A timer whose duration is unknown.
    Timer,
    /// The gap between two outages.
    Between(Outage),
    /// The length of an outage.
    During(Outage),
}

/// A period in which some steps cannot happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outage {
    /// A client's process is paused.
    ClientPause,
    /// The servers are paused.
    ServerPause,
    /// The network between one client and the servers delivers nothing.
    Partition,
}

/// Delays that replace or extend those of a timing, and how often faults are injected. The default changes nothing.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Conditions {
    /// The delays.
    pub delays: BTreeMap<Delay, Durations>,
    /// The time from the moment a fault becomes possible until it is injected.
    pub faults: Vec<(Fault, Durations)>,
    /// The probability that a call to a store is lost. It needs a time for [`Fault::Timeout`].
    pub lost_calls: f64,
    /// The same for a reply.
    pub lost_replies: f64,
    /// The probability that a call to a store arrives twice.
    pub duplicated_calls: f64,
}

impl Durations {
    pub(super) fn sample(&self, rng: &mut Rng) -> u64 {
        match self {
            Self::Drawn(distribution) => distribution.sample(rng),
            Self::Measured(durations) => rng.pick(durations),
        }
    }
}

impl Conditions {
    /// Far more faults than any real system has, for hunts.
    #[doc(hidden)]
    pub fn hostile() -> Self {
        let about = |seconds| Durations::Drawn(Distribution::Exponential(seconds * SECOND));
        let pause = Outage::ClientPause;
        let delays = [(Delay::Timer, about(1)), (Delay::Between(pause), about(10)), (Delay::During(pause), about(3))];
        Self {
            delays: delays.into(),
            faults: Fault::ALL.map(|fault| (fault, about(20))).into(),
            lost_calls: 0.02,
            lost_replies: 0.02,
            duplicated_calls: 0.02,
        }
    }

    /// Whether faults of this kind occur under these conditions.
    pub fn injects(&self, fault: Fault) -> bool {
        let has = |outage| self.delays.contains_key(&Delay::Between(outage));
        match fault {
            Fault::Expiry if has(Outage::ClientPause) || has(Outage::Partition) => true,
            Fault::Duplicate => self.duplicated_calls > 0.0,
            _ => self.until(fault).is_some(),
        }
    }

    fn until(&self, fault: Fault) -> Option<&Durations> {
        self.faults.iter().find(|(kind, _)| *kind == fault).map(|(_, durations)| durations)
    }

    /// How long it takes until an enabled step happens, if the conditions say so.
    pub(super) fn takes(&self, view: &View<'_>, step: Step) -> Option<&Durations> {
        use StepKind::*;
        if self.delays.is_empty() && self.faults.is_empty() {
            return None;
        }
        match step.kind {
            Serve | Deliver | Write | Call | Answer | Ring => self.delays.get(&Delay::Latency),
            Apply => self.delays.get(&Delay::Commit),
            Accept => self.delays.get(&Delay::Forward),
            Commit => self.delays.get(&Delay::Replicate),
            Local => match view.client(step.slot.into()).state()?.ops.get(usize::from(step.arg & 0xFF))? {
                Operation::Timer(0) => self.delays.get(&Delay::Timer),
                Operation::Work(_) => self.delays.get(&Delay::Work),
                _ => None,
            },
            Expire => self.until(Fault::Expiry),
            Cut => self.until(Fault::Disconnect),
            Crash => self.until(Fault::Crash),
            Restart => self.until(Fault::Restart),
            Interrupt => self.until(Fault::Interrupt),
            Sweep => self.until(Fault::Sweep),
            Elect => self.until(Fault::Election),
            Resync => self.until(Fault::Resync),
            NoAnswer => self.until(Fault::Timeout),
            StoreFault => self.until(view.servers().events()[usize::from(step.arg)].fault()?),
            _ => None,
        }
    }
}
