//! Sign-in with a directory password.

use super::relay::{IN_HANDSHAKE, Relay};
use super::{login, person, person_dn, summary, synchronize};
use crate::moderation::administration::with_role;
use crate::threads::group_callers::call;
use http::Method;
use messenger_tests::accounts::{PASSWORD, auth, device_of, register};
use messenger_tests::cluster::{Cluster, Size, ports};
use messenger_tests::servers::directory::Directory;
use messenger_tests::two_factor::{add_totp, challenge_in, confirm, totp_code, with_code};
use serde_json::json;
use std::sync::atomic::Ordering;

#[tokio::test]
async fn the_directory_checks_only_its_own_passwords() {
    let Some(directory) = Directory::slapd() else { return };
    directory.change(&["ann", "bob", "cid", "dee", "eve", "local"].map(person).concat());
    let (relay, cluster) = (Relay::to(directory.port()), Cluster::start(Size { nodes: 1, shards: 1 }));
    let (admin, local) = (with_role(&cluster, "admin").await, register(&cluster, "local", None).await);
    let unused = format!("ldaps://127.0.0.1:{}", directory.port() + ports::PEER_OFFSET);
    let settings = json!({ "urls": [unused, relay.url()], "disabled_filter": "(employeeType=former)" });
    cluster.use_ldap(&directory.settings(&settings));
    assert_eq!(admin.get("/v1/auth/providers").await.expect(200)["ldap_sign_in"], true);

    // The server would accept the empty password, and a filter with the unescaped names would match one entry.
    for (name, password) in [("ann", ""), ("ann", "\0"), ("ann", "wrong"), ("an*", PASSWORD), ("x)(uid=ann", PASSWORD)]
    {
        login(&cluster, name, password).await.expect_problem(401, "wrong_credentials");
    }
    let signed_in = login(&cluster, "ANN", PASSWORD).await.expect(200);
    let ann = device_of(&cluster, 1, &signed_in);
    assert_eq!(
        (&signed_in["user"]["username"], &signed_in["user"]["display_name"]),
        (&json!("ann"), &json!("ann Lee"))
    );
    assert_eq!(login(&cluster, "ann@example.test", PASSWORD).await.expect(200)["user"]["user_id"], ann.user);
    let sent = relay.sent.lock().unwrap().clone();
    assert!(!sent.is_empty() && !String::from_utf8_lossy(&sent).contains("example"), "everything is encrypted");

    assert_eq!(login(&cluster, "local", PASSWORD).await.expect(200)["user"]["user_id"], local.user);
    login(&cluster, "local", "wrong").await.expect_problem(401, "wrong_credentials");
    assert!(directory.log().contains("BIND dn=\"uid=ann") && !directory.log().contains("BIND dn=\"uid=local"));
    login(&cluster, "local@example.test", PASSWORD).await.expect_problem(403, "forbidden");

    assert!(ann.get("/v1/users/me").await.expect(200)["managed_fields"].to_string().contains("\"password\""));
    let change = json!({ "current_password": PASSWORD, "new_password": "a local password" });
    ann.post("/v1/auth/password", &[], &change).await.expect_problem(403, "forbidden");
    ann.patch("/v1/users/me", &json!({ "display_name": "Mallory" })).await.expect_problem(403, "forbidden");
    let address = json!({ "email": "other@example.test", "password": PASSWORD });
    ann.post("/v1/auth/email", &[], &address).await.expect_problem(403, "forbidden");
    let deletion = call(&ann, &Method::DELETE, "/v1/users/me", &json!({ "password": PASSWORD })).await;
    deletion.expect_problem(403, "forbidden");
    let wrong = ann.post("/v1/users/me/two-factor/confirm", &[], &json!({ "password": "wrong" })).await;
    wrong.expect_problem(401, "wrong_credentials");
    let (secret, _) = add_totp(&ann, &confirm(&ann).await).await;
    let challenge = challenge_in(&login(&cluster, "ann", PASSWORD).await);
    let _ = auth(&cluster, 1, "two-factor", &with_code(&challenge, &totp_code(&secret, 1))).await.expect(200);

    for name in ["bob", "cid"] {
        let _ = login(&cluster, name, PASSWORD).await.expect(200);
    }
    directory.replace(&person_dn("bob"), "employeeType", &["former"]);
    directory.replace(&person_dn("cid"), "pwdAccountLockedTime", &["000001010000Z"]);
    login(&cluster, "bob", PASSWORD).await.expect_problem(401, "suspended");
    directory.replace(&person_dn("eve"), "mail", &["dee@example.test"]);
    login(&cluster, "dee@example.test", PASSWORD).await.expect_problem(401, "wrong_credentials");
    directory.delete(&person_dn("eve"));
    let expected = json!({ "outcome": "succeeded", "deactivate": 2, "create": 1, "conflict": 1 });
    assert_eq!(summary(&synchronize(&admin, &json!({})).await), expected);
    directory.replace(&person_dn("bob"), "employeeType", &[]);
    directory.replace(&person_dn("bob"), "userPassword", &["not\u{a0}normalized"]);
    let _ = login(&cluster, "bob", "not\u{a0}normalized").await.expect(200);

    // A newcomer has the name of a person who has left, whose account keeps the username.
    directory.delete(&person_dn("cid"));
    directory.change(&person("cid"));
    let newcomer = login(&cluster, "cid", PASSWORD).await.expect(200)["user"].clone();
    assert_eq!(newcomer["username"], "cid2");
    assert_eq!(login(&cluster, "cid2", PASSWORD).await.expect(200)["user"]["user_id"], newcomer["user_id"]);

    relay.cut_after.store(IN_HANDSHAKE, Ordering::SeqCst);
    assert_eq!(login(&cluster, "bob", PASSWORD).await.json()["code"], "provider_unavailable");
    let _ = login(&cluster, "local", PASSWORD).await.expect(200);
    relay.cut_after.store(usize::MAX, Ordering::SeqCst);

    cluster.reload(1, |config| {
        let limits = json!({ "window_s": 86_400, "per_user": 3, "per_device": 0, "per_address": 10_000 });
        config["rate_limits"]["sign_ins"] = toml::Value::try_from(limits).unwrap();
    });
    for name in ["dee", "dee@example.test", "dee"] {
        login(&cluster, name, "wrong").await.expect_problem(401, "wrong_credentials");
    }
    login(&cluster, "dee@example.test", PASSWORD).await.expect_problem(429, "rate_limited");
}
