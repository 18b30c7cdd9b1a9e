//! The official MCP clients and the conformance suite, which `.ci/interop/mcp` installs.

use messenger_tests::accounts::{PASSWORD, register, username};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{text, unique};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::process::Command;

/// The scenarios that need no fixture tools, prompts or resources, and no optional capability or session.
const SCENARIOS: [&str; 4] = ["server-initialize", "ping", "tools-list", "dns-rebinding-protection"];

fn installed() -> PathBuf {
    let folder = PathBuf::from(std::env::var_os("HOME").expect("HOME is set")).join(".cache/messenger/interop/mcp");
    assert!(folder.join("wanted").exists(), "the MCP clients are missing: run .ci/interop/mcp");
    folder
}

fn node(script: &str) -> Command {
    let mut node = Command::new(installed().join("nodejs/bin/node"));
    node.args(["--input-type=module", "--eval", script]).current_dir(installed());
    node
}

/// Runs a script, and returns the JSON that it prints.
fn run(mut command: Command, settings: &Value) -> Value {
    let output = command.env("SETTINGS", settings.to_string()).output().expect("the interpreter is installed");
    let (printed, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{printed}{errors}");
    serde_json::from_str(&printed).unwrap_or_else(|_| panic!("{printed}{errors}"))
}

/// Has a client sign in and call every tool, and checks the results. The client validates them against the tools' schemas.
async fn uses_every_tool(client: Command, mode: &str, protocol: &str) {
    let cluster = Cluster::shared();
    let (name, colleague) = (username("ann"), username("bob"));
    let (ann, bob) = (register(&cluster, &name, None).await, register(&cluster, &colleague, None).await);
    let thread = bob.readable_group("Launch", &[&ann.user]).await;
    let question = bob.send_body(&thread, json!({ "content": "Ready?", "mentions": [ann.user] })).await;
    ann.finds(&[("q", "ready"), ("from", &bob.user)], &[&question]).await;
    let message = text(&question, "id");
    let calls = json!([
        ["get_me", {}, "/username", name],
        ["search_users", { "query": colleague }, "/users/0/user_id", bob.user],
        ["list_threads", {}, "/threads/0/unread_mention_count", 1],
        ["search_threads", { "query": "launch" }, "/threads/0/thread_id", thread],
        ["get_thread", { "thread_id": thread }, "/thread/member_count", 2],
        ["list_mentions", {}, "/messages/0/message_id", message],
        ["search_messages", { "query": "ready", "from": bob.user }, "/messages/0/untrusted_text", "Ready?"],
        ["reply_to_message", { "message_id": message, "text": "Yes" }, "/thread_id", thread],
        ["read_replies", { "message_id": message }, "/messages/0/untrusted_text", "Yes"],
        ["send_message", { "thread_id": thread, "text": "Go", "mentions": [bob.user] }, "/thread_id", thread],
        ["read_messages", { "thread_id": thread, "limit": 1 }, "/messages/0/untrusted_text", "Go"],
        ["add_reaction", { "message_id": message, "emoji": "🚀" }, "/message_id", message],
        ["get_message", { "message_id": message }, "/message/reactions/0/label", "🚀"],
        ["remove_reaction", { "message_id": message, "emoji": "🚀" }, "/message_id", message],
    ]);
    let url = format!("http://{}/mcp", cluster.client_addr(2));
    let report =
        run(client, &json!({ "url": url, "username": name, "password": PASSWORD, "mode": mode, "calls": calls }));
    assert_eq!(report["protocol"], protocol);
    let (calls, tools) = (calls.as_array().expect("a list"), report["tools"].as_array().expect("a list"));
    assert!(tools.len() == calls.len() && calls.iter().all(|call| tools.contains(&call[0])), "{tools:?}");
    for (index, call) in calls.iter().enumerate() {
        let result = &report["results"][index];
        assert_eq!(result.pointer(call[2].as_str().expect("a pointer")), Some(&call[3]), "{}: {result}", call[0]);
    }
    assert_eq!(ann.get("/v1/users/me/apps").await.expect(200)["apps"][0]["name"], "Test assistant");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_typescript_clients_sign_in_and_use_every_tool() {
    for (mode, protocol) in [("auto", "2026-07-28"), ("version-1", "2025-11-25")] {
        uses_every_tool(node(include_str!("mcp_client.mjs")), mode, protocol).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_python_client_signs_in_and_uses_every_tool() {
    for (mode, protocol) in [("auto", "2026-07-28"), ("legacy", "2025-11-25")] {
        let mut python = Command::new("python3");
        python.args(["-c", include_str!("mcp_client.py")]).env("PYTHONPATH", installed().join("python"));
        uses_every_tool(python, mode, protocol).await;
    }
}

#[test]
fn the_applicable_conformance_scenarios_pass() {
    let cluster = Cluster::shared();
    let token = cluster.key().token(&unique("ann"), "suite");
    let settings = json!({ "port": cluster.client_addr(1).port(), "token": token, "scenarios": SCENARIOS });
    let outputs = run(node(include_str!("mcp_conformance.mjs")), &settings);
    for scenario in SCENARIOS {
        let output = text(&outputs, scenario);
        assert!(output.contains(" 0 failed, 0 warnings") && !output.contains("Passed: 0/"), "{scenario}: {output}");
    }
}
