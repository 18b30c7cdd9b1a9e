//! The content of an export, independent of its format.
//!
//! Owns: users, conversations and posts, and the limits on them.
//! Must not know: how a format writes them.

use crate::properties::Properties;
use messenger_proto::backend::ProfileField;
use messenger_proto::user_roles::UserRole;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// The product that wrote an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Format {
    /// A Slack export.
    Slack,
    /// A Mattermost bulk export.
    Mattermost,
    /// An export or an import file of Stream Chat, or the export of a tenant.
    Stream,
}

impl Format {
    /// Its name in lower case. Imports derive ids from it, so it never changes.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Slack => "slack",
            Self::Mattermost => "mattermost",
            Self::Stream => "stream",
        }
    }
}

/// Bounds on an archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Entries of a zip archive.
    pub entries: usize,
    /// Bytes of all entries' names.
    pub name_bytes: usize,
    /// The ratio of the expanded size to the archive's size.
    pub expansion: u64,
    /// The expanded size that is allowed at any ratio.
    pub expanded_floor: u64,
    /// Bytes of one Slack record or one Mattermost line.
    pub record_bytes: usize,
    /// Bytes of the scratch file.
    pub scratch_bytes: u64,
    /// Messages.
    pub messages: usize,
    /// Users.
    pub users: usize,
    /// Conversations.
    pub conversations: usize,
    /// Bytes of the names, descriptions and member lists of all users and conversations.
    pub directory_bytes: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            entries: 500_000,
            name_bytes: 64 << 20,
            expansion: 100,
            expanded_floor: 64 << 20,
            record_bytes: 16 << 20,
            scratch_bytes: 8 << 30,
            messages: 5_000_000,
            users: 200_000,
            conversations: 200_000,
            directory_bytes: 128 << 20,
        }
    }
}

/// A position in [`crate::Export::users`].
pub type UserIndex = u32;

/// A person or a bot.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "exports record these flags separately")]
pub struct User {
    /// The Slack id or the Mattermost username. Additional names of an integration have their [`User::named_key`].
    pub key: String,
    /// The login name or the Stream id, or else the key.
    pub username: String,
    /// The email address.
    pub email: Option<String>,
    /// The name that others see.
    pub display_name: Option<String>,
    /// The given name.
    pub first_name: Option<String>,
    /// The family name.
    pub last_name: Option<String>,
    /// False for bots, deactivated users, users of other workspaces, and users whom the export does not list.
    pub is_active: bool,
    /// The export lists this user as deactivated.
    pub is_deactivated: bool,
    /// An owner or an admin of the whole workspace or server.
    pub is_admin: bool,
    /// Had access only to the channels that they were invited to.
    pub is_guest: bool,
    /// The profile picture, unless it is a generated one.
    pub picture: Option<Attachment>,
    /// If this user is a name under which an integration posted, the key of that integration. A Slack bot's first name in an
    /// export has this as its `key`, too.
    pub integration: Option<String>,
    /// The custom properties.
    pub properties: Properties,
    /// The Stream team. A user in several teams is listed once for each.
    pub team: Option<String>,
    /// The role, if it corresponds to one of ours.
    pub role: Option<UserRole>,
    /// The fields that only the backend can change, in order.
    pub locked: Vec<ProfileField>,
    /// The status message.
    pub status: Option<String>,
}

impl User {
    /// The key from which the ids of this user's messages are derived. All names of an integration share it.
    #[must_use]
    pub fn message_key(&self) -> &str {
        self.integration.as_deref().unwrap_or(&self.key)
    }

    /// Identifies a name of an integration in every export. It differs from `key` only for a bot's first name, which depends on
    /// the exported period. Use it if an earlier import assigned `key` to an account with another name.
    #[must_use]
    pub fn named_key(&self) -> Option<String> {
        Some(format!("{}/{}", self.integration.as_ref()?, self.username.to_lowercase()))
    }
}

/// An emoji that the workspace added.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustomEmoji {
    /// Its name as messages and reactions write it, without colons. It is not validated.
    pub name: String,
    /// Its image.
    pub image: Attachment,
}

/// The kind of a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConversationKind {
    /// A public or private channel.
    Channel,
    /// A direct conversation of one or more users.
    Direct,
    /// A conversation with up to 250 members, which Stream calls a channel.
    Group,
}

/// A channel or a direct conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Conversation {
    /// Identifies it in every export of the same workspace.
    pub key: String,
    /// Its kind.
    pub kind: ConversationKind,
    /// Whether it is a channel that every user of the export, except guests, could read and join.
    pub is_public: bool,
    /// Whether it is an archived channel.
    pub is_archived: bool,
    /// A channel's name. The name of its Mattermost team follows if another team has a channel with the same name.
    pub title: Option<String>,
    /// Its purpose and topic.
    pub description: Option<String>,
    /// When it was created, in milliseconds since the epoch.
    pub created_at: Option<u64>,
    /// Its members, without repeats.
    pub members: Vec<UserIndex>,
    /// Its creator or admins.
    pub admins: Vec<UserIndex>,
    /// Its pinned posts, without repeats, oldest post first.
    pub pins: Vec<Pin>,
    /// Its Stream team.
    pub team: Option<String>,
    /// The id under which the application's backend finds it.
    pub external_id: Option<String>,
    /// The user who created it, if that gives the user no role.
    pub creator: Option<UserIndex>,
    /// Its custom properties.
    pub properties: Properties,
}

/// A pinned post.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pin {
    /// The post, which is in the export.
    pub post: Stamp,
    /// The user who pinned it. Mattermost does not record it.
    pub by: Option<UserIndex>,
    /// When it was pinned, in milliseconds since the epoch. Mattermost does not record it.
    pub at: Option<u64>,
}

impl Conversation {
    pub(crate) fn new(key: String, kind: ConversationKind) -> Self {
        Self {
            key,
            kind,
            is_public: false,
            is_archived: false,
            title: None,
            description: None,
            created_at: None,
            members: Vec::new(),
            admins: Vec::new(),
            pins: Vec::new(),
            team: None,
            external_id: None,
            creator: None,
            properties: Properties::default(),
        }
    }
}

/// The position of a post in its conversation. Times and counters increase strictly along a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stamp {
    /// Milliseconds since the epoch.
    pub ms: u64,
    /// Orders the posts of one millisecond; below 2^18.
    pub counter: u32,
    /// The post's author.
    pub author: UserIndex,
}

/// A message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Post {
    /// Its time and author.
    pub stamp: Stamp,
    /// The root of its reply thread, if the export has it. A root is older than its replies.
    pub parent: Option<Stamp>,
    /// The root of its reply thread, if the export does not have it. An earlier import may have stored it.
    pub earlier_root: Option<EarlierRoot>,
    /// The earlier post that it quotes, if the export has it.
    pub quoted: Option<Stamp>,
    /// Everything else.
    pub content: Content,
}

/// The stamp that a root has in the exports that contain it. Only Slack exports replies without their root.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EarlierRoot {
    /// See [`Stamp::ms`].
    pub ms: u64,
    /// See [`Stamp::counter`]. The time and the counter identify a post in its conversation.
    pub counter: u32,
    /// The [`User::message_key`] of its author. Slack often omits it, for example if the author is a bot.
    pub author_key: Option<String>,
}

/// The content of a message.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Content {
    /// Markdown, in which a mention is plain text such as `@ann` or `@here`. It is empty only if there are attachments.
    pub text: String,
    /// The mentions in `text`, in order and without overlaps. None is inside code or a link.
    pub mentions: Vec<Mention>,
    /// When it was last edited, in milliseconds since the epoch.
    pub edited_at: Option<u64>,
    /// Its reactions.
    pub reactions: Vec<Reaction>,
    /// Its files.
    pub attachments: Vec<Attachment>,
    /// Its custom properties.
    #[serde(default, skip_serializing_if = "Properties::is_empty")]
    pub properties: Properties,
    /// The hash of its root's id, in a format whose roots can follow their replies. [`Post::parent`] has the result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) root: Option<u64>,
    /// The same for [`Post::quoted`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) quoted: Option<u64>,
}

impl Content {
    /// The text with each mention replaced by the result of `replacement`. A mention stays plain text if that is `None`.
    #[must_use]
    pub fn text_with(&self, mut replacement: impl FnMut(Mentioned) -> Option<String>) -> String {
        let (mut text, mut copied) = (String::with_capacity(self.text.len()), 0);
        for Mention { range, target } in &self.mentions {
            if let (Some(before), Some(new)) = (self.text.get(copied..range.start), replacement(*target)) {
                text.extend([before, &new]);
                copied = range.end;
            }
        }
        text + self.text.get(copied..).unwrap_or_default()
    }
}

/// A mention in a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mention {
    /// The bytes of the text that it occupies, including the `@`.
    pub range: Range<usize>,
    /// Whom it mentions.
    pub target: Mentioned,
}

/// The target of a mention.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mentioned {
    /// One user.
    User(UserIndex),
    /// The whole conversation: `@here`, `@channel`, `@everyone` or `@all`.
    Everyone,
}

/// One user's reaction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reaction {
    /// The emoji, or `:name:` for a custom one.
    pub emoji: String,
    /// Who reacted.
    pub user: UserIndex,
    /// When, in milliseconds since the epoch. Slack does not record it.
    pub at: Option<u64>,
}

/// A file of a message, a profile picture, or the image of an emoji.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attachment {
    /// Its name.
    pub name: String,
    /// The entry that has its bytes; see [`crate::Export::open`].
    pub entry: Option<u32>,
    /// Where it can be downloaded. The URL may contain a token, so it must not be logged.
    pub url: Option<String>,
    /// Its size, if known.
    pub size: Option<u64>,
}
