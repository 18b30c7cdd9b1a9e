//! Tests that credentials end when they should, that unverified addresses give no access, and that strangers cannot lock a user out.

use futures_util::future::join_all;
use messenger_tests::accounts::{PASSWORD, auth, device_of, mailed_code, register, username, verify};
use messenger_tests::cluster::{Cluster, Size, binary};
use messenger_tests::device::Device;
use messenger_tests::http::Answer;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::cell::Cell;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::Duration;

const NEW_PASSWORD: &str = "staple battery horse";

async fn change_password(device: &Device, current: &str) -> Answer {
    device.post("/v1/auth/password", &[], &json!({ "current_password": current, "new_password": NEW_PASSWORD })).await
}

async fn change_email(device: &Device, email: &str, password: &str) -> Answer {
    device.post("/v1/auth/email", &[], &json!({ "email": email, "password": password })).await
}

/// Registers an account with a verified address, and returns its name, its address and its device.
async fn verified(cluster: &Cluster, prefix: &str) -> (String, String, Device) {
    let name = username(prefix);
    let address = format!("{name}@example.com");
    let device = register(cluster, &name, Some(&address)).await;
    let _ = verify(cluster, &device, &address, 1).await.expect(204);
    (name, address, device)
}

async fn forgot(cluster: &Cluster, login: &str) {
    let _ = auth(cluster, 1, "password/forgot", &json!({ "username": login })).await.expect(202);
}

async fn reset(cluster: &Cluster, login: &str, code: &str) -> Answer {
    auth(cluster, 1, "password/reset", &json!({ "username": login, "code": code, "new_password": NEW_PASSWORD })).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sign_ins_that_race_with_a_password_change_do_not_survive_it() {
    let cluster = Cluster::shared();
    let name = username("ann");
    let owner = register(&cluster, &name, None).await;
    let (signed_in, changed) = (Cell::new(false), Cell::new(false));
    let intruder = async |node: u16| {
        let mut sessions = Vec::new();
        // The bound keeps the sessions from displacing the owner's.
        while !changed.get() && sessions.len() < 20 {
            let answer = auth(&cluster, node, "login", &json!({ "username": name, "password": PASSWORD })).await;
            if answer.status == 200 {
                sessions.push(answer.expect(200));
                signed_in.set(true);
            }
        }
        sessions
    };
    let change = async {
        // Otherwise the change could finish before any sign-in, and leave no session to check.
        eventually("a sign-in with the old password", || async { signed_in.get().then_some(()) }).await;
        let _ = change_password(&owner, PASSWORD).await.expect(204);
        changed.set(true);
    };
    let (sessions, ()) = tokio::join!(join_all((1..=3).map(intruder)), change);
    let sessions: Vec<Value> = sessions.into_iter().flatten().collect();
    assert!(!sessions.is_empty());
    for session in sessions {
        let refresh = json!({ "refresh_token": session["refresh_token"] });
        auth(&cluster, 2, "refresh", &refresh).await.expect_problem(401, "invalid_refresh_token");
        device_of(&cluster, 3, &session).get("/v1/threads").await.expect_problem(401, "device_revoked");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_second_sign_in_on_a_device_revokes_the_first_and_keeps_the_keys() {
    let cluster = Cluster::shared();
    let name = username("ann");
    let first = register(&cluster, &name, None).await;
    let _ = first.publish(1, 1..3).await.expect(200);
    let thread = first.group("Plans", &["bob"]).await;
    let mut socket = first.at(cluster.client_addr(2)).connect().await;
    let again = json!({ "username": name, "password": PASSWORD, "device_id": "first" });
    let second = device_of(&cluster, 3, &auth(&cluster, 3, "login", &again).await.expect(200));
    for node in 1..=3 {
        let stale = first.at(cluster.client_addr(node));
        stale.try_send(&thread, "key", 1, "hi").await.unwrap().expect_problem(401, "device_revoked");
        stale.get("/v1/threads").await.expect_problem(401, "device_revoked");
    }
    assert_eq!(socket.closed_within(Duration::from_secs(5)).await, Some(4401));
    second.send(&thread, "hello").await;
    // Keys of a deleted device could not be published again under the same registration.
    let _ = second.publish(1, 3..5).await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reset_code_ends_with_the_address_that_it_was_mailed_to() {
    let cluster = Cluster::shared();
    let (name, old, ann) = verified(&cluster, "ann").await;
    forgot(&cluster, &name).await;
    let code = mailed_code(&cluster, &old, 2);
    let new = format!("new-{old}");
    let _ = change_email(&ann, &new, PASSWORD).await.expect(202);
    let _ = verify(&cluster, &ann, &new, 1).await.expect(204);
    reset(&cluster, &name, &code).await.expect_problem(403, "invalid_code");
    forgot(&cluster, &new).await;
    let _ = reset(&cluster, &new, &mailed_code(&cluster, &new, 2)).await.expect(204);
    // The former address is free again.
    let other = register(&cluster, &username("ben"), Some(&old)).await;
    let _ = verify(&cluster, &other, &old, 3).await.expect(204);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unverified_address_receives_no_reset_code_and_goes_to_the_account_that_verifies_it() {
    let cluster = Cluster::shared();
    let (mistyped, owner) = (username("eve"), username("ann"));
    let address = format!("{owner}@example.com");
    let first = register(&cluster, &mistyped, Some(&address)).await;
    let first_code = mailed_code(&cluster, &address, 1);
    forgot(&cluster, &address).await;
    let by_address = json!({ "email": address, "password": PASSWORD });
    assert_eq!(auth(&cluster, 2, "login", &by_address).await.expect(200)["user"]["user_id"], first.user);

    let ann = register(&cluster, &owner, Some(&address)).await;
    let _ = verify(&cluster, &ann, &address, 2).await.expect(204);
    assert_eq!(auth(&cluster, 2, "login", &by_address).await.expect(200)["user"]["user_id"], ann.user);
    first.post("/v1/auth/email/verify", &[], &json!({ "code": first_code })).await.expect_problem(409, "email_taken");
    change_email(&register(&cluster, &username("ben"), None).await, &address, PASSWORD)
        .await
        .expect_problem(409, "email_taken");
    let late = json!({ "username": username("cleo"), "password": PASSWORD, "email": address });
    auth(&cluster, 3, "register", &late).await.expect_problem(409, "email_taken");
    assert_eq!(cluster.mails_to(&address).len(), 2, "only the two verification codes were mailed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pending_address_neither_blocks_its_owner_nor_redirects_reset_mail() {
    let cluster = Cluster::shared();
    let (_, eves, eve) = verified(&cluster, "eve").await;
    let name = username("ann");
    let address = format!("{name}@example.com");
    let _ = change_email(&eve, &address, PASSWORD).await.expect(202);
    let _ = mailed_code(&cluster, &address, 1);
    forgot(&cluster, &address).await;
    let ann = register(&cluster, &name, Some(&address)).await;
    let _ = verify(&cluster, &ann, &address, 2).await.expect(204);
    forgot(&cluster, &address).await;
    let _ = reset(&cluster, &name, &mailed_code(&cluster, &address, 3)).await.expect(204);
    assert_eq!(cluster.mails_to(&eves).len(), 1);
}

/// A cluster that allows three attempts per account, and `per_address` in total.
fn limited(per_address: u32) -> Cluster {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let limits = format!("window_s = 86400\nper_user = 3\nper_device = 0\nper_address = {per_address}");
    cluster.reload(1, |config| {
        let classes = config["rate_limits"].as_table_mut().expect("it is a table");
        classes.insert("sign_ins".into(), toml::Value::Table(limits.parse().expect("it is TOML")));
    });
    cluster
}

async fn login(cluster: &Cluster, name: &str, password: &str, mut more: Value) -> Answer {
    (more["username"], more["password"]) = (json!(name), json!(password));
    auth(cluster, 1, "login", &more).await
}

async fn exhaust(cluster: &Cluster, name: &str, more: &Value) {
    for _ in 0..3 {
        login(cluster, name, "a wrong guess", more.clone()).await.expect_problem(401, "wrong_credentials");
    }
    login(cluster, name, PASSWORD, more.clone()).await.expect_problem(429, "rate_limited");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wrong_passwords_from_a_stranger_block_neither_a_known_client_nor_a_reset() {
    let cluster = limited(0);
    let address = "ann@example.com";
    let new = json!({ "username": "ann", "password": PASSWORD, "email": address, "device_id": "phone" });
    let made = auth(&cluster, 1, "register", &new).await.expect(201);
    let _ = verify(&cluster, &device_of(&cluster, 1, &made), address, 1).await.expect(204);
    while login(&cluster, "ann", "a wrong guess", json!({})).await.status == 401 {}
    let _ = login(&cluster, "ann", PASSWORD, json!({ "device_id": "phone" })).await.expect(200);
    login(&cluster, "ann", PASSWORD, json!({ "device_id": "unknown" })).await.expect_problem(429, "rate_limited");

    // A stranger who knows the device's id has a limited number of guesses too, and cannot block the token.
    let guesses = json!({ "device_id": "phone" });
    for status in [401, 401, 429] {
        assert_eq!(login(&cluster, "ann", "a wrong guess", guesses.clone()).await.status, status);
    }
    let _ = login(&cluster, "ann", PASSWORD, json!({ "device_token": made["device_token"] })).await.expect(200);
    let foreign = auth(&cluster, 1, "register", &json!({ "username": "eve", "password": PASSWORD })).await.expect(201);
    let foreign = json!({ "device_token": foreign["device_token"] });
    login(&cluster, "ann", PASSWORD, foreign).await.expect_problem(429, "rate_limited");

    for _ in 0..4 {
        forgot(&cluster, "ann").await;
        reset(&cluster, "ann", "0000-0000-0000").await.expect_problem(403, "invalid_code");
    }
    let _ = reset(&cluster, "ann", &mailed_code(&cluster, address, 2)).await.expect(204);
    let _ = login(&cluster, "ann", NEW_PASSWORD, json!({})).await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_signed_in_user_has_limits_that_strangers_cannot_use_up() {
    let cluster = limited(12);
    let made = auth(&cluster, 1, "register", &json!({ "username": "ann", "password": PASSWORD })).await.expect(201);
    let (ann, ben) = (device_of(&cluster, 1, &made), register(&cluster, "ben", None).await);
    exhaust(&cluster, &ann.user, &json!({})).await;
    let _ = change_password(&ann, PASSWORD).await.expect(204);

    for (number, status) in [401, 401, 401, 429].into_iter().enumerate() {
        assert_eq!(change_email(&ben, &format!("{number}@example.com"), "a wrong guess").await.status, status);
    }

    while login(&cluster, &username("nobody"), PASSWORD, json!({})).await.status == 401 {}
    let _ = auth(&cluster, 1, "refresh", &json!({ "refresh_token": made["refresh_token"] })).await.expect(200);
    let leave = json!({ "password": NEW_PASSWORD }).to_string();
    let left = ann.try_call(http::Method::DELETE, "/v1/users/me", &[("content-type", "application/json")], leave).await;
    let _ = left.unwrap().expect(204);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_terminal_verifies_an_address_and_signs_in_while_a_stranger_guesses() {
    let cluster = limited(0);
    let (server, data) = (format!("http://{}", cluster.client_addr(1)), cluster.directory().join("terminal"));
    let run = |arguments: &[&str]| {
        let mut command = Command::new(binary::messenger());
        command.args(["login", "ann", "--server", &server, "--data"]).arg(&data).args(arguments);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(PASSWORD.as_bytes()).unwrap();
        let output = child.wait_with_output().unwrap();
        assert!(output.status.success(), "{arguments:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    assert!(run(&["--register", "--email", "ann@example.com"]).contains("--verify CODE"));
    while login(&cluster, "ann", "a wrong guess", json!({ "device_id": "terminal" })).await.status == 401 {}
    assert!(run(&["--verify", &mailed_code(&cluster, "ann@example.com", 1)]).contains("is verified"));
}
