//! The generated values of a serial order map one to one to new values of the run.

use super::*;

#[test]
fn copies_of_a_token_in_two_keys_must_agree() {
    for token in TOKENS {
        let rotates = |is_atomic: bool| {
            on_redis(2, move |host| async move {
                let token = token();
                if is_atomic {
                    return send(&host, &format!("MSET key a:{token} cached a:{token}")).await.map(drop);
                }
                send(&host, &format!("SET key a:{token}")).await?;
                send(&host, &format!("SET cached a:{token}")).await.map(drop)
            })
            .serializable()
        };
        let because = violation(&rotates(false)).because;
        let (_, values) = because.lines().nth(1).unwrap().split_once(" is ").unwrap();
        let (actual, serial) = values.split_once(", and would be ").unwrap();
        assert_ne!(actual, serial);
        assert!(notices_of(&rotates(true)).is_empty());
    }
}

#[test]
fn a_chain_of_tokens_must_not_fork() {
    for token in TOKENS {
        let appends = |is_atomic: bool| {
            let client = move |host: Context| async move {
                let own = token();
                let previous =
                    send(&host, &if is_atomic { format!("GETSET head {own}") } else { "GET head".into() }).await?;
                if !is_atomic {
                    send(&host, &format!("SET head {own}")).await?;
                }
                send(&host, &format!("SADD links link:{previous}:{own}")).await.map(drop)
            };
            let setup =
                move |host: Context| async move { send(&host, &format!("SET head {}", token())).await.map(drop) };
            on_redis(2, client).setup(setup).serializable()
        };
        violation(&appends(false));
        assert!(notices_of(&appends(true)).is_empty());
    }
}

#[test]
fn a_new_token_is_not_renamed_to_one_of_the_setup() {
    for token in TOKENS {
        let rotates =
            move |host: Context| async move { send(&host, &format!("SET user key:{}", token())).await.map(drop) };
        let saves = |host: Context| async move {
            let user = send(&host, "GET user").await?;
            send(&host, &format!("SET user {user}")).await.map(drop)
        };
        violation(
            &scenario("example")
                .redis()
                .setup(rotates)
                .client("rotates", rotates)
                .client("saves", saves)
                .serializable(),
        );
    }
}

#[test]
fn two_tokens_are_not_renamed_to_one() {
    for token in TOKENS {
        let scenario = on_redis(2, move |host| async move {
            send(&host, &format!("SET newest {}", token())).await?;
            host.result(format!("yours is {}", send(&host, "GET newest").await?));
            send(&host, "DEL newest").await.map(drop)
        });
        violation(&scenario.serializable());
        let swaps = on_redis(2, move |host| async move {
            send(&host, &format!("SET newest n:{}", token())).await?;
            let newest = send(&host, "GET newest").await?;
            send(&host, "SET newest n:none").await?;
            send(&host, &format!("RPUSH issued {newest}")).await.map(drop)
        });
        violation(&swaps.serializable());
    }
}

#[test]
fn a_client_that_retries_may_end_with_another_token() {
    for token in TOKENS {
        let scenario = on_redis(2, move |host| async move {
            let mut redis = Redis::connect(&host).await?;
            let mut own = token();
            while redis.call("SETNX lock 1").await? == "0" {
                own = token();
                tokio::time::sleep(SECOND).await;
            }
            redis.call(&format!("RPUSH log by:{own}")).await?;
            redis.call(&format!("SET last by:{own}")).await?;
            host.result(format!("you are {own}"));
            redis.call("DEL lock").await.map(drop)
        });
        assert!(notices_of(&scenario.serializable().long_waits(0)).is_empty());
    }
}

/// Draws again whenever another client has the lock, and then passes the last draw to `write`.
fn draws_until_locked(draw: fn() -> String, write: fn(&str) -> Vec<String>) -> Scenario {
    let client = move |host: Context| async move {
        let (mut redis, mut drawn) = (Redis::connect(&host).await?, draw());
        for _ in 0..2 {
            if redis.call("SETNX lock 1").await? == "1" {
                for command in write(&drawn) {
                    redis.call(&command).await?;
                }
                return redis.call("DEL lock").await.map(drop);
            }
            drawn = draw();
        }
        host.mark("skipped");
        Ok(())
    };
    on_redis(2, client).serializable()
}

#[test]
fn two_clients_may_choose_the_same_constant() {
    const AGENTS: [&str; 6] = ["alexandra", "bartholomew", "christopher", "dominique", "evangeline", "frederick"];
    // In the streams of extreme numbers, both draw the same name at first.
    let agent = || AGENTS[fastrand::usize(..AGENTS.len())].to_owned();
    let twice = |name: &str| vec![format!("RPUSH tickets for:{name}"), format!("RPUSH calls by:{name}")];
    pass(&draws_until_locked(agent, twice));
}

#[test]
fn many_interchangeable_tokens_are_not_permuted() {
    let codes = || (0..24).map(|_| TOKENS[1]()).collect::<Vec<_>>().join(" ");
    pass(&draws_until_locked(codes, |codes| vec![format!("SADD unused {codes}"), format!("SADD issued {codes}")]));
}
