//! A notice fails only a check that denies notices, and the fix of its program has none.

use super::*;

#[test]
fn two_writers_after_one_read_are_a_notice_with_or_without_a_result() {
    for declares in [false, true] {
        let takes = |is_atomic: bool| {
            on_redis(2, move |host| async move {
                if is_atomic || send(&host, "GET done").await? == "nil" {
                    send(&host, if is_atomic { "SETNX done 1" } else { "SET done 1" }).await?;
                }
                declares.then(|| host.result("ok"));
                Ok(())
            })
            .serializable()
        };
        assert_eq!(notices_of(&takes(false)), ["overwrite"]);
        assert_eq!(violation(&takes(false).deny_notices()).property, "no data has more writers than in a serial order");
        assert!(notices_of(&takes(true).deny_notices()).is_empty());
    }
}

#[test]
fn two_misses_may_fill_a_cache_and_every_client_may_set_a_flag() {
    let fills = on_redis(2, |host| async move {
        if send(&host, "GET page").await? == "nil" {
            send(&host, "SET page html EX 3600").await?;
        }
        Ok(())
    });
    assert!(notices_of(&fills.serializable()).is_empty());
    let sets = on_redis(2, |host| async move { send(&host, "SET seen 1").await.map(drop) });
    assert!(notices_of(&sets.serializable()).is_empty());
}

#[test]
fn an_absent_cache_entry_is_a_notice_and_a_stale_one_a_violation() {
    let pair = |writer: [&'static str; 2], reader: [&'static str; 2]| {
        let sends = |commands: [&'static str; 2]| {
            move |host: Context| async move {
                send(&host, commands[0]).await?;
                send(&host, commands[1]).await.map(drop)
            }
        };
        scenario("example").redis().client("writer", sends(writer)).client("reader", sends(reader)).serializable()
    };
    let stale = pair(["RPUSH log writer", "DEL entry"], ["RPUSH log reader", "SET entry 1 EX 3600"]);
    assert_eq!(violation(&stale).property, "the final data is that of a serial order");
    let evicts = on_redis(2, |host| async move {
        send(&host, "DEL entry").await?;
        send(&host, "SET entry 1 EX 3600").await?;
        if send(&host, "INCR busy").await? == "2" {
            send(&host, "DEL entry").await?;
        }
        send(&host, "INCR count").await?;
        send(&host, "DECR busy").await.map(drop)
    });
    assert_eq!(notices_of(&evicts.serializable()), ["absent-key"]);
}

#[test]
fn a_key_that_a_failed_client_leaves_is_a_notice() {
    let signs_up = |opens_first: bool| {
        let client = move |browser: &'static str| {
            move |host: Context| async move {
                let (open, taken) = (format!("SET session:{browser} ann EX 86400"), || std::io::Error::other("taken"));
                if send(&host, "GET user").await? != "nil" {
                    return Err(taken());
                }
                if opens_first {
                    send(&host, &open).await?;
                }
                if send(&host, &format!("SETNX user {browser}")).await? == "0" {
                    return Err(taken());
                }
                send(&host, &open).await.map(drop)
            }
        };
        scenario("example")
            .redis()
            .client("a", client("a"))
            .may_fail()
            .client("b", client("b"))
            .may_fail()
            .serializable()
    };
    assert_eq!(notices_of(&signs_up(true)), ["leftover-key"]);
    assert!(notices_of(&signs_up(false)).is_empty());
}

#[test]
fn a_forked_chain_of_hashes_of_the_time_is_a_notice() {
    let appends = |is_locked: bool| {
        on_redis(2, move |host| async move {
            while is_locked && send(&host, "SETNX lock 1").await? == "0" {
                tokio::time::sleep(SECOND).await;
            }
            let last = send(&host, "LINDEX log -1").await?;
            let previous = last.rsplit(':').next().unwrap();
            tokio::time::sleep(SECOND / 100).await;
            let mut hasher = std::hash::DefaultHasher::new();
            std::hash::Hash::hash(&(previous, std::time::SystemTime::now()), &mut hasher);
            send(&host, &format!("RPUSH log login:{previous}:h{:016x}", std::hash::Hasher::finish(&hasher))).await?;
            send(&host, "DEL lock").await.map(drop)
        })
        .setup(async |host| send(&host, "RPUSH log start:none:h0123456789abcdef").await.map(drop))
        .serializable()
    };
    assert_eq!(notices_of(&appends(false)), ["old-value"]);
    assert!(notices_of(&appends(true)).is_empty());
}
