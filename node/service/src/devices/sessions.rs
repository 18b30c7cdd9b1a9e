//! Use cases of a realtime connection.
//!
//! Owns: the queries and commands that a connection needs in order to start, catch up and acknowledge.
//! Must not know: sockets, frames, or when a failed request is retried.

use crate::actor::idempotency::Origin;
use crate::users::presence;
use futures_util::future::join_all;
use messenger_proto::command::{Acknowledge, Acknowledgement, Bearer};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::keys::{DeviceStatus, DeviceStatusQuery, ListDevice};
use messenger_proto::limits::DEPARTURE_RETENTION;
use messenger_proto::query::{
    BlocksAnswer, ResumeAnswer, ResumeFrom, ResumeQuery, UserThreadsAnswer, UserThreadsQuery,
};
use messenger_proto::request::{CommandHeader, ShardQuery};
use messenger_proto::slot::Slot;
use messenger_router::{Group, Router};
use tokio::time::Instant;

/// What a session reads from its user's shard.
pub struct UserState {
    /// See [`threads`].
    pub index: Result<UserThreadsAnswer, Refusal>,
    /// See [`device_status`].
    pub status: Result<DeviceStatus, Refusal>,
    /// The users whom the user blocks.
    pub blocks: Result<BlocksAnswer, Refusal>,
}

/// Reads a [`UserState`] with concurrent queries.
pub async fn user_state(
    router: &Router,
    user: &UserId,
    device: &DeviceId,
    now: Millis,
    deadline: Instant,
) -> UserState {
    let (index, status, blocks) = tokio::join!(
        threads(router, user.clone(), now, deadline),
        device_status(router, user.clone(), device.clone(), deadline),
        presence::blocks(router, user, deadline)
    );
    UserState { index, status, blocks }
}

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
    router.ask(DeviceStatusQuery { user, device, holder: None }, deadline).await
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

/// Reads the stored events that a device missed in the threads of one shard. If the shard has split, the response omits the threads
/// of a half that fails.
///
/// # Errors
/// The shard's refusal.
pub async fn missed(router: &Router, query: ResumeQuery, deadline: Instant) -> Result<ResumeAnswer, Refusal> {
    let ResumeQuery { user, device, threads, last_seen, max_bytes } = query;
    let all = threads.len().max(1);
    let part = |threads: Vec<ResumeFrom>| {
        let max_bytes = (u64::from(max_bytes) * threads.len() as u64).div_ceil(all as u64) as u32;
        ResumeQuery { user: user.clone(), device: device.clone(), threads, last_seen, max_bytes }
    };
    let (mut resumed, mut gaps, mut failure) = (Vec::new(), Vec::new(), None);
    for answer in router.ask_grouped(threads, |from| Slot::of_thread(from.thread), part, deadline).await {
        match answer {
            Ok(answer) => {
                resumed.extend(answer.threads);
                gaps.extend(answer.gaps);
            }
            Err(refusal) => failure = Some(refusal),
        }
    }
    match failure {
        Some(refusal) if resumed.is_empty() => Err(refusal),
        _ => Ok(ResumeAnswer { threads: resumed, gaps }),
    }
}

/// As [`missed`], and records the device's gaps in cold history. The response omits a thread whose gap could not be recorded.
///
/// # Errors
/// The shard's refusal.
pub async fn resume(router: &Router, query: ResumeQuery, deadline: Instant) -> Result<ResumeAnswer, Refusal> {
    let ResumeAnswer { mut threads, gaps } = missed(router, query, deadline).await?;
    let changes: Vec<_> = gaps.iter().filter(|gap| gap.rewinds || gap.opens.is_some()).cloned().collect();
    let updates: Vec<_> =
        changes.iter().map(|gap| router.run(CommandHeader::INTERNAL, gap.clone(), deadline)).collect();
    let results = join_all(updates).await;
    for (gap, result) in changes.iter().zip(results) {
        let Err(refusal) = result else { continue };
        threads.retain(|resumed| resumed.thread != gap.thread);
        if threads.is_empty() {
            return Err(refusal);
        }
    }
    Ok(ResumeAnswer { threads, gaps })
}

/// Records acknowledgements as one log entry in each of their shards. Repeating them changes nothing.
/// If they are holdable, a leader may wait for another command to share that entry.
pub async fn acknowledge(
    router: &Router,
    items: Vec<Acknowledgement>,
    is_holdable: bool,
    deadline: Instant,
) -> Vec<Group<Acknowledgement, ()>> {
    let header = || if is_holdable { CommandHeader::HOLDABLE } else { CommandHeader::INTERNAL };
    let command = |items| CommandHeader { id: Origin::minted().id, ..header() }.with(Acknowledge { items });
    router.run_grouped(items, |item| Slot::of_thread(item.thread), command, deadline).await
}
