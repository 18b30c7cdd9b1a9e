//! Tests of automatic certificates, with Pebble as the authority.

use http::Method;
use messenger_tests::cluster::{Cluster, Size, ports};
use messenger_tests::http::{Http, raw};
use messenger_tests::pebble::Pebble;
use messenger_tests::wait;
use serde_json::Value;
use std::net::{Ipv4Addr, SocketAddr};
use std::process::Stdio;
use tokio::process::Command;

const NAME: &str = "chat.example.test";
const VALIDITY_SECONDS: u32 = 15;

/// The certificate that a node presents for a name, if `roots` verifies it.
async fn presented(cluster: &Cluster, node: u16, name: &str, roots: &str) -> Option<String> {
    let mut client = Command::new("openssl");
    client.args(["s_client", "-verify_return_error", "-servername", name, "-verify_hostname", name, "-CAfile", roots]);
    client.arg(cluster.client_addr(node).to_string()).current_dir(cluster.directory()).stdin(Stdio::null());
    let output = client.output().await.expect("openssl is installed");
    let text = String::from_utf8_lossy(&output.stdout);
    let certificate = text.split_once("-----BEGIN CERTIFICATE-----")?.1.split_once("-----END")?.0;
    output.status.success().then(|| certificate.to_owned())
}

/// Waits until the nodes present one valid certificate that differs from `previous`.
async fn next_certificate(cluster: &Cluster, nodes: &[u16], previous: &str) -> String {
    wait::eventually("a new certificate on every node", || async {
        let first = presented(cluster, nodes[0], NAME, "root.pem").await.filter(|first| first != previous)?;
        for node in &nodes[1..] {
            presented(cluster, *node, NAME, "root.pem").await.filter(|other| *other == first)?;
        }
        Some(first)
    })
    .await
}

async fn admin(cluster: &Cluster, method: Method, path: &str) -> Option<Value> {
    cluster.admin_request(2, method, path).await.filter(|answer| answer.status == 200).map(|answer| answer.json())
}

fn configure(cluster: &Cluster, pebble: &Pebble, directory: &str, redirect_base: u16) {
    let id = std::fs::read_to_string(cluster.data().join("cluster-id")).expect("the cluster has an id");
    let issue = ["cert", "node", "--dir", "tls", "--cluster", id.trim(), "--node", "1", "--host", "internal.test"];
    for command in [&["cert", "ca", "--dir", "tls"][..], &issue] {
        assert!(cluster.messenger(command).status.success());
    }
    for node in cluster.nodes() {
        let sections = format!(
            "\n[tls.client]\ncert = '{0}/tls/node-1.pem'\nkey = '{0}/tls/node-1.key'\n\
             [tls.acme]\nnames = ['{NAME}', 'www.{NAME}']\ndirectory = '{directory}'\nca = '{1}'\nredirect_port = {2}\n",
            cluster.directory().display(),
            pebble.ca().display(),
            redirect_base + node,
        );
        let text = std::fs::read_to_string(cluster.config(node)).expect("the node has a configuration");
        std::fs::write(cluster.config(node), text + &sections).expect("it is writable");
    }
}

#[tokio::test]
async fn nodes_share_one_account_and_renew_their_certificate_without_a_restart() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 1 });
    let Some(pebble) = Pebble::start(cluster.client_addr(3).port(), VALIDITY_SECONDS).await else { return };
    std::fs::write(cluster.directory().join("root.pem"), pebble.root().await).unwrap();
    let renew = "/admin/certificate/renew";
    cluster.admin_request(1, Method::POST, renew).await.unwrap().expect_problem(409, "conflict");
    let redirect_base = ports::free_base(4);
    configure(&cluster, &pebble, &pebble.directory(), redirect_base);

    // The authority validates through node 3, which is down.
    cluster.nodes().for_each(|node| cluster.kill(node));
    cluster.start_node(1);
    cluster.start_node(2);
    let status = || admin(&cluster, Method::GET, "/admin/certificate");
    let failed =
        wait::eventually("a failed order", || async { status().await.filter(|it| it["error"].is_string()) }).await;
    assert!(failed["error"].as_str().unwrap().contains(&cluster.client_addr(3).to_string()), "{failed}");
    assert_eq!(presented(&cluster, 2, NAME, "root.pem").await, None);

    cluster.start_node(3);
    wait::eventually("the configured certificate", || presented(&cluster, 3, "internal.test", "tls/ca.pem")).await;
    let anonymous = Http::new(cluster.admin_addr(2)).request(Method::POST, renew, &[], "").await.unwrap();
    assert_eq!(anonymous.status, 401);
    wait::eventually("a renewal request", || admin(&cluster, Method::POST, renew)).await;
    let first = next_certificate(&cluster, &[1, 2, 3], "").await;
    assert_eq!(status().await.unwrap()["error"], Value::Null);
    assert!(presented(&cluster, 1, &format!("www.{NAME}"), "root.pem").await.is_some());
    assert!(presented(&cluster, 1, "internal.test", "tls/ca.pem").await.is_some());

    // Another node renews the certificate when it is due. Node 3 must stay up for the validation.
    let (stopped, other) = if cluster.log(2).contains("obtained a certificate") { (2, 1) } else { (1, 2) };
    cluster.kill(stopped);
    next_certificate(&cluster, &[other, 3], &first).await;
    assert_eq!(pebble.accounts(), 1);

    let replace_account = format!("{renew}?new_account=true");
    wait::eventually("a request for a new account", || async {
        cluster.admin_request(3, Method::POST, &replace_account).await.filter(|answer| answer.status == 200)
    })
    .await;
    wait::until("a new account", wait::PATIENCE, || (pebble.accounts() >= 2).then_some(()));
    wait::until("the deactivation", wait::PATIENCE, || {
        [other, 3].into_iter().find(|node| cluster.log(*node).contains("deactivated the previous ACME account"))
    });

    let request = format!("GET /a?b HTTP/1.1\r\nHost: {NAME}\r\nConnection: close\r\n\r\n");
    let response = raw(SocketAddr::from((Ipv4Addr::LOCALHOST, redirect_base + 3)), request.as_bytes()).unwrap();
    let response = String::from_utf8(response).unwrap();
    assert!(response.starts_with("HTTP/1.1 308") && response.contains(&format!("https://{NAME}/a?b")), "{response}");
}

#[tokio::test]
async fn the_authority_schedules_renewals_and_its_rate_limit_outlasts_a_restart() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let Some(pebble) = Pebble::start(cluster.client_addr(1).port(), 86_400).await else { return };
    std::fs::write(cluster.directory().join("root.pem"), pebble.root().await).unwrap();
    configure(&cluster, &pebble, &pebble.extended_directory(), ports::free_base(2));
    let restart = || {
        cluster.kill(1);
        cluster.start_node(1);
    };
    let request = async |method: Method, path: &str| {
        cluster.admin_request(1, method, path).await.filter(|answer| answer.status == 200)
    };
    let status = async || request(Method::GET, "/admin/certificate").await.map(|answer| answer.json());
    let between = |status: &Value, from: &str, to: &str| Some(status[to].as_u64()? - status[from].as_u64()?);
    restart();
    let first = next_certificate(&cluster, &[1], "").await;

    // The suggested window has passed, but the node that obtained a certificate keeps it for an hour.
    let hours_left = wait::eventually("an earlier renewal", || async {
        Some((between(&status().await?, "renews_at_ms", "expires_at_ms")? + 1_800_000) / 3_600_000)
            .filter(|hours| *hours > 8)
    })
    .await;
    assert_eq!(hours_left, 23);

    pebble.set_rate_limited(true);
    restart();
    let failed =
        wait::eventually("a rejected order", || async { status().await.filter(|it| it["error"].is_string()) }).await;
    assert_eq!(between(&failed, "failed_at_ms", "retry_at_ms"), Some(7_200_000), "{failed}");
    let replaced = format!("/renewal/{}", pebble.received("order")[0]["replaces"].as_str().unwrap());
    assert!(pebble.received("path").contains(&Value::String(replaced)));

    restart();
    wait::eventually("readiness", || request(Method::GET, "/readyz")).await;
    assert_eq!(status().await, Some(failed));
    pebble.set_rate_limited(false);
    wait::eventually("a renewal request", || request(Method::POST, "/admin/certificate/renew")).await;
    next_certificate(&cluster, &[1], &first).await;
    assert_eq!(pebble.received("order").len(), 1);
    assert_eq!(status().await.unwrap()["retry_at_ms"], Value::Null);
}
