//! Mattermost bulk exports, as `mmctl export` and `mmetl` write them.
//!
//! Owns: what the records of the JSON Lines file become, and where their files are.
//! Must not know: how messages are stored or ordered.

mod records;

use crate::audit::Audited;
use crate::builder::{Builder, MICROS_MAX, PendingPin, PostRef};
use crate::error::{Error, shorten};
use crate::json::{self, Text};
use crate::markup::{self, Converter, Parts};
use crate::model::{Attachment, Content, Conversation, ConversationKind, Format, Reaction, User, UserIndex};
use crate::skipped::Reason;
use crate::zip::{self, Zip};
use records::{Channel, Direct, Line, Message, Person, Post, Props, Reacted, Team};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::ops::Range;

/// The years 2001 to 2286 in seconds. As milliseconds, these times are in early 1970.
const LIKELY_SECONDS: Range<u64> = 1_000_000_000..10_000_000_000;

struct Reader<'a, 'b> {
    file: &'a str,
    line: usize,
    /// The archive, and the folder of the file in it.
    zip: Option<(&'a Zip, &'a str)>,
    builder: &'a mut Builder<'b>,
    teams: BTreeMap<String, Audited<Team>>,
}

/// Reads the JSON Lines file of an export.
pub(crate) fn read(
    (file, bytes): (&str, impl Read),
    zip: Option<(&Zip, &str)>,
    builder: &mut Builder<'_>,
) -> Result<(), Error> {
    let limit = builder.limits.record_bytes;
    let mut reader = Reader { file, line: 0, zip, builder, teams: BTreeMap::new() };
    json::read_lines((file, bytes), limit, |record: Line, line| {
        let is_first = std::mem::replace(&mut reader.line, line) == 0;
        if is_first && record.kind != "version" {
            return Err(reader.invalid("a Mattermost export must begin with a version line"));
        }
        reader.builder.check_stop()?;
        reader.record(record)
    })?;
    if reader.line == 0 {
        return Err(Error::at(file, 1, "the file is empty"));
    }
    reader.merge_teams()
}

/// The name of a channel's team, from the channel's key.
fn team_of(channel: &Conversation) -> &str {
    channel.key.split_once('/').map_or("", |(team, _)| team)
}

fn has_role(roles: &Text, role: &str) -> bool {
    roles.0.split_whitespace().any(|held| held == role)
}

/// A conversation's header, with its emoji names converted.
fn header_text(header: &Text) -> Option<String> {
    Some(Converter::new(Format::Mattermost, &()).header(&header.filled()?))
}

fn channel_key(team: &Text, name: &Text) -> String {
    format!("{}/{}", team.0, name.0)
}

impl Reader<'_, '_> {
    fn invalid(&self, detail: impl std::fmt::Display) -> Error {
        Error::at(self.file, self.line, detail)
    }

    fn place(&self) -> String {
        format!("{}, line {}", self.file, self.line)
    }

    fn required<T>(&self, value: Option<T>, field: &str) -> Result<T, Error> {
        value.ok_or_else(|| self.invalid(format!("missing field `{field}`")))
    }

    fn record(&mut self, line: Line) -> Result<(), Error> {
        match line.kind.as_str() {
            "version" if line.version == Some(1) => Ok(()),
            "version" => Err(self.invalid("only version 1 of the bulk export format is supported")),
            "channel" => self.channel(&self.required(line.channel, "channel")?),
            "user" => self.person(&self.required(line.user, "user")?, false),
            "bot" => self.person(&self.required(line.bot, "bot")?, true),
            "direct_channel" => self.direct_channel(&self.required(line.direct_channel, "direct_channel")?),
            "post" => {
                let post = self.required(line.post, "post")?;
                self.required(post.channel.filled(), "channel")?;
                let conversation = self.channel_named(&post.team, &post.channel)?;
                self.thread(conversation, &post)
            }
            "direct_post" => {
                let post = self.required(line.direct_post, "direct_post")?;
                let Some(conversation) = self.direct(&post.channel_members.0)? else {
                    let count = 1 + post.replies.0.len() as u64;
                    self.builder.skipped.add_many(Reason::UnknownParticipants, count, &self.place());
                    return Ok(());
                };
                self.thread(conversation, &post)
            }
            "team" => {
                let (mut team, place) = (line.team.unwrap_or_default(), self.place());
                self.builder.drops.unread(&team, &place);
                team.unread = Vec::new();
                self.builder.charge(
                    size_of::<Team>() + 2 * team.name.0.len() + team.display_name.0.len() + team.kind.0.len(),
                )?;
                self.teams.insert(team.name.0.clone(), team);
                Ok(())
            }
            "emoji" => {
                let emoji = self.required(line.emoji, "emoji")?;
                self.builder.define_emoji(emoji.name.0, self.attachment(&emoji.image.0))
            }
            // Permissions have no content.
            "scheme" | "role" => Ok(()),
            other => {
                self.builder.skipped.add(Reason::UnsupportedRecord, &format!("{} ({other})", self.place()));
                Ok(())
            }
        }
    }

    fn direct_channel(&mut self, direct: &Audited<Direct>) -> Result<(), Error> {
        let names = direct.members.0.iter().chain(direct.participants.0.iter().map(|member| &member.username));
        // Its posts are reported, if it has any.
        let Some(index) = self.direct(&names.cloned().collect::<Vec<_>>())? else { return Ok(()) };
        let place = self.place();
        self.builder.drops.unread(direct, &place);
        self.builder.skipped.add_many(Reason::BookmarkDropped, direct.favorited_by.0.len() as u64, &place);
        let properties =
            self.builder.drops.properties(("direct_channel.props", direct.props.as_deref()), (&[], &[]), &place);
        self.builder.charge(direct.header.0.len() + properties.size())?;
        let conversation = &mut self.builder.conversations[index];
        (conversation.description, conversation.properties) = (header_text(&direct.header), properties);
        Ok(())
    }

    fn channel(&mut self, channel: &Audited<Channel>) -> Result<(), Error> {
        let (name, place) = (self.required(channel.name.filled(), "name")?, self.place());
        self.builder.drops.unread(channel, &place);
        let new = Conversation {
            properties: self.builder.drops.properties(("channel.props", channel.props.as_deref()), (&[], &[]), &place),
            title: channel.display_name.filled().or(Some(name)),
            description: crate::slack::description(channel.purpose.filled(), header_text(&channel.header)),
            is_public: channel.kind.0 == "O",
            is_archived: channel.deleted_at.unwrap_or(0) > 0,
            ..Conversation::new(channel_key(&channel.team, &channel.name), ConversationKind::Channel)
        };
        self.builder.define_conversation(new).map(drop)
    }

    /// Puts the channels of all teams into one directory, without equal names and without opening a closed team to the others.
    fn merge_teams(&mut self) -> Result<(), Error> {
        let Builder { conversations, skipped, .. } = &mut *self.builder;
        let mut channels: Vec<_> =
            conversations.iter_mut().filter(|one| one.kind == ConversationKind::Channel).collect();
        let folded = |channel: &Conversation| channel.title.as_deref().unwrap_or_default().to_lowercase();
        let mut teams_by_title: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for channel in &channels {
            teams_by_title.entry(folded(channel)).or_default().insert(team_of(channel).to_owned());
        }
        let teams = teams_by_title.values().flatten().chain(self.teams.keys()).collect::<BTreeSet<_>>().len();
        let mut labels: BTreeMap<&str, usize> = BTreeMap::new();
        for team in self.teams.values() {
            *labels.entry(&team.display_name.0).or_default() += 1;
        }
        let mut added = 0;
        for channel in &mut channels {
            let team = self.teams.get(team_of(channel));
            let mut title = channel.title.clone().unwrap_or_default();
            if teams_by_title[&folded(channel)].len() > 1 {
                let unique = team.filter(|team| labels[team.display_name.0.as_str()] == 1);
                let label = unique.map(|team| team.display_name.0.trim()).filter(|label| !label.is_empty());
                let label = shorten(label.unwrap_or(team_of(channel)));
                (added, title) = (added + label.len(), format!("{title} ({label})"));
                skipped.add(Reason::ChannelRenamed, &title);
                channel.title = Some(title.clone());
            }
            let is_closed = team.is_some_and(|team| team.kind.0 == "I" || team.allow_open_invite == Some(false));
            if channel.is_public && is_closed && teams > 1 {
                channel.is_public = false;
                skipped.add(Reason::ChannelMadePrivate, &title);
            }
        }
        self.builder.charge(added)
    }

    /// A file may refer to a channel before, or without, defining it.
    fn channel_named(&mut self, team: &Text, name: &Text) -> Result<usize, Error> {
        let key = channel_key(team, name);
        if let Some(index) = self.builder.find_conversation(&key) {
            return Ok(index);
        }
        let new = Conversation { title: name.filled(), ..Conversation::new(key, ConversationKind::Channel) };
        self.builder.define_conversation(new)
    }

    /// A direct conversation is identified by its members. Mattermost lists none if they were deleted permanently.
    fn direct(&mut self, members: &[Text]) -> Result<Option<usize>, Error> {
        let mut names: Vec<String> = members.iter().filter_map(Text::filled).map(|name| name.to_lowercase()).collect();
        names.sort_unstable();
        names.dedup();
        if names.is_empty() {
            return Ok(None);
        }
        let key = format!("@{}", names.join(","));
        if let Some(index) = self.builder.find_conversation(&key) {
            return Ok(Some(index));
        }
        let members = names.iter().map(|name| self.builder.user(name)).collect::<Result<_, _>>()?;
        self.builder
            .define_conversation(Conversation { members, ..Conversation::new(key, ConversationKind::Direct) })
            .map(Some)
    }

    fn person(&mut self, person: &Audited<Person>, is_bot: bool) -> Result<(), Error> {
        let (username, line) = (self.required(person.username.filled(), "username")?, self.place());
        self.builder.drops.unread(person, &line);
        let properties =
            self.builder.drops.properties(("user.props", person.props.as_deref()), (&[], &Person::PRIVATE), &line);
        let full_name = Text(format!("{} {}", person.first_name.0.trim(), person.last_name.0.trim()));
        let status = person.custom_status.iter().flat_map(|status| [&status.text, &status.emoji]);
        if status.chain([&person.position]).any(|field| field.filled().is_some()) {
            self.builder.skipped.add(Reason::ProfileFieldsDropped, &username);
        }
        let is_deactivated = person.delete_at.unwrap_or(0) != 0;
        let index = self.builder.define_user(User {
            key: username.to_lowercase(),
            username,
            email: person.email.filled(),
            display_name: [&person.display_name, &full_name, &person.nickname].into_iter().find_map(Text::filled),
            first_name: person.first_name.filled(),
            last_name: person.last_name.filled(),
            is_active: !is_bot && !is_deactivated,
            is_deactivated,
            is_admin: has_role(&person.roles, "system_admin"),
            is_guest: has_role(&person.roles, "system_guest")
                || person.teams.0.iter().any(|team| has_role(&team.roles, "team_guest")),
            picture: person.profile_image.filled().map(|path| self.attachment(&path)),
            properties,
            ..User::default()
        })?;
        for team in &person.teams.0 {
            for membership in &team.channels.0 {
                self.builder.charge(2 * size_of_val(&index))?;
                self.builder.drops.unread(membership, &line);
                if membership.favorite == Some(true) {
                    let place = format!("{}: {}", person.username.0, membership.name.0);
                    self.builder.skipped.add(Reason::BookmarkDropped, &place);
                }
                let channel = self.channel_named(&team.name, &membership.name)?;
                let channel = &mut self.builder.conversations[channel];
                channel.members.push(index);
                if has_role(&membership.roles, "channel_admin") {
                    channel.admins.push(index);
                }
            }
        }
        Ok(())
    }

    /// Reads a post and its replies.
    fn thread(&mut self, conversation: usize, root: &Post) -> Result<(), Error> {
        let parent = self.message(conversation, root, None)?;
        root.replies.0.iter().try_for_each(|reply| self.message(conversation, reply, Some(&parent)).map(drop))
    }

    /// The author of a post. A webhook posts as its owner, but under a name of its choice.
    fn author<R>(&mut self, post: &Message<R>, props: &Props) -> Result<UserIndex, Error> {
        let key = self.required(post.user.filled(), "user")?.to_lowercase();
        let owner = self.builder.user(&key)?;
        let name = props.override_username.as_deref();
        let name = name.and_then(|raw| serde_json::from_str::<Text>(raw.get()).ok()?.filled());
        name.filter(|name| name.to_lowercase() != key).map_or(Ok(owner), |name| self.builder.named_user(owner, name))
    }

    fn message<R>(
        &mut self,
        conversation: usize,
        post: &Audited<Message<R>>,
        parent: Option<&PostRef>,
    ) -> Result<PostRef, Error> {
        let micros = self.required(post.create_at, "create_at")?.saturating_mul(1_000);
        if !(1..MICROS_MAX).contains(&micros) {
            return Err(self.invalid("`create_at` must be a time in milliseconds since 1970"));
        }
        let (place, skipped) = (self.place(), PostRef { micros, offset: Some(u64::MAX), author_key: None });
        if post.kind.0.starts_with("system_") {
            self.builder.skipped.add(Reason::SystemMessage, &place);
            return Ok(skipped);
        }
        if LIKELY_SECONDS.contains(&(micros / 1_000)) {
            self.builder.skipped.add(Reason::TimeInSeconds, &place);
        }
        self.builder.skipped.add_many(Reason::BookmarkDropped, post.flagged_by.0.len() as u64, &place);
        self.builder.drops.unread(post, &place);
        if post.kind.0.starts_with("custom_") {
            self.builder.drops.add(Reason::FieldDropped, "post.type", &place);
        }
        let props = Props::of::<R>(post);
        let (author, cards) = (self.author::<R>(post, &props)?, props.attachments.as_deref());
        let is_late = post.text.0.trim().is_empty() && post.attachments.0.is_empty() && !markup::had_text(None, cards);
        let cards = self.builder.tree(cards, &place);
        let mut converter = Converter::new(Format::Mattermost, self.builder);
        converter.message(&Parts {
            text: &post.text.0,
            blocks: &Value::Null,
            cards: &cards,
            is_app: false,
            is_formatted: true,
        });
        let emoji: Vec<String> = post.reactions.0.iter().map(|one| converter.emoji(&one.emoji_name.0)).collect();
        let body = converter.finish();
        let mut reactions = Vec::new();
        for (Reacted { user, create_at, .. }, emoji) in post.reactions.0.iter().zip(emoji) {
            reactions.push(Reaction { emoji, user: self.builder.user(&user.0.to_lowercase())?, at: *create_at });
        }
        let keys = (&Props::KEYS[..], &Props::PRIVATE[..]);
        let content = Content {
            edited_at: post.edit_at.filter(|at| *at > 0),
            reactions,
            properties: self.builder.drops.properties(("post.props", post.props.as_deref()), keys, &place),
            attachments: post.attachments.0.iter().map(|file| self.attachment(&file.path.0)).collect(),
            ..self.builder.content(body, &place)
        };
        let offset = self.builder.post((conversation, &place), (micros, author, is_late), parent, &content)?;
        let stored = PostRef { offset: offset.or(skipped.offset), ..skipped };
        if post.is_pinned == Some(true) {
            self.builder.pin(PendingPin { conversation, post: stored.clone(), by: None, at: None })?;
        }
        Ok(stored)
    }

    /// Paths are relative to `data/`, except in older `mmetl` archives.
    fn attachment(&self, path: &str) -> Attachment {
        let path = zip::normalize(path);
        let found = self.zip.and_then(|(zip, root)| {
            let entry = zip.find(&format!("{root}data/{path}")).or_else(|| zip.find(&format!("{root}{path}")))?;
            Some((entry as u32, zip.entries[entry].size()))
        });
        let (folder, name) = path.rsplit_once('/').unwrap_or(("", &path));
        // `mmetl` puts the Slack file id before the name.
        let without_id = name.split_once('_').filter(|(id, name)| {
            let is_id = id.starts_with('F') && id.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9'));
            folder.ends_with("bulk-export-attachments") && is_id && !name.is_empty()
        });
        let (entry, size) = found.unzip();
        Attachment { name: without_id.map_or(name, |(_, name)| name).to_owned(), entry, url: None, size }
    }
}
