//! The frames between the checker and the preloaded library. Both sides compile this file.

/// A frame starts with its tag, its words and the length of its bytes.
pub const HEADER_LEN: usize = 8 * (WORDS + 2);
const WORDS: usize = 10;

/// A deadline that never comes.
pub const NEVER: u64 = u64::MAX;

/// The number of a system call that only the library has. It returns whether the newest thread runs first.
pub const IS_NEWEST_FIRST: usize = 0x4F57;

/// A client writes `FILE:LINE` to this descriptor to say which line of its source is running, and nothing if none is.
pub const ORIGIN_DESCRIPTOR: usize = 0x4F5A_0000;

/// A client writes one byte to this descriptor when its imports are done: whether they have made a random choice. The
/// result is 1 if it goes on as a copy of a template, and must seed its generators again. Otherwise it is 0.
#[allow(dead_code, reason = "only the library compares it")]
pub const IMPORTS_DESCRIPTOR: usize = 0x4F5A_0001;

/// A flag of `Welcome`: the client has connected before.
pub const HAS_CONNECTED: u64 = 1;
/// A flag of `Welcome`: the client must neither change files nor start processes.
pub const IS_CONFINED: u64 = 2;

/// Above every real process id.
pub const FIRST_PROCESS_ID: u32 = 5_000_000;
/// How many ids there are for processes. Those of threads follow.
pub const PROCESS_IDS: u32 = 1_000_000;
/// The parent of a client's first process.
pub const LAUNCHER_ID: u32 = FIRST_PROCESS_ID - 1;
/// The parent of an orphan.
pub const INIT_ID: u32 = 1;

/// The limit on open files that a process needs, because the library's own descriptors have high numbers.
pub const MIN_DESCRIPTORS: u64 = 1024;

/// SplitMix64 (Steele, Lea and Flood, 2014).
pub fn split_mix(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let word = (*state ^ *state >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let word = (word ^ word >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
    word ^ word >> 31
}

/// Defines an enum that is sent as a word.
macro_rules! word {
    ($(#[$doc:meta])* pub enum $name:ident { $($(#[$variant_doc:meta])* $variant:ident,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $name { $($(#[$variant_doc])* $variant,)* }

        impl $name {
            #[allow(dead_code, reason = "only the receiving side calls it")]
            pub fn from_word(word: u64) -> Option<Self> {
                [$(Self::$variant),*].into_iter().find(|it| *it as u64 == word)
            }
        }
    };
}

word! {
    /// Why a process cannot go on. The frame's bytes are the subject, where one is named.
    pub enum Obstacle {
        /// Nothing listens on a port of this host, whose number is the next word.
        Port,
        /// This address is not on the loopback interface.
        RemoteAddress,
        /// A datagram was addressed to this.
        Datagram,
        /// It was about to ask this name server.
        NameServer,
        /// This Unix socket is not the client's own.
        UnixSocket,
        /// It was about to give another name to this Unix socket of its own.
        MovedSocket,
        /// It was about to wait for the other end of this named pipe.
        NamedPipe,
        /// The kernel has no syscall user dispatch.
        OldKernel,
        OtherUser,
        TimerDescriptor,
        HeldFileLock,
        ContendedFileLock,
        /// This system call concerns an object that other clients can reach.
        SharedObject,
        /// It was about to stop a process with a signal.
        Stop,
        /// It was about to replace this descriptor of the library.
        ReservedDescriptor,
        /// The limit on open files leaves no descriptor for the library.
        NoDescriptor,
        /// It is confined, and was about to change this path.
        ChangesFile,
        /// It is confined, and was about to fork or to execute a program.
        StartsProcess,
    }
}

word! {
    /// What a process has done to an [`Entry`].
    pub enum Change {
        Nothing,
        /// It has given it another group or session.
        Moved,
        Killed,
        Reaped,
    }
}

word! {
    pub enum Life {
        Running,
        Zombie,
        Gone,
    }
}

/// One of a client's processes. All ids but `real` are those that the client sees.
#[derive(Clone, Copy)]
pub struct Entry {
    pub id: u32,
    pub real: u32,
    pub parent: u32,
    pub group: u32,
    pub session: u32,
    pub life: Life,
}

#[allow(dead_code, reason = "each side uses one direction")]
impl Entry {
    pub const LEN: usize = 24;

    pub fn encode(&self) -> impl Iterator<Item = u8> + use<> {
        let words = [self.id, self.real, self.parent, self.group, self.session, self.life as u32];
        words.into_iter().flat_map(u32::to_le_bytes)
    }

    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let word = |at: usize| u32::from_le_bytes(std::array::from_fn(|byte| bytes[4 * at + byte]));
        let [id, real, parent, group, session, life] = std::array::from_fn(word);
        Some(Self { id, real, parent, group, session, life: Life::from_word(life.into())? })
    }
}

/// What a system call has done with a path, or found out about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// A call such as `stat` has found it.
    Found,
    /// A call that needs it has not found it.
    Missed,
    /// It existed, and was opened or changed.
    Used,
    /// It was created by a call that would also have succeeded if it had existed.
    Created,
    /// It was created by a call that fails if it exists, such as `mkdir` or `open` with `O_EXCL`.
    Claimed,
    /// Such a call has failed.
    NotClaimed,
    Removed,
    /// A removal has not found it.
    NotRemoved,
}

/// What a system call does with the contents of a file, whatever its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    /// It has made a new file, directory or symbolic link. A rename or a hard link makes none.
    Made,
    /// It has opened a file with contents for reading.
    Read,
    /// It is about to remove, replace or overwrite a file with contents.
    Destroyed,
}

word! {
    /// The kind of a frame. Its words are listed in order.
    pub enum Tag {
        /// From a process that was just executed or forked.
        Hello,
        /// The reply: seed, wall clock at the client's start in milliseconds, flags, the device and inodes of standard
        /// output and error, process id, the seed of the client's first process, and the alarm as in `Exec`. The bytes
        /// are the servers' ports. The first process also gets the lifeline's descriptor.
        Welcome,
        /// To a process: milliseconds since the client's start, whether the newest thread runs first, a number that no
        /// other running client has, whether it may skip finalisers, whether the turn is speculative, and whether the
        /// client has an identity of its own. If so, its first seed and its wall clock follow, which replace those of
        /// `Welcome`. The bytes are the last `Bindings`.
        Resume,
        /// From a process that waits for `Resume`: its next deadline, whether it has run since the last one, and
        /// whether it stopped only to be copied.
        Idle,
        /// From a process that waits for `Resume` after its imports: whether they have made a random choice.
        Imported,
        /// From a process: connection and port, with the host's name unless that is `localhost`.
        Open,
        /// Either way: connection, with the bytes.
        Data,
        /// Either way: connection.
        Close,
        /// From a process: whether it is standard error, with the bytes.
        Output,
        /// From a process: the real id of its new child, and whether it waits for that child's `exec`, with the
        /// descriptor of the child's channel. The reply has the id that the client sees.
        Forked,
        /// From a process: the deadline and the interval of its alarm, with the path of the program that it wants to
        /// execute. The checker returns the frame to agree.
        Exec,
        /// From a process: a [`Change`], id, group and session. The reply has every [`Entry`].
        Processes,
        /// From a process, with the addresses that the client has bound. The checker only passes them on.
        Bindings,
        /// To an idle process: the last word of `Resume` for its copy, with the descriptor of the copy's channel.
        Copy,
        /// The reply: the id of the copy, or 0. The copy sends the same with whether it is complete.
        Copied,
        /// From a process: an [`Obstacle`].
        Refused,
        /// From a process: an [`Access`], with the absolute path.
        Path,
        /// From a process: a [`Usage`], and the inode and the birth time in nanoseconds of the file.
        File,
        /// From a process: it is about to change a file.
        Change,
        /// From a process: it does not run all of CPython's finalisers.
        SkippedFinalisers,
        /// From a process: connection, and how many of its bytes it has not sent yet. The frame's bytes are the origin
        /// of those among them that have none so far.
        Origin,
    }
}

#[derive(Debug)]
pub struct Frame {
    pub tag: Tag,
    pub words: [u64; WORDS],
    pub bytes: Vec<u8>,
}

impl Frame {
    pub fn new<const N: usize>(tag: Tag, first: [u64; N]) -> Self {
        let mut words = [0; WORDS];
        words[..N].copy_from_slice(&first);
        Self { tag, words, bytes: Vec::new() }
    }

    pub fn with_bytes(self, bytes: impl Into<Vec<u8>>) -> Self {
        Self { bytes: bytes.into(), ..self }
    }

    pub fn encode(&self) -> Vec<u8> {
        let header = [self.tag as u64].into_iter().chain(self.words).chain([self.bytes.len() as u64]);
        let mut encoded: Vec<u8> = header.flat_map(u64::to_le_bytes).collect();
        encoded.extend_from_slice(&self.bytes);
        encoded
    }

    /// The frame with this header. The caller reads its bytes into the buffer.
    pub fn decode(header: &[u8; HEADER_LEN]) -> Option<Self> {
        let word = |at: usize| u64::from_le_bytes(std::array::from_fn(|byte| header[8 * at + byte]));
        let tag = Tag::from_word(word(0))?;
        Some(Self { tag, words: std::array::from_fn(|at| word(at + 1)), bytes: vec![0; word(WORDS + 1) as usize] })
    }
}
