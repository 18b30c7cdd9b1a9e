//! Groups that were closed in favor of a continuation.
//!
//! Owns: where a message for a closed group is sent, and extending a removal to the earlier groups.
//! Must not know: how a message is encrypted, or how a group is closed.
//! Invariants: nothing new is encrypted for the members of a closed group, because removals from the continuation do not change
//! them. A message moves only to a continuation that this device has verified.

use super::entry::{self, NEW_GROUP};
use crate::call::{Call, Caller};
use crate::e2e::client::{E2e, E2eError, unless_rejected};
use crate::e2e::key_store::KeyStore;
use crate::error::{ClientError, Problem};
use crate::store::StoreError;
use messenger_proto::ids::{ThreadId, UserId};

/// The code with which the server rejects a message to a closed group. This device uses it too.
pub(in crate::e2e) const FORBIDDEN: &str = "forbidden";

pub(in crate::e2e) fn closed() -> E2eError {
    let title = "This group is closed, and continues in a new one";
    ClientError::Refused(Box::new(Problem::local(403, FORBIDDEN, title))).into()
}

impl KeyStore {
    /// The group that an admin named when closing this one, as far as this device has read the log.
    pub(crate) fn continued_in(&self, thread: ThreadId) -> Result<Option<ThreadId>, StoreError> {
        if !thread.is_signed_group() {
            return Ok(None);
        }
        Ok(self.group(thread)?.closing().map(|closing| closing.successor))
    }
}

impl<C: Caller> E2e<C> {
    /// Returns the group that receives the messages for a closed one, or `None` if the thread is not known to be closed.
    ///
    /// # Errors
    /// [`closed`] if this user is not a member of the continuation, or this device cannot verify it.
    pub(in crate::e2e) async fn successor(&self, thread: ThreadId) -> Result<Option<ThreadId>, E2eError> {
        let Some(successor) = self.key_store.continued_in(thread)? else { return Ok(None) };
        let status = unless_rejected(Box::pin(self.group_status(successor)).await)?.flatten();
        let (group, origin) = (self.key_store.group(thread)?, self.key_store.group(successor)?.origin);
        // A node that lists a former member as an admin must not be able to redirect messages to that member.
        let is_by_member = origin.zip(group.closing()).is_some_and(|(first, closing)| {
            first.author == closing.author && group.member(first.author.as_str()).is_some()
        });
        if is_by_member && status.is_some_and(|status| status.continues == Some(thread)) {
            return Ok(Some(successor));
        }
        Err(closed())
    }

    /// Removes users from the groups that this user has continued in `thread`, in which they could still react to messages.
    pub(super) async fn remove_from_earlier(&self, mut thread: ThreadId, users: &[String]) -> Result<(), E2eError> {
        // A group's id is a hash of the entry that names the earlier group, so the groups cannot form a cycle.
        while let Some(first) = self.key_store.group(thread)?.origin.filter(|it| it.author == *self.key_store.user())
            && let Some(earlier) = entry::verify(NEW_GROUP, &first).and_then(|body| body.continues)
        {
            for user in users.iter().filter(|user| UserId::new(user).is_ok()) {
                let call = Call::new(http::Method::DELETE, format!("/v1/threads/{earlier}/participants/{user}"));
                unless_rejected(self.caller.call(call).await)?;
            }
            thread = earlier;
        }
        Ok(())
    }
}
