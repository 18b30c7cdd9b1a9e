//! Gauges of a node's replicas, disk and readiness.
//!
//! Owns: the gauges of its replicas, its disk and its readiness, and that counters that alerts are about exist from the start.
//! Must not know: who reads them, or what they are called.

use super::sessions::NodeSessions;
use messenger_base::metric_names::{
    ACKS_WRITTEN, AUDIT_LOST, CLOCK_OFF, CLUSTER_NODES, CLUSTER_SHARDS, DEMOTED, DIFFERING, DISK_FREE_BYTES,
    DISK_STALLED, ENTRIES_BEHIND_MAX, FRAMES_REFUSED, HISTORY_LOST, JOBS_DEAD, JOBS_DUE, JOBS_OLDEST_SECONDS,
    JOBS_WAITING, KIND, LEADERLESS, MOVES_PAUSED, NOT_SPREAD, PLATFORM, PUSHES, READY, REGISTERED_SESSIONS, REPLICAS,
    REPLICAS_CONTRADICTED, RESTORE_UNCONFIRMED, RESULT, ROLE, SHORT_OF_DISK, SPLIT_AGE_SECONDS, SPLITS, STANDBY,
    STANDBY_LAG_SECONDS, STANDBY_STOPPED,
};
use messenger_base::readiness::Readiness;
use messenger_base::rpc::handler::Sessions;
use messenger_proto::ids::Millis;
use messenger_proto::job::{JobCounts, JobKind};
use messenger_proto::meta::NodeState;
use messenger_proto::push::PushPlatform;
use messenger_proto::rpc::{ReplicaRole, ReplicaStatus};
use messenger_raft::blocking;
use messenger_raft::group::host::{Host, Troubles};
use messenger_raft::group::replica::Replica;
use messenger_router::placement::plan::not_spread;
use metrics::{counter, gauge};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior, interval};

/// Between two looks.
const LOOK_EVERY: Duration = Duration::from_secs(5);

const ROLES: [(&str, ReplicaRole); 5] = [
    ("leader", ReplicaRole::Leader),
    ("follower", ReplicaRole::Follower),
    ("candidate", ReplicaRole::Candidate),
    ("learner", ReplicaRole::Learner),
    ("stopped", ReplicaRole::Stopped),
];

/// Counters that alerts and dashboards are about, and that are counted elsewhere: one that was never counted would not be
/// there, and nobody could tell that from a name that is wrong.
const FROM_THE_START: [&str; 5] = [AUDIT_LOST, HISTORY_LOST, ACKS_WRITTEN, FRAMES_REFUSED, SPLITS];

/// What the replicas of a node come to.
#[derive(Debug, PartialEq, Eq)]
struct Sum {
    /// As in [`ROLES`].
    by_role: [u32; ROLES.len()],
    leaderless: u32,
    behind: u64,
}

fn sum(replicas: &[ReplicaStatus]) -> Sum {
    let count = |role: &ReplicaRole| replicas.iter().filter(|replica| replica.role == *role).count() as u32;
    Sum {
        by_role: ROLES.map(|(_, role)| count(&role)),
        leaderless: replicas.iter().filter(|replica| replica.leader.is_none()).count() as u32,
        behind: replicas.iter().map(|replica| replica.last.0.saturating_sub(replica.applied.0)).max().unwrap_or(0),
    }
}

#[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
fn large(value: u64) -> f64 {
    value as f64
}

fn show(host: &Host, sessions: &NodeSessions, readiness: &Readiness) {
    gauge!(READY).set(u8::from(readiness.why_not().is_none()));
    let Troubles { short_of_disk, disk_stalled, clock_off } = host.troubles();
    gauge!(SHORT_OF_DISK).set(u8::from(short_of_disk));
    gauge!(DISK_STALLED).set(u8::from(disk_stalled));
    gauge!(CLOCK_OFF).set(u8::from(clock_off));
    let statuses: Vec<ReplicaStatus> = host.replicas().iter().map(Replica::status).collect();
    let Sum { by_role, leaderless, behind } = sum(&statuses);
    for ((role, _), count) in ROLES.iter().zip(by_role) {
        gauge!(REPLICAS, ROLE => *role).set(count);
    }
    gauge!(LEADERLESS).set(leaderless);
    gauge!(ENTRIES_BEHIND_MAX).set(large(behind));
    gauge!(DIFFERING).set(sessions.differing().len() as u32);
    gauge!(REPLICAS_CONTRADICTED).set(host.halted().borrow().len() as u32);
    let record = host.record();
    let record = record.borrow();
    let present = record.nodes.iter().filter(|node| node.state != NodeState::Removed);
    gauge!(CLUSTER_NODES).set(present.count() as u32);
    gauge!(CLUSTER_SHARDS).set(record.shards.len() as u32);
    gauge!(NOT_SPREAD).set(not_spread(&record).len() as u32);
    gauge!(MOVES_PAUSED).set(u8::from(record.moves_paused));
    gauge!(RESTORE_UNCONFIRMED).set(u8::from(record.restore_unconfirmed));
    let standby = record.standby();
    let lag_ms = standby.map_or(0, |standby| host.now().0.saturating_sub(standby.complete_until().0));
    gauge!(STANDBY).set(u8::from(standby.is_some()));
    gauge!(STANDBY_LAG_SECONDS).set(Duration::from_millis(lag_ms).as_secs_f64());
    gauge!(STANDBY_STOPPED).set(u8::from(standby.is_some_and(|standby| standby.progress.problem.is_some())));
    gauge!(DEMOTED).set(u8::from(record.is_demoted()));
}

/// Looks for as long as its task runs.
pub(crate) async fn follow(host: Host, sessions: Arc<NodeSessions>, readiness: Readiness) {
    for name in FROM_THE_START {
        counter!(name).increment(0);
    }
    for (platform, result) in PushPlatform::ALL.iter().flat_map(|platform| ["sent", "failed"].map(|it| (platform, it)))
    {
        counter!(PUSHES, PLATFORM => platform.as_str(), RESULT => result).increment(0);
    }
    gauge!(REGISTERED_SESSIONS).increment(0);
    // Side by side: a disk in trouble may never say how much is left.
    tokio::join!(follow_node(&host, &sessions, &readiness), follow_disk(&host), follow_jobs(&host));
}

async fn follow_node(host: &Host, sessions: &NodeSessions, readiness: &Readiness) {
    let mut tick = interval(LOOK_EVERY);
    let (mut split, mut since) = (None, Instant::now());
    loop {
        tick.tick().await;
        show(host, sessions, readiness);
        let current = host.record().borrow().splitting;
        if current != split {
            (split, since) = (current, Instant::now());
        }
        gauge!(SPLIT_AGE_SECONDS).set(split.map_or(0.0, |_| since.elapsed().as_secs_f64()));
    }
}

async fn follow_disk(host: &Host) {
    let mut tick = interval(LOOK_EVERY);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tick.tick().await;
        let looked = host.clone();
        if let Ok(Some(free)) = blocking::run(move || looked.disk_free_bytes()).await {
            gauge!(DISK_FREE_BYTES).set(large(free));
        }
    }
}

/// What jobs of a kind come to, under the names of their gauges.
fn of_jobs(of: &JobCounts, now: Millis) -> [(&'static str, f64); 4] {
    let late = of.oldest.map_or(0, |at| now.0.saturating_sub(at.0));
    let oldest = Duration::from_millis(late).as_secs_f64();
    [
        (JOBS_WAITING, large(of.waiting)),
        (JOBS_DUE, large(of.due)),
        (JOBS_DEAD, large(of.dead)),
        (JOBS_OLDEST_SECONDS, oldest),
    ]
}

async fn follow_jobs(host: &Host) {
    let mut tick = interval(LOOK_EVERY);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut shown: BTreeSet<JobKind> = host.job_kinds().cloned().collect();
    loop {
        tick.tick().await;
        // A standby's jobs are those of its primary, which runs them.
        if host.record().borrow().standby().is_some() {
            continue;
        }
        let looked = host.clone();
        let Ok((now, counts)) = blocking::run(move || looked.job_counts()).await else { continue };
        // Of kinds that are gone nothing is left: they stay, at 0.
        let none = |kind: &JobKind| JobCounts { kind: kind.clone(), waiting: 0, due: 0, dead: 0, oldest: None };
        let gone = shown.iter().filter(|kind| counts.iter().all(|of| of.kind != **kind)).map(none);
        for of in gone.chain(counts.iter().cloned()) {
            for (name, value) in of_jobs(&of, now) {
                gauge!(name, KIND => of.kind.to_string()).set(value);
            }
        }
        shown.extend(counts.into_iter().map(|of| of.kind));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::{LogIndex, NodeId, Term};

    #[test]
    fn replicas_are_counted_by_what_they_are() {
        let replica = |role, leader: Option<u64>, applied, last| ReplicaStatus {
            load: None,
            shard: None,
            role,
            leader: leader.map(NodeId),
            term: Term(1),
            applied: LogIndex(applied),
            last: LogIndex(last),
            digest: None,
            learners: vec![],
            members: None,
        };
        let replicas = [
            replica(ReplicaRole::Leader, Some(1), 9, 10),
            replica(ReplicaRole::Follower, Some(2), 3, 10),
            replica(ReplicaRole::Candidate, None, 12, 10),
            replica(ReplicaRole::Follower, None, 0, 0),
        ];
        assert_eq!(sum(&replicas), Sum { by_role: [1, 2, 1, 0, 0], leaderless: 2, behind: 7 });
        assert_eq!(sum(&[]), Sum { by_role: [0; 5], leaderless: 0, behind: 0 });
    }
    #[test]
    fn jobs_are_as_late_as_the_first_that_is_due() {
        let counts = |oldest| JobCounts { kind: JobKind::of("mail"), waiting: 3, due: 2, dead: 1, oldest };
        let shown =
            |oldest: Option<u64>| of_jobs(&counts(oldest.map(Millis)), Millis(5_000)).map(|(_, at)| at.to_string());
        assert_eq!(shown(Some(3_500)), ["3", "2", "1", "1.5"]);
        assert_eq!([&shown(Some(9_000))[3], &shown(None)[3]], ["0", "0"]);
    }
}
