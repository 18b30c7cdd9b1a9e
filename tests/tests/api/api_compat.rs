//! Tests that the served API documents are compatible with those of the last release.

use messenger_tests::cluster::Cluster;
use messenger_tests::workspace;
use std::process::Command;

fn run(script: &str, arguments: &[&str]) {
    let script = workspace::root().join("node/scripts").join(script);
    let output = Command::new("python3").arg("-B").arg(script).args(arguments).output().expect("python3 runs");
    let (stdout, stderr) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{stdout}{stderr}");
}

#[test]
fn the_api_has_no_breaking_change_since_the_last_release() {
    let cluster = Cluster::shared();
    run("api_compat.py", &["check", &format!("http://{}", cluster.client_addr(1))]);
}

#[test]
fn the_comparison_reports_planted_breaking_changes_and_allows_additions() {
    run("test_api_compat.py", &[]);
}
