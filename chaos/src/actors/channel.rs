//! Workload for channels: a public channel that users join, read and leave while its host sends messages.
//!
//! Owns: the channel, its host and visitors, their listening devices, and the reads through every node after the run.
//! Must not know: faults, or what is allowed.
//! Invariants: after an attempt with an unknown outcome, that user no longer joins or leaves, because the attempt may take effect
//! at any later time; one join is attempted however short the run is.

use super::membership::{lists, seen};
use super::{Audience, Stage};
use crate::caller::{self, Caller, End};
use crate::history::channel::{Backlog, ChannelRecord};
use crate::history::members::{Sight, Turn};
use crate::history::{Fate, Send, Thread, Tick};
use crate::sender::{self, Sender};
use crate::workload::Actor;
use messenger_client::readable::{NewChannel, Visibility};
use messenger_client::{HistoryQuery, Rest};
use messenger_proto::ids::{ThreadId, UserId};
use rand::RngExt;
use rand::rngs::StdRng;
use std::collections::BTreeMap;
use std::ops::Range;
use tokio::task::JoinHandle;

const HOST: &str = "channel-host";
const VISITORS: [&str; 2] = ["channel-visitor-0", "channel-visitor-1"];
const ALL: [&str; 3] = [HOST, VISITORS[0], VISITORS[1]];
/// Milliseconds between two messages.
const SEND_PAUSE: Range<u64> = 50..300;
/// Milliseconds between two joins or leaves.
const TURN_PAUSE: Range<u64> = 200..1_000;
/// The share of departures in which the host removes the visitor.
const REMOVALS: f64 = 0.3;
/// The messages that a visitor reads after joining.
const PAGE: u32 = 20;

/// The running actors.
pub struct ChannelActors {
    thread: Thread,
    host: JoinHandle<Vec<Send>>,
    visits: JoinHandle<ChannelRecord>,
    audience: Audience,
}

impl ChannelActors {
    /// Creates the channel and starts the actors.
    ///
    /// # Panics
    /// When the channel cannot be created.
    pub async fn start(stage: &Stage) -> Self {
        let host = Caller::new(&stage.cluster, HOST, "hand", stage.clock);
        let mut random = stage.seed.actor(Actor::ChannelVisits, 0);
        let (new, key) = (&NewChannel::new("channel", Visibility::Public), &sender::uuid(&mut random));
        let created = host.insist(&mut random, 0.0, |rest| async move { rest.create_channel(new, key).await }).await;
        let End::Done(channel) = created.end else { panic!("the channel was not created: {created:?}") };
        let thread = channel.id.to_string();
        stage.readable.register(&thread);
        let visitors = VISITORS.map(|user| Caller::new(&stage.cluster, user, "hand", stage.clock));
        let visits = Visits { stage: stage.clone(), channel: channel.id, host, visitors, random };
        Self {
            host: tokio::spawn(send(stage.clone(), thread.clone())),
            visits: tokio::spawn(visits.run()),
            audience: Audience::start(stage, &ALL, Actor::ChannelEar),
            thread,
        }
    }

    /// Waits for the actors, and then reads the channel through every node.
    ///
    /// # Panics
    /// When an actor or a node fails.
    pub async fn finish(self, stage: &Stage) -> ChannelRecord {
        let mut record = self.visits.await.expect("the visitors finish");
        record.members.sends = self.host.await.expect("the host finishes");
        for (node, rest) in caller::afterwards(&stage.cluster, HOST, "hand") {
            let page = rest.members(caller::thread_id(&self.thread), Some(100), None).await;
            let page = page.expect("a node responds after the run");
            let users = page.participants.iter().map(|member| member.user_id.to_string());
            record.members.participants.insert(node, users.collect());
            record.counts.insert(node, page.member_count as usize);
        }
        let mut ends = BTreeMap::new();
        for user in ALL {
            for (node, rest) in caller::afterwards(&stage.cluster, user, "hand") {
                let seen = seen(&rest, &self.thread).await;
                record.members.told.entry(user.to_owned()).or_default().insert(node, seen);
            }
            let end = record.members.due(user).map(|(_, seq)| seq).max();
            ends.insert(user.to_owned(), end.map(|end| (self.thread.clone(), end)).into_iter().collect());
        }
        for (user, mut hearing) in self.audience.finish(ends).await {
            record.members.heard.insert(user.clone(), hearing.events.remove(&self.thread).unwrap_or_default());
            record.receipts.insert(user, hearing.receipts);
        }
        record
    }
}

async fn send(stage: Stage, thread: Thread) -> Vec<Send> {
    let random = stage.seed.actor(Actor::ChannelHost, 0);
    let mut sender = Sender::of(&stage.cluster, HOST, "pen", random, stage.clock).on(&stage);
    let (mut sends, mut pauses) = (Vec::new(), stage.seed.actor(Actor::ChannelHost, 1));
    while stage.goes_on() {
        sends.push(sender.send(&thread, sends.len() as u64 + 1).await);
        stage.pause(&mut pauses, SEND_PAUSE).await;
    }
    sends
}

struct Visits {
    stage: Stage,
    channel: ThreadId,
    host: Caller,
    visitors: [Caller; 2],
    random: StdRng,
}

impl Visits {
    async fn run(mut self) -> ChannelRecord {
        let mut record = ChannelRecord::default();
        record.members.users = ALL.map(str::to_owned).into();
        let absent = |user: &str| Turn {
            user: user.to_owned(),
            add: false,
            began: Tick(0),
            ended: Tick(0),
            fate: Fate::Acknowledged,
        };
        record.members.turns = VISITORS.map(absent).into();
        let (mut is_member, mut doubted) = ([false; 2], [false; 2]);
        loop {
            self.stage.pause(&mut self.random, TURN_PAUSE).await;
            let index = self.random.random_range(0..VISITORS.len());
            if !doubted[index] {
                let (turn, in_doubt) = self.turn(index, !is_member[index]).await;
                doubted[index] = in_doubt;
                if turn.fate == Fate::Acknowledged {
                    is_member[index] = turn.add;
                    if turn.add {
                        record.backlogs.extend(self.read(index).await);
                    }
                }
                record.members.turns.push(turn);
            }
            record.members.sights.extend(self.look_at_list(index).await);
            if !self.stage.goes_on() {
                return record;
            }
        }
    }

    /// Joins or leaves. Also returns whether an attempt may still take effect.
    async fn turn(&mut self, index: usize, add: bool) -> (Turn, bool) {
        let (channel, user) = (self.channel, &UserId::new(VISITORS[index]).expect("a valid user id"));
        let caller = if !add && self.random.random_bool(REMOVALS) { &self.host } else { &self.visitors[index] };
        let attempt = |rest: Rest| async move {
            if add { rest.join_channel(channel).await.map(drop) } else { rest.remove_participant(channel, user).await }
        };
        let tried = caller.insist(&mut self.random, 0.0, attempt).await;
        (
            Turn { user: user.to_string(), add, began: tried.began, ended: tried.ended, fate: tried.fate() },
            tried.doubted,
        )
    }

    /// Reads the newest messages and marks them as read, which the other members must not see.
    async fn read(&mut self, index: usize) -> Option<Backlog> {
        let (channel, visitor) = (self.channel, &self.visitors[index]);
        let query = &HistoryQuery { page_size: Some(PAGE), ..HistoryQuery::default() };
        let request = |rest: Rest| async move { rest.messages(channel, query).await };
        let (began, page, _) = visitor.ask(&mut self.random, request).await?;
        if let Some(newest) = page.messages.first().map(|message| message.id) {
            visitor.ask(&mut self.random, |rest| async move { rest.mark_read(channel, newest).await }).await;
        }
        let seqs = page.messages.iter().map(|message| message.seq).collect();
        Some(Backlog { user: visitor.user.clone(), began, seqs, complete: page.next_cursor.is_none() })
    }

    async fn look_at_list(&mut self, index: usize) -> Option<Sight> {
        let visitor = &self.visitors[index];
        let request = |rest: Rest| async move { rest.threads(Some(100), None).await };
        let (began, page, _) = visitor.ask(&mut self.random, request).await?;
        Some(Sight { user: visitor.user.clone(), began, listed: lists(&page.threads, &self.channel.to_string()) })
    }
}
