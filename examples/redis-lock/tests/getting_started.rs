//! The code of docs/start-rust.md, before and after its fix.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod bug {
    use redis::{AsyncCommands, Client, RedisResult};

    pub async fn count_visit(url: &str) -> RedisResult<()> {
        let mut redis = Client::open(url)?.get_multiplexed_async_connection().await?;
        let visits: Option<u64> = redis.get("visits").await?;
        redis.set("visits", visits.unwrap_or(0) + 1).await
    }

    #[test]
    fn a_visit_is_lost() {
        overtake::scenario("visits by GET and SET")
            .redis()
            .clients(2, |host| async move { count_visit(&host.redis_url()).await })
            .serializable()
            .falsify("the final data is that of a serial order");
    }
}

mod fix {
    use redis::{AsyncCommands, Client, RedisResult};

    pub async fn count_visit(url: &str) -> RedisResult<()> {
        let mut redis = Client::open(url)?.get_multiplexed_async_connection().await?;
        redis.incr("visits", 1).await
    }

    #[test]
    fn no_visit_is_lost() {
        overtake::scenario("visits")
            .redis()
            .clients(2, |host| async move { count_visit(&host.redis_url()).await })
            .serializable()
            .prove();
    }
}
