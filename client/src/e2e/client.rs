//! End-to-end encrypted sending: publishes keys, opens sessions, and delivers messages through the cluster.
//!
//! Owns: choosing between envelopes and a group key, and sending a message until it is committed.
//! Must not know: what is inside a key store, and how anything looks.
//! Invariants: every loop is bounded; a message whose envelopes did not fit is sealed anew and sent under another key,
//! since the cluster says that the first try had no effect.

pub(super) mod edits;

use super::directory::{Directory, Roster};
use super::inbox::Arrival;
use super::key_store::{KeyStore, News, Notice};
use super::membership::FORBIDDEN;
use super::outbox::{self, SealError, Target};
use super::rows::OutgoingRow;
use super::trust::KEYS_CHANGED;
use crate::call::{Caller, Sender};
use crate::devices::Mismatch;
use crate::error::{ClientError, HISTORY_CHANGED};
use crate::files::{length, named};
use crate::model::Message;
#[cfg(feature = "os")]
use crate::rest::Rest;
use crate::store::StoreError;
use crate::{endpoints, group_endpoints};
use messenger_proto::ids::{ClientSeq, ThreadId, UserId};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A direct thread uses a group key if the copies of a message's text would total more bytes than this.
const PAIRWISE_BYTES_MAX: usize = 128 * 1024;
/// The number of key messages before one message; a full group with 32 devices per member needs 16.
const KEY_MESSAGES_MAX: usize = 256;
/// Rounds of requests and answers at a time.
const ROUNDS_MAX: usize = 16;
/// Pages of the thread list that are searched for read marks.
const PAGES_MAX: usize = 20;
/// So often a message is sealed anew before it is given back: devices do not change that fast.
const SEALS_MAX: usize = 8;

/// The error of an [`E2e`] operation.
#[derive(Debug, thiserror::Error)]
pub enum E2eError {
    /// A request failed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The message could not be encrypted, or the store failed.
    #[error(transparent)]
    Seal(#[from] SealError),
    /// No other member of the thread has a device with usable keys.
    #[error("no other participant has a device yet")]
    Nobody,
    /// Another device created a backup, and this device lacks its recovery key.
    #[error("a backup already exists: restore it with its recovery key or from another device, or delete it")]
    BackupExists,
    /// The recovery key does not match the user's backup, or there is no backup.
    #[error("this recovery key does not match your backup")]
    WrongRecoveryKey,
    /// The devices, keys or members changed during every attempt.
    #[error("the conversation's device list keeps changing")]
    Changing,
}

impl From<StoreError> for E2eError {
    fn from(error: StoreError) -> Self {
        Self::Seal(SealError::Store(error))
    }
}

impl E2eError {
    /// Whether the server may have executed the request despite the error.
    #[must_use]
    pub fn may_have_had_effects(&self) -> bool {
        match self {
            Self::Client(error) => error.may_have_had_effects(),
            Self::Seal(_) | Self::Nobody | Self::Changing | Self::BackupExists | Self::WrongRecoveryKey => false,
        }
    }

    /// Whether the error is temporary, so that the same call may succeed later.
    #[must_use]
    pub fn passes(&self) -> bool {
        match self {
            Self::Client(error) => {
                error.retryable()
                    || matches!(error.code(), KEYS_CHANGED | HISTORY_CHANGED)
                    || matches!(error, ClientError::Closed(_))
            }
            Self::Nobody | Self::Changing => true,
            Self::Seal(_) | Self::BackupExists | Self::WrongRecoveryKey => false,
        }
    }
}

/// Returns `None` if the server rejected a request permanently, for work that the caller can do without.
pub(super) fn unless_rejected<T>(result: Result<T, impl Into<E2eError>>) -> Result<Option<T>, E2eError> {
    match result.map_err(Into::into) {
        Err(E2eError::Client(ClientError::Refused(problem))) if !problem.retryable() && problem.status != 401 => {
            Ok(None)
        }
        result => result.map(Some),
    }
}

/// A callback that receives [`News`] about devices.
pub type Told = Arc<dyn Fn(News) + Send + Sync>;

/// An [`E2e`] client that sends its requests with [`Rest`].
#[cfg(feature = "os")]
pub type E2eClient = E2e<Rest>;

/// The encryption client. It publishes a [`KeyStore`]'s keys, fetches those of other devices, and sends encrypted
/// messages. Clones share all state.
///
/// To decrypt an incoming message, pass it to [`KeyStore::receive`].
///
/// # Examples
///
/// ```no_run
/// use messenger_client::e2e::{E2e, KeyStore, News};
/// use messenger_client::{NewThread, Rest, fresh_key};
/// use std::{path::Path, sync::Arc};
///
/// # async fn example(rest: Rest) -> Result<(), Box<dyn std::error::Error>> {
/// // The user and the device must be those of the REST client's token.
/// let store = Arc::new(KeyStore::open(Path::new("ann-data"), "ann".parse()?, "laptop".parse()?)?);
/// let e2e = E2e::new(rest.clone(), Arc::clone(&store), Arc::new(|news: News| println!("{news:?}")));
/// e2e.publish().await?;
///
/// let thread = rest.create_thread(&NewThread::one_to_one(&"ben".parse()?), &fresh_key()).await?;
/// let members = thread.participants.iter().map(|member| member.user_id.clone()).collect();
/// let number = store.queue(thread.id, "Hello")?;
/// e2e.deliver(&rest, thread.id, number, members).await?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct E2e<C> {
    pub(super) caller: C,
    pub(super) key_store: Arc<KeyStore>,
    directory: Arc<Mutex<Directory>>,
    told: Told,
    notified: Arc<dyn Fn(Notice) + Send + Sync>,
}

impl<C: Caller> E2e<C> {
    /// Creates a client. `told` is called when a device is added, is removed, or has new or invalid keys.
    #[must_use]
    pub fn new(caller: C, key_store: Arc<KeyStore>, told: Told) -> Self {
        Self { caller, key_store, directory: Arc::default(), told, notified: Arc::new(drop) }
    }

    /// Sets the callback that receives [`Notice`]s. A program that shows conversations should show them.
    #[must_use]
    pub fn with_notices(self, notified: Arc<dyn Fn(Notice) + Send + Sync>) -> Self {
        Self { notified, ..self }
    }

    /// The same client, with the same cache, over another caller.
    #[cfg(feature = "os")]
    pub(crate) fn with_caller<D>(&self, caller: D) -> E2e<D> {
        let (key_store, directory) = (Arc::clone(&self.key_store), Arc::clone(&self.directory));
        E2e { caller, key_store, directory, told: Arc::clone(&self.told), notified: Arc::clone(&self.notified) }
    }

    pub(super) fn directory(&self) -> MutexGuard<'_, Directory> {
        self.directory.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn tell(&self, news: Vec<News>) {
        for news in news {
            if let News::Gone(whose) = &news {
                // The recipients of other threads must not keep the device.
                self.forget(&whose.user_id);
            }
            (self.told)(news);
        }
    }

    pub(super) fn notify(&self, notice: Notice) {
        (self.notified)(notice);
    }

    /// Encrypts and sends a message from [`KeyStore::queue`], and waits until it is committed and stored. Returns
    /// `None` if the message is not queued.
    ///
    /// `members` are the thread's members as the caller knows them; any other recipient is reported. A message that is
    /// encrypted with a group key is sent over REST, not by `sender`. A message for a group that was
    /// [continued](E2e::continue_group) is sent to the continuation, which the result then names.
    ///
    /// # Errors
    /// [`E2eError`]; the message stays queued. The code `unexpected_recipient` means that the cluster lists a third user in a
    /// direct thread.
    pub async fn deliver(
        &self,
        sender: &impl Sender,
        mut thread: ThreadId,
        number: ClientSeq,
        mut members: Vec<UserId>,
    ) -> Result<Option<Message>, E2eError> {
        let mut mismatch = None;
        for _ in 0..SEALS_MAX {
            let Some(mut row) = self.key_store.outgoing_row(number)? else { return Ok(None) };
            if row.thread != thread {
                (thread, members, mismatch) = (row.thread, Vec::new(), None);
            }
            // A sealed message may be committed already, so it is sent unchanged until the cluster rejects it.
            if row.key.is_empty() || mismatch.is_some() {
                // Fetching the recipients reads the log, which may close the group, even if it then fails.
                let roster = self.recipients(thread, &members, mismatch.is_some()).await;
                if row.control.is_empty()
                    && let Some(successor) = Box::pin(self.successor(thread)).await?
                {
                    self.key_store.redirect(number, successor)?;
                    continue;
                }
                let roster = roster?;
                members.clone_from(&roster.members);
                match self.seal(number, &row, &roster, mismatch.as_ref()).await {
                    Ok(Some(sealed)) => row = sealed,
                    Ok(None) => return Ok(None),
                    Err(error) => {
                        mismatch = Some(self.mismatch_of(error)?);
                        continue;
                    }
                }
            }
            let files = named(&row.files);
            let sent = if let Some(shared) = row.shared() {
                group_endpoints::send(&self.caller, thread, (number, &row.key), &shared, &files).await
            } else {
                let readers = row.readers();
                let draft = outbox::read(number, row).draft.ok_or(SealError::NotWaiting)?;
                sender.send_naming(readers, thread, draft, files).await
            };
            match sent {
                Ok(message) => return self.keep(message).map(Some),
                Err(error) => match error.problem().and_then(|problem| problem.existing.clone()) {
                    Some(existing) => return self.keep(*existing).map(Some),
                    // The group may have been closed since its log was read.
                    None if error.code() == FORBIDDEN && thread.is_signed_group() && mismatch.is_none() => {
                        mismatch = Some(Mismatch::default());
                    }
                    None => mismatch = Some(self.mismatch_of(error.into())?),
                },
            }
        }
        Err(E2eError::Changing)
    }

    /// [`E2e::roster`], unless messages to one of the members are held.
    async fn recipients(&self, thread: ThreadId, shown: &[UserId], is_stale: bool) -> Result<Arc<Roster>, E2eError> {
        let roster = self.roster(thread, shown, is_stale).await?;
        // The next attempt must notice if the device has been linked or removed.
        self.key_store.check_holds(&roster.members).inspect_err(|_| self.forget_thread(thread))?;
        Ok(roster)
    }

    /// Drops the outdated devices and returns the mismatch, if an error means that the recipients changed. Returns any other error.
    fn mismatch_of(&self, error: E2eError) -> Result<Mismatch, E2eError> {
        match error {
            // A device or the group key changed after the recipients were fetched.
            E2eError::Seal(SealError::NoSession(..)) => {
                self.forget_all();
                Ok(Mismatch::default())
            }
            E2eError::Client(ClientError::Refused(problem)) if problem.mismatch.is_some() => {
                let mismatch = *problem.mismatch.unwrap_or_default();
                self.forget_mismatched(&mismatch);
                Ok(mismatch)
            }
            error => Err(error),
        }
    }

    /// Seals a queued message. Returns `None` if it was a control message for devices that no longer receive anything.
    async fn seal(
        &self,
        number: ClientSeq,
        row: &OutgoingRow,
        roster: &Roster,
        mismatch: Option<&Mismatch>,
    ) -> Result<Option<OutgoingRow>, E2eError> {
        let is_control = !row.control.is_empty();
        if !uses_list(roster, row.text.len() + length(&row.files)) {
            let allow_mismatch = mismatch.is_some_and(|mismatch| self.is_left_out(mismatch));
            let target = Target::Devices { members: &roster.members, devices: &roster.devices, allow_mismatch };
            return Ok(Some(self.key_store.seal_for(number, target)?));
        }
        let roster = roster.restricted(&|user| !roster.blockers.contains(user));
        if !is_control {
            self.share_key(row.thread, &roster).await?;
        }
        let sealed = self.key_store.seal_for(number, Target::List(&roster))?;
        if is_control && sealed.envelopes.is_empty() {
            self.key_store.give_up(number)?;
            return Ok(None);
        }
        Ok(Some(sealed))
    }

    /// Sends the thread's group key to the devices that lack it.
    async fn share_key(&self, thread: ThreadId, roster: &Roster) -> Result<(), E2eError> {
        for _ in 0..KEY_MESSAGES_MAX {
            let Some(message) = self.key_store.next_key_message(thread, roster)? else { return Ok(()) };
            let key = crate::fresh_key();
            let sent =
                group_endpoints::send(&self.caller, thread, (message.number, &key), &message.content, &[]).await?;
            self.key_store.key_sent(thread, message, sent.id)?;
            self.keep(sent)?;
        }
        Err(E2eError::Changing)
    }

    /// Requests resends of the messages that this device could not decrypt, and serves such requests from other
    /// devices.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails. The next call sends the rest.
    pub async fn recover(&self, sender: &impl Sender) -> Result<(), E2eError> {
        self.publish_after_change().await?;
        self.compare_read_marks().await?;
        for _ in 0..ROUNDS_MAX {
            let queued = self.key_store.queue_control()?;
            if queued.is_empty() {
                break;
            }
            let mut later = None;
            for (thread, number) in queued {
                match self.deliver(sender, thread, number, Vec::new()).await {
                    Ok(_) => {}
                    Err(E2eError::Seal(SealError::Store(error))) => return Err(error.into()),
                    Err(error) if error.passes() => later = Some(error),
                    // As of a thread that this user has left.
                    Err(_) => self.key_store.give_up(number)?,
                }
            }
            if let Some(error) = later {
                return Err(error);
            }
        }
        Ok(())
    }

    /// Of messages that were never for this device, those are not asked for that its user has read on another.
    async fn compare_read_marks(&self) -> Result<(), E2eError> {
        let mut unclear = self.key_store.perhaps_read_elsewhere()?;
        let mut cursor = None;
        for _ in 0..PAGES_MAX {
            if unclear.is_empty() {
                return Ok(());
            }
            let page = endpoints::read_marks(&self.caller, cursor.as_deref()).await?;
            for mark in page.threads.iter().filter(|mark| unclear.remove(&mark.id)) {
                self.key_store.read_elsewhere(mark.id, mark.settled())?;
            }
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
        Ok(())
    }

    fn keep(&self, message: Message) -> Result<Message, E2eError> {
        let news = match self.key_store.receive(&message)? {
            Arrival::Message(received) => received.news,
            Arrival::Control(control) => control.news,
        };
        self.tell(news);
        Ok(message)
    }
}

/// Whether a message of this size is encrypted once for the device list. A direct thread prefers pairwise sessions, which renew
/// their keys with every reply.
fn uses_list(roster: &Roster, bytes: usize) -> bool {
    !roster.is_direct || !roster.unverified.is_empty() || bytes * roster.devices.len() > PAIRWISE_BYTES_MAX
}
