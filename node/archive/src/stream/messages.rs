//! Stream's messages and reactions.
//!
//! Owns: what they become, and the index by which they refer to each other.
//! Must not know: the layout of a file.
//! Invariants: the index has a fixed number of bytes for each message and reaction, and their numbers are limited.

use super::Reader;
use super::fields::{Fields, Unread, id_of};
use crate::builder::{PendingPin, PostRef, too_many};
use crate::error::Error;
use crate::markup::emoji_named;
use crate::model::{Attachment, Content, Mention, Mentioned, Reaction};
use crate::skipped::Reason;
use messenger_proto::limits::MESSAGE_REACTIONS_MAX;
use messenger_proto::mention_text;
use messenger_proto::replies::MENTIONS_MAX;
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

#[rustfmt::skip]
const MESSAGE: Unread = Unread {
    name: "message",
    ignored: &[
        "html", "mml", "updated_at", "own_reactions", "reaction_scores", "reaction_groups", "reply_count",
        "deleted_reply_count", "thread_participants", "quoted_message", "silent", "pinned", "status", "command", "args",
        "command_info", "member", "channel", "moderation", "moderation_details", "image_labels",
    ],
    reported: &["i18n", "poll", "poll_id", "shared_location", "reminder", "draft", "pin_expires"],
};

/// The emoji of the reactions that Stream's components offer by default.
const REACTIONS: [(&str, &str); 6] =
    [("like", "👍"), ("love", "❤️"), ("haha", "😂"), ("wow", "😮"), ("sad", "😢"), ("angry", "😠")];

/// A reaction that has its own record.
#[derive(Clone, Copy)]
struct Separate {
    message: u64,
    /// Positions in [`Index::names`].
    emoji: u32,
    user: u32,
    /// In milliseconds, or 0.
    at: u64,
}

/// What the first pass has found. A message is identified by the [`hash`] of its id.
#[derive(Default)]
pub(super) struct Index {
    messages: usize,
    /// The messages that others quote or reply to.
    wanted: BTreeSet<u64>,
    /// The messages that the second pass has reached.
    seen: BTreeSet<u64>,
    reactions: Vec<Separate>,
    used_reactions: usize,
    names: Vec<String>,
    positions: BTreeMap<String, u32>,
}

impl Index {
    pub(super) fn sort(&mut self) {
        self.reactions.sort_unstable_by_key(|one| (one.message, one.at, one.user, one.emoji));
    }

    pub(super) fn unused_reactions(&self) -> u64 {
        (self.reactions.len() - self.used_reactions) as u64
    }

    /// The emoji, user and time of a message's reactions, up to the limit of a message.
    fn reactions_to(&mut self, message: u64) -> Vec<(String, String, Option<u64>)> {
        let found = &self.reactions[self.reactions.partition_point(|one| one.message < message)..];
        let found = found.iter().take_while(|one| one.message == message).take(MESSAGE_REACTIONS_MAX);
        let name = |position: u32| self.names[position as usize].clone();
        let found: Vec<_> =
            found.map(|one| (name(one.emoji), name(one.user), (one.at > 0).then_some(one.at))).collect();
        self.used_reactions += found.len();
        found
    }
}

/// Among 5,000,000 ids, the chance that any two have the same hash is below one in a million.
fn hash(id: &str) -> u64 {
    let digest = Sha256::digest(id.as_bytes());
    u64::from_be_bytes(std::array::from_fn(|at| digest[at]))
}

/// The emoji, user and time of a reaction.
fn reaction_of(fields: &mut Fields<'_>) -> Result<(String, String, Option<u64>), Error> {
    let kind = fields.required("type")?;
    let emoji = fields.text("emoji_code").unwrap_or_else(|| {
        let known = REACTIONS.iter().find(|(name, _)| *name == kind).map(|(_, emoji)| *emoji);
        match known.or_else(|| emoji_named(&kind)) {
            Some(emoji) => emoji.to_owned(),
            None if kind.is_ascii() => format!(":{}:", kind.trim_matches(':')),
            None => kind.clone(),
        }
    });
    let user = fields.user("user").ok_or_else(|| fields.missing("user_id"))?;
    Ok((emoji, user, fields.millis("created_at")?))
}

/// The first `@name` in a text that is not the start of a longer word.
fn find_mention(text: &str, name: &str) -> Option<Range<usize>> {
    let pattern = format!("@{name}");
    let mut ranges = text.match_indices(pattern.as_str()).map(|(start, found)| start..start + found.len());
    ranges.find(|range| !text[range.end..].starts_with(char::is_alphanumeric))
}

impl Reader<'_, '_> {
    pub(super) fn note_links(&mut self, fields: &mut Fields<'_>) -> Result<(), Error> {
        self.index.messages += 1;
        if self.index.messages > self.builder.limits.messages {
            return too_many(self.builder.limits.messages, "messages");
        }
        let links = ["parent_id", "quoted_message_id"].into_iter().filter_map(|key| fields.text(key));
        self.index.wanted.extend(links.map(|id| hash(&id)));
        Ok(())
    }

    pub(super) fn reaction(&mut self, fields: &mut Fields<'_>) -> Result<(), Error> {
        if self.index.reactions.len() >= self.builder.limits.messages {
            return too_many(self.builder.limits.messages, "reactions");
        }
        let (message, (emoji, user, at)) = (hash(&fields.required("message_id")?), reaction_of(fields)?);
        let (emoji, user) = (self.position_of(emoji)?, self.position_of(user)?);
        self.index.reactions.push(Separate { message, emoji, user, at: at.unwrap_or_default() });
        Ok(())
    }

    fn position_of(&mut self, name: String) -> Result<u32, Error> {
        if let Some(position) = self.index.positions.get(&name) {
            return Ok(*position);
        }
        self.builder.charge(2 * (name.len() + size_of::<String>()))?;
        let position = self.index.names.len() as u32;
        self.index.names.push(name.clone());
        self.index.positions.insert(name, position);
        Ok(position)
    }

    pub(super) fn message(&mut self, conversation: usize, mut fields: Fields<'_>) -> Result<(), Error> {
        let (id, place) = (fields.text("id").map(|id| hash(&id)), fields.place());
        let micros = fields.micros("created_at")?.ok_or_else(|| fields.missing("created_at"))?;
        if let Some(reason) = self.exclusion((conversation, id, micros), &mut fields) {
            self.builder.skipped.add(reason, &place);
            return Ok(());
        }
        let author = fields.user("user").ok_or_else(|| fields.missing("user"))?;
        let author = self.identity(conversation, &author)?;
        let (root, text) = (fields.text("parent_id").map(|id| hash(&id)), fields.text("text").unwrap_or_default());
        let is_broadcast = fields.flag("show_in_channel") && root.is_some();
        self.builder.skipped.add_many(Reason::ReplyBroadcastDropped, is_broadcast.into(), &place);
        let (pinned_at, pinned_by) = (fields.millis("pinned_at")?, fields.user("pinned_by"));
        let content = Content {
            mentions: self.mentions(conversation, &text, &mut fields)?,
            text,
            edited_at: fields.millis("message_text_updated_at")?,
            reactions: self.reactions(conversation, id, &mut fields)?,
            attachments: self.attachments(&mut fields),
            root,
            quoted: fields.text("quoted_message_id").map(|id| hash(&id)),
            properties: fields.into_properties(&MESSAGE, &mut self.builder.drops),
        };
        let stored = self.builder.post((conversation, &place), (micros, author, root.is_some()), None, &content)?;
        let Some(offset) = stored else { return Ok(()) };
        let post = PostRef { micros, offset: Some(offset), author_key: None };
        if pinned_at.is_some() {
            let by = pinned_by.map(|id| self.identity(conversation, &id)).transpose()?;
            self.builder.pin(PendingPin { conversation, post: post.clone(), by, at: pinned_at })?;
        }
        if let Some(id) = id.filter(|id| self.index.wanted.contains(id)) {
            self.builder.links.insert(id, post);
        }
        Ok(())
    }

    /// Why a message is not imported.
    fn exclusion(
        &mut self,
        (conversation, id, micros): (usize, Option<u64>, u64),
        fields: &mut Fields<'_>,
    ) -> Option<Reason> {
        let kind = fields.text("type").unwrap_or_default();
        let is_truncated = self.truncated.get(&conversation).is_some_and(|at| micros <= *at);
        if id.is_some_and(|id| !self.index.seen.insert(id)) {
            Some(Reason::DuplicateMessage)
        } else if fields.flag("deleted_at") || kind == "deleted" || is_truncated {
            Some(Reason::DeletedMessage)
        } else if matches!(kind.as_str(), "system" | "ephemeral" | "error") {
            Some(Reason::SystemMessage)
        } else if fields.flag("shadowed") || fields.flag("restricted_visibility") {
            Some(Reason::RestrictedMessage)
        } else {
            None
        }
    }

    /// Stream lists the mentioned users, and the text has `@` and their names. The export of a tenant has `@[name](id)`.
    fn mentions(&mut self, conversation: usize, text: &str, fields: &mut Fields<'_>) -> Result<Vec<Mention>, Error> {
        let listed = [fields.list("mentioned_users"), fields.list("mentioned_users_ids")];
        let mut mentions = Vec::<Mention>::new();
        for id in listed.into_iter().flatten().filter_map(id_of).take(MENTIONS_MAX) {
            let user = self.identity(conversation, &id)?;
            let name = self.builder.users[user as usize].display_name.as_deref();
            let span = mention_text::spans(text).find(|span| text[span.id.clone()] == *id).map(|span| span.whole);
            let range = span.or_else(|| find_mention(text, name?)).or_else(|| find_mention(text, &id));
            let is_free = |new: &Range<usize>| {
                mentions.iter().all(|old| old.range.end <= new.start || new.end <= old.range.start)
            };
            if let Some(range) = range.filter(is_free) {
                mentions.push(Mention { range, target: Mentioned::User(user) });
            } else {
                self.builder.skipped.add(Reason::MentionUnlinked, &fields.place());
            }
        }
        mentions.sort_unstable_by_key(|mention| mention.range.start);
        Ok(mentions)
    }

    fn reactions(
        &mut self,
        conversation: usize,
        id: Option<u64>,
        fields: &mut Fields<'_>,
    ) -> Result<Vec<Reaction>, Error> {
        let mut found = id.map(|id| self.index.reactions_to(id)).unwrap_or_default();
        for reaction in fields.list("latest_reactions") {
            found.push(reaction_of(&mut fields.nested(reaction))?);
        }
        found.sort_by_key(|(_, _, at)| *at);
        let (mut reactions, mut seen) = (Vec::new(), BTreeSet::new());
        for (emoji, user, at) in found {
            let user = self.identity(conversation, &user)?;
            if seen.insert((user, emoji.clone())) {
                reactions.push(Reaction { emoji, user, at });
            }
        }
        // The export of a channel has only the latest reactions.
        let counts = fields.object("reaction_counts").map;
        let total = counts.values().filter_map(Value::as_u64).fold(0, u64::saturating_add).min(u32::MAX.into());
        let unlisted = total.saturating_sub(reactions.len() as u64);
        self.builder.skipped.add_many(Reason::ReactionIncomplete, unlisted, &fields.place());
        Ok(reactions)
    }

    fn attachments(&mut self, fields: &mut Fields<'_>) -> Vec<Attachment> {
        let mut files = Vec::new();
        for attachment in fields.list("attachments") {
            let mut file = fields.nested(attachment);
            let url = ["asset_url", "image_url", "thumb_url"].into_iter().find_map(|key| file.text(key));
            let path = file.text("path");
            if file.flag("og_scrape_url") {
                self.builder.skipped.add(Reason::LinkPreview, &fields.place());
            } else if url.is_none() && path.is_none() {
                self.builder.skipped.add(Reason::UnsupportedContent, &fields.place());
            } else {
                // The query of a URL can contain a signature, which must not become part of a name.
                let last = url.as_deref().and_then(|url| url.split(['?', '#']).next()?.rsplit('/').next());
                let name = file.text("title").or_else(|| file.text("fallback")).or_else(|| last.map(str::to_owned));
                files.push(self.file(fields.file, name.unwrap_or_default(), path, url));
            }
        }
        files
    }
}
