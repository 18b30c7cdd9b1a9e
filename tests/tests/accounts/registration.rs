//! Tests of accounts: registration, signing in and out, refresh tokens, passwords; through all nodes of a cluster.

use http::Method;
use messenger_tests::cluster::{Cluster, Endpoints, Size};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::{Answer, Http};
use messenger_tests::wait;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

const PASSWORD: &str = "correct horse battery";

/// A short name that no other test uses.
fn name(name: &str) -> String {
    unique(name)[..name.len() + 12].to_owned()
}

async fn post_as(http: &Http, headers: &[(&str, &str)], path: &str, body: &Value) -> Answer {
    let headers = [&[("content-type", "application/json")], headers].concat();
    http.request(Method::POST, path, &headers, body.to_string()).await.expect("it answers")
}

async fn post(http: &Http, path: &str, body: &Value) -> Answer {
    post_as(http, &[], path, body).await
}

async fn register(http: &Http, username: &str) -> Value {
    post(http, "/v1/auth/register", &json!({ "username": username, "password": PASSWORD })).await.expect(201)
}

async fn login(http: &Http, username: &str, password: &str) -> Answer {
    post(http, "/v1/auth/login", &json!({ "username": username, "password": password })).await
}

async fn refresh(http: &Http, signed_in: &Value) -> Answer {
    post(http, "/v1/auth/refresh", &json!({ "refresh_token": signed_in["refresh_token"] })).await
}

/// The device that signed in, at a node.
fn device(endpoints: &Endpoints, node: u16, signed_in: &Value) -> Device {
    let (user, token) = (text(&signed_in["user"], "user_id"), text(signed_in, "access_token"));
    Device::new(endpoints.client_addr(node), &user, &text(signed_in, "device_id"), token)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_people_register_and_write_to_each_other_through_any_node() {
    let cluster = Cluster::shared();
    let http = |node| Http::new(cluster.client_addr(node));
    let (ann, ben) = (name("Ann"), name("ben"));
    let made = register(&http(1), &format!(" {ann}\n")).await;
    assert_eq!((&made["user"]["username"], &made["expires_in"]), (&json!(ann), &json!(900)));
    let ben = device(&cluster, 2, &register(&http(2), &ben).await);
    // Capitals and spaces around a name make no difference, nor does a pasted line end.
    let again = login(&http(3), &format!("{} ", ann.to_uppercase()), &format!("{PASSWORD}\n")).await.expect(200);
    assert_eq!(again["user"]["user_id"], made["user"]["user_id"]);
    let ann = device(&cluster, 3, &again);
    let thread = ann.one_to_one(&ben.user).await;
    let sent = ann.send(&thread, "hello").await;
    assert_eq!(ben.history(&thread).await[0]["id"], sent["id"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unknown_name_and_a_wrong_password_are_answered_alike() {
    let cluster = Cluster::shared();
    let http = Http::new(cluster.client_addr(1));
    let ann = name("ann");
    register(&http, &ann).await;
    let mut details = BTreeSet::new();
    for (username, password) in [(ann.as_str(), "another password"), (&name("eve"), PASSWORD)] {
        let problem = login(&http, username, password).await.expect_problem(401, "wrong_credentials");
        details.insert(text(&problem, "detail"));
    }
    assert_eq!(details.len(), 1, "{details:?}");
    post(&http, "/v1/auth/login", &json!({ "password": PASSWORD })).await.expect_problem(400, "invalid_request");
    for (body, field) in [
        (json!({ "username": "a b", "password": PASSWORD }), "username"),
        (json!({ "username": name("x"), "password": "short" }), "password"),
        (json!({ "username": name("x"), "password": PASSWORD, "email": "nobody" }), "email"),
    ] {
        let problem = post(&http, "/v1/auth/register", &body).await.expect_problem(400, "invalid_request");
        assert_eq!(problem["errors"][0]["field"], field);
        assert!(!problem.to_string().contains("short"), "{problem}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refresh_token_that_is_used_twice_signs_its_device_out_on_every_node() {
    let cluster = Cluster::shared();
    let http = |node| Http::new(cluster.client_addr(node));
    let first = register(&http(1), &name("ann")).await;
    let second = refresh(&http(2), &first).await.expect(200);
    // Its answer was lost: the same one comes again.
    assert_eq!(refresh(&http(3), &first).await.expect(200)["refresh_token"], second["refresh_token"]);
    let third = refresh(&http(1), &second).await.expect(200);
    let mut socket = device(&cluster, 3, &third).connect().await;
    refresh(&http(2), &first).await.expect_problem(401, "invalid_refresh_token");
    assert_eq!(socket.closed_within(Duration::from_secs(5)).await, Some(4401));
    refresh(&http(1), &third).await.expect_problem(401, "invalid_refresh_token");
    for node in 1..=3 {
        device(&cluster, node, &third).get("/v1/threads").await.expect_problem(401, "device_revoked");
    }
    post(&http(1), "/v1/auth/refresh", &json!({ "refresh_token": "mrt_x" }))
        .await
        .expect_problem(401, "invalid_refresh_token");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn devices_are_listed_and_signed_out_and_may_come_back() {
    let cluster = Cluster::shared();
    let http = Http::new(cluster.client_addr(1));
    let ann = name("ann");
    let desk = register(&http, &ann).await;
    let phone = json!({ "username": ann, "password": PASSWORD, "device_id": "phone", "device_type": "mobile", "platform": "ios" });
    let phone = post(&http, "/v1/auth/login", &phone).await.expect(200);
    let desk = device(&cluster, 2, &desk);
    let listed = desk.get("/v1/users/me/sessions").await.expect(200);
    let listed = listed["sessions"].as_array().expect("a list").clone();
    assert_eq!(listed.len(), 2);
    let of_phone = listed.iter().find(|session| session["device_id"] == "phone").expect("it is listed");
    assert_eq!((&of_phone["platform"], &of_phone["current"]), (&json!("ios"), &json!(false)));
    assert_eq!(desk.delete("/v1/users/me/sessions/phone").await.status, 204);
    device(&cluster, 3, &phone).get("/v1/threads").await.expect_problem(401, "device_revoked");
    refresh(&http, &phone).await.expect_problem(401, "invalid_refresh_token");
    let back = json!({ "username": ann, "password": PASSWORD, "device_id": "phone" });
    let back = post(&http, "/v1/auth/login", &back).await.expect(200);
    let _ = device(&cluster, 3, &back).get("/v1/threads").await.expect(200);
    assert_eq!(desk.post("/v1/auth/logout", &[], &json!({})).await.status, 204);
    desk.get("/v1/threads").await.expect_problem(401, "device_revoked");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_password_signs_all_other_devices_out() {
    let cluster = Cluster::shared();
    let http = Http::new(cluster.client_addr(1));
    let ann = name("ann");
    let desk = device(&cluster, 1, &register(&http, &ann).await);
    let phone = device(&cluster, 2, &login(&http, &ann, PASSWORD).await.expect(200));
    let change = |current: &str| json!({ "current_password": current, "new_password": "staple battery horse" });
    desk.post("/v1/auth/password", &[], &change("guessed it?")).await.expect_problem(401, "wrong_credentials");
    assert_eq!(desk.post("/v1/auth/password", &[], &change(PASSWORD)).await.status, 204);
    phone.get("/v1/threads").await.expect_problem(401, "device_revoked");
    let _ = desk.get("/v1/threads").await.expect(200);
    login(&http, &ann, PASSWORD).await.expect_problem(401, "wrong_credentials");
    let _ = login(&http, &ann, "staple battery horse").await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_repeated_registration_is_the_same_one_for_who_knows_the_password() {
    let cluster = Cluster::shared();
    let http = Http::new(cluster.client_addr(1));
    let body = |password: &str| json!({ "username": "", "password": password });
    let (ann, key) = (name("ann"), unique("key"));
    let register = async |password: &str| {
        let mut body = body(password);
        body["username"] = json!(ann);
        post_as(&http, &[("idempotency-key", key.as_str())], "/v1/auth/register", &body).await
    };
    let first = register(PASSWORD).await.expect(201);
    assert_eq!(register(PASSWORD).await.expect(201)["user"], first["user"]);
    register("somebody else's").await.expect_problem(422, "idempotency_key_reused");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operators_name_people_by_username_address_or_id_and_are_told_whom_they_meant() {
    let cluster = Cluster::shared();
    let http = Http::new(cluster.client_addr(1));
    let (ann, nobody, admin) = (name("ann"), name("nobody"), format!("http://{}", cluster.admin_addr(2)));
    let email = format!("{ann}@example.com");
    let account = json!({ "username": ann, "password": PASSWORD, "email": email });
    let id = text(&post(&http, "/v1/auth/register", &account).await.expect(201)["user"], "user_id");
    let run = |arguments: &[&str]| {
        let output = cluster.messenger(&[arguments, &["--admin", &admin]].concat());
        let [said, told] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).expect("text"));
        (output.status.code(), said, told)
    };
    // Nobody else is meant by the id, whatever they call themselves.
    register(&http, &id).await;
    let both = format!("{ann} ({id})");
    for named in [&ann, &email, &id] {
        let (_, said, told) = run(&["user", "suspend", named]);
        assert!(
            said.starts_with(&format!("{both} has been suspended since ")) && said.lines().count() == 1,
            "{said}{told}"
        );
        login(&http, &ann, PASSWORD).await.expect_problem(401, "suspended");
        assert_eq!(run(&["user", "unsuspend", named]).1, format!("{both} is not suspended\n"));
        assert_eq!(run(&["user", "role", named, "moderator"]).1, format!("{both} now has the role moderator\n"));
        let (status, _, told) = run(&["user", "reset", named]);
        assert!(status == Some(0) && told.contains(&both), "{told}");
        let (status, _, told) = run(&["key", "create", "--scopes", "chat.write", "--user", named]);
        assert!(status == Some(0) && told.contains(&both), "{told}");
    }
    assert_eq!(run(&["key", "list"]).1.matches(&both).count(), 3);
    wait::eventually("the log names her", async || run(&["audit", "--user", &ann]).1.contains(&both).then_some(()))
        .await;

    let commands: [&[&str]; 5] = [
        &["user", "suspend"],
        &["user", "show"],
        &["user", "delete"],
        &["user", "reset"],
        &["key", "create", "--scopes", "chat.read", "--user"],
    ];
    for command in commands {
        let (status, said, told) = run(&[command, &[&nobody]].concat());
        assert!(status == Some(2) && told.contains(&format!("there is no account {nobody}")), "{said}{told}");
    }
    // An account's name may be the id of somebody who signs in elsewhere, who is not to hide behind it.
    let outsider = Device::new(cluster.client_addr(1), &ann, "phone", cluster.key().token(&ann, "phone"));
    let _ = outsider.get("/v1/threads").await.expect(200);
    let (_, said, told) = run(&["user", "show", &ann]);
    assert!(
        said == format!("{ann} is not suspended\n") && told.contains(&format!("for {both}, use --id {id}")),
        "{told}"
    );
    assert_eq!(run(&["user", "show", "--id", &id]).1, format!("{id} is not suspended\n"));
    let (status, _, told) = run(&["user", "delete", &ann]);
    assert!(status == Some(2) && told.contains(&format!("{ann} matches both {ann} and {both}")), "{told}");
    assert_eq!(run(&["user", "role", &ann, "user"]).1, format!("{both} now has the role user\n"));
}

/// Many want one name at once while a node dies: one of them has it, and nobody's half-made account keeps a name.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_many_who_want_a_name_one_gets_it_while_a_node_dies() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 4 });
    for round in 0..3 {
        let names: Vec<String> = (0..6).map(|number| name(&format!("n{round}{number}"))).collect();
        let tries = names.iter().flat_map(|name| (1..=3).map(move |node| (name, node)));
        let tries = tries.map(|(name, node)| {
            let http = Http::new(cluster.client_addr(node));
            let body = json!({ "username": name, "password": PASSWORD });
            async move {
                let headers = [("content-type", "application/json")];
                let answer = http.request(Method::POST, "/v1/auth/register", &headers, body.to_string()).await;
                answer.ok().map(|answer| (name.clone(), answer.status.as_u16()))
            }
        });
        let tries = futures_util::future::join_all(tries);
        let killed = async {
            if round == 1 {
                cluster.kill(3);
            }
        };
        let (answers, ()) = tokio::join!(tries, killed);
        for name in &names {
            let made = answers.iter().flatten().filter(|(of, status)| of == name && *status == 201).count();
            assert!(made <= 1, "{name} was given to {made}");
            // Who was told nothing tries again: the name is there, or free.
            let http = Http::new(cluster.client_addr(1));
            wait::eventually("the name is somebody's", async || {
                let body = json!({ "username": name, "password": PASSWORD });
                let status = post(&http, "/v1/auth/register", &body).await.status.as_u16();
                let known = login(&http, name, PASSWORD).await.status.as_u16();
                ((status == 201 || status == 409) && known == 200).then_some(())
            })
            .await;
        }
    }
}
