//! Reproduces the findings on real servers. The same programs run through a proxy that drops or delays the reply to one
//! command.

use std::net::{SocketAddr, TcpListener as Ports};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use mongodb::Client;
use overtake::{Context, RealServers};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, MutexGuard};

pub struct Server(pub Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A server of the test's own; the last of its options is its port.
async fn started(name: &str, options: &[&str]) -> (Server, u16) {
    let port = Ports::bind("127.0.0.1:0").and_then(|listener| listener.local_addr()).expect("a free port").port();
    let server = Command::new(name).args(options).arg(port.to_string()).stdout(Stdio::null()).spawn();
    let server = Server(server.unwrap_or_else(|error| panic!("these tests need {name}: {error}")));
    while TcpStream::connect(("127.0.0.1", port)).await.is_err() {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    (server, port)
}

/// A redis-server.
pub async fn server() -> (Server, u16) {
    started("redis-server", &["--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--port"]).await
}

/// What becomes of the answer to the first command with that word.
#[derive(Clone, Copy)]
enum Answer {
    /// The connection breaks before the client hears of it.
    Lost(&'static str),
    /// The client gets it when it has sent its next command.
    Late(&'static str),
}

/// Carries over what client and server say.
async fn carry(mut client: TcpStream, server: u16, answer: Answer, is_over: Arc<AtomicBool>) -> std::io::Result<()> {
    let mut server = TcpStream::connect(("127.0.0.1", server)).await?;
    let (mut asked, mut told) = ([0; 65536], [0; 65536]);
    let (Answer::Lost(of) | Answer::Late(of)) = answer;
    let (mut strikes, mut late) = (false, Vec::new());
    loop {
        tokio::select! {
            read = client.read(&mut asked) => {
                let read = read?;
                if read == 0 {
                    return Ok(());
                }
                let has_word = asked[..read].windows(of.len()).any(|word| word.eq_ignore_ascii_case(of.as_bytes()));
                strikes = has_word && !is_over.swap(true, Ordering::Relaxed);
                client.write_all(&std::mem::take(&mut late)).await?;
                server.write_all(&asked[..read]).await?;
            }
            read = server.read(&mut told) => {
                let read = read?;
                match answer {
                    _ if read == 0 => return Ok(()),
                    Answer::Lost(_) if strikes => return Ok(()),
                    Answer::Late(_) if strikes => late.extend(&told[..read]),
                    _ => client.write_all(&told[..read]).await?,
                }
            }
        }
    }
}

/// A proxy before the server at that port, and whether it has struck.
async fn proxy(port: u16, answer: Answer) -> (SocketAddr, Arc<AtomicBool>) {
    let proxy = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = proxy.local_addr().expect("it is bound");
    let is_over = Arc::new(AtomicBool::new(false));
    let raised = is_over.clone();
    tokio::spawn(async move {
        while let Ok((client, _)) = proxy.accept().await {
            tokio::spawn(carry(client, port, answer, raised.clone()));
        }
    });
    (address, is_over)
}

/// Runs the program against a real server and drops the reply to the first command that contains the given word. Then
/// sends the query, as `redis-cli` would, and returns its reply.
pub fn asked_after<T>(
    program: impl AsyncFnOnce(Context) -> T,
    lost: &'static str,
    question: &[&str],
) -> (T, redis::Value) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async {
        let (_server, port) = server().await;
        let (address, is_lost) = proxy(port, Answer::Lost(lost)).await;
        let servers = RealServers { redis: vec![format!("redis://{address}")], ..Default::default() };
        let ended = program(servers.host()).await;
        assert!(is_lost.load(Ordering::Relaxed), "nobody has asked for {lost}");
        let client = redis::Client::open(format!("redis://127.0.0.1:{port}")).expect("an address");
        let mut connection = client.get_multiplexed_async_connection().await.expect("the server is there");
        let mut command = redis::cmd(question[0]);
        command.arg(&question[1..]);
        (ended, command.query_async(&mut connection).await.expect("an answer"))
    })
}

/// Runs the program against a memcached that holds two sessions, and whose answer to the first `get` is late.
pub async fn late<T>(program: impl AsyncFnOnce(Context) -> T) -> T {
    let (_server, port) = started("memcached", &["-u", "root", "-l", "127.0.0.1", "-p"]).await;
    let mut stream = TcpStream::connect(("127.0.0.1", port)).await.expect("the server is there");
    for user in crate::memcached::USERS {
        let stores = format!("set {user} 0 0 {}\r\n{user}\r\n", user.len());
        stream.write_all(stores.as_bytes()).await.expect("the server listens");
        let mut stored = [0; 8];
        stream.read_exact(&mut stored).await.expect("the server answers");
    }
    let (address, is_late) = proxy(port, Answer::Late("get ")).await;
    let servers = RealServers { memcached: vec![address.to_string()], ..Default::default() };
    let ended = program(servers.host()).await;
    assert!(is_late.load(Ordering::Relaxed), "nobody has asked for anything");
    ended
}

/// A client of the MongoDB that `MONGODB_URI` names, for one test at a time. Its databases are emptied.
pub async fn mongodb() -> (Client, MutexGuard<'static, ()>) {
    static ALONE: Mutex<()> = Mutex::const_new(());
    let url = std::env::var("MONGODB_URI").expect("this test needs a MongoDB server in MONGODB_URI");
    let servers = RealServers { mongodb: Some(url), ..Default::default() };
    (crate::sessions::connect(&servers.host(), true).await.expect("a client"), ALONE.lock().await)
}

/// Another client of it, which does not hear the answer to the first command with that word, and does not ask again.
pub async fn mongodb_that_loses(word: &'static str) -> Client {
    let url = std::env::var("MONGODB_URI").expect("there is a server");
    let place = url.trim_start_matches("mongodb://").split(['/', '?']).next().expect("a host with its port");
    let port = place.rsplit(':').next().and_then(|port| port.parse().ok()).expect("a port");
    let (address, _) = proxy(port, Answer::Lost(word)).await;
    let servers =
        RealServers { mongodb: Some(format!("mongodb://{address}/?directConnection=true")), ..Default::default() };
    crate::sessions::connect(&servers.host(), false).await.expect("a client")
}
