//! Client programs, and the automaton that memoises them.
//!
//! A [`Program`] is the `async fn` of one client. It reaches the world only through its [`Context`], so its state is a
//! function of its history of observations. The [`Automaton`] runs each new history, hash-conses the resulting states
//! into nodes, and serves later visits from a table.

pub use crate::automaton::bind::{Bind, OWN};
pub use crate::automaton::classes::Effort;
#[doc(hidden)]
pub use crate::automaton::local_operations;
#[doc(hidden)]
pub use crate::automaton::table::tree::{branching::Branching, runs_so_far};
pub use crate::automaton::table::{End, Faults, NodeId};
pub use crate::automaton::{Automaton, Step};
pub use crate::client::context::{Context, JoinHandle, SimResource};
#[doc(hidden)]
pub use crate::client::holders::HOLDER_MARKS;
pub use crate::client::observation::Unread;
#[doc(hidden)]
pub use crate::client::observation::{Observation, Operation};
#[doc(hidden)]
pub use crate::client::output::{Declared, Output};
pub use crate::client::stores::{SimDocuments, SimHashTable, SimQueues, SimSearch};
pub use crate::client::zookeeper::{SimWatch, SimZooKeeper};
pub use crate::released::{NodeKey, Obs, OpView, local_ops};
pub use crate::runner::error_messages::ProgramError;
pub use crate::runner::history::Naming;
pub use crate::runner::program::{Program, ProgramResult};
#[doc(hidden)]
pub use crate::runner::state::ProgramState;
pub use crate::runner::state::{Mark, Outcome};

/// What a host runtime, such as the one in `overtake-host`, needs from the simulator.
pub mod machine {
    #[doc(hidden)]
    pub use crate::client::addresses::Addresses;
    #[doc(hidden)]
    pub use crate::client::connection::SimConnection;
    pub use crate::client::current::{inside, log, outside};
    #[doc(hidden)]
    pub use crate::client::current::{print, report_hidden_mark, report_uncaught};
    #[doc(hidden)]
    pub use crate::client::origins::Pending;
    #[doc(hidden)]
    pub use crate::client::remote::{LocalStep, Remote};
    pub use crate::heap::{STILL, Variables, days_ahead, is_on_machine, other_start, pass};
    pub use crate::released::RealServers;
    pub use crate::runner::hosted::{Code, Ends, Machine, take_panic};
}
