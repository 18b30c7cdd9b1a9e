//! Tests of the roles of users, and of the backend's changes to users.

use super::{Caller, Checks, SETTLES_WITHIN, Tenant, column, id_of};
use messenger_tests::cluster::Cluster;
use messenger_tests::socket::Next;
use serde_json::{Value, json};

/// The statuses with which a user finds a stranger, starts a chat, creates a group, a private channel and a public channel, adds a
/// member and creates an invite. The user is the admin of a group with `mate`.
async fn attempts(tenant: &Tenant<'_>, name: &str, user: &Caller, checks: &Checks) -> Value {
    let room = json!({"type": "GROUP", "participants": ["mate"], "admins": [name]});
    let room = id_of(&checks.status(&tenant.create(name, &room).await, 201));
    let channel = |visibility: &str| json!({"type": "CHANNEL", "title": name, "visibility": visibility});
    let (add, invite) = (format!("POST /v1/threads/{room}/participants"), format!("POST /v1/threads/{room}/invites"));
    let mut statuses = vec![user.call("GET /v1/users/stranger").await.status.as_u16()];
    for (line, body) in [
        ("POST /v1/threads", json!({"type": "1_TO_1", "participants": ["mate"]})),
        ("POST /v1/threads", json!({"type": "GROUP", "participants": ["mate"]})),
        ("POST /v1/threads", channel("private")),
        ("POST /v1/threads", channel("public")),
        (add.as_str(), json!({"user_ids": ["newcomer"]})),
        (invite.as_str(), json!({})),
    ] {
        statuses.push(user.send(line, &body).await.status.as_u16());
    }
    checks.status(&user.say(&room, "hello").await, 202);
    json!(statuses)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_role_from_a_claim_or_from_the_backend_restricts_a_user() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let tenant = Tenant::new(&cluster).await;
    for user in ["mate", "stranger"] {
        let profile = json!({"display_name": format!("Pat {user}")});
        checks.status(&tenant.backend.send(&format!("PATCH /v1/backend/users/{user}"), &profile).await, 200);
    }
    let unrestricted = json!([200, 201, 201, 201, 201, 200, 201]);
    for (role, expected, found) in [
        ("member", unrestricted, json!(["mate", "stranger"])),
        ("collaborator", json!([200, 201, 201, 201, 403, 200, 201]), json!(["mate", "stranger"])),
        ("contact", json!([404, 201, 403, 403, 403, 403, 403]), json!(["mate"])),
        ("participant", json!([404, 403, 403, 403, 403, 403, 403]), json!(["mate"])),
    ] {
        let (claimed, stored) = (format!("claimed-{role}"), format!("stored-{role}"));
        let users = [(&claimed, tenant.device(&claimed, "phone", Some(role))), (&stored, tenant.user(&stored))];
        // The node has cached the user's status when the role changes.
        checks.status(&users[1].1.call("GET /v1/users/me").await, 200);
        checks.status(
            &tenant.backend.send(&format!("PATCH /v1/backend/users/{stored}"), &json!({"role": role})).await,
            200,
        );
        for (name, user) in &users {
            checks.equal(
                &format!("the attempts of {name} at "),
                &attempts(&tenant, name, user, &checks).await,
                &expected,
            );
            let search = async || {
                let mut ids = column(&user.call("GET /v1/users/search?q=pat").await.json()["users"], "user_id");
                ids.sort_by_key(Value::to_string);
                json!(ids)
            };
            checks.settles(&format!("the search of {name}"), &found, search).await;
            let seen = checks.status(&tenant.backend.call(&format!("GET /v1/backend/users/{name}")).await, 200);
            checks.equal(&format!("the role of {name}"), &seen["role"], &json!(role));
        }
    }
    checks.status(&tenant.backend.send("PATCH /v1/backend/users/sam", &json!({"role": "participant"})).await, 200);
    let acting = tenant.backend.with("messenger-user", "sam");
    // No key that acts for a user may create an invite link, which would outlive the key.
    let expected = json!([200, 201, 201, 201, 201, 200, 403]);
    checks.equal("the backend's attempts at ", &attempts(&tenant, "sam", &acting, &checks).await, &expected);
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_backend_changes_a_locked_field() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let tenant = Tenant::new(&cluster).await;
    let (sam, manage, own) = (tenant.user("sam"), "PATCH /v1/backend/users/sam", "PATCH /v1/users/me");
    checks.problem(&tenant.backend.call("GET /v1/backend/users/sam").await, "not_found");
    let locked = json!({"display_name": "Sam", "metadata": {"ward": 3}, "locked_fields": ["display_name", "metadata"]});
    let created = checks.status(&tenant.backend.send(manage, &locked).await, 200);
    checks.equal("the locked fields", &created["locked_fields"], &locked["locked_fields"]);

    let rename = json!({"display_name": "Dr Adams"});
    for change in [&rename, &json!({"display_name": null}), &json!({"metadata": {"ward": 4}})] {
        checks.problem(&sam.send(own, change).await, "forbidden");
    }
    checks.status(&sam.send(own, &json!({"display_name": "Sam", "status_message": "Waiting"})).await, 200);
    checks.status(&tenant.backend.send(manage, &json!({"display_name": "Sam Lee"})).await, 200);
    checks.problem(&sam.send(own, &rename).await, "forbidden");
    let seen = checks.status(&tenant.user("ann").call("GET /v1/users/sam").await, 200);
    let profile = json!([seen["display_name"], seen["status_message"], seen["metadata"]]);
    checks.equal("the profile", &profile, &json!(["Sam Lee", "Waiting", {"ward": 3}]));

    checks.status(&tenant.backend.send(manage, &json!({"locked_fields": []})).await, 200);
    checks.status(&sam.send(own, &rename).await, 200);
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_ban_and_a_deletion_end_a_users_access_only_in_that_tenant() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let (tenant, other) = (Tenant::new(&cluster).await, Tenant::new(&cluster).await);
    let (backend, sam, namesake) = (&tenant.backend, tenant.user("sam"), other.user("sam"));
    let new = json!({"type": "GROUP", "participants": ["ann", "sam"]});
    let thread = id_of(&checks.status(&tenant.create("visit", &new).await, 201));
    checks.status(&sam.say(&thread, "hello").await, 202);
    let (user, me) = ("/v1/backend/users/sam", "GET /v1/users/me");

    for (line, code) in
        [(format!("PUT {user}/ban"), "suspended"), (format!("DELETE {user}?messages=erase"), "account_deleted")]
    {
        let mut socket = sam.online().await;
        checks.status(&backend.call(&line).await, 204);
        for node in cluster.nodes() {
            checks.problem(&sam.at(&cluster, node).call(me).await, code);
            checks.status(&namesake.at(&cluster, node).call(me).await, 200);
        }
        let mut next = socket.next_within(SETTLES_WITHIN).await;
        while matches!(next, Next::Frame(_)) {
            next = socket.next_within(SETTLES_WITHIN).await;
        }
        checks.holds(next == Next::Closed(Some(4401)), &format!("after {line}, the connection has {next:?}"));
        if code == "suspended" {
            checks.equal("banned", &backend.call(&format!("GET {user}")).await.json()["banned"], &json!(true));
            checks.status(&backend.call(&format!("DELETE {user}/ban")).await, 204);
            checks.equal("the history after a ban", &sam.contents(&thread).await, &json!(["hello"]));
        }
    }
    checks.status(&backend.call(&format!("DELETE {user}")).await, 204);
    checks.problem(&backend.send(&format!("PATCH {user}"), &json!({"display_name": "Sam"})).await, "user_deleted");
    checks.problem(&tenant.create("second", &new).await, "user_deleted");
    checks.status(&tenant.create("visit", &new).await, 200);
    let remains = async || {
        let members =
            column(&backend.call(&format!("GET /v1/threads/{thread}")).await.json()["participants"], "user_id");
        json!([members, backend.contents(&thread).await.to_string().contains("hello")])
    };
    checks.settles("the members and the deleted user's message", &json!([["ann"], false]), remains).await;
    checks.finish();
}
