//! The pages in a browser: Chromium, driven by its own protocol over a pipe, without a driver or a crate for it.
//!
//! `.ci/run` runs these tests where there is a Chromium, and says so where there is none.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::command_line_common::{Folder, overtake, ran};

const BROWSERS: [&str; 4] = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];

/// A program that ends with the test, whatever comes of it.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

struct Browser {
    _process: Running,
    to: ChildStdin,
    from: BufReader<ChildStdout>,
    /// Number of the last call.
    calls: u64,
    /// Of the page that is driven.
    session: Value,
    /// What the page asked for, and what went wrong in it.
    asked: Vec<String>,
    errors: Vec<String>,
    _profile: Folder,
}

impl Browser {
    /// A window of 1280 by 800 points. Any name but `localhost` leads to this machine, as a page from elsewhere can arrange it for its own.
    fn start() -> Self {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let folders: Vec<_> = std::env::split_paths(&path).collect();
        let found = BROWSERS.iter().find(|name| folders.iter().any(|folder| folder.join(name).is_file()));
        let profile = Folder::new();
        // It reads from file 3 and writes to file 4.
        let mut child = Command::new("sh")
            .args(["-c", "exec \"$0\" \"$@\" 3<&0 4>&1 </dev/null >&2", found.expect("a Chromium in the PATH")])
            .args(["--headless", "--remote-debugging-pipe", "--no-sandbox", "--disable-gpu", "--no-first-run"])
            .args(["--disable-background-networking", "--disable-component-update", "--window-size=1280,800"])
            .arg("--host-resolver-rules=MAP * 127.0.0.1, EXCLUDE localhost")
            .arg(format!("--user-data-dir={}", profile.path().display()))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("a shell");
        let (to, from) = (child.stdin.take().expect("piped"), BufReader::new(child.stdout.take().expect("piped")));
        let (session, asked, errors) = (Value::Null, Vec::new(), Vec::new());
        let mut browser =
            Self { _process: Running(child), to, from, calls: 0, session, asked, errors, _profile: profile };
        let page = browser.call("Target.createTarget", json!({"url": "about:blank"}))["targetId"].clone();
        browser.session =
            browser.call("Target.attachToTarget", json!({"targetId": page, "flatten": true}))["sessionId"].clone();
        for domain in ["Network.enable", "Runtime.enable"] {
            browser.call(domain, json!({}));
        }
        browser
    }

    fn call(&mut self, method: &str, params: Value) -> Value {
        self.calls += 1;
        let mut call = json!({"id": self.calls, "method": method, "params": params});
        if !self.session.is_null() {
            call["sessionId"] = self.session.clone();
        }
        write!(self.to, "{call}\0").expect("Chromium reads");
        loop {
            let mut message = Vec::new();
            self.from.read_until(0, &mut message).expect("Chromium writes");
            assert_eq!(message.pop(), Some(0), "Chromium has ended");
            let message: Value = serde_json::from_slice(&message).expect("JSON");
            match message["method"].as_str() {
                Some("Network.requestWillBeSent") => self.asked.push(text(&message["params"]["request"]["url"])),
                Some("Runtime.exceptionThrown") => self.errors.push(message["params"].to_string()),
                _ => {}
            }
            if message["id"] == self.calls {
                // A page that is left while it is asked has no answer: whoever waits for the next one asks again.
                let is_left = text(&message["error"]["message"]).contains("navigated");
                assert!(message["error"].is_null() || is_left, "{method}: {message}");
                return message["result"].clone();
            }
        }
    }

    /// The value of an expression in the page.
    fn eval(&mut self, expression: &str) -> Value {
        let result = self.call("Runtime.evaluate", json!({"expression": expression, "returnByValue": true}));
        assert!(result["exceptionDetails"].is_null(), "{expression}: {result}");
        result["result"]["value"].clone()
    }

    /// Goes to an address, and waits until the page is there.
    fn open(&mut self, address: &str) {
        self.call("Page.navigate", json!({"url": address}));
        self.until(&format!("document.readyState == 'complete' && location.href.startsWith('{address}')"));
    }

    fn until(&mut self, condition: &str) {
        let begin = Instant::now();
        while self.eval(condition) != true {
            assert!(begin.elapsed() < Duration::from_secs(60), "it never comes to this: {condition}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    fn press(&mut self, key: &str) {
        for what in ["rawKeyDown", "keyUp"] {
            self.call("Input.dispatchKeyEvent", json!({"type": what, "key": key, "code": key}));
        }
    }

    /// The number of the step that is marked in the list and told beside it. Both are in sight, and so is the picture, with its line.
    fn step(&mut self) -> i64 {
        let seen = self.eval(
            "(() => {
                const at = (x, y) => document.elementFromPoint(x, y);
                const sees = element => {
                    const box = element.getBoundingClientRect();
                    return element.contains(at(box.left + Math.min(20, box.width / 2), box.top + Math.min(10, box.height / 2)));
                };
                const now = [...document.querySelectorAll('li.now')], part = document.querySelector('section.now p');
                const line = document.querySelector('#cursor').getBoundingClientRect();
                const picture = document.querySelector('svg');
                return {
                    steps: now.map(step => +step.dataset.at), part: part.textContent, step: sees(now[0]), told: sees(part),
                    picture: sees(picture) && picture.getBoundingClientRect().top >= 0,
                    line: line.left >= 0 && line.right <= innerWidth && line.height > 50,
                };
            })()",
        );
        for what in ["step", "told", "picture", "line"] {
            assert_eq!(seen[what], true, "the {what} is not in sight: {seen}");
        }
        let step = seen["steps"][0].as_i64().expect("a step is marked");
        assert_eq!(seen["steps"], json!([step]));
        let head = if step == 0 { "Start.".into() } else { format!("Step {step}.") };
        assert!(text(&seen["part"]).starts_with(&head), "{seen}");
        step
    }

    /// Walks with the arrow keys from the last step to the start and back.
    fn walk(&mut self, steps: i64) {
        assert_eq!(self.step(), steps, "it starts at the violation");
        for step in (0..steps).rev().chain([0]) {
            self.press("ArrowUp");
            assert_eq!(self.step(), step);
        }
        for step in (1..=steps).chain([steps]) {
            self.press("ArrowRight");
            assert_eq!(self.step(), step);
        }
    }

    /// That nothing went wrong in any page, and none asked for anything from elsewhere.
    fn is_content(&self, own: &str) {
        assert_eq!(self.errors, Vec::<String>::new());
        let elsewhere: Vec<&String> =
            self.asked.iter().filter(|asked| !asked.starts_with(own) && !asked.starts_with("data:")).collect();
        assert!(!self.asked.is_empty() && elsewhere.is_empty(), "{elsewhere:?}");
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// A folder with a trace of the corpus, and how many steps that has.
fn with_trace(name: &str) -> (Folder, i64) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/corpus").join(name);
    let trace = std::fs::read_to_string(file).expect("a trace of the corpus");
    let folder = Folder::new();
    folder.write("some.trace", &trace);
    let trace: overtake::Trace = trace.parse().expect("a trace");
    (folder, trace.all_steps().len() as i64)
}

#[test]
#[ignore = "needs Chromium; cargo test --test cli browser -- --ignored"]
fn a_finding_is_a_page_to_walk_through() {
    let mut browser = Browser::start();
    for name in ["a-write-without-a-token.trace", "a-candidate-stands-again-when-its-predecessor-goes.trace"] {
        let (folder, steps) = with_trace(name);
        let written = ran(overtake(&folder).args(["replay", "some.trace", "--html"]));
        assert_eq!(written.code, 0, "{}", written.err);
        let page = format!("file://{}", folder.path().join("some.html").display());
        browser.open(&page);
        browser.walk(steps);
        browser.is_content("file://");
    }
}

#[test]
#[ignore = "needs Chromium; cargo test --test cli browser -- --ignored"]
fn the_explorer_starts_at_the_violation_and_leads_to_other_runs() {
    let (folder, steps) = with_trace("a-write-without-a-token.trace");
    let mut command = overtake(&folder);
    let explorer = command.args(["explore", "some.trace", "--port", "0"]).stdout(Stdio::piped()).spawn();
    let mut explorer = Running(explorer.expect("starts"));
    let lines = BufReader::new(explorer.0.stdout.take().expect("piped")).lines().map_while(Result::ok);
    let link = lines.map(|line| line.trim().to_owned()).find(|line| line.starts_with("http")).expect("a link");
    let own = link.split('/').take(3).collect::<Vec<_>>().join("/");

    let mut browser = Browser::start();
    browser.open(&link);
    browser.walk(steps);
    let violated = "document.querySelector('section.now .bad')?.textContent ?? ''";
    assert!(text(&browser.eval(violated)).contains("no earlier holder writes after a later one"));

    // What else could have happened is another run, in which nothing is violated yet; and that goes on.
    browser.press("ArrowUp");
    for (head, steps) in [("What else could have happened", steps - 1), ("What can happen next", steps)] {
        let block =
            format!("[...document.querySelectorAll('section.now div')].find(d => d.textContent.startsWith('{head}'))");
        browser.eval(&format!("{block}.querySelector('a').click()"));
        browser.until(&format!(
            "document.querySelectorAll('section').length == {steps} + 1 && !!document.querySelector('li.now')"
        ));
        assert_eq!(browser.step(), steps);
        assert_eq!(browser.eval(violated), "");
    }
    browser.is_content(&own);

    let foreign = own.replace("127.0.0.1", "elsewhere.example");
    browser.open(&foreign);
    assert!(text(&browser.eval("document.body.textContent")).contains(&format!("answers to {own}/ only")));
}
