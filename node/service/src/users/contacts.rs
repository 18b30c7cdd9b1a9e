//! Use cases of whom a user lets near.
//!
//! Owns: the user's choice; and, of users who are about to be brought into a thread, who may be, and for whom it is a request.
//! Must not know: what becomes of a request.

use crate::actor::Actor;
use crate::threads;
use messenger_erased::BoxFuture;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::UserId;
use messenger_proto::inbox::{Contacts, ContactsQuery, SetContacts, StrangersQuery};
use messenger_proto::query::ThreadCapacityAnswer;
use messenger_proto::slot::Slot;
use std::collections::BTreeSet;

/// Whom the actor lets near.
///
/// # Errors
/// The shard's refusal.
pub async fn of(actor: Actor<'_>) -> Result<Contacts, Refusal> {
    Ok(actor.ask(ContactsQuery { user: actor.identity.user.clone() }).await?.contacts)
}

/// Changes whom the actor lets near.
///
/// # Errors
/// The shard's refusal.
pub async fn set(actor: Actor<'_>, contacts: Contacts) -> Result<(), Refusal> {
    actor.do_once(SetContacts { user: actor.identity.user.clone(), contacts }).await.map(drop)
}

/// Returns the users for whom joining the actor's thread is a message request. `capacity` queries their shards for their settings,
/// concurrently with the lookup of strangers.
///
/// # Errors
/// [`ErrorCode::ContactRefused`] that names who does not let the actor near; a shard's refusal.
pub(crate) async fn requests(
    actor: Actor<'_>,
    asks: bool,
    users: &[UserId],
    capacity: BoxFuture<'_, Result<ThreadCapacityAnswer, Refusal>>,
) -> Result<Vec<UserId>, Refusal> {
    let own = &actor.identity.user;
    let others = |users: Vec<UserId>| users.into_iter().filter(|user| user != own).collect::<Vec<_>>();
    let asked = if asks { others(users.to_vec()) } else { Vec::new() };
    let (settings, found) = tokio::try_join!(capacity, strangers(actor, asked))?;
    let (mut refused, wary) = (others(settings.closed), others(settings.wary));
    let strangers = match (refused.is_empty(), asks) {
        (false, _) => BTreeSet::new(),
        (true, true) => found,
        (true, false) => strangers(actor, wary.clone()).await?,
    };
    refused.extend(wary.into_iter().filter(|user| strangers.contains(user)));
    if !refused.is_empty() {
        let names: Vec<_> = refused.iter().map(UserId::local).collect();
        let detail = format!("These users do not allow you to add them to new threads: {}.", names.join(", "));
        return Err(Refusal::new(ErrorCode::ContactRefused, detail));
    }
    Ok(if asks { strangers.into_iter().collect() } else { Vec::new() })
}

/// Returns the users who have accepted no thread with the actor. A service account is a stranger to no user.
async fn strangers(actor: Actor<'_>, users: Vec<UserId>) -> Result<BTreeSet<UserId>, Refusal> {
    if users.is_empty() {
        return Ok(BTreeSet::new());
    }
    let own = &actor.identity.user;
    let index = threads::index(actor, own, false).await?;
    if index.is_service {
        return Ok(BTreeSet::new());
    }
    let threads = if index.is_large { threads::of_user(actor, own).await? } else { index.threads };
    let query = |users| StrangersQuery { users, threads: threads.clone() };
    let answers = actor.router.ask_grouped(users, Slot::of_user, query, actor.deadline).await;
    let mut strangers = BTreeSet::new();
    for answer in answers {
        strangers.extend(answer?.strangers);
    }
    Ok(strangers)
}
