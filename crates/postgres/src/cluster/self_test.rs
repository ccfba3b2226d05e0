//! Tests that the library controls this build of the server, whose internals it uses.

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;

use super::backend::{ANY_TIME, Backend, Input};
use super::connection::{Connection, rows_of};
use super::{Cluster, failed, startup};
use crate::Result;
use crate::orders::{Action, Footprint, Wait};
use crate::wire::{self, Summary};

fn sql(text: &str) -> Input {
    Input::send(wire::query(text), ANY_TIME)
}

fn has_error(reply: &[u8], code: &str) -> bool {
    Summary::of(reply).error.is_some_and(|[own, _]| own == code)
}

fn deadline(backend: &Backend) -> Option<i64> {
    Some(backend.report?.deadline? / 1000 - ANY_TIME)
}

/// The backend must be in a transaction that is rolled back afterwards.
fn has_exact_footprints(backend: &mut Backend) -> Result<bool> {
    /// The id of `pg_am`.
    const TABLE: u32 = 2601;
    let mut flags = |text| {
        backend.run(&sql(text))?;
        let Footprint { written, locked, may_write, is_opaque, .. } = backend.footprint();
        Ok([written.contains(TABLE), locked.contains(TABLE), may_write, is_opaque])
    };
    Ok(flags("select count(*) from pg_am")? == [false; 4]
        && flags("select clock_timestamp()")? == [false, false, false, true]
        && flags("select from pg_am for update")? == [false, true, true, false]
        && flags("update pg_am set amname = amname where amname = 'brin'")? == [true, false, true, false])
}

pub fn run(cluster: &Cluster) -> Result<()> {
    let ensure = |holds: bool, what: &str| match holds {
        true => Ok(()),
        false => Err(Refusal::new(
            Cause::Platform,
            "PostgreSQL cannot be controlled",
            format!("the self-test has failed for {what} in PostgreSQL {}", cluster.installation.version),
            "use the build of Debian, Ubuntu or conda-forge, and report this one",
        )),
    };
    let redirected = startup::redirect(&mut Connection::admin(cluster)?, &startup::plain(), true)?;
    let open =
        || Backend::open(cluster, &startup::plain(), &redirected)?.map_err(|_| failed("a connection was refused"));
    let (mut first, mut second) = (open()?, open()?);

    let time = rows_of(&first.run(&sql("select (1000 * extract(epoch from now()))::int8"))?);
    ensure(time == [[ANY_TIME.to_string()]] && first.report.is_some_and(|it| !it.has_drawn), "the clock")?;

    for draw in [sql("select random()"), sql("select gen_random_uuid()")] {
        let reply = first.run(&draw)?;
        let repeats = first.report.is_some_and(|it| it.has_drawn) && reply == second.run(&draw)?;
        ensure(repeats && reply != second.run(&Input { seed: 1, ..draw })?, "random numbers")?;
    }

    first.run(&sql("select pg_advisory_lock(1)"))?;
    first.run(&Input { yields_at: Some(0), ..sql("select; select pg_sleep(2)") })?;
    ensure(first.wait() == Some(Wait::NextStatement), "the end of a statement")?;
    first.run(&Input::new(Action::Resume, ANY_TIME))?;
    ensure(first.wait() == Some(Wait::Sleep) && deadline(&first) == Some(2000), "`pg_sleep`")?;
    first.run(&Input::new(Action::FireTimers, ANY_TIME + 2000))?;

    second.run(&sql("select pg_advisory_lock(2); set local lock_timeout = 30; select pg_advisory_lock(1)"))?;
    ensure(second.wait() == Some(Wait::Lock) && deadline(&second) == Some(30), "a wait for a lock")?;
    first.run(&sql("select pg_advisory_lock(2)"))?;
    ensure(has_error(&first.run(&Input::new(Action::CheckDeadlock, ANY_TIME))?, "40P01"), "a deadlock")?;
    ensure(has_error(&second.run(&Input::new(Action::FireTimers, ANY_TIME + 30))?, "55P03"), "a timeout")?;

    first.run(&Input { defers_commit: true, ..sql("select pg_current_xact_id()") })?;
    ensure(first.wait() == Some(Wait::Commit), "the start of a commit")?;
    first.run(&Input::new(Action::Resume, ANY_TIME))?;

    first.run(&Input { yields_at: Some(0), ..sql("select pg_advisory_xact_lock(3)") })?;
    ensure(first.wait() == Some(Wait::AdvisoryLock), "an advisory lock")?;
    first.run(&Input::new(Action::Resume, ANY_TIME))?;

    let lock_row = "select from pg_am for update skip locked";
    first.run(&sql(&format!("begin; {lock_row}")))?;
    second.run(&sql(lock_row))?;
    let has_skipped = [&first, &second].map(|backend| backend.report.is_some_and(|it| it.has_skipped));
    ensure(has_skipped == [false, true], "`SKIP LOCKED`")?;
    ensure(has_exact_footprints(&mut first)?, "the footprint of a request")?;
    first.run(&Input { yields_at: Some(0), ..sql("rollback") })?;
    let locks = rows_of(&second.run(&sql("select from pg_lock_status() where locktype = 'transactionid'"))?);
    ensure(first.wait() == Some(Wait::Release) && locks.is_empty(), "the end of a transaction")?;
    first.run(&Input::new(Action::Resume, ANY_TIME))?;

    first.run(&sql("begin; set local idle_in_transaction_session_timeout = 70"))?;
    ensure(deadline(&first) == Some(70), "the timeout of an idle transaction")?;
    first.close().and(second.close())
}
