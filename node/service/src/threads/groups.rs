//! Use cases of running a group or channel: roles, rules and bans. Also the filtered thread list.
//!
//! Owns: building their commands and queries.
//! Must not know: who is an admin, which the thread's shard decides.

use crate::actor::Actor;
use crate::organization::guests;
use crate::threads;
use crate::users::mistaken_names;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::inbox::ThreadList;
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::metadata::ThreadFilter;
use messenger_proto::model::{Role, Thread};
use messenger_proto::query::{ActivityQuery, ThreadActivity};
use messenger_proto::thread_policy::{BansAnswer, BansQuery, RulesChange, SetBan, SetRole, SetRules};

/// Appoints or dismisses an admin, and returns the thread.
///
/// # Errors
/// The shard's refusal.
pub async fn set_role(actor: Actor<'_>, thread: ThreadId, user: UserId, role: Role) -> Result<Thread, Refusal> {
    if role == Role::Admin {
        Box::pin(guests::check_appointment(actor, thread, &user)).await?;
    }
    let op = SetRole { thread, actor: actor.identity.user.clone(), user: user.clone(), role };
    Ok(actor.redact_thread(actor.do_once(op).await?.thread, &[user], [false; 3]))
}

/// Changes some of the rules, and returns the thread.
///
/// # Errors
/// The shard's refusal.
pub async fn set_rules(actor: Actor<'_>, thread: ThreadId, change: RulesChange) -> Result<Thread, Refusal> {
    actor.refuse_guest().await?;
    let op = SetRules { thread, actor: actor.identity.user.clone(), change };
    Ok(actor.redact_thread(actor.do_once(op).await?.thread, &[], [false; 3]))
}

/// Bans or unbans a user.
///
/// # Errors
/// The shard's refusal.
pub async fn set_ban(actor: Actor<'_>, thread: ThreadId, user: UserId, banned: bool) -> Result<(), Refusal> {
    actor.refuse_guest().await?;
    if let Err(refusal) = Box::pin(mistaken_names::reject(actor, "user_id", std::slice::from_ref(&user))).await {
        // A ban that exists can always be lifted. Its id follows every prefix of itself in the list.
        let prefix =
            user.as_str().char_indices().last().and_then(|(end, _)| UserId::from_internal(&user.as_str()[..end]).ok());
        if banned || !bans(actor, thread, prefix, PAGE_MAX).await?.bans.iter().any(|ban| ban.user == user) {
            return Err(refusal);
        }
    }
    actor.do_once(SetBan { thread, actor: actor.identity.user.clone(), user, banned }).await.map(drop)
}

/// Returns a page of a thread's bans.
///
/// # Errors
/// The shard's refusal.
pub async fn bans(
    actor: Actor<'_>,
    thread: ThreadId,
    after: Option<UserId>,
    limit: u32,
) -> Result<BansAnswer, Refusal> {
    actor.refuse_guest().await?;
    actor.ask(BansQuery { thread, viewer: actor.identity.user.clone(), after, limit }).await
}

/// [`threads::active`] for the threads that match a filter, if there is one.
///
/// # Errors
/// A shard's refusal.
pub async fn active_matching(
    actor: Actor<'_>,
    (list, filter): (ThreadList, Option<&ThreadFilter>),
    threads: &[ThreadId],
    as_of: Millis,
) -> Result<Vec<ThreadActivity>, Refusal> {
    if filter.is_none() {
        return threads::active(actor, list, threads, as_of).await;
    }
    let viewer = &actor.identity.user;
    let ask =
        |threads| ActivityQuery { viewer: viewer.clone(), threads, as_of, list: Some(list), filter: filter.cloned() };
    let mut active = Vec::new();
    for answer in threads::ask_shards(actor, threads, ask).await {
        active.extend(answer?.threads);
    }
    Ok(active)
}
