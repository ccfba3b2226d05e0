//! Alarms, interval timers and POSIX timers, which send signals by the virtual clock.

use crate::abi;
use crate::abi::error::EINVAL;
use crate::raw::context::Call;
use crate::raw::sys::SignalInfo;
use crate::raw::{Global, UserPtr};
use crate::{clock, signals, threads};

/// The id of the alarm, which is also the first interval timer. The other two have the next lower ids.
const ALARM: i32 = -1;

#[derive(Clone, Copy)]
struct Timer {
    id: i32,
    clock: i32,
    /// Its signal is 0 if it sends none.
    info: SignalInfo,
    /// The thread that gets the signal, if it is not for the whole process.
    thread: Option<u32>,
    /// By [`Timer::now`].
    deadline: Option<u64>,
    interval: u64,
}

static TIMERS: Global<Vec<Timer>> = Global::new(Vec::new());

impl Timer {
    fn now(&self) -> u64 {
        if clock::is_cpu(self.clock) { clock::cpu_time() } else { clock::now() }
    }

    /// The interval, and the time that is left or 0, in milliseconds.
    fn get(&self) -> [u64; 2] {
        [self.interval, self.deadline.map_or(0, |deadline| deadline.saturating_sub(self.now()).max(1))]
    }

    /// Returns the previous setting. A delay of 0 disarms it.
    fn set(&mut self, [interval, delay]: [u64; 2]) -> [u64; 2] {
        let previous = self.get();
        (self.deadline, self.interval) = if delay > 0 { (Some(self.now() + delay), interval) } else { (None, 0) };
        previous
    }
}

fn with<R>(id: i32, access: impl FnOnce(&mut Timer) -> R) -> Option<R> {
    TIMERS.with(|all| all.iter_mut().find(|timer| timer.id == id).map(access))
}

/// Leaves a new process with only the alarm that it has inherited through `exec`.
pub fn start([deadline, interval]: [u64; 2]) {
    const SIGVTALRM: usize = 26;
    const SIGPROF: usize = 27;
    const SI_KERNEL: i32 = 0x80;
    let kinds = [(clock::MONOTONIC, abi::SIGALRM), (clock::CPU, SIGVTALRM), (clock::CPU, SIGPROF)];
    let timers = kinds.into_iter().zip(0..).map(|((clock, signal), which)| {
        let info = signals::info(signal, SI_KERNEL, [0; 4]);
        Timer { id: ALARM - which, clock, info, thread: None, deadline: None, interval: 0 }
    });
    TIMERS.with(|all| *all = timers.collect());
    with(ALARM, |alarm| (alarm.deadline, alarm.interval) = (Some(deadline).filter(|it| *it != 0), interval));
}

/// What [`start`] takes.
pub fn inherited() -> [u64; 2] {
    with(ALARM, |alarm| [alarm.deadline.unwrap_or(0), alarm.interval]).unwrap_or_default()
}

/// When the next signal is due. CPU time does not pass while the process waits.
pub fn deadline() -> Option<u64> {
    let counts = |timer: &&Timer| !clock::is_cpu(timer.clock) && timer.info[0] != 0;
    TIMERS.with(|all| all.iter().filter(counts).filter_map(|timer| timer.deadline).min())
}

/// Sends the signals that are due.
pub fn ring() {
    let take = |timer: &mut Timer| {
        timer.deadline.filter(|deadline| *deadline <= timer.now())?;
        timer.set([timer.interval; 2]);
        Some(*timer).filter(|timer| timer.info[0] != 0)
    };
    for timer in TIMERS.with(|all| all.iter_mut().filter_map(take).collect::<Vec<_>>()) {
        signals::post(timer.thread, timer.info);
    }
}

pub fn alarm(seconds: u32) -> isize {
    with(ALARM, |alarm| alarm.set([0, 1000 * u64::from(seconds)])).unwrap_or_default()[1].div_ceil(1000) as isize
}

/// `setitimer`, and `getitimer` if there is no new value.
pub fn interval_timer(which: usize, value: Option<[[i64; 2]; 2]>, previous: UserPtr) -> isize {
    let value = value.map(|times| times.map(|time| clock::after_timeval(time) - clock::now()));
    let access = |timer: &mut Timer| value.map(|value| timer.set(value)).unwrap_or_else(|| timer.get());
    let Some(times) = u8::try_from(which as u32).ok().and_then(|which| with(ALARM - i32::from(which), access)) else {
        return EINVAL;
    };
    previous.write(times.map(clock::timeval));
    0
}

/// `timer_create`.
pub fn create(call: &Call<'_>) -> isize {
    const SIGEV_SIGNAL: u32 = 0;
    const SIGEV_NONE: u32 = 1;
    const SIGEV_THREAD_ID: u32 = 4;
    const SI_TIMER: i32 = -2;
    let (clock, id) = (call.arguments()[0] as i32, TIMERS.with(|all| all.iter().fold(0, |id, it| id.max(it.id + 1))));
    let default = [id as u32, 0, abi::SIGALRM as u32, SIGEV_SIGNAL, 0];
    let [low, high, signal, how, thread] = call.pointer(1).read_optional().unwrap_or(default);
    let (signal, thread) = match (how, signal, threads::find(thread as usize)) {
        _ if !clock::exists(clock) => return EINVAL,
        (SIGEV_NONE, ..) => (0, None),
        (SIGEV_SIGNAL, 1..=64, _) => (signal, None),
        (SIGEV_THREAD_ID, 1..=64, Some(thread)) => (signal, Some(thread)),
        _ => return EINVAL,
    };
    let info = signals::info(signal as usize, SI_TIMER, [id as u32, 0, low, high]);
    TIMERS.with(|all| all.push(Timer { id, clock, info, thread, deadline: None, interval: 0 }));
    call.pointer(2).write(id as u32);
    0
}

/// The other calls on a POSIX timer.
pub fn access(call: &Call<'_>) -> isize {
    let [id, flags, ..] = call.arguments().map(|argument| argument as i32);
    let Some(timer) = with(id, |timer| *timer).filter(|_| id >= 0) else { return EINVAL };
    match call.number() {
        abi::nr::TIMER_GETTIME => call.pointer(1).write(timer.get().map(clock::timespec)),
        abi::nr::TIMER_DELETE => TIMERS.with(|all| all.retain(|timer| timer.id != id)),
        abi::nr::TIMER_SETTIME => {
            let Some([interval, value]) = call.pointer(2).read_optional::<[clock::Timespec; 2]>() else {
                return EINVAL;
            };
            let is_absolute = flags as usize & abi::TIMER_ABSTIME != 0 && value != [0; 2];
            let deadline = if is_absolute { clock::at(timer.clock, value) } else { clock::after(value) };
            let [interval, delay] = [clock::after(interval), deadline].map(|time| time - clock::now());
            with(id, |timer| {
                call.pointer(3).write(timer.set([interval, delay.max(is_absolute.into())]).map(clock::timespec));
            });
        }
        // No time passes between an expiry and its signal, so there is no overrun.
        _ => {}
    }
    0
}
