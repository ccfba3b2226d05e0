//! Groups in memcached through the crate `async-memcached`, inside worlds.

use async_memcached::{AsciiProtocol, Client, Error, MetaProtocol, Status};
use overtake_checker::property::Property;
use overtake_checker::{Options, Scenario, Verdict, check, scenario};
use overtake_sim::program::Context;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

/// A group is one key with the keys of its members. The client decides by its own ring at which node a key is.
const GROUP: &str = "most-recent-news";

/// At which of two nodes a key is.
fn node(key: &str) -> usize {
    key.bytes().map(usize::from).sum::<usize>() % 2
}

async fn connect(host: &Context, key: &str) -> Result<Client, Error> {
    Client::new(format!("tcp://{}", host.memcached_addresses()[node(key)])).await
}

fn text(data: Option<Vec<u8>>) -> String {
    String::from_utf8(data.unwrap_or_default()).expect("a text")
}

/// Reads the group, and writes it with one member more.
async fn sets(host: Context, member: &str) -> Result<(), Error> {
    let mut client = connect(&host, GROUP).await?;
    let members = text(client.get(GROUP).await?.and_then(|found| found.data));
    client.set(GROUP, &*format!("{members} {member}"), None, None).await
}

/// The members of a group, and the condition under which nobody has changed it since.
async fn members(client: &mut Client, group: &str) -> Result<(String, String), Error> {
    let found = client.meta_get(group, false, None, Some(&["v", "c"])).await?;
    let unchanged = match &found {
        Some(found) => format!("C{}", found.cas.expect("it was asked for")),
        None => "ME".into(),
    };
    Ok((text(found.and_then(|found| found.data)), unchanged))
}

/// Writes the group, and answers whether nobody had changed it.
async fn writes(client: &mut Client, group: &str, members: &str, unchanged: &str) -> Result<bool, Error> {
    match client.meta_set(group, members, false, None, Some(&[unchanged])).await {
        Err(Error::Protocol(Status::Exists | Status::NotFound | Status::NotStored)) => Ok(false),
        other => other.map(|_| true),
    }
}

/// Adds the member, if nobody has changed the group meanwhile; otherwise it begins again.
async fn compares(host: &Context, group: &str, member: &str) -> Result<(), Error> {
    let mut client = connect(host, group).await?;
    loop {
        let (members, unchanged) = members(&mut client, group).await?;
        if writes(&mut client, group, &format!("{members} {member}"), &unchanged).await? {
            return Ok(());
        }
    }
}

fn in_the_group(scenario: Scenario) -> Verdict {
    let all = Property::at_rest("everybody is in the group", "", |view| {
        let table = view.stores().dht.as_ref().expect("a hash table");
        let members: Vec<String> = table.items().map(|(_, item)| item.data.to_string()).collect();
        match members.iter().any(|members| members.contains("ann") && members.contains("bob")) {
            true => Ok(()),
            false => Err(format!("the group is{}", members.join(" and"))),
        }
    });
    check(&scenario.property(all), &Options::default()).unwrap().verdict
}

#[test]
fn a_member_is_lost_where_the_group_is_read_and_set() {
    let group =
        scenario("group").memcached(2).client("ann", |host| sets(host, "ann")).client("bob", |host| sets(host, "bob"));
    assert!(matches!(in_the_group(group), Verdict::Falsified(_)));
}

#[test]
fn nobody_is_lost_where_versions_are_compared() {
    let group = scenario("group").memcached(2);
    let group = ["ann", "bob"].into_iter().fold(group, |group, member| {
        group.client(member, move |host| async move { compares(&host, GROUP, member).await })
    });
    let verdict = in_the_group(group);
    assert!(matches!(verdict, Verdict::Proved), "{verdict:?}");
}

/// Puts two items into the table and their keys into the group, in this order or in the other.
async fn publishes(host: &Context, items_first: bool) -> Result<(), Error> {
    for key in ["item-1", "item-2"] {
        let mut client = connect(host, key).await?;
        if items_first {
            client.set(key, "astounding", None, None).await?;
        }
        compares(host, GROUP, key).await?;
        if !items_first {
            client.set(key, "astounding", None, None).await?;
        }
    }
    Ok(())
}

/// Reads a group: its keys, then its items in one batch from each node, all at once.
async fn reads(host: &Context) -> Result<(), Error> {
    let keys = text(connect(host, GROUP).await?.get(GROUP).await?.and_then(|found| found.data));
    let batch = async |at: usize| {
        let of_node: Vec<&str> = keys.split_whitespace().filter(|key| node(key) == at).collect();
        match of_node.first() {
            Some(first) => connect(host, first).await?.get_multi(&of_node).await.map(|items| items.len()),
            None => Ok(0),
        }
    };
    let (here, there) = futures_util::future::try_join(batch(0), batch(1)).await?;
    host.mark(if here + there == keys.split_whitespace().count() { "found all" } else { "misses an item" });
    Ok(())
}

#[test]
fn a_group_names_only_what_is_there_if_the_items_come_first() {
    let read = |items_first| {
        let group = scenario("a group is read")
            .memcached(2)
            .client("writer", move |host| async move { publishes(&host, items_first).await })
            .client("reader", |host| async move { reads(&host).await });
        let all = Property::always("each key of the group is an item", "", |view| {
            match view.client(1).is_marked("misses an item") {
                true => Err("the reader found a key without its item".into()),
                false => Ok(()),
            }
        });
        check(&group.property(all.even_without(&["misses an item"])), &Options::default()).unwrap().verdict
    };
    let (proved, falsified) = (read(true), read(false));
    assert!(matches!(proved, Verdict::Proved), "{proved:?}");
    assert!(matches!(falsified, Verdict::Falsified(_)), "{falsified:?}");
}

/// Asks for a missing item, and recomputes it if the reply is `go`.
async fn recomputes(host: Context, request: &str, go: &str) -> std::io::Result<()> {
    let mut stream = BufReader::new(TcpStream::connect(&host.memcached_addresses()[0]).await?);
    stream.write_all(request.as_bytes()).await?;
    let mut reply = String::new();
    stream.read_line(&mut reply).await?;
    if reply.trim_end() == go {
        host.mark("recomputes");
    }
    Ok(())
}

#[test]
fn exactly_one_client_wins_the_right_to_recompute() {
    let herd = |request: &'static str, go: &'static str| {
        let one = Property::at_rest("one recomputes", "", |view| {
            match view.clients().filter(|client| client.is_marked("recomputes")).count() {
                1 => Ok(()),
                count => Err(format!("{count} clients recompute")),
            }
        });
        scenario("herd")
            .memcached(1)
            .key_expiries(0)
            .clients(2, move |host| recomputes(host, request, go))
            .property(one)
    };
    herd("mg k N30\r\n", "HD W").prove();
    herd("mg k\r\n", "EN").falsify("one recomputes");
}
