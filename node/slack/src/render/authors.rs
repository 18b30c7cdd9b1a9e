//! The users that message objects name: senders, the authors of roots, and the users who replied.
//!
//! Owns: reading them as the app's bot, and the members of a message object that describe its sender.
//! Must not know: the content of a message.
//! Invariants: a system message and the message of a bot or an incoming webhook have `bot_id`, by which apps avoid answering each
//! other forever.

use super::{bot_profile, emoji_name};
use crate::ids;
use futures_util::future::join_all;
use messenger_integrations::slack_apps::{App, app_id, bot_id};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{MessageId, Seq, UserId};
use messenger_proto::incoming_webhook::INCOMING_ID_PREFIX;
use messenger_proto::limits::PROFILES_MAX;
use messenger_proto::model::{Message, Thread};
use messenger_proto::query::{HistoryRange, MessageQuery, SeqBound};
use messenger_proto::replies::HistoryFilter;
use messenger_service::actor::Actor;
use messenger_service::messages::{self, history};
use messenger_service::users::profiles;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of reply threads that are read for one response.
const ROOTS_MAX: usize = 100;
/// The number of a root's first replies from which `reply_users` is derived.
const REPLIES_MAX: u32 = 50;
/// The number of concurrent queries.
const READS_MAX: usize = 8;

/// What rendering needs in addition to the messages.
#[derive(Debug, Clone)]
pub(crate) struct Authors<'a> {
    /// The app that reads the messages.
    pub(super) app: &'a App,
    /// The scheme and host of the URLs of files.
    pub(super) base_url: &'a str,
    /// The `bot_profile` of each sender that is a bot.
    pub(super) bots: BTreeMap<UserId, Value>,
    /// The roots of the replies, if the bot can see them.
    pub(super) roots: BTreeMap<MessageId, Message>,
    /// Whether a broadcast reply contains the content of its root.
    pub(super) shows_roots: bool,
    /// The ids of the users who replied to each root.
    pub(super) repliers: BTreeMap<MessageId, Vec<String>>,
}

/// The root of a reply.
pub(super) fn root_id(message: &Message) -> Option<MessageId> {
    message.extras.as_ref()?.sent.audience.root
}

async fn read_roots(actor: Actor<'_>, page: &[Message]) -> Result<BTreeMap<MessageId, Message>, Refusal> {
    let mut wanted: BTreeSet<MessageId> = page.iter().filter_map(root_id).collect();
    let mut roots: BTreeMap<_, _> =
        page.iter().filter(|it| wanted.remove(&it.id)).map(|it| (it.id, it.clone())).collect();
    let wanted: Vec<MessageId> = wanted.into_iter().take(ROOTS_MAX).collect();
    for some in wanted.chunks(READS_MAX) {
        let reads: Vec<_> = some.iter().map(|id| messages::one(actor, *id)).collect();
        for result in join_all(reads).await {
            roots.extend(MessageQuery::available(result)?.map(|root| (root.id, root)));
        }
    }
    Ok(roots)
}

async fn read_repliers(actor: Actor<'_>, root: &Message) -> Result<(MessageId, Vec<String>), Refusal> {
    let filter = HistoryFilter { root: Some(root.id), ..HistoryFilter::default() };
    let range = HistoryRange::OldestAfter(SeqBound { seq: Seq::default() });
    let replies = match history::page(actor, root.thread, (range, Some(filter)), REPLIES_MAX).await {
        Ok(page) => page.messages,
        Err(refusal) if refusal.code.retryable() => return Err(refusal),
        Err(_) => Vec::new(),
    };
    let mut seen = BTreeSet::new();
    let users = replies.iter().filter(|reply| !reply.deleted).map(|reply| ids::user(&reply.sender));
    Ok((root.id, users.filter(|user| seen.insert(user.clone())).collect()))
}

impl<'a> Authors<'a> {
    /// Knows only the app's own bot, as its manifest describes it.
    pub(crate) fn own(app: &'a App, base_url: &'a str) -> Self {
        let mut profile = bot_profile(app, base_url, &app.bot, None);
        profile["name"] = app.manifest.bot_name().into();
        Self {
            app,
            base_url,
            bots: [(app.bot.clone(), profile)].into(),
            roots: BTreeMap::new(),
            shows_roots: false,
            repliers: BTreeMap::new(),
        }
    }

    /// Reads what the objects of some messages need.
    pub(crate) async fn load(
        actor: Actor<'_>,
        app: &'a App,
        page: &[Message],
        base_url: &'a str,
    ) -> Result<Self, Refusal> {
        let (mut authors, roots) = (Self::own(app, base_url), read_roots(actor, page).await?);
        // The object of a broadcast reply contains its root.
        let rendered: BTreeMap<MessageId, &Message> = page
            .iter()
            .filter(|message| message.is_broadcast())
            .filter_map(|message| roots.get(&root_id(message)?))
            .chain(page)
            .map(|message| (message.id, message))
            .collect();
        let senders: BTreeSet<UserId> = rendered.values().map(|message| message.sender.clone()).collect();
        let senders: Vec<UserId> = senders.into_iter().collect();
        for some in senders.chunks(PROFILES_MAX) {
            for seen in profiles::without_presence(actor, some).await? {
                if seen.profile.is_bot {
                    let profile = bot_profile(app, base_url, &seen.user, Some(&seen.profile));
                    authors.bots.insert(seen.user, profile);
                }
            }
        }
        let mut replied: Vec<&Message> = rendered.into_values().rev().collect();
        replied.retain(|message| message.extras.as_ref().is_some_and(|extras| extras.replies.is_some()));
        replied.truncate(ROOTS_MAX);
        for some in replied.chunks(READS_MAX) {
            let reads: Vec<_> = some.iter().map(|root| read_repliers(actor, root)).collect();
            for result in join_all(reads).await {
                let (root, users) = result?;
                authors.repliers.insert(root, users);
            }
        }
        Ok(Self { roots, ..authors })
    }

    /// Includes the content of roots if the app has the scope to read the history of their thread.
    pub(crate) fn in_thread(self, thread: &Thread) -> Self {
        Self { shows_roots: self.app.has_scope(crate::api::history_scope(thread)), ..self }
    }

    /// The members of a message object that name its author. As in Slack, the post of an incoming webhook has no `user`, unless
    /// the webhook belongs to a bot.
    pub(crate) fn of(&self, message: &Message) -> Value {
        let (sender, webhook, persona) = (&message.sender, message.webhook_author(), message.persona());
        let mut object = match webhook {
            _ if message.is_system() => {
                json!({ "subtype": "bot_message", "bot_id": bot_id(sender), "username": "System" })
            }
            _ if self.bots.contains_key(sender) || persona.is_some() => {
                json!({ "user": ids::user(sender), "bot_id": bot_id(sender), "app_id": app_id(sender) })
            }
            Some(webhook) => {
                let number = webhook.id.as_str().trim_start_matches(INCOMING_ID_PREFIX).to_ascii_uppercase();
                json!({ "subtype": "bot_message", "bot_id": format!("B{number}") })
            }
            None => json!({ "user": ids::user(sender) }),
        };
        let profile = self.bots.get(sender);
        if let Some(profile) = profile {
            object["bot_profile"] = profile.clone();
        }
        if let Some(webhook) = webhook {
            object["username"] = webhook.label().into();
        }
        if let Some(persona) = persona {
            let name = persona.name.as_deref().or_else(|| profile?["name"].as_str()).unwrap_or(sender.as_str());
            (object["subtype"], object["username"]) = ("bot_message".into(), name.into());
            if let Some(emoji) = &persona.icon_emoji {
                object["icons"] = json!({ "emoji": format!(":{}:", emoji_name(emoji)) });
            } else if let Some(url) = &persona.icon_url {
                object["icons"] = json!({ "image_48": url });
            }
        }
        object
    }
}
