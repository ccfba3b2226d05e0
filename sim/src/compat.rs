//! Deprecated names from release 0.1.0. See "Upgrading" in `CHANGELOG.md`.
#![allow(deprecated, missing_docs, reason = "each deprecation note names the replacement")]

use crate::program::Context;

#[deprecated(note = "use `zookeeper::ensemble`")]
#[doc(hidden)]
pub mod ensemble {
    pub use crate::zookeeper::ensemble::*;
}

#[deprecated(note = "use `world::resource`")]
#[doc(hidden)]
pub mod resource {
    pub use crate::world::resource::*;
}

impl Context {
    #[deprecated(note = "await the future directly")]
    pub fn keeping<F: Future>(&self, _key: &[&str], call: F) -> F {
        call
    }
}

impl crate::property::Property {
    #[deprecated(note = "remove the call: this is the default unless the property is `symmetric()`")]
    pub fn telling_clients_apart(self) -> Self {
        Self { symmetric: false, ..self }
    }
}
