//! Lets a program create the initial data.

use std::sync::{Arc, Mutex, PoisonError};

use overtake_sim::bounds::MAX_SOLO_STEPS;
use overtake_sim::program::{Context, End, Naming, Outcome, Program, ProgramError, ProgramResult};
use overtake_sim::stores::server::ServerSet;
use overtake_sim::world::{Ending, ServerData, Solo, SoloRun, Ticks};
use overtake_sim::zookeeper::{Config, ZooKeeper};

use super::auxiliary::Auxiliary;
use super::error::Mistake;
use super::{Scenario, ScenarioError};
use crate::property::final_data::with_log;

/// The stream of random numbers of the setup, which no client uses.
const SETUP_STREAM: u64 = 202;

/// What the program has left, or why it has not ended well.
type SetupResult = Result<(ZooKeeper, ServerSet), Mistake>;

#[derive(Clone, Debug, Default)]
pub(super) struct SetupSettings {
    pub program: Option<Auxiliary>,
    /// The result for each declared data. Clones of the scenario share it, and may declare other data.
    results: Arc<Mutex<Vec<(ServerData, SetupResult)>>>,
}

impl Scenario {
    /// Runs `setup` before the clients, alone and without faults. What it leaves is their initial data: keys with their
    /// remaining TTLs, documents, indexes, loaded scripts and persistent nodes.
    ///
    /// It is production code like the clients, and starts from the data that the scenario declares. Its result is
    /// computed when it is first needed, and shared by the scenario's clones. If it fails, panics or does not end, the
    /// check ends with an error that shows its `tracing` events. A later call replaces the program.
    ///
    /// The clients' clock starts when that of the setup did, even if the setup sleeps.
    ///
    /// ```
    /// # async fn create_account(_: String, _: i64) {}
    /// # async fn withdraw(_: String, _: i64) {}
    /// # #[cfg(feature = "host")]
    /// overtake_checker::scenario("withdrawals")
    ///     .redis()
    ///     .setup(|host| create_account(host.redis_url(), 100))
    ///     .clients(2, |host| withdraw(host.redis_url(), 60))
    ///     .serializable();
    /// ```
    pub fn setup<F, Fut>(self, setup: F) -> Self
    where
        F: Fn(Context) -> Fut + Send + Sync + 'static,
        Fut: Future + 'static,
        Fut::Output: ProgramResult,
    {
        self.with_setup(Auxiliary::new(Program::new("the setup", setup), false, SETUP_STREAM))
    }

    /// Like [`setup`](Self::setup), for a program that brings its own runner.
    #[doc(hidden)]
    pub fn setup_running(self, setup: Program) -> Self {
        self.with_setup(Auxiliary::new(setup, true, SETUP_STREAM))
    }

    fn with_setup(self, program: Auxiliary) -> Self {
        Self { setup: SetupSettings { program: Some(program), results: Arc::default() }, ..self }
    }

    /// The declared tree and stores, as the setup program leaves them. If the end interrupts that program, they are as
    /// declared, and the same end stops the check before a client runs.
    pub(super) fn initial_data(
        &self,
        tree: ZooKeeper,
        naming: Naming,
        end: Option<&End>,
    ) -> Result<(ZooKeeper, ServerSet), ScenarioError> {
        let (stores, config) = (self.stores.resolve(), Config { track_zxids: tree.tracks_zxids() });
        let Some(program) = &self.setup.program else { return Ok((tree, stores)) };
        // The result must not depend on the bounds, which decide whether zxids are tracked.
        let data = ServerData::initial(tree.clone().into_seed(Config { track_zxids: true }), stores.clone());
        let is_later = self.time.ticks.are_on() && !self.time.reuses_setup;
        let data = if is_later { data.at(Ticks::SETUP_TIME) } else { data };
        let mut results = self.setup.results.lock().unwrap_or_else(PoisonError::into_inner);
        let at = results.iter().position(|(known, _)| *known == data).unwrap_or(results.len());
        if at == results.len() {
            let setup = self.alone(program, naming, true);
            if is_later {
                // No verification shows whether it needs its true wall clock.
                setup.programs.iter().for_each(Program::assume_wall_clock);
            }
            match Solo::new(setup.into()).until(end.cloned()).seed(0, &data) {
                Err(ProgramError::Stopped) => return Ok((tree, stores)),
                run => results.push((data, result_of(run.map_err(|error| error.message(self.wording))))),
            }
        }
        let failure = |mistake| ScenarioError { scenario: self.name.clone(), source: self.wording, mistake };
        let (tree, stores) = results[at].1.clone().map_err(failure)?;
        let others = self.groups.iter().map(|group| &group.program).chain(self.final_check_program());
        others.for_each(|other| other.inherit_constants(&program.program));
        Ok((tree.into_seed(config), stores))
    }
}

fn result_of(run: Result<SoloRun, String>) -> SetupResult {
    let run = run.map_err(Mistake::SetupRefused)?;
    let evidence = match run.ending {
        Ending::Ended(Outcome::Finished) => return Ok(run.data.into_initial()),
        Ending::Ended(Outcome::Failed(error)) => format!("ended with the error “{error}”"),
        Ending::Ended(Outcome::Panicked(message)) => format!("panicked: {message}"),
        Ending::Hangs(why) => format!("never ends: {why}"),
        Ending::Cut => format!("has not ended within {} steps that add hardly any data", MAX_SOLO_STEPS.get()),
    };
    Err(Mistake::SetupFailed(with_log(evidence, &run.logged)))
}
