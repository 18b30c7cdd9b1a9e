//! Administration through the client API: who may call it, invites, roles and the audit log.

use http::Method;
use messenger_tests::accounts::{PASSWORD, auth, device_of, register, username};
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::described::Described;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::{Answer, Http, form};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

/// The surface tests cover these routes across nodes.
const SIZE: Size = Size { nodes: 1, shards: 4 };
const INVITES: &str = "/v1/admin/invites";

/// Runs an operator command, and returns its output.
pub fn operate(cluster: &Cluster, arguments: &[&str]) -> String {
    let address = format!("http://{}", cluster.admin_addr(1));
    let output = cluster.messenger(&[arguments, &["--admin", address.as_str()]].concat());
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// Registers an account with a role. Its token was issued before it had the role.
pub async fn with_role(cluster: &Cluster, role: &str) -> Device {
    let name = username("staff");
    let device = register(cluster, &name, None).await;
    operate(cluster, &["user", "role", &name, role]);
    device
}

async fn join(cluster: &Cluster, name: &str, invite: &Value) -> Answer {
    auth(cluster, 1, "register", &json!({"username": name, "password": PASSWORD, "invitation": invite["code"]})).await
}

async fn set_role(admin: &Device, user: &str, role: &str) -> Answer {
    admin.put(&format!("/v1/admin/users/{user}/role"), &json!({"role": role})).await
}

/// The access token of an app that acts on its own behalf.
pub async fn app_token(cluster: &Cluster) -> String {
    let http = Http::new(cluster.admin_addr(1));
    let (operator, app) = (bearer("dana"), json!({"name": "Sync", "scopes": ["chat.read", "chat.write"]}));
    let headers = [("authorization", operator.as_str()), ("content-type", "application/json")];
    let app =
        http.request(Method::POST, "/admin/apps", &headers, app.to_string()).await.expect("a response").expect(200);
    let (id, secret) = (text(&app, "client_id"), text(&app, "client_secret"));
    let fields = form(&[("grant_type", "client_credentials"), ("client_id", &id), ("client_secret", &secret)]);
    let (http, headers) = (Http::new(cluster.client_addr(1)), [("content-type", "application/x-www-form-urlencoded")]);
    let tokens = http.request(Method::POST, "/oauth/token", &headers, fields).await.expect("a response").expect(200);
    text(&tokens, "access_token")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_admin_route_rejects_every_other_kind_of_caller() {
    const FOR_MODERATORS: [&str; 5] = [
        "GET /v1/admin",
        "GET /v1/admin/users",
        "GET /v1/admin/users/{user_id}",
        "GET /v1/admin/reports/{user_id}/{report_id}/context",
        "GET /v1/admin/reports/{user_id}/{report_id}/files/{asset_id}",
    ];
    let cluster = Cluster::start(SIZE);
    let (admin, former) = (with_role(&cluster, "admin").await, with_role(&cluster, "admin").await);
    let (moderator, suspended) = (with_role(&cluster, "moderator").await, with_role(&cluster, "admin").await);
    let _ = set_role(&admin, &former.user, "user").await.expect(204);
    operate(&cluster, &["user", "suspend", &suspended.user]);
    let member = register(&cluster, &username("ann"), None).await;
    let thread = member.group("Plans", &[&admin.user]).await;
    let bearing = |token: String| Device::new(cluster.client_addr(1), &admin.user, "other", token);
    let key = async |scopes: Value| {
        let created = admin.post("/v1/admin/keys", &[], &json!({"user_id": admin.user, "scopes": scopes})).await;
        bearing(text(&created.expect(201), "key"))
    };
    let callers = [
        (bearing("none".into()), 401, "unauthenticated"),
        (cluster.device(1, &unique("stranger"), "phone"), 403, "forbidden"),
        (member.at(cluster.client_addr(1)), 403, "forbidden"),
        (former, 403, "forbidden"),
        (suspended, 401, "suspended"),
        (key(json!(["chat.read"])).await, 403, "missing_scope"),
        (key(json!(["chat.read", "chat.write", "webhooks"])).await, 403, "missing_scope"),
        (bearing(app_token(&cluster).await), 403, "missing_scope"),
        (bearing(cluster.key().token_for(&admin.user, "other", "chat.read")), 403, "missing_scope"),
        (bearing(cluster.key().token_for(&admin.user, "other", "chat.write")), 403, "missing_scope"),
    ];
    let robot = key(json!(["chat.read", "chat.write", "moderation"])).await;
    let described = Described::of(cluster.client_addr(1)).await;
    let operations: Vec<_> = described.operations().iter().filter(|it| it.path.starts_with("/v1/admin")).collect();
    assert!(operations.len() >= 20);
    for operation in operations {
        let name = format!("{} {}", operation.method, operation.path);
        let path =
            operation.path.replace("{user_id}", &member.user).replace("{thread_id}", &thread).replace(['{', '}'], "");
        let body = operation.example.as_ref().map(Value::to_string).unwrap_or_default();
        let call = async |caller: &Device| {
            let headers = [("content-type", "application/json")];
            caller.try_call(operation.method.clone(), &path, &headers, body.clone()).await.expect("a response")
        };
        for (caller, status, code) in &callers {
            let answer = call(caller).await;
            // A write of a suspended user can be rejected for its role first.
            if *code != "suspended" || answer.json()["code"] != "forbidden" {
                assert_eq!((answer.status.as_u16(), &answer.json()["code"]), (*status, &json!(code)), "{name}");
            }
        }
        let is_allowed = FOR_MODERATORS.contains(&name.as_str()) || name.ends_with("/resolution");
        assert_eq!(call(&moderator).await.status != 403, is_allowed, "{name}");
        assert_eq!(call(&robot).await.status != 403, name.ends_with("/resolution"), "{name}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_admin_invites_people_into_a_closed_cluster() {
    let cluster = Cluster::start(SIZE);
    assert!(cluster.dev_output().contains("user create admin --role admin --url http://"), "{}", cluster.dev_output());
    let config = std::fs::read_to_string(cluster.config(1)).expect("the configuration exists");
    std::fs::write(cluster.config(1), config.replace("\"open\"", "\"closed\"")).expect("it is writable");
    cluster.kill(1);
    cluster.restart(1);
    cluster.wait_ready();
    join(&cluster, "eve", &Value::Null).await.expect_problem(403, "registration_closed");

    let link = operate(&cluster, &["user", "create", "admin", "--role", "admin", "--url", "https://chat.example"]);
    let code = link.split_once("/#code=").and_then(|(_, rest)| rest.strip_suffix("&for=admin")).expect(&link);
    let reset = json!({"username": "admin", "code": code, "new_password": PASSWORD});
    let _ = auth(&cluster, 1, "password/reset", &reset).await.expect(204);
    let signed_in = auth(&cluster, 1, "login", &json!({"username": "admin", "password": PASSWORD})).await.expect(200);
    let admin = device_of(&cluster, 1, &signed_in);

    // A taken name does not cost a use, and a retry does not cost a second one.
    let invite = admin.post(INVITES, &[], &json!({"max_uses": 2})).await.expect(201);
    join(&cluster, "admin", &invite).await.expect_problem(409, "username_taken");
    let _ = join(&cluster, "ann", &invite).await.expect(201);
    let (stranger, key) = (Device::new(cluster.client_addr(1), "ben", "phone", String::new()), unique("key"));
    let ben = json!({"username": "ben", "password": PASSWORD, "invitation": invite["code"]});
    for _ in 0..2 {
        let _ = stranger.post("/v1/auth/register", &[("idempotency-key", key.as_str())], &ben).await.expect(201);
    }
    join(&cluster, "cy", &invite).await.expect_problem(403, "invalid_invitation");
    let listed = &admin.get(INVITES).await.expect(200)["invites"][0];
    assert_eq!((&listed["uses"], &listed["active"], &listed["code"]), (&json!(2), &json!(false), &Value::Null));

    let revoked = admin.post(INVITES, &[], &json!({})).await.expect(201);
    let _ = admin.delete(&format!("{INVITES}/me/{}", text(&revoked, "id"))).await.expect(204);
    join(&cluster, "cy", &revoked).await.expect_problem(403, "invalid_invitation");

    let project = admin.group("project", &["somebody"]).await;
    let for_guest = admin.post(INVITES, &[], &json!({"guest": {"thread_ids": [project]}})).await.expect(201);
    let gus = device_of(&cluster, 1, &join(&cluster, "gus", &for_guest).await.expect(201));
    assert_eq!(admin.get(&format!("/v1/admin/users/{}", gus.user)).await.expect(200)["is_guest"], true);

    let by_mail = json!({"email": "di@example.org", "origin": "https://chat.example", "role": "moderator"});
    let _ = admin.post(INVITES, &[], &by_mail).await.expect(201);
    // `messenger dev` exited with its only node, so the mail stays in the directory.
    let mail = eventually("the invite is mailed", async || {
        let mut paths = std::fs::read_dir(cluster.data().join("mail")).ok()?.flatten().map(|entry| entry.path());
        std::fs::read_to_string(paths.find(|path| path.extension().is_some_and(|extension| extension == "txt"))?).ok()
    })
    .await;
    let code = mail.split_once("https://chat.example/#join=").and_then(|(_, rest)| rest.lines().next()).expect(&mail);
    let di = device_of(&cluster, 1, &join(&cluster, "di", &json!({"code": code})).await.expect(201));
    assert!(
        !admin.get(INVITES).await.expect(200).to_string().contains("di@example.org"),
        "a used invite keeps no address"
    );
    let account = di.get("/v1/admin/users/me").await.expect(200);
    assert_eq!((&account["role"], &account["email_verified"]), (&json!("moderator"), &json!(true)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_registrations_do_not_exceed_the_use_limit() {
    let cluster = Cluster::start(SIZE);
    let invite = with_role(&cluster, "admin").await.post(INVITES, &[], &json!({})).await.expect(201);
    let [a, b, c] = ["a", "b", "c"].map(username);
    let answers = tokio::join!(join(&cluster, &a, &invite), join(&cluster, &b, &invite), join(&cluster, &c, &invite));
    let mut statuses = [answers.0, answers.1, answers.2].map(|answer| answer.status.as_u16());
    statuses.sort_unstable();
    assert_eq!(statuses, [201, 403, 403]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn admins_cannot_remove_the_last_admin() {
    let cluster = Cluster::start(SIZE);
    let (ann, ben) = (with_role(&cluster, "admin").await, with_role(&cluster, "admin").await);
    set_role(&ann, "me", "user").await.expect_problem(403, "forbidden");
    for user in [&ann.user, &ben.user] {
        ann.delete(&format!("/v1/admin/users/{user}")).await.expect_problem(403, "forbidden");
        ann.put(&format!("/v1/moderation/suspensions/{user}"), &json!({})).await.expect_problem(403, "forbidden");
    }
    for _ in 0..5 {
        tokio::join!(set_role(&ann, &ben.user, "user"), set_role(&ben, &ann.user, "user"));
        let (left, other) = if ann.get("/v1/admin").await.status == 200 { (&ann, &ben) } else { (&ben, &ann) };
        let _ = set_role(left, &other.user, "admin").await.expect(204);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn actions_and_reads_are_audited_without_secrets() {
    let cluster = Cluster::start(SIZE);
    let (admin, ann) = (with_role(&cluster, "admin").await, register(&cluster, &username("ann"), None).await);
    let _ = set_role(&admin, &ann.user, "moderator").await.expect(204);
    let _ = admin.get(&format!("/v1/admin/users/{}", ann.user)).await.expect(200);
    let invite = admin.post(INVITES, &[], &json!({})).await.expect(201);
    let (http, operator) = (Http::new(cluster.admin_addr(1)), bearer("dana"));
    let path = format!("/admin/audit?user={}&page_size=100", admin.user);
    let records = eventually("the records are written", async || {
        let page = http.request(Method::GET, &path, &[("authorization", operator.as_str())], "").await.ok()?.json();
        let is_admin = |record: &&Value| record["route"].as_str().is_some_and(|route| route.starts_with("/v1/admin/"));
        let records: Vec<Value> = page["records"].as_array()?.iter().filter(is_admin).cloned().collect();
        (records.len() == 3).then_some(records)
    })
    .await;
    assert_eq!((&records[0]["detail"], &records[0]["target_user"]), (&json!("role=moderator"), &json!(ann.user)));
    assert_eq!((&records[1]["method"], &records[1]["user"]), (&json!("GET"), &json!(admin.user)));
    assert!(text(&records[2], "detail").contains(&text(&invite, "id")));
    assert!(!json!(records).to_string().contains(&text(&invite, "code")));
}
