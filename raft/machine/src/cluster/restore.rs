//! Restore of a shard's rows from a backup.
//!
//! Owns: what becomes of each row, and how far a shard is with them.
//! Must not know: where the rows come from, other shards.
//! Invariants: only a shard in which nothing ever happened takes rows, each once and in their order, and takes nothing else
//! until all are there and are those of the backup. Shards were backed up one by one, so that one may know what another
//! does not; afterwards they agree, since what one shard keeps of another is not taken from the backup, but told anew:
//!
//! - users' indexes are empty, and every thread tells who is in it and who was (the outbox, to which that is nothing new);
//! - what threads know of users (devices, which of them may not write, whom they keep away) comes with the answer.
//!
//! What was counted after the backup is lost here, but not where it was told: on devices, and in other shards. So event
//! numbers and versions go on beyond any that can have been given. One-time keys may have been given as well, so none is
//! taken in, and their device has to begin a new registration.

use super::history::number_floor;
use crate::cluster::rows::cold_numbers::ColdNumbersKey;
use crate::cluster::rows::cold_shard::ColdShardKey;
use crate::devices::rows::device::{DeviceKey, DeviceRow, Pool};
use crate::devices::rows::member_access::MemberAccessKey;
use crate::devices::rows::member_devices::MemberDevicesKey;
use crate::devices::rows::prekey::PrekeyKey;
use crate::devices::rows::spent::SpentKey;
use crate::engine::apply::Outcome;
use crate::engine::outbox::{self, Word};
use crate::engine::rows::key::Key;
use crate::engine::rows::outbox::OutboxRowKey;
use crate::engine::rows::shard::{Load, ShardKey, ShardRow};
use crate::engine::rows::{self, families};
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use crate::messages::rows::client_seq::ClientSeqKey;
use crate::moderation::retention_delay;
use crate::moderation::rows::cluster_retention::ClusterRetentionKey;
use crate::moderation::rows::thread_retention::ThreadRetentionKey;
use crate::tenants::rows::tenant_retention::TenantRetentionKey;
use crate::threads::rows::begun_thread::BegunThreadKey;
use crate::threads::rows::departure::DepartureKey;
use crate::threads::rows::former_thread::FormerThreadKey;
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::threads::rows::member::{MemberKey, MemberRow};
use crate::threads::rows::member_snapshot_due::MemberSnapshotDueKey;
use crate::threads::rows::recent_thread::RecentThreadKey;
use crate::threads::rows::user_thread::UserThreadKey;
use crate::users::rows::user::{UserKey, UserRow};
use bytes::Bytes;
use messenger_proto::command::{AllBarrier, Command, OutboxBarrier, Reply, ReplyBody};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Millis, Seq};
use messenger_proto::restore::{LoadRows, Loaded, Row, Rows, Whole, chain};
use messenger_proto::wire::Wire;

/// So far the clocks of the old and the new cluster may be apart.
const CLOCKS_APART_MS: u64 = 60_000;

/// Whether the shard has all rows of a backup.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn is_restored(tables: &dyn Tables) -> Result<bool, TableError> {
    Ok(rows::get(tables, &ShardKey)?.is_some_and(|shard| shard.load.is_some() && !shard.lacks_rows()))
}

/// The response to a query while rows are missing. A caller would treat any other response as a fact, such as a deleted message.
#[must_use]
pub fn still_restoring() -> Refusal {
    Refusal::new(ErrorCode::Unavailable, "the shard is being restored from a backup")
}

impl Rule for LoadRows {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        load(step, self)
    }
}

/// Takes rows, and says how far the shard is. Being asked is enough for it to begin: from then on it takes nothing else, such as
/// what other shards have to tell it that are done.
fn load(step: &mut Step<'_>, op: &LoadRows) -> Result<Outcome, Stop> {
    let mut load = match step.shard.load.clone() {
        Some(load) if load.backup == op.backup => load,
        Some(_) => return refuse(ErrorCode::Conflict, "the shard already contains all or part of a different backup"),
        None if step.is_first() => begin(step, op),
        None => return refuse(ErrorCode::Conflict, "the shard already has data"),
    };
    if !has_all(&load) {
        take_in(step, op, &mut load)?;
        // Also when none of the rows is kept.
        step.shard.load = Some(load.clone());
        let shard = step.shard.clone();
        step.put(&ShardKey, &shard);
    }
    Ok(answer(&load, load.whole && op.settled))
}

fn has_all(load: &Load) -> bool {
    load.whole || load.followed.as_ref().is_some_and(|followed| followed.is_loaded)
}

fn answer(load: &Load, waits: bool) -> Outcome {
    let body = ReplyBody::Loaded(Loaded { rows: load.rows, whole: has_all(load) });
    let barrier = waits.then_some(OutboxBarrier::All(AllBarrier {}));
    Outcome { reply: Reply { replayed: false, body, barrier }, reference: None }
}

fn begin(step: &mut Step<'_>, op: &LoadRows) -> Load {
    let skip = numbers_since(if step.has(Feature::Timelines) { Millis(0) } else { op.made_at }, step.now);
    step.shard.ahead = step.shard.ahead.max(skip);
    Load { skip, ..Load::new(op.backup) }
}

/// No less than can have been counted of anything since then.
pub(super) fn numbers_since(then: Millis, now: Millis) -> u64 {
    number_floor(Millis(now.0.saturating_sub(then.0).saturating_add(CLOCKS_APART_MS)))
}

/// The value from which a restored counter continues. The sum of version 11 could be lower than that of an earlier restore.
fn advanced(step: &Step<'_>, counter: u64, skip: u64) -> u64 {
    if step.has(Feature::Timelines) { counter.saturating_add(1).max(skip) } else { counter.saturating_add(skip) }
}

fn take_in(step: &mut Step<'_>, op: &LoadRows, load: &mut Load) -> Result<(), Stop> {
    let Ok(Rows { rows }) = Rows::decode_from(op.rows.clone()) else {
        return refuse(ErrorCode::InvalidRequest, "the rows can't be read");
    };
    let Some(known) = load.rows.checked_sub(op.after) else {
        return refuse(ErrorCode::Conflict, "earlier rows are missing");
    };
    for row in rows.into_iter().skip(usize::try_from(known).unwrap_or(usize::MAX)) {
        load.digest = chain(load.digest, &row.key, &row.value);
        load.rows = load.rows.saturating_add(1);
        if let Err(error) = families::check(&row.key, row.value.clone()) {
            return refuse(ErrorCode::InvalidRequest, &format!("cannot read a row of the backup: {error}"));
        }
        // A standby applies the primary's log to these rows, so it stores them unchanged.
        match &mut load.followed {
            Some(followed) if row.key.first() == Some(&ShardKey::TAG) => {
                followed.row = Bytes::copy_from_slice(&row.value);
            }
            Some(_) => step.put_raw(row.key.to_vec(), row.value),
            None => put(step, load.skip, row)?,
        }
    }
    if let Some(Whole { rows, digest }) = op.whole {
        if (rows, digest) != (load.rows, load.digest) {
            return refuse(ErrorCode::Conflict, "the restored rows do not match the backup");
        }
        if let Some(followed) = &mut load.followed {
            followed.is_loaded = true;
            return Ok(());
        }
        load.whole = true;
        load.unconfirmed = !step.is_version_10();
        crate::organization::groups::work::restored(step)?;
    }
    Ok(())
}

/// Puts a row as it is to go on from.
fn put(step: &mut Step<'_>, skip: u64, row: Row) -> Result<(), Stop> {
    let Row { key, value } = row;
    match key.first().copied() {
        // Rows that are rebuilt, keys that may have been handed out, and resume ids, which must not outlast their cluster.
        Some(
            OutboxRowKey::TAG
            | MemberSnapshotDueKey::TAG
            | UserThreadKey::TAG
            | RecentThreadKey::TAG
            | rows::dormant_member::DormantMemberKey::TAG
            | rows::dormant_summary::DormantSummaryKey::TAG
            | rows::changed_threads::ChangedThreadsKey::TAG
            | rows::dormant_listing::DormantListingKey::TAG
            | rows::dormant_unread::DormantUnreadKey::TAG
            | FormerThreadKey::TAG
            | DepartureKey::TAG
            | BegunThreadKey::TAG
            | MemberDevicesKey::TAG
            | rows::channel_subscriber::ChannelSubscriberKey::TAG
            | MemberAccessKey::TAG
            | ColdShardKey::TAG
            | rows::escrowed_secrets::EscrowedSecretsKey::TAG
            | PrekeyKey::TAG
            | rows::revisions::RevisionsKey::TAG
            | SpentKey::TAG,
        ) => {}
        Some(ShardKey::TAG) => {
            let was = rows::decode::<ShardKey>(value)?;
            step.shard.ahead = advanced(step, was.ahead, step.shard.ahead);
            go_on(&mut step.shard, was);
        }
        Some(HeadKey::TAG) => {
            let mut head = HeadRow { tracked: Vec::new(), dormancy: None, ..rows::decode::<HeadKey>(value)? };
            head.skip_to(Seq(advanced(step, head.seq.0, skip)));
            step.put(&HeadKey::decode(&key)?, &head);
        }
        Some(MemberKey::TAG) => {
            let (member, row) = (MemberKey::decode(&key)?, rows::decode::<MemberKey>(value)?);
            tell(step, &member, &row)?;
            step.put(&member, &row);
        }
        Some(ClientSeqKey::TAG) => {
            crate::imports::restore_author(step, &ClientSeqKey::decode(&key)?)?;
            step.put_raw(key.to_vec(), value);
        }
        Some(ColdNumbersKey::TAG) => {
            let ColdNumbersKey { thread, user, device, up_to } = ColdNumbersKey::decode(&key)?;
            crate::imports::restore_author(step, &ClientSeqKey { thread, user, device, client_seq: up_to })?;
            step.put_raw(key.to_vec(), value);
        }
        Some(ClusterRetentionKey::TAG | ThreadRetentionKey::TAG) => retention_delay::restore_row(step, &key, value)?,
        Some(TenantRetentionKey::TAG) => crate::tenants::max_age::restore_row(step, &key, value)?,
        Some(UserKey::TAG) => {
            let user = rows::decode::<UserKey>(value)?;
            step.put(&UserKey::decode(&key)?, &known_anew(step, &user, skip));
        }
        Some(DeviceKey::TAG) => {
            let device = rows::decode::<DeviceKey>(value)?;
            step.put(&DeviceKey::decode(&key)?, &without_keys(device));
        }
        _ => step.put_raw(key.to_vec(), value),
    }
    Ok(())
}

/// The shard's time and its sweep go on from where they were. Its extent is dropped, because the splits that it names belong to
/// the old cluster.
fn go_on(shard: &mut ShardRow, was: ShardRow) {
    if was.last > shard.last {
        (shard.last, shard.counter) = (was.last, was.counter);
    }
    (shard.swept_to, shard.sweep_at) = (was.swept_to, was.sweep_at);
    (shard.keyed_bucket, shard.minted_bucket) = (was.keyed_bucket, was.minted_bucket);
    shard.last_bucket = was.last_bucket;
    shard.version = shard.version.max(was.version);
    shard.has_webhooks = was.has_webhooks;
    shard.has_cold = was.has_cold;
    shard.usernames_from = was.usernames_from;
}

/// Leaves word to the user's shard of how the user stands here. Its number is that of no event, so that it says nothing of
/// when the user joined.
fn tell(step: &mut Step<'_>, member: &MemberKey, row: &MemberRow) -> Result<(), Stop> {
    let head = rows::expect(&step.rows, &HeadKey { thread: member.thread })?;
    let word = if row.present() { Word::Joined { requested: row.is_request() } } else { Word::Left };
    outbox::post(step, member.thread, head.seq, &member.user, word);
    Ok(())
}

/// A user in no thread yet, of whom every thread will take what it is told.
fn known_anew(step: &Step<'_>, user: &UserRow, skip: u64) -> UserRow {
    let later = |version: u64| if version == 0 { 0 } else { advanced(step, version, skip) };
    UserRow {
        snapshot_version: later(user.snapshot_version),
        devices_version: later(user.devices_version),
        profile_version: later(user.profile_version),
        is_service: user.is_service,
        is_tracked: user.is_tracked,
        ..UserRow::default()
    }
}

/// A device that can be written to by its lasting keys, until it publishes new ones.
pub(crate) fn without_keys(device: DeviceRow) -> DeviceRow {
    let emptied = |pool: &Pool| Pool { used: pool.used, ..Pool::default() };
    let (one_time, pq_one_time) = (emptied(&device.one_time), emptied(&device.pq_one_time));
    DeviceRow { one_time, pq_one_time, given_up: true, ..device }
}
