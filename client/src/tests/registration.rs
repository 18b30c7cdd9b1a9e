//! Tests of repeating a registration.

use crate::accounts::{Accounts, Registration};
use crate::testing::{FakeCluster, Fault};
use crate::{Pause, RestConfig, TokenSource};
use std::time::Duration;

#[tokio::test]
async fn a_registration_keeps_its_key_after_an_unknown_outcome_unless_the_server_rejects_the_key() {
    let cluster = FakeCluster::start(1).await;
    // The pause exceeds the deadline, so a call does not retry.
    let pause = Pause { first: Duration::from_hours(1), ceiling: Duration::from_hours(1) };
    let config = || RestConfig { pause, ..RestConfig::new(cluster.servers(), TokenSource::fixed("")) };
    let new = Registration { username: "ann".into(), ..Registration::default() };
    cluster.fault(Fault::Refuse(503, "outcome_unknown"));
    cluster.fault(Fault::Refuse(422, "idempotency_key_reused"));
    cluster.fault(Fault::Refuse(409, "username_taken"));
    assert!(Accounts::with_config(config()).register(&new).await.is_err_and(|error| error.may_have_had_effects()));
    assert!(Accounts::with_config(config()).register(&new).await.is_err_and(|error| error.code() == "username_taken"));
    let keys = cluster.memory().keys.clone();
    assert!(keys[0] == keys[1] && keys[1] != keys[2], "{keys:?}");
}
