//! The commands that the server knows.

use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use super::turn::{Done, Spec, error};
use super::{admin, bits, client, connection, expiry, hashes, keys, lists, pubsub, sets, sorted, stream, strings};
use overtake_base::names::Data;

static ALL: LazyLock<FxHashMap<&str, &Spec>> = LazyLock::new(|| {
    let of_keys = [keys::COMMANDS, expiry::COMMANDS, strings::COMMANDS, bits::COMMANDS, hashes::COMMANDS];
    let others =
        [client::COMMANDS, lists::COMMANDS, sets::COMMANDS, connection::COMMANDS, pubsub::COMMANDS, admin::COMMANDS];
    let ordered = [sorted::COMMANDS, stream::COMMANDS].into_iter();
    #[cfg(feature = "lua")]
    let ordered = ordered.chain([super::script::COMMANDS]);
    of_keys.into_iter().chain(others).chain(ordered).flatten().map(|spec| (spec.name, spec)).collect()
});

/// Commands of two words.
static CONTAINERS: LazyLock<Vec<&str>> =
    LazyLock::new(|| ALL.keys().filter_map(|name| name.split_once('|')).map(|(name, _)| name).collect());

/// How many there are.
pub(super) fn count() -> usize {
    ALL.keys().map(|name| name.split('|').next()).collect::<std::collections::BTreeSet<_>>().len()
}

/// The command, if there is such a one.
pub(super) fn find(command: &[Data]) -> Option<&'static Spec> {
    let name = command.first()?.text().to_lowercase();
    let second = || Some(format!("{name}|{}", command.get(1)?.text().to_lowercase()));
    ALL.get(&*name).copied().or_else(|| ALL.get(&*second()?).copied())
}

/// Whether the word is the first of a command of two words.
pub(super) fn is_container(word: &Data) -> bool {
    CONTAINERS.contains(&&*word.text().to_lowercase())
}

/// The command, or what is wrong with it.
pub(super) fn look_up(command: &[Data]) -> Result<&'static Spec, String> {
    let Some(first) = command.first() else { return Err("unknown command ''".into()) };
    let name = first.text().to_lowercase();
    let fits = |arity: i8| if arity > 0 { command.len() == arity as usize } else { command.len() >= -arity as usize };
    match find(command) {
        Some(spec) if fits(spec.arity) => Ok(spec),
        Some(spec) => Err(format!("wrong number of arguments for '{}' command", spec.name)),
        None if is_container(first) => Err(match command.get(1) {
            Some(second) => format!("unknown subcommand '{}'. Try {} HELP.", cut(second, 128), name.to_uppercase()),
            None => format!("wrong number of arguments for '{name}' command"),
        }),
        None => {
            let mut begin = String::new();
            for word in command[1..].iter() {
                if begin.len() >= 128 {
                    break;
                }
                begin += &format!("'{}' ", cut(word, 128 - begin.len()));
            }
            Err(format!("unknown command '{}', with args beginning with: {begin}", cut(first, 128)))
        }
    }
}

/// So many bytes at most, without line ends.
fn cut(word: &Data, most: usize) -> String {
    String::from_utf8_lossy(&word[..word.len().min(most)]).replace(['\r', '\n'], " ")
}

/// The error for a second word that fits, with others behind it that do not.
pub(super) fn wrong_subcommand(words: &[Data]) -> Done {
    let (first, second) = (words[0].text().to_uppercase(), words[1].text());
    error(format!("unknown subcommand or wrong number of arguments for '{second}'. Try {first} HELP."))
}
