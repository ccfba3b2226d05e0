//! Hosted clients with several sessions.

use std::collections::BTreeSet;
use std::io::Result;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use overtake::property::{
    Property, at_most_one_live_holder, holder_owns_a_live_node, no_program_panics, nobody_waits_forever,
};
use overtake::sim::names::Text;
use overtake::{Context, Scenario, View, scenario};

use super::library::Session;
use super::program::{EPHEMERAL, PERSISTENT};

const SEQUENTIAL: i32 = 2;

fn alone<F: Future<Output = Result<()>> + 'static>(client: fn(Context) -> F) -> Scenario {
    scenario("sessions").zookeeper().clients(1, client).property(no_program_panics()).property(nobody_waits_forever())
}

/// Finds a run in which the client panics with this message.
#[track_caller]
fn panics(scenario: Scenario, message: &str) -> Vec<String> {
    let finding = scenario.falsify(no_program_panics().name);
    assert!(finding.because.contains(message), "{}", finding.because);
    finding.taken.iter().map(|taken| taken.text.clone()).collect()
}

#[track_caller]
fn has_step(steps: &[String], text: &str) {
    assert!(steps.iter().any(|step| step.contains(text)), "{steps:#?}");
}

/// Two sessions, which own `/a` and `/b`.
async fn owners(host: &Context) -> Result<(Session, Session)> {
    let (mut a, mut b) = (Session::open(host).await?, Session::open(host).await?);
    assert!(a.create("/a", EPHEMERAL).await? && b.create("/b", EPHEMERAL).await?);
    Ok((a, b))
}

#[test]
fn each_has_its_own_nodes_and_watches() {
    async fn client(host: Context) -> Result<()> {
        let (a, mut b) = owners(&host).await?;
        let mut c = Session::open(&host).await?;
        c.watch("/a").await?;
        a.close().await?;
        assert!(!b.exists("/a").await? && c.exists("/b").await?);
        assert_eq!((b.events, c.events), (0, 1));
        // This one takes the place of the first.
        Session::open(&host).await?.close().await?;
        assert!(c.exists("/b").await?);
        Ok(())
    }
    alone(client).overtakes(3).prove();
    alone(client).calls_are_steps().prove();
}

#[test]
fn only_the_silent_one_times_out() {
    async fn client<const IS_FIRST_SILENT: bool>(host: Context) -> Result<()> {
        let (a, b) = owners(&host).await?;
        let (mut silent, mut busy) = if IS_FIRST_SILENT { (a, b) } else { (b, a) };
        for second in 1..=5 {
            tokio::time::sleep(Duration::from_secs(1)).await;
            let is_there = [busy.exists("/a").await?, busy.exists("/b").await?];
            assert_eq!(is_there, [!IS_FIRST_SILENT || second <= 4, IS_FIRST_SILENT || second <= 4]);
        }
        assert!(!silent.resume(&host.zookeeper_address()).await?);
        Ok(())
    }
    alone(client::<true>).prove();
    alone(client::<false>).prove();
}

/// Panics if exactly the sessions in the bit set are over after a second.
async fn loses<const LOST: u8>(host: Context) -> Result<()> {
    let (mut a, mut b) = owners(&host).await?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    let address = host.zookeeper_address();
    let lost = u8::from(!a.resume(&address).await?) | u8::from(!b.resume(&address).await?) << 1;
    assert!(lost != LOST, "lost {lost}");
    Ok(())
}

#[test]
fn an_expiry_hits_one_and_a_pause_hits_all() {
    has_step(&panics(alone(loses::<1>).may_fail().expiries(1), "lost 1"), "session 1.1 of client 1 is expired");
    has_step(&panics(alone(loses::<2>).may_fail().expiries(1), "lost 2"), "session 1.2 of client 1 is expired");
    alone(loses::<3>).may_fail().expiries(1).prove();
    has_step(&panics(alone(loses::<3>).may_fail().pauses(1), "lost 3"), "client 1: pauses");
}

#[test]
fn a_crash_ends_all() {
    async fn client(host: Context) -> Result<()> {
        let _sessions = owners(&host).await?;
        tokio::time::sleep(Duration::from_secs(1)).await;
        Ok(())
    }
    let nodes = |view: &View<'_>| view.zookeeper().children(Text::new("/")).len();
    let crashes = || alone(client).crashes(1);
    let unless = |is_bad: bool| if is_bad { Err("nodes are left".into()) } else { Ok(()) };
    let not_both = move |view: &View<'_>| unless(view.client(0).is_crashed() && nodes(view) == 2);
    crashes().always("no two orphans", not_both).falsify("no two orphans");
    crashes().at_rest("no orphan", move |view| unless(nodes(view) > 0)).seen_to_fail().prove();
}

#[test]
fn a_broken_connection_leaves_the_others_alone() {
    async fn client(host: Context) -> Result<()> {
        let (mut a, mut b) = (Session::open(&host).await?, Session::open(&host).await?);
        if b.create("/b", EPHEMERAL).await.is_err() {
            let was_there = a.exists("/b").await.expect("only one connection breaks");
            assert!(b.resume("127.0.0.2:2185").await?);
            let is_there = b.exists("/b").await?;
            assert!(was_there || !is_there || host.choose(2).await == 0, "the write came late");
        }
        Ok(())
    }
    let breaks = |overtakes| alone(client).may_fail().disconnects(1).overtakes(overtakes);
    breaks(0).prove();
    let steps = panics(breaks(1), "the write came late");
    has_step(&steps, "client 1 (session 1.2): connection breaks");
    has_step(&steps, "of client 1 (session 1.2), whose connection is gone");
}

#[test]
fn a_restart_of_the_server_breaks_every_connection() {
    async fn client(host: Context) -> Result<()> {
        let (mut a, mut b) = (Session::open(&host).await?, Session::open(&host).await?);
        if a.exists("/").await.is_err() {
            assert!(b.exists("/").await.is_err(), "one connection has survived");
            assert!(b.resume(&host.zookeeper_address()).await?);
            host.mark("is back");
        }
        Ok(())
    }
    let is_back = |view: &View<'_>| view.client(0).is_marked("is back");
    alone(client).may_fail().elections(1).property(Property::sometimes("it comes back", is_back)).prove();
}

#[test]
fn two_clients_contend_with_two_sessions_each() {
    async fn client<const HAS_BUG: bool>(host: Context) -> Result<()> {
        let (mut looks, mut locks) = (Session::open(&host).await?, Session::open(&host).await?);
        if !looks.exists("/lock").await? && (locks.create("/lock", EPHEMERAL).await? || HAS_BUG) {
            host.mark_with("holds", "/lock");
            looks.close().await?;
            host.unmark("holds");
        }
        Ok(())
    }
    let two = scenario("two").zookeeper().properties([at_most_one_live_holder(), holder_owns_a_live_node()]);
    two.clone().clients(2, client::<true>).falsify(holder_owns_a_live_node().name);
    two.clients(2, client::<false>).may_fail().expiries(1).overtakes(0).long_waits(0).prove();
}

#[test]
fn a_session_that_replaces_an_expired_one_can_expire() {
    async fn client(host: Context) -> Result<()> {
        for _ in 0..2 {
            let mut session = Session::open(&host).await?;
            tokio::time::sleep(Duration::from_secs(5)).await;
            assert!(!session.resume(&host.zookeeper_address()).await?);
        }
        Ok(())
    }
    alone(client).prove();
}

#[test]
fn one_may_read_from_a_server_that_lags_behind_another() {
    async fn client<const SYNCS: bool>(host: Context) -> Result<()> {
        let (mut a, mut b) = (Session::open(&host).await?, Session::open(&host).await?);
        a.create("/a", PERSISTENT).await?;
        if SYNCS {
            b.sync().await?;
        }
        assert!(b.exists("/a").await?, "a stale read");
        Ok(())
    }
    has_step(&panics(alone(client::<false>).servers(2), "a stale read"), "(session 1.2) → follower 1: exists /a");
    alone(client::<true>).servers(2).may_fail().disconnects(1).overtakes(0).prove();
}

/// The orders in which two sessions can create two nodes each.
fn orders(overtakes: u8) -> Vec<String> {
    async fn client(host: Context) -> Result<()> {
        let (a, b) = (Session::open(&host).await?, Session::open(&host).await?);
        let twice = async |mut session: Session, path| {
            session.create(path, SEQUENTIAL).await?;
            session.create(path, SEQUENTIAL).await
        };
        tokio::try_join!(twice(a, "/q/a"), twice(b, "/q/b")).map(drop)
    }
    let seen = Arc::new(Mutex::new(BTreeSet::new()));
    let noted = seen.clone();
    let note = move |view: &View<'_>| {
        let order: String = view.zookeeper().children(Text::new("/q")).iter().map(|it| it.full().remove(3)).collect();
        noted.lock().unwrap().extend((order.len() == 4).then_some(order));
        Ok(())
    };
    alone(client).node("/q").overtakes(overtakes).reorderings(0).always("notes", note).seen_to_fail().prove();
    seen.lock().unwrap().iter().cloned().collect()
}

#[test]
fn overtakes_lead_from_taking_turns_to_every_order() {
    assert_eq!(orders(0), ["abab"]);
    assert_eq!(orders(1), ["aabb", "abab", "abba", "baba", "bbaa"]);
    assert_eq!(orders(2).len(), 6);
}

#[test]
fn too_many_are_refused() {
    async fn client(host: Context) -> Result<()> {
        let mut sessions = Vec::new();
        for _ in 0..16 {
            sessions.push(Session::open(&host).await?);
        }
        Ok(())
    }
    let verdict = format!("{:?}", alone(client).check().verdict);
    assert!(verdict.contains("more than 15 ZooKeeper sessions at once"), "{verdict}");
}

/// The first holder's node is gone. Either may be the one that leaves, so the second may still hold beside the third.
#[test]
fn an_unmark_does_not_hide_a_live_holder() {
    async fn client(host: Context) -> Result<()> {
        let _sessions = owners(&host).await?;
        host.mark_with("holds", "/gone");
        host.mark_with("holds", "/a");
        host.unmark("holds");
        host.mark_with("holds", "/b");
        host.work("work").await;
        Ok(())
    }
    alone(client).property(at_most_one_live_holder()).falsify(at_most_one_live_holder().name);
}

#[test]
fn each_holder_of_a_client_needs_a_node() {
    async fn first_leaves(host: Context) -> Result<()> {
        let (a, _b) = owners(&host).await?;
        host.mark_with("holds", "/a");
        host.mark_with("holds", "/b");
        host.unmark("holds");
        a.close().await?;
        host.unmark("holds");
        Ok(())
    }
    async fn second_has_none(host: Context) -> Result<()> {
        let (mut a, _b) = owners(&host).await?;
        host.mark_with("holds", "/a");
        host.mark_with("holds", "/gone");
        a.exists("/").await.map(drop)
    }
    let is_internal = |view: &View<'_>| view.client(0).marks().any(|mark| mark.starts_with("may hold"));
    let hidden = move |view: &View<'_>| if is_internal(view) { Err("a candidate shows".into()) } else { Ok(()) };
    alone(first_leaves).property(holder_owns_a_live_node()).always("no internal marks", hidden).seen_to_fail().prove();
    let finding = alone(second_has_none).property(holder_owns_a_live_node()).falsify(holder_owns_a_live_node().name);
    assert!(finding.because.contains("/gone, which does not exist"), "{}", finding.because);
}

/// The ticks hide the long timer, and after it nothing shows for 30 short waits, as in a JVM that exits.
#[test]
fn a_long_sleep_with_a_slow_exit_is_no_stall() {
    async fn client(host: Context) -> Result<()> {
        Session::open(&host).await?.close().await?;
        let ticks = tokio::spawn(async {
            loop {
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        });
        tokio::time::sleep(Duration::from_secs(1500)).await;
        ticks.abort();
        for _ in 0..30 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        Ok(())
    }
    alone(client).prove();
}
