//! Tests of the rate limits.

use super::*;
use messenger_base::auth::{KeyMark, Scopes};
use messenger_base::config::{FailedAuthLimits, TenantLimits};
use messenger_fixtures::keys;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::limits::CONNECTED_DEVICES_MAX;
use std::sync::atomic::{AtomicU64, Ordering};

struct World {
    rates: Rates,
    clock: Arc<AtomicU64>,
}

fn class(per_user: u32, per_device: u32, per_address: u32) -> ClassLimits {
    ClassLimits { window_s: 10, per_user, per_device, per_address }
}

fn unlimited() -> RateLimitsConfig {
    let none = class(0, 0, 0);
    let mut limits =
        RateLimitsConfig { sends: none, writes: none, reads: none, threads: none, ..RateLimitsConfig::never_met() };
    limits.failed_auth.per_address = 0;
    limits
}

fn world(limits: &RateLimitsConfig) -> World {
    let clock = Arc::new(AtomicU64::new(1_000_000));
    let read = Arc::clone(&clock);
    let rates = Rates::new(limits, &ProxiesConfig::default(), Arc::new(move || Millis(read.load(Ordering::SeqCst))));
    World { rates, clock }
}

fn identity(user: &str, device: &str) -> Identity {
    Identity {
        user: UserId::from_internal(user).unwrap(),
        device: DeviceId::new(device).unwrap(),
        scopes: Scopes::ALL,
        issued_at: Millis(0),
        expires_at: Millis(u64::MAX),
        signed_by: KeyMark(0),
        role: messenger_proto::accounts::ServerRole::User,
        person: None,
        holder: messenger_base::auth::Holder::Device,
    }
}

fn passes(charged: &Charged) -> bool {
    match &charged.outcome {
        Ok(()) => true,
        Err(error) => {
            assert_eq!(error.code(), ErrorCode::RateLimited);
            false
        }
    }
}

#[tokio::test]
async fn a_user_stores_ten_new_clients_a_day() {
    let world = world(&unlimited());
    let [ann, bob] = ["ann", "bob"].map(|name| UserId::new(name).unwrap());
    for _day in 0..2 {
        for _ in 0..10 {
            assert!(world.rates.admit_new_client(&ann).await);
        }
        assert!(!world.rates.admit_new_client(&ann).await);
        assert!(world.rates.admit_new_client(&bob).await);
        world.clock.fetch_add(86_400_000, Ordering::SeqCst);
    }
}

impl World {
    fn sends(&self, user: &str, device: &str) -> bool {
        passes(&self.rates.charge_identity(Class::Sends, &identity(user, device)))
    }

    fn comes(&self, address: &str) -> bool {
        passes(&self.rates.charge_address(Class::Reads, Some(address.parse().unwrap())))
    }
}

#[test]
fn users_and_devices_have_limits_of_their_own() {
    let world = world(&RateLimitsConfig { sends: class(3, 2, 0), ..unlimited() });
    assert_eq!([world.sends("a", "1"), world.sends("a", "1"), world.sends("a", "1")], [true, true, false]);
    // What the device was refused cost the user nothing; a device of the same name is another one.
    assert_eq!([world.sends("a", "2"), world.sends("a", "2")], [true, false]);
    assert!(world.sends("b", "1") && world.sends("b", "1"));
    let other = world.rates.charge_identity(Class::Writes, &identity("a", "1"));
    assert!(other.standing.is_none() && other.outcome.is_ok(), "another class, without limits");
    world.clock.fetch_add(10_000, Ordering::SeqCst);
    assert!(world.sends("a", "1"));
}

#[test]
fn a_frame_is_charged_to_all_or_none() {
    let world = world(&RateLimitsConfig { sends: class(2, 0, 3), ..unlimited() });
    let sends = |user: &str, address: &str| {
        passes(&world.rates.charge_frame(Class::Sends, &identity(user, "1"), Some(address.parse().unwrap())))
    };
    let of_a = [sends("a", "10.0.0.1"), sends("a", "10.0.0.1"), sends("a", "10.0.0.1")];
    assert_eq!(of_a, [true, true, false]);
    // What was refused to one cost those behind the same address nothing; nor does a full address cost a user anything.
    assert_eq!([sends("b", "10.0.0.1"), sends("b", "10.0.0.1")], [true, false]);
    assert_eq!([sends("b", "10.0.0.2"), sends("b", "10.0.0.2")], [true, false]);
}

#[test]
fn addresses_are_counted_by_network() {
    let world = world(&RateLimitsConfig { reads: class(0, 0, 1), ..unlimited() });
    assert_eq!([world.comes("10.0.0.1"), world.comes("::ffff:10.0.0.1"), world.comes("10.0.0.2")], [true, false, true]);
    assert_eq!(
        [world.comes("2001:db8::1"), world.comes("2001:db8::2"), world.comes("2001:db8:0:1::1")],
        [true, false, true]
    );
    let unknown = world.rates.charge_address(Class::Reads, None);
    assert!(unknown.outcome.is_ok() && unknown.standing.is_none());
}

#[test]
fn keys_of_one_target_are_limited_for_one_requester() {
    let mut limits = unlimited();
    limits.key_fetches.per_target = 1;
    let world = world(&limits);
    let fetch = |user: &str, target: &str| {
        passes(&world.rates.charge_target(&identity(user, "1"), &UserId::new(target).unwrap()))
    };
    assert_eq!([fetch("a", "b"), fetch("a", "b"), fetch("a", "c"), fetch("b", "b")], [true, false, true, true]);
}

#[test]
fn fetches_that_find_no_keys_are_forgiven_a_bounded_number_of_times() {
    let mut limits = unlimited();
    limits.key_fetches.per_target = 1;
    let world = world(&limits);
    let (ann, bob) = (identity("a", "1"), UserId::new("b").unwrap());
    for _ in 0..CONNECTED_DEVICES_MAX {
        assert!(passes(&world.rates.charge_target(&ann, &bob)) && world.rates.forgive_target(&ann, &bob));
    }
    assert!(passes(&world.rates.charge_target(&ann, &bob)) && !world.rates.forgive_target(&ann, &bob));
    assert!(!passes(&world.rates.charge_target(&ann, &bob)) && !world.rates.may_miss(&ann, &bob));
    assert!(world.rates.may_miss(&identity("c", "1"), &bob));
}

#[test]
fn the_tightest_limit_is_told() {
    let world = world(&RateLimitsConfig { sends: class(100, 2, 0), ..unlimited() });
    let mut headers = HeaderMap::new();
    let charged = world.rates.charge_identity(Class::Sends, &identity("a", "1"));
    charged.standing.unwrap().set_headers(&mut headers);
    assert_eq!(headers["ratelimit"], r#""sends-device";r=1;t=5"#);
    assert_eq!(headers["ratelimit-policy"], r#""sends-user";q=100;w=10, "sends-device";q=2;w=10"#);
}

#[test]
fn new_limits_are_in_force_at_once() {
    let world = world(&RateLimitsConfig { sends: class(1, 0, 0), ..unlimited() });
    assert_eq!([world.sends("a", "1"), world.sends("a", "1")], [true, false]);
    world.rates.replace(&RateLimitsConfig { sends: class(2, 0, 0), ..unlimited() }, &ProxiesConfig::default());
    assert_eq!([world.sends("a", "1"), world.sends("a", "1"), world.sends("a", "1")], [true, true, false]);
    world.rates.replace(&unlimited(), &ProxiesConfig::default());
    assert!(world.sends("a", "1"));
}

#[test]
fn an_address_may_only_fail_so_often() {
    let limits = RateLimitsConfig { failed_auth: FailedAuthLimits { window_s: 10, per_address: 2 }, ..unlimited() };
    let world = world(&limits);
    let (key, known) = keys();
    let clock = Arc::clone(&world.clock);
    let authenticator = Authenticator::new(known, Arc::new(move || Millis(clock.load(Ordering::SeqCst))));
    let token = |user: &str| {
        let grant = messenger_base::auth::Grant {
            user: UserId::new(user).unwrap(),
            device: DeviceId::new("1").unwrap(),
            scopes: Scopes::ALL,
            lifetime: std::time::Duration::from_hours(1),
        };
        key.mint(&grant, Millis(1_000_000)).unwrap()
    };
    let (known, new) = (token("a"), token("b"));
    let ask = |token: &str, from: &str| {
        let outcome = world.rates.authenticate(&authenticator, Ok(token), Some(from.parse().unwrap()));
        outcome.map(|identity| identity.user.as_str().to_owned()).map_err(|unknown| unknown.error.code())
    };
    assert_eq!(ask(&known, "10.0.0.1"), Ok("a".to_owned()));
    assert_eq!(ask("forged", "10.0.0.1"), Err(ErrorCode::Unauthenticated));
    assert_eq!(ask("forged", "10.0.0.1"), Err(ErrorCode::Unauthenticated));
    for token in ["forged", &new] {
        assert_eq!(ask(token, "10.0.0.1"), Err(ErrorCode::RateLimited), "not looked at any more");
    }
    assert_eq!(ask(&known, "10.0.0.1"), Ok("a".to_owned()), "it was believed before");
    assert_eq!(ask(&new, "10.0.0.2"), Ok("b".to_owned()));
    assert_eq!(ask("forged", "10.0.0.2"), Err(ErrorCode::Unauthenticated));
    world.clock.fetch_add(5_000, Ordering::SeqCst);
    assert_eq!(ask("forged", "10.0.0.1"), Err(ErrorCode::Unauthenticated), "one came back");
    let none = world.rates.authenticate(&authenticator, Err(AuthError::Missing), Some("10.0.0.1".parse().unwrap()));
    assert_eq!(none.unwrap_err().error.code(), ErrorCode::Unauthenticated, "no token is no guess");
}

#[test]
fn a_request_that_counts_as_several_is_charged_to_all_limits_or_to_none() {
    let world = world(&RateLimitsConfig { reads: class(10, 10, 6), ..unlimited() });
    let (ann, address) = (identity("ann", "1"), "192.0.2.1".parse().ok());
    let charge = |address, cost| passes(&world.rates.charge_rest(Class::Reads, &ann, address, cost));
    assert!(charge(address, 5), "takes 4 tokens of each limit");
    assert!(!charge(address, 4), "the address has 2 left");
    assert!(charge(None, 7), "the user and the device still have 6");
    assert!(!charge(None, 2) && charge(None, 1));
}

#[test]
fn a_request_that_counts_as_several_succeeds_after_the_reported_wait() {
    for cost in [8, 10, 25] {
        let world = world(&RateLimitsConfig { reads: class(10, 0, 0), ..unlimited() });
        let ann = identity("ann", "1");
        let attempt = || {
            assert!(passes(&world.rates.charge_identity(Class::Reads, &ann)));
            world.rates.charge_rest(Class::Reads, &ann, None, cost)
        };
        assert!(passes(&attempt()), "no request costs more than a full bucket");
        world.clock.fetch_add(2_000, Ordering::SeqCst);
        let mut headers = HeaderMap::new();
        attempt().outcome.unwrap_err().set_headers(&mut headers);
        let wait_s: u64 = headers["retry-after"].to_str().unwrap().parse().unwrap();
        assert_eq!(wait_s, if cost == 8 { 5 } else { 9 });
        world.clock.fetch_add(wait_s * 1_000, Ordering::SeqCst);
        assert!(passes(&attempt()), "{cost}");
    }
}

fn tenant_sends(sends: u32) -> TenantLimits {
    TenantLimits { window_s: 10, sends, writes: 0, reads: 0, threads: 0, searches: 0 }
}

#[test]
fn the_users_and_the_backend_of_a_tenant_share_its_limit() {
    let world = world(&RateLimitsConfig { sends: class(2, 0, 0), tenants: tenant_sends(3), ..unlimited() });
    assert!(["clinic:ann", "clinic:bob", "clinic:ops!"].iter().all(|user| world.sends(user, "phone")));
    let Charged { standing, outcome } = world.rates.charge_identity(Class::Sends, &identity("clinic:cy", "phone"));
    assert_eq!(outcome.unwrap_err().code(), ErrorCode::RateLimited);
    let mut headers = HeaderMap::new();
    standing.unwrap().set_headers(&mut headers);
    assert_eq!(headers["ratelimit"], r#""sends-tenant";r=0;t=4"#);
    assert_eq!(headers["ratelimit-policy"], r#""sends-user";q=2;w=10, "sends-tenant";q=3;w=10"#);
    assert!(["school:ann", "clinic", "ann", "bob", "cy"].iter().all(|user| world.sends(user, "phone")));
}

#[test]
fn a_backend_has_its_own_limit_in_each_tenant_and_none_per_address() {
    let world = world(&RateLimitsConfig { sends: class(1, 1, 1), backends: tenant_sends(3), ..unlimited() });
    let address = Some("192.0.2.1".parse().unwrap());
    for backend in ["clinic:ops!", "school:ops!", "ops!"] {
        let sends = || passes(&world.rates.charge_frame(Class::Sends, &identity(backend, "key"), address));
        assert_eq!([sends(), sends(), sends(), sends()], [true, true, true, false], "{backend}");
    }
    assert!(passes(&world.rates.charge_address(Class::Sends, address)));
    world.rates.refund_address(Class::Sends, address);
    assert!(passes(&world.rates.charge_address(Class::Sends, address)));
}

#[test]
fn the_usage_of_a_tenant_and_of_a_backend_on_other_nodes_counts() {
    let world = world(&RateLimitsConfig { tenants: tenant_sends(3), backends: tenant_sends(2), ..unlimited() });
    let used = [(Scope::Tenant, "clinic", 3), (Scope::Backend, "school:ops!", 2)];
    let keys = used.map(|(scope, name, tokens)| {
        sharing::usage_of(world.rates.key(Class::Sends, scope, name.as_bytes(), 0), tokens)
    });
    assert!(world.rates.absorb(&messenger_proto::rpc::RateUsage { keys: keys.into() }).is_none());
    assert_eq!(
        ["clinic:ann", "school:ops!", "school:ann"].map(|user| world.sends(user, "phone")),
        [false, false, true]
    );
}
