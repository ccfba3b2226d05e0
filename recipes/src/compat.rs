//! Deprecated names from release 0.1.0. See "Upgrading" in `CHANGELOG.md`.
#![allow(deprecated, missing_docs, reason = "each deprecation note names the replacement")]

#[deprecated(note = "use `client::environment`")]
#[doc(hidden)]
pub mod environment {
    pub use crate::client::environment::*;
}

#[deprecated(note = "use `client::events`")]
#[doc(hidden)]
pub mod events {
    pub use crate::client::events::*;
}

#[deprecated(note = "use `client::names`")]
#[doc(hidden)]
pub mod names {
    pub use crate::client::names::*;
}

#[deprecated(note = "use `client::resource`")]
#[doc(hidden)]
pub mod resource {
    pub use crate::client::resource::*;
}

#[deprecated(note = "use `client::retry`")]
#[doc(hidden)]
pub mod retry {
    pub use crate::client::retry::*;
}

#[deprecated(note = "use `client::zookeeper`")]
#[doc(hidden)]
pub mod zookeeper {
    pub use crate::client::zookeeper::*;
}

#[deprecated(note = "use `locks::fencing`")]
#[doc(hidden)]
pub mod fencing {
    pub use crate::locks::fencing::*;
}

#[deprecated(note = "use `locks::leader_election`")]
#[doc(hidden)]
pub mod leader_election {
    pub use crate::locks::leader_election::*;
}

#[deprecated(note = "use `locks::leader_latch`")]
#[doc(hidden)]
pub mod leader_latch {
    pub use crate::locks::leader_latch::*;
}

#[deprecated(note = "use `locks::read_write`")]
#[doc(hidden)]
pub mod read_write {
    pub use crate::locks::read_write::*;
}

#[deprecated(note = "use `locks::semaphore`")]
#[doc(hidden)]
pub mod semaphore {
    pub use crate::locks::semaphore::*;

    pub type LeaseSemaphore<E> = Semaphore<E>;
}

#[deprecated(note = "use `locks`")]
#[doc(hidden)]
pub mod lock {
    pub use crate::client::connection;
    pub use crate::fencing_token;
    pub use crate::locks::*;

    pub mod contender {
        pub use crate::locks::Contender;
    }

    pub mod curator {
        pub use crate::locks::CuratorMutex;
    }

    pub mod parent {
        pub use crate::locks::ParentLock;
    }

    pub mod predecessor {
        pub use crate::locks::PredecessorLock;
    }

    pub mod queue {
        pub use crate::locks::Queue;
    }

    pub mod turn {
        pub use crate::locks::WatchOf;
    }
}

#[deprecated(note = "use `client::stores`")]
#[doc(hidden)]
pub mod store {
    pub use self::dht::Dht;
    pub use self::documents::Documents;
    pub use self::messages::Messages;
    pub use self::search::Search;
    pub use crate::client::stores::*;

    pub mod dht {
        pub use crate::client::stores::dht::{HashTableClient as Dht, *};
    }

    pub mod documents {
        pub use crate::client::stores::documents::{DocumentsClient as Documents, *};
    }

    pub mod messages {
        pub use crate::client::stores::messages::{QueuesClient as Messages, *};
    }

    pub mod search {
        pub use crate::client::stores::search::{SearchClient as Search, *};
    }
}
