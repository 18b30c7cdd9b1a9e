//! Tests of nodes whose settings differ, and of commands that find a local cluster's addresses.

use http::Method;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::http::Http;
use messenger_tests::standalone::{messenger, printed};
use messenger_tests::wait;
use serde_json::{Value, json};
use std::fs;
use toml::Table;

const SECTIONS: [&str; 4] = ["accounts", "media", "mail", "push"];

fn config(cluster: &Cluster, node: u16) -> Table {
    fs::read_to_string(cluster.config(node)).expect("it is there").parse().expect("it is TOML")
}

/// Restarts a node with another configuration, without waiting until it is ready.
fn restart_with(cluster: &Cluster, node: u16, config: &Table) {
    cluster.kill(node);
    fs::write(cluster.config(node), config.to_string()).expect("it is writable");
    cluster.start_node(node);
}

fn without_sections(config: &Table) -> Table {
    config.clone().into_iter().filter(|(name, _)| !SECTIONS.contains(&name.as_str())).collect()
}

fn wait_told(cluster: &Cluster, node: u16, path: &str, wanted: &str) {
    let what = format!("{path} of node {node} contains {wanted}");
    wait::until(&what, wait::PATIENCE, || cluster.told(node, path).contains(wanted).then_some(()));
}

fn status_text(cluster: &Cluster) -> String {
    printed(&cluster.messenger(&["cluster", "status", "--admin", &format!("http://{}", cluster.admin_addr(1))]))
}

async fn sign_in(cluster: &Cluster, node: u16, route: &str) -> (u16, Value) {
    let body = json!({"username": "ann", "password": "correct horse battery"}).to_string();
    let http = Http::new(cluster.client_addr(node));
    let answer = http.request(Method::POST, route, &[("content-type", "application/json")], body).await;
    answer.map(|answer| (answer.status.as_u16(), answer.json())).expect("it responds")
}

#[tokio::test]
async fn a_node_that_lacks_a_feature_is_not_ready_and_other_differences_are_reported() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 2 });
    assert_eq!(sign_in(&cluster, 1, "/v1/auth/register").await.0, 201);
    let new = cluster.add("zone-4");
    let mut complete = config(&cluster, new);
    fs::write(cluster.config(new), without_sections(&complete).to_string()).expect("it is writable");
    cluster.start_joining(new, 1);

    let lacks = "configuration lacks [accounts], [media], [mail], [push], which the cluster uses";
    wait::until("the node names the missing sections", wait::PATIENCE, || {
        assert_ne!(cluster.ready_status(new), Some(200), "the node is ready without accounts and files");
        cluster.told(new, "/readyz").contains(lacks).then_some(())
    });
    let (status, problem) = sign_in(&cluster, new, "/v1/auth/login").await;
    assert!(status == 503 && problem["detail"].as_str().is_some_and(|detail| detail.contains(lacks)), "{problem}");
    assert!(cluster.log(new).contains(lacks));
    wait_told(&cluster, new, "/metrics", "\nmessenger_features_missing 4\n");
    wait_told(&cluster, 1, "/v1/cluster/overview", &format!("Node 4 is not ready: its {lacks}"));
    let text = status_text(&cluster);
    assert!(text.contains("4  misconfigured") && text.contains(&format!("node 4 is not ready: its {lacks}")), "{text}");
    assert!((1..=3).all(|node| cluster.ready_status(node) == Some(200)));

    // It has every section, but another registration mode and another token secret.
    let secret = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=";
    let keys = fs::read_to_string(cluster.data().join("keys/dev.json")).expect("it is there");
    let mut keys: serde_json::Value = serde_json::from_str(&keys).expect("it is JSON");
    keys["keys"][0]["secret"] = secret.into();
    fs::write(cluster.node_directory(new).join("keys.json"), keys.to_string()).expect("it is writable");
    let shared_keys = std::mem::replace(&mut complete["auth"]["keys"], "keys.json".into());
    complete["accounts"]["registration"] = "closed".into();
    restart_with(&cluster, new, &complete);
    cluster.wait_node_ready(new);
    assert_eq!(sign_in(&cluster, new, "/v1/auth/login").await.0, 200);
    wait_told(&cluster, 2, "/metrics", "\nmessenger_settings_differing 2\n");
    wait_told(&cluster, 1, "/v1/cluster/overview", "Settings differ between nodes");
    let text = status_text(&cluster);
    assert!(text.contains(r#"accounts.registration: "open" on nodes 1, 2, 3; "closed" on node 4"#), "{text}");
    assert!(text.contains(r#"auth.keys["dev"]: digest "#) && !text.contains(secret), "{text}");

    // A reload applies the keys. The registration mode stays until the next start.
    cluster.reload(new, |config| {
        config["auth"]["keys"] = shared_keys;
        config["accounts"]["registration"] = "open".into();
    });
    wait_told(&cluster, 2, "/metrics", "\nmessenger_settings_differing 1\n");
    assert!(status_text(&cluster).contains("accounts.registration"));
}

#[test]
fn features_are_disabled_and_enabled_node_by_node() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 2 });
    let complete = [1, 2, 3].map(|node| (node, config(&cluster, node)));

    // A reload that drops a section by mistake is noticed, and the next one can correct it.
    cluster.reload(1, |config| drop(config.remove("mail")));
    wait_told(&cluster, 1, "/readyz", "lacks [mail]");
    cluster.reload(1, |config| config.clone_from(&complete[0].1));
    cluster.wait_node_ready(1);

    for (node, config) in &complete {
        let mut reduced = without_sections(config);
        reduced.insert("features".into(), Table::from_iter([("disabled".into(), SECTIONS.to_vec().into())]).into());
        restart_with(&cluster, *node, &reduced);
        cluster.wait_ready();
    }
    for node in cluster.nodes() {
        cluster.reload(node, |config| drop(config.remove("features")));
    }
    for (node, config) in &complete {
        if *node == 3 {
            wait_told(&cluster, 3, "/readyz", "lacks [accounts]");
        }
        restart_with(&cluster, *node, config);
        (1..=*node).for_each(|restarted| cluster.wait_node_ready(restarted));
        if *node == 1 {
            // Both have compared themselves with the first node.
            for other in [2, 3] {
                wait_told(&cluster, other, "/metrics", "\nmessenger_settings_differing 4\n");
                assert_eq!(cluster.ready_status(other), Some(200));
            }
        }
    }
    assert_eq!(cluster.status(1)["settings"], json!({"missing": [], "differences": [], "not_compared": []}));
}

#[test]
fn the_data_directory_leads_commands_to_a_local_cluster_on_other_ports() {
    let cluster = Cluster::shared();
    let data = cluster.data();
    let run = |arguments: &[&str]| messenger(&[], &[arguments, &["--data", data.to_str().expect("UTF-8")]].concat());
    let status = run(&["cluster", "status"]);
    assert!(status.status.success() && printed(&status).contains(&cluster.admin_addr(1).to_string()), "{status:?}");
    for command in
        [&["health"][..], &["user", "list"], &["bench", "send", "--clients", "1", "--seconds", "1s", "--warmup", "1s"]]
    {
        let output = run(command);
        assert!(output.status.success(), "{command:?}: {output:?}");
    }

    // A cluster whose addresses cannot be read is not mistaken for one on the default ports.
    let broken = tempfile::tempdir().expect("a temporary directory");
    fs::create_dir(broken.path().join("node-1")).expect("it is writable");
    fs::write(broken.path().join("node-1/node.toml"), "[node").expect("it is writable");
    let refused = messenger(&[], &["cluster", "status", "--data", broken.path().to_str().expect("UTF-8")]);
    assert!(refused.status.code() == Some(3) && printed(&refused).contains("node.toml"), "{refused:?}");
}
