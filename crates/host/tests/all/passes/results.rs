//! Declared results must be those of a serial order.

use super::*;

async fn pays_out(host: Context, is_atomic: bool) -> Result<()> {
    let is_first = match is_atomic {
        true => send(&host, "SETNX paid 1").await? == "1",
        false => send(&host, "GET paid").await? == "nil" && send(&host, "SET paid 1").await? == "OK",
    };
    host.result(if is_first { "paid out 80" } else { "insufficient funds" });
    Ok(())
}

#[test]
fn a_double_payout_is_found_although_the_data_is_right() {
    let racy = on_redis(2, |host| pays_out(host, false)).serializable();
    for scenario in [racy.clone(), racy.in_processes()] {
        let because = violation(&scenario).because;
        assert!(because.starts_with("both clients returned 'paid out 80'; no serial order does"), "{because}");
    }
    assert!(warnings_of(&on_redis(3, |host| pays_out(host, true)).serializable()).is_empty());
}

#[test]
fn results_are_compared_beside_a_final_check() {
    let checked = |is_atomic| on_redis(2, move |host| pays_out(host, is_atomic)).final_check(|_| async {});
    assert!(violation(&checked(false)).because.starts_with("both clients returned"));
    pass(&checked(true));
}

#[test]
fn only_a_client_that_says_so_may_have_skipped() {
    let tries = |marks: bool| {
        on_redis(2, move |host| async move {
            if send(&host, "SETNX lock 1").await? == "0" {
                marks.then(|| host.mark("skipped"));
                return Ok(());
            }
            send(&host, "INCR count").await?;
            host.result("done");
            send(&host, "DEL lock").await.map(drop)
        })
        .serializable()
    };
    assert!(violation(&tries(false)).because.contains("returned nothing"));
    assert!(warnings_of(&tries(true)).is_empty());
}

#[test]
fn a_result_may_contain_an_id_and_the_time() {
    let scenario = on_redis(2, |host| async move {
        let number = send(&host, "INCR count").await?;
        tokio::time::sleep(SECOND).await;
        let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis();
        host.result(format!("order {number} has the id {} since {now}", uuid::Uuid::new_v4()));
        Ok(())
    });
    assert!(warnings_of(&scenario.serializable()).is_empty());
}

#[test]
fn clients_that_agree_on_a_token_in_serial_orders_must_agree_in_every_run() {
    for token in TOKENS {
        let shares = |option: &'static str| {
            on_redis(2, move |host| async move {
                let mut shared = send(&host, "GET token").await?;
                if shared == "nil" {
                    send(&host, &format!("SET token {}{option}", token())).await?;
                    shared = send(&host, "GET token").await?;
                }
                host.result(format!("token {shared}"));
                Ok(())
            })
            .serializable()
        };
        assert!(violation(&shares("")).because.contains("no serial order does"));
        pass(&shares(" NX"));
    }
}
