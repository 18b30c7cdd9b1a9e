//! Reading threads from the rows of a backup, so that a running cluster can restore them.
//!
//! Owns: which rows belong to a thread or a message, and the size of a batch.
//! Must not know: where the rows are stored, or what the cluster has now.

use crate::channels::roster;
use crate::cold::Outlines;
use crate::devices::rows::envelopes::EnvelopesKey;
use crate::engine::rows;
use crate::engine::rows::key::{KeyRange, KeyWriter};
use crate::engine::rows::of_message::of_message;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::files::rows::asset::AssetKey;
use crate::messages::rows::message::{self, MessageKey};
use crate::messages::rows::vote::VoteKey;
use crate::moderation::rows::thread_retention::ThreadRetentionKey;
use crate::tenants::max_age;
use crate::threads::membership;
use crate::threads::rows::ban::BanKey;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::SeqRange;
use crate::threads::rows::membership_entry::MembershipEntryKey;
use crate::threads::rows::thread::ThreadKey;
use crate::threads::rows::thread_policy::ThreadPolicyKey;
use crate::threads::rows::user_thread::UserThreadKey;
use crate::users::rows::earlier_text::EarlierTextKey;
use crate::users::rows::seen_version::SeenVersionKey;
use bytes::Bytes;
use messenger_proto::asset::{AssetId, KeptAsset};
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::ids::{Seq, TenantId, ThreadId, UserId};
use messenger_proto::model::Role;
use messenger_proto::restore::Row;
use messenger_proto::thread_restore::{SAVED_MESSAGES_MAX, SavedMessage, SavedThread};
use messenger_proto::wire::Wire;
use messenger_text::channel_name;
use std::ops::{Bound, ControlFlow};

/// The size of a batch that has more than one message.
const BATCH_BYTES_MAX: usize = 512 << 10;
/// A poll with more votes returns closed, with only its counts.
const VOTES_MAX: usize = 2_000;
/// Further admins of an erased channel return as members.
const ADMINS_MAX: usize = 1_000;

/// Threads that an operator has named.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Choice {
    /// One thread.
    Thread(ThreadId),
    /// The channels outside tenants that have this name.
    Channel(String),
    /// The threads of which a user is a member.
    User(UserId),
    /// A tenant's threads.
    Tenant(TenantId),
}

/// The chosen threads that one shard lists.
///
/// # Errors
/// [`TableError`] when a row cannot be read.
pub fn find(tables: &dyn Tables, choice: &Choice) -> Result<Vec<ThreadId>, TableError> {
    match choice {
        Choice::Thread(thread) => Ok(Vec::from_iter(rows::get(tables, &HeadKey { thread: *thread })?.map(|_| *thread))),
        Choice::Tenant(tenant) => max_age::threads(tables, tenant, Bound::Unbounded, usize::MAX),
        Choice::User(user) => {
            let range = KeyWriter::of::<UserThreadKey>().slotted_user(user).range();
            let listed = rows::collect::<UserThreadKey>(tables, &range, Direction::Forward, usize::MAX)?;
            Ok(listed.into_iter().map(|(key, _)| key.thread).collect())
        }
        Choice::Channel(name) => {
            let name_of = |title: &str| channel_name(title.trim_start_matches('#'));
            let (name, all, mut found) = (name_of(name), KeyWriter::of::<ThreadKey>().range(), Vec::new());
            rows::scan::<ThreadKey>(tables, &all, Direction::Forward, |key, row| {
                let row = rows::decode::<ThreadKey>(Bytes::copy_from_slice(row))?;
                let is_channel = row.channel.is_some() && row.created_by.tenant_name().is_none();
                if is_channel && row.title.is_some_and(|title| name_of(&title) == name) {
                    found.push(key.thread);
                }
                Ok(ControlFlow::Continue(()))
            })?;
            Ok(found)
        }
    }
}

fn rows_in(tables: &dyn Tables, range: &KeyRange, limit: usize) -> Result<Vec<Row>, TableError> {
    let mut found = Vec::new();
    tables.scan(&range.from, &range.to, Direction::Forward, &mut |key, value| {
        found.push(Row { key: Bytes::copy_from_slice(key), value: Bytes::copy_from_slice(value) });
        if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(found)
}

/// A thread's settings; `None` if it does not exist or is deleted.
///
/// # Errors
/// [`TableError`] when a row cannot be read.
pub fn thread(tables: &dyn Tables, thread: ThreadId) -> Result<Option<SavedThread>, TableError> {
    let Some(head) = rows::get(tables, &HeadKey { thread })?.filter(|head| head.deletion.is_none()) else {
        return Ok(None);
    };
    let row = rows::expect(tables, &ThreadKey { thread })?;
    let policy = rows::get(tables, &ThreadPolicyKey { thread })?.filter(|_| head.has_policy);
    let admins = if head.channel {
        roster::places(tables, thread, Some(Role::Admin), None, ADMINS_MAX)?.into_iter().map(|it| it.user).collect()
    } else {
        let members = membership::members(tables, thread)?.into_iter();
        members.filter(|(_, row)| row.present() && row.role == Role::Admin).map(|(user, _)| user).collect()
    };
    let is_public = row.channel.is_some_and(|channel| channel.visibility == ChannelVisibility::Public);
    Ok(Some(SavedThread {
        public_creator: is_public.then(|| row.created_by.clone()),
        created_at: row.created_at,
        last_seq: head.seq,
        row: row.to_wire().into(),
        policy: policy.as_ref().map(Wire::to_wire).unwrap_or_default().into(),
        max_age_s: policy.and_then(|row| row.policy?.max_age_s),
        is_age_imposed: rows::get(tables, &ThreadRetentionKey { thread })?.is_some_and(|row| row.is_imposed),
        admins,
        bans: rows_in(tables, &KeyWriter::of::<BanKey>().thread(thread).range(), usize::MAX)?,
        has_membership_log: rows::any(tables, &KeyWriter::of::<MembershipEntryKey>().thread(thread).range())?,
    }))
}

/// The title of a saved thread, which is the name of a channel.
#[must_use]
pub fn title(saved: &SavedThread) -> Option<String> {
    rows::decode::<ThreadKey>(saved.row.clone()).ok()?.title
}

/// The next messages that have content. The batch is empty only at the end of the thread.
///
/// # Errors
/// [`TableError`] when a row cannot be read.
pub fn messages(tables: &dyn Tables, thread: ThreadId, after: Seq) -> Result<Vec<SavedMessage>, TableError> {
    let (range, mut keys) = (message::messages(thread, SeqRange { first: after.next(), last: Seq(u64::MAX) }), vec![]);
    rows::scan::<MessageKey>(&Outlines(tables), &range, Direction::Forward, |key, row| {
        if !message::meta_of(row)?.deleted {
            keys.push(key);
        }
        Ok(if keys.len() < SAVED_MESSAGES_MAX { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    })?;
    let pins = rows::expect(tables, &ThreadKey { thread })?.pins;
    let (mut batch, mut bytes) = (Vec::new(), 0);
    for key in keys {
        let (mut row, mut related) = (rows::expect(tables, &key)?, Vec::new());
        if let Some(poll) = row.extras.as_mut().and_then(|extras| extras.poll.as_mut()) {
            related = rows_in(tables, &of_message::<VoteKey>(key), VOTES_MAX + 1)?;
            if related.len() > VOTES_MAX {
                related.clear();
                poll.closed = true;
            }
        }
        if row.enveloped {
            related.extend(rows_in(tables, &of_message::<EnvelopesKey>(key), usize::MAX)?);
        }
        if row.earlier_versions {
            related.extend(rows_in(tables, &of_message::<SeenVersionKey>(key), usize::MAX)?);
            related.extend(rows_in(tables, &of_message::<EarlierTextKey>(key), usize::MAX)?);
        }
        let pin = pins.iter().find(|pinned| pinned.seq == key.seq).map(|pinned| pinned.pin.clone());
        let encoded = Bytes::from(row.to_wire());
        let saved =
            SavedMessage { seq: key.seq, sender: row.meta.sender, row: encoded, related, assets: row.assets, pin };
        bytes += saved.weight();
        if bytes > BATCH_BYTES_MAX && !batch.is_empty() {
            break;
        }
        batch.push(saved);
    }
    Ok(batch)
}

/// A file and then the thumbnail that the cluster made of it, as far as they exist.
///
/// # Errors
/// [`TableError`] when a row cannot be read.
pub fn file(tables: &dyn Tables, id: AssetId) -> Result<Vec<KeptAsset>, TableError> {
    let read = |id: AssetId| -> Result<Option<KeptAsset>, TableError> {
        let asset = rows::get(tables, &AssetKey { asset: id })?;
        Ok(asset.map(|asset| KeptAsset { id, asset: Box::new(asset) }).filter(|kept| kept.asset.is_whole()))
    };
    let Some(file) = read(id)? else { return Ok(Vec::new()) };
    let thumbnail = file.asset.about.thumbnail.filter(|_| file.asset.has_made).map(read).transpose()?.flatten();
    Ok(std::iter::once(file).chain(thumbnail).collect())
}
