//! Apps on Slack's Bolt for JavaScript and for Python, which `.ci/interop/slack` installs, over HTTP and in Socket Mode.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use crate::integrations::slack_api::{App, manifest};
use crate::integrations::slack_apps::allow_loopback;
use crate::moderation::administration::with_role;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text};
use messenger_tests::socket::Socket;
use messenger_tests::wait::eventually;
use messenger_tests::workspace;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use tokio::net::{TcpListener, TcpStream};

/// A load balancer that connects to the first node that is running. An app has only one base URL.
async fn balancer(nodes: Vec<SocketAddr>) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let nodes = nodes.clone();
            tokio::spawn(async move {
                if let Ok(mut node) = TcpStream::connect(&nodes[..]).await {
                    let _ = tokio::io::copy_bidirectional(&mut client, &mut node).await;
                }
            });
        }
    });
    address
}

struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts an app, and returns its HTTP port. It inherits no proxy settings.
fn start((program, script): (&str, &str), transport: &str, app: &App, base: SocketAddr) -> (Process, u16) {
    let packages = Path::new(&std::env::var_os("HOME").unwrap()).join(".cache/messenger/interop/slack");
    assert!(packages.join("wanted").exists(), "Bolt is missing: run .ci/interop/slack");
    let child = Command::new(program)
        .arg(workspace::root().join("tests/tests/integrations/interop").join(script))
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap())
        .env("PYTHONPATH", packages.join("python"))
        .env("SLACK_PACKAGES", packages)
        .env("TRANSPORT", transport)
        .env("SLACK_API_URL", format!("http://{base}/slack/api/"))
        .env("SLACK_BOT_TOKEN", &app.token)
        .env("SLACK_APP_TOKEN", text(&app.credentials, "app_token"))
        .env("SLACK_SIGNING_SECRET", text(&app.credentials, "signing_secret"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn();
    let mut process = Process(child.expect("Node.js and Python are installed"));
    let mut lines = BufReader::new(process.0.stdout.take().unwrap()).lines().map_while(Result::ok);
    let port = lines.find_map(|line| line.parse().ok()).expect("the app starts");
    std::thread::spawn(move || lines.for_each(|line| eprintln!("{line}")));
    (process, port)
}

fn full_manifest(name: &str, port: u16) -> Value {
    let mut manifest = manifest(name, &["app_mentions:read", "chat:write", "commands", "files:write"]);
    let mut command = json!({"command": "/deploy", "description": "Deploy a service"});
    let mut settings = json!({
        "socket_mode_enabled": port == 0,
        "event_subscriptions": {"bot_events": ["app_mention"]},
        "interactivity": {"is_enabled": true},
    });
    if port != 0 {
        let url = json!(format!("http://127.0.0.1:{port}/slack/events"));
        settings["event_subscriptions"]["request_url"] = url.clone();
        settings["interactivity"]["request_url"] = url.clone();
        command["url"] = url;
    }
    (manifest["settings"], manifest["features"]["slash_commands"]) = (settings, json!([command]));
    manifest
}

/// A user in a thread with the app.
struct Conversation {
    user: Device,
    live: Socket,
    bot: String,
    thread: String,
}

impl Conversation {
    async fn message(&self, start: &str) -> Value {
        let path = format!("/v1/threads/{}/messages?page_size=100", self.thread);
        eventually(start, async || {
            let page = self.user.get(&path).await.json();
            let is_wanted = |message: &&Value| message["content"].as_str().is_some_and(|text| text.starts_with(start));
            page["messages"].as_array()?.iter().find(is_wanted).cloned()
        })
        .await
    }

    async fn mention(&self, words: &str) -> Value {
        let body = json!({"content": format!("@[Bot]({}) {words}", self.bot), "mentions": [self.bot]});
        self.user.send_body(&self.thread, body).await
    }

    async fn uses_every_feature(&mut self, word: &str) {
        let mention = self.mention(word).await;
        let reply = self.live.next_where("msg", |message| message["root_id"] == mention["id"]).await;
        assert!(text(&reply, "content").ends_with(&format!("]({}), {word}", self.user.user)), "{reply}");
        assert_eq!(reply["mentions"], json!([self.user.user]));
        assert_eq!(reply["card"]["blocks"][0]["text"], format!("**Deploy** {word}?"));

        let (path, command) = (format!("/v1/threads/{}/commands", self.thread), format!("/deploy {word}"));
        let _ = self.user.post(&path, &[], &json!({"content": command})).await.expect(204);
        self.live.next_where("private_message", |frame| frame["content"] == format!("Starting {word}")).await;
        self.message(&format!("Deployed {word}")).await;

        let path = format!("/v1/threads/{}/messages/{}/interactions", self.thread, text(&reply, "id"));
        let _ = self.user.post(&path, &[], &json!({"block_id": "choice", "element_id": "approve"})).await.expect(200);
        let form = self.live.next_of("form").await;
        assert_eq!(form["form"]["title"], "Release notes");
        let approved = self.message(&format!("Approved {word} by")).await;
        assert!(text(&approved, "content").ends_with(&format!("]({})", self.user.user)), "{approved}");
        assert_eq!((&approved["id"], &approved["card"]), (&reply["id"], &Value::Null));

        let submit = async |notes: &str| {
            let body = json!({"state": form["state"], "type": "submit", "inputs": {"notes": [notes]}});
            self.user.post("/v1/interactions", &[], &body).await.expect(200)
        };
        assert_eq!(submit("short").await["errors"], json!({"notes": "Write more."}));
        let notes = format!("Notes on {word}");
        assert_eq!(submit(&notes).await["result"], "accepted");
        let file = &self.message(&notes).await["attachments"][0];
        assert_eq!((&file["name"], &file["mime_type"]), (&json!("notes.txt"), &json!("text/plain")));
        assert_eq!(self.user.get(&format!("/v1/assets/{}", text(file, "id"))).await.body, notes);

        let mention = self.mention(&format!("stream {word}")).await;
        let streamed = self.message(&format!("**Streamed** reply to {word}")).await;
        assert_eq!((&streamed["root_id"], &streamed["stream"]["state"]), (&mention["id"], &json!("finished")));
    }
}

async fn works_before_and_after_its_node_is_killed(runtime: (&str, &str), transport: &str) {
    let cluster = Cluster::start(Size { nodes: 3, shards: 2 });
    cluster.nodes().for_each(|node| allow_loopback(&cluster, node));
    let base = balancer(cluster.nodes().map(|node| cluster.client_addr(node)).collect()).await;
    let user = with_role(&cluster, "admin").await.at(cluster.client_addr(2));
    let app = App::create(&cluster, &user, &full_manifest("deployer", 0)).await;
    let (_process, port) = tokio::task::block_in_place(|| start(runtime, transport, &app, base));
    let changed = json!({"manifest": full_manifest("deployer", port).to_string()});
    let _ = user.put(&format!("/v1/admin/slack-apps/{}", app.id), &changed).await.expect(200);

    let thread = user.readable_group("Releases", &[&app.user]).await;
    let mut live = user.connect().await;
    live.catch_up().await;
    let mut conversation = Conversation { user, live, bot: app.user.clone(), thread };
    conversation.uses_every_feature("web").await;
    cluster.kill(1);
    conversation.uses_every_feature("api").await;
}

const JAVASCRIPT: (&str, &str) = ("node", "slack_app.mjs");
const PYTHON: (&str, &str) = ("python3", "slack_app.py");

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bolt_for_javascript_over_http() {
    works_before_and_after_its_node_is_killed(JAVASCRIPT, "http").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bolt_for_javascript_in_socket_mode() {
    works_before_and_after_its_node_is_killed(JAVASCRIPT, "socket").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bolt_for_python_over_http() {
    works_before_and_after_its_node_is_killed(PYTHON, "http").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bolt_for_python_in_socket_mode() {
    works_before_and_after_its_node_is_killed(PYTHON, "socket").await;
}
