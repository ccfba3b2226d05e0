//! Requests as they are written in cases.

use overtake_recipes::client::stores::documents::{Change, Filter, Op, Request, Returning, Sort};
use overtake_recipes::client::stores::{Isolation, Value};
use overtake_sim::stores::documents::language::{self, Refused};

use super::json;

/// Reads a request: `update c {a: 1} {$set: {b: 2}} upsert`, with `t1`, `#7` or `replica` in front.
pub fn request(text: &str) -> Result<Request, String> {
    let (mut transaction, mut operation, mut secondary) = (None, None, false);
    let mut rest = text.trim();
    let verb = loop {
        let (word, behind) = rest.split_once(' ').unwrap_or((rest, ""));
        rest = behind.trim_start();
        if word == "replica" {
            secondary = true;
        } else if let Some(number) = word.strip_prefix('t').and_then(|number| number.parse().ok()) {
            transaction = Some(number);
        } else if let Some(number) = word.strip_prefix('#').and_then(|number| number.parse().ok()) {
            operation = Some(number);
        } else {
            break word;
        }
    };
    let (collection, op) = operation_of(verb, rest)?;
    Ok(Request { collection, op, transaction, operation, secondary })
}

/// The filter of an operation; an *and* of nothing where it is malformed, which the store refuses by itself.
fn filter(value: Value) -> Result<Filter, String> {
    match language::filter(value) {
        Err(Refused::Malformed(_)) => Ok(Filter::And(Vec::new())),
        filter => filter.map_err(|refused| format!("{refused:?}")),
    }
}

/// The changes of an update; none where it holds no operators, which the store refuses by itself.
fn changes(value: Value) -> Result<Vec<Change>, String> {
    match language::changes(value) {
        Err(Refused::Malformed(_)) => Ok(Vec::new()),
        changes => changes.map_err(|refused| format!("{refused:?}")),
    }
}

fn operation_of(verb: &str, rest: &str) -> Result<(&'static str, Op), String> {
    let isolation = |word| match word {
        "read-committed" => Ok(Isolation::ReadCommitted),
        "snapshot" => Ok(Isolation::Snapshot),
        "serialisable" => Ok(Isolation::Serialisable),
        other => Err(format!("`{other}` is no isolation")),
    };
    match verb {
        "begin" => return Ok(("c", Op::Begin(isolation(rest)?))),
        "commit" => return Ok(("c", Op::Commit)),
        "abort" => return Ok(("c", Op::Abort)),
        _ => {}
    }
    let (name, mut rest) = rest.split_once(' ').ok_or("a collection and more")?;
    let collection = ["c", "d", "baskets", "payments", "users"].into_iter().find(|known| *known == name);
    let collection = collection.ok_or_else(|| format!("`{name}` is no collection here"))?;
    let mut values = Vec::new();
    while rest.starts_with('{') {
        let (value, behind) = json::value(rest)?;
        values.push(value);
        rest = behind.trim_start();
    }
    let words: Vec<_> = rest.split_whitespace().collect();
    let sorted = words.iter().find_map(|word| word.strip_prefix("by:"));
    let sort =
        sorted.map(|field| Sort(vec![(field.trim_start_matches('-').to_owned().into(), field.starts_with('-'))]));
    let upsert = words.contains(&"upsert");
    let returning = if words.contains(&"new") { Returning::After } else { Returning::Before };
    let mut values = values.into_iter();
    let mut next = || values.next().ok_or("a document is missing".to_owned());
    let op = match verb {
        "find" => Op::Find(filter(next()?)?, sort),
        "find-one" => Op::FindOne(filter(next()?)?),
        "lock" => Op::FindForUpdate(filter(next()?)?),
        "count" => Op::Count(filter(next()?)?),
        "insert" => Op::Insert(next()?),
        "replace" => Op::Replace(filter(next()?)?, next()?, upsert),
        "update" => Op::UpdateOne(filter(next()?)?, changes(next()?)?, upsert),
        "update-many" => Op::UpdateMany(filter(next()?)?, changes(next()?)?),
        "legacy-update" => Op::LegacyUpdate(filter(next()?)?, next()?, upsert),
        "find-and-modify" => Op::FindAndModify(filter(next()?)?, sort, changes(next()?)?, returning, upsert),
        "find-and-delete" => Op::FindAndDelete(filter(next()?)?, sort),
        "delete" => Op::DeleteOne(filter(next()?)?),
        "delete-many" => Op::DeleteMany(filter(next()?)?),
        other => return Err(format!("`{other}` is no operation")),
    };
    Ok((collection, op))
}
