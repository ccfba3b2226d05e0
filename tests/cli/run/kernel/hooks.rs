//! A closure on a thread of the checker gets the same control from the C library's less common functions.
#![allow(unsafe_code, reason = "it calls those functions, each with valid buffers")]

use std::io::Read;
use std::net::{Shutdown, TcpListener, TcpStream, UdpSocket};
use std::os::fd::AsRawFd;
use std::time::UNIX_EPOCH;

use overtake::checker::property::no_program_panics;
use overtake::{Context, Scenario, scenario};

use super::OUTSIDE;

unsafe extern "C" {
    fn write(descriptor: i32, bytes: *const u8, len: usize) -> isize;
    fn sendmsg(socket: i32, message: *const [usize; 7], flags: i32) -> isize;
    fn time(time: *mut i64) -> i64;
    fn gettimeofday(time: *mut [i64; 2], zone: usize) -> i32;
    fn clock_nanosleep(clock: i32, flags: i32, time: *const [i64; 2], remaining: usize) -> i32;
}

fn hosted(run: impl Fn() + Copy + Send + Sync + 'static) -> Scenario {
    let client = move |host: Context| async move {
        run();
        host.work("work").await;
    };
    scenario("hooks").redis().clients(1, client).property(no_program_panics())
}

fn send(socket: i32, address: &[u8]) {
    let buffer = [b"x".as_ptr() as usize, 1];
    let name = if address.is_empty() { 0 } else { address.as_ptr() as usize };
    // SAFETY: the words are a `msghdr`, whose address and buffer outlive the call.
    unsafe { sendmsg(socket, &[name, address.len(), buffer.as_ptr() as usize, 1, 0, 0, 0], 0) };
}

#[test]
fn write_and_sendmsg_reach_no_real_socket() {
    let (listener, datagrams) = (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
    let pooled = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let ([high, low], stream) = (datagrams.local_addr().unwrap().port().to_be_bytes(), pooled.as_raw_fd());
    let address = [2, 0, high, low, 127, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0];
    let scenarios = [
        hosted(move || _ = unsafe { write(stream, b"x".as_ptr(), 1) }),
        hosted(move || send(stream, &[])),
        hosted(move || send(UdpSocket::bind("127.0.0.1:0").unwrap().as_raw_fd(), &address)),
    ];
    for verdict in scenarios.map(|scenario| scenario.check().verdict) {
        assert!(verdict.why().is_some_and(|why| why.starts_with(OUTSIDE)), "{verdict:?}");
    }
    pooled.shutdown(Shutdown::Write).unwrap();
    datagrams.set_nonblocking(true).unwrap();
    assert!(listener.accept().unwrap().0.read(&mut [0]).unwrap() == 0 && datagrams.recv(&mut [0]).is_err());
}

#[test]
fn every_function_has_the_simulated_clock() {
    const TIMER_ABSTIME: i32 = 1;
    let uses_the_clock = || {
        let now = || UNIX_EPOCH.elapsed().unwrap().as_secs() as i64;
        let (start, mut day) = (now(), [0; 2]);
        assert_eq!(unsafe { (gettimeofday(&mut day, 0), time(std::ptr::null_mut())) }, (0, start));
        assert_eq!(unsafe { clock_nanosleep(0, TIMER_ABSTIME, &[start + 3600, 500_000_000], 0) }, 0);
        assert_eq!((day[0], now()), (start, start + 3600));
    };
    hosted(uses_the_clock).prove();
}
