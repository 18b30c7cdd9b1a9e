//! Resources that all clients of a node share, and each client's share of them.
//!
//! A share depends on what is free. A user, or the anonymous clients of one address, can take more while they hold less than a
//! quarter of the free part, so a client that is alone stops at a fifth of the budget, and the next one at a fifth of the rest. All
//! clients of one address can take more while they hold less than three times the free part, which leaves a quarter for other
//! addresses and still lets an office use most of the node. All users of one tenant can take more while they hold less than nine
//! times the free part. A claim cannot be revoked, so the last tenth is all that guarantees other tenants a share.
//!
//! Owns: that rule, and what each client holds. [`FairQueue`] is its counterpart for resources that clients wait for.
//! Must not know: what a budget counts.
//! Invariants: a claim is returned when it is dropped; a client that holds nothing has no entry; a claim allocates nothing once the
//! table has grown.

mod claimant;
mod queue;
#[cfg(test)]
mod tests;

pub use claimant::Claimant;
pub use queue::{FairQueue, Place};

use messenger_base::api::error::ApiError;
use messenger_base::metric_names as names;
use messenger_proto::error::{ErrorCode, Refusal};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// A client may always hold this much if it is free, so that a very small budget remains usable.
const SHARE_MIN: usize = 4;

/// A limited amount of something. Clones share it.
#[derive(Debug, Clone)]
pub struct Budget(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    name: &'static str,
    client_max: usize,
    usage: Mutex<Usage>,
    freed: Notify,
}

#[derive(Debug)]
struct Usage {
    size: usize,
    used: usize,
    held: HashMap<u64, usize>,
}

/// A part of a budget, until it is dropped.
#[derive(Debug)]
#[must_use]
pub struct Claim {
    budget: Budget,
    claimant: Claimant,
    amount: usize,
}

/// Why a claim was rejected. It becomes `overloaded` if the node is full, and otherwise `rate_limited`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Exhausted {
    budget: &'static str,
    scope: &'static str,
}

const NODE: &str = "node";

impl From<Exhausted> for Refusal {
    fn from(Exhausted { budget, scope }: Exhausted) -> Self {
        if scope == NODE {
            Self::new(ErrorCode::Overloaded, format!("This node has too many {budget}. Retry, or use another node."))
        } else {
            Self::new(ErrorCode::RateLimited, format!("This {scope} has too many {budget} on this node. Retry later."))
        }
    }
}

impl From<Exhausted> for ApiError {
    fn from(exhausted: Exhausted) -> Self {
        let Refusal { code, detail, .. } = exhausted.into();
        Self::new(code, detail)
    }
}

impl Usage {
    fn free(&self) -> usize {
        self.size.saturating_sub(self.used)
    }

    /// The scope whose share does not allow `amount` more.
    fn exceeded_share(&self, claimant: Claimant, amount: usize, client_max: usize) -> Option<&'static str> {
        let [client, site, tenant] =
            claimant.share_keys().map(|key| key.map(|key| self.held.get(&key).copied().unwrap_or(0)));
        let free = self.free();
        if client.is_some_and(|held| held >= free.div_ceil(4).max(SHARE_MIN) || held + amount > client_max) {
            return Some(if claimant.is_user() { "user" } else { "address" });
        }
        if tenant.is_some_and(|held| held >= free.saturating_mul(9).max(SHARE_MIN)) {
            return Some("tenant");
        }
        site.is_some_and(|held| held >= free.saturating_mul(3).max(SHARE_MIN)).then_some("address")
    }

    fn add(&mut self, claimant: Claimant, amount: usize) {
        self.used += amount;
        for key in claimant.share_keys().into_iter().flatten().filter(|_| amount > 0) {
            *self.held.entry(key).or_default() += amount;
        }
    }

    fn remove(&mut self, claimant: Claimant, amount: usize) {
        self.used -= amount;
        for key in claimant.share_keys().into_iter().flatten() {
            match self.held.get_mut(&key) {
                Some(held) if *held > amount => *held -= amount,
                _ => drop(self.held.remove(&key)),
            }
        }
    }
}

impl Budget {
    /// A budget of `size` units. `name` is a plural noun, for errors and metrics.
    #[must_use]
    pub fn new(name: &'static str, size: usize) -> Self {
        Self::with_client_max(name, size, usize::MAX)
    }

    /// A budget of which no client holds more than `client_max`, however much is free.
    #[must_use]
    pub fn with_client_max(name: &'static str, size: usize, client_max: usize) -> Self {
        let usage = Mutex::new(Usage { size, used: 0, held: HashMap::new() });
        Self(Arc::new(Inner { name, client_max, usage, freed: Notify::new() }))
    }

    fn lock(&self) -> MutexGuard<'_, Usage> {
        self.0.usage.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn reject(&self, scope: &'static str) -> Exhausted {
        metrics::counter!(names::BUDGET_REJECTIONS, "budget" => self.0.name, names::SCOPE => scope).increment(1);
        Exhausted { budget: self.0.name, scope }
    }

    /// Changes the size. Existing claims remain.
    pub fn resize(&self, size: usize) {
        self.lock().size = size;
        self.0.freed.notify_waiters();
    }

    /// Whether less than a third is free. This must become true before one address has used its share of three quarters, because
    /// that share rejects light and heavy clients alike.
    #[must_use]
    pub fn is_nearly_full(&self) -> bool {
        let usage = self.lock();
        usage.free() < usage.size / 3
    }

    /// A claim of nothing, which can grow.
    pub fn empty(&self, claimant: Claimant) -> Claim {
        Claim { budget: self.clone(), claimant, amount: 0 }
    }

    /// Claims `amount` without waiting.
    ///
    /// # Errors
    /// Too little is free, or the client has used its share.
    pub fn take(&self, claimant: Claimant, amount: usize) -> Result<Claim, Exhausted> {
        let mut claim = self.empty(claimant);
        claim.grow(amount)?;
        Ok(claim)
    }

    /// Waits until one unit is free, and claims it for a client that is not known yet. Cancel-safe.
    pub async fn reserve(&self) -> Claim {
        loop {
            let freed = self.0.freed.notified();
            {
                let mut usage = self.lock();
                if usage.free() > 0 {
                    usage.used += 1;
                    return Claim { budget: self.clone(), claimant: Claimant::default(), amount: 1 };
                }
            }
            freed.await;
        }
    }
}

impl Claim {
    /// The units that it holds.
    #[must_use]
    pub fn amount(&self) -> usize {
        self.amount
    }

    /// Claims `more` in addition.
    ///
    /// # Errors
    /// As for [`Budget::take`]. The claim is then unchanged.
    pub fn grow(&mut self, more: usize) -> Result<(), Exhausted> {
        if more == 0 {
            return Ok(());
        }
        let mut usage = self.budget.lock();
        let full = (more > usage.free()).then_some(NODE);
        if let Some(scope) = full.or_else(|| usage.exceeded_share(self.claimant, more, self.budget.0.client_max)) {
            return Err(self.budget.reject(scope));
        }
        usage.add(self.claimant, more);
        self.amount += more;
        Ok(())
    }

    /// Moves the claim to another claimant, such as the user that an anonymous client has become.
    ///
    /// # Errors
    /// That claimant has used its share. The claim is then unchanged.
    pub fn assign(&mut self, claimant: Claimant) -> Result<(), Exhausted> {
        if self.amount == 0 {
            self.claimant = claimant;
            return Ok(());
        }
        let mut usage = self.budget.lock();
        usage.remove(self.claimant, self.amount);
        let exceeded = usage.exceeded_share(claimant, self.amount, self.budget.0.client_max);
        if exceeded.is_none() {
            self.claimant = claimant;
        }
        usage.add(self.claimant, self.amount);
        exceeded.map_or(Ok(()), |scope| Err(self.budget.reject(scope)))
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        if self.amount == 0 {
            return;
        }
        let mut usage = self.budget.lock();
        let was_full = usage.free() == 0;
        usage.remove(self.claimant, self.amount);
        drop(usage);
        if was_full {
            self.budget.0.freed.notify_waiters();
        }
    }
}
