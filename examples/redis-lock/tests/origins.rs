//! A counterexample names the lines that have sent its requests. `.ci/full` runs this with debug information.

use overtake::{Context, Scenario, scenario};
use redis::Commands;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The blocking client moves into a process.
async fn blocking(host: Context) -> redis::RedisResult<()> {
    let mut redis = redis::Client::open(host.redis_url())?.get_connection()?;
    let count: Option<u32> = redis.get("count")?; // sends GET count
    redis.set("count", count.unwrap_or(0) + 1) // sends SET count
}

async fn on_a_thread(host: Context) -> std::io::Result<()> {
    let (mut stream, mut reply) = (TcpStream::connect(&host.redis_url()["redis://".len()..]).await?, [0; 64]);
    stream.write_all(b"*2\r\n$3\r\nGET\r\n$4\r\nseen\r\n").await?; // sends GET seen
    let count = if stream.read(&mut reply).await? == "$-1\r\n".len() { 1 } else { 2 };
    let set = format!("*3\r\n$3\r\nSET\r\n$4\r\nseen\r\n$1\r\n{count}\r\n");
    stream.write_all(set.as_bytes()).await?; // sends SET seen
    stream.read(&mut reply).await.map(drop)
}

fn names_the_lines(scenario: Scenario, requests: [&str; 2]) {
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| scenario.serializable().prove())).unwrap_err();
    let message = panic.downcast_ref::<String>().unwrap();
    for request in requests {
        let line =
            1 + include_str!("origins.rs").lines().position(|it| it.ends_with(&format!("sends {request}"))).unwrap();
        let is_it =
            |step: &str| step.contains(&format!("call: {request}")) && step.ends_with(&format!("origins.rs:{line}]"));
        assert!(message.lines().any(is_it), "{request} at {line}: {message}");
    }
}

#[test]
#[ignore = "needs debug information"]
fn of_a_client_in_a_process() {
    names_the_lines(scenario("a blocking counter").redis().clients(2, blocking), ["GET count", "SET count"]);
}

#[test]
#[ignore = "needs debug information"]
fn of_a_client_on_a_thread() {
    names_the_lines(scenario("a counter on a socket").redis().clients(2, on_a_thread), ["GET seen", "SET seen"]);
}
