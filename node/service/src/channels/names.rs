//! Unique names of public channels, across shards. [`messenger_proto::channel_names`] describes the protocol.
//!
//! Owns: the order of its requests.
//! Must not know: who may name a channel.
//! Invariants: a command is first sent without a claim. Its shard therefore authorizes it before any name is looked up or claimed, and
//! a command that names no public channel costs nothing extra. A crash at any step leaves only a claim that can be taken over.

use super::Listing;
use crate::actor::Actor;
use crate::actor::idempotency::Origin;
use messenger_base::auth::{Holder, Identity, KeyMark, Scopes};
use messenger_proto::accounts::{NameId, ServerRole};
use messenger_proto::channel_names::{
    ChannelNaming, ChannelNamingQuery, ClaimChannelName, NameInUseQuery, NamePermit, RevokeNamePermits,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{DeviceId, Millis, ThreadId, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::request::{CommandHeader, Operation, Routed};
use messenger_router::Router;
use messenger_text::channel_name_forms;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// The number of times that a request tries again after a concurrent request has displaced it.
const ATTEMPTS: usize = 4;
/// A claim is not contested before it is this old, so that concurrent requests do not keep revoking each other's permits.
const GRACE: Duration = Duration::from_millis(500);

fn taken() -> Refusal {
    Refusal::new(ErrorCode::ChannelNameTaken, "Another public channel has this name.")
}

fn contended() -> Refusal {
    Refusal::new(ErrorCode::Unavailable, "Other requests are claiming this channel name. Try again.")
}

/// Runs a command with the permit that it needs. `may_name` is false if it cannot give a public channel a name, and `title` is its new
/// title, if any.
pub(crate) async fn with_permit<R, F: Future<Output = Result<R, Refusal>>>(
    actor: Actor<'_>,
    (thread, may_name, title): (ThreadId, bool, Option<&str>),
    run: impl Fn(Option<Box<NamePermit>>) -> F,
) -> Result<R, Refusal> {
    let mut permit = may_name.then(Box::default);
    for _ in 0..=ATTEMPTS {
        match run(permit).await {
            Err(refusal) if refusal.code == ErrorCode::ChannelNameTaken => {}
            result => return result,
        }
        permit = Some(Box::new(Box::pin(obtain(actor, thread, title)).await?));
    }
    Err(contended())
}

/// The forms of a thread's title, if it is a public channel. Each one is claimed as a name.
fn names_of(channel: &ChannelNaming) -> Vec<String> {
    channel.title.as_deref().filter(|_| channel.is_public).map(channel_name_forms).unwrap_or_default()
}

async fn obtain(actor: Actor<'_>, thread: ThreadId, title: Option<&str>) -> Result<NamePermit, Refusal> {
    // The epoch is read before the claim, so that any takeover of that claim revokes this permit.
    let own = actor.ask(ChannelNamingQuery { thread }).await?;
    let title = title.or(own.title.as_deref()).unwrap_or_default();
    let (mut names, held) = (channel_name_forms(title), names_of(&own));
    // A duplicate from an import or an earlier release may change its case, but `#ops` must not become a second `ops`.
    if names.first() == held.first() {
        names.retain(|name| !held.contains(name));
    }
    // Concurrent requests claim their common names in the same order.
    names.sort_unstable();
    for name in &names {
        check_unused(actor, thread, name).await?;
    }
    for name in &names {
        if claim(actor, thread, name).await?.is_some() {
            return Err(taken());
        }
    }
    Ok(NamePermit { title: Some(title.to_owned()), epoch: own.epoch })
}

/// Claims the title of a channel that an operator is rebuilding, in its creator's tenant. Returns `None` if the name is taken.
///
/// # Errors
/// A shard's refusal.
pub async fn reclaim(
    router: &Router,
    creator: UserId,
    thread: ThreadId,
    deadline: Instant,
) -> Result<Option<NamePermit>, Refusal> {
    // Only the tenant matters, because a claim carries no bearer.
    let identity = operator_for(creator);
    match Box::pin(obtain(Actor::internal(&identity, router, deadline), thread, None)).await {
        Err(refusal) if refusal.code == ErrorCode::ChannelNameTaken => Ok(None),
        result => result.map(Some),
    }
}

fn operator_for(user: UserId) -> Identity {
    Identity {
        user,
        device: DeviceId::new("operator").expect("the constant is a valid device id"),
        scopes: Scopes::ALL,
        issued_at: Millis(0),
        expires_at: Millis(u64::MAX),
        signed_by: KeyMark::API_KEY,
        role: ServerRole::User,
        person: None,
        holder: Holder::Device,
    }
}

/// The result of [`PublicNames::reserve`].
pub enum Reservation {
    /// The name was free, and is now claimed.
    Granted(NamePermit),
    /// The public channel that has the name, and its title.
    Taken(ThreadId, String),
}

/// The names of all public channels at one time, for a caller that names many channels and would otherwise scan the directory for
/// each. A channel that gets its name later has a claim.
#[derive(Default)]
pub struct PublicNames(BTreeMap<String, Vec<ThreadId>>);

impl PublicNames {
    /// Reads the directory, and allows `step` for each page.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn read(actor: Actor<'_>, step: Duration) -> Result<Self, Refusal> {
        let (mut names, mut after) = (Self::default(), None);
        loop {
            let listing = Listing { words: Vec::new(), private_too: false, archived_too: true, after, limit: PAGE_MAX };
            let (channels, next) = super::list(actor.within(step), listing).await?;
            for channel in channels {
                for name in channel_name_forms(channel.title.as_deref().unwrap_or_default()) {
                    names.0.entry(name).or_default().push(channel.id);
                }
            }
            after = next;
            if after.is_none() {
                return Ok(names);
            }
        }
    }

    /// Claims a title for a channel that is not public yet.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn reserve(&self, actor: Actor<'_>, thread: ThreadId, title: &str) -> Result<Reservation, Refusal> {
        let epoch = actor.ask(ChannelNamingQuery { thread }).await?.epoch;
        let mut names = channel_name_forms(title);
        for name in &names {
            for other in self.0.get(name).map_or(&[][..], Vec::as_slice) {
                let naming = actor.ask(ChannelNamingQuery { thread: *other }).await?;
                if *other != thread && names_of(&naming).contains(name) {
                    return Ok(Reservation::Taken(*other, naming.title.unwrap_or_default()));
                }
            }
        }
        names.sort_unstable();
        for name in &names {
            if let Some((other, title)) = claim(actor, thread, name).await? {
                return Ok(Reservation::Taken(other, title));
            }
        }
        Ok(Reservation::Granted(NamePermit { title: Some(title.to_owned()), epoch }))
    }
}

/// Rejects the name of an existing channel. This also finds channels without a claim, which earlier releases created or imported.
async fn check_unused(actor: Actor<'_>, thread: ThreadId, name: &str) -> Result<(), Refusal> {
    let tenant = actor.identity.user.tenant();
    let mut query = NameInUseQuery { name: name.to_owned(), except: thread, after: None, tenant };
    loop {
        let results = actor.router.ask_all(&query, actor.deadline).await;
        let answers = results.into_iter().map(|(_, result)| result).collect::<Result<Vec<_>, _>>()?;
        if answers.iter().any(|answer| answer.found) {
            return Err(taken());
        }
        query.after = answers.into_iter().filter_map(|answer| answer.stopped_at).min();
        if query.after.is_none() {
            return Ok(());
        }
    }
}

/// The key of the claim to a name in a tenant, or outside tenants.
fn claim_id(tenant: Option<&str>, name: &str) -> NameId {
    // UTF-8 never contains the separator, so no name has the key of one in another tenant.
    let prefix = tenant.map(|tenant| [tenant.as_bytes(), &[0xff]].concat()).unwrap_or_default();
    let mut id = NameId([0; 16]);
    id.0.copy_from_slice(&Sha256::digest([prefix.as_slice(), name.as_bytes()].concat())[..16]);
    id
}

/// Claims a name, or returns the channel that has it, with its title.
async fn claim(actor: Actor<'_>, thread: ThreadId, name: &str) -> Result<Option<(ThreadId, String)>, Refusal> {
    let id = claim_id(actor.identity.user.tenant_name(), name);
    let mut instead_of = None;
    for _ in 0..=ATTEMPTS {
        let claim = run(actor, ClaimChannelName { name: id, thread, instead_of }).await?;
        if claim.thread == thread {
            return Ok(None);
        }
        tokio::time::sleep(GRACE.saturating_sub(Duration::from_millis(claim.age_ms))).await;
        let holder = run(actor, RevokeNamePermits { thread: claim.thread }).await?;
        if names_of(&holder).iter().any(|held| held == name) {
            return Ok(Some((claim.thread, holder.title.unwrap_or_default())));
        }
        instead_of = Some(claim.number);
    }
    Err(contended())
}

/// Runs a command that may be applied twice.
async fn run<O: Operation + Routed>(actor: Actor<'_>, op: O) -> Result<O::Reply, Refusal> {
    let header = CommandHeader { bearer: None, ..actor.header(Origin::unremembered(), 0) };
    match actor.router.run(header, op, actor.deadline).await {
        // The channel is unchanged, whether or not this step was applied.
        Err(refusal) if refusal.code == ErrorCode::OutcomeUnknown => {
            Err(Refusal { code: ErrorCode::Unavailable, ..refusal })
        }
        result => Ok(result?.body),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_tenant_has_separate_claims_and_those_outside_tenants_keep_their_keys() {
        assert_eq!(claim_id(None, "general").0[..], Sha256::digest("general")[..16]);
        let claims = [(None, "general"), (None, "ageneral"), (Some("a"), "general"), (Some("ag"), "eneral")];
        let ids = std::collections::BTreeSet::from(claims.map(|(tenant, name)| claim_id(tenant, name).0));
        assert_eq!(ids.len(), claims.len());
    }
}
