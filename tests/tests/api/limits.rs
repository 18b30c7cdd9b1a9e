//! Tests of limits: their headers, sharing between nodes, reload without a restart, CORS, and metrics.

use bytes::Bytes;
use futures_util::future::join_all;
use http::Method;
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, Size, process};
use messenger_tests::device::unique;
use messenger_tests::http::{Answer, Http, raw};
use messenger_tests::token::Key;
use messenger_tests::wait;
use nix::sys::signal::Signal;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;

const ONE: Size = Size { nodes: 1, shards: 2 };
const TIGHT: &str = "\n[rate_limits.reads]\nwindow_s = 3600\nper_user = 3\nper_device = 3\nper_address = 0\n";

/// A node's configuration with other limits in the place of its own.
fn with_limits(config: &str, limits: &str) -> String {
    let mut table: toml::Table = config.parse().expect("what dev wrote is TOML");
    let known = table.remove("rate_limits").expect("dev sets limits");
    let given: toml::Table = limits.parse().expect("it is TOML");
    let mut all = known.as_table().expect("it is a table").clone();
    all.extend(given.get("rate_limits").and_then(toml::Value::as_table).cloned().unwrap_or_default());
    table.insert("rate_limits".to_owned(), toml::Value::Table(all));
    table.to_string()
}

fn limit(answer: &Answer) -> Option<&str> {
    answer.header("x-ratelimit-limit")
}

#[tokio::test(flavor = "multi_thread")]
async fn limits_change_with_sighup_and_a_wrong_configuration_changes_nothing() {
    let cluster = Cluster::start(ONE);
    let device = cluster.device(1, &unique("alice"), "phone");
    let list = async || device.get("/v1/threads").await;
    let first = list().await;
    let _threads = first.expect(200);
    assert_eq!(limit(&first), Some("10000000"), "dev's limits are met by nobody");

    let (path, log) = (cluster.config(1), cluster.node_directory(1).join("log"));
    let known = fs::read_to_string(&path).expect("dev wrote it");
    let hang_up = |config: String, says: &str| {
        fs::write(&path, config).expect("it can be written");
        process::signal(cluster.pid(1).expect("the node runs"), Signal::SIGHUP);
        wait::until(says, wait::PATIENCE, || {
            fs::read_to_string(&log)
                .expect("the node has a log")
                .lines()
                .rev()
                .find(|line| line.contains(says))
                .map(str::to_owned)
        })
    };
    hang_up(with_limits(&known, TIGHT), "SIGHUP: reloaded");
    for _ in 0..3 {
        assert_eq!(limit(&list().await), Some("3"));
    }
    let refused = list().await;
    refused.expect_problem(429, "rate_limited");
    assert!(refused.header("retry-after").is_some());

    let line = hang_up(with_limits(&known, &TIGHT.replace("= 3600", "= 0")), "keeping the current configuration");
    assert!(line.contains("rate_limits.reads.window_s"), "{line}");
    list().await.expect_problem(429, "rate_limited");
}

#[tokio::test(flavor = "multi_thread")]
async fn what_a_node_takes_on_and_from_which_pages_changes_with_sighup() {
    let cluster = Cluster::start(ONE);
    let device = cluster.device(1, &unique("alice"), "phone");
    let create = async || {
        let body = json!({"type": "1_TO_1", "participants": [unique("bob")]});
        device.post("/v1/threads", &[("origin", "http://localhost:3000")], &body).await
    };
    let first = create().await;
    assert_eq!((first.status.as_u16(), first.header("access-control-allow-origin")), (201, None));

    // No disk has so much left.
    let said = cluster.reload(1, |table| {
        table["auth"]["allowed_origins"] = vec!["http://localhost:3000"].into();
        let limits = table["limits"].as_table_mut().expect("dev writes limits");
        limits.insert("disk_reserve_bytes".into(), (1_i64 << 60).into());
    });
    assert!(said.contains("SIGHUP: reloaded") && !said.contains("restart"), "{said}");
    wait::eventually("commands are refused", async || (create().await.status.as_u16() == 503).then_some(())).await;
    assert_eq!(create().await.header("access-control-allow-origin"), Some("http://localhost:3000"));

    let said = cluster.reload(1, |table| {
        table["limits"]["disk_reserve_bytes"] = 0.into();
        table["limits"]["store_bytes"] = (256_i64 << 20).into();
        table["log"]["filter"] = "debug".into();
    });
    assert!(
        said.contains("SIGHUP: reloaded") && said.ends_with("require a restart: limits.store_bytes, log.filter"),
        "{said}"
    );
    wait::eventually("commands are taken again", async || (create().await.status.as_u16() == 201).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sockets_end_with_the_key_that_let_them_in() {
    let cluster = Cluster::start(ONE);
    let mut socket = cluster.device(1, &unique("alice"), "phone").connect().await;
    socket.catch_up().await;
    let (key, bob) = (Key::of(&cluster.data()), unique("bob"));
    let mut renewed = cluster.device(1, &bob, "phone").connect().await;
    renewed.catch_up().await;
    let path = cluster.data().join("keys/dev.json");
    let known = fs::read_to_string(&path).expect("it is there");
    let mut keys: Value = serde_json::from_str(&known).expect("it is JSON");
    let mut next = keys["keys"][0].clone();
    next["kid"] = "next".into();
    keys["keys"].as_array_mut().expect("it is a list").push(next);
    let take = |keys: &Value, times: usize| {
        fs::write(&path, keys.to_string()).expect("it is writable");
        process::signal(cluster.pid(1).expect("it runs"), Signal::SIGHUP);
        let in_force = || (cluster.log(1).matches("SIGHUP: reloaded").count() == times).then_some(());
        wait::until("the keys are in force", wait::PATIENCE, in_force);
    };
    // Another key beside it changes nothing.
    take(&keys, 1);
    socket.say(&json!({"t": "subscribe", "request_id": "r", "thread_ids": []})).await;
    socket.next_of("subscribed").await;
    let token = key.sign_as("next", &key.claims(&bob, "phone", "chat.read chat.write"));
    renewed.say(&json!({"t": "auth", "token": token})).await;
    renewed.next_of("authenticated").await;
    keys["keys"].as_array_mut().expect("it is a list").remove(0);
    take(&keys, 2);
    assert_eq!(socket.closed_within(wait::PATIENCE).await, Some(4401));
    // Who was given a token of the new key in time is not logged out.
    renewed.say(&json!({"t": "subscribe", "request_id": "r", "thread_ids": []})).await;
    renewed.next_of("subscribed").await;
}

#[test]
fn operators_come_and_go_with_sighup() {
    let cluster = Cluster::start(ONE);
    let path = cluster.data().join("keys/operators.json");
    let known = fs::read_to_string(&path).expect("it is there");
    let file = path.to_str().expect("temporary directories are UTF-8");
    let made = cluster.messenger(&["credential", "nina", "--role", "watch", "--file", file]);
    let credential = String::from_utf8(made.stdout).expect("it is text");
    let request = format!(
        "GET /metrics HTTP/1.1\r\nhost: a\r\nauthorization: Bearer {}\r\nconnection: close\r\n\r\n",
        credential.trim()
    );
    let says = |status: &str| {
        let answer = raw(cluster.admin_addr(1), request.as_bytes()).unwrap_or_default();
        answer.starts_with(format!("HTTP/1.1 {status}").as_bytes()).then_some(())
    };
    says("401").expect("nobody has told the node");
    process::signal(cluster.pid(1).expect("it runs"), Signal::SIGHUP);
    wait::until("she is known", wait::PATIENCE, || says("200"));
    fs::write(&path, known).expect("it is writable");
    process::signal(cluster.pid(1).expect("it runs"), Signal::SIGHUP);
    wait::until("she is not any more", wait::PATIENCE, || says("401"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_in_development_may_use_a_node_and_no_other_page() {
    let cluster = Cluster::shared();
    let device = cluster.device(1, &unique("alice"), "phone");
    for (origin, allowed) in [("http://localhost:5173", true), ("http://localhost:5174", false), ("null", false)] {
        let asks = [("origin", origin), ("access-control-request-method", "POST")];
        let told =
            device.http.request(Method::OPTIONS, "/v1/threads", &asks, Bytes::new()).await.expect("the node answers");
        assert_eq!(told.status.as_u16(), 204);
        assert_eq!(told.header("access-control-allow-origin"), Some(origin).filter(|_| allowed));
        let answer = device.try_call(Method::GET, "/v1/threads", &[("origin", origin)], Bytes::new()).await;
        let answer = answer.expect("the node answers");
        let _threads = answer.expect(200);
        assert_eq!(answer.header("access-control-allow-origin"), Some(origin).filter(|_| allowed));
        assert!(answer.header("x-request-id").is_some() && answer.header("ratelimit-policy").is_some());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_family_of_metrics_says_what_it_is() {
    let cluster = Cluster::shared();
    let device = cluster.device(1, &unique("alice"), "phone");
    let _threads = device.get("/v1/threads").await.expect(200);
    let admin = Http::new(cluster.admin_addr(1));
    let headers = [("authorization", &*bearer("prometheus"))];
    let answer = admin.request(Method::GET, "/metrics", &headers, Bytes::new()).await.expect("the node answers");
    let text = String::from_utf8(answer.body.to_vec()).expect("it is text");
    let named = |line: &str| line.split([' ', '{']).next().unwrap_or_default().to_owned();
    let of_kind = |kind: &str| text.lines().filter_map(|line| line.strip_prefix(kind)).map(named).collect();
    let (told, typed): (BTreeSet<String>, BTreeSet<String>) = (of_kind("# HELP "), of_kind("# TYPE "));
    for name in ["messenger_http_requests_total", "messenger_http_request_seconds", "messenger_store_sync_seconds"] {
        assert!(told.contains(name), "{name}: {text}");
    }
    for sample in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).map(named) {
        let family = ["", "_sum", "_count", "_bucket"].iter().find_map(|part| told.get(sample.strip_suffix(part)?));
        assert!(family.is_some_and(|family| typed.contains(family)), "{sample} says nothing of itself");
    }
}

/// Sends 15 concurrent reads of a new user to each of `nodes`, and returns how many were not rate limited.
async fn admitted_of_burst(cluster: &Cluster, nodes: &[u16]) -> usize {
    let user = unique("alice");
    let devices: Vec<_> = nodes.repeat(15).into_iter().map(|node| cluster.device(node, &user, "phone")).collect();
    let answers = join_all(devices.iter().map(|device| device.get("/v1/threads"))).await;
    answers.iter().filter(|answer| answer.status != 429).count()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rate_limit_holds_across_three_nodes() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 1 });
    // No token is refilled during the test.
    let limits = "window_s = 86400\nper_user = 10\nper_device = 0\nper_address = 0";
    for node in cluster.nodes() {
        let reloaded = cluster.reload(node, |config| {
            config["rate_limits"]["reads"] = limits.parse::<toml::Table>().expect("valid TOML").into();
        });
        assert!(reloaded.contains("SIGHUP: reloaded"), "{reloaded}");
    }
    // A node that stalls on a busy machine counts as unreachable, which relaxes the limit by design. Such a round is repeated
    // with a new user. Without sharing, every round admits 30.
    wait::eventually("a burst on all nodes gets at most 1.5 times the limit", async || {
        let (alone, spread) = (admitted_of_burst(&cluster, &[2]).await, admitted_of_burst(&cluster, &[1, 2, 3]).await);
        assert!(alone >= 10 && spread >= 10, "a client got less than its limit: {alone}, {spread}");
        (alone == 10 && spread <= 15).then_some(())
    })
    .await;
}

/// The value of the series that begins with `series`.
fn sample(metrics: &str, series: &str) -> u64 {
    let line = metrics.lines().find(|line| line.starts_with(series)).unwrap_or_else(|| panic!("{series}: {metrics}"));
    line.rsplit(' ').next().and_then(|value| value.parse().ok()).expect("a whole number")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sends_and_history_reads_count_toward_the_service_levels_and_every_phase_is_measured() {
    let cluster = Cluster::start(ONE);
    let count = |operation: &str, result: &str| {
        let series = format!("messenger_slo_requests_total{{operation=\"{operation}\",result=\"{result}\"}}");
        sample(&cluster.told(1, "/metrics"), &series)
    };
    let (alice, eve) = (cluster.device(1, &unique("alice"), "phone"), cluster.device(1, &unique("eve"), "phone"));
    let thread = alice.one_to_one(&unique("bob")).await;
    let mut socket = alice.connect().await;
    socket.catch_up().await;
    let _sent = alice.send(&thread, "hello").await;
    assert_eq!(count("send", "ok"), 1);
    let mut send_frame = async || {
        let client_seq = alice.next_client_seq();
        socket.say(&json!({"t": "send", "request_id": "r", "thread_id": thread, "client_seq": client_seq, "ciphertext": "eA=="})).await;
    };
    send_frame().await;
    wait::until("the frame is counted", wait::PATIENCE, || (count("send", "ok") == 2).then_some(()));

    let group = alice.readable_group("ops", &[&eve.user]).await;
    let item = |text: &str| json!({"idempotency_key": text, "client_seq": alice.next_client_seq(), "content": text});
    let hook =
        alice.post(&format!("/v1/threads/{group}/incoming-webhooks"), &[], &json!({"name": "CI"})).await.expect(201);
    let mutation =
        format!(r#"mutation {{ sendMessage(input: {{conversationId: "{group}", content: "x"}}) {{ replayed }} }}"#);
    let others = [
        (format!("/v1/threads/{group}/messages/batch"), json!({"items": [item("a"), item("b")]})),
        (hook["url"].as_str().expect("it has a URL").to_owned(), json!({"text": "x"})),
        ("/v1/graphql".to_owned(), json!({"query": mutation})),
    ];
    let admitted = || sample(&cluster.told(1, "/metrics"), "messenger_send_phase_seconds_count{phase=\"admit\"}");
    for (path, body) in &others {
        let (sends, before) = (|| count("send", "ok") + count("send", "error"), admitted());
        let counted = sends();
        assert!(!alice.post(path, &[], body).await.status.is_client_error(), "{path}");
        assert_eq!((sends(), admitted()), (counted + 1, before + 1), "{path}");
    }

    let history = format!("/v1/threads/{thread}/messages");
    let _page = alice.get(&history).await.expect(200);
    let errors = count("history", "error");
    assert!(eve.get(&history).await.status.is_client_error());
    assert_eq!((count("history", "ok"), count("history", "error")), (1, errors), "a client error is not counted");

    for phase in ["admit", "prepare", "route", "queue", "commit", "apply", "fan_out"] {
        let series = format!("messenger_send_phase_seconds_bucket{{phase=\"{phase}\",le=\"+Inf\"}}");
        wait::until(phase, wait::PATIENCE, || (sample(&cluster.told(1, "/metrics"), &series) > 0).then_some(()));
    }

    // No disk has this much free space, so the node rejects all writes.
    cluster.reload(1, |table| {
        let limits = table["limits"].as_table_mut().expect("dev writes limits");
        limits.insert("disk_reserve_bytes".into(), (1_i64 << 60).into());
    });
    let errors = count("send", "error");
    wait::eventually("a send fails", async || {
        let answer = alice.try_send(&thread, &unique("key"), alice.next_client_seq(), "hello").await;
        answer.expect("the node responds").status.is_server_error().then_some(())
    })
    .await;
    assert_eq!(count("send", "error"), errors + 1);
    send_frame().await;
    wait::until("the failed frame is counted", wait::PATIENCE, || (count("send", "error") == errors + 2).then_some(()));
    let _failed = alice.post(&others[0].0, &[], &json!({"items": [item("c"), item("d")]})).await;
    assert_eq!(count("send", "error"), errors + 3, "a batch counts once");
}

#[test]
fn only_a_listed_balancer_can_name_a_client_with_the_proxy_protocol() {
    let cluster = Cluster::start(ONE);
    let status = |header: &[u8]| {
        let request = b"GET /v1/threads HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
        let response = raw(cluster.client_addr(1), &[header, request].concat()).expect("the node listens");
        String::from_utf8_lossy(&response).split(' ').nth(1).and_then(|code| code.parse::<u16>().ok())
    };
    let text = |client: u8| format!("PROXY TCP4 192.0.2.{client} 192.0.2.99 1 80\r\n").into_bytes();
    let binary = |client: u8| [&b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c"[..], &[192, 0, 2, client], &[1; 8]].concat();
    assert_eq!((status(b""), status(&text(1))), (Some(401), Some(400)));

    let known = fs::read_to_string(cluster.config(1)).expect("dev wrote it");
    let limits = with_limits(&known, &TIGHT.replace("per_address = 0", "per_address = 1"));
    let mut config: toml::Table = limits.parse().expect("it is TOML");
    config
        .insert("proxies".into(), toml::Value::Table("proxy_protocol = ['127.0.0.0/8']".parse().expect("it is TOML")));
    fs::write(cluster.config(1), config.to_string()).expect("it is writable");
    process::signal(cluster.pid(1).expect("the node runs"), Signal::SIGHUP);
    wait::until("the reload", wait::PATIENCE, || cluster.log(1).contains("SIGHUP: reloaded").then_some(()));

    let statuses = [text(1), binary(1), binary(2), text(2)].map(|header| status(&header));
    assert_eq!(statuses, [401, 429, 401, 429].map(Some), "each client has a separate limit");
    assert_eq!(status(b""), None);
    wait::until("a warning", wait::PATIENCE, || cluster.log(1).contains("no valid PROXY header").then_some(()));

    // A balancer that preserves client addresses sends its headers from unlisted addresses.
    fs::write(cluster.config(1), config.to_string().replace("127.0.0.0/8", "192.0.2.99/32")).expect("it is writable");
    process::signal(cluster.pid(1).expect("the node runs"), Signal::SIGHUP);
    wait::until("plain requests are served", wait::PATIENCE, || status(b""));
    assert_eq!([text(3), binary(3)].map(|header| status(&header)), [None, None]);
    wait::until("the cause", wait::PATIENCE, || cluster.log(1).contains("preserves client addresses").then_some(()));
}
