//! The content of one part of a compliance export.
//!
//! Owns: reading the part's threads in order, and dividing their lines into files.
//! Must not know: HTTP; the fields of a line.
//! Invariants: the JSON lines and the CSV rows come from the same read. Memory holds one page of messages, up to [`TEXT_MAX`] of
//! text, up to [`NAMES_MAX`] names, and one entry for each attachment of the part.

use super::archive::{Archive, internal};
use super::files::Files;
use super::lines::{self, Author, COLUMNS, Line, MessageLine, Names, ThreadLine, WebhookNames};
use super::manifest::{EncryptedThread, Report, Skipped};
use crate::GatewayState;
use crate::routes::users::exports::stream::{Broken, Download};
use messenger_base::api::csv;
use messenger_base::api::view::BallotView;
use messenger_base::auth::Identity;
use messenger_integrations::incoming_webhooks;
use messenger_proto::compliance::{ExportedThread, ExportedVersion, ExportedVersionsQuery, ExportedVotesQuery};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Seq, ThreadId, UserId};
use messenger_proto::limits::PROFILES_MAX;
use messenger_proto::model::Message;
use messenger_proto::preserved::VersionPosition;
use messenger_proto::task::Task;
use messenger_service::actor::Actor;
use messenger_service::moderation::compliance::plan::{Part, Segment};
use messenger_service::moderation::compliance::{self, Criteria};
use messenger_service::users::profiles::{self, SeenUser};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The size in bytes at which the buffered lines and rows become a pair of files.
const TEXT_MAX: usize = 12 * 1024 * 1024;
/// The number of cached names at which the cache is cleared. Users are then named again.
const NAMES_MAX: usize = 10_000;
/// The maximum number of members in the name of a thread without a title.
const NAMED_MEMBERS_MAX: usize = 8;

/// What is downloaded, and by whom.
pub(super) struct Source {
    pub(super) state: GatewayState,
    pub(super) who: Arc<Identity>,
    pub(super) task: Task,
    pub(super) criteria: Criteria,
    pub(super) part: Part,
    /// The number of the part, from 1.
    pub(super) number: u32,
}

impl Source {
    /// The actor for one request to a shard, with a new deadline.
    pub(super) fn actor(&self) -> Actor<'_> {
        self.state.actor(&self.who)
    }
}

/// Writes the archive of a part.
pub(super) async fn write(out: Download, source: &Source) -> Result<(), Broken> {
    let mut writer = Writer {
        source,
        archive: Archive::new(out, source),
        report: Report::of(&source.part),
        files: Files::default(),
        names: BTreeMap::new(),
        lines: Vec::new(),
        rows: String::new(),
        flushed: 0,
    };
    writer.name(source.criteria.users.clone()).await?;
    for segment in &source.part.segments {
        writer.write_segment(*segment).await?;
    }
    for &id in &source.part.encrypted_threads {
        if let Some(ExportedThread { kind, title, after, last, .. }) = writer.write_thread(id).await? {
            let thread = EncryptedThread { id, kind, title, has_messages_in_period: after < last };
            writer.report.encrypted_threads.push(thread);
        }
    }
    if !writer.lines.is_empty() || writer.flushed == 0 {
        writer.flush().await?;
    }
    // Reading one's own profile creates it, and a backend must not have one.
    let requester = if source.who.user.is_backend() {
        None
    } else {
        profiles::own(source.actor(), source.state.now()).await?.profile.username
    };
    let username = requester.as_ref().map(|name| name.text.as_str());
    let manifest = writer.report.manifest(source, username, &writer.archive.entries)?;
    writer.archive.add_text("manifest.json".to_owned(), manifest).await?;
    writer.archive.finish().await
}

/// The users that the lines of some versions refer to.
fn users_of(versions: &[ExportedVersion]) -> Vec<UserId> {
    let mut users = BTreeSet::new();
    for ExportedVersion { message, .. } in versions {
        users.insert(&message.sender);
        users.extend(message.reactions.iter().flat_map(|reaction| &reaction.by));
        users.extend(message.extras.iter().flat_map(|extras| &extras.sent.audience.mentions));
    }
    users.into_iter().cloned().collect()
}

struct Writer<'a> {
    source: &'a Source,
    archive: Archive<'a>,
    report: Report,
    files: Files,
    names: BTreeMap<UserId, Names>,
    lines: Vec<u8>,
    rows: String,
    /// The number of pairs of message files in the archive.
    flushed: u32,
}

impl Writer<'_> {
    async fn put(&mut self, line: &Line<'_>) -> Result<(), Broken> {
        let bytes = serde_json::to_vec(line).map_err(internal)?;
        // Senders' JSON is copied unchanged, and can have line breaks between its tokens.
        self.lines.extend(bytes.into_iter().map(|byte| if matches!(byte, b'\n' | b'\r') { b' ' } else { byte }));
        self.lines.push(b'\n');
        if self.lines.len() + self.rows.len() >= TEXT_MAX { self.flush().await } else { Ok(()) }
    }

    async fn flush(&mut self) -> Result<(), Broken> {
        self.flushed += 1;
        let mut table = csv::BYTE_ORDER_MARK.to_owned();
        csv::push_row(&mut table, &COLUMNS);
        table.push_str(&std::mem::take(&mut self.rows));
        let (name, lines) = (format!("messages/{:04}", self.flushed), std::mem::take(&mut self.lines));
        self.archive.add_text(format!("{name}.jsonl"), lines).await?;
        self.archive.add_text(format!("{name}.csv"), table.into_bytes()).await
    }

    /// Loads the names of distinct users, and writes a line for each user who has a profile and was not named yet.
    async fn name(&mut self, mut users: Vec<UserId>) -> Result<(), Broken> {
        if self.names.len() >= NAMES_MAX {
            self.names.clear();
        }
        users.retain(|user| !self.names.contains_key(user));
        for some in users.chunks(PROFILES_MAX) {
            let found = profiles::without_presence(self.source.actor(), some).await?;
            for SeenUser { user, profile, .. } in found {
                let username = profile.username.map(|name| name.text);
                let names = Names { username, display_name: profile.display_name.map(|name| name.text) };
                let (username, display_name) = (names.username.as_deref(), names.display_name.as_deref());
                self.put(&Line::Person { user_id: &user, username, display_name }).await?;
                self.names.insert(user, names);
            }
        }
        for user in users {
            self.names.entry(user).or_default();
        }
        Ok(())
    }

    /// Writes the line of a thread and names its members, or reports that it no longer exists.
    async fn write_thread(&mut self, id: ThreadId) -> Result<Option<ExportedThread>, Broken> {
        let thread = match compliance::thread(self.source.actor(), id, &self.source.criteria).await {
            Ok(thread) => thread,
            Err(refusal) if refusal.code == ErrorCode::NotFound => {
                self.report.skipped.push(Skipped::missing_thread(id));
                return Ok(None);
            }
            Err(refusal) => return Err(refusal.into()),
        };
        self.put(&Line::Thread(ThreadLine::of(id, &thread))).await?;
        let members: Vec<UserId> = thread.members.iter().map(|member| member.user.clone()).collect();
        self.name(members).await?;
        Ok(Some(thread))
    }

    /// The title of a thread, or the usernames of its first members.
    fn thread_name(&self, thread: &ExportedThread) -> String {
        thread.title.clone().unwrap_or_else(|| {
            let names = thread.members.iter().take(NAMED_MEMBERS_MAX).map(|member| {
                self.names.get(&member.user).and_then(|names| names.username.as_deref()).unwrap_or(member.user.local())
            });
            let more = if thread.members.len() > NAMED_MEMBERS_MAX { ", ..." } else { "" };
            format!("{}{more}", names.collect::<Vec<_>>().join(", "))
        })
    }

    async fn write_segment(&mut self, segment: Segment) -> Result<(), Broken> {
        let Some(thread) = self.write_thread(segment.thread).await? else { return Ok(()) };
        self.report.counts.threads += 1;
        let name = self.thread_name(&thread);
        let mut position = Some(VersionPosition::end_of(segment.after));
        // The previous version's message, and the number that its next version should have.
        let mut expected = (Seq(0), 0_u32);
        // A post from before version 10 does not record its webhook's name, so the webhooks of its sender are read once.
        let (mut webhooks, mut creators) = (WebhookNames::new(), BTreeSet::new());
        while let Some(after) = position {
            let query = ExportedVersionsQuery { thread: segment.thread, after, last: segment.last };
            let page = compliance::versions(self.source.actor(), query).await?;
            self.report.counts.add_page(&page);
            self.name(users_of(&page.versions)).await?;
            for version in &page.versions {
                let message = &version.message;
                let number = if expected.0 == message.seq { expected.1 } else { 0 };
                self.report.versions_not_stored += u64::from(version.number.saturating_sub(number));
                expected = (message.seq, version.number.saturating_add(1));
                if !self.names.contains_key(&message.sender) {
                    self.name(vec![message.sender.clone()]).await?;
                }
                let files = self.files.add(self.source, (&mut self.archive, &mut self.report), version).await?;
                let is_unnamed = message.webhook_author().is_some_and(|webhook| webhook.name.is_none());
                if is_unnamed && creators.insert(message.sender.clone()) {
                    let names = incoming_webhooks::names_of(self.source.actor(), segment.thread, &message.sender);
                    webhooks.extend(names.await?);
                }
                let sender = self.names.get(&message.sender).cloned().unwrap_or_default();
                let author = Author::of(message, &sender, &webhooks);
                lines::push_row(&mut self.rows, (thread.kind, name.as_str()), &author, (version, files.as_slice()));
                self.put(&Line::Message(Box::new(MessageLine::of(version, author, &files)))).await?;
                if version.removed_at.is_none() && message.poll().is_some() {
                    self.write_votes(message).await?;
                }
            }
            position = page.next;
        }
        Ok(())
    }

    async fn write_votes(&mut self, message: &Message) -> Result<(), Broken> {
        let mut position = Some(None);
        while let Some(after) = position {
            let query = ExportedVotesQuery { thread: message.thread, message: message.seq, after };
            let page = compliance::votes(self.source.actor(), query).await?;
            let voters: Vec<UserId> = page.votes.iter().map(|vote| vote.user.clone()).collect();
            self.name(voters).await?;
            for vote in &page.votes {
                let (thread_id, message_id, options) = (message.thread, message.id, BallotView(vote.ballot));
                self.put(&Line::Vote { thread_id, message_id, user_id: &vote.user, options }).await?;
                self.report.votes += 1;
            }
            position = page.next.map(Some);
        }
        Ok(())
    }
}
