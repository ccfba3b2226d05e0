//! A metamorphic test: the spelling of a constant never changes a verdict, and the constant arrives byte for byte.

use super::*;

/// Runs start at the Unix time 1,830,297,599.999 s.
const SPELLINGS: [&str; 11] = [
    "account",
    "6f1c2b9e-58d4-4a07-b3c1-92e0d7a45f18",
    "6f1c2b9e58d44a07b3c192e0d7a45f18",
    "6F1C2B9E-58D4-4A07-B3C1-92E0D7A45F18",
    "6f1c2b9e-58d4-11f0-b3c1-92e0d7a45f18",
    "01aa25f9-7bff-7a07-b3c1-92e0d7a45f18",
    "6d18200058d44a07b3c192e0",
    "1830297599",
    "1830297600123",
    "2027-12-31",
    "2028-01-01T00:00:00.000",
];

/// Pays out once for each account. With `opens`, the clients create the account themselves.
fn payouts(id: &'static str, opens: bool, is_atomic: bool) -> Scenario {
    let open = move |host: Context| async move { send(&host, &format!("SETNX owner:{id} {id}")).await.map(drop) };
    let client = move |host: Context| async move {
        if opens {
            open(host.clone()).await?;
        }
        assert_eq!(send(&host, &format!("GET owner:{id}")).await?, id);
        let is_first = match is_atomic {
            true => send(&host, &format!("SETNX paid:{id} 1")).await? == "1",
            false => {
                send(&host, &format!("GET paid:{id}")).await? == "nil"
                    && send(&host, &format!("SET paid:{id} 1")).await? == "OK"
            }
        };
        host.result(if is_first { "paid" } else { "refused" });
        Ok(())
    };
    let scenario = on_redis(2, client).serializable();
    if opens { scenario } else { scenario.setup(open) }
}

fn compare(spellings: &[&'static str], runner: fn(Scenario) -> Scenario) {
    for (id, opens) in spellings.iter().flat_map(|id| [(*id, false), (*id, true)]) {
        let because = violation(&runner(payouts(id, opens, false))).because;
        assert!(because.starts_with("both clients returned 'paid'"), "{id}: {because}");
        let fixed = pass(&runner(payouts(id, opens, true)).deny_warnings().deny_notices());
        assert!(fixed.tested().written.contains(&format!("paid:{id}")), "{:?}", fixed.tested());
    }
}

#[test]
fn in_closures() {
    compare(&SPELLINGS, |scenario| scenario);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn in_processes() {
    compare(&SPELLINGS[1..5], Scenario::in_processes);
}

#[test]
fn an_id_that_the_setup_draws_is_a_constant_for_the_clients() {
    for token in TOKENS {
        let client = |host: Context| async move {
            let key = send(&host, "GET current").await?;
            let count = number(&mut Redis::connect(&host).await?, &key).await?;
            assert!(count >= 5, "the setup's key is lost");
            send(&host, &format!("SET {key} {}", count + 1)).await.map(drop)
        };
        let setup = move |host: Context| async move {
            let key = token();
            send(&host, &format!("MSET current {key} {key} 5")).await.map(drop)
        };
        let scenario = on_redis(2, client).setup(setup).serializable();
        for scenario in [scenario.clone(), scenario.in_processes()] {
            assert!(violation(&scenario).because.contains("is \"6\", and would be \"7\""));
        }
    }
}
