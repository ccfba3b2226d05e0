//! A listed node may be gone by the time it is read or deleted. That is not a failure: its owner has left, and the next
//! node counts. Code that treats it as one fails a query during a handover, or ends an election permanently.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a listed node that is gone is taken for a failure",
    class: Class::WrongAnswer,
    reports: &[
        apache!("CURATOR-358", "the query for the leader fails when the leader leaves between list and read"),
        github!(
            "Netflix",
            "curator",
            118,
            "a candidate deletes its old node, which is gone already, and never stands again"
        ),
    ],
    shown_by: Evidence::Own(scenarios),
};

async fn candidate(ctx: Context) -> Result<(), ZkError> {
    let own = enqueue(&ctx, "/election/n-").await?;
    hold(&ctx, &own).await
}

/// Looks for the leader: the first candidate that is still there.
async fn observer(ctx: Context, goes_on: bool) -> Result<(), ZkError> {
    for candidate in line(&ctx, "/election").await? {
        match ctx.zookeeper().get_data(&candidate).await {
            Ok(_) => {
                ctx.mark("sees a leader");
                break;
            }
            Err(ZkError::NoNode) if goes_on => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

fn scenarios() -> Vec<Scenario> {
    let world = |goes_on: bool| {
        scenario("")
            .about("An observer asks for the leader while two candidates come and go.")
            .node("/election")
            .clients(2, candidate)
            .client("observer", move |ctx| observer(ctx, goes_on))
            .properties(data())
            .property(somebody_is(&["sees a leader"], "the observer sees a leader"))
    };
    vec![BUG.faulty("no program fails", world(false)), BUG.repaired(world(true))]
}
