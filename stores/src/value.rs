//! Values with the names in their texts kept apart.

use std::fmt;

use overtake_platform::Refusal;
use overtake_recipes::client::stores::{Exchange, Texts};

use overtake_base::names::{Text, VisitIds};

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
