//! Watcher types and session passwords are honoured in a check. The reference test covers the port.

use std::io::Result;

use bytes::Buf;
use overtake_checker::property::Property;
use overtake_checker::scenario;
use overtake_sim::program::Context;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const DELETE: i32 = 2;
const GET_DATA: i32 = 4;
const GET_CHILDREN: i32 = 8;
const SET_WATCHES: i32 = 101;
const CHECK_WATCHES: i32 = 17;
const REMOVE_WATCHES: i32 = 18;
const CHILDREN: [u8; 4] = [0, 0, 0, 1];
const DATA: [u8; 4] = [0, 0, 0, 2];
const NO_WATCHER: i32 = -121;

pub fn sized(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as i32).to_be_bytes(), bytes].concat()
}

/// A minimal client, for requests that libraries do not send on demand.
pub struct Session {
    stream: TcpStream,
    events: usize,
    /// The session id and the password, as they appear on the wire.
    credentials: Vec<u8>,
}

impl Session {
    pub async fn open(address: &str) -> Result<Self> {
        Self::resume(address, &[0; 12]).await
    }

    async fn resume(address: &str, credentials: &[u8]) -> Result<Self> {
        let mut session = Self { stream: TcpStream::connect(address).await?, events: 0, credentials: Vec::new() };
        let greeting = [&[0; 12][..], &40_000_i32.to_be_bytes(), credentials].concat();
        session.stream.write_all(&sized(&greeting)).await?;
        session.credentials = session.receive().await?[8..36].to_vec();
        Ok(session)
    }

    async fn receive(&mut self) -> Result<Vec<u8>> {
        let mut frame = vec![0; self.stream.read_u32().await? as usize];
        self.stream.read_exact(&mut frame).await?;
        Ok(frame)
    }

    /// Returns the error code of the reply.
    pub async fn call(&mut self, op: i32, path: &str, rest: &[u8]) -> Result<i32> {
        self.request(op, &[&sized(path.as_bytes())[..], rest].concat()).await
    }

    async fn request(&mut self, op: i32, body: &[u8]) -> Result<i32> {
        let request = [&[0, 0, 0, 1], &op.to_be_bytes(), body].concat();
        self.stream.write_all(&sized(&request)).await?;
        loop {
            let mut frame = &self.receive().await?[..];
            match (frame.get_i32(), frame.get_i64(), frame.get_i32()) {
                (-1, ..) => self.events += 1,
                (.., error) => return Ok(error),
            }
        }
    }
}

async fn watch_and_delete(host: Context, removed: &[[u8; 4]]) -> Result<()> {
    let mut zk = Session::open(&host.zookeeper_address()).await?;
    zk.call(GET_DATA, "/a", &[1]).await?;
    zk.call(GET_CHILDREN, "/a", &[1]).await?;
    for kind in removed {
        assert_eq!(zk.call(CHECK_WATCHES, "/a", kind).await?, 0);
        assert_eq!(zk.call(REMOVE_WATCHES, "/a", kind).await?, 0);
        assert_eq!(zk.call(REMOVE_WATCHES, "/a", kind).await?, NO_WATCHER);
    }
    zk.call(DELETE, "/a", &[255; 4]).await?;
    if zk.events == 1 {
        host.mark("notified");
    }
    Ok(())
}

#[test]
fn removing_one_type_of_watch_keeps_the_other() {
    let removing = |removed: &'static [[u8; 4]]| {
        let notified = Property::at_rest("the delete is seen", "", |view| {
            view.client(0).is_marked("notified").then_some(()).ok_or("no event".into())
        });
        let one = scenario("watches").zookeeper().pauses(0).node("/a");
        one.clients(1, move |host| watch_and_delete(host, removed)).property(notified)
    };
    removing(&[CHILDREN]).prove();
    removing(&[DATA]).prove();
    removing(&[CHILDREN, DATA]).falsify("the delete is seen");
}

#[test]
fn a_session_resumes_only_with_its_password() {
    async fn reconnect(host: Context, typo: u8) -> Result<()> {
        let mut session = Session::open(&host.zookeeper_address()).await?;
        session.call(GET_DATA, "/", &[0]).await?;
        let mut credentials = session.credentials.clone();
        drop(session);
        credentials[27] ^= typo;
        let resumed = Session::resume(&host.zookeeper_address(), &credentials).await?;
        if resumed.credentials[..8] == credentials[..8] {
            host.mark("resumed");
        }
        Ok(())
    }
    let with = |typo| {
        let resumed = Property::at_rest("the session resumes", "", |view| {
            view.client(0).is_marked("resumed").then_some(()).ok_or("it has expired".into())
        });
        scenario("password")
            .zookeeper()
            .pauses(0)
            .clients(1, move |host| reconnect(host, typo))
            .property(resumed.seen_to_fail())
    };
    with(0).prove();
    with(1).falsify("the session resumes");
}

#[test]
fn an_event_that_is_lost_with_its_connection_is_sent_again() {
    async fn reconnect(host: Context, deletes: bool) -> Result<()> {
        let mut old = Session::open(&host.zookeeper_address()).await?;
        old.call(GET_DATA, "/a", &[1]).await?;
        if deletes {
            old.call(DELETE, "/a", &[255; 4]).await?;
        }
        let credentials = std::mem::take(&mut old.credentials);
        drop(old);
        let mut new = Session::resume(&host.zookeeper_address(), &credentials).await?;
        let data_watches = [&1_i32.to_be_bytes()[..], &sized(b"/a")].concat();
        new.request(SET_WATCHES, &[&[0; 8][..], &data_watches, &[0; 8]].concat()).await?;
        if new.events == 1 {
            host.mark("notified");
        }
        Ok(())
    }
    let with = |deletes| {
        let notified = Property::at_rest("an event arrives", "", |view| {
            view.client(0).is_marked("notified").then_some(()).ok_or("no event".into())
        });
        let one = scenario("setWatches").zookeeper().pauses(0).node("/a");
        one.clients(1, move |host| reconnect(host, deletes)).property(notified.seen_to_fail())
    };
    with(true).prove();
    with(false).falsify("an event arrives");
}
