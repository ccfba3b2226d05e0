//! Scripts, run by a real Lua.

mod json;
mod limits;
mod lua;
mod msgpack;
mod structs;

use std::collections::HashMap;
use std::sync::{LazyLock, Mutex};

use sha1_smol::Sha1;

use super::Reply;
use super::turn::{Done, NO_SCRIPT, READS, Spec, Turn, WRITES, error, fails, is, number, spec};
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("eval", -3, WRITES | NO_SCRIPT, |turn| evaluate(turn, false)),
    spec("eval_ro", -3, READS | NO_SCRIPT, |turn| evaluate(turn, true)),
    spec("evalsha", -3, WRITES | NO_SCRIPT, |turn| evaluate_known(turn, false)),
    spec("evalsha_ro", -3, READS | NO_SCRIPT, |turn| evaluate_known(turn, true)),
    spec("script|load", 3, NO_SCRIPT, load),
    spec("script|exists", -3, READS | NO_SCRIPT, exist),
    spec("script|flush", -2, NO_SCRIPT, flush),
    spec("script|kill", 2, NO_SCRIPT, |_| fails("NOTBUSY No scripts in execution right now.")),
];

/// The SHA-1 of a script.
type Hash = [u8; 20];

/// The texts of all scripts that any server has seen: a server keeps their hashes, so that it is copied and compared quickly.
static TEXTS: LazyLock<Mutex<HashMap<Hash, Data>>> = LazyLock::new(Mutex::default);

/// Remembers a script, if Lua understands it.
fn learn(turn: &mut Turn<'_>, text: &Data) -> Result<Hash, super::turn::Stop> {
    let hash = Sha1::from(&**text).digest().bytes();
    if !turn.redis.scripts.contains(&hash) {
        let is_known = TEXTS.lock().expect("the texts of scripts").contains_key(&hash);
        if !is_known {
            if let Err(why) = lua::compiles(text) {
                return error(why);
            }
            TEXTS.lock().expect("the texts of scripts").insert(hash, text.clone());
        }
        turn.redis.scripts.insert(hash);
    }
    Ok(hash)
}

/// The hash as scripts are told.
fn hexadecimal(hash: &Hash) -> String {
    hash.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// A known script whose hash starts with these digits.
pub(super) fn text_with_hash(start: &str) -> Option<Data> {
    let texts = TEXTS.lock().expect("the texts of scripts");
    texts.iter().find(|(hash, _)| hexadecimal(hash).starts_with(start)).map(|(_, text)| text.clone())
}

fn read_hash(word: &Data) -> Option<Hash> {
    let text = std::str::from_utf8(word).ok().filter(|text| text.len() == 40 && text.is_ascii())?;
    let bytes = (0..20).map(|at| u8::from_str_radix(&text[2 * at..2 * at + 2], 16).ok());
    bytes.collect::<Option<Vec<u8>>>()?.try_into().ok()
}

/// The keys and the arguments behind a script.
fn arguments<'a>(turn: &Turn<'a>) -> Result<(&'a [Data], &'a [Data]), super::turn::Stop> {
    match number(&turn.words[2])? {
        ..0 => error("Number of keys can't be negative"),
        keys => turn.words[3..]
            .split_at_checked(keys as usize)
            .map_or_else(|| error("Number of keys can't be greater than number of args"), Ok),
    }
}

fn evaluate(turn: &mut Turn<'_>, only_reads: bool) -> Done {
    let (keys, args) = arguments(turn)?;
    let hash = learn(turn, turn.key())?;
    lua::run(turn, turn.key(), &hexadecimal(&hash), keys, args, only_reads)
}

fn evaluate_known(turn: &mut Turn<'_>, only_reads: bool) -> Done {
    let hash = read_hash(turn.key());
    if turn.key().len() == 40 {
        arguments(turn)?;
    }
    let Some(hash) = hash.filter(|hash| turn.redis.scripts.contains(hash)) else {
        return fails("NOSCRIPT No matching script. Please use EVAL.");
    };
    let (keys, args) = arguments(turn)?;
    let text = TEXTS.lock().expect("the texts of scripts")[&hash].clone();
    lua::run(turn, &text, &hexadecimal(&hash), keys, args, only_reads)
}

fn load(turn: &mut Turn<'_>) -> Done {
    Ok(Reply::text(&hexadecimal(&learn(turn, &turn.words[2])?)))
}

fn exist(turn: &mut Turn<'_>) -> Done {
    let known = |word| read_hash(word).is_some_and(|hash| turn.redis.scripts.contains(&hash));
    Ok(Reply::list(turn.words[2..].iter().map(known)))
}

fn flush(turn: &mut Turn<'_>) -> Done {
    match &turn.words[2..] {
        [] => {}
        [how] if is(how, "SYNC") || is(how, "ASYNC") => {}
        _ => return error("SCRIPT FLUSH only support SYNC|ASYNC option"),
    }
    turn.redis.scripts.clear();
    Ok(Reply::ok())
}
