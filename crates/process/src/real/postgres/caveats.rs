//! Finds what a stock server cannot repeat. No SQL is parsed, so a word counts wherever a client has sent it.
//!
//! A caveat never confirms a trace. It only turns a difference into a step that cannot be forced.

pub const CLOCK: &str = "the SQL reads the clock, which a stock server takes from the machine";
const TIMERS: &str = "the client sets a timeout, which follows the real clock";
const RANDOM: &str = "the SQL draws random values";
const INTERNALS: &str = "the SQL reads ids of processes or transactions, or other internals";

/// A `*` stands for the rest of a word.
const WORDS: [(&str, &str); 4] = [
    (CLOCK, "now current_timestamp current_date current_time localtime* *_timestamp timeofday age uuidv7"),
    (TIMERS, "*_timeout"),
    (RANDOM, "random random_normal gen_random_* gen_salt uuid_generate_* uuidv4 tablesample array_shuffle pgp_*"),
    (
        INTERNALS,
        "pg_backend_pid pg_blocking_pids pg_cancel_backend pg_terminate_backend pg_locks pg_stat_* txid_* pg_current_* \
         pg_export_snapshot pg_postmaster_start_time pg_prepared_statements xmin xmax ctid",
    ),
];

/// The reasons for which these bytes may have another effect on a stock server.
pub fn of(request: &[u8]) -> impl Iterator<Item = &'static str> {
    let text = String::from_utf8_lossy(request).to_ascii_lowercase();
    let matches = move |pattern: &str| {
        let is_word = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let (is_open_before, is_open_after) = (pattern.starts_with('*'), pattern.ends_with('*'));
        text.match_indices(pattern.trim_matches('*')).any(|(at, found)| {
            let (before, after) = (&text[..at], &text[at + found.len()..]);
            // This one is also a common name for a column.
            let fits = pattern != "age" || after.trim_start().starts_with('(');
            fits && (is_open_before || !before.ends_with(is_word)) && (is_open_after || !after.starts_with(is_word))
        })
    };
    WORDS.into_iter().filter(move |(_, words)| words.split(' ').any(&matches)).map(|(why, _)| why)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_words_count() {
        let of = |sql: &str| of(sql.as_bytes()).collect::<Vec<_>>();
        assert_eq!(of("SELECT NOW(), gen_random_uuid()"), [CLOCK, RANDOM]);
        assert_eq!(of("set lock_timeout = 5"), [TIMERS]);
        assert!(of("select known, age from snow for update nowait").is_empty());
    }
}
