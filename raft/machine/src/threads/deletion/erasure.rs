//! Erasure of a deleted thread.
//!
//! Owns: what is erased, in which order, and the size of a batch.
//! Must not know: whether the erasure is due or a legal hold applies.
//! Invariants: messages are erased as by a maximum age, which also covers their files, search entries and offloaded blocks. Afterward
//! the thread has only numbers, times, and the ids and settings of its former members, authors and mentioned users.

use crate::channels::directory;
use crate::engine::rows;
use crate::engine::rows::incoming_webhooks::IncomingWebhooksKey;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::thread_view::ThreadViewKey;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::Direction;
use crate::files::named_assets;
use crate::messages::rows::client_seq::ClientSeqKey;
use crate::messages::rows::event::{ERASED_EMOJI, EventKey};
use crate::messages::rows::message::MessageKey;
use crate::moderation::{retention, retention_delay};
use crate::tenants::rows::tenant_thread::TenantThreadKey;
use crate::threads::rows::ban::BanKey;
use crate::threads::rows::ban_count::BanCountKey;
use crate::threads::rows::deleted_member::DeletedMemberKey;
use crate::threads::rows::head::{Deletion, HeadKey, HeadRow};
use crate::threads::rows::membership_entry::MembershipEntryKey;
use crate::threads::rows::membership_usage::MembershipUsageKey;
use crate::threads::rows::thread::{ThreadKey, ThreadRow};
use crate::threads::rows::thread_invites::ThreadInvitesKey;
use crate::threads::rows::thread_policy::ThreadPolicyKey;
use crate::users::deletion::erase;
use messenger_proto::emoji::Emoji;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::ids::{ClientSeq, CommandId, DeviceId, Seq, ThreadId};
use messenger_proto::metadata::Metadata;
use messenger_proto::thread_policy::PolicyUpdate;

/// The number of rows, other than messages, that one command examines or deletes.
const ROWS_MAX: usize = 512;

fn of<K: Key>(thread: ThreadId) -> KeyRange {
    KeyWriter::of::<K>().thread(thread).range()
}

/// The rows that an erasure deletes entirely.
fn deleted_rows(thread: ThreadId) -> Vec<KeyRange> {
    vec![
        of::<DeletedMemberKey>(thread),
        of::<BanKey>(thread),
        of::<BanCountKey>(thread),
        of::<ThreadViewKey>(thread),
        of::<ThreadInvitesKey>(thread),
        of::<IncomingWebhooksKey>(thread),
        of::<MembershipEntryKey>(thread),
        of::<MembershipUsageKey>(thread),
    ]
}

/// The key ranges, other than those of messages and channel names, whose older versions can contain text of an erased thread.
#[must_use]
pub fn places_of_thread(thread: ThreadId) -> Vec<KeyRange> {
    let rewritten =
        [of::<ThreadKey>(thread), of::<ThreadPolicyKey>(thread), of::<EventKey>(thread), of::<ClientSeqKey>(thread)];
    deleted_rows(thread).into_iter().chain(rewritten).collect()
}

/// Executes one batch, and records the progress in `deletion`.
pub(super) fn advance(
    step: &mut Step<'_>,
    thread: ThreadId,
    deletion: &mut Deletion,
    command: CommandId,
) -> Result<(), Stop> {
    step.mute_webhooks();
    if deletion.blanked_to.is_none() {
        // Messages that a maximum age has erased still have their device and `client_seq`.
        retention::rewind(step, thread)?;
    }
    let blanked_to = deletion.blanked_to.get_or_insert(Seq(0));
    let messages = retention::erase_oldest(step, thread, command)?;
    messages.iter().try_for_each(|key| blank_tombstone(step, *key))?;
    if !messages.is_empty() || blank_events(step, thread, blanked_to)? || erase(step, deleted_rows(thread), ROWS_MAX)? {
        return Ok(());
    }
    let row = rows::expect(&step.rows, &ThreadKey { thread })?;
    named_assets::show(step, thread, row.picture.as_ref(), None)?;
    directory::remove(step, thread, &row);
    // Without a public visibility, the thread no longer holds a channel's name.
    let channel = row.channel.map(|_| crate::imports::UNPUBLISHED);
    let (title, description, picture, external_id) = (None, None, None, None);
    let row = ThreadRow { title, description, picture, external_id, channel, vacant_after: None, ..row };
    step.put(&ThreadKey { thread }, &row);
    step.delete(&ThreadPolicyKey { thread });
    retention_delay::clear_thread(step, thread)?;
    let head = step.head(thread)?;
    if let Some(tenant) = &head.tenant {
        step.delete(&TenantThreadKey::new(tenant, thread));
    }
    step.put(&HeadKey { thread }, &HeadRow { has_policy: false, ..head });
    deletion.is_erased = true;
    Ok(())
}

/// Removes the device from an erased message. It also deletes the row that deduplicates the send, which has a hash
/// of the content, and would make a send to a new thread with this id a duplicate.
fn blank_tombstone(step: &mut Step<'_>, key: MessageKey) -> Result<(), Stop> {
    let mut row = rows::expect(&step.rows, &key)?;
    let unknown = DeviceId::new("unknown").expect("the constant is a valid device id");
    let number = ClientSeqKey {
        thread: key.thread,
        user: row.meta.sender.clone(),
        device: std::mem::replace(&mut row.device, unknown),
        client_seq: std::mem::replace(&mut row.client_seq, ClientSeq(key.seq.0)),
    };
    if step.get(&number)?.is_some_and(|sent| sent.seq == key.seq) {
        step.delete(&number);
    }
    step.put(&key, &row);
    Ok(())
}

/// Removes the titles, descriptions, pictures, metadata and emoji from a batch of events. Returns whether more may follow.
fn blank_events(step: &mut Step<'_>, thread: ThreadId, blanked_to: &mut Seq) -> Result<bool, Stop> {
    let range = of::<EventKey>(thread).after(&EventKey { thread, seq: *blanked_to });
    let events = rows::collect::<EventKey>(&step.rows, &range, Direction::Forward, ROWS_MAX)?;
    let more = events.len() == ROWS_MAX;
    for (key, mut row) in events {
        *blanked_to = key.seq;
        match &mut row.body {
            ThreadEventBody::Created(created) => {
                let first = &mut created.thread;
                (first.title, first.description, first.picture, first.policy) = (None, None, None, None);
            }
            ThreadEventBody::Updated(updated) => {
                for change in [&mut updated.title, &mut updated.description, &mut updated.picture].into_iter().flatten()
                {
                    change.to = None;
                }
                if let Some(PolicyUpdate::Metadata(metadata)) = &mut updated.policy {
                    *metadata = Metadata::default();
                }
            }
            ThreadEventBody::Reacted(reacted) => {
                reacted.emoji = Emoji::new(ERASED_EMOJI).expect("the constant is a valid emoji");
            }
            _ => continue,
        }
        step.put(&key, &row);
    }
    Ok(more)
}
