//! Redis's values as texts that can be compared.

use overtake_host::framing::redis::Value;

use crate::real::data::{list, masked, quoted, set};

/// The order of a map or a set does not show, and that of a list does.
pub fn text(value: &Value<'_>) -> String {
    match value {
        Value::Nil => "nil".into(),
        // The wording of an error depends on the version.
        Value::Text(b'-' | b'!', text) => format!("the error {}", masked(text).split(' ').next().unwrap_or_default()),
        Value::Text(b'$' | b'=', text) => quoted(text),
        Value::Text(_, text) => masked(text),
        Value::Many(b'%', _) => unordered(value, 2),
        Value::Many(b'~', _) => unordered(value, 1),
        Value::Many(_, values) => list(values.iter().map(text)),
    }
}

/// The same for a list whose entries come in any order, each as `width` elements.
pub fn unordered(value: &Value<'_>, width: usize) -> String {
    let Value::Many(_, values) = value else { return text(value) };
    set(values.chunks(width).map(|entry| entry.iter().map(text).collect::<Vec<_>>().join(": ")))
}
