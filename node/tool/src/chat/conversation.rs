//! Conversation loop of the chat.
//!
//! Owns: the order of things: what this device has, then what came since, then live; what waits for what.
//! Must not know: how anything looks, travels or is encrypted.
//! Invariants: every message of the thread is shown once, in the thread's order, one's own too; whatever comes, of any
//! thread, is kept before it is shown or acknowledged; what was typed is kept until it is sent, in that order, over
//! restarts too; leaving waits for a bounded time.

use super::backup::{Backup, Step};
use super::clock::LocalTime;
use super::input::{Console, Line};
use super::keys::{Keys, Published};
use super::missing::{newest, store_missing};
use super::news::{Report, reporting_client};
use super::open::{Target, open};
use super::own_devices::{Checked, OwnDevices};
use super::recovery::{Recovery, Step as RecoveryStep};
use super::sending::{Done, Queue};
use super::token::signed_in;
use super::transfers::{Step as FileStep, Transfers};
use super::typing::Typing;
use super::view::{Style, View};
use futures_util::StreamExt;
use messenger_client::e2e::{E2eClient, E2eError, KeyStore, Record, StoreError};
use messenger_client::readable::{Encryption, FullMessage, Readable};
use messenger_client::{
    ClientError, EndReason, GapReader, Live, LiveConfig, LiveEvent, Problem, Rest, RestConfig, Servers, Thread,
    TokenSource,
};
use messenger_proto::ids::{DeviceId, MessageId, UserId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

/// What a chat needs.
#[derive(Debug, Clone)]
pub struct ChatConfig {
    /// Any nodes of the cluster.
    pub servers: Servers,
    /// The user's token.
    pub token: TokenSource,
    /// Who is chatting.
    pub user: UserId,
    /// From which device.
    pub device: DeviceId,
    /// With whom.
    pub target: Target,
    /// The kind of conversation. The chat fails instead of opening one of the other kind.
    pub encryption: Encryption,
    /// Where chats keep what they must: keys and messages, in a directory for each user and device.
    pub store: PathBuf,
    /// Messages of history shown at first.
    pub history: usize,
    /// Whether colours are wanted.
    pub colours: bool,
    /// Whether others are told that the person types.
    pub tells_typing: bool,
}

/// Why a chat did not begin, or ended.
#[derive(Debug, thiserror::Error)]
pub enum ChatError {
    /// The cluster did not do what it was asked.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// What this device keeps cannot be used.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// There is no such group, and nobody to create it with.
    #[error("there is no group named {0:?}; to create it, list its members with --with")]
    NoGroup(String),
    /// The user has no channel with this name, and there is no public one.
    #[error("there is no channel named {0:?} that you can join")]
    NoChannel(String),
    /// Several channels have the name; these are their ids.
    #[error("several channels have this name; pass one of these ids to --channel: {}", .0.join(", "))]
    AmbiguousChannel(Vec<String>),
    /// An encrypted conversation was requested.
    #[error("the server reports that this conversation is not encrypted; to open it anyway, add --readable")]
    IsReadable,
    /// A readable conversation was requested.
    #[error("this conversation is end-to-end encrypted; open it without --readable")]
    IsEncrypted,
    /// The connection ended for good.
    #[error("{0}")]
    Ended(EndReason),
    /// The device was deleted since its token was issued.
    #[error(
        "this device, {0}, was deleted and signed out; restart the chat to sign in again (with a new token, if needed)"
    )]
    Deleted(DeviceId),
}

impl ChatError {
    /// What it comes to for a device that was deleted.
    pub(super) fn on(self, device: &DeviceId) -> Self {
        let is_deletion = match &self {
            Self::Client(error) => error.problem().is_some_and(Problem::is_deletion),
            Self::Ended(reason) => reason.is_deletion(),
            _ => false,
        };
        if is_deletion { Self::Deleted(device.clone()) } else { self }
    }
}

/// What is shown once the replay is complete: the newest of what came with it.
pub(super) struct Backlog {
    pub(super) keep: usize,
    pub(super) records: VecDeque<Record>,
    pub(super) skipped: usize,
    pub(super) absent: usize,
}

pub(super) struct Conversation {
    pub(super) rest: Rest,
    pub(super) live: Live,
    pub(super) console: Console,
    pub(super) view: View,
    pub(super) thread: Thread,
    pub(super) key_store: Arc<KeyStore>,
    pub(super) e2e: E2eClient,
    /// The newest message on screen.
    pub(super) shown_to: Option<MessageId>,
    /// Messages of history shown at first.
    pub(super) history: usize,
    pub(super) backlog: Option<Backlog>,
    /// What the thread had last before this device connected: what of it the replay leaves out, it may lack.
    pub(super) before: Vec<FullMessage>,
    /// The reason for the next `/edit`.
    pub(super) edit_reason: Option<String>,
    /// How far the last gap was read.
    pub(super) filling: Option<GapReader>,
    pub(super) queue: Queue,
    /// Committed, and still to come in its place among the others.
    pub(super) unshown: BTreeSet<MessageId>,
    pub(super) keys: Keys,
    pub(super) recovery: Recovery,
    pub(super) backup: Backup,
    pub(super) transfers: Transfers,
    connected_before: bool,
    /// It is known that nobody takes messages now.
    pub(super) broken: bool,
    pub(super) elsewhere: usize,
    pub(super) reports: mpsc::Receiver<Report>,
    /// Whether the last membership change shown for a user was a join.
    pub(super) announced: BTreeMap<UserId, bool>,
    pub(super) own_devices: OwnDevices,
    /// `None`: others are told nothing of it.
    typing: Option<Typing>,
}

pub(super) enum Next {
    Event(Option<(LiveEvent, Option<Readable>)>),
    Line(Option<Line>),
    Turn(Option<Done>),
    Published(Result<Published, E2eError>),
    Recovered(RecoveryStep),
    Checked(Result<Checked, E2eError>),
    Backup(Step),
    File(FileStep),
    Report(Report),
    Edited,
    Waiting,
    Again,
}

/// Chats until the person leaves.
///
/// # Errors
/// [`ChatError`] when the conversation cannot be entered or ends by itself.
pub async fn chat(config: ChatConfig) -> Result<(), ChatError> {
    let label = if config.encryption == Encryption::Server { " (not encrypted)" } else { "" };
    Box::pin(converse(config, |name| Console::open(format!("{name}{label} > ")))).await
}

/// The console is opened once there is something to say, for somebody who is called so.
pub(super) async fn converse(config: ChatConfig, console: impl FnOnce(&str) -> Console) -> Result<(), ChatError> {
    let directory = config.store.join(config.user.as_str()).join(config.device.as_str());
    let key_store = Arc::new(KeyStore::open(&directory, config.user.clone(), config.device.clone())?);
    let token = signed_in(config.token);
    let rest = Rest::new(RestConfig::new(config.servers.clone(), token.clone()));
    let opened =
        open(&rest, &key_store, &config.target, config.encryption).await.map_err(|error| error.on(&config.device))?;
    let (e2e, reports) = reporting_client(rest.clone(), Arc::clone(&key_store));
    let mut view = View::new(config.user.clone(), Style { colours: config.colours }, LocalTime::of_this_machine());
    view.is_readable = config.encryption == Encryption::Server;
    let mut before = Vec::new();
    if opened.offline.is_none() {
        before = newest(&rest, opened.thread.id, config.history).await;
        let members = opened.thread.participants.iter().map(|participant| &participant.user_id);
        view.names.learn(&rest, members.chain(before.iter().map(|message| &message.sender_id))).await;
    }
    // Plain text does not have to wait for the replay.
    before.iter().filter(|_| view.is_readable).try_for_each(|message| store_missing(&key_store, message).map(drop))?;
    let mut past = key_store.history(opened.thread.id, config.history)?;
    // What could not be read may come with the replay, or was left waiting by one that was cut short: from there on it is
    // shown once that is over.
    let awaited = if opened.offline.is_none() { key_store.awaited(opened.thread.id)? } else { BTreeSet::new() };
    let may_change = |record: &Record| record.waits() || awaited.contains(&record.id);
    let unsettled = past.split_off(past.iter().position(may_change).unwrap_or(past.len()));
    let (queue, elsewhere) = Queue::stored(&key_store, opened.thread.id, view.is_readable)?;
    // Who typed it takes it for said: it is sent whenever the connection comes back, and only once whatever happened.
    let patient = LiveConfig { send_deadline: None, ..LiveConfig::new(config.servers, token, config.device) };
    let live = Live::connect(patient);
    let mut console = console(view.names.of(&config.user));
    console.screen.show(&view.header(&opened.thread));
    if let Some(warning) = opened.warning() {
        console.screen.show(&view.notice(&warning));
    }
    for record in &past {
        console.screen.show(&view.kept_record(&key_store, record)?);
    }
    if elsewhere > 0 {
        console.screen.show(&view.notice(&format!("{elsewhere} unsent in other chats; open those to send them")));
    }
    let mut conversation = Conversation {
        transfers: Transfers::of(rest.clone(), view.is_readable.then(|| (Arc::clone(&key_store), opened.thread.id))),
        rest,
        live,
        console,
        view,
        thread: opened.thread,
        key_store,
        backup: Backup::of(e2e.clone()),
        e2e,
        shown_to: past.last().map(|record| record.id),
        history: config.history,
        backlog: Some(Backlog::new(config.history, unsettled)),
        before,
        edit_reason: None,
        filling: None,
        queue,
        unshown: BTreeSet::new(),
        keys: Keys::default(),
        recovery: Recovery::default(),
        connected_before: false,
        broken: false,
        elsewhere: 0,
        reports,
        announced: BTreeMap::new(),
        own_devices: OwnDevices::default(),
        typing: config.tells_typing.then(Typing::default),
    };
    conversation.publish();
    conversation.show_waiting(true);
    if let Some(last) = past.iter().rev().find(|record| record.sender != config.user) {
        conversation.mark_read(last.id).await?;
    }
    conversation.run().await
}

impl Conversation {
    async fn run(mut self) -> Result<(), ChatError> {
        loop {
            self.send_next();
            let due = self.queue.next_due();
            let typing_due = self.typing.as_ref().and_then(Typing::due);
            let again = [self.keys.retry.at(), self.recovery.due(), self.own_devices.retry.at()];
            let again = again.into_iter().flatten().min();
            let next = tokio::select! {
                event = self.live.next_full() => Next::Event(event),
                line = self.console.lines.recv(), if self.queue.has_room() => Next::Line(line),
                done = self.queue.done() => Next::Turn(done),
                Some(done) = self.keys.under_way.next() => Next::Published(done),
                Some(done) = self.recovery.under_way.next() => Next::Recovered(done),
                Some(step) = self.backup.under_way.next() => Next::Backup(step),
                step = self.transfers.next() => Next::File(step),
                Some(done) = self.own_devices.under_way.next() => Next::Checked(done),
                Some(report) = self.reports.recv() => Next::Report(report),
                Ok(()) = self.console.edited.changed(), if self.typing.is_some() => Next::Edited,
                () = at(typing_due) => Next::Edited,
                () = at(due) => Next::Waiting,
                () = at(again) => Next::Again,
            };
            match next {
                Next::Event(Some((LiveEvent::Ended(reason), _))) => return self.ended(reason).await,
                Next::Event(None) | Next::Line(None | Some(Line::Quit)) => return self.leave(false).await,
                Next::Line(Some(Line::End)) => return self.leave(true).await,
                Next::Event(Some((event, readable))) => self.event(event, readable).await?,
                Next::Line(Some(line)) => {
                    self.tell_typing(Typing::stopped);
                    self.line(line).await?;
                }
                Next::Turn(Some((number, done))) => self.delivered(number, done)?,
                Next::Published(done) => self.published(done),
                Next::Recovered(done) => self.recovered(done).await?,
                Next::Backup(step) => self.backed_up(step),
                Next::File(step) => self.transferred(step)?,
                Next::Again => self.try_again(),
                Next::Checked(done) => self.checked(done).await,
                Next::Report(report) => self.report(report).await,
                Next::Edited => {
                    let is_said = *self.console.edited.borrow_and_update();
                    self.tell_typing(|typing| typing.edited(is_said, Instant::now()));
                }
                Next::Turn(None) => {}
                Next::Waiting => self.show_waiting(false),
            }
        }
    }

    pub(super) fn tell_typing(&mut self, what: impl FnOnce(&mut Typing) -> Option<bool>) {
        if let Some(stop) = self.typing.as_mut().and_then(what) {
            self.live.sender().typing(self.thread.id, stop);
        }
    }

    pub(super) async fn event(&mut self, event: LiveEvent, readable: Option<Readable>) -> Result<(), ChatError> {
        match event {
            LiveEvent::Connected { server, .. } => {
                self.broken = false;
                self.key_store.replays();
                let is_again = std::mem::replace(&mut self.connected_before, true);
                if is_again {
                    self.notice(&format!("reconnected through {server}"));
                }
                // A chat that began without a connection knows no names.
                self.view.names.learn(&self.rest, self.thread.participants.iter().map(|member| &member.user_id)).await;
                // Whose devices changed meanwhile was not heard.
                self.e2e.forget_all();
                self.queue.hurry();
                if is_again || !self.keys.are_published {
                    self.publish_if_gone();
                }
            }
            LiveEvent::Disconnected { reason } => {
                if self.broken {
                    // It was said, and the next try says no more.
                } else if self.connected_before {
                    self.notice(&format!("connection lost ({reason}); retrying"));
                } else {
                    self.notice(&format!("cannot connect ({reason}); retrying"));
                    self.show_settled();
                }
                (self.broken, self.recovery.is_caught_up) = (true, false);
                self.show_waiting(true);
            }
            LiveEvent::Frame(frame) => self.frame(frame, readable.as_ref()).await?,
            LiveEvent::Ended(_) => {}
        }
        Ok(())
    }

    /// The time has come for what failed, or had to wait. Without a connection it is done once that is back.
    fn try_again(&mut self) {
        let now = Instant::now();
        if self.keys.retry.at().is_some_and(|at| at <= now) {
            self.keys.retry.begin();
            self.publish();
        }
        if self.recovery.due().is_some_and(|at| at <= now) {
            self.recovery.begin();
            self.recover();
        }
        if self.own_devices.retry.at().is_some_and(|at| at <= now) {
            self.own_devices.retry.begin();
            self.check_own_devices();
        }
    }

    pub(super) fn notice(&mut self, text: &str) {
        let text = self.view.notice(text);
        self.console.screen.show(&text);
    }
}

async fn at(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => std::future::pending().await,
    }
}
