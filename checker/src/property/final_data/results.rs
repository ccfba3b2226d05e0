//! Declared results, which must be those of a serial order as in Line-Up (Burckhardt et al., PLDI 2010).

use super::pattern::{Pattern, unpaired};

/// The results of one client that has succeeded.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Returned {
    /// The first slot of the clients that are interchangeable with it.
    pub group: usize,
    pub pattern: Pattern,
    pub texts: Vec<String>,
}

impl Returned {
    pub fn new(group: usize, texts: &[String]) -> Self {
        let pattern = Pattern::List(texts.iter().map(|text| Pattern::text(text)).collect());
        Self { group, pattern, texts: texts.into() }
    }
}

/// Whether each client of a run has the results of a different client of the serial order.
pub(super) fn fit(actual: &[Returned], serial: &[Returned], slack: u64) -> bool {
    let fits =
        |own: &Returned, other: &Returned| own.group == other.group && other.pattern.matches(&own.pattern, slack);
    unpaired(actual, serial, fits).0.is_empty()
}

/// Says who has returned what, as in `both clients returned 'paid out 80'`. There are `clients` in all.
pub(super) fn describe(results: &[(&str, &[String])], clients: usize) -> String {
    match results {
        [] => "no client returned anything".into(),
        [(_, first), rest @ ..] if results.len() == clients && clients > 1 && rest.iter().all(|it| it.1 == *first) => {
            let all = if clients == 2 { "both".into() } else { format!("all {clients}") };
            format!("{all} clients returned {}", quoted(first))
        }
        _ => {
            let each = results.iter().map(|(name, texts)| format!("{name} returned {}", quoted(texts)));
            each.collect::<Vec<_>>().join(" and ")
        }
    }
}

pub(super) fn quoted(texts: &[String]) -> String {
    match texts {
        [] => "nothing".into(),
        texts => texts.iter().map(|text| format!("'{text}'")).collect::<Vec<_>>().join(", then "),
    }
}
