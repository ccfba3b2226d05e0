//! Prints a counterexample in the terminal: its cause and main steps or its timeline, and what its processes have
//! printed.

use overtake_checker::finding::replay::Taken;
use overtake_checker::output::escape;
use overtake_checker::story::{
    Digest, Origins, Timeline, advice, has_only_commands, headline, opening, sentences, standing,
};
use overtake_checker::{Finding, Property, Scenario};
use overtake_sim::program::Outcome as Ending;
use overtake_sim::world::World;

use super::annotations;
use super::exit::Outcome;
use super::screen::{self, BUG, field, numbered, paragraph, say, styled};

/// A run that violates a property.
pub(super) struct Counterexample<'a> {
    world: &'a World,
    taken: &'a [Taken],
    cycle: usize,
    because: &'a str,
    origins: Origins,
    /// Only a run of commands has one.
    digest: Option<Digest>,
}

impl<'a> Counterexample<'a> {
    /// Replays a run of production code once more, to find the source lines of its requests. A run of commands is also
    /// tried in other orders, to find the cause.
    pub fn new(
        world: &'a World,
        taken: &'a [Taken],
        cycle: usize,
        because: &'a str,
        property: Option<&Property>,
    ) -> Self {
        let origins = Origins::of(world, taken);
        let digest = has_only_commands(world).then(|| Digest::new(world, taken, cycle, because, property, &origins));
        Self { world, taken, cycle, because, origins, digest }
    }

    pub fn of(scenario: &Scenario, world: &'a World, finding: &'a Finding) -> Self {
        let property = scenario.violated_property(finding.property);
        Self::new(world, &finding.taken, finding.cycle, &finding.because, property.as_ref())
    }

    /// In a GitHub workflow, annotates the lines that have sent its requests.
    pub fn annotate(&self, scenario: &str) {
        self.digest.iter().for_each(|digest| annotations::of_counterexample(scenario, digest));
    }

    /// Prints the violation, the main steps and, if `verbose`, every step in sentences.
    pub fn print(&self, property: Option<&str>, verbose: bool) -> Outcome<()> {
        let Self { world, taken, cycle, because, .. } = *self;
        let width = screen::width() - 2;
        say("")?;
        paragraph(2, &styled(BUG, self.digest.as_ref().map_or_else(|| headline(because), |it| it.headline.clone())))?;
        self.digest.iter().filter(|it| !it.cause.is_empty()).try_for_each(|it| paragraph(2, &it.cause))?;
        property.into_iter().try_for_each(|property| field("violates", property))?;
        say("")?;
        screen::drawing(&match &self.digest {
            Some(digest) => digest.table(width),
            None => Timeline::new(world, taken, cycle, because).text(width),
        })?;
        say("")?;
        if verbose {
            self.digest.iter().try_for_each(|_| paragraph(2, "Every step, with the numbers of the trace:"))?;
            explain_with(world, taken, cycle, &self.origins)?;
            // The digest has only the last line of a check's output.
            let has_more = |digest: &&Digest| because.contains("\n  | ") && digest.headline != headline(because);
            self.digest.iter().filter(has_more).try_for_each(|_| paragraph(6, &headline(because)))?;
            say("")?;
        } else {
            printed(world, taken)?;
        }
        advice(because).into_iter().try_for_each(|advice| field("help", advice))
    }
}

/// Prints a violation by the steps that were printed last.
pub(super) fn by_the_same_steps(finding: &Finding) -> Outcome<()> {
    say("")?;
    paragraph(2, &styled(BUG, headline(&finding.because)))?;
    field("violates", finding.property)?;
    paragraph(2, "by the same steps")?;
    advice(&finding.because).into_iter().try_for_each(|advice| field("help", advice))
}

/// Prints each process's output. A stack trace has its message at the start or at the end, so the middle is left out.
fn printed(world: &World, taken: &[Taken]) -> Outcome<()> {
    const MAX_LINES: usize = 4;
    const MAX_LINES_OF_FAILED: usize = 16;
    let states = std::iter::once(world.initial()).chain(taken.iter().map(|taken| &taken.state[..]));
    let views: Vec<_> = states.map(|state| world.view(state)).collect();
    for (slot, client) in world.setup().clients.iter().enumerate() {
        if !world.setup().programs[usize::from(client.program)].profile().is_process {
            continue;
        }
        let later = views.windows(2).flat_map(|pair| pair[1].client(slot).logged_since(Some(&pair[0].client(slot))));
        let mut lines: Vec<_> = views[0].client(slot).logged_since(None).into_iter().chain(later).collect();
        let last = views[views.len() - 1].client(slot);
        // The digest has a row for each result.
        lines.retain(|line| {
            !has_only_commands(world) || !["result: ", "effect: "].iter().any(|it| line.starts_with(it))
        });
        let has_failed = last.outcome().is_some_and(|it| *it != Ending::Finished)
            || last.output().is_some_and(|output| output.uncaught.is_some());
        let max = if has_failed { MAX_LINES_OF_FAILED } else { MAX_LINES };
        if lines.len() > max {
            lines.splice(max / 2 - 1..lines.len() - max / 2, ["… (-v shows all)".into()]);
        }
        if !lines.is_empty() {
            paragraph(2, &format!("{} printed:", client.name))?;
            for line in &lines {
                say(format!("  > {}", escape::terminal(line)))?;
            }
            say("")?;
        }
    }
    Ok(())
}

/// Prints a run in sentences: the initial state, the numbered steps and the final state.
pub(super) fn explain(world: &World, taken: &[Taken], cycle: usize) -> Outcome<()> {
    explain_with(world, taken, cycle, &Origins::default())
}

fn explain_with(world: &World, taken: &[Taken], cycle: usize, origins: &Origins) -> Outcome<()> {
    paragraph(6, &opening(world))?;
    for (number, sentence) in (1..).zip(sentences(world, taken, cycle)) {
        numbered(number, &origins.after(number, &sentence))?;
    }
    let facts = standing(world, taken);
    if !facts.is_empty() {
        paragraph(6, "In the end:")?;
    }
    facts.iter().try_for_each(|fact| paragraph(6, fact))
}
