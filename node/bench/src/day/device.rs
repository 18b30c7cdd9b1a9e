//! A user's device in the benchmark of a day.
//!
//! Owns: the requests of each step, which are those of the TypeScript SDK's chat stores and of the web client.
//! Must not know: the order of the steps, or how they are measured.
//! Invariants: a step returns after its last response. A failed request fails the run, and only a connection is attempted again.

use super::connection::{Connection, Received};
use super::population::ThreadKind;
use super::{DayLoad, LIMIT};
use crate::fleet::{FleetError, device};
use crate::inbox::{TEXT, unexpected};
use crate::payload::Payload;
use http::Method;
use messenger_client::{Call, ClientError, Rest, RestConfig, Servers, SocketConfig, TokenSource, fresh_key};
use messenger_devkey::Grant;
use messenger_proto::ids::{ThreadId, UserId};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde::Deserialize;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::sleep;

/// The size of an encrypted message.
const PAYLOAD_BYTES: usize = 256;
/// The SDK's page size, which is also the most profiles that it requests at once.
const PAGE_SIZE: usize = 100;
const CONNECT_ATTEMPTS: u32 = 5;
const RETRY_PAUSE: Duration = Duration::from_millis(500);
const BLOCKS: &str = "/v1/users/me/blocks";
/// What the web client loads after each connection without revisions. The users change none of it, and have saved no messages.
const WEB_REQUESTS: [&str; 5] = [
    "/v1/users/me/sidebar",
    "/v1/notifications/preferences",
    "/v1/users/me/saved",
    "/v1/users/me/reminders",
    "/v1/users/me/scheduled-messages",
];

/// What a device does in one phase.
#[derive(Debug, Clone, Copy)]
pub(super) enum Step {
    /// Connects, and waits for `caught_up`.
    Connect,
    /// Closes the socket.
    Close,
    /// Connects and closes.
    Reconnect,
    /// Lists threads as the SDK does, if this wake refreshes them.
    List,
    /// Requests the first page of threads, with the default size.
    FirstPage,
    /// Sends the remaining requests of a wake.
    Other,
    /// Requests the unread counts.
    Unread,
    /// Opens and reads the unread threads of this wake, the most recent first.
    Read,
    /// Advances the read marker of every unread thread.
    ReadAll,
    /// Sends the messages of this wake.
    Send,
}

/// What a user does in one wake.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Wake {
    /// Whether the periodic refresh of the lists is due.
    pub(super) refreshes: bool,
    pub(super) reads: u64,
    pub(super) messages: u64,
}

/// A thread of the device's user.
pub(super) struct Membership {
    pub(super) thread: ThreadId,
    pub(super) kind: ThreadKind,
    /// The other member of a 1:1 thread.
    pub(super) partner: Option<UserId>,
    /// The members who wake, including this user.
    pub(super) audience: u64,
}

pub(super) struct Device<'a> {
    load: &'a DayLoad,
    user: UserId,
    pub(super) rest: Rest,
    socket_config: SocketConfig,
    connection: Option<Connection>,
    pub(super) threads: Vec<Membership>,
    pub(super) received: Rc<RefCell<Received>>,
    /// The `last_seq` of each thread when it was last listed.
    listed: HashMap<String, u64>,
    /// The partners of the 1:1 threads on the first page of the last list.
    recent_partners: Vec<String>,
    wake: Wake,
    random: SmallRng,
    client_seq: u64,
    /// How many frames this device's messages must cause on all devices.
    pub(super) expected_deliveries: u64,
    pub(super) failed_connections: u64,
}

#[derive(Deserialize)]
struct Page {
    threads: Vec<Listed>,
    next_cursor: Option<String>,
}

#[derive(Deserialize)]
struct Listed {
    id: String,
    last_seq: u64,
}

/// A new token and new connections for one node.
pub(super) fn clients(load: &DayLoad, user: &UserId, node: usize) -> Result<(Rest, SocketConfig), FleetError> {
    let (token, server) = (load.key.mint(&Grant::full(user.clone(), device(0)))?, load.servers.at(node).clone());
    let servers = Servers::new(vec![server.clone()]).map_err(unexpected)?;
    let config = RestConfig { deadline: LIMIT, attempt: LIMIT, ..RestConfig::new(servers, TokenSource::fixed(&token)) };
    // The SDK passes no `last_seen_id`, and resumes from the position that the server has stored.
    Ok((
        Rest::new(config),
        SocketConfig { server, token: token.into(), device: device(0), last_seen: None, limit: LIMIT },
    ))
}

/// The body of a message. Channels are readable by the server, and other threads are encrypted.
pub(super) fn message(kind: ThreadKind, client_seq: u64) -> Value {
    if kind == ThreadKind::Channel {
        return json!({"client_seq": client_seq, "content": TEXT});
    }
    let mut ciphertext = String::new();
    Payload::new(PAYLOAD_BYTES).append_base64(&mut ciphertext);
    json!({"client_seq": client_seq, "ciphertext": ciphertext})
}

impl<'a> Device<'a> {
    /// A device without threads, whose first message will have `client_seq`.
    pub(super) fn new(load: &'a DayLoad, user: UserId, number: usize, client_seq: u64) -> Result<Self, FleetError> {
        let (rest, socket_config) = clients(load, &user, number)?;
        Ok(Self {
            load,
            received: Rc::new(RefCell::new(Received::new(user.clone()))),
            user,
            rest,
            socket_config,
            connection: None,
            threads: Vec::new(),
            listed: HashMap::new(),
            recent_partners: Vec::new(),
            wake: Wake::default(),
            random: SmallRng::seed_from_u64(load.population.seed.wrapping_add(number as u64 + 1)),
            client_seq,
            expected_deliveries: 0,
            failed_connections: 0,
        })
    }

    /// Prepares a wake at this node. The token and the HTTP connections of the previous wake are not reused.
    pub(super) fn prepare(&mut self, wake: Wake, node: usize) -> Result<(), FleetError> {
        (self.rest, self.socket_config) = clients(self.load, &self.user, node)?;
        self.wake = wake;
        Ok(())
    }

    /// Returns the number of operations that the step performed.
    pub(super) async fn run(&mut self, step: Step) -> Result<u64, FleetError> {
        match step {
            Step::Connect => self.connect().await.map(|()| 1),
            // Closing belongs to the operation that connected.
            Step::Close => self.close().await.map(|()| 0),
            Step::Reconnect => {
                self.connect().await?;
                self.close().await.map(|()| 1)
            }
            Step::List if self.refreshes() => self.list().await.map(|()| 1),
            Step::List => Ok(0),
            Step::FirstPage => self.get("/v1/threads").await.map(|()| 1),
            Step::Other => self.load_other().await.map(|()| 1),
            Step::Unread => self.get("/v1/unread").await.map(|()| 1),
            Step::Read => self.read().await,
            Step::ReadAll => self.read_all().await,
            Step::Send => self.send().await,
        }
    }

    /// Whether the client knows from `caught_up` what is unchanged.
    fn has_revisions(&self) -> bool {
        self.received.borrow().revisions.is_some()
    }

    fn refreshes(&self) -> bool {
        self.wake.refreshes || !self.has_revisions()
    }

    async fn get(&self, target: &str) -> Result<(), FleetError> {
        self.rest.call(Call::new(Method::GET, target)).await?;
        Ok(())
    }

    /// Requests something that a user or an earlier release may lack.
    async fn get_optional(&self, target: &str) -> Result<(), FleetError> {
        match self.get(target).await {
            Err(FleetError::Client(ClientError::Refused(problem))) if problem.status == 404 => Ok(()),
            outcome => outcome,
        }
    }

    async fn connect(&mut self) -> Result<(), FleetError> {
        let mut attempts = 1;
        loop {
            match Connection::open(&self.socket_config, Rc::clone(&self.received)).await {
                Ok(connection) => {
                    self.connection = Some(connection);
                    return Ok(());
                }
                Err(error) if attempts == CONNECT_ATTEMPTS => return Err(error),
                Err(_) => self.failed_connections += 1,
            }
            attempts += 1;
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn close(&mut self) -> Result<(), FleetError> {
        self.connection.take().expect("a wake begins by connecting").close().await
    }

    /// Lists pages until one has no thread that changed since the last list, and then the message requests.
    async fn list(&mut self) -> Result<(), FleetError> {
        let mut cursor = None;
        for number in 0..=self.threads.len() / PAGE_SIZE {
            let query = cursor.map(|cursor| format!("&cursor={cursor}")).unwrap_or_default();
            let call = Call::new(Method::GET, format!("/v1/threads?page_size={PAGE_SIZE}{query}"));
            let page: Page = serde_json::from_slice(&self.rest.call(call).await?.body).map_err(unexpected)?;
            if number == 0 {
                self.note_first_page(&page)?;
            }
            let mut has_news = false;
            for Listed { id, last_seq } in page.threads {
                has_news |= self.listed.insert(id, last_seq) != Some(last_seq);
            }
            cursor = page.next_cursor.filter(|_| has_news);
            if cursor.is_none() {
                break;
            }
        }
        self.get(&format!("/v1/threads?state=requested&page_size={PAGE_SIZE}")).await
    }

    fn note_first_page(&mut self, page: &Page) -> Result<(), FleetError> {
        if page.threads.len() != self.threads.len().min(PAGE_SIZE) {
            return Err(unexpected("the first page of threads is incomplete. Message requests must be disabled"));
        }
        let ids: Vec<ThreadId> = page.threads.iter().filter_map(|listed| listed.id.parse().ok()).collect();
        let recent = self.threads.iter().filter(|membership| ids.contains(&membership.thread));
        let partners = recent.filter_map(|membership| Some(membership.partner.as_ref()?.as_str().to_owned()));
        self.recent_partners = partners.take(PAGE_SIZE - 1).collect();
        Ok(())
    }

    async fn load_other(&self) -> Result<(), FleetError> {
        if !self.refreshes() {
            return Ok(());
        }
        let user = self.user.as_str();
        self.get(&format!("/v1/reply-threads?page_size={PAGE_SIZE}")).await?;
        let ids: Vec<&str> = self.recent_partners.iter().map(String::as_str).chain([user]).collect();
        self.get(&format!("/v1/users?ids={}&presence=false", ids.join(","))).await?;
        self.get(BLOCKS).await?;
        if !self.load.web {
            return Ok(());
        }
        self.get("/v1/inbox?page_size=50&unread=true").await?;
        // The encryption checks the device's keys, the user's other devices, link requests and the backup.
        self.get_optional(&format!("/v1/users/me/devices/{}/prekeys", self.socket_config.device.as_str())).await?;
        self.get_optional(&format!("/v1/users/{user}/devices")).await?;
        for prefix in ["link-1.", "backup"] {
            self.get(&format!("/v1/users/me/data?page_size={PAGE_SIZE}&prefix={prefix}")).await?;
        }
        self.get("/v1/users/me/data?prefix=unlock.").await?;
        if self.has_revisions() {
            return Ok(());
        }
        self.get_optional("/v1/users/me/access").await?;
        for target in WEB_REQUESTS {
            self.get(target).await?;
        }
        Ok(())
    }

    /// Sends the requests of a timeline. The device has opened the thread on an earlier day, and the thread has no pins.
    async fn open(&self, membership: &Membership) -> Result<(), FleetError> {
        let thread = membership.thread;
        self.connection.as_ref().expect("a wake begins by connecting").watch(&self.received, thread).await;
        if !self.has_revisions() {
            self.get(&format!("/v1/threads/{thread}/pins")).await?;
        }
        let knows_limits =
            self.received.borrow().revisions.as_ref().is_some_and(|revisions| revisions.limits.is_some());
        if !knows_limits {
            self.get(&format!("/v1/threads/{thread}/limits")).await?;
        }
        let Some(partner) = membership.partner.as_ref().map(UserId::as_str) else { return Ok(()) };
        if !(self.refreshes() && self.recent_partners.iter().any(|recent| recent == partner)) {
            self.get(&format!("/v1/users?ids={partner}&presence=false")).await?;
        }
        if !self.has_revisions() {
            self.get(BLOCKS).await?;
        }
        let is_announced = self.received.borrow().announced.contains(partner);
        if !is_announced {
            self.get_optional(&format!("/v1/users/{partner}/presence")).await?;
        }
        Ok(())
    }

    async fn read(&self) -> Result<u64, FleetError> {
        for done in 0..self.wake.reads {
            let Some((thread, last)) = self.received.borrow_mut().take_latest_unread() else { return Ok(done) };
            let membership = self.threads.iter().find(|membership| membership.thread == thread);
            let membership = membership.ok_or_else(|| unexpected("a message of another thread arrived"))?;
            self.open(membership).await?;
            let own = self.received.borrow_mut().own.remove(&thread);
            if let Some(own) = own.filter(|_| membership.kind != ThreadKind::Channel) {
                self.rest.recipients(own).await?;
            }
            self.rest.mark_read(thread, last).await?;
        }
        Ok(self.wake.reads)
    }

    async fn read_all(&self) -> Result<u64, FleetError> {
        let unread = std::mem::take(&mut self.received.borrow_mut().unread);
        for (thread, last) in &unread {
            self.rest.mark_read(*thread, *last).await?;
        }
        Ok(unread.len() as u64)
    }

    async fn send(&mut self) -> Result<u64, FleetError> {
        let connection = self.connection.as_mut().expect("a wake begins by connecting");
        for _ in 0..self.wake.messages {
            // Nested draws send most messages to the first few threads.
            let index = (0..2).fold(self.threads.len() - 1, |last, _| self.random.random_range(0..=last));
            let Membership { thread, kind, audience, .. } = self.threads[index];
            let mut frame = message(kind, self.client_seq);
            frame["t"] = json!("send");
            frame["thread_id"] = json!(thread.to_string());
            frame["request_id"] = json!(self.client_seq);
            frame["idempotency_key"] = json!(fresh_key());
            connection.watch(&self.received, thread).await;
            connection.write(&json!({"t": "typing", "thread_id": thread.to_string(), "stop": false})).await;
            connection.write(&frame).await;
            connection.confirmation().await?;
            self.client_seq += 1;
            self.expected_deliveries += audience;
        }
        Ok(self.wake.messages)
    }
}
