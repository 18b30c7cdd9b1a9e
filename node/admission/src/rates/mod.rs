//! Rate limits for clients of this node.
//!
//! Owns: the current limits, the client that a request counts for, and the response headers. [`Rates`] is also the handle
//! through which routes and sockets enter the [overload queue](crate::overload).
//! Must not know: routes and frames, nor where the configuration was read.
//! Invariants: each node counts its own usage and what its peers report (see `sharing`).
//! A request is charged to its address before authentication, and then to its user and device. If the device's limit rejects it, the
//! user is not charged. A frame is charged to all three or to none. New limits apply from the next request, with full buckets.

pub mod address;
mod batch;
pub mod bucket;
mod bucket_table;
mod class;
mod fields;
mod new_clients;
mod sharing;
mod target;
mod tenants;
mod test_push;
mod turns;

pub use class::Class;
pub use fields::Standing;
pub use sharing::Roster;

use crate::overload::Admission;
use arc_swap::ArcSwap;
use axum::http::{HeaderMap, HeaderValue};
use bucket::{Quota, Verdict};
use bucket_table::{BucketTable, Key};
use messenger_base::api::error::ApiError;
use messenger_base::auth::{AuthError, Authenticator, Clock, Identity};
use messenger_base::config::{ClassLimits, ProxiesConfig, RateLimitsConfig};
use messenger_base::metric_names as names;
use messenger_erased::Opaque;
use sharing::{LimitId, Signals};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tenants::Audience;
use xxhash_rust::xxh3::xxh3_128_with_seed;

/// Where a proof of who asks is looked at.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Listener {
    /// The listener for clients.
    Clients,
    /// The listener for operators.
    Operators,
}

/// Whom a limit is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    User,
    Device,
    Address,
    Target,
    /// All users of a tenant, and its backend.
    Tenant,
    /// A backend in one tenant.
    Backend,
}

impl Scope {
    /// The scopes that a class configures itself, in the order of their numbers.
    const ALL: [Self; 4] = [Self::User, Self::Device, Self::Address, Self::Target];

    fn name(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Device => "device",
            Self::Address => "address",
            Self::Target => "target",
            Self::Tenant => "tenant",
            Self::Backend => "backend",
        }
    }
}

/// One limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Rule {
    /// The name of what it counts.
    class: &'static str,
    scope: Scope,
    quota: Quota,
}

/// The limits in force and the buckets that go with them.
#[derive(Debug)]
struct Rules {
    /// By class, then scope.
    quotas: [[Option<Quota>; 6]; Class::ALL.len()],
    /// What `RateLimit-Policy` lists, by class, then audience.
    policies: [[Option<HeaderValue>; Audience::ALL.len()]; Class::ALL.len()],
    failed_auth: Option<Quota>,
    proxies: ProxiesConfig,
    users: BucketTable,
    devices: BucketTable,
    addresses: BucketTable,
    /// Identifies these tables to other nodes, so that a restart or a reload can be detected.
    epoch: std::num::NonZeroU32,
}

impl Rules {
    fn new(limits: &RateLimitsConfig, proxies: &ProxiesConfig, signals: &Arc<Signals>) -> Self {
        let keys = &limits.key_fetches;
        let row = |limits: &ClassLimits, per_target: u32| {
            let ClassLimits { window_s, per_user, per_device, per_address } = *limits;
            [per_user, per_device, per_address, per_target].map(|tokens| Quota::new(tokens, window_s))
        };
        let key_row = |per_target| row(&keys.by_class(), per_target);
        let quotas = Class::ALL.map(|class| match class {
            Class::Sends => row(&limits.sends, 0),
            Class::Writes => row(&limits.writes, 0),
            Class::Reads => row(&limits.reads, 0),
            Class::Threads => row(&limits.threads, 0),
            Class::KeyFetches => key_row(keys.per_target),
            Class::Reports => row(&limits.reports, 0),
            Class::SignIns => row(&limits.sign_ins, 0),
            Class::Searches => row(&limits.searches, 0),
            Class::Exports => row(&limits.exports, 0),
            Class::Scim => row(&limits.scim, 0),
            Class::Appends => row(&limits.appends, 0),
            Class::Codes => row(&limits.codes, 0),
        });
        let quotas = Class::ALL.map(|class| {
            let [user, device, address, target] = quotas[class as usize];
            let [tenant, backend] = [&limits.tenants, &limits.backends].map(|limits| tenants::quota(limits, class));
            [user, device, address, target, tenant, backend]
        });
        let mut rules = Self {
            quotas,
            policies: Default::default(),
            failed_auth: Quota::new(limits.failed_auth.per_address, limits.failed_auth.window_s),
            proxies: proxies.clone(),
            users: BucketTable::shared(limits.remembered_keys, signals),
            devices: BucketTable::shared(limits.remembered_keys, signals),
            addresses: BucketTable::shared(limits.remembered_keys, signals),
            epoch: rand::random(),
        };
        rules.policies = Class::ALL.map(|class| Audience::ALL.map(|audience| audience.policy(&rules, class)));
        rules
    }

    fn rule(&self, class: Class, scope: Scope) -> Option<Rule> {
        let quota = self.quotas[class as usize][scope as usize]?;
        Some(Rule { class: class.name(), scope, quota })
    }

    fn buckets(&self, scope: Scope) -> &BucketTable {
        match scope {
            Scope::User | Scope::Target | Scope::Tenant | Scope::Backend => &self.users,
            Scope::Device => &self.devices,
            Scope::Address => &self.addresses,
        }
    }
}

/// What came of charging a request.
#[derive(Debug)]
pub struct Charged {
    /// Where its caller stands, if anything limits it.
    pub standing: Option<Standing>,
    /// Whether it may go on.
    pub outcome: Result<(), ApiError>,
}

/// Why it is not known who asks.
#[derive(Debug)]
pub struct Unknown {
    /// What the client is told.
    pub error: ApiError,
    /// Where its address stands, if too many tokens from there were refused.
    pub standing: Option<Box<Standing>>,
}

impl From<ApiError> for Unknown {
    fn from(error: ApiError) -> Self {
        Self { error, standing: None }
    }
}

impl From<AuthError> for Unknown {
    fn from(error: AuthError) -> Self {
        ApiError::from(error).into()
    }
}

impl From<Unknown> for ApiError {
    fn from(unknown: Unknown) -> Self {
        unknown.error
    }
}

/// The limits of a node; a cheap handle to clone.
#[derive(Clone)]
pub struct Rates(Opaque<Inner>);

struct Inner {
    rules: ArcSwap<Rules>,
    admission: Admission,
    /// Registered at startup, so that a scraper sees the first increase.
    rejected_sends: metrics::Counter,
    rejected_reads: metrics::Counter,
    clock: Clock,
    /// Keeps clients from choosing keys that collide. It is random until the node derives it from the cluster's secret.
    seed: AtomicU64,
    /// The longest round trip to another node, if it was set.
    round_trip: std::sync::OnceLock<std::time::Duration>,
    signals: Arc<Signals>,
}

impl Rates {
    /// These limits, by this clock.
    #[must_use]
    pub fn new(limits: &RateLimitsConfig, proxies: &ProxiesConfig, clock: Clock) -> Self {
        let (signals, seed) = (Arc::default(), AtomicU64::new(rand::random()));
        let rules = ArcSwap::from_pointee(Rules::new(limits, proxies, &signals));
        Self(Opaque::new(Inner {
            rules,
            admission: Admission::new(),
            rejected_sends: turned_away(Class::Sends.name(), BY_NODE),
            rejected_reads: turned_away(Class::Reads.name(), BY_NODE),
            clock,
            seed,
            round_trip: std::sync::OnceLock::new(),
            signals,
        }))
    }

    /// Allows for nodes that are up to `round_trip` apart. Call it once, before [`Self::share`].
    pub fn allow_for(&self, round_trip: std::time::Duration) {
        self.0.admission.allow_for(*self.0.round_trip.get_or_init(|| round_trip));
    }

    /// Other limits from now on, with full buckets.
    pub fn replace(&self, limits: &RateLimitsConfig, proxies: &ProxiesConfig) {
        self.0.rules.store(Arc::new(Rules::new(limits, proxies, &self.0.signals)));
        self.0.signals.tables_replaced();
    }

    /// Where a request comes from.
    #[must_use]
    pub fn client_address(&self, peer: Option<IpAddr>, headers: &HeaderMap) -> Option<IpAddr> {
        let rules = self.0.rules.load();
        peer.map(|peer| address::client_address(peer, headers, &rules.proxies))
    }

    /// Charges a request to where it comes from.
    #[must_use]
    pub fn charge_address(&self, class: Class, address: Option<IpAddr>) -> Charged {
        let rules = self.0.rules.load();
        self.charge(&rules, class, self.of_address(&rules, class, address))
    }

    /// Charges a request to who asks.
    #[must_use]
    pub fn charge_identity(&self, class: Class, identity: &Identity) -> Charged {
        let rules = self.0.rules.load();
        self.charge_as(&rules, class, Audience::of(identity), self.of_identity(&rules, class, identity))
    }

    /// Charges a try to prove who somebody is to the name that is tried, wherever it comes from.
    #[must_use]
    pub fn charge_name(&self, class: Class, name: &[u8]) -> Charged {
        let rules = self.0.rules.load();
        let key = self.key(class, Scope::User, name, 0);
        self.charge(&rules, class, rules.rule(class, Scope::User).map(|rule| (rule, key)).into_iter())
    }

    /// Charges a frame to who asks and to where it comes from, or to neither.
    #[must_use]
    pub fn charge_frame(&self, class: Class, identity: &Identity, address: Option<IpAddr>) -> Charged {
        let rules = self.0.rules.load();
        self.charge_as(&rules, class, Audience::of(identity), self.of_caller(&rules, class, identity, address))
    }

    /// Whether [`Self::charge_frame`] would succeed now. It charges nothing, and counts no rejection.
    #[must_use]
    pub fn allows(&self, class: Class, identity: &Identity, address: Option<IpAddr>) -> bool {
        let (rules, now) = (self.0.rules.load(), (self.0.clock)());
        let mut limits = self.of_caller(&rules, class, identity, address);
        limits.all(|(rule, key)| rules.buckets(rule.scope).look(key, rule.quota, now).granted)
    }

    /// Reverses a successful [`Self::charge_frame`].
    pub fn refund(&self, class: Class, identity: &Identity, address: Option<IpAddr>) {
        let rules = self.0.rules.load();
        for (rule, key) in self.of_caller(&rules, class, identity, address) {
            rules.buckets(rule.scope).give_back(key, rule.quota);
        }
    }

    fn of_address(&self, rules: &Rules, class: Class, address: Option<IpAddr>) -> impl Iterator<Item = (Rule, Key)> {
        let limit = |address| Some((rules.rule(class, Scope::Address)?, self.address_key(class, address)));
        address.and_then(limit).into_iter()
    }

    /// Whose token it is. An address from which too many came that were not believed is only heard with tokens that were
    /// believed before, so that it costs no more signature checks.
    ///
    /// # Errors
    /// Why it is not believed, or not looked at.
    pub fn authenticate(
        &self,
        authenticator: &Authenticator,
        token: Result<&str, AuthError>,
        address: Option<IpAddr>,
    ) -> Result<Arc<Identity>, Unknown> {
        let token = token?;
        if let Some(identity) = authenticator.recall(token) {
            return Ok(identity);
        }
        self.guard(Listener::Clients, address, || authenticator.verify(token))
    }

    /// Looks at a proof of who asks, unless too many from that address were not believed. What is tried at one listener counts
    /// for that one alone.
    ///
    /// # Errors
    /// Why it is not believed, or not looked at.
    pub fn guard<T>(
        &self,
        listener: Listener,
        address: Option<IpAddr>,
        verify: impl FnOnce() -> Result<T, AuthError>,
    ) -> Result<T, Unknown> {
        let rules = self.0.rules.load();
        let limit =
            rules.failed_auth.zip(address).map(|(quota, address)| (quota, self.failures_key(listener, address)));
        let Some((quota, key)) = limit else { return Ok(verify()?) };
        let now = (self.0.clock)();
        let verdict = rules.addresses.look(key, quota, now);
        if !verdict.granted {
            turned_away(FAILED_AUTH, Scope::Address.name()).increment(1);
            let rule = Rule { class: FAILED_AUTH, scope: Scope::Address, quota };
            let standing = Standing::new(rule, verdict, fields::policy(std::iter::once(rule)), now);
            let error = refusal("Too many tokens from this address were rejected", verdict);
            return Err(Unknown { error, standing: Some(Box::new(standing)) });
        }
        verify().map_err(|error| {
            // Who had a good token guesses none; after an outage many come with old ones at once.
            if error != AuthError::Expired {
                rules.addresses.take(key, quota, now);
            }
            error.into()
        })
    }

    fn charge(&self, rules: &Rules, class: Class, limits: impl Iterator<Item = (Rule, Key)>) -> Charged {
        self.charge_as(rules, class, Audience::User, limits)
    }

    /// Takes a token from each bucket, or from none.
    fn charge_as(
        &self,
        rules: &Rules,
        class: Class,
        audience: Audience,
        limits: impl Iterator<Item = (Rule, Key)>,
    ) -> Charged {
        let now = (self.0.clock)();
        let policy = || rules.policies[class as usize][audience as usize].clone();
        let mut tightest: Option<(Rule, Verdict)> = None;
        let mut taken: [Option<(Rule, Key)>; 4] = [None; 4];
        for (rule, key) in limits {
            let verdict = rules.buckets(rule.scope).take(key, rule.quota, now);
            if !verdict.granted {
                for (rule, key) in taken.into_iter().flatten() {
                    rules.buckets(rule.scope).give_back(key, rule.quota);
                }
                turned_away(class.name(), rule.scope.name()).increment(1);
                let what = format!("Too many {} by this {}", class.name().replace('-', " "), rule.scope.name());
                let standing = Standing::new(rule, verdict, policy(), now);
                return Charged { standing: Some(standing), outcome: Err(refusal(&what, verdict)) };
            }
            if let Some(free) = taken.iter_mut().find(|taken| taken.is_none()) {
                *free = Some((rule, key));
            }
            if tightest.is_none_or(|(_, least)| verdict.remaining < least.remaining) {
                tightest = Some((rule, verdict));
            }
        }
        let standing = tightest.map(|(rule, verdict)| Standing::new(rule, verdict, policy(), now));
        Charged { standing, outcome: Ok(()) }
    }

    fn key(&self, class: Class, scope: Scope, name: &[u8], more: u64) -> Key {
        let tag = (class as u64) << 8 | scope as u64;
        let seed = self.0.seed.load(Ordering::Relaxed) ^ more.rotate_left(16) ^ tag;
        LimitId::of(class, scope).key(xxh3_128_with_seed(name, seed))
    }

    fn address_key(&self, class: Class, address: IpAddr) -> Key {
        self.key(class, Scope::Address, &network_of(address), 0)
    }

    fn failures_key(&self, listener: Listener, address: IpAddr) -> Key {
        let hash = self.key(Class::Reads, Scope::Address, &network_of(address), u64::MAX - listener as u64);
        LimitId::FAILED_AUTH.key(hash)
    }
}

/// What is limited where no token is believed.
const FAILED_AUTH: &str = "failed-auth";
/// The scope of what a node has no room for, whoever asks.
const BY_NODE: &str = "node";

/// Requests turned away, by what there was too much of, and by whom.
fn turned_away(class: &'static str, scope: &'static str) -> metrics::Counter {
    metrics::counter!(names::RATE_LIMITED, names::CLASS => class, names::SCOPE => scope)
}

/// What of an address counts: of IPv6 the network, all of which one host can have.
fn network_of(address: IpAddr) -> [u8; 8] {
    match address.to_canonical() {
        IpAddr::V4(address) => u64::from(address.to_bits()).to_be_bytes(),
        IpAddr::V6(address) => ((address.to_bits() >> 64) as u64).to_be_bytes(),
    }
}

/// Whole seconds, rounded up, at least one.
fn seconds(ms: u64) -> u32 {
    u32::try_from(ms.div_ceil(1_000).max(1)).unwrap_or(u32::MAX)
}

fn refusal(what: &str, verdict: Verdict) -> ApiError {
    let wait_s = seconds(verdict.more_in_ms);
    ApiError::rate_limited(format!("{what}; try again in {wait_s} s."), wait_s)
}

#[cfg(test)]
mod tests;
