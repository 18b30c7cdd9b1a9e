//! Tests of programs that use the API: by keys of their own, and for other users.

use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, text_of, unique};
use messenger_tests::http::{Answer, form};
use messenger_tests::wait;
use serde_json::{Value, json};
use std::time::Duration;

/// What an operator's command prints.
fn command(cluster: &Cluster, arguments: &[&str]) -> String {
    let admin = format!("http://{}", cluster.admin_addr(1));
    let said = cluster.messenger(&[arguments, &["--admin", &admin]].concat());
    assert!(said.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&said.stderr));
    String::from_utf8(said.stdout).expect("text").trim().to_owned()
}

/// A key of a user's who need not be there yet, of these options.
fn key(cluster: &Cluster, user: &str, options: &[&str]) -> String {
    command(cluster, &[&["key", "create", "--id", user], options].concat())
}

fn bearing(cluster: &Cluster, node: u16, user: &str, key: &str) -> Device {
    Device::new(cluster.client_addr(node), user, "key", key.to_owned())
}

/// The row of a key in the operators' list.
fn listed(cluster: &Cluster, user: &str) -> Value {
    let all = command(cluster, &["key", "list", "--output", "json"]);
    let rows = all.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    rows.into_iter().find(|row| row["user_id"] == user).expect("the key is listed")
}

const BOTH: [&str; 2] = ["--scopes", "chat.read,chat.write"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bot_writes_and_listens_by_its_key_through_any_node() {
    let cluster = Cluster::shared();
    let (name, alice) = (unique("bot")[..14].to_owned(), unique("alice"));
    let bot = command(&cluster, &["user", "create", &name, "--name", "Helper", "--bot"]);
    let key = command(&cluster, &[&["key", "create", "--user", &name], &BOTH[..]].concat());
    assert!(key.starts_with("mk_"), "{key}");
    let alice = Device::new(cluster.client_addr(1), &alice, "phone", cluster.key().token(&alice, "phone"));
    let thread = bearing(&cluster, 1, &bot, &key).one_to_one(&alice.user).await;
    for node in 1..=3 {
        let by = bearing(&cluster, node, &bot, &key);
        let _ = by.try_send(&thread, &unique("k"), node.into(), "hi").await.unwrap().expect(202);
    }
    assert_eq!(alice.history(&thread).await.len(), 3);
    assert_eq!(alice.get(&format!("/v1/users/{bot}")).await.expect(200)["display_name"], "Helper");
    let device = text(&listed(&cluster, &bot), "device_id");
    let listening = Device::new(cluster.client_addr(2), &bot, &device, key.clone());
    let mut socket = listening.connect().await;
    alice.send(&thread, "hello bot").await;
    let _heard = socket.next_where("msg", |frame| text_of(frame) == "hello bot").await;
    wait::eventually("its use is noted", async || listed(&cluster, &bot)["last_used_at"].is_string().then_some(()))
        .await;
    command(&cluster, &["key", "revoke", &key]);
    for node in 1..=3 {
        bearing(&cluster, node, &bot, &key).get("/v1/threads").await.expect_problem(401, "device_revoked");
    }
    assert_eq!(socket.closed_within(Duration::from_secs(5)).await, Some(4401));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_key_is_good_for_what_it_was_made_for_and_no_more() {
    let cluster = Cluster::shared();
    let user = unique("bot");
    let with = |options: &[&str]| bearing(&cluster, 2, &user, &key(&cluster, &user, options));
    let group = json!({ "type": "GROUP", "participants": ["x"] });
    let reader = with(&["--scopes", "chat.read"]);
    let _ = reader.get("/v1/threads").await.expect(200);
    reader.post("/v1/threads", &[], &group).await.expect_problem(403, "missing_scope");
    let elsewhere = with(&[&BOTH[..], &["--cidr", "10.0.0.0/8,fd00::/8"]].concat());
    let problem = elsewhere.get("/v1/threads").await.expect_problem(401, "unauthenticated");
    assert!(text(&problem, "detail").contains("address"), "{problem}");
    // What a client says of its address itself counts for nothing.
    let headers = [("x-forwarded-for", "10.0.0.1"), ("forwarded", "for=10.0.0.1")];
    let lying = elsewhere.try_call(Method::GET, "/v1/threads", &headers, "").await.unwrap();
    lying.expect_problem(401, "unauthenticated");
    let here = with(&[&BOTH[..], &["--cidr", "127.0.0.1"]].concat());
    let _ = here.get("/v1/threads").await.expect(200);
    for path in ["/v1/users/me/keys", "/v1/users/me/sessions"] {
        here.get(path).await.expect_problem(403, "missing_scope");
    }
    here.delete("/v1/users/me/devices/phone").await.expect_problem(403, "missing_scope");
    here.patch("/v1/users/me", &json!({ "username": "root" })).await.expect_problem(403, "missing_scope");
    let _ = here.patch("/v1/users/me", &json!({ "display_name": "Helper" })).await.expect(200);
    let short = with(&[&BOTH[..], &["--expires", "1s"]].concat());
    wait::eventually("the key has run out", async || {
        let answer = short.get("/v1/threads").await;
        (answer.status != 200).then(|| answer.expect_problem(401, "token_expired"))
    })
    .await;
    let mut other = here.token.clone();
    let at = other.len() - 2;
    let different = if other.as_bytes()[at] == b'A' { "B" } else { "A" };
    other.replace_range(at..=at, different);
    for wrong in [other.as_str(), "mk_", "mk_x"] {
        bearing(&cluster, 1, &user, wrong).get("/v1/threads").await.expect_problem(401, "unauthenticated");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn users_see_their_keys_and_revoke_them() {
    let cluster = Cluster::shared();
    let user = unique("alice");
    let bot = bearing(&cluster, 3, &user, &key(&cluster, &user, &[&BOTH[..], &["--name", "deploys"]].concat()));
    let _ = bot.get("/v1/threads").await.expect(200);
    let phone = Device::new(cluster.client_addr(1), &user, "phone", cluster.key().token(&user, "phone"));
    let keys = phone.get("/v1/users/me/keys").await.expect(200);
    assert_eq!((&keys["keys"][0]["name"], &keys["keys"][1]), (&json!("deploys"), &Value::Null), "{keys}");
    assert!(!keys.to_string().contains("hash"), "{keys}");
    let id = text(&keys["keys"][0], "device_id");
    let _ = phone.delete(&format!("/v1/users/me/keys/{id}")).await.expect(204);
    bot.get("/v1/threads").await.expect_problem(401, "device_revoked");
    assert_eq!(phone.get("/v1/users/me/keys").await.expect(200), json!({ "keys": [] }));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_back_end_acts_for_users_and_the_audit_log_names_both() {
    let cluster = Cluster::shared();
    let (back_end, alice, bob) = (unique("backend"), unique("alice"), unique("bob"));
    let acts = key(&cluster, &back_end, &["--scopes", "chat.read,chat.write,act"]);
    let acting = bearing(&cluster, 1, &back_end, &acts);
    let call = async |by: &Device, user: &str, body: &Value| -> Answer {
        let headers = [("messenger-user", user), ("content-type", "application/json")];
        by.try_call(Method::POST, "/v1/threads", &headers, body.to_string()).await.expect("an answer")
    };
    let with_bob = json!({ "type": "1_TO_1", "participants": [bob] });
    let thread = call(&acting, &alice, &with_bob).await.expect(201);
    assert_eq!(thread["created_by"], json!(alice), "{thread}");
    call(&acting, "no user", &with_bob).await.expect_problem(401, "unauthenticated");
    let plain = bearing(&cluster, 1, &back_end, &key(&cluster, &back_end, &BOTH));
    call(&plain, &alice, &with_bob).await.expect_problem(403, "missing_scope");
    let phone = Device::new(cluster.client_addr(1), &bob, "phone", cluster.key().token(&bob, "phone"));
    call(&phone, &alice, &with_bob).await.expect_problem(403, "missing_scope");
    let record = wait::eventually("it is recorded", async || {
        let records = command(&cluster, &["audit", "--user", &alice, "--output", "json"]);
        records.lines().next().map(|line| serde_json::from_str::<Value>(line).expect("JSON"))
    });
    assert_eq!(record.await["acted_by"], json!(back_end));
    command(&cluster, &["user", "suspend", &back_end]);
    call(&acting, &alice, &with_bob).await.expect_problem(401, "suspended");
}

/// The example of RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
const PASSWORD: &str = "correct horse battery";
const REDIRECT_URI: &str = "http://127.0.0.1:4711/back";

/// A parameter of the address that somebody is sent to.
fn sent_with(answer: &Answer, name: &str) -> Option<String> {
    assert_eq!(answer.status, 303, "{}", String::from_utf8_lossy(&answer.body));
    let location = answer.header("location").expect("it leads somewhere");
    let query = location.strip_prefix(&format!("{REDIRECT_URI}?")).unwrap_or_else(|| panic!("it leads to {location}"));
    let mut pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    pairs.find(|(param, _)| *param == name).map(|(_, value)| value.to_owned())
}

/// An app of a third party's, and somebody with an account.
struct Scene {
    cluster: std::sync::Arc<Cluster>,
    client_id: String,
    secret: Option<String>,
    person: Device,
    username: String,
}

impl Scene {
    async fn start(options: &[&str]) -> Self {
        let cluster = Cluster::shared();
        let made = command(&cluster, &[&["app", "create", "<b>Cal</b>", "--scopes", "chat.read"], options].concat());
        let mut lines = made.lines().map(str::to_owned);
        let (client_id, secret) = (lines.next().expect("an id"), lines.next());
        let username = unique("ann")[..15].to_owned();
        let stranger = bearing(&cluster, 1, "nobody", "");
        let account = json!({ "username": username, "password": PASSWORD });
        let made = stranger.post("/v1/auth/register", &[], &account).await.expect(201);
        let (user, token) = (text(&made["user"], "user_id"), text(&made, "access_token"));
        let person = Device::new(cluster.client_addr(1), &user, "phone", token);
        Self { cluster, client_id, secret, person, username }
    }

    async fn post(&self, node: u16, path: &str, headers: &[(&str, &str)], fields: &[(&str, &str)]) -> Answer {
        let kind = ("content-type", "application/x-www-form-urlencoded");
        let http = bearing(&self.cluster, node, "nobody", "").http;
        http.request(Method::POST, path, &[&[kind], headers].concat(), form(fields)).await.expect("an answer")
    }

    /// Where the app sends people.
    fn page(&self) -> String {
        let query = form(&[
            ("response_type", "code"),
            ("client_id", &self.client_id),
            ("redirect_uri", REDIRECT_URI),
            ("state", "its own"),
            ("code_challenge", CHALLENGE),
            ("code_challenge_method", "S256"),
        ]);
        format!("/oauth/authorize?{query}")
    }

    /// The person says so on the page.
    async fn say(&self, decision: &str, password: &str) -> Answer {
        let fields = [("username", self.username.as_str()), ("password", password), ("decision", decision)];
        self.post(2, &self.page(), &[("sec-fetch-site", "same-origin")], &fields).await
    }

    /// The app asks for tokens.
    async fn token(&self, node: u16, fields: &[(&str, &str)]) -> Answer {
        let mut own = vec![("client_id", self.client_id.as_str())];
        own.extend(self.secret.as_deref().map(|secret| ("client_secret", secret)));
        self.post(node, "/oauth/token", &[], &[own.as_slice(), fields].concat()).await
    }

    async fn redeem(&self, node: u16, code: &str, verifier: &str) -> Answer {
        let fields = [("grant_type", "authorization_code"), ("code", code), ("code_verifier", verifier)];
        self.token(node, &[&fields[..], &[("redirect_uri", REDIRECT_URI)]].concat()).await
    }

    fn bearing(&self, node: u16, tokens: &Value) -> Device {
        bearing(&self.cluster, node, &self.person.user, &text(tokens, "access_token"))
    }
}

/// Checks that an app is refused as RFC 6749 has it.
#[track_caller]
fn refused(answer: &Answer, error: &str) {
    assert_eq!(answer.expect(400)["error"], error);
    assert_eq!(
        (answer.header("content-type"), answer.header("cache-control")),
        (Some("application/json"), Some("no-store"))
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_person_lets_an_app_in_on_the_page_and_shuts_it_out() {
    let scene = Scene::start(&["--public", "--redirect-uri", "http://127.0.0.1/back"]).await;
    let metadata = scene.person.get("/.well-known/oauth-authorization-server").await.expect(200);
    assert_eq!(metadata["token_endpoint"], format!("http://{}/oauth/token", scene.cluster.client_addr(1)));
    let page = scene.person.get(&scene.page()).await;
    let html = String::from_utf8(page.body.to_vec()).expect("text");
    assert!(page.status == 200 && html.contains("&lt;b&gt;Cal") && !html.contains("<script"), "{html}");
    let policy = page.header("content-security-policy").unwrap_or_default();
    assert!(policy.contains("frame-ancestors 'none'") && policy.contains("default-src 'none'"), "{policy}");
    let elsewhere = scene.page().replace("4711%2Fback", "4711%2Felsewhere");
    assert_eq!(scene.person.get(&elsewhere).await.status, 400, "nobody is sent there");
    let unproven = scene.person.get(&scene.page().replace("S256", "plain")).await;
    assert_eq!(sent_with(&unproven, "error").as_deref(), Some("invalid_request"));

    let fields = [("username", scene.username.as_str()), ("password", PASSWORD), ("decision", "allow")];
    let forged = scene.post(2, &scene.page(), &[("origin", "https://evil.example")], &fields).await;
    assert_eq!(forged.status, 400);
    assert_eq!(scene.say("allow", "another one").await.status, 403);
    assert_eq!(sent_with(&scene.say("deny", "").await, "error").as_deref(), Some("access_denied"));
    let answer = scene.say("allow", PASSWORD).await;
    assert_eq!(sent_with(&answer, "state").as_deref(), Some("its+own"));
    let code = sent_with(&answer, "code").expect("a code");
    refused(&scene.redeem(3, &code, &VERIFIER.replace('d', "e")).await, "invalid_grant");
    let tokens = scene.redeem(3, &code, VERIFIER).await.expect(200);
    assert_eq!((&tokens["token_type"], &tokens["scope"]), (&json!("Bearer"), &json!("chat.read")));

    let app = scene.bearing(1, &tokens);
    let _ = app.get("/v1/threads").await.expect(200);
    let group = json!({ "type": "GROUP", "participants": ["x"] });
    app.post("/v1/threads", &[], &group).await.expect_problem(403, "missing_scope");
    app.get("/v1/users/me/sessions").await.expect_problem(403, "missing_scope");
    let refresh = text(&tokens, "refresh_token");
    let as_a_person = json!({ "refresh_token": refresh });
    app.post("/v1/auth/refresh", &[], &as_a_person).await.expect_problem(401, "invalid_refresh_token");
    let refreshing = [("grant_type", "refresh_token"), ("refresh_token", refresh.as_str())];
    let next = scene.token(2, &refreshing).await.expect(200);
    assert_ne!(next["refresh_token"], tokens["refresh_token"]);

    let apps = scene.person.get("/v1/users/me/apps").await.expect(200);
    assert_eq!((&apps["apps"][0]["client_id"], &apps["apps"][1]), (&json!(scene.client_id), &Value::Null), "{apps}");
    let sessions = scene.person.get("/v1/users/me/sessions").await.expect(200);
    let listed: Vec<_> =
        sessions["sessions"].as_array().unwrap().iter().map(|one| json!([one["kind"], one["name"]])).collect();
    assert_eq!(listed, [json!(["device", null]), json!(["app", "<b>Cal</b>"])]);
    assert!(html.contains("as a device named"), "{html}");
    let _ = scene.person.delete(&format!("/v1/users/me/apps/{}", scene.client_id)).await.expect(204);
    for node in 1..=3 {
        scene.bearing(node, &next).get("/v1/threads").await.expect_problem(401, "device_revoked");
    }
    let last = text(&next, "refresh_token");
    refused(&scene.token(3, &[("grant_type", "refresh_token"), ("refresh_token", &last)]).await, "invalid_grant");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_code_that_comes_twice_ends_what_it_began() {
    let scene = Scene::start(&["--redirect-uri", REDIRECT_URI]).await;
    let code = sent_with(&scene.say("allow", PASSWORD).await, "code").expect("a code");
    let tokens = scene.redeem(1, &code, VERIFIER).await.expect(200);
    let _ = scene.bearing(2, &tokens).get("/v1/threads").await.expect(200);
    refused(&scene.redeem(3, &code, VERIFIER).await, "invalid_grant");
    scene.bearing(2, &tokens).get("/v1/threads").await.expect_problem(401, "device_revoked");
    refused(&scene.redeem(1, &code, VERIFIER).await, "invalid_grant");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_app_acts_for_itself_by_its_secret_alone() {
    let scene = Scene::start(&[]).await;
    let own = [("grant_type", "client_credentials")];
    let tokens = scene.token(1, &own).await.expect(200);
    assert!(tokens.get("refresh_token").is_none(), "{tokens}");
    let app = bearing(&scene.cluster, 2, &scene.client_id, &text(&tokens, "access_token"));
    assert_eq!(app.get("/v1/users/me").await.expect(200)["user_id"], json!(scene.client_id));
    refused(&scene.token(1, &[own[0], ("scope", "chat.write")]).await, "invalid_scope");
    refused(&scene.token(1, &[("grant_type", "password")]).await, "unsupported_grant_type");
    let guessed = [own[0], ("client_id", scene.client_id.as_str()), ("client_secret", "mas_00")];
    let unknown = scene.post(1, "/oauth/token", &[], &guessed).await;
    assert_eq!(unknown.expect(401)["error"], "invalid_client");
    assert!(unknown.header("www-authenticate").is_some_and(|challenge| challenge.starts_with("Basic ")));
    let revoke = [
        ("token", app.token.as_str()),
        ("client_id", &scene.client_id),
        ("client_secret", scene.secret.as_deref().expect("it has one")),
    ];
    assert_eq!(scene.post(3, "/oauth/revoke", &[], &revoke).await.status, 200);
    app.get("/v1/threads").await.expect_problem(401, "device_revoked");
    let again = scene.token(1, &own).await.expect(200);
    let _ = bearing(&scene.cluster, 3, &scene.client_id, &text(&again, "access_token"))
        .get("/v1/threads")
        .await
        .expect(200);
    command(&scene.cluster, &["app", "delete", &scene.client_id]);
    assert_eq!(scene.token(2, &own).await.expect(401)["error"], "invalid_client");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_password_change_invalidates_an_authorization_code() {
    let scene = Scene::start(&["--redirect-uri", REDIRECT_URI]).await;
    let code = sent_with(&scene.say("allow", PASSWORD).await, "code").expect("a code");
    let change = json!({ "current_password": PASSWORD, "new_password": "staple battery horse" });
    let _ = scene.person.post("/v1/auth/password", &[], &change).await.expect(204);
    refused(&scene.redeem(1, &code, VERIFIER).await, "invalid_grant");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleting_an_app_deletes_its_device_of_each_user() {
    let scene = Scene::start(&["--redirect-uri", REDIRECT_URI]).await;
    let code = sent_with(&scene.say("allow", PASSWORD).await, "code").expect("a code");
    let app = scene.bearing(2, &scene.redeem(1, &code, VERIFIER).await.expect(200));
    command(&scene.cluster, &["app", "delete", &scene.client_id]);
    wait::eventually("the app's token is revoked", async || (app.get("/v1/threads").await.status == 401).then_some(()))
        .await;
    assert_eq!(scene.person.get("/v1/users/me/apps").await.expect(200), json!({ "apps": [] }));
}
