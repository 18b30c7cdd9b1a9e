//! Tests of the oracle: nodes with an injected bug must break the invariant that covers it.
//!
//! Owns: for each mistake the scene that shows it, the promise that has to be found broken, and how soon; playing it with
//! sound nodes, too, which must keep every promise.
//! Must not know: how a mistake is made, or how a promise is checked.

mod clients;
mod cold;
mod leaders;
mod play;
mod presence;
mod rollback;
mod splits;
mod starvation;
mod storage;

use crate::history::Tick;
use crate::oracle::{self, Violation};
use crate::testbed;
use messenger_proto::bug_injection::Bug;
use messenger_tests::cluster::{Environment, Size};
use play::Play;
use std::fmt;
use std::path::Path;
use std::pin::Pin;
use std::time::Duration;

/// Says to a node which mistake to make.
pub(crate) const ENV: &str = "MESSENGER_SABOTAGE";

/// A scene under way.
type Played<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

/// What shows a mistake.
pub struct Scene {
    /// The mistake.
    pub bug: Bug,
    /// What is wrong with nodes that make it, in a few words.
    pub mistake: &'static str,
    /// The promise that it breaks, as the oracle calls it.
    pub promise: &'static str,
    /// How soon that has to be known, from a cluster that is ready.
    pub within: Duration,
    size: Size,
    play: for<'a, 'b> fn(&'a mut Play<'b>) -> Played<'a>,
}

const DURABLE: &str = "an acknowledged message is stored exactly once, on every node";
const SEQUENCE: &str = "seq has no gaps, and every node tells the same history";
const UNKNOWN: &str = "what was not acknowledged is stored at most once, and nothing is stored that nobody sent";
const READS: &str = "a read reflects every acknowledgement before it, and its pages are contiguous";
const DELIVERY: &str = "each device hears each thread in order, with nothing missing";
const REPLICAS: &str = "replicas of a shard that applied the same entries are the same, row by row";
const EVENTS: &str = "each device is told of every event in order, and they add up to what nodes tell";
const KEYS: &str = "a one-time key is handed out at most once, and none is said to be there or gone that is not";
const RECEIPTS: &str = "receipts never go back, what is read was delivered, and acknowledged marks stay";
const DEVICES: &str = "nothing is accepted of a device once its deletion was answered";
const MEMBERS: &str = "a group is listed by those who are its members, and shows each what was sent during its stay";

/// All is on every node, and led by one.
const SMALL: Size = Size { nodes: 3, shards: 1 };
/// Where nodes fail and others take over.
const MINUTE: Duration = Duration::from_mins(1);
/// Where nothing fails.
const AT_ONCE: Duration = Duration::from_secs(20);

/// A scene for every mistake.
pub const SCENES: [Scene; Bug::ALL.len()] = [
    Scene {
        bug: Bug::AckBeforeFsync,
        mistake: "a message is acknowledged before it is synced",
        promise: DURABLE,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(storage::power_fails(play)),
    },
    Scene {
        bug: Bug::AckBeforeMajority,
        mistake: "a message is acknowledged before a majority has it",
        promise: DURABLE,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(storage::majority_dies(play)),
    },
    Scene {
        bug: Bug::StaleRead,
        mistake: "a deposed leader serves reads from its local state",
        promise: READS,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(leaders::old_leader_is_asked(play)),
    },
    Scene {
        bug: Bug::DedupeLost,
        mistake: "idempotency records expire before a failover completes",
        promise: UNKNOWN,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(leaders::answer_is_lost(play)),
    },
    Scene {
        bug: Bug::AppliedApart,
        mistake: "the applied index is not written together with its rows",
        promise: REPLICAS,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(storage::replica_comes_back(play)),
    },
    Scene {
        bug: Bug::ResumeSkipsEdits,
        mistake: "a reconnecting device does not receive edits",
        promise: EVENTS,
        within: AT_ONCE,
        size: SMALL,
        play: |play| Box::pin(clients::device_missed_an_edit(play)),
    },
    Scene {
        bug: Bug::WatermarkGoesBack,
        mistake: "a read marker moves backward",
        promise: RECEIPTS,
        within: AT_ONCE,
        size: SMALL,
        play: |play| Box::pin(clients::mark_is_moved_back(play)),
    },
    Scene {
        bug: Bug::PrekeyTwice,
        mistake: "a one-time key is handed out twice",
        promise: KEYS,
        within: AT_ONCE,
        size: SMALL,
        play: |play| Box::pin(clients::keys_are_taken(play)),
    },
    Scene {
        bug: Bug::SnapshotLacksFamily,
        mistake: "snapshots lack a family of rows",
        promise: REPLICAS,
        within: Duration::from_mins(3),
        size: SMALL,
        play: |play| Box::pin(storage::replica_is_sent_a_snapshot(play)),
    },
    Scene {
        bug: Bug::OutboxDropped,
        mistake: "a new leader drops its predecessor's pending cross-shard messages",
        promise: MEMBERS,
        within: MINUTE,
        size: Size { nodes: 4, shards: 16 },
        play: |play| Box::pin(leaders::leader_dies_with_an_errand(play)),
    },
    Scene {
        bug: Bug::IdsGoBack,
        mistake: "message ids move backward with a leader's clock",
        promise: SEQUENCE,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(leaders::clock_is_set_back(play)),
    },
    Scene {
        bug: Bug::IdsCollide,
        mistake: "message ids consist of a leader's clock and a counter, and repeat when the clock is set back",
        promise: DURABLE,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(leaders::clock_tells_a_time_twice(play)),
    },
    Scene {
        bug: Bug::SubscriptionSkips,
        mistake: "a subscription skips events while it switches leaders",
        promise: DELIVERY,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(leaders::source_goes_away(play)),
    },
    Scene {
        bug: Bug::DeletedDeviceWrites,
        mistake: "a deleted device can still write",
        promise: DEVICES,
        within: AT_ONCE,
        size: SMALL,
        play: |play| Box::pin(clients::device_is_deleted(play)),
    },
    Scene {
        bug: Bug::SplitLosesDedupe,
        mistake: "a split leaves all idempotency records in the old shard",
        promise: KEYS,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(splits::request_is_repeated_after_a_split(play)),
    },
    Scene {
        bug: Bug::LeaseNeverExpires,
        mistake: "the connections of a dead node never expire",
        promise: oracle::presence::PROMISE,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(presence::gateway_dies(play)),
    },
    Scene {
        bug: Bug::NoticeNotForwarded,
        mistake: "a replica does not forward presence to its subscribers",
        promise: oracle::presence::PROMISE,
        within: MINUTE,
        size: Size { nodes: 7, shards: 1 },
        play: |play| Box::pin(presence::users_connect(play)),
    },
    Scene {
        bug: Bug::DropBeforeUpload,
        mistake: "old messages are dropped from the replicas before their segment is stored",
        promise: DURABLE,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(cold::upload_fails(play)),
    },
    Scene {
        bug: Bug::CutOffKeepsDevices,
        mistake: "a node that is cut off keeps its devices connected",
        promise: oracle::starvation::PROMISE,
        within: MINUTE,
        size: SMALL,
        play: |play| Box::pin(starvation::follower_is_cut_off(play)),
    },
    Scene {
        bug: Bug::ResumeSkipsThread,
        mistake: "a resume skips a thread that has changed since the device last connected",
        promise: oracle::waking::PROMISE,
        within: AT_ONCE,
        size: SMALL,
        play: |play| Box::pin(clients::phone_wakes(play)),
    },
    Scene {
        bug: Bug::FalseMatch,
        mistake: "a follower acknowledges entries that contradict its committed log",
        promise: oracle::rollback::quorum::PROMISE,
        within: Duration::from_mins(2),
        size: SMALL,
        play: |play| Box::pin(rollback::contradicted_follower_returns(play)),
    },
    Scene {
        bug: Bug::MarkLost,
        mistake: "a user's shard loses the mark of a dormant thread that has changed",
        promise: oracle::waking::PROMISE,
        within: Duration::from_mins(2),
        size: SMALL,
        play: |play| Box::pin(clients::dormant_thread_changes(play)),
    },
];

/// The scene that shows a mistake.
#[must_use]
pub fn scene(bug: Bug) -> Option<&'static Scene> {
    SCENES.iter().find(|scene| scene.bug == bug)
}

/// Why a scene proves nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unproven {
    /// Nodes that were told to make the mistake did not say so: they are a build for operators.
    NoMistake,
    /// It broke off.
    BrokeOff(String),
    /// The promise was not found broken; these were.
    Missed(Vec<Violation>),
    /// It was, and took so long.
    Late(Duration),
    /// Sound nodes were found to have broken promises.
    Falsely(Vec<Violation>),
}

impl fmt::Display for Unproven {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |violations: &[Violation]| {
            violations.iter().fold(String::new(), |all, one| all + "\n  " + &one.to_string())
        };
        match self {
            Self::NoMistake => {
                f.write_str("this binary does not support bug injection: use one built without --release")
            }
            Self::BrokeOff(why) => write!(f, "the test aborted: {why}"),
            Self::Missed(others) => write!(f, "the bug was not detected{}", list(others)),
            Self::Late(after) => write!(f, "the bug was detected too late, after {:.1} s", after.as_secs_f64()),
            Self::Falsely(violations) => write!(f, "invariants were violated without the bug{}", list(violations)),
        }
    }
}

impl Scene {
    /// Plays it with nodes that make the mistake: how the right promise was found broken, and after how long. Logs are kept.
    ///
    /// # Errors
    /// [`Unproven`].
    pub fn catches(&self, logs: &Path) -> Result<(Violation, Duration), Unproven> {
        let (violations, took) = self.perform(vec![(ENV, self.bug.name().into())], logs)?;
        match violations.iter().find(|violation| violation.invariant == self.promise) {
            None => Err(Unproven::Missed(violations)),
            Some(_) if took > self.within => Err(Unproven::Late(took)),
            Some(found) => Ok((found.clone(), took)),
        }
    }

    /// Plays it with sound nodes.
    ///
    /// # Errors
    /// [`Unproven`].
    pub fn passes(&self, logs: &Path) -> Result<(), Unproven> {
        let (violations, _) = self.perform(Environment::new(), logs)?;
        if violations.is_empty() { Ok(()) } else { Err(Unproven::Falsely(violations)) }
    }

    /// The promises that were broken, and how long that took to find out.
    fn perform(&self, environment: Environment, logs: &Path) -> Result<(Vec<Violation>, Duration), Unproven> {
        let has_bug = !environment.is_empty();
        let performed = testbed::visit(self.size, environment, logs, async |testbed| {
            let says =
                |node| std::fs::read_to_string(testbed.cluster.node_directory(node).join("log")).unwrap_or_default();
            if has_bug && !testbed.cluster.nodes().all(|node| says(node).contains(ENV)) {
                return None;
            }
            let mut play = Play::new(testbed);
            (self.play)(&mut play).await;
            Some((oracle::judge(&play.record), play.clock.now().since(Tick::default())))
        });
        performed.map_err(Unproven::BrokeOff)?.ok_or(Unproven::NoMistake)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_mistake_has_a_scene_and_breaks_a_promise_that_is_checked() {
        for bug in Bug::ALL {
            let scene = scene(bug).expect("there is one");
            assert!(oracle::INVARIANTS.iter().any(|(promise, _)| *promise == scene.promise), "{bug}");
        }
    }
}
