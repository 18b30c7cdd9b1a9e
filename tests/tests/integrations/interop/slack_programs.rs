//! Third-party Slack programs, which `.ci/interop/slack-programs` installs. Their scenarios are in `programs/scenarios.py`.

use crate::integrations::slack_apps::allow_loopback;
use crate::moderation::administration::with_role;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::workspace;
use std::process::Command;

async fn run(program: &str) {
    // The programs react to all users and channels, so they cannot share a cluster.
    let cluster = Cluster::start(Size { nodes: 3, shards: 2 });
    cluster.nodes().for_each(|node| allow_loopback(&cluster, node));
    let admin = with_role(&cluster, "admin").await;
    let mut scenario = Command::new("python3");
    scenario
        .arg("-B")
        .arg(workspace::root().join("tests/tests/integrations/interop/programs/scenarios.py"))
        .arg(program)
        .args(cluster.nodes().map(|node| format!("http://{}", cluster.client_addr(node))))
        .env("ADMIN_TOKEN", admin.token());
    let output = tokio::task::block_in_place(|| scenario.output()).expect("Python is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn apprise_sends_notifications() {
    run("apprise").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn errbot_runs_commands() {
    run("errbot").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hubot_runs_scripts() {
    run("hubot").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn opsdroid_runs_skills() {
    run("opsdroid").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slack_machine_runs_plugins() {
    run("slack-machine").await;
}
