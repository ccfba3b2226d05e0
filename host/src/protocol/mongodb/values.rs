//! Documents as MongoDB carries them, and as the store keeps them.
//!
//! An `ObjectId` that a program draws holds the time and a counter of its process. To the search it is a unique id of the client, wherever
//! it stands. The time of a machine is the same in each run, whatever its clock shows.

use bson::spec::BinarySubtype;
use bson::{Binary, Bson, DateTime, Document, oid::ObjectId};
use overtake_recipes::client::stores::{Doc, Real, Value};
use overtake_sim::program::machine::{STILL, days_ahead};
use overtake_sim::stores::documents::limits::MAX_DEPTH;

use super::error::{Code, Error, Result};
use super::store::Store;

/// Seconds of the machine's clock, at which no real server existed: an id of then was drawn by a program that is checked.
const DRAWN: std::ops::Range<u32> = STILL as u32..STILL as u32 + 150_000_000;

const DAY: i64 = 24 * 60 * 60 * 1000;

/// A moment by another clock, so many days ahead. What is not near to the time of the first is a date in itself.
fn shifted(at: i64, from: i64, to: i64) -> i64 {
    let is_near = at.abs_diff(from * DAY + 1000 * STILL) < 50 * DAY as u64;
    if is_near { at + (to - from) * DAY } else { at }
}

/// The same for a number, which may count seconds or milliseconds since 1970.
fn shifted_number(number: i64, from: i64, to: i64) -> i64 {
    match shifted(number, from, to) {
        same if same == number => number.checked_mul(1000).map_or(number, |at| shifted(at, from, to) / 1000),
        moment => moment,
    }
}

/// What stands before the unique id where an `ObjectId` is part of a text.
const MARK: &str = "oid:";

// The lengths of a unique id, and of an `ObjectId` in digits.
const ID: usize = 36;
const DIGITS: usize = 24;

/// The ids that programs have drawn, by both names.
#[derive(Debug, Default)]
pub struct Ids(Vec<(ObjectId, String)>);

impl Ids {
    fn name(&mut self, store: &dyn Store, id: ObjectId) -> String {
        let seconds = u32::from_be_bytes(id.bytes()[..4].try_into().expect("four bytes"));
        if let Some((_, name)) = self.0.iter().find(|(known, _)| *known == id) {
            return name.clone();
        }
        match DRAWN.contains(&seconds).then(|| store.name()).flatten() {
            Some(name) => {
                self.0.push((id, name.clone()));
                name
            }
            None => id.to_hex(),
        }
    }

    fn id(&mut self, name: &str) -> ObjectId {
        if let Ok(id) = ObjectId::parse_str(name) {
            return id;
        }
        if let Some((id, _)) = self.0.iter().find(|(_, known)| known == name) {
            return *id;
        }
        // Another client has drawn it.
        let number = name.get(..8).and_then(|digits| u32::from_str_radix(digits, 16).ok()).unwrap_or_default();
        let id = ObjectId::from_parts(DRAWN.start, [0; 5], number.to_be_bytes()[1..].try_into().expect("three bytes"));
        self.0.push((id, name.to_owned()));
        id
    }

    /// The text with each `ObjectId` in it by its other name.
    fn text(&mut self, store: &dyn Store, text: String) -> String {
        let digits = |text: &str| {
            text.get(..DIGITS).filter(|it| it.bytes().all(|byte| byte.is_ascii_hexdigit())).map(ObjectId::parse_str)
        };
        let starts: Vec<_> = text.char_indices().map(|(at, _)| at).collect();
        let (mut new, mut done) = (String::new(), 0);
        for at in starts {
            if at < done {
                continue;
            }
            if let Some(Ok(id)) = digits(&text[at..])
                && let name = self.name(store, id)
                && name.len() == ID
            {
                new = new + &text[done..at] + MARK + &name;
                done = at + DIGITS;
            }
        }
        new + &text[done..]
    }

    fn plain(&mut self, text: &str) -> String {
        let is_name = |name: &str| {
            name.bytes().enumerate().all(|(at, byte)| match at {
                8 | 13 | 18 | 23 => byte == b'-',
                _ => byte.is_ascii_hexdigit(),
            })
        };
        let mut parts = text.split(MARK);
        let mut new = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            match part.split_at_checked(ID).filter(|(name, _)| is_name(name)) {
                Some((name, rest)) => new = new + &self.id(name).to_hex() + rest,
                None => new = new + MARK + part,
            }
        }
        new
    }

    /// What a program sends.
    pub fn inside(&mut self, store: &dyn Store, value: Bson) -> Result<Value> {
        Ok(match value {
            Bson::Null | Bson::Undefined => Value::Null,
            Bson::Boolean(truth) => truth.into(),
            Bson::Int32(number) => Value::Int(number.into()),
            Bson::Int64(number) => Value::Long(shifted_number(number, days_ahead(), 0)),
            Bson::Double(number) => Value::Double(Real(number)),
            Bson::DateTime(at) => Value::Date(shifted(at.timestamp_millis(), days_ahead(), 0)),
            Bson::String(text) => Value::Text(self.text(store, text)),
            Bson::ObjectId(id) => Value::Id(self.name(store, id)),
            Bson::Array(list) => {
                Value::List(list.into_iter().map(|value| self.inside(store, value)).collect::<Result<_>>()?)
            }
            Bson::Document(document) => self.document(store, document)?,
            Bson::Binary(Binary { subtype, bytes }) => {
                let mut text: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
                if subtype == BinarySubtype::Uuid && bytes.len() == 16 {
                    [20, 16, 12, 8].into_iter().for_each(|at| text.insert(at, '-'));
                }
                Value::Binary(subtype.into(), text)
            }
            other => {
                let what = format!("the BSON type {:?} ({other})", other.element_type());
                return Err(Error::Unsupported { what, help: "use a number, a string or a date" });
            }
        })
    }

    fn document(&mut self, store: &dyn Store, document: Document) -> Result<Value> {
        let mut fields = Doc::new();
        for (name, value) in document {
            if name.split('.').count() > MAX_DEPTH {
                return Err(Code::Overflow.into());
            }
            fields.insert(name, self.inside(store, value)?);
        }
        Ok(Value::Doc(fields))
    }

    /// What a program is told.
    pub fn outside(&mut self, value: Value) -> Bson {
        match value {
            Value::Null => Bson::Null,
            Value::Bool(truth) => truth.into(),
            Value::Int(number) => i32::try_from(number).map_or(Bson::Int64(number), Bson::Int32),
            Value::Long(number) => Bson::Int64(shifted_number(number, 0, days_ahead())),
            Value::Double(Real(number)) => Bson::Double(number),
            Value::Date(at) => DateTime::from_millis(shifted(at, 0, days_ahead())).into(),
            Value::Text(text) => self.plain(&text).into(),
            Value::Id(name) => self.id(&name).into(),
            Value::List(list) => Bson::Array(list.into_iter().map(|value| self.outside(value)).collect()),
            Value::Doc(doc) => {
                Bson::Document(doc.into_iter().map(|(name, value)| (name.into_owned(), self.outside(value))).collect())
            }
            Value::Binary(kind, text) => {
                let digits: Vec<u8> = text.bytes().filter(|byte| *byte != b'-').collect();
                let byte = |two: &[u8]| u8::from_str_radix(std::str::from_utf8(two).ok()?, 16).ok();
                let bytes = digits.chunks(2).map(|two| byte(two).expect("hexadecimal digits")).collect();
                Binary { subtype: kind.into(), bytes }.into()
            }
        }
    }
}
