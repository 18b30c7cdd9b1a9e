//! A thread's policy: its rules, its metadata and its legal hold.
//!
//! Owns: which member may perform which action, storing the policy, and the event that reports a change of it.
//! Must not know: the commands that change roles, rules or retention.
//! Invariants: a thread without a policy row has the default rules, and a send in it reads no additional family. A rule never
//! rejects a control message, because a member who cannot post still needs keys to read.

use super::membership;
use super::rows::head::{HeadKey, HeadRow};
use super::rows::member::{MemberKey, MemberRow};
use super::rows::thread::{SetBy, ThreadKey};
use super::rows::thread_policy::{ThreadPolicyKey, ThreadPolicyRow};
use crate::devices::envelopes;
use crate::engine::rows;
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::{TableError, Tables};
use crate::messages::rows::event::{EventKey, EventRow};
use crate::moderation::rows::held_members::HeldMembersKey;
use crate::moderation::rows::legal_hold::LegalHoldKey;
use crate::threads::view::View;
use crate::users::blocks;
use messenger_proto::command::EditMessage;
use messenger_proto::envelope::Envelopes;
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Event, ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::metadata::{Metadata, ThreadFilter};
use messenger_proto::model::{Role, ThreadKind};
use messenger_proto::thread_limits::OwnLimits;
use messenger_proto::thread_policy::{Audience, PolicyUpdate, Rules, ThreadPolicy};
use messenger_proto::thread_update::{UpdateThread, Updated};

/// An action that a rule can reserve for admins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    Post,
    AddMembers,
    Pin,
    EditDetails,
    MentionAll,
}

/// A thread's policy, if it has ever differed from the defaults.
pub(crate) fn of(tables: &dyn Tables, thread: ThreadId, head: &HeadRow) -> Result<Option<ThreadPolicy>, TableError> {
    if head.has_policy {
        Ok(rows::get(tables, &ThreadPolicyKey { thread })?.and_then(|row| row.policy))
    } else {
        Ok(None)
    }
}

/// [`of`] as a member sees it: a block hides metadata like a title.
pub(crate) fn seen_by(view: &View<'_>) -> Result<Option<ThreadPolicy>, TableError> {
    if !view.head.has_policy {
        return Ok(None);
    }
    let row = rows::expect(view.tables, &ThreadPolicyKey { thread: view.id })?;
    let is_hidden = |written: Option<&SetBy>| {
        written.map_or(Ok(false), |set| view.visibility.hides_details(view.tables, &set.by, set.at))
    };
    if !is_hidden(row.written.as_ref())? {
        return Ok(row.policy);
    }
    let metadata = if is_hidden(row.earlier_written.as_ref())? { None } else { row.earlier };
    Ok(row.policy.map(|policy| ThreadPolicy { metadata, ..policy }))
}

/// The rules that apply in a group or channel.
pub(crate) fn rules(tables: &dyn Tables, thread: ThreadId) -> Result<Rules, TableError> {
    let head = rows::expect(tables, &HeadKey { thread })?;
    let kind = if head.channel { ThreadKind::Channel } else { ThreadKind::Group };
    Ok(of(tables, thread, &head)?.and_then(|policy| policy.rules).unwrap_or_else(|| Rules::defaults(kind)))
}

/// Whether the rules allow a member to perform an action.
pub(crate) fn allows(
    tables: &dyn Tables,
    thread: ThreadId,
    member: &MemberRow,
    action: Action,
) -> Result<bool, TableError> {
    if member.role == Role::Admin {
        return Ok(true);
    }
    let rules = rules(tables, thread)?;
    let audience = match action {
        Action::Post => rules.post,
        Action::AddMembers => rules.add_members,
        Action::Pin => rules.pin,
        Action::EditDetails => rules.edit_details,
        Action::MentionAll => rules.mention_all,
    };
    Ok(audience == Audience::Everyone)
}

/// Rejects an action that the rules do not allow.
pub(crate) fn check(tables: &dyn Tables, thread: ThreadId, member: &MemberRow, action: Action) -> Result<(), Stop> {
    if allows(tables, thread, member, action)? {
        return Ok(());
    }
    let detail = match action {
        Action::Post => "only admins may post in this thread",
        Action::AddMembers => "only group admins may add participants",
        Action::Pin => "only admins may pin and unpin messages in this thread",
        Action::EditDetails => "only group admins may change the group",
        Action::MentionAll => "only admins may mention everyone in this thread",
    };
    refuse(ErrorCode::Forbidden, detail)
}

/// [`check`], within a command.
pub(crate) fn permits(step: &Step<'_>, thread: ThreadId, member: &MemberRow, action: Action) -> Result<(), Stop> {
    check(&step.rows, thread, member, action)
}

/// Rejects a new or edited message of a member who may not post, unless it is a control message.
pub(crate) fn permits_message(
    step: &Step<'_>,
    thread: ThreadId,
    member: &MemberRow,
    sent: Option<&Envelopes>,
) -> Result<(), Stop> {
    if envelopes::are_control(sent) { Ok(()) } else { permits(step, thread, member, Action::Post) }
}

/// [`permits_message`] for an edit, which could otherwise turn a control message or an old message into a new post.
pub(crate) fn permits_edit(step: &Step<'_>, thread: ThreadId, op: &EditMessage) -> Result<(), Stop> {
    let member = rows::expect(&step.rows, &MemberKey { thread, user: op.actor.clone() })?;
    permits_message(step, thread, &member, op.envelopes.as_ref())
}

/// Whether a thread is under a legal hold: its own, or that of a member of a one-to-one thread.
pub(crate) fn is_held(tables: &dyn Tables, thread: ThreadId) -> Result<bool, TableError> {
    Ok(rows::get(tables, &LegalHoldKey { thread })?.is_some()
        || rows::get(tables, &HeldMembersKey { thread })?.is_some())
}

/// Stores a change of the policy and reports it. A change that has no effect writes nothing, and returns false.
pub(crate) fn change(step: &mut Step<'_>, thread: ThreadId, by: &UserId, update: PolicyUpdate) -> Result<bool, Stop> {
    let mut head = step.head(thread)?;
    let mut row = step.get(&ThreadPolicyKey { thread })?.unwrap_or_default();
    let before = row.policy.take().unwrap_or_default();
    let mut policy = before.clone();
    match &update {
        PolicyUpdate::Rules(rules) => policy.rules = Some(*rules),
        PolicyUpdate::MaxAge(max_age) => policy.max_age_s = max_age.seconds,
        PolicyUpdate::Metadata(metadata) => policy.metadata = metadata.stored(),
        PolicyUpdate::Limits(limits) => policy.limits = Some(limits.own).filter(|own| *own != OwnLimits::default()),
        PolicyUpdate::Role(_) | PolicyUpdate::Ban(_) | PolicyUpdate::JoinRequest(_) => {}
    }
    let is_metadata = matches!(update, PolicyUpdate::Metadata(_));
    // A user from whom the current metadata is hidden changes what they see even by writing the same value.
    let reveals = is_metadata && row.was_blocked && row.written.as_ref().is_some_and(|set| set.by != *by);
    if policy == before && !reveals {
        return Ok(false);
    }
    if is_metadata {
        if reveals || !row.was_blocked {
            (row.earlier, row.earlier_written) = (before.metadata, row.written.take());
        }
        let at = head.seq.next();
        row.written = Some(SetBy { by: by.clone(), at });
        row.was_blocked = !hidden_from(&step.rows, (thread, &head), by, &update)?.is_empty();
        head.changes_hidden_from.get_or_insert(at);
    }
    step.put(&ThreadPolicyKey { thread }, &ThreadPolicyRow { policy: Some(policy), ..row });
    step.put(&HeadKey { thread }, &HeadRow { has_policy: true, ..head });
    announce(step, thread, by, update)?;
    Ok(true)
}

/// Whether a block hides an update. It hides content, and not a change of what members may do.
pub(crate) fn is_hideable(update: Option<&PolicyUpdate>) -> bool {
    matches!(update, None | Some(PolicyUpdate::Metadata(_)))
}

/// The members who do not receive an update.
fn hidden_from(
    tables: &dyn Tables,
    (thread, head): (ThreadId, &HeadRow),
    by: &UserId,
    update: &PolicyUpdate,
) -> Result<Vec<UserId>, TableError> {
    if head.channel || !is_hideable(Some(update)) {
        return Ok(Vec::new());
    }
    blocks::keeping_away(tables, head, thread, by)
}

/// Stores and emits the event of a change.
pub(crate) fn announce(step: &mut Step<'_>, thread: ThreadId, by: &UserId, update: PolicyUpdate) -> Result<(), Stop> {
    let mut head = step.head(thread)?;
    let (seq, rev) = head.next_event()?;
    step.put(&HeadKey { thread }, &head);
    let mut row = rows::expect(&step.rows, &ThreadKey { thread })?;
    row.updated_at = step.now;
    step.put(&ThreadKey { thread }, &row);
    let hidden_from = hidden_from(&step.rows, (thread, &head), by, &update)?;
    let (by, policy) = (by.clone(), Some(update));
    let updated = Updated { by, title: None, description: None, picture: None, channel: None, policy };
    let body = ThreadEventBody::Updated(updated);
    step.put(&EventKey { thread, seq }, &EventRow { rev, at: step.now, body: body.clone(), previous: None });
    let event = ThreadEvent::new(thread, rev, Some(seq), step.now, body);
    step.emit_event(Event::Thread(ThreadEvent { hidden_from, ..event }));
    Ok(())
}

/// Rejects metadata that exceeds the limits.
pub(crate) fn check_metadata(metadata: &Metadata) -> Result<(), Stop> {
    if metadata.is_valid() { Ok(()) } else { refuse_field("metadata", "exceeds the limits of a metadata object") }
}

/// Stores the metadata of a thread that is being created. The caller stores `head`.
pub(crate) fn created(
    step: &mut Step<'_>,
    (thread, head): (ThreadId, &mut HeadRow),
    creator: &UserId,
    metadata: Option<&Metadata>,
) -> Result<(), Stop> {
    let Some(metadata) = metadata.and_then(Metadata::stored) else { return Ok(()) };
    check_metadata(&metadata)?;
    let policy = Some(ThreadPolicy { metadata: Some(metadata), ..ThreadPolicy::default() });
    let written = Some(SetBy { by: creator.clone(), at: head.seq });
    step.put(&ThreadPolicyKey { thread }, &ThreadPolicyRow { policy, written, ..ThreadPolicyRow::default() });
    head.has_policy = true;
    Ok(())
}

/// Applies the metadata of an update. Returns true if that completes the update, because it only sets the metadata of a 1:1
/// thread, which either participant may do.
pub(crate) fn update_metadata(step: &mut Step<'_>, op: &UpdateThread) -> Result<bool, Stop> {
    let Some(metadata) = &op.metadata else { return Ok(false) };
    check_metadata(metadata)?;
    step.head(op.thread)?;
    let member = membership::manager(step, op.thread, &op.actor)?;
    let is_pair = rows::expect(&step.rows, &ThreadKey { thread: op.thread })?.kind == ThreadKind::OneToOne;
    if !is_pair {
        permits(step, op.thread, &member, Action::EditDetails)?;
    }
    change(step, op.thread, &op.actor, PolicyUpdate::Metadata(metadata.clone()))?;
    Ok(is_pair && op.title.is_none() && op.description.is_none() && op.picture.is_none())
}

/// Whether a thread meets the conditions of a list's filter.
pub(crate) fn matches(view: &View<'_>, filter: Option<&ThreadFilter>) -> Result<bool, TableError> {
    let Some(ThreadFilter { kind, any_of, name }) = filter else { return Ok(true) };
    if !any_of.is_empty() {
        let metadata = seen_by(view)?.and_then(|policy| policy.metadata).unwrap_or_default();
        if !any_of.iter().any(|entry| metadata.entries.contains(entry)) {
            return Ok(false);
        }
    }
    if kind.is_none() && name.is_none() {
        return Ok(true);
    }
    let row = rows::expect(view.tables, &ThreadKey { thread: view.id })?;
    let has_name = name.is_none() || row.title.as_deref().map(messenger_proto::metadata::channel_name) == *name;
    Ok(has_name && kind.is_none_or(|kind| kind == row.kind))
}
