//! Tests of [`Messenger`] against the fake cluster.
//!
//! Owns: their fixtures.
//! Must not know: the real cluster.

mod connection;
mod events;
mod link;
mod outbox;
mod reload;
mod transport;

use super::*;
use crate::testing::{FakeCluster, Fault, THREAD, Who, minted};
use crate::{Pause, Servers, TokenSource};
use serde_json::{Value, json};
use std::time::Duration;
use tempfile::TempDir;

/// Only a failing test waits this long.
const LIMIT: Duration = Duration::from_mins(1);

fn thread() -> ThreadId {
    THREAD.parse().unwrap()
}

fn who(user: &str) -> Who {
    (UserId::new(user).unwrap(), DeviceId::new("phone").unwrap())
}

/// A device, which can be opened repeatedly.
struct Device {
    name: &'static str,
    options: Options,
    tokens: TokenSource,
    _directory: TempDir,
}

impl Device {
    fn new(cluster: &FakeCluster, name: &'static str) -> Self {
        let directory = TempDir::new().unwrap();
        let mut options = Options::new(cluster.servers(), directory.path());
        options.timeouts.backoff = Pause { first: Duration::from_millis(5), ceiling: Duration::from_millis(50) };
        (options.timeouts.attempt, options.timeouts.handshake, options.timeouts.request) = (LIMIT, LIMIT, LIMIT);
        options.timeouts.probe = LIMIT;
        // `FakeCluster::say` does not encrypt.
        options.allow_unencrypted = true;
        Self { name, options, tokens: minted(name), _directory: directory }
    }

    async fn try_open(&self) -> Result<Messenger> {
        let (user, device) = who(self.name);
        Messenger::open(self.options.clone(), self.tokens.clone(), user, device).await
    }

    async fn open(&self) -> Messenger {
        self.try_open().await.unwrap()
    }

    async fn ready(&self) -> Messenger {
        let client = self.open().await;
        client.ready().await.unwrap();
        client.settled().await;
        client
    }
}

async fn soon<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(LIMIT, future).await.expect("within the limit")
}

/// Reads events up to the first one that `pick` accepts.
async fn next<T>(client: &Messenger, mut pick: impl FnMut(Event) -> Option<T>) -> T {
    loop {
        if let Some(found) = pick(soon(client.next_event()).await.expect("an event")) {
            return found;
        }
    }
}

async fn next_message(client: &Messenger) -> Message {
    next(client, |event| if let Event::Message(message) = event { Some(message) } else { None }).await
}

async fn next_texts(client: &Messenger, count: usize) -> Vec<String> {
    let mut texts = Vec::new();
    for _ in 0..count {
        texts.push(next_message(client).await.text);
    }
    texts
}

async fn next_state(client: &Messenger) -> State {
    next(client, |event| if let Event::State(state) = event { Some(state) } else { None }).await
}

async fn send(client: &Messenger, text: &str) -> Message {
    soon(client.send(thread(), text, SendOptions::default())).await.unwrap()
}

async fn queue(client: &Messenger, text: &str) -> ClientSeq {
    client.queue(thread(), text, SendOptions::default()).await.unwrap()
}
