//! Renaming, detaching and relinking through the commands and the API.

use super::scim::Directory;
use crate::moderation::administration::{operate, with_role};
use messenger_tests::accounts::{register, username, verify};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::unique;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

fn resource(name: &str, external_id: &str) -> Value {
    let address = format!("{name}@corp.example");
    json!({"userName": address, "externalId": external_id, "emails": [{"value": address}]})
}

/// Waits for the audit record of a change to an account.
async fn audited(cluster: &Cluster, user: &str, detail: &str) -> Value {
    eventually("the change is audited", async || {
        let log = operate(cluster, &["audit", "--user", user, "--output", "json"]);
        log.lines().find(|line| line.contains(detail)).map(|line| serde_json::from_str(line).expect("JSON"))
    })
    .await
}

#[tokio::test]
async fn a_renamed_guest_no_longer_blocks_a_provisioned_user() {
    let (cluster, name, former) = (Cluster::shared(), username("alex"), username("guest"));
    let (admin, directory) = (with_role(&cluster, "admin").await, Directory::new(&cluster));
    operate(&cluster, &["user", "create", &name, "--guest"]);
    operate(&cluster, &["user", "deactivate", &name]);
    let alex = resource(&name, &unique("id"));

    let planned = operate(&cluster, &["user", "rename", &name, &former, "--dry-run"]);
    assert!(planned.starts_with(&format!("would rename {name}")), "{planned}");
    assert_eq!(directory.0.post("/scim/v2/Users", &[], &alex).await.status, 409);

    let report = operate(&cluster, &["user", "rename", &name, &former, "--output", "json"]);
    let report: Value = serde_json::from_str(&report).expect("JSON");
    let user = directory.create("/Users", &alex).await;
    assert_eq!(admin.get(&format!("/v1/admin/users/{user}")).await.expect(200)["username"], name);
    let record = audited(&cluster, &former, &format!("action=rename from={name} to={former}")).await;
    assert_eq!((&record["target_user"], &record["operator"]), (&report["user_id"], &json!("dev")));
    let log = operate(&cluster, &["audit", "--user", &former]);
    assert!(log.lines().filter(|line| line.contains("/rename")).count() <= 2, "{log}");
    audited(&cluster, &former, "dry_run=true").await;
}

#[tokio::test]
async fn a_leavers_account_is_handed_over_or_makes_room_for_a_new_one() {
    let (cluster, name, rehired) = (Cluster::shared(), username("jsmith"), unique("id"));
    let (admin, directory) = (with_role(&cluster, "admin").await, Directory::new(&cluster));
    let user = directory.create("/Users", &resource(&name, &unique("id"))).await;
    let (path, account) = (format!("/Users/{user}"), format!("/v1/admin/users/{user}"));
    let set = |value: Value| json!([{"op": "replace", "value": value}]);
    let _ = directory.patch(&path, set(json!({"active": false}))).await.expect(200);

    operate(&cluster, &["user", "relink", &name, "--provider", "scim", "--external-id", &rehired]);
    assert!(operate(&cluster, &["user", "links", &name]).contains(&rehired));
    let _ = directory.patch(&path, set(json!({"active": true, "externalId": rehired}))).await.expect(200);
    assert!(admin.get(&account).await.expect(200)["deactivated_at"].is_null());

    let _ = directory.patch(&path, set(json!({"active": false}))).await.expect(200);
    operate(&cluster, &["user", "detach", &name]);
    operate(&cluster, &["user", "rename", &name, &username("former"), "--release-email"]);
    let successor = directory.create("/Users", &resource(&name, &unique("id"))).await;
    let successor = admin.get(&format!("/v1/admin/users/{successor}")).await.expect(200);
    assert_eq!((&successor["username"], &successor["email"]), (&json!(name), &json!(format!("{name}@corp.example"))));
    assert!(admin.get(&account).await.expect(200)["deactivated_at"].is_string());
}

#[tokio::test]
async fn an_admins_relink_signs_the_user_out_on_every_node_and_is_audited() {
    let (cluster, id) = (Cluster::shared(), unique("id"));
    let (admin, ann) = (with_role(&cluster, "admin").await, register(&cluster, &username("ann"), None).await);
    let body = json!({"provider": "scim", "external_id": id});
    let report = admin.post(&format!("/v1/admin/users/{}/relink", ann.user), &[], &body).await.expect(200);
    assert_eq!(report["signed_out"], true);
    for node in cluster.nodes() {
        ann.at(cluster.client_addr(node)).get("/v1/threads").await.expect_problem(401, "device_revoked");
    }
    let record = audited(&cluster, &ann.user, &format!("action=relink to=scim|{id}")).await;
    assert_eq!((&record["user"], &record["target_user"]), (&json!(admin.user), &json!(ann.user)));
}

#[tokio::test]
async fn a_relink_is_mailed_to_the_owner_and_reviewed_when_its_admin_is_dismissed() {
    let (cluster, name, id) = (Cluster::shared(), username("ann"), unique("id"));
    let address = format!("{name}@example.org");
    let (admin, ann) = (with_role(&cluster, "admin").await, register(&cluster, &name, Some(&address)).await);
    let _ = verify(&cluster, &ann, &address, 1).await.expect(204);
    let body = json!({"provider": "scim", "external_id": id});
    let _ = admin.post(&format!("/v1/admin/users/{}/relink", ann.user), &[], &body).await.expect(200);
    assert!(cluster.mail_to(&address, 2).contains("linked to another identity"));

    assert!(!operate(&cluster, &["user", "review"]).contains(&id));
    operate(&cluster, &["user", "deactivate", &admin.user]);
    assert!(operate(&cluster, &["user", "review"]).contains(&id));
    assert!(operate(&cluster, &["user", "review", &name, "--undo", "1"]).contains(&id));
    assert!(operate(&cluster, &["user", "links", &name]).ends_with("has no links"));
    assert!(cluster.mail_to(&address, 3).contains("was undone"));
    audited(&cluster, &name, "action=undo change=1").await;
}

#[tokio::test]
async fn a_damaged_map_changes_no_account_and_a_heading_is_not_a_user() {
    let (cluster, ann, ben, id) = (Cluster::shared(), username("ann"), username("ben"), unique("id"));
    let user = register(&cluster, &ann, None).await.user.clone();
    operate(&cluster, &["user", "create", &ben]);
    let (file, admin) = (tempfile::NamedTempFile::new().unwrap(), format!("http://{}", cluster.admin_addr(1)));
    let relink = |last: &str| {
        std::fs::write(&file, format!("SamAccountName,ObjectGUID\r\n{ann},{id}\r\n{last}\r\n")).unwrap();
        let path = file.path().to_str().unwrap();
        cluster.messenger(&["user", "relink", "--provider", "scim", "--map", path, "--admin", &admin])
    };
    for line in [format!("{ben},#N/A"), format!("{ben},1.08234E+20"), format!("{user},{id}x")] {
        let error = String::from_utf8(relink(&line).stderr).unwrap();
        assert!(error.contains("line 3 "), "{error}");
    }
    assert!(operate(&cluster, &["user", "links", &ann]).ends_with("has no links"));
    assert!(relink("").status.success());
    assert!(operate(&cluster, &["user", "links", &ann]).contains(&id));
}
