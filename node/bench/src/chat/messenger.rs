//! The chat benchmark's users on a Messenger cluster.
//!
//! Owns: creating their threads, sending with an idempotency key, and the receivers' sockets.
//! Must not know: when messages are sent.
//! Invariants: it uses only the released API, so that it also measures earlier releases. A receiver acknowledges each message
//! immediately.

use super::ledger::Ledger;
use super::socket_sender::SocketSender;
use super::traffic::{LIMIT, Message, System};
use super::workload::number_of;
use crate::fleet::{FleetError, device, run_name, user};
use crate::load::Failure;
use crate::pipeline::{connect, rest_of};
use crate::send_rest::authorization;
use crate::send_socket::{Counted, kind};
use futures_util::{StreamExt, TryStreamExt, stream};
use http::header::AUTHORIZATION;
use http::{HeaderName, HeaderValue, Method};
use messenger_client::{Call, CloseReason, Connection, NewThread, Problem, ServerUrl, Servers, fresh_key};
use messenger_devkey::{DevKey, Grant};
use messenger_proto::ids::ThreadId;
use serde::Deserialize;
use std::borrow::Cow;
use std::convert::Infallible;
use std::rc::Rc;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// Threads created, or receivers connected, at once.
const WIDTH: usize = 128;

/// A Messenger cluster.
#[derive(Debug, Clone)]
pub struct MessengerTarget {
    /// Senders and receivers are spread over these nodes.
    pub servers: Servers,
    /// Signs the tokens.
    pub key: DevKey,
    /// Whether receivers also mark each message as read.
    pub read: bool,
    /// Whether senders are online and send over their sockets, instead of over REST.
    pub over_socket: bool,
}

/// A thread and its sender.
struct Destination {
    id: ThreadId,
    sender: usize,
    path: String,
    authorization: HeaderValue,
}

pub(super) struct Cluster {
    servers: Servers,
    threads: Vec<Destination>,
    /// Empty if senders use REST.
    senders: Vec<SocketSender>,
    _receivers: JoinSet<()>,
}

pub(super) async fn set_up(target: &MessengerTarget, ledger: &Rc<Ledger>) -> Result<Cluster, FleetError> {
    let (MessengerTarget { servers, key, read, over_socket }, workload, run) = (target, ledger.workload, &run_name());
    let create = |thread: usize| async move {
        let sender = user(run, "s", workload.sender(thread));
        let receivers: Vec<_> = workload.receivers(thread).map(|number| user(run, "r", number)).collect();
        let new = if thread < workload.pairs {
            NewThread::one_to_one(&receivers[0])
        } else {
            NewThread::group(Some("benchmark".into()), &receivers)
        };
        let id = rest_of(servers, key, sender.clone()).create_thread(&new, &fresh_key()).await?.id;
        let authorization = authorization(&key.mint(&Grant::full(sender, device(0)))?);
        Ok::<_, FleetError>(Destination {
            id,
            sender: workload.sender(thread),
            path: format!("/v1/threads/{id}/messages"),
            authorization,
        })
    };
    let threads = stream::iter(0..workload.threads()).map(create).buffered(WIDTH).try_collect().await?;
    let online = |number: usize| async move {
        connect(servers.at(number), key, user(run, "r", number)).await.map(|socket| (number, socket))
    };
    let mut sockets = stream::iter(0..workload.pairs).map(online).buffer_unordered(WIDTH);
    let mut receivers = JoinSet::new();
    while let Some((number, socket)) = sockets.try_next().await? {
        let (ledger, read) = (Rc::clone(ledger), *read);
        receivers.spawn_local(async move {
            let Err(_) = receive(socket, number, read, &ledger).await;
            ledger.error("receiver_lost");
        });
    }
    // A sender uses the same node as the receiver about as often as over REST.
    let sender = |number: usize| connect(servers.at(rand::random::<u16>().into()), key, user(run, "s", number));
    let senders = stream::iter(0..if *over_socket { workload.pairs } else { 0 }).map(sender).buffered(WIDTH);
    let senders = senders.map_ok(SocketSender::start).try_collect().await?;
    Ok(Cluster { servers: servers.clone(), threads, senders, _receivers: receivers })
}

#[derive(Deserialize)]
struct Delivered<'a> {
    id: &'a str,
    thread_id: &'a str,
    #[serde(borrow)]
    ciphertext: Cow<'a, str>,
}

async fn receive(mut socket: Counted, receiver: usize, read: bool, ledger: &Ledger) -> Result<Infallible, CloseReason> {
    loop {
        let text = socket.next().await?;
        if kind(&text) != "msg" {
            continue;
        }
        let Ok(Delivered { id, thread_id, ciphertext }) = serde_json::from_str(&text) else { continue };
        if let Some(number) = number_of(&ciphertext) {
            ledger.arrived(number, receiver, Instant::now());
        }
        socket.ack().await?;
        if read {
            socket.socket.send_text(format!(r#"{{"t":"read","thread_id":"{thread_id}","up_to":"{id}"}}"#)).await?;
        }
    }
}

impl System for Cluster {
    type Connection = (ServerUrl, Option<Connection>);

    fn connection(&self, sender: usize) -> Self::Connection {
        (self.servers.at(sender).clone(), None)
    }

    async fn send(&self, (server, kept): &mut Self::Connection, message: &Message) -> Result<(), Failure> {
        let (Message { number, body, .. }, thread) = (message, &self.threads[message.thread]);
        if let Some(socket) = self.senders.get(thread.sender) {
            return socket.send(thread.id, message).await;
        }
        // A key is scoped to its user, and every run has new users.
        let mut call = Call::new(Method::POST, thread.path.clone())
            .header(HeaderName::from_static("idempotency-key"), HeaderValue::from(*number))
            .header(AUTHORIZATION, thread.authorization.clone());
        call.body = format!(r#"{{"client_seq":{number},"ciphertext":"{body}"}}"#).into();
        let retry = |code: &str| Failure { code: code.into(), again: true };
        let mut connection = match kept.take().filter(Connection::usable) {
            Some(connection) => connection,
            None => Connection::open(server, LIMIT).await.map_err(|_| retry("unreachable"))?,
        };
        let answer = connection.exchange(&call).await.map_err(|_| retry("connection_lost"))?;
        *kept = Some(connection);
        if answer.is_success() {
            return Ok(());
        }
        let problem = Problem::from_answer(answer.status, None, &answer.body);
        Err(Failure { again: problem.retryable(), code: problem.code })
    }
}
