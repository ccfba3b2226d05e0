//! A client's own connections to Redis, for `CLIENT LIST` and `CLIENT INFO`.
//!
//! The world knows nothing of idle connections, so those of other clients are not listed. Ids are reused, and ages are
//! 0: the reply depends on what the connections are, and not on when or how often the client has connected.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use overtake_sim::stores::Redis;
use overtake_sim::stores::redis::{About, Command, ConnectionId, Reply};

/// The port from which the connection with id 0 would come.
const FIRST_PORT: u16 = 40_000;

#[derive(Default)]
struct Listed {
    port: u16,
    /// The commands that have set its name, protocol, database and subscriptions.
    settings: Vec<Command>,
    last_command: Option<&'static str>,
}

/// The open connections, by server and number.
#[derive(Clone, Default)]
pub struct Roster(Rc<RefCell<BTreeMap<(u8, u16), Listed>>>);

/// A connection's place in the roster, which it leaves when this is dropped.
pub struct Member {
    roster: Roster,
    server: u8,
    number: u16,
}

fn connection_id(number: u16) -> ConnectionId {
    (number >> 8, number as u8)
}

impl Roster {
    pub fn join(&self, server: u8, port: u16) -> Member {
        let mut all = self.0.borrow_mut();
        let number = (0..).find(|number| !all.contains_key(&(server, *number))).expect("a number is free");
        all.insert((server, number), Listed { port, ..Listed::default() });
        Member { roster: self.clone(), server, number }
    }
}

impl Member {
    pub fn id(&self) -> ConnectionId {
        connection_id(self.number)
    }

    /// Records a command that the connection has sent.
    pub fn note(&self, command: &Command) {
        let Some(name) = Redis::name_of(command) else { return };
        let mut all = self.roster.0.borrow_mut();
        let own = all.get_mut(&(self.server, self.number)).expect("it has joined");
        own.last_command = Some(name);
        match name {
            "reset" => own.settings.clear(),
            "hello" => own.settings.push(super::framing::as_default_user(command.clone())),
            "select" | "client|setname" => own.settings.push(command.clone()),
            _ if name.ends_with("subscribe") => own.settings.push(command.clone()),
            _ => {}
        }
    }

    /// The reply of a server that has only the client's connections.
    pub fn ask(&self, command: &Command) -> Reply {
        let (mut redis, all) = (Redis::default(), self.roster.0.borrow());
        for (&(_, number), listed) in all.range((self.server, 0)..=(self.server, u16::MAX)) {
            listed.settings.iter().for_each(|setting| _ = redis.command(connection_id(number), setting));
            let about = About {
                id: i64::from(number) + 1,
                address: format!("127.0.0.1:{}", FIRST_PORT + number + 1),
                local: format!("127.0.0.1:{}", listed.port),
                since: redis.now(),
                last: redis.now(),
                command: listed.last_command.unwrap_or("NULL").into(),
            };
            redis.introduce(connection_id(number), about);
        }
        redis.command(self.id(), command).unwrap_or(Reply::Nil)
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        self.roster.0.borrow_mut().remove(&(self.server, self.number));
    }
}
