//! Taking over an expired lease, when clocks can disagree about the expiry.

use overtake_checker::scenario::{Scenario, scenario};
use overtake_recipes::client::retry::PAUSE;
use overtake_recipes::{Environment, ZkError, ZooKeeper};
use overtake_sim::names::Text;
use overtake_sim::program::Context;
use overtake_sim::world::ClientView;

use crate::properties::*;

const RECORD: &str = "/record";
const CLOCK: &str = "/clock";
/// How long a lease runs.
const LEASE: u32 = 1;
/// How fast the candidate's clock is.
const SKEW: u32 = 2;
/// The mark of who has taken a lease over, with the time at which that ends.
const TOOK_OVER: &str = "took over the lease until";

async fn number(ctx: &Context, path: &str) -> Result<(u32, i32), ZkError> {
    let (data, stat) = ctx.zookeeper().get_data(path).await?;
    let number = std::str::from_utf8(&data).ok().and_then(|text| text.parse().ok());
    Ok((number.unwrap_or(0), stat.version))
}

/// Writes until when the lease runs, by a clock that is right.
async fn holder(ctx: Context) -> Result<(), ZkError> {
    let (now, _) = number(&ctx, CLOCK).await?;
    ctx.zookeeper().set_data(RECORD, (now + LEASE).to_string().as_bytes(), None).await.map(drop)
}

/// Takes the lease over when it is over: by the time that is written there, or by how long it has seen it itself.
async fn candidate(ctx: Context, trusts_the_record: bool) -> Result<(), ZkError> {
    let (until, version) = number(&ctx, RECORD).await?;
    if until == 0 {
        return Ok(());
    }
    let seen = number(&ctx, CLOCK).await?.0 + SKEW;
    ctx.sleep(PAUSE).await;
    let now = number(&ctx, CLOCK).await?.0 + SKEW;
    ctx.mark_with("has a clock that says", &now.to_string());
    let over = if trusts_the_record { now >= until } else { now >= seen + LEASE };
    if over {
        match ctx.zookeeper().set_data(RECORD, b"", Some(version)).await {
            Ok(_) => ctx.mark_with(TOOK_OVER, &until.to_string()),
            Err(ZkError::BadVersion) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

async fn clock(ctx: Context) -> Result<(), ZkError> {
    for tick in 1_u32..=2 {
        ctx.zookeeper().set_data(CLOCK, tick.to_string().as_bytes(), None).await?;
    }
    Ok(())
}

fn no_running_lease_is_taken() -> Property {
    let clock = Text::new(CLOCK);
    Property::always("nobody takes over a lease that still runs", "kubernetes/client-go#448", move |view| {
        let number = |text: Option<Text>| text.and_then(|text| text.to_string().parse::<u32>().ok()).unwrap_or(0);
        let now = number(view.zookeeper().data(clock).flatten());
        let until = |c: &ClientView<'_>| number(c.mark(TOOK_OVER).flatten());
        match view.clients().find(|c| until(c) > now) {
            None => Ok(()),
            Some(c) => Err(format!("{} took over a lease that runs until {}, and it is {now}", c.name(), until(&c))),
        }
    })
    .where_marked(&[TOOK_OVER], 1)
}

/// The scenarios.
pub fn scenarios() -> Vec<Scenario> {
    let world = |name: &str, trusts: bool| {
        scenario(name)
            .source("https://github.com/kubernetes/client-go/issues/448")
            .node(CLOCK)
            .node(RECORD)
            .client("holder", holder)
            .client("candidate", move |ctx| candidate(ctx, trusts))
            .client("clock", clock)
            .properties([no_running_lease_is_taken(), everybody_is_done()])
            .property(somebody_is(&[TOOK_OVER], "somebody takes a lease over"))
    };
    vec![
        world("lease timed by the one who waits", false).about(
            "A candidate waits one lease length by its own clock after it sees the record, and ignores the timestamp \
             in it.",
        ),
        world("lease timed by the holder's clock", true)
            .about("A candidate compares its own clock, which is fast, with the time that the holder has written.")
            .expect_violation("nobody takes over a lease that still runs")
            .fixed_by("lease timed by the one who waits"),
    ]
}
