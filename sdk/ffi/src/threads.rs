//! Threads, their members, and channels.
//!
//! Owns: their exported records and calls.
//! Must not know: messages' content.

use crate::client::Client;
use crate::convert::{convert_all, optional_id, parse, parse_all, signed, unsigned};
use crate::error::Result;
use crate::message::Message;
use messenger_client::messenger as rust;
use messenger_client::readable::{self, Encryption, Visibility};

/// Whether a signed group can be managed, and how it began.
#[derive(uniffi::Record)]
pub struct GroupStatus {
    /// Whether no active admin can sign changes, or the log is full.
    pub is_stuck: bool,
    /// The id of the group that this one continues.
    pub continues: Option<String>,
    /// The users who have signed rights but are not participants.
    pub absent: Vec<String>,
}

/// The type of a thread.
#[derive(uniffi::Enum)]
pub enum ThreadKind {
    Direct,
    Group,
    Channel,
    /// A type that a newer server added.
    Unknown,
}

/// A member of a thread.
#[derive(uniffi::Record)]
pub struct Member {
    pub user_id: String,
    /// `admin` or `member`.
    pub role: String,
    pub joined_at: String,
}

impl From<messenger_client::Participant> for Member {
    fn from(it: messenger_client::Participant) -> Self {
        Self { user_id: it.user_id.to_string(), role: it.role, joined_at: it.joined_at }
    }
}

/// A page of members.
#[derive(uniffi::Record)]
pub struct MemberPage {
    pub members: Vec<Member>,
    /// The total of all pages.
    pub member_count: i64,
    pub next_cursor: Option<String>,
}

/// A thread.
#[derive(uniffi::Record)]
pub struct ThreadInfo {
    pub id: String,
    pub kind: ThreadKind,
    pub title: Option<String>,
    pub description: Option<String>,
    pub created_at: String,
    /// For a channel, only the user and some admins.
    pub members: Vec<Member>,
    pub last_message_id: Option<String>,
    pub is_encrypted: bool,
}

impl ThreadInfo {
    fn new(thread: messenger_client::Thread, encryption: Encryption) -> Self {
        Self {
            id: thread.id.to_string(),
            kind: match thread.kind.as_str() {
                "1_TO_1" => ThreadKind::Direct,
                "GROUP" => ThreadKind::Group,
                "CHANNEL" => ThreadKind::Channel,
                _ => ThreadKind::Unknown,
            },
            title: thread.title,
            description: thread.description,
            created_at: thread.created_at,
            members: convert_all(thread.participants),
            last_message_id: optional_id(thread.last_msg_id),
            is_encrypted: encryption == Encryption::E2e,
        }
    }
}

impl From<readable::ThreadInfo> for ThreadInfo {
    fn from(info: readable::ThreadInfo) -> Self {
        Self::new(info.thread, info.encryption)
    }
}

/// A thread in the user's list.
#[derive(uniffi::Record)]
pub struct ThreadEntry {
    pub thread: ThreadInfo,
    pub last_message: Option<Message>,
    /// The id of the last message that the user has read.
    pub last_read: Option<String>,
    pub unread_count: i64,
    pub unread_mentions: i64,
    pub unread_replies: i64,
    pub marked_unread: bool,
}

impl From<rust::ThreadEntry> for ThreadEntry {
    fn from(entry: rust::ThreadEntry) -> Self {
        Self {
            thread: ThreadInfo::new(entry.thread, entry.encryption),
            last_message: entry.last_message.map(Message::from),
            last_read: optional_id(entry.last_read),
            unread_count: entry.unread_count.into(),
            unread_mentions: entry.unread_mentions.into(),
            unread_replies: entry.unread_replies.into(),
            marked_unread: entry.marked_unread,
        }
    }
}

/// A page of threads, latest activity first.
#[derive(uniffi::Record)]
pub struct ThreadPage {
    pub threads: Vec<ThreadEntry>,
    pub next_cursor: Option<String>,
}

/// A thread with unread messages.
#[derive(uniffi::Record)]
pub struct UnreadThread {
    pub thread_id: String,
    pub unread_count: i64,
    pub unread_mentions: i64,
    pub unread_replies: i64,
    pub marked_unread: bool,
    pub muted: bool,
    pub archived: bool,
}

/// The user's unread counts.
#[derive(uniffi::Record)]
#[allow(clippy::struct_field_names, reason = "the names of the HTTP API")]
pub struct Unread {
    pub unread_count: i64,
    pub unread_threads: i64,
    pub unread_requests: i64,
    pub unread_mentions: i64,
    pub unread_replies: i64,
    pub threads: Vec<UnreadThread>,
    /// Whether `threads` was truncated.
    pub has_more: bool,
    /// Whether a shard did not respond, so that the counts may be too low.
    pub partial: bool,
}

impl From<readable::Unread> for Unread {
    fn from(unread: readable::Unread) -> Self {
        let threads = unread.threads.into_iter().map(|it| UnreadThread {
            thread_id: it.thread_id.to_string(),
            unread_count: signed(it.unread_count),
            unread_mentions: signed(it.unread_mentions),
            unread_replies: signed(it.unread_replies),
            marked_unread: it.marked_unread,
            muted: it.muted,
            archived: it.archived,
        });
        Self {
            unread_count: signed(unread.unread_count),
            unread_threads: signed(unread.unread_threads),
            unread_requests: signed(unread.unread_requests),
            unread_mentions: signed(unread.unread_mentions),
            unread_replies: signed(unread.unread_replies),
            threads: threads.collect(),
            has_more: unread.has_more,
            partial: unread.partial,
        }
    }
}

/// A channel in the directory.
#[derive(uniffi::Record)]
#[allow(clippy::struct_excessive_bools, reason = "independent properties")]
pub struct ChannelInfo {
    /// The id of its thread.
    pub id: String,
    pub title: Option<String>,
    pub description: Option<String>,
    pub is_public: bool,
    /// Whether new accounts join it.
    pub is_default: bool,
    pub archived: bool,
    pub member_count: i64,
    pub joined: bool,
}

impl From<readable::Channel> for ChannelInfo {
    fn from(channel: readable::Channel) -> Self {
        Self {
            id: channel.id.to_string(),
            title: channel.title,
            description: channel.description,
            is_public: channel.visibility == Visibility::Public,
            is_default: channel.is_default,
            archived: channel.archived,
            member_count: channel.member_count.into(),
            joined: channel.joined,
        }
    }
}

/// A page of channels, ordered by title.
#[derive(uniffi::Record)]
pub struct ChannelPage {
    pub channels: Vec<ChannelInfo>,
    pub next_cursor: Option<String>,
}

fn encryption(readable: bool) -> Encryption {
    if readable { Encryption::Server } else { Encryption::E2e }
}

/// The kinds of thread that can be created on the cluster.
#[derive(uniffi::Record)]
pub struct Capabilities {
    pub encrypted_threads: bool,
    pub readable_threads: bool,
}

#[uniffi::export]
impl Client {
    /// Returns the kinds of thread that can be created on the cluster.
    pub async fn capabilities(&self) -> Result<Capabilities> {
        let allowed = self.call(|messenger| async move { Ok(messenger.capabilities().await?) }).await?;
        Ok(Capabilities {
            encrypted_threads: allowed.allows(Encryption::E2e),
            readable_threads: allowed.allows(Encryption::Server),
        })
    }

    /// Lists the user's threads, or with `requests` the message requests.
    pub async fn threads(&self, cursor: Option<String>, limit: Option<i32>, requests: bool) -> Result<ThreadPage> {
        let mut query = rust::ThreadQuery::default();
        query.cursor = cursor;
        query.limit = limit.map(|limit| unsigned("limit", limit)).transpose()?;
        query.requests = requests;
        let page = self.call(|messenger| async move { Ok(messenger.threads(&query).await?) }).await?;
        Ok(ThreadPage { threads: convert_all(page.threads), next_cursor: page.next_cursor })
    }

    /// Returns one thread.
    pub async fn thread(&self, id: String) -> Result<ThreadInfo> {
        self.call(|messenger| async move { Ok(messenger.thread(parse(&id)?).await?.into()) }).await
    }

    /// Returns the direct thread with a user, and creates it if necessary. The server can read a `readable` thread.
    pub async fn open_direct(&self, user: String, readable: bool) -> Result<ThreadInfo> {
        let (user, encryption) = (parse(&user)?, encryption(readable));
        self.call(move |messenger| async move { Ok(messenger.open_direct(&user, encryption).await?.into()) }).await
    }

    /// Creates a group. The server can read a `readable` group.
    pub async fn create_group(&self, title: String, members: Vec<String>, readable: bool) -> Result<ThreadInfo> {
        let (members, encryption) = (parse_all(&members)?, encryption(readable));
        self.call(
            move |messenger| async move { Ok(messenger.create_group(&title, &members, encryption).await?.into()) },
        )
        .await
    }

    /// Lists the members of a thread.
    pub async fn members(&self, thread: String, cursor: Option<String>) -> Result<MemberPage> {
        self.call(|messenger| async move {
            let page = messenger.members(parse(&thread)?, cursor.as_deref()).await?;
            let members = convert_all(page.participants);
            Ok(MemberPage { members, member_count: page.member_count.into(), next_cursor: page.next_cursor })
        })
        .await
    }

    /// Adds users to a group or channel.
    pub async fn add_members(&self, thread: String, users: Vec<String>) -> Result<()> {
        let (thread, users) = (parse(&thread)?, parse_all(&users)?);
        self.call(move |messenger| async move { Ok(messenger.add_members(thread, &users).await?) }).await
    }

    /// Creates an encrypted group with signed membership, if the cluster supports that and this device has the account key.
    pub async fn create_signed_group(&self, title: String, members: Vec<String>) -> Result<ThreadInfo> {
        let members = parse_all(&members)?;
        self.call(move |messenger| async move { Ok(messenger.create_signed_group(&title, &members).await?.into()) })
            .await
    }

    /// The participants of a signed group whose addition is not verified, or nothing for any other thread.
    pub async fn unverified_members(&self, thread: String) -> Result<Option<Vec<String>>> {
        let thread = parse(&thread)?;
        self.call(move |messenger| async move {
            let users = messenger.unverified_members(thread).await?;
            Ok(users.map(|users| users.iter().map(ToString::to_string).collect()))
        })
        .await
    }

    /// Approves unverified members of a signed group.
    pub async fn approve_members(&self, thread: String, users: Vec<String>) -> Result<()> {
        let (thread, users) = (parse(&thread)?, parse_all(&users)?);
        self.call(move |messenger| async move { Ok(messenger.approve_members(thread, &users).await?) }).await
    }

    /// Returns the status of a signed group, or nothing for any other thread.
    pub async fn group_status(&self, thread: String) -> Result<Option<GroupStatus>> {
        let thread = parse(&thread)?;
        let status = self.call(move |messenger| async move { Ok(messenger.group_status(thread).await?) }).await?;
        Ok(status.map(|it| GroupStatus {
            is_stuck: it.is_stuck,
            continues: optional_id(it.continues),
            absent: it.absent.iter().map(ToString::to_string).collect(),
        }))
    }

    /// Creates a signed group with the title and the verified, active members of another.
    pub async fn continue_group(&self, thread: String) -> Result<ThreadInfo> {
        let thread = parse(&thread)?;
        self.call(move |messenger| async move { Ok(messenger.continue_group(thread).await?.into()) }).await
    }

    /// Returns the id of the group in which an admin has continued a signed group.
    pub async fn find_continuation(&self, thread: String) -> Result<Option<String>> {
        let thread = parse(&thread)?;
        self.call(move |messenger| async move { Ok(optional_id(messenger.find_continuation(thread).await?)) }).await
    }

    /// Removes a user from a group or channel.
    pub async fn remove_member(&self, thread: String, user: String) -> Result<()> {
        let (thread, user) = (parse(&thread)?, parse(&user)?);
        self.call(move |messenger| async move { Ok(messenger.remove_member(thread, &user).await?) }).await
    }

    /// Leaves a group or channel.
    pub async fn leave(&self, thread: String) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.leave(parse(&thread)?).await?) }).await
    }

    /// Returns the unread counts.
    pub async fn unread(&self) -> Result<Unread> {
        self.call(|messenger| async move { Ok(messenger.unread().await?.into()) }).await
    }

    /// Lists the channels whose title or description contains all of `words`. `archived` includes archived channels.
    pub async fn channels(&self, words: Option<String>, archived: bool, cursor: Option<String>) -> Result<ChannelPage> {
        let mut query = readable::ChannelQuery::default();
        query.words = words;
        query.archived = archived;
        query.cursor = cursor;
        let page = self.call(|messenger| async move { Ok(messenger.channels(&query).await?) }).await?;
        Ok(ChannelPage { channels: convert_all(page.channels), next_cursor: page.next_cursor })
    }

    /// Creates a channel. The server can read every channel.
    pub async fn create_channel(
        &self,
        title: String,
        is_public: bool,
        description: Option<String>,
        members: Vec<String>,
    ) -> Result<ThreadInfo> {
        let mut channel =
            readable::NewChannel::new(title, if is_public { Visibility::Public } else { Visibility::Private });
        channel.description = description;
        channel.participants = parse_all(&members)?;
        self.call(|messenger| async move { Ok(messenger.create_channel(&channel).await?.into()) }).await
    }

    /// Joins a public channel.
    pub async fn join_channel(&self, name_or_id: String) -> Result<ThreadInfo> {
        self.call(|messenger| async move { Ok(messenger.join_channel(&name_or_id).await?.into()) }).await
    }
}
