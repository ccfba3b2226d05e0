//! The meta commands.

use overtake_recipes::client::stores::dht::{Expiration, Item, Request, Response, Updated, Version};
use overtake_sim::stores::dht::metadata;

use super::backend::{
    Backend, Failure, Mode, Outcome, TOO_LARGE, contents, counter, expiration, number, to_value, unsupported,
};
use super::request::{Block, ERROR, MALFORMED};

const BAD_TOKEN: &str = "CLIENT_ERROR bad token in command line format";
const BAD_FLAG: &str = "CLIENT_ERROR invalid or duplicate flag";

pub(super) async fn execute(backend: &Backend<'_>, words: &[&str], block: &Block) -> Outcome {
    match words {
        ["mn", ..] => Ok("MN\r\n".into()),
        ["mg", key, flags @ ..] => get(backend, &Meta::new("mg", key, flags, "vkcsfqOTN")?).await,
        ["ms", key, _, flags @ ..] => set(backend, &Meta::new("ms", key, flags, "kqOTCMF")?, block).await,
        ["md", key, flags @ ..] => delete(backend, &Meta::new("md", key, flags, "kqOC")?).await,
        ["ma", key, flags @ ..] => arithmetic(backend, &Meta::new("ma", key, flags, "vkqODMT")?).await,
        _ => Err(Failure::Rejected(ERROR)),
    }
}

/// The key of a meta command, and its flags with their tokens.
struct Meta<'a> {
    key: &'a str,
    flags: Vec<(char, &'a str)>,
}

impl<'a> Meta<'a> {
    fn new(command: &str, key: &'a str, words: &[&'a str], supported: &str) -> Outcome<Self> {
        let mut meta = Self { key, flags: Vec::new() };
        for word in words {
            let mut chars = word.chars();
            let name = chars.next().expect("words are not empty");
            if !supported.contains(name) {
                return Err(unsupported(format!("the flag {name} of {command}")));
            }
            if meta.flag(name).is_some() {
                return Err(Failure::Rejected("CLIENT_ERROR duplicate flag"));
            }
            meta.flags.push((name, chars.as_str()));
        }
        Ok(meta)
    }

    fn flag(&self, name: char) -> Option<&'a str> {
        self.flags.iter().find(|flag| flag.0 == name).map(|flag| flag.1)
    }

    fn version(&self) -> Outcome<Option<Version>> {
        self.flag('C').map(|token| number(token, BAD_TOKEN).map(Version)).transpose()
    }

    fn expiration(&self, name: char) -> Outcome<Option<Expiration>> {
        self.flag(name).map(|token| expiration(token, BAD_TOKEN)).transpose()
    }

    /// The flags that the client wants returned, in its order.
    fn returned(&self, item: Option<&Item>) -> String {
        let one = |(name, token): &(char, &str)| match (name, item) {
            ('k', _) => format!(" k{}", self.key),
            ('O', _) => format!(" O{token}"),
            ('c', Some(item)) => format!(" c{}", item.version.0),
            ('s', Some(item)) => format!(" s{}", contents(item).1),
            ('f', Some(item)) => format!(" f{}", metadata::flags(&item.data)),
            _ => String::new(),
        };
        self.flags.iter().map(one).collect()
    }

    fn status(&self, code: &str) -> String {
        format!("{code}{}\r\n", self.returned(None))
    }

    fn status_unless_quiet(&self, code: &str) -> String {
        if self.flag('q').is_some() { String::new() } else { self.status(code) }
    }
}

async fn get(backend: &Backend<'_>, meta: &Meta<'_>) -> Outcome {
    let (touch, vivify) = (meta.expiration('T')?, meta.expiration('N')?);
    // Only the request that ends the loop has an effect, so the command is atomic.
    let (item, lease) = loop {
        if let Some(item) = backend.get(meta.key, touch).await? {
            let lease = if metadata::is_placeholder(&item.data) { " Z" } else { "" };
            break (item, lease);
        }
        let Some(mut until) = vivify else { return Ok(meta.status_unless_quiet("EN")) };
        // Flags apply in order.
        if let Some(('T', token)) = meta.flags.iter().rfind(|(name, _)| matches!(name, 'N' | 'T')) {
            until = expiration(token, BAD_TOKEN)?;
        }
        let added = backend.store(Mode::Add, meta.key, metadata::placeholder(), 0, until).await?;
        if let Response::Item(Some(item)) = added {
            break (item, " W");
        }
    };
    let returned = meta.returned(Some(&item));
    let (data, len) = contents(&item);
    Ok(match meta.flag('v') {
        Some(_) => format!("VA {len}{returned}{lease}\r\n{data}\r\n"),
        None => format!("HD{returned}{lease}\r\n"),
    })
}

async fn set(backend: &Backend<'_>, meta: &Meta<'_>, block: &Block) -> Outcome {
    let flags = number(meta.flag('F').unwrap_or("0"), MALFORMED)?;
    let until = meta.expiration('T')?.unwrap_or(Expiration::Never);
    let mode = match (meta.version()?, meta.flag('M').unwrap_or("S")) {
        (Some(version), "S" | "s") => Mode::Cas(version),
        (Some(_), mode) => return Err(unsupported(format!("the flag C of ms in mode {mode}"))),
        (None, "S" | "s") => Mode::Set,
        (None, "E" | "e") => Mode::Add,
        (None, "R" | "r") => Mode::Replace,
        (None, "A" | "a") => Mode::Append,
        (None, "P" | "p") => Mode::Prepend,
        (None, _) => return Err(Failure::Rejected("CLIENT_ERROR invalid mode for ms M token")),
    };
    let Some(data) = to_value(meta.key, flags, block) else {
        // Memcached drops the old item in every mode.
        backend.delete(meta.key).await?;
        return Err(Failure::Rejected(TOO_LARGE));
    };
    Ok(match backend.store(mode, meta.key, data, flags, until).await? {
        Response::Updated(Updated::Moved) => meta.status("EX"),
        Response::Updated(Updated::Absent) => meta.status("NF"),
        Response::Was(false) => meta.status("NS"),
        _ => meta.status_unless_quiet("HD"),
    })
}

async fn delete(backend: &Backend<'_>, meta: &Meta<'_>) -> Outcome {
    let version = meta.version()?;
    let request = match version {
        Some(version) => Request::DelIf(backend.node, meta.key.into(), version),
        None => Request::Del(backend.node, meta.key.into()),
    };
    if backend.send(request).await? == Response::Was(true) {
        return Ok(meta.status_unless_quiet("HD"));
    }
    // Versions are not reused, so an item that exists now does not match either.
    let exists = version.is_some() && backend.get(meta.key, None).await?.is_some();
    Ok(meta.status(if exists { "EX" } else { "NF" }))
}

async fn arithmetic(backend: &Backend<'_>, meta: &Meta<'_>) -> Outcome {
    let (by, touch) = (counter(meta.flag('D').unwrap_or("1"), BAD_FLAG)?, meta.expiration('T')?);
    let by = match meta.flag('M').unwrap_or("I") {
        "I" | "i" | "+" => by,
        "D" | "d" | "-" => -by,
        _ => return Err(Failure::Rejected("CLIENT_ERROR invalid mode for ma")),
    };
    let Some(new) = backend.increment(meta.key, by).await? else { return Ok(meta.status("NF")) };
    if let Some(until) = touch {
        backend.touch(meta.key, until).await?;
    }
    Ok(match (meta.flag('v'), meta.flag('q')) {
        (Some(_), None) => format!("VA {}{}\r\n{new}\r\n", new.to_string().len(), meta.returned(None)),
        _ => meta.status_unless_quiet("HD"),
    })
}
