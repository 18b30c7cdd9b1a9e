//! A trickle of messages that keeps every shard active during the benchmark of a day.
//!
//! A shard stops its heartbeats after five seconds without a write, which does not happen in a cluster with many users. Without the
//! pulse, the idle rate would omit the heartbeats, and the few users of a phase would be charged for them.
//!
//! Owns: the threads of the pulse, and its rate.
//! Must not know: the phases, or the users who wake.
//! Invariants: the rate is constant. If the shards are of equal size, each receives a message every four seconds.

use super::DayLoad;
use super::device::{clients, message};
use super::population::ThreadKind;
use crate::fleet::{FleetError, run_name, user};
use crate::inbox::{post, unexpected};
use messenger_client::Rest;
use messenger_proto::ids::ThreadId;
use messenger_proto::slot::{SLOT_COUNT, Slot};
use serde_json::json;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{MissedTickBehavior, interval};

/// How often each shard receives a message.
const PERIOD: Duration = Duration::from_secs(4);
/// The most threads that are created for each shard. With 108 shards, about 11 per shard are needed on average.
const THREADS_PER_SHARD_MAX: u32 = 32;

pub(super) struct Pulse {
    rest: Rest,
    threads: BTreeMap<u32, ThreadId>,
}

impl Pulse {
    pub(super) async fn create(load: &DayLoad) -> Result<Self, FleetError> {
        let run = run_name();
        let (rest, mut threads) = (clients(load, &user(&run, "p", 0), 0)?.0, BTreeMap::new());
        let body = json!({"type": "GROUP", "participants": [user(&run, "p", 1).as_str()]});
        let shards = u32::from(load.shards);
        for _ in 0..THREADS_PER_SHARD_MAX * shards {
            let thread = post(&rest, "/v1/threads", &body).await?.parse().map_err(unexpected)?;
            // The boundaries of shards are rounded, so only the middle half of each range is certain to be in its shard.
            let quarter = u32::from(Slot::of_thread(thread).get()) * 4 * shards / u32::from(SLOT_COUNT);
            if matches!(quarter % 4, 1 | 2) {
                threads.insert(quarter / 4, thread);
            }
            if threads.len() == usize::from(load.shards) {
                break;
            }
        }
        Ok(Self { rest, threads })
    }

    /// Sends until a message fails.
    pub(super) async fn run(&self) -> FleetError {
        let mut ticks = interval(PERIOD / self.threads.len().max(1) as u32);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        for (client_seq, thread) in (0..).zip(self.threads.values().cycle()) {
            ticks.tick().await;
            let (path, body) = (format!("/v1/threads/{thread}/messages"), message(ThreadKind::Group, client_seq));
            if let Err(error) = post(&self.rest, &path, &body).await {
                return error;
            }
        }
        unexpected("the pulse has no threads")
    }
}
