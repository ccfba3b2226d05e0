//! Read preference, read concern, write concern and `maxTimeMS`.

use bson::{Bson, Timestamp};
use overtake_sim::stores::documents::options::{Concern, Options};

use super::error::{Code, Error, Result};
use super::fields::{Fields, integer};
use super::sessions::Role;
use super::store::Setup;

/// Which concerns apply to a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    Read,
    Write,
    EndsTransaction,
}

/// The node that serves a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Node {
    #[default]
    Primary,
    Secondary,
    Either,
}

#[derive(Clone, Debug, Default)]
pub struct Concerns {
    pub options: Options,
    pub node: Node,
    pub max_time: Option<i64>,
    /// The error to report if the wait for a majority takes too long; `None` if it has no limit.
    pub majority_timeout: Option<Code>,
    /// `w` exceeds the number of nodes. The write is still carried out.
    pub is_unsatisfiable: bool,
}

/// A position in the replication log as an `operationTime`.
pub fn timestamp(position: i64) -> Timestamp {
    Timestamp { time: (position >> 32) as u32, increment: position as u32 }
}

fn invalid<T>(message: impl Into<String>) -> Result<T> {
    Err(Error::new(Code::InvalidOptions, message))
}

impl Concerns {
    pub fn read(fields: &mut Fields, access: Access, role: Option<Role>, setup: Setup) -> Result<Self> {
        let in_transaction = role.is_some_and(|role| role != Role::RetryableWrite);
        let mut concerns = Self { max_time: fields.limit("maxTimeMS")?, ..Self::default() };
        // Writes and transactions always go to the primary.
        let preference = fields.nested("$readPreference")?;
        if access == Access::Read && !in_transaction {
            concerns.node = read_preference(preference, setup)?;
        }
        concerns.read_concern(fields.nested("readConcern")?, access, role)?;
        let is_acknowledged = access == Access::EndsTransaction || (access == Access::Write && !in_transaction);
        if is_acknowledged || concerns.options.concern == Some(Concern::Linearizable) {
            concerns.majority_timeout = concerns.max_time.map(|_| Code::MaxTimeMSExpired);
        }
        match fields.document("writeConcern")? {
            Some(_) if in_transaction && !is_acknowledged => {
                return invalid("writeConcern is not allowed within a multi-statement transaction");
            }
            // Drivers also attach it to aggregations, which cannot write here.
            Some(concern) if is_acknowledged => concerns.write_concern(Fields::new("writeConcern", concern), setup)?,
            _ => {}
        }
        Ok(concerns)
    }

    fn read_concern(&mut self, mut fields: Fields, access: Access, role: Option<Role>) -> Result<()> {
        let (level, after) = (fields.string("level")?, fields.take("afterClusterTime"));
        fields.finish()?;
        if let Some(after) = after {
            let at = after.as_timestamp().ok_or_else(|| Error::malformed("afterClusterTime must be a timestamp"))?;
            self.options.after = Some((i64::from(at.time) << 32) | i64::from(at.increment));
        }
        let Some(level) = level else { return Ok(()) };
        self.options.concern = match (level.as_str(), role, access) {
            (_, Some(Role::InTransaction), _) => {
                return invalid("only the first command in a transaction may specify a readConcern");
            }
            // At each of these levels a transaction reads the newest snapshot. Its commit provides the guarantee.
            ("local" | "majority" | "snapshot", Some(Role::StartsTransaction), _) | ("local", _, Access::Write) => None,
            ("local" | "available", None, Access::Read) => Some(Concern::Local),
            ("majority", None, Access::Read) => Some(Concern::Majority),
            ("linearizable", None, Access::Read) if self.node == Node::Primary => Some(Concern::Linearizable),
            ("snapshot", None, Access::Read) => {
                return Err(Error::unsupported("the read concern snapshot outside a transaction"));
            }
            _ => return invalid(format!("the read concern {level} is not allowed for this command")),
        };
        Ok(())
    }

    fn write_concern(&mut self, mut fields: Fields, setup: Setup) -> Result<()> {
        if fields.limit("wtimeout")?.is_some() {
            self.majority_timeout = Some(Code::WriteConcernTimeout);
        }
        // A node journals every write before it replies.
        fields.without_effect(&["j", "fsync"]);
        let nodes = 1 + i64::from(setup.has_replica);
        let wanted = match fields.take("w") {
            None => return fields.finish(),
            Some(Bson::String(mode)) if mode == "majority" => nodes,
            Some(Bson::String(mode)) => return Err(Error::unsupported(format!("the write concern w: {mode:?}"))),
            Some(other) => integer(&other)
                .filter(|w| (0..=50).contains(w))
                .ok_or_else(|| Error::malformed("w must be between 0 and 50"))?,
        };
        if wanted == 0 && setup.is_search {
            let what = "unacknowledged writes (w: 0) in a check".into();
            return Err(Error::Unsupported { what, help: "use another write concern" });
        }
        self.is_unsatisfiable = wanted > nodes;
        self.options.concern = Some(if wanted == nodes { Concern::Majority } else { Concern::Local });
        fields.finish()
    }
}

fn read_preference(mut fields: Fields, setup: Setup) -> Result<Node> {
    // The smallest limit on staleness is 90 seconds, which rules out no interleaving. Hedging needs shards.
    fields.without_effect(&["maxStalenessSeconds", "hedge"]);
    if fields.documents("tags")?.is_some_and(|sets| sets.iter().any(|tags| !tags.is_empty())) {
        return Err(Error::unsupported("tags in $readPreference"));
    }
    let node = match fields.string("mode")?.as_deref() {
        // On a direct connection drivers send `primaryPreferred` in place of `primary`.
        None | Some("primary" | "primaryPreferred") => Node::Primary,
        Some("secondary") if setup.is_search && !setup.has_replica => {
            let what = "the read preference secondary without a replica".into();
            let help = match setup.is_process {
                true => "read with `secondaryPreferred`, which falls back to the primary",
                false => "add one with Documents::with_replica()",
            };
            return Err(Error::Unsupported { what, help });
        }
        Some("secondary" | "secondaryPreferred") => Node::Secondary,
        Some("nearest") => Node::Either,
        Some(other) => return Err(Error::malformed(format!("{other} is not a read preference"))),
    };
    fields.finish()?;
    Ok(if setup.has_replica { node } else { Node::Primary })
}
