//! Queues the events about users and channels that Slack apps receive.
//!
//! Owns: which changes these are, and which apps receive them.
//! Must not know: Slack's names and payloads.
//! Invariants: outside its bot's threads, an app is notified only of public channels and of users whom a search can find.

use super::events::{is_witness, queue, subscribers, translate};
use crate::engine::step::{Step, Stop};
use crate::integrations::rows::webhook::WebhookKey;
use crate::integrations::rows::webhook_filters::Filter;
use crate::threads::rows::thread::ThreadKey;
use crate::users::privacy;
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::command::Command;
use messenger_proto::delivery::{ChannelNotice, ChannelTransition, WebhookEvent};
use messenger_proto::event::{Event, ThreadEventBody};
use messenger_proto::ids::{CommandId, UserId};
use messenger_proto::model::SearchAudience;
use messenger_proto::slot::Slot;

/// The filters that belong to Slack apps.
fn apps(step: &Step<'_>, filters: Vec<Filter>) -> Result<Vec<Filter>, Stop> {
    let mut apps = Vec::new();
    for filter in filters {
        if step.get(&WebhookKey { webhook: filter.webhook })?.is_some_and(|webhook| webhook.slack.is_some()) {
            apps.push(filter);
        }
    }
    Ok(apps)
}

/// The apps among `filters` that receive an event of a user.
pub(super) fn apps_for_user(step: &Step<'_>, filters: Vec<Filter>, user: &UserId) -> Result<Vec<Filter>, Stop> {
    if filters.is_empty() || privacy::of(&step.rows, user)?.search == Some(SearchAudience::Nobody) {
        return Ok(Vec::new());
    }
    apps(step, filters)
}

/// The transition that an event shows. An update has a channel's new settings but not its old ones, so see also [`archived`].
pub(super) fn transition(body: &ThreadEventBody) -> Option<ChannelTransition> {
    match body {
        ThreadEventBody::Created(_) => Some(ChannelTransition::Created),
        ThreadEventBody::Updated(updated) if updated.title.is_some() => Some(ChannelTransition::Renamed),
        ThreadEventBody::ParticipantRemoved(_) => Some(ChannelTransition::Left),
        _ => None,
    }
}

/// Reports that a channel was archived or unarchived. The step's last event must be that update.
pub(crate) fn archived(step: &mut Step<'_>, is_archived: bool, command: &Command) -> Result<(), Stop> {
    let Some(Event::Thread(source)) = step.events().last() else { return Ok(()) };
    let Some(event) = translate(source, &command.op) else { return Ok(()) };
    let transition = if is_archived { ChannelTransition::Archived } else { ChannelTransition::Unarchived };
    of_channel(step, transition, event, &[], command.id)
}

/// Queues a copy of a thread's event, with its transition, for the apps that may see it.
pub(super) fn of_channel(
    step: &mut Step<'_>,
    transition: ChannelTransition,
    mut event: WebhookEvent,
    hidden_from: &[UserId],
    command: CommandId,
) -> Result<(), Stop> {
    let apps = apps(step, subscribers(step, &mut event)?)?;
    let Some(thread) = event.thread.filter(|_| !apps.is_empty()) else { return Ok(()) };
    let Some(row) = step.get(&ThreadKey { thread })? else { return Ok(()) };
    if !step.head(thread)?.readable {
        return Ok(());
    }
    let is_public = row.channel.is_some_and(|settings| settings.visibility == ChannelVisibility::Public);
    let mut receivers = Vec::new();
    for filter in apps {
        let Some(bot) = &filter.owner else { continue };
        let is_entitled = match transition {
            ChannelTransition::Created => is_public,
            ChannelTransition::Left => event.user.as_ref() == Some(bot),
            _ => is_public || (!hidden_from.contains(bot) && is_witness(step, thread, bot, &event)?),
        };
        if is_entitled {
            receivers.push(filter);
        }
    }
    event.channel = Some(ChannelNotice { transition, is_public });
    event.sequence = event.sequence.saturating_add(step.shard.ahead);
    queue(step, &receivers, event, Slot::of_thread(thread), command)
}
