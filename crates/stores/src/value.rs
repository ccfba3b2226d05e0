//! Values with the names in their texts kept apart.

use std::fmt;
use std::hash::Hasher;

use overtake_base::record::{ANY_ID, Ignored, Shape};
use overtake_platform::Refusal;
use overtake_recipes::client::stores::{Exchange, Texts};

use overtake_base::names::{Text, VisitIds};

use crate::Value;

/// How the `ObjectId`s begin that the server generates.
const SERVER_ID: &str = "3b9aca00d0c0d0c0d0";

/// Converts a program's value to the simulator's representation.
///
/// # Panics
/// When the name of a field holds an id or a sequence number: fields are not renamed, so two clients would share it.
pub fn inside<V: Texts<String>>(value: V) -> V::With<Text> {
    let mut field = |field: &str| {
        let mut named = false;
        Text::new(field).names(&mut |_| named = true);
        if named {
            let evidence = format!("the field {field:?} is named after a client");
            Refusal::unsupported(evidence, "keep unique ids in values, not in the names of fields").raise();
        }
    };
    value.exchange(&mut Exchange { text: &mut |text: String| Text::new(&text), field: &mut field })
}

/// Converts the simulator's value to the one that programs see.
pub fn outside<V: Texts<Text>>(value: V) -> V::With<String> {
    value.map(&mut |text| text.full())
}

/// The value with short names.
pub(super) fn short<V: Texts<Text> + Clone>(value: &V) -> String
where
    V::With<String>: fmt::Display,
{
    value.clone().map(&mut |text| text.short()).to_string()
}

/// Passes each text of the message to `sink`, and leaves it empty.
pub(super) fn take_texts<V: Texts<Text, With<Text> = V> + Clone>(mut message: V, sink: &mut dyn Hasher) -> V {
    message.texts(&mut |text| sink.write(std::mem::replace(text, Text::new("")).short().as_bytes()));
    message
}

/// The value as part of a record. `paths` are the names by which a pattern can refer to the value.
pub(super) fn shape(value: &Value, paths: &[String], ignored: &Ignored) -> Shape {
    match value {
        Value::Doc(fields) => Shape::set(fields.iter().filter_map(|(name, value)| {
            let paths = paths.iter().filter(|_| !ignored.patterns().is_empty());
            let paths: Vec<_> = paths.map(|path| format!("{path}.{name}")).collect();
            let is_kept = !paths.iter().any(|path| ignored.covers(path));
            is_kept.then(|| Shape::field(name.clone(), shape(value, &paths, ignored)))
        })),
        Value::List(list) => Shape::List(list.iter().map(|value| shape(value, paths, ignored)).collect()),
        Value::Text(text) => Shape::string(&ignored.text(*text)),
        Value::Id(id) if id.full().starts_with(SERVER_ID) => Shape::Text(ANY_ID.into()),
        Value::Id(text) | Value::Binary(_, text) => Shape::Text(ignored.text(*text)),
        Value::Double(number) => Shape::Text(number.0.to_string()),
        other => Shape::Text(other.to_string()),
    }
}
