//! `struct`: binary records for scripts, laid out as on a 64-bit little-endian server.

use mlua::{Error, Lua, MultiValue, Result, Table, Value};

use super::limits;
use super::msgpack::MAX_RESULTS;

const MAX_INTEGER_SIZE: usize = 32;

pub(super) fn library(lua: &Lua) -> Result<Table> {
    lua.create_table_from([
        ("pack", lua.create_function(pack)?),
        ("unpack", lua.create_function(unpack)?),
        ("size", lua.create_function(size)?),
    ])
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Signed,
    Unsigned,
    Float,
    Padding,
    /// A string of the field's size. With size 0, the previous value is its length.
    Chars,
    ZeroTerminated,
}

struct Field {
    kind: Kind,
    size: usize,
    /// The offset after alignment.
    start: usize,
}

/// A cursor over a format string.
struct Format<'a> {
    function: &'static str,
    rest: &'a [u8],
    is_big_endian: bool,
    alignment: usize,
}

impl<'a> Format<'a> {
    fn new(function: &'static str, rest: &'a [u8]) -> Self {
        Self { function, rest, is_big_endian: false, alignment: 1 }
    }

    fn bad_argument(&self, position: usize, why: &str) -> Error {
        Error::runtime(format!("bad argument #{position} to '{}' ({why})", self.function))
    }

    fn number_or(&mut self, default: usize) -> Result<usize> {
        let (digits, rest) = self.rest.split_at(self.rest.iter().take_while(|byte| byte.is_ascii_digit()).count());
        self.rest = rest;
        match String::from_utf8_lossy(digits).parse::<i32>() {
            Ok(number) => Ok(number as usize),
            Err(_) if digits.is_empty() => Ok(default),
            Err(_) => Err(Error::runtime("integral size overflow")),
        }
    }

    /// The next field, placed at or after `offset`.
    fn field(&mut self, offset: usize) -> Result<Option<Field>> {
        while let Some(&option) = self.rest.split_off_first() {
            let integer = if option.is_ascii_lowercase() { Kind::Signed } else { Kind::Unsigned };
            let (kind, size) = match option {
                b'b' | b'B' => (integer, 1),
                b'h' | b'H' => (integer, 2),
                b'i' | b'I' => (integer, self.number_or(4)?),
                b'l' | b'L' | b'T' => (integer, 8),
                b'f' => (Kind::Float, 4),
                b'd' => (Kind::Float, 8),
                b'x' => (Kind::Padding, 1),
                b'c' => (Kind::Chars, self.number_or(1)?),
                b's' => (Kind::ZeroTerminated, 0),
                _ => {
                    self.set_layout(option)?;
                    continue;
                }
            };
            if kind == integer && size > MAX_INTEGER_SIZE {
                return Err(Error::runtime(format!("integral size {size} is larger than limit of {MAX_INTEGER_SIZE}")));
            }
            let alignment = if kind == Kind::Chars { 1 } else { size.clamp(1, self.alignment) };
            let mask = alignment - 1;
            return Ok(Some(Field { kind, size, start: offset + ((alignment - (offset & mask)) & mask) }));
        }
        Ok(None)
    }

    fn set_layout(&mut self, option: u8) -> Result<()> {
        match option {
            b' ' => {}
            b'<' | b'>' => self.is_big_endian = option == b'>',
            b'!' => self.alignment = self.number_or(8)?,
            _ => return Err(self.bad_argument(1, &format!("invalid format option '{}'", char::from(option)))),
        }
        if !self.alignment.is_power_of_two() {
            return Err(Error::runtime(format!("alignment {} is not a power of 2", self.alignment)));
        }
        Ok(())
    }

    fn encode(&self, field: &Field, number: f64) -> Vec<u8> {
        let bits = match (field.kind, field.size) {
            (Kind::Float, 4) => (number as f32).to_bits().into(),
            (Kind::Float, _) => number.to_bits(),
            _ if number < 0.0 => number as i64 as u64,
            _ => number as u64,
        };
        let mut bytes = bits.to_le_bytes().to_vec();
        bytes.resize(field.size, 0);
        if self.is_big_endian {
            bytes.reverse();
        }
        bytes
    }

    fn decode(&self, kind: Kind, bytes: &[u8]) -> f64 {
        let push = |bits: u64, byte: &u8| bits << 8 | u64::from(*byte);
        let bits = if self.is_big_endian { bytes.iter().fold(0, push) } else { bytes.iter().rfold(0, push) };
        match (kind, bytes.len()) {
            (Kind::Float, 4) => f32::from_bits(bits as u32).into(),
            (Kind::Float, _) => f64::from_bits(bits),
            (Kind::Signed, size) => {
                let unused = 64 - 8 * size.clamp(1, 8);
                ((bits << unused) as i64 >> unused) as f64
            }
            _ => bits as f64,
        }
    }
}

fn pack(lua: &Lua, (format, values): (mlua::String, MultiValue)) -> Result<mlua::String> {
    let format = format.as_bytes();
    let mut format = Format::new("pack", &format);
    let (mut values, mut position) = (values.into_iter(), 1);
    let mut out = Vec::new();
    while let Some(field) = format.field(out.len())? {
        out.resize(field.start, 0);
        if field.kind == Kind::Padding {
            out.push(0);
            continue;
        }
        let value = values.next().unwrap_or(Value::Nil);
        position += 1;
        limits::charge_value(&value)?;
        let found = value.type_name();
        let expected = |kind| format.bad_argument(position, &format!("{kind} expected, got {found}"));
        if matches!(field.kind, Kind::Chars | Kind::ZeroTerminated) {
            let text = lua.coerce_string(value)?.ok_or_else(|| expected("string"))?;
            let bytes = text.as_bytes();
            let len = if field.size == 0 { bytes.len() } else { field.size };
            out.extend(bytes.get(..len).ok_or_else(|| format.bad_argument(position + 1, "string too short"))?);
            out.extend((field.kind == Kind::ZeroTerminated).then_some(0));
        } else {
            out.extend(format.encode(&field, lua.coerce_number(value)?.ok_or_else(|| expected("number"))?));
        }
    }
    lua.create_string(out)
}

/// Returns the values, followed by the position of the first unread byte.
fn unpack(lua: &Lua, (format, data, position): (mlua::String, mlua::String, Option<i64>)) -> Result<MultiValue> {
    let (format, data) = (format.as_bytes(), data.as_bytes());
    let mut format = Format::new("unpack", &format);
    let mut offset = match position.unwrap_or(1) {
        position @ 1.. => position as usize - 1,
        _ => return Err(format.bad_argument(3, "offset must be 1 or greater")),
    };
    let mut values = MultiValue::new();
    while let Some(Field { kind, size, start }) = format.field(offset)? {
        if values.len() == MAX_RESULTS {
            return Err(limits::abort(format!("struct.unpack with more than {MAX_RESULTS} results")));
        }
        let too_short = || format.bad_argument(2, "data string too short");
        let rest = data.get(start..).ok_or_else(too_short)?;
        let len = match (kind, size) {
            (Kind::Chars, 0) => {
                let previous = lua.coerce_number(values.pop_back().unwrap_or(Value::Nil))?;
                previous.ok_or_else(|| Error::runtime("format 'c0' needs a previous size"))? as i64 as usize
            }
            (Kind::ZeroTerminated, _) => {
                rest.iter().position(|byte| *byte == 0).ok_or_else(|| Error::runtime("unfinished string in data"))?
            }
            _ => size,
        };
        let bytes = rest.get(..len).ok_or_else(too_short)?;
        match kind {
            Kind::Padding => {}
            Kind::Chars | Kind::ZeroTerminated => values.push_back(Value::String(lua.create_string(bytes)?)),
            _ => values.push_back(Value::Number(format.decode(kind, bytes))),
        }
        offset = start + len + usize::from(kind == Kind::ZeroTerminated);
    }
    values.push_back(Value::Number((offset + 1) as f64));
    Ok(values)
}

fn size(_: &Lua, format: mlua::String) -> Result<usize> {
    let format = format.as_bytes();
    let mut format = Format::new("size", &format);
    let mut end = 0;
    while let Some(field) = format.field(end)? {
        match (field.kind, field.size) {
            (Kind::ZeroTerminated, _) => return Err(format.bad_argument(1, "option 's' has no fixed size")),
            (Kind::Chars, 0) => return Err(format.bad_argument(1, "option 'c0' has no fixed size")),
            _ => end = field.start + field.size,
        }
    }
    Ok(end)
}
