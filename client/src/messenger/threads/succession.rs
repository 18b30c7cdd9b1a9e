//! Continuing a signed group that no admin can manage.
//!
//! Owns: the calls that report such a group, continue it and find its continuation.
//! Must not know: how a continuation is verified.
//! Invariants: a thread's metadata only suggests a continuation, which its signed log must confirm.

use super::ThreadQuery;
use crate::Thread;
use crate::e2e::GroupStatus;
use crate::messenger::{Messenger, Result, unblocked};
use crate::readable::ThreadInfo;
use messenger_proto::ids::{ThreadId, UserId};

/// The number of pages of each thread list that are searched for a continuation.
const PAGES_MAX: usize = 10;

fn admins(thread: &Thread) -> Vec<&UserId> {
    thread.participants.iter().filter(|it| it.role == "admin").map(|it| &it.user_id).collect()
}

impl Messenger {
    /// Fetches the status of a signed group. Returns `None` for any other thread.
    ///
    /// # Errors
    /// As [`Messenger::unverified_members`].
    pub async fn group_status(&self, thread: ThreadId) -> Result<Option<GroupStatus>> {
        self.ensure_open()?;
        Ok(unblocked(Box::pin(self.e2e().group_status(thread))).await?)
    }

    /// Creates a signed group with the title and the verified, active members of another, and with this user as its admin. It has
    /// the earlier group's description, rules, bans and maximum age. If this user is an admin of the earlier group, that group is
    /// closed: it keeps its messages, and later ones are sent to the new group. Repeat the call if it fails; with the same members,
    /// it returns the same group.
    ///
    /// # Errors
    /// `not_linked` if this device lacks the account key; `invalid_membership` unless the thread is a signed group; a request failed.
    pub async fn continue_group(&self, thread: ThreadId) -> Result<ThreadInfo> {
        self.ensure_open()?;
        let created = unblocked(Box::pin(self.e2e().continue_group(thread))).await?;
        self.thread(created).await
    }

    /// Finds the group in which an admin has continued a signed group, among the 1,000 most recently active threads and as many
    /// message requests.
    ///
    /// # Errors
    /// A request or the store failed.
    pub async fn find_continuation(&self, thread: ThreadId) -> Result<Option<ThreadId>> {
        if !thread.is_signed_group() {
            return Ok(None);
        }
        let (id, mut found) = (thread.to_string(), Vec::new());
        for requests in [false, true] {
            let mut query = ThreadQuery { cursor: None, limit: Some(100), requests };
            for _ in 0..PAGES_MAX {
                let page = self.list_threads(&query).await?;
                for listed in page.threads {
                    if listed.metadata["continues"] == id && self.continues(listed.info.thread.id, thread).await? {
                        found.push((listed.info.thread.created_at, listed.info.thread.id));
                    }
                }
                query.cursor = page.next_cursor;
                if query.cursor.is_none() {
                    break;
                }
            }
        }
        // If two admins continued the group, every client chooses the earlier continuation.
        Ok(found.into_iter().min().map(|(_, id)| id))
    }

    async fn continues(&self, later: ThreadId, earlier: ThreadId) -> Result<bool> {
        match self.group_status(later).await {
            Ok(Some(status)) if status.continues == Some(earlier) => {}
            Err(error) if error.retryable() || error.store_error().is_some() => return Err(error),
            _ => return Ok(false),
        }
        if let Some(successor) = self.group_status(earlier).await?.and_then(|status| status.continued_in) {
            return Ok(successor == later);
        }
        // Otherwise any member could lead the others away from a group.
        let (later, earlier) = (self.rest().thread(later).await?, self.rest().thread(earlier).await?);
        Ok(admins(&later).iter().any(|admin| admins(&earlier).contains(admin)))
    }
}
