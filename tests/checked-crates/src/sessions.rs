//! Sessions of a web application in MongoDB. Several servers run the application, and a user has several pages open.

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode};
use axum::routing::get;
use axum_session::{DatabasePool, Session, SessionConfig, SessionLayer, SessionNullPool, SessionStore};
use axum_session_mongo::SessionMongoPool;
use mongodb::{Client, options::ClientOptions};
use overtake::data::Value;
use overtake::{Context, Scenario, property};

use tower_service::Service;

use crate::repaired;
use crate::scenario;

/// What `axum_session` asks of a database.
pub trait Pool: DatabasePool + From<Client> + Clone + std::fmt::Debug + Send + Sync + 'static {}
impl<T: DatabasePool + From<Client> + Clone + std::fmt::Debug + Send + Sync + 'static> Pool for T {}

/// A client library that knows the application's database. By itself it tries a read that fails once more.
pub async fn connect(host: &Context, reads_again: bool) -> Result<Client, String> {
    let mut options = ClientOptions::parse(host.mongodb_url()).await.map_err(told)?;
    options.default_database = Some("shop".into());
    options.retry_reads = Some(reads_again);
    Client::with_options(options).map_err(told)
}

fn told(error: impl std::fmt::Display) -> String {
    error.to_string()
}

/// One server of the application.
async fn server<P: Pool>(client: Client) -> Result<Router, String> {
    // Where there are several servers none keeps sessions in its own memory.
    let config = SessionConfig::default().with_memory_lifetime(Default::default());
    let sessions = SessionStore::new(Some(P::from(client)), config).await.map_err(told)?;
    let pages = Router::new()
        .route("/log-in", get(|session: Session<P>| async move { session.set("user", "ann") }))
        .route("/log-out", get(|session: Session<P>| async move { session.destroy() }))
        .route("/", get(|session: Session<P>| async move { session.get::<String>("user").unwrap_or_default() }));
    Ok(pages.layer(SessionLayer::new(sessions)))
}

/// What the user's browser sends along.
pub const COOKIE: &str = "6f7a4a4e-0c5b-4b6e-9d4c-0d6f4f0c2a11";

async fn asks(server: &mut Router, page: &str) -> Result<(), String> {
    let request = Request::get(page).header("cookie", format!("session={COOKIE}")).body(Body::empty()).map_err(told)?;
    let Ok(response) = server.call(request).await;
    if response.status() == StatusCode::OK { Ok(()) } else { Err(response.status().to_string()) }
}

/// A user visits these pages.
async fn visits<P: Pool>(host: Context, pages: &[&'static str], reads_again: bool) -> Result<(), String> {
    let mut server = server::<P>(connect(&host, reads_again).await?).await?;
    for page in pages {
        asks(&mut server, page).await?;
        host.mark(page);
    }
    Ok(())
}

async fn visits_repaired(host: Context) -> Result<(), String> {
    visits::<SessionMongoPool>(host.clone(), &["/log-in"], false).await?;
    repaired::page(&connect(&host, false).await?).await
}

/// The first server in a process spawns a task that periodically deletes old sessions. All machines of a search share
/// one process, so without this call only the first machine would have that task.
fn sweeps_elsewhere() {
    static DONE: std::sync::Once = std::sync::Once::new();
    DONE.call_once(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        runtime.block_on(async {
            let none = SessionStore::<SessionNullPool>::new(None, SessionConfig::default()).await;
            drop(Router::<()>::new().layer(SessionLayer::new(none.expect("nothing is asked of a database"))));
        });
    });
}

const IN: &str = "who has logged in stays logged in";
const OUT: &str = "who has logged out stays logged out";

fn judged(scenario: Scenario, property: &'static str, page: &'static str) -> Scenario {
    let is_named = |session: &Value| session.at("session").is_some_and(|session| session.to_string().contains("ann"));
    scenario
        .subject("sessions")
        .at_rest(property, move |world| {
            let is_after = world.clients().any(|client| client.is_marked(page));
            match (world.documents("shop.sessions").iter().any(is_named), property == IN) {
                (true, false) if is_after => Err("the user has logged out, and a session has the user's name".into()),
                (false, true) if is_after => Err("the user has logged in, and no session has the user's name".into()),
                _ => Ok(()),
            }
        })
        .property(property::everybody_is_done())
}

/// All of them.
pub fn scenarios() -> Vec<Scenario> {
    sweeps_elsewhere();
    fn out<P: Pool>(name: &str) -> Scenario {
        let two = scenario(name)
            .mongodb()
            .client("logs in and out", |host| visits::<P>(host, &["/log-in", "/log-out"], true))
            .client("another page", |host| visits::<P>(host, &["/"], true));
        judged(two, OUT, "/log-out")
            .about("A user logs in and out. Another of the user's pages is loaded meanwhile, from another server.")
    }
    let stays = |name: &str, reads_again| {
        let one = scenario(name).mongodb();
        let one = one.clients(1, move |host| visits::<SessionMongoPool>(host, &["/log-in", "/"], reads_again));
        judged(one.may_fail(), IN, "/log-in").about("A user logs in, and loads another page.")
    };
    let repaired =
        scenario("axum_session_mongo 0.10.0, one try, repaired").mongodb().clients(1, visits_repaired).may_fail();
    vec![
        out::<SessionMongoPool>("axum_session_mongo 0.10.0")
            .source("tests/checked-crates/findings/axum_session_mongo.md")
            .expect_violation(OUT)
            .fixed_by("axum_session_mongo 0.10.0, repaired"),
        out::<repaired::Sessions>("axum_session_mongo 0.10.0, repaired"),
        stays("axum_session_mongo 0.10.0, logging in", true),
        stays("axum_session_mongo 0.10.0, logging in, a process dies", true).crashes(1),
        stays("axum_session_mongo 0.10.0, logging in, a connection is lost", true).connection_losses(1),
        stays("axum_session_mongo 0.10.0, logging in, a process pauses", true).pauses(1),
        stays("axum_session_mongo 0.10.0, one try, a connection is lost", false)
            .connection_losses(1)
            .source("tests/checked-crates/findings/axum_session.md")
            .expect_violation(IN)
            .fixed_by("axum_session_mongo 0.10.0, one try, repaired"),
        judged(repaired, IN, "/log-in").about("A user logs in, and loads another page.").connection_losses(1),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a session is there although it was ended, when a request that had read it before stores it at its end.
    async fn comes_back<P: Pool>(client: &Client) -> bool {
        client.database("shop").drop().await.unwrap();
        let (sessions, table, until) = (P::from(client.clone()), "sessions", i64::MAX);
        sessions.store("6f7a", "ann", until, table).await.unwrap();
        let read = sessions.load("6f7a", table).await.unwrap().expect("it was stored");
        sessions.delete_one_by_id("6f7a", table).await.unwrap();
        sessions.store("6f7a", &read, until, table).await.unwrap();
        sessions.load("6f7a", table).await.unwrap().is_some()
    }

    #[tokio::test]
    #[ignore = "needs a real server"]
    async fn a_real_server_s_session_comes_back_as_well() {
        let (client, _alone) = crate::real::mongodb().await;
        assert!(comes_back::<SessionMongoPool>(&client).await);
        assert!(!comes_back::<repaired::Sessions>(&client).await);
    }

    #[tokio::test]
    #[ignore = "needs a real server"]
    async fn a_real_server_s_session_is_emptied_as_well() {
        let (client, _alone) = crate::real::mongodb().await;
        for (is_repaired, stays) in [(false, false), (true, true)] {
            client.database("shop").drop().await.unwrap();
            asks(&mut server::<SessionMongoPool>(client.clone()).await.unwrap(), "/log-in").await.unwrap();
            let loses = crate::real::mongodb_that_loses("\x02find\0").await;
            if is_repaired {
                repaired::page(&loses).await.unwrap_err();
            } else {
                asks(&mut server::<SessionMongoPool>(loses).await.unwrap(), "/").await.unwrap();
            }
            let read = SessionMongoPool::from(client.clone()).load(COOKIE, "sessions").await.unwrap();
            assert_eq!(read.unwrap().contains("ann"), stays);
        }
    }
}
