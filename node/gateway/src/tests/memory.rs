//! Fixture: in-memory shards with the real state machine, and a transport to them that can fail.

use messenger_fixtures::{MemoryShard, deliver, plain, shard_of};
use messenger_proto::accounts::{Account, AccountAnswer, AccountQuery};
use messenger_proto::command::{Command, CommandResult, IndexMembership, Op};
use messenger_proto::ephemeral::PresenceAnswer;
use messenger_proto::ids::{DeviceId, Millis, NodeId, Seq, ShardId, Term, ThreadId, UserId};
use messenger_proto::limits::USER_THREADS_MAX;
use messenger_proto::moderation::Suspend;
use messenger_proto::rpc::{RunOutcome, SessionOutcome, ShardCall, ShardOutcome, ShardRequest};
use messenger_proto::slot::Slot;
use messenger_router::{CallError, ShardStream, ShardTransport};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// What happens to the next calls. A failed call is retried until its deadline, so pause the clock in a test that waits for that.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    None,
    /// No call reaches a shard.
    NotSent,
    /// Calls are carried out, and their answers lost.
    Lost,
    /// Calls wait until the fault is over.
    Held,
    /// A query takes one [`ROUND_TRIP`], a command two, and a delivery to other shards two more.
    Distant,
    /// Commands are served one at a time, each in [`SERVICE_TIME`].
    Saturated,
}

pub(super) const SERVICE_TIME: Duration = Duration::from_millis(25);

/// The longest supported round trip between zones.
pub(super) const ROUND_TRIP: Duration = Duration::from_millis(300);

fn latency(outcome: &ShardOutcome) -> Duration {
    match outcome {
        ShardOutcome::Answer(_) | ShardOutcome::Presence(_) => ROUND_TRIP,
        ShardOutcome::Reply(reply) if reply.barrier.is_some() => 4 * ROUND_TRIP,
        _ => 2 * ROUND_TRIP,
    }
}

/// The shards, and the transport to them.
pub(super) struct Memory {
    pub(super) shards: Vec<Mutex<MemoryShard>>,
    pub(super) clock: Arc<AtomicU64>,
    pub(super) fault: watch::Sender<Fault>,
    pub(super) commands: AtomicU64,
    pub(super) questions: AtomicU64,
    pub(super) held: watch::Sender<usize>,
    pub(super) processor: tokio::sync::Mutex<()>,
}

impl Memory {
    /// Returns once so many calls are under way.
    pub(super) async fn held(&self, count: usize) {
        self.held.subscribe().wait_for(|held| *held == count).await.unwrap();
    }

    fn apply(&self, shard: ShardId, command: Command) -> CommandResult {
        self.commands.fetch_add(1, Ordering::SeqCst);
        let stamp = Millis(self.clock.fetch_add(1, Ordering::SeqCst));
        self.shard(shard).apply(stamp, command).0
    }

    fn shard(&self, shard: ShardId) -> MutexGuard<'_, MemoryShard> {
        self.shards[shard.0 as usize].lock().unwrap()
    }

    /// Puts a user into as many threads as there may be, less `room`.
    pub(super) fn fill(&self, user: &str, room: usize) {
        let user = UserId::new(user).unwrap();
        let shard = shard_of(Slot::of_user(&user));
        for number in room..USER_THREADS_MAX {
            let (user, thread) = (user.clone(), ThreadId((number as u128).to_be_bytes()));
            let op = Op::IndexMembership(IndexMembership {
                user,
                thread,
                source_seq: Seq(1),
                present: true,
                requested: false,
                readable: false,
                channel: false,
                active_at: None,
                mark: None,
            });
            self.apply(shard, plain(op)).unwrap();
        }
    }

    /// Delivers the outbox rows that earlier deliveries have added.
    pub(super) fn settle(&self) {
        for shard in (0..self.shards.len() as u32).map(ShardId) {
            let outbox = self.shard(shard).outbox();
            deliver(shard, outbox, |shard, command| self.apply(shard, command));
        }
    }

    /// Throws an operator's switch.
    pub(super) fn suspend(&self, user: &str, device: Option<&str>, suspended: bool) {
        let (user, device) = (UserId::new(user).unwrap(), device.map(|name| DeviceId::new(name).unwrap()));
        let shard = shard_of(Slot::of_user(&user));
        self.apply(shard, plain(Op::Suspend(Suspend { user, device, suspended }))).unwrap();
    }

    /// A user's account.
    pub(super) fn account(&self, user: &str) -> Account {
        let user = UserId::new(user).unwrap();
        let shard = shard_of(Slot::of_user(&user));
        match self.shard(shard).query(&messenger_proto::query::Query::Account(AccountQuery { user })) {
            Ok(messenger_proto::query::Answer::Account(AccountAnswer { account: Some(account), .. })) => *account,
            other => panic!("{other:?}"),
        }
    }

    fn carry_out(&self, request: ShardRequest) -> ShardOutcome {
        match request.call {
            ShardCall::Command(command) => match self.apply(request.shard, command) {
                Ok(reply) => {
                    let outbox = self.shard(request.shard).outbox();
                    deliver(request.shard, outbox, |shard, command| self.apply(shard, command));
                    ShardOutcome::Reply(reply)
                }
                Err(refusal) => ShardOutcome::Refused(refusal),
            },
            ShardCall::Run(run) => {
                let outcomes = run.commands.into_iter().map(|command| self.apply(request.shard, command).into());
                ShardOutcome::Run(RunOutcome { outcomes: outcomes.collect() })
            }
            ShardCall::Query(query) => {
                self.questions.fetch_add(1, Ordering::SeqCst);
                match self.shard(request.shard).query(&query) {
                    Ok(answer) => ShardOutcome::Answer(answer),
                    Err(refusal) => ShardOutcome::Refused(refusal),
                }
            }
            ShardCall::Stream(call) => match self.shard(request.shard).query(&call.query.into()) {
                Ok(_) => unreachable!("no test streams a reply"),
                Err(refusal) => ShardOutcome::Refused(refusal),
            },
            ShardCall::Presence(_) => {
                ShardOutcome::Presence(PresenceAnswer { term: Term(1), leader: NodeId(1), people: Vec::new() })
            }
            ShardCall::Session(_) => ShardOutcome::Session(SessionOutcome::default()),
        }
    }
}

/// The transport to the shards.
pub(super) struct Way(pub(super) Arc<Memory>);

#[async_trait::async_trait]
impl ShardTransport for Way {
    fn local(&self) -> NodeId {
        NodeId(1)
    }

    async fn call(
        &self,
        _node: NodeId,
        requests: Vec<ShardRequest>,
        _deadline: Instant,
    ) -> Vec<Result<ShardOutcome, CallError>> {
        let memory = &self.0;
        memory.held.send_modify(|held| *held += 1);
        let mut fault = memory.fault.subscribe();
        let fault = *fault.wait_for(|fault| *fault != Fault::Held).await.unwrap();
        memory.held.send_modify(|held| *held -= 1);
        let commands = requests.iter().filter(|request| matches!(request.call, ShardCall::Command(_))).count();
        if fault == Fault::Saturated && commands > 0 {
            let _busy = memory.processor.lock().await;
            tokio::time::sleep(SERVICE_TIME * commands as u32).await;
        }
        let one = |request| match fault {
            Fault::NotSent => Err(CallError::NotSent("10.0.0.1:7501 refused".into())),
            Fault::Lost => {
                memory.carry_out(request);
                Err(CallError::Lost("10.0.0.1:7501 broke off".into()))
            }
            Fault::None | Fault::Saturated | Fault::Distant | Fault::Held => Ok(memory.carry_out(request)),
        };
        let outcomes: Vec<_> = requests.into_iter().map(one).collect();
        if fault == Fault::Distant {
            let slowest = outcomes.iter().flatten().map(latency).max();
            tokio::time::sleep(slowest.unwrap_or_default()).await;
        }
        outcomes
    }

    async fn open(&self, _node: NodeId, _shard: ShardId) -> Result<ShardStream, CallError> {
        Err(CallError::NotSent("no streams here".into()))
    }
}
