//! Cluster-wide rate limits.
//!
//! Every node keeps its own copy of each bucket and reports the tokens that it takes to its peers, which take them from their
//! copies. For example, with a limit of 600 on three nodes, a client sends 400 requests to node 1. Node 1 admits them from its own
//! bucket and reports them in the background, after which nodes 2 and 3 have 200 left.
//!
//! A cluster of more than five nodes gives each key an owner. Node 1 then reports the 400 requests only to the
//! owner. Node 2 receives the balance of 200 in the response to its own first report of that key.
//!
//! Owns: which limit a key belongs to, applying a peer's report, and pacing a burst that outruns the reports.
//! Must not know: how reports travel, or which nodes form the cluster.
//! Invariants: a node reports only its own usage, so no token is counted twice. A paced request is admitted only while its key has
//! fewer unconfirmed tokens than the allowance, which bounds what a client gains by using many nodes. Pacing delays a request by up
//! to [`PACE_MAX`] and never rejects it.

mod allowance;
mod owners;
mod reporter;
mod signals;

pub(super) use allowance::{Allowance, LEASE_PERIOD_MS, LEASES_MAX};
pub use reporter::Roster;
pub(super) use signals::Signals;

use super::bucket::Quota;
use super::bucket_table::{BucketTable, Key};
use super::{Class, Listener, Rates, Rule, Rules, Scope};
use messenger_base::auth::Identity;
use messenger_base::metric_names as names;
use messenger_proto::ids::UserId;
use messenger_proto::rpc::{KeyBalance, KeyUsage, RateBalances, RateUsage};
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The longest that a request waits for peers to confirm its client's earlier requests.
const PACE_MAX: Duration = Duration::from_secs(1);
/// The most keys in one report, at 25 to 45 bytes each.
const REPORT_KEYS_MAX: usize = 8_192;
/// The position of a [`LimitId`] in a key.
const LIMIT_SHIFT: u32 = Key::BITS - u8::BITS;

/// Identifies a limit in the top byte of each of its keys. Nodes exchange these values, so they never change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct LimitId(u8);

impl LimitId {
    /// Self-registered OAuth clients that one user was the first to authorize.
    pub(super) const NEW_CLIENTS: Self = Self(0xfc);
    /// Test notifications of one user.
    pub(super) const TEST_PUSHES: Self = Self(0xfd);
    /// Rejected tokens from one address.
    pub(super) const FAILED_AUTH: Self = Self(0xfe);
    /// Key fetches that found no keys.
    pub(super) const KEY_MISSES: Self = Self(0xff);

    /// The first id of the limits of tenants, and of backends. The number of the class is added.
    const TENANTS: u8 = 0x80;
    const BACKENDS: u8 = 0xc0;

    pub(super) fn of(class: Class, scope: Scope) -> Self {
        Self(match scope {
            Scope::Tenant => Self::TENANTS + class as u8,
            Scope::Backend => Self::BACKENDS + class as u8,
            Scope::User | Scope::Device | Scope::Address | Scope::Target => (class as u8) << 2 | scope as u8,
        })
    }

    fn of_key(key: Key) -> Self {
        Self((key >> LIMIT_SHIFT) as u8)
    }

    /// The key of this limit for a hash.
    pub(super) fn key(self, hash: u128) -> Key {
        Key::from(self.0) << LIMIT_SHIFT | hash & (Key::MAX >> u8::BITS)
    }
}

/// The report of tokens that were taken, or refunded if `tokens` is negative.
pub(super) fn usage_of(key: Key, tokens: i32) -> KeyUsage {
    let (taken, returned) = (tokens.max(0).unsigned_abs(), tokens.min(0).unsigned_abs());
    KeyUsage { key: key.to_be_bytes(), taken, returned, copy: None }
}

impl Rules {
    /// The table and quota of a key; `None` if its limit is disabled on this node or unknown to it.
    fn limit_of(&self, key: Key) -> Option<(&BucketTable, Quota)> {
        match LimitId::of_key(key) {
            LimitId::FAILED_AUTH => Some((&self.addresses, self.failed_auth?)),
            LimitId::NEW_CLIENTS => Some((&self.users, super::new_clients::quota()?)),
            LimitId::TEST_PUSHES => Some((&self.users, super::test_push::quota()?)),
            LimitId::KEY_MISSES => Some((self.buckets(Scope::Target), self.key_misses()?)),
            LimitId(id) => {
                let (class, scope) = match id {
                    LimitId::BACKENDS.. => (id - LimitId::BACKENDS, Scope::Backend),
                    LimitId::TENANTS..LimitId::BACKENDS => (id - LimitId::TENANTS, Scope::Tenant),
                    _ => (id >> 2, Scope::ALL[usize::from(id & 3)]),
                };
                let class = *Class::ALL.get(usize::from(class))?;
                Some((self.buckets(scope), self.rule(class, scope)?.quota))
            }
        }
    }
}

impl Rates {
    /// Applies a peer's report to this node's buckets, and returns their balances if the peer treats this node as their owner.
    /// A node accepts that role for any key, because the peer may have a newer roster or be unable to reach the usual owner.
    #[must_use]
    pub fn absorb(&self, report: &RateUsage) -> Option<RateBalances> {
        let (rules, now) = (self.0.rules.load(), (self.0.clock)());
        let usages = report.keys.iter().take(REPORT_KEYS_MAX);
        if usages.clone().all(|usage| usage.copy.is_some()) {
            let serve = |usage: &KeyUsage| {
                let (table, quota) = rules.limit_of(Key::from_be_bytes(usage.key))?;
                Some(table.serve(usage, usage.copy.as_ref()?, quota, rules.epoch, now))
            };
            let keys = usages.map(|usage| serve(usage).unwrap_or(KeyBalance { used: None, lease_ms: 0 })).collect();
            return Some(RateBalances { epoch: rules.epoch.get(), keys });
        }
        let placement = self.0.signals.placement.load_full();
        for usage in usages {
            let key = Key::from_be_bytes(usage.key);
            // The owner receives the same broadcast, so a copy that applied it could count it again in the owner's balance.
            let is_copy = placement.as_ref().is_some_and(|placement| placement.owner(key) != placement.this);
            if !is_copy && let Some((table, quota)) = rules.limit_of(key) {
                table.absorb(key, quota, i64::from(usage.taken) - i64::from(usage.returned), now);
            }
        }
        None
    }

    /// Returns at once, unless this client is in a burst that peers have not confirmed yet, or a strict limit needs its owner's
    /// balance. Call it immediately before charging the identity or the address, with no `await` in between.
    pub async fn pace(&self, class: Class, identity: Option<&Identity>, address: Option<IpAddr>) {
        self.pace_while(|rules, arrival| {
            let of_identity = identity.into_iter().flat_map(|identity| self.of_identity(rules, class, identity));
            let limits = of_identity.chain(self.of_address(rules, class, address));
            // Every key is checked, so that their owners are queried in parallel.
            limits.fold(false, |is_ahead, (_, key): (Rule, Key)| is_ahead | self.is_ahead(rules, arrival, key))
        })
        .await;
    }

    /// Like [`Self::pace`], before [`Self::charge_name`].
    pub async fn pace_name(&self, class: Class, name: &[u8]) {
        self.pace_while(|rules, arrival| self.is_ahead(rules, arrival, self.key(class, Scope::User, name, 0))).await;
    }

    /// Like [`Self::pace`], before a token is taken for this key.
    pub(super) async fn pace_key(&self, key: Key) {
        self.pace_while(|rules, arrival| self.is_ahead(rules, arrival, key)).await;
    }

    /// Like [`Self::pace`], before [`Self::charge_target`].
    pub async fn pace_target(&self, identity: &Identity, target: &UserId) {
        self.pace_while(|rules, arrival| self.is_ahead(rules, arrival, self.pair(identity, target, 0))).await;
    }

    /// Like [`Self::pace`], before a client's token is verified.
    pub async fn pace_failures(&self, address: Option<IpAddr>) {
        let Some(address) = address else { return };
        self.pace_while(|rules, arrival| self.is_ahead(rules, arrival, self.failures_key(Listener::Clients, address)))
            .await;
    }

    /// Whether a request for this key would be admitted but must wait for other nodes first. `arrival` is the serial number of
    /// the last response from an owner before the request arrived.
    fn is_ahead(&self, rules: &Rules, arrival: u64, key: Key) -> bool {
        rules.limit_of(key).is_some_and(|(table, quota)| {
            if self.0.signals.has_owners() {
                return table.awaits_owner(key, quota, arrival, (self.0.clock)());
            }
            table.has_used_allowance(key, quota) && table.look(key, quota, (self.0.clock)()).granted
        })
    }

    async fn pace_while(&self, is_ahead: impl Fn(&Rules, u64) -> bool) {
        let arrival = self.0.signals.latest_response();
        if self.0.signals.peers() > 0 && is_ahead(&self.0.rules.load(), arrival) {
            // Boxed, so that the futures of all requests and sockets do not grow for a rare case.
            Box::pin(self.wait_for_peers(arrival, is_ahead)).await;
        }
    }

    async fn wait_for_peers(&self, arrival: u64, is_ahead: impl Fn(&Rules, u64) -> bool) {
        metrics::counter!(names::RATE_LIMIT_DELAYS).increment(1);
        let (signals, deadline) = (&self.0.signals, Instant::now() + PACE_MAX);
        loop {
            // Created before the check, so that a confirmation between the check and the wait is not missed.
            let confirmed = signals.confirmed.notified();
            if !is_ahead(&self.0.rules.load(), arrival) {
                return;
            }
            if timeout_at(deadline, confirmed).await.is_err() {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests;
