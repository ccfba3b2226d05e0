//! Texts and their names.

use proptest::prelude::*;

use super::*;

/// Arbitrary texts, and such as are made of what is, or nearly is, a name.
fn any_text() -> impl Strategy<Value = String> {
    let part = prop_oneof![
        4 => "[-/0-9a-fA-F\u{1}-\u{f}]{0,3}",
        1 => any::<String>(),
        2 => prop::sample::select(vec!["-", "--", "/", ",", "\"}", "n-", "lock--", "0", "10000", "000000000", "0000000000", "\u{1}"])
            .prop_map(String::from),
        2 => prop_oneof![0..20, 999_999_990..=i32::MAX, any::<i32>()].prop_map(|n| format!("{n:010}")),
        1 => (0u16..0x40).prop_map(|id| unique_id(id.into())),
        1 => any::<u32>().prop_map(unique_id),
        1 => any::<u16>().prop_map(|id| unique_id(id.into()).replace('-', "")),
        1 => any::<u32>().prop_map(|id| unique_id(id).to_uppercase()),
        1 => any::<u16>().prop_map(|id| format!("{:x}", session_number(id))),
    ];
    prop::collection::vec(part, 0..7).prop_map(|parts| parts.concat())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4096))]

    #[test]
    fn any_text_comes_back_as_it_went_in(text in any_text()) {
        // `None`: more names than a text may hold, which is refused with a sentence.
        let Some(found) = Text::parse(&text) else { return Ok(()) };
        prop_assert_eq!(found.full(), text.as_str());
        let (parent, leaf) = match text.rfind('/') {
            Some(_) if text == "/" => (None, &*text),
            Some(at) => (Some(&text[..at.max(1)]), &text[at + 1..]),
            None => (None, &*text),
        };
        prop_assert_eq!(found.parent(), parent.map(Text::new));
        prop_assert_eq!(found.leaf(), Text::new(leaf));
    }

    #[test]
    fn a_number_that_is_appended_is_found_again(text in any_text(), number in prop_oneof![0..20, any::<i32>()]) {
        let whole = format!("{text}{number:010}");
        let (Some(prefix), Some(found)) = (Text::parse(&text), Text::parse(&whole)) else { return Ok(()) };
        if template(prefix.template).seqs < HOLES {
            prop_assert_eq!(prefix.with_seq(number), found);
            prop_assert_eq!(found.full(), whole);
        }
    }

    #[test]
    fn any_data_comes_back_as_it_went_in(data in prop_oneof![
        prop::collection::vec(any::<u8>(), 0..12),
        any::<u64>().prop_map(|counter| counter.to_be_bytes().to_vec()),
        "[a\u{10ff7f}-\u{10ffff}]{0,4}".prop_map(String::into_bytes),
    ]) {
        let text = Text::from_bytes(&data);
        prop_assert_eq!(text.to_bytes(), data.clone());
        prop_assert!(text.is_binary() || std::str::from_utf8(&data).is_ok());
        prop_assert_eq!(Text::new(&text.full()), text);
    }
}

#[test]
fn ids_are_found_however_they_are_written() {
    let id = unique_id(who(2, 3).into());
    for text in [id.clone(), id.replace('-', ""), id.to_uppercase()] {
        assert_eq!(Text::new(&text).short(), "<3.3>", "{text}");
        assert_eq!(Data::from(text.as_str()).short(), "<3.3>", "{text}");
    }
}

#[test]
fn numbers_are_told_from_their_prefix() {
    let last = |text: &str| Text::new(text).last_seq();
    assert_eq!(last("lock--0000000000"), Some(0));
    assert_eq!(last("order-00000000070000000012"), Some(12));
    assert_eq!(last("n--000000001"), Some(-1));
    assert_eq!(last("n-000000001"), None, "nine digits are text");
    assert_eq!(last("n--2147483648"), Some(i32::MIN));
    assert_eq!(last("n-1700000000"), None, "a time, and no number of a node");
    assert_eq!(last("n-9999999999"), None, "too large for a counter");
    // A node below which a session names its own, and a name in which a session stands.
    let session = Text::new(&format!("x-{:x}", session_number(who(2, 1))));
    assert_eq!((session.with_seq(3).who[0], session.with_seq(3).last_seq()), (who(2, 1), Some(3)));
}

#[test]
fn texts_come_back_as_they_went_in() {
    for text in [
        "/",
        "/lock",
        "/lock/n-0000000003",
        "/lock/10000000000",
        "/q/item-0000000001/lock-0000000002",
        "n--2147483648",
        "n-2147483647",
        "",
        "plain",
        "x-10000000000000a-0000000007",
        "00000012-0000-4000-8000-0f0e7a3e0000-lock-0000000001",
        "/lock/0010ffff-0000-4000-8000-0f0e7a3e0000-lock-0000000001",
        "/n--000000001",
    ] {
        assert_eq!(Text::new(text).to_string(), text);
    }
    let session = session_number(who(2, 1));
    for text in
        [format!("{session:x}"), format!("x-{session}-"), format!("{session:#x}"), format!("x-{session}0000000001")]
    {
        let found = Text::new(&text);
        assert_eq!((found.who[0], found.to_string()), (who(2, 1), text));
    }
}

#[test]
fn ids_beyond_sixteen_bits_take_two_places() {
    assert_eq!(many_ids(3, 15), u32::from(who(3, 15)));
    let id = many_ids(3, 70_000);
    let path = Text::new(&format!("/lock/{}-lock-0000000007", unique_id(id)));
    assert_eq!(path.who[..2], [(id >> 16) as OwnerId, id as OwnerId]);
    assert_eq!(path.leaf().to_string(), format!("{}-lock-0000000007", unique_id(id)));
    assert_eq!(path.short(), "/lock/<4.70000>-lock-7");
    assert_eq!(path.leaf().with_seq(3).last_seq(), Some(3));
    let other = Text::new(&format!("/lock/{}-lock-0000000007", unique_id(many_ids(3, 70_001))));
    assert_ne!(path, other);
    assert_eq!(path.shape(), other.shape());
    let mut visited = 0;
    path.clone().names(&mut |_| visited += 1);
    assert_eq!(visited, 1, "the sequence number alone");
}

#[test]
fn parents_and_leaves_keep_their_names() {
    let path = Text::new("/q/item-0000000001/lock-0000000002");
    assert_eq!(path.parent(), Some(Text::new("/q/item-0000000001")));
    assert_eq!(path.leaf(), Text::new("lock-0000000002"));
    assert_eq!(path.parent().unwrap().parent(), Some(Text::new("/q")));
    assert_eq!(Text::new("/q").parent(), Some(Text::new("/")));
    assert_eq!(Text::new("/").parent(), None);
    assert_eq!(Text::new("/lock/n-").with_seq(7), Text::new("/lock/n-0000000007"));
    assert_eq!(Text::new("/lock/1").with_seq(0).to_string(), "/lock/10000000000");
}
