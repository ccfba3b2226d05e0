//! Messages about one order, of different priorities, handled at the same time.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::{DataEnvironment, QueuesClient as _, Sending, Value};
use overtake_recipes::data::orders::{ORDERS, QUEUE, consume, consume_sessions, in_turn, message, order, superseding};
use overtake_sim::program::Context;
use overtake_sim::stores::{HashTable, Queues};
use overtake_sim::world::View;

use crate::mutants::orders::{lock_alone, read_change_replace};
use crate::properties::*;
use crate::{Scenario, scenario};

const SOURCE: &str = "Race conditions in distributed systems: messages of different priorities are concurrent";
const IN_ORDER: &str = "messages take effect in their order";
const ONCE: &str = "a message takes effect once";
const THRICE: &str = "a message is delivered three times at most";

/// How a message is handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    ReadChangeReplace,
    LockAlone,
    Superseding,
    InTurn,
}

/// What is to be done, with priorities: the cancellation is more urgent.
const SENT: [(&str, u8); 2] = [("pick", 1), ("cancel", 9)];

async fn shop(ctx: Context, in_session: bool) -> Result<(), StoreError> {
    for (number, (what, priority)) in (1..).zip(SENT) {
        let how = if in_session { Sending::in_session("o1") } else { priority.into() };
        ctx.queues().send(QUEUE, message("o1", number, what), how).await?;
    }
    Ok(())
}

async fn consumer(ctx: Context, way: Way, in_session: bool) -> Result<(), StoreError> {
    let handle = async |message: &Value| match way {
        Way::ReadChangeReplace => read_change_replace(&ctx, message).await,
        Way::LockAlone => lock_alone(&ctx, message).await,
        Way::Superseding => superseding(&ctx, message).await,
        Way::InTurn => in_turn(&ctx, message).await,
    };
    if in_session { consume_sessions(&ctx, handle).await } else { consume(&ctx, handle).await }
}

/// What has happened to the order.
fn done(view: &View<'_>) -> Vec<String> {
    view.document(ORDERS, "o1").and_then(|order| order.at("done").map(Value::strings)).unwrap_or_default()
}

fn world(name: &str, about: &str, way: Way) -> Scenario {
    sent(name, about, way, false)
}

fn sent(name: &str, about: &str, way: Way, in_session: bool) -> Scenario {
    let world = scenario(name).about(about).source(SOURCE).documents([(ORDERS, order("o1"))]).queues(Queues::default());
    let world = if way == Way::LockAlone { world.hash_table(HashTable::seed(1)) } else { world };
    let shop = move |ctx| shop(ctx, in_session);
    world.client("shop", shop).clients(2, move |ctx| consumer(ctx, way, in_session)).properties([
        Property::always(IN_ORDER, SOURCE, |view| {
            let done = done(view);
            match done.is_sorted_by_key(|done| SENT.iter().position(|(what, _)| what == done)) {
                true => Ok(()),
                false => Err(format!("pick was sent, then cancel; what happened was: {}", done.join(", then "))),
            }
        }),
        Property::always(ONCE, "the queue delivers at least once", |view| {
            let done = done(view);
            match SENT.iter().find(|(what, _)| done.iter().filter(|done| what == done).count() > 1) {
                None => Ok(()),
                Some((what, _)) => Err(format!("the message to {what} the order has taken effect twice")),
            }
        }),
        Property::at_rest("what was sent is done", SOURCE, move |view| {
            let done = done(view);
            let all = way == Way::Superseding || done.len() == SENT.len();
            match all && done.last().is_some_and(|last| last == "cancel") {
                true => Ok(()),
                false => Err(format!("all messages are handled, and this was done: {}", done.join(", "))),
            }
        }),
        Property::sometimes("both messages are handled", |view| {
            let queues = view.stores().messages.as_ref().expect("the world has queues");
            queues.sent(QUEUE) == 2 && queues.unacknowledged(QUEUE).next().is_none()
        }),
    ])
}

/// A message of which it is not known whether it arrived is sent again.
async fn sends_again(ctx: Context, how: Sending) {
    while ctx.queues().send(QUEUE, message("o1", 1, "pick"), how.clone()).await.is_err() {}
}

/// Handles what it can, and gives the rest back.
async fn picky(ctx: Context) -> Result<(), StoreError> {
    loop {
        let message = ctx.queues().receive(QUEUE).await?;
        match message.body.text("what") {
            "pick" => ctx.queues().acknowledge(QUEUE, &message).await?,
            _ => ctx.queues().give_back(QUEUE, &message).await?,
        };
    }
}

/// Sessions, duplicates and dead letters, as Service Bus has them.
fn service_bus() -> Vec<Scenario> {
    let sessions =
        "The messages about an order are one session: the queue gives them to one consumer at a time, in their order.";
    let slower = "Messages are grouped in sessions, and a consumer may outlast its session lock. Another one gets the \
         session while the first is still working.";
    let again = |name: &str, about: &str, how: Sending| {
        let scenario = scenario(name)
            .about(about)
            .source("https://learn.microsoft.com/azure/service-bus-messaging/duplicate-detection");
        let scenario = scenario.queues(Queues::default()).client("shop", move |ctx| sends_again(ctx, how.clone()));
        let times = |view: &View<'_>| view.messages(QUEUE).len();
        scenario.timeouts(1).properties([
            Property::always("it is sent once", SOURCE, move |view| match times(view) {
                0 | 1 => Ok(()),
                times => Err(format!("the order is to be picked {times} times")),
            })
            .seen_to_fail(),
            everybody_is_done(),
        ])
    };
    let poison = |name: &str, about: &str, queues: Queues| {
        let queues = queues.with(QUEUE, message("o1", 1, "?"), 0).with(QUEUE, message("o2", 1, "pick"), 0);
        let unacknowledged = |view: &View<'_>| {
            view.stores().messages.as_ref().expect("a queue").unacknowledged(QUEUE).collect::<Vec<_>>()
        };
        let scenario = scenario(name)
            .about(about)
            .source("https://learn.microsoft.com/azure/service-bus-messaging/service-bus-dead-letter-queues");
        scenario.queues(queues).client("consumer", picky).properties([
            Property::always(THRICE, SOURCE, move |view| {
                match unacknowledged(view).iter().find(|left| left.receipt > 3) {
                    None => Ok(()),
                    Some(message) => {
                        Err(format!("the consumer has message {} for the {}th time", message.id, message.receipt))
                    }
                }
            })
            .seen_to_fail(),
            Property::at_rest("no message is left", SOURCE, move |view| match unacknowledged(view).len() {
                0 => Ok(()),
                left => Err(format!("{left} messages are left")),
            }),
            Property::sometimes("all are handled", move |view| unacknowledged(view).is_empty()),
        ])
    };
    vec![
        sent("messages in a session", sessions, Way::ReadChangeReplace, true),
        sent("messages in a session, slower than its lock", slower, Way::ReadChangeReplace, true)
            .redeliveries(1)
            .expect_violation(ONCE)
            .fixed_by("messages in a session, slower than its lock, each in its turn"),
        sent("messages in a session, slower than its lock, each in its turn", slower, Way::InTurn, true)
            .redeliveries(1),
        again("message sent again", "A shop gets no reply and sends its message again.", 0.into())
            .expect_violation("it is sent once")
            .fixed_by("message sent again with its id"),
        again(
            "message sent again with its id",
            "The queue drops a message with an id that it has seen.",
            Sending::with_id("o1-1"),
        ),
        poison(
            "a message that nobody can handle",
            "A message that fails is returned to the front of the queue, up to Service Bus's default of ten \
             deliveries.",
            Queues::default().most_deliveries(QUEUE, 10),
        )
        .expect_violation(THRICE)
        .fixed_by("a message that nobody can handle, to the dead letters"),
        poison(
            "a message that nobody can handle, to the dead letters",
            "A message that fails is dead-lettered after two deliveries.",
            Queues::default().most_deliveries(QUEUE, 2),
        ),
    ]
}

/// Plausible but wrong consumers, and two fixes. In half of the scenarios, the queue may redeliver a slow consumer's
/// message.
pub fn scenarios() -> Vec<Scenario> {
    let about = "An order is sent to be picked, and then to be cancelled, which is more urgent. Two consumers take messages from one queue.";
    let in_turn = |name: &str| {
        let about = "Messages about an order are numbered. One that comes too early waits in the order's document.";
        world(name, about, Way::InTurn).property(Property::sometimes("a message comes too early", |view| {
            let order = view.document(ORDERS, "o1").unwrap_or_default();
            order.at("early").and_then(Value::as_list).is_some_and(|early| !early.is_empty())
        }))
    };
    let mut scenarios = vec![
        world("urgent message overtakes", about, Way::ReadChangeReplace)
            .expect_violation(IN_ORDER)
            .fixed_by("urgent message, each in its turn"),
        world(
            "urgent message, a lock alone",
            "The same with a lock for each order: no two messages are handled at once, and the urgent one still goes first.",
            Way::LockAlone,
        )
        .expect_violation(IN_ORDER)
        .fixed_by("urgent message, each in its turn"),
        in_turn("urgent message, each in its turn"),
        world(
            "message delivered again",
            "A consumer is slow, so the queue presumes it dead and delivers its message to another.",
            Way::ReadChangeReplace,
        )
        .redeliveries(1)
        .expect_violation(ONCE)
        .fixed_by("message delivered again, each in its turn"),
        in_turn("message delivered again, each in its turn").redeliveries(1),
        world(
            "message delivered again, the older is ignored",
            "Messages about an order are numbered. A duplicate, or one that arrives after a later one, is ignored.",
            Way::Superseding,
        )
        .redeliveries(1)
        .properties([
            Property::sometimes("a message is superfluous", |view| done(view) == ["cancel"]),
            Property::sometimes("both take effect", |view| done(view).len() == 2),
        ]),
    ];
    scenarios.extend(service_bus());
    scenarios
}
