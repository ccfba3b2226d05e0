//! Properties of the final data. They run programs, so each world has its own evaluators.

mod check;
mod compare;
pub(crate) mod effects;
mod explain;
mod groups;
mod matching;
mod orders;
mod pattern;
mod printed;
mod reference;
mod renaming;
mod results;
mod serial;
mod timestamps;
mod twins;
mod writers;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use overtake_platform::Refusal;
use overtake_platform::advice::{Setting, Source};
use overtake_sim::program::ProgramError;
use overtake_sim::world::looks::Looks;
use overtake_sim::world::{View, World};

pub(crate) use self::check::{FinalCheck, with_log};
pub(crate) use self::effects::Effects;
pub(crate) use self::groups::SKIPPED;
pub(crate) use self::results::describe as describe_results;
pub(crate) use self::serial::SerialOrders;
use super::Property;
use super::leniency::Leniency;

pub(crate) const CHECK_PASSES: &str = "the check passes";
pub(crate) const SERIALIZABLE: &str = "the final data is that of a serial order";
pub(crate) const EFFECTS: &str = "no effect occurs more often than in a serial order";

/// Why the data violates a property, if it does. An error makes the scenario not checkable.
type Judgement = Result<Option<String>, ProgramError>;

/// What a scenario attaches to its world for these properties.
pub(crate) struct Judges {
    check: Option<Mutex<FinalCheck>>,
    serial: Option<Mutex<SerialOrders>>,
    effects: Option<Mutex<Effects>>,
    has_judged: AtomicBool,
}

impl Judges {
    pub fn new(check: Option<FinalCheck>, serial: Option<SerialOrders>, effects: Option<Effects>) -> Self {
        let (check, serial, effects) = (check.map(Mutex::new), serial.map(Mutex::new), effects.map(Mutex::new));
        Self { check, serial, effects, has_judged: AtomicBool::new(false) }
    }

    /// Whether this is one of the properties, and it has judged no final state.
    pub fn never_judged(world: &World, property: &Property) -> bool {
        let is_idle = |judges: &Self| match (property.name, &judges.effects) {
            (CHECK_PASSES | SERIALIZABLE, _) => !judges.has_judged.load(Ordering::Relaxed),
            (EFFECTS, Some(effects)) => !effects.lock().unwrap_or_else(PoisonError::into_inner).has_compared,
            _ => false,
        };
        world.attachment().is_some_and(is_idle)
    }

    /// What the clients return in the serial orders, one line for each outcome.
    pub fn serial_results(world: &World) -> Vec<String> {
        Self::serial(world).map_or_else(Vec::new, |serial| serial.serial_results.iter().cloned().collect())
    }

    /// The data that the comparisons with serial orders have ignored.
    pub fn left_out(world: &World) -> Vec<String> {
        Self::serial(world).map_or_else(Vec::new, |serial| serial.left_out(world.config()))
    }

    /// Whether a final state has matched a serial order only with this leniency.
    pub fn has_needed(world: &World, leniency: Leniency) -> bool {
        Self::serial(world).is_some_and(|serial| serial.needed.contains(&leniency))
    }

    /// Whether the check [shares its imports](overtake_sim::program::Program::shares_imports).
    pub fn share_imports(world: &World) -> bool {
        let check = world.attachment::<Self>().and_then(|judges| judges.check.as_ref());
        check.is_some_and(|check| check.lock().unwrap_or_else(PoisonError::into_inner).program.shares_imports())
    }

    fn serial(world: &World) -> Option<MutexGuard<'_, SerialOrders>> {
        Some(world.attachment::<Self>()?.serial.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

pub(crate) fn check_passes() -> Property {
    of_final_states(CHECK_PASSES, |judges| judges.check.as_ref(), FinalCheck::judge)
}

pub(crate) fn serializable() -> Property {
    of_final_states(SERIALIZABLE, |judges| judges.serial.as_ref(), SerialOrders::judge)
}

pub(crate) fn effects_are_serial() -> Property {
    of_final_states(EFFECTS, |judges| judges.effects.as_ref(), Effects::judge)
}

/// Splits the text of a violation into its reason and its advice, which depends on where the scenario is defined.
pub(crate) fn split_advice(because: &str) -> (&str, Option<&str>) {
    let starts = [explain::ADVICE, explain::ADVICE_ON_RESULTS, super::LOCK_ADVICE].map(|it| because.rfind(it));
    match starts.into_iter().flatten().max() {
        Some(at) => (&because[..at], Some(because[at..].trim_start_matches(['\n', ';', ' ']))),
        None => (because, None),
    }
}

/// The parts of two texts of a violation of this property that must agree if the reason is the same.
pub(crate) fn comparable(property: &str, texts: [&str; 2]) -> [String; 2] {
    let [left, right] = texts.map(|text| split_advice(text).0);
    if property == SERIALIZABLE {
        explain::without_cut_values(explain::without_subject(left), explain::without_subject(right))
    } else {
        [left.into(), right.into()]
    }
}

/// Whether two texts of a violation of this property may describe the same bug, although their values differ.
pub(crate) fn is_alike(property: &str, original: &str, other: &str) -> bool {
    property != SERIALIZABLE || explain::shares_symptom(split_advice(original).0, split_advice(other).0)
}

/// The comparison with serial orders, without this leniency.
pub(super) fn strictly(leniency: Leniency) -> Property {
    let judge = move |serial: &mut SerialOrders, view: &View<'_>| serial.judge_without(view, leniency);
    of_final_states(leniency.name(), |judges| judges.serial.as_ref(), judge)
}

fn of_final_states<J: 'static>(
    name: &'static str,
    select: fn(&Judges) -> Option<&Mutex<J>>,
    judge: impl Fn(&mut J, &View<'_>) -> Judgement + Send + Sync + 'static,
) -> Property {
    let holds = move |view: &View<'_>| {
        if !view.everybody_is_done() || view.world().error().is_some() {
            return Ok(());
        }
        let Some((judges, own)) = view.world().attachment().and_then(|judges| Some((judges, select(judges)?))) else {
            let evidence = format!("the property {name:?} was copied from another scenario");
            let help = format!("add it with `.serializable()` or {}", Source::Library.name(Setting::Check));
            Refusal::invalid_scenario(evidence, help).raise()
        };
        judges.has_judged.store(true, Ordering::Relaxed);
        // What the programs read is not what the property reads.
        match Looks::default().note(|| judge(&mut own.lock().unwrap_or_else(PoisonError::into_inner), view)) {
            Ok(violation) => violation.map_or(Ok(()), Err),
            Err(error) => {
                view.world().automaton().fail(error);
                Ok(())
            }
        }
    };
    Property::always(name, "", holds).seen_to_fail().symmetric().monotone()
}
