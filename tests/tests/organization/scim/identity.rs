//! Which person a SCIM user's account, username and address belong to.

use super::{Directory, expect_error};
use crate::moderation::administration::{operate, with_role};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::Method;
use messenger_tests::accounts::username;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use serde_json::{Value, json};

fn emails(name: &str) -> Value {
    json!([{ "type": "work", "value": format!("{name}@corp.example") }])
}

fn user(name: &str, external_id: Option<&str>) -> Value {
    json!({ "userName": format!("{name}@corp.example"), "externalId": external_id, "emails": emails(name), "active": true })
}

async fn set(directory: &Directory, id: &str, attributes: Value) -> Answer {
    directory.patch(&format!("/Users/{id}"), json!([{ "op": "replace", "value": attributes }])).await
}

async fn account(admin: &Device, id: &str) -> Value {
    admin.get(&format!("/v1/admin/users/{id}")).await.expect(200)
}

#[track_caller]
fn expect_remedy(answer: &Answer, command: &str) {
    expect_error(answer, 409, Some("uniqueness"));
    assert!(text(&answer.json(), "detail").contains(&format!("`messenger user {command}`")), "{answer:?}");
}

#[tokio::test]
async fn another_external_id_never_receives_an_account() {
    let cluster = Cluster::shared();
    let (directory, admin) = (Directory::new(&cluster), with_role(&cluster, "admin").await);
    let (name, own, other) = (username("smith"), unique("id"), unique("id"));
    let id = directory.create("/Users", &user(&name, Some(&own))).await;
    let (path, new_hire) = (format!("/Users/{id}"), user(&name, Some(&other)));
    expect_remedy(&set(&directory, &id, json!({ "externalId": other })).await, "relink");
    let dismissed = set(&directory, &id, json!({ "externalId": other, "active": false })).await.expect(200);
    assert_eq!((&dismissed["externalId"], &dismissed["active"]), (&json!(own), &json!(false)));

    expect_remedy(&directory.call(Method::PUT, &path, &new_hire).await, "relink");
    expect_remedy(&directory.call(Method::POST, "/Users", &new_hire).await, "relink");
    expect_remedy(&set(&directory, &id, json!({ "externalId": other, "active": true })).await, "relink");
    expect_remedy(&directory.call(Method::PUT, &path, &user(&name, None)).await, "reactivate");

    expect_remedy(&set(&directory, &id, json!({ "emails": emails(&username("new")) })).await, "reactivate");
    let soft_deleted = format!("{}{name}", uuid::Uuid::new_v4().simple());
    let _ = set(&directory, &id, json!({ "emails": emails(&soft_deleted) })).await.expect(200);
    expect_remedy(&set(&directory, &id, json!({ "active": true })).await, "reactivate");
    let _ = set(&directory, &id, json!({ "emails": emails(&name) })).await.expect(200);
    let removed = directory.patch(&path, json!([{ "op": "remove", "path": "externalId" }])).await.expect(200);
    assert!(removed.get("externalId").is_none() && removed.get("_departed").is_none(), "{removed}");
    expect_remedy(&set(&directory, &id, json!({ "externalId": other })).await, "relink");
    expect_remedy(&set(&directory, &id, json!({ "active": true })).await, "reactivate");
    assert!(account(&admin, &id).await["deactivated_at"].is_string());

    assert_eq!(directory.create("/Users", &user(&username("married"), Some(&own))).await, id);
    assert!(account(&admin, &id).await["deactivated_at"].is_null());
}

#[tokio::test]
async fn a_user_without_an_external_id_returns_only_with_the_same_name_and_address() {
    let cluster = Cluster::shared();
    let (directory, name) = (Directory::new(&cluster), username("smith"));
    let id = directory.create("/Users", &user(&name, None)).await;
    let _ = set(&directory, &id, json!({ "active": false, "emails": emails(&username("new")) })).await.expect(200);
    expect_remedy(&set(&directory, &id, json!({ "active": true })).await, "reactivate");
    expect_remedy(
        &set(&directory, &id, json!({ "active": true, "emails": emails(&name), "userName": username("b") })).await,
        "reactivate",
    );
    assert_eq!(set(&directory, &id, user(&name, None)).await.expect(200)["active"], true);

    // The provider can send a new hire's id and the reactivation in separate requests.
    let _ = set(&directory, &id, json!({ "active": false })).await.expect(200);
    expect_remedy(&set(&directory, &id, json!({ "externalId": unique("id") })).await, "relink");
    expect_remedy(&set(&directory, &id, json!({ "active": true })).await, "reactivate");
    let reused = username("jones");
    let leaver = directory.create("/Users", &user(&reused, Some(&unique("id")))).await;
    let _ = set(&directory, &leaver, json!({ "active": false })).await.expect(200);
    expect_remedy(&directory.call(Method::POST, "/Users", &user(&reused, Some(&unique("id")))).await, "relink");
    expect_remedy(&set(&directory, &leaver, json!({ "active": true })).await, "reactivate");

    // An account that was never active has nothing to inherit.
    let staged = directory.create("/Users", &json!({ "userName": username("staged"), "active": false })).await;
    let _ = set(&directory, &staged, user(&username("hired"), Some(&unique("id")))).await.expect(200);
}

#[tokio::test]
async fn a_guid_in_another_spelling_is_the_same_user() {
    let cluster = Cluster::shared();
    let (directory, name, guid) = (Directory::new(&cluster), username("ann"), uuid::Uuid::new_v4());
    let id = directory.create("/Users", &user(&name, Some(&STANDARD.encode(guid.to_bytes_le())))).await;
    for spelling in [guid.to_string(), format!("{{{guid}}}").to_uppercase()] {
        let _ = directory.delete(&format!("/Users/{id}")).await.expect(204);
        assert_eq!(directory.create("/Users", &user(&name, Some(&spelling))).await, id);
    }
}

#[tokio::test]
async fn a_soft_delete_in_entra_id_and_its_reversal_keep_the_username() {
    let cluster = Cluster::shared();
    let (directory, admin, name) = (Directory::new(&cluster), with_role(&cluster, "admin").await, username("ann"));
    let guid = uuid::Uuid::new_v4();
    let id = directory.create("/Users", &user(&name, Some(&guid.to_string()))).await;
    for (name_there, active) in [(format!("{}{name}", guid.simple()), false), (name.clone(), true)] {
        let change = json!({ "userName": format!("{name_there}@corp.example"), "emails": emails(&name_there), "active": active });
        let _ = set(&directory, &id, change).await.expect(200);
        let found = account(&admin, &id).await;
        assert_eq!((&found["username"], found["deactivated_at"].is_null()), (&json!(name), active));
    }
}

#[tokio::test]
async fn a_user_receives_an_address_when_it_becomes_free() {
    let cluster = Cluster::shared();
    let (directory, admin, name) = (Directory::new(&cluster), with_role(&cluster, "admin").await, username("ann"));
    let address = format!("{name}@corp.example");
    let first = directory.create("/Users", &user(&name, None)).await;
    let second = directory.create("/Users", &json!({ "userName": username("bob"), "emails": emails(&name) })).await;
    assert!(account(&admin, &second).await["email"].is_null());
    let _ = set(&directory, &first, json!({ "emails": emails(&username("ann")) })).await.expect(200);
    assert_eq!(account(&admin, &second).await["email"], address);
}

#[tokio::test]
async fn ids_that_differ_in_more_than_case_are_different_users() {
    let cluster = Cluster::shared();
    let (directory, domain) = (Directory::new(&cluster), unique("corp"));
    let leaver = directory.create("/Users", &user(&username("ann"), Some(&format!("weiß@{domain}")))).await;
    let _ = set(&directory, &leaver, json!({ "active": false })).await.expect(200);
    assert_ne!(directory.create("/Users", &user(&username("bob"), Some(&format!("weiss@{domain}")))).await, leaver);
}

#[tokio::test]
async fn another_external_id_reverts_an_unconfirmed_reactivation() {
    let cluster = Cluster::shared();
    let (directory, admin) = (Directory::new(&cluster), with_role(&cluster, "admin").await);
    for is_confirmed in [false, true] {
        let (name, own) = (username("smith"), unique("id"));
        let id = directory.create("/Users", &user(&name, Some(&own))).await;
        for change in [json!({ "active": false }), json!({ "active": true }), json!({ "title": "Designer" })] {
            assert!(set(&directory, &id, change).await.expect(200).get("_unconfirmed").is_none());
        }
        let (path, new_hire) = (format!("/Users/{id}"), user(&name, Some(&unique("id"))));
        expect_remedy(&directory.call(Method::POST, "/Users", &new_hire).await, "relink");
        assert!(account(&admin, &id).await["deactivated_at"].is_null(), "a namesake's POST deactivates no one");
        if is_confirmed {
            let _ = set(&directory, &id, json!({ "externalId": own })).await.expect(200);
        }
        expect_remedy(&directory.call(Method::PUT, &path, &new_hire).await, "relink");
        assert_eq!(account(&admin, &id).await["deactivated_at"].is_null(), is_confirmed);
        let _ = set(&directory, &id, json!({ "active": true })).await.expect(if is_confirmed { 200 } else { 409 });
    }
}

#[tokio::test]
async fn a_replacement_after_a_separate_reactivation_needs_an_admin() {
    let cluster = Cluster::shared();
    let (directory, admin, name) = (Directory::new(&cluster), with_role(&cluster, "admin").await, username("john"));
    let id = directory.create("/Users", &user(&name, None)).await;
    for active in [false, true] {
        let _ = set(&directory, &id, json!({ "active": active })).await.expect(200);
    }
    let (path, jane) = (format!("/Users/{id}"), user(&username("jane"), None));
    expect_remedy(&directory.call(Method::PUT, &path, &jane).await, "reactivate");
    let john = account(&admin, &id).await;
    assert!(john["deactivated_at"].is_string() && john["email"] == format!("{name}@corp.example"), "{john}");

    let _ = admin.delete(&format!("/v1/admin/users/{id}/deactivation")).await.expect(200);
    assert_eq!(directory.call(Method::PUT, &path, &jane).await.expect(200)["active"], true);
}

#[tokio::test]
async fn operators_see_an_unconfirmed_return_and_whose_account_they_confirm() {
    let cluster = Cluster::shared();
    let (directory, name) = (Directory::new(&cluster), username("john"));
    let mut john = user(&name, None);
    john["displayName"] = json!("John Smith");
    let id = directory.create("/Users", &john).await;
    for active in [false, true] {
        let _ = set(&directory, &id, json!({ "active": active })).await.expect(200);
    }
    let owner = format!("the account of John Smith <{name}@corp.example>");
    let expect_state = |is_unconfirmed: bool| {
        for command in ["show", "links"] {
            let shown = operate(&cluster, &["user", command, "--id", &id]);
            let is_explained = shown.contains(&owner) && shown.contains("`messenger user reactivate`");
            assert_eq!(is_explained, is_unconfirmed, "{shown}");
            let printed = operate(&cluster, &["user", command, "--id", &id, "--output", "json"]);
            let state: Value = serde_json::from_str(&printed).expect("JSON");
            assert_eq!(state["scim"]["is_unconfirmed"], is_unconfirmed, "{state}");
        }
    };
    expect_state(true);
    let confirmed = operate(&cluster, &["user", "reactivate", "--id", &id]);
    assert!(confirmed.contains(&owner) && confirmed.contains("new hire"), "{confirmed}");
    expect_state(false);
}
