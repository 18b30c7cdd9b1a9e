//! Recent usage of the node, by client.
//!
//! Usage decays exponentially. It is stored as a *level*: the logarithm of the sum of a client's requests, each weighted by
//! `e^(time / DECAY)`. Levels from different times are therefore comparable, and none has to be updated as time passes.
//!
//! A tenant counts as one client, which its users share. Each request is also added to one of the tenant's *tiers*, which is chosen
//! by the usage of the request's user. The user's level is at least that of the tenant's tiers up to this one. For example, 1,000
//! users with 20 requests each are in one tier, so each has the level of 20,000 requests. A user with 2 requests in the same tenant
//! has only the level of the lowest tier. The requests of a tenant that rank below any given usage therefore add up to no more than
//! that usage, however many users send them.
//!
//! Owns: a table of fixed size, which forgets the lightest clients first.
//! Must not know: the clock, or what identifies a client.
//! Invariants: a level is never negative, and the level of a remembered client never decreases.

use std::num::NonZeroU64;
use std::time::Duration;

/// The time in which usage falls to 37%.
const DECAY: Duration = Duration::from_secs(10);
const SETS: u64 = 4_096;
/// The usage of a user, in requests, up to which each tier but the last reaches.
const TIER_ENDS: [u32; 5] = [4, 16, 64, 256, 1_024];

#[derive(Debug, Clone, Copy)]
struct Entry {
    client: u64,
    level: f64,
}

/// The level of a new client after `count` requests.
pub(super) fn level_of(count: u32, now: Duration) -> f64 {
    now.div_duration_f64(DECAY) + f64::from(count.max(1)).ln()
}

/// The level of the sum of two usages. `level` must be finite.
fn sum(level: f64, other: f64) -> f64 {
    level + (other - level).exp().ln_1p()
}

/// The key of one of a tenant's tiers.
fn tier_key(tenant: NonZeroU64, tier: usize) -> u64 {
    tenant.get().wrapping_add(tier as u64)
}

/// The levels after some requests, which [`Usage::store`] records.
#[derive(Debug, Clone, Copy)]
pub(super) struct Levels {
    /// The level by which the requests are ranked.
    pub(super) effective: f64,
    own: Entry,
    tier: Option<Entry>,
}

/// The levels of recent clients.
#[derive(Debug)]
pub(super) struct Usage(Vec<[Entry; 2]>);

impl Usage {
    pub(super) fn new() -> Self {
        Self(vec![[Entry { client: 0, level: f64::NEG_INFINITY }; 2]; SETS as usize])
    }

    /// The levels that a client would have after `count` more requests.
    pub(super) fn after(&self, client: u64, tenant: Option<NonZeroU64>, count: u32, now: Duration) -> Levels {
        let added = level_of(count, now);
        let own = Entry { client, level: self.add(added, client) };
        let Some(tenant) = tenant else { return Levels { effective: own.level, own, tier: None } };
        let tier = TIER_ENDS.iter().take_while(|end| level_of(**end, now) < own.level).count();
        let key = tier_key(tenant, tier);
        let level = self.add(added, key);
        let shared = (0..tier).fold(level, |level, lower| self.add(level, tier_key(tenant, lower)));
        Levels { effective: shared.max(own.level), own, tier: Some(Entry { client: key, level }) }
    }

    /// Adds a client's usage to a level.
    fn add(&self, level: f64, client: u64) -> f64 {
        let entry = self.0[(client % SETS) as usize].iter().find(|entry| entry.client == client);
        entry.map_or(level, |entry| sum(level, entry.level))
    }

    pub(super) fn store(&mut self, Levels { own, tier, .. }: Levels) {
        self.set(own);
        if let Some(tier) = tier {
            self.set(tier);
        }
    }

    fn set(&mut self, Entry { client, level }: Entry) {
        let [first, second] = &mut self.0[(client % SETS) as usize];
        let is_first = first.client == client || (second.client != client && first.level <= second.level);
        *(if is_first { first } else { second }) = Entry { client, level };
    }
}
