//! Every acknowledged change is applied exactly once, and nothing else is.
//!
//! Clients record their results in marks: `acknowledged` is the amount that was confirmed, and `unknown` the amount for
//! which no reply arrived. An amount is applied entirely or not at all. If each client uses its own decimal place
//! ([`amount_of`]), a lost change cannot be hidden by a duplicated one.

use overtake_sim::stores::{StoredValue, documents};
use overtake_sim::world::{ClientView, View};

use super::{Property, Requirement};

/// The numeric value of a mark, or 0 if it is not set.
pub fn number(client: &ClientView<'_>, mark: &'static str) -> i64 {
    client.shown(mark).and_then(|text| text.parse().ok()).unwrap_or(0)
}

/// The amount for the client at an index: 1, 10, 100, … Its digit in a sum shows how often it was applied.
pub fn amount_of(place: usize) -> i64 {
    10_i64.pow(place as u32)
}

/// In a quiescent state, the value has changed by all acknowledged amounts plus any subset of the unknown ones. A
/// crashed client loses its marks, so its [amount](amount_of) counts as unknown.
pub fn ledger(
    name: &'static str,
    source: &'static str,
    initial: i64,
    value: impl Fn(&View<'_>) -> i64 + Send + Sync + 'static,
) -> Property {
    Property::at_rest(name, source, move |view| {
        let acknowledged = view.clients().map(|client| number(&client, "acknowledged")).sum::<i64>();
        let unknown = view.clients().map(|client| match client.is_crashed() {
            true => amount_of(client.slot()),
            false => number(&client, "unknown"),
        });
        let unknown: Vec<i64> = unknown.filter(|amount| *amount != 0).collect();
        judged(value(view) - initial, acknowledged, &unknown)
    })
    .even_without(&["unknown"])
}

/// Whether the effect is what was acknowledged and some of what is unknown, each as a whole.
fn judged(effect: i64, acknowledged: i64, unknown: &[i64]) -> Result<(), String> {
    let sums = unknown
        .iter()
        .fold(vec![acknowledged], |sums, amount| sums.iter().flat_map(|sum| [*sum, sum + amount]).collect());
    if sums.contains(&effect) {
        return Ok(());
    }
    let all: i64 = unknown.iter().sum();
    let told = if all != 0 { format!(", unknown ones to {all}") } else { String::new() };
    let wrong = match effect {
        less if less < acknowledged => format!("{} lost", acknowledged - effect),
        more if more > acknowledged + all => format!("{} too many", effect - acknowledged - all),
        _ => "this is not each change once".into(),
    };
    Err(format!("acknowledged additions come to {acknowledged}{told}, and the value has grown by {effect}: {wrong}"))
}

/// No two documents in the collection have the same values in these fields. Documents without the fields are ignored.
pub fn no_duplicates(
    name: &'static str,
    source: &'static str,
    collection: &'static str,
    fields: &'static [&'static str],
) -> Property {
    Property::always(name, source, move |view| {
        let values = |document: &StoredValue| {
            fields.iter().map(|field| document.at(field).cloned()).collect::<Option<_>>().map(StoredValue::List)
        };
        let store = view.stores().documents.as_ref().expect("the world has a document store");
        let all: Vec<_> = store.all(collection).iter().filter_map(values).collect();
        // As in a unique index, 1, 1i64 and 1.0 are equal.
        match all.iter().enumerate().any(|(i, values)| all[..i].iter().any(|earlier| documents::same(earlier, values)))
        {
            false => Ok(()),
            true => Err(format!("two documents of {collection} with the same {}", fields.join(" and "))),
        }
    })
    .seen_to_fail()
    .requires(Requirement::Documents)
}

/// No deadlock: transactions never wait for each other's rows in a cycle.
pub fn no_cycle_of_waits() -> Property {
    use overtake_sim::names::{slot_of, who};
    use overtake_sim::stores::Call;
    Property::always("no cycle of waits", "no cycle in the wait-for graph", |view| {
        let store = view.stores().documents.as_ref().expect("the world has a document store");
        // For whom a client waits, and with which call.
        let waits: Vec<Option<(usize, String)>> = view
            .clients()
            .map(|client| {
                client.unanswered().find_map(|call| {
                    let Call::Documents(request) = &call else { return None };
                    let (holder, _) = store.blocked_by(who(client.slot(), 0), request)?;
                    Some((slot_of(holder), call.to_string()))
                })
            })
            .collect();
        for start in 0..waits.len() {
            let (mut at, mut told) = (start, Vec::new());
            while let Some((holder, call)) = &waits[at] {
                let (waiter, owner) = (view.client(at), view.client(*holder));
                told.push(format!("{} waits for {} ({call})", waiter.name(), owner.name()));
                at = *holder;
                if at == start {
                    return Err(told.join(", and "));
                }
                if told.len() > waits.len() {
                    break;
                }
            }
        }
        Ok(())
    })
    .seen_to_fail()
    .requires(Requirement::Documents)
}

#[cfg(test)]
mod tests {
    use super::{amount_of, judged};

    #[test]
    fn what_is_lost_is_not_made_up_for_by_what_is_in_twice() {
        let all = amount_of(0) + amount_of(1) + amount_of(2);
        assert_eq!(judged(all, all, &[]), Ok(()));
        // Of three changes one is lost and one is in twice.
        assert!(judged(2 * amount_of(0) + amount_of(2), all, &[]).is_err());
        assert!(judged(amount_of(0) + 2 * amount_of(1), all, &[]).is_err());
    }

    #[test]
    fn what_is_unknown_is_in_as_a_whole_or_not_at_all() {
        assert_eq!(judged(10, 10, &[1, 100]), Ok(()));
        assert_eq!(judged(110, 10, &[1, 100]), Ok(()));
        assert_eq!(
            judged(12, 10, &[1, 100]),
            Err("acknowledged additions come to 10, unknown ones to 101, and the value has grown by 12: this is not each change once".into())
        );
        assert_eq!(
            judged(9, 10, &[1]),
            Err("acknowledged additions come to 10, unknown ones to 1, and the value has grown by 9: 1 lost".into())
        );
        assert_eq!(
            judged(12, 10, &[1]),
            Err("acknowledged additions come to 10, unknown ones to 1, and the value has grown by 12: 1 too many"
                .into())
        );
    }
}
