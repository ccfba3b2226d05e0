//! Recognises a runtime's report that a thread or a task has died of an exception. The process goes on, so standard
//! error is the only evidence.

/// How the report begins, and a text that it contains after that.
const REPORTS: [(&str, &str); 7] = [
    // Java, and Python's `threading`.
    ("Exception in thread ", ""),
    // Python's `_thread` and `asyncio`.
    ("Exception ignored in thread", ""),
    ("", "exception was never retrieved"),
    ("", "Exception in callback "),
    // gevent.
    ("", "> failed with "),
    // Ruby.
    ("#<Thread:", "terminated with exception"),
    // Rust.
    ("thread '", " panicked at "),
];

/// The exit code shows the death of the main thread.
const MAIN_THREAD: [&str; 2] = ["Exception in thread \"main\"", "thread 'main'"];

/// The report in a line of standard error, if it is one.
pub fn report(line: &str) -> Option<String> {
    let is_report = REPORTS.iter().any(|(start, text)| line.strip_prefix(start).is_some_and(|it| it.contains(text)));
    (is_report && !MAIN_THREAD.iter().any(|start| line.starts_with(start))).then(|| line.trim_end_matches(':').into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_death_of_another_thread_is_a_report() {
        for line in [
            "Exception in thread Thread-1 (work):",
            "Exception in thread \"Thread-0\" java.lang.IllegalStateException: closed",
            "ERROR:asyncio:Task exception was never retrieved",
            "thread '<unnamed>' (7) panicked at src/main.rs:3:5:",
        ] {
            assert!(report(line).is_some(), "{line}");
        }
        for line in ["Exception in thread \"main\" java.lang.Error", "thread 'main' panicked at a.rs:1:1:", "retrying"]
        {
            assert_eq!(report(line), None);
        }
    }
}
