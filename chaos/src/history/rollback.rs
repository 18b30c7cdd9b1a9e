//! Record of a round in which an operator's mistakes move a cluster back in time.
//!
//! Owns: its types.
//! Must not know: how they are observed or checked.

use super::{Replica, Span, Thread, Tick};
use std::collections::{BTreeMap, BTreeSet};

/// All observations of such a round. Each list is in the order of time.
#[derive(Debug, Clone, Default)]
pub struct Rollbacks {
    /// The operator's mistakes.
    pub mistakes: Vec<Mistake>,
    /// The messages that were acknowledged.
    pub acknowledged: Vec<Acknowledged>,
    /// The repaired cluster after each step, once the devices have caught up or their time has run out.
    pub checkpoints: Vec<Checkpoint>,
    /// What single nodes returned before a repair. Devices may still be behind at these times.
    pub reads: Vec<Checkpoint>,
    /// What each device received, by its name.
    pub devices: BTreeMap<String, Vec<(Tick, Received)>>,
    /// Nodes that were started on an emptied disk.
    pub emptied: Vec<(u16, Boot)>,
    /// Nodes of the old cluster that were started after a restore.
    pub superseded: Vec<(u16, Boot)>,
    /// The replicas that could have stored an acknowledged message.
    pub quorums: Vec<Quorum>,
}

/// An old copy, an emptied disk or a restore.
#[derive(Debug, Clone, Copy)]
pub struct Mistake {
    /// When it was made. The nodes that it affects were stopped at this time.
    pub at: Tick,
    /// The mistake may destroy the messages that were acknowledged from this time until it was made.
    pub undoes_from: Option<Tick>,
    /// Whether the servers can detect it. If file storage goes back with the disks, only devices can.
    pub is_detectable: bool,
}

/// A message that was acknowledged at its only attempt.
#[derive(Debug, Clone)]
pub struct Acknowledged {
    /// The message.
    pub message: Message,
    /// From before the request until after the response.
    pub during: Span,
}

/// The identity of a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    /// Its thread.
    pub thread: Thread,
    /// Its id.
    pub id: String,
    /// Its event number.
    pub seq: u64,
}

/// The messages that nodes store at some time.
#[derive(Debug, Clone)]
pub struct Checkpoint {
    /// The checkpoint covers the messages that were acknowledged before this time.
    pub covers: Tick,
    /// When the nodes were read.
    pub at: Tick,
    /// The ids of the messages that each node returned.
    pub stored: BTreeMap<u16, BTreeSet<String>>,
}

/// What a device received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Received {
    /// A message.
    Message(Message),
    /// A `reload` frame or event.
    Reload,
    /// Another `resume_id`, on a connection without a history token. It precedes that connection's messages in the record.
    NewResumeId,
}

/// What a node did after it was started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Boot {
    /// It exited, with this status unless a signal ended it.
    Exited(Option<i32>),
    /// It kept running without becoming ready.
    Waiting,
    /// It became ready.
    Ready {
        /// Whether it reported that a thread from the start of the round does not exist.
        is_empty: bool,
    },
}

/// The replicas of a shard that were running when it acknowledged a message.
#[derive(Debug, Clone)]
pub struct Quorum {
    /// The message's id.
    pub id: String,
    /// The number of the shard's voters, running or not.
    pub voters: usize,
    /// Their rows, after the shard was idle for long enough to apply the message everywhere.
    pub running: Vec<Replica>,
}

impl Rollbacks {
    /// The acknowledged messages that a checkpoint covers.
    pub fn covered_by<'a>(&'a self, checkpoint: &'a Checkpoint) -> impl Iterator<Item = &'a Acknowledged> {
        self.acknowledged.iter().filter(|sent| sent.during.to < checkpoint.covers)
    }
}
