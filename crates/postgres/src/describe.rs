//! Requests and replies as they appear in traces.

use std::collections::BTreeMap;

use fallible_iterator::FallibleIterator;
use overtake_base::names::Data;
use postgres_protocol::message::backend::Message;
use postgres_protocol::types;

use crate::wire::{self, Fields, text};

const MAX_ROWS: usize = 5;
const MAX_VALUE_LEN: usize = 80;
const MAX_SQL_LEN: usize = 600;
/// Enough for the columns that an ORM lists before `FROM`.
const MAX_WHOLE_SQL_LEN: usize = 20_000;

/// Each statement, with its parameters.
pub fn request(bytes: &[u8]) -> String {
    statements(bytes, MAX_SQL_LEN)
}

/// Like [`request`], for explanations, which shorten a statement by themselves.
pub fn whole_request(bytes: &[u8]) -> String {
    statements(bytes, MAX_WHOLE_SQL_LEN)
}

/// The text of a request with the number of its connection, unless that is the client's first.
pub fn on_connection(request: String, index: usize) -> String {
    if index == 0 { request } else { format!("{request} (connection {})", index + 1) }
}

fn statements(bytes: &[u8], max_len: usize) -> String {
    let (mut statements, mut parts, mut prepared) = (BTreeMap::new(), Vec::new(), None);
    for (kind, body) in wire::split(bytes) {
        let mut fields = Fields(body);
        match kind {
            b'Q' => parts.extend(fields.string().map(|sql| one_line(sql, max_len))),
            b'P' => {
                let (Some(name), Some(sql)) = (fields.string(), fields.string()) else { continue };
                let sql = one_line(sql, max_len);
                prepared = Some(format!("prepare {sql}"));
                statements.insert(name, (sql, fields.list(Fields::integer).unwrap_or_default()));
            }
            b'B' => parts.extend(bound(fields, &statements)),
            b'E' if parts.is_empty() => parts.push("fetch more rows".into()),
            b'd' if parts.is_empty() => parts.push("the rows of a COPY".into()),
            _ => {}
        }
    }
    if parts.is_empty() { prepared.unwrap_or_else(|| "sync".into()) } else { parts.join("; ") }
}

/// Whether the request executes nothing, or only statements that concern its session.
pub fn has_no_query(bytes: &[u8]) -> bool {
    const WORDS: [&str; 9] = ["begin", "start", "commit", "rollback", "savepoint", "release", "set", "show", "sync"];
    request(bytes)
        .split(';')
        .filter_map(|sql| sql.split_whitespace().next())
        .all(|word| word == "prepare" || WORDS.iter().any(|known| known.eq_ignore_ascii_case(word)))
}

fn bound(mut bind: Fields<'_>, statements: &BTreeMap<&[u8], (String, Vec<u32>)>) -> Option<String> {
    let (_portal, name) = (bind.string()?, bind.string()?);
    let unknown = (format!("EXECUTE {}", text(name)), Vec::new());
    let (sql, types) = statements.get(name).unwrap_or(&unknown);
    let (formats, values) = (bind.list(Fields::short)?, bind.list(Fields::value)?);
    let parameters = values.into_iter().enumerate().map(|(at, bytes)| {
        let is_binary = formats.get(at).or(formats.first()) == Some(&1);
        format!("${} = {}", at + 1, value(bytes, types.get(at).copied().unwrap_or(0), is_binary))
    });
    let parameters = parameters.collect::<Vec<_>>().join(", ");
    Some(if parameters.is_empty() { sql.clone() } else { format!("{sql} [{parameters}]") })
}

/// The rows, the command tag or the error of each statement.
pub fn reply(bytes: &[u8]) -> String {
    let (mut columns, mut rows, mut parts) = (Vec::new(), Vec::new(), Vec::new());
    for message in wire::parse(bytes) {
        match message {
            Message::RowDescription(description) => {
                let fields = description.fields().map(|field| Ok((field.type_oid(), field.format() == 1)));
                columns = fields.collect().unwrap_or_default();
            }
            Message::DataRow(row) => {
                let ranges: Vec<_> = row.ranges().collect().unwrap_or_default();
                let values = ranges.into_iter().enumerate().map(|(at, range)| {
                    let (kind, is_binary) = columns.get(at).copied().unwrap_or_default();
                    value(range.map(|range| &row.buffer()[range]), kind, is_binary)
                });
                rows.push(format!("({})", values.collect::<Vec<_>>().join(", ")));
            }
            Message::CommandComplete(done) => parts.push(result(done.tag().unwrap_or_default(), &mut rows)),
            Message::PortalSuspended => parts.push(result("SELECT", &mut rows)),
            Message::ErrorResponse(error) => {
                let [code, why] = wire::error_of(error.fields());
                parts.push(format!("error {code}, {}", one_line(why.as_bytes(), MAX_SQL_LEN)));
            }
            Message::NotificationResponse(note) => {
                let [channel, payload] = [note.channel(), note.message()].map(Result::unwrap_or_default);
                let [channel, payload] = [channel, payload].map(|text| one_line(text.as_bytes(), MAX_VALUE_LEN));
                parts.push(format!("notification '{payload}' on {channel}"));
            }
            _ => {}
        }
    }
    if parts.is_empty() { "OK".into() } else { parts.join("; ") }
}

fn result(tag: &str, rows: &mut Vec<String>) -> String {
    let more = (rows.len() > MAX_ROWS).then(|| format!("and {} more", rows.len() - MAX_ROWS));
    let shown = rows.drain(..).take(MAX_ROWS).chain(more).collect::<Vec<_>>().join(", ");
    match (tag.starts_with("SELECT") || tag == "SHOW", shown.is_empty()) {
        (true, true) => "no rows".into(),
        (true, false) => shown,
        (false, true) if tag == "ROLLBACK" => "rolled back".into(),
        (false, true) if !tag.ends_with(|c: char| c.is_ascii_digit()) => "OK".into(),
        (false, true) => tag.into(),
        (false, false) => format!("{tag}, {shown}"),
    }
}

/// The text without line breaks and control characters, and with short names for generated ids.
fn one_line(bytes: &[u8], max_len: usize) -> String {
    let text = Data::from(bytes).short();
    let words: Vec<_> = text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|it| !it.is_empty()).collect();
    let line = words.join(" ");
    match line.char_indices().nth(max_len) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

/// A value of the type with this id, which is 0 if it is unknown.
fn value(bytes: Option<&[u8]>, kind: u32, is_binary: bool) -> String {
    const BARE: [u32; 8] = [16, 20, 21, 23, 26, 700, 701, 1700];
    let Some(bytes) = bytes else { return "NULL".into() };
    let decoded = if is_binary { binary(bytes, kind) } else { None };
    let text = one_line(decoded.as_ref().map_or(bytes, String::as_bytes), MAX_VALUE_LEN);
    if BARE.contains(&kind) || kind == 0 && text.parse::<i64>().is_ok() { text } else { format!("'{text}'") }
}

/// `None` if the bytes are their own text.
fn binary(bytes: &[u8], kind: u32) -> Option<String> {
    let decoded = match kind {
        16 => types::bool_from_sql(bytes).ok().map(|it| if it { "t" } else { "f" }.into()),
        20 => types::int8_from_sql(bytes).ok().map(|it| it.to_string()),
        21 => types::int2_from_sql(bytes).ok().map(|it| it.to_string()),
        23 | 26 => types::int4_from_sql(bytes).ok().map(|it| it.to_string()),
        700 => types::float4_from_sql(bytes).ok().map(|it| it.to_string()),
        701 => types::float8_from_sql(bytes).ok().map(|it| it.to_string()),
        1114 | 1184 => types::timestamp_from_sql(bytes).ok().map(crate::time::format_since_2000),
        1700 => numeric(Fields(bytes)),
        2950 => (bytes.len() == 16).then(|| uuid(bytes)),
        3802 => bytes.get(1..).map(text),
        _ => None,
    };
    let is_text = str::from_utf8(bytes).is_ok_and(|text| text.chars().all(|c| !c.is_control() || c.is_whitespace()));
    decoded.or_else(|| (!is_text).then(|| format!("\\x{}", hex(bytes))))
}

/// A number whose digits are in base 10,000.
fn numeric(mut fields: Fields<'_>) -> Option<String> {
    let [count, weight, sign, scale] = [fields.short()?, fields.short()?, fields.short()?, fields.short()?];
    let digits: Vec<_> = (0..count).map(|_| fields.short()).collect::<Option<_>>()?;
    let (weight, scale) = (i32::from(weight as i16), usize::from(scale));
    let group = |at: i32| format!("{:04}", usize::try_from(at).ok().and_then(|at| digits.get(at)).unwrap_or(&0));
    let whole: String = (0..=weight).map(group).collect();
    let fraction: String = (weight + 1..).take(scale.div_ceil(4)).map(group).collect();
    let sign = [(0, ""), (0x4000, "-")].into_iter().find(|(code, _)| *code == sign)?.1;
    Some(format!("{sign}{:0>1}.{}", whole.trim_start_matches('0'), &fraction[..scale]).trim_end_matches('.').into())
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub fn uuid(bytes: &[u8]) -> String {
    [0..4, 4..6, 6..8, 8..10, 10..16].map(|range| hex(&bytes[range])).join("-")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_statement_is_shown_with_its_parameters() {
        let parse = wire::message(b'P', b"\0UPDATE t\n  SET a = $1, b = $2\0\0\x02\0\0\0\x15\0\0\0\0");
        let bind = wire::message(b'B', b"\0\0\0\x02\0\x01\0\0\0\x02\0\0\0\x02\0\x09\0\0\0\x04lamp\0\0");
        assert_eq!(request(&parse), "prepare UPDATE t SET a = $1, b = $2");
        assert_eq!(request(&[parse, bind].concat()), "UPDATE t SET a = $1, b = $2 [$1 = 9, $2 = 'lamp']");
    }

    #[test]
    fn binary_numerics_are_decimal() {
        let decoded = |words: &[u16]| numeric(Fields(&Vec::from_iter(words.iter().flat_map(|it| it.to_be_bytes()))));
        assert_eq!(decoded(&[3, 1, 0x4000, 2, 1, 2300, 5000]).unwrap(), "-12300.50");
        assert_eq!(decoded(&[1, 0xFFFF, 0, 3, 250]).unwrap(), "0.025");
        assert_eq!(decoded(&[1, 0, 0, 0, 100]).unwrap(), "100");
    }

    #[test]
    fn only_statements_about_the_session_are_no_queries() {
        assert!(has_no_query(&wire::query("BEGIN; set local x = 1;")));
        assert!(!has_no_query(&wire::query("BEGIN; select f()")));
    }
}
