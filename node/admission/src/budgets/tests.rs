//! Tests of shares and of fair waiting.

use super::{Budget, Claim, Claimant, FairQueue};
use futures_util::FutureExt;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::UserId;

fn at(address: &str) -> Claimant {
    Claimant::anonymous(Some(address.parse().unwrap()))
}

fn user(number: usize, address: &str) -> Claimant {
    at(address).signed_in(&UserId::new(&format!("u{number}")).unwrap())
}

fn tenant_user(tenant: &str, number: usize) -> Claimant {
    Claimant::default().signed_in(&UserId::from_internal(&format!("{tenant}:u{number}")).unwrap())
}

fn fill(budget: &Budget, claimant: Claimant) -> Vec<Claim> {
    std::iter::from_fn(|| budget.take(claimant, 1).ok()).collect()
}

fn code(budget: &Budget, claimant: Claimant, amount: usize) -> Option<ErrorCode> {
    budget.take(claimant, amount).err().map(|exhausted| Refusal::from(exhausted).code)
}

#[test]
fn a_client_gets_a_fifth_and_leaves_the_rest_to_its_neighbors() {
    let budget = Budget::new("units", 1_000);
    let anonymous = fill(&budget, at("192.0.2.1"));
    assert_eq!(anonymous.len(), 200);
    assert_eq!(code(&budget, at("::ffff:192.0.2.1"), 1), Some(ErrorCode::RateLimited));
    let signed_in = fill(&budget, user(1, "192.0.2.1"));
    assert_eq!(signed_in.len(), 160);
    assert_eq!(code(&budget, user(1, "192.0.2.9"), 1), Some(ErrorCode::RateLimited));
    assert_eq!(code(&budget, user(2, "192.0.2.1"), 1), None);
    assert_eq!(code(&budget, user(2, "192.0.2.1"), 641), Some(ErrorCode::Overloaded));
    drop((anonymous, signed_in));
    assert!(budget.lock().held.is_empty());
    assert_eq!(budget.lock().used, 0);
}

#[test]
fn an_office_or_an_ipv6_site_gets_three_quarters() {
    let office: fn(usize) -> Claimant = |n| user(n, "192.0.2.1");
    let site: fn(usize) -> Claimant = |n| at(&format!("2001:db8:1:{n:x}::1"));
    for claimant in [office, site] {
        let budget = Budget::new("units", 1_000);
        let held: Vec<_> = (0..100).flat_map(|n| fill(&budget, claimant(n))).collect();
        assert_eq!(held.len(), 750);
        assert_eq!(fill(&budget, at("2001:db8:2::1")).len(), 50);
    }
    assert_eq!(at("2001:db8::1"), at("2001:db8::2"));
}

#[test]
fn a_budget_is_nearly_full_before_one_address_has_used_its_share() {
    let (budget, office) = (Budget::new("units", 1_200), at("192.0.2.1").site_only());
    let mut held: Vec<_> = (0..800).map(|_| budget.take(office, 1).unwrap()).collect();
    assert!(!budget.is_nearly_full());
    held.push(budget.take(office, 1).unwrap());
    assert!(budget.is_nearly_full());
    assert_eq!((held.len(), fill(&budget, office).len()), (801, 99));
}

#[test]
fn a_tenant_leaves_a_tenth_to_other_tenants() {
    let budget = Budget::new("units", 1_000);
    let held: Vec<_> = (0..1_000).flat_map(|n| fill(&budget, tenant_user("clinic", n))).collect();
    assert_eq!(held.len(), 900);
    assert_eq!(code(&budget, tenant_user("clinic", 1_000), 1), Some(ErrorCode::RateLimited));
    assert_eq!(fill(&budget, tenant_user("school", 0)).len(), 20);
    drop(held);
    assert!(budget.lock().held.is_empty());
}

#[test]
fn a_claim_moves_only_within_the_new_share() {
    let budget = Budget::with_client_max("units", 1_000, 1);
    let mut first = budget.take(at("192.0.2.1"), 1).unwrap();
    first.assign(user(1, "192.0.2.1")).unwrap();
    let mut second = budget.take(at("192.0.2.1"), 1).unwrap();
    assert!(second.assign(user(1, "192.0.2.1")).is_err());
    assert!(budget.take(at("192.0.2.1"), 1).is_err());
    drop((first, second));
    assert!(budget.lock().held.is_empty());
}

#[test]
fn a_smaller_size_applies_once_enough_is_returned() {
    let budget = Budget::new("units", 3);
    let mut held = fill(&budget, Claimant::default());
    budget.resize(1);
    let mut waiting = Box::pin(budget.reserve());
    while let Some(claim) = held.pop() {
        assert!(waiting.as_mut().now_or_never().is_none());
        drop(claim);
    }
    let _last = waiting.now_or_never().unwrap();
    assert_eq!(code(&budget, Claimant::default(), 1), Some(ErrorCode::Overloaded));
}

#[tokio::test]
async fn a_client_waits_only_for_its_own_requests() {
    let (queue, busy) = (FairQueue::default(), at("192.0.2.1"));
    let first = queue.enter(busy).await;
    let mut second = Box::pin(queue.enter(busy));
    assert!(second.as_mut().now_or_never().is_none());
    assert!(queue.enter(busy).now_or_never().is_none());
    assert!(queue.enter(at("192.0.2.2")).now_or_never().is_some());
    drop(first);
    drop(second.await);
    assert!(queue.is_empty());
}

#[tokio::test]
async fn the_users_of_a_tenant_share_one_place() {
    let queue = FairQueue::default();
    let first = queue.enter(tenant_user("clinic", 1)).await;
    let mut second = Box::pin(queue.enter(tenant_user("clinic", 2)));
    assert!(second.as_mut().now_or_never().is_none());
    assert!(queue.enter(tenant_user("school", 1)).now_or_never().is_some());
    assert!(queue.enter_alone(tenant_user("clinic", 3)).now_or_never().is_some());
    drop(first);
    drop(second.await);
    assert!(queue.is_empty());
}
