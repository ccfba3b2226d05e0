//! Reduces two values to the part in which they differ.

use super::structure::{elements, fields, split};
use super::{clipped, readable};

/// A value of at most so many characters is shown whole.
const MAX_WHOLE: usize = 40;
/// How many equal characters are kept on either side of a difference.
const CONTEXT: usize = 12;

type Fields<'a> = [(&'a str, &'a str)];

fn value_of<'a>(fields: &Fields<'a>, name: &str) -> Option<&'a str> {
    fields.iter().find(|(own, _)| *own == name).map(|(_, value)| *value)
}

/// The names of the fields that differ, or that only one document has.
fn differing<'a>(left: &Fields<'a>, right: &Fields<'a>) -> Vec<&'a str> {
    let added = right.iter().filter(|(name, _)| value_of(left, name).is_none());
    let names = left.iter().chain(added).map(|(name, _)| *name);
    names.filter(|name| value_of(left, name) != value_of(right, name)).collect()
}

/// Both values in a readable form, without what they share if they are long.
pub fn contrast(left: &str, right: &str) -> [String; 2] {
    let whole = [left, right].map(readable);
    if whole.iter().all(|it| it.chars().count() <= MAX_WHOLE) && whole[0] != whole[1] {
        return whole;
    }
    if let Some(both) = fields(left).zip(fields(right)).and_then(|(left, right)| contrast_fields(&left, &right)) {
        return both;
    }
    if let Some((left, right)) = items(left).zip(items(right))
        && left.len() != right.len()
    {
        let count = |len| format!("a list of {len} item{}", if len == 1 { "" } else { "s" });
        let is_list = whole.iter().all(|it| it.starts_with('['));
        return [left, right].map(|it| if is_list { count(it.len()) } else { count(it.len()).replace("list", "set") });
    }
    // The readable forms may have lost the difference.
    let cut = around_difference(&whole[0], &whole[1]);
    if cut[0] == cut[1] { around_difference(left, right) } else { cut }
}

/// The items of a list or a set. A named element of a list describes it, as the backlog of a stream's group does.
fn items(text: &str) -> Option<Vec<&str>> {
    let (mut items, _) = elements(text)?;
    items.retain(|item| !text.starts_with('[') || split(item, ": ").len() < 2);
    Some(items)
}

fn contrast_fields(left: &Fields<'_>, right: &Fields<'_>) -> Option<[String; 2]> {
    let names = differing(left, right);
    let mut sides = [left, right].map(|all| match all.iter().all(|(name, _)| names.contains(name)) {
        true => Vec::new(),
        false => vec!["…".to_owned()],
    });
    for name in &names {
        let values = match [left, right].map(|it| value_of(it, name)) {
            [Some(left), Some(right)] => contrast(left, right).map(Some),
            one => one.map(|value| value.map(|it| clipped(&readable(it), MAX_WHOLE))),
        };
        sides.iter_mut().zip(values).for_each(|(side, value)| side.extend(value.map(|it| format!("{name}: {it}"))));
    }
    (!names.is_empty()).then(|| sides.map(|side| format!("{{{}}}", side.join(", "))))
}

fn around_difference(left: &str, right: &str) -> [String; 2] {
    let [left, right] = [left, right].map(|text| text.chars().collect::<Vec<_>>());
    let start = left.iter().zip(&right).take_while(|(a, b)| a == b).count();
    let end = left[start..].iter().rev().zip(right[start..].iter().rev()).take_while(|(a, b)| a == b).count();
    let [start, end] = [start, end].map(|shared| shared.saturating_sub(CONTEXT));
    let dots = |omitted| if omitted > 0 { "…" } else { "" };
    [left, right].map(|text| {
        let kept: String = text[start..text.len() - end].iter().collect();
        clipped(&format!("{}{kept}{}", dots(start), dots(end)), MAX_WHOLE + CONTEXT)
    })
}

/// How a value has changed: `amount 3 → 2` for a document, `+ "b"` for a list or a set, and else `"1" → "2"`.
pub fn change(before: &str, after: &str) -> String {
    let short = |value: &str| clipped(&readable(value), MAX_WHOLE);
    let mut parts = Vec::new();
    if let Some((was, is)) = fields(before).zip(fields(after)) {
        let mut names = differing(&was, &is);
        // A value that is replaced matters more than one that is filled in.
        names.sort_by_key(|name| value_of(&was, name).is_none_or(|value| value == "\"\""));
        parts.extend(names.into_iter().map(|name| match [&was, &is].map(|it| value_of(it, name)) {
            [Some(was), Some(is)] => format!("{name} {}", contrast(was, is).join(" → ")),
            [_, Some(is)] => format!("+ {name} {}", short(is)),
            _ => format!("− {name}"),
        }));
    } else if let Some(((mut was, _), (is, _))) = elements(before).zip(elements(after)) {
        for item in is {
            match was.iter().position(|old| *old == item) {
                Some(at) => _ = was.remove(at),
                None => parts.push(format!("+ {}", short(item))),
            }
        }
        parts.extend(was.into_iter().map(|item| format!("− {}", short(item))));
    }
    if parts.is_empty() { contrast(before, after).join(" → ") } else { parts.join(", ") }
}

/// The first document in the text with only these fields; `None` if it has none of them.
pub fn only_fields(text: &str, names: &[String]) -> Option<String> {
    let all = fields(&text[text.find('{')?..])?;
    let kept = names.iter().filter_map(|name| Some(format!("{name}: {}", readable(value_of(&all, name)?))));
    let kept: Vec<_> = kept.collect();
    (!kept.is_empty()).then(|| format!("{{{}{}}}", kept.join(", "), if kept.len() < all.len() { ", …" } else { "" }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_values_are_cut_around_their_difference() {
        let [left, right] = ["left", "right"].map(|it| format!("\"{} {it} {}\"", "x y ".repeat(60), "z ".repeat(99)));
        assert_eq!(contrast(&left, &right), ["… y x y x y  left z z z z z …", "… y x y x y  right z z z z z …"]);
        assert_eq!(contrast("\"1\"", "\"2\""), ["\"1\"", "\"2\""]);
    }

    #[test]
    fn only_the_differing_fields_of_a_document_are_shown() {
        let [two, three] = [2, 3].map(|n| format!(r#"{{_id: 1, amount: {n}, guid: "a", item: "a long name"}}"#));
        assert_eq!(contrast(&two, &three), ["{…, amount: 2}", "{…, amount: 3}"]);
        assert_eq!(change(&three, &two), "amount 3 → 2");
        assert_eq!(change("{a: 1, b: 2}", "{a: 1, c: 3} (expires)"), "− b, + c 3");
    }

    #[test]
    fn a_doubled_item_is_a_change() {
        assert_eq!(change("[a, b]", "[a, a]"), "+ a, − b");
        let item = "m".repeat(50);
        assert_eq!(
            contrast(&format!("[{item}, {item}]"), &format!("[{item}]")),
            ["a list of 2 items", "a list of 1 item"]
        );
    }

    #[test]
    fn the_backlog_of_a_stream_is_no_item() {
        let entry = r#"{task: "send the welcome mail"}"#;
        assert_eq!(
            contrast(&format!("[{entry}, {entry}, left for workers: 2]"), &format!("[{entry}, left for workers: 1]")),
            ["a list of 2 items", "a list of 1 item"]
        );
    }

    #[test]
    fn values_that_read_the_same_are_shown_as_they_are() {
        let [left, right] = ["0", "1"].map(|last| "abcdef0123456789".repeat(2) + last);
        let [left, right] = contrast(&left, &right);
        assert!(left.ends_with("90") && right.ends_with("91"), "{left} {right}");
    }
}
