//! Keeps the workspace's name when a channel stops being an active default channel.
//!
//! Owns: copying the name from the default channels' metadata to the cluster's setting.
//! Must not know: how clients choose between the two.
//! Invariants: the copy precedes the channel's change, so an interruption cannot lose the name; it never replaces a stored name.

use crate::actor::Actor;
use crate::moderation::administration;
use crate::threads;
use messenger_proto::channel::DefaultChannelsQuery;
use messenger_proto::error::Refusal;
use messenger_proto::feature::Feature;
use messenger_proto::ids::ThreadId;
use messenger_proto::model::Role;
use messenger_proto::slot::Slot;
use messenger_proto::workspace::{ChannelWorkspaceName, SetWorkspaceName, WORKSPACE_NAME_MAX};

/// Stores the name if `thread` is a default channel that the actor may change.
pub(super) async fn keep(actor: Actor<'_>, thread: ThreadId, as_server_admin: bool) -> Result<(), Refusal> {
    if actor.identity.user.tenant_name().is_some() || !actor.router.has(Feature::WorkspaceName) {
        return Ok(());
    }
    // Only a change of a default channel depends on the other shards.
    let defaults = actor.router.ask_at(Slot::of_thread(thread), DefaultChannelsQuery {}, actor.deadline).await?;
    if !defaults.threads.contains(&thread) || !(as_server_admin || is_channel_admin(actor, thread).await?) {
        return Ok(());
    }
    let mut names = Vec::new();
    for (_, result) in actor.router.ask_all(&DefaultChannelsQuery {}, actor.deadline).await {
        names.extend(result?.workspace_names);
    }
    let Some(name) = oldest(names) else { return Ok(()) };
    administration::run(actor, SetWorkspaceName { name: Some(name), only_if_absent: true }).await
}

async fn is_channel_admin(actor: Actor<'_>, thread: ThreadId) -> Result<bool, Refusal> {
    match threads::one(actor, thread).await {
        Ok(channel) => {
            let own = channel.participants.iter().find(|participant| participant.user == actor.identity.user);
            Ok(own.is_some_and(|own| own.role == Role::Admin))
        }
        Err(refusal) if refusal.code.retryable() => Err(refusal),
        // The change itself is rejected with the appropriate error.
        Err(_) => Ok(false),
    }
}

/// The name in the oldest channel that has a valid one, shortened to the setting's limit.
fn oldest(mut names: Vec<ChannelWorkspaceName>) -> Option<String> {
    names.sort_by_key(|name| name.created_at);
    let mut texts = names.iter().filter_map(|name| serde_json::from_str::<String>(&name.json).ok());
    let mut name = texts.find(|text| !text.trim().is_empty())?.trim().to_owned();
    while name.len() > WORKSPACE_NAME_MAX {
        name.pop();
    }
    Some(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::Millis;

    #[test]
    fn the_oldest_valid_name_is_chosen_and_fits_the_setting() {
        let name = |at, json: &str| ChannelWorkspaceName { created_at: Millis(at), json: json.to_owned() };
        let names = vec![name(4, r#""New""#), name(3, r#"" Acme ""#), name(2, r#"" ""#), name(1, "7")];
        assert_eq!(oldest(names).as_deref(), Some("Acme"));
        let long = format!("\"{}\"", "€".repeat(WORKSPACE_NAME_MAX));
        assert_eq!(oldest(vec![name(1, &long)]), Some("€".repeat(WORKSPACE_NAME_MAX / 3)));
    }
}
