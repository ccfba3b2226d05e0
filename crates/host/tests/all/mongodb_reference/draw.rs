//! Random commands to a collection `c`.

use bson::{Bson, Document, doc};
use overtake_sim::time::Rng;

fn field(rng: &mut Rng) -> &'static str {
    rng.pick(&["a", "a", "b", "b", "l", "l.0", "l.x", "d", "d.x", "d.y"])
}

fn scalar(rng: &mut Rng) -> Bson {
    match rng.below(12) {
        0 => Bson::Null,
        1 => true.into(),
        2 => Bson::Int64(rng.below(4) as i64),
        3 => (rng.below(6) as f64 / 2.0).into(),
        4 | 5 => rng.pick(&["x", "y", ""]).into(),
        6 => bson::DateTime::from_millis(rng.below(3) as i64).into(),
        _ => Bson::Int32(rng.below(5) as i32 - 1),
    }
}

fn value(rng: &mut Rng) -> Bson {
    match rng.below(8) {
        0 => (0..rng.below(4)).map(|_| scalar(rng)).collect::<Vec<_>>().into(),
        1 => (0..rng.below(3)).map(|_| doc! { "x": scalar(rng) }.into()).collect::<Vec<Bson>>().into(),
        2 => doc! { "x": scalar(rng) }.into(),
        3 => doc! { "x": scalar(rng), "y": scalar(rng) }.into(),
        _ => scalar(rng),
    }
}

fn document(rng: &mut Rng) -> Document {
    let mut document = Document::new();
    if rng.chance(0.8) {
        document.insert("_id", rng.below(8) as i32);
    }
    for field in ["a", "b", "l", "d"] {
        if rng.chance(0.6) {
            document.insert(field, value(rng));
        }
    }
    document
}

fn values(rng: &mut Rng) -> Vec<Bson> {
    (0..rng.below(4)).map(|_| value(rng)).collect()
}

fn condition(rng: &mut Rng) -> Bson {
    match rng.below(18) {
        0 => doc! { "$ne": value(rng) },
        1 => doc! { "$lt": value(rng) },
        2 => doc! { "$lte": value(rng) },
        3 => doc! { "$gt": value(rng) },
        4 => doc! { "$gte": value(rng), "$lt": value(rng) },
        5 => doc! { "$in": values(rng) },
        6 => doc! { "$nin": values(rng) },
        7 => doc! { "$exists": rng.chance(0.5) },
        8 => doc! { "$not": { "$gt": value(rng) } },
        9 => doc! { "$size": rng.below( 3) as i32 },
        10 => doc! { "$all": values(rng) },
        11 => doc! { "$elemMatch": { "$gte": scalar(rng) } },
        12 => doc! { "$elemMatch": { "x": scalar(rng) } },
        _ => return value(rng),
    }
    .into()
}

fn filter(rng: &mut Rng) -> Document {
    match rng.below(12) {
        0 => doc! {},
        1 => doc! { "$or": [filter(rng), filter(rng)] },
        2 => doc! { "$and": [filter(rng), filter(rng)] },
        3 => doc! { "$nor": [filter(rng)] },
        4 => doc! { "$expr": { rng.pick(&["$eq", "$lt", "$gte"]): ["$a", scalar(rng)] } },
        5..=7 => doc! { "_id": rng.below( 8) as i32 },
        8 if rng.chance(0.5) => doc! { "a": condition(rng), "_id": { "$gt": rng.below( 8) as i32 } },
        8 => {
            let mut filter = doc! { "a": condition(rng) };
            filter.insert(field(rng), condition(rng));
            filter
        }
        _ => doc! { field(rng): condition(rng) },
    }
}

/// A filter, and whether a document is made of it if there is none. What a real server makes of a filter of many parts depends on its optimiser,
/// and of two equalities it takes either first.
fn wanted(rng: &mut Rng) -> (Document, bool) {
    if rng.chance(0.6) {
        return (filter(rng), false);
    }
    let of = match rng.below(5) {
        0 => doc! { "_id": rng.below( 8) as i32 },
        1 => doc! { "_id": rng.below( 8) as i32, "b": condition(rng) },
        2 => doc! { "$and": [{ "a": value(rng) }, { "d.x": { "$gt": scalar(rng) } }] },
        _ => doc! { field(rng): condition(rng) },
    };
    (of, true)
}

fn change(rng: &mut Rng) -> (&'static str, Bson) {
    match rng.below(21) {
        0..=3 => ("$set", value(rng)),
        4..=6 => ("$inc", rng.pick(&[&Bson::Int32(1), &Bson::Int32(-2), &Bson::Int64(1), &Bson::Double(0.5)]).clone()),
        7 => ("$mul", Bson::Int32(2)),
        8 => ("$unset", "".into()),
        9 => ("$push", value(rng)),
        10 => (
            "$push",
            {
                let (new, place) = (rng.below(1 << 30) as i32, rng.pick(&[0, 100]));
                let size = 1 + rng.below(3) as i32;
                doc! { "$each": [new], "$position": place, "$slice": if rng.chance(0.5) { size } else { -size } }
            }
            .into(),
        ),
        11 => ("$push", doc! { "$each": values(rng), "$position": rng.below( 5) as i32 - 2 }.into()),
        12 => ("$addToSet", value(rng)),
        13 => ("$addToSet", doc! { "$each": values(rng) }.into()),
        14 => ("$pull", if rng.chance(0.5) { scalar(rng) } else { doc! { "$gte": scalar(rng) }.into() }),
        15 => ("$pullAll", values(rng).into()),
        16 => ("$pop", rng.pick(&[1, -1]).into()),
        17 => ("$rename", rng.pick(&["a", "b", "new", "d.z"]).into()),
        18 => ("$min", value(rng)),
        19 => ("$setOnInsert", value(rng)),
        _ => ("$max", value(rng)),
    }
}

fn expression(rng: &mut Rng) -> Bson {
    let other = rng.pick(&["$a", "$b", "$l", "$d", "$d.x", "$l.x", "$missing", "$$ROOT"]);
    match rng.below( 15) {
        13 => doc! { "$dateAdd": { "startDate": other, "unit": rng.pick(&["week", "millisecond"]), "amount": scalar(rng) } },
        0 => doc! { "$add": [other, 1] },
        1 => doc! { "$subtract": [other, scalar(rng)] },
        2 => doc! { "$multiply": ["$a", scalar(rng)] },
        3 => doc! { "$cond": [{ "$gt": [other, scalar(rng)] }, "$a", "$b"] },
        4 => doc! { "$ifNull": [other, 0] },
        5 => doc! { "$size": other },
        6 => doc! { "$concatArrays": ["$l", [1]] },
        7 => doc! { "$max": [other, scalar(rng)] },
        8 => doc! { "$min": other },
        9 => doc! { "$and": [other, { "$eq": ["$a", "$b"] }] },
        10 => doc! { "$literal": "$a" },
        11 => doc! { "$mergeObjects": ["$d", { "z": "$a" }] },
        12 => doc! { "$arrayElemAt": ["$l", rng.below( 3) as i32 - 1] },
        _ => return other.into(),
    }
    .into()
}

fn update(rng: &mut Rng) -> Bson {
    if rng.chance(0.15) {
        // Behind a stage that replaces all, fields that were missing have a place.
        if rng.chance(0.3) {
            return vec![Bson::from(doc! { "$replaceWith": { "a": expression(rng), "b": 1 } })].into();
        }
        let stages = (0..1 + rng.below(2)).map(|_| match rng.below(4) {
            0 => doc! { "$unset": field(rng) },
            // Into a list without documents nothing is computed.
            1 => doc! { "$set": { rng.pick(&["d.x", "l.x"]): rng.pick(&["$a", "$d", "$missing"]) } },
            _ => doc! { "$set": { rng.pick(&["a", "b", "d", "new"]): expression(rng) } },
        });
        return stages.map(Bson::from).collect::<Vec<_>>().into();
    }
    let mut update = Document::new();
    for _ in 0..1 + rng.below(2) {
        let (operator, value) = change(rng);
        let fields = update.entry(operator).or_insert_with(|| Document::new().into());
        fields.as_document_mut().expect("a document").insert(field(rng), value);
    }
    update.into()
}

fn sort(rng: &mut Rng) -> Document {
    let mut sort = doc! { rng.pick(&["a", "b", "l", "d.x"]): rng.pick(&[1, -1]) };
    if rng.chance(0.4) {
        sort.insert(rng.pick(&["a", "b"]), rng.pick(&[1, -1]));
    }
    // Otherwise equal ones stand in no order.
    sort.insert("_id", 1);
    sort
}

fn projection(rng: &mut Rng) -> Document {
    let shown = rng.pick(&[0, 1]);
    let mut projection = doc! { rng.pick(&["a", "d.x", "l.x", "d"]): shown };
    if rng.chance(0.5) {
        projection.insert("b", shown);
    }
    if rng.chance(0.3) {
        projection.insert("_id", 0);
    }
    projection
}

fn stage(rng: &mut Rng) -> Document {
    match rng.below(10) {
        0 | 1 => doc! { "$match": filter(rng) },
        2 => doc! { "$sort": { rng.pick(&["a", "b", "l", "d.x"]): rng.pick(&[1, -1]), "_id": 1 } },
        3 => doc! { "$limit": 1 + rng.below( 3) as i32 },
        4 => doc! { "$skip": rng.below( 3) as i32 },
        5 => doc! { "$project": projection(rng) },
        6 => doc! { "$set": { "new": expression(rng) } },
        7 => doc! { "$unwind": rng.pick(&["$l", "$a", "$d.x"]) },
        8 => {
            doc! { "$group": { "_id": null, "n": { "$sum": 1 }, "s": { rng.pick(&["$sum", "$avg", "$min", "$max", "$push", "$first"]): "$a" } } }
        }
        _ => doc! { "$count": "n" },
    }
}

/// Of two equalities in a filter an upsert makes either the first field, which `$$ROOT` shows.
fn shows_order(update: &Document) -> bool {
    update.to_string().contains("$$ROOT")
}

/// The next command. Documents are looked at in the order of their making, whichever index there is.
pub fn command(rng: &mut Rng) -> Document {
    let mut command = any(rng);
    let hint = || doc! { "$natural": 1 };
    for list in ["updates", "deletes"] {
        for statement in command.get_array_mut(list).into_iter().flatten() {
            let statement = statement.as_document_mut().expect("a statement");
            statement.insert("hint", hint());
            if shows_order(statement) {
                statement.remove("upsert");
            }
        }
    }
    if ["find", "findAndModify", "count", "aggregate"].iter().any(|name| command.contains_key(name)) {
        command.insert("hint", hint());
    }
    command
}

fn any(rng: &mut Rng) -> Document {
    match rng.below(24) {
        0..=5 => doc! { "insert": "c", "documents": [document(rng)] },
        6 => doc! { "insert": "c", "documents": [document(rng), document(rng)], "ordered": rng.chance(0.5) },
        7..=11 => {
            let (q, upsert) = wanted(rng);
            doc! { "update": "c", "updates": [{ "q": q, "u": update(rng), "upsert": upsert }] }
        }
        12 => doc! { "update": "c", "updates": [{ "q": filter(rng), "u": update(rng), "multi": true }] },
        13 => {
            let mut by = document(rng);
            by.remove("_id");
            let (q, upsert) = wanted(rng);
            doc! { "update": "c", "updates": [{ "q": q, "u": by, "upsert": upsert }] }
        }
        14 => doc! { "delete": "c", "deletes": [{ "q": filter(rng), "limit": rng.pick(&[0, 1, 1]) }] },
        15 | 16 => {
            let upsert = rng.chance(0.3);
            let query = if upsert {
                doc! { field(rng): condition(rng) }
            } else {
                filter(rng)
            };
            doc! { "findAndModify": "c", "query": query, "sort": sort(rng), "update": update(rng), "new": rng.chance(0.5), "upsert": upsert }
        }
        17 => doc! { "findAndModify": "c", "query": filter(rng), "sort": sort(rng), "remove": true },
        18 if rng.chance(0.5) => {
            let (q, upsert) = wanted(rng);
            let mut ops = [
                doc! { "insert": 0, "document": document(rng) },
                doc! { "update": 0, "filter": q, "updateMods": update(rng), "multi": false, "upsert": upsert, "hint": { "$natural": 1 } },
                doc! { "delete": 0, "filter": { "_id": rng.below( 8) as i32 }, "multi": false },
            ];
            if shows_order(&ops[1]) {
                ops[1].insert("upsert", false);
            }
            let (ns, database) = (format!("{}.c", super::database()), "admin");
            doc! { "bulkWrite": 1, "ops": ops.to_vec(), "nsInfo": [{ "ns": ns }], "ordered": rng.chance(0.5), "$db": database }
        }
        18 => doc! { "find": "c", "filter": filter(rng), "sort": sort(rng), "limit": rng.below( 4) as i32 },
        19 => doc! { "find": "c", "filter": filter(rng), "projection": projection(rng) },
        20 => doc! { "count": "c", "query": filter(rng) },
        21 => {
            let key = rng.pick(&[&["a"][..], &["b", "a"], &["l"], &["d.x"]]);
            let name = key.join(" ");
            let key: Document = key.iter().map(|field| ((*field).to_owned(), 1.into())).collect();
            doc! { "createIndexes": "c", "indexes": [{ "key": key, "name": name, "unique": true }] }
        }
        _ => {
            let mut stages: Vec<Document> = (0..1 + rng.below(3)).map(|_| stage(rng)).collect();
            // A server looks for fewer documents first where it can, so that a computation may fail or not.
            if let Some(at) = stages.iter().position(|stage| stage.contains_key("$set")) {
                stages.truncate(at + 1);
            }
            doc! { "aggregate": "c", "pipeline": stages, "cursor": {} }
        }
    }
}
