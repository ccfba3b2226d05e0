//! Sessions in memcached, read through connection pools. A request handler reads two sessions, and continues without
//! one whose read times out.

use std::time::Duration;

use overtake::data::HashTable;
use overtake::{Context, Property, Scenario, property};

use crate::repaired;
use crate::scenario;

/// For how long a handler waits.
pub const PATIENCE: Duration = Duration::from_secs(1);

/// The two users. The session of each holds the name.
pub const USERS: [&str; 2] = ["ann", "bob"];

/// The sessions that a handler has read for them; `None` where nothing came.
pub type Read = Result<[Option<Vec<u8>>; 2], String>;

/// By itself the crate waits for ever.
async fn bb8(host: Context, patience: Option<Duration>) -> Read {
    let node = format!("tcp://{}", host.memcached_addresses()[0]);
    let mut manager = bb8_memcached::MemcacheConnectionManager::new(&*node).map_err(|error| error.to_string())?;
    if let Some(patience) = patience {
        manager = manager.with_timeouts(patience, patience);
    }
    let pool = bb8_memcached::bb8::Pool::builder().build(manager).await.map_err(|error| error.to_string())?;
    let mut client = pool.get().await.map_err(|error| error.to_string())?;
    let ann = client.get(&USERS[0]).await.ok();
    Ok([ann, client.get(&USERS[1]).await.ok()])
}

async fn deadpool(host: Context) -> Read {
    use deadpool_memcached_client::AsciiProtocol;
    let manager = deadpool_memcached::Manager::new(format!("tcp://{}", host.memcached_addresses()[0]));
    let pool = deadpool_memcached::Pool::builder(manager).build().map_err(|error| error.to_string())?;
    let mut client = pool.get().await.map_err(|error| error.to_string())?;
    let mut read = async |user| tokio::time::timeout(PATIENCE, client.get(user)).await.ok()?.ok()??.data;
    let ann = read(USERS[0]).await;
    Ok([ann, read(USERS[1]).await])
}

const OWN: &str = "who asks for a session gets that one";

fn sessions(name: &str, handler: impl AsyncFn(Context) -> Read + Copy + Send + Sync + 'static) -> Scenario {
    let table = USERS.iter().fold(HashTable::memcached(1), |table, user| table.with(user, *user));
    let client = move |host: Context| async move {
        for (user, session) in USERS.iter().zip(handler(host.clone()).await?) {
            match session {
                Some(session) if session == user.as_bytes() => host.mark("has read"),
                Some(_) => host.mark("has read another's"),
                None => {}
            }
        }
        Ok::<_, String>(())
    };
    let own = Property::always(OWN, "", |world| match world.clients().any(|it| it.is_marked("has read another's")) {
        true => Err("the handler asked for one user's session and was given the other's".into()),
        false => Ok(()),
    });
    scenario(name)
        .memcached(1)
        .hash_table(table)
        .clients(1, client)
        .about("A handler of requests reads two sessions, one after the other.")
        .subject("sessions")
        .property(own.even_without(&["has read another's"]))
        .property(property::somebody_is(&["has read"], "a session is read"))
        .property(property::everybody_is_done())
}

/// All of them.
pub fn scenarios() -> Vec<Scenario> {
    let broken = |scenario: Scenario, page: &str| {
        let repaired = format!("{}, repaired", scenario.name());
        let scenario = scenario.source(format!("tests/checked-crates/findings/{page}.md"));
        scenario.pauses(1).expect_violation(OWN).fixed_by(repaired)
    };
    vec![
        sessions("bb8-memcached 0.7.0", |host| bb8(host, None)),
        sessions("bb8-memcached 0.7.0, a process dies", |host| bb8(host, None)).crashes(1),
        sessions("bb8-memcached 0.7.0, a connection is lost", |host| bb8(host, None)).connection_losses(1),
        broken(sessions("bb8-memcached 0.7.0, an answer is late", |host| bb8(host, Some(PATIENCE))), "bb8-memcached"),
        sessions("bb8-memcached 0.7.0, an answer is late, repaired", repaired::bb8_memcached).pauses(1),
        sessions("deadpool-memcached 0.5.0", deadpool),
        sessions("deadpool-memcached 0.5.0, a process dies", deadpool).crashes(1),
        sessions("deadpool-memcached 0.5.0, a connection is lost", deadpool).connection_losses(1),
        broken(sessions("deadpool-memcached 0.5.0, an answer is late", deadpool), "deadpool-memcached"),
        sessions("deadpool-memcached 0.5.0, an answer is late, repaired", repaired::deadpool_memcached).pauses(1),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::real::late;

    #[tokio::test]
    #[ignore = "needs a real server"]
    async fn a_real_server_s_late_answer_is_taken_for_the_next_as_well() {
        let (anns, nothing) = (Ok([None, Some(b"ann".to_vec())]), Ok([None, None]));
        assert_eq!(late(|host| bb8(host, Some(PATIENCE))).await, anns);
        assert_eq!(late(deadpool).await, anns);
        assert_eq!(late(repaired::bb8_memcached).await, nothing);
        assert_eq!(late(repaired::deadpool_memcached).await, nothing);
    }
}
