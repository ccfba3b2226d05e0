//! Shows progress on standard error: an updating line on a terminal, and periodic lines otherwise.
//!
//! The packages capture that stream, and show the progress themselves. They set [`VARIABLE`] to get it in marked lines.

use std::io::{IsTerminal, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use overtake_checker::output::escape;
use overtake_checker::search::{Progress, now_and_then};
use overtake_sim::program::runs_so_far;

use super::plan_log;
use super::screen::{bytes, grouped, warn};

/// How often the line is drawn.
const EVERY: Duration = Duration::from_millis(120);

/// `live` asks for a marked line each second, and `log` for lines at growing intervals.
const VARIABLE: &str = "OVERTAKE_PROGRESS";
/// Starts a marked line. No other output has this control character, because users' text is escaped.
const MARK: char = '\x1e';
/// The first and the longest interval between marked lines.
const LIVE: [Duration; 2] = [Duration::from_secs(1); 2];
/// Some CI services kill a job that prints nothing for ten minutes.
const LOG: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(300)];

/// Shows one progress line for all running searches.
pub(super) struct Watcher {
    shared: Arc<Shared>,
    thread: Option<(Sender<()>, JoinHandle<()>)>,
}

struct Shared {
    running: Mutex<Vec<(usize, String, Arc<Progress>)>>,
    done: AtomicUsize,
    of: usize,
}

impl Watcher {
    /// Starts to show progress for this number of searches.
    pub fn new(of: usize) -> Self {
        let shared = Arc::new(Shared { running: Mutex::default(), done: AtomicUsize::new(0), of });
        let (over, is_over) = channel();
        let thread = std::thread::spawn({
            let shared = shared.clone();
            move || match std::env::var(VARIABLE).as_deref() {
                Ok("live") => mark(&shared, &is_over, LIVE),
                Ok("log") => mark(&shared, &is_over, LOG),
                _ if std::io::stderr().is_terminal() && !plan_log::is_printed() => show(&shared, &is_over),
                _ => now_and_then(&is_over, || line(&shared).into_iter().for_each(|(line, _)| warn(line))),
            }
        });
        Self { shared, thread: Some((over, thread)) }
    }

    /// A search has started.
    pub fn started(&self, place: usize, name: &str, progress: &Arc<Progress>) {
        let entry = (place, escape::terminal(name), progress.clone());
        self.shared.running.lock().expect("running").push(entry);
    }

    /// A search has ended.
    pub fn done(&self, place: usize) {
        self.shared.done.fetch_add(1, Ordering::Relaxed);
        let mut running = self.shared.running.lock().expect("running");
        running.retain(|(other, ..)| *other != place);
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        if let Some((over, thread)) = self.thread.take() {
            drop(over);
            let _ = thread.join();
        }
    }
}

fn show(shared: &Shared, is_over: &Receiver<()>) {
    let style = ProgressStyle::with_template("{spinner} {wide_msg}").expect("a template");
    let bar = ProgressBar::new_spinner().with_style(style);
    while is_over.recv_timeout(EVERY) == Err(RecvTimeoutError::Timeout) {
        if let Some((line, states)) = line(shared) {
            bar.set_position(states as u64);
            bar.set_message(format!("{line}, {}/s", grouped(bar.per_sec() as usize)));
        }
    }
    bar.finish_and_clear();
}

/// Writes marked lines, and doubles the interval after each.
fn mark(shared: &Shared, is_over: &Receiver<()>, [mut interval, longest]: [Duration; 2]) {
    let start = Instant::now();
    while is_over.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
        if let Some((counts, _)) = counts(shared) {
            let line = format!("{MARK}{} s, {counts}\n", start.elapsed().as_secs());
            let _ = std::io::stderr().write_all(line.as_bytes());
        }
        interval = (2 * interval).min(longest);
    }
}

/// The progress line and the number of states, or `None` while no search runs.
fn line(shared: &Shared) -> Option<(String, usize)> {
    let (counts, states) = counts(shared)?;
    let running = shared.running.lock().expect("running");
    let names: Vec<&str> = running.iter().map(|(_, name, _)| name.as_str()).collect();
    let done = match shared.of {
        0 | 1 => String::new(),
        of => format!("{}/{of} ", shared.done.load(Ordering::Relaxed)),
    };
    Some((format!("{done}{}: {counts}", names.join(" + ")), states))
}

/// Like [`line()`], without the names of the searches.
fn counts(shared: &Shared) -> Option<(String, usize)> {
    let running = shared.running.lock().expect("running");
    let sum = |field: fn(&Progress) -> &AtomicUsize| -> usize {
        let numbers = running.iter().map(|(.., p)| field(p).load(Ordering::Relaxed));
        numbers.sum()
    };
    let (states, frontier, held) = (sum(|p| &p.states), sum(|p| &p.frontier), sum(|p| &p.bytes));
    let depth = running.iter().map(|(.., p)| p.depth.load(Ordering::Relaxed)).max()?;
    let (seen, frontier, held) = (grouped(states), grouped(frontier), bytes(held));
    // This number also rises while clients are verified or run at random.
    let runs =
        Some(runs_so_far()).filter(|runs| *runs > 0).map_or(String::new(), |runs| format!("{} runs, ", grouped(runs)));
    Some((format!("{runs}{seen} states, depth {depth}, frontier {frontier}, {held}"), states))
}
