//! `cjson`: JSON for scripts.

use mlua::{Error, LightUserData, Lua, Result, Table, Value};
use serde_json::Value as Json;

use super::limits;
use crate::redis::numbers::precise;

/// How deep lists may lie in lists.
const DEEPEST: usize = 1000;

/// Functions that configure the encoder or the decoder.
const UNSUPPORTED: [&str; 9] = [
    "decode_array_with_array_mt",
    "decode_invalid_numbers",
    "decode_max_depth",
    "encode_invalid_numbers",
    "encode_keep_buffer",
    "encode_max_depth",
    "encode_number_precision",
    "encode_sparse_array",
    "new",
];

pub(super) fn library(lua: &Lua) -> Result<Table> {
    let library = lua.create_table()?;
    library.set("null", Value::LightUserData(LightUserData(std::ptr::null_mut())))?;
    let encode = |lua: &Lua, value: Value| {
        let mut text = Vec::new();
        write(&value, &mut text, 0)?;
        lua.create_string(text)
    };
    library.set("encode", lua.create_function(encode)?)?;
    let decode = |lua: &Lua, text: mlua::String| {
        let json: Json = serde_json::from_slice(&text.as_bytes()).map_err(|error| {
            // Skipping a value checks its grammar, but neither its depth nor its encoding.
            if serde_json::from_slice::<serde::de::IgnoredAny>(&text.as_bytes()).is_ok() {
                return limits::abort(format!("this input of cjson.decode ({error})"));
            }
            Error::runtime(format!("Expected value but found invalid token at character {}", error.column().max(1)))
        })?;
        read(lua, &json)
    };
    library.set("decode", lua.create_function(decode)?)?;
    for name in UNSUPPORTED {
        library.set(name, lua.create_function(move |_, ()| Err::<(), _>(limits::abort(format!("cjson.{name}"))))?)?;
    }
    Ok(library)
}

fn read(lua: &Lua, json: &Json) -> Result<Value> {
    Ok(match json {
        Json::Null => Value::LightUserData(LightUserData(std::ptr::null_mut())),
        Json::Bool(yes) => Value::Boolean(*yes),
        Json::Number(number) => Value::Number(number.as_f64().unwrap_or_default()),
        Json::String(text) => Value::String(lua.create_string(text)?),
        Json::Array(items) => {
            let table = lua.create_table()?;
            items.iter().try_for_each(|item| table.raw_push(read(lua, item)?))?;
            Value::Table(table)
        }
        Json::Object(fields) => {
            let table = lua.create_table()?;
            for (name, value) in fields {
                table.set(&**name, read(lua, value)?)?;
            }
            Value::Table(table)
        }
    })
}

fn write(value: &Value, out: &mut Vec<u8>, depth: usize) -> Result<()> {
    limits::charge_value(value)?;
    if depth > DEEPEST {
        return Err(Error::runtime(format!("Cannot serialise, excessive depth ({depth})")));
    }
    match value {
        Value::LightUserData(LightUserData(null)) if null.is_null() => out.extend(b"null"),
        Value::Nil => out.extend(b"null"),
        Value::Boolean(yes) => out.extend(yes.to_string().bytes()),
        Value::Integer(number) => out.extend(precise(*number as f64, 14).bytes()),
        Value::Number(number) if number.is_finite() => out.extend(precise(*number, 14).bytes()),
        Value::Number(_) => return Err(Error::runtime("Cannot serialise number: must not be NaN or Inf")),
        Value::String(text) => quote(&text.as_bytes(), out),
        Value::Table(table) => match length(table)? {
            Some(len) => {
                out.push(b'[');
                for at in 1..=len {
                    out.extend((at > 1).then_some(b','));
                    write(&table.raw_get(at)?, out, depth + 1)?;
                }
                out.push(b']');
            }
            None => {
                out.push(b'{');
                for (at, pair) in table.pairs::<Value, Value>().enumerate() {
                    let (name, value) = pair?;
                    limits::charge_value(&name)?;
                    out.extend((at > 0).then_some(b','));
                    match &name {
                        Value::String(text) => quote(&text.as_bytes(), out),
                        Value::Number(number) => quote(precise(*number, 14).as_bytes(), out),
                        Value::Integer(number) => quote(number.to_string().as_bytes(), out),
                        _ => {
                            return Err(Error::runtime("Cannot serialise table: table key must be a number or string"));
                        }
                    }
                    out.push(b':');
                    write(&value, out, depth + 1)?;
                }
                out.push(b'}');
            }
        },
        other => {
            let kind = other.type_name();
            return Err(Error::runtime(format!("Cannot serialise {kind}: type not supported")));
        }
    }
    Ok(())
}

/// How long a table is as a list; nothing for one that is none. An empty one is an object.
fn length(table: &Table) -> Result<Option<i64>> {
    let (mut count, mut highest) = (0, 0);
    for pair in table.pairs::<Value, Value>() {
        let at = match pair?.0 {
            Value::Integer(at) => at,
            Value::Number(at) if at.fract() == 0.0 => at as i64,
            _ => return Ok(None),
        };
        if at < 1 {
            return Ok(None);
        }
        (count, highest) = (count + 1, highest.max(at));
    }
    // Twice as long as it is full is a mistake.
    if highest > 10 && highest > 2 * count {
        return Err(Error::runtime("Cannot serialise table: excessively sparse array"));
    }
    Ok((count > 0).then_some(highest))
}

fn quote(text: &[u8], out: &mut Vec<u8>) {
    out.push(b'"');
    for byte in text {
        match byte {
            b'"' | b'\\' | b'/' => out.extend([b'\\', *byte]),
            b'\n' => out.extend(b"\\n"),
            b'\r' => out.extend(b"\\r"),
            b'\t' => out.extend(b"\\t"),
            8 => out.extend(b"\\b"),
            12 => out.extend(b"\\f"),
            0..32 | 127 => out.extend(format!("\\u{byte:04x}").bytes()),
            _ => out.push(*byte),
        }
    }
    out.push(b'"');
}
