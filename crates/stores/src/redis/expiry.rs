//! When keys expire.

use super::Reply;
use super::turn::{Done, READS, Spec, Turn, WRITES, error, number, spec};
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("expire", -3, WRITES, |turn| expire(turn, "EX")),
    spec("pexpire", -3, WRITES, |turn| expire(turn, "PX")),
    spec("expireat", -3, WRITES, |turn| expire(turn, "EXAT")),
    spec("pexpireat", -3, WRITES, |turn| expire(turn, "PXAT")),
    spec("persist", 2, WRITES, |turn| Ok(persist(turn, turn.key()).into())),
    spec("ttl", 2, READS, |turn| Ok(left(turn, "EX"))),
    spec("pttl", 2, READS, |turn| Ok(left(turn, "PX"))),
    spec("expiretime", 2, READS, |turn| Ok(left(turn, "EXAT"))),
    spec("pexpiretime", 2, READS, |turn| Ok(left(turn, "PXAT"))),
];

/// The moment that a number stands for: `EX` and `PX` count from now, in seconds and milliseconds, `EXAT` and `PXAT` from 1970.
pub(super) fn deadline(life: i64, unit: &str, now: i64) -> Option<i64> {
    let millis = life.checked_mul(if unit.starts_with('E') { 1000 } else { 1 })?;
    millis.checked_add(if unit.len() == 2 { now } else { 0 })
}

fn expire(turn: &mut Turn<'_>, unit: &str) -> Done {
    let [mut new, mut old, mut later, mut earlier] = [false; 4];
    for word in &turn.words[3..] {
        match &*word.text().to_uppercase() {
            "NX" => new = true,
            "XX" => old = true,
            "GT" => later = true,
            "LT" => earlier = true,
            _ => return error(format!("Unsupported option {}", word.text())),
        }
    }
    if new && (old || later || earlier) {
        return error("NX and XX, GT or LT options at the same time are not compatible");
    }
    if later && earlier {
        return error("GT and LT options at the same time are not compatible");
    }
    let key = turn.key();
    let Some(at) = deadline(number(&turn.words[2])?, unit, turn.redis.now) else {
        return error(format!("invalid expire time in '{}' command", turn.name()));
    };
    let Some(item) = turn.item(key) else { return Ok(false.into()) };
    let refused = match item.deadline {
        Some(before) => new || later && at <= before || earlier && at >= before,
        None => old || later,
    };
    if !refused {
        set(turn, key, at);
    }
    Ok((!refused).into())
}

/// From now on a key that is there expires at that moment.
pub(super) fn set(turn: &mut Turn<'_>, key: &Data, at: i64) {
    if at <= turn.redis.now {
        turn.delete(key);
        return;
    }
    turn.seizes(key, "renewed");
    let holder = turn.process();
    let item = turn.item_mut(key).expect("it is there");
    (item.deadline, item.holder) = (Some(at), Some(holder));
    turn.redis.index_deadline(key, at);
    turn.changed(b'g', "expire", key);
}

/// The key does not expire any more; answers whether it would have.
pub(super) fn persist(turn: &mut Turn<'_>, key: &Data) -> bool {
    if turn.item(key).is_none_or(|item| item.deadline.is_none()) {
        return false;
    }
    turn.seizes(key, "made permanent");
    let item = turn.item_mut(key).expect("it is there");
    (item.deadline, item.holder) = (None, None);
    turn.changed(b'g', "persist", key);
    true
}

fn left(turn: &mut Turn<'_>, unit: &str) -> Reply {
    let Some(item) = turn.item(turn.key()) else { return Reply::Int(-2) };
    let Some(deadline) = item.deadline else { return Reply::Int(-1) };
    let millis = if unit.len() == 2 { (deadline - turn.redis.now).max(0) } else { deadline };
    Reply::Int(if unit.starts_with('E') { millis.saturating_add(500) / 1000 } else { millis })
}
