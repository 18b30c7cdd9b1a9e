//! Tests of tokens minted by an app's own server, as the documentation describes.

use messenger_tests::cluster::{Cluster, ports};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::raw;
use messenger_tests::missing;
use messenger_tests::token::Key;
use messenger_tests::wait::{self, PATIENCE};
use messenger_tests::workspace;
use serde_json::{Value, json};
use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::process::{Child, Command, Stdio};

/// The page's endpoints that need no compiler: the block's language, the file it goes into, and the program that runs it.
const ENDPOINTS: [(&str, &str, &str); 2] = [("js", "endpoint.mjs", "node"), ("python", "endpoint.py", "python3")];

/// A process that ends with its test.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The page's block in a language.
fn block(page: &str, language: &str) -> String {
    let (_, rest) = page.split_once(&format!("```{language}\n")).unwrap_or_else(|| panic!("no block is {language}"));
    rest.split_once("```").expect("a block ends").0.to_owned()
}

fn is_here(program: &str) -> bool {
    Command::new(program)
        .arg("--version")
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok_and(|it| it.success())
}

#[tokio::test]
async fn the_page_s_endpoints_give_tokens_that_a_node_takes() {
    let cluster = Cluster::shared();
    let page = fs::read_to_string(workspace::root().join("docs/apps/tokens.md")).expect("the page is there");
    let keys = fs::read_to_string(cluster.data().join("keys/dev.json")).expect("a local cluster keeps its key there");
    let keys: Value = serde_json::from_str(&keys).expect("it is JSON");
    let secret = keys["keys"][0]["secret"].as_str().expect("it has a secret").to_owned();
    let directory = tempfile::tempdir().expect("a temporary directory");
    for (language, file, program) in ENDPOINTS {
        let code = block(&page, language);
        if !is_here(program) {
            missing::skip(&format!("{program} is not installed, so the {language} endpoint was not run"));
            continue;
        }
        let path = directory.path().join(file);
        fs::write(&path, code).expect("it can be written");
        let port = ports::free_base(1);
        let running = Command::new(program)
            .arg(&path)
            .env("CHAT_SECRET", &secret)
            .env("PORT", port.to_string())
            .stdin(Stdio::null())
            .spawn();
        let _running = Running(running.expect("it starts"));
        let ask = |session: &str| {
            let addr = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
            let request = format!("GET /?device=phone HTTP/1.0\r\nHost: localhost\r\nAuthorization: {session}\r\n\r\n");
            let answer = raw(addr, request.as_bytes()).filter(|answer| !answer.is_empty())?;
            let answer = String::from_utf8(answer).expect("it is text");
            // On a busy machine its end may come late.
            let is_whole =
                answer.contains(" 401 ") || answer.split_once("\r\n\r\n").is_some_and(|(_, body)| !body.is_empty());
            is_whole.then_some(answer)
        };
        let answer = wait::until("the endpoint answers", PATIENCE, || ask("demo"));
        let token = answer.split("\r\n\r\n").nth(1).expect("an answer has a body").trim().to_owned();
        let device = Device::new(cluster.client_addr(1), "alice", "phone", token);
        let thread = device.one_to_one(&unique("bob")).await;
        let _message = device.send(&thread, language).await;
        let stranger = wait::until("a stranger is refused", PATIENCE, || ask("nobody"));
        assert!(stranger.lines().next().is_some_and(|status| status.contains("401")), "{language}: {stranger}");
    }
}

#[tokio::test]
async fn a_fresh_token_on_an_open_socket_takes_the_old_one_s_place() {
    let cluster = Cluster::shared();
    let (key, user) = (Key::of(&cluster.data()), unique("alice"));
    let device = Device::new(cluster.client_addr(1), &user, "phone", key.token(&user, "phone"));
    let mut socket = device.connect().await;
    socket.catch_up().await;
    for (token, code) in [
        (key.token("mallory", "phone"), "forbidden"),
        (key.token(&user, "tablet"), "forbidden"),
        (key.token_for(&user, "phone", "chat.write"), "missing_scope"),
        ("not.a.token".to_owned(), "unauthenticated"),
    ] {
        socket.say(&json!({"t": "auth", "request_id": code, "token": token})).await;
        let refused = socket.next_of("error").await;
        assert_eq!((&refused["request_id"], &refused["code"]), (&json!(code), &json!(code)));
    }
    socket.say(&json!({"t": "auth", "request_id": 1, "token": key.token(&user, "phone")})).await;
    let taken = socket.next_of("authenticated").await;
    assert_eq!(taken["request_id"], json!(1));
    // Of several tokens the last counts: this one ends soon, with the ten seconds of leeway, and the connection with it.
    let mut claims = key.claims(&user, "phone", "chat.read");
    claims["exp"] = json!(key.now() - 5);
    socket.say(&json!({"t": "auth", "token": key.sign(&claims)})).await;
    assert!(text(&socket.next_of("authenticated").await, "expires_at") < text(&taken, "expires_at"));
    assert_eq!(socket.closed_within(PATIENCE).await, Some(4401));
}
