//! What a program asks its process for behind the checker's back: the time, and random numbers (on which the order of hash maps rests).
//!
//! Both are answered by the checker while a program runs: the first run of a history finds a clock that stands still and always the same
//! random numbers, others a clock that jumps at each look, other numbers, another process id, and addresses that fall. A program that goes on
//! differently then is caught, with the cause; one that only logs the time is not disturbed.
//!
//! std asks for them by the C library's names, which a binary may define itself. This is done for Linux with glibc. Elsewhere a program that
//! depends on them is caught where its runs differ by chance.

use std::cell::Cell;
use std::time::Duration;

use crate::names::LOOKS_OF_IDS;

/// The moment at which the clock stands still, in seconds: the last of 2027. A millisecond before midnight, so that a pause ends in another
/// minute, day and year.
pub const STILL: i64 = 1_830_297_599;

/// What a run finds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Surroundings {
    /// A clock that stands still, and always the same random numbers.
    #[default]
    Still,
    /// A clock that jumps, and other random numbers: others for each of these.
    Other {
        /// Which.
        way: u16,
        /// Unique ids may come in another order.
        turns_ids: bool,
    },
    /// Each `select!` begins with another branch: as in the other surroundings of that way.
    OtherStart(u16),
    /// Hash maps have other keys, so that what is in them comes in another order.
    OtherKeys(u16),
}

thread_local! {
    static FOUND: Cell<Surroundings> = const { Cell::new(Surroundings::Still) };
    /// How often the run has looked at the clock, or at its process id.
    static LOOKS: Cell<u32> = const { Cell::new(0) };
    /// The same since the program was called last.
    static SPINS: Cell<u32> = const { Cell::new(0) };
    /// The run has made hash maps.
    static MAPS: Cell<bool> = const { Cell::new(false) };
    /// The run has drawn unique ids.
    static IDS: Cell<bool> = const { Cell::new(false) };
    /// The run has drawn random numbers on a machine.
    static DREW: Cell<bool> = const { Cell::new(false) };
    /// Some of them were no ids.
    static OTHERS: Cell<bool> = const { Cell::new(false) };
    /// How a run on a machine draws.
    static DRAWS: Cell<Option<Draws>> = const { Cell::new(None) };
    /// How much time has passed on the machine.
    static PASSED: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// What a machine answers where libraries ask for random bytes.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(feature = "own-allocator", allow(dead_code, reason = "the C library is not answered for then"))]
pub(crate) struct Draws {
    /// Sixteen bytes are a unique id: most ids are UUIDs.
    pub id: Option<fn() -> [u8; 16]>,
    /// Others come from this seed.
    pub seed: u64,
    /// What the keys of hash maps follow from.
    pub keys: u64,
}

pub(super) fn begin_machine(draws: Draws) {
    DRAWS.set(Some(draws));
}

/// Whether this thread runs a program's code on a machine of its own.
pub fn is_on_machine() -> bool {
    super::arena::is_machine()
}

/// How unique ids look here: 0 as in the first run, 1 with another end, from 2 on with other digits and in
/// another order.
pub(crate) fn look_of_ids() -> usize {
    match FOUND.get() {
        Surroundings::Other { .. } if DRAWS.get().is_some() => 1,
        Surroundings::Other { way: way @ 1.., turns_ids: true } => 2 + usize::from(way - 1) % (LOOKS_OF_IDS - 2),
        _ => 0,
    }
}

/// Whether the run finds another clock and other numbers than the first one.
pub(super) fn is_other() -> bool {
    matches!(FOUND.get(), Surroundings::Other { .. })
}

/// Whether each `select!` is to begin with another branch than in the first run.
pub fn other_start() -> bool {
    matches!(FOUND.get(), Surroundings::Other { .. } | Surroundings::OtherStart(_))
}

/// From here on each `select!` of futures takes the order that the search has chosen, or one that these surroundings have.
pub(crate) fn pin_order(chosen: Option<u8>) {
    match FOUND.get() {
        Surroundings::Still | Surroundings::OtherKeys(_) => super::select::pin(chosen.unwrap_or(0), 0),
        Surroundings::Other { way, .. } | Surroundings::OtherStart(way) => {
            // The first of these turns each pair of branches round.
            let another = || 1 + ((way * 5 + 9) % (u16::from(super::ORDERS) - 1)) as u8;
            super::select::pin(chosen.unwrap_or_else(another), 1 + way);
        }
    }
}

/// How many days the clock of the machine that runs on this thread is ahead of that of the first run.
pub fn days_ahead() -> i64 {
    100 * i64::from(is_other())
}

/// Lets time pass on the machine that runs on this thread.
pub fn pass(time: Duration) {
    PASSED.set(PASSED.get() + time);
}

/// What the run has asked for: the clock, and random numbers.
pub(super) fn asked_for() -> [u32; 3] {
    [LOOKS.get(), DREW.get().into(), OTHERS.get().into()]
}

/// Whoever asks on this thread is told so.
pub(super) fn note([looks, drew, others]: [u32; 3]) {
    LOOKS.set(looks);
    DREW.set(drew > 0);
    OTHERS.set(others > 0);
}

/// Whether the last run has drawn random numbers on a machine, and whether some were no ids.
pub(crate) fn drew_numbers() -> (bool, bool) {
    (DREW.get(), OTHERS.get())
}

/// A run is about to begin.
pub(super) fn begin(found: Surroundings) {
    FOUND.set(found);
    LOOKS.set(0);
    MAPS.set(false);
    IDS.set(false);
    super::select::begin();
    DREW.set(false);
    OTHERS.set(false);
    #[cfg(all(not(feature = "own-allocator"), target_os = "linux", target_env = "gnu", not(miri)))]
    c_library::link();
    #[cfg(all(
        not(feature = "own-allocator"),
        target_os = "linux",
        target_env = "gnu",
        target_arch = "x86_64",
        not(miri)
    ))]
    keys::prepare();
}

/// Whether the last run of this thread has looked at the clock, or at its process id.
pub(crate) fn looked_at_the_clock() -> bool {
    LOOKS.get() > 0
}

/// Whether the last run of this thread has made hash maps.
pub(crate) fn made_maps() -> bool {
    MAPS.get()
}

/// The program has drawn a unique id.
pub(crate) fn note_id() {
    IDS.set(true);
}

/// Whether the last run of this thread has drawn any.
pub(crate) fn drew_ids() -> bool {
    IDS.get()
}

/// Hash maps that the program makes from now on have the keys that the first ones had, so that its memory repeats when it does.
pub(super) fn with_same_keys<T>(code: impl FnOnce() -> T) -> T {
    SPINS.set(0);
    #[cfg(all(
        not(feature = "own-allocator"),
        target_os = "linux",
        target_env = "gnu",
        target_arch = "x86_64",
        not(miri)
    ))]
    let _keys = keys::Fixed::new(random_word());
    code()
}

/// Eight bytes of the random numbers that the program finds.
#[allow(dead_code, reason = "where the C library cannot be answered for, nobody asks")]
fn random_word() -> u64 {
    match FOUND.get() {
        // Where the order matters, each client has one of its own.
        Surroundings::Still | Surroundings::OtherStart(_) => {
            0x5EED_0000_0000_0000 ^ DRAWS.get().map_or(0, |draws| draws.keys.wrapping_mul(0x9E37_79B9_7F4A_7C15))
        }
        Surroundings::Other { way, .. } | Surroundings::OtherKeys(way) => {
            0x0DD5_EED0_0000_0000 | u64::from(way).wrapping_mul(0x9E37_79B9) & 0xFFFF_FFFF
        }
    }
}

#[cfg(all(not(feature = "own-allocator"), target_os = "linux", target_env = "gnu", not(miri)))]
mod c_library {
    #![allow(unsafe_code, reason = "the names and types are the C library's")]

    use std::time::Duration;

    use super::super::arena;
    use super::{DRAWS, DREW, FOUND, LOOKS, OTHERS, PASSED, SPINS, STILL, Surroundings, days_ahead, random_word};
    use crate::time::Rng;

    /// Linkers leave out what nobody asks for.
    pub(super) fn link() {
        std::hint::black_box((clock_gettime as *const (), getrandom as *const (), getpid as *const ()));
    }

    const DAY: i64 = 24 * 60 * 60;
    /// From this way on a program that looks twice finds that seconds or minutes have passed, and not days.
    const SOON: u16 = 60;
    /// In this way the time of day is set back between two looks.
    const BACK: u16 = SOON + 8;
    /// Who looks so often without waiting for anything waits for the clock: it goes on then, faster and faster.
    const PATIENCE: u32 = 1000;

    /// # Safety
    /// As the C library's: there is room for the answer.
    #[unsafe(no_mangle)]
    unsafe extern "C" fn clock_gettime(clock: libc::clockid_t, at: *mut libc::timespec) -> libc::c_int {
        if !arena::is_program() {
            // SAFETY: the kernel's own call, with the caller's arguments.
            return unsafe { libc::syscall(libc::SYS_clock_gettime, clock, at) } as libc::c_int;
        }
        LOOKS.set(LOOKS.get() + 1);
        SPINS.set(SPINS.get().saturating_add(1));
        let waits = u64::from(SPINS.get().saturating_sub(PATIENCE));
        // On a machine time passes as its timers say.
        let passed = PASSED.get() + Duration::from_millis(waits * waits);
        let days = match FOUND.get() {
            Surroundings::Other { .. } if arena::is_machine() => days_ahead(),
            Surroundings::Other { way: 0, .. } => i64::from(LOOKS.get()),
            Surroundings::Other { way: SOON.., .. } => 0,
            // No further than to a year of four digits.
            Surroundings::Other { .. } => 30 * 365 * i64::from(LOOKS.get().min(200)),
            _ => 0,
        };
        // No hour, second or nanosecond is as before either. In the end each hour, each minute and each day of the week has been tried.
        let odd = match FOUND.get() {
            Surroundings::Other { way: BACK, .. } if clock == libc::CLOCK_REALTIME => -2 * i64::from(LOOKS.get()),
            Surroundings::Other { way: way @ SOON.., .. } if !arena::is_machine() => {
                i64::from(LOOKS.get()) * [1, 3, 8, 20, 70, 250, 900, 3_000][usize::from(way - SOON) % 8]
            }
            Surroundings::Other { way, .. } if !arena::is_machine() => {
                i64::from(LOOKS.get()) * 3_607 + i64::from(way) * (DAY + 3_661)
            }
            _ => 0,
        };
        let passed = passed + Duration::from_nanos((999_000_000 + odd.unsigned_abs() * 7_654_321) % 1_000_000_000);
        let tv_sec = STILL + days * DAY + odd + passed.as_secs() as i64;
        // SAFETY: the caller gives room for the answer.
        unsafe { at.write(libc::timespec { tv_sec, tv_nsec: passed.subsec_nanos().into() }) };
        0
    }

    /// Programs take it for a name that no other client has.
    #[unsafe(no_mangle)]
    extern "C" fn getpid() -> libc::pid_t {
        match arena::is_program() && !arena::is_machine() {
            true => {
                LOOKS.set(LOOKS.get() + 1);
                match FOUND.get() {
                    Surroundings::Other { way, .. } => 4001 + 17 * libc::pid_t::from(way),
                    _ => 4000,
                }
            }
            // SAFETY: the kernel's own call, without arguments.
            false => unsafe { libc::syscall(libc::SYS_getpid) as libc::pid_t },
        }
    }

    /// # Safety
    /// As the C library's: there is room for so many bytes.
    #[unsafe(no_mangle)]
    unsafe extern "C" fn getrandom(at: *mut libc::c_void, len: libc::size_t, flags: libc::c_uint) -> libc::ssize_t {
        if !arena::is_program() {
            // SAFETY: the kernel's own call, with the caller's arguments.
            return unsafe { libc::syscall(libc::SYS_getrandom, at, len, flags) } as libc::ssize_t;
        }
        // std asks so for the keys of hash maps.
        const FOR_KEYS: libc::c_uint = libc::GRND_INSECURE;
        if let (Some(draws), true) = (DRAWS.get(), arena::is_machine() && len > 0 && flags & FOR_KEYS == 0) {
            DREW.set(true);
            if let (Some(id), 16) = (draws.id, len) {
                // SAFETY: the caller gives room for so many bytes.
                unsafe { at.cast::<[u8; 16]>().write_unaligned(id()) };
                return 16;
            }
            OTHERS.set(true);
            let mut rng = Rng::new(draws.seed);
            DRAWS.set(Some(super::Draws { seed: rng.next_u64(), ..draws }));
            for place in 0..len {
                // SAFETY: the caller gives room for so many bytes.
                unsafe { at.cast::<u8>().add(place).write(rng.next_u64() as u8) };
            }
            return len as libc::ssize_t;
        }
        for (place, byte) in random_word().to_le_bytes().into_iter().cycle().take(len).enumerate() {
            // SAFETY: the caller gives room for so many bytes.
            unsafe { at.cast::<u8>().add(place).write(byte) };
        }
        len as libc::ssize_t
    }
}

#[cfg(all(not(feature = "own-allocator"), target_os = "linux", target_env = "gnu", target_arch = "x86_64", not(miri)))]
mod keys {
    #![allow(unsafe_code, reason = "std does not say where it keeps the keys of hash maps")]

    use std::hash::RandomState;
    use std::sync::OnceLock;

    use super::super::Variables;

    /// std keeps the keys of a thread's next hash map in a variable of the thread, and raises them with each map. Where it lies is found out once,
    /// by what it holds; from the end of a thread's variables it is as far away in each thread.
    static PLACE: OnceLock<Option<usize>> = OnceLock::new();

    /// Finds the place, on a thread whose keys are new. Not while a program runs.
    pub(super) fn prepare() {
        PLACE.get_or_init(|| std::thread::spawn(find).join().ok().flatten());
    }

    fn keys_of(state: &RandomState) -> Option<[u64; 2]> {
        // SAFETY: both are sixteen bytes without padding.
        (size_of::<RandomState>() == 16).then(|| unsafe { std::mem::transmute_copy(state) })
    }

    fn find() -> Option<usize> {
        let keys = keys_of(&RandomState::new())?;
        let variables = Variables::of_this_thread()?;
        let word = |at: usize| u64::from(variables.words[at]) | u64::from(variables.words[at + 1]) << 32;
        // One of the two has been raised since.
        let is_near = |at: usize, key: u64| word(at).wrapping_sub(key) <= 1;
        let places = (0..variables.words.len() - 3).step_by(2);
        let found = places.into_iter().find(|at| is_near(*at, keys[0]) && is_near(at + 2, keys[1]))?;
        // It must do what is expected of it.
        let place = variables.distance(found);
        let _fixed = Fixed::at(place, 7);
        (keys_of(&RandomState::new()) == Some([7, 7])).then_some(place)
    }

    /// While it lives, the next hash map of this thread has the keys.
    pub(super) struct Fixed(Option<(usize, [u64; 2], u64)>);

    impl Fixed {
        pub fn new(key: u64) -> Self {
            match PLACE.get().copied().flatten() {
                Some(place) => Self::at(place, key),
                None => Self(None),
            }
        }

        fn at(place: usize, key: u64) -> Self {
            let at = (Variables::end() - place) as *mut [u64; 2];
            // SAFETY: the place of std's keys in this thread, which only this thread uses, and not now.
            let before = unsafe { at.replace([key; 2]) };
            Self(Some((at as usize, before, key)))
        }
    }

    impl Drop for Fixed {
        fn drop(&mut self) {
            if let Some((at, before, key)) = self.0 {
                // SAFETY: as in `at`; the thread is the same, since this does not leave it.
                let after = unsafe { (at as *mut [u64; 2]).replace(before) };
                super::MAPS.set(super::MAPS.get() || after != [key; 2]);
            }
        }
    }
}
