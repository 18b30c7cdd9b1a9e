//! The endpoints of this node: tasks that reply to requests from any node.
//!
//! Owns: the table of open endpoints, and the queue of each.
//! Must not know: what a request contains, or how a caller finds an endpoint.
//! Invariants: a request reaches only an endpoint of the user that it names. A request that is reported as not accepted was
//! never queued, so the caller can send it elsewhere.

use bytes::Bytes;
use messenger_proto::ids::{ConnectionId, UserId};
use messenger_proto::rpc::{CallEndpoint, Handover};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout_at};

/// The number of requests that can wait for one endpoint.
const QUEUE_MAX: usize = 64;

/// A request that waits for its reply.
#[derive(Debug)]
pub struct EndpointRequest {
    /// The request.
    pub body: Bytes,
    /// When the caller stops waiting.
    pub deadline: Instant,
    /// Receives the reply. Dropping it reports that there is none.
    pub reply: oneshot::Sender<Bytes>,
}

type Table = HashMap<(UserId, ConnectionId), mpsc::Sender<EndpointRequest>>;

/// The table; cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Endpoints(Arc<Mutex<Table>>);

/// The receiving side of an endpoint. Dropping it closes the endpoint.
#[derive(Debug)]
pub struct Inbox {
    endpoints: Endpoints,
    key: (UserId, ConnectionId),
    requests: mpsc::Receiver<EndpointRequest>,
}

impl Endpoints {
    /// Opens an endpoint of `user` under an unused id.
    #[must_use]
    pub fn open(&self, user: UserId, connection: ConnectionId) -> Inbox {
        let (key, (sender, requests)) = ((user, connection), mpsc::channel(QUEUE_MAX));
        self.lock().insert(key.clone(), sender);
        Inbox { endpoints: self.clone(), key, requests }
    }

    /// Queues a request and waits for its reply.
    pub async fn call(&self, call: CallEndpoint) -> Handover {
        let CallEndpoint { user, connection, body, deadline_ms } = call;
        let deadline = Instant::now() + Duration::from_millis(deadline_ms.into());
        let (reply, replied) = oneshot::channel();
        let sender = self.lock().get(&(user, connection)).cloned();
        if sender.is_none_or(|sender| sender.try_send(EndpointRequest { body, deadline, reply }).is_err()) {
            return Handover::default();
        }
        Handover { accepted: true, reply: timeout_at(deadline, replied).await.ok().and_then(Result::ok) }
    }

    fn lock(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Inbox {
    /// Waits for the next request whose caller is still waiting. Cancel-safe.
    pub async fn next(&mut self) -> EndpointRequest {
        while let Some(request) = self.requests.recv().await {
            if !request.reply.is_closed() {
                return request;
            }
        }
        // The table holds a sender for as long as this inbox exists.
        std::future::pending().await
    }
}

impl Drop for Inbox {
    fn drop(&mut self) {
        self.endpoints.lock().remove(&self.key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: ConnectionId = ConnectionId([1; 16]);

    fn call(user: &str, body: &'static str) -> CallEndpoint {
        CallEndpoint { user: UserId::new(user).unwrap(), connection: ID, body: body.into(), deadline_ms: 1_000 }
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_reaches_only_an_open_endpoint_of_its_user() {
        let endpoints = Endpoints::default();
        let mut inbox = endpoints.open(UserId::new("bot").unwrap(), ID);
        assert_eq!(endpoints.call(call("eve", "foreign")).await, Handover::default());
        assert_eq!(endpoints.call(call("bot", "expired")).await, Handover { accepted: true, reply: None });
        let echo = async {
            let request = inbox.next().await;
            request.reply.send(request.body).unwrap();
        };
        let (handover, ()) = tokio::join!(endpoints.call(call("bot", "live")), echo);
        assert_eq!(handover, Handover { accepted: true, reply: Some("live".into()) });
        drop(inbox);
        assert_eq!(endpoints.call(call("bot", "closed")).await, Handover::default());
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_queue_accepts_nothing() {
        let endpoints = Endpoints::default();
        let _inbox = endpoints.open(UserId::new("bot").unwrap(), ID);
        for _ in 0..QUEUE_MAX {
            assert!(endpoints.call(call("bot", "queued")).await.accepted);
        }
        assert!(!endpoints.call(call("bot", "excess")).await.accepted);
    }
}
