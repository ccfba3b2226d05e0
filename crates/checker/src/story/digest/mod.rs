//! A counterexample in one screen: its cause, and the steps that matter, with the user's lines that have sent them.
//!
//! `rows` turns steps into rows, and `access` finds the records that each reads and writes, from the texts of requests.
//! [`race`] tests which two steps decide the violation. `conflict` describes those, and `cause` adds the other facts.
//! `selection` picks the rows to show, and `cells`, `sql` and `table` lay them out. All of this only explains a verdict
//! that the search has reached.

mod access;
mod cause;
mod cells;
mod conflict;
mod headline;
mod rows;
mod selection;
mod sql;
mod table;

use overtake_sim::world::World;

use super::moment::moments;
use super::origins::{Origin, Origins};
use crate::finding::race::{self, Tested};
use crate::finding::replay::Taken;
use crate::property::Property;

/// The explanation of a run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Digest {
    /// What is wrong in the end.
    pub headline: String,
    /// How that has come about. It names steps by their numbers in the [table](Self::table), and may be empty.
    pub cause: String,
    /// The line of each request that is shown, with a description. Those of the conflict come first, the last of them
    /// at the front.
    pub requests: Vec<(Origin, String)>,
    lines: Vec<table::Line>,
    has_cycle: bool,
}

impl Digest {
    /// Explains a run whose last `cycle` steps repeat forever. `because` describes its violation. With the violated
    /// property, this runs the clients in other orders to find the cause.
    pub fn new(
        world: &World,
        taken: &[Taken],
        cycle: usize,
        because: &str,
        property: Option<&Property>,
        origins: &Origins,
    ) -> Self {
        let moments = moments(world, taken);
        let headline = headline::headline(world, &moments, because);
        let analysed = |required: &[usize]| {
            let rows = rows::rows(&moments, cycle, origins, required);
            let accesses = access::accesses(&rows, headline::about_data(&headline));
            (rows, accesses)
        };
        let (mut rows, mut accesses) = analysed(&[]);
        let tested = property.filter(|_| cycle == 0).map_or_else(Tested::default, |property| {
            race::test(world, taken, property, because, &conflict::writing_steps(taken, &rows, &accesses))
        });
        let decisive: Vec<_> = tested.race.iter().flat_map(|race| [race.first, race.second]).collect();
        if decisive.iter().any(|step| conflict::row_of(&rows, *step).is_none()) {
            (rows, accesses) = analysed(&decisive);
        }
        let end = moments.last().map_or_else(|| world.view(world.initial()), |moment| moment.after);
        let cause = cause::cause(&headline, &end, &tested, &rows, &accesses);
        let race = tested.race.and_then(|race| conflict::row_of(&rows, race.first.min(race.second)));
        let shown = selection::select(&rows, &accesses, &cause.rows(), race);
        let lines = table::lines(&rows, &shown, &accesses);
        let number = |row: usize| shown.iter().position(|it| *it == row).expect("a row of the cause is shown") + 1;
        let mut order = cause.rows();
        order.sort_unstable_by(|a, b| b.cmp(a));
        order.dedup();
        order.extend(shown.iter().filter(|row| !cause.rows().contains(row)));
        let request = |row: &usize| {
            let line = lines.iter().find(|line| line.number == Some(number(*row)))?;
            Some((line.origins.first()?.clone(), format!("step {}, {}: {}", number(*row), line.actor, line.brief())))
        };
        let requests = order.iter().filter_map(request).collect();
        Self { headline, cause: cause.text(number), requests, lines, has_cycle: cycle > 0 }
    }
}
