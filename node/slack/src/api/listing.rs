//! The methods that describe and list conversations.
//!
//! Owns: a list that continues from the directory of public channels into the bot's own threads.
//! Must not know: the cursors of those two lists.
//! Invariants: a page takes a bounded number of queries, so it can be shorter than its limit.

use super::lookup::{self, READ, TYPES, Visible, scope_for};
use super::{Call, Outcome, SlackError};
use crate::{ids, render};
use messenger_gateway::routes::graphql as rest;
use messenger_proto::inbox::ThreadList;
use messenger_proto::limits::PAGE_MAX;
use serde_json::{Value, json};

/// The maximum number of pages of a use case in one response.
pub(super) const QUERIES_MAX: usize = 10;
/// The values of the argument `types`, in the order of [`TYPES`].
const TYPE_NAMES: [&str; 4] = ["public_channel", "private_channel", "im", "mpim"];
const DIRECTORY: &str = "directory_";
const JOINED: &str = "joined_";

/// The size of the next query for a page that has `have` of `limit` items.
pub(super) fn page_size(limit: usize, have: usize) -> u32 {
    PAGE_MAX.min(limit.saturating_sub(have) as u32)
}

/// A page of a list.
pub(super) fn page(name: &str, items: Vec<Value>, next: Option<String>) -> Value {
    let mut page = json!({ "response_metadata": { "next_cursor": next.unwrap_or_default() } });
    page[name] = items.into();
    page
}

pub(super) async fn info(call: Call<'_>) -> Outcome {
    let (kind, channel) = match lookup::find(call, lookup::channel_id(call, "channel")?).await? {
        Visible::Joined(thread) => (render::channel_type(&thread), render::channel(call.app(), &thread)),
        Visible::Public(entry) => ("channel", render::directory_entry(call.app(), &entry)),
    };
    call.require_scope(&[scope_for(READ, kind)])?;
    Ok(json!({ "channel": channel }))
}

pub(super) async fn members(call: Call<'_>) -> Outcome {
    let (thread, limit) = (lookup::channel_with(call, READ).await?.id, call.args.limit(100)?);
    let (mut members, mut cursor) = (Vec::new(), call.args.text("cursor").map(String::from));
    for _ in 0..QUERIES_MAX {
        let size = page_size(limit, members.len());
        let found = rest::list_participants(call.gateway(), call.identity(), thread, cursor, size).await?;
        members.extend(found.items.iter().map(|member| Value::from(ids::user(&member.user))));
        cursor = found.next;
        if cursor.is_none() || members.len() >= limit {
            break;
        }
    }
    Ok(page("members", members, cursor))
}

/// The requested types of conversation, if the app has their scopes.
fn types(call: Call<'_>) -> Result<Vec<&'static str>, SlackError> {
    let find =
        |name: &String| TYPE_NAMES.iter().zip(TYPES).find(|(one, _)| **one == name.as_str()).map(|(_, kind)| kind);
    let types: Option<Vec<_>> = call.args.list("types").iter().map(find).collect();
    let mut types = types.ok_or_else(|| SlackError::new("invalid_types"))?;
    if types.is_empty() {
        types.push("channel");
    }
    types.iter().try_for_each(|kind| call.require_scope(&[scope_for(READ, kind)]))?;
    Ok(types)
}

/// `conversations.list`
pub(super) async fn all(call: Call<'_>) -> Outcome {
    let mut types = types(call)?;
    let start = if types.contains(&"channel") { DIRECTORY } else { JOINED };
    types.retain(|kind| *kind != "channel");
    list(call, start, &types).await
}

/// `users.conversations`
pub(super) async fn joined(call: Call<'_>) -> Outcome {
    if call.args.text("user").is_some_and(|user| user != ids::user(&call.identity().user)) {
        return Err(SlackError::new("restricted_action").because("An app can list only its own conversations."));
    }
    list(call, JOINED, &types(call)?).await
}

/// Lists the directory if `start` is [`DIRECTORY`], and then the bot's threads of some types.
async fn list(call: Call<'_>, start: &str, own_types: &[&str]) -> Outcome {
    let (limit, archived_too) = (call.args.limit(100)?, call.args.flag("exclude_archived") != Some(true));
    let mut cursor = Some(call.args.text("cursor").map_or_else(|| start.to_owned(), String::from));
    let (gateway, bot, mut channels) = (call.gateway(), call.identity(), Vec::new());
    for _ in 0..QUERIES_MAX {
        let size = page_size(limit, channels.len());
        let Some(position) = cursor.clone().filter(|_| size > 0) else { break };
        let inner = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        if let Some(after) = position.strip_prefix(DIRECTORY).filter(|_| start == DIRECTORY) {
            let found = rest::list_channels(gateway, bot, ("", archived_too), inner(after), size).await?;
            channels.extend(found.items.iter().map(|entry| render::directory_entry(call.app(), entry)));
            let following = (!own_types.is_empty()).then(|| JOINED.to_owned());
            cursor = found.next.map(|next| format!("{DIRECTORY}{next}")).or(following);
        } else {
            let after = position.strip_prefix(JOINED).ok_or_else(|| SlackError::new("invalid_cursor"))?;
            let found = rest::list_threads(gateway, bot, ThreadList::Accepted, inner(after), size).await?;
            let threads = found.items.iter().map(|row| &row.thread).filter(|thread| {
                let is_archived = thread.channel.is_some_and(|channel| channel.settings.archived);
                thread.encryption.is_readable()
                    && own_types.contains(&render::channel_type(thread))
                    && (archived_too || !is_archived)
            });
            channels.extend(threads.map(|thread| render::channel(call.app(), thread)));
            cursor = found.next.map(|next| format!("{JOINED}{next}"));
        }
    }
    Ok(page("channels", channels, cursor))
}
