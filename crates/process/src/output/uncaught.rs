//! Recognises a runtime's report that a thread or a task has died of an exception. The process goes on, so standard
//! error is the only evidence.

use super::MAX_LINE;

const TRACEBACK: &str = "Traceback (most recent call last):";
/// Python writes one of these between the tracebacks of a cause and of its effect.
const CHAINS: [&str; 2] = ["During handling of the above exception", "The above exception was the direct cause"];
/// `asyncio` names the task or callback before the traceback.
const CONTEXTS: [&str; 2] = ["future: <", "handle: <"];

/// Follows the lines of standard error.
#[derive(Clone, Default)]
pub struct Reports {
    /// The first line of the report that is being read.
    heading: String,
    stage: Stage,
}

#[derive(Clone, Copy, Default)]
enum Stage {
    #[default]
    Outside,
    /// The line was a heading only if a traceback follows.
    Announced,
    /// The next line that is no part of a traceback names the exception.
    BeforeException,
    /// A traceback may follow.
    AfterContext,
    /// The exception may turn out to be the cause of another.
    AfterException,
}

impl Reports {
    /// Sets `first` to the first report, and adds the exception to it when that follows.
    pub fn read(&mut self, line: &str, first: &mut Option<String>) {
        let starts = |texts: [&str; 2]| texts.iter().any(|text| line.starts_with(text));
        if let Some((heading, has_exception)) = heading(line) {
            self.stage = if has_exception || first.is_some() { Stage::Outside } else { Stage::BeforeException };
            self.heading = heading.trim_end_matches(':').chars().take(MAX_LINE).collect();
            first.get_or_insert_with(|| self.heading.clone());
            return;
        }
        // `multiprocessing` names the process.
        if first.is_none()
            && line.strip_prefix("Process ").is_some_and(|name| name.ends_with(':') && !name.contains(' '))
        {
            (self.stage, self.heading) =
                (Stage::Announced, line.trim_end_matches(':').chars().take(MAX_LINE).collect());
            return;
        }
        self.stage = match self.stage {
            Stage::Announced if line == TRACEBACK => Stage::BeforeException,
            stage if line.is_empty() || line.starts_with(' ') => stage,
            Stage::BeforeException | Stage::AfterContext if line == TRACEBACK => Stage::BeforeException,
            Stage::BeforeException => {
                *first = Some(format!("{}: {}", self.heading, line.chars().take(MAX_LINE).collect::<String>()));
                if starts(CONTEXTS) { Stage::AfterContext } else { Stage::AfterException }
            }
            Stage::AfterException if starts(CHAINS) => Stage::BeforeException,
            _ => Stage::Outside,
        };
    }
}

/// The beginning of a report, which may follow an unfinished line, and whether it names the exception. The exit code
/// shows the death of the main thread.
fn heading(line: &str) -> Option<(&str, bool)> {
    let from = |start: &str| line.find(start).map(|at| &line[at..]);
    let java = from("Exception in thread \"").filter(|it| !it.starts_with("Exception in thread \"main\""));
    let gevent = from("<").filter(|it| {
        let is_name = |text: &str| text.chars().all(|c| c.is_alphanumeric() || c == '_');
        it.rsplit_once("> failed with ").is_some_and(|(greenlet, error)| greenlet.contains(" at 0x") && is_name(error))
    });
    let others = [
        // Python's `threading`, `_thread` and `asyncio`.
        from("Exception in thread ").filter(|it| it.ends_with(':') && !it.starts_with("Exception in thread \"")),
        from("Exception ignored in thread started by"),
        from("Task exception was never retrieved").or(from("Future exception was never retrieved")),
        from("Exception in callback ").filter(|it| it.contains('(')),
        // Python's `socketserver`.
        from("Exception occurred during processing of request"),
        // Ruby.
        from("#<Thread:").filter(|it| it.contains("terminated with exception")),
        // Rust.
        from("thread '").filter(|it| it.contains(" panicked at ") && !it.starts_with("thread 'main'")),
    ];
    java.or(gevent).map(|it| (it, true)).or(others.into_iter().flatten().next().map(|it| (it, false)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(text: &str) -> Option<String> {
        let (mut reports, mut first) = (Reports::default(), None);
        text.lines().for_each(|line| reports.read(line, &mut first));
        first
    }

    #[test]
    fn a_report_has_its_exception_and_may_follow_other_text() {
        let (python, stack) = ("Exception in thread Thread-1 (work)", format!("{TRACEBACK}\n  File \"a.py\"\n"));
        let (task, rust) = ("Task exception was never retrieved", "thread '<unnamed>' (7) panicked at a.rs:3:5");
        for (heading, rest, exception) in [
            (python, format!(":\n{stack}ValueError: boom"), ": ValueError: boom"),
            (python, format!(":\n{stack}OSError\n\n{}:\n\n{stack}KeyError: 1", CHAINS[0]), ": KeyError: 1"),
            (task, format!("\nfuture: <Task finished>\n{stack}KeyError: 1"), ": KeyError: 1"),
            ("Exception occurred during processing of request from 'a'", format!("\n{stack}OSError"), ": OSError"),
            (rust, ":\nlost\nnote: run with `RUST_BACKTRACE=1`".into(), ": lost"),
            ("Exception in thread \"Thread-0\" java.lang.IllegalStateException: closed", String::new(), ""),
            ("<Greenlet at 0x7f12: work> failed with KeyError", String::new(), ""),
        ] {
            for prefix in ["", "working... "] {
                let text = format!("{prefix}{heading}{rest}\ndone\n{stack}Handled");
                assert_eq!(report(&text), Some(format!("{heading}{exception}")));
            }
        }
    }

    #[test]
    fn the_name_of_a_process_is_a_heading_only_before_a_traceback() {
        let died = format!("Process Process-1:\n{TRACEBACK}\n  File \"a.py\"\nTypeError");
        assert_eq!(report(&died).unwrap(), "Process Process-1: TypeError");
        assert_eq!(report(&format!("Process payment failed:\n{TRACEBACK}\nHandled")), None);
        assert_eq!(report(&format!("Process list:\nnone\n{TRACEBACK}\nHandled")), None);
    }

    #[test]
    fn other_lines_are_no_reports() {
        for line in [
            "Exception in thread \"main\" java.lang.Error",
            "... thread 'main' panicked at a.rs:1:1:",
            "probe <cache> failed with a miss, going on",
            "probe <cache> failed with Timeout",
            "Exception in thread pool, retrying",
        ] {
            assert_eq!(report(line), None, "{line}");
        }
    }
}
