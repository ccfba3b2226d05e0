//! Running programs once more: those that depend on more than what they observe are caught at it.

use std::sync::atomic::Ordering;

use rustc_hash::{FxHashMap, FxHashSet};

use super::{Again, Edge, Node, NodeId, Table};
use crate::automaton::canonical::{Landing, landing, seen};
use crate::heap::{self, drew_ids, drew_numbers, looked_at_the_clock, made_maps, made_selects};
use crate::runner::ProgramError;
use crate::runner::executor::RunEnd;
use crate::runner::history::History;
use crate::runner::state::NodeKey;

impl Table {
    /// Whether a program had a timer running while it waited for an answer.
    pub fn has_hurried(&self) -> bool {
        self.programs.iter().any(|program| program.learnt.has_hurried())
    }

    /// In how many ways a history that was just run is run with other names, numbers and times before a proof is announced. There are more where
    /// the program has asked for something that may come out in many ways: two entries of a hash map have the same order in each second one, it is
    /// half past in each sixtieth, and where there is `time` for it, an id is tried with all sixteen digits to begin with, and a number that was just
    /// told with all ten to end with. Nobody knows what a machine does with any of this.
    pub(super) fn ways(&self, program: u16, time: bool) -> std::ops::Range<u16> {
        let program = &self.programs[usize::from(program)];
        0..match program.machine {
            // One that draws numbers may make something of them now and then.
            Some(_) if program.learnt.has_drawn() && !program.learnt.draws() => 4,
            Some(_) => 1,
            None if looked_at_the_clock() => 69,
            None if made_maps() || made_selects() => 40,
            None if time && drew_ids() => 16,
            None if time => 14,
            None => 4,
        }
    }

    /// Runs the history once more with other names, and compares what can be seen.
    pub(super) fn repeat(&self, node: &Node, history: &History, first: &RunEnd, way: u16) -> Result<(), ProgramError> {
        let seen = |end: &RunEnd, history: &History| {
            let numbers = (&history.seq[..], &history.zxid[..], &history.who[..]);
            landing(self.naming, end.seen(), (node.key.slot + history.own).into(), numbers)
        };
        // The orders of lists are tried the first times: the last first, which most programs notice that notice any, and then all others.
        let orders = if way == 0 { 2 } else { u8::MAX };
        let any_order = way > 2 || self.orders_of_lists.load(Ordering::Relaxed) >= orders;
        let renamed = history.renamed(self.naming, way);
        let renamed = if any_order { renamed } else { renamed.reordered(way) };
        let learnt = &self.programs[usize::from(node.key.program)].learnt;
        let constants = learnt.constants();
        let elsewhere = self.follow(node, &renamed, Again::Elsewhere(way))?;
        let (clock, drew) = (looked_at_the_clock(), drew_numbers().0);
        if constants != learnt.constants() {
            return Err(ProgramError::LearntMore { program: self.program_name(node.key.program).into() });
        }
        let (one, mut two) = (seen(first, history), seen(&elsewhere, &renamed));
        if way == 0 {
            self.turn_maps(node.key.program, |again| Ok(seen(&self.follow(node, history, again)?, history) != one))?;
        }
        if one == two {
            return Ok(());
        }
        let is_other = |again| Ok(seen(&self.follow(node, history, again)?, history) != one);
        self.learn_more(node.key.program, drew, way, is_other)?;
        if self.writes_such(node.key.program, drew) && alike_but_for_words(&one, &two) {
            return Ok(());
        }
        for _ in 0..3 {
            let again = self.follow(node, history, Again::AsItWas)?;
            if seen(&again, history) != one {
                return Err(self.not_deterministic(node.key.program, last(history), &first.key, &again.key));
            }
        }
        // Was it the names, or the clock and the random numbers?
        let second = self.follow(node, &renamed, Again::Disguised)?;
        if seen(&second, &renamed) != two {
            two = seen(&second, &renamed);
            if one == two {
                return Err(self.depends_on(clock, node.key.program, last(history), &first.key, &elsewhere.key));
            }
        }
        let renamed = history.renamed(self.naming, way);
        if !any_order && seen(&self.follow(node, &renamed, Again::Disguised)?, &renamed) == one {
            self.orders_of_lists.fetch_max(orders, Ordering::Relaxed);
            return Ok(());
        }
        let told = |landing: Result<Landing, String>| {
            landing.map_or_else(|name| format!("something with the number {name}"), |landing| landing.key.to_string())
        };
        Err(ProgramError::LooksIntoNames {
            program: self.program_name(node.key.program).into(),
            observation: last(history),
            first: told(one),
            second: told(two),
        })
    }

    /// Lets a program on a machine find its hash maps in another order. Where that shows, each client is given an order of its own from then on.
    pub(super) fn turn_maps(
        &self,
        program: u16,
        is_other: impl Fn(Again) -> Result<bool, ProgramError>,
    ) -> Result<(), ProgramError> {
        const ORDERS: u16 = 4;
        let program = &self.programs[usize::from(program)];
        // The first runs that are repeated are enough: what comes in an order comes so again.
        if program.machine.is_none() || program.learnt.has_turned() || !program.learnt.turns_maps() {
            return Ok(());
        }
        for way in 1..=ORDERS {
            if is_other(Again::OtherKeys(way))? && !is_other(Again::AsItWas)? {
                program.learnt.learn_orders();
                return Err(ProgramError::LearntMore { program: program.name().into() });
            }
        }
        Ok(())
    }

    /// Whether a program may write what it makes of random numbers, or on a machine of the time, and go on as it would with others.
    pub(super) fn writes_such(&self, program: u16, drew: bool) -> bool {
        drew || self.programs[program as usize].machine.is_some()
    }

    /// A program has gone on differently elsewhere. Where that teaches how to run it, the search has to begin again.
    pub(super) fn learn_more(
        &self,
        program: u16,
        drew: bool,
        way: u16,
        is_other: impl Fn(Again) -> Result<bool, ProgramError>,
    ) -> Result<(), ProgramError> {
        let program = &self.programs[program as usize];
        let learnt = &program.learnt;
        let can_choose = program.machine.is_some() || heap::can_pin();
        // One that changes by itself may be as it was by chance.
        let by_start =
            || Ok(is_other(Again::OtherStart(way))? && !is_other(Again::AsItWas)? && !is_other(Again::AsItWas)?);
        if !learnt.starts() && can_choose && by_start()? {
            learnt.learn_starts();
        } else if drew && !learnt.draws() && program.machine.is_some() {
            learnt.learn_draws();
        } else {
            return Ok(());
        }
        Err(ProgramError::LearntMore { program: program.name().into() })
    }

    /// What a program logs on its way from node to node; from nowhere: at its start.
    pub fn logged(&self, from: Option<NodeId>, to: NodeId) -> Vec<String> {
        let node = &self.nodes[from.unwrap_or(to) as usize];
        let history = match from {
            None => Some(node.history.clone()),
            Some(_) => {
                let known = node.known.lock().expect("known edges").clone();
                known.iter().find(|known| known.1.to == to).map(|known| self.extended(&node.history, &known.0))
            }
        };
        let end = history.map(|history| self.follow(node, &history, Again::AsItWas));
        end.and_then(Result::ok).map_or_else(Vec::new, |end| end.logged)
    }

    /// Runs all that a search went through once more, the last first. What clients share outside the world shows then, since by now each of
    /// them has done all that it does.
    pub fn run_again(&self) {
        // So many runs in more than the usual ways cost little.
        let mut spare = 500usize;
        for (_, node) in self.nodes.iter().collect::<Vec<_>>().into_iter().rev() {
            let known = node.known.lock().expect("known edges").clone();
            for (key, edge) in known.iter().rev().map(|known| &**known) {
                if self.goes_on().is_err() || !edge.repeated.load(Ordering::Relaxed) {
                    continue;
                }
                let history = self.extended(&node.history, key);
                let was = &self.nodes[edge.to as usize].key;
                let again = self.follow(node, &history, Again::AsItWas).and_then(|end| {
                    let is_told = history.met.numbers() > node.history.met.numbers();
                    let ways = self.ways(node.key.program, spare > 0 && (is_told || drew_ids()));
                    spare = spare.saturating_sub(ways.len().saturating_sub(4));
                    ways.skip(1).try_for_each(|way| self.repeat(node, &history, &end, way))?;
                    self.land(node, &history, end)
                });
                match again {
                    Ok(again) if again.seen(self.naming) == self.seen(edge) && again.sent == edge.sent => {}
                    Ok(again) => self.fail(self.not_deterministic(node.key.program, last(&history), was, &again.key)),
                    Err(error) => self.fail(error),
                }
            }
        }
        self.coalesce();
        self.run_on();
        self.run_outside();
    }

    /// Lets programs on machines that do the same again and again go on with it for long: a time limit, or a last attempt, may end a loop after
    /// more rounds than a search has followed. Time that passes at once, in a pause, ends it in the first.
    fn run_on(&self) {
        const ROUNDS: usize = 1_000;
        const MOST: usize = 8;
        let mut tried = FxHashSet::default();
        // Where searches have gone on, they have seen what comes.
        let is_left = |node: &Node| !node.key.ended && node.known.lock().expect("known edges").is_empty();
        for (_, node) in self.nodes.iter().filter(|(_, node)| is_left(node)) {
            let program = &self.programs[usize::from(node.key.program)];
            let (met, len) = (&node.history.observations, node.history.observations.len());
            let again = (1..=len / 2).find(|round| met[len - round..] == met[len - 2 * round..len - round]);
            let (Some(round), Some(_)) = (again, program.machine) else { continue };
            let round = &met[len - round..];
            if tried.len() == MOST || self.faults.interrupted > 0 || self.goes_on().is_err() {
                return;
            }
            if !tried.insert((node.print, round.to_vec())) {
                continue;
            }
            let (mut short, mut long) = (node.history.clone(), node.history.clone());
            short.observations.truncate(len - round.len());
            (0..ROUNDS).for_each(|_| long.observations.extend_from_slice(round));
            let [before, once, often] =
                [&short, &node.history, &long].map(|history| self.follow(node, history, Again::AsItWas));
            let (Ok(before), Ok(once)) = (before, once) else { continue };
            if before.seen().key != once.seen().key {
                continue;
            }
            let second = match &often {
                Ok(often) if once.seen().key == often.seen().key => continue,
                Ok(often) => often.key.to_string(),
                Err(ProgramError::NotDeterministic { second, .. }) => second.clone(),
                Err(_) => continue,
            };
            let what = format!(
                "after {} it does {}, and after many more rounds of the same {second}: a time limit, or a last attempt, to which no search comes. \
                 Let a time limit strike at once, with .pauses(1), and give a test few attempts",
                last(&node.history),
                once.key
            );
            return self.fail(ProgramError::Limit { program: program.name().into(), what });
        }
    }

    /// What can be seen where an edge leads.
    pub(super) fn seen(&self, edge: &Edge) -> NodeKey {
        seen(&self.nodes[edge.to as usize].key, self.naming, (&edge.seq, &edge.zxid, &edge.who))
    }

    pub(super) fn not_deterministic(
        &self,
        program: u16,
        observation: String,
        first: &NodeKey,
        second: &NodeKey,
    ) -> ProgramError {
        ProgramError::NotDeterministic {
            program: self.program_name(program).into(),
            observation,
            first: first.to_string(),
            second: second.to_string(),
        }
    }

    /// A program that goes on differently with another clock and other random numbers.
    pub(super) fn depends_on(
        &self,
        clock: bool,
        program: u16,
        observation: String,
        first: &NodeKey,
        second: &NodeKey,
    ) -> ProgramError {
        ProgramError::DependsOnSurroundings {
            program: self.program_name(program).into(),
            observation,
            clock,
            first: first.to_string(),
            second: second.to_string(),
        }
    }

    pub(super) fn made_up(&self, program: u16, observation: &str, name: &str) -> ProgramError {
        ProgramError::LooksIntoNames {
            program: self.program_name(program).into(),
            observation: observation.into(),
            first: format!("use of the number {name}"),
            second: "nothing that it had observed holds that number".into(),
        }
    }
}

/// Whether two ends are the same when the words in the second are exchanged for those in the first: what a program does with random numbers is
/// then to make ids of them, and with the time to write it down.
pub(super) fn alike_but_for_words(one: &impl std::fmt::Debug, two: &impl std::fmt::Debug) -> bool {
    alike(&format!("{one:?}"), &format!("{two:?}"), false, &mut Words::default())
}

/// Which word of the second text stands for which of the first. Not the other way round: where the clock stands still, moments are the same that
/// elsewhere are not.
type Words = FxHashMap<String, String>;

fn stands(words: &mut Words, one: &str, two: &str) -> bool {
    words.entry(two.into()).or_insert(one.into()) == one
}

/// What is quoted are words, or more text with quotes of its own: JSON, in which numbers are words as well.
fn alike(one: &str, two: &str, is_json: bool, words: &mut Words) -> bool {
    let numbers = |one: &str, two: &str, words: &mut Words| {
        let runs = |text: &str| {
            text.as_bytes()
                .chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit())
                .map(<[u8]>::to_vec)
                .collect::<Vec<_>>()
        };
        let (one, two) = (runs(one), runs(two));
        one.len() == two.len()
            && one.iter().zip(&two).all(|(one, two)| match one[0].is_ascii_digit() && two[0].is_ascii_digit() {
                true => stands(words, &String::from_utf8_lossy(one), &String::from_utf8_lossy(two)),
                false => one == two,
            })
    };
    let (one, two) = (by_quotes(one), by_quotes(two));
    one.len() == two.len()
        && one.iter().zip(&two).enumerate().all(|(at, (one, two))| {
            let is_word = |text: &str| text.contains(char::is_alphanumeric);
            let has_quotes = |text: &str| text.contains("\\\"");
            match at % 2 {
                // Quotes part words from the rest.
                0 if is_json => numbers(one, two, words),
                0 => one == two,
                _ if !is_word(one) || !is_word(two) => one == two,
                _ if has_quotes(one) && has_quotes(two) => alike(&unescaped(one), &unescaped(two), true, words),
                _ => stands(words, one, two),
            }
        })
}

/// The text in pieces: each second one was quoted.
fn by_quotes(text: &str) -> Vec<&str> {
    let (mut pieces, mut begin, mut escaped) = (Vec::new(), 0, false);
    for (at, byte) in text.bytes().enumerate() {
        if byte == b'"' && !escaped {
            pieces.push(&text[begin..at]);
            begin = at + 1;
        }
        escaped = byte == b'\\' && !escaped;
    }
    pieces.push(&text[begin..]);
    pieces
}

fn unescaped(text: &str) -> String {
    text.replace("\\\"", "\"").replace("\\\\", "\\")
}

/// The last observation of a history, in words.
pub(super) fn last(history: &History) -> String {
    history.observations.last().map_or("its start".into(), ToString::to_string)
}
