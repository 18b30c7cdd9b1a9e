//! Use cases of a realtime connection.
//!
//! Owns: the queries and commands that a connection needs in order to start, catch up and acknowledge.
//! Must not know: sockets, frames, or when a failed request is retried.

use super::idempotency::Origin;
use messenger_proto::command::{Acknowledge, Acknowledgement, Bearer};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{DeviceId, Millis, ShardId, UserId};
use messenger_proto::keys::{DeviceStatusQuery, ListDevice};
use messenger_proto::limits::DEPARTURE_RETENTION;
use messenger_proto::query::{ResumeQuery, UserThreadsQuery};
use messenger_proto::request::{CommandHeader, ShardQuery};
use messenger_proto::slot::Slot;
use messenger_router::Router;
use tokio::time::Instant;

/// Returns the user's threads, including those that the user left within [`DEPARTURE_RETENTION`] before `now`.
///
/// # Errors
/// The shard's refusal.
pub async fn threads(
    router: &Router,
    user: UserId,
    now: Millis,
    deadline: Instant,
) -> Result<<UserThreadsQuery as ShardQuery>::Answer, Refusal> {
    let retention = u64::try_from(DEPARTURE_RETENTION.as_millis()).unwrap_or(u64::MAX);
    let left_since = Some(Millis(now.0.saturating_sub(retention)));
    router.ask(UserThreadsQuery { user, left_since, accepted: false }, deadline).await
}

/// Returns whether a device is listed, deleted or suspended.
///
/// # Errors
/// The shard's refusal.
pub async fn device_status(
    router: &Router,
    user: UserId,
    device: DeviceId,
    deadline: Instant,
) -> Result<<DeviceStatusQuery as ShardQuery>::Answer, Refusal> {
    router.ask(DeviceStatusQuery { user, device }, deadline).await
}

/// Adds the bearer's device to the user's device list.
///
/// # Errors
/// The shard's refusal.
pub async fn list_device(router: &Router, user: UserId, bearer: Bearer, deadline: Instant) -> Result<(), Refusal> {
    let op = ListDevice { user, device: bearer.device.clone() };
    let header = CommandHeader { id: Origin::minted().id, bearer: Some(bearer), ..CommandHeader::INTERNAL };
    router.run(header, op, deadline).await.map(drop)
}

/// Reads the stored events that a device missed in the threads of one shard.
///
/// # Errors
/// The shard's refusal.
pub async fn resume(
    router: &Router,
    shard: ShardId,
    query: ResumeQuery,
    deadline: Instant,
) -> Result<<ResumeQuery as ShardQuery>::Answer, Refusal> {
    let response = router.ask_each(vec![(shard, query)], deadline).await.pop();
    response.unwrap_or_else(|| Err(Refusal::new(ErrorCode::Internal, "The shard returned no response to a query.")))
}

/// Records acknowledgements as one log entry. All of them must be for threads of the same shard. Repeating them changes nothing.
///
/// # Errors
/// The shard's refusal.
pub async fn acknowledge(router: &Router, items: Vec<Acknowledgement>, deadline: Instant) -> Result<(), Refusal> {
    let Some(slot) = items.first().map(|item| Slot::of_thread(item.thread)) else { return Ok(()) };
    let header = CommandHeader { id: Origin::minted().id, ..CommandHeader::INTERNAL };
    router.run_at(slot, header, Acknowledge { items }, deadline).await.map(drop)
}
