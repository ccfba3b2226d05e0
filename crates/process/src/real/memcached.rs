//! memcached's text protocols. A reply has any number of frames, each a line with its data, so every request is fenced.

use std::path::Path;
use std::process::Command;

use overtake_host::framing::memcached::{self as framing, split_line};
use overtake_sim::stores::dht::metadata::{flags, payload};
use overtake_sim::stores::server::AnyEvent;
use overtake_sim::stores::server::Kind;
use overtake_sim::stores::{HashTable, dht};
use overtake_sim::world::{ServerData, View};

use super::Result;
use super::data::{Entry, masked, number, quoted};
use super::kind::{Clock, RealKind, clock_runs};
use super::link::Link;
use super::protocol::{Expect, Protocol, Request};

/// The numbers of the slab classes.
const CLASSES: std::ops::Range<u8> = 1..64;

pub struct Memcached;

fn entry(key: &[u8], flags: &str, data: &[u8]) -> Entry {
    // `decr` pads a number that has become shorter.
    let data = if number(data.trim_ascii_end()).is_some() { data.trim_ascii_end() } else { data };
    let value = format!("{} with the flags {flags}", quoted(data));
    Entry { name: format!("the key {}", masked(key)), value, handle: vec![key.into()] }
}

/// The entry in a `VALUE` frame.
fn read_entry(frame: &[u8]) -> Option<Entry> {
    let (words, data) = split_line(frame)?;
    let [b"VALUE", key, flags, ..] = words[..] else { return None };
    Some(entry(key, &masked(flags), data.strip_suffix(b"\r\n")?))
}

impl Protocol for Memcached {
    fn request_len(&self, bytes: &[u8]) -> Option<usize> {
        framing::request_len(bytes)
    }

    fn reply_len(&self, bytes: &[u8]) -> Option<usize> {
        framing::reply_len(bytes)
    }

    fn expect(&self, request: &[u8]) -> Expect {
        if request.starts_with(b"version") { Expect::Reply } else { Expect::Nothing }
    }

    fn is_aside(&self, request: &[u8], _: bool) -> bool {
        split_line(request).is_some_and(|(words, _)| matches!(words[..], [] | [b"version" | b"mn" | b"quit", ..]))
    }

    fn is_batch(&self, request: &[u8]) -> bool {
        let words = split_line(request).unwrap_or_default().0;
        matches!(words[..], [b"get" | b"gets", _, _, ..] | [b"gat" | b"gats", _, _, _, ..])
    }

    fn fence(&self) -> Option<Vec<u8>> {
        Some(b"version\r\n".into())
    }

    fn answers(&self, _: &Request, reply: &[u8]) -> bool {
        reply.starts_with(b"VERSION")
    }

    fn describe(&self, _: Option<&Request>, reply: &[u8]) -> String {
        if let Some(Entry { name, value, .. }) = read_entry(reply) {
            return format!("{name} is {value}");
        }
        let (mut words, data) = split_line(reply).unwrap_or_default();
        match words[..] {
            [b"VERSION" | b"CLIENT_ERROR" | b"SERVER_ERROR", ..] => words.truncate(1),
            // The flags of a meta command for the version, the TTL and the time of the last access.
            _ => words.retain(|word| !b"ctl".contains(&word[0])),
        }
        masked([&words.join(&b' '), data].join(&b' ').trim_ascii_end())
    }
}

impl RealKind for Memcached {
    fn simulated(&self) -> &'static Kind {
        &overtake_sim::stores::memcached::KIND
    }

    fn clock(&self) -> Clock {
        // It reads the clock once a second, so an expiry could not be placed among the steps.
        Clock::Stopped
    }

    fn command(&self, _: &Path, port: u16) -> Result<Command> {
        let mut command = Command::new("memcached");
        // `-u` is ignored for any other user. With a single LRU list, `stats cachedump` has all keys.
        command.args(["-l", "127.0.0.1", "-p", &port.to_string(), "-U", "0", "-t", "1", "-u", "root"]);
        command.args(["-o", "no_lru_maintainer,no_lru_crawler"]);
        Ok(command)
    }

    fn prepare(&self, admin: &mut Link) -> Result<Option<String>> {
        let lines = admin.ask_all(b"stats\r\n")?;
        let stat = |name: &str| lines.iter().find_map(|line| Some(line.strip_prefix(name.as_bytes())?.trim_ascii()));
        if stat("STAT time ").and_then(number).is_none_or(|time| time.abs_diff(ServerData::START / 1000) > 2) {
            return Err(clock_runs("memcached"));
        }
        Ok(Some(masked(stat("STAT version ").unwrap_or_default())))
    }

    fn simulated_data(&self, view: &View<'_>, index: u8) -> Vec<Entry> {
        let items = view.stores().dht.iter().flat_map(|table| table.items()).filter(|(node, _)| node.0 == index);
        let entries = items.map(|(_, item)| {
            let data = payload(&item.data);
            let data = data.as_text().map_or_else(|| data.to_string().into_bytes(), |text| text.to_bytes());
            entry(&item.key.to_bytes(), &flags(&item.data).to_string(), &data)
        });
        entries.collect()
    }

    fn real_data(&self, admin: &mut Link) -> Result<Vec<Entry>> {
        let dump: String = CLASSES.map(|class| format!("stats cachedump {class} 0\r\n")).collect();
        let mut entries = Vec::new();
        for line in admin.ask_all(dump.as_bytes())? {
            if let [b"ITEM", key, ..] = split_line(&line).unwrap_or_default().0[..] {
                entries
                    .extend(admin.ask_all(&[b"get ", key, b"\r\n"].concat())?.iter().filter_map(|it| read_entry(it)));
            }
        }
        Ok(entries)
    }

    fn remove(&self, admin: &mut Link, entry: &Entry, _: bool) -> Result<()> {
        admin.ask(&[b"delete ", &entry.handle[0][..], b"\r\n"].concat()).map(drop)
    }

    fn is_removal(&self, event: &AnyEvent) -> bool {
        matches!(event.of::<HashTable>(), Some(dht::Inner::Expires(..) | dht::Inner::IsEvicted(..)))
    }
}
