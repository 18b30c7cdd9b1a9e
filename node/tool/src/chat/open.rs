//! Lookup or creation of the thread to chat in.
//!
//! Owns: finding or creating a thread, and pinning its kind and members.
//! Must not know: what is then said.
//! Invariants: the thread has the requested kind. One that this device has seen as encrypted counts as encrypted, whatever the
//! server reports.

use super::conversation::ChatError;
use messenger_client::e2e::{E2eError, KeyStore, SealError};
use messenger_client::readable::Encryption;
use messenger_client::{ClientError, NewThread, Rest, Thread, fresh_key};
use messenger_proto::ids::{ThreadId, UserId};
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// Pages of the thread list that are searched for a group.
const PAGES_MAX: usize = 100;
/// So long is waited for the cluster if this device knows the conversation.
const SOON: Duration = Duration::from_secs(2);

/// The warning for [`Opened::is_misreported`].
const MISREPORTED: &str = "warning: the server reports that it can read this conversation, but this device knows it \
     as encrypted; your messages are still encrypted";

/// The conversation asked for.
#[derive(Debug, Clone)]
pub enum Target {
    /// The one with this user.
    With(UserId),
    /// The group of this title; created with these members if there is none.
    Group {
        /// Its title.
        title: String,
        /// Whom to invite.
        members: Vec<UserId>,
    },
    /// The channel with this name or id. A public one is joined first.
    Channel(String),
    /// This very one.
    Thread(ThreadId),
}

/// A conversation that was found.
pub(super) struct Opened {
    pub(super) thread: Thread,
    /// Why the cluster could not be asked, if it could not.
    pub(super) offline: Option<String>,
    /// The server reports an encrypted thread as readable.
    is_misreported: bool,
}

impl Opened {
    /// What the user should know before writing.
    pub(super) fn warning(&self) -> Option<String> {
        let offline = self.offline.as_ref().map(|why| format!("{why}; showing the messages stored on this device"));
        offline.or_else(|| self.is_misreported.then(|| MISREPORTED.to_owned()))
    }
}

impl Target {
    /// What this device knows the conversation by.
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

/// Finds or creates the thread; what this device knows of it has to do while no node can be reached.
///
/// # Errors
/// [`ChatError`].
pub(super) async fn open(
    rest: &Rest,
    key_store: &KeyStore,
    target: &Target,
    wanted: Encryption,
) -> Result<Opened, ChatError> {
    let opened = find_or_recall(rest, key_store, target, wanted).await?;
    let thread = &opened.thread;
    if key_store.pin_encryption(thread.id, wanted)? != wanted {
        return Err(ChatError::IsEncrypted);
    }
    if wanted == Encryption::Server {
        // Nothing is encrypted for its members.
    } else if let Target::With(user) = target {
        // The user who was asked for is pinned, whoever the cluster lists.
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

fn pin_members(key_store: &KeyStore, thread: ThreadId, users: &[UserId], is_direct: bool) -> Result<(), ChatError> {
    key_store.pin_members(thread, users, is_direct).map_err(|error| match error {
        E2eError::Client(error) => error.into(),
        E2eError::Seal(SealError::Store(error)) => error.into(),
        error => ClientError::Protocol(error.to_string()).into(),
    })
}

async fn find_or_recall(
    rest: &Rest,
    key_store: &KeyStore,
    target: &Target,
    wanted: Encryption,
) -> Result<Opened, ChatError> {
    let name = target.name(wanted);
    let recalled = |thread, why| Opened { thread, offline: Some(why), is_misreported: false };
    let mut finding = pin!(find(rest, key_store, target, wanted));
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
        Err(ChatError::Client(error)) if error.retryable() => match key_store.remembered(&name)? {
            Some(thread) => Ok(recalled(thread, error.to_string())),
            None => Err(error.into()),
        },
        Err(error) => Err(error),
    }
}

/// The kind that this device treats a thread as.
fn kind_of(key_store: &KeyStore, thread: ThreadId, reported: Encryption) -> Result<Encryption, ChatError> {
    Ok(if reported == Encryption::Server && key_store.was_encrypted(thread)? { Encryption::E2e } else { reported })
}

fn other_kind(wanted: Encryption) -> ChatError {
    match wanted {
        Encryption::E2e => ChatError::IsReadable,
        Encryption::Server => ChatError::IsEncrypted,
    }
}

/// Returns the thread, and the kind that the server reports for it.
async fn find(
    rest: &Rest,
    key_store: &KeyStore,
    target: &Target,
    wanted: Encryption,
) -> Result<(Thread, Encryption), ChatError> {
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
            Group::Missing if members.is_empty() => return Err(ChatError::NoGroup(title.clone())),
            Group::OtherKind | Group::Missing => {
                let new = NewThread::group(Some(title.clone()), members);
                let created = rest.create_thread_as(&new, wanted, &fresh_key()).await?;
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

async fn find_group(rest: &Rest, key_store: &KeyStore, title: &str, wanted: Encryption) -> Result<Group, ChatError> {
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
