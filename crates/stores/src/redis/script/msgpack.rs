//! `cmsgpack`: the subset of MessagePack that Redis offers to scripts. It has no binary or extension types.

use mlua::{Error, Lua, MultiValue, Result, Table, Value};

use super::limits;

/// Redis packs tables below this depth as nil, which also ends cycles.
const MAX_PACK_DEPTH: usize = 16;
const MAX_UNPACK_DEPTH: usize = 200;
/// Results must fit on Lua's stack.
pub(super) const MAX_RESULTS: usize = 7000;

pub(super) fn library(lua: &Lua) -> Result<Table> {
    let all = |lua: &Lua, input: mlua::String| read_values(lua, &mut &input.as_bytes()[..], usize::MAX);
    let one = |lua: &Lua, (input, offset)| unpack_limit(lua, (input, 1, offset));
    lua.create_table_from([
        ("pack", lua.create_function(pack)?),
        ("unpack", lua.create_function(all)?),
        ("unpack_one", lua.create_function(one)?),
        ("unpack_limit", lua.create_function(unpack_limit)?),
    ])
}

fn pack(lua: &Lua, values: MultiValue) -> Result<mlua::String> {
    if values.is_empty() {
        return Err(Error::runtime("bad argument #0 to 'pack' (MessagePack pack needs input.)"));
    }
    let mut out = Vec::new();
    values.iter().try_for_each(|value| write(value, 0, &mut out))?;
    lua.create_string(out)
}

fn write(value: &Value, depth: usize, out: &mut Vec<u8>) -> Result<()> {
    limits::charge_value(value)?;
    match value {
        Value::Boolean(yes) => out.push(0xc2 + u8::from(*yes)),
        Value::Integer(number) => write_number(*number as f64, out),
        Value::Number(number) => write_number(*number, out),
        Value::String(text) => {
            let bytes = text.as_bytes();
            match bytes.len() {
                len @ ..32 => out.push(0xa0 | len as u8),
                len @ ..256 => out.extend([0xd9, len as u8]),
                len => write_long_length(0xda, len, out),
            }
            out.extend_from_slice(&bytes);
        }
        Value::Table(table) if depth < MAX_PACK_DEPTH => write_table(table, depth + 1, out)?,
        _ => out.push(0xc0),
    }
    Ok(())
}

fn write_table(table: &Table, depth: usize, out: &mut Vec<u8>) -> Result<()> {
    let len = table.pairs::<Value, Value>().count();
    let is_array = table.sequence_values::<Value>().count() == len;
    let (short, long) = if is_array { (0x90, 0xdc) } else { (0x80, 0xde) };
    match len {
        ..16 => out.push(short | len as u8),
        _ => write_long_length(long, len, out),
    }
    if is_array {
        return table.sequence_values().try_for_each(|item| write(&item?, depth, out));
    }
    for pair in table.pairs() {
        let (key, value) = pair?;
        write(&key, depth, out)?;
        write(&value, depth, out)?;
    }
    Ok(())
}

/// `marker` announces a 16-bit length, and the marker after it a 32-bit length.
fn write_long_length(marker: u8, len: usize, out: &mut Vec<u8>) {
    match len {
        ..0x1_0000 => write_marked(marker, len as u64, 2, out),
        _ => write_marked(marker + 1, len as u64, 4, out),
    }
}

fn write_number(number: f64, out: &mut Vec<u8>) {
    if number.fract() != 0.0 || !(i64::MIN as f64..i64::MAX as f64).contains(&number) {
        return match number as f32 {
            single if f64::from(single) == number => write_marked(0xca, single.to_bits().into(), 4, out),
            _ => write_marked(0xcb, number.to_bits(), 8, out),
        };
    }
    let integer = number as i64;
    let (marker, size) = match integer {
        -0x20..0x80 => return out.push(integer as u8),
        0x80..0x100 => (0xcc, 1),
        0x100..0x1_0000 => (0xcd, 2),
        0x1_0000..0x1_0000_0000 => (0xce, 4),
        0x1_0000_0000.. => (0xcf, 8),
        -0x80..-0x20 => (0xd0, 1),
        -0x8000..-0x80 => (0xd1, 2),
        -0x8000_0000..-0x8000 => (0xd2, 4),
        _ => (0xd3, 8),
    };
    write_marked(marker, integer as u64, size, out);
}

fn write_marked(marker: u8, bits: u64, size: usize, out: &mut Vec<u8>) {
    out.push(marker);
    out.extend(&bits.to_be_bytes()[8 - size..]);
}

/// Returns the offset of the next value (-1 at the end), followed by up to `limit` values.
fn unpack_limit(lua: &Lua, (input, limit, offset): (mlua::String, i64, Option<i64>)) -> Result<MultiValue> {
    let (bytes, offset) = (input.as_bytes(), offset.unwrap_or(0));
    if offset < 0 || limit < 0 {
        return Err(Error::runtime(format!("Invalid request to unpack with offset of {offset} and limit of {limit}.")));
    }
    let Some(mut rest) = bytes.get(offset as usize..) else {
        return Err(Error::runtime(format!("Start offset {offset} greater than input length {}.", bytes.len())));
    };
    if (limit, offset) == (0, 0) {
        return read_values(lua, &mut rest, usize::MAX);
    }
    let mut values = read_values(lua, &mut rest, limit as usize)?;
    values.push_front(Value::Integer(if rest.is_empty() { -1 } else { (bytes.len() - rest.len()) as i64 }));
    Ok(values)
}

fn read_values(lua: &Lua, input: &mut &[u8], limit: usize) -> Result<MultiValue> {
    let mut values = MultiValue::new();
    while !input.is_empty() && values.len() < limit {
        if values.len() == MAX_RESULTS {
            return Err(limits::abort(format!("cmsgpack.unpack with more than {MAX_RESULTS} results")));
        }
        values.push_back(read(lua, input, 0)?);
    }
    Ok(values)
}

fn read(lua: &Lua, input: &mut &[u8], depth: usize) -> Result<Value> {
    if depth > MAX_UNPACK_DEPTH {
        return Err(limits::abort(format!("MessagePack nested more than {MAX_UNPACK_DEPTH} deep")));
    }
    let marker = take(input, 1)?[0];
    let len = match marker {
        0x80..=0x9f => u64::from(marker & 0x0f),
        0xa0..=0xbf => u64::from(marker & 0x1f),
        0xd9 => unsigned(input, 1)?,
        0xda | 0xdc | 0xde => unsigned(input, 2)?,
        0xdb | 0xdd | 0xdf => unsigned(input, 4)?,
        _ => 0,
    };
    Ok(match marker {
        0xc0 => Value::Nil,
        0xc2 | 0xc3 => Value::Boolean(marker == 0xc3),
        ..=0x7f | 0xe0.. => Value::Number((marker as i8).into()),
        0xca => Value::Number(f32::from_bits(unsigned(input, 4)? as u32).into()),
        0xcb => Value::Number(f64::from_bits(unsigned(input, 8)?)),
        // Redis reads even an unsigned 64-bit integer as signed.
        0xcc..=0xcf => Value::Number(unsigned(input, 1 << (marker - 0xcc))? as i64 as f64),
        0xd0..=0xd3 => {
            let size = 1 << (marker - 0xd0);
            let unused = 64 - 8 * size;
            Value::Number(((unsigned(input, size)? << unused) as i64 >> unused) as f64)
        }
        0xa0..=0xbf | 0xd9..=0xdb => Value::String(lua.create_string(take(input, len as usize)?)?),
        0x90..=0x9f | 0xdc | 0xdd => {
            let array = lua.create_table()?;
            for index in 1..=len {
                array.raw_set(index, read(lua, input, depth + 1)?)?;
            }
            Value::Table(array)
        }
        0x80..=0x8f | 0xde | 0xdf => {
            let map = lua.create_table()?;
            for _ in 0..len {
                map.raw_set(read(lua, input, depth + 1)?, read(lua, input, depth + 1)?)?;
            }
            Value::Table(map)
        }
        _ => return Err(Error::runtime("Bad data format in input.")),
    })
}

fn take<'a>(input: &mut &'a [u8], len: usize) -> Result<&'a [u8]> {
    input.split_off(..len).ok_or_else(|| Error::runtime("Missing bytes in input."))
}

fn unsigned(input: &mut &[u8], size: usize) -> Result<u64> {
    Ok(take(input, size)?.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)))
}
