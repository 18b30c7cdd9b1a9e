//! Tests of the state machine through its public functions.

pub(crate) mod jobs;
pub(crate) mod keys;
mod memo;
pub(crate) mod model;
pub(crate) mod properties;
pub(crate) mod reach;
mod toy;

use super::rows::key::Key;
pub(crate) use super::tables::{MemoryTables, Overlay};
use super::tables::{TableError, Tables};
use crate::search::message_search::{MessageIndex, SearchResult};
pub(crate) use crate::{Applied, apply};
pub(crate) use bytes::Bytes;
pub(crate) use messenger_proto::command::{
    Acknowledge, Acknowledgement, AddParticipants, Command, CommandBatch, CommandResult, CreateThread, DeleteMessage,
    EditMessage, MarkRead, Op, React, RemoveParticipant, Reply, ReplyBody, Retention, SendMessage,
};
pub(crate) use messenger_proto::emoji::Emoji;
pub(crate) use messenger_proto::error::{ErrorCode, Refusal};
pub(crate) use messenger_proto::event::{Event, ThreadEvent};
pub(crate) use messenger_proto::expiry::{DueMessage, ExpireMessages};
pub(crate) use messenger_proto::ids::{
    ClientSeq, CommandId, DeviceId, LogIndex, MessageId, Millis, Position, Seq, ThreadId, UserId,
};
pub(crate) use messenger_proto::message_search::SearchMessages;
pub(crate) use messenger_proto::model::{ContentType, Message, Recipient, TextChange, Thread, ThreadKind};
pub(crate) use messenger_proto::pins::{Pin, PinMessage, PinsQuery};
pub(crate) use messenger_proto::query::{
    Answer, HistoryQuery, HistoryRange, MessagesAnswer, Query, QueryResult, RecipientsQuery, ResumeAnswer, ResumeFrom,
    ResumeQuery, ResumedThread, SeqBound, ThreadQuery,
};
pub(crate) use messenger_proto::thread_update::UpdateThread;
pub(crate) use messenger_proto::version::Version;
use messenger_proto::wire::Wire;

/// The version of the oldest continuous backup that can be replayed.
pub(crate) const VERSION_10: Version = Version(10);
pub(crate) const GROUP: ThreadId = ThreadId([7; 16]);
pub(crate) const PAIR: ThreadId = ThreadId([9; 16]);

pub(crate) fn user(name: &str) -> UserId {
    UserId::from_internal(name).unwrap()
}

pub(crate) fn device(name: &str) -> DeviceId {
    DeviceId::new(name).unwrap()
}

pub(crate) fn users(names: &[&str]) -> Vec<UserId> {
    names.iter().map(|name| user(name)).collect()
}

/// An index that returns a prepared result once, and is otherwise not ready.
pub(crate) struct PreparedIndex(pub(crate) Option<SearchResult>);

impl MessageIndex for PreparedIndex {
    fn search(&mut self, _: &SearchMessages, _: Millis) -> Result<Option<SearchResult>, TableError> {
        Ok(self.0.take())
    }
}

/// Answers a query that needs no index.
pub(crate) fn answer(tables: &dyn Tables, query: &Query, clock: Millis) -> Result<QueryResult, TableError> {
    Ok(crate::answer(tables, &mut PreparedIndex(None), query, clock)?.expect("the query needs no index"))
}

/// A shard in memory, with a clock that the test moves.
#[derive(Clone)]
pub(crate) struct Shard {
    pub(crate) tables: MemoryTables,
    pub(crate) now: u64,
    /// What its batches name.
    pub(crate) version: Version,
    pub(crate) events: Vec<Event>,
    /// Every batch so far.
    pub(crate) log: Vec<CommandBatch>,
    pub(crate) minted: u128,
}

impl Shard {
    pub(crate) fn new() -> Self {
        Self {
            tables: MemoryTables::default(),
            now: 1_000_000,
            version: Version::FLOOR,
            events: Vec::new(),
            log: Vec::new(),
            minted: 1 << 100,
        }
    }

    /// A shard with a group of these, the first of whom made it.
    pub(crate) fn with_group(names: &[&str]) -> Self {
        let mut shard = Self::new();
        shard.run(create(GROUP, ThreadKind::Group, names[0], &names[1..])).unwrap();
        shard
    }

    /// Stores a row without a command.
    pub(crate) fn put<K: Key>(&mut self, key: &K, row: &K::Row) {
        self.tables.0.insert(key.encode(), row.to_wire().into());
    }

    /// Changes every row of a family, for example into the form that an earlier version stored.
    pub(crate) fn rewrite<K: Key>(&mut self, mut change: impl FnMut(&mut K::Row)) {
        for (key, mut row) in properties::family::<K>(&self.tables) {
            change(&mut row);
            self.put(&key, &row);
        }
    }

    /// Deletes every row of a family.
    pub(crate) fn clear<K: Key>(&mut self) {
        self.tables.0.retain(|key, _| key[0] != K::TAG);
    }

    pub(crate) fn batch(&mut self, commands: Vec<Command>) -> Applied {
        let batch =
            CommandBatch { stamp: Millis(self.now), version: self.version, commands, traced: vec![], history: None };
        let fenced = reach::Fenced::for_commands(&self.tables, &batch.commands);
        let mut overlay = Overlay::new(&fenced);
        let applied = apply(&mut overlay, LogIndex(self.log.len() as u64), &batch).unwrap();
        let writes = overlay.into_writes();
        fenced.check_writes(&writes);
        crate::cold::tests::shadow::check_batch(self, &batch.commands, &applied, &writes);
        self.tables.absorb(writes);
        self.log.push(batch);
        self.events.extend(applied.events.iter().cloned());
        applied
    }

    pub(crate) fn command(&mut self, command: Command) -> CommandResult {
        self.batch(vec![command]).results.remove(0)
    }

    /// Runs an operation under an id of its own.
    pub(crate) fn run(&mut self, op: Op) -> CommandResult {
        self.minted += 1;
        let id = CommandId(self.minted.to_be_bytes());
        self.command(Command { id, retention: Retention::Minted, body_hash: 1, nonce: 0, bearer: None, op })
    }

    pub(crate) fn refused(&mut self, op: Op) -> ErrorCode {
        self.run(op).unwrap_err().code
    }

    /// Sends under a fresh id.
    pub(crate) fn send(&mut self, thread: ThreadId, sender: &str, client_seq: u64) -> Message {
        message(self.run(send(thread, sender, client_seq)))
    }

    pub(crate) fn ask(&self, query: &Query) -> QueryResult {
        let result = answer(&reach::Fenced::for_query(&self.tables, query), query, Millis(self.now)).unwrap();
        crate::cold::tests::shadow::check_query(self, query, &result);
        memo::check_query(self, query, &result);
        result
    }

    pub(crate) fn thread(&self, thread: ThreadId, viewer: &str) -> Result<Thread, Refusal> {
        match self.ask(&Query::Thread(ThreadQuery { thread, viewer: user(viewer) }))? {
            Answer::Thread(thread) => Ok(thread),
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn recipients(&self, id: MessageId, viewer: &str) -> Result<Vec<Recipient>, Refusal> {
        match self.ask(&Query::Recipients(RecipientsQuery { id, viewer: user(viewer) }))? {
            Answer::Recipients(answer) => Ok(answer.recipients),
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn page(
        &self,
        thread: ThreadId,
        viewer: &str,
        range: HistoryRange,
        limit: u32,
    ) -> Result<MessagesAnswer, Refusal> {
        let (viewer, device) = (user(viewer), device("phone"));
        match self.ask(&Query::History(HistoryQuery { thread, viewer, device, range, limit }))? {
            Answer::Messages(answer) => Ok(answer),
            other => panic!("{other:?}"),
        }
    }

    /// Everything a viewer sees, oldest first, page by page.
    pub(crate) fn history(&self, thread: ThreadId, viewer: &str) -> Result<Vec<Message>, Refusal> {
        let (mut all, mut after) = (Vec::new(), Seq(0));
        loop {
            let page = self.page(thread, viewer, HistoryRange::OldestAfter(SeqBound { seq: after }), 3)?;
            all.extend(page.messages);
            match page.next {
                Some(next) => after = next,
                None => return Ok(all),
            }
        }
    }

    pub(crate) fn pins(&self, thread: ThreadId, viewer: &str) -> Result<Vec<Pin>, Refusal> {
        match self.ask(&Query::Pins(PinsQuery { thread, viewer: user(viewer) }))? {
            Answer::Pins(answer) => Ok(answer.pins),
            other => panic!("{other:?}"),
        }
    }

    /// Everything that changed after an event and that a viewer sees, page by page.
    pub(crate) fn changed(&self, thread: ThreadId, viewer: &str, after: u64) -> Result<Vec<Message>, Refusal> {
        let (mut all, mut after) = (Vec::new(), Seq(after));
        loop {
            let page = self.page(thread, viewer, HistoryRange::ChangedAfter(SeqBound { seq: after }), 3)?;
            all.extend(page.messages);
            match page.next {
                Some(next) => after = next,
                None => return Ok(all),
            }
        }
    }

    pub(crate) fn resume(&self, query: ResumeQuery) -> Vec<ResumedThread> {
        match self.ask(&Query::Resume(query)).unwrap() {
            Answer::Resume(ResumeAnswer { threads, .. }) => threads,
            other => panic!("{other:?}"),
        }
    }

    /// Resumes one thread for `name`'s phone.
    pub(crate) fn resume_one(
        &self,
        thread: ThreadId,
        name: &str,
        position: Option<Position>,
        last_seen: Option<MessageId>,
    ) -> ResumedThread {
        self.resume(ResumeQuery {
            user: user(name),
            device: device("phone"),
            threads: vec![ResumeFrom { thread, position, unless_new: false }],
            last_seen,
            max_bytes: 1 << 30,
        })
        .remove(0)
    }

    pub(crate) fn thread_events(&self, thread: ThreadId) -> Vec<ThreadEvent> {
        thread_events(&self.events, thread)
    }
}

pub(crate) fn thread_events(events: &[Event], thread: ThreadId) -> Vec<ThreadEvent> {
    let of_thread = |event: &Event| match event {
        Event::Thread(event) if event.thread == thread => Some(event.clone()),
        _ => None,
    };
    events.iter().filter_map(of_thread).collect()
}

pub(crate) fn create(thread: ThreadId, kind: ThreadKind, creator: &str, others: &[&str]) -> Op {
    let (creator, others) = (user(creator), users(others));
    Op::CreateThread(CreateThread {
        thread,
        kind,
        creator,
        others,
        title: Some("T".into()),
        description: None,
        access: None,
        requests: Vec::new(),
        encryption: messenger_proto::model::Encryption::E2e,
        channel: None,
        metadata: None,
        name_permit: None,
        membership: None,
        managed: None,
    })
}

/// A read on one of the member's devices.
pub(crate) fn read_on(phone: &str, name: &str, up_to: MessageId) -> Op {
    Op::MarkRead(MarkRead { thread: GROUP, user: user(name), up_to, device: Some(device(phone)) })
}

pub(crate) fn read_in(thread: ThreadId, name: &str, up_to: MessageId) -> Op {
    Op::MarkRead(MarkRead { thread, user: user(name), up_to, device: Some(device("phone")) })
}

/// Takes the title to a text, or away.
pub(crate) fn title(actor: &str, to: Option<&str>) -> Op {
    let title = Some(TextChange { to: to.map(str::to_owned) });
    Op::UpdateThread(UpdateThread {
        thread: GROUP,
        actor: user(actor),
        title,
        description: None,
        picture: None,
        metadata: None,
        name_permit: None,
        if_match: None,
    })
}

pub(crate) fn add(actor: &str, names: &[&str]) -> Op {
    Op::AddParticipants(AddParticipants {
        thread: GROUP,
        actor: user(actor),
        users: users(names),
        requests: Vec::new(),
        shares_history: false,
    })
}

pub(crate) fn remove(actor: &str, name: &str) -> Op {
    Op::RemoveParticipant(RemoveParticipant { thread: GROUP, actor: user(actor), user: user(name) })
}

pub(crate) fn send(thread: ThreadId, sender: &str, client_seq: u64) -> Op {
    Op::SendMessage(SendMessage {
        thread,
        sender: user(sender),
        device: device("phone"),
        client_seq: ClientSeq(client_seq),
        ciphertext: Bytes::from(format!("{sender} {client_seq}")),
        content_type: ContentType::Text,
        attachments: Vec::new(),
        reply_to: None,
        ttl_s: None,
        envelopes: None,
        assets: Vec::new(),
        lacks_asset: false,
        notify: None,
        readable: false,
        invokes: None,
        extras: None,
    })
}

/// A send of a message that disappears after some seconds.
pub(crate) fn send_for(sender: &str, client_seq: u64, ttl_s: u32) -> Op {
    match send(GROUP, sender, client_seq) {
        Op::SendMessage(send) => Op::SendMessage(SendMessage { ttl_s: Some(ttl_s), ..send }),
        other => panic!("{other:?}"),
    }
}

/// What the leader's timer does.
pub(crate) fn expire(due: Vec<DueMessage>) -> Op {
    Op::ExpireMessages(ExpireMessages { due })
}

pub(crate) fn edit(name: &str, id: MessageId, text: &str) -> Op {
    Op::EditMessage(EditMessage {
        id,
        actor: user(name),
        ciphertext: Bytes::from(text.to_owned()),
        envelopes: None,
        device: Some(device("phone")),
        readable: false,
        reason: None,
        cluster_limits: None,
        card: None,
        slack_source: None,
    })
}

pub(crate) fn delete(name: &str, id: MessageId) -> Op {
    Op::DeleteMessage(DeleteMessage { id, actor: user(name), moderates: false, cluster_limits: None })
}

/// Puts an emoji on a message, or takes it off.
pub(crate) fn react(name: &str, id: MessageId, emoji: &str, present: bool) -> Op {
    Op::React(React {
        id,
        actor: user(name),
        emoji: Emoji::new(emoji).unwrap(),
        present,
        device: Some(device("phone")),
    })
}

/// Pins a message of the group, or unpins it.
pub(crate) fn pin(name: &str, id: MessageId, present: bool) -> Op {
    Op::Pin(PinMessage { thread: GROUP, id, actor: user(name), present, cluster_limits: None })
}

pub(crate) fn read(name: &str, up_to: MessageId) -> Op {
    read_on("phone", name, up_to)
}

pub(crate) fn ack(name: &str, delivered: u64, position: Option<Position>) -> Op {
    let item = Acknowledgement {
        thread: GROUP,
        user: user(name),
        device: device("phone"),
        delivered: Seq(delivered),
        position,
    };
    Op::Acknowledge(Acknowledge { items: vec![item] })
}

pub(crate) fn message(result: CommandResult) -> Message {
    match result.unwrap().body {
        ReplyBody::Message(reply) => reply.message,
        other => panic!("{other:?}"),
    }
}

pub(crate) fn thread_of(reply: &Reply) -> (&Thread, bool) {
    match &reply.body {
        ReplyBody::Thread(reply) => (&reply.thread, reply.created),
        other => panic!("{other:?}"),
    }
}
