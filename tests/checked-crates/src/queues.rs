//! Queues in Redis and MongoDB. A producer adds a job and retries until that is acknowledged; a worker polls once.

use std::time::Duration;

use apalis_core::backend::TaskSink;
use overtake::{Context, Property, Scenario, View, property};

use rsmq_async::RsmqConnection;
use rustvello_core::broker::Broker;
use rustvello_mongo::prelude::{MongoBroker, MongoPool};
use rustvello_proto::identifiers::InvocationId;
use serde::{Deserialize, Serialize};

use crate::repaired;
use crate::scenario;

/// A job, as each crate wants it declared.
#[derive(Clone, Debug, Deserialize, Serialize)]
struct CleanUp {
    disk: u8,
}

async fn redis_work_queue(host: &Context) -> redis_work_queue_redis::RedisResult<Connected> {
    let client = redis_work_queue_redis::Client::open(host.redis_url())?;
    let queue = redis_work_queue::WorkQueue::new(redis_work_queue::KeyPrefix::from("jobs"));
    Ok(Connected(client.get_multiplexed_async_connection().await?, queue))
}
struct Connected(redis_work_queue_redis::aio::MultiplexedConnection, redis_work_queue::WorkQueue);

/// `add_item` adds an item once, says its documentation, so that it can be tried again.
async fn redis_work_queue_adds(host: Context) -> Result<(), String> {
    let item = redis_work_queue::Item { id: "clean up".into(), data: Box::new(*b"disk 7") };
    let Connected(mut db, queue) = redis_work_queue(&host).await.map_err(told)?;
    queue.add_item(&mut db, &item).await.map(drop).map_err(told)
}

async fn redis_work_queue_takes(host: Context) -> Result<bool, String> {
    let Connected(mut db, queue) = redis_work_queue(&host).await.map_err(told)?;
    let job = queue.lease(&mut db, Some(Duration::ZERO), Duration::from_secs(60)).await.map_err(told)?;
    Ok(job.is_some())
}

async fn rsmq() -> rsmq_async::RsmqResult<rsmq_async::Rsmq> {
    // The default is localhost, whose look-up starts a thread.
    rsmq_async::Rsmq::new(rsmq_async::RsmqOptions { host: "127.0.0.1".into(), ..Default::default() }).await
}

async fn rsmq_adds(_: Context) -> Result<(), String> {
    let mut rsmq = rsmq().await.map_err(told)?;
    match rsmq.create_queue("jobs", None, None, None).await {
        Ok(()) | Err(rsmq_async::RsmqError::QueueExists) => {}
        Err(error) => return Err(told(error)),
    }
    rsmq.send_message("jobs", "clean up disk 7", None).await.map(drop).map_err(told)
}

async fn rsmq_takes(_: Context) -> Result<bool, String> {
    match rsmq().await.map_err(told)?.receive_message::<String>("jobs", None).await {
        Ok(message) => Ok(message.is_some()),
        Err(rsmq_async::RsmqError::QueueNotFound) => Ok(false),
        Err(error) => Err(told(error)),
    }
}

#[chainmq::async_trait]
impl chainmq::Job for CleanUp {
    async fn perform(&self, _: &chainmq::JobContext) -> chainmq::Result<()> {
        Ok(())
    }
    fn name() -> &'static str {
        "CleanUp"
    }
    fn queue_name() -> &'static str {
        "jobs"
    }
}

async fn chainmq(host: &Context) -> Result<chainmq::Queue, String> {
    let redis = chainmq::RedisClient::Url(host.redis_url());
    chainmq::Queue::new(chainmq::QueueOptions { redis, ..Default::default() }).await.map_err(told)
}

/// With an id of its own, so that a job which is there already is not added again.
async fn chainmq_adds(host: Context) -> Result<(), String> {
    let job_id = Some(chainmq::JobId("clean up".into()));
    let options = chainmq::JobOptions { job_id, ..Default::default() };
    match chainmq(&host).await?.enqueue_with_options(CleanUp { disk: 7 }, options).await {
        Ok(_) | Err(chainmq::ChainMQError::DuplicateJobId(_)) => Ok(()),
        Err(error) => Err(told(error)),
    }
}

async fn chainmq_takes(host: Context) -> Result<bool, String> {
    let job = chainmq(&host).await?.claim_job("jobs", "worker").await.map_err(told)?;
    Ok(job.is_some())
}

#[chainmq::async_trait]
impl sidekiq::Worker<CleanUp> for CleanUp {
    async fn perform(&self, _: CleanUp) -> sidekiq::Result<()> {
        Ok(())
    }
}

async fn sidekiq(host: &Context) -> Result<sidekiq::RedisPool, String> {
    let manager = sidekiq::RedisConnectionManager::new(host.redis_url()).map_err(told)?;
    bb8::Pool::builder().build(manager).await.map_err(told)
}

async fn sidekiq_adds(host: Context, is_unique: bool) -> Result<(), String> {
    use sidekiq::Worker;
    let options = CleanUp::opts().queue("jobs");
    let options = if is_unique { options.unique_for(Duration::from_secs(30)) } else { options };
    options.perform_async(&sidekiq(&host).await?, CleanUp { disk: 7 }).await.map_err(told)
}

async fn sidekiq_takes(host: Context) -> Result<bool, String> {
    let mut processor = sidekiq::Processor::new(sidekiq(&host).await?, vec!["jobs".into()]);
    Ok(processor.fetch().await.map_err(told)?.is_some())
}

#[chainmq::async_trait]
impl queue_workers::job::Job for CleanUp {
    type Output = ();
    type Error = String;
    async fn execute(&self) -> Result<(), String> {
        Ok(())
    }
}

async fn queue_workers_adds(host: Context) -> Result<(), String> {
    use queue_workers::queue::Queue;
    let queue = queue_workers::redis_queue::RedisQueue::<CleanUp>::new(&host.redis_url(), "jobs").map_err(told)?;
    queue.push(CleanUp { disk: 7 }).await.map_err(told)
}

async fn queue_workers_takes(host: Context) -> Result<bool, String> {
    use queue_workers::queue::Queue;
    let queue = queue_workers::redis_queue::RedisQueue::<CleanUp>::new(&host.redis_url(), "jobs").map_err(told)?;
    match queue.pop().await {
        Ok(_) => Ok(true),
        Err(queue_workers::error::QueueWorkerError::JobNotFound(_)) => Ok(false),
        Err(error) => Err(told(error)),
    }
}

async fn apalis_adds(host: Context) -> Result<(), String> {
    let connection = apalis_redis::connect(host.redis_url()).await.map_err(told)?;
    let config = apalis_redis::Config::default().queue("jobs");
    let mut storage = apalis_redis::RedisStorage::new(connection).with_config(config);
    storage.push(CleanUp { disk: 7 }).await.map_err(|error| format!("{error:?}"))
}

fn rustvello(host: &Context) -> MongoBroker {
    MongoBroker::new(MongoPool::new(&host.mongodb_url(), "jobs", "shop").into())
}

async fn rustvello_adds(host: Context) -> Result<(), String> {
    rustvello(&host).route_invocation(&InvocationId::from_string("clean up disk 7")).await.map_err(told)
}

async fn rustvello_takes(host: Context) -> Result<bool, String> {
    rustvello(&host).retrieve_invocation(None).await.map(|job| job.is_some()).map_err(told)
}

fn told(error: impl std::fmt::Display) -> String {
    error.to_string()
}

/// A queue in Redis with its producer. `lists`: the keys under which it keeps jobs.
fn queue(
    name: &str,
    adds: impl AsyncFn(Context) -> Result<(), String> + Copy + Send + Sync + 'static,
    lists: &'static [&'static str],
) -> Scenario {
    let is_listed =
        move |world: &View<'_>| lists.iter().any(|list| world.redis_keys(list).iter().any(|key| key == list));
    produced(scenario(name).redis().key_expiries(0), adds, is_listed)
}

fn produced(
    queue: Scenario,
    adds: impl AsyncFn(Context) -> Result<(), String> + Copy + Send + Sync + 'static,
    is_listed: impl Fn(&View<'_>) -> bool + Send + Sync + 'static,
) -> Scenario {
    let producer = move |host: Context| async move {
        while adds(host.clone()).await.is_err() {}
        host.mark("added");
    };
    queue
        .client("producer", producer)
        .about(
            "A producer adds a job, and tries again when it got no answer. A worker looks once whether there is one.",
        )
        .subject("queue")
        // Times in what is written are no names.
        .literal_numbers()
        .property(
            Property::at_rest(KEPT, "", move |world| {
                let is = |mark| world.clients().any(|client| client.is_marked(mark) && !client.is_crashed());
                match is("added") && !is("has it") && !is_listed(world) {
                    true => Err("the producer was told that the job is in, no list has it, and no worker".into()),
                    false => Ok(()),
                }
            })
            .even_without(&["has it"]),
        )
        .property(property::everybody_is_done())
}

/// With a worker that ends with its job, or when there is none.
fn taken(
    queue: Scenario,
    takes: impl AsyncFn(Context) -> Result<bool, String> + Copy + Send + Sync + 'static,
) -> Scenario {
    let worker = move |host: Context| async move {
        let found = loop {
            if let Ok(found) = takes(host.clone()).await {
                break found;
            }
        };
        if found {
            host.mark("has it");
        }
    };
    queue.client("worker", worker).property(property::somebody_is(&["has it"], "a worker has the job"))
}

const KEPT: &str = "what was added is there";

/// All of them.
pub fn scenarios() -> Vec<Scenario> {
    let work_queue = |name: &str| taken(queue(name, redis_work_queue_adds, WORK_QUEUE), redis_work_queue_takes);
    let chainmq = |name: &str| taken(queue(name, chainmq_adds, CHAINMQ), chainmq_takes);
    let rsmq = |name: &str| queue(name, rsmq_adds, &["rsmq:jobs"]);
    let sidekiq = |name: &str| taken(queue(name, |host| sidekiq_adds(host, false), SIDEKIQ), sidekiq_takes);
    let unique = |name: &str| queue(name, |host| sidekiq_adds(host, true), SIDEKIQ);
    let workers = |name: &str| taken(queue(name, queue_workers_adds, &["jobs"]), queue_workers_takes);
    let rustvello = |name: &str| {
        let is_listed = |world: &View<'_>| !world.documents("jobs_shop.broker_queue").is_empty();
        taken(produced(scenario(name).mongodb(), rustvello_adds, is_listed), rustvello_takes)
    };
    let apalis = |name: &str| queue(name, apalis_adds, &["jobs:active", "jobs:scheduled"]);
    // The job is lost, and a repair keeps it.
    let broken = |queue: Scenario, repaired: &str| {
        let page = repaired.split(' ').next().unwrap_or_default();
        let queue = queue.source(format!("tests/checked-crates/findings/{page}.md"));
        queue.connection_losses(1).expect_violation(KEPT).fixed_by(repaired)
    };
    // A job that a worker has taken is lost if the worker crashes or the reply is lost. (MongoDB's client library
    // retries, but a delayed first request still takes effect if the retry found nothing.)
    let forgets = |queue: Scenario, name: &str| queue.expect_violation(KEPT).kept_within_bounds_of(name);
    let repaired = [
        taken(
            queue("redis-work-queue 0.3.0, repaired", repaired::redis_work_queue, WORK_QUEUE),
            redis_work_queue_takes,
        ),
        queue("chainmq 1.3.2, repaired", repaired::chainmq, CHAINMQ),
        queue("rusty-sidekiq 0.15.2, unique jobs, repaired", repaired::sidekiq, SIDEKIQ),
    ];
    let checked = [
        work_queue("redis-work-queue 0.3.0"),
        work_queue("redis-work-queue 0.3.0, a process dies").crashes(1),
        work_queue("redis-work-queue 0.3.0, a process pauses").pauses(1),
        work_queue("redis-work-queue 0.3.0, the key expires").key_expiries(1),
        broken(work_queue("redis-work-queue 0.3.0, a connection is lost"), "redis-work-queue 0.3.0, repaired"),
        taken(rsmq("rsmq_async 18.0.0"), rsmq_takes),
        taken(rsmq("rsmq_async 18.0.0, a process dies"), rsmq_takes).crashes(1),
        rsmq("rsmq_async 18.0.0, producer only, a connection is lost").connection_losses(1),
        chainmq("chainmq 1.3.2"),
        chainmq("chainmq 1.3.2, a process dies").crashes(1),
        // The call times out, which leaves the job as a lost connection does.
        chainmq("chainmq 1.3.2, a process pauses").pauses(1).expect_violation(KEPT),
        broken(chainmq("chainmq 1.3.2, a connection is lost"), "chainmq 1.3.2, repaired"),
        sidekiq("rusty-sidekiq 0.15.2"),
        sidekiq("rusty-sidekiq 0.15.2, a process pauses").pauses(1),
        forgets(sidekiq("rusty-sidekiq 0.15.2, a process dies").crashes(1), "rusty-sidekiq 0.15.2"),
        forgets(sidekiq("rusty-sidekiq 0.15.2, a connection is lost").connection_losses(1), "rusty-sidekiq 0.15.2"),
        unique("rusty-sidekiq 0.15.2, unique jobs"),
        unique("rusty-sidekiq 0.15.2, unique jobs, a process dies").crashes(1),
        unique("rusty-sidekiq 0.15.2, unique jobs, a process pauses").pauses(1),
        unique("rusty-sidekiq 0.15.2, unique jobs, the key expires").key_expiries(1),
        broken(
            unique("rusty-sidekiq 0.15.2, unique jobs, a connection is lost"),
            "rusty-sidekiq 0.15.2, unique jobs, repaired",
        ),
        workers("queue_workers 0.5.1"),
        workers("queue_workers 0.5.1, a process pauses").pauses(1),
        forgets(workers("queue_workers 0.5.1, a process dies").crashes(1), "queue_workers 0.5.1"),
        forgets(workers("queue_workers 0.5.1, a connection is lost").connection_losses(1), "queue_workers 0.5.1"),
        rustvello("rustvello-mongo 0.9.0"),
        forgets(rustvello("rustvello-mongo 0.9.0, a process dies").crashes(1), "rustvello-mongo 0.9.0"),
        forgets(rustvello("rustvello-mongo 0.9.0, a connection is lost").connection_losses(1), "rustvello-mongo 0.9.0"),
        apalis("apalis-redis 1.0.0"),
        apalis("apalis-redis 1.0.0, a process dies").crashes(1),
        apalis("apalis-redis 1.0.0, a process pauses").pauses(1),
        apalis("apalis-redis 1.0.0, a connection is lost").connection_losses(1),
    ];
    checked.into_iter().chain(repaired.map(|queue| queue.connection_losses(1))).collect()
}

// Where each keeps its jobs.
const WORK_QUEUE: &[&str] = &["jobs:queue", "jobs:processing"];
const CHAINMQ: &[&str] = &["chain:queue:jobs:wait:p5", "chain:queue:jobs:active"];
const SIDEKIQ: &[&str] = &["queue:jobs"];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::real::asked_after;

    /// Adds the job as the scenario's producer does, while a real server's reply to `lost` is dropped. Returns the
    /// resulting length of the list.
    fn left(adds: impl AsyncFn(Context) -> Result<(), String>, lost: &'static str, list: &str) -> redis::Value {
        let producer = async |host: Context| while adds(host.clone()).await.is_err() {};
        asked_after(producer, lost, &["LLEN", list]).1
    }

    #[test]
    #[ignore = "needs a real server"]
    fn a_real_server_loses_the_job_as_well() {
        let lists = [
            left(redis_work_queue_adds, "SETNX", "jobs:queue"),
            left(chainmq_adds, "HSETNX", "chain:queue:jobs:wait:p5"),
            left(|host| sidekiq_adds(host, true), "EX", "queue:jobs"),
        ];
        for length in lists {
            assert_eq!(length, redis::Value::Int(0));
        }
    }

    #[test]
    #[ignore = "needs a real server"]
    fn a_real_server_keeps_the_job_of_the_repaired_ones() {
        let lists = [
            left(repaired::redis_work_queue, "EVAL", "jobs:queue"),
            left(repaired::chainmq, "EVAL", "chain:queue:jobs:wait:p5"),
            left(repaired::sidekiq, "EVAL", "queue:jobs"),
        ];
        for length in lists {
            assert_eq!(length, redis::Value::Int(1));
        }
    }
}
