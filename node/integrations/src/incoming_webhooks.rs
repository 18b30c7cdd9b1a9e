//! Use cases of incoming webhooks.
//!
//! Owns: the text form of a secret; creating, listing and revoking a webhook; authenticating and posting with it.
//! Must not know: where a request carries the secret, or the format of its body.
//! Invariants: a secret is returned once and only its hash is sent to a shard. Every post reads the webhook from its thread's
//! shard, so a revocation applies on all nodes when it returns. So does a new password, because a post also reads its creator's
//! account.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures_util::future::try_join_all;
use messenger_admission::rates::Rates;
use messenger_base::api::card::Card;
use messenger_base::api::error::ApiError;
use messenger_base::auth::{Holder, Identity, KeyMark, Scopes};
use messenger_proto::accounts::{AccountQuery, ServerRole};
use messenger_proto::command::{Bearer, MessageReply};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, Millis, ThreadId, UserId};
use messenger_proto::incoming_webhook::{
    CreateIncomingWebhook, CreatingKey, FindIncomingWebhook, INCOMING_ID_PREFIX, IncomingWebhook,
    IncomingWebhooksQuery, RevokeIncomingWebhook,
};
use messenger_proto::mention_text;
use messenger_proto::model::{ContentType, Role};
use messenger_proto::query::ThreadQuery;
use messenger_proto::replies::{Audience, SendExtras};
use messenger_proto::request::Replied;
use messenger_proto::thread_policy::{self, Rules};
use messenger_router::Router;
use messenger_service::access::credentials::CreatingSession;
use messenger_service::access::revocations::{self, Decides, Revocations};
use messenger_service::actor::Actor;
use messenger_service::actor::idempotency::{BodyHash, IdempotencyKey};
use messenger_service::messages::screening::Source;
use messenger_service::messages::send_hook::SendHook;
use messenger_service::messages::{self, Draft, Sealed};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::Instant;

/// The beginning of every secret, by which scanners and the gateway recognize one.
pub const SECRET_PREFIX: &str = "mh_";
/// The length of a secret's text.
pub const SECRET_LENGTH: usize = SECRET_PREFIX.len() + 64;

/// The secret of an incoming webhook. It names its thread, and therefore the shard that can verify it.
pub struct Secret {
    thread: ThreadId,
    random: [u8; 32],
}

impl Secret {
    fn parse(text: &str) -> Option<Self> {
        let encoded = text.strip_prefix(SECRET_PREFIX).filter(|_| text.len() == SECRET_LENGTH)?;
        let bytes = URL_SAFE_NO_PAD.decode(encoded).ok()?;
        let (thread, random) = bytes.split_first_chunk::<16>()?;
        Some(Self { thread: ThreadId(*thread), random: random.try_into().ok()? })
    }

    /// The text, which only the webhook's creator receives.
    #[must_use]
    pub fn text(&self) -> String {
        format!("{SECRET_PREFIX}{}", URL_SAFE_NO_PAD.encode([&self.thread.0[..], &self.random].concat()))
    }

    fn hash(&self) -> Bytes {
        Bytes::copy_from_slice(&Sha256::digest(self.random))
    }
}

/// Creates an incoming webhook that posts with the actor's rights.
///
/// # Errors
/// The shard's refusal.
pub async fn create(
    actor: Actor<'_>,
    thread: ThreadId,
    name: String,
    now: Millis,
) -> Result<(IncomingWebhook, Secret), Refusal> {
    actor.refuse_guest().await?;
    messenger_service::channels::check_open(&messenger_service::threads::one(actor, thread).await?)?;
    let secret = Secret { thread, random: rand::random() };
    let id = DeviceId::new(&format!("{INCOMING_ID_PREFIX}{:016x}", rand::random::<u64>()))
        .map_err(|error| Refusal::new(ErrorCode::Internal, error.to_string()))?;
    let Identity { user, device, issued_at, expires_at, holder, .. } = actor.identity;
    let key = CreatingKey { device: device.clone(), issued_at: *issued_at, expires_at: *expires_at };
    let api_key = matches!(holder, Holder::Key { .. }).then_some(key);
    let CreatingSession { password_mark, issuer } = CreatingSession::of(actor).await?;
    let (sender, hash) = (user.clone(), secret.hash());
    let webhook = IncomingWebhook { id, sender, name, hash, created_at: now, api_key, password_mark, issuer };
    actor.do_once(CreateIncomingWebhook { thread, webhook: Box::new(webhook.clone()) }).await?;
    Ok((webhook, secret))
}

/// Whether the creator's password has changed since the webhook was created.
async fn is_outdated(router: &Router, webhook: &IncomingWebhook, deadline: Instant) -> Result<bool, Refusal> {
    let Some(mark) = webhook.password_mark else { return Ok(false) };
    let account = router.ask(AccountQuery { user: webhook.sender.clone() }, deadline).await?.account;
    Ok(account.is_none_or(|account| account.password_mark() != mark || !account.honors(webhook.issuer.as_deref())))
}

/// An incoming webhook in a list.
pub struct Listed {
    /// The webhook.
    pub webhook: IncomingWebhook,
    /// Whether a new password of its creator has ended it.
    pub is_outdated: bool,
    /// Whether it can post.
    pub is_active: bool,
}

/// Returns the incoming webhooks of a thread that the actor may revoke.
///
/// # Errors
/// The shard's refusal.
pub async fn list(actor: Actor<'_>, thread: ThreadId, now: Millis) -> Result<Vec<Listed>, Refusal> {
    actor.refuse_guest().await?;
    let webhooks = actor.ask(IncomingWebhooksQuery { thread, viewer: actor.identity.user.clone() }).await?.webhooks;
    let listed = webhooks.into_iter().map(|webhook| async move {
        let is_outdated = is_outdated(actor.router, &webhook, actor.deadline).await?;
        let (bearer, is_expired) = match &webhook.api_key {
            Some(key) => (Bearer { device: key.device.clone(), issued_at: key.issued_at }, key.expires_at <= now),
            None => (Bearer { device: webhook.id.clone(), issued_at: webhook.created_at }, false),
        };
        let is_active = !is_outdated
            && !is_expired
            && revocations::is_accepted(actor.router, &webhook.sender, bearer, actor.deadline).await?;
        Ok(Listed { webhook, is_outdated, is_active })
    });
    try_join_all(listed).await
}

/// The names of a user's incoming webhooks in a thread, for posts that do not record theirs. It does not check the actor's access.
///
/// # Errors
/// A temporary failure of the shard.
pub async fn names_of(
    actor: Actor<'_>,
    thread: ThreadId,
    creator: &UserId,
) -> Result<BTreeMap<DeviceId, String>, Refusal> {
    match actor.router.ask(IncomingWebhooksQuery { thread, viewer: creator.clone() }, actor.deadline).await {
        Ok(found) => Ok(found.webhooks.into_iter().map(|webhook| (webhook.id, webhook.name)).collect()),
        // Leaving a thread deletes the user's webhooks in it.
        Err(refusal) if matches!(refusal.code, ErrorCode::NotFound | ErrorCode::NotAMember) => Ok(BTreeMap::new()),
        Err(refusal) => Err(refusal),
    }
}

/// Revokes an incoming webhook. Succeeds if it does not exist.
///
/// # Errors
/// The shard's refusal.
pub async fn revoke(actor: Actor<'_>, thread: ThreadId, id: DeviceId) -> Result<(), Refusal> {
    actor.refuse_guest().await?;
    actor
        .do_once(RevokeIncomingWebhook { thread, actor: actor.identity.user.clone(), id, moderates: false })
        .await
        .map(drop)
}

/// Revokes any incoming webhook. The caller has checked that the actor is a moderator.
///
/// # Errors
/// [`ErrorCode::Unavailable`] before version 12; the shard's refusal.
pub async fn moderate(actor: Actor<'_>, thread: ThreadId, id: DeviceId) -> Result<(), Refusal> {
    actor.require(Feature::MessageAuthors)?;
    actor
        .do_once(RevokeIncomingWebhook { thread, actor: actor.identity.user.clone(), id, moderates: true })
        .await
        .map(drop)
}

/// The error for a secret that is missing, unknown or no longer valid.
#[must_use]
pub fn invalid_secret() -> ApiError {
    let detail =
        "The incoming webhook does not exist or was revoked. Send its secret as a bearer token, or use its URL.";
    Refusal::new(ErrorCode::Unauthenticated, detail).into()
}

/// Where a secret posts, and under which name.
pub struct Destination {
    /// The webhook's thread.
    pub thread: ThreadId,
    name: String,
}

/// Returns the destination of a secret, and the identity under which it posts: the creator, with the webhook as the device.
///
/// # Errors
/// 401 if the secret is not valid, or if its creator is suspended, is deleted or has a new password; 503 if that cannot be
/// determined.
pub async fn authenticate(
    (router, revocations): (&Router, &Revocations),
    secret: &str,
    (now, deadline): (Millis, Instant),
) -> Result<(Destination, Identity), ApiError> {
    let secret = Secret::parse(secret).ok_or_else(invalid_secret)?;
    let mut found = router.ask(FindIncomingWebhook { thread: secret.thread, hash: secret.hash() }, deadline).await?;
    let webhook = found.webhooks.pop().ok_or_else(invalid_secret)?;
    let identity = Identity {
        user: webhook.sender.clone(),
        device: webhook.id.clone(),
        scopes: Scopes::of(false, true),
        issued_at: webhook.created_at,
        expires_at: Millis(MessageId::MS_MAX),
        signed_by: KeyMark::API_KEY,
        role: ServerRole::User,
        person: None,
        holder: Holder::Key { acts: false },
    };
    revocations.check(&identity, Decides::Shard).await?;
    if is_outdated(router, &webhook, deadline).await? {
        let detail = "The incoming webhook ended with its creator's password or session. Create a new one.";
        return Err(Refusal::new(ErrorCode::Unauthenticated, detail).into());
    }
    if let Some(CreatingKey { device, issued_at, expires_at }) = webhook.api_key {
        if expires_at <= now {
            return Err(invalid_secret());
        }
        // The shard checks only the webhook's own device, so the gateway decides about the key.
        revocations.check(&Identity { device, issued_at, ..identity.clone() }, Decides::Gateway).await?;
    }
    Ok((Destination { thread: secret.thread, name: webhook.name }, identity))
}

/// The message in a request to an incoming webhook.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Post {
    /// Its text, in Markdown.
    pub text: String,
    /// Whether the sender intends `@all`, its aliases and the handles of user groups in the text as mentions.
    pub may_broadcast: bool,
    /// Its blocks and attachments, for which the text is the fallback.
    pub card: Option<Card>,
}

/// Posts a message for an actor that [`authenticate`] returned.
///
/// # Errors
/// The refusal of the send hook or of the shard.
pub async fn post(
    actor: Actor<'_>,
    (rates, hook): (&Rates, &SendHook),
    key: Option<&IdempotencyKey>,
    Destination { thread, name }: Destination,
    Post { text, may_broadcast, card }: Post,
) -> Result<Replied<MessageReply>, Refusal> {
    let key = key.map(|key| scoped_key(&actor.identity.device, key)).transpose()?;
    // The hash omits `client_seq`, which differs between attempts. It also omits the card, as stored hashes do.
    let mut hash = BodyHash::new("incoming webhook");
    hash.bytes(text.as_bytes());
    let everyone =
        may_broadcast && mention_text::audience_of(&text).everyone && may_mention_everyone(actor, thread).await?;
    // User groups exist only outside tenants.
    let has_groups = may_broadcast && actor.identity.user.is_plain();
    let handles = if has_groups { mention_text::handles_of(&text) } else { Vec::new() };
    let groups = messenger_service::organization::groups::mentions::by_handle(actor, thread, &handles).await?;
    let audience = Audience { everyone, groups, ..Audience::default() };
    let extras = SendExtras { audience, webhook_name: Some(name), ..SendExtras::default() };
    let card = card.map(|card| card.to_json());
    let draft = Draft {
        client_seq: ClientSeq(rand::random_range(1..=ClientSeq::MAX)),
        content: Sealed { card, ..Sealed::text(text) },
        content_type: ContentType::Text,
        attachments: Vec::new(),
        assets: BTreeSet::new(),
        reply_to: None,
        ttl_s: None,
        notify: None,
        body_hash: hash.finish(),
        extras: extras.if_any(),
    };
    let screening = (hook, Source::IncomingWebhook);
    messages::send_from(actor, rates, screening, key.as_ref(), thread, draft).await
}

/// Whether the thread's rules let the webhook's creator mention everyone. If not, the message is posted without the mention,
/// because a tool that sends an alert cannot react to a rejection.
async fn may_mention_everyone(actor: Actor<'_>, thread: ThreadId) -> Result<bool, Refusal> {
    let user = &actor.identity.user;
    let thread = actor.router.ask(ThreadQuery { thread, viewer: user.clone() }, actor.deadline).await?;
    let rules = thread.policy.and_then(|policy| policy.rules).unwrap_or(Rules::defaults(thread.kind));
    let is_admin = thread.participants.iter().any(|member| member.user == *user && member.role == Role::Admin);
    Ok(is_admin || rules.mention_all == thread_policy::Audience::Everyone)
}

/// Separates a webhook's idempotency keys from those of its creator and of the creator's other webhooks.
fn scoped_key(webhook: &DeviceId, key: &IdempotencyKey) -> Result<IdempotencyKey, Refusal> {
    let digest = Sha256::digest(format!("{webhook}/{}", key.as_str()));
    IdempotencyKey::new(&URL_SAFE_NO_PAD.encode(digest)).map_err(|error| Refusal::new(ErrorCode::Internal, error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_secret_round_trips_and_no_other_text_has_its_hash(thread: [u8; 16], random: [u8; 32], at in 0..SECRET_LENGTH) {
            let secret = Secret { thread: ThreadId(thread), random };
            let mut text = secret.text();
            let parsed = |text: &str| Secret::parse(text).map(|secret| (secret.thread, secret.hash()));
            prop_assert_eq!(parsed(&text), Some((secret.thread, secret.hash())));
            prop_assert_eq!(parsed(&text[..at]), None);
            text.replace_range(at..=at, if &text[at..=at] == "A" { "B" } else { "A" });
            prop_assert_ne!(parsed(&text), Some((secret.thread, secret.hash())));
        }
    }
}
