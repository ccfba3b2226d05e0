//! Compares replies and rows, apart from generated ids and readings of the clock.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use overtake_postgres::stock::{Rows, describe_reply, parse_time};
use overtake_postgres::wire::{self, Fields};

use crate::real::data::{ANY_ID, masked};
use crate::real::{Result, Stop};

/// By how many milliseconds a real reading of the clock can be ahead of that in the trace. `None` if nobody reads it.
pub type Lead = Option<RangeInclusive<i64>>;

/// A message or a row: its text with placeholders, and the instants that those stand for.
#[derive(Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Masked {
    text: String,
    /// In microseconds.
    instants: Vec<i64>,
}

impl Masked {
    /// A value in the binary format follows its length, also inside an array.
    fn push(&mut self, bytes: &[u8]) {
        let (mut plain, mut at) = (0, 0);
        while at < bytes.len() {
            let rest = &bytes[at..];
            let (len, placeholder) = match rest {
                [0, 0, 0, 16, uuid @ ..] if uuid.len() >= 16 && b"\x01\x04\x07".contains(&(uuid[6] >> 4)) => {
                    (if uuid[8] >> 6 == 2 { 20 } else { 0 }, ANY_ID)
                }
                // The high byte of a timestamp is 0 or 255 within 2,000 years, and that of a text is neither.
                [0, 0, 0, 8, 0 | 255, ..] if rest.len() >= 12 => {
                    self.instants.push(i64::from_be_bytes(std::array::from_fn(|at| rest[4 + at])));
                    (12, "<8 bytes>")
                }
                _ => (instant(rest).map_or(0, |(len, micros)| (self.instants.push(micros), len).1), "<time>"),
            };
            if len > 0 {
                self.text.extend([&masked(&bytes[plain..at]), placeholder]);
                plain = at + len;
            }
            at += len.max(1);
        }
        self.text += &masked(&bytes[plain..]);
    }

    fn of(bytes: &[u8]) -> Self {
        let mut masked = Self::default();
        masked.push(bytes);
        masked
    }

    fn of_message(message: &[u8]) -> Self {
        let (kind, mut fields) = (message[0], Fields(message.get(5..).unwrap_or_default()));
        let mut masked = Self::of(&[kind]);
        match kind {
            // The id and the key of the process.
            b'K' => {}
            b'A' => masked.push(fields.0.get(4..).unwrap_or_default()),
            // The details can name processes and transactions.
            b'E' | b'N' => {
                let parts = fields.0.split(|byte| *byte == 0);
                parts.filter(|part| matches!(part, [b'V' | b'C' | b'M', ..])).for_each(|part| masked.push(part));
            }
            b'T' => {
                fields.0 = fields.0.get(2..).unwrap_or_default();
                // The id of a temporary table is another one.
                while let Some((name, column)) = fields.string().zip(fields.0.split_off(..18)) {
                    masked.push(&[name, &column[4..]].concat());
                }
            }
            // The length of a text depends on the digits of a timestamp in it.
            b'D' => {
                fields.0 = fields.0.get(2..).unwrap_or_default();
                while let Some(len) = fields.integer() {
                    match fields.0.split_off(..len as usize) {
                        Some(cell) if matches!(len, 8 | 16) => masked.push(&[&len.to_be_bytes(), cell].concat()),
                        Some(cell) => masked.push(cell),
                        None => masked.text += "\\N",
                    }
                    masked.text += "\t";
                }
            }
            _ => masked.push(fields.0),
        }
        masked
    }

    fn agrees(&self, real: &Self, lead: &Lead) -> bool {
        let fits = |(own, real): (&i64, &i64)| {
            own == real || lead.as_ref().is_some_and(|lead| lead.contains(&(real.saturating_sub(*own) / 1000)))
        };
        self.text == real.text && self.instants.iter().zip(&real.instants).all(fits)
    }
}

/// The length and the value of a timestamp such as `2027-12-31 23:59:59.999` at the start of the bytes.
fn instant(bytes: &[u8]) -> Option<(usize, i64)> {
    const PATTERN: &[u8] = b"0000-00-00 00:00:00";
    let fits = |(expected, byte): (&u8, &u8)| match expected {
        b'0' => byte.is_ascii_digit(),
        b' ' => b" T".contains(byte),
        _ => byte == expected,
    };
    let (seconds, rest) = bytes.split_at_checked(PATTERN.len()).filter(|it| PATTERN.iter().zip(it.0).all(fits))?;
    let fraction = rest.strip_prefix(b".").unwrap_or_default().iter().take_while(|byte| byte.is_ascii_digit());
    let digits = fraction.clone().count();
    let micros = fraction.chain(b"000000").take(6).fold(0, |sum, digit| 10 * sum + i64::from(digit - b'0'));
    let millis = parse_time(str::from_utf8(seconds).ok()?)?;
    Some((PATTERN.len() + digits + usize::from(digits > 0), 1000 * millis + micros))
}

/// The index of an item on each side that has no counterpart on the other.
fn unmatched(simulated: Vec<Masked>, real: Vec<Masked>, lead: &Lead) -> [Option<usize>; 2] {
    let mut groups = BTreeMap::<String, [Vec<_>; 2]>::new();
    for (side, items) in [simulated, real].into_iter().enumerate() {
        for (at, item) in items.into_iter().enumerate() {
            groups.entry(item.text.clone()).or_default()[side].push((item, at));
        }
    }
    let mut left = [None; 2];
    for [mut simulated, mut real] in groups.into_values() {
        // The counterpart is then usually the last one.
        simulated.sort_unstable();
        real.sort_unstable();
        for (item, at) in simulated.into_iter().rev() {
            match real.iter().rposition(|(other, _)| item.agrees(other, lead)) {
                Some(found) => drop(real.remove(found)),
                None => left[0] = left[0].or(Some(at)),
            }
        }
        left[1] = left[1].or(real.first().map(|(_, at)| *at));
    }
    left
}

/// Fails unless the messages agree in some order of their rows. Returns whether that is the same order.
pub fn compare_replies(what: &str, simulated: &[&[u8]], real: &[Vec<u8>], lead: &Lead) -> Result<bool> {
    let (mut is_in_order, mut rest) = (true, real);
    for own in simulated.chunk_by(|a, b| a[0] == b'D' && b[0] == b'D') {
        let other = rest.split_off(..own.len().min(rest.len())).unwrap_or_default();
        let masked_own: Vec<_> = own.iter().map(|message| Masked::of_message(message)).collect();
        let masked_other: Vec<_> = other.iter().map(|message| Masked::of_message(message)).collect();
        is_in_order &= masked_own.iter().zip(&masked_other).all(|(own, other)| own.agrees(other, lead));
        let [missing, extra] = unmatched(masked_own, masked_other, lead);
        if missing.or(extra).is_some() {
            let (mut simulated, mut real) = (describe(&simulated.concat()), describe(&real.concat()));
            if simulated == real {
                simulated = missing.map_or("nothing".into(), |at| own[at].escape_ascii().to_string());
                real = extra.map_or("nothing".into(), |at| other[at].escape_ascii().to_string());
            }
            return Err(Stop::Differs { what: what.into(), simulated, real });
        }
    }
    Ok(is_in_order)
}

/// Compares only the command tags and the error codes, which are the same for a request that a check has rewritten.
pub fn compare_outcomes(what: &str, simulated: &[u8], real: &[u8]) -> Result<()> {
    fn outline(reply: &[u8]) -> impl Iterator<Item = &[u8]> {
        wire::split(reply).filter_map(|(kind, body)| match kind {
            b'C' => Some(body),
            b'E' => body.split(|byte| *byte == 0).find(|field| field.starts_with(b"C")),
            _ => None,
        })
    }

    if outline(simulated).eq(outline(real)) {
        return Ok(());
    }
    Err(Stop::Differs { what: what.into(), simulated: describe(simulated), real: describe(real) })
}

pub fn describe(reply: &[u8]) -> String {
    if reply.is_empty() { "nothing".into() } else { describe_reply(reply) }
}

pub fn compare_tables(server: &str, simulated: &[Rows], real: &[Rows], lead: &Lead) -> Result<()> {
    let names = |tables: &[Rows]| tables.iter().map(|(name, _)| &**name).collect::<Vec<_>>().join(", ");
    Stop::unless_equal(format!("the list of tables in {server}"), names(simulated), names(real))?;
    for ((name, simulated), (_, real)) in simulated.iter().zip(real) {
        let masked = |rows: &[Vec<u8>]| rows.iter().map(|row| Masked::of(row)).collect();
        let [missing, extra] = unmatched(masked(simulated), masked(real), lead);
        if missing.or(extra).is_some() {
            let show = |row: Option<&Vec<u8>>| {
                row.map_or("absent".into(), |row| format!("({})", String::from_utf8_lossy(row).replace('\t', ", ")))
            };
            let (simulated, real) = (show(missing.map(|at| &simulated[at])), show(extra.map(|at| &real[at])));
            return Err(Stop::Differs { what: format!("a row of {name} in {server}"), simulated, real });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(cell: &[u8]) -> Vec<u8> {
        wire::message(b'D', &[&[0, 1][..], &(cell.len() as u32).to_be_bytes(), cell].concat())
    }

    fn agree(simulated: &[u8], real: &[u8], lead: Lead) -> bool {
        compare_replies("", &[&row(simulated)], &[row(real)], &lead).is_ok()
    }

    #[test]
    fn a_timestamp_may_differ_only_by_the_lead_of_the_clock() {
        let (simulated, real) = (b"2027-12-31 23:59:59.999+00", b"2028-01-01 00:00:09.12345+00");
        assert!(agree(simulated, real, Some(9000..=10_000)));
        assert!(!agree(simulated, real, Some(0..=1000)) && !agree(simulated, real, None));
        assert!(agree(&5i64.to_be_bytes(), &9_500_000i64.to_be_bytes(), Some(9000..=10_000)));
        assert!(!agree(&5i64.to_be_bytes(), &6i64.to_be_bytes(), Some(9000..=10_000)));
    }

    #[test]
    fn rows_may_come_in_another_order_but_not_in_another_number() {
        let compare = |real: &[&[u8]]| {
            compare_replies("", &[&row(b"a"), &row(b"b")], &Vec::from_iter(real.iter().map(|it| row(it))), &None).ok()
        };
        assert_eq!([compare(&[b"a", b"b"]), compare(&[b"b", b"a"])], [Some(true), Some(false)]);
        assert_eq!([compare(&[b"a"]), compare(&[b"a", b"a"])], [None, None]);
    }
}
