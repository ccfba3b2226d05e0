//! Decides what happens to each system call of the client.

use crate::abi::error::{EINVAL, ENOSYS};
use crate::abi::{self, nr};
use crate::raw::context::Call;
use crate::raw::sys::{self, Lock};
use crate::raw::{Global, Plain, UserPtr};
use crate::wire::{IS_NEWEST_FIRST, Tag};
use crate::{children, clock, control, files, futex, identity, network, polling, signals, snapshot, syscalls, threads};

const CLONE_THREAD: usize = 0x1_0000;
const TIMER_ABSTIME: usize = 1;
const ITIMER_REAL: usize = 0;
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
    threads::note_progress();
    let (number, [first, second, third, ..]) = (call.number(), call.arguments());
    let previous = RECENT.with(|recent| std::mem::replace(recent, [recent[1], number]));
    if !may_be_busy_waiting(number, first) {
        clock::reset_spins();
    }
    match number {
        nr::READ | nr::READV | nr::RECVFROM | nr::RECVMSG => files::read(call),
        nr::WRITE | nr::WRITEV => files::write(call),
        nr::OPEN | nr::MKDIR => files::open(call, 0),
        nr::OPENAT => files::open(call, 1),
        // It could block on anything but files. Callers then fall back to `write`.
        nr::SENDFILE if files::identify(first).0 != files::Kind::File => EINVAL,
        nr::CLOSE => files::close(call, first),
        nr::DUP2 | nr::DUP3 => files::close(call, second),
        nr::CLOSE_RANGE => files::close_range(call),
        nr::FLOCK => files::lock(first, second),
        nr::FCNTL if matches!(second, F_SETLK | F_SETLKW) => files::lock_range(call, Lock::OfProcess),
        nr::FCNTL if matches!(second, F_OFD_SETLK | F_OFD_SETLKW) => files::lock_range(call, Lock::OfOpenFile),

        nr::SOCKET => network::socket(call),
        nr::CONNECT => network::connect(call),
        nr::SENDTO | nr::SENDMSG => network::send(call),
        nr::BIND | nr::LISTEN => network::bind(call),
        nr::ACCEPT | nr::ACCEPT4 => files::accept(call),
        nr::GETSOCKNAME | nr::GETPEERNAME => network::name(call),
        nr::SETSOCKOPT | nr::GETSOCKOPT => network::option(call),
        network::RESOLVE => network::resolve(call.pointer(0)),

        nr::POLL | nr::PPOLL => polling::poll(call),
        nr::SELECT | nr::PSELECT6 => polling::select(call),
        nr::EPOLL_WAIT | nr::EPOLL_PWAIT | nr::EPOLL_PWAIT2 => polling::epoll(call),
        nr::FUTEX => futex::handle(call),

        nr::CLOCK_GETTIME => {
            if clock::is_spinning(1) {
                threads::yield_now(call.signal_mask());
            }
            stored(call.pointer(1), clock::read(first as i32))
        }
        nr::GETTIMEOFDAY => {
            let [seconds, nanos] = clock::read(clock::REALTIME);
            stored(call.pointer(0), [seconds, nanos / 1000])
        }
        nr::TIME => {
            let [seconds, _] = clock::read(clock::REALTIME);
            stored(call.pointer(0), seconds) + seconds as isize
        }
        nr::NANOSLEEP => clock::sleep(call, clock::after(call.pointer(0).read()), call.pointer(1)),
        nr::CLOCK_NANOSLEEP if second & TIMER_ABSTIME != 0 => {
            clock::sleep(call, clock::at(first as i32, call.pointer(2).read()), UserPtr::NULL)
        }
        nr::CLOCK_NANOSLEEP => clock::sleep(call, clock::after(call.pointer(2).read()), call.pointer(3)),
        nr::ALARM => signals::set_alarm(1000 * u64::from(first as u32), 0).0.div_ceil(1000) as isize,
        nr::SETITIMER if first == ITIMER_REAL => signals::setitimer(call.pointer(1), call.pointer(2)),
        nr::TIMER_CREATE => control::refuse(Tag::Unsupported, "a timer from `timer_create`"),
        // The crate `polling`, which `async-io` uses, starts with these calls. It falls back to the timeout of `epoll`.
        nr::TIMERFD_CREATE if previous == [nr::EPOLL_CREATE1, nr::EVENTFD2] => ENOSYS,
        nr::TIMERFD_CREATE => control::refuse(Tag::Unsupported, "a timer from `timerfd_create`"),

        nr::GETRANDOM => identity::fill_random(call.pointer(0), second),
        nr::GETPID => identity::process_id() as isize,
        nr::GETPPID => identity::PARENT_ID,
        nr::GETTID => threads::public_id(),

        nr::CLONE if first & CLONE_THREAD != 0 => threads::spawn(call),
        nr::EXIT => threads::exit(first),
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
        nr::RSEQ | nr::SET_ROBUST_LIST | nr::SCHED_SETAFFINITY => 0,
        nr::SCHED_SETPARAM | nr::SCHED_SETSCHEDULER | nr::SETPRIORITY => 0,

        nr::CLONE | nr::FORK | nr::VFORK => children::fork(call),
        nr::EXECVE => children::exec(call),
        nr::WAIT4 | nr::WAITID => children::wait(call),
        // The lifeline kills one process group.
        nr::SETPGID => 0,
        nr::SETSID => identity::process_id() as isize,

        nr::RT_SIGACTION => signals::sigaction(call),
        nr::RT_SIGPROCMASK => signals::sigprocmask(call),
        nr::RT_SIGSUSPEND => signals::suspend(call.pointer(0).read()),
        nr::PAUSE => signals::suspend(call.signal_mask()),
        nr::RT_SIGTIMEDWAIT => signals::timed_wait(call),
        nr::KILL => signals::kill(call),
        nr::TKILL => signals::kill_thread(first, second),
        nr::TGKILL => signals::kill_thread(second, third),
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
        nr::MMAP => snapshot::note_mapping(call),
        // A copy of the process needs all of its memory.
        nr::MADVISE if third == MADV_DONTFORK => 0,
        nr::MADVISE if third == MADV_WIPEONFORK => EINVAL,

        _ => syscalls::forward(call),
    }
}

/// Whether the call can be part of a loop that waits without blocking.
fn may_be_busy_waiting(number: usize, descriptor: usize) -> bool {
    // An event loop wakes itself through an `eventfd`.
    let is_wake_up = matches!(number, nr::READ | nr::WRITE) && files::identify(descriptor).0 == files::Kind::Anonymous;
    let polls = [nr::POLL, nr::PPOLL, nr::SELECT, nr::PSELECT6, nr::EPOLL_WAIT, nr::EPOLL_PWAIT, nr::EPOLL_PWAIT2];
    is_wake_up
        || polls.contains(&number)
        || matches!(number, nr::SCHED_YIELD | nr::CLOCK_GETTIME | nr::NANOSLEEP | nr::CLOCK_NANOSLEEP)
}

fn stored(address: UserPtr, value: impl Plain) -> isize {
    address.write(value);
    0
}
