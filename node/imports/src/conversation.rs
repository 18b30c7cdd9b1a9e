//! Importing one conversation.
//!
//! Owns: which thread each post goes into, the kind of those threads, and the ids of threads and messages.
//! Must not know: archive formats, or how a post becomes a message.
//! Invariants: a thread accepts only messages that are newer than its last one. So a conversation has a sequence of threads, called
//! generations, and a post belongs to the first that has it or can accept it. A thread's last id only grows, so every run assigns a
//! post to the same generation. Nearly every conversation needs only generation 0. That of a merged channel is the
//! existing channel, which never receives a post that was private.

use super::leavers::Roll;
use super::members::Cast;
use super::messages::Placed;
use super::report::{Journal, NAME_MAX, Notes};
use super::users::{Usernames, Users};
use super::{Import, clipped, deadline, digest, messages, naming, retried};
use messenger_archive::{Conversation, ConversationKind, Format, Post, Reason, Stamp};
use messenger_proto::channel::{ChannelSettings, ChannelVisibility};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{MessageId, Millis, ThreadId, UserId};
use messenger_proto::import::{
    CreateImportedThread, IMPORT_BATCH_MAX, ImportMessages, ImportStatus, ImportStatusQuery, RecordImportedAuthors,
};
use messenger_proto::limits::{DESCRIPTION_MAX, TITLE_MAX};
use messenger_proto::model::{Encryption, ThreadKind};
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_raft::background::WorkKind;
use messenger_service::tasks::Halt;
use serde_json::json;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::task::spawn_blocking;

/// The maximum number of threads of one conversation.
const GENERATIONS_MAX: usize = 100;
/// A batch ends once it has about this many bytes, or this many files.
const BATCH_BYTES: usize = 256 << 10;
const BATCH_FILES: usize = 8;
/// The maximum number of authors in one command.
const AUTHORS_AT_ONCE: usize = 1_000;
/// The bytes of a channel's name that fit into a title, before the suffix of a later generation.
pub(super) const TITLE_BYTES: usize = TITLE_MAX - 20;

/// A post, and whether it is a reply.
type Loaded = (Post, bool);

/// A conversation that is being imported.
pub(super) struct Target<'a> {
    pub(super) import: &'a Import,
    pub(super) users: &'a Users,
    pub(super) usernames: &'a Usernames,
    pub(super) roll: &'a Roll,
    index: usize,
    pub(super) source: &'a Conversation,
    pub(super) cast: Cast,
    /// What the report calls it.
    pub(super) name: String,
    /// The settings of its threads, if they are channels.
    pub(super) channel: Option<ChannelSettings>,
    /// The existing channel that it is merged into.
    pub(super) host: Option<ThreadId>,
    /// The number of generations that this run has prepared.
    prepared: AtomicUsize,
    /// The generation whose readers this run has checked last, plus one.
    closed: AtomicUsize,
}

/// Imports the rest of the conversation at the journal's position, and advances to the next.
pub(super) async fn store(
    import: &Import,
    users: &Users,
    (usernames, roll): (&Usernames, &Roll),
    journal: &mut Journal,
) -> Result<(), Halt> {
    let index = journal.state.conversations;
    let (source, count) = (&import.export.conversations[index], import.export.stamps(index).len());
    let name = clipped(source.title.as_ref().unwrap_or(&source.key), NAME_MAX).to_owned();
    if import.importer_of(source.team.as_deref()).is_none() {
        return skip(journal, (Reason::OtherTeam, &name), count).await;
    }
    let cast = Cast::of(import, users, index);
    let host = retried(|| naming::host(import, source)).await?;
    if host.is_some() != journal.state.is_merged {
        // The conversation's threads have changed, so it starts again.
        journal.state.done -= journal.state.posts as u64;
        (journal.state.posts, journal.state.generation, journal.state.is_merged) = (0, 0, host.is_some());
    }
    let (mut channel, mut had_members) = (None, false);
    if source.kind == ConversationKind::Channel {
        let mut first = retried(|| import.status(ImportStatusQuery::of(group_id(import, source, 0)))).await?;
        had_members = first.exists && !first.awaits_members;
        if let Some(host) = host {
            first = retried(|| import.status(ImportStatusQuery::of(host))).await?;
        }
        channel = settings(source, &first);
    }
    let (prepared, closed) = (AtomicUsize::new(0), AtomicUsize::new(0));
    let target = Target { import, users, usernames, roll, index, source, cast, name, channel, host, prepared, closed };
    let is_empty = source.kind == ConversationKind::Direct && count == 0 && source.external_id.is_none();
    if target.cast.is_deserted || is_empty {
        let (mut notes, left) = (Notes::default(), count - journal.state.posts);
        notes.skip(Reason::DeletedUser, left, &target.name);
        notes.skip(Reason::EmptyConversation, (count == 0).into(), &target.name);
        journal.add(notes);
        journal.state.done += left as u64;
    } else {
        if !target.begin(journal).await? {
            return skip(journal, (Reason::ThreadUnavailable, &target.name), count).await;
        }
        while journal.state.posts < count {
            let posts = target.load(journal.state.posts).await?;
            let (notes, generation) = retried(|| target.store_batch(&posts)).await?;
            journal.add(notes);
            journal.state.generation = journal.state.generation.max(generation);
            journal.state.posts += posts.len();
            journal.state.done += posts.len() as u64;
            journal.save_if_due().await?;
        }
        if host.is_none() && retried(|| naming::host(import, source)).await?.is_some() {
            // A channel of this name was created meanwhile. The caller repeats the conversation.
            return Ok(());
        }
        for generation in 0..=journal.state.generation {
            journal.add(retried(|| target.publish(generation)).await?);
            let (id, thread) = (clipped(&source.key, NAME_MAX), target.thread(generation).to_string());
            journal.write(&json!({"type": "thread", "source_id": id, "name": target.name, "thread_id": thread}));
            if had_members && !target.is_host(generation) {
                journal.add(retried(|| target.unlisted(generation)).await?);
            }
        }
        let last = journal.state.generation;
        if let Some(title) = target.title(0).filter(|_| target.is_host(last)) {
            retried(|| naming::retire(import, target.thread(1), &title)).await?;
        }
        journal.add(retried(|| target.differences(last)).await?);
    }
    (journal.state.conversations, journal.state.posts, journal.state.generation) = (index + 1, 0, 0);
    journal.save_if_due().await
}

/// Reports the conversation at the journal's position, which has `count` posts, as skipped, and advances to the next.
async fn skip(journal: &mut Journal, (reason, name): (Reason, &str), count: usize) -> Result<(), Halt> {
    let mut notes = Notes::default();
    notes.skip(reason, 1, name);
    journal.add(notes);
    let state = &mut journal.state;
    state.done += (count - state.posts) as u64;
    (state.conversations, state.posts, state.generation) = (state.conversations + 1, 0, 0);
    journal.save_if_due().await
}

pub(super) fn group_id(import: &Import, source: &Conversation, generation: usize) -> ThreadId {
    let kind = format!("thread {generation}");
    if import.export.format != Format::Stream {
        return import.derive(&kind, &source.key);
    }
    let admin = import.admin_of(source);
    match source.external_id.as_deref().filter(|_| generation == 0) {
        Some(id) => import.node.secret.external(admin.tenant().as_ref(), id),
        None => import.derive(&format!("{kind} in {}", admin.tenant_name().unwrap_or_default()), &source.key),
    }
}

/// The settings of a channel's new threads, given the status of its first generation. A channel that version 8 imported remains a
/// group, and a later generation is never more open than the first.
fn settings(source: &Conversation, first: &ImportStatus) -> Option<ChannelSettings> {
    if first.exists && first.channel.is_none() {
        return None;
    }
    let is_closed =
        !first.awaits_members && first.channel.is_some_and(|now| now.visibility == ChannelVisibility::Private);
    let visibility =
        if source.is_public && !is_closed { ChannelVisibility::Public } else { ChannelVisibility::Private };
    Some(ChannelSettings { visibility, is_default: false, archived: source.is_archived, hides_members: false })
}

impl Target<'_> {
    pub(super) fn is_pair(&self, generation: usize) -> bool {
        generation == 0 && self.source.kind == ConversationKind::Direct && self.cast.members.len() == 2
    }

    pub(super) fn thread(&self, generation: usize) -> ThreadId {
        if self.is_pair(generation) && self.source.external_id.is_none() {
            return self.import.node.secret.pair(&self.cast.members[0], &self.cast.members[1], Encryption::Server);
        }
        match self.host {
            Some(host) if generation == 0 => host,
            Some(_) => group_id(self.import, self.source, generation - 1),
            None => group_id(self.import, self.source, generation),
        }
    }

    pub(super) fn is_host(&self, generation: usize) -> bool {
        generation == 0 && self.host.is_some()
    }

    pub(super) fn title(&self, generation: usize) -> Option<String> {
        let title = self.source.title.as_deref().map(|title| clipped(title, TITLE_BYTES));
        let title = title.filter(|title| !title.trim().is_empty()).or(self.channel.map(|_| "Imported channel"));
        match (generation, title) {
            (0, title) => title.map(str::to_owned),
            (1, Some(title)) if self.host.is_some() && self.source.is_public => Some(format!("{title} (history)")),
            (_, Some(title)) => Some(format!("{title} (import {})", generation + 1)),
            (_, None) => Some("Imported messages".to_owned()),
        }
    }

    /// Whether a thread of a merged channel has readers who must not see the export's new posts, because those are private.
    fn is_too_open(&self, thread: ThreadId, status: &ImportStatus) -> bool {
        let is_public = status.channel.is_some_and(|now| now.visibility == ChannelVisibility::Public);
        !self.source.is_public && self.host.is_some_and(|host| host == thread || is_public)
    }

    /// Whether the title or the description is truncated.
    pub(super) fn has_long_texts(&self) -> bool {
        let is_long = |text: Option<&String>, max| text.is_some_and(|text| text.len() > max);
        is_long(self.source.title.as_ref(), TITLE_BYTES) || is_long(self.source.description.as_ref(), DESCRIPTION_MAX)
    }

    /// The id of a post in a thread. It carries the post's original time.
    pub(super) fn message_id(&self, thread: ThreadId, stamp: Stamp) -> MessageId {
        let author = self.import.export.users[stamp.author as usize].message_key();
        let entropy = u64::from_be_bytes(digest(&[&thread.0, author.as_bytes()]));
        MessageId::new(Millis(stamp.ms), Slot::of_thread(thread), stamp.counter, entropy)
    }

    /// The id by which a thread finds a post's root. Of a root that is not in the export, only the time and the counter are known.
    fn root_id(&self, thread: ThreadId, post: &Post) -> Option<MessageId> {
        let earlier = post.earlier_root.as_ref();
        let earlier = earlier.map(|root| MessageId::new(Millis(root.ms), Slot::of_thread(thread), root.counter, 0));
        post.parent.map(|parent| self.message_id(thread, parent)).or(earlier)
    }

    /// Where a post is, for the report.
    pub(super) fn place(&self, stamp: Stamp) -> String {
        let time = i64::try_from(stamp.ms).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
        format!("{}, {:.0}", self.name, time.unwrap_or_default())
    }

    /// What the report calls a user: the username in the export, if there is one, and the id in the cluster.
    pub(super) fn label(&self, user: &UserId) -> String {
        let id = user.local();
        self.usernames.get(user).map_or_else(|| id.to_owned(), |name| format!("{name} ({id})"))
    }

    /// Reads the next batch of posts.
    async fn load(&self, from: usize) -> Result<Vec<Loaded>, Halt> {
        let (export, index) = (Arc::clone(&self.import.export), self.index);
        let size = self.import.node.background.batch_size(IMPORT_BATCH_MAX);
        let read = move || {
            let (mut posts, mut bytes, mut files) = (Vec::new(), 0, 0);
            for position in (from..export.stamps(index).len()).take(size) {
                let (post, is_reply) = export.post(index, position)?;
                bytes += post.content.properties.size();
                bytes += post.content.text.len() + 128 * (post.content.reactions.len() + post.content.mentions.len());
                files += post.content.attachments.len();
                posts.push((post, is_reply));
                if bytes >= BATCH_BYTES || files >= BATCH_FILES {
                    break;
                }
            }
            Ok::<_, messenger_archive::Error>(posts)
        };
        let reading = self.import.node.background.run(WorkKind::Import, async { spawn_blocking(read).await });
        let read = reading.await.map_err(|error| Halt::Retry(error.to_string()))?;
        read.map_err(|error| Halt::Retry(error.to_string()))
    }

    /// Prepares the conversation's first thread, and applies the export's removals to its existing ones. Returns false if the first
    /// cannot receive the history.
    async fn begin(&self, journal: &mut Journal) -> Result<bool, Halt> {
        match retried(|| self.prepare(0)).await {
            Err(Halt::Failed(error)) if error.code == ErrorCode::Forbidden => return Ok(false),
            prepared => prepared?,
        }
        for generation in 0..GENERATIONS_MAX {
            let Some(notes) = retried(|| self.apply_removals(generation)).await? else { break };
            journal.add(notes);
        }
        Ok(true)
    }

    /// Creates a generation's thread unless it exists, and records it in its authors' shards.
    async fn prepare(&self, generation: usize) -> Result<(), Refusal> {
        let (import, source, thread) = (self.import, self.source, self.thread(generation));
        let partner = self.is_pair(generation).then(|| self.cast.members[1].clone());
        let first_post = import.export.stamps(self.index).next().map(|stamp| stamp.ms);
        let creator = source.creator.filter(|_| partner.is_none()).and_then(|user| self.users[user as usize].as_ref());
        let creator = creator.or(self.cast.members.first()).cloned().unwrap_or_else(|| import.admin_of(source));
        let create = CreateImportedThread {
            thread,
            kind: match (&partner, self.channel) {
                (Some(_), _) => ThreadKind::OneToOne,
                (None, Some(_)) => ThreadKind::Channel,
                (None, None) => ThreadKind::Group,
            },
            creator,
            partner,
            title: self.title(generation),
            description: source.description.as_deref().map(|text| clipped(text, DESCRIPTION_MAX).to_owned()),
            created_at: source.created_at.into_iter().chain(first_post).min().map_or(import.started_at, Millis),
            metadata: source.properties.to_metadata().map(Box::new),
            external_id: source.external_id.clone().filter(|_| generation == 0),
        };
        import.run(create).await?;
        for authors in self.cast.authors.chunks(AUTHORS_AT_ONCE) {
            let record = |users| CommandHeader::INTERNAL.with(RecordImportedAuthors { thread, users });
            for group in import.router.run_grouped(authors.to_vec(), Slot::of_user, record, deadline()).await {
                group.result?;
            }
        }
        self.prepared.fetch_max(generation + 1, Ordering::Relaxed);
        Ok(())
    }

    /// Stores those posts that are not stored yet, and returns the last generation that has one of them.
    async fn store_batch(&self, posts: &[Loaded]) -> Result<(Notes, usize), Refusal> {
        let (import, mut notes, mut pending) = (self.import, Notes::default(), Vec::new());
        for loaded in posts {
            let stamp = loaded.0.stamp;
            if self.users[stamp.author as usize].is_none() {
                notes.skip(Reason::DeletedUser, 1, &self.place(stamp));
            } else if stamp.ms >= import.started_at.0 {
                notes.skip(Reason::FutureMessage, 1, &self.place(stamp));
            } else {
                pending.push(loaded);
            }
        }
        for generation in 0..GENERATIONS_MAX {
            if generation >= self.prepared.load(Ordering::Relaxed) {
                self.prepare(generation).await?;
            }
            pending = self.store_in(generation, pending, &mut notes).await?;
            if pending.is_empty() {
                return Ok((notes, generation));
            }
        }
        let detail = format!("{} was imported out of order {GENERATIONS_MAX} times. Set another source.", self.name);
        Err(Refusal::new(ErrorCode::QuotaExceeded, detail))
    }

    /// Stores the posts that a thread can accept, and returns the others.
    async fn store_in<'p>(
        &self,
        generation: usize,
        posts: Vec<&'p Loaded>,
        notes: &mut Notes,
    ) -> Result<Vec<&'p Loaded>, Refusal> {
        let (import, thread) = (self.import, self.thread(generation));
        let ids: Vec<MessageId> = posts.iter().map(|(post, _)| self.message_id(thread, post.stamp)).collect();
        let roots: Vec<Option<MessageId>> = posts.iter().map(|(post, _)| self.root_id(thread, post)).collect();
        let wanted = roots.iter().flatten().copied().collect();
        let status =
            import.status(ImportStatusQuery { thread, ids: ids.clone(), users: Vec::new(), roots: wanted }).await?;
        let is_stored_here =
            |root: &MessageId| status.roots.contains(root) || (ids.contains(root) && Some(*root) > status.last);
        let mut is_open = self.is_too_open(thread, &status);
        let has_new = ids.iter().any(|id| Some(*id) > status.last);
        if has_new && !is_open && self.closed.load(Ordering::Relaxed) != generation + 1 {
            is_open = !self.close(generation, &status, notes).await?;
            self.closed.store(if is_open { 0 } else { generation + 1 }, Ordering::Relaxed);
        } else if has_new && !is_open {
            // An admin may have made the channel public since the last batch.
            self.restrict(thread, &status, notes).await?;
        }
        let (mut messages, mut rest) = (Vec::new(), Vec::new());
        for ((loaded, id), root) in posts.into_iter().zip(ids.iter().copied()).zip(roots) {
            let (root, quoted) =
                (root.filter(is_stored_here), loaded.0.quoted.map(|post| self.message_id(thread, post)));
            let placed = Placed { post: &loaded.0, is_reply: loaded.1, id, root, quoted };
            match status.stored.iter().find(|stored| stored.id == id) {
                Some(stored) if stored.run == import.run => messages::recount(self, &placed, stored, notes),
                Some(_) => notes.counts.messages_already_imported += 1,
                None if Some(id) < status.last || is_open => rest.push(loaded),
                None => messages.extend(messages::convert(self, &placed, notes).await?),
            }
        }
        if !messages.is_empty() {
            // An attached file is released unless a message references it within a minute, so this follows all uploads.
            for message in &mut messages {
                super::files::attach(import, thread, message).await?;
            }
            import.run(ImportMessages { thread, run: import.run, messages, quiet: true }).await?;
        }
        Ok(rest)
    }
}
