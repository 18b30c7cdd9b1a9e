//! The content of a message that an app sends.
//!
//! Owns: choosing between `text`, `markdown_text`, `blocks` and `attachments`, and translating mentions.
//! Must not know: where the message goes, or Block Kit's blocks.
//! Invariants: only a tag such as `<@U…>` or `<!here>` notifies users, so text that an app repeats from a user does not.

use super::lookup::{self, Visible};
use super::{Args, SlackError, usergroups};
use crate::{ids, source};
use futures_util::future::try_join_all;
use messenger_base::api::card::Card;
use messenger_integrations::cards::block_kit::{self, Names};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::limits::CIPHERTEXT_MAX;
use messenger_proto::mention_text;
use messenger_proto::replies::MENTIONS_MAX;
use messenger_proto::user_groups::{GROUP_MENTIONS_MAX, GroupId};
use messenger_service::actor::Actor;
use messenger_service::users::profiles::{self, SeenUser};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of channels whose names are looked up for one message.
const CHANNELS_MAX: usize = 10;
/// The maximum number of bytes of the name in a mention.
const NAME_MAX: usize = 40;

/// A converted message.
#[derive(Debug, Default)]
pub(crate) struct Content {
    /// Markdown. With a card, it is the fallback.
    pub(crate) text: String,
    pub(crate) card: Option<Card>,
    /// The original payload and the metadata, as they are stored.
    pub(crate) source: Option<String>,
    /// The handles of the user groups that it mentions.
    pub(super) groups: Vec<String>,
    pub(super) mentions: Vec<UserId>,
    pub(super) mentions_everyone: bool,
}

/// The tags and the rich text elements of a payload that refer to users and channels.
#[derive(Default)]
struct References {
    users: BTreeSet<UserId>,
    channels: BTreeSet<ThreadId>,
    groups: BTreeSet<GroupId>,
    has_broadcast: bool,
}

impl References {
    fn add(&mut self, id: &str) {
        let user = ids::parse_user(id).filter(|_| self.users.len() < MENTIONS_MAX);
        let channel = ids::parse_channel(id).filter(|_| self.channels.len() < CHANNELS_MAX);
        let group = ids::parse_group(id).filter(|_| self.groups.len() < GROUP_MENTIONS_MAX);
        self.groups.extend(group);
        self.users.extend(user);
        self.channels.extend(channel);
    }

    fn collect(&mut self, value: &Value) {
        match value {
            Value::String(text) => {
                for tag in text.split('<').skip(1).filter_map(|rest| rest.split_once(['>', '|'])).map(|(tag, _)| tag) {
                    self.add(tag.strip_prefix(['@', '#']).or(tag.strip_prefix("!subteam^")).unwrap_or_default());
                    self.has_broadcast |= matches!(tag, "!here" | "!channel" | "!everyone");
                }
            }
            Value::Array(items) => items.iter().for_each(|item| self.collect(item)),
            // These elements of rich text are not escaped, so a tag in them is only what a user typed.
            Value::Object(members) if !matches!(value["type"].as_str(), Some("text" | "link")) => {
                self.add(value["user_id"].as_str().or(value["channel_id"].as_str()).unwrap_or_default());
                self.has_broadcast |= value["type"] == "broadcast";
                members.values().for_each(|member| self.collect(member));
            }
            _ => {}
        }
    }
}

/// The names of the users and channels that a payload refers to, as far as the bot can see them.
pub(crate) struct Directory {
    users: BTreeMap<UserId, String>,
    channels: BTreeMap<ThreadId, String>,
    groups: BTreeMap<GroupId, String>,
    has_broadcast: bool,
}

/// A name without the characters that would end a mention or start markup in it.
fn label(seen: &SeenUser) -> String {
    let name = seen.profile.display_name.as_ref().or(seen.profile.username.as_ref());
    let name = name.map_or(seen.user.as_str(), |name| name.text.as_str());
    let name = name.replace(|c: char| c.is_control() || "[]\\`*<>".contains(c), "");
    let name = name[..name.floor_char_boundary(NAME_MAX)].trim();
    if name.is_empty() { "user" } else { name }.to_owned()
}

/// The handles of those groups that exist. A bot that is a guest gets none.
async fn handles(actor: Actor<'_>, wanted: BTreeSet<GroupId>) -> Result<BTreeMap<GroupId, String>, Refusal> {
    if wanted.is_empty() {
        return Ok(BTreeMap::new());
    }
    let groups = match usergroups::readable(actor).await {
        Err(refusal) if refusal.code == ErrorCode::Forbidden => return Ok(BTreeMap::new()),
        result => result?,
    };
    let reads: Vec<_> = wanted.into_iter().map(|id| groups.get(id)).collect();
    Ok(try_join_all(reads).await?.into_iter().flatten().map(|group| (group.id, group.handle)).collect())
}

impl Directory {
    pub(crate) async fn load(actor: Actor<'_>, payload: &Value) -> Result<Self, Refusal> {
        let mut references = References::default();
        references.collect(payload);
        let References { users, channels, groups, has_broadcast } = references;
        let groups = handles(actor, groups).await?;
        let users: Vec<UserId> = users.into_iter().collect();
        let seen = if users.is_empty() { Vec::new() } else { profiles::without_presence(actor, &users).await? };
        let mut lookups = Vec::new();
        for id in channels {
            lookups.push(lookup::visible(actor, id));
        }
        let titles = try_join_all(lookups).await?.into_iter().filter_map(|found| match found? {
            // The readers of the message may not be members of a private channel, so its title is not shown.
            Visible::Joined(thread) if crate::render::channel_type(&thread) != "channel" => None,
            Visible::Joined(thread) => Some((thread.id, thread.title?)),
            Visible::Public(entry) => Some((entry.id, entry.title?)),
        });
        let users = seen.iter().map(|seen| (seen.user.clone(), label(seen))).collect();
        Ok(Self { users, channels: titles.collect(), groups, has_broadcast })
    }

    /// Replaces Slack's tags in Markdown.
    fn expand(&self, markdown: &str) -> String {
        let mut pieces = markdown.split('<');
        let mut text = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            match piece.split_once('>').and_then(|(tag, rest)| Some((self.tag(tag)?, rest))) {
                Some((replacement, rest)) => text.extend([replacement.as_str(), rest]),
                None => text.extend(["<", piece]),
            }
        }
        text
    }

    fn tag(&self, tag: &str) -> Option<String> {
        match tag.split('|').next()?.split_at_checked(1)? {
            ("@", id) => Some(format!("@{}", self.user(id)?)),
            // A user wrote the title, so the converter of mrkdwn escapes it.
            ("#", id) if self.channel(id).is_some() => {
                Some(block_kit::text_from_slack(&json!({ "text": format!("<#{id}>") }), self))
            }
            ("!", word @ ("here" | "channel")) => Some(format!("@{word}")),
            ("!", "everyone") => Some("@all".to_owned()),
            ("!", group) => Some(format!("@{}", self.group(group.strip_prefix("subteam^")?)?)),
            _ => None,
        }
    }

    /// Adds the mentions in `whole`, which is all the text that readers see.
    fn content(&self, text: String, card: Option<Card>, whole: &str) -> Content {
        let audience = mention_text::audience_of(whole);
        let mut mentions = audience.mentions;
        mentions.retain(|user| self.users.contains_key(user));
        mentions.sort_unstable();
        let written = mention_text::handles_of(whole).concat();
        let groups = self.groups.values().filter(|handle| written.contains(&handle.as_str())).cloned().collect();
        Content {
            text,
            card,
            source: None,
            groups,
            mentions,
            mentions_everyone: audience.everyone && self.has_broadcast,
        }
    }
}

impl Names for Directory {
    fn allows_pickers(&self) -> bool {
        true
    }

    fn native_id(&self, slack_id: &str) -> Option<String> {
        ids::parse_user(slack_id)
            .map(|user| user.to_string())
            .or_else(|| Some(ids::parse_channel(slack_id)?.to_string()))
    }

    fn group(&self, slack_id: &str) -> Option<String> {
        self.groups.get(&ids::parse_group(slack_id)?).cloned()
    }

    fn user(&self, slack_id: &str) -> Option<String> {
        let (id, name) = self.users.get_key_value(&ids::parse_user(slack_id)?)?;
        Some(format!("[{name}]({id})"))
    }

    fn channel(&self, slack_id: &str) -> Option<String> {
        self.channels.get(&ids::parse_channel(slack_id)?).cloned()
    }
}

fn check_length(text: &str) -> Result<(), SlackError> {
    if text.len() > CIPHERTEXT_MAX { Err(SlackError::new("msg_too_long")) } else { Ok(()) }
}

/// Converts Markdown that can contain Slack's mentions.
pub(super) async fn markdown(actor: Actor<'_>, markdown: &str) -> Result<Content, SlackError> {
    check_length(markdown)?;
    let directory = Directory::load(actor, &Value::from(markdown)).await?;
    let text = directory.expand(markdown);
    check_length(&text)?;
    Ok(directory.content(text.clone(), None, &text))
}

/// Converts the arguments of a message, which must have some content.
pub(crate) async fn read(actor: Actor<'_>, args: &Args) -> Result<Content, SlackError> {
    let content = read_optional(actor, args).await?;
    if content.text.trim().is_empty() && content.card.is_none() { Err(SlackError::new("no_text")) } else { Ok(content) }
}

/// Converts the arguments of a message. The result is empty if they have no content.
pub(super) async fn read_optional(actor: Actor<'_>, args: &Args) -> Result<Content, SlackError> {
    let text = args.text("text").unwrap_or_default();
    let blocks = args.array("blocks", "invalid_blocks_format")?.unwrap_or_default();
    let attachments = args.array("attachments", "invalid_attachments")?.unwrap_or_default();
    let metadata = source::metadata(args.all().get("metadata")).unwrap_or_default();
    let stored = |payload| source::encode(payload, metadata);
    if let Some(written) = args.text("markdown_text") {
        if !text.is_empty() || !blocks.is_empty() || !attachments.is_empty() {
            return Err(SlackError::new("markdown_text_conflict"));
        }
        return Ok(Content { source: stored(None), ..markdown(actor, &written).await? });
    }
    let is_formatted = args.flag("mrkdwn").unwrap_or(true);
    let mut payload = json!({ "text": text, "blocks": blocks, "attachments": attachments, "mrkdwn": is_formatted });
    messenger_archive::check_message_size(&payload).map_err(|error| {
        SlackError::new(if error.member == "text" { "msg_too_long" } else { "invalid_blocks" })
            .because(error.to_string())
    })?;
    source::add_action_ids(&mut payload);
    let mut directory = Directory::load(actor, &payload).await?;
    directory.has_broadcast |= args.flag("link_names") == Some(true);
    let card = block_kit::card_from_slack(&payload, &directory)
        .map_err(|invalid| SlackError::new("invalid_blocks").because(invalid.to_string()))?;
    let whole = block_kit::text_from_slack(&payload, &directory);
    // Next to blocks, `text` is the app's own fallback.
    let fallback = if blocks.is_empty() || text.is_empty() {
        whole.clone()
    } else {
        block_kit::text_from_slack(&json!({ "text": text, "mrkdwn": is_formatted }), &directory)
    };
    check_length(&fallback)?;
    let fallback = card.as_ref().filter(|_| fallback.is_empty()).map_or(fallback, Card::fallback);
    Ok(Content { source: stored(Some(payload)), ..directory.content(fallback, card, &whole) })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn directory() -> Directory {
        let users = BTreeMap::from([(UserId::new("ann").unwrap(), "Ann_B".to_owned())]);
        Directory { users, channels: BTreeMap::new(), groups: BTreeMap::new(), has_broadcast: false }
    }

    #[test]
    fn tags_become_mentions_in_mrkdwn_and_markdown() {
        let converted = block_kit::text_from_slack(&json!({ "text": "*Hi* <@U1616E6E>" }), &directory());
        assert_eq!(converted, "**Hi** @[Ann_B](ann)");
        assert_eq!(directory().expand("1 < 2 <@U1616E6E|a> <b> <!here>"), "1 < 2 @[Ann_B](ann) <b> @here");
    }

    #[test]
    fn the_title_of_a_channel_stays_text_in_markdown() {
        let channels = BTreeMap::from([(ThreadId([7; 16]), "[x](y)".to_owned())]);
        let (directory, tag) = (Directory { channels, ..directory() }, format!("<#C{}>", "07".repeat(16)));
        assert_eq!(directory.expand(&format!("See {tag} <#C1>")), r"See #[x]\(y) <#C1>");
    }

    #[test]
    fn a_tag_in_a_rich_text_element_is_not_a_reference() {
        let mut references = References::default();
        references.collect(
            &json!([{ "type": "text", "text": "<!here> <@U1616E6E>" }, { "type": "link", "text": "<!here>" }]),
        );
        assert!(!references.has_broadcast && references.users.is_empty());
    }

    #[test]
    fn repeated_text_notifies_no_user() {
        let content = directory().content(String::new(), None, "@[Bob](bob) @[Ann](ann) @all");
        assert_eq!((content.mentions, content.mentions_everyone), (vec![UserId::new("ann").unwrap()], false));
    }
}
