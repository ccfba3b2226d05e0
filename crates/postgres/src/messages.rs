//! The requests and replies between a client's connection and the server.

use overtake_base::names::{Data, Id, VisitIds, parse_id};

use crate::describe;

/// How a UUID starts in the binary format: with its length.
const UUID_LEN: [u8; 4] = 16u32.to_be_bytes();

/// Messages of the wire protocol, in which a search can rename generated ids.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Messages {
    bytes: Data,
    /// The ids in the binary format, as text, each with the place where the bytes have zeros for it.
    binary_ids: Vec<(usize, Data)>,
}

impl Messages {
    /// `rename` may replace the text of each binary UUID with that of an id.
    pub fn new(mut bytes: Vec<u8>, mut rename: impl FnMut(&mut [u8])) -> Self {
        let mut binary_ids = Vec::new();
        for at in UUID_LEN.len()..bytes.len().saturating_sub(15) {
            if bytes[at - 1] == 16 && bytes[..at].ends_with(&UUID_LEN) {
                let mut text = describe::uuid(&bytes[at..at + 16]).into_bytes();
                rename(&mut text);
                if parse_id(&text).is_some() {
                    bytes[at..at + 16].fill(0);
                    binary_ids.push((at, Data::from_program(&text)));
                }
            }
        }
        Self { bytes: Data::from_program(&bytes), binary_ids }
    }

    /// The bytes for the wire. `rename` may replace the text of each binary id with that of a UUID.
    pub fn to_bytes(&self, mut rename: impl FnMut(&mut [u8])) -> Vec<u8> {
        let mut bytes = self.bytes.to_program().into_owned();
        for (at, id) in &self.binary_ids {
            let mut text = id.to_program().into_owned();
            rename(&mut text);
            let digits = String::from_utf8_lossy(&text).replace('-', "");
            let uuid = u128::from_str_radix(&digits, 16).expect("an id is a UUID");
            bytes[*at..at + 16].copy_from_slice(&uuid.to_be_bytes());
        }
        bytes
    }
}

impl VisitIds for Messages {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.bytes.names(visit);
        self.binary_ids.iter_mut().for_each(|(_, id)| id.names(visit));
    }
}

/// A call of one connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Request {
    /// Counts the connections of one life of a client.
    pub connection: u16,
    /// What it wants.
    pub ask: Ask,
}

/// What a connection wants.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Ask {
    /// The greeting for this startup message, which lacks its length.
    Open(Data),
    /// The reply to some messages.
    Send {
        /// The server forgets a session that is like a new one.
        startup: Data,
        /// They end where the client may wait, and prepare each statement that they use.
        messages: Messages,
        /// Whether the last reply was [`is_idle`](Reply::is_idle).
        is_idle: bool,
    },
    /// What the server sends by itself.
    Push,
    /// That its request in progress is cancelled.
    Cancel,
    /// That its session ends.
    Close,
}

/// The result of a call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reply {
    /// What the server has sent.
    pub messages: Messages,
    /// The session has no transaction, lock or subscription, so the server need not hear of its end.
    pub is_idle: bool,
    /// The server may send something by itself.
    pub expects_push: bool,
    /// How many replies to [`Ask::Push`] come before this one.
    pub pushes: u32,
    /// The server has closed the connection.
    pub is_last: bool,
}

impl VisitIds for Request {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match &mut self.ask {
            Ask::Open(startup) => startup.names(visit),
            Ask::Send { startup, messages, .. } => {
                startup.names(visit);
                messages.names(visit);
            }
            Ask::Push | Ask::Cancel | Ask::Close => {}
        }
    }
}

impl VisitIds for Reply {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.messages.names(visit);
    }
}
