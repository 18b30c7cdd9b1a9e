//! Opening an imported thread to its members.
//!
//! Owns: the members and the settings that a thread gets after its history, and reporting how it differs from the export.
//! Must not know: how messages are stored.
//! Invariants: a thread that an import created gets its members once. A later import never widens access to it, and makes it private
//! before it adds messages that were private. An existing channel keeps its settings and its admins.

use super::conversation::Target;
use super::naming;
use super::report::Notes;
use messenger_archive::{ConversationKind, Format, Reason};
use messenger_proto::channel::{ChannelChange, ChannelSettings, ChannelVisibility, members_max};
use messenger_proto::channel_names::NamePermit;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::import::{
    AddImportedMembers, AnnounceImport, ImportStatus, ImportStatusQuery, PublishImportedThread,
};
use messenger_proto::limits::THREAD_MEMBERS_MAX;
use messenger_service::channels;
use std::collections::BTreeSet;

impl Target<'_> {
    /// Makes a generation's thread visible to its members, and notifies them of its history.
    pub(super) async fn publish(&self, generation: usize) -> Result<Notes, Refusal> {
        let (thread, mut notes) = (self.thread(generation), Notes::default());
        notes.skip(Reason::SeparateThread, (generation > 0).into(), &self.name);
        if self.is_host(generation) && self.source.is_public {
            self.merge_members(thread, &mut notes).await?;
        }
        if self.is_pair(generation) || self.is_host(generation) || self.admit(generation, &mut notes).await? {
            notes.counts.threads = 1;
            self.import.run(AnnounceImport { thread, by: self.import.admin_of(self.source) }).await?;
        }
        Ok(notes)
    }

    fn channel_members_max(&self) -> usize {
        members_max(self.import.router.has(Feature::LargeChannels))
    }

    async fn merge_members(&self, thread: ThreadId, notes: &mut Notes) -> Result<(), Refusal> {
        notes.skip(Reason::ChannelMerged, 1, &self.name);
        let members = self.cast.admitted(self.import, thread, self.channel_members_max()).await?;
        notes.skip(Reason::MemberLimit, self.cast.members.len() - members.len(), &self.name);
        for users in members.chunks(THREAD_MEMBERS_MAX) {
            self.import.run(AddImportedMembers { thread, members: users.to_vec() }).await?;
            self.report_strangers(thread, users, notes).await?;
        }
        Ok(())
    }

    async fn report_strangers(&self, thread: ThreadId, users: &[UserId], notes: &mut Notes) -> Result<(), Refusal> {
        let query = ImportStatusQuery { users: users.to_vec(), ..ImportStatusQuery::of(thread) };
        for user in &self.import.status(query).await?.strangers {
            notes.skip(Reason::MemberNotAdded, 1, &format!("{}: {}", self.name, self.label(user)));
        }
        Ok(())
    }

    /// Reserves a unique name for a channel that is about to become public.
    async fn reserve_name(&self, generation: usize, notes: &mut Notes) -> Result<Option<Box<NamePermit>>, Refusal> {
        let is_public = self.channel.is_some_and(|channel| channel.visibility == ChannelVisibility::Public);
        let Some(title) = self.title(generation).filter(|_| is_public) else { return Ok(None) };
        let permit = naming::permit(self.import, self.source, self.thread(generation), &title).await?;
        if let Some(other) = permit.as_ref().and_then(|permit| permit.title.as_ref()).filter(|other| **other != title) {
            notes.skip(Reason::ChannelNameTaken, 1, other);
        }
        Ok(permit.map(Box::new))
    }

    /// Gives a channel without members its settings. The backend can add members later, so the importing admin does not join.
    async fn publish_empty(&self, generation: usize, notes: &mut Notes) -> Result<(), Refusal> {
        if self.channel.is_some() {
            let (thread, name) = (self.thread(generation), self.reserve_name(generation, notes).await?);
            let (members, admins, channel) = (Vec::new(), Vec::new(), self.channel);
            self.import.run(PublishImportedThread { thread, members, admins, channel, has_more: false, name }).await?;
        }
        Ok(())
    }

    /// Gives a thread its members unless it has them. Returns false if it cannot have any.
    async fn admit(&self, generation: usize, notes: &mut Notes) -> Result<bool, Refusal> {
        let thread = self.thread(generation);
        let limit = if self.channel.is_some() { self.channel_members_max() } else { THREAD_MEMBERS_MAX };
        let mut members = self.cast.admitted(self.import, thread, limit).await?;
        notes.skip(Reason::MemberLimit, self.cast.members.len() - members.len(), &self.name);
        let is_abandoned = self.source.kind == ConversationKind::Channel && self.cast.members.is_empty();
        if self.cast.members.is_empty() && self.import.export.format == Format::Stream {
            return self.publish_empty(generation, notes).await.map(|()| true);
        }
        if is_abandoned {
            notes.skip(Reason::NoMembers, 1, &self.name);
            members.push(self.import.admin.clone());
        }
        let admins: BTreeSet<&UserId> = self.cast.admins.iter().collect();
        let mut name = self.reserve_name(generation, notes).await?;
        let mut chunks = members.chunks(THREAD_MEMBERS_MAX).peekable();
        while let Some(users) = chunks.next() {
            let admins = users.iter().filter(|user| admins.contains(user)).cloned().collect();
            let (members, channel, has_more) = (users.to_vec(), self.channel, chunks.peek().is_some());
            let publish = PublishImportedThread { thread, members, admins, channel, has_more, name: name.take() };
            self.import.run(publish).await.map_err(|refusal| match refusal.code {
                // Another channel took the name since it was reserved. A conflict is retried.
                ErrorCode::ChannelNameTaken => Refusal { code: ErrorCode::Conflict, ..refusal },
                _ => refusal,
            })?;
            if !is_abandoned {
                self.report_strangers(thread, users, notes).await?;
            }
        }
        // If every member is at a limit, the admin must not receive their conversation instead.
        Ok(!members.is_empty())
    }

    /// Makes a public channel private if the export has it as private.
    pub(super) async fn restrict(
        &self,
        thread: ThreadId,
        now: &ImportStatus,
        notes: &mut Notes,
    ) -> Result<(), Refusal> {
        if self.source.is_public || now.channel.is_none_or(|now| now.visibility == ChannelVisibility::Private) {
            return Ok(());
        }
        // Every new account joins a default channel, even a private one.
        let (visibility, is_default) = (Some(ChannelVisibility::Private), Some(false));
        let change = ChannelChange { visibility, is_default, ..ChannelChange::default() };
        let admin = self.import.node.identity(&self.import.admin_of(self.source));
        channels::update(self.import.actor(&admin), thread, change, true).await?;
        notes.skip(Reason::VisibilityChanged, 1, &self.name);
        Ok(())
    }

    /// Reports how the conversation's threads, up to the generation `last`, differ from the export.
    pub(super) async fn differences(&self, last: usize) -> Result<Notes, Refusal> {
        let (source, mut notes, mut unpinned) = (self.source, Notes::default(), self.source.pins.clone());
        for generation in 0..=last {
            let thread = self.thread(generation);
            let now = self.import.status(ImportStatusQuery::of(thread)).await?;
            unpinned.retain(|pin| !now.pins.contains(&self.message_id(thread, pin.post)));
            let differs = |now: ChannelSettings| {
                (now.visibility == ChannelVisibility::Public, now.archived) != (source.is_public, source.is_archived)
            };
            notes.skip(Reason::SettingsKept, now.channel.is_some_and(differs).into(), &self.name);
            if now.metadata.as_deref() != source.properties.to_metadata().as_ref() {
                notes.drop_properties(&source.properties, &self.name);
            }
        }
        let is_group = source.kind == ConversationKind::Channel && self.channel.is_none();
        notes.skip(Reason::KeptAsGroup, is_group.into(), &self.name);
        for pin in unpinned {
            notes.skip(Reason::PinLimit, 1, &self.place(pin.post));
        }
        let people = &self.import.export.users;
        let inactive: Vec<&str> =
            self.cast.inactive.iter().map(|member| people[*member as usize].username.as_str()).collect();
        notes.skip(Reason::InactiveMember, inactive.len(), &format!("{}: {}", self.name, inactive.join(", ")));
        notes.skip(Reason::NameTruncated, self.has_long_texts().into(), &self.name);
        Ok(notes)
    }
}
