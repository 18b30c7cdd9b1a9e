//! Delivery of a frame to a user whose connections may be missing from the registry.
//!
//! After a node fails, the new leader of the user's shard starts with an empty registry, and the node's devices reconnect elsewhere.
//!
//! Owns: how long a frame waits for those connections, and the memory that waiting frames use.
//! Must not know: what a frame contains.
//! Invariants: a device that has accepted a frame is not sent it again. The caller waits only for the first round, so its response
//! time does not reveal whether the user is online. A waiting frame is not a job, because its text must not be stored.

use super::{Connections, PUSH_WITHIN};
use bytes::Bytes;
use futures_util::future::join_all;
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::rpc::{NodeCall, PushFrame};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// The total size of the frames that wait on one node. Beyond it, a frame has only its first round.
pub(super) const HELD_BYTES_MAX: usize = 16 << 20;
/// What a waiting frame counts in addition to its length, which limits their number.
const OVERHEAD_BYTES: usize = 8 << 10;
/// When the further rounds begin, in seconds after the first.
const ROUNDS_AT: [u64; 8] = [1, 2, 4, 6, 10, 15, 20, 30];

struct HeldFrame {
    connections: Connections,
    user: UserId,
    awaited: Option<DeviceId>,
    members: Bytes,
    reached: Vec<DeviceId>,
}

impl HeldFrame {
    /// Sends the frame to the connected devices that lack it. Returns whether the delivery is complete.
    async fn round(&mut self, deadline: Instant) -> bool {
        let Ok(mut found) = self.connections.locate(&self.user, deadline).await else { return false };
        found.connections.retain(|connection| !self.reached.contains(&connection.device));
        let (deadline, mut pushes) = (deadline.min(Instant::now() + PUSH_WITHIN), Vec::new());
        for connection in &found.connections {
            let frame = PushFrame { connections: vec![connection.clone()], members: self.members.clone() };
            pushes.push(self.connections.hand_over(connection.node, NodeCall::PushFrame(frame), deadline));
        }
        let mut is_complete = !found.is_partial;
        for (result, connection) in join_all(pushes).await.into_iter().zip(found.connections) {
            is_complete &= result.is_ok();
            self.reached.extend(result.is_ok().then_some(connection.device));
        }
        is_complete && self.reached.iter().any(|device| self.awaited.as_ref().is_none_or(|awaited| awaited == device))
    }

    async fn repeat(mut self) {
        let began = Instant::now();
        for seconds in ROUNDS_AT {
            sleep_until(began + Duration::from_secs(seconds)).await;
            if self.round(Instant::now() + PUSH_WITHIN).await {
                return;
            }
        }
    }
}

impl Connections {
    /// Sends a frame to the realtime connections of a user, and returns whether any accepted it. It continues in the background
    /// until the registry is complete and the `awaited` device, or else any device, has the frame.
    pub(crate) async fn push_and_hold(
        &self,
        (user, awaited): (UserId, Option<DeviceId>),
        members: Bytes,
        deadline: Instant,
    ) -> bool {
        let bytes = u32::try_from(members.len() + OVERHEAD_BYTES).unwrap_or(u32::MAX);
        let mut frame = HeldFrame { connections: self.clone(), user, awaited, members, reached: Vec::new() };
        let is_complete = frame.round(deadline).await;
        let is_accepted = !frame.reached.is_empty();
        if !is_complete && let Ok(permit) = Arc::clone(&self.held).try_acquire_many_owned(bytes) {
            messenger_erased::spawn(async move {
                frame.repeat().await;
                drop(permit);
            });
        }
        is_accepted
    }
}
