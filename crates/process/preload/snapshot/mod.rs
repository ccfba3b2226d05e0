//! Copies an idle process.
//!
//! `fork` copies memory, and with it all threads. The kernel objects behind descriptors would be shared, so the copy
//! replaces each with a new one in the same state.

mod sockets;

use crate::abi;
use crate::network::names;
use crate::raw::Global;
use crate::raw::context::Call;
use crate::raw::sys::{self, Fcntl};
use crate::reserved::{self, CHANNEL, LIFELINE};
use crate::wire::{Frame, Tag};
use crate::{children, control, files, polling, signals};

/// A pipe or socket with more unread bytes cannot be copied.
const MAX_UNREAD: usize = 64 << 10;

/// The inodes of the socket pairs that the client has created.
static PAIRS: Global<Vec<[u64; 2]>> = Global::new(Vec::new());
static HAS_SHARED_MEMORY: Global<bool> = Global::new(false);

fn checked(result: isize) -> Option<usize> {
    usize::try_from(result).ok()
}

fn open(path: impl Into<Vec<u8>>, flags: usize) -> Option<usize> {
    checked(sys::open(abi::AT_FDCWD, &sys::text(path), flags, 0))
}

pub fn socket_pair(kind: usize) -> Result<[usize; 2], isize> {
    let mut ends = [0u32; 2];
    match sys::socketpair(kind, &mut ends) {
        0 => Ok(ends.map(|end| end as usize)),
        error => Err(error),
    }
}

/// The client's `socketpair`. The kernel does not tell later which ends belong together.
pub fn note_socket_pair(call: &Call<'_>) -> isize {
    let ([_, kind, ..], result) = (call.arguments(), call.forward());
    if result == 0 && kind & 0xF == abi::SOCK_STREAM {
        let inodes = call.pointer(3).read::<[u32; 2]>().map(|end| files::identify(end as usize).1);
        PAIRS.with(|pairs| pairs.push(inodes));
    }
    result
}

/// The client's `mmap`.
pub fn note_mapping(call: &Call<'_>) -> isize {
    const PROT_WRITE: usize = 2;
    const MAP_SHARED: usize = 1;
    let [_, _, protection, flags, ..] = call.arguments();
    HAS_SHARED_MEMORY.with(|it| *it |= protection & PROT_WRITE != 0 && flags & MAP_SHARED != 0);
    call.forward()
}

/// Notes that the process has an object which it would share with a copy.
pub fn note_shared_memory() {
    HAS_SHARED_MEMORY.with(|it| *it = true);
}

/// Creates a copy that talks over the given channel. It becomes a child of the checker.
pub fn copy(channel: usize, namespace: u64) {
    // A copy would have neither the children nor the signals, and would share the memory and the files.
    let can_copy = !(children::has_children()
        || signals::pending() != 0
        || HAS_SHARED_MEMORY.with(|it| *it)
        || files::has_temporary_files());
    let copy = if can_copy { sys::fork_sibling() } else { -1 };
    if copy != 0 {
        sys::close(channel);
        return control::send(&Frame::new(Tag::Copied, [copy.max(0) as u64]));
    }
    reserved::place(channel, CHANNEL);
    names::set_namespace(namespace);
    let is_complete = sys::intercept() && replace_descriptors().is_some();
    control::send(&Frame::new(Tag::Copied, [is_complete.into()]));
}

struct Descriptor {
    number: usize,
    /// What `/proc` says that it is.
    target: String,
    flags: usize,
}

impl Descriptor {
    fn inode(&self, kind: &str) -> Option<u64> {
        self.target.strip_prefix(kind)?.strip_prefix(":[")?.strip_suffix(']')?.parse().ok()
    }

    fn info(&self) -> Option<String> {
        let file = open(format!("/proc/self/fdinfo/{}", self.number), 0)?;
        let mut text = vec![0u8; MAX_UNREAD];
        let len = checked(sys::read(file, &mut text));
        sys::close(file);
        Some(String::from_utf8_lossy(&text[..len?]).into())
    }

    /// Whether both are the same open file, as after `dup`. They then share their flags.
    fn is_duplicate_of(&self, other: &Self) -> bool {
        if (&self.target, self.flags) != (&other.target, other.flags) {
            return false;
        }
        sys::fcntl(self.number, Fcntl::SetFlags, self.flags ^ abi::O_APPEND);
        let has_followed = sys::fcntl(other.number, Fcntl::GetFlags, 0) as usize != other.flags;
        sys::fcntl(self.number, Fcntl::SetFlags, self.flags);
        has_followed
    }

    /// Makes the number refer to another open file, with the same flags.
    fn point_to(&self, new: usize) -> Option<()> {
        let closes_on_exec = sys::fcntl(self.number, Fcntl::GetCloseOnExec, 0) == 1;
        checked(sys::dup3(new, self.number, if closes_on_exec { abi::O_CLOEXEC } else { 0 }))?;
        sys::fcntl(self.number, Fcntl::SetFlags, self.flags);
        Some(())
    }
}

fn descriptors() -> Option<Vec<Descriptor>> {
    let folder = open("/proc/self/fd", 0)?;
    let (mut numbers, mut buffer) = (Vec::new(), vec![0u8; 4096]);
    while let len @ 1.. = sys::getdents(folder, &mut buffer) {
        let mut entries = &buffer[..len as usize];
        while let Some(header) = entries.first_chunk::<19>() {
            let name = entries[19..].split(|byte| *byte == 0).next()?;
            numbers.extend(String::from_utf8_lossy(name).parse::<usize>());
            entries = &entries[usize::from(u16::from_ne_bytes([header[16], header[17]]))..];
        }
    }
    sys::close(folder);
    let describe = |number: usize| {
        let len = checked(sys::readlink(&sys::text(format!("/proc/self/fd/{number}")), &mut buffer))?;
        let flags = checked(sys::fcntl(number, Fcntl::GetFlags, 0))?;
        Some(Descriptor { number, target: String::from_utf8_lossy(&buffer[..len]).into(), flags })
    };
    numbers.into_iter().filter(|number| ![folder, CHANNEL, LIFELINE].contains(number)).map(describe).collect()
}

/// Takes the descriptors that pass the test out of the list.
fn take(all: &mut Vec<Descriptor>, test: impl Fn(&Descriptor) -> bool) -> Vec<Descriptor> {
    all.extract_if(.., |descriptor| test(descriptor)).collect()
}

/// Points the descriptors to a new open file, and closes its own descriptor.
fn redirect(descriptors: &[Descriptor], new: usize) -> Option<()> {
    descriptors.iter().try_for_each(|descriptor| descriptor.point_to(new))?;
    sys::close(new);
    Some(())
}

fn replace_descriptors() -> Option<()> {
    let mut all = descriptors()?;
    let mut pairs = PAIRS.with(std::mem::take);
    pairs.retain(|inodes| all.iter().any(|it| it.inode("socket").is_some_and(|inode| inodes.contains(&inode))));
    let pairs = pairs.into_iter().map(|inodes| sockets::replace_pair(&mut all, inodes)).collect::<Option<_>>()?;
    PAIRS.with(|it| *it = pairs);
    sockets::replace_named(take(&mut all, |descriptor| descriptor.inode("socket").is_some()))?;

    // An epoll instance refers to the other objects, so it comes last.
    all.sort_by_key(|descriptor| descriptor.target != "anon_inode:[eventpoll]");
    while let Some(first) = all.pop() {
        if let Some(inode) = first.inode("pipe") {
            let mut ends = take(&mut all, |other| other.inode("pipe") == Some(inode));
            ends.push(first);
            replace_pipe(ends)?;
            continue;
        }
        let new = match first.target.as_str() {
            "anon_inode:[eventfd]" => copy_eventfd(&first)?,
            "anon_inode:[eventpoll]" => copy_epoll(&first)?,
            path if path.starts_with("/dev/") || path.starts_with("/memfd:overtake") => continue,
            // Logs are only appended to.
            path if path.starts_with('/') && first.flags & abi::O_ACCMODE == abi::O_WRONLY => continue,
            path if path.starts_with('/') && first.flags & abi::O_ACCMODE == 0 => reopen(&first)?,
            _ => return None,
        };
        let mut same = take(&mut all, |other| other.is_duplicate_of(&first));
        same.push(first);
        redirect(&same, new)?;
    }
    Some(())
}

fn replace_pipe(mut readers: Vec<Descriptor>) -> Option<()> {
    const SPLICE_F_NONBLOCK: usize = 2;
    let writers = take(&mut readers, |end| end.flags & abi::O_ACCMODE == abi::O_WRONLY);
    let mut new = [0u32; 2];
    checked(sys::pipe(&mut new))?;
    if let Some(reader) = readers.first() {
        sys::tee(reader.number, new[1] as usize, MAX_UNREAD, SPLICE_F_NONBLOCK);
    }
    redirect(&readers, new[0] as usize)?;
    redirect(&writers, new[1] as usize)
}

/// The number after a label in `/proc`.
fn field(text: &str, label: &str, radix: u32) -> Option<u64> {
    u64::from_str_radix(text.split_once(label)?.1.split_whitespace().next()?, radix).ok()
}

fn copy_eventfd(old: &Descriptor) -> Option<usize> {
    let info = old.info()?;
    let is_semaphore = field(&info, "eventfd-semaphore:", 10).unwrap_or(0);
    let new = checked(sys::eventfd(is_semaphore as usize))?;
    checked(sys::write(new, &field(&info, "eventfd-count:", 16)?.to_ne_bytes()))?;
    Some(new)
}

fn copy_epoll(old: &Descriptor) -> Option<usize> {
    const MAX_EVENTS: usize = 256;
    let new = checked(sys::epoll_create())?;
    let entry = |line: &str| Some((field(line, "tfd:", 10)?, field(line, "events:", 16)?, field(line, "data:", 16)?));
    // The kernel lists them by address, and reports ready ones in the order of their addition.
    let mut entries: Vec<_> = old.info()?.lines().filter_map(entry).collect();
    entries.sort_unstable();
    for (descriptor, events, data) in entries {
        let event = [events as u32, data as u32, (data >> 32) as u32];
        checked(sys::epoll_add(new, descriptor as usize, &event))?;
    }
    // Adding an edge-triggered descriptor reports an edge that the original has already consumed.
    if polling::ready(old.number, abi::POLLIN) == 0 {
        sys::epoll_take(new, &mut vec![[0; 3]; MAX_EVENTS]);
    }
    Some(new)
}

/// Opens a file again at the same offset.
fn reopen(old: &Descriptor) -> Option<usize> {
    const SEEK_CUR: usize = 1;
    let new = open(format!("/proc/self/fd/{}", old.number), old.flags)?;
    sys::lseek(new, sys::lseek(old.number, 0, SEEK_CUR).max(0) as usize, 0);
    Some(new)
}
