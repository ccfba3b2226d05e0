//! The service as it runs in production, in every order of requests and replies, with a connection that may be lost.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use billing::{Billing, Idempotency, Order};
use overtake::{Context, Scenario, scenario};
use redis::RedisError;

async fn bills(host: Context, idempotency: Idempotency) -> Result<(), RedisError> {
    let service = Billing::start(&host.redis_url(), idempotency)?;
    service.bill(&Order { id: "order-7".into(), amount: 1999 }).await?;
    service.stop().await;
    Ok(())
}

/// Two instances of the service are asked to bill the same order.
fn orders(idempotency: Idempotency) -> Scenario {
    let two = scenario("orders are billed once").redis().clients(2, move |host| bills(host, idempotency));
    two.always("billed once", |world| match world.redis_keys("payment:order-7:").len() {
        0 | 1 => Ok(()),
        times => Err(format!("order-7 was charged {times} times")),
    })
}

#[test]
fn a_key_for_each_attempt_charges_twice() {
    let finding = orders(Idempotency::PerAttempt).falsify("billed once");
    println!("{}", finding.because);
}

#[test]
fn the_orders_number_as_key_charges_once() {
    orders(Idempotency::PerOrder).prove();
}

#[test]
fn even_when_a_connection_is_lost_and_an_instance_dies() {
    orders(Idempotency::PerOrder).connection_losses(1).crashes(1).prove();
}
