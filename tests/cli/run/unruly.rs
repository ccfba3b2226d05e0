//! A client that uses files, memory and system calls in ways that the checker must notice. It is compiled with `rustc`.

use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::Path;

/// Sends a command on a new connection, and returns the last line of its reply.
fn call(command: &str) -> String {
    let mut server = TcpStream::connect("127.0.0.1:6379").unwrap();
    server.write_all(format!("{command}\r\n").as_bytes()).unwrap();
    let mut lines = BufReader::new(server).lines().map(Result::unwrap);
    let first = lines.next().unwrap();
    if first.starts_with('$') && first != "$-1" { lines.next().unwrap() } else { first }
}

fn read_and_write() {
    call(&format!("SET count {}", call("GET count").parse().unwrap_or(0) + 1));
}

fn unique() -> String {
    format!("{:x}", RandomState::new().hash_one(0))
}

/// Tries to create `gate`.
fn acquire(how: &str) -> bool {
    match how {
        "exclusive" => File::create_new("gate").is_ok(),
        "directory" => fs::create_dir("gate").is_ok(),
        "symlink" => std::os::unix::fs::symlink("nowhere", "gate").is_ok(),
        "link" => {
            let own = unique();
            File::create_new(&own).unwrap();
            (fs::hard_link(&own, "gate").is_ok(), fs::remove_file(own)).0
        }
        "test" => !Path::new("gate").exists() && !call("GET other").is_empty() && File::create("gate").is_ok(),
        // The simulated clock makes every lock look old.
        "stale" => fs::create_dir("gate").or_else(|_| fs::remove_dir("gate").and(fs::create_dir("gate"))).is_ok(),
        "aged" => {
            let is_old = |time: std::time::SystemTime| time.elapsed().is_ok_and(|age| age.as_secs() > 600);
            fs::metadata("gate").and_then(|it| it.modified()).map_or(true, is_old) && File::create("gate").is_ok()
        }
        other => panic!("there is no lock {other}"),
    }
}

fn main() {
    let args: Vec<String> = std::env::args().collect();
    match args[1].as_str() {
        "lock" | "once" => {
            let is_acquired = acquire(&args[2]);
            call("GET other");
            if is_acquired {
                read_and_write();
            }
            if is_acquired && args[1] == "lock" {
                fs::remove_file("gate").or_else(|_| fs::remove_dir("gate")).unwrap();
            }
        }
        "flag" if call("SETNX leader 1") == ":1" => _ = File::create("gate").unwrap(),
        "flag" => assert!(Path::new("gate").exists(), "the leader is not ready"),
        "harmless" => {
            fs::create_dir_all("logs/jobs").unwrap();
            let is_new = !Path::new("logs/log").exists();
            writeln!(File::options().create(true).append(true).open("logs/log").unwrap(), "{is_new}").unwrap();
            if fs::read("table").is_err() {
                let partial = unique();
                fs::write(&partial, "1").unwrap();
                fs::rename(partial, "table").unwrap();
            }
            call("INCR count");
            let _ = fs::remove_file("report");
            call("INCR count");
            fs::write("report", "done").unwrap();
        }
        "scratch" => {
            let own = format!("jobs/{}", if args[2] == "id" { std::process::id().to_string() } else { unique() });
            fs::create_dir_all("jobs").unwrap();
            fs::create_dir(&own).unwrap();
            call("INCR count");
            fs::remove_dir(own).unwrap();
        }
        "shared-scratch" => {
            fs::create_dir_all("scratch").unwrap();
            let _ = fs::remove_file("debug");
            fs::write("debug", "started").unwrap();
            call("INCR count");
            let _ = (fs::remove_dir("scratch"), fs::remove_file("debug"));
        }
        // Takes the user's file `job` out of the way, if it is still there.
        "move" => {
            let is_moved = !Path::new("done").exists()
                && match args[2].as_str() {
                    "rename" => fs::rename("job", "done").is_ok(),
                    "link" => fs::hard_link("job", "done").and_then(|()| fs::remove_file("job")).is_ok(),
                    "copy" => fs::copy("job", "done").and_then(|_| fs::remove_file("job")).is_ok(),
                    "truncate" => fs::copy("job", "done").and_then(|_| fs::write("job", "")).is_ok(),
                    _ => File::create_new("done").and_then(|_| fs::rename("job", "done")).is_ok(),
                };
            call(&format!("SET moved {is_moved}"));
        }
        "allocate" => {
            call("GET count");
            // It never rests, so only a limit on a running client can notice.
            let kept: Vec<_> = (0..256).map(|_| vec![1u8; 1 << 20]).collect();
            loop {
                std::hint::black_box(&kept);
            }
        }
        "print" => {
            call("GET count");
            let line = "x".repeat(1 << 16);
            loop {
                println!("{line}");
            }
        }
        other => panic!("there is no program {other}"),
    }
}
