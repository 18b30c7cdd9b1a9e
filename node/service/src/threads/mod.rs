//! Use cases of threads.
//!
//! Owns: making, finding and changing them, and who is in them.
//! Must not know: how a thread is shown.

mod creation;
pub mod deletion;
pub mod dormancy;
pub mod groups;
pub mod inbox;
mod list;
pub mod membership_log;
pub mod thread_exports;
pub mod thread_invites;
pub mod thread_limits;

pub use list::{Listed, PageStart, accepted_by, active, all_of, complete_rows, listed, of_user, shared, summaries};
pub(crate) use list::{WorkingSet, ask_shards, index, working_set};

use crate::actor::Actor;
use crate::actor::idempotency::{BodyHash, IdempotencyKey, Origin, PostPath};
use crate::channels;
use crate::files::assets;
use crate::users::{contacts, mistaken_names, service_accounts};
use creation::{Creation, KeyClaim};
use messenger_base::config::ThreadsConfig;
use messenger_erased::boxed;
use messenger_proto::asset::AssetId;
use messenger_proto::channel::ChannelSettings;
use messenger_proto::command::{AddParticipants, BeginThread, CreateThread, RemoveParticipant, Retention, ThreadReply};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::limits::{USER_THREADS_MAX, USER_THREADS_MAX_FOR_PAIRS};
use messenger_proto::member_snapshot::KnownAccess;
use messenger_proto::model::{Encryption, TextChange, Thread, ThreadKind};
use messenger_proto::precondition::Precondition;
use messenger_proto::query::{ThreadCapacityAnswer, ThreadCapacityQuery, ThreadQuery};
use messenger_proto::request::Replied;
use messenger_proto::service_accounts::SERVICE_THREADS_MAX;
use messenger_proto::slot::Slot;
use messenger_proto::thread_id::ClusterSecret;
use messenger_proto::thread_update::UpdateThread;
use messenger_proto::user_roles::Permission;

/// Whether what a stranger brings somebody into is a request, until that one accepts it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AsksConsent(pub bool);

/// A thread to be made.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewThread {
    /// A pair, a group or a channel.
    pub kind: ThreadKind,
    /// As given, repeats and the creator included: what bodies are compared by.
    pub named: Vec<UserId>,
    /// Without the creator, without repeats.
    pub others: Vec<UserId>,
    /// What a group is called.
    pub title: Option<String>,
    /// What it is about.
    pub description: Option<String>,
    /// Who can read its messages.
    pub encryption: Encryption,
    /// Data that an application defines.
    pub metadata: Option<messenger_proto::metadata::Metadata>,
    /// Set exactly for a channel. The caller has checked that only a server admin creates a default channel.
    pub channel: Option<ChannelSettings>,
    /// The first entry of a signed group's membership log. The caller has checked that the thread is an encrypted group.
    pub membership: Option<bytes::Bytes>,
    /// The cluster has built-in accounts, so a participant may have been given by username.
    pub has_usernames: bool,
}

impl NewThread {
    /// The other user of a 1:1.
    fn partner(&self) -> Option<&UserId> {
        self.others.first().filter(|_| self.kind == ThreadKind::OneToOne)
    }

    fn body_hash(&self) -> u64 {
        let mut hash = BodyHash::new("thread");
        hash.bytes(self.kind.as_str().as_bytes());
        hash.list(self.named.iter().map(UserId::as_str));
        hash.optional(self.title.as_deref());
        hash.optional(self.description.as_deref());
        // The hash of a request for an encrypted thread is the same as in earlier releases.
        if let Some(metadata) = &self.metadata {
            hash.bytes(&messenger_proto::wire::Wire::to_wire(metadata));
        }
        if self.encryption.is_readable() {
            hash.bytes(self.encryption.as_str().as_bytes());
        }
        if let Some(channel) = self.channel {
            hash.bytes(channel.visibility.as_str().as_bytes());
            hash.integer(channel.is_default.into());
        }
        if let Some(entry) = &self.membership {
            hash.bytes(entry);
        }
        hash.finish()
    }
}

fn is_allowed(allowed: ThreadsConfig, encryption: Encryption) -> bool {
    match encryption {
        Encryption::E2e => allowed.allow_e2e,
        Encryption::Server => allowed.allow_server,
    }
}

/// The kinds of thread that can be created.
#[must_use]
pub fn creatable(allowed: ThreadsConfig) -> Vec<Encryption> {
    Encryption::ALL.iter().copied().filter(|kind| is_allowed(allowed, *kind)).collect()
}

/// Rejects a kind of thread that cannot be created. Clients open an existing 1:1 by creating it again, so `pair` is accepted
/// if it exists.
pub(crate) async fn check_encryption(
    actor: Actor<'_>,
    allowed: ThreadsConfig,
    encryption: Encryption,
    pair: Option<ThreadId>,
) -> Result<(), Refusal> {
    if is_allowed(allowed, encryption) {
        return Ok(());
    }
    if let Some(thread) = pair
        && pair_exists(actor, thread).await?
    {
        return Ok(());
    }
    let detail = match encryption {
        Encryption::E2e => {
            "This cluster does not allow new end-to-end encrypted threads. Set encryption to \"server\"."
        }
        Encryption::Server => "This cluster does not allow new server-readable threads. Set encryption to \"e2e\".",
    };
    Err(Refusal::new(ErrorCode::Forbidden, detail))
}

/// Whether a 1:1 of the actor exists.
async fn pair_exists(actor: Actor<'_>, thread: ThreadId) -> Result<bool, Refusal> {
    match one(actor, thread).await {
        // The thread is hidden from a member who declined it.
        Ok(_) | Err(Refusal { code: ErrorCode::NotAMember, .. }) => Ok(true),
        Err(Refusal { code: ErrorCode::NotFound, .. }) => Ok(false),
        Err(refusal) => Err(refusal),
    }
}

/// Whether [`create`] is exempt from the rate limit on new threads, because the actor is a service account or the 1:1 exists.
///
/// # Errors
/// A shard's refusal.
pub async fn is_exempt_from_limit(actor: Actor<'_>, secret: &ClusterSecret, new: &NewThread) -> Result<bool, Refusal> {
    let creator = &actor.identity.user;
    if service_accounts::is_service(actor.router, creator, actor.deadline).await? {
        return Ok(true);
    }
    let Some(other) = new.partner() else { return Ok(false) };
    pair_exists(actor, secret.pair(creator, other, new.encryption)).await
}

/// Makes a thread, or gives the one that the pair has. Those to whom the actor is a stranger are asked first, where that is so.
///
/// # Errors
/// [`ErrorCode::Conflict`] that names who is in too many threads, [`ErrorCode::UserDeleted`], [`ErrorCode::Forbidden`] for a
/// kind that is not `allowed`; a shard's refusal.
pub async fn create(
    actor: Actor<'_>,
    secret: &ClusterSecret,
    asks: AsksConsent,
    allowed: ThreadsConfig,
    key: Option<&IdempotencyKey>,
    new: NewThread,
) -> Result<Replied<ThreadReply>, Refusal> {
    let creator = &actor.identity.user;
    let (origin, body_hash) = (Origin::of(creator, PostPath::Threads, key), new.body_hash());
    let membership = new.membership.clone().map(|content| Box::new(membership_log::entry_of(actor, content)));
    let signed = membership.as_ref().map(|entry| entry.group_id());
    let group = secret.group(creator, origin.id);
    let thread = new.partner().map_or(signed.unwrap_or(group), |other| secret.pair(creator, other, new.encryption));
    let claims_key = (new.partner().is_some() || signed.is_some()) && origin.retention == Retention::Keyed;
    let claim = claims_key.then(|| KeyClaim { slot: Slot::of_thread(group), origin, body_hash });
    let (requests, access) = boxed(Creation { actor, asks, allowed, thread, new: &new, claim }.prepare()).await?;
    let origin = if claims_key { origin.second_step() } else { origin };
    let NewThread { kind, named, others, title, description, encryption, channel, metadata, .. } = new;
    let sent = (title.clone(), description.clone());
    let op = CreateThread {
        thread,
        kind,
        creator: creator.clone(),
        others,
        title,
        description,
        access,
        requests,
        encryption,
        channel,
        metadata,
        name_permit: None,
        membership,
        managed: None,
    };
    let run = |name_permit| actor.run(origin, body_hash, CreateThread { name_permit, ..op.clone() });
    let Replied { replayed, body } =
        channels::names::with_permit(actor, (thread, channel.is_some(), op.title.as_deref()), run).await?;
    // A repeated request returns the thread in its current state.
    let unchanged = [body.thread.title == sent.0, body.thread.description == sent.1, false];
    Ok(Replied { replayed, body: ThreadReply { thread: actor.redact_thread(body.thread, &named, unchanged), ..body } })
}

/// Registers a thread with the actor's shard, which from now on notifies the thread's shard of changes to the actor's devices.
pub(crate) async fn begin(actor: Actor<'_>, thread: ThreadId) -> Result<KnownAccess, Refusal> {
    let origin = Origin::unremembered();
    let op = BeginThread { user: actor.identity.user.clone(), thread };
    Ok(actor.run(origin, 0, op).await?.body)
}

/// Prepares the command by which the actor joins a thread without being added: checks the actor's limit of threads, and returns
/// the devices that may not write, which the thread's shard does not know yet.
///
/// # Errors
/// [`ErrorCode::Conflict`] if the actor is in too many threads; the shard's refusal.
pub async fn prepare_join(actor: Actor<'_>, thread: ThreadId) -> Result<KnownAccess, Refusal> {
    let query = ThreadCapacityQuery { users: vec![actor.identity.user.clone()], thread, creates: false, pair: false };
    let (access, capacity) = tokio::join!(begin(actor, thread), check_thread_capacity(actor, query));
    access.and_then(|access| capacity.map(|_| access))
}

/// Asks the users' shards whether they can be in one more thread, and names who cannot; gives what else they say.
pub(crate) async fn check_thread_capacity(
    actor: Actor<'_>,
    room: ThreadCapacityQuery,
) -> Result<ThreadCapacityAnswer, Refusal> {
    let query = |users| ThreadCapacityQuery { users, ..room.clone() };
    let mut said = ThreadCapacityAnswer { full: Vec::new(), closed: Vec::new(), wary: Vec::new(), deleted: Vec::new() };
    for answer in actor.router.ask_grouped(room.users.clone(), Slot::of_user, query, actor.deadline).await {
        let ThreadCapacityAnswer { full, closed, wary, deleted } = answer?;
        said.full.extend(full);
        said.closed.extend(closed);
        said.wary.extend(wary);
        said.deleted.extend(deleted);
    }
    if !said.deleted.is_empty() {
        let names: Vec<_> = said.deleted.iter().map(UserId::local).collect();
        return Err(Refusal::new(ErrorCode::UserDeleted, format!("These users were deleted: {}.", names.join(", "))));
    }
    if said.full.is_empty() {
        return Ok(said);
    }
    let names: Vec<_> = said.full.iter().map(UserId::local).collect();
    let most = if room.pair { USER_THREADS_MAX_FOR_PAIRS } else { USER_THREADS_MAX };
    let detail = format!(
        "These users have reached the limit of {most} threads, or {SERVICE_THREADS_MAX} for a service account: {}.",
        names.join(", ")
    );
    Err(Refusal::new(ErrorCode::Conflict, detail))
}

/// A thread as the actor sees it.
///
/// # Errors
/// The shard's refusal.
pub async fn one(actor: Actor<'_>, thread: ThreadId) -> Result<Thread, Refusal> {
    actor.ask(ThreadQuery { thread, viewer: actor.identity.user.clone() }).await
}

/// What changes of a group; what is `None` stays as it is.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ThreadChange {
    /// What it is called.
    pub title: Option<TextChange>,
    /// What it is about.
    pub description: Option<TextChange>,
    /// A URL.
    pub picture: Option<TextChange>,
    /// Replaces the metadata.
    pub metadata: Option<messenger_proto::metadata::Metadata>,
    /// The states of the thread in which the change applies.
    pub if_match: Option<Precondition>,
}

/// Changes what a group is called, and its picture.
///
/// # Errors
/// [`ErrorCode::InvalidRequest`] for a file that is no picture of the actor's; the shard's refusal.
pub async fn update(actor: Actor<'_>, thread: ThreadId, change: ThreadChange) -> Result<Thread, Refusal> {
    actor.refuse_guest().await?;
    let ThreadChange { title, description, mut picture, metadata, if_match } = change;
    let sent = [title.is_some(), description.is_some(), picture.is_some()];
    let url = picture.as_ref().and_then(|picture| picture.to.clone());
    if let Some(asset) = url.as_deref().and_then(AssetId::at)
        && let Err(refusal) = assets::attach_picture(actor, thread, asset).await
    {
        // It is there already, from another admin.
        if refusal.code != ErrorCode::InvalidRequest || one(actor, thread).await?.picture != url {
            return Err(refusal);
        }
        picture = None;
    }
    let op = UpdateThread {
        thread,
        actor: actor.identity.user.clone(),
        title,
        description,
        picture,
        metadata,
        name_permit: None,
        if_match,
    };
    let title = op.title.as_ref().and_then(|title| title.to.as_deref());
    let run = |name_permit| actor.do_once(UpdateThread { name_permit, ..op.clone() });
    let reply = channels::names::with_permit(actor, (thread, title.is_some(), title), run).await?;
    Ok(actor.redact_thread(reply.thread, &[], sent))
}

/// Adds users to a group: those that are `named`, of whom `users` are each once. Strangers are asked first, as in [`create`].
///
/// # Errors
/// [`ErrorCode::Conflict`] that names who is in too many threads; the shard's refusal.
pub async fn add_participants(
    actor: Actor<'_>,
    (asks, has_usernames): (AsksConsent, bool),
    key: Option<&IdempotencyKey>,
    (thread, shares_history): (ThreadId, bool),
    named: &[UserId],
    users: Vec<UserId>,
) -> Result<Replied<Thread>, Refusal> {
    actor.refuse_guest().await?;
    actor.permit(Permission::Invite).await?;
    let mut hash = BodyHash::new("participants");
    hash.list(named.iter().map(UserId::as_str));
    if shares_history {
        hash.bytes(b"history");
    }
    let by = &actor.identity.user;
    let origin = Origin::of(by, PostPath::Participants(thread), key);
    let room = ThreadCapacityQuery { users: users.clone(), thread, creates: false, pair: false };
    let checked = boxed(mistaken_names::reject(actor, "user_ids", if has_usernames { &users } else { &[] }));
    let requests = boxed(async {
        let capacity = boxed(check_thread_capacity(actor, room));
        // The privacy settings of users do not apply to their application's backend.
        if by.is_backend() {
            capacity.await.map(|_| Vec::new())
        } else {
            contacts::requests(actor, asks.0, &users, capacity).await
        }
    });
    let ((), requests) = tokio::try_join!(checked, requests)?;
    let op = AddParticipants { thread, actor: by.clone(), users, requests, shares_history };
    let Replied { replayed, body } = actor.run(origin, hash.finish(), op).await?;
    Ok(Replied { replayed, body: actor.redact_thread(body.thread, named, [false; 3]) })
}

/// Removes a member, or has the actor leave.
///
/// # Errors
/// The shard's refusal.
pub async fn remove_participant(actor: Actor<'_>, thread: ThreadId, user: UserId) -> Result<(), Refusal> {
    if user != actor.identity.user {
        actor.refuse_guest().await?;
    }
    actor.do_once(RemoveParticipant { thread, actor: actor.identity.user.clone(), user }).await.map(drop)
}
