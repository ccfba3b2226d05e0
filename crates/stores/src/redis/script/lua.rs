//! The Lua interpreter with Redis's extensions, one per thread.

use std::cell::{Cell, RefCell};

use mlua::{ChunkMode, Function, IntoLua, Lua, LuaOptions, MultiValue, StdLib, Table, Value};
use sha1_smol::Sha1;

use super::{json, limits, msgpack, structs};
use crate::redis::admin::VERSION;
use crate::redis::command_table;
use crate::redis::numbers::general;
use crate::redis::turn::{Done, NO_SCRIPT, Turn, WRITES, Within, fails};
use crate::redis::{Reply, Score};
use overtake_base::names::Data;

/// As scripts are named in errors.
const NAME: &str = "@user_script";
/// How many lists may lie in each other.
const DEEPEST: usize = 200;

struct Engine {
    lua: Lua,
    /// What scripts see.
    seen: Table,
    run: Function,
    /// Holds `call` and `pcall` while a script runs.
    redis: Table,
}

thread_local! {
    static ENGINE: RefCell<Option<Engine>> = const { RefCell::new(None) };
    /// The state of Lua's random numbers.
    static RANDOM: Cell<u64> = const { Cell::new(0) };
}

/// Whether Lua understands the script; otherwise why not.
pub(super) fn compiles(text: &Data) -> Result<(), String> {
    let (_, code) = shebang(text)?;
    with(|engine| {
        let code = engine.lua.load(code).set_name(NAME).set_mode(ChunkMode::Text).into_function();
        code.map(|_| ()).map_err(|error| {
            let why = error.to_string();
            let why = why.strip_prefix("syntax error: ").unwrap_or(&why);
            format!("Error compiling script (new function): {}", why.lines().next().unwrap_or_default())
        })
    })
}

/// Whether a script with `#!lua` says that it writes nothing, and the code behind that.
fn shebang(text: &Data) -> Result<(bool, &[u8]), String> {
    if !text.starts_with(b"#!") {
        return Ok((false, text));
    }
    let Some(end) = text.iter().position(|byte| *byte == b'\n') else { return Err("Invalid script shebang".into()) };
    let line = String::from_utf8_lossy(&text[..end]).into_owned();
    let mut words = line.split_whitespace();
    let engine = words.next().unwrap_or_default();
    if engine != "#!lua" {
        return Err(format!("Unexpected engine in script shebang: {engine}"));
    }
    let mut only_reads = false;
    for word in words {
        let Some(flags) = word.strip_prefix("flags=") else {
            return Err(format!("Unknown lua shebang option: {word}"));
        };
        for flag in flags.split(',') {
            match flag {
                "no-writes" => only_reads = true,
                "allow-oom" | "allow-stale" | "no-cluster" | "allow-cross-slot-keys" => {}
                _ => return Err(format!("Unexpected flag in script shebang: {flag}")),
            }
        }
    }
    Ok((only_reads, &text[end..]))
}

fn with<T>(job: impl FnOnce(&Engine) -> T) -> T {
    // Taken out while it is used: what Redis is asked for by a script never runs another one.
    let engine = ENGINE.take().unwrap_or_else(|| Engine::new().expect("Lua with the libraries of the server"));
    let done = job(&engine);
    // Lua 5.1 does not collect garbage when an allocation fails, so the next script must not inherit much of it.
    if !limits::is_aborted() && engine.lua.used_memory() < limits::MAX_MEMORY / 16 {
        ENGINE.set(Some(engine));
    }
    done
}

pub(super) fn run(
    turn: &mut Turn<'_>,
    text: &Data,
    hash: &str,
    keys: &[Data],
    args: &[Data],
    only_reads: bool,
) -> Done {
    let (says_so, code) = shebang(text).expect("it was understood before");
    let db = turn.connection().db;
    RANDOM.set(turn.redis.draw(1 << 40) as u64);
    let ended = with(|engine| engine.call(turn, code, keys, args, only_reads || says_so));
    turn.connection().db = db;
    if let Some(what) = limits::finish() {
        return turn.unsupported(&what);
    }
    match ended {
        Ok(reply) => Ok(reply),
        Err(Failure { why, line: Some(line) }) => fails(&format!("{why} script: {hash}, on {NAME}:{line}.")),
        Err(Failure { why, line: None }) => fails(&why),
    }
}

/// Why a script has ended early, and where.
struct Failure {
    why: String,
    line: Option<i64>,
}

impl From<mlua::Error> for Failure {
    fn from(error: mlua::Error) -> Self {
        let why = error.to_string();
        limits::inspect_error(&Value::Error(error.into()));
        Self { why: format!("ERR {}", why.lines().next().unwrap_or_default()), line: None }
    }
}

impl Engine {
    fn new() -> mlua::Result<Self> {
        let libraries = StdLib::TABLE | StdLib::STRING | StdLib::MATH;
        let lua = Lua::new_with(libraries, LuaOptions::new())?;
        lua.set_memory_limit(limits::MAX_MEMORY)?;
        let server = lua.create_table()?;
        server.set("version", VERSION)?;
        server.set("cjson", json::library(&lua)?)?;
        server.set("cmsgpack", msgpack::library(&lua)?)?;
        server.set("struct", structs::library(&lua)?)?;
        server.set("abort", lua.create_function(|_, what: String| Err::<(), _>(limits::abort(what)))?)?;
        let is_fatal = |_: &Lua, error: Value| {
            limits::inspect_error(&error);
            Ok(limits::is_aborted())
        };
        server.set("is_fatal", lua.create_function(is_fatal)?)?;
        server.set("bit", bits(&lua)?)?;
        let sha1 = |_: &Lua, text: mlua::String| Ok(Sha1::from(&*text.as_bytes()).digest().to_string());
        server.set("sha1hex", lua.create_function(sha1)?)?;
        server.set("line", lua.create_function(|lua, ()| Ok(line(lua)))?)?;
        server.set("random", lua.create_function(random)?)?;
        let seed = |_: &Lua, seed: i32| {
            RANDOM.set((seed as u32 as u64) << 16 | 0x330E);
            Ok(())
        };
        server.set("randomseed", lua.create_function(seed)?)?;
        let prelude = lua.load(include_str!("prelude.lua")).set_name("=redis");
        let (seen, run, redis) = prelude.call(server)?;
        Ok(Self { lua, seen, run, redis })
    }

    fn call(
        &self,
        turn: &mut Turn<'_>,
        code: &[u8],
        keys: &[Data],
        args: &[Data],
        only_reads: bool,
    ) -> Result<Reply, Failure> {
        let Self { lua, seen, run, redis } = self;
        let code = lua.load(code).set_name(NAME).set_environment(seen.clone()).into_function()?;
        let table = |words: &[Data]| sequence(lua, words.iter().map(|word| lua.create_string(&**word)));
        limits::start(lua, turn.is_on_port())?;
        let turn = RefCell::new(turn);
        let ask = |words: MultiValue| -> mlua::Result<Reply> {
            words.iter().try_for_each(limits::charge_value)?;
            Ok(command(&mut turn.borrow_mut(), words, only_reads))
        };
        let ended = lua.scope(|scope| {
            // One that raises errors, and one that returns them.
            let call = |lua: &Lua, words| match ask(words)? {
                Reply::Error(why) => Err(mlua::Error::runtime(format!("\u{1}{}\u{2}", why.text()))),
                reply => value(lua, &reply),
            };
            redis.set("call", scope.create_function(call)?)?;
            redis.set("pcall", scope.create_function(|lua, words| value(lua, &ask(words)?))?)?;
            run.call::<(bool, Value)>((code, table(keys)?, table(args)?))
        });
        let (ok, value) = ended?;
        if ok {
            return Ok(reply(&value, 0)?);
        }
        limits::inspect_error(&value);
        let Value::Table(error) = value else { return Err(mlua::Error::runtime("execution failure").into()) };
        let why: Option<mlua::String> = error.raw_get("err")?;
        let why = why.map_or_else(String::new, |why| String::from_utf8_lossy(&why.as_bytes()).into_owned());
        Err(Failure { why, line: error.raw_get("line")? })
    }
}

/// The line of the script that is carried out.
fn line(lua: &Lua) -> Option<i64> {
    (1..100).find_map(|level| {
        lua.inspect_stack(level, |debug| {
            let is_script = debug.source().source.is_some_and(|source| source == NAME);
            debug.current_line().filter(|_| is_script).map(|line| line as i64)
        })?
    })
}

/// A command of a script.
fn command(turn: &mut Turn<'_>, words: MultiValue, only_reads: bool) -> Reply {
    let failed = |why: &str| Reply::Error(format!("ERR {why}").into());
    if words.is_empty() {
        return failed("Please specify at least one argument for this redis lib call");
    }
    let words = words.iter().map(|word| match word {
        Value::String(text) => Some(Data::from(&*text.as_bytes())),
        Value::Number(number) => Some(general(*number).into()),
        Value::Integer(number) => Some(Data::from(*number)),
        _ => None,
    });
    let Some(words) = words.collect::<Option<Vec<Data>>>() else {
        return failed("Lua redis lib command arguments must be strings or integers");
    };
    let found = command_table::look_up(&words);
    if found.is_err() {
        turn.redis.record_failure(&words);
    }
    let Some(spec) = command_table::find(&words) else { return failed("Unknown Redis command called from script") };
    match found {
        Err(_) => return failed("Wrong number of args calling Redis command from script"),
        Ok(_) if spec.is & NO_SCRIPT != 0 => return failed("This Redis command is not allowed from script"),
        Ok(_) if only_reads && spec.is & WRITES != 0 => {
            return failed("Write commands are not allowed from read-only scripts.");
        }
        Ok(_) => {}
    }
    turn.call(&words, Within::Script)
}

/// Builds a list item by item, because mlua can hold only a few thousand references at once.
fn sequence(lua: &Lua, items: impl Iterator<Item = mlua::Result<impl IntoLua>>) -> mlua::Result<Value> {
    let table = lua.create_table()?;
    for (index, item) in (1i64..).zip(items) {
        table.raw_set(index, item?)?;
    }
    Ok(Value::Table(table))
}

/// A reply as scripts see it: as in version 2 of the protocol.
fn value(lua: &Lua, reply: &Reply) -> mlua::Result<Value> {
    let named =
        |name: &str, text: &Data| lua.create_table_from([(name, lua.create_string(&**text)?)]).map(Value::Table);
    let list = |replies: &mut dyn Iterator<Item = &Reply>| sequence(lua, replies.map(|reply| value(lua, reply)));
    match reply {
        Reply::Nil | Reply::NoList => Ok(Value::Boolean(false)),
        Reply::Status(text) => named("ok", text),
        Reply::Error(why) => named("err", why),
        Reply::Int(number) => Ok(Value::Number(*number as f64)),
        Reply::Double(score) => lua.create_string(score.text()).map(Value::String),
        Reply::Bulk(data) | Reply::Verbatim(data) => lua.create_string(&**data).map(Value::String),
        Reply::Array(replies) | Reply::Set(replies) | Reply::Push(replies) | Reply::Many(replies) => {
            list(&mut replies.iter())
        }
        Reply::Map(pairs) | Reply::Pairs(pairs) => list(&mut pairs.iter().flat_map(|(key, value)| [key, value])),
        Reply::Table(pairs) => {
            let pairs = pairs.iter().map(|(key, value)| Reply::Array(vec![key.clone(), value.clone()]));
            list(&mut pairs.collect::<Vec<_>>().iter())
        }
    }
}

/// What a script has returned. A list may have others inside, and even itself.
fn reply(value: &Value, depth: usize) -> mlua::Result<Reply> {
    limits::charge_value(value)?;
    let data = |text: &mlua::String| Data::from(&*text.as_bytes());
    Ok(match value {
        Value::String(text) => Reply::Bulk(data(text)),
        Value::Boolean(true) => Reply::Int(1),
        Value::Integer(number) => Reply::Int(*number),
        // What is too large, the processor makes the lowest number of all.
        Value::Number(number) if number.abs() >= 2f64.powi(63) => Reply::Int(i64::MIN),
        Value::Number(number) => Reply::Int(*number as i64),
        Value::Table(_) if depth == DEEPEST => Reply::Error("ERR reached lua stack limit".into()),
        Value::Table(table) => {
            if let Value::String(why) = table.raw_get("err")? {
                limits::charge(why.as_bytes().len())?;
                return Ok(Reply::Error(data(&why)));
            }
            if let Value::String(text) = table.raw_get("ok")? {
                limits::charge(text.as_bytes().len())?;
                return Ok(Reply::Status(data(&text)));
            }
            match table.raw_get("double")? {
                Value::Number(number) => return Ok(Reply::Double(Score(number))),
                Value::Integer(number) => return Ok(Reply::Double(Score(number as f64))),
                _ => {}
            }
            for kind in ["map", "set", "big_number", "verbatim_string"] {
                if table.raw_get::<Value>(kind)?.type_name() == if kind == "big_number" { "string" } else { "table" } {
                    return Err(limits::abort(format!("the RESP3 type {kind} as the result of a script")));
                }
            }
            let items = (1i64..).map(|at| table.raw_get::<Value>(at));
            let items = items.take_while(|item| !matches!(item, Ok(Value::Nil)));
            Reply::Array(items.map(|item| reply(&item?, depth + 1)).collect::<mlua::Result<_>>()?)
        }
        _ => Reply::Nil,
    })
}

/// `math.random` as a real server has it: the same numbers for the same seed. Where nothing is random, each script
/// begins with the same.
fn random(_: &Lua, (low, high): (Option<f64>, Option<f64>)) -> mlua::Result<f64> {
    let next = (RANDOM.get().wrapping_mul(0x5_DEEC_E66D) + 0xB) & ((1 << 48) - 1);
    RANDOM.set(next);
    let part = ((next >> 17) % i32::MAX as u64) as f64 / f64::from(i32::MAX);
    match (low, high) {
        (None, _) => Ok(part),
        (Some(high), None) if high >= 1.0 => Ok((part * high).floor() + 1.0),
        (Some(low), Some(high)) if low <= high => Ok((part * (high - low + 1.0)).floor() + low),
        _ => Err(mlua::Error::runtime("bad argument to 'random' (interval is empty)")),
    }
}

/// Operations on the bits of numbers, which Lua 5.1 has not.
fn bits(lua: &Lua) -> mlua::Result<Table> {
    /// The number's lowest 32 bits.
    fn low(number: f64) -> i32 {
        (number.round_ties_even() as i64) as i32
    }
    let library = lua.create_table()?;
    let one = |name: &str, change: fn(i32) -> i32| {
        library.set(name, lua.create_function(move |_, number| Ok(change(low(number))))?)
    };
    one("tobit", |a| a)?;
    one("bnot", |a| !a)?;
    one("bswap", i32::swap_bytes)?;
    let some = |name: &str, change: fn(i32, i32) -> i32| {
        let all = move |_: &Lua, numbers: mlua::Variadic<f64>| {
            let numbers = numbers.iter().map(|number| low(*number));
            numbers
                .reduce(change)
                .ok_or_else(|| mlua::Error::runtime("bad argument #1 (number expected, got no value)"))
        };
        library.set(name, lua.create_function(all)?)
    };
    some("band", |a, b| a & b)?;
    some("bor", |a, b| a | b)?;
    some("bxor", |a, b| a ^ b)?;
    let shift = |name: &str, change: fn(i32, u32) -> i32| {
        let two = move |_: &Lua, (number, by): (f64, f64)| Ok(change(low(number), low(by) as u32 & 31));
        library.set(name, lua.create_function(two)?)
    };
    shift("lshift", |a, by| a << by)?;
    shift("rshift", |a, by| (a as u32 >> by) as i32)?;
    shift("arshift", |a, by| a >> by)?;
    shift("rol", i32::rotate_left)?;
    shift("ror", i32::rotate_right)?;
    let hexadecimal = |_: &Lua, (number, digits): (f64, Option<f64>)| {
        let digits = digits.map_or(8, low);
        let text = format!("{:08x}", low(number));
        let text = text[8 - digits.unsigned_abs().min(8) as usize..].to_owned();
        Ok(if digits < 0 { text.to_uppercase() } else { text })
    };
    library.set("tohex", lua.create_function(hexadecimal)?)?;
    Ok(library)
}
