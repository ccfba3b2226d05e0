//! A counterexample in one screen: its cause, and the steps that matter, with the user's lines that have sent them.
//!
//! `rows` turns steps into rows, and `access` finds the records that each reads and writes. `cause` looks for a cycle
//! in their conflict graph, `selection` picks the rows to show, and `cells` and `table` lay them out. All of this works
//! on the texts of requests, and only explains a verdict that the search has reached.

mod access;
mod cause;
mod cells;
mod headline;
mod rows;
mod selection;
mod table;

use overtake_sim::world::World;

use super::moment::moments;
use super::origins::{Origin, Origins};
use crate::finding::replay::Taken;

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
    /// Explains a run whose last `cycle` steps repeat forever. `because` describes its violation.
    pub fn new(world: &World, taken: &[Taken], cycle: usize, because: &str, origins: &Origins) -> Self {
        let moments = moments(world, taken);
        let rows = rows::rows(&moments, cycle, origins);
        let headline = headline::headline(world, &moments, because);
        let accesses = access::accesses(&rows, headline::about_data(&headline));
        let end = moments.last().map_or_else(|| world.view(world.initial()), |moment| moment.after);
        let cause = cause::cause(&headline, &end, &rows, &accesses);
        let shown = selection::select(&rows, &accesses, &cause.rows());
        let lines = table::lines(&rows, &shown, &accesses);
        let number = |row: usize| shown.iter().position(|it| *it == row).expect("a row of the cause is shown") + 1;
        let mut order = cause.rows();
        order.sort_unstable_by(|a, b| b.cmp(a));
        order.dedup();
        order.extend(shown.iter().filter(|row| !cause.rows().contains(row)));
        let request = |row: &usize| {
            let line = lines.iter().find(|line| line.number == Some(number(*row)))?;
            Some((line.origins.first()?.clone(), format!("step {}, {}: {}", number(*row), line.actor, line.text)))
        };
        let requests = order.iter().filter_map(request).collect();
        Self { headline, cause: cause.text(number), requests, lines, has_cycle: cycle > 0 }
    }
}
