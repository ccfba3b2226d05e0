//! Both findings on a real ensemble of two servers, from Debian's package.

use std::cell::Cell;
use std::fmt::Debug;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use overtake::{Context, RealServers};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};
use zookeeper_client::Client;

use super::{v0_8, v0_11};
use crate::real::Server;

const MOMENT: Duration = Duration::from_millis(50);

/// How a follower begins its acknowledgement of a proposal.
const ACK: [u8; 4] = 3i32.to_be_bytes();

fn server(folder: &Path, id: u8, port: u16, [one, two]: [(u16, u16); 2]) -> Server {
    let config = format!(
        "dataDir={}\nclientPort={port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\ntickTime=500\ninitLimit=40\nsyncLimit=10\n\
         server.1=127.0.0.1:{}:{}\nserver.2=127.0.0.1:{}:{}\n",
        folder.display(),
        one.0,
        one.1,
        two.0,
        two.1
    );
    std::fs::write(folder.join("zoo.cfg"), config).unwrap();
    std::fs::write(folder.join("myid"), id.to_string()).unwrap();
    let jars = ["zookeeper", "servlet-api", "slf4j-simple"].map(|jar| format!("/usr/share/java/{jar}.jar")).join(":");
    let mut java = Command::new("java");
    java.args(["-cp", &jars, "org.apache.zookeeper.server.quorum.QuorumPeerMain"]).arg(folder.join("zoo.cfg"));
    Server(java.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("this test needs java"))
}

/// Carries a connection to a port; `filter` decides what goes there.
async fn carry(from: &TcpListener, to: u16, mut filter: impl FnMut(&[u8]) -> Vec<u8>) -> std::io::Result<()> {
    let (mut near, _) = from.accept().await?;
    let mut far = TcpStream::connect(("127.0.0.1", to)).await?;
    let (mut asked, mut told) = ([0; 4096], [0; 4096]);
    loop {
        tokio::select! {
            read = near.read(&mut asked) => match read? {
                0 => return Ok(()),
                read => far.write_all(&filter(&asked[..read])).await?,
            },
            read = far.read(&mut told) => match read? {
                0 => return Ok(()),
                read => near.write_all(&told[..read]).await?,
            },
        }
    }
}

async fn until(is_so: impl AsyncFn() -> bool) {
    while !is_so().await {
        sleep(MOMENT).await;
    }
}

/// The program must come to wait behind a node of its own session.
async fn waits_for_itself(observer: &Client, program: impl Future<Output = Result<(), impl Debug>>) {
    let mut program = Box::pin(program);
    let ended = timeout(Duration::from_secs(10), &mut program).await;
    assert!(ended.is_err(), "it has ended: {ended:?}");
    let mut owners = Vec::new();
    for node in observer.list_children("/lock").await.unwrap() {
        owners.push(observer.get_data(&format!("/lock/{node}")).await.unwrap().1.ephemeral_owner);
    }
    assert!(matches!(owners[..], [one, two] if one == two), "{owners:?}");
    drop(program);
    until(async || observer.list_children("/lock").await.unwrap().is_empty()).await;
}

#[tokio::test]
#[ignore = "needs a real server"]
async fn real_servers_keep_a_node_that_nobody_knows() {
    orphans_nodes(v0_8::holds, v0_8::gives_up_once).await;
}

#[tokio::test]
#[ignore = "needs a real server"]
async fn real_servers_keep_a_node_of_version_0_11_as_well() {
    orphans_nodes(v0_11::holds, v0_11::gives_up_once).await;
}

async fn orphans_nodes<E: Debug>(
    holds: impl AsyncFn(Context, usize) -> Result<(), E>,
    gives_up_once: impl AsyncFn(Context) -> Result<(), E>,
) {
    let free = [(); 6].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let [follower, leader, quorum_1, votes_1, quorum_2, votes_2] = free.map(|port| port.local_addr().unwrap().port());
    let (link, door) =
        (TcpListener::bind("127.0.0.1:0").await.unwrap(), TcpListener::bind("127.0.0.1:0").await.unwrap());
    let port = |listener: &TcpListener| listener.local_addr().unwrap().port();
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    // The higher id leads.
    let _servers = [
        server(folders[0].path(), 1, follower, [(quorum_1, votes_1), (port(&link), votes_2)]),
        server(folders[1].path(), 2, leader, [(quorum_1, votes_1), (quorum_2, votes_2)]),
    ];
    let created: Cell<Option<Instant>> = Cell::new(None);
    let mut held = Vec::new();
    // Simulates a slow disk: the follower acknowledges the create late, so it is still uncommitted when the client
    // moves there.
    let mut acknowledges_late = |bytes: &[u8]| {
        let is_slow = created.get().is_some_and(|at| at.elapsed() < Duration::from_millis(1500));
        if is_slow && !bytes.starts_with(&ACK) {
            return bytes.to_vec();
        }
        held.extend_from_slice(bytes);
        if is_slow { Vec::new() } else { std::mem::take(&mut held) }
    };
    let between_servers = async {
        loop {
            let _ = carry(&link, quorum_2, &mut acknowledges_late).await;
        }
    };
    let notices_create = |bytes: &[u8]| {
        if bytes.windows(9).any(|word| word == b"/lock/_c_") {
            created.set(Some(Instant::now()));
        }
        bytes.to_vec()
    };
    let client_moves = async {
        tokio::select! {
            _ = carry(&door, leader, notices_create) => {}
            () = until(async || created.get().is_some_and(|at| at.elapsed() > MOMENT)) => {}
        }
        loop {
            let _ = carry(&door, follower, <[u8]>::to_vec).await;
        }
    };
    let findings = async {
        let address = |port: u16| format!("127.0.0.1:{port}");
        let host = |port| RealServers { zookeeper: Some(address(port)), ..Default::default() }.host();
        until(async || holds(host(follower), 1).await.is_ok()).await;
        let observer = Client::connect(&address(leader)).await.unwrap();
        waits_for_itself(&observer, gives_up_once(host(leader))).await;
        waits_for_itself(&observer, holds(host(port(&door)), 1)).await;
    };
    tokio::select! {
        done = timeout(Duration::from_secs(180), findings) => done.expect("this test needs the package zookeeper"),
        _ = async { tokio::join!(between_servers, client_moves) } => {}
    }
}
