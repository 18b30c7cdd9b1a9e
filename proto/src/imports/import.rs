//! Imports of history from other products.
//!
//! Owns: the commands that store history with its original times, and the query by which an import finds what is already stored.
//! Must not know: archive formats, or how an import is scheduled.
//! Invariants: every command is idempotent.

use crate::accounts::CreateAccount;
use crate::asset::AssetId;
use crate::channel::ChannelSettings;
use crate::ids::{MessageId, Millis, Seq, ThreadId, UserId};
use crate::metadata::{self, Metadata};
use crate::model::{ContentType, Reaction, ThreadKind};
use crate::pins::Pin;
use crate::replies::Audience;
use crate::weight::{BASE, ITEM};
use bytes::Bytes;

/// The device id of imported messages.
pub const IMPORT_DEVICE: &str = "~import";
/// The maximum number of messages in one command or query.
pub const IMPORT_BATCH_MAX: usize = 100;

crate::wire_struct! {
    /// Creates a server-readable thread for imported history, unless it exists. A group or a channel has no members until
    /// [`PublishImportedThread`], so no live message can get ahead of its history. A channel is private until then.
    pub struct CreateImportedThread {
        1 => thread: ThreadId,
        2 => kind: ThreadKind,
        3 => creator: UserId,
        /// The other member of a 1:1 thread.
        4 => partner: Option<UserId>,
        5 => title: Option<String>,
        6 => description: Option<String>,
        7 => created_at: Millis,
        55 => metadata: Option<Box<Metadata>>,
        /// The application's own id, from which `thread` is derived. If that id belongs to a thread that cannot receive the history,
        /// the command is rejected with `forbidden`.
        2700 [Tenants] => external_id: Option<String>,
    }
}

crate::wire_struct! {
    /// Gives an imported group or channel up to 250 members. It does nothing if the group ever had a member, or if the channel has
    /// received its last members.
    pub struct PublishImportedThread {
        1 => thread: ThreadId,
        2 => members: Vec<UserId>,
        /// If none of them is a member, the first member is the admin, except in a tenant and in a thread with an external id.
        3 => admins: Vec<UserId>,
        /// The settings that a channel gets together with its first members.
        50 => channel: Option<ChannelSettings>,
        /// Another command follows with more members of the channel.
        51 => has_more: bool,
        /// The title under which a channel becomes public, with the permit for that name.
        1150 => name: Option<Box<crate::channel_names::NamePermit>>,
    }
}

crate::wire_struct! {
    /// Adds up to 250 users to the channel into which an import merges another, if it is still public and not archived. Former
    /// members and banned users are skipped.
    pub struct AddImportedMembers { 1 => thread: ThreadId, 2 => members: Vec<UserId> }
}

crate::wire_struct! {
    /// A message from another product.
    pub struct ImportedMessage {
        /// Carries the original time, and is the same whenever this message is imported into this thread.
        1 => id: MessageId,
        /// Need not be a member of the thread.
        2 => sender: UserId,
        /// UTF-8.
        3 => text: Bytes,
        4 => content_type: ContentType,
        5 => attachments: Vec<String>,
        6 => assets: Vec<AssetId>,
        /// Ignored unless the thread has this message.
        7 => reply_to: Option<MessageId>,
        8 => edited_at: Option<Millis>,
        9 => reactions: Vec<Reaction>,
        /// The root is ignored unless the thread has a message with that time and counter. An export does not always name a root's
        /// author, from whom the rest of the id is derived.
        50 => audience: Option<Box<Audience>>,
        /// Ignored if the thread has no capacity for another pin.
        51 => pin: Option<Pin>,
        55 => metadata: Option<Box<Metadata>>,
    }
}

impl ImportedMessage {
    /// Its approximate size in bytes.
    #[must_use]
    pub fn weight(&self) -> usize {
        let reactions: usize = self.reactions.iter().map(|reaction| (1 + reaction.by.len()) * ITEM).sum();
        let mentions = self.audience.as_ref().map_or(0, |audience| audience.mentions.len() * ITEM);
        let attachments: usize = self.attachments.iter().map(String::len).sum();
        BASE + self.text.len() + attachments + reactions + mentions + metadata::size_of(self.metadata.as_deref())
    }
}

crate::wire_struct! {
    /// Appends messages, in the order of their ids, and skips those that the thread has. If the thread has a later message than
    /// one that is new, the command is rejected with `conflict` and stores nothing.
    pub struct ImportMessages {
        1 => thread: ThreadId,
        /// Identifies the import, so that it recognizes its own messages when it resumes.
        2 => run: u64,
        3 => messages: Vec<ImportedMessage>,
        /// Devices receive the messages neither live nor in a replay, and they never count as unread. [`AnnounceImport`] notifies the
        /// devices instead. Every new import sets it.
        50 => quiet: bool,
    }
}

crate::wire_struct! {
    /// Notifies a thread's members of the quiet messages since the last announcement, if there are any.
    pub struct AnnounceImport { 1 => thread: ThreadId, 2 => by: UserId }
}

crate::wire_struct! {
    /// A part of a thread's history that contains imported messages.
    #[derive(Copy)]
    pub struct ImportedSpan {
        /// The thread's last message before them.
        1 => after: Option<MessageId>,
        /// The last of them.
        2 => last: MessageId,
    }
}

crate::wire_struct! {
    /// The event of [`AnnounceImport`].
    pub struct HistoryImported {
        1 => by: UserId,
        2 => span: ImportedSpan,
        /// The messages are not new, but were deleted and have returned from a backup.
        2800 [ThreadRestore] => is_restored: bool,
    }
}

crate::wire_struct! {
    /// An event for the search index: the thread's events `first..=last` are quiet messages. No session receives it.
    pub struct MessagesImported { 1 => thread: ThreadId, 2 => first: Seq, 3 => last: Seq }
}

crate::wire_struct! {
    /// Marks an account that an earlier import created as a guest.
    pub struct MarkImportedGuest { 1 => user: UserId }
}

crate::wire_struct! {
    /// Gives a profile this metadata, unless it has any. If the user has no profile yet, the first one receives it.
    pub struct ImportProfileMetadata { 1 => user: UserId, 2 => metadata: Metadata }
}

crate::wire_struct! {
    /// Creates an account without queuing a webhook event.
    pub struct ImportAccount {
        1 => user: UserId,
        2 => create: Box<CreateAccount>,
        /// A new account is deactivated in the same write.
        2340 [ImportMatches] => deactivated: bool,
    }
}

crate::wire_struct! {
    /// Records in the shard of some users that a thread has messages of theirs, so that deleting a user reaches the thread even
    /// if the user is not a member.
    pub struct RecordImportedAuthors { 1 => thread: ThreadId, 2 => users: Vec<UserId> }
}

crate::wire_struct! {
    /// Finds which of these messages a thread has. Answer: [`ImportStatus`].
    pub struct ImportStatusQuery {
        1 => thread: ThreadId,
        2 => ids: Vec<MessageId>,
        /// Up to 250 users, for [`ImportStatus::strangers`].
        50 => users: Vec<UserId>,
        /// Up to 100 ids, for [`ImportStatus::roots`].
        51 => roots: Vec<MessageId>,
    }
}

impl ImportStatusQuery {
    /// The query for a thread alone.
    #[must_use]
    pub fn of(thread: ThreadId) -> Self {
        Self { thread, ids: Vec::new(), users: Vec::new(), roots: Vec::new() }
    }
}

crate::wire_struct! {
    /// See [`ImportStatusQuery`].
    #[derive(Default)]
    pub struct ImportStatus {
        /// The thread exists.
        1 => exists: bool,
        /// The thread's newest message.
        2 => last: Option<MessageId>,
        3 => stored: Vec<StoredImport>,
        /// Set for a channel.
        50 => channel: Option<ChannelSettings>,
        /// The channel has not received its last members.
        51 => awaits_members: bool,
        52 => pins: Vec<MessageId>,
        /// The users of the query who have never been members.
        53 => strangers: Vec<UserId>,
        /// The `roots` of the query that the thread has; see [`ImportedMessage::audience`].
        54 => roots: Vec<MessageId>,
        /// The thread is a public channel that no import created, that is not archived, and that has no maximum age.
        1150 => accepts_merge: bool,
        /// The thread's metadata.
        55 => metadata: Option<Box<Metadata>>,
    }
}

crate::wire_struct! {
    /// A message that was imported before.
    pub struct StoredImport {
        1 => id: MessageId,
        /// See [`ImportMessages::run`]; 0 if the sender's messages were erased.
        2 => run: u64,
        3 => attachments: u32,
    }
}

crate::wire_struct! {
    /// Removes up to 250 users from a group or a channel, as if they had left it. Users who are not members are skipped, and so is
    /// the last member of a group, which no one could join again.
    pub struct RemoveImportedMembers { 1 => thread: ThreadId, 2 => members: Vec<UserId> }
}

crate::wire_struct! {
    /// Lists a page of a thread's current members for an import, which need not know any of them. Answer: [`ImportedMembers`].
    pub struct ImportedMembersQuery { 1 => thread: ThreadId, 2 => after: Option<UserId> }
}

crate::wire_struct! {
    /// See [`ImportedMembersQuery`]. A page can be empty without being the last.
    #[derive(Default)]
    pub struct ImportedMembers {
        /// The members since the thread's creation. In an imported thread, the import added them.
        1 => original: Vec<UserId>,
        /// The members who joined later.
        2 => later: Vec<UserId>,
        /// The `after` of the next page.
        3 => next: Option<UserId>,
        /// The thread's newest imported message.
        4 => last_imported: Option<MessageId>,
    }
}
