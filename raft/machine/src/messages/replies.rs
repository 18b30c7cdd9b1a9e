//! Mentions and reply threads: the rules that change them.
//!
//! Owns: validating a message's extras, recording a reply under its root, following, and marking replies as read.
//! Must not know: who is notified, or how unread replies are counted.
//! Invariants: the cost of a reply depends on its mentions, never on the number of members or followers. A member has a follower
//! row exactly while the member's own row is marked as following. A reply's read marker never moves backward.

use super::query::message::look;
use super::query::reply_threads;
use super::rows::followed_root::{FollowedRootKey, FollowedRootRow};
use super::rows::message::{MessageKey, MessageRow, RowExtras};
use super::rows::message_id::MessageIdKey;
use super::rows::reply::ReplyKey;
use super::rows::reply_thread::{ReplyThreadKey, ReplyThreadRow};
use super::rows::root_follower::RootFollowerKey;
use crate::devices::{access, envelopes};
use crate::engine::apply::Outcome;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::{self, Nothing};
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse_field};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::notifications::withdrawal;
use crate::threads::membership;
use crate::threads::rows::head::{HeadRow, LastMessage};
use crate::threads::rows::member::{MemberKey, MemberRow};
use crate::threads::rows::thread::ThreadKey;
use crate::threads::thread_policy::{self, Action};
use crate::threads::view::View;
use crate::users::blocks;
use messenger_proto::command::{Command, SendMessage};
use messenger_proto::event::Event;
use messenger_proto::ids::{MessageId, Seq, ThreadId, UserId};
use messenger_proto::model::{ContentType, ThreadKind};
use messenger_proto::replies::{Audience, MENTIONS_MAX, ReplySummary, ReplyThreadChanged, UpdateReplyThread};
use messenger_proto::user_groups::MENTIONED_PARTICIPANTS_MAX;
use std::collections::BTreeSet;

/// The maximum number of a deleted user's reply threads that one command erases.
const ERASED_MAX: usize = 256;

/// Validates the extras of a new message. `sender` is `None` for a system message.
pub(crate) fn validate(step: &Step<'_>, op: &SendMessage, sender: Option<&MemberRow>) -> Result<(), Stop> {
    let Some(extras) = &op.extras else { return Ok(()) };
    if extras.forwarded && !op.readable {
        return refuse_field("forwarded", "must be omitted in an encrypted thread");
    }
    if let Some(metadata) = &extras.metadata {
        if !op.readable {
            return refuse_field("metadata", "must be omitted in an encrypted thread");
        }
        if !metadata.is_valid() {
            return refuse_field("metadata", "exceeds the limits on metadata");
        }
    }
    crate::integrations::app_posts::validate(extras, op.readable)?;
    let is_control = envelopes::are_control(op.envelopes.as_ref());
    check_audience(&step.rows, op.thread, sender.map(|member| (&op.sender, member)), &extras.audience, is_control)
}

/// Validates the mentions and the root of a new message. A system message, which has no `sender`, can mention everyone and reply
/// to any root.
pub(crate) fn check_audience(
    tables: &dyn Tables,
    thread: ThreadId,
    sender: Option<(&UserId, &MemberRow)>,
    audience: &Audience,
    is_control: bool,
) -> Result<(), Stop> {
    if audience.mentions.len() > MENTIONS_MAX {
        return refuse_field("mentions", "must have at most 50 elements");
    }
    if audience.group_members.len() > MENTIONED_PARTICIPANTS_MAX {
        return refuse_field("group_mentions", "must reach at most 250 participants; mention everyone instead");
    }
    if let Some((_, member)) = sender.filter(|_| audience.everyone) {
        thread_policy::check(tables, thread, member, Action::MentionAll)?;
    }
    let Some(root) = audience.root else { return Ok(()) };
    if is_control {
        return refuse_field("root_id", "must be omitted in a control message");
    }
    let place = rows::get(tables, &MessageIdKey { id: root })?.filter(|place| place.thread == thread);
    let view = sender.map(|(user, _)| View::find(tables, thread, user)).transpose()?.flatten();
    let seq = match (place, view) {
        (Some(place), _) if sender.is_none() => place.seq,
        (Some(place), Some(view)) if view.sees(place.seq)? => place.seq,
        _ => return refuse_field("root_id", "must be a message in the thread that is visible to the sender"),
    };
    check_root(&rows::expect(tables, &MessageKey { thread, seq })?, "root_id")
}

/// Rejects a message that cannot have replies. `field` is the name under which the caller gave its id.
pub(crate) fn check_root(row: &MessageRow, field: &str) -> Result<(), Stop> {
    if row.meta.root().is_some() || row.meta.control {
        return refuse_field(field, "must not be a reply or a control message");
    }
    Ok(())
}

/// The audience to store with a new message.
pub(crate) fn audience(op: &SendMessage) -> Option<Box<Audience>> {
    let audience = op.extras.as_ref().map(|extras| &extras.audience);
    audience.filter(|audience| **audience != Audience::default()).cloned().map(Box::new)
}

/// Records a validated message under its root, if it has one, and returns the extras to store with it.
pub(crate) fn sent(
    step: &mut Step<'_>,
    op: &SendMessage,
    head: &mut HeadRow,
    message: &LastMessage,
) -> Result<Option<Box<RowExtras>>, TableError> {
    let Some(extras) = &op.extras else { return Ok(None) };
    let mut stored = RowExtras {
        forwarded: extras.forwarded,
        metadata: extras.metadata.clone(),
        poll: super::polls::of_sent(op),
        command_arguments: extras.command_arguments.clone(),
        card: extras.card.clone(),
        slack_source: extras.slack_source.clone(),
        persona: extras.persona.clone(),
        broadcast: extras.broadcast,
        webhook_name: extras.webhook_name.clone(),
        ..RowExtras::default()
    };
    if let Some(root) = extras.audience.root {
        head.has_replies = true;
        stored.reply_number = add_reply(step, op, head, (root, &extras.audience), message)?;
    }
    Ok((stored != RowExtras::default()).then(|| Box::new(stored)))
}

/// Lists a reply under its root. Returns the root's row, and the reply thread as it was before.
fn link(
    step: &mut Step<'_>,
    MessageKey { thread, seq: root }: MessageKey,
    reply: &LastMessage,
) -> Result<(MessageRow, Option<ReplyThreadRow>), TableError> {
    let before = step.get(&ReplyThreadKey { thread, root })?;
    let replies = ReplySummary { count: next_number(before.as_ref()), last: reply.id };
    let mut row = rows::expect(&step.rows, &MessageKey { thread, seq: root })?;
    let deleted = super::reply_counts::stored_count(step, &ReplyThreadKey { thread, root }, before.as_ref())?;
    let after = ReplyThreadRow { root: row.meta.id, replies, last_seq: reply.seq, deleted };
    step.put(&ReplyThreadKey { thread, root }, &after);
    step.put(&ReplyKey { thread, root, seq: reply.seq }, &Nothing {});
    row.extras.get_or_insert_default().replies = Some(replies);
    step.put(&MessageKey { thread, seq: root }, &row);
    Ok((row, before))
}

fn next_number(before: Option<&ReplyThreadRow>) -> u64 {
    before.map_or(0, |row| row.replies.count).saturating_add(1)
}

/// Records an imported reply, and returns its number. Its sender and the root's sender follow the root unless they have unfollowed
/// it. They need not be members, because an imported thread gets its members after its history.
pub(crate) fn add_imported(
    step: &mut Step<'_>,
    root: MessageKey,
    sender: &UserId,
    reply: &LastMessage,
) -> Result<u64, TableError> {
    let (row, before) = link(step, root, reply)?;
    for user in [sender].into_iter().chain((!row.meta.deleted).then_some(&row.meta.sender)) {
        let key = FollowedRootKey { thread: root.thread, user: user.clone(), root: root.seq };
        if step.get(&key)?.is_none() {
            store(step, key, &FollowedRootRow { following: true, read: Some(reply.clone()), updated_at: None });
        }
    }
    Ok(next_number(before.as_ref()))
}

/// Returns the reply's number.
fn add_reply(
    step: &mut Step<'_>,
    op: &SendMessage,
    head: &HeadRow,
    (root_id, audience): (MessageId, &Audience),
    reply: &LastMessage,
) -> Result<u64, TableError> {
    let (thread, root) = (op.thread, rows::expect(&step.rows, &MessageIdKey { id: root_id })?.seq);
    let (row, before) = link(step, MessageKey { thread, seq: root }, reply)?;
    let count = next_number(before.as_ref());

    let mut authors: Vec<UserId> = row.meta.author.is_none().then_some(row.meta.sender).into_iter().collect();
    if !head.channel && rows::expect(&step.rows, &ThreadKey { thread })?.kind == ThreadKind::OneToOne {
        authors = membership::members(&step.rows, thread)?.into_iter().map(|(user, _)| user).collect();
    }
    let writer = (op.content_type != ContentType::System).then_some(&op.sender);
    let blockers =
        writer.map(|user| blocks::keeping_away(&step.rows, head, thread, user)).transpose()?.unwrap_or_default();
    let previous = before.map(|row| LastMessage { id: row.replies.last, seq: row.last_seq });
    let mentions: BTreeSet<&UserId> = audience.users().collect();
    for user in authors.iter().chain(audience.users()).filter(|user| Some(*user) != writer && !blockers.contains(user))
    {
        let key = FollowedRootKey { thread, user: user.clone(), root };
        // A mention overrides an unfollow, and authorship does not.
        let stays = step.get(&key)?.is_some_and(|state| state.following || !mentions.contains(user));
        let member = step.get(&MemberKey { thread, user: user.clone() })?;
        if !stays && member.is_some_and(|member| member.present() && member.sees(root)) {
            store(step, key, &FollowedRootRow { following: true, read: previous.clone(), updated_at: None });
        }
    }
    if let Some(user) = writer.cloned() {
        let own = FollowedRootRow { following: true, read: Some(reply.clone()), updated_at: None };
        store(step, FollowedRootKey { thread, user, root }, &own);
    }
    Ok(count)
}

fn store(step: &mut Step<'_>, key: FollowedRootKey, state: &FollowedRootRow) {
    step.put(&key, state);
    let follower = RootFollowerKey { thread: key.thread, root: key.root, user: key.user };
    if state.following {
        step.put(&follower, &Nothing {});
    } else {
        step.delete(&follower);
    }
}

impl Rule for UpdateReplyThread {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let (View { head, member, .. }, MessageKey { thread, seq: root }, row) = look(&step.rows, self.id, &self.user)?;
        access::check_member(step, (thread, &self.user), &member)?;
        check_root(&row, "message_id")?;
        let key = FollowedRootKey { thread, user: self.user.clone(), root };
        let before = step.get(&key)?;
        let mut state = before.clone().unwrap_or_default();
        if self.following == Some(true) && !state.following {
            // Replies from before the follow do not count as unread.
            let replies = step.get(&ReplyThreadKey { thread, root })?;
            state.read = replies.map(|row| LastMessage { id: row.replies.last, seq: row.last_seq });
        }
        state.following = self.following.unwrap_or(state.following);
        if let Some(id) = self.read_up_to {
            let seq = reply_seq(step, (thread, root), id)?;
            if state.read.as_ref().is_none_or(|read| read.seq < seq) {
                state.read = Some(LastMessage { id, seq });
            }
        }
        // A read alone creates the row only to clear a mention, and never for the root's author, for whom the row records an unfollow.
        let may_clear_mention = !step.is_version_10()
            && self.read_up_to.is_some()
            && !row.meta.is_written_by(&self.user)
            && head.activity.and_then(|latest| latest.everyone) >= Some(self.id.created_at());
        if before.as_ref() == Some(&state) || (before.is_none() && self.following.is_none() && !may_clear_mention) {
            return Ok(Outcome::done(None));
        }
        state.updated_at = head.dormancy.as_ref().map(|dormancy| step.now.max(dormancy.since));
        store(step, key, &state);
        withdrawal::member_dismissed(step, (thread, &self.user), &member, command.id)?;
        let view = View::open(&step.rows, thread, &self.user)?;
        let state = reply_threads::state(&view, root, self.id)?;
        step.emit_event(Event::ReplyThread(ReplyThreadChanged { user: self.user.clone(), state }));
        Ok(Outcome::done(None))
    }
}

fn reply_seq(step: &Step<'_>, (thread, root): (ThreadId, Seq), id: MessageId) -> Result<Seq, Stop> {
    match step.get(&MessageIdKey { id })?.filter(|place| place.thread == thread) {
        Some(place) if step.get(&ReplyKey { thread, root, seq: place.seq })?.is_some() => Ok(place.seq),
        _ => refuse_field("read_up_to_msg_id", "must be a reply under this root"),
    }
}

/// Erases some of a deleted user's follows, and returns whether there may be more.
pub(crate) fn erase_member(step: &mut Step<'_>, thread: ThreadId, user: &UserId) -> Result<bool, TableError> {
    let range = KeyWriter::of::<FollowedRootKey>().thread(thread).user(user).range();
    let found = rows::collect::<FollowedRootKey>(&step.rows, &range, Direction::Forward, ERASED_MAX)?;
    for (key, _) in &found {
        step.delete(key);
        step.delete(&RootFollowerKey { thread, root: key.root, user: user.clone() });
    }
    Ok(found.len() == ERASED_MAX)
}
