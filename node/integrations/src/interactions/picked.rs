//! The access check for the users and conversations that a user has picked.
//!
//! Owns: that check. A bot acts on a picked id with its own access, so a user must not pass it one that the user cannot see.
//! Must not know: the syntax of the values, which the element has checked.
//! Invariants: a hidden id has the same error as an unknown one. The ids that the bot itself preselected are always accepted.

use super::model::{Kind, Source};
use super::{Action, invalid, membership};
use futures_util::future::try_join_all;
use messenger_base::api::card::{Card, Element, Picker, PickerSource};
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::model::ThreadKind;
use messenger_service::actor::Actor;
use messenger_service::channels;
use std::collections::BTreeMap;

/// The maximum number of ids that one interaction looks up.
const PICKED_MAX: usize = 200;
const HIDDEN: &str = "has a user or conversation that is not available to you";

/// Returns the errors of a submission, by block id. A click has none, because its invalid inputs are dropped.
pub(super) async fn check(
    actor: Actor<'_>,
    source: &Source,
    kind: &mut Kind,
) -> Result<BTreeMap<String, String>, Refusal> {
    let (mut errors, mut budget) = (BTreeMap::new(), PICKED_MAX);
    let (click, inputs) = match kind {
        Kind::Click { action, values } => (Some(&*action), values),
        Kind::Submit { values } => (None, values),
        Kind::Cancel => return Ok(errors),
    };
    if let Some(click) = click
        && !is_allowed(actor, source, click, &mut budget).await?
    {
        return Err(invalid("values", HIDDEN));
    }
    for input in std::mem::take(inputs) {
        if is_allowed(actor, source, &input, &mut budget).await? {
            inputs.push(input);
        } else if click.is_none() {
            errors.insert(input.block_id, format!("This field {HIDDEN}."));
        }
    }
    Ok(errors)
}

fn picker_of(source: &Source, Action { block_id, element_id, .. }: &Action) -> Option<Picker> {
    let element = match source {
        Source::Message(message) => Card::of(message)?.element(block_id, element_id).cloned(),
        Source::Private(message) => message.card.as_ref()?.element(block_id, element_id).cloned(),
        Source::Form(open) => open.form.form.element(block_id, element_id).cloned(),
    };
    if let Some(Element::Picker(picker)) = element { Some(picker) } else { None }
}

async fn is_allowed(actor: Actor<'_>, source: &Source, action: &Action, budget: &mut usize) -> Result<bool, Refusal> {
    let Some(picker) = picker_of(source, action) else { return Ok(true) };
    let ids: Vec<&String> = action.values.iter().filter(|id| !picker.initial.contains(id)).collect();
    let too_many = || invalid("inputs", &format!("must have at most {PICKED_MAX} picked values in total"));
    *budget = budget.checked_sub(ids.len()).ok_or_else(too_many)?;
    if picker.source == PickerSource::Users {
        let users: Vec<UserId> = ids.iter().filter_map(|id| actor.identity.user.parse_peer(id).ok()).collect();
        return Ok(actor.visible(&users).await?.len() == ids.len());
    }
    let mut lookups = Vec::new();
    for id in ids {
        let Ok(thread) = id.parse::<ThreadId>() else { return Ok(false) };
        lookups.push(offers(actor, picker.source, thread));
    }
    Ok(!try_join_all(lookups).await?.contains(&false))
}

/// Whether a picker of channels or conversations offers a thread to the actor.
pub(super) async fn offers(actor: Actor<'_>, source: PickerSource, id: ThreadId) -> Result<bool, Refusal> {
    if let Some(thread) = membership(actor, id, &actor.identity.user).await? {
        let is_public = thread.channel.is_some_and(|channel| channel.settings.visibility == ChannelVisibility::Public);
        let is_conversation = thread.encryption.is_readable() && thread.kind != ThreadKind::OneToOne;
        return Ok(is_public || (is_conversation && source == PickerSource::Conversations));
    }
    match channels::preview(actor, id, 0).await {
        Ok(_) => Ok(true),
        Err(refusal) if refusal.code.status() < 500 => Ok(false),
        Err(refusal) => Err(refusal),
    }
}
