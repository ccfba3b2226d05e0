//! The source lines from which a client has sent its pending requests.
//!
//! Only the extra replay of a counterexample reports them. They travel in the client's log, which no state depends on.

use super::context::Context;
use super::operations::Kind;

const PREFIX: &str = "\0origins ";
const BETWEEN_REQUESTS: &str = "\x1e";
const BETWEEN_FIELDS: &str = "\x1f";

/// A request that has no reply yet.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Pending {
    /// The index of its connection to ZooKeeper; `None` for a call to a store.
    pub connection: Option<u8>,
    /// Each has the form `FILE:LINE`. A pipeline may have several.
    pub origins: Vec<String>,
}

impl Pending {
    /// The requests in a line of the log, oldest first; `None` for any other line.
    pub fn parse(line: &str) -> Option<Vec<Self>> {
        let request = |text: &str| {
            let mut fields = text.split(BETWEEN_FIELDS);
            let connection = fields.next().and_then(|it| it.parse().ok());
            Self { connection, origins: fields.map(String::from).collect() }
        };
        Some(line.strip_prefix(PREFIX)?.split_terminator(BETWEEN_REQUESTS).map(request).collect())
    }
}

impl Context {
    /// Whether this run logs the origins of its requests.
    #[doc(hidden)]
    pub fn reports_origins(&self) -> bool {
        self.inner.borrow().reports_origins
    }

    /// The ids of the requests that were sent since the last observation. An id is reused after its reply.
    #[doc(hidden)]
    pub fn sent_requests(&self) -> Vec<usize> {
        self.inner.borrow().sent.clone()
    }

    /// Logs the origins of each pending request, which `origins` looks up by its id.
    #[doc(hidden)]
    pub fn log_origins(&self, origins: impl Fn(usize) -> Vec<String>) {
        let (mut inner, mut line) = (self.inner.borrow_mut(), PREFIX.to_owned());
        for id in inner.open().into_iter().filter(|id| !inner.ops[*id].answered) {
            let connection = match inner.ops[id].kind {
                Kind::Request(_) => inner.ops[id].connection.to_string(),
                Kind::Call(_) => "-".into(),
                _ => continue,
            };
            line += &[vec![connection], origins(id)].concat().join(BETWEEN_FIELDS);
            line += BETWEEN_REQUESTS;
        }
        inner.logged.push(line);
    }
}
