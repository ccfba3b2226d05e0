//! The stages of a check, in order. Each name here is a name in the log that `-vv` prints.
//!
//! [`check`] decides which searches a verdict needs. Each of them runs [`search`], which for production code runs
//! [`levels`]. A row's functions are methods of its table's state, and its gates and budgets are in `budgets.rs`.

use super::budgets::{self, Budget::Optional, Budget::Required};
use super::run::Then::{BackTo, Next, Resume};
use super::run::{Stage, always, open};
use crate::check::{Check, Deepening, Search};

/// A whole check. After a violation, or without a verdict, no further search applies.
pub(crate) fn check<'a>() -> Vec<Stage<Check<'a>>> {
    vec![
        // Measures how many steps each client of production code needs, from which the default depth counts.
        Stage { name: "clients alone", when: Check::has_clock, gate: open, run: Check::follow_alone, then: Next },
        // A client whose constant was renamed as an id has taken another path than it really does.
        Stage {
            name: "clients alone again",
            when: Check::has_corrected_ids,
            gate: open,
            run: Check::follow_alone_again,
            then: Next,
        },
        Stage { name: "search", when: always, gate: open, run: Check::search_stream, then: Next },
        // A program has revealed a source of nondeterminism, and is run accordingly from now on.
        Stage {
            name: "restart",
            when: Check::is_invalidated,
            gate: open,
            run: Check::discard_search,
            then: BackTo("clients alone again"),
        },
        // Clients whose behaviour depends on random numbers are searched with each sampled stream of those. For
        // other clients, the further streams that a pass reports have only verified the histories of the first.
        Stage {
            name: "next stream",
            when: Check::has_streams_left,
            gate: budgets::next_stream,
            run: Check::select_next_stream,
            then: BackTo("clients alone again"),
        },
        // The gate above has closed, so the pass must not claim the remaining streams.
        Stage {
            name: "fewer streams",
            when: Check::has_streams_left,
            gate: open,
            run: Check::report_fewer_streams,
            then: Next,
        },
        // One stream without a write is no warning while another may have one, so this waits for all of them.
        Stage { name: "no writes", when: Check::has_no_writes, gate: open, run: Check::warn_of_no_writes, then: Next },
        // The searches answer `INFO` with two sets of fixed counters, and a client may react only to a third.
        Stage {
            name: "true statistics",
            when: Check::rests_on_fixed_statistics,
            gate: budgets::true_statistics,
            run: Check::use_true_statistics,
            then: BackTo("clients alone again"),
        },
        // That second search has small budgets, so it can only add a counterexample.
        Stage {
            name: "after true statistics",
            when: Check::uses_true_statistics,
            gate: open,
            run: Check::keep_pass_unless_violated,
            then: Next,
        },
        // Only a search shows whether the clients declare results or effects, which must be those of a serial order.
        Stage {
            name: "implied properties",
            when: Check::lacks_implied_properties,
            gate: open,
            run: Check::add_implied_properties,
            then: BackTo("clients alone again"),
        },
        // Renumbering preserves the order of sequence numbers, but neither their values nor their distances.
        Stage {
            name: "small proof",
            when: Check::has_proof_with_shortcuts,
            gate: budgets::small_proof,
            run: Check::recheck_without_shortcuts,
            then: Next,
        },
    ]
}

/// One search of a scenario with one stream of random numbers, and the tests of its result.
pub(crate) fn search<'a>() -> Vec<Stage<Search<'a>>> {
    vec![
        // Models: searches alternate with learning which client states are equivalent.
        Stage { name: "rounds", when: |it| !it.has_clock(), gate: open, run: Search::run_rounds, then: Next },
        // Production code: the table below.
        Stage { name: "levels", when: Search::has_clock, gate: open, run: Search::run_levels, then: Next },
        // A clock that stands still between requests can invent a violation, so a counterexample is repeated without.
        Stage {
            name: "frozen clock",
            when: Search::has_finding_with_frozen_clock,
            gate: open,
            run: Search::test_frozen_clock,
            then: Next,
        },
        // The counterexample has not survived that, so all levels are searched again with a clock that ticks.
        Stage { name: "ticks", when: Search::needs_ticks, gate: open, run: Search::run_levels_with_ticks, then: Next },
        Stage {
            name: "restart",
            when: Search::has_invalid_ticks,
            gate: open,
            run: Search::discard_ticks,
            then: BackTo("ticks"),
        },
        Stage { name: "audit", when: Search::may_audit_ticks, gate: open, run: Search::audit_ticks, then: Next },
        // Only a pass may rest on fixed answers to `INFO`. Every trace is repeated with the true ones.
        Stage {
            name: "exact traces",
            when: Search::has_used_fixed_statistics,
            gate: open,
            run: Search::make_traces_exact,
            then: Next,
        },
        Stage {
            name: "restart",
            when: Search::has_lost_result,
            gate: open,
            run: Search::give_up_fixed_statistics,
            then: BackTo("levels"),
        },
        // A real server repeats every counterexample, or a sample of the runs of a pass, without any restore.
        Stage { name: "audit", when: Search::may_audit, gate: open, run: Search::audit, then: Next },
    ]
}

/// The iterative deepening of production code in one world. A level is one exhaustive search within its bounds, and a
/// pass reports the last one that was complete. A violation ends the table, and so does a required level that is over
/// its budget and has no shallower one.
pub(crate) fn levels<'a>() -> Vec<Stage<Deepening<'a>>> {
    vec![
        // The interrupts continue a level that has not come to an end.
        //
        // A breadth-first search reaches a bug at the end of a long run last, and a random run reaches it at once.
        Stage {
            name: "random runs",
            when: Deepening::is_interrupted,
            gate: open,
            run: |it| it.run_at_random_then_repeat(budgets::random_runs(it)),
            then: Resume,
        },
        Stage { name: "repeat", when: Deepening::must_repeat, gate: open, run: Deepening::resume, then: Resume },
        // An endless process that is too expensive at its own depth gets that of an endless closure.
        Stage {
            name: "shallower",
            when: Deepening::must_lower_depth,
            gate: open,
            run: Deepening::resume,
            then: Resume,
        },
        // Cheap schedules of long clients, which reach the end of a run at once.
        Stage {
            name: "lockstep",
            when: Deepening::wants_cheap_schedules,
            gate: open,
            run: Deepening::run_in_lockstep,
            then: Next,
        },
        // If a later level exceeds a limit, the check reports that this bound is covered.
        Stage {
            name: "one preemption",
            when: Deepening::wants_cheap_schedules,
            gate: open,
            run: |it| it.search(it.with_one_preemption(), Optional(budgets::optional)),
            then: Next,
        },
        // The rows up to "more long waits" raise one bound each. After each level, depth comes first again.
        //
        // Everybody starts at once, work takes no time, and no request overtakes another. Faults, clock skew,
        // reorderings and preemptions are as the scenario states: by default none, none, one and any number. No row
        // raises those.
        Stage { name: "prompt", when: always, gate: open, run: |it| it.search(it.first_level(), Required), then: Next },
        // Twice the depth, if no run has ended although every client ends alone, or a stated wait was cut short.
        Stage {
            name: "required depth",
            when: Deepening::needs_depth,
            gate: open,
            run: |it| it.search(it.with_twice_the_depth(), Required),
            then: BackTo("required depth"),
        },
        // Half as much again, if a run was cut.
        Stage {
            name: "more depth",
            when: Deepening::wants_depth,
            gate: budgets::more_depth,
            run: |it| it.search(it.with_more_depth(), Optional(budgets::like_last_level)),
            then: BackTo("required depth"),
        },
        // One long wait: a late start, and a `work()` that takes time. If no run was cut, the depth doubles to leave
        // room for waiting. Otherwise it is halved, to at most `max_required_depth`, and a pass claims only that.
        Stage {
            name: "default bounds",
            when: Deepening::lacks_default_bounds,
            gate: open,
            run: |it| it.search(it.with_default_bounds(), Required),
            then: BackTo("required depth"),
        },
        Stage {
            name: "stated overtakes",
            when: Deepening::lacks_stated_overtakes,
            gate: open,
            run: |it| it.search(it.towards_stated_overtakes(), Required),
            then: BackTo("required depth"),
        },
        // A run with a pause gets a late start and long work too.
        Stage {
            name: "waits beside pauses",
            when: Deepening::lacks_waits_beside_pauses,
            gate: budgets::waits_beside_pauses,
            run: |it| it.search(it.with_waits_beside_pauses(), Optional(budgets::combined)),
            then: BackTo("required depth"),
        },
        // A wait spans more polls or heartbeats, and a run counts as stalled later.
        Stage {
            name: "longer waits",
            when: Deepening::wants_longer_waits,
            gate: budgets::further_bound,
            run: |it| it.search(it.with_longer_waits(), Optional(budgets::optional)),
            then: BackTo("required depth"),
        },
        // This applies if more `work()` steps could have taken time, or more clients could have started late. One
        // client always starts first. Like the row above, it waits for "waits beside pauses".
        Stage {
            name: "more long waits",
            when: Deepening::wants_more_long_waits,
            gate: budgets::further_bound,
            run: |it| it.search(it.with_more_long_waits(), Optional(budgets::optional)),
            then: BackTo("required depth"),
        },
        // Two side searches of the default bounds with further instants. They can only add a counterexample.
        //
        // A `work()` step also ends at evenly spaced instants.
        Stage {
            name: "probed work",
            when: Deepening::has_long_work,
            gate: budgets::probed_work,
            run: |it| it.search(it.with_probed_work(), Optional(budgets::side)),
            then: Next,
        },
        // A late client starts so that one of its requests meets a deadline or a step of another client.
        Stage {
            name: "aligned starts",
            when: Deepening::has_aligned_starts,
            gate: budgets::aligned_starts,
            run: |it| it.search(it.with_aligned_starts(), Optional(budgets::side)),
            then: Next,
        },
        // Requests that overtake an earlier one of their client multiply the histories most, so they come last.
        //
        // A strict scenario needs all orders.
        Stage {
            name: "all overtakes",
            when: Deepening::needs_all_overtakes,
            gate: open,
            run: |it| it.search(it.with_more_overtakes(), Required),
            then: BackTo("all overtakes"),
        },
        Stage {
            name: "one overtake",
            when: Deepening::wants_first_overtake,
            gate: open,
            run: |it| it.search(it.with_more_overtakes(), Optional(budgets::first_overtake)),
            then: BackTo("all overtakes"),
        },
        Stage {
            name: "more overtakes",
            when: Deepening::wants_overtakes,
            gate: budgets::more_overtakes,
            run: |it| it.search(it.with_more_overtakes(), Optional(budgets::further_overtakes)),
            then: BackTo("all overtakes"),
        },
        // Not even one overtake was covered, which is a warning.
        Stage {
            name: "sending order",
            when: Deepening::rests_on_sending_order,
            gate: open,
            run: Deepening::suspect_sending_order,
            then: Next,
        },
        // The next four rows try times that the complete levels have left out. They can only add a counterexample.
        //
        // The default bounds again, with waits of random lengths, unless "random runs" has tried those.
        Stage {
            name: "drawn instants",
            when: Deepening::wants_drawn_instants,
            gate: budgets::drawn_instants,
            run: |it| it.search_drawn_instants(Optional(budgets::instants)),
            then: Next,
        },
        // A pass counts these searches as random runs. There are at most `MAX_DRAWN_SEARCHES`.
        Stage {
            name: "more drawn instants",
            when: Deepening::wants_more_drawn_instants,
            gate: budgets::more_drawn_instants,
            run: |it| it.search_drawn_instants(Optional(budgets::instants)),
            then: BackTo("more drawn instants"),
        },
        // Single runs reach their ends, even if those searches were too expensive.
        Stage {
            name: "random runs after a pass",
            when: Deepening::wants_random_instants,
            gate: open,
            run: |it| it.run_default_bounds_at_random(budgets::instants(it)),
            then: Next,
        },
        // A frozen clock can hide a violation from a client that can tell the time.
        Stage { name: "moving clock", when: always, gate: open, run: Deepening::run_with_moving_clock, then: Next },
        // Finds a trace for each warning, and refuses a pass that has tested nothing.
        Stage { name: "conclusion", when: always, gate: open, run: Deepening::conclude, then: Next },
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_jumps_are_backward<S>(table: &[Stage<S>]) {
        for (at, stage) in table.iter().enumerate() {
            let BackTo(name) = stage.then else { continue };
            let targets: Vec<_> = (0..table.len()).filter(|row| table[*row].name == name).collect();
            assert!(matches!(targets[..], [row] if row <= at), "{:?} goes back to the rows {targets:?}", stage.name);
        }
    }

    #[test]
    fn every_jump_names_one_earlier_row() {
        assert_jumps_are_backward(&check());
        assert_jumps_are_backward(&search());
        assert_jumps_are_backward(&levels());
    }
}
