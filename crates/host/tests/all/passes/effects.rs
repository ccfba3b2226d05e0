//! A run must not have more of an effect than a serial order.

use super::*;

const EFFECTS: &str = "no effect occurs more often than in a serial order";

/// Charges an order unless that is paid. `claims_first` makes the test and the write one step.
async fn charges(host: Context, claims_first: bool, receipt: fn() -> String) -> Result<()> {
    let is_open = match claims_first {
        true => send(&host, "SETNX paid 1").await? == "1",
        false => send(&host, "GET paid").await? == "nil",
    };
    if is_open {
        host.effect(format!("charge 80{}", receipt()));
        send(&host, "SET paid 1").await?;
    }
    Ok(())
}

#[test]
fn a_double_charge_is_found_although_data_and_results_are_right() {
    let racy = on_redis(2, |host| charges(host, false, String::new));
    let beside_a_check = racy.clone().final_check(|_| async {});
    for scenario in [racy.clone().serializable(), racy.serializable().in_processes(), beside_a_check] {
        let finding = violation(&scenario);
        assert_eq!(finding.property, EFFECTS);
        assert_eq!(finding.because, "the effect 'charge 80' occurs twice, and at most once in any serial order");
    }
    assert!(notices_of(&on_redis(3, |host| charges(host, true, String::new)).serializable()).is_empty());
}

#[test]
fn a_token_in_an_effect_does_not_make_it_another() {
    for token in TOKENS {
        assert_eq!(violation(&on_redis(2, move |host| charges(host, false, token)).serializable()).property, EFFECTS);
        pass(&on_redis(2, move |host| charges(host, true, token)).serializable());
    }
}

#[test]
fn an_effect_outlives_the_crash_of_its_client() {
    let restarted = |claims_first| {
        on_redis(1, move |host| charges(host, claims_first, String::new)).serializable().crashes(1).restarts(1)
    };
    assert_eq!(violation(&restarted(false)).property, EFFECTS);
    pass(&restarted(true));
}

#[test]
fn an_effect_that_only_contention_causes_is_found() {
    let scenario = on_redis(2, |host| async move {
        if send(&host, "INCR busy").await? == "2" {
            host.effect("page the operator");
        }
        send(&host, "DECR busy").await.map(drop)
    });
    assert!(violation(&scenario.serializable()).because.contains("'page the operator'\nthe nearest has: none"));
}

#[test]
fn effects_beside_a_check_do_not_bring_in_the_comparison_of_data() {
    let scenario = on_redis(2, |host| async move {
        host.effect("mail");
        lose_an_update(&host).await
    });
    let coverage = pass(&scenario.final_check(|_| async {})).coverage.unwrap();
    assert!(!coverage.untested.contains(&EFFECTS));
}
