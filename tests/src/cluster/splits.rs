//! Shard splits in a test cluster.
//!
//! Owns: the operator requests that start and observe splits, and the slot table that results.
//! Must not know: how a shard splits.

use super::Endpoints;
use super::operators::bearer;
use crate::device::number;
use crate::http::{Answer, Http};
use crate::wait;
use http::Method;
use messenger_proto::ids::ShardId;
use messenger_proto::split::{SlotTable, Split};
use serde_json::Value;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How long a split may take, including faults that leave no majority for a while.
const SPLIT_WITHIN: Duration = Duration::from_mins(3);
/// How long one node may take to respond before the next one is tried.
const ATTEMPT: Duration = Duration::from_secs(5);
/// The time between two requests for a split's state.
const POLL: Duration = Duration::from_millis(100);

impl Endpoints {
    /// One request to a node's admin listener; `None` if the node does not respond in time.
    pub async fn admin_request(&self, node: u16, method: Method, path: &str) -> Option<Answer> {
        let (http, operator) = (Http::new(self.admin_addr(node)), bearer("dana"));
        let headers = [("authorization", operator.as_str())];
        timeout(ATTEMPT, http.request(method, path, &headers, "")).await.ok()?.ok()
    }

    /// The response of `GET /admin/splits`, from the first node that gives one.
    ///
    /// # Panics
    /// When no node does in time.
    pub async fn splits(&self) -> Value {
        let deadline = Instant::now() + SPLIT_WITHIN;
        loop {
            for node in self.nodes() {
                let answer = self.admin_request(node, Method::GET, "/admin/splits").await;
                if let Some(answer) = answer.filter(|answer| answer.status == 200) {
                    return answer.json();
                }
            }
            assert!(Instant::now() < deadline, "no node lists the splits");
            sleep(POLL).await;
        }
    }

    /// The current slot table. The cluster's [`super::Size`] must give the number of shards before any split.
    ///
    /// # Panics
    /// When the splits do not form a table.
    pub async fn slot_table(&self) -> SlotTable {
        let field = |row: &Value, name| u32::try_from(number(row, name)).expect("shards and slots are small");
        let split = |row: &Value| Split {
            number: 0,
            parent: ShardId(field(row, "shard")),
            child: ShardId(field(row, "child")),
            at: field(row, "at"),
        };
        let splits: Vec<Split> = self.splits().await["completed"].as_array().into_iter().flatten().map(split).collect();
        SlotTable::new(self.size.shards as usize + splits.len(), &splits).expect("the splits form a slot table")
    }

    /// Requests a split at a slot through one node, and returns its state; `None` if the request should be repeated.
    ///
    /// # Panics
    /// When the request is rejected as invalid.
    pub async fn request_split(&self, node: u16, shard: u32, at: u16) -> Option<Value> {
        let answer = self.admin_request(node, Method::POST, &format!("/admin/shards/{shard}/split?at={at}")).await?;
        (!matches!(answer.status.as_u16(), 409 | 503)).then(|| answer.expect(200))
    }

    /// Requests a split at a slot through one node after another until it is done, and returns the new shard.
    ///
    /// # Panics
    /// When that takes too long.
    pub async fn split_at(&self, shard: u32, at: u16) -> u32 {
        let (deadline, mut last) = (Instant::now() + SPLIT_WITHIN, Value::Null);
        loop {
            for node in self.nodes() {
                last = self.request_split(node, shard, at).await.unwrap_or(last);
                if last["state"] == "done" {
                    return u32::try_from(number(&last, "child")).expect("shard ids are small");
                }
                assert!(Instant::now() < deadline, "shard {shard} did not split at slot {at}: {last}");
                sleep(POLL).await;
            }
        }
    }

    /// The slot that divides a shard in half.
    pub async fn middle_of(&self, shard: u32) -> u16 {
        let slots = wait::eventually("the shard is in the slot table", async || {
            Some(self.slot_table().await.slots_of(ShardId(shard))).filter(|slots| !slots.is_empty())
        });
        let slots = slots.await;
        slots.start.midpoint(slots.end)
    }

    /// Splits a shard in half, and returns the new shard.
    pub async fn split(&self, shard: u32) -> u32 {
        self.split_at(shard, self.middle_of(shard).await).await
    }
}
