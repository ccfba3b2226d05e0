//! `SORT`, which can order the elements of a list or set by the values of other keys.

use std::cmp::Ordering;
use std::collections::VecDeque;

use super::numbers::float;
use super::turn::{Done, Options, Turn, WRONG_TYPE, Within, error, fails, number, syntax};
use super::value::Value;
use super::{Reply, Score};
use overtake_base::names::Data;

pub(super) fn sort(turn: &mut Turn<'_>) -> Done {
    let only_reads = turn.words[0].len() > 4;
    let (mut falls, mut alpha, mut limit, mut by, mut store) = (false, false, (0, -1), None, None);
    let mut gets = Vec::new();
    let mut options = Options(&turn.words[2..]);
    while let Some(option) = options.next() {
        match &*option {
            "ASC" => falls = false,
            "DESC" => falls = true,
            "ALPHA" => alpha = true,
            "LIMIT" => {
                let [start, count] = options.words()?;
                limit = (number(start)?, number(count)?);
            }
            "BY" => by = Some(options.word()?),
            "GET" => gets.push(options.word()?),
            "STORE" if !only_reads => store = Some(options.word()?),
            _ => return syntax(),
        }
    }
    let value = turn.item(turn.key()).map(|item| &item.value);
    let mut items: Vec<Data> = match value {
        None => Vec::new(),
        Some(Value::List(list)) => list.iter().cloned().collect(),
        Some(Value::Set(set)) => set.iter().cloned().collect(),
        Some(Value::Sorted(set)) => set.iter().map(|(_, data)| data.clone()).collect(),
        Some(_) => return fails(WRONG_TYPE),
    };
    let mut stays = by.is_some_and(|by| !by.contains(&b'*'));
    if stays && matches!(value, Some(Value::Set(_))) && (store.is_some() || turn.within == Within::Script) {
        (stays, alpha, by) = (false, true, None);
    }
    if !stays {
        let weigh = |item: Data| {
            let weight = by.map_or_else(|| Some(item.clone()), |by| look_up(turn, by, &item));
            (weight, item)
        };
        let mut weighed: Vec<(Option<Data>, Data)> = items.into_iter().map(weigh).collect();
        let score = |weight: &Option<Data>| match weight {
            None => Some(Score(0.0)),
            // C reads up to a zero, and a number out of nothing.
            Some(weight) => match weight.split(|byte| *byte == 0).next() {
                None | Some([]) => Some(Score(0.0)),
                Some(text) => float(text).map(Score),
            },
        };
        if !alpha && weighed.iter().any(|(weight, _)| score(weight).is_none()) {
            return error("One or more scores can't be converted into double");
        }
        weighed.sort_by(|(a, one), (b, other)| {
            let order = match alpha {
                false => score(a).cmp(&score(b)).then_with(|| one.cmp(other)),
                true => a.cmp(b),
            };
            if falls { order.reverse() } else { order }
        });
        items = weighed.into_iter().map(|(_, item)| item).collect();
    } else if falls && !matches!(value, Some(Value::Set(_))) {
        items.reverse();
    }
    let start = limit.0.clamp(0, items.len() as i64) as usize;
    let count = match limit.1.cmp(&0) {
        Ordering::Less => items.len() - start,
        _ => (limit.1 as usize).min(items.len() - start),
    };
    let items = &items[start..start + count];
    let found: Vec<Option<Data>> = match gets.is_empty() {
        true => items.iter().cloned().map(Some).collect(),
        false => items.iter().flat_map(|item| gets.iter().map(|get| look_up(turn, get, item))).collect(),
    };
    let Some(key) = store else { return Ok(Reply::list(found)) };
    let len = found.len();
    let list: VecDeque<Data> = found.into_iter().map(Option::unwrap_or_default).collect();
    turn.store(key, list, len, (b'l', "sortstore"))
}

/// What stands under the key, or in the field of a hash, that the pattern names for the item.
fn look_up(turn: &Turn<'_>, pattern: &Data, item: &Data) -> Option<Data> {
    if &**pattern == b"#" {
        return Some(item.clone());
    }
    let star = pattern.iter().position(|byte| *byte == b'*')?;
    let arrow = pattern[star..].windows(2).position(|two| two == b"->").map(|at| star + at);
    let arrow = arrow.filter(|at| at + 2 < pattern.len());
    let key = [&pattern[..star], item, &pattern[star + 1..arrow.unwrap_or(pattern.len())]].concat();
    let key = Data::from(key);
    match arrow {
        None => turn.read::<Data>(&key).ok()?.cloned(),
        Some(at) => turn.read::<std::collections::BTreeMap<_, _>>(&key).ok()??.get(&pattern[at + 2..]).cloned(),
    }
}
