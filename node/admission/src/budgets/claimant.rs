//! The client that a use of a budget counts for.
//!
//! Owns: the keys of its shares, and the claimant of the request that is running.
//! Must not know: how large a share is.
//! Invariants: a signed-in client never counts toward the anonymous share of its address. Nothing here allocates.

use messenger_proto::ids::UserId;
use std::cell::Cell;
use std::net::IpAddr;
use std::num::NonZeroU64;
use std::sync::LazyLock;
use xxhash_rust::xxh3::xxh3_64_with_seed;

tokio::task_local! {
    static CURRENT: Cell<Claimant>;
}

/// Keeps a client from choosing a name that shares another client's key.
static SEED: LazyLock<u64> = LazyLock::new(rand::random);

/// A user or an anonymous client, and the network that it connects from. The default is the node itself, which has no share.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Claimant {
    /// The user, or else the IPv4 address or the IPv6 /64 network.
    client: Option<u64>,
    /// The IPv4 address or the IPv6 /48 network, which is the most that one subscriber usually receives.
    site: Option<u64>,
    /// The user's tenant.
    tenant: Option<NonZeroU64>,
    is_user: bool,
}

fn key(kind: u64, name: &[u8]) -> u64 {
    xxh3_64_with_seed(name, *SEED ^ kind)
}

impl Claimant {
    /// A client that has not authenticated. `address` must already account for trusted proxies.
    #[must_use]
    pub fn anonymous(address: Option<IpAddr>) -> Self {
        let (client, site) = match address.map(|address| address.to_canonical()) {
            Some(IpAddr::V4(address)) => (key(1, &address.octets()), key(2, &address.octets())),
            Some(IpAddr::V6(address)) => (key(1, &address.octets()[..8]), key(2, &address.octets()[..6])),
            None => return Self::default(),
        };
        Self { client: Some(client), site: Some(site), tenant: None, is_user: false }
    }

    /// A user at the same address.
    #[must_use]
    pub fn signed_in(self, user: &UserId) -> Self {
        let tenant = user.tenant_name().and_then(|name| NonZeroU64::new(key(4, name.as_bytes())));
        Self { client: Some(key(3, user.as_str().as_bytes())), tenant, is_user: true, ..self }
    }

    /// Only the address, for a connection or a request whose client may yet authenticate.
    #[must_use]
    pub fn site_only(self) -> Self {
        Self { site: self.site, ..Self::default() }
    }

    /// Whether the client has authenticated.
    #[must_use]
    pub fn is_user(self) -> bool {
        self.is_user
    }

    /// The keys of the client and of its site, which are valid only in this process.
    #[must_use]
    pub fn keys(self) -> [Option<u64>; 2] {
        [self.client, self.site]
    }

    /// The keys of the client, of its site and of its tenant.
    pub(super) fn share_keys(self) -> [Option<u64>; 3] {
        [self.client, self.site, self.tenant.map(NonZeroU64::get)]
    }

    /// Runs a request, within which [`Self::current`] returns this claimant.
    pub fn scope<F: Future>(self, request: F) -> impl Future<Output = F::Output> {
        CURRENT.scope(Cell::new(self), request)
    }

    /// The client of the request that is running, or the node itself outside a request.
    #[must_use]
    pub fn current() -> Self {
        CURRENT.try_with(Cell::get).unwrap_or_default()
    }

    /// Attributes the rest of the running request to a user.
    pub fn identify(user: &UserId) {
        // Outside a request, such as on a socket, there is nothing to attribute.
        let _ = CURRENT.try_with(|current| current.set(current.get().signed_in(user)));
    }
}
