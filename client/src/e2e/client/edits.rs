//! Edits of this user's encrypted messages.
//!
//! Owns: sending an edit, and its text until the outcome is known.
//! Must not know: how an edit is decrypted.
//! Invariants: the text is stored before the request is sent, because the editing device may receive no ciphertext of its edit.
//! A message has up to one unconfirmed text.

use super::{E2e, E2eError, SEALS_MAX, uses_list};
use crate::call::Caller;
use crate::e2e::directory::Roster;
use crate::e2e::membership::closed;
use crate::e2e::rows::{OutgoingRow, RECIPIENTS, RecipientsRow, message_key};
use crate::model::Message;
use crate::store::{StoreError, Table, Tx};
use crate::{endpoints, group_endpoints};
use messenger_proto::ids::{MessageId, ThreadId, UserId};

/// By thread and message: an [`OutgoingRow`] with the text of an edit whose outcome is unknown.
const UNCONFIRMED_EDITS: Table = Table::new("unconfirmed_edits");

/// Removes and returns the unconfirmed text of the message with this key.
pub(in crate::e2e) fn take_unconfirmed(tx: &mut Tx<'_>, key: &[u8]) -> Result<Option<String>, StoreError> {
    let Some(row) = tx.get::<OutgoingRow>(UNCONFIRMED_EDITS, key)? else { return Ok(None) };
    tx.delete(UNCONFIRMED_EDITS, key).map(|()| Some(row.text))
}

impl<C: Caller> E2e<C> {
    /// Replaces the text of one of the user's encrypted messages. `members` is the same as for [`E2e::deliver`].
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn edit(
        &self,
        thread: ThreadId,
        message: MessageId,
        text: &str,
        members: Vec<UserId>,
    ) -> Result<(), E2eError> {
        self.edit_with_reason(thread, message, text, members, None).await
    }

    /// Like [`E2e::edit`], with a reason for the edit history. The reason is not encrypted.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn edit_with_reason(
        &self,
        thread: ThreadId,
        message: MessageId,
        text: &str,
        mut members: Vec<UserId>,
        reason: Option<&str>,
    ) -> Result<(), E2eError> {
        let (store, key) = (&self.key_store.store, message_key(thread, message));
        // An edit's frame does not identify its request, so an earlier edit must be resolved before its text is replaced.
        if store.read(|view| view.get::<OutgoingRow>(UNCONFIRMED_EDITS, &key))?.is_some() {
            let current = endpoints::message(&self.caller, message).await?;
            if current.ciphertext.is_none() && self.key_store.record(thread, message)?.is_some() {
                self.keep(current)?;
            }
        }
        let mut is_stale = false;
        for _ in 0..SEALS_MAX {
            let roster = self.recipients(thread, &members, is_stale).await;
            if self.key_store.continued_in(thread)?.is_some() {
                return Err(closed());
            }
            let roster = roster?;
            members.clone_from(&roster.members);
            store.write(|tx| tx.put(UNCONFIRMED_EDITS, &key, &OutgoingRow::new(thread, text)))?;
            match self.send_edit(thread, message, text, &roster, reason).await {
                Ok(edited) => {
                    let edited_at = edited.edited_at.as_deref().unwrap_or_default();
                    return Ok(self.key_store.edited_here(thread, message, text, edited_at).map(drop)?);
                }
                Err(error) => {
                    // A temporary error may be the last of several attempts, and an earlier one may have succeeded.
                    if !error.may_have_had_effects() && !error.passes() {
                        store.write(|tx| take_unconfirmed(tx, &key))?;
                    }
                    self.mismatch_of(error)?;
                }
            }
            is_stale = true;
        }
        Err(E2eError::Changing)
    }

    async fn send_edit(
        &self,
        thread: ThreadId,
        id: MessageId,
        text: &str,
        roster: &Roster,
        reason: Option<&str>,
    ) -> Result<Message, E2eError> {
        // An edit contains the whole message, so members who joined after the original must not be able to read it. Only the
        // device that sent the original knows its recipients.
        let original: Option<RecipientsRow> =
            self.key_store.store.read(|view| view.get(RECIPIENTS, &message_key(thread, id)))?;
        let is_reader = |user: &UserId| original.as_ref().is_none_or(|original| original.users.contains(user));
        let is_restricted = !roster.members.iter().all(is_reader);
        if !is_restricted && !uses_list(roster, text.len()) {
            let content = self.key_store.seal_edit(thread, id, text, &roster.devices)?;
            return Ok(endpoints::edit(&self.caller, id, &content, reason).await?);
        }
        let roster = roster.restricted(&|user| is_reader(user) && !roster.blockers.contains(user));
        self.share_key(thread, &roster).await?;
        let content = self.key_store.seal_group_edit(thread, id, text, &roster)?;
        Ok(group_endpoints::edit(&self.caller, id, &content, reason).await?)
    }
}
