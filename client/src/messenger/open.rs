//! Finding or creating a thread.
//!
//! Owns: the lookup, its offline fallback, and pinning the thread's kind and members.
//! Must not know: messages.
//! Invariants: the thread has the requested kind. One that this device has seen as encrypted counts as encrypted, whatever the
//! server reports.

use super::{Error, ErrorKind, Messenger, Result, unblocked};
use crate::e2e::{E2eError, KeyStore, SealError, StoreError};
use crate::readable::Encryption;
use crate::{ClientError, NewThread, Rest, Thread, fresh_key};
use messenger_proto::ids::{ThreadId, UserId};
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// The maximum number of pages of the thread list that are searched for a group.
const PAGES_MAX: usize = 100;
/// How long to wait for the cluster if this device already knows the thread.
const SOON: Duration = Duration::from_secs(2);

/// The thread that [`Messenger::open_thread`] looks for.
#[derive(Debug, Clone)]
pub enum Target {
    /// The direct thread with this user.
    With(UserId),
    /// The group with this title. If there is none, it is created with these members. Titles are not unique, and any user can add
    /// you to a group, so check the members of the result.
    Group {
        /// Its title.
        title: String,
        /// The users to invite.
        members: Vec<UserId>,
    },
    /// The channel with this name or id. A public one is joined first.
    Channel(String),
    /// The thread with this id.
    Thread(ThreadId),
}

/// The result of [`Messenger::open_thread`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Opened {
    /// The thread.
    pub thread: Thread,
    /// If the cluster could not be reached and `thread` is this device's stored copy, the reason for the failure.
    pub offline: Option<String>,
    /// The server reports the thread as readable, but this device knows it as encrypted and keeps encrypting.
    pub is_misreported: bool,
}

/// Why [`Messenger::open_thread`] failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OpenError {
    /// There is no such group, and no members were given to create it with.
    #[error("there is no group named {0:?}")]
    NoGroup(String),
    /// The user has no channel with this name, and there is no public one.
    #[error("there is no channel named {0:?} that you can join")]
    NoChannel(String),
    /// Several channels have the name; these are their ids.
    #[error("several channels have this name; use one of these ids: {}", .0.join(", "))]
    AmbiguousChannel(Vec<String>),
    /// An encrypted thread was requested, but the server reports the thread as readable.
    #[error("the server reports that this thread is not encrypted")]
    IsReadable,
    /// A readable thread was requested, but the thread is encrypted.
    #[error("this thread is end-to-end encrypted")]
    IsEncrypted,
    /// A request failed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The client is closed, or does not allow readable threads.
    #[error(transparent)]
    Other(#[from] Error),
}

impl From<OpenError> for Error {
    fn from(error: OpenError) -> Self {
        let (kind, code) = match error {
            OpenError::Client(error) => return error.into(),
            OpenError::Store(error) => return error.into(),
            OpenError::Other(error) => return error,
            OpenError::NoGroup(_) => (ErrorKind::NotFound, "no_group"),
            OpenError::NoChannel(_) => (ErrorKind::NotFound, "no_channel"),
            OpenError::AmbiguousChannel(_) => (ErrorKind::Conflict, "ambiguous_channel"),
            OpenError::IsReadable | OpenError::IsEncrypted => (ErrorKind::Encryption, "encryption_mismatch"),
        };
        Self::new(kind, code, error.to_string())
    }
}

impl Target {
    /// The name under which the thread is stored.
    fn name(&self, encryption: Encryption) -> String {
        let kind = if encryption == Encryption::Server { "readable " } else { "" };
        match self {
            Self::With(user) => format!("{kind}with {user}"),
            Self::Group { title, .. } => format!("{kind}group {title}"),
            Self::Channel(name) => format!("{kind}channel {name}"),
            Self::Thread(id) => format!("{kind}thread {id}"),
        }
    }
}

impl Messenger {
    /// Finds or creates a thread of the given kind. If this device has opened the same target before and no node responds within two
    /// seconds, it returns the stored copy.
    ///
    /// # Errors
    /// [`OpenError`].
    pub async fn open_thread(&self, target: &Target, encryption: Encryption) -> Result<Opened, OpenError> {
        self.ensure_usable(encryption)?;
        let opened = unblocked(Box::pin(open(self, target, encryption))).await?;
        self.note_thread(&opened.thread);
        Ok(opened)
    }

    /// Checks that the client is open and may use threads of this kind.
    pub(super) fn ensure_usable(&self, encryption: Encryption) -> Result<()> {
        self.ensure_open()?;
        if encryption == Encryption::Server { self.require_readable_allowed() } else { Ok(()) }
    }
}

async fn open(messenger: &Messenger, target: &Target, wanted: Encryption) -> Result<Opened, OpenError> {
    let key_store = messenger.key_store();
    let opened = find_or_recall(messenger, target, wanted).await?;
    let thread = &opened.thread;
    if key_store.pin_encryption(thread.id, wanted)? != wanted {
        return Err(OpenError::IsEncrypted);
    }
    if wanted == Encryption::Server {
        // Nothing is encrypted for its members.
    } else if let Target::With(user) = target {
        // The pin comes from the request, because a dishonest server could list another user.
        pin_members(key_store, thread.id, std::slice::from_ref(user), true)?;
    } else {
        let members: Vec<UserId> = thread.participants.iter().map(|member| member.user_id.clone()).collect();
        pin_members(key_store, thread.id, &members, thread.kind == "1_TO_1")?;
    }
    if opened.offline.is_none() {
        key_store.remember(&target.name(wanted), thread)?;
    }
    Ok(opened)
}

fn pin_members(key_store: &KeyStore, thread: ThreadId, users: &[UserId], is_direct: bool) -> Result<(), OpenError> {
    key_store.pin_members(thread, users, is_direct).map_err(|error| match error {
        E2eError::Client(error) => error.into(),
        E2eError::Seal(SealError::Store(error)) => error.into(),
        error => ClientError::Protocol(error.to_string()).into(),
    })
}

async fn find_or_recall(messenger: &Messenger, target: &Target, wanted: Encryption) -> Result<Opened, OpenError> {
    let (key_store, name) = (messenger.key_store(), target.name(wanted));
    let recalled = |thread, why| Opened { thread, offline: Some(why), is_misreported: false };
    let mut finding = pin!(find(messenger, target, wanted));
    let found = match timeout(SOON, &mut finding).await {
        Ok(found) => found,
        Err(_) => match key_store.remembered(&name)? {
            Some(thread) => return Ok(recalled(thread, "no node has responded yet".into())),
            None => finding.await,
        },
    };
    match found {
        Ok((thread, reported)) if kind_of(key_store, thread.id, reported)? == wanted => {
            Ok(Opened { thread, offline: None, is_misreported: reported != wanted })
        }
        Ok(_) => Err(other_kind(wanted)),
        Err(OpenError::Client(error)) if error.retryable() => match key_store.remembered(&name)? {
            Some(thread) => Ok(recalled(thread, error.to_string())),
            None => Err(error.into()),
        },
        Err(error) => Err(error),
    }
}

/// The kind that this device treats a thread as.
pub(super) fn kind_of(key_store: &KeyStore, thread: ThreadId, reported: Encryption) -> Result<Encryption, OpenError> {
    Ok(if reported == Encryption::Server && key_store.was_encrypted(thread)? { Encryption::E2e } else { reported })
}

fn other_kind(wanted: Encryption) -> OpenError {
    match wanted {
        Encryption::E2e => OpenError::IsReadable,
        Encryption::Server => OpenError::IsEncrypted,
    }
}

/// Returns the thread, and the kind that the server reports for it.
async fn find(messenger: &Messenger, target: &Target, wanted: Encryption) -> Result<(Thread, Encryption), OpenError> {
    let (rest, key_store) = (messenger.rest(), messenger.key_store());
    let found = match target {
        Target::With(user) => rest.create_thread_as(&NewThread::one_to_one(user), wanted, &fresh_key()).await?,
        Target::Channel(name) => super::channels::open(rest, name).await?,
        Target::Thread(id) => {
            let found = rest.thread_info(*id).await?;
            if found.thread.id != *id {
                return Err(ClientError::Protocol("the server returned a different thread".into()).into());
            }
            found
        }
        Target::Group { title, members } => match find_group(rest, key_store, title, wanted).await? {
            Group::Found(thread, reported) => return Ok((*thread, reported)),
            Group::OtherKind if members.is_empty() => return Err(other_kind(wanted)),
            Group::Missing if members.is_empty() => return Err(OpenError::NoGroup(title.clone())),
            Group::OtherKind | Group::Missing => {
                let created =
                    Box::pin(messenger.new_group(title, members, wanted, messenger.options().opens_signed_groups))
                        .await
                        .map_err(|error| {
                            error.client_error().cloned().map_or(OpenError::Other(error), OpenError::Client)
                        })?;
                if wanted == Encryption::E2e {
                    // Any member other than those who were invited is then reported.
                    pin_members(key_store, created.thread.id, members, false)?;
                }
                created
            }
        },
    };
    Ok((found.thread, found.encryption))
}

/// The result of looking up a group by its title.
enum Group {
    /// With the kind that the server reports.
    Found(Box<Thread>, Encryption),
    OtherKind,
    Missing,
}

async fn find_group(rest: &Rest, key_store: &KeyStore, title: &str, wanted: Encryption) -> Result<Group, OpenError> {
    let (mut result, mut cursor) = (Group::Missing, None);
    for _ in 0..PAGES_MAX {
        let page = rest.thread_list(Some(100), cursor.as_deref()).await?;
        for listed in page.threads {
            let thread = listed.summary.thread;
            if thread.kind != "GROUP" || thread.title.as_deref() != Some(title) {
                continue;
            }
            if kind_of(key_store, thread.id, listed.encryption)? == wanted {
                return Ok(Group::Found(Box::new(thread), listed.encryption));
            }
            result = Group::OtherKind;
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(result)
}
