//! The members of an imported channel whom a later export no longer lists.
//!
//! Owns: comparing a thread's members with the export, and reporting the difference.
//! Must not know: how a thread gets its members.
//! Invariants: no member is removed, because the user may have been added in this cluster. The number of queries per thread is
//! bounded.

use super::conversation::Target;
use super::deadline;
use super::report::Notes;
use messenger_archive::Reason;
use messenger_proto::channel::{CHANNEL_MEMBERS_MAX, MembersQuery};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::import::ImportStatusQuery;
use messenger_proto::limits::{PAGE_MAX, THREAD_MEMBERS_MAX};
use std::collections::BTreeSet;

/// The maximum number of former members who are tried in the search for a current one.
const VIEWERS_MAX: usize = 250;

impl Target<'_> {
    /// Reports the members of a generation's thread who are not in the export's channel. Anyone can join a public channel, so only
    /// the export's users are reported for it.
    pub(super) async fn leavers(&self, generation: usize) -> Result<Notes, Refusal> {
        let mut notes = Notes::default();
        let name = self.title(generation).filter(|_| generation > 0).unwrap_or_else(|| self.name.clone());
        let Some(members) = self.current_members(self.thread(generation)).await? else {
            notes.skip(Reason::MembersUnchecked, 1, &name);
            return Ok(notes);
        };
        let mut listed: BTreeSet<&UserId> =
            self.source.members.iter().filter_map(|member| self.users[*member as usize].as_ref()).collect();
        if self.cast.members.is_empty() {
            listed.insert(&self.import.admin);
        }
        for user in members.iter().filter(|user| !listed.contains(user)) {
            if !self.source.is_public || self.usernames.contains_key(user) {
                notes.skip(Reason::MemberNotInExport, 1, &format!("{name}: {}", self.label(user)));
            }
        }
        Ok(notes)
    }

    /// A thread's members. Only a member can list them, so the result is `None` if no member is found among the import's users.
    async fn current_members(&self, thread: ThreadId) -> Result<Option<Vec<UserId>>, Refusal> {
        let candidates: Vec<&UserId> = self
            .cast
            .members
            .iter()
            .chain([&self.import.admin])
            .chain(self.usernames.keys())
            .take(CHANNEL_MEMBERS_MAX)
            .collect();
        let mut tried = 0;
        for chunk in candidates.chunks(THREAD_MEMBERS_MAX) {
            let mut viewers: Vec<UserId> = chunk.iter().copied().cloned().collect();
            let query = ImportStatusQuery { users: viewers.clone(), ..ImportStatusQuery::of(thread) };
            let strangers = self.import.status(query).await?.strangers;
            viewers.retain(|user| !strangers.contains(user));
            viewers.truncate(VIEWERS_MAX - tried);
            tried += viewers.len();
            for viewer in &viewers {
                match self.members_seen_by(thread, viewer).await {
                    Err(refusal) if refusal.code == ErrorCode::NotAMember => {}
                    members => return members.map(Some),
                }
            }
        }
        Ok(None)
    }

    async fn members_seen_by(&self, thread: ThreadId, viewer: &UserId) -> Result<Vec<UserId>, Refusal> {
        let (mut members, mut after) = (Vec::new(), None);
        loop {
            let query =
                MembersQuery { thread, viewer: viewer.clone(), role: None, users: Vec::new(), after, limit: PAGE_MAX };
            let page = self.import.router.ask(query, deadline()).await?;
            members.extend(page.participants.into_iter().map(|member| member.user));
            after = page.next;
            if after.is_none() {
                return Ok(members);
            }
        }
    }
}
