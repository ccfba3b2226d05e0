//! Each lock under each kind of fault, with its expected verdict.
//!
//! The table at the end of this file has a row for each lock and a column for each `Case`. Each cell is a scenario
//! named `lock, case`.

use overtake_checker::scenario::{Scenario, scenario};
use overtake_recipes::client::library::RetryPolicy;
use overtake_recipes::client::retry::PAUSE;
use overtake_recipes::locks::{CuratorMutex, Lock, LockError};
use overtake_recipes::{ParentLock, PredecessorLock};
use overtake_sim::program::Context;

use super::programs::{Call, LOCK, take};
use super::shipped::{self, KazooLock};
use crate::properties::*;

/// The properties of every lock.
pub fn lock_properties() -> Vec<Property> {
    vec![
        at_most_one_live_holder(),
        holder_owns_a_live_node(),
        grants_in_order_of_creation(),
        nobody_waits_forever(),
        no_orphan_node(LOCK),
        no_orphan_watch(),
        no_program_fails(),
        somebody_holds(),
        everybody_is_done(),
    ]
}

/// The additional properties of a call that may fail.
pub fn failing_call_properties() -> Vec<Property> {
    vec![
        failed_calls_leave_nothing(LOCK),
        failed_calls_are_never_granted(),
        somebody_is(&["gave up"], "somebody gives up"),
    ]
}

/// A column: what befalls the clients.
struct Case {
    /// The part of the name behind the comma.
    what: &'static str,
    about: &'static str,
    clients: usize,
    call: Call,
    /// Adds the faults, and what has to happen.
    with: fn(Scenario) -> Scenario,
}

/// The columns.
const CASES: [Case; 11] = [
    Case {
        what: "",
        about: "Three clients take the lock, without faults.",
        clients: 3,
        call: Call::Waits,
        with: |s| s.property(somebody_waits()),
    },
    Case {
        what: "1 expiry",
        about: "A session expires: the holder's, the next waiter's, or that of a waiter in the middle of the queue.",
        clients: 3,
        call: Call::Waits,
        with: |s| {
            s.expiries(1)
                .property(session_ends_while(&["holds"], "a holder's session ends"))
                .property(session_of_a_middle_waiter_ends(LOCK))
                .property(everybody_ends())
        },
    },
    Case {
        what: "1 disconnect",
        about: "A connection breaks at any point: before or after a request is served, or with a reply or an event in \
             flight.",
        clients: 2,
        call: Call::Waits,
        with: |s| s.disconnects(1).property(somebody_waits()),
    },
    Case {
        what: "1 disconnect and 1 expiry",
        about: "A connection breaks and a session expires, at any point, so a call may be retried in a new session.",
        clients: 2,
        call: Call::Waits,
        with: |s| s.disconnects(1).expiries(1),
    },
    Case {
        what: "1 crash and restart",
        about: "A process crashes and restarts while the server still keeps its old session.",
        clients: 2,
        call: Call::Waits,
        with: |s| s.crashes(1).restarts(1),
    },
    Case {
        what: "try, 1 disconnect",
        about: "Each client tries once, and a connection breaks. A client that does not get the lock must still delete \
             its node.",
        clients: 2,
        call: Call::Tries,
        with: |s| s.disconnects(1).properties(failing_call_properties()),
    },
    Case {
        what: "time-out",
        about: "Each client waits with a timeout that can fire at any moment, so a waiter may leave the middle of the \
             queue.",
        clients: 3,
        call: Call::WaitsForATime,
        with: |s| s.properties(failing_call_properties()),
    },
    Case {
        what: "time-out, 1 disconnect",
        about: "Each client waits with a timeout, and a connection breaks before or while its node is deleted.",
        clients: 2,
        call: Call::WaitsForATime,
        with: |s| s.disconnects(1).properties(failing_call_properties()),
    },
    Case {
        what: "1 interrupt and 1 disconnect",
        about: "A call is interrupted at any await, and a connection breaks before or while its node is deleted.",
        clients: 2,
        call: Call::MayBeInterrupted,
        with: |s| s.interrupts(1).disconnects(1).properties(failing_call_properties()),
    },
    Case {
        what: "no parent",
        about: "The lock's parent does not exist yet, and every client tries to create it.",
        clients: 2,
        call: Call::Waits,
        with: Scenario::without_nodes,
    },
    Case {
        what: "1 disconnect at a lagging server",
        about: "The reply to a create is lost, and the client reconnects to a server that has not applied the create \
             yet. Without a sync it does not find its node and creates a second one. The orphaned first node blocks \
             the lock.",
        clients: 2,
        call: Call::Waits,
        with: |s| s.servers(2).disconnects(1),
    },
];

/// A lock, and where it is described.
type Named = (&'static str, &'static str);
/// The property that is violated; nothing for a proof.
type Expected = Option<&'static str>;

/// The scenarios of one lock, in the order of the cases.
fn row<L: Lock<Context> + 'static>(
    (lock, source): Named,
    make: fn(Context, &str) -> L,
    expected: [Expected; CASES.len()],
) -> Vec<Scenario> {
    let field = |(case, expected): (&Case, Expected)| {
        let Case { what, about, clients, call, with } = *case;
        let named = |lock: &str| if what.is_empty() { lock.to_owned() } else { format!("{lock}, {what}") };
        let program = move |ctx: Context| async move { take(&ctx, &make(ctx.clone(), LOCK), call).await };
        let start = scenario(named(lock)).about(about).source(source).node(LOCK).clients(clients, program);
        let scenario = with(start).properties(lock_properties());
        match expected {
            None => scenario,
            Some(property) => scenario.expect_violation(property).fixed_by(named("predecessor lock")),
        }
    };
    CASES.iter().zip(expected).map(field).collect()
}

/// Curator's own examples retry three times, which an outage and the end of a session use up. This goes on.
const ENDLESS: RetryPolicy = RetryPolicy::Forever { pause: PAUSE };

fn curator(ctx: Context, parent: &str) -> CuratorMutex<Context> {
    CuratorMutex::with_policy(ctx, parent, ENDLESS)
}

fn curator_as_shipped(ctx: Context, parent: &str) -> shipped::CuratorMutex<Context> {
    shipped::CuratorMutex::with_policy(ctx, parent, ENDLESS)
}

/// A client that retries nothing, and takes failure for an answer.
async fn impatient(ctx: Context) -> Result<(), LockError> {
    let lock = CuratorMutex::with_policy(ctx.clone(), LOCK, RetryPolicy::never());
    if take(&ctx, &lock, Call::Waits).await.is_err() {
        ctx.mark("gave up");
    }
    Ok(())
}

/// The scenarios of the table, and one that does not fit into it.
pub fn scenarios() -> Vec<Scenario> {
    const PREDECESSOR: Named =
        ("predecessor lock", "https://zookeeper.apache.org/doc/r3.8.0/recipes.html#sc_recipes_Locks");
    const PARENT: Named = ("parent lock", "“Distributed Locks with ZooKeeper” (ThinkerQAQ), section 2");
    const CURATOR: Named = ("Curator mutex", "https://issues.apache.org/jira/browse/CURATOR-604");
    const CURATOR_AS_SHIPPED: Named =
        ("Curator mutex as shipped", "https://curator.apache.org/docs/recipes-shared-reentrant-lock");
    const KAZOO: Named = ("kazoo lock as shipped", "https://kazoo.readthedocs.io/en/latest/api/recipe/lock.html");

    const OK: Expected = None;
    /// The node of a former session is taken for one's own.
    const OLD: Expected = Some("the holder's lock node exists and belongs to its session");
    /// Nobody looks again, or a node that nobody knows is in the way.
    const HANGS: Expected = Some("nobody waits forever");
    /// The node of a call that failed is left.
    const LEFT: Expected = Some("a failed call leaves no node");

    let right = [OK; CASES.len()];
    let mut all = [
        row(PREDECESSOR, PredecessorLock::new, right),
        row(PARENT, ParentLock::new, right),
        row(CURATOR, curator, right),
        row(CURATOR_AS_SHIPPED, curator_as_shipped, [OK, OLD, OK, OLD, OK, OK, OK, OK, OK, OK, HANGS]),
        row(KAZOO, KazooLock::new, [OK, OLD, OK, OLD, OK, LEFT, OK, LEFT, LEFT, OK, HANGS]),
    ]
    .concat();
    for scenario in all.iter_mut().filter(|s| s.name().starts_with("Curator mutex") && s.budget().expiries > 0) {
        *scenario = scenario.clone().property(somebody_holds_in_a_later_session());
    }
    all.push(
        scenario("Curator mutex without retries, 1 disconnect")
            .about(
                "The client never retries. When its connection breaks the call fails, and its node, whose name it may \
                 not know, is deleted in the background.",
            )
            .source("https://issues.apache.org/jira/browse/CURATOR-45")
            .node(LOCK)
            .clients(2, impatient)
            .disconnects(1)
            .properties(lock_properties())
            .properties(failing_call_properties()),
    );
    all
}
