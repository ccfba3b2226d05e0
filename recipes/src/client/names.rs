//! The names of sequential nodes, and their order.

/// Parses the sequence number in the last ten digits of a node's name. The prefix is ignored.
///
/// The counter has 32 bits and is printed with `%010d`, so after an overflow the names run from `lock--2147483648`
/// (eleven characters) to `lock--000000001`. These numbers are negative and sort **before** all others, as in every
/// client that parses them.
pub fn suffix(name: &str) -> Option<i64> {
    let (before, number) = name.as_bytes().split_at(name.len().checked_sub(10)?);
    let (sign, mut digits) = match number {
        [b'-', digits @ ..] => (-1, digits),
        digits => (1, digits),
    };
    let mut number = 0;
    while let [digit, rest @ ..] = digits {
        let b'0'..=b'9' = digit else { return None };
        (number, digits) = (10 * number + sign * i64::from(*digit - b'0'), rest);
    }
    // A hyphen alone may belong to the name; only a number too large to be positive claims it.
    let too_large = number > i64::from(i32::MAX) && matches!(before, [.., b'-']);
    let wrapped = matches!(before, [.., b'-', b'-']) || too_large;
    Some(if wrapped { -number } else { number })
}

/// Returns the contenders among a node's children, lowest number first. Names without a number are skipped.
pub fn contenders(mut children: Vec<String>) -> Vec<String> {
    children.retain(|name| suffix(name).is_some());
    children.sort_by_cached_key(|name| suffix(name));
    children
}

/// A contender's position in the queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Place {
    /// Its number is the lowest.
    First,
    /// Immediately behind the node of that name.
    Behind(String),
    /// Its node no longer exists.
    Gone,
}

/// Returns the position of the node `own` among the children.
pub fn place(children: Vec<String>, own: &str) -> Place {
    let mut names = contenders(children);
    match names.iter().position(|name| name == own) {
        Some(0) => Place::First,
        Some(at) => Place::Behind(names.swap_remove(at - 1)),
        None => Place::Gone,
    }
}

/// The path of a child.
pub fn join(parent: &str, name: &str) -> String {
    format!("{}/{name}", parent.trim_end_matches('/'))
}

/// The last component of a path.
pub fn leaf(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_suffix_is_the_last_ten_digits() {
        assert_eq!(suffix("lock-0000000003"), Some(3));
        assert_eq!(suffix("0000000003"), Some(3));
        assert_eq!(suffix("lock-2147483647"), Some(2_147_483_647));
        assert_eq!(suffix("x-10000000000000a-0000000007"), Some(7));
        // No separator before the digits.
        assert_eq!(suffix("10000000012"), Some(12));
        assert_eq!(suffix("10000000000"), suffix("20000000000"));
    }

    #[test]
    fn a_wrapped_counter_is_negative() {
        assert_eq!(suffix("lock--2147483648"), Some(-2_147_483_648));
        assert_eq!(suffix("lock--2147483647"), Some(-2_147_483_647));
        assert_eq!(suffix("lock--000000001"), Some(-1));
        assert_eq!(suffix("lock-2147483648"), Some(-2_147_483_648));
    }

    #[test]
    fn other_names_have_no_suffix() {
        for name in ["", "lock", "lock-12", "lock-000000000x", "ready", "é23456789"] {
            assert_eq!(suffix(name), None, "{name}");
        }
    }

    #[test]
    fn contenders_come_by_number_not_by_name() {
        let children = ["a-lock-0000000010", "ready", "b-lock-0000000009", "c-lock--2147483648"];
        let children = children.map(str::to_owned).to_vec();
        assert_eq!(contenders(children), ["c-lock--2147483648", "b-lock-0000000009", "a-lock-0000000010"]);
    }

    #[test]
    fn a_contender_knows_its_predecessor() {
        let at =
            |own| place(["c-0000000003", "a-0000000001", "ready", "b-0000000002"].map(str::to_owned).to_vec(), own);
        assert_eq!(at("a-0000000001"), Place::First);
        assert_eq!(at("b-0000000002"), Place::Behind("a-0000000001".into()));
        assert_eq!(at("c-0000000003"), Place::Behind("b-0000000002".into()));
        assert_eq!(at("d-0000000004"), Place::Gone);
    }

    #[test]
    fn paths_join_and_split() {
        assert_eq!(join("/lock", "n-1"), "/lock/n-1");
        assert_eq!(join("/", "lock"), "/lock");
        assert_eq!(leaf("/lock/n-1"), "n-1");
        assert_eq!(leaf("n-1"), "n-1");
    }
}
