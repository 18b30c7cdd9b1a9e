//! Two-factor sign-in over real nodes. Challenges are issued by one node and answered at another.

use http::Method;
use messenger_tests::accounts::{PASSWORD, device_of, mailed_code, register, username, verify};
use messenger_tests::cluster::{Cluster, Size, binary, process};
use messenger_tests::device::{Device, text};
use messenger_tests::http::{Answer, Http, form};
use messenger_tests::two_factor::{
    SETTINGS, add_passkey, add_totp, challenge_in, confirm, post, recovery_codes, setup, totp_code, with_code,
};
use messenger_tests::wait;
use nix::sys::signal::Signal;
use serde_json::{Value, json};
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};

/// A text that counts as an incorrect code, and is never correct by chance.
const GUESS: &str = "12345";

async fn auth(cluster: &Cluster, node: u16, route: &str, body: &Value) -> Answer {
    let anonymous = Device::new(cluster.client_addr(node), "nobody", "none", String::new());
    post(&anonymous, &format!("/v1/auth/{route}"), body).await
}

async fn login(cluster: &Cluster, name: &str, device: &str) -> Answer {
    auth(cluster, 1, "login", &json!({ "username": name, "password": PASSWORD, "device_id": device })).await
}

async fn challenge(cluster: &Cluster, name: &str) -> Value {
    challenge_in(&login(cluster, name, "second").await)
}

async fn answer(cluster: &Cluster, body: &Value) -> Answer {
    auth(cluster, cluster.size().nodes, "two-factor", body).await
}

async fn refresh(cluster: &Cluster, signed_in: &Value) -> Answer {
    auth(cluster, 1, "refresh", &json!({ "refresh_token": signed_in["refresh_token"] })).await
}

async fn remove(device: &Device, factor: &Value, confirmation: &Value) -> Answer {
    let path = format!("{SETTINGS}/factors/{}", text(factor, "factor_id"));
    let (headers, body) = ([("content-type", "application/json")], json!({ "confirmation": confirmation }).to_string());
    device.try_call(Method::DELETE, &path, &headers, body).await.expect("the node responds")
}

/// Runs an operator's command, and returns its output.
fn operate(cluster: &Cluster, arguments: &[&str]) -> String {
    let admin = format!("http://{}", cluster.admin_addr(1));
    let output = cluster.messenger(&[arguments, &["--admin", &admin]].concat());
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// A new user with an authenticator app.
struct Enrolled {
    name: String,
    device: Device,
    secret: String,
    added: Value,
    codes: Vec<String>,
}

async fn enrolled(cluster: &Cluster) -> Enrolled {
    let name = username("ann");
    let device = register(cluster, &name, None).await;
    let (secret, added) = add_totp(&device, &confirm(&device).await).await;
    Enrolled { name, device, secret, codes: recovery_codes(&added), added }
}

#[tokio::test]
async fn codes_and_challenges_are_accepted_once() {
    let cluster = Cluster::shared();
    let Enrolled { name, device, secret, codes, .. } = enrolled(&cluster).await;
    let wrong = json!({ "username": name, "password": "another one" });
    let problem = auth(&cluster, 1, "login", &wrong).await.expect_problem(401, "wrong_credentials");
    assert_eq!(problem.get("two_factor"), None);

    let (first, code) = (challenge(&cluster, &name).await, totp_code(&secret, 1));
    assert_eq!((&first["methods"], first.get("totp")), (&json!(["totp", "recovery_code"]), None));
    let as_token = Device::new(cluster.client_addr(1), &device.user, "second", text(&first, "challenge"));
    as_token.get("/v1/threads").await.expect_problem(401, "unauthenticated");
    answer(&cluster, &with_code(&first, GUESS)).await.expect_problem(403, "invalid_code");
    let signed_in = answer(&cluster, &with_code(&first, &code)).await.expect(200);
    assert!(signed_in["device_id"] == "second" && signed_in["device_token"].is_string(), "{signed_in}");
    let _ = refresh(&cluster, &signed_in).await.expect(200);
    answer(&cluster, &with_code(&first, &codes[0])).await.expect_problem(403, "invalid_challenge");

    let second = challenge(&cluster, &name).await;
    answer(&cluster, &with_code(&second, &code)).await.expect_problem(403, "invalid_code");
    let _ = answer(&cluster, &with_code(&second, &codes[0].to_lowercase())).await.expect(200);
    let third = challenge(&cluster, &name).await;
    answer(&cluster, &with_code(&third, &codes[0])).await.expect_problem(403, "invalid_code");
    let status = device.get(SETTINGS).await.expect(200);
    assert!(status["recovery_codes_left"] == 9 && !status.to_string().contains(&secret), "{status}");
}

/// Reloads all nodes with these encryption keys.
fn use_encryption_keys(cluster: &Cluster, secrets: &[&str]) {
    let path = cluster.data().join("keys/dev.json");
    let mut keys: Value = serde_json::from_str(&fs::read_to_string(&path).expect("it is there")).expect("it is JSON");
    keys["encryption_keys"] = secrets.iter().map(|secret| json!({ "secret": secret })).collect();
    fs::write(&path, keys.to_string()).expect("it is writable");
    for node in cluster.nodes() {
        let reloads = || cluster.log(node).matches("SIGHUP: reloaded").count();
        let before = reloads();
        process::signal(cluster.pid(node).expect("it runs"), Signal::SIGHUP);
        wait::until("the node has reloaded", wait::PATIENCE, || (reloads() > before).then_some(()));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn secrets_leave_the_disks_when_they_are_encrypted_and_survive_a_rotation_of_the_key() {
    const OLD: &str = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=";
    const NEW: &str = "ZmVkY2JhOTg3NjU0MzIxMGZlZGNiYTk4NzY1NDMyMTA=";
    let cluster = Cluster::tidy();
    let copies = |user: &Enrolled| {
        cluster.on_disks(totp_rs::Secret::try_from_base32(&user.secret).expect("it is base 32").as_bytes())
    };
    use_encryption_keys(&cluster, &[]);
    let ann = enrolled(&cluster).await;
    assert!(copies(&ann) > 0 && cluster.log(1).contains("TOTP secrets are stored unencrypted"));

    use_encryption_keys(&cluster, &[OLD]);
    let ben = enrolled(&cluster).await;
    assert_eq!(copies(&ben), 0);
    wait::until("the unencrypted secret is erased", wait::PATIENCE, || (copies(&ann) == 0).then_some(()));

    // Without the key, attempts fail without counting toward the lock.
    use_encryption_keys(&cluster, &[NEW]);
    let attempt = with_code(&challenge(&cluster, &ann.name).await, &totp_code(&ann.secret, 1));
    for _ in 0..6 {
        messenger_tests::accounts::auth(&cluster, 2, "two-factor", &attempt).await.expect_problem(403, "forbidden");
    }
    let confirm_at = format!("{SETTINGS}/confirm");
    let asked = challenge_in(&post(&ann.device, &confirm_at, &json!({ "password": PASSWORD })).await);
    post(&ann.device, &confirm_at, &with_code(&asked, &totp_code(&ann.secret, 1)))
        .await
        .expect_problem(403, "forbidden");

    use_encryption_keys(&cluster, &[NEW, OLD]);
    let is_done = |node| cluster.log(node).contains("encrypted with the first key changed=2");
    wait::until("both secrets use the new key", wait::PATIENCE, || cluster.nodes().any(is_done).then_some(()));
    use_encryption_keys(&cluster, &[NEW]);
    for user in [ann, ben] {
        let challenge = challenge(&cluster, &user.name).await;
        let _ = answer(&cluster, &with_code(&challenge, &totp_code(&user.secret, 1))).await.expect(200);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_owner_is_notified_of_every_change_to_the_factors() {
    let (cluster, name) = (Cluster::shared(), username("ann"));
    let address = format!("{name}@example.org");
    let device = register(&cluster, &name, Some(&address)).await;
    let _ = verify(&cluster, &device, &address, 1).await.expect(204);
    let mut count = 1;
    let mut expect_mail = |change: &str| {
        count += 1;
        let mail = cluster.mail_to(&address, count);
        assert!(mail.contains(change) && mail.contains(&format!("Hello {name},")), "{change}: {mail}");
    };
    let (_, added) = add_totp(&device, &confirm(&device).await).await;
    expect_mail("An authenticator app was added.");
    let (_, totp) = add_totp(&device, &added).await;
    expect_mail("The authenticator app was replaced.");
    let (_, passkey) = add_passkey(&device, &totp).await;
    expect_mail("A passkey was added.");
    let confirmation = &passkey["confirmation"];
    let _ = post(&device, &format!("{SETTINGS}/recovery-codes"), &json!({ "confirmation": confirmation }))
        .await
        .expect(200);
    expect_mail("The recovery codes were replaced.");
    let _ = remove(&device, &totp, confirmation).await.expect(204);
    expect_mail("The authenticator app was removed.\n");
    let _ = remove(&device, &passkey, confirmation).await.expect(204);
    expect_mail("A passkey was removed. Two-factor sign-in is off");
    let _ = add_totp(&device, &confirm(&device).await).await;
    expect_mail("An authenticator app was added.");
    operate(&cluster, &["user", "reset-two-factor", &name]);
    expect_mail("An administrator removed all second factors");
}

#[tokio::test]
async fn concurrent_guesses_through_all_nodes_share_one_limit() {
    let cluster = Cluster::shared();
    let Enrolled { name, secret, codes, .. } = enrolled(&cluster).await;
    let guess = with_code(&challenge(&cluster, &name).await, GUESS);
    let guesses = cluster.nodes().cycle().take(12).map(|node| auth(&cluster, node, "two-factor", &guess));
    let answers = futures_util::future::join_all(guesses).await;
    assert!((1..=5).contains(&answers.iter().filter(|answer| answer.status == 403).count()));

    let fresh = challenge(&cluster, &name).await;
    let locked = answer(&cluster, &with_code(&fresh, &totp_code(&secret, 1))).await;
    locked.expect_problem(429, "rate_limited");
    assert!(locked.header("retry-after").is_some());
    let _ = answer(&cluster, &with_code(&fresh, &codes[0])).await.expect(200);
}

#[tokio::test]
async fn a_passkey_is_a_second_factor_and_signs_in_alone() {
    let cluster = Cluster::shared();
    let name = username("ann");
    let device = register(&cluster, &name, None).await;
    let (passkey, _) = add_passkey(&device, &confirm(&device).await).await;
    let mut unverified = passkey.clone();
    unverified.verifies_user = false;

    let second_step = challenge(&cluster, &name).await;
    assert_eq!(second_step["methods"], json!(["passkey", "recovery_code"]));
    let body = unverified.answer(&second_step);
    auth(&cluster, 2, "passkey", &body).await.expect_problem(403, "invalid_challenge");
    let _ = answer(&cluster, &body).await.expect(200);
    answer(&cluster, &body).await.expect_problem(403, "invalid_challenge");

    let start = async || auth(&cluster, 1, "passkey/start", &json!({})).await.expect(200);
    let (started, other) = (start().await, start().await);
    let (mut phished, mut forged, mut moved) = (passkey.clone(), passkey.clone(), passkey.answer(&other));
    phished.origin = "https://localhost.example".into();
    forged.key = p256::ecdsa::SigningKey::from_slice(&[7; 32]).expect("it is a key");
    moved["challenge"] = started["challenge"].clone();
    for wrong in [unverified.answer(&started), phished.answer(&started), forged.answer(&started), moved] {
        auth(&cluster, 2, "passkey", &wrong).await.expect_problem(403, "invalid_code");
    }
    answer(&cluster, &passkey.answer(&started)).await.expect_problem(403, "invalid_challenge");
    let signed_in = auth(&cluster, 2, "passkey", &passkey.answer(&started)).await.expect(200);
    assert_eq!(signed_in["user"]["user_id"], device.user);
    let _ = device_of(&cluster, 3, &signed_in).get("/v1/threads").await.expect(200);
    auth(&cluster, 3, "passkey", &passkey.answer(&started)).await.expect_problem(403, "invalid_challenge");

    // A passkey of one account does not answer for another.
    let ben = enrolled(&cluster).await;
    let _ = add_passkey(&ben.device, &ben.added).await;
    answer(&cluster, &passkey.answer(&challenge(&cluster, &ben.name).await)).await.expect_problem(403, "invalid_code");
}

#[tokio::test]
async fn a_password_reset_and_older_sessions_do_not_bypass_the_second_factor() {
    let cluster = Cluster::shared();
    let name = username("ann");
    let address = format!("{name}@example.com");
    let device = register(&cluster, &name, Some(&address)).await;
    let _ = verify(&cluster, &device, &address, 1).await.expect(204);
    let older = login(&cluster, &name, "older").await.expect(200);
    let codes = recovery_codes(&add_totp(&device, &confirm(&device).await).await.1);
    refresh(&cluster, &older).await.expect_problem(401, "invalid_refresh_token");

    let before = challenge(&cluster, &name).await;
    let _ = auth(&cluster, 1, "password/forgot", &json!({ "username": name })).await.expect(202);
    let reset = json!({ "username": name, "code": mailed_code(&cluster, &address, 2), "new_password": PASSWORD });
    let _ = auth(&cluster, 1, "password/reset", &reset).await.expect(204);
    answer(&cluster, &with_code(&before, &codes[0])).await.expect_problem(403, "invalid_challenge");
    let after = challenge(&cluster, &address).await;
    assert_eq!(after["enroll"], false);
    let _ = answer(&cluster, &with_code(&after, &codes[0])).await.expect(200);
}

#[tokio::test]
async fn a_change_needs_a_recent_factor_on_the_same_device() {
    let cluster = Cluster::shared();
    let (ann, ben) = (enrolled(&cluster).await, enrolled(&cluster).await);
    let signed_in = answer(&cluster, &with_code(&challenge(&cluster, &ann.name).await, &ann.codes[0])).await;
    let second = device_of(&cluster, 2, &signed_in.expect(200));
    let confirm_at = format!("{SETTINGS}/confirm");
    let asked = challenge_in(&post(&second, &confirm_at, &json!({ "password": PASSWORD })).await);
    let pending = challenge(&cluster, &ann.name).await;
    for foreign in [&ann.added["confirmation"], &ben.added["confirmation"], &asked["challenge"], &pending["challenge"]]
    {
        remove(&second, &ann.added, foreign).await.expect_problem(403, "invalid_challenge");
    }
    remove(&ben.device, &ann.added, &ann.added["confirmation"]).await.expect_problem(403, "invalid_challenge");
    // Neither a sign-in challenge nor a setup challenge can stand in for the other.
    let (intruder, enrolling) = (format!("{SETTINGS}/factors"), setup(&ann.device, &ann.added).await);
    post(&second, &intruder, &with_code(&pending, &ann.codes[1])).await.expect_problem(403, "invalid_challenge");
    answer(&cluster, &with_code(&enrolling, &ann.codes[1])).await.expect_problem(403, "invalid_challenge");

    let confirmed = post(&second, &confirm_at, &with_code(&asked, &ann.codes[1])).await.expect(200);
    let body = json!({ "confirmation": confirmed["confirmation"] });
    let new_codes = recovery_codes(&post(&second, &format!("{SETTINGS}/recovery-codes"), &body).await.expect(200));
    answer(&cluster, &with_code(&pending, &ann.codes[2])).await.expect_problem(403, "invalid_code");
    assert_eq!(new_codes.len(), 10);
    let _ = remove(&second, &ann.added, &confirmed["confirmation"]).await.expect(204);
    let _ = login(&cluster, &ann.name, "third").await.expect(200);
}

#[tokio::test]
async fn the_consent_page_asks_for_the_second_factor_and_programs_cannot_manage_it() {
    const REDIRECT: &str = "https://cal.example/back";
    let cluster = Cluster::shared();
    let ann = enrolled(&cluster).await;
    let options = ["--public", "--redirect-uri", REDIRECT, "--scopes", "chat.read,chat.write"];
    let app = operate(&cluster, &[&["app", "create", "Calendar"], &options[..]].concat());
    let query = form(&[
        ("response_type", "code"),
        ("client_id", &app),
        ("redirect_uri", REDIRECT),
        ("code_challenge", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"),
        ("code_challenge_method", "S256"),
    ]);
    let (http, page) = (Http::new(cluster.client_addr(2)), format!("/oauth/authorize?{query}"));
    let submit = async |path: &str, fields: &[(&str, &str)]| {
        let headers = [("content-type", "application/x-www-form-urlencoded"), ("sec-fetch-site", "same-origin")];
        http.request(Method::POST, path, &headers, form(fields)).await.expect("the node responds")
    };
    let asked = submit(&page, &[("decision", "allow"), ("username", &ann.name), ("password", PASSWORD)]).await;
    assert_eq!((asked.status.as_u16(), asked.header("location")), (403, None));
    let html = String::from_utf8_lossy(&asked.body);
    let ticket = html.split('"').find(|part| part.starts_with("mtf_")).expect("the page has a challenge");
    let of_sign_in = text(&challenge(&cluster, &ann.name).await, "challenge");
    for (ticket, code) in [(ticket, GUESS), (of_sign_in.as_str(), ann.codes[0].as_str())] {
        assert_eq!(submit(&page, &[("decision", "allow"), ("challenge", ticket), ("code", code)]).await.status, 403);
    }
    let as_sign_in = json!({ "challenge": ticket, "code": ann.codes[0] });
    answer(&cluster, &as_sign_in).await.expect_problem(403, "invalid_challenge");

    let granted = submit(&page, &[("decision", "allow"), ("challenge", ticket), ("code", &ann.codes[0])]).await;
    let location = granted.header("location").expect("the user returns to the app");
    let code = location.split(['?', '&']).find_map(|pair| pair.strip_prefix("code=")).expect("a code");
    let redeem = [
        ("grant_type", "authorization_code"),
        ("client_id", &app),
        ("redirect_uri", REDIRECT),
        ("code", code),
        ("code_verifier", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"),
    ];
    let app_token = text(&submit("/oauth/token", &redeem).await.expect(200), "access_token");
    let key = |scopes: &str| operate(&cluster, &["key", "create", "--user", &ann.name, "--scopes", scopes]);
    for token in [app_token, key("chat.read"), key("chat.read,chat.write")] {
        let program = Device::new(cluster.client_addr(1), &ann.device.user, "program", token);
        let _ = program.get("/v1/threads").await.expect(200);
        program.get(SETTINGS).await.expect_problem(403, "missing_scope");
        for route in ["confirm", "setup", "factors", "recovery-codes"] {
            post(&program, &format!("{SETTINGS}/{route}"), &json!({})).await.expect_problem(403, "missing_scope");
        }
        remove(&program, &ann.added, &ann.added["confirmation"]).await.expect_problem(403, "missing_scope");
    }
}

/// Starts `messenger login`, and enters the password.
fn terminal(cluster: &Cluster, name: &str) -> Child {
    let mut login = Command::new(binary::messenger())
        .args(["login", name, "--server", &format!("http://{}", cluster.client_addr(1)), "--data"])
        .arg(cluster.directory().join(format!("logins-of-{name}")))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary starts");
    type_line(&mut login, PASSWORD);
    login
}

fn type_line(login: &mut Child, line: &str) {
    writeln!(login.stdin.as_mut().expect("it is piped"), "{line}").expect("the command reads its input");
}

#[tokio::test]
async fn the_terminal_asks_for_a_code() {
    let cluster = Cluster::shared();
    let ann = enrolled(&cluster).await;
    for (code, succeeds) in [("", false), (GUESS, false), (ann.codes[0].as_str(), true)] {
        let mut login = terminal(&cluster, &ann.name);
        type_line(&mut login, code);
        let output = login.wait_with_output().expect("the command ends");
        assert_eq!(output.status.success(), succeeds, "{}", String::from_utf8_lossy(&output.stderr));
    }
}

/// Restarts a cluster's only node with a policy, and without passkeys.
fn require(cluster: &Cluster, policy: &str) {
    let path = cluster.config(1);
    let mut config: toml::Table = fs::read_to_string(&path).expect("it is there").parse().expect("it is TOML");
    config["accounts"]["two_factor"] = toml::Value::try_from(json!({ "required": policy })).expect("it is TOML");
    fs::write(&path, config.to_string()).expect("it is writable");
    cluster.terminate(1);
    cluster.wait_gone(1);
    cluster.restart(1);
}

async fn enroll(cluster: &Cluster, refused: &Answer) -> Value {
    let challenge = challenge_in(refused);
    assert_eq!((&challenge["enroll"], &challenge["methods"]), (&json!(true), &json!(["totp"])));
    answer(cluster, &with_code(&challenge, GUESS)).await.expect_problem(403, "invalid_code");
    answer(cluster, &with_code(&challenge, &totp_code(&text(&challenge["totp"], "secret"), 0))).await.expect(200)
}

#[tokio::test]
async fn a_required_second_factor_is_set_up_at_sign_in() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    require(&cluster, "admins");
    auth(&cluster, 1, "passkey/start", &json!({})).await.expect_problem(404, "not_found");
    let new = |name: &str| json!({ "username": name, "password": PASSWORD });
    let ann = auth(&cluster, 1, "register", &new("ann")).await.expect(201);
    let ben = auth(&cluster, 1, "register", &new("ben")).await.expect(201);
    operate(&cluster, &["user", "role", "ann", "admin"]);
    refresh(&cluster, &ann).await.expect_problem(401, "invalid_refresh_token");
    let ben = refresh(&cluster, &ben).await.expect(200);

    let rival = challenge(&cluster, "ann").await;
    let signed_in = enroll(&cluster, &login(&cluster, "ann", "laptop").await).await;
    let late = with_code(&rival, &totp_code(&text(&rival["totp"], "secret"), 0));
    answer(&cluster, &late).await.expect_problem(403, "invalid_challenge");
    refresh(&cluster, &ann).await.expect_problem(401, "invalid_refresh_token");
    let signed_in = (refresh(&cluster, &signed_in).await.expect(200), recovery_codes(&signed_in));

    let (laptop, confirm_at) = (device_of(&cluster, 1, &signed_in.0), format!("{SETTINGS}/confirm"));
    let asked = challenge_in(&post(&laptop, &confirm_at, &json!({})).await);
    let confirmed = post(&laptop, &confirm_at, &with_code(&asked, &signed_in.1[0])).await.expect(200);
    let factor = json!({ "factor_id": laptop.get(SETTINGS).await.expect(200)["factors"][0]["id"] });
    remove(&laptop, &factor, &confirmed["confirmation"]).await.expect_problem(409, "last_sign_in");

    require(&cluster, "everyone");
    assert_eq!(challenge(&cluster, "ann").await["enroll"], false, "the factor survives a restart");
    refresh(&cluster, &ben).await.expect_problem(401, "invalid_refresh_token");
    let _ = enroll(&cluster, &auth(&cluster, 1, "register", &new("cem")).await).await;

    let mut login = terminal(&cluster, "ben");
    let mut lines = BufReader::new(login.stdout.take().expect("it is piped")).lines().map_while(Result::ok);
    let uri = lines.find(|line| line.starts_with("otpauth://")).expect("the command prints the key");
    let secret = uri.split(['?', '&']).find_map(|pair| pair.strip_prefix("secret=")).expect("the URI has a secret");
    type_line(&mut login, &totp_code(secret, 0));
    let rest: String = lines.collect();
    assert!(login.wait().expect("the command ends").success() && rest.contains("recovery codes"), "{rest}");

    operate(&cluster, &["user", "reset-two-factor", "ann"]);
    refresh(&cluster, &signed_in.0).await.expect_problem(401, "invalid_refresh_token");
    assert_eq!(challenge(&cluster, "ann").await["enroll"], true);
}
