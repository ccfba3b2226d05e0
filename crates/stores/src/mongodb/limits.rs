//! MongoDB's limits on stored documents.

use super::Value;
use super::reply::Code;

/// The deepest nesting of a stored document, and the most parts of a path.
pub const MAX_DEPTH: usize = 180;

/// The largest stored document, in bytes of BSON.
pub const MAX_SIZE: usize = 16 << 20;

/// Checks a value against both limits.
pub(super) fn check(value: &Value) -> Result<(), Code> {
    if size(value, 0)? > MAX_SIZE { Err(Code::BSONObjectTooLarge) } else { Ok(()) }
}

fn size(value: &Value, depth: usize) -> Result<usize, Code> {
    // An element has a type, a name, a NUL and a value. A document has a length, elements and a NUL.
    let add = |sum: usize, (name, value): (usize, &Value)| Ok::<_, Code>(sum + name + 2 + size(value, depth + 1)?);
    let digits = |index: usize| index.max(1).ilog10() as usize + 1;
    Ok(match value {
        Value::Doc(_) | Value::List(_) if depth == MAX_DEPTH => return Err(Code::Overflow),
        Value::Doc(doc) => doc.iter().map(|(name, value)| (name.len(), value)).try_fold(5, add)?,
        Value::List(list) => (0..).map(digits).zip(list).try_fold(5, add)?,
        Value::Text(text) => 5 + text.full().len(),
        Value::Binary(_, hex) => 5 + hex.full().len() / 2,
        Value::Id(_) => 12,
        Value::Long(_) | Value::Double(_) | Value::Date(_) => 8,
        Value::Int(_) => 4,
        Value::Bool(_) => 1,
        Value::Null => 0,
    })
}
