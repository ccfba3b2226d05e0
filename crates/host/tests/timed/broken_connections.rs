//! A lost connection to Redis leaves no client waiting that would not wait on a real server.

use overtake_sim::program::Context;
use tokio::time::{sleep, timeout};

use super::features::{alone, holds, secs};
use super::wire::Redis;

#[test]
fn a_lost_blocking_command_does_not_take_the_reply_of_the_next() {
    let client = async |host: Context| {
        if Redis::connect(&host).await?.call("BRPOP jobs 2").await.is_err() {
            sleep(secs(1)).await;
            let reply = timeout(secs(5), Redis::connect(&host).await?.call("BRPOP jobs 2")).await;
            assert_eq!(reply.expect("the server replies")?, "nil");
        }
        Ok(())
    };
    holds(alone(client).redis().connection_losses(1));
}

#[test]
fn a_client_that_leaves_a_blocking_command_ends() {
    let client = async |host: Context| {
        _ = timeout(secs(1), Redis::connect(&host).await?.call("BRPOP jobs 0")).await;
        Ok(())
    };
    holds(alone(client).redis().connection_losses(1));
}

#[test]
fn a_connection_works_after_its_last_subscription() {
    let client = async |host: Context| {
        let mut redis = Redis::connect(&host).await?;
        // The server now remembers the connection, and sends its last reply as a message.
        redis.call("SELECT 1").await?;
        for command in ["SUBSCRIBE news", "UNSUBSCRIBE news"] {
            redis.call(command).await?;
            while !redis.line().await?.starts_with(':') {}
        }
        redis.call("INCR count").await.map(drop)
    };
    assert_eq!(holds(alone(client).redis()).depth, None, "every run ends");
}

#[test]
fn a_closed_subscription_does_not_take_the_messages_of_the_next() {
    let client = async |host: Context| {
        let mut publisher = Redis::connect(&host).await?;
        for _ in 0..2 {
            let mut subscriber = Redis::connect(&host).await?;
            subscriber.call("SUBSCRIBE news").await?;
            while !subscriber.line().await?.starts_with(':') {}
            publisher.call("PUBLISH news hello").await?;
            while subscriber.line().await? != "hello" {}
            drop(subscriber);
            publisher.call("INCR count").await?;
        }
        Ok(())
    };
    holds(alone(client).redis().overtakes(8));
}
