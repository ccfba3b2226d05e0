//! Decides what happens to each system call of the client.

use crate::abi::error::{EINVAL, ENOSYS};
use crate::abi::{self, nr};
use crate::network::{self, hosts, origin};
use crate::raw::context::Call;
use crate::raw::sys::{self, Lock};
use crate::raw::{Global, Plain, UserPtr};
use crate::wire::{IMPORTS_DESCRIPTOR, IS_NEWEST_FIRST, ORIGIN_DESCRIPTOR, Obstacle};
use crate::{
    children, clock, control, files, futex, identity, polling, processes, signals, snapshot, spawn, spin, syscalls,
    threads, timers,
};

const CLONE_THREAD: usize = 0x1_0000;
const MAP_TYPE: usize = 0xF;
const MAP_DROPPABLE: usize = 8;
const MADV_DONTFORK: usize = 10;
const MADV_WIPEONFORK: usize = 18;
const F_SETLK: usize = 6;
const F_SETLKW: usize = 7;
const F_OFD_SETLK: usize = 37;
const F_OFD_SETLKW: usize = 38;

/// The numbers of the last two calls, the older first.
static RECENT: Global<[usize; 2]> = Global::new([0; 2]);

pub fn handle(call: &mut Call<'_>) -> isize {
    if call.number() == IS_NEWEST_FIRST {
        return threads::is_newest_first().into();
    }
    // A report must not count as progress, which would change the run.
    if let (nr::WRITE, [ORIGIN_DESCRIPTOR, _, len, ..]) = (call.number(), call.arguments()) {
        origin::set(if len == 0 { Vec::new() } else { call.pointer(1).read_bytes(len) });
        return len as isize;
    }
    if let (nr::WRITE, [IMPORTS_DESCRIPTOR, _, 1, ..]) = (call.number(), call.arguments()) {
        return control::pause_after_imports(call.pointer(1).read_bytes(1) != [0]).into();
    }
    threads::note_progress();
    let (number, result) = (call.number(), execute(call));
    spin::note_call(call, number, result);
    result
}

fn execute(call: &mut Call<'_>) -> isize {
    let (number, [first, second, third, fourth, ..]) = (call.number(), call.arguments());
    let previous = RECENT.with(|recent| std::mem::replace(recent, [recent[1], number]));
    match number {
        nr::READ | nr::READV => files::read(call),
        nr::WRITE | nr::WRITEV => files::write(call),
        nr::PWRITE64 | nr::PWRITEV | nr::FTRUNCATE => files::change(call),
        nr::OPEN | nr::MKDIR => files::open(call, 0),
        nr::OPENAT => files::open(call, 1),
        // It could block on anything but files. Callers then fall back to `write`.
        nr::SENDFILE if files::identify(first).0 != files::Kind::File => EINVAL,
        nr::CLOSE => files::close(call, first),
        nr::DUP2 | nr::DUP3 => files::replace(call, second),
        nr::CLOSE_RANGE => files::close_range(call),
        nr::FLOCK => files::lock(first, second),
        nr::FCNTL if matches!(second, F_SETLK | F_SETLKW) => files::lock_range(call, Lock::OfProcess),
        nr::FCNTL if matches!(second, F_OFD_SETLK | F_OFD_SETLKW) => files::lock_range(call, Lock::OfOpenFile),

        nr::SOCKET => network::socket(call),
        nr::BIND | nr::CONNECT => network::attach(call),
        nr::LISTEN => network::listen(first),
        nr::ACCEPT | nr::ACCEPT4 => network::accept(call),
        nr::SENDTO | nr::SENDMSG => network::send(call),
        nr::RECVFROM | nr::RECVMSG => network::receive(call),
        nr::SHUTDOWN => network::shutdown(call),
        nr::GETSOCKNAME | nr::GETPEERNAME => network::name(call),
        nr::SETSOCKOPT | nr::GETSOCKOPT => network::options::handle(call),
        hosts::RESOLVE => hosts::resolve(call.pointer(0), call.pointer(1)),

        nr::POLL | nr::PPOLL => polling::poll(call),
        nr::SELECT | nr::PSELECT6 => polling::select(call),
        nr::EPOLL_WAIT | nr::EPOLL_PWAIT | nr::EPOLL_PWAIT2 => polling::epoll(call),
        nr::FUTEX => futex::handle(call),

        nr::CLOCK_GETTIME | nr::CLOCK_NANOSLEEP if !clock::exists(first as i32) => EINVAL,
        nr::CLOCK_GETTIME => stored(call.pointer(1), read_clock(call, first as i32)),
        nr::GETTIMEOFDAY => {
            let [seconds, nanos] = read_clock(call, clock::REALTIME);
            stored(call.pointer(0), [seconds, nanos / 1000])
        }
        nr::TIME => {
            let [seconds, _] = read_clock(call, clock::REALTIME);
            stored(call.pointer(0), seconds) + seconds as isize
        }
        nr::NANOSLEEP => clock::sleep(call, clock::after(call.pointer(0).read()), call.pointer(1)),
        nr::CLOCK_NANOSLEEP if second & abi::TIMER_ABSTIME != 0 => {
            clock::sleep(call, clock::at(first as i32, call.pointer(2).read()), UserPtr::NULL)
        }
        nr::CLOCK_NANOSLEEP => clock::sleep(call, clock::after(call.pointer(2).read()), call.pointer(3)),
        nr::ALARM => timers::alarm(first as u32),
        nr::GETITIMER => timers::interval_timer(first, None, call.pointer(1)),
        nr::SETITIMER => {
            timers::interval_timer(first, Some(call.pointer(1).read_optional().unwrap_or_default()), call.pointer(2))
        }
        nr::TIMER_CREATE => timers::create(call),
        nr::TIMER_SETTIME | nr::TIMER_GETTIME | nr::TIMER_GETOVERRUN | nr::TIMER_DELETE => timers::access(call),
        // The crate `polling`, which `async-io` uses, starts with these calls. It falls back to the timeout of `epoll`.
        nr::TIMERFD_CREATE if previous == [nr::EPOLL_CREATE1, nr::EVENTFD2] => ENOSYS,
        nr::TIMERFD_CREATE => control::refuse(Obstacle::TimerDescriptor, []),

        nr::GETRANDOM => identity::fill_random(call.pointer(0), second),
        nr::GETPID => identity::process_id() as isize,
        nr::GETTID => threads::public_id(),

        nr::CLONE if first & CLONE_THREAD != 0 => threads::spawn(call),
        nr::EXIT => threads::exit(first),
        nr::SET_ROBUST_LIST => threads::set_robust_list(call),
        nr::SCHED_YIELD => clock::sleep(call, clock::now(), UserPtr::NULL),
        nr::PRCTL if first == abi::PR_SET_NAME => {
            threads::set_name(&call.pointer(1).read::<[u8; 16]>());
            0
        }
        nr::PRCTL if first == abi::PR_SET_SYSCALL_USER_DISPATCH => EINVAL,
        // With one processor, runtimes start fewer threads and do not spin.
        nr::SCHED_GETAFFINITY if second >= 8 => stored(call.pointer(2), 1u64) + 8,
        nr::SCHED_GETPARAM => sys::sched_getparam(call.pointer(1)),
        nr::SCHED_GETSCHEDULER => sys::sched_getscheduler(),
        nr::GETPRIORITY => sys::getpriority(),
        // These would apply to the kernel thread, and so to all threads.
        nr::RSEQ | nr::SCHED_SETAFFINITY => 0,
        nr::SCHED_SETPARAM | nr::SCHED_SETSCHEDULER | nr::SETPRIORITY => 0,

        nr::CLONE | nr::FORK | nr::VFORK => children::fork(call),
        nr::EXECVE => children::exec(call),
        nr::WAIT4 => children::wait4(call),
        nr::WAITID => children::waitid(call),
        nr::EXIT_GROUP => {
            spawn::report();
            sys::exit(first)
        }
        nr::GETPPID => processes::parent(),
        nr::GETPGRP => processes::membership(0, |it| it.group),
        nr::GETPGID => processes::membership(first as u32, |it| it.group),
        nr::GETSID => processes::membership(first as u32, |it| it.session),
        nr::SETPGID => processes::set_group(first as u32, second as i32),
        nr::SETSID => processes::new_session(),

        nr::RT_SIGACTION => signals::sigaction(call),
        nr::RT_SIGPROCMASK => signals::sigprocmask(call),
        nr::RT_SIGSUSPEND => signals::suspend(call.pointer(0).read()),
        nr::PAUSE => signals::suspend(call.signal_mask()),
        nr::RT_SIGTIMEDWAIT => signals::timed_wait(call),
        nr::KILL => processes::kill(first as i32, second as u32 as usize),
        nr::RT_SIGQUEUEINFO => signals::queue(call),
        nr::TKILL => signals::kill_thread(first, second, UserPtr::NULL),
        nr::TGKILL => signals::kill_thread(second, third, UserPtr::NULL),
        nr::RT_TGSIGQUEUEINFO => signals::kill_thread(second, third, call.pointer(3)),
        control::SKIPS_FINALISERS => control::skips_finalisers().into(),
        signals::PREPARE_HANDLER => signals::prepare_handler(call.pointer(0)),
        nr::RT_SIGRETURN => {
            call.resume_at_sigreturn();
            0
        }
        nr::SIGALTSTACK => {
            let result = call.forward();
            call.keep_alternate_stack();
            result
        }

        nr::SOCKETPAIR => snapshot::note_socket_pair(call),
        // glibc asks for such memory to draw random bytes in the vDSO, and otherwise makes system calls.
        nr::MMAP if fourth & MAP_TYPE == MAP_DROPPABLE => EINVAL,
        nr::MMAP => snapshot::note_mapping(call),
        // A copy of the process needs all of its memory.
        nr::MADVISE if third == MADV_DONTFORK => 0,
        nr::MADVISE if third == MADV_WIPEONFORK => EINVAL,

        _ => syscalls::forward(call),
    }
}

fn read_clock(call: &Call<'_>, id: i32) -> clock::Timespec {
    if spin::note_clock_read() {
        spin::yield_now(call.signal_mask());
    }
    clock::read(id)
}

fn stored(address: UserPtr, value: impl Plain) -> isize {
    address.write(value);
    0
}
