//! `zookeeper-client` against a simulated ZooKeeper on a real port.

use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};

use overtake_host::Ports;
use zookeeper_client::{Acls, Client, CreateMode, Error};

/// A server of the test's own, and a way to ask for faults.
fn start(server: &'static str) -> (SocketAddr, impl FnMut(&str) -> String) {
    let ports = Ports::open(0, 0).expect("there are free ports");
    let (address, control) = ports.addresses();
    std::thread::spawn(move || ports.serve(server, 0));
    let mut control = BufReader::new(TcpStream::connect(control).expect("the control port listens"));
    let ask = move |fault: &str| {
        control.get_mut().write_all(format!("{fault}\n").as_bytes()).expect("it listens");
        let mut answer = String::new();
        control.read_line(&mut answer).expect("it answers");
        answer.trim_end().into()
    };
    (address, ask)
}

#[tokio::test]
async fn sessions_of_zookeeper_expire() {
    let (address, mut ask) = start("zookeeper");
    let address = address.to_string();
    let connect = || Client::connect(&address);
    let (owner, other) = (connect().await.unwrap(), connect().await.unwrap());
    let ephemeral = CreateMode::Ephemeral.with_acls(Acls::anyone_all());
    owner.create("/leader", b"me", &ephemeral).await.unwrap();
    let (_, _, gone) = other.get_and_watch_data("/leader").await.unwrap();
    assert_eq!(ask(&format!("expire session {}", owner.session_id())), "ok: 1 expired");
    assert_eq!(gone.changed().await.path, "/leader");
    // A request in flight on the closed connection fails before the library learns of the expiry.
    for _ in 0..100 {
        if owner.check_stat("/leader").await != Err(Error::ConnectionLoss) {
            break;
        }
    }
    assert_eq!(owner.check_stat("/leader").await, Err(Error::SessionExpired));
    // A library that comes back in time keeps its session; one that was away for long does not.
    other.create("/leader", b"other", &ephemeral).await.unwrap();
    assert_eq!(ask("drop connections"), "ok: 1 dropped");
    while other.check_stat("/leader").await == Err(Error::ConnectionLoss) {}
    assert!(other.check_stat("/leader").await.unwrap().is_some());
    ask("skip 1min");
    assert_eq!(connect().await.unwrap().check_stat("/leader").await, Ok(None));
}

#[tokio::test]
async fn a_node_is_for_those_whom_its_list_names() {
    let (address, _) = start("zookeeper");
    let address = address.to_string();
    let connect = || Client::connect(&address);
    let (owner, other) = (connect().await.unwrap(), connect().await.unwrap());
    owner.auth("digest".into(), b"me:secret".into()).await.unwrap();
    let mine = CreateMode::Persistent.with_acls(Acls::creator_all());
    owner.create("/config", b"1", &mine).await.unwrap();
    assert_eq!(other.get_data("/config").await, Err(Error::NoAuth));
    assert_eq!(owner.get_data("/config").await.unwrap().0, b"1");
    other.auth("digest".into(), b"me:guessed".into()).await.unwrap();
    assert_eq!(other.set_data("/config", b"2", None).await, Err(Error::NoAuth));
    other.auth("digest".into(), b"me:secret".into()).await.unwrap();
    assert_eq!(other.set_data("/config", b"2", None).await.unwrap().version, 1);
}
