//! Deprecated names from release 0.1.0. See "Upgrading" in `CHANGELOG.md`.
#![allow(deprecated, missing_docs, reason = "each deprecation note names the replacement")]

use crate::checker::Program;

impl Program {
    #[deprecated(note = "use `expect_violation`")]
    pub fn breaks(self, property: &'static str) -> Self {
        self.expect_violation(property)
    }

    #[deprecated(note = "use `description`")]
    pub fn text(&self) -> &str {
        self.description()
    }

    #[deprecated(note = "use `link`")]
    pub fn comes_from(&self) -> &str {
        self.link()
    }

    #[deprecated(note = "use `must_happen`")]
    pub fn to_happen(&self) -> &[&'static str] {
        self.must_happen()
    }
}

#[deprecated(note = "use `Interrupt`")]
#[doc(hidden)]
pub mod block_on {
    pub use crate::Interrupt;
}

#[deprecated(note = "use `InterProcessMutex`")]
#[doc(hidden)]
pub mod mutex {
    pub use crate::{InterProcessLock, InterProcessMutex};
}

#[deprecated(note = "use `InterProcessSemaphoreMutex`")]
#[doc(hidden)]
pub mod semaphore {
    pub use crate::InterProcessSemaphoreMutex;
}

#[deprecated(note = "use `checker`, whose free functions replace the methods of `Stage`")]
#[doc(hidden)]
pub mod check {
    use crate::checker::body::wait;
    pub use crate::checker::*;
    use crate::sync::execution::Main;
    use crate::sync::{Shuttle, Threads};

    pub fn program(name: &str, body: impl Fn(&Stage) + Send + Sync + 'static) -> Program {
        crate::checker::program(name, move || body(&Stage))
    }

    #[derive(Clone, Copy, Debug)]
    #[non_exhaustive]
    pub struct Stage;

    impl Stage {
        pub fn thread<T: Send + 'static>(
            &self,
            name: &str,
            body: impl FnOnce() -> T + Send + 'static,
        ) -> <Shuttle as Threads>::Join<T> {
            thread(name, body)
        }

        pub fn fault(&self, name: &str, happens: impl FnOnce() + Send + 'static) {
            fault(name, happens);
        }

        pub fn rest(&self) -> Vec<String> {
            wait(Main::Rest)
        }

        pub fn settle(&self) -> Vec<String> {
            wait(Main::Settles)
        }

        pub fn rest_or(&self, why: impl FnOnce(&[String]) -> String) {
            let waiting = self.rest();
            holds(waiting.is_empty(), NO_HANG, || why(&waiting));
        }

        pub fn violated(&self, property: &'static str, because: impl Into<String>) {
            holds(false, property, || because.into());
        }

        pub fn holds(&self, condition: bool, property: &'static str, because: impl FnOnce() -> String) {
            holds(condition, property, because);
        }

        pub fn reached(&self, what: &'static str) {
            reached(what);
        }

        pub fn in_the_end(&self, close: impl FnOnce() + 'static) {
            in_the_end(close);
        }
    }
}

#[deprecated(note = "use `models`")]
#[doc(hidden)]
pub mod programs {
    pub use crate::models::all;

    pub mod common {
        use std::ops::Deref;
        use std::sync::Arc;

        use crate::client::{Client, Server};
        use crate::compat::check::Stage;
        pub use crate::models::common::*;
        pub use crate::sync::Mutex;

        pub type TestClient = Client;

        #[derive(Clone)]
        pub struct TestHub(Arc<Server>);

        impl TestHub {
            pub fn who_waits(&self) -> String {
                self.0.who_waits().unwrap_or_else(|| "a thread is blocked, but not on a node".into())
            }
        }

        impl Deref for TestHub {
            type Target = Arc<Server>;

            fn deref(&self) -> &Arc<Server> {
                &self.0
            }
        }

        pub fn clients(_stage: &Stage, number: usize) -> (TestHub, Vec<Client>) {
            let (server, clients) = crate::models::common::clients(number);
            (TestHub(server), clients)
        }
    }
}
