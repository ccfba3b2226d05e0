//! Asks the kernel about everything that the preloaded library emulates.
//!
//! On its own, it prints the answers. As a client, it gets those as its argument and must find the same. No answer
//! depends on how fast the machine is, and it uses only its own sockets and processes.
#![allow(unsafe_code, reason = "it makes system calls, each with valid buffers")]

use std::fmt::Debug;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream, UdpSocket};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::{FileTypeExt, PermissionsExt};
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{self, Command, Stdio};
use std::sync::atomic::AtomicI64;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::mpsc;
use std::time::Duration;
use std::{env, fs, thread};

unsafe extern "C" {
    fn syscall(number: i64, ...) -> i64;
    fn fork() -> i32;
    fn sigaction(signal: i32, action: *const [usize; 19], previous: *mut [usize; 19]) -> i32;
    fn clock_gettime(clock: i32, time: *mut [i64; 2]) -> i32;
    fn pthread_mutexattr_setrobust(attributes: *mut i32, value: i32) -> i32;
    fn pthread_mutexattr_setprotocol(attributes: *mut i32, value: i32) -> i32;
    fn pthread_mutex_init(mutex: i64, attributes: *const i32) -> i32;
    fn pthread_mutex_lock(mutex: i64) -> i32;
    fn pthread_mutex_unlock(mutex: i64) -> i32;
    safe fn fegetround() -> i32;
    safe fn fesetround(mode: i32) -> i32;
}

/// Makes a system call, and returns its result or the negated error.
///
/// # Safety
/// Each address among the arguments is valid for what the call does with it.
unsafe fn system_call(number: i64, arguments: &[i64]) -> i64 {
    let word = |at: usize| arguments.get(at).copied().unwrap_or(0);
    // SAFETY: the caller's promise.
    match unsafe { syscall(number, word(0), word(1), word(2), word(3), word(4), word(5)) } {
        -1 => -i64::from(io::Error::last_os_error().raw_os_error().unwrap()),
        result => result,
    }
}

macro_rules! call {
    ($number:expr $(, $argument:expr)*) => {{
        let (number, arguments) = ($number, [$($argument as i64),*]);
        // SAFETY: each use passes integers, or addresses of live values with the size that the call expects.
        unsafe { system_call(number, &arguments) }
    }};
}

const CLOSE: i64 = 3;
const MMAP: i64 = 9;
const SIGPROCMASK: i64 = 14;
const SELECT: i64 = 23;
const DUP2: i64 = 33;
const PAUSE: i64 = 34;
const GETITIMER: i64 = 36;
const ALARM: i64 = 37;
const SOCKET: i64 = 41;
const SENDTO: i64 = 44;
const RECVFROM: i64 = 45;
const BIND: i64 = 49;
const GETSOCKOPT: i64 = 55;
const WAIT4: i64 = 61;
const KILL: i64 = 62;
const SEMGET: i64 = 64;
const SEMOP: i64 = 65;
const SEMCTL: i64 = 66;
const SETPGID: i64 = 109;
const GETPPID: i64 = 110;
const SETSID: i64 = 112;
const GETPGID: i64 = 121;
const GETSID: i64 = 124;
const SIGTIMEDWAIT: i64 = 128;
const SIGQUEUEINFO: i64 = 129;
const GETTID: i64 = 186;
const FUTEX: i64 = 202;
const TIMER_CREATE: i64 = 222;
const TIMER_SETTIME: i64 = 223;
const TIMER_GETTIME: i64 = 224;
const TIMER_DELETE: i64 = 226;
const CLOCK_GETTIME: i64 = 228;
const EXIT_GROUP: i64 = 231;
const TGKILL: i64 = 234;
const WAITID: i64 = 247;
const SIGNALFD: i64 = 289;
const PRLIMIT: i64 = 302;

const SIGKILL: i32 = 9;
const SIGUSR1: i32 = 10;
const SIGUSR2: i32 = 12;
const SIGTERM: i32 = 15;
const SIGCHLD: i32 = 17;

#[derive(Default)]
struct Answers(Vec<String>);

impl Answers {
    fn add(&mut self, question: &str, answer: impl Debug) {
        self.0.push(format!("{question}: {answer:?}"));
    }
}

fn error<T>(result: io::Result<T>) -> Option<ErrorKind> {
    result.err().map(|error| error.kind())
}

fn nap() {
    thread::sleep(Duration::from_millis(5));
}

fn seconds(clock: i32) -> f64 {
    let mut time = [0; 2];
    // SAFETY: the buffer has the size of a `timespec`.
    unsafe { clock_gettime(clock, &mut time) };
    time[0] as f64 + time[1] as f64 / 1e9
}

fn mask(how: i32, signal: i32) {
    let set = 1u64 << (signal - 1);
    call!(SIGPROCMASK, how, &raw const set, 0, 8);
}

/// The process that the last handled signal was from or about.
static SENDER: AtomicI64 = AtomicI64::new(0);

fn handle(signal: i32) {
    extern "C" fn note(_: i32, info: &[i32; 32], _: usize) {
        SENDER.store(info[4].into(), SeqCst);
    }
    const SIGINFO_AND_RESTART: usize = 0x1000_0004;
    let (mut action, mut seen) = ([0; 19], [0; 19]);
    (action[0], action[17]) = (note as *const () as usize, SIGINFO_AND_RESTART);
    // SAFETY: both arrays have the size of the structure, and the handler only stores to an atomic.
    assert_eq!(unsafe { sigaction(signal, &action, &mut seen) + sigaction(signal, std::ptr::null(), &mut seen) }, 0);
    assert_eq!(seen[0], action[0]);
}

/// Forks a child, which exits with the result of the function.
fn child(run: impl FnOnce() -> i64) -> i64 {
    // SAFETY: no other thread runs when a probe forks.
    match unsafe { fork() } {
        0 => call!(EXIT_GROUP, run()),
        id => id.into(),
    }
}

/// The result of `wait4`, and the status.
fn wait(target: i64) -> (i64, i32) {
    let mut status = 0;
    (call!(WAIT4, target, &raw mut status), status)
}

fn this_program(mode: &str) -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.arg(mode);
    command
}

fn processes(answers: &mut Answers) {
    let own = i64::from(process::id());
    answers.add("posix_spawn of a missing file", (error(Command::new("./missing").spawn()), wait(-1).0));
    let (mut reader, mut writer) = io::pipe().unwrap();
    let id = child(|| writer.write(&process::id().to_le_bytes()).map_or(0, |_| (call!(GETPPID) == own).into()));
    let mut seen = [0; 4];
    reader.read_exact(&mut seen).unwrap();
    answers.add("fork returns the child's id", i64::from(u32::from_le_bytes(seen)) == id);
    answers.add("the child's parent is this process", wait(id) == (id, 1 << 8));
    answers.add("a reaped child", [call!(KILL, id, 0), call!(GETPGID, id), wait(id).0]);
    let mut limits = [0u64; 2];
    answers.add("the own id", [call!(GETPGID, own).min(0), call!(PRLIMIT, own, 7, 0, limits.as_mut_ptr())]);
    answers.add("/proc/ID", fs::read_link(format!("/proc/{own}/exe")).ok() == env::current_exe().ok());

    let spawned = this_program("id").stdout(Stdio::piped()).spawn().unwrap();
    answers
        .add("exec keeps the id", spawned.id().to_string().into_bytes() == spawned.wait_with_output().unwrap().stdout);

    let mut leader = this_program("pause").process_group(0).spawn().unwrap();
    let group = i64::from(leader.id());
    let member = child(|| call!(PAUSE));
    answers.add("joining a group", [call!(SETPGID, member, group), call!(GETPGID, member) - group]);
    answers.add("joining no group", call!(SETPGID, member, id));
    answers.add("killing a group", (call!(KILL, -group, SIGKILL), leader.wait().unwrap().signal()));
    answers.add("waiting for a group", (wait(-group) == (member, SIGKILL), wait(-group).0, call!(KILL, -group, 0)));

    let id = child(|| {
        let session = call!(SETSID);
        i64::from([call!(GETSID, 0), call!(GETPGID, 0)] == [session; 2] && call!(SETSID) == -1)
    });
    let mut info = [0i32; 32];
    call!(WAITID, 1, id, info.as_mut_ptr(), 0x0100_0004);
    answers.add("waitid without reaping", (i64::from(info[4]) == id, info[6], call!(KILL, id, 0), wait(id).1));

    handle(SIGCHLD);
    let id = child(|| call!(PAUSE));
    answers.add("a fatal signal", (call!(KILL, id, SIGTERM), wait(id).1, SENDER.swap(0, SeqCst) == id));
}

fn signals(answers: &mut Answers) {
    let own = process::id();
    handle(SIGUSR1);
    SENDER.store(0, SeqCst);
    let ((tell, told), (release, released)) = (mpsc::channel(), mpsc::channel());
    let blocker = thread::spawn(move || {
        mask(0, SIGUSR1);
        tell.send(call!(GETTID)).unwrap();
        released.recv().unwrap_or(());
        let before = SENDER.load(SeqCst);
        mask(1, SIGUSR1);
        (before, SENDER.swap(0, SeqCst) == i64::from(own))
    });
    call!(TGKILL, own, told.recv().unwrap(), SIGUSR1);
    (0..2).for_each(|_| nap());
    drop(release);
    answers.add("a signal stays with the thread that blocks it", blocker.join().unwrap());

    mask(0, SIGUSR2);
    let (set, mut info) = (1u64 << (SIGUSR2 - 1), [0i32; 32]);
    let waiter = thread::spawn(move || call!(SIGTIMEDWAIT, &raw const set, 0, 0, 8));
    nap();
    answers
        .add("a signal for the process reaches a waiting thread", (call!(KILL, own, SIGUSR2), waiter.join().unwrap()));
    (info[2], info[6]) = (-1, 77);
    let queued = call!(SIGQUEUEINFO, own, SIGUSR2, info.as_ptr());
    answers.add("sigqueue", (queued, call!(SIGTIMEDWAIT, &raw const set, info.as_mut_ptr(), 0, 8), info[6]));
    let descriptor = call!(SIGNALFD, -1, &raw const set, 8) as i32;
    // SAFETY: the descriptor is new.
    let mut file = unsafe { fs::File::from_raw_fd(descriptor) };
    let (id, mut record) = (child(|| call!(KILL, own, SIGUSR2)), [0; 128]);
    file.read_exact(&mut record).unwrap();
    answers.add("signalfd", (record[0], record[12..16] == (id as u32).to_le_bytes(), wait(id).1));

    let (mut timer, mut setting, event) = (0, [0i64, 0, 0, 5_000_000], [55, 0, SIGUSR2, 0]);
    let event: [i32; 16] = std::array::from_fn(|at| event.get(at).copied().unwrap_or(0));
    call!(TIMER_CREATE, 1, event.as_ptr(), &raw mut timer);
    call!(TIMER_SETTIME, timer, 0, setting.as_ptr());
    answers.add("a POSIX timer", (call!(SIGTIMEDWAIT, &raw const set, info.as_mut_ptr(), 0, 8), info[2], info[6]));
    answers.add("an expired timer", (call!(TIMER_GETTIME, timer, setting.as_mut_ptr()), setting));
    answers.add("a deleted timer", [call!(TIMER_DELETE, timer), call!(TIMER_DELETE, timer)]);
}

fn clocks(answers: &mut Answers) {
    let later = this_program("uptime").output().unwrap().stdout;
    let gap = seconds(1) - String::from_utf8(later).unwrap().parse::<f64>().unwrap();
    answers.add("the monotonic clock of a child", (0.0..600.0).contains(&gap));
    let id = child(|| {
        call!(ALARM, 1000);
        this_program("alarm").exec().raw_os_error().unwrap().into()
    });
    answers.add("an alarm survives exec", wait(id).1);
    let mut timer = [0i64; 4];
    call!(ALARM, 1000);
    answers.add("getitimer", (call!(GETITIMER, 0, timer.as_mut_ptr()), timer[2] > 400, call!(ALARM, 0) > 400));
    let before = seconds(2);
    thread::sleep(Duration::from_millis(100));
    answers.add("CPU time stands during a sleep", seconds(2) - before < 0.09);
    // SAFETY: the buffer has the size of a `timespec`.
    answers.add(
        "an unknown clock",
        (unsafe { clock_gettime(99, &mut [0; 2]) }, call!(CLOCK_GETTIME, 99, timer.as_mut_ptr())),
    );
    let mut timeout = [0i64, 5000];
    answers.add("select counts down", (call!(SELECT, 0, 0, 0, 0, timeout.as_mut_ptr()), timeout));
}

fn threads(answers: &mut Answers) {
    // SAFETY: here and below, each mutex is leaked, initialised once, and unlocked only by its owner.
    let mutex = |set: unsafe extern "C" fn(*mut i32, i32) -> i32| unsafe {
        let (mutex, mut attributes) = (Box::leak(Box::new([0u64; 5])).as_mut_ptr() as i64, 0);
        (mutex, set(&mut attributes, 1) + pthread_mutex_init(mutex, &attributes))
    };
    let (robust, _) = mutex(pthread_mutexattr_setrobust);
    thread::spawn(move || unsafe { pthread_mutex_lock(robust) }).join().unwrap();
    answers.add("the robust mutex of a dead thread", unsafe { pthread_mutex_lock(robust) });
    let (inheriting, created) = mutex(pthread_mutexattr_setprotocol);
    let locked = unsafe { pthread_mutex_lock(inheriting) };
    let rival = thread::spawn(move || unsafe { pthread_mutex_lock(inheriting) + pthread_mutex_unlock(inheriting) });
    nap();
    let results = (created, locked, rival.is_finished(), unsafe { pthread_mutex_unlock(inheriting) });
    answers.add("a mutex that inherits priority", (results, rival.join().unwrap()));
    let (word, mut other) = (0, 4);
    answers.add("CMP_REQUEUE with a wrong value", call!(FUTEX, &raw const word, 4, 1, 1, &raw mut other, 7));
    answers.add("WAKE_OP", (call!(FUTEX, &raw const word, 5, 1, 1, &raw mut other, 0x1000_3000), other));
    fesetround(0x400);
    answers.add("a thread inherits the rounding mode", thread::spawn(|| fegetround()).join().unwrap());
    fesetround(0);
    static TAKE: [i16; 3] = [0, -1, 0];
    static GIVE: [i16; 3] = [0, 1, 0];
    let semaphore = call!(SEMGET, 0, 1, 0o600);
    let taker = thread::spawn(move || call!(SEMOP, semaphore, TAKE.as_ptr(), 1));
    nap();
    answers.add("a semaphore", (call!(SEMOP, semaphore, GIVE.as_ptr(), 1), taker.join().unwrap()));
    call!(SEMCTL, semaphore, 0, 0);
}

fn option(socket: &impl AsRawFd, level: i32, name: i32) -> i32 {
    let (mut value, mut len) = (0, 4);
    call!(GETSOCKOPT, socket.as_raw_fd(), level, name, &raw mut value, &raw mut len);
    value
}

fn tcp(answers: &mut Answers) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    answers.add("a port in use", error(TcpListener::bind(address)));
    let mut near = TcpStream::connect(address).unwrap();
    let (mut far, from) = listener.accept().unwrap();
    let [near_names, far_names] = [&near, &far].map(|it| (it.local_addr().unwrap(), it.peer_addr().unwrap()));
    answers.add("addresses", (near_names == (from, address), far_names == (address, from), from.ip(), from != address));
    near.set_nodelay(true).unwrap();
    answers.add("options", (near.nodelay().unwrap(), option(&far, 1, 39), option(&listener, 1, 30)));

    let writer = thread::spawn(move || {
        near.write_all(b"ab").unwrap();
        nap();
        near.write_all(b"cd").and_then(|()| near.shutdown(Shutdown::Write)).map(|()| near).unwrap()
    });
    let (mut bytes, mut sender, mut len) = ([0u8; 4], [0u8; 128], 128);
    let received = call!(RECVFROM, far.as_raw_fd(), bytes.as_mut_ptr(), 4, 0x100, sender.as_mut_ptr(), &raw mut len);
    answers.add("MSG_WAITALL", (received, bytes, len));
    let mut near = writer.join().unwrap();
    answers.add("half a connection", (far.read(&mut bytes).ok(), far.write(b"x").ok(), near.read(&mut bytes).ok()));
    answers.add("a write after shutdown", error(near.write(b"x")));
    drop(near);
    answers.add("the first write to a closed peer", far.write(b"x").ok());

    let (near, _far, large) = (TcpStream::connect(address).unwrap(), listener.accept().unwrap(), vec![0u8; 16 << 20]);
    let sent = call!(SENDTO, near.as_raw_fd(), large.as_ptr(), large.len(), 0x40);
    answers.add("MSG_DONTWAIT sends a part", (1..large.len() as i64).contains(&sent));

    let mut server = this_program("serve").stdin(OwnedFd::from(listener)).spawn().unwrap();
    let reply = io::read_to_string(TcpStream::connect(address).unwrap()).unwrap();
    answers.add("a listener that a child has inherited", (reply == address.to_string(), server.wait().unwrap().code()));

    // The socket keeps its port, so that nobody else can listen there.
    let descriptor = call!(SOCKET, 2, 1) as i32;
    // SAFETY: the descriptor is new.
    let idle = unsafe { TcpListener::from_raw_fd(descriptor) };
    answers.add("an unbound socket", idle.local_addr().unwrap());
    let loopback = [2u8, 0, 0, 0, 127, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0];
    call!(BIND, idle.as_raw_fd(), loopback.as_ptr(), 16);
    answers.add("a port without a listener", error(TcpStream::connect(idle.local_addr().unwrap())));
    answers.add("the type of a UDP socket", option(&UdpSocket::bind("127.0.0.1:0").unwrap(), 1, 3));
}

fn unix(answers: &mut Answers) {
    answers.add("a missing socket", error(UnixStream::connect("socket")));
    answers.add("a file that is no socket", error(UnixStream::connect(".")));
    answers.add("a socket in a missing folder", error(UnixListener::bind("missing/socket")));
    let listener = UnixListener::bind("socket").unwrap();
    answers.add("a path in use", (error(UnixListener::bind("./socket")), error(fs::create_dir("socket"))));
    let changed = error(fs::set_permissions("socket", fs::Permissions::from_mode(0o600)));
    answers.add("its file", (changed, fs::metadata("socket").unwrap().file_type().is_socket()));
    let id = child(|| UnixStream::connect(env::current_dir().unwrap().join("socket")).map_or(1, |_| 0));
    let (far, from) = listener.accept().unwrap();
    answers
        .add("a child connects", (from, far.local_addr().unwrap(), i64::from(option(&far, 1, 17)) == id, wait(id).1));
    answers.add("its peer", UnixStream::connect("socket").unwrap().peer_addr().unwrap());
    drop(listener);
    answers.add("a closed socket", error(UnixStream::connect("socket")));
    answers.add("a removed socket", (error(fs::remove_file("socket")), error(UnixStream::connect("socket"))));

    fs::create_dir("folder").and_then(|()| std::os::unix::fs::symlink("folder", "link")).unwrap();
    let _listener = UnixListener::bind("folder/socket").unwrap();
    answers.add(
        "a removed link to its folder",
        (error(fs::remove_file("link")), error(UnixStream::connect("folder/socket"))),
    );
    fs::remove_file("folder/socket").and_then(|()| fs::remove_dir("folder")).unwrap();

    let name = SocketAddr::from_abstract_name(format!("overtake-probe-{}", process::id())).unwrap();
    answers.add("a missing abstract name", error(UnixStream::connect_addr(&name)));
    let listener = UnixListener::bind_addr(&name).unwrap();
    answers.add("an abstract name", (error(UnixListener::bind_addr(&name)), error(UnixStream::connect_addr(&name))));
    answers.add("reads back", listener.local_addr().unwrap().as_abstract_name() == name.as_abstract_name());
    answers.add("a high descriptor", [call!(DUP2, listener.as_raw_fd(), 800), call!(CLOSE, 800)]);
}

/// Executes a command for which `personality` fails, as under Docker's default profile.
fn without_personality(command: &[String]) -> ! {
    const PRCTL: i64 = 157;
    // Load the call's number, compare it with 135, and return `EPERM` or allow the call.
    let rules = [[0x20, 0], [0x0100_0015, 135], [6, 0x5_0001], [6, 0x7FFF_0000u32]];
    let filter = [rules.len(), rules.as_ptr() as usize];
    assert_eq!([call!(PRCTL, 38, 1), call!(PRCTL, 22, 2, filter.as_ptr())], [0; 2]);
    panic!("{}", Command::new(&command[0]).args(&command[1..]).exec())
}

fn main() {
    let argument = env::args().nth(1);
    match argument.as_deref() {
        Some("id") => return print!("{}", process::id()),
        Some("uptime") => return print!("{}", seconds(1)),
        Some("pause") => process::exit(call!(PAUSE) as i32),
        Some("alarm") => process::exit((call!(ALARM, 0) > 400).into()),
        Some("without-personality") => without_personality(&env::args().collect::<Vec<_>>()[2..]),
        Some("serve") => {
            // SAFETY: the parent has passed a listener, and nothing else uses standard input.
            let listener = unsafe { TcpListener::from_raw_fd(0) };
            return write!(listener.accept().unwrap().0, "{}", listener.local_addr().unwrap()).unwrap();
        }
        _ => {}
    }
    let mut answers = Answers::default();
    [processes, signals, clocks, threads, tcp, unix].into_iter().for_each(|ask| ask(&mut answers));
    let Some(expected) = argument else { return println!("{}", answers.0.join("\n")) };
    let differences: Vec<_> = expected.lines().zip(&answers.0).filter(|(kernel, own)| kernel != own).collect();
    assert!(differences.is_empty() && expected.lines().count() == answers.0.len(), "{differences:#?}");
    // With such memory, glibc would draw random bytes that the library does not see.
    assert_eq!(call!(MMAP, 0, 4096, 3, 0x28, -1, 0), -22);
    TcpStream::connect("localhost:6379").unwrap().write_all(b"INCR count\r\n").unwrap();
}
