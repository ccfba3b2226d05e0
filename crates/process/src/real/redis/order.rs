//! Compares Redis's replies apart from the orders that it does not promise, also inside transactions and scripts.

use overtake_host::framing::redis::{Value, words};
use overtake_sim::names::Data;

use super::value::{text, unordered};
use super::{name, word};
use crate::real::data::{list, set};
use crate::real::protocol::{Likeness, Request};

const REARRANGED: &str = "a script has rearranged a hash, whose order a real server chooses itself";

pub fn is_script(command: &[Data]) -> bool {
    matches!(&*word(command, 0), "EVAL" | "EVAL_RO" | "EVALSHA" | "EVALSHA_RO")
}

/// If the command lists entries in no particular order, the number of elements in each.
fn entry_width(command: &[Data]) -> Option<usize> {
    match &*word(command, 0) {
        "HGETALL" | "HSCAN" | "ZSCAN" => Some(2),
        "HRANDFIELD" | "ZRANDMEMBER" => Some(if command.len() > 3 { 2 } else { 1 }),
        "KEYS" | "SCAN" | "HKEYS" | "HVALS" => Some(1),
        "SMEMBERS" | "SSCAN" | "SDIFF" | "SINTER" | "SUNION" | "SPOP" | "SRANDMEMBER" => Some(1),
        "PUBSUB" if word(command, 1).ends_with("CHANNELS") => Some(1),
        _ => None,
    }
}

/// The reply to a command as a text that shows only promised orders. `queued` are the requests that an `EXEC` runs.
pub fn describe(command: &[Data], queued: &[Vec<u8>], reply: &Value<'_>) -> String {
    match (&*word(command, 0), entry_width(command), reply.elements()) {
        ("HELLO" | "INFO" | "CLIENT" | "COMMAND" | "CONFIG", ..) => "something about the server".into(),
        ("EXEC", _, replies @ [_, ..]) if replies.len() == queued.len() => {
            list(queued.iter().zip(replies).map(|(request, reply)| describe(&words(request), &[], reply)))
        }
        (name, Some(width), [cursor, entries]) if name.ends_with("SCAN") => {
            list([text(cursor), unordered(entries, width)])
        }
        // Version 3 gives each pair a list of its own.
        (_, Some(_), [Value::Many(..), ..]) => unordered(reply, 1),
        (_, Some(width), _) => unordered(reply, width),
        (_, None, _) => text(reply),
    }
}

pub fn compare(request: &Request, simulated: &Value<'_>, real: &Value<'_>) -> Likeness {
    let width = width_in_scripts(request);
    let compare_one = |command: &[u8], simulated: &Value<'_>, real: &Value<'_>| {
        let command = words(command);
        match width.filter(|_| is_script(&command)) {
            None if describe(&command, &[], simulated) == describe(&command, &[], real) => Likeness::Same,
            Some(width) if is_permutation(simulated, real, width) => Likeness::Same,
            Some(_) if contents(simulated) == contents(real) => Likeness::Undecidable(REARRANGED),
            _ => Likeness::Different,
        }
    };
    if [simulated, real].iter().any(|reply| reply.elements().len() != request.queued.len()) {
        return compare_one(&request.bytes, simulated, real);
    }
    let replies = request.queued.iter().zip(simulated.elements().iter().zip(real.elements()));
    let worst = replies.map(|(command, (simulated, real))| compare_one(command, simulated, real)).max();
    worst.unwrap_or_else(|| compare_one(&request.bytes, simulated, real))
}

/// The smallest [`entry_width`] of the commands that the request's scripts have called on the real server.
fn width_in_scripts(request: &Request) -> Option<usize> {
    let sent = |command: &str| request.queued.iter().filter(|queued| name(queued) == command).count() as u64;
    let called = request.calls.iter().filter(|(command, count)| **count > sent(command));
    called.filter_map(|(command, _)| entry_width(&command.split('|').map(Data::from).collect::<Vec<_>>())).min()
}

/// The value as a text that shows no order at all.
fn contents(value: &Value<'_>) -> String {
    match value {
        Value::Many(b'*', elements) => set(elements.iter().map(contents)),
        _ => text(value),
    }
}

/// Whether the values are equal once entries of `width` elements are moved within their lists. A script may put its
/// own elements in front of the entries, so they can start anywhere.
fn is_permutation(one: &Value<'_>, other: &Value<'_>, width: usize) -> bool {
    let (Value::Many(b'*', one), Value::Many(b'*', other)) = (one, other) else {
        return text(one) == text(other);
    };
    let agree = |start| {
        let mut pairs = sorted(one, start, width).into_iter().zip(sorted(other, start, width));
        pairs.all(|(one, other)| is_permutation(one, other, width))
    };
    one.len() == other.len() && (0..width.min(one.len() + 1)).any(agree)
}

/// The elements, with the whole entries from `start` on in a canonical order.
fn sorted<'a, 'b>(elements: &'a [Value<'b>], start: usize, width: usize) -> Vec<&'a Value<'b>> {
    let (head, rest) = elements.split_at(start);
    let (whole, tail) = rest.split_at(rest.len() - rest.len() % width);
    let mut entries: Vec<_> = whole.chunks(width).collect();
    entries.sort_by_cached_key(|entry| entry.iter().map(contents).collect::<Vec<_>>());
    head.iter().chain(entries.into_iter().flatten()).chain(tail).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::real::protocol::Expect;

    /// Reads words in brackets as nested lists.
    fn parse<'a>(words: &mut impl Iterator<Item = &'a str>) -> Option<Value<'a>> {
        match words.next()? {
            "]" => None,
            "[" => Some(Value::Many(b'*', std::iter::from_fn(|| parse(words)).collect())),
            text => Some(Value::Text(b'$', text.as_bytes())),
        }
    }

    /// `commands` are one request, or those of a transaction. `calls` are those that the server has counted.
    fn likeness(commands: &[&str], calls: &[&str], simulated: &str, real: &str) -> Likeness {
        let (bytes, queued) = if let [command] = commands { (*command, &[][..]) } else { ("EXEC", commands) };
        let request = Request {
            queued: queued.iter().map(|command| format!("{command}\r\n").into()).collect(),
            calls: calls.iter().map(|command| (command.to_string(), 1)).collect(),
            ..Request::new(format!("{bytes}\r\n").into(), Expect::Reply)
        };
        let [simulated, real] = [simulated, real].map(|text| parse(&mut text.split(' ')).unwrap());
        compare(&request, &simulated, &real)
    }

    #[test]
    fn each_reply_of_a_transaction_has_the_order_of_its_command() {
        let commands = ["HGETALL h", "LRANGE l 0 -1", "sscan s 0"];
        let with = |real| likeness(&commands, &[], "[ [ a 1 b 2 ] [ x y ] [ 0 [ p q ] ] ]", real);
        assert_eq!(with("[ [ b 2 a 1 ] [ x y ] [ 0 [ q p ] ] ]"), Likeness::Same);
        for real in [
            "[ [ a 2 b 1 ] [ x y ] [ 0 [ p q ] ] ]",
            "[ [ a 1 b 2 ] [ y x ] [ 0 [ p q ] ] ]",
            "[ [ a 1 b 2 ] [ x y ] [ 0 [ p p ] ] ]",
            "[ [ a 1 b 2 ] [ x y ] ]",
            "aborted",
        ] {
            assert_eq!(with(real), Likeness::Different, "{real}");
        }
    }

    #[test]
    fn a_script_has_an_order_unless_it_has_read_something_without_one() {
        let script = |call, simulated, real| likeness(&["EVALSHA 0 0"], &[call], simulated, real);
        assert_eq!(script("LRANGE", "[ x y ]", "[ y x ]"), Likeness::Different);
        assert_eq!(script("SMEMBERS", "[ 2 [ x y ] [ ] ]", "[ 2 [ y x ] [ ] ]"), Likeness::Same);
        assert_eq!(script("SMEMBERS", "[ [ x ] [ y ] ]", "[ [ x y ] [ ] ]"), Likeness::Different);
        assert_eq!(script("HGETALL", "[ ok a 1 b 2 ]", "[ ok b 2 a 1 ]"), Likeness::Same);
        assert_eq!(script("HGETALL", "[ a 1 b 2 ]", "[ b 3 a 1 ]"), Likeness::Different);
        assert_eq!(script("HGETALL", "[ a 1 b 2 ]", "[ a 2 b 1 ]"), Likeness::Undecidable(REARRANGED));
    }

    #[test]
    fn a_command_beside_a_script_does_not_excuse_its_order() {
        let (commands, calls) = (["SMEMBERS s", "EVALSHA 0 0"], ["SMEMBERS", "LRANGE"]);
        assert_eq!(likeness(&commands, &calls, "[ [ p ] [ x y ] ]", "[ [ p ] [ y x ] ]"), Likeness::Different);
    }
}
