//! Rate limits for a request that counts as several.
//!
//! Owns: charging the rest of such a request's cost after the first token, and the wait that a rejection reports.
//! Must not know: what the request contains.
//! Invariants: the rest is charged to the user, the device and the address, or to none of them, so that rejected attempts
//! cannot keep a bucket from refilling. No request costs more than a full bucket, so each can eventually succeed.

use super::bucket::Verdict;
use super::bucket_table::Key;
use super::tenants::Audience;
use super::{Charged, Class, Rates, Rule, Standing, refusal, turned_away};
use crate::overload::Client;
use messenger_base::auth::Identity;
use std::net::IpAddr;

impl Rates {
    /// Charges a request that counts as `cost` requests and has already been charged as one.
    #[must_use]
    pub fn charge_rest(&self, class: Class, identity: &Identity, address: Option<IpAddr>, cost: u32) -> Charged {
        let (rules, now) = (self.0.rules.load(), (self.0.clock)());
        let policy = &rules.policies[class as usize][Audience::of(identity) as usize];
        let standing = |rule, verdict| Standing::new(rule, verdict, policy.clone(), now);
        let mut taken: Vec<(Rule, Key)> = Vec::new();
        let mut tightest = None;
        for (rule, key) in self.of_caller(&rules, class, identity, address) {
            let cost = cost.min(rule.quota.tokens());
            for paid in 1..cost {
                let verdict = rules.buckets(rule.scope).take(key, rule.quota, now);
                if verdict.granted {
                    taken.push((rule, key));
                    tightest = Standing::tighter(tightest, Some(standing(rule, verdict)));
                    continue;
                }
                for (rule, key) in taken {
                    rules.buckets(rule.scope).give_back(key, rule.quota);
                }
                turned_away(class.name(), rule.scope.name()).increment(1);
                // The first token is not refunded, so a retry needs `cost - paid` tokens in addition to the next one.
                let window_ms = u64::from(rule.quota.window_s()) * 1_000;
                let refill_ms = (u64::from(cost - paid) * window_ms).div_ceil(rule.quota.tokens().into());
                let verdict = Verdict { more_in_ms: verdict.more_in_ms + refill_ms, ..verdict };
                let what = format!("Too many {} by this {}", class.name().replace('-', " "), rule.scope.name());
                return Charged { standing: Some(standing(rule, verdict)), outcome: Err(refusal(&what, verdict)) };
            }
        }
        self.0.admission.add_usage(class.priority(), Client::user(&identity.user), cost.saturating_sub(1));
        Charged { standing: tightest, outcome: Ok(()) }
    }
}
