//! Record of a run: what clients tried and received, and what every node answered at the end.
//!
//! Owns: the shapes of the record and the run's clock.
//! Must not know: how it came about, or what is right.
//! Invariants: all instants of one record come from one monotonic clock, so "ended before it began" is a fact.

pub mod blocks;
pub mod changes;
pub mod channel;
pub mod devices;
pub mod envelopes;
pub mod expiry;
pub mod keys;
pub mod members;
pub mod presence;
pub mod receipts;
pub mod rollback;
pub mod search;
pub mod starvation;
pub mod waking;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Microseconds since the run began.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tick(pub u64);

impl Tick {
    /// The time since an earlier one; nothing, if it was later.
    #[must_use]
    pub fn since(self, earlier: Self) -> Duration {
        Duration::from_micros(self.0.saturating_sub(earlier.0))
    }

    /// Seconds since the run began.
    #[must_use]
    pub fn seconds(self) -> f64 {
        self.since(Self::default()).as_secs_f64()
    }
}

/// From one moment until another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    /// The first.
    pub from: Tick,
    /// The other.
    pub to: Tick,
}

impl Span {
    /// How long that is.
    #[must_use]
    pub fn length(&self) -> Duration {
        self.to.since(self.from)
    }

    /// What it has in common with another.
    #[must_use]
    pub fn shared(&self, other: &Self) -> Self {
        Self { from: self.from.max(other.from), to: self.to.min(other.to) }
    }
}

/// The run's clock.
#[derive(Debug, Clone, Copy)]
pub struct Clock(Instant);

impl Clock {
    /// A clock that begins now.
    #[must_use]
    pub fn start() -> Self {
        Self(Instant::now())
    }

    /// The time.
    #[must_use]
    pub fn now(&self) -> Tick {
        Tick(u64::try_from(self.0.elapsed().as_micros()).unwrap_or(u64::MAX))
    }
}

/// A thread's id, as clients write it.
pub type Thread = String;

/// Who sent a message: its device, and that device's own number of it in the thread.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Origin {
    /// The user.
    pub user: String,
    /// Its device.
    pub device: String,
    /// The `client_seq`.
    pub client_seq: u64,
}

/// How a send ended for its sender, after all its retries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// It was acknowledged.
    Accepted {
        /// The message's id.
        id: String,
        /// Its event number.
        seq: u64,
    },
    /// Every attempt was refused before it could have an effect.
    Refused,
    /// The sender gave up without knowing.
    Unknown,
}

/// How anything but a send ended, after all its attempts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fate {
    /// It was acknowledged.
    Acknowledged,
    /// Every attempt was refused before it could have an effect, the last with this code.
    Refused(String),
    /// Nobody knows, nor when it comes into force if it does.
    Unknown,
}

impl Fate {
    /// With which code it was refused for good, if it was: whoever gives up was told that something is `unavailable` for now.
    #[must_use]
    pub fn denial(&self) -> Option<&str> {
        match self {
            Self::Refused(code) if code != "unavailable" => Some(code),
            _ => None,
        }
    }
}

/// One message that a sender tried to send.
#[derive(Debug, Clone)]
pub struct Send {
    /// Where to.
    pub thread: Thread,
    /// Who, and its number.
    pub origin: Origin,
    /// What it says.
    pub body: String,
    /// Before the first attempt.
    pub began: Tick,
    /// After the last answer.
    pub ended: Tick,
    /// How it ended.
    pub outcome: Outcome,
}

impl Send {
    /// Under which id it was acknowledged, if it was.
    #[must_use]
    pub fn id(&self) -> Option<&str> {
        if let Outcome::Accepted { id, .. } = &self.outcome { Some(id) } else { None }
    }
}

/// A message as a node tells it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stored {
    /// Its id.
    pub id: String,
    /// Its event number.
    pub seq: u64,
    /// Who sent it, and that device's number of it.
    pub origin: Origin,
    /// What it says.
    pub body: String,
}

/// A look at a thread during the run, from its end on.
#[derive(Debug, Clone)]
pub struct Glance {
    /// Which thread.
    pub thread: Thread,
    /// Before the first question.
    pub began: Tick,
    /// The event numbers of each page, newest first.
    pub pages: Vec<Vec<u64>>,
    /// Whether the last page was said to be the last there is.
    pub whole: bool,
}

/// A message as a device heard it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Heard {
    /// Which of the device's connections, in order.
    pub connection: u32,
    /// The message's id.
    pub id: String,
    /// Its event number.
    pub seq: u64,
    /// What it says, if anything.
    pub body: Option<String>,
}

/// A listening device.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ear {
    /// The user.
    pub user: String,
    /// Its device.
    pub device: String,
}

/// What a replica of a shard was at some moment, as its node says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Replica {
    /// The shard.
    pub shard: u64,
    /// Where the replica is.
    pub node: u16,
    /// The last entry it applied.
    pub applied: u64,
    /// All it has applied up to there, or all it holds then, as one number.
    pub digest: String,
}

/// All of a run.
#[derive(Debug, Clone, Default)]
pub struct Record {
    /// Acknowledged messages without which it means nothing.
    pub least: usize,
    /// Every message that was tried.
    pub sends: Vec<Send>,
    /// Looks at threads during the run.
    pub glances: Vec<Glance>,
    /// What each device heard of each thread it is in, in the order it did.
    pub heard: BTreeMap<(Ear, Thread), Vec<Heard>>,
    /// Each thread's whole history, oldest first, as every node tells it after the run.
    pub told: BTreeMap<Thread, BTreeMap<u16, Vec<Stored>>>,
    /// Every replica of every shard after the run, at several moments, with all it has applied.
    pub replicas: Vec<Replica>,
    /// The same with all it holds, read row by row.
    pub holdings: Vec<Replica>,
    /// The number of splits that were completed.
    pub splits: usize,
    /// How long threads kept messages waiting, where that is judged.
    pub waits: Vec<(Thread, Span)>,
    /// Times in which most nodes were well, and nothing that happened to any changed.
    pub calm: Vec<Span>,
    /// Of threads whose messages are changed.
    pub changes: changes::Changes,
    /// Of keys that are published and taken.
    pub keys: keys::Keys,
    /// Of reading.
    pub receipts: receipts::Receipts,
    /// Of a group in which one user keeps another away.
    pub blocks: blocks::Blocks,
    /// Of a group whose members come and go.
    pub members: members::Members,
    /// Of a group whose messages say something else to each device.
    pub envelopes: envelopes::Envelopes,
    /// Of devices that are deleted while they write.
    pub devices: devices::Devices,
    /// Of a group whose messages disappear.
    pub expiry: expiry::Expiry,
    /// Of a readable group that users search.
    pub search: search::Searches,
    /// Of a channel that users join and leave.
    pub channel: channel::ChannelRecord,
    /// The final presence in a group with members on every node.
    pub presence: presence::Presence,
    /// What a device on each node received of a steady series of messages.
    pub witnesses: Vec<starvation::Witness>,
    /// What a phone found when it woke.
    pub wakes: Vec<waking::Wake>,
    /// Old copies, emptied disks and restores, and what followed them.
    pub rollbacks: rollback::Rollbacks,
}

impl Record {
    /// A thread's history as the first node tells it; the sequence invariant is what makes one node's word enough.
    #[must_use]
    pub fn history(&self, thread: &str) -> &[Stored] {
        self.told.get(thread).and_then(|nodes| nodes.values().next()).map_or(&[], Vec::as_slice)
    }
}
