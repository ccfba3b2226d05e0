//! Prints a counterexample in the terminal: its timeline, its numbered steps, and what its processes have printed.

use overtake_checker::finding::replay::Taken;
use overtake_checker::output::escape;
use overtake_checker::story::{Timeline, headline, opening, sentences, standing};
use overtake_checker::{Checked, Finding};
use overtake_sim::world::World;

use super::exit::Outcome;
use super::screen::{self, BUG, field, numbered, paragraph, say, styled};

/// Prints a counterexample: the violation, the timeline and, if `verbose`, every step in sentences.
pub(super) fn finding(checked: &Checked, finding: &Finding, verbose: bool, is_told: bool) -> Outcome<()> {
    say("")?;
    paragraph(2, &styled(BUG, headline(&finding.because)))?;
    field("violates", finding.property)?;
    if is_told {
        return paragraph(2, "by the same steps");
    }
    say("")?;
    let timeline = Timeline::new(&checked.world, &finding.taken, finding.cycle, &finding.because);
    screen::drawing(&timeline.text(screen::width() - 2))?;
    say("")?;
    if verbose {
        explain(&checked.world, &finding.taken, finding.cycle)?;
        return say("");
    }
    printed(&checked.world, &finding.taken)
}

/// Prints each process's output. A stack trace has its message at the start or at the end, so the middle is left out.
fn printed(world: &World, taken: &[Taken]) -> Outcome<()> {
    const MAX_LINES: usize = 16;
    let states = std::iter::once(world.initial()).chain(taken.iter().map(|taken| &taken.state[..]));
    let views: Vec<_> = states.map(|state| world.view(state)).collect();
    for (slot, client) in world.setup().clients.iter().enumerate() {
        if !world.setup().programs[usize::from(client.program)].profile().is_process {
            continue;
        }
        let later = views.windows(2).flat_map(|pair| pair[1].client(slot).logged_since(Some(&pair[0].client(slot))));
        let mut lines: Vec<_> = views[0].client(slot).logged_since(None).into_iter().chain(later).collect();
        if lines.len() > MAX_LINES {
            lines.splice(MAX_LINES / 2..lines.len() - MAX_LINES / 2, ["… (-v shows all)".into()]);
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
    paragraph(6, &opening(world))?;
    for (at, sentence) in sentences(world, taken, cycle).iter().enumerate() {
        numbered(at + 1, sentence)?;
    }
    let facts = standing(world, taken);
    if !facts.is_empty() {
        paragraph(6, "In the end:")?;
    }
    facts.iter().try_for_each(|fact| paragraph(6, fact))
}
