//! Use cases of a realtime connection.
//!
//! Owns: the queries and commands that a connection needs in order to start, catch up and acknowledge.
//! Must not know: sockets, frames, or when a failed request is retried.

use crate::actor::idempotency::Origin;
use futures_util::future::join_all;
use messenger_proto::command::{Acknowledge, Acknowledgement, Bearer};
use messenger_proto::dormancy::OmitDormant;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{DeviceId, Millis, ThreadId, UserId};
use messenger_proto::keys::{DeviceStatusQuery, ListDevice};
use messenger_proto::limits::DEPARTURE_RETENTION;
use messenger_proto::query::{ResumeAnswer, ResumeFrom, ResumeQuery};
use messenger_proto::request::{CommandHeader, ShardQuery};
use messenger_proto::service_accounts::SharedThreadsQuery;
use messenger_proto::slot::Slot;
use messenger_proto::user_state::{SetResumeId, UserStateAnswer, UserStateQuery, WakeAnswer, WakeQuery};
use messenger_router::{Group, Router};
use tokio::time::Instant;

/// Reads what a session needs from its user's shard. The threads include those that the user left within [`DEPARTURE_RETENTION`]
/// before `now`.
///
/// # Errors
/// The shard's refusal.
pub async fn user_state(
    router: &Router,
    user: UserId,
    device: DeviceId,
    dormant: Option<OmitDormant>,
    now: Millis,
    deadline: Instant,
) -> Result<Box<UserStateAnswer>, Refusal> {
    let retention = u64::try_from(DEPARTURE_RETENTION.as_millis()).unwrap_or(u64::MAX);
    let left_since = Some(Millis(now.0.saturating_sub(retention)));
    router.ask(UserStateQuery { user, left_since, accepted: false, device: Some(device), dormant }, deadline).await
}

/// Returns those of some threads that a user is in.
///
/// # Errors
/// The shard's refusal.
pub async fn own_threads(
    router: &Router,
    user: UserId,
    threads: Vec<ThreadId>,
    deadline: Instant,
) -> Result<Vec<ThreadId>, Refusal> {
    Ok(router.ask(SharedThreadsQuery { user, threads, accepted: false }, deadline).await?.threads)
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

/// Sets or clears the resume id of the bearer's device.
///
/// # Errors
/// The shard's refusal.
pub async fn set_resume_id(
    router: &Router,
    user: UserId,
    bearer: Bearer,
    id: Option<u64>,
    deadline: Instant,
) -> Result<(), Refusal> {
    let op = SetResumeId { user, device: bearer.device.clone(), id };
    let header = CommandHeader { id: Origin::minted().id, bearer: Some(bearer), ..CommandHeader::INTERNAL };
    router.run(header, op, deadline).await.map(drop)
}

/// Reads the stored events that a device missed in the threads of one shard. If the shard has split, the response omits the threads
/// of a half that fails.
///
/// # Errors
/// The shard's refusal.
pub async fn missed(router: &Router, query: ResumeQuery, deadline: Instant) -> Result<ResumeAnswer, Refusal> {
    Ok(read_missed(router, query, Extras::default(), deadline).await?.resumed)
}

/// What a resume returns in addition to the events. The fields are those of [`WakeQuery`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Extras {
    /// The most contacts per shard.
    pub contacts_max: u32,
    /// Requests the idle threads.
    pub active_ms: Option<u64>,
}

fn slot_of(from: &ResumeFrom) -> Slot {
    Slot::of_thread(from.thread)
}

async fn read_missed(
    router: &Router,
    query: ResumeQuery,
    extras: Extras,
    deadline: Instant,
) -> Result<WakeAnswer, Refusal> {
    let ResumeQuery { user, device, threads, last_seen, max_bytes } = query;
    let all = threads.len().max(1);
    let part = |threads: Vec<ResumeFrom>| {
        let max_bytes = (u64::from(max_bytes) * threads.len() as u64).div_ceil(all as u64) as u32;
        ResumeQuery { user: user.clone(), device: device.clone(), threads, last_seen, max_bytes }
    };
    let answers = if extras == Extras::default() {
        let plain = |resumed| WakeAnswer { resumed, contacts: Vec::new(), idle: Vec::new() };
        let answers = router.ask_grouped(threads, slot_of, part, deadline).await;
        answers.into_iter().map(|answer| answer.map(plain)).collect()
    } else {
        let Extras { contacts_max, active_ms } = extras;
        let wake = |threads: Vec<ResumeFrom>| WakeQuery { resume: part(threads), contacts_max, active_ms };
        router.ask_grouped(threads, slot_of, wake, deadline).await
    };
    let mut idle = Vec::new();
    let (mut resumed, mut gaps, mut contacts, mut failure) = (Vec::new(), Vec::new(), Vec::new(), None);
    for answer in answers {
        match answer {
            Ok(answer) => {
                resumed.extend(answer.resumed.threads);
                gaps.extend(answer.resumed.gaps);
                contacts.extend(answer.contacts);
                idle.extend(answer.idle);
            }
            Err(refusal) => failure = Some(refusal),
        }
    }
    match failure {
        Some(refusal) if resumed.is_empty() => Err(refusal),
        _ => Ok(WakeAnswer { resumed: ResumeAnswer { threads: resumed, gaps }, contacts, idle }),
    }
}

/// As [`missed`], and records the device's gaps in cold history. The response omits a thread whose gap could not be recorded.
///
/// # Errors
/// The shard's refusal.
pub async fn resume(
    router: &Router,
    query: ResumeQuery,
    extras: Extras,
    deadline: Instant,
) -> Result<WakeAnswer, Refusal> {
    let WakeAnswer { resumed, contacts, idle } = read_missed(router, query, extras, deadline).await?;
    let ResumeAnswer { mut threads, gaps } = resumed;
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
    Ok(WakeAnswer { resumed: ResumeAnswer { threads, gaps }, contacts, idle })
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
