//! Stored values for a reader: short, and cut to where they differ. Traces and JSON have them whole.

mod difference;
mod readable;
mod structure;

pub(crate) use difference::{change, contrast, only_fields};
pub(crate) use readable::{TIME_LEGEND, has_times, readable};
pub(crate) use structure::{fields, split};

/// The start of the text, in at most `max` characters.
pub(crate) fn clipped(text: &str, max: usize) -> String {
    match text.chars().count() > max {
        true => text.chars().take(max.saturating_sub(1)).collect::<String>().trim_end().to_owned() + "…",
        false => text.into(),
    }
}
