//! Peer protocol: the tonic service, its frames, and the calls between nodes.
//!
//! Owns: the tonic service, the frames of a link between two nodes, and the calls that travel in them.
//! Must not know: sockets, what is retried, or how a call is carried out.
//! Invariants: every call carries the time it may still take; a receiver never works on one that has run out.

mod backoff;
mod connections;
mod gossip;
mod leases;
mod notices;
mod revocations;
mod streams;
mod witness;

pub use self::backoff::Backoff;
pub use self::connections::{CallEndpoint, Handover, LocateUser, PushFrame};
pub use self::gossip::{GossipExchange, LedShard, NodeReport, Overload, ReportVersion};
pub use self::leases::{LeaseOutcome, LeaseUpdate};
pub use self::notices::{KnownPresence, NoticeCall, Notices, NumberedNotice, ReplayNotices};
pub use self::revocations::{ForgetDevice, ForgetUser, Holders, HoldersQuery};
pub use self::streams::{InForce, InterestChange, Reset, StreamItem};
pub use self::witness::{Witness, WitnessAnswer, WitnessQuery};

use crate::audit::{AuditQuery, SendersQuery};
use crate::command::{Command, CommandResult, Reply};
use crate::ephemeral::{EphemeralItems, PresenceAnswer, PresenceCall};
use crate::error::Refusal;
use crate::ids::{ConnectionId, DeviceId, Leadership, LogIndex, Millis, NodeId, ShardId, Term, UserId};
use crate::node_settings::NodeSettingsQuery;
use crate::node_stats::NodeStatsQuery;
use crate::query::{Answer, Query};

/// The generated tonic service and its frames.
#[allow(clippy::all, clippy::pedantic, missing_docs)]
pub mod pb {
    tonic::include_proto!("messenger.v1");
}

crate::wire_struct! {
    /// A call to the node that leads a shard.
    pub struct ShardRequest {
        1 => shard: ShardId,
        /// Milliseconds the caller still waits.
        2 => deadline_ms: u32,
        3 => call: ShardCall,
        /// The number of shards in the caller's slot table. A shard that has split since rejects requests about all of its slots.
        4 => known_shards: u32,
        /// Only for a query. A leader that ignores it confirms its leadership with heartbeats.
        5 [Compatible] => witness: Option<Witness>,
    }
}

crate::wire_enum! {
    /// What is asked of a shard's leader.
    pub enum ShardCall {
        1 => Command(Command),
        2 => Query(Query),
        3 => Session(SessionCall),
        20 => Presence(PresenceCall),
        21 => Run(CommandRun),
        820 => Stream(crate::streams::StreamCall),
    }
}

crate::wire_struct! {
    /// Commands that are carried out together, in their order: all of them or none are in the log.
    pub struct CommandRun { 1 => commands: Vec<Command> }
}

crate::wire_enum! {
    /// How a shard call ended.
    pub enum ShardOutcome {
        1 => Reply(Reply),
        2 => Answer(Answer),
        3 => Refused(Refusal),
        4 => Redirect(Redirect),
        5 => Session(SessionOutcome),
        20 => Presence(PresenceAnswer),
        21 => Run(RunOutcome),
        820 => Stream(crate::streams::StreamOutcome),
    }
}

crate::wire_struct! {
    /// What came of each command of a run, in their order.
    pub struct RunOutcome { 1 => outcomes: Vec<CommandOutcome> }
}

crate::wire_enum! {
    /// What came of one.
    #[allow(clippy::large_enum_variant)] // nearly all are replies
    pub enum CommandOutcome {
        1 => Reply(Reply),
        2 => Refused(Refusal),
    }
}

impl From<CommandResult> for CommandOutcome {
    fn from(result: CommandResult) -> Self {
        result.map_or_else(Self::Refused, Self::Reply)
    }
}

crate::wire_struct! {
    /// The node does not lead the shard; nothing was done.
    pub struct Redirect {
        /// Who leads, as far as the node knows.
        1 => leader: Option<NodeId>,
    }
}

crate::wire_enum! {
    /// To a user's shard leader, whose memory holds the registry of sessions.
    pub enum SessionCall {
        /// A connection opened, or is still open: the newest per device wins.
        1 => Register(RegisterConnection),
        /// A connection closed.
        2 => Unregister(RegisterConnection),
        /// Changes the connections under a node's lease.
        3 => Lease(LeaseUpdate),
        /// Requests a user's connections.
        810 => Locate(LocateUser),
    }
}

crate::wire_struct! {
    /// A device's connection.
    pub struct RegisterConnection {
        1 => user: UserId,
        2 => device: DeviceId,
        3 => connection: ConnectionId,
        /// The node that holds the socket.
        4 => node: NodeId,
        /// When it opened, by that node's hybrid clock; the later of two wins, ties by connection id.
        5 => opened_at: Millis,
        /// Its client says that nobody looks.
        20 => away: bool,
        /// The shard has known it for at least one renewal: others have been told that its user is there.
        21 => settled: bool,
    }
}

crate::wire_struct! {
    /// The response to a [`SessionCall`].
    #[derive(Default)]
    pub struct SessionOutcome {
        /// A newer connection of the device is registered.
        1 => replaced: bool,
        /// Set if a [`SessionCall::Lease`] was applied.
        2 => lease: Option<LeaseOutcome>,
        /// The newest connections of the user of a [`SessionCall::Locate`].
        810 => connections: Vec<RegisterConnection>,
        /// The leader is new, so `connections` may be incomplete.
        870 [Compatible] => is_partial: bool,
    }
}

crate::wire_enum! {
    /// A call to a node itself.
    #[allow(clippy::large_enum_variant, reason = "a call is decoded and handled at once")]
    pub enum NodeCall {
        /// Close this connection with 4409: a newer one of its device is registered.
        1 => CloseReplaced(RegisterConnection),
        /// How are your replicas? Answer: [`NodeStatus`].
        2 => Status(StatusQuery),
        /// Show these to whom they concern.
        20 => Ephemeral(EphemeralItems),
        /// Delivers typing, presence and setting changes by interest. The response is empty.
        22 => Notices(NoticeCall),
        /// Exchanges reports about nodes. The response is another [`GossipExchange`].
        23 => Gossip(GossipExchange),
        /// A device was deleted: what this node knows of it is out of date.
        21 => ForgetDevice(ForgetDevice),
        /// A user or one of its devices was suspended, or is not any more: what this node knows of them is out of date.
        70 => ForgetUser(ForgetUser),
        /// Requests the nodes to notify of a deletion or suspension. The response is [`Holders`].
        930 => Holders(HoldersQuery),
        /// Which writes did this node take? Answer: [`crate::audit::AuditPage`].
        71 => Audit(AuditQuery),
        /// Who sends the most through this node? Answer: [`crate::audit::SendersAnswer`].
        72 => Senders(SendersQuery),
        /// Who belongs to this shard's group? Answered by its leader alone, once it is sure that it leads, with
        /// [`GroupMembers`]; by others with bytes that are none.
        90 => Members(MembersQuery),
        /// How are you doing? Answer: [`crate::node_stats::NodeStats`].
        100 => NodeStats(NodeStatsQuery),
        /// Relays a call to a node that the caller cannot reach. The response is its [`ShardOutcome`], or undecodable if unsent.
        110 => Relay(Relay),
        /// Requests the digest of a shard's rows at a position. The response is a [`RowsAnswer`], or undecodable if unknown.
        111 => Rows(RowsQuery),
        /// Requests the settings that nodes compare. The response is [`crate::node_settings::NodeSettings`], or undecodable bytes
        /// until the node has the cluster metadata.
        244 => Settings(NodeSettingsQuery),
        /// Reports the caller's usage of rate limits. The response is empty, or [`RateBalances`] if every key
        /// has a [`KeyUsage::copy`].
        245 => RateUsage(RateUsage),
        /// Queues a frame for some of the node's connections. The response is a [`Handover`].
        810 => PushFrame(PushFrame),
        /// Sends a request to one of the node's endpoints. The response is a [`Handover`].
        811 => CallEndpoint(CallEndpoint),
        /// Requests the node's [`crate::secret_rotation::KnownSigningSecret`].
        920 => SigningSecret(crate::secret_rotation::SigningSecretQuery),
        /// Requests a witness for a query that the caller is about to send. The response is a [`WitnessAnswer`].
        960 => Witness(WitnessQuery),
        /// Requests the [`crate::retention::PendingAges`] of the shards that the node leads.
        2370 [AgeDelay] => PendingAges(crate::retention::PendingAgesQuery),
    }
}

crate::wire_struct! {
    /// See [`NodeCall::RateUsage`].
    pub struct RateUsage { 1 => keys: Vec<KeyUsage> }
}

crate::wire_struct! {
    /// The change to one token bucket since the caller's previous report.
    pub struct KeyUsage {
        /// One byte that identifies the limit, then a keyed hash of the user, device or address.
        1 => key: [u8; 16],
        2 => taken: u32,
        /// Tokens of earlier reports that were refunded.
        3 => returned: u32,
        /// Set if the caller treats the receiver as the key's owner.
        4 => copy: Option<BucketCopy>,
    }
}

crate::wire_struct! {
    /// The caller's copy of a token bucket.
    pub struct BucketCopy {
        /// Thousandths of a token that have not been refilled, including the reported ones.
        1 => used: u64,
        /// The [`RateBalances::epoch`] that the copy is based on, or 0.
        2 => epoch: u32,
        /// How long ago the first of the reported tokens was taken.
        3 => age_ms: u64,
        /// Whether the caller requests a larger allowance.
        4 => wants_lease: bool,
    }
}

crate::wire_struct! {
    /// An owner's response to [`NodeCall::RateUsage`].
    pub struct RateBalances {
        /// A random number other than 0, which changes when the owner's buckets are reset.
        1 => epoch: u32,
        /// One entry for each key of the report, in the same order.
        2 => keys: Vec<KeyBalance>,
    }
}

crate::wire_struct! {
    /// The owner's token bucket after it applied a report.
    pub struct KeyBalance {
        /// Thousandths of a token that have not been refilled; `None` if the limit is disabled on the owner.
        1 => used: Option<u64>,
        /// How long the caller may use the larger allowance; 0 if no lease was granted.
        2 => lease_ms: u32,
    }
}

crate::wire_struct! {
    /// See [`NodeCall::Rows`].
    pub struct RowsQuery {
        1 => shard: ShardId,
        /// Index of the last entry applied.
        2 => at: LogIndex,
    }
}

crate::wire_struct! {
    /// All rows of a replica, as one number.
    pub struct RowsAnswer {
        /// Index of the last entry whose effects they have.
        1 => at: LogIndex,
        2 => rows: u64,
        /// A hash chained over them in order; `None` while it is being made: ask again.
        3 => digest: Option<u64>,
    }
}

crate::wire_struct! {
    /// See [`NodeCall::Relay`].
    pub struct Relay { 1 => to: NodeId, 2 => request: ShardRequest }
}

crate::wire_struct! {
    /// See [`NodeCall::Status`].
    pub struct StatusQuery {}
}

crate::wire_code! {
    /// A replica's part in its group.
    pub enum ReplicaRole {
        1 => Leader = "leader",
        2 => Follower = "follower",
        3 => Candidate = "candidate",
        4 => Learner = "learner",
        5 => Stopped = "stopped",
    }
}

crate::wire_struct! {
    /// One replica, as its node sees it.
    pub struct ReplicaStatus {
        /// `None` for the meta group.
        1 => shard: Option<ShardId>,
        2 => role: ReplicaRole,
        3 => leader: Option<NodeId>,
        4 => term: Term,
        /// Index of the last entry applied.
        5 => applied: LogIndex,
        /// Index of the last entry in the log.
        6 => last: LogIndex,
        /// What was applied up to `applied`, chained into one number: replicas that applied the same have the same.
        7 => digest: Option<u64>,
        /// Who belongs to the group, as a leader has applied it.
        90 => members: Option<GroupMembers>,
        /// What those lack that only follow, as a leader knows.
        91 => learners: Vec<LearnerLag>,
        92 => load: Option<ReplicaLoad>,
    }
}

crate::wire_struct! {
    /// What decides whether a shard should split, and whether it can yet.
    #[derive(Copy, Default)]
    pub struct ReplicaLoad {
        /// The approximate size of the rows on disk.
        1 => bytes: u64,
        /// The number of commands applied since the replica started.
        2 => commands: u64,
        /// The number of the split that the replica is preparing, or 0.
        3 => preparing: u64,
        /// The approximate percentage of rows that it has copied for that split. 100 means that it can commit without a pause.
        4 => prepared_percent: u32,
    }
}

impl ReplicaStatus {
    /// The leadership that it knows of, if any.
    #[must_use]
    pub fn leadership(&self) -> Option<Leadership> {
        self.leader.map(|leader| Leadership { term: self.term, leader })
    }
}

crate::wire_struct! {
    /// What a learner lacks.
    pub struct LearnerLag {
        1 => node: NodeId,
        /// Entries it is not known to hold.
        2 => entries: u64,
    }
}

crate::wire_struct! {
    /// A snapshot on its way to another node.
    pub struct SendingSnapshot {
        1 => shard: ShardId,
        /// Bytes that have gone.
        2 => sent: u64,
        /// Bytes of its rows on disk, about as many as it has.
        3 => whole: u64,
        /// Milliseconds since it began.
        4 => elapsed_ms: u64,
    }
}

crate::wire_struct! {
    /// Who belongs to a group.
    pub struct GroupMembers {
        /// Those that decide; of both configurations, while the group is between two.
        1 => voters: Vec<NodeId>,
        2 => learners: Vec<NodeId>,
        /// The group is between two configurations.
        3 => joint: bool,
        /// Both configurations while `joint` is set. Earlier releases report none.
        4 [Compatible] => halves: Vec<VoterSet>,
    }
}

crate::wire_struct! {
    /// One half of a joint configuration, which needs its own majority.
    pub struct VoterSet { 1 => voters: Vec<NodeId> }
}

crate::wire_struct! {
    /// See [`NodeCall::Members`].
    pub struct MembersQuery { 1 => shard: ShardId }
}

crate::wire_struct! {
    /// What a node says of itself.
    pub struct NodeStatus {
        1 => node: NodeId,
        2 => ready: bool,
        3 => replicas: Vec<ReplicaStatus>,
        /// Its disk is almost full: it takes no commands, and leadership only if nobody else can.
        4 => short_of_disk: bool,
        /// It is on its way out.
        5 => draining: bool,
        /// Its disk does not answer, or did not until lately: it should not lead.
        6 => disk_stalled: bool,
        /// Its clock is off the majority's: it leads nothing.
        7 => clock_off: bool,
        /// What it sends to a replica that lacks more than the log has.
        90 => sending: Option<SendingSnapshot>,
        /// Shards whose replicas hold different rows, among those that this node compares.
        91 => differing: Vec<ShardId>,
        /// Its replicas that have stopped because their groups have two histories.
        92 [Compatible] => halted: Vec<crate::timeline::HaltedReplica>,
    }
}
