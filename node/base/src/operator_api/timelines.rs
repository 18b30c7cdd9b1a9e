//! JSON of timelines, their confirmation, and the choice between two histories.
//!
//! Owns: the bodies of `/admin/restore/confirm` and `/admin/histories`, and their rows in the cluster status.
//! Must not know: where the values come from.

use super::{ClusterStatus, Level, Trouble};
use crate::api::time::Rfc3339;
use messenger_proto::ids::Millis;
use messenger_proto::meta::ClusterState;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

/// The cluster's current timeline.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimelineRow {
    /// 32 hexadecimal digits.
    pub id: String,
    /// The timeline that it branched from.
    pub parent: Option<String>,
    /// `bootstrap`, `restore`, `recovery`, `rollback`, `contradiction` or `promotion`.
    pub cause: String,
    /// `None` for a cluster's first timeline.
    pub began_at: Option<Rfc3339>,
    /// The parent's changes after this time may be lost. `None` if the time is unknown.
    pub branched_at: Option<Rfc3339>,
}

impl TimelineRow {
    /// The timeline of a record.
    #[must_use]
    pub fn of(record: &ClusterState) -> Self {
        let (timeline, known) = (record.timeline(), |time: Millis| (time.0 > 0).then_some(Rfc3339(time)));
        Self {
            id: timeline.id.to_string(),
            parent: timeline.parent.map(|parent| parent.to_string()),
            cause: timeline.cause.as_str().into(),
            began_at: known(timeline.began_at),
            branched_at: known(timeline.branched_at),
        }
    }
}

impl fmt::Display for TimelineRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.id, self.cause)?;
        if let Some(began_at) = self.began_at {
            write!(f, ", began at {began_at}")?;
        }
        self.branched_at.map_or(Ok(()), |time| write!(f, "; changes after {time} may be lost"))
    }
}

impl ClusterStatus {
    /// What the status, the console and `messenger doctor` report about the cluster's history.
    #[must_use]
    pub fn history_troubles(&self) -> Vec<Trouble> {
        let list = |items: BTreeSet<String>| items.into_iter().collect::<Vec<_>>().join(", ");
        let groups = list(self.contradictions.iter().map(|it| group_name(it.shard)).collect());
        let nodes = list(self.contradictions.iter().map(|it| format!("node {}", it.node)).collect());
        let contradiction = (!self.contradictions.is_empty()).then(|| Trouble {
            level: Level::Bad,
            what: format!("The cluster has two histories, so these replicas on {nodes} have stopped: {groups}"),
            advice: "Run `messenger cluster resolve` to compare the histories and choose one (docs/troubleshooting/copies.md).".into(),
        });
        let cause = self.timeline.as_ref().filter(|it| it.parent.is_some()).map_or("restore", |it| &it.cause);
        let unconfirmed = self.restore_unconfirmed.then(|| Trouble {
            level: Level::Warn,
            what: format!("The timeline is waiting for confirmation after a {cause}, so users cannot connect"),
            advice: "Review it with `messenger cluster confirm-restore --dry-run`, and then confirm it \
                     (docs/troubleshooting/unconfirmed-restore.md)."
                .into(),
        });
        contradiction.into_iter().chain(unconfirmed).chain(self.standby_trouble()).collect()
    }
}

/// A shard or, for `None`, the meta group.
#[must_use]
pub fn group_name(shard: Option<u32>) -> String {
    shard.map_or_else(|| "the meta group".into(), |shard| format!("shard {shard}"))
}

/// A replica that has stopped because its group has two histories.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContradictionRow {
    /// The replica's node.
    pub node: u64,
    /// `None` for the meta group.
    pub shard: Option<u32>,
    /// The leader that lacks the replica's entries. `None` if `messenger cluster resolve` has stopped the replica.
    pub leader: Option<u64>,
}

/// The response of `GET /admin/restore/confirm`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfirmationPreview {
    /// The timeline.
    pub timeline: TimelineRow,
    /// Whether it waits for confirmation. If not, the other fields are empty.
    pub is_waiting: bool,
    /// The work that starts after the confirmation.
    pub jobs: Vec<PostponedJobs>,
    /// The earliest scheduled messages, up to 100 in each shard.
    pub scheduled_messages: Vec<PostponedMessage>,
    /// The cluster's maximum age, or the shorter one that is pending.
    pub max_age_seconds: Option<u32>,
    /// The threads under a legal hold, up to 100 in each shard.
    pub held_threads: Vec<String>,
    /// The users whose one-to-one threads are under a legal hold, up to 100 in each shard.
    #[serde(default)]
    pub held_users: Vec<String>,
}

/// The postponed jobs of one kind.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PostponedJobs {
    /// The kind.
    pub kind: String,
    /// Their number.
    pub waiting: u64,
}

/// A scheduled message that is sent after the confirmation, or at its time if that is later.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PostponedMessage {
    /// Its id among the sender's scheduled messages.
    pub id: String,
    /// The sender.
    pub user_id: String,
    /// When it was or is due.
    pub send_at: Rfc3339,
}

/// The response of `GET /admin/histories`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaHistories {
    /// The node's replicas that have applied any entry.
    pub replicas: Vec<ReplicaHistory>,
}

/// The outline of one replica's history. Times are in milliseconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaHistory {
    /// `None` for the meta group.
    pub shard: Option<u32>,
    /// Its last change, or 0 before the first.
    pub changed_at: u64,
    /// For each stop of the whole cluster, the last change before it and the next start.
    pub stops: Vec<[u64; 2]>,
}

/// A page of `GET /admin/histories/{shard_id}/messages`. It can be empty and still have a cursor.
#[derive(Debug, Serialize, Deserialize)]
pub struct HistoryMessages<Message> {
    /// The messages, as the client API returns them.
    pub messages: Vec<Message>,
    /// Where the next page begins.
    pub next_cursor: Option<String>,
}

/// The body of `POST /admin/histories/halt`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HistoryGroups {
    /// `None` stands for the meta group.
    pub shards: Vec<Option<u32>>,
}

/// The body of `POST /admin/histories/restart`. Times are in milliseconds.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HistoryChoice {
    /// The halted replicas to delete first.
    pub discard: Vec<Option<u32>>,
    /// The time up to which both histories agree, or 0 if it is unknown.
    pub branched_at: u64,
    /// The last change of either history. The cluster begins a timeline unless one has begun since.
    pub chosen_at: u64,
}
