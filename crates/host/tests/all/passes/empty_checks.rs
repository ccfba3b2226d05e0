//! A pass says what its clients have done, and warns if that is nothing.

use overtake_checker::Property;

use super::*;

async fn withdraws(host: Context) -> Result<()> {
    let result = match send(&host, "GET account").await?.as_str() {
        "nil" => "not found",
        _ if send(&host, "SETNX payout 80").await? == "1" => "paid",
        _ => "refused",
    };
    host.result(result);
    Ok(())
}

#[test]
fn clients_that_do_not_find_their_data_get_a_warning_with_their_results() {
    let absent = on_redis(2, withdraws).serializable();
    assert_eq!(warnings_of(&absent), ["no-writes"]);
    assert!(violation(&absent.clone().deny_warnings()).because.ends_with("both clients returned 'not found'"));
    assert!(warnings_of(&absent.read_only()).is_empty());
}

#[test]
fn neither_the_setup_nor_an_expiry_is_a_write_of_a_client() {
    let reads = on_redis(2, |host| async move {
        tokio::time::sleep(2 * SECOND).await;
        send(&host, "GET offer").await.map(drop)
    });
    let scenario = reads.setup(async |host| send(&host, "SET offer 1 PX 1000").await.map(drop));
    assert_eq!(warnings_of(&scenario.final_check(|_| async {})), ["no-writes"]);
}

#[test]
fn a_write_that_is_undone_or_a_mark_has_tested_something() {
    let gauge =
        on_redis(
            2,
            |host| async move { send(&host, "SADD busy a").await.and(send(&host, "DEL busy").await).map(drop) },
        );
    assert!(warnings_of(&gauge.final_check(|_| async {})).is_empty());
    let marks = on_redis(2, |host| async move {
        host.mark("reads");
        send(&host, "GET key").await.map(drop)
    });
    assert!(warnings_of(&marks.final_check(|_| async {})).is_empty());
}

#[test]
fn a_worker_that_never_finds_work_has_the_warning_too() {
    let polls = on_redis(1, |host| async move {
        loop {
            send(&host, "LPOP jobs").await?;
            tokio::time::sleep(SECOND).await;
        }
    });
    let scenario = polls.horizon(3 * SECOND).property(Property::always("anything", "", |_| Ok(())).seen_to_fail());
    assert_eq!(pass(&scenario).warnings()[0].kind, "no-writes");
    assert!(matches!(scenario.deny_warnings().check().verdict, Verdict::Inconclusive(_)));
}

#[test]
fn a_pass_has_the_results_of_its_serial_orders_and_the_written_keys() {
    let scenario = on_redis(2, withdraws).setup(async |host| send(&host, "SET account 1").await.map(drop));
    let checked = pass(&scenario.serializable().deny_warnings());
    assert_eq!(checked.tested().results, ["'paid', then 'refused'"]);
    assert_eq!(checked.tested().written, ["payout"]);
}

#[test]
fn a_write_in_any_stream_of_random_numbers_counts() {
    // Each of the two is silent in the stream of the lowest or of the highest numbers.
    for is_low in [false, true] {
        let samples = on_redis(1, move |host| async move {
            let is_sampled = (fastrand::u32(0..1000) < 500) == is_low;
            send(&host, if is_sampled { "INCR sampled" } else { "GET sampled" }).await.map(drop)
        });
        assert_eq!(pass(&samples.final_check(|_| async {}).deny_warnings()).tested().written, ["sampled"]);
    }
}
