//! Finds what could be a timestamp in a text. Every run starts on the same date, so only times near that date count.

use overtake_sim::world::ServerData;

use crate::plan::bounds::final_data::TIMESTAMP_REACH;

const DAY: i64 = 24 * 3_600_000;

/// A timestamp in a text.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Timestamp {
    pub start: usize,
    pub end: usize,
    /// The Unix time in milliseconds.
    pub millis: i64,
}

pub(super) fn occur_in(text: &str) -> bool {
    find(text).is_some()
}

/// The first Unix time in seconds, milliseconds, microseconds or nanoseconds, or date in ISO 8601.
pub(super) fn find(text: &str) -> Option<Timestamp> {
    let bytes = text.as_bytes();
    let begins_number =
        |at: &usize| bytes[*at].is_ascii_digit() && (*at == 0 || !bytes[at - 1].is_ascii_alphanumeric());
    (0..bytes.len()).filter(begins_number).find_map(|start| {
        let (millis, rest) = unix_time(&text[start..]).or_else(|| iso_date(&text[start..]))?;
        let is_near = millis.abs_diff(ServerData::START) <= TIMESTAMP_REACH.get();
        is_near.then_some(Timestamp { start, end: text.len() - rest.len(), millis })
    })
}

fn digits(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().take_while(u8::is_ascii_digit).count())
}

/// The milliseconds of a leading `.123456`, and the rest.
fn fraction(text: &str) -> (i64, &str) {
    match text.strip_prefix('.').map(digits).filter(|(digits, _)| !digits.is_empty()) {
        Some((digits, rest)) => (format!("{digits:0<3}")[..3].parse().unwrap_or_default(), rest),
        None => (0, text),
    }
}

fn unix_time(text: &str) -> Option<(i64, &str)> {
    let (whole, rest) = digits(text);
    let (millis, rest) = fraction(rest);
    let millis = match whole.len() {
        _ if rest.starts_with(|c: char| c.is_ascii_alphabetic()) => return None,
        10 => whole.parse::<i64>().ok()? * 1000 + millis,
        13 | 16 | 19 => whole[..13].parse().ok()?,
        _ => return None,
    };
    Some((millis, rest))
}

fn iso_date(text: &str) -> Option<(i64, &str)> {
    let ([year, month, day], rest) = three_numbers(text, 4, '-')?;
    // Years begin in March here, so that the leap day comes last.
    let (year, month) = if month <= 2 { (year - 1, month + 9) } else { (year, month - 3) };
    let days = 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 719_469;
    let Some(([hour, minute, second], rest)) = rest.strip_prefix(['T', ' ']).and_then(|it| three_numbers(it, 2, ':'))
    else {
        return Some((days * DAY, rest));
    };
    let (millis, rest) = fraction(rest);
    Some((days * DAY + 1000 * (3600 * hour + 60 * minute + second) + millis, rest))
}

/// Numbers such as `2027-12-31`. The first has so many digits, and the others have two.
fn three_numbers(text: &str, first_len: usize, separator: char) -> Option<([i64; 3], &str)> {
    let (first, rest) = digits(text);
    let (second, rest) = digits(rest.strip_prefix(separator)?);
    let (third, rest) = digits(rest.strip_prefix(separator)?);
    if [first.len(), second.len(), third.len()] != [first_len, 2, 2] {
        return None;
    }
    Some(([first.parse().ok()?, second.parse().ok()?, third.parse().ok()?], rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_forms_of_the_start_time_agree() {
        let forms = ["1830297599999", "1830297599.999", "1830297599999123456", "2027-12-31T23:59:59.999"];
        for form in forms {
            let expected = Timestamp { start: 3, end: 3 + form.len(), millis: ServerData::START };
            assert_eq!(find(&format!("at:{form}+x")), Some(expected), "{form}");
        }
        assert_eq!(find("2028-01-01").map(|it| it.millis), Some(ServerData::START + 1));
    }

    #[test]
    fn other_numbers_are_not_timestamps() {
        for text in ["42", "1000000000", "2020-01-01", "a1830297599", "1830297599ab", "18302975999"] {
            assert_eq!(find(text), None, "{text}");
        }
    }
}
