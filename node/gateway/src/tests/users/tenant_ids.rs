//! Tests of the user ids that a tenant's clients send and receive.

use crate::tests::audited::{audit, records};
use crate::tests::harness::{World, world, world_audited};
use axum::body::Body;
use axum::http::Method;
use messenger_base::auth::Scopes;
use messenger_proto::feature::Feature;
use messenger_proto::user_roles::UserRole;
use serde_json::json;

fn with_tenants(world: World) -> World {
    world.set_version(Feature::Tenants.version());
    world
}

#[tokio::test(start_paused = true)]
async fn a_query_parameter_names_users_of_the_callers_tenant() {
    let world = with_tenants(world());
    for (user, name) in [("bob", "Outside"), ("clinic:bob", "Clinic"), ("school:bob", "School")] {
        world.client(user).patch("/v1/users/me", &json!({ "display_name": name })).await.expect(200);
    }
    let ann = world.client("clinic:ann");
    let found = ann.get("/v1/users?ids=bob").await.expect(200);
    assert_eq!(found["users"][0]["user_id"], "bob");
    assert_eq!(found["users"][0]["display_name"], "Clinic");
    assert_eq!(ann.get("/v1/users?ids=school:bob").await.bad_fields(), ["ids"]);
}

#[tokio::test(start_paused = true)]
async fn a_cursor_holds_a_user_of_a_tenant_and_the_audit_log_keeps_internal_ids() {
    let data = tempfile::tempdir().unwrap();
    let audit = audit(data.path());
    let world = with_tenants(world_audited(&audit));
    let ann = world.client("clinic:ann");
    let bans = format!("/v1/threads/{}/bans", ann.group(&["bob", "cat"]).await);
    for user in ["bob", "cat"] {
        ann.request(Method::PUT, &format!("{bans}/{user}"), &[], Body::empty()).await.expect_empty(204);
    }
    let first = ann.get(&format!("{bans}?page_size=1")).await.expect(200);
    let cursor = first["next_cursor"].as_str().unwrap();
    let second = ann.get(&format!("{bans}?page_size=1&cursor={cursor}")).await.expect(200);
    assert_eq!(first["bans"][0]["user_id"], "bob");
    assert_eq!(second["bans"][0]["user_id"], "cat");

    let last = records(&audit, data.path()).pop().unwrap();
    assert_eq!(last["user"], "clinic:ann");
    assert_eq!(last["target_user"], "clinic:cat");
}

#[tokio::test(start_paused = true)]
async fn the_own_profile_has_a_role_unless_it_is_the_default() {
    let world = with_tenants(world());
    for (role, shown) in [(UserRole::Participant, Some(json!("participant"))), (UserRole::Member, None)] {
        let ann = world.client_with("clinic:ann", "phone", Scopes::ALL.with_role(Some(role)));
        assert_eq!(ann.get("/v1/users/me").await.expect(200).get("role"), shown.as_ref());
    }
}
