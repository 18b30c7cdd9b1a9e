//! Tests of the connection and the life cycle.
//!
//! Owns: probes, tokens, ending, and the store's lock.
//! Must not know: what frames contain.

use super::*;
use crate::{ClientError, Mint, NoToken, TokenFuture};
use std::sync::{Arc, Mutex};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

/// Forwards to the cluster. Each value on the returned channel silences the connections that exist, without closing them.
pub(super) async fn proxy(cluster: &FakeCluster, tasks: &mut JoinSet<()>) -> (Servers, watch::Sender<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let servers = Servers::new(vec![listener.local_addr().unwrap().to_string().parse().unwrap()]).unwrap();
    let (target, silence) = (cluster.servers().at(0).authority().to_owned(), watch::Sender::new(()));
    let signal = silence.clone();
    tasks.spawn(async move {
        let mut connections = JoinSet::new();
        loop {
            let (mut near, _) = listener.accept().await.unwrap();
            let (mut silenced, mut far) = (signal.subscribe(), TcpStream::connect(&target).await.unwrap());
            connections.spawn(async move {
                tokio::select! {
                    biased;
                    _ = silenced.changed() => std::future::pending().await,
                    _ = tokio::io::copy_bidirectional(&mut near, &mut far) => {}
                }
            });
        }
    });
    (servers, silence)
}

#[tokio::test]
async fn a_half_open_connection_is_replaced_after_the_heartbeat_or_a_wake() {
    for wakes in [false, true] {
        let (cluster, mut tasks) = (FakeCluster::start(1).await, JoinSet::new());
        let mut device = Device::new(&cluster, "alice");
        let silence;
        (device.options.servers, silence) = proxy(&cluster, &mut tasks).await;
        device.options.timeouts.probe = Duration::from_millis(200);
        device.options.timeouts.heartbeat = if wakes { Duration::from_hours(1) } else { Duration::from_millis(100) };
        let client = device.ready().await;
        silence.send_replace(());
        cluster.say("bob", "missed");
        if wakes {
            client.wake();
        }
        assert_eq!(next_texts(&client, 1).await, ["missed"]);
    }
}

#[tokio::test]
async fn an_answered_probe_keeps_the_connection() {
    let cluster = FakeCluster::start(1).await;
    let mut device = Device::new(&cluster, "alice");
    device.options.timeouts.heartbeat = Duration::from_millis(10);
    let _client = device.ready().await;
    cluster.until(|memory| memory.frames.iter().filter(|frame| frame["t"] == "auth").nth(2).map(drop)).await;
    assert_eq!(cluster.memory().resumes.len(), 1);
}

/// Numbers its tokens, and fails the first time that it must replace one.
#[derive(Default)]
struct Provider(Mutex<Vec<String>>);

impl Mint for Provider {
    fn mint(&self) -> Result<String, NoToken> {
        Ok(format!("{}{}", minted("alice").token()?, self.0.lock().unwrap().len()))
    }

    fn provide<'a>(&'a self, stale: Option<&'a str>) -> TokenFuture<'a> {
        let mut asked = self.0.lock().unwrap();
        asked.extend(stale.map(str::to_owned));
        let fails = stale.is_some() && asked.len() == 1;
        Box::pin(async move { if fails { Err(ClientError::TimedOut(LIMIT)) } else { Ok(self.mint().unwrap()) } })
    }
}

#[tokio::test]
async fn a_rejected_token_is_replaced_even_if_the_provider_fails_once_and_presence_is_restored() {
    let cluster = FakeCluster::start(1).await;
    let (mut device, provider) = (Device::new(&cluster, "alice"), Arc::new(Provider::default()));
    let first = provider.mint().unwrap();
    device.tokens = TokenSource::Minted(provider.clone());
    cluster.fault(Fault::Close(4401));
    let client = device.open().await;
    client.presence(Presence::Away);
    client.connect();
    let mut states = Vec::new();
    for _ in 0..4 {
        states.push(next_state(&client).await.as_str());
    }
    assert_eq!(states, ["online", "offline", "offline", "online"]);
    assert_eq!(*provider.0.lock().unwrap(), [&*first; 2]);
    cluster.until(|memory| memory.frames.iter().find(|frame| frame["status"] == "away").map(drop)).await;
}

#[tokio::test]
async fn a_replaced_connection_ends_the_client_after_its_events() {
    let cluster = FakeCluster::start(1).await;
    cluster.say("bob", "last");
    cluster.fault(Fault::Close(4409));
    let device = Device::new(&cluster, "alice");
    let client = device.open().await;
    client.connect();
    assert_eq!(next_texts(&client, 1).await, ["last"]);
    assert!(matches!(next_state(&client).await, State::Ended { error, .. } if error.code() == "replaced"));
    assert_eq!(client.next_event().await, None);
    assert_eq!(client.queue(thread(), "late", SendOptions::default()).await.unwrap_err().code(), "replaced");
}

#[tokio::test]
async fn a_store_has_one_client_one_owner_and_one_key() {
    let cluster = FakeCluster::start(1).await;
    let mut device = Device::new(&cluster, "alice");
    device.options.store_key = Some([1; 32]);
    let client = device.open().await;
    assert_eq!(device.try_open().await.unwrap_err().code(), "store_in_use");
    client.close().await;
    assert_eq!(client.waiting().await.unwrap_err().kind(), ErrorKind::Closed);
    assert!(!device.options.store.join("key").exists());
    device.name = "bob";
    assert_eq!(device.try_open().await.unwrap_err().code(), "store_mismatch");
    device.name = "alice";
    for key in [None, Some([2; 32])] {
        device.options.store_key = key;
        assert_eq!(device.try_open().await.unwrap_err().code(), "store_key");
    }
    device.options.store_key = Some([1; 32]);
    device.open().await;
}

#[test]
fn a_wrong_clock_does_not_change_the_life_of_an_accepted_token() {
    use base64::Engine;
    let life = |claims: Value| {
        let claims = base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(claims.to_string());
        crate::token::accepted_life_of(&format!("e30.{claims}.e30"))
    };
    let now = crate::clock::now().0 / 1_000;
    for issued in [now - 3_600, now + 3_600] {
        assert_eq!(life(json!({"iat": issued, "exp": issued + 900})), Some(Duration::from_mins(15)));
    }
    assert!(life(json!({"iat": now - 600, "exp": now + 300})).unwrap() <= Duration::from_mins(5));
    assert_eq!(life(json!({"exp": now - 2_700})), None);
}

#[tokio::test]
async fn a_task_that_panics_ends_the_client() {
    let cluster = FakeCluster::start(1).await;
    let device = Device::new(&cluster, "alice");
    let client = device.open().await;
    client.inner.spawn(async { panic!("on purpose") });
    assert!(matches!(next_state(&client).await, State::Ended { reason: None, .. }));
}

#[tokio::test]
async fn a_request_survives_two_expired_tokens_in_a_row() {
    let cluster = FakeCluster::start(1).await;
    let device = Device::new(&cluster, "alice");
    let client = device.open().await;
    for _ in 0..2 {
        cluster.fault(Fault::Refuse(401, "token_expired"));
    }
    assert_eq!(client.request("POST", "/v1/threads", Some(&json!({}))).await.unwrap()["id"], THREAD);
    assert!(cluster.memory().faults.is_empty());
}

#[test]
fn background_work_waits_for_retry_after_up_to_five_minutes() {
    for (requested, waited) in [(7, 7), (86_400, 300), (u64::MAX, 300)] {
        let requested = Some(Duration::from_secs(requested));
        let problem = crate::Problem::from_answer(429, requested, &bytes::Bytes::new());
        let error = Error::from(ClientError::Refused(Box::new(problem)));
        assert_eq!((error.retry_after(), error.required_pause().as_secs()), (requested, waited));
    }
}
