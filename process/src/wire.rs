//! The frames between the checker and the preloaded library. Both sides compile this file.

/// A frame starts with its tag, its words and the length of its bytes.
pub const HEADER_LEN: usize = 8 * (WORDS + 2);
const WORDS: usize = 6;

/// A deadline that never comes.
pub const NEVER: u64 = u64::MAX;

/// The number of a system call that only the library has. It returns whether the newest thread runs first.
pub const IS_NEWEST_FIRST: usize = 0x4F57;

/// A flag of `Welcome`: the client has connected before.
pub const HAS_CONNECTED: u64 = 1;
/// A flag of `Welcome`: the client must neither change files nor start processes.
pub const IS_CONFINED: u64 = 2;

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

/// The kind of a frame. Its words are listed in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tag {
    /// From a process that was just executed or forked.
    Hello,
    /// The reply: seed, wall clock at the client's start in milliseconds, flags, and the device and inodes of
    /// standard output and error. The first process also gets the lifeline's descriptor.
    Welcome,
    /// To a process: milliseconds since the client's start, and whether the newest thread runs first.
    Resume,
    /// From a process that waits for `Resume`: its next deadline, whether it has run since the last one, and whether it
    /// stopped only to be copied.
    Idle,
    /// From a process: connection and port.
    Open,
    /// Either way: connection, with the bytes.
    Data,
    /// Either way: connection.
    Close,
    /// From a process: whether it is standard error, with the bytes.
    Output,
    /// From a process: the id of its new child, with the descriptor of that child's channel.
    Forked,
    /// From a process, with the path of the program that it wants to execute. The checker returns the frame to agree.
    Exec,
    /// To an idle process, with the descriptor of a channel for its copy.
    Copy,
    /// The reply: the id of the copy, or 0. The copy sends the same with whether it is complete.
    Copied,
    /// From a process, with an address or name that it must not reach.
    Unreachable,
    /// From a process, with the name of something that is not simulated.
    Unsupported,
    /// From a process: an [`Access`], with the absolute path.
    Path,
    /// From a process: a [`Usage`], and the inode and the birth time in nanoseconds of the file.
    File,
    /// From a confined process, with the path that it was about to change.
    ChangesFile,
    /// From a confined process that was about to fork or to execute a program.
    StartsProcess,
}

impl Tag {
    const ALL: [Self; 18] = [
        Self::Hello,
        Self::Welcome,
        Self::Resume,
        Self::Idle,
        Self::Open,
        Self::Data,
        Self::Close,
        Self::Output,
        Self::Forked,
        Self::Exec,
        Self::Copy,
        Self::Copied,
        Self::Unreachable,
        Self::Unsupported,
        Self::Path,
        Self::File,
        Self::ChangesFile,
        Self::StartsProcess,
    ];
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
        let tag = Tag::ALL.into_iter().find(|tag| *tag as u64 == word(0))?;
        Some(Self { tag, words: std::array::from_fn(|at| word(at + 1)), bytes: vec![0; word(WORDS + 1) as usize] })
    }
}
