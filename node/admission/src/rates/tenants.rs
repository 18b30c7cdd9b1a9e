//! The limits that apply to an authenticated caller, which depend on its tenant and on whether it is a backend.
//!
//! Owns: which buckets such a caller is charged to, and the policy that its responses list.
//! Must not know: how a request names its tenant.
//! Invariants: a backend has separate buckets in each tenant. Its address is not charged, because one server calls for all tenants.
//! Nothing here allocates for a request.

use super::bucket::Quota;
use super::bucket_table::Key;
use super::{Class, Rates, Rule, Rules, Scope, fields};
use axum::http::HeaderValue;
use messenger_base::auth::Identity;
use messenger_base::config::TenantLimits;
use std::net::IpAddr;

/// The quota of a class; `None` if it is disabled, or the class has no limit per tenant.
pub(super) fn quota(limits: &TenantLimits, class: Class) -> Option<Quota> {
    let tokens = match class {
        Class::Sends => limits.sends,
        Class::Writes => limits.writes,
        Class::Reads => limits.reads,
        Class::Threads => limits.threads,
        Class::Searches => limits.searches,
        _ => 0,
    };
    Quota::new(tokens, limits.window_s)
}

/// The callers to whom the same limits apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Audience {
    User,
    TenantUser,
    Backend,
    TenantBackend,
}

impl Audience {
    /// All, in the order of their numbers.
    pub(super) const ALL: [Self; 4] = [Self::User, Self::TenantUser, Self::Backend, Self::TenantBackend];

    pub(super) fn of(identity: &Identity) -> Self {
        match (identity.user.is_backend(), identity.user.tenant_name().is_some()) {
            (false, false) => Self::User,
            (false, true) => Self::TenantUser,
            (true, false) => Self::Backend,
            (true, true) => Self::TenantBackend,
        }
    }

    /// The value of `RateLimit-Policy`.
    pub(super) fn policy(self, rules: &Rules, class: Class) -> Option<HeaderValue> {
        let is_backend = matches!(self, Self::Backend | Self::TenantBackend);
        let own: &[Scope] = if is_backend && has_backend_limit(class) { &[Scope::Backend] } else { &Scope::ALL };
        let tenant = matches!(self, Self::TenantUser | Self::TenantBackend).then_some(Scope::Tenant);
        fields::policy(own.iter().copied().chain(tenant).filter_map(|scope| rules.rule(class, scope)))
    }
}

/// In the other classes, a backend has the limits of a user.
fn has_backend_limit(class: Class) -> bool {
    matches!(class, Class::Sends | Class::Writes | Class::Reads | Class::Threads | Class::Searches)
}

impl Rates {
    /// The buckets of a user, its device and its tenant, or those of a backend and its tenant.
    pub(super) fn of_identity(
        &self,
        rules: &Rules,
        class: Class,
        identity: &Identity,
    ) -> impl Iterator<Item = (Rule, Key)> {
        let limit = |scope: Scope, name: &str, more: u64| {
            rules.rule(class, scope).map(|rule| (rule, self.key(class, scope, name.as_bytes(), more)))
        };
        let user = &identity.user;
        let tenant = user.tenant_name().and_then(|tenant| limit(Scope::Tenant, tenant, 0));
        let limits = if user.is_backend() && has_backend_limit(class) {
            [limit(Scope::Backend, user.as_str(), 0), None, tenant]
        } else {
            let key = self.key(class, Scope::User, user.as_str().as_bytes(), 0);
            let device = limit(Scope::Device, identity.device.as_str(), key as u64);
            [rules.rule(class, Scope::User).map(|rule| (rule, key)), device, tenant]
        };
        limits.into_iter().flatten()
    }

    /// [`Self::of_identity`], and the bucket of the address unless the caller is a backend.
    pub(super) fn of_caller(
        &self,
        rules: &Rules,
        class: Class,
        identity: &Identity,
        address: Option<IpAddr>,
    ) -> impl Iterator<Item = (Rule, Key)> {
        let address = address.filter(|_| !identity.user.is_backend());
        self.of_identity(rules, class, identity).chain(self.of_address(rules, class, address))
    }

    /// Reverses a successful [`Self::charge_address`], once the request is known to be a backend's.
    pub fn refund_address(&self, class: Class, address: Option<IpAddr>) {
        let rules = self.0.rules.load();
        for (rule, key) in self.of_address(&rules, class, address) {
            rules.buckets(rule.scope).give_back(key, rule.quota);
        }
    }
}
