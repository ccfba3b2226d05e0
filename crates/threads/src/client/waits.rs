//! Explains a deadlock.

use overtake_sim::zookeeper::WatchTable;

use super::server::Server;

impl Server {
    /// Describes which threads wait for which nodes, including any cycle. Returns `None` if no thread waits for a node.
    pub fn who_waits(&self) -> Option<String> {
        self.step(
            &[],
            || "looks who waits for what".into(),
            |shared| {
                let mut waits = Vec::new();
                for watch in shared.members.iter().flat_map(|member| member.watches.values()) {
                    let (path, below) = (watch.path.full(), watch.table == Some(WatchTable::Child));
                    let thread = watch.waits.clone().filter(|_| !path.is_empty());
                    waits.extend(thread.map(|thread| Wait { thread, path, below }));
                }
                explain(&waits, &shared.makers)
            },
        )
    }
}

/// Abbreviates ids and strips the leading zeros of sequence numbers.
pub fn short(text: &str) -> String {
    let hyphen = |at| matches!(at, 8 | 13 | 18 | 23);
    let is_id =
        |id: &&str| id.bytes().enumerate().all(|(at, c)| if hyphen(at) { c == b'-' } else { c.is_ascii_hexdigit() });
    let (mut out, mut rest) = (String::new(), text);
    while let Some(c) = rest.chars().next() {
        if !c.is_ascii_hexdigit() {
            out.push(c);
            rest = &rest[c.len_utf8()..];
            continue;
        }
        let digits = |text: &str| {
            let digits = text.trim_start_matches('0');
            if digits.is_empty() { "0".to_owned() } else { digits.to_owned() }
        };
        let length = if let Some(id) = rest.get(..36).filter(is_id) {
            out += &format!("<{}>", digits(&id[..8]));
            36
        } else if let Some(number) = rest.get(..10).filter(|text| text.bytes().all(|c| c.is_ascii_digit())) {
            out += &digits(number);
            10
        } else {
            out.push(c);
            c.len_utf8()
        };
        rest = &rest[length..];
    }
    out
}

/// What a thread waits for.
struct Wait {
    thread: String,
    path: String,
    /// Whether it waits for a change among the children.
    below: bool,
}

impl Wait {
    /// The first node that it waits for, or the first of the watched children, and the thread that created it.
    fn made<'a>(&self, makers: &'a [(String, String)]) -> Option<&'a (String, String)> {
        let parent = |path: &str| path.rsplit_once('/').is_some_and(|(parent, _)| parent == self.path);
        makers.iter().find(|(made, _)| if self.below { parent(made) } else { *made == self.path })
    }

    fn what(&self) -> String {
        format!("{}{}", if self.below { "a change below " } else { "" }, short(&self.path))
    }
}

fn explain(waits: &[Wait], makers: &[(String, String)]) -> Option<String> {
    for first in waits {
        let (mut circle, mut at) = (Vec::new(), first);
        while let Some((made, maker)) = at.made(makers).filter(|_| circle.len() <= waits.len()) {
            let which = match at.below {
                true => format!("where {maker} made {}", short(made)),
                false => format!("which {maker} made"),
            };
            circle.push(format!("{} waits for {}, {which}", at.thread, at.what()));
            if *maker == first.thread {
                let kind = if circle.len() == 1 { "waits for itself" } else { "is in a circle" };
                return Some(format!("{} {kind}: {}", first.thread, circle.join("; ")));
            }
            let Some(next) = waits.iter().find(|wait| wait.thread == *maker) else { break };
            at = next;
        }
    }
    let all: Vec<String> = waits.iter().map(|wait| format!("{} waits for {}", wait.thread, wait.what())).collect();
    (!all.is_empty()).then(|| all.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_short() {
        let path = "/lock/_c_00000010-0000-4000-8000-0f0e7a3e0000-lock-0000000012";
        assert_eq!(short(path), "/lock/_c_<10>-lock-12");
        assert_eq!(short("/lock/é-0000000000"), "/lock/é-0");
    }

    #[test]
    fn circles_are_explained() {
        let makers = [("/l/0", "A"), ("/l/1", "B"), ("/m/0", "B"), ("/m/1", "A")].map(|(a, b)| (a.into(), b.into()));
        let explained = |waits: &[(&str, &str, bool)]| {
            let wait = |(thread, path, below): &(&str, &str, bool)| Wait {
                thread: (*thread).into(),
                path: (*path).into(),
                below: *below,
            };
            explain(&waits.iter().map(wait).collect::<Vec<_>>(), &makers).unwrap_or_default()
        };
        assert_eq!(explained(&[("A", "/l/0", false)]), "A waits for itself: A waits for /l/0, which A made");
        let two = explained(&[("B", "/l/0", false), ("A", "/m/0", false)]);
        assert_eq!(two, "B is in a circle: B waits for /l/0, which A made; A waits for /m/0, which B made");
        let open = explained(&[("C", "/l/1", false), ("B", "/l/0", false)]);
        assert_eq!(open, "C waits for /l/1; B waits for /l/0");
        let own = "A waits for itself: A waits for a change below /l, where A made /l/0";
        assert_eq!(explained(&[("A", "/l", true)]), own);
    }
}
