//! End-to-end encrypted sending: publishes keys, opens sessions, and delivers messages through the cluster.
//!
//! Owns: finding out who has which devices, beginning sessions, and sending a message until it is in.
//! Must not know: what is inside a key store, and how anything looks.
//! Invariants: every loop is bounded; a message whose envelopes did not fit is sealed anew and sent under another key,
//! since the cluster says that the first try had no effect.

use super::identity::BadBundle;
use super::inbox::Arrival;
use super::key_store::{KeyStore, News};
use super::outbox::SealError;
use crate::call::{Caller, Sender};
use crate::devices::{Device, DeviceRef, Mismatch};
use crate::endpoints;
use crate::error::ClientError;
use crate::model::{Content, Message};
#[cfg(feature = "os")]
use crate::rest::Rest;
use crate::store::StoreError;
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, ThreadId, UserId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// After so many messages it is asked anew who has which devices, and with whom a new session is to begin.
const ASKED_AGAIN_AFTER: u32 = 250;
/// Rounds of requests and answers at a time.
const ROUNDS_MAX: usize = 16;
/// Pages of the thread list that are searched for read marks.
const PAGES_MAX: usize = 20;
/// So often a message is sealed anew before it is given back: devices do not change that fast.
const SEALS_MAX: usize = 8;

/// Why something was not done.
#[derive(Debug, thiserror::Error)]
pub enum E2eError {
    /// The cluster did not.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The message cannot be sealed, or the store failed.
    #[error(transparent)]
    Seal(#[from] SealError),
    /// Nobody but this device could read it.
    #[error("no other participant has a device yet")]
    Nobody,
    /// Another device began a backup, whose key this one has not.
    #[error("a backup already exists: restore it with its recovery key or from another device, or delete it")]
    BackupExists,
    /// The recovery key opens no backup of this user's.
    #[error("this recovery key does not match your backup")]
    WrongRecoveryKey,
    /// The devices changed at every try.
    #[error("the conversation's device list keeps changing")]
    Changing,
}

impl From<StoreError> for E2eError {
    fn from(error: StoreError) -> Self {
        Self::Seal(SealError::Store(error))
    }
}

impl E2eError {
    /// Whether the message may be in all the same.
    #[must_use]
    pub fn may_have_had_effects(&self) -> bool {
        match self {
            Self::Client(error) => error.may_have_had_effects(),
            Self::Seal(_) | Self::Nobody | Self::Changing | Self::BackupExists | Self::WrongRecoveryKey => false,
        }
    }

    /// Whether it is worth trying the same again later.
    #[must_use]
    pub fn passes(&self) -> bool {
        match self {
            Self::Client(error) => error.retryable() || matches!(error, ClientError::Closed(_)),
            Self::Nobody | Self::Changing => true,
            Self::Seal(_) | Self::BackupExists | Self::WrongRecoveryKey => false,
        }
    }
}

/// Who has which devices, as far as it was asked and has not changed since.
#[derive(Debug, Default)]
pub struct Directory {
    known: BTreeMap<UserId, Vec<Device>>,
    /// Those whose keys were not believed.
    left_out: BTreeSet<DeviceRef>,
    /// Messages since all was forgotten.
    messages: u32,
}

impl Directory {
    /// A user's devices, if they are known.
    #[must_use]
    pub fn of(&self, user: &UserId) -> Option<&[Device]> {
        self.known.get(user).map(Vec::as_slice)
    }
}

/// What the client has to tell besides its answer.
pub type Told = Arc<dyn Fn(News) + Send + Sync>;

/// [`E2e`] over this crate's own connections.
#[cfg(feature = "os")]
pub type E2eClient = E2e<Rest>;

/// Works between a key store and the cluster; clones share everything.
#[derive(Clone)]
pub struct E2e<C> {
    pub(super) caller: C,
    pub(super) key_store: Arc<KeyStore>,
    directory: Arc<Mutex<Directory>>,
    told: Told,
}

impl<C: Caller> E2e<C> {
    /// A client; what it learns about devices goes to `told`.
    #[must_use]
    pub fn new(caller: C, key_store: Arc<KeyStore>, told: Told) -> Self {
        Self { caller, key_store, directory: Arc::default(), told }
    }

    fn directory(&self) -> MutexGuard<'_, Directory> {
        self.directory.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn tell(&self, news: Vec<News>) {
        for news in news {
            (self.told)(news);
        }
    }

    /// A user's devices changed.
    pub fn forget(&self, user: &UserId) {
        self.directory().known.remove(user);
    }

    /// Nothing is known any more: it may have changed unheard.
    pub fn forget_all(&self) {
        let mut directory = self.directory();
        directory.known.clear();
        directory.messages = 0;
    }

    /// Who of these users is known to have no device.
    #[must_use]
    pub fn without_devices(&self, users: &[UserId]) -> Vec<UserId> {
        let directory = self.directory();
        let has_none = |user: &&UserId| directory.of(user).is_some_and(<[Device]>::is_empty);
        users.iter().filter(has_none).cloned().collect()
    }

    /// The present devices of these users, each with a session; those whose keys are not believed are left out.
    ///
    /// # Errors
    /// [`E2eError::Client`], or the store failed.
    pub async fn devices_of(&self, users: &[UserId]) -> Result<Vec<(UserId, Device)>, E2eError> {
        let mut found = Vec::new();
        for user in users {
            let known = self.directory().of(user).map(<[Device]>::to_vec);
            let devices = match known {
                Some(devices) => devices,
                None => self.find_out(user).await?,
            };
            found.extend(devices.into_iter().map(|device| (user.clone(), device)));
        }
        Ok(found)
    }

    async fn find_out(&self, user: &UserId) -> Result<Vec<Device>, E2eError> {
        let mut devices = endpoints::devices(&self.caller, user).await?;
        let (news, needed) = self.key_store.compare(user, &devices)?;
        self.tell(news);
        let mut ready = BTreeSet::new();
        for device in &needed {
            let bundles = match endpoints::take_keys(&self.caller, user, Some(device), &crate::fresh_key()).await {
                Ok(bundles) => bundles,
                // It is gone: the cluster will say so when the message comes.
                Err(ClientError::Refused(problem)) if problem.code == "not_found" => continue,
                // It can't be written to, and must not silence everybody.
                Err(ClientError::Refused(problem)) if problem.code == "prekeys_exhausted" => {
                    let whose = DeviceRef { user_id: user.clone(), device_id: device.clone() };
                    if self.directory().left_out.insert(whose.clone()) {
                        self.tell(vec![News::NotBelieved(whose, BadBundle::Exhausted)]);
                    }
                    continue;
                }
                Err(error) => return Err(error.into()),
            };
            for bundle in bundles.devices.iter().filter(|bundle| bundle.device_id == *device) {
                let whose = DeviceRef { user_id: user.clone(), device_id: device.clone() };
                let news = self.key_store.learn(user, bundle)?;
                if news.iter().any(|news| matches!(news, News::NotBelieved(..))) {
                    if !self.directory().left_out.insert(whose) {
                        continue;
                    }
                } else {
                    ready.insert((device.clone(), bundle.registration_id));
                    self.directory().left_out.remove(&whose);
                }
                self.tell(news);
            }
        }
        self.replace_sessions(user, &devices, &needed).await?;
        if !devices.is_empty() {
            self.key_store.met(user)?;
        }
        devices.retain(|device| {
            !needed.contains(&device.device_id) || ready.contains(&(device.device_id.clone(), device.registration_id))
        });
        self.directory().known.insert(user.clone(), devices.clone());
        Ok(devices)
    }

    /// Begins new sessions with devices that have long not answered. Where that fails, the present one goes on.
    async fn replace_sessions(&self, user: &UserId, devices: &[Device], new: &[DeviceId]) -> Result<(), E2eError> {
        for device in self.key_store.unanswering(user)? {
            if new.contains(&device) || !devices.iter().any(|known| known.device_id == device) {
                continue;
            }
            let Ok(bundles) = endpoints::take_keys(&self.caller, user, Some(&device), &crate::fresh_key()).await else {
                continue;
            };
            for bundle in bundles.devices.iter().filter(|bundle| bundle.device_id == device) {
                let news = self.key_store.learn(user, bundle)?;
                self.tell(news.into_iter().filter(|news| !matches!(news, News::NotBelieved(..))).collect());
            }
        }
        Ok(())
    }

    /// Sends a message that waits, and comes back when it is committed and kept.
    ///
    /// # Errors
    /// [`E2eError`]; the message goes on waiting.
    pub async fn deliver(
        &self,
        sender: &impl Sender,
        thread: ThreadId,
        number: ClientSeq,
        mut members: Vec<UserId>,
    ) -> Result<Option<Message>, E2eError> {
        for _ in 0..SEALS_MAX {
            let Some(waiting) = self.key_store.outgoing(number)? else { return Ok(None) };
            // What was sealed before may be in already: it is asked about as it was.
            let draft = match waiting.draft {
                Some(draft) => draft,
                None => {
                    match self.key_store.seal_for(number, &members, &self.recipients(&members).await?, false) {
                        // A device began anew since it was asked about.
                        Err(SealError::NoSession(..)) => {
                            self.forget_all();
                            continue;
                        }
                        sealed => sealed?,
                    }
                }
            };
            let (readers, files) = self.key_store.shown_of(number)?;
            match sender.send_naming(readers, thread, draft, files).await {
                Ok(message) => return self.keep(message).map(Some),
                Err(ClientError::Refused(problem)) => match (&problem.existing, &problem.mismatch) {
                    (Some(existing), _) => return self.keep(existing.as_ref().clone()).map(Some),
                    (None, Some(mismatch)) => {
                        members = self.members(thread, mismatch, &members).await?;
                        let devices = self.recipients(&members).await?;
                        let may_miss = self.is_left_out(mismatch);
                        match self.key_store.seal_for(number, &members, &devices, may_miss) {
                            Err(SealError::NoSession(..)) => self.forget_all(),
                            sealed => drop(sealed?),
                        }
                    }
                    (None, None) => return Err(ClientError::Refused(problem).into()),
                },
                Err(error) => return Err(error.into()),
            }
        }
        Err(E2eError::Changing)
    }

    /// Asks for messages that this device could not read, and sends again what other devices ask for.
    ///
    /// # Errors
    /// [`E2eError`]; what is not sent yet is sent by the next call.
    pub async fn recover(&self, sender: &impl Sender) -> Result<(), E2eError> {
        self.compare_read_marks().await?;
        for _ in 0..ROUNDS_MAX {
            let queued = self.key_store.queue_control()?;
            if queued.is_empty() {
                break;
            }
            let mut later = None;
            for (thread, number) in queued {
                match self.deliver_control(sender, thread, number).await {
                    Ok(()) => {}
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

    async fn deliver_control(&self, sender: &impl Sender, thread: ThreadId, number: ClientSeq) -> Result<(), E2eError> {
        let members = endpoints::members(&self.caller, thread).await?;
        self.deliver(sender, thread, number, members).await.map(drop)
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
                self.key_store.read_elsewhere(mark.id, mark.last_read_msg_id)?;
            }
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
        Ok(())
    }

    /// Edits a message of this device's.
    ///
    /// # Errors
    /// [`E2eError`].
    pub async fn edit(
        &self,
        thread: ThreadId,
        message: MessageId,
        text: &str,
        mut members: Vec<UserId>,
    ) -> Result<(), E2eError> {
        for _ in 0..SEALS_MAX {
            let devices = self.recipients(&members).await?;
            let content: Content = self.key_store.seal_edit(thread, message, text, &devices)?;
            match endpoints::edit(&self.caller, message, &content).await {
                Ok(edited) => {
                    self.key_store.edited_here(
                        thread,
                        message,
                        text,
                        edited.edited_at.as_deref().unwrap_or_default(),
                    )?;
                    return Ok(());
                }
                Err(ClientError::Refused(problem)) => match &problem.mismatch {
                    Some(mismatch) => members = self.members(thread, mismatch, &members).await?,
                    None => return Err(ClientError::Refused(problem).into()),
                },
                Err(error) => return Err(error.into()),
            }
        }
        Err(E2eError::Changing)
    }

    async fn recipients(&self, members: &[UserId]) -> Result<Vec<(UserId, Device)>, E2eError> {
        let messages = {
            let mut directory = self.directory();
            directory.messages += 1;
            directory.messages
        };
        if messages > ASKED_AGAIN_AFTER {
            self.forget_all();
        }
        let devices = self.devices_of(members).await?;
        if devices.iter().any(|(user, _)| user != self.key_store.user()) {
            return Ok(devices);
        }
        // Perhaps somebody came in the meantime.
        self.forget_all();
        Err(E2eError::Nobody)
    }

    /// Whose devices did not fit is asked anew, and who is in the thread. Of whom nobody had heard it is told before anything is
    /// written to them.
    async fn members(&self, thread: ThreadId, mismatch: &Mismatch, before: &[UserId]) -> Result<Vec<UserId>, E2eError> {
        let Mismatch { missing_devices, extra_devices, stale_devices } = mismatch;
        for device in missing_devices.iter().chain(extra_devices).chain(stale_devices) {
            self.forget(&device.user_id);
        }
        let now = endpoints::members(&self.caller, thread).await?;
        let new = now.iter().filter(|user| !before.contains(user) && *user != self.key_store.user());
        self.tell(new.cloned().map(News::Joined).collect());
        Ok(now)
    }

    /// Whether all that did not fit are devices that are not written to because their keys are not believed: one device
    /// with bad keys must not silence everybody.
    fn is_left_out(&self, mismatch: &Mismatch) -> bool {
        let left_out = &self.directory().left_out;
        let Mismatch { missing_devices, extra_devices, stale_devices } = mismatch;
        let fits = extra_devices.is_empty() && stale_devices.is_empty();
        fits && missing_devices.iter().all(|device| left_out.contains(device))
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
