//! The shop as it runs in production, in every order of requests and replies.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use mongodb::bson::{Bson, doc};
use mongodb::error::{Error, Result};
use orders::{Shop, Versioned, Writes, optimistic_lock};
use overtake::recipes::client::stores::{Value, doc};
use overtake::{Context, RealServers, Scenario, scenario};
use serde::{Deserialize, Serialize};

const ITEMS: &str = "shop.basketItems";
const USERS: &str = "shop.users";
const PAYMENTS: &str = "shop.payments";
const CARTS: &str = "shop.carts";

/// What a client of the world does with the shop.
trait Does: AsyncFn(&Shop) -> Result<()> + Copy + Send + Sync + 'static {}
impl<F: AsyncFn(&Shop) -> Result<()> + Copy + Send + Sync + 'static> Does for F {}

async fn does(host: Context, what: impl Does) -> Result<()> {
    let shop = Shop::open(&host.mongodb_url()).await?;
    what(&shop).await?;
    host.mark("done");
    Ok(())
}

fn shop(collection: &'static str, document: Option<Value>) -> Scenario {
    document.into_iter().fold(scenario("a shop"), |shop, document| shop.documents([(collection, document)])).mongodb()
}

const COUNTS: &str = "each piece counts";

/// Two customers add a piece each.
fn two_customers(item: Option<Value>, add: impl Does) -> Scenario {
    let before = item.as_ref().map_or(0, |item| item.int("amount"));
    let two = shop(ITEMS, item).clients(2, move |host: Context| does(host, add));
    two.always(COUNTS, move |world| {
        let added = world.clients().filter(|client| client.is_marked("done")).count() as i64;
        match world.documents(ITEMS).iter().map(|item| item.int("amount")).sum::<i64>() {
            amount if amount >= before + added => Ok(()),
            amount => Err(format!("{added} were added to {before}, and the amount is {amount}")),
        }
    })
    .always("one row an item", |world| match world.documents(ITEMS).len() {
        0 | 1 => Ok(()),
        rows => Err(format!("the item is in {rows} rows")),
    })
}

fn an_item() -> Option<Value> {
    Some(doc([("guid", "g".into()), ("itemId", "i".into()), ("amount", 1.into())]))
}

#[test]
fn a_trace_of_an_earlier_release_replays() {
    let trace = overtake::Trace::read("../../tests/compat/95dcd2ce/traces/production/mongodb.trace").unwrap();
    let replayed =
        overtake::traces::replay(&[two_customers(an_item(), async |shop| shop.add_by_set("g").await)], &trace);
    assert!(matches!(replayed, Ok(overtake::traces::Replayed::Violates(_))));
}

/// That release served these two commands without a step, so it wrote the same trace with and without them.
#[test]
fn a_trace_without_the_steps_that_declare_a_schema_replays() {
    let trace = overtake::Trace::read("../../tests/compat/95dcd2ce/traces/production/mongodb.trace").unwrap();
    let declares = two_customers(an_item(), async |shop| {
        let items = shop.basket_items();
        items.client().database("shop").create_collection("audit").await?;
        items.create_index(mongodb::IndexModel::builder().keys(doc! { "itemId": 1 }).build()).await?;
        shop.add_by_set("g").await
    });
    assert!(matches!(overtake::traces::replay(&[declares], &trace), Ok(overtake::traces::Replayed::Violates(_))));
}

#[test]
fn a_piece_is_lost_between_find_and_write() {
    two_customers(an_item(), async |shop| shop.add_by_replace("g").await).falsify(COUNTS);
    two_customers(an_item(), async |shop| shop.add_by_set("g").await).falsify(COUNTS);
}

#[test]
fn inc_counts_each_piece() {
    two_customers(an_item(), async |shop| shop.add("g").await).prove();
}

#[test]
fn heartbeats_of_the_driver_keep_no_world_awake() {
    let waits = |host: Context| async move {
        let shop = Shop::open(&host.mongodb_url()).await?;
        shop.add("g").await?;
        // The driver looks after its connections meanwhile, as often as it likes.
        host.work("other work").await;
        shop.add("g").await?;
        host.mark("done");
        Ok::<_, Error>(())
    };
    let two = shop(ITEMS, an_item()).clients(2, waits);
    two.always(COUNTS, |world| match world.documents(ITEMS)[0].int("amount") {
        amount @ ..5 if world.clients().all(|client| client.is_marked("done")) => {
            Err(format!("the amount is {amount}"))
        }
        _ => Ok(()),
    })
    .prove();
}

#[test]
fn inc_is_sent_again_when_its_answer_is_lost_and_counts_once() {
    let two = two_customers(an_item(), async |shop| shop.add("g").await).connection_losses(1);
    two.always("no piece counts twice", |world| match world.documents(ITEMS)[0].int("amount") {
        ..=3 => Ok(()),
        amount => Err(format!("two were added to one, and the amount is {amount}")),
    })
    .prove();
}

/// What runs in the checker runs outside of it.
#[tokio::test]
#[ignore = "needs a server: MONGODB_URI=mongodb://127.0.0.1:27017 cargo test -- --ignored"]
async fn a_real_server_counts_the_same_pieces() -> Result<()> {
    let url = std::env::var("MONGODB_URI").expect("where the server is");
    let shop = Shop::open(&url).await?;
    shop.basket_items().delete_many(doc! { "itemId": "nails" }).await?;
    shop.prepare().await?;
    let host = RealServers { mongodb: Some(url), ..Default::default() }.host();
    let puts = (0..20).map(|_| does(host.clone(), async |shop: &Shop| shop.put("nails").await));
    futures_util::future::try_join_all(puts).await?;
    let row = shop.basket_items().find_one(doc! { "itemId": "nails" }).await?;
    assert_eq!(row.map(|item| item.amount), Some(20));
    Ok(())
}

#[test]
fn an_item_gets_two_rows_unless_an_index_forbids_it() {
    two_customers(None, async |shop| shop.put_by_find("i").await).falsify("one row an item");
    two_customers(None, async |shop| shop.put("i").await).falsify("one row an item");
    let indexed = async |shop: &Shop| {
        shop.prepare().await?;
        shop.put("i").await
    };
    two_customers(None, indexed).prove();
}

/// One exchanges a piece of an item for one of another, while somebody adds to one of them.
fn exchanges(exchange: impl Does) -> Scenario {
    let item = |guid: &str| (ITEMS, doc([("guid", guid.into()), ("itemId", guid.into()), ("amount", 1.into())]));
    let two = scenario("exchanges")
        .documents([item("a"), item("b")])
        .mongodb()
        .client("exchanges", move |host: Context| does(host, exchange))
        .client("adds", |host: Context| does(host, async |shop: &Shop| shop.add("b").await));
    two.always("no piece is missing", |world| {
        match world.documents(ITEMS).iter().map(|item| item.int("amount")).sum::<i64>() {
            2.. => Ok(()),
            pieces => Err(format!("there were two, and there are {pieces}")),
        }
    })
}

#[test]
fn a_transaction_is_seen_whole_or_not_at_all() {
    exchanges(async |shop| shop.exchange_in_steps("a", "b").await).falsify("no piece is missing");
    exchanges(async |shop| shop.exchange("a", "b").await).prove();
}

/// One marks old users, while the user comes back as a new one.
fn marks(mark: impl Does) -> Scenario {
    let old = doc([("guid", "g".into()), ("createdOn", Value::Date(0))]);
    let two = shop(USERS, Some(old))
        .client("marks", move |host: Context| does(host, mark))
        .client("comes back", |host: Context| does(host, async |shop: &Shop| shop.renew("g").await));
    two.always("only old users are marked", |world| {
        let user = &world.documents(USERS)[0];
        match user.at("legacy").is_some() && user.at("createdOn") != Some(&Value::Date(0)) {
            true => Err("the user is marked, and is new".into()),
            false => Ok(()),
        }
    })
}

#[test]
fn a_user_is_marked_who_is_new_by_then() {
    marks(async |shop| shop.mark_by_find("g").await).falsify("only old users are marked");
    marks(async |shop| shop.mark("g").await).prove();
}

/// One closes open payments, while the customer pays.
fn closes(close: impl Does) -> Scenario {
    let open = doc([("guid", "g".into()), ("completedOn", Value::Null)]);
    let two = shop(PAYMENTS, Some(open))
        .client("closes", move |host: Context| does(host, close))
        .client("pays", |host: Context| does(host, async |shop: &Shop| shop.pay("g").await.map(drop)));
    two.always("a payment is paid or closed by force", |world| {
        let payment = &world.documents(PAYMENTS)[0];
        match payment.at("paid").is_some() && payment.at("wasForceClosed").is_some() {
            true => Err("a payment is paid, and was closed by force".into()),
            false => Ok(()),
        }
    })
}

#[test]
fn a_payment_is_closed_that_was_paid_meanwhile() {
    closes(async |shop| shop.close_by_list().await).falsify("a payment is paid or closed by force");
    closes(async |shop| shop.close().await).prove();
}

#[derive(Serialize, Deserialize)]
struct Cart {
    _id: i32,
    version: i64,
    x: i32,
}

impl Versioned for Cart {
    fn id(&self) -> Bson {
        self._id.into()
    }

    fn version(&mut self) -> &mut i64 {
        &mut self.version
    }
}

/// One changes a cart by the scheme, another in some way.
fn carts(other: impl Does) -> Scenario {
    let cart = doc([("_id", 1.into()), ("version", Value::Long(1)), ("x", 0.into())]);
    let two = shop(CARTS, Some(cart))
        .client("by the scheme", |host: Context| does(host, by_the_scheme))
        .client("the other", move |host: Context| does(host, other));
    two.always("every change is in", |world| {
        let done = world.clients().filter(|client| client.is_marked("done")).count() as i64;
        match world.documents(CARTS)[0].int("x") {
            x if x >= done => Ok(()),
            x => Err(format!("{done} have added one, and x is {x}")),
        }
    })
}

async fn by_the_scheme(shop: &Shop) -> Result<()> {
    let add = async |cart: Cart| Ok::<_, Error>(Cart { x: cart.x + 1, ..cart });
    optimistic_lock(&shop.versioned("carts"), doc! { "_id": 1 }, add).await
}

#[test]
fn optimistic_locking_keeps_every_change() {
    carts(by_the_scheme).prove();
}

#[test]
fn all_must_use_the_scheme() {
    let change = async |shop: &Shop, change| {
        shop.versioned::<Cart>("carts").update_one(doc! { "_id": 1 }, change).await.map(drop)
    };
    carts(async move |shop| change(shop, doc! { "$inc": { "x": 1 } }).await).falsify("every change is in");
    carts(async move |shop| change(shop, doc! { "$inc": { "x": 1, "version": 1 } }).await).prove();
}

async fn charges(host: Context, writes: Writes) -> std::result::Result<(), Box<dyn std::error::Error>> {
    let shop = Shop::open(&host.mongodb_url()).await?;
    let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
    if shop.charge_under_lock(&mut redis, "order-7", 5, writes).await? {
        host.mark("charged");
    }
    Ok(())
}

/// Two instances charge the same order, under a lock in Redis that may expire at any moment.
fn two_instances(writes: Writes) -> Scenario {
    let order = doc([("_id", "order-7".into()), ("total", 0.into()), ("holder", 0.into())]);
    let two = shop("shop.orders", Some(order)).redis().clients(2, move |host| charges(host, writes));
    two.key_expiries(1).always("what was charged is in the total", |world| {
        let charged = 5 * world.clients().filter(|client| client.is_marked("charged")).count() as i64;
        match world.documents("shop.orders")[0].int("total") {
            total if total >= charged => Ok(()),
            total => Err(format!("{charged} were charged, and the total is {total}")),
        }
    })
}

#[test]
fn a_lock_that_expires_protects_nothing() {
    two_instances(Writes::ByTheLockAlone).falsify("what was charged is in the total");
}

#[test]
fn the_holders_number_does() {
    two_instances(Writes::ByNumber).prove();
}
