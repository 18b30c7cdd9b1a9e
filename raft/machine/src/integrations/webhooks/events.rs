//! Queues webhook events.
//!
//! Owns: which change is which event, and which webhooks receive it.
//! Must not know: what happens to a delivery afterward.
//! Invariants: an event is queued in the same write as its change, and not again when the command is repeated. A full queue
//! drops and counts the event. A webhook of one member receives only what that member's devices may see. A webhook receives
//! only the events of its own tenant, unless it is for all tenants.

use super::feed::{self, Feed};
use super::queue::Queue;
use super::{recovery, workspace};
use crate::channels::member_count::hides_members;
use crate::engine::rows;
use crate::engine::step::{Step, Stop};
use crate::integrations::rows::event_sequence::{EventSequenceKey, EventSequenceRow};
use crate::integrations::rows::webhook_filters::{Filter, WebhookFiltersKey};
use crate::threads::rows::deleted_member::DeletedMemberKey;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::MemberKey;
use crate::users::blocks::hidden;
use messenger_proto::command::{Command, Op};
use messenger_proto::delivery::{EventId, WebhookEvent};
use messenger_proto::envelope::are_control;
use messenger_proto::event::{Event, Subject, ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{CommandId, Millis, ReportId, Rev, ThreadId, UserId};
use messenger_proto::model::{ReceiptKind, Role};
use messenger_proto::slot::Slot;
use messenger_proto::streams::StreamStatus;
use messenger_proto::thread_policy::{JoinRequestState, PolicyUpdate};
use messenger_proto::webhook::EventType;

/// An event without its id and subject.
pub(super) fn blank(kind: EventType, at: Millis, sequence: u64) -> WebhookEvent {
    WebhookEvent {
        id: EventId(0),
        kind,
        at,
        sequence,
        thread: None,
        message: None,
        user: None,
        actor: None,
        emoji: None,
        report: None,
        reason: None,
        reaction: None,
        channel: None,
        tenant: None,
    }
}

/// The filters that subscribe to an event's type and cover its tenant. If there are any, the event's tenant is set.
pub(super) fn subscribers(step: &Step<'_>, event: &mut WebhookEvent) -> Result<Vec<Filter>, Stop> {
    if !step.feeds_webhooks() {
        return Ok(Vec::new());
    }
    let mut filters = step.get(&WebhookFiltersKey)?.unwrap_or_default().filters;
    filters.retain(|filter| filter.wants(event.kind));
    if filters.is_empty() {
        return Ok(filters);
    }
    if let Some(thread) = event.thread {
        let Some(head) = rows::get_shared(&step.rows, &HeadKey { thread })? else { return Ok(Vec::new()) };
        event.tenant.clone_from(&head.tenant);
    } else {
        event.tenant = event.user.as_ref().and_then(UserId::tenant);
    }
    filters.retain(|filter| filter.covers(event.tenant.as_ref()));
    Ok(filters)
}

/// Queues the events that a command has emitted to the shard's stream.
pub(crate) fn of_command(step: &mut Step<'_>, command: &Command) -> Result<(), Stop> {
    if !step.feeds_webhooks() {
        return Ok(());
    }
    for index in 0..step.events().len() {
        match &step.events()[index] {
            Event::Thread(source) => {
                let Some(mut event) = translate(source, &command.op) else { continue };
                if event.emoji.take().is_some() {
                    event.reaction = source.seq;
                }
                let (thread, hidden_from) = (source.thread, source.hidden_from.clone());
                if let Some(transition) = workspace::transition(&source.body) {
                    workspace::of_channel(step, transition, event.clone(), &hidden_from, command.id)?;
                }
                let filters = subscribers(step, &mut event)?;
                of_thread(step, filters, (thread, event), &hidden_from, command.id)?;
            }
            Event::Profile(profile) if profile.thread.is_none() => {
                let kind = match command.op {
                    // Their rules queue a more specific event.
                    Op::CreateAccount(_) | Op::DeleteUser(_) => continue,
                    Op::BeginProfile(_) => EventType::UserCreated,
                    _ => EventType::UserUpdated,
                };
                let user = profile.user.clone();
                of_user(step, kind, &user, None, command.id)?;
            }
            _ => {}
        }
    }
    Ok(())
}

/// Queues `command.invoked` for the webhooks of a bot. The step's last event must be that of the message.
pub(crate) fn invoked(step: &mut Step<'_>, bot: &UserId, command: &Command) -> Result<(), Stop> {
    let Some(Event::Thread(source)) = step.events().last() else { return Ok(()) };
    let Some(event) = translate(source, &command.op) else { return Ok(()) };
    let (thread, hidden_from) = (source.thread, source.hidden_from.clone());
    let mut event = WebhookEvent { kind: EventType::CommandInvoked, ..event };
    let mut filters = subscribers(step, &mut event)?;
    filters.retain(|filter| filter.owner.as_ref() == Some(bot));
    of_thread(step, filters, (thread, event), &hidden_from, command.id)
}

/// Queues the deletion, the restoration or the renewed creation of a thread. The shard's stream has no event for these, so the
/// caller chooses the `sequence`. A member's webhook receives the event only if that member is in the thread now, or is
/// being restored.
pub(crate) fn of_lifecycle(
    step: &mut Step<'_>,
    kind: EventType,
    (thread, sequence): (ThreadId, Rev),
    actor: &UserId,
    command: CommandId,
) -> Result<(), Stop> {
    let mut event =
        WebhookEvent { thread: Some(thread), actor: Some(actor.clone()), ..blank(kind, step.now, sequence.0) };
    let filters = subscribers(step, &mut event)?;
    of_thread(step, filters, (thread, event), &[], command)
}

/// Queues an event of a user for the webhooks that receive all threads, and for Slack apps.
pub(crate) fn of_user(
    step: &mut Step<'_>,
    kind: EventType,
    user: &UserId,
    report: Option<ReportId>,
    command: CommandId,
) -> Result<(), Stop> {
    let mut event = WebhookEvent { user: Some(user.clone()), report, ..blank(kind, step.now, 0) };
    let (mut filters, others): (Vec<_>, Vec<_>) =
        subscribers(step, &mut event)?.into_iter().partition(|filter| filter.all_threads);
    filters.extend(workspace::apps_for_user(step, others, user)?);
    if filters.is_empty() {
        return Ok(());
    }
    let key = EventSequenceKey { user: user.clone() };
    let last = step.get(&key)?.unwrap_or_default().last.saturating_add(1);
    step.put(&key, &EventSequenceRow { last });
    event.sequence = last.saturating_add(step.shard.ahead);
    queue(step, &filters, event, Slot::of_user(user), command)
}

fn of_thread(
    step: &mut Step<'_>,
    filters: Vec<Filter>,
    (thread, mut event): (ThreadId, WebhookEvent),
    hidden_from: &[UserId],
    command: CommandId,
) -> Result<(), Stop> {
    let mut receivers = Vec::new();
    for filter in filters {
        let is_entitled = match &filter.owner {
            _ if filter.all_threads => true,
            Some(owner) => !hidden_from.contains(owner) && is_witness(step, thread, owner, &event)?,
            None => false,
        };
        if is_entitled {
            receivers.push(filter);
        }
    }
    event.sequence = event.sequence.saturating_add(step.shard.ahead);
    queue(step, &receivers, event, Slot::of_thread(thread), command)
}

/// Whether a user is in the thread and may see the event. A user who is removed sees the removal.
pub(super) fn is_witness(step: &Step<'_>, thread: ThreadId, user: &UserId, event: &WebhookEvent) -> Result<bool, Stop> {
    // The members of a large channel are restored in batches.
    if event.kind == EventType::ThreadRestored && step.get(&DeletedMemberKey { thread, user: user.clone() })?.is_some()
    {
        return Ok(true);
    }
    let Some(member) = step.get(&MemberKey { thread, user: user.clone() })? else { return Ok(false) };
    let is_own = event.user.as_ref() == Some(user);
    let is_membership = matches!(event.kind, EventType::MemberAdded | EventType::MemberRemoved);
    if is_membership && !is_own && member.role != Role::Admin && hides_members(&step.rows, thread)? {
        return Ok(false);
    }
    let is_removed = event.kind == EventType::MemberRemoved && is_own;
    let sees_message = event.message.as_ref().is_none_or(|message| member.sees(message.seq));
    Ok((member.present() || is_removed)
        && sees_message
        && !hidden::is_hidden(&step.rows, &step.head(thread)?, thread, user)?)
}

pub(super) fn queue(
    step: &mut Step<'_>,
    filters: &[Filter],
    mut event: WebhookEvent,
    slot: Slot,
    command: CommandId,
) -> Result<(), Stop> {
    if filters.is_empty() {
        return Ok(());
    }
    event.id = EventId(step.next_message_id(slot, command)?.0);
    let mut feed = Feed::load(&step.rows)?;
    for filter in filters {
        let Some(mut queue) = Queue::open(&step.rows, filter.webhook)? else { continue };
        if filter.kept_since.is_some() {
            recovery::keep_missed(step, &mut queue, filter, &event);
            queue.save(step)?;
            continue;
        }
        let mut is_changed = false;
        for &version in &filter.versions {
            if queue.is_full(&feed) {
                queue.count_dropped(step.now);
            } else if feed.add_recipient(event.id, filter.webhook, version) {
                continue;
            } else {
                queue.push(step, feed::delivery_id(event.id, filter.webhook, version), event.clone(), version);
            }
            is_changed = true;
        }
        if is_changed {
            queue.save(step)?;
        }
    }
    feed.append(step, event);
    Ok(())
}

/// The event type and the user of a thread's update, if webhooks receive it.
fn of_update(update: Option<&PolicyUpdate>) -> Option<(EventType, Option<&UserId>)> {
    Some(match update {
        Some(PolicyUpdate::Role(member)) => (EventType::MemberUpdated, Some(&member.user)),
        Some(PolicyUpdate::Ban(ban)) if ban.banned => (EventType::MemberBanned, Some(&ban.user)),
        Some(PolicyUpdate::Ban(ban)) => (EventType::MemberUnbanned, Some(&ban.user)),
        Some(PolicyUpdate::JoinRequest(request)) if request.state != JoinRequestState::Pending => return None,
        Some(PolicyUpdate::JoinRequest(request)) => (EventType::MemberRequested, Some(&request.user)),
        _ => (EventType::ThreadUpdated, None),
    })
}

/// The webhook event for an event of a thread, if there is one.
pub(super) fn translate(source: &ThreadEvent, op: &Op) -> Option<WebhookEvent> {
    use ThreadEventBody as Body;
    let either = |present: bool, added, removed| if present { added } else { removed };
    let about = |kind, actor: Option<&UserId>| WebhookEvent {
        thread: Some(source.thread),
        message: source.body.subject().cloned(),
        actor: actor.cloned(),
        ..blank(kind, source.at, source.rev.0)
    };
    let actor = match op {
        Op::EditMessage(op) => Some(&op.actor),
        Op::UpdateMessage(op) => Some(&op.actor),
        Op::WriteStream(op) => op.actor.as_ref(),
        Op::DeleteMessage(op) => Some(&op.actor),
        Op::DeleteSystemMessage(op) => Some(&op.sender),
        _ => None,
    };
    Some(match &source.body {
        Body::Message(_) if are_control(&source.envelopes) => return None,
        Body::Message(message) => WebhookEvent {
            message: Some(Subject { id: message.id, seq: message.seq }),
            ..about(EventType::MessageCreated, Some(&message.sender))
        },
        Body::Edited(edited) if edited.stream.is_some_and(StreamStatus::is_open) => return None,
        Body::Edited(_) | Body::Metadata(_) => about(EventType::MessageUpdated, actor),
        Body::Deleted(deleted) => {
            WebhookEvent { reason: Some(deleted.reason), ..about(EventType::MessageDeleted, actor) }
        }
        Body::Pinned(pinned) => {
            about(either(pinned.present, EventType::MessagePinned, EventType::MessageUnpinned), Some(&pinned.by))
        }
        Body::Reacted(reacted) => WebhookEvent {
            emoji: Some(reacted.emoji.clone()),
            ..about(either(reacted.present, EventType::ReactionAdded, EventType::ReactionRemoved), Some(&reacted.by))
        },
        Body::Created(created) => about(EventType::ThreadCreated, Some(&created.thread.created_by)),
        Body::Updated(updated) => {
            let (kind, user) = of_update(updated.policy.as_ref())?;
            WebhookEvent { user: user.cloned(), ..about(kind, Some(&updated.by)) }
        }
        // `thread.deleted` and `thread.restored` stand for these.
        Body::ParticipantRemoved(removed) if removed.is_deletion => return None,
        Body::ParticipantAdded(_)
            if matches!(op, Op::RestoreThread(_) | Op::FinishThreadRestore(_) | Op::ContinueThreadDeletion(_)) =>
        {
            return None;
        }
        Body::ParticipantAdded(added) => WebhookEvent {
            user: Some(added.participant.user.clone()),
            ..about(EventType::MemberAdded, Some(&added.by))
        },
        Body::ParticipantRemoved(removed) => {
            WebhookEvent { user: Some(removed.user.clone()), ..about(EventType::MemberRemoved, Some(&removed.by)) }
        }
        Body::Receipt(receipt) if !receipt.private => WebhookEvent {
            message: Some(Subject { id: receipt.up_to, seq: receipt.up_to_seq }),
            ..about(
                either(receipt.kind == ReceiptKind::Read, EventType::ReceiptRead, EventType::ReceiptDelivered),
                Some(&receipt.by),
            )
        },
        Body::Poll(_)
        | Body::Previews(_)
        | Body::Receipt(_)
        | Body::Resent(_)
        | Body::Shown(_)
        | Body::Settings(_)
        | Body::Imported(_) => return None,
    })
}
