//! A trickle of messages that keeps every shard active during the benchmark of a day.
//!
//! A shard stops its heartbeats after five seconds without a write, which does not happen in a cluster with many users. Without the
//! pulse, the idle rate would omit the heartbeats, and the few users of a phase would be charged for them.
//!
//! Owns: the threads of the pulse, and its rate.
//! Must not know: the phases, or the users who wake.
//! Invariants: the rate is constant. With up to eight shards of equal size, each receives a message at least every four seconds.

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

/// The slots are divided into this many ranges, and one thread in each receives the messages.
const RANGES: u16 = 16;
const INTERVAL: Duration = Duration::from_millis(250);
/// The most threads that are created. On average, 54 cover all ranges.
const THREADS_MAX: usize = 256;

pub(super) struct Pulse {
    rest: Rest,
    threads: BTreeMap<u16, ThreadId>,
}

impl Pulse {
    pub(super) async fn create(load: &DayLoad) -> Result<Self, FleetError> {
        let run = run_name();
        let (rest, mut threads) = (clients(load, &user(&run, "p", 0), 0)?.0, BTreeMap::new());
        let body = json!({"type": "GROUP", "participants": [user(&run, "p", 1).as_str()]});
        for _ in 0..THREADS_MAX {
            let thread = post(&rest, "/v1/threads", &body).await?.parse().map_err(unexpected)?;
            threads.insert(Slot::of_thread(thread).get() / (SLOT_COUNT / RANGES), thread);
            if threads.len() == usize::from(RANGES) {
                break;
            }
        }
        Ok(Self { rest, threads })
    }

    /// Sends until a message fails.
    pub(super) async fn run(&self) -> FleetError {
        let mut ticks = interval(INTERVAL);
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
