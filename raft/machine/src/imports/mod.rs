//! History that is imported from other products.
//!
//! Owns: creating and publishing imported threads, and the rules that an import runs in users' shards.
//! Must not know: archive formats, or how messages are assigned to threads.
//! Invariants: no rule here queues a webhook event or a notification. An imported group or channel has no member rows until it is
//! published, and its members then join at its first event, so that they receive no event about each other.

pub(crate) mod claims;
mod leavers;
mod merging;
mod messages;
pub(crate) mod quiet;
#[cfg(test)]
pub(crate) mod tests;

use crate::channels::{directory, names, roster};
use crate::devices::access;
use crate::engine::apply::Outcome;
use crate::engine::outbox::{self, Word};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError};
use crate::messages::rows::client_seq::ClientSeqKey;
use crate::messages::rows::event::{EventKey, EventRow};
use crate::search::rows::readable_thread::ReadableThreadKey;
use crate::threads::rows::former_thread::{FormerThreadKey, FormerThreadRow};
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::threads::rows::member::{MemberKey, MemberRow, Span};
use crate::threads::rows::thread::{ThreadKey, ThreadRow};
use crate::threads::rows::user_thread::UserThreadKey;
use crate::threads::thread_policy;
use crate::users::rows::imported_metadata::ImportedMetadataKey;
use crate::users::{deletion, profiles};
use messenger_proto::channel::{ChannelInfo, ChannelSettings, ChannelVisibility, members_max};
use messenger_proto::command::Command;
use messenger_proto::deactivation::Cause;
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Created, ThreadEventBody};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Seq, ThreadId, UserId};
use messenger_proto::import::{
    CreateImportedThread, IMPORT_DEVICE, ImportAccount, ImportProfileMetadata, MarkImportedGuest,
    PublishImportedThread, RecordImportedAuthors,
};
use messenger_proto::limits::{DESCRIPTION_MAX, THREAD_MEMBERS_MAX, TITLE_MAX};
use messenger_proto::metadata::Metadata;
use messenger_proto::model::{Encryption, Participant, Role, Thread, ThreadKind};
use messenger_proto::profile::Profile;
use std::collections::BTreeSet;

/// The settings of a channel until it is published.
pub(crate) const UNPUBLISHED: ChannelSettings = ChannelSettings {
    visibility: ChannelVisibility::Private,
    is_default: false,
    archived: false,
    hides_members: false,
};

/// Rejects metadata that exceeds the limits.
fn check_metadata(metadata: Option<&Metadata>) -> Result<(), Stop> {
    metadata.map_or(Ok(()), thread_policy::check_metadata)
}

/// A reply that waits until the members' thread lists have the thread.
fn when_listed(thread: ThreadId, head: &HeadRow) -> Outcome {
    Outcome::done(Some(outbox::barrier(thread, head.seq, &[])))
}

/// Rejects an existing thread that cannot receive the history.
fn check_existing(step: &Step<'_>, op: &CreateImportedThread, head: &HeadRow) -> Result<(), Stop> {
    let kind = rows::expect(&step.rows, &ThreadKey { thread: op.thread })?.kind;
    // The number of members decides between a group and a channel, and can change between two exports.
    let is_alike = op.external_id.is_some() && ![kind, op.kind].contains(&ThreadKind::OneToOne);
    let accepts = head.readable && (kind == op.kind || is_alike);
    if head.deletion.is_some() || (!accepts && op.external_id.is_some()) {
        return refuse(ErrorCode::Forbidden, "the thread is deleted, encrypted or of another type");
    }
    if !accepts || !op.creator.is_in(head.tenant.as_ref()) {
        return refuse(ErrorCode::Conflict, "the thread id is taken");
    }
    Ok(())
}

/// Validates a new thread, and returns the other user of a 1:1.
fn validate(op: &CreateImportedThread) -> Result<Option<&UserId>, Stop> {
    let is_long = |text: &Option<String>, max| text.as_ref().is_some_and(|text| text.len() > max);
    if is_long(&op.title, TITLE_MAX) || is_long(&op.description, DESCRIPTION_MAX) {
        return refuse(ErrorCode::InvalidRequest, "the title or the description is too long");
    }
    let partner = op.partner.as_ref().filter(|partner| **partner != op.creator);
    if (op.kind == ThreadKind::OneToOne) != partner.is_some() {
        return refuse(ErrorCode::InvalidRequest, "a 1_TO_1 thread must have exactly two participants");
    }
    if op.kind == ThreadKind::Channel && op.title.as_ref().is_none_or(|title| title.trim_ascii().is_empty()) {
        return refuse(ErrorCode::InvalidRequest, "a channel must have a title");
    }
    Ok(partner)
}

impl Rule for CreateImportedThread {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (thread, is_channel) = (self.thread, self.kind == ThreadKind::Channel);
        step.mute_webhooks();
        if let Some(head) = step.get(&HeadKey { thread })? {
            check_existing(step, self, &head)?;
            return Ok(when_listed(thread, &head));
        }
        let partner = validate(self)?;
        let mut head = HeadRow { seq: Seq(step.shard.ahead), readable: true, ..HeadRow::default() };
        (head.channel, head.awaits_members) = (is_channel, is_channel);
        let (seq, rev) = head.next_event()?;
        head.changes_hidden_from = Some(seq);
        crate::tenants::adopt_thread(step, (thread, &mut head), &self.creator);
        check_metadata(self.metadata.as_deref())?;
        thread_policy::created(step, (thread, &mut head), &self.creator, self.metadata.as_deref())?;
        let at = self.created_at.min(step.now);
        let row = ThreadRow {
            kind: self.kind,
            title: self.title.clone(),
            description: self.description.clone(),
            created_at: at,
            created_by: self.creator.clone(),
            updated_at: at,
            pins: Vec::new(),
            titled: None,
            described: None,
            picture: None,
            pictured: None,
            channel: is_channel.then_some(UNPUBLISHED),
            vacant_after: None,
            external_id: self.external_id.clone(),
        };
        let mut created = Thread {
            id: thread,
            kind: self.kind,
            title: self.title.clone(),
            description: self.description.clone(),
            created_at: at,
            updated_at: at,
            created_by: self.creator.clone(),
            participants: Vec::new(),
            last_message: None,
            last_seq: seq,
            rev,
            settings: None,
            picture: None,
            encryption: Encryption::Server,
            channel: row.channel.map(|settings| ChannelInfo { settings, members: 0 }),
            policy: thread_policy::of(&step.rows, thread, &head)?,
        };
        if let Some(partner) = partner {
            join(step, &mut head, &mut created, &BTreeSet::from([&self.creator, partner]), &[]);
        }
        step.put(&ThreadKey { thread }, &row);
        step.put(&HeadKey { thread }, &head);
        directory::insert(step, thread, &row);
        step.put(&ReadableThreadKey { thread }, &rows::Nothing {});
        let body = ThreadEventBody::Created(Created { thread: created });
        step.put(&EventKey { thread, seq }, &EventRow { rev, at, body: body.clone(), previous: None });
        step.emit(thread, rev, Some(seq), at, body);
        Ok(when_listed(thread, &head))
    }
}

/// Makes users members from the thread's first event, and lists them in `created`, which is that event's snapshot.
fn join(step: &mut Step<'_>, head: &mut HeadRow, created: &mut Thread, users: &BTreeSet<&UserId>, admins: &[&UserId]) {
    let (thread, joined_at) = (created.id, created.created_at);
    for user in users.iter().copied() {
        let role = if admins.contains(&user) { Role::Admin } else { Role::Member };
        let span = Span { joined_seq: created.last_seq, joined_rev: created.rev, joined_at, end: None };
        let row = MemberRow {
            role,
            spans: vec![span],
            look_up_to: access::ALL_TOKENS,
            settings: None,
            sees_history: head.channel,
            has_history: false,
        };
        step.put(&MemberKey { thread, user: user.clone() }, &row);
        roster::insert(step, thread, user, &row);
        outbox::post(step, thread, created.last_seq, user, Word::Joined { requested: false });
        created.participants.push(Participant {
            user: user.clone(),
            role,
            joined_at,
            requested: false,
            deactivated: false,
        });
        head.members += 1;
    }
}

impl Rule for PublishImportedThread {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        step.mute_webhooks();
        let thread = self.thread;
        let mut head = step.head(thread)?;
        let is_first = !rows::any(&step.rows, &KeyWriter::of::<MemberKey>().thread(thread).range())?;
        // A backend cannot be a member, so it publishes a channel that has none.
        let is_empty_channel = self.members.is_empty() && head.channel && step.has(Feature::Tenants);
        if (!is_first || is_empty_channel) && !head.awaits_members {
            return Ok(when_listed(thread, &head));
        }
        let mut users: BTreeSet<&UserId> = self.members.iter().collect();
        if (users.is_empty() && !is_empty_channel) || users.len() > THREAD_MEMBERS_MAX {
            return refuse(ErrorCode::InvalidRequest, "a thread must have between 1 and 250 participants");
        }
        let mut admins: Vec<&UserId> = self.admins.iter().filter(|admin| users.contains(admin)).collect();
        let is_managed =
            head.tenant.is_some() || rows::expect(&step.rows, &ThreadKey { thread })?.external_id.is_some();
        if admins.is_empty() && is_first && !is_managed {
            admins.extend(self.members.first());
        }
        let events = KeyWriter::of::<EventKey>().thread(thread).range();
        let first = rows::collect::<EventKey>(&step.rows, &events, Direction::Forward, 1)?.pop();
        let Some((key, EventRow { rev, at, body: ThreadEventBody::Created(mut created), .. })) = first else {
            return Err(TableError("a thread has no creation event".into()).into());
        };
        if head.channel {
            users = newcomers(step, (thread, &head), &self.members)?;
            head.awaits_members = self.has_more;
        }
        join(step, &mut head, &mut created.thread, &users, &admins);
        if !head.channel {
            // No device has received this event, because the thread had no members.
            step.put(&key, &EventRow { rev, at, body: ThreadEventBody::Created(created), previous: None });
            if !quiet::contains(&head, key.seq.next()) {
                users.into_iter().try_for_each(|user| messages::mark_read(step, thread, &mut head, user))?;
            }
        } else if let Some(settings) = self.channel.filter(|_| is_first) {
            let mut row = rows::expect(&step.rows, &ThreadKey { thread })?;
            directory::remove(step, thread, &row);
            row.channel = Some(settings);
            if let Some(title) = self.name.as_ref().and_then(|permit| permit.title.as_ref()) {
                (row.title, created.thread.title) = (Some(title.clone()), Some(title.clone()));
                created.thread.participants.clear();
                step.put(&key, &EventRow { rev, at, body: ThreadEventBody::Created(created), previous: None });
            }
            directory::insert(step, thread, &row);
            step.put(&ThreadKey { thread }, &row);
            names::check_permit(step, thread, None, self.name.as_deref())?;
        }
        step.put(&HeadKey { thread }, &head);
        crate::threads::succession::ensure(step, thread)?;
        Ok(when_listed(thread, &head))
    }
}

/// Those of a command's users who have never been members of the channel and are not banned, as far as it has capacity.
fn newcomers<'a>(
    step: &Step<'_>,
    (thread, head): (ThreadId, &HeadRow),
    wanted: &'a [UserId],
) -> Result<BTreeSet<&'a UserId>, Stop> {
    let capacity = members_max(step.has(Feature::LargeChannels)).saturating_sub(head.members as usize);
    let mut users = BTreeSet::new();
    for user in wanted {
        if users.len() < capacity && step.get(&MemberKey { thread, user: user.clone() })?.is_none() {
            match crate::threads::bans::check(step, thread, user) {
                Ok(()) => users.extend([user]),
                Err(Stop::Refused(_)) => {}
                Err(failed) => return Err(failed),
            }
        }
    }
    Ok(users)
}

impl Rule for ImportAccount {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        step.mute_webhooks();
        if !self.deactivated {
            return self.create.carry_out(step, command);
        }
        step.require(Feature::ImportMatches)?;
        let is_new = crate::accounts::of(&step.rows, &self.user)?.is_none();
        let created = self.create.carry_out(step, command)?;
        if !is_new {
            return Ok(created);
        }
        Ok(Outcome::done(crate::organization::deactivation::deactivate(step, &self.user, Cause::Admin, command.id)?))
    }
}

impl Rule for ImportProfileMetadata {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        step.mute_webhooks();
        thread_policy::check_metadata(&self.metadata)?;
        if self.metadata.is_empty() || deletion::is_deleted(&step.rows, &self.user)? {
            return Ok(Outcome::done(None));
        }
        match profiles::of(&step.rows, &self.user)? {
            // Creating the profile here would keep the user's first token from supplying the names.
            None => step.put(&ImportedMetadataKey { user: self.user.clone() }, &self.metadata),
            Some(profile) if profile.metadata.is_none() => {
                profiles::put(step, &self.user, Profile { metadata: self.metadata.stored(), ..profile })?;
            }
            Some(_) => {}
        }
        Ok(Outcome::done(None))
    }
}

impl Rule for MarkImportedGuest {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        step.mute_webhooks();
        Ok(Outcome::done(crate::organization::guests::mark_imported(step, &self.user, command.id)?))
    }
}

impl Rule for RecordImportedAuthors {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        step.mute_webhooks();
        for user in &self.users {
            let former = FormerThreadKey { user: user.clone(), thread: self.thread };
            let is_known = step.get(&UserThreadKey { user: user.clone(), thread: self.thread })?.is_some()
                || step.get(&former)?.is_some();
            if !is_known && !deletion::is_deleted(&step.rows, user)? {
                // Every membership change has a higher number, and so replaces this row.
                step.put(&former, &FormerThreadRow { source_seq: Seq(0), left_at: step.now });
            }
        }
        Ok(Outcome::done(None))
    }
}

/// Repeats the effect of [`RecordImportedAuthors`] for a message that is being restored. A restore rebuilds the users' thread lists
/// from the member rows, which it has loaded by now.
pub(crate) fn restore_author(step: &mut Step<'_>, message: &ClientSeqKey) -> Result<(), TableError> {
    let ClientSeqKey { thread, user, device, .. } = message;
    if device.as_str() == IMPORT_DEVICE && step.get(&MemberKey { thread: *thread, user: user.clone() })?.is_none() {
        outbox::post(step, *thread, Seq(0), user, Word::Left);
    }
    Ok(())
}
