//! Declared results, which must be those of a serial order as in Line-Up (Burckhardt et al., PLDI 2010).

use overtake_sim::world::identified::{Identified, mask_ids};

use super::matching::unpaired;
use super::pattern::{Pattern, Tolerance};

/// The results of one client that has succeeded, or one effect.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Returned {
    /// The first slot of the clients that are interchangeable with it.
    pub group: usize,
    pub pattern: Pattern,
    /// For messages.
    pub texts: Vec<String>,
}

impl Returned {
    pub fn new(group: usize, texts: &[Identified]) -> Self {
        let pattern = Pattern::List(texts.iter().map(|text| Pattern::text(&text.0)).collect());
        Self { group, pattern, texts: texts.iter().map(|text| mask_ids(&text.0)).collect() }
    }

    /// It does not matter which client has an effect.
    pub fn effect(text: &Identified) -> Self {
        Self::new(0, std::slice::from_ref(text))
    }

    pub fn shown_as(self, texts: &[String]) -> Self {
        Self { texts: texts.into(), ..self }
    }
}

/// Whether each client of a run has the results of a different client of the serial order.
pub(super) fn fit(actual: &[Returned], serial: &[Returned], tolerance: Tolerance<'_>) -> bool {
    let fits =
        |own: &Returned, other: &Returned| own.group == other.group && other.pattern.matches(&own.pattern, tolerance);
    unpaired(actual, serial, fits).0.is_empty()
}

/// Says who has returned what, as in `both clients returned 'paid out 80'`. There are `clients` in all.
pub(crate) fn describe(results: &[(&str, &[String])], clients: usize) -> String {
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

/// Says what the clients of a serial order return, as in `'paid', then 'refused'`. Those that fail have no results.
pub(super) fn in_turn(results: &[Returned], clients: usize) -> String {
    let each = results
        .iter()
        .map(|it| if it.texts.len() > 1 { format!("({})", quoted(&it.texts)) } else { quoted(&it.texts) });
    let mut parts = vec![each.collect::<Vec<_>>().join(", then ")];
    match clients - results.len() {
        0 => {}
        1 => parts.push("1 client fails".into()),
        failures => parts.push(format!("{failures} clients fail")),
    }
    parts.retain(|part| !part.is_empty());
    parts.join("; ")
}
