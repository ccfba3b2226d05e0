//! Closures that use `tokio-postgres`.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;
use tokio_postgres::{Client, Error, NoTls};

async fn connect(host: &Context) -> Result<Client, Error> {
    let (client, connection) = tokio_postgres::connect(&host.postgres_url(), NoTls).await?;
    tokio::spawn(connection);
    Ok(client)
}

fn sales(read: &'static str) -> Scenario {
    let schema = "create table stock (amount int); insert into stock values (10)";
    let setup = async move |host: Context| connect(&host).await?.batch_execute(schema).await;
    let sell = move |host: Context| async move {
        let mut client = connect(&host).await?;
        let transaction = client.transaction().await?;
        let amount: i32 = transaction.query_one(read, &[]).await?.get(0);
        transaction.execute("update stock set amount = $1", &[&(amount - 1)]).await?;
        transaction.commit().await
    };
    scenario("sales").postgres().setup(setup).clients(2, sell).serializable()
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_lost_update_is_found() {
    let finding = sales("select amount from stock").falsify("the final data is that of a serial order");
    assert!(finding.because.contains("is {amount: 9}, and would be {amount: 8}"), "{}", finding.because);
    assert!(finding.trace.to_string().contains("update stock set amount = $1 [$1 = 9]"), "{}", finding.trace);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_row_lock_holds_even_if_a_client_crashes() {
    sales("select amount from stock for update").crashes(1).prove();
}
