//! ZooKeeper's records: numbers are big-endian, buffers and lists have their length before them, and so has each frame.

#[cfg(test)]
mod tests;

use bytes::{Buf, TryGetError};
use overtake_recipes::{AddWatchMode, CreateMode};
use overtake_sim::names::Text;
use overtake_sim::stores::unsupported::Unsupported;
pub use overtake_sim::zookeeper::Stat as Kept;
use overtake_sim::zookeeper::{Request, WatchTable, WatcherType, Write};

use self::Invalid::Malformed;

/// Numbers of operations.
#[doc(hidden)]
pub mod op {
    pub const CREATE: i32 = 1;
    pub const DELETE: i32 = 2;
    pub const EXISTS: i32 = 3;
    pub const GET_DATA: i32 = 4;
    pub const SET_DATA: i32 = 5;
    pub const GET_ACL: i32 = 6;
    pub const SET_ACL: i32 = 7;
    pub const GET_CHILDREN: i32 = 8;
    pub const SYNC: i32 = 9;
    pub const PING: i32 = 11;
    pub const GET_CHILDREN_2: i32 = 12;
    pub const CHECK: i32 = 13;
    pub const MULTI: i32 = 14;
    pub const CREATE_2: i32 = 15;
    pub const CHECK_WATCHES: i32 = 17;
    pub const REMOVE_WATCHES: i32 = 18;
    pub const CREATE_CONTAINER: i32 = 19;
    pub const CREATE_TTL: i32 = 21;
    pub const MULTI_READ: i32 = 22;
    pub const AUTH: i32 = 100;
    pub const SET_WATCHES: i32 = 101;
    pub const GET_EPHEMERALS: i32 = 103;
    pub const SET_WATCHES_2: i32 = 105;
    pub const ADD_WATCH: i32 = 106;
    pub const ERROR: i32 = -1;
    pub const CLOSE_SESSION: i32 = -11;
}

/// Why a frame cannot be served.
#[derive(Debug, PartialEq, Eq)]
pub enum Invalid {
    /// The bytes are not a ZooKeeper record. The server closes the connection.
    Malformed,
    Unsupported(Unsupported),
}

impl From<TryGetError> for Invalid {
    fn from(_: TryGetError) -> Self {
        Malformed
    }
}

type Read<T> = Result<T, Invalid>;

/// The longest frame that a server takes (`jute.maxbuffer`).
const LONGEST: usize = 0xF_FFFF;

/// The xid of a watch event. Lower ones are those of pings and the like.
pub const EVENT_XID: i32 = -1;

/// The length of the first frame with its prefix, once that prefix has come.
pub fn declared_len(mut input: &[u8]) -> Option<usize> {
    Some((input.try_get_u32().ok()? as usize).saturating_add(4))
}

/// Takes the next whole frame off the input; `None` while it has not all come.
pub fn next_frame(input: &mut Vec<u8>) -> Read<Option<Vec<u8>>> {
    let Some(end) = declared_len(input) else { return Ok(None) };
    if end - 4 > LONGEST {
        return Err(Malformed);
    }
    if input.len() < end {
        return Ok(None);
    }
    let frame = input[4..end].to_vec();
    input.drain(..end);
    Ok(Some(frame))
}

fn bool(r: &mut &[u8]) -> Read<bool> {
    Ok(r.try_get_u8()? != 0)
}

/// A length of −1 stands for no buffer.
pub fn buffer<'a>(r: &mut &'a [u8]) -> Read<Option<&'a [u8]>> {
    let Ok(length) = usize::try_from(r.try_get_i32()?) else { return Ok(None) };
    let (buffer, rest) = r.split_at_checked(length).ok_or(Malformed)?;
    *r = rest;
    Ok(Some(buffer))
}

fn string<'a>(r: &mut &'a [u8]) -> Read<&'a str> {
    str::from_utf8(buffer(r)?.unwrap_or_default()).map_err(|_| Malformed)
}

fn path(r: &mut &[u8]) -> Read<Text> {
    string(r).map(Text::new)
}

fn data(r: &mut &[u8]) -> Read<Option<Text>> {
    Ok(buffer(r)?.map(Text::from_bytes))
}

fn list<T>(r: &mut &[u8], mut item: impl FnMut(&mut &[u8]) -> Read<T>) -> Read<Vec<T>> {
    (0..r.try_get_i32()?.max(0)).map(|_| item(r)).collect()
}

/// −1 takes any version.
fn version(r: &mut &[u8]) -> Read<Option<i32>> {
    Ok(Some(r.try_get_i32()?).filter(|version| *version != -1))
}

/// The first record of a connection.
#[derive(Clone, Debug)]
pub struct Connect {
    /// The last transaction that the library has heard of.
    pub zxid: i64,
    /// The time-out that it asks for, in milliseconds.
    pub timeout: i32,
    /// 0 for a new session.
    pub session: i64,
    /// Must match for a session to be resumed.
    pub password: Vec<u8>,
}

/// The password of a server's `number`th session. It catches mistakes, and is no secret.
pub fn password(number: u16) -> [u8; 16] {
    let mut password = *b"overtake-session";
    password[14..].copy_from_slice(&number.to_be_bytes());
    password
}

impl Connect {
    /// The session timeout that a server with ticks of 2 s grants, in milliseconds.
    pub fn negotiated_timeout(&self) -> i32 {
        self.timeout.clamp(4_000, 40_000)
    }

    pub fn read(mut r: &[u8]) -> Read<Self> {
        let (_version, zxid) = (r.try_get_i32()?, r.try_get_i64()?);
        let (timeout, session) = (r.try_get_i32()?, r.try_get_i64()?);
        let password = buffer(&mut r)?.unwrap_or_default().to_vec();
        Ok(Self { zxid, timeout, session, password })
    }
}

/// What a frame asks for.
#[derive(Clone, Debug)]
pub enum Ask {
    Request(Request),
    /// Its answer says only that the server is there.
    Ping,
    /// The scheme, and what the client says there of itself.
    Auth(String, Vec<u8>),
    /// Who may do what with a node.
    GetAcl(Text),
    /// Sets that, if it still has the version.
    SetAcl(Text, Vec<Acl>, Option<i32>),
    /// A library that comes back tells what it watches, and the last transaction that it has heard of.
    SetWatches(i64, Vec<(WatchTable, Text)>),
    /// Asks whether the session has such a watch. Libraries send it to remove one of their watchers.
    CheckWatches(Text, WatcherType),
    RemoveWatches(Text, WatcherType),
    /// A read-only multi.
    MultiRead(Vec<Request>),
    /// Lists the session's ephemeral nodes whose paths start with the prefix.
    GetEphemerals(String),
}

/// An entry of an access control list: these may do that.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acl {
    /// As in [`overtake_sim::zookeeper::permissions`].
    pub permissions: u8,
    pub scheme: String,
    pub id: String,
}

impl Acl {
    fn read(r: &mut &[u8]) -> Read<Self> {
        Ok(Self { permissions: r.try_get_i32()? as u8, scheme: string(r)?.into(), id: string(r)?.into() })
    }
}

/// A request as it came.
#[derive(Clone, Debug)]
pub struct Frame {
    pub xid: i32,
    pub ask: Ask,
    /// The operations of a multi.
    pub members: Vec<i32>,
    /// Who may do what with the nodes that are created.
    pub acls: Vec<Vec<Acl>>,
    /// The path of a `sync`, which comes back with its answer.
    pub synced: Option<Text>,
}

fn create(r: &mut &[u8], acls: &mut Vec<Vec<Acl>>) -> Read<Write> {
    let (path, data) = (path(r)?, data(r)?);
    if path.full().starts_with("/zookeeper/quota/") {
        return Err(Invalid::Unsupported(unsupported("quotas")));
    }
    acls.push(list(r, Acl::read)?);
    let mode = match r.try_get_i32()? {
        0 => CreateMode::Persistent,
        1 => CreateMode::Ephemeral,
        2 => CreateMode::PersistentSequential,
        3 => CreateMode::EphemeralSequential,
        4 => CreateMode::Container,
        5 | 6 => return Err(unknown_operation(op::CREATE_TTL)),
        _ => return Err(Malformed),
    };
    Ok(Write::Create { path, data, mode })
}

fn write(op: i32, r: &mut &[u8], acls: &mut Vec<Vec<Acl>>) -> Read<Write> {
    Ok(match op {
        op::CREATE | op::CREATE_2 | op::CREATE_CONTAINER => create(r, acls)?,
        op::CREATE_TTL => return Err(unknown_operation(op)),
        op::DELETE => Write::Delete { path: path(r)?, version: version(r)? },
        op::SET_DATA => Write::SetData { path: path(r)?, data: data(r)?, version: version(r)? },
        op::CHECK => Write::Check { path: path(r)?, version: version(r)? },
        _ => return Err(Malformed),
    })
}

/// A member of a read-only multi. A real server sets no watch for it, whatever its flag says.
fn read(op: i32, r: &mut &[u8]) -> Read<Request> {
    let (path, _watch) = (path(r)?, bool(r)?);
    match op {
        op::GET_DATA => Ok(Request::GetData { path, watch: false }),
        op::GET_CHILDREN => Ok(Request::GetChildren { path, watch: false }),
        _ => Err(Malformed),
    }
}

/// Reads the members of a multi, and records their operations in `ops`.
fn multi<T>(r: &mut &[u8], ops: &mut Vec<i32>, mut member: impl FnMut(i32, &mut &[u8]) -> Read<T>) -> Read<Vec<T>> {
    let mut members = Vec::new();
    loop {
        let (op, done, _error) = (r.try_get_i32()?, bool(r)?, r.try_get_i32()?);
        if done {
            return Ok(members);
        }
        ops.push(op);
        members.push(member(op, r)?);
    }
}

fn watcher_type(r: &mut &[u8]) -> Read<WatcherType> {
    match r.try_get_i32()? {
        1 => Ok(WatcherType::Children),
        2 => Ok(WatcherType::Data),
        3 => Ok(WatcherType::Any),
        4 => Ok(WatcherType::Persistent),
        5 => Ok(WatcherType::Recursive),
        _ => Err(Malformed),
    }
}

impl Frame {
    pub fn read(mut r: &[u8]) -> Read<Self> {
        let (xid, op) = (r.try_get_i32()?, r.try_get_i32()?);
        let r = &mut r;
        let (mut members, mut acls, mut synced) = (Vec::new(), Vec::new(), None);
        let request = match op {
            op::CREATE | op::DELETE | op::SET_DATA => Request::Write(write(op, r, &mut acls)?),
            op::CREATE_2 | op::CREATE_CONTAINER => Request::Create2(create(r, &mut acls)?),
            op::EXISTS => Request::Exists { path: path(r)?, watch: bool(r)? },
            op::GET_DATA => Request::GetData { path: path(r)?, watch: bool(r)? },
            op::GET_CHILDREN => Request::GetChildren { path: path(r)?, watch: bool(r)? },
            op::GET_CHILDREN_2 => Request::GetChildren2 { path: path(r)?, watch: bool(r)? },
            op::SYNC => {
                synced = Some(path(r)?);
                Request::Sync
            }
            op::MULTI => Request::Multi(multi(r, &mut members, |op, r| write(op, r, &mut acls))?),
            op::ADD_WATCH => {
                let path = path(r)?;
                let mode = match r.try_get_i32()? {
                    0 => AddWatchMode::Persistent,
                    1 => AddWatchMode::PersistentRecursive,
                    _ => return Err(Malformed),
                };
                Request::AddWatch { path, mode }
            }
            op::CLOSE_SESSION => Request::CloseSession,
            other => {
                let ask = match other {
                    op::PING => Ask::Ping,
                    op::AUTH => {
                        let _type = r.try_get_i32()?;
                        Ask::Auth(string(r)?.into(), buffer(r)?.unwrap_or_default().into())
                    }
                    op::GET_ACL => Ask::GetAcl(path(r)?),
                    op::SET_ACL => Ask::SetAcl(path(r)?, list(r, Acl::read)?, version(r)?),
                    op::SET_WATCHES | op::SET_WATCHES_2 => Ask::SetWatches(r.try_get_i64()?, watches(op, r)?),
                    op::CHECK_WATCHES => Ask::CheckWatches(path(r)?, watcher_type(r)?),
                    op::REMOVE_WATCHES => Ask::RemoveWatches(path(r)?, watcher_type(r)?),
                    op::MULTI_READ => Ask::MultiRead(multi(r, &mut members, read)?),
                    op::GET_EPHEMERALS => Ask::GetEphemerals(string(r)?.into()),
                    other => return Err(unknown_operation(other)),
                };
                return Ok(Self { xid, ask, members, acls, synced });
            }
        };
        Ok(Self { xid, ask: Ask::Request(request), members, acls, synced })
    }
}

fn watches(op: i32, r: &mut &[u8]) -> Read<Vec<(WatchTable, Text)>> {
    use WatchTable::{Child, Data, Exist, Persistent, Recursive};
    let tables = [Data, Exist, Child, Persistent, Recursive];
    let tables = &tables[..if op == op::SET_WATCHES { 3 } else { 5 }];
    let mut watches = Vec::new();
    for table in tables {
        watches.extend(list(r, path)?.into_iter().map(|path| (*table, path)));
    }
    Ok(watches)
}

/// Names an operation that is not simulated.
fn unknown_operation(op: i32) -> Invalid {
    let name = match op {
        op::CHECK => "check outside a multi",
        16 => "reconfig",
        op::CREATE_TTL => "createTTL",
        102 => "sasl",
        104 => "getAllChildrenNumber",
        107 => "whoAmI",
        _ => "unknown",
    };
    Invalid::Unsupported(unsupported(format!("the operation {op} ({name})")))
}

pub fn unsupported(what: impl Into<String>) -> Unsupported {
    Unsupported::new("ZooKeeper", what)
}
