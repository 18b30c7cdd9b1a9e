//! The members of an imported thread whom a later export no longer lists.
//!
//! Owns: deciding which of them the export shows as removed, removing them, and reporting the others.
//! Must not know: how a thread gets its members.
//! Invariants: a thread receives no new message while it has a member whom the export shows as removed. A member who joined in this
//! cluster is removed only before messages that the member could not read in the source. An export that is older than a thread's
//! imported messages removes no one from it.

use super::conversation::Target;
use super::plan::Planned;
use super::report::Notes;
use super::users::Users;
use super::{Import, deadline};
use messenger_archive::{ConversationKind, Format, Reason};
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::error::Refusal;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::import::{
    ImportStatus, ImportStatusQuery, ImportedMembers, ImportedMembersQuery, RemoveImportedMembers,
};
use messenger_proto::limits::THREAD_MEMBERS_MAX;
use std::collections::BTreeSet;

/// What the export says about the users to whom its people are assigned.
#[derive(Default)]
pub(super) struct Roll {
    /// The export has a record of them, and so knows all of their channels.
    recorded: BTreeSet<UserId>,
    guests: BTreeSet<UserId>,
    /// By the users' positions in the export: they are deactivated, and the admin has not decided that they stay.
    departed: Vec<bool>,
    /// The time of the export's newest message.
    newest_ms: Option<u64>,
}

impl Roll {
    pub(super) fn of(import: &Import, users: &Users, plan: Vec<Planned>) -> Self {
        let export = &import.export;
        let times = (0..export.conversations.len()).flat_map(|at| export.stamps(at)).map(|stamp| stamp.ms);
        let mut roll = Self { newest_ms: times.filter(|ms| *ms < import.started_at.0).max(), ..Self::default() };
        // An import from Stream has no plan, and its banned users remain members.
        let mut may_depart = plan.into_iter().map(|planned| !planned.is_kept && planned.user != import.admin);
        for (person, user) in export.users.iter().zip(users) {
            roll.departed.push(may_depart.next() == Some(true) && person.is_deactivated);
            roll.recorded.extend(user.clone().filter(|_| person.is_active || person.is_deactivated));
            roll.guests.extend(user.clone().filter(|_| person.is_guest));
        }
        roll
    }
}

/// Why a thread's members are compared with the export.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Occasion {
    /// The export has the conversation.
    Listed,
    /// The thread is about to receive messages.
    NewMessages,
    /// The thread was public, and is about to receive private messages.
    Closing,
}

impl Target<'_> {
    /// A thread's current members. The number of pages is bounded by the users who have ever been members.
    async fn members(&self, thread: ThreadId) -> Result<ImportedMembers, Refusal> {
        let mut all = ImportedMembers::default();
        loop {
            let page =
                self.import.router.ask(ImportedMembersQuery { thread, after: all.next.take() }, deadline()).await?;
            all.original.extend(page.original);
            all.later.extend(page.later);
            (all.next, all.last_imported) = (page.next, page.last_imported);
            if all.next.is_none() {
                return Ok(all);
            }
        }
    }

    /// The users whom the export lists as members.
    fn listed(&self) -> BTreeSet<&UserId> {
        let is_direct = self.source.kind == ConversationKind::Direct;
        let members = self.source.members.iter().map(|member| *member as usize);
        let present = members.filter(|member| is_direct || !self.roll.departed[*member]);
        let mut listed: BTreeSet<&UserId> = present.filter_map(|member| self.users[member].as_ref()).collect();
        listed.extend(&self.cast.members);
        if self.cast.members.is_empty() {
            listed.insert(&self.import.admin);
        }
        listed
    }

    /// The members whom the export shows as removed.
    fn leavers(&self, members: &ImportedMembers, occasion: Occasion) -> Vec<UserId> {
        let (source, roll, listed) = (self.source, self.roll, self.listed());
        let has_list = !source.members.is_empty();
        // Slack lists no members of an archived channel, and Stream's members can be in another file.
        let is_stream = self.import.export.format == Format::Stream;
        if !has_list && (source.is_archived || source.kind == ConversationKind::Direct || is_stream) {
            return Vec::new();
        }
        // Slack lists the members with a channel, but Mattermost lists the channels with each user.
        let is_complete = has_list && self.import.export.format == Format::Slack;
        let has_left = |user: &UserId, is_original: bool| match occasion {
            Occasion::Closing if has_list => true,
            _ if is_original => is_complete || roll.recorded.contains(user),
            Occasion::Listed => false,
            _ => roll.recorded.contains(user) && (!source.is_public || roll.guests.contains(user)),
        };
        let original = members.original.iter().map(|user| (user, true));
        let all = original.chain(members.later.iter().map(|user| (user, false)));
        all.filter(|(user, is_original)| !listed.contains(*user) && has_left(user, *is_original))
            .map(|(user, _)| user.clone())
            .collect()
    }

    /// Removes the members whom the export shows as removed. Returns false if one remains, as the last member of a group does.
    async fn remove_leavers(&self, thread: ThreadId, occasion: Occasion, notes: &mut Notes) -> Result<bool, Refusal> {
        let mut members = self.members(thread).await?;
        let last_ms = members.last_imported.map(|id| id.created_at().0);
        if occasion == Occasion::Listed && self.roll.newest_ms.zip(last_ms).is_some_and(|(newest, last)| newest < last)
        {
            return Ok(true);
        }
        if self.host == Some(thread) {
            // No import created this channel, so all of its members joined in this cluster.
            members.later.append(&mut members.original);
        }
        let leavers = self.leavers(&members, occasion);
        if leavers.is_empty() {
            return Ok(true);
        }
        for users in leavers.chunks(THREAD_MEMBERS_MAX) {
            self.import.run(RemoveImportedMembers { thread, members: users.to_vec() }).await?;
        }
        let ImportedMembers { original, later, .. } = self.members(thread).await?;
        let remaining: BTreeSet<UserId> = original.into_iter().chain(later).collect();
        for user in leavers.iter().filter(|user| !remaining.contains(*user)) {
            notes.skip(Reason::MemberRemoved, 1, &format!("{}: {}", self.name, self.label(user)));
        }
        Ok(leavers.iter().all(|user| !remaining.contains(user)))
    }

    /// Applies the export's removals to a generation's thread. Returns `None` if the thread does not exist.
    pub(super) async fn apply_removals(&self, generation: usize) -> Result<Option<Notes>, Refusal> {
        let (thread, mut notes) = (self.thread(generation), Notes::default());
        if !self.import.status(ImportStatusQuery::of(thread)).await?.exists {
            return Ok(None);
        }
        if !self.is_pair(generation) && self.import.router.has(Feature::ImportMatches) {
            self.remove_leavers(thread, Occasion::Listed, &mut notes).await?;
        }
        Ok(Some(notes))
    }

    /// Limits a thread's readers to those who may read the export's new messages. Returns false if that is not possible.
    pub(super) async fn close(
        &self,
        generation: usize,
        now: &ImportStatus,
        notes: &mut Notes,
    ) -> Result<bool, Refusal> {
        let thread = self.thread(generation);
        if self.is_pair(generation) {
            return Ok(true);
        }
        if !self.import.router.has(Feature::ImportMatches) {
            // Until the upgrade is finalized, a private channel that has members waits instead of keeping its former ones.
            if !self.source.is_public && now.channel.is_some() && !now.awaits_members {
                self.import.router.require(Feature::ImportMatches)?;
            }
            return self.restrict(thread, now, notes).await.map(|()| true);
        }
        let is_public = now.channel.is_some_and(|now| now.visibility == ChannelVisibility::Public);
        if self.source.is_public || !is_public {
            return self.remove_leavers(thread, Occasion::NewMessages, notes).await;
        }
        // A run that resumes after the restriction does not know that the channel was public, so the removals come first. Users can
        // join until the restriction, so they are repeated.
        self.remove_leavers(thread, Occasion::Closing, notes).await?;
        self.restrict(thread, now, notes).await?;
        self.remove_leavers(thread, Occasion::Closing, notes).await
    }

    /// Reports the members of a generation's thread who stay, although they are not in the export's channel. Anyone can join a
    /// public channel, so only the export's users are reported for it.
    pub(super) async fn unlisted(&self, generation: usize) -> Result<Notes, Refusal> {
        let (mut notes, listed) = (Notes::default(), self.listed());
        let name = self.title(generation).filter(|_| generation > 0).unwrap_or_else(|| self.name.clone());
        if !self.import.router.has(Feature::ImportMatches) {
            notes.skip(Reason::MembersUnchecked, 1, &name);
            return Ok(notes);
        }
        let members = self.members(self.thread(generation)).await?;
        for user in members.original.iter().chain(&members.later).filter(|user| !listed.contains(*user)) {
            if !self.source.is_public || self.usernames.contains_key(user) {
                notes.skip(Reason::MemberNotInExport, 1, &format!("{name}: {}", self.label(user)));
            }
        }
        Ok(notes)
    }
}
