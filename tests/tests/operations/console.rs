//! Tests of the operators' console, in a browser where there is one.

use bytes::Bytes;
use http::Method;
use messenger_tests::browser::Browser;
use messenger_tests::cluster::operators::{bearer, credential};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::unique;
use messenger_tests::http::Http;
use messenger_tests::missing;
use messenger_tests::servers::Receiver;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::path::Path;

async fn overview(cluster: &Cluster, node: u16) -> Value {
    let headers = [("authorization", &*bearer("prometheus"))];
    let http = Http::new(cluster.admin_addr(node));
    http.request(Method::GET, "/v1/cluster/overview", &headers, Bytes::new()).await.expect("an answer").expect(200)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_overview_is_of_all_nodes_through_any() {
    // Only the busiest threads are listed, so other tests must not add any.
    let cluster = Cluster::start(Size::COMPACT);
    let (alice, bob) = (unique("alice"), unique("bob"));
    let hers = cluster.device(1, &alice, "phone");
    let thread = hers.one_to_one(&bob).await;
    let seen = eventually("what is sent through one node is told by another", || async {
        hers.send(&thread, "hello").await;
        let seen = overview(&cluster, 2).await;
        let busy = seen["threads"].as_array()?.iter().any(|busy| busy["thread_id"] == json!(thread));
        (busy && seen["live"]["p99_ms"].as_f64()? > 0.0 && seen["live"]["sends_per_s"].as_f64()? > 0.0).then_some(seen)
    })
    .await;
    assert_eq!((&seen["answered_by"], seen["nodes"].as_array().map(Vec::len)), (&json!(2), Some(3)));
    assert!(seen["nodes"].as_array().into_iter().flatten().all(|node| node["disk_free_bytes"].is_u64()), "{seen}");
    let told = seen.to_string();
    assert!(!told.contains(&alice) && !told.contains(&bob), "of users nothing is told");

    // Everybody may have the page, and nobody what it shows.
    let http = Http::new(cluster.admin_addr(3));
    for (path, kind) in [("/", "text/html; charset=utf-8"), ("/console/main.js", "text/javascript; charset=utf-8")] {
        let answer = http.request(Method::GET, path, &[], Bytes::new()).await.expect("an answer");
        assert_eq!((answer.status.as_u16(), answer.header("content-type")), (200, Some(kind)));
        assert!(answer.header("content-security-policy").is_some_and(|policy| policy.contains("default-src 'none'")));
    }
    let nobody = http.request(Method::GET, "/v1/cluster/overview", &[], Bytes::new()).await.expect("an answer");
    let _problem = nobody.expect(401);
}

/// Draws an overview whose every text is markup, and says how much of it became elements.
const MARKUP: &str = r#"(async () => {
    const view = await import("/console/view.js");
    const { show } = await import("/console/dom.js");
    const evil = "<img src=x onerror=\"window.broken = true\"><b class=evil>";
    const overview = await (await fetch("/v1/cluster/overview", {
        headers: { authorization: "Bearer " + sessionStorage.getItem("credential") } })).json();
    const spoil = (value) => typeof value === "string" ? evil : Array.isArray(value) ? value.map(spoil)
        : value && typeof value === "object" ? Object.fromEntries(Object.entries(value).map(([k, v]) => [k, spoil(v)])) : value;
    const spoilt = spoil({ ...overview, threads: [{ thread_id: "x", shard: 0, per_minute: 1 }],
        troubles: [{ level: "bad", what: "x", advice: "x" }] });
    const place = document.createElement("div");
    document.body.append(place);
    let said = 0;
    for (const part of ["verdict", "nodes", "moves", "threads", "shards"]) {
        show(place, view[part](spoilt));
        said += place.textContent.split(evil).length - 1;
        if (place.querySelector("img, .evil")) return `${part} took text for markup`;
    }
    place.remove();
    return said > 5 && !window.broken ? "fine" : `said ${said} times`;
})()"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_signs_in_and_sees_the_cluster() {
    let Some(mut browser) = Browser::open().await else {
        return missing::skip("Chromium is not installed (run .ci/setup ci)");
    };
    let cluster = std::sync::Arc::new(Cluster::start(Size::default()));
    let origin = format!("http://{}/", cluster.admin_addr(1));
    browser.dress("light", 1280, 900).await;
    browser.visit(&origin).await;
    browser.wait("document.activeElement.id === 'credential' && document.getElementById('console').hidden").await;
    browser.press("a credential that nobody was ever given", "Enter").await;
    browser.wait("document.getElementById('refused').textContent.includes(\"matches no operator\")").await;
    browser.press(&credential("prometheus"), "Enter").await;
    browser.wait("document.querySelectorAll('#nodes li').length === 3 && document.getElementById('door').hidden").await;
    assert!(browser.evaluate("location.href").await == json!(origin), "nothing came into the address");

    // The ring by keyboard, in words that a screen reader has, too.
    browser.evaluate("document.getElementById('ring').focus()").await;
    browser.press("", "ArrowRight").await;
    browser.press("", "ArrowRight").await;
    browser.wait("document.getElementById('ring').getAttribute('aria-valuetext').startsWith('Shard 1, slots')").await;

    assert_eq!(browser.evaluate(MARKUP).await, json!("fine"));
    for (theme, width) in [("light", 1280), ("dark", 390)] {
        browser.dress(theme, width, 900).await;
        let wide = browser.evaluate("document.documentElement.scrollWidth").await;
        assert!(wide.as_u64().is_some_and(|wide| wide <= u64::from(width)), "{wide} at {width}");
    }
    let elsewhere: Vec<_> = browser.asked.iter().filter(|url| !url.starts_with(&origin)).collect();
    assert!(elsewhere.is_empty(), "{elsewhere:?}");
    // The browser reports the refused credential, and nothing else.
    let complaints: Vec<_> = browser.complaints.iter().filter(|said| !said.contains("401")).collect();
    assert!(complaints.is_empty(), "{complaints:#?}");

    if let Some(place) = std::env::var_os("MESSENGER_SCREENSHOTS") {
        pictures(&cluster, &mut browser, Path::new(&place)).await;
    }
}

/// Helpers for the webhook pages. `shows` presses Refresh until the page has a text.
const WEBHOOK_HELPERS: &str = r#"(() => {
    window.confirm = () => true;
    window.page = document.getElementById("webhooks");
    window.press = (name) => page.querySelector(`[name="${name}"]`).click();
    window.submit = (values) => {
        const form = document.getElementById("webhook-settings");
        for (const [name, value] of Object.entries(values)) form.elements[name].value = value;
        form.querySelector("button").click();
    };
    window.reports = (text) => document.getElementById("webhook-notice").textContent.includes(text);
    window.isIdle = () => !page.querySelector("button:disabled");
    window.shows = (text) => isIdle() && (page.textContent.includes(text) || (press("refresh"), false));
})()"#;

/// Runs a script in the webhook pages, and waits for the notice that follows.
async fn act(browser: &mut Browser, script: &str, notice: &str) {
    browser.evaluate(script).await;
    browser.wait(&format!("reports({notice:?}) && isIdle()")).await;
}

/// Creates a thread while the webhook that the console shows is disabled, and replays that event.
async fn replay_a_missed_event(cluster: &Cluster, browser: &mut Browser, receiver: &Receiver) {
    act(browser, "press('toggle')", "disabled").await;
    let thread = cluster.device(1, "ann", "phone").readable_group("plans", &["bob"]).await;
    act(browser, "press('toggle')", "enabled").await;
    browser.wait("shows('Replay 1 missed event')").await;
    act(browser, "press('replay-missed')", "The replay has started").await;
    receiver.wait_for("/crm", |request| request.json()["data"]["thread_id"] == thread);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_manages_a_webhook_in_the_console() {
    const EVIL: &str = "<img src=x><b class=evil>";
    let Some(mut browser) = Browser::open().await else {
        return missing::skip("Chromium is not installed (run .ci/setup ci)");
    };
    let (cluster, receiver) = (Cluster::start(Size { nodes: 1, shards: 2 }), Receiver::start());
    let origin = format!("http://{}/", cluster.admin_addr(1));
    browser.dress("light", 1280, 900).await;
    browser.visit(&origin).await;
    browser.wait("document.activeElement.id === 'credential'").await;
    browser.press(&credential("dana"), "Enter").await;
    browser.wait("document.querySelector('#pages a[href=\"#webhooks\"]').click() === undefined").await;
    browser.wait("document.getElementById('webhook-list') !== null && document.getElementById('console').hidden").await;
    browser.evaluate(WEBHOOK_HELPERS).await;

    let settings = json!({ "url": receiver.url("/crm"), "description": EVIL, "events": "message.sent" });
    act(&mut browser, &format!("submit({settings})"), "events[0] must be an event type").await;
    act(&mut browser, "submit({ events: 'message.*, thread.created' })", "whsec_").await;
    let first = browser.evaluate("document.getElementById('secret').textContent").await;
    act(&mut browser, "press('rotate')", "The secret was rotated").await;
    assert_ne!(browser.evaluate("document.getElementById('secret').textContent").await, first);
    act(&mut browser, "submit({ payload: 'fat', next_api_version: 'preview' })", "saved").await;
    let saved = "[...new FormData(document.getElementById('webhook-settings')).values()].slice(-3).join(' ')";
    assert_eq!(browser.evaluate(saved).await, json!("fat 2026-12-26 preview"));
    act(&mut browser, "press('toggle')", "disabled").await;
    act(&mut browser, "submit({ next_api_version: '' })", "saved").await;
    act(&mut browser, "press('toggle')", "enabled").await;

    receiver.respond("/crm", 403, EVIL);
    act(&mut browser, "press('test')", "test event").await;
    browser.wait("shows('dead (rejected) · HTTP 403')").await;
    let is_text = format!("page.textContent.split({EVIL:?}).length === 3 && !page.querySelector('img, .evil')");
    assert_eq!(browser.evaluate(&is_text).await, json!(true), "the description and the response are text");
    assert_eq!(browser.evaluate("page.textContent.includes('whsec_')").await, json!(false));
    browser.evaluate("page.querySelectorAll('details').forEach((details) => { details.open = true; })").await;
    for (theme, width) in [("dark", 390), ("light", 1280)] {
        browser.dress(theme, width, 1400).await;
        let wide = browser.evaluate("document.documentElement.scrollWidth").await;
        assert!(wide.as_u64().is_some_and(|wide| wide <= u64::from(width)), "{wide} at {width}");
        if let Some(place) = std::env::var_os("MESSENGER_SCREENSHOTS") {
            browser.picture(&Path::new(&place).join(format!("webhook-{theme}.png"))).await;
        }
    }

    receiver.respond("/crm", 200, "");
    browser.evaluate("page.querySelector('nav a:last-child').click()").await;
    browser.wait("page.querySelector('#deliveries input') !== null").await;
    act(&mut browser, "press('select-all'), press('replay')", "1 dead letter queued again").await;
    browser.evaluate("page.querySelector('nav a').click()").await;
    browser.wait("page.querySelector('nav a').hasAttribute('aria-current') && shows('delivered · HTTP 200')").await;
    act(&mut browser, "press('resend')", "queued again").await;
    let succeeded = || receiver.received("/crm").iter().filter(|request| request.status == Some(200)).count();
    eventually("the event is sent again", async || (succeeded() >= 2).then_some(())).await;

    replay_a_missed_event(&cluster, &mut browser, &receiver).await;
    act(&mut browser, "press('remove')", "deleted").await;
    browser.wait("page.textContent.includes('There are no webhooks')").await;
    assert!(browser.asked.iter().all(|url| url.starts_with(&origin)), "{:?}", browser.asked);
    // The browser reports the request before the sign-in and the invalid event type.
    let complaints: Vec<_> =
        browser.complaints.iter().filter(|it| !it.contains("401") && !it.contains("400")).collect();
    assert!(complaints.is_empty(), "{complaints:#?}");
}

/// Pictures of the console while much is said.
async fn pictures(cluster: &std::sync::Arc<Cluster>, browser: &mut Browser, place: &Path) {
    let busy = std::sync::Arc::clone(cluster);
    let load = std::thread::spawn(move || {
        let servers: Vec<String> = busy.nodes().map(|node| format!("http://{}", busy.client_addr(node))).collect();
        let load = ["bench", "deliver", "--rate", "150", "--pairs", "24", "--seconds", "45", "--server"];
        busy.messenger(&[&load[..], &[&servers.join(",")]].concat())
    });
    browser.evaluate("document.getElementById('ring').blur()").await;
    tokio::time::sleep(std::time::Duration::from_secs(35)).await;
    for (name, theme, width, height) in [
        ("console", "light", 1280, 1000),
        ("console-dark", "dark", 1280, 1000),
        ("console-phone", "light", 390, 844),
        ("console-phone-dark", "dark", 390, 2400),
    ] {
        browser.dress(theme, width, height).await;
        browser.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))").await;
        browser.picture(&place.join(format!("{name}.png"))).await;
    }
    let output = load.join().expect("the load ends");
    assert!(output.status.success(), "{output:?}");
}
