//! Use cases of devices' keys.
//!
//! Owns: publishing, counting and taking them.
//! Must not know: what a key means.

use super::Actor;
use super::idempotency::{BodyHash, GetPath, IdempotencyKey, Origin};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::keys::{Bundles, KeyCounts, KeyCountsQuery, PublishKeys, PublishedKeys, TakePrekeys};
use messenger_proto::request::Replied;

/// Publishes keys of the actor's device, and says what is in store.
///
/// # Errors
/// The shard's refusal.
pub async fn publish(actor: Actor<'_>, keys: Box<PublishedKeys>) -> Result<KeyCounts, Refusal> {
    let (user, device) = (actor.identity.user.clone(), actor.identity.device.clone());
    actor.do_once(PublishKeys { user, device, issued_at: actor.identity.issued_at, keys }).await
}

/// How many keys a device of the actor's has in store.
///
/// # Errors
/// The shard's refusal.
pub async fn counts(actor: Actor<'_>, device: DeviceId) -> Result<KeyCounts, Refusal> {
    actor.ask(KeyCountsQuery { user: actor.identity.user.clone(), device }).await
}

/// Takes a bundle of one of a user's devices, or of each.
///
/// # Errors
/// The shard's refusal.
pub async fn take(
    actor: Actor<'_>,
    key: Option<&IdempotencyKey>,
    user: UserId,
    device: Option<DeviceId>,
) -> Result<Replied<Bundles>, Refusal> {
    let taker = actor.identity;
    // What a repeat must ask for, too. Of its own user a device is not given itself, so there it matters which one asks.
    let mut hash = BodyHash::new("prekeys");
    hash.optional(device.as_ref().map(DeviceId::as_str));
    hash.optional((taker.user == user).then_some(taker.device.as_str()));
    let origin = Origin::of_get(&taker.user, &GetPath::Prekeys(user.clone()), key);
    let op = TakePrekeys { user, device, taker: taker.user.clone(), taker_device: taker.device.clone() };
    actor.run(origin, hash.finish(), op).await
}
