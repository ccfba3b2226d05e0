//! Models that depend on something which the checker does not control.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::Poll;

use overtake_recipes::{CreateMode, Environment, ZooKeeper};
use overtake_sim::program::Context;

use crate::support::*;

async fn branches(ctx: &Context, condition: bool) {
    ctx.work(if condition { "left" } else { "right" }).await;
}

async fn counts(ctx: Context, counter: &AtomicUsize) {
    branches(&ctx, counter.fetch_add(1, Ordering::Relaxed).is_multiple_of(2)).await;
}

#[test]
fn a_static_is_shared() {
    static COUNTER: AtomicUsize = AtomicUsize::new(0);
    provoke("client is not deterministic", one(|ctx| counts(ctx, &COUNTER)))
        .proved_by("into the client's closure", one(async |ctx| counts(ctx, &AtomicUsize::new(0)).await));
}

#[test]
fn a_property_is_impure() {
    let calls = AtomicUsize::new(0);
    let once = one(holds).always("idle", move |view| {
        ensure(!view.client(0).is_marked("holds") || calls.fetch_add(1, Ordering::Relaxed) % 2 == 1)
    });
    let pure = one(holds).always("idle", |view| ensure(!view.client(0).is_marked("holds")));
    provoke("violation is not reproducible", once).falsified_by("pure function", pure);
}

#[test]
fn a_client_computes_with_ids() {
    const HEADLINE: &str = "client depends on concrete ids";
    let numbers = one(async |ctx| {
        let path = ctx.zookeeper().create("/n-", b"", CreateMode::EphemeralSequential).await.unwrap();
        branches(&ctx, path.ends_with(['0', '2', '4', '6', '8'])).await;
    });
    provoke(HEADLINE, numbers.clone()).proved_by("`.literal_numbers()`", numbers.literal_numbers());
    let zxids = one(async |ctx| {
        let stat = ctx.zookeeper().set_data("/", b"", None).await.unwrap();
        branches(&ctx, stat.mzxid % 3 == 0).await;
    });
    provoke(HEADLINE, zxids.clone().zxids()).proved_by("`.zxids()`", zxids.literal_numbers().zxids());
}

#[test]
fn a_client_orders_ids() {
    let orders = one(async |ctx| {
        works(ctx.clone()).await;
        branches(&ctx, ctx.unique_id() < ctx.unique_id()).await;
    });
    provoke("client depends on randomness", orders.clone()).proved_by("`.literal_owners()`", orders.literal_owners());
}

#[test]
fn a_client_spins() {
    let spins = one(async |ctx| {
        let (sender, mut receiver) = tokio::sync::oneshot::channel();
        ctx.spawn(signal(ctx.clone(), sender));
        while receiver.try_recv().is_err() {
            tokio::task::yield_now().await;
        }
    });
    let sleeps = one(async |ctx| {
        let (sender, mut receiver) = tokio::sync::oneshot::channel();
        ctx.spawn(signal(ctx.clone(), sender));
        while receiver.try_recv().is_err() {
            ctx.sleep(SECOND).await;
        }
    });
    provoke("client never yields", spins).proved_by("`ctx.sleep`", sleeps);
}

async fn signal(ctx: Context, sender: tokio::sync::oneshot::Sender<()>) {
    works(ctx).await;
    _ = sender.send(());
}

#[test]
fn a_thread_wakes_a_client() {
    let woken = one(async |_| {
        let waker = std::future::poll_fn(|cx| Poll::Ready(cx.waker().clone())).await;
        std::thread::spawn(|| waker.wake()).join().unwrap();
    });
    provoke("client was woken by another thread", woken)
        .proved_by("`ctx.spawn_task`", one(async |ctx| ctx.spawn_task(async {}).await));
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod interposed {
    use std::collections::HashSet;
    use std::fs::File;
    use std::time::Instant;

    use super::*;

    #[test]
    fn a_captured_value_changes() {
        let flag = AtomicUsize::new(0);
        let captures = one(move |ctx| {
            flag.store(1, Ordering::Relaxed);
            works(ctx)
        });
        provoke("client changes a captured value", captures)
            .proved_by("inside the closure", one(async |ctx| counts(ctx, &AtomicUsize::new(0)).await))
            .proved_by("`ctx.mark`", one(holds));
    }

    #[test]
    fn a_client_reads_the_clock() {
        let measures = one(async |ctx| {
            let start = Instant::now();
            works(ctx).await;
            assert!(start.elapsed() < 5 * SECOND);
        });
        let waits = one(async |ctx| {
            tokio::select! {
                biased;
                () = ctx.work("work") => {}
                () = ctx.sleep(5 * SECOND) => panic!("too late"),
            }
        });
        provoke("client depends on the system clock or the process id", measures).falsified_by("`ctx.sleep`", waits);
    }

    #[test]
    fn a_client_iterates_over_a_hash_set() {
        let picks = |sorts: bool| {
            one(move |ctx| async move {
                works(ctx.clone()).await;
                let mut jobs = Vec::from_iter(HashSet::from(["a", "b", "c", "d"]));
                if sorts {
                    jobs.sort_unstable();
                }
                ctx.work(jobs[0]).await;
            })
        };
        provoke("client depends on randomness", picks(false))
            .proved_by("sort", picks(true))
            .proved_by("`ctx.choose(n)`", one(async |ctx| branches(&ctx, ctx.choose(2).await == 0).await));
    }

    #[test]
    fn a_file_stays_open() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let opens = |keeps: bool| {
            let path = file.path().to_owned();
            one(move |ctx| {
                let path = path.clone();
                async move {
                    let _file = keeps.then_some(File::open(path).unwrap());
                    works(ctx).await;
                }
            })
        };
        provoke("client keeps a file open", opens(true)).proved_by("close it before the await", opens(false));
    }
}
