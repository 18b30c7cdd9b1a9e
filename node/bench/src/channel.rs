//! Benchmark of channels: delivery to the online members, and the cost of a send and a join in a large and a small channel.
//!
//! Owns: building both channels, the online members, and the alternating rounds in which the channels are measured.
//! Must not know: how results are printed.
//! Invariants: the same devices are online in both channels, so the channels differ only in their offline members; rounds
//! alternate between the channels, so that a change in the machine's load affects both.

mod audience;

use self::audience::Audience;
use super::fleet::{FleetError, device, run_name, user};
use super::load::on_own_thread;
use super::processes::processor_time;
use super::report::{Latencies, Recorder};
use messenger_client::readable::{ChannelChange, NewChannel, TextDraft, Visibility};
use messenger_client::{Rest, RestConfig, Servers, fresh_key};
use messenger_devkey::{DevKey, Grant};
use messenger_proto::ids::{ClientSeq, ThreadId, UserId};
use serde::Serialize;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

/// The deadline of one request, and of one event's delivery to all online members.
const LIMIT: Duration = Duration::from_mins(1);
/// Members added with one request.
const ADD_BATCH: usize = 500;
/// Rounds for each channel and operation.
const ROUNDS: usize = 4;
/// The wait after a round, in which the nodes write most of its acknowledgements.
const SETTLE: Duration = Duration::from_secs(1);
/// The text of every message.
const TEXT: &str =
    "The release is scheduled for Thursday. Please review the checklist and reply if anything is missing.";

/// What to run.
#[derive(Debug, Clone)]
pub struct ChannelLoad {
    /// Members are spread over these nodes.
    pub servers: Servers,
    /// Signs the tokens.
    pub key: DevKey,
    /// Members of the large channel.
    pub members: usize,
    /// Members with one device online. They are also the members of the small channel.
    pub online: usize,
    /// Messages sent to each channel.
    pub messages: usize,
    /// Joins of each channel.
    pub joins: usize,
    /// The time between two operations.
    pub every: Duration,
    /// Server processes whose CPU time is read.
    pub pids: Vec<u32>,
}

/// The cost of one kind of operation in one channel.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct OperationCost {
    /// Operations that were measured.
    pub count: u64,
    /// From the request to its response.
    pub response: Latencies,
    /// From the request until the last online member has the event.
    pub reached_all: Latencies,
    /// CPU time of all nodes for each operation, including its delivery and the nodes' idle work.
    pub cpu_ms: Option<f64>,
}

/// The results for one channel.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ChannelCosts {
    /// The number of members at the end, as the cluster reports it.
    pub members: u32,
    /// Sending a message.
    pub send: OperationCost,
    /// Joining.
    pub join: OperationCost,
}

/// The cost in the large channel divided by the cost in the small one.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct CostRatio {
    /// Of the median response time.
    pub response: f64,
    /// Of the CPU time.
    pub cpu: Option<f64>,
}

/// The results of a run.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ChannelReport {
    /// Members who were online in both channels.
    pub online: usize,
    /// The large channel.
    pub large: ChannelCosts,
    /// The small channel.
    pub small: ChannelCosts,
    /// Of sending.
    pub send_ratio: CostRatio,
    /// Of joining.
    pub join_ratio: CostRatio,
    /// Receipt and presence frames that the online members received. A channel must cause none.
    pub receipt_and_presence_frames: u64,
}

/// Runs the benchmark; `progress` receives a description of each phase.
///
/// # Errors
/// [`FleetError`] if a request fails, a socket closes, or an event does not reach every online member.
pub async fn channel(
    load: ChannelLoad,
    progress: impl Fn(String) + Send + 'static,
) -> Result<ChannelReport, FleetError> {
    on_own_thread(move || async move { run(&load, &progress).await }).await?
}

#[derive(Debug, Clone, Copy)]
enum Operation {
    Send,
    Join,
}

/// The measurements of one operation in one channel.
#[derive(Default)]
struct Samples {
    response: Recorder,
    reached_all: Recorder,
    cpu: Option<Duration>,
}

impl Samples {
    fn cost(&self) -> OperationCost {
        let count = self.response.acked();
        OperationCost {
            count,
            response: self.response.latencies(),
            reached_all: self.reached_all.latencies(),
            cpu_ms: self.cpu.map(|cpu| 1_000.0 * cpu.as_secs_f64() / count.max(1) as f64),
        }
    }
}

impl CostRatio {
    fn of(large: &OperationCost, small: &OperationCost) -> Self {
        let cpu = large.cpu_ms.zip(small.cpu_ms.filter(|small| *small > 0.0)).map(|(large, small)| large / small);
        Self { response: large.response.p50_ms / small.response.p50_ms.max(f64::EPSILON), cpu }
    }
}

impl ChannelLoad {
    /// A REST client that uses the node with this number.
    fn rest(&self, user: &UserId, node: usize) -> Rest {
        let token = self.key.clone().source(Grant::full(user.clone(), device(1)));
        let servers = Servers::new(vec![self.servers.at(node).clone()]).unwrap_or_else(|_| self.servers.clone());
        Rest::new(RestConfig { deadline: LIMIT, attempt: LIMIT, ..RestConfig::new(servers, token) })
    }
}

async fn run(load: &ChannelLoad, progress: &impl Fn(String)) -> Result<ChannelReport, FleetError> {
    let name = run_name();
    // The large channel reaches its size with the last measured join, because that size may be the limit.
    let initial = load.members.saturating_sub(load.joins);
    if load.online == 0 || initial < load.online {
        return Err(FleetError::Invalid("--members must be at least --online plus --joins".into()));
    }
    let users: Vec<UserId> = (0..initial).map(|number| user(&name, "m", number)).collect();
    let owner = load.rest(&users[0], 0);
    let mut channels = Vec::new();
    for (label, size) in [("large", initial), ("small", load.online)] {
        let new = NewChannel::new(format!("bench-{name}-{label}"), Visibility::Public);
        let channel = owner.create_channel(&new, &fresh_key()).await?.id;
        channels.push(channel);
        // The online members join last, because earlier releases replay every later join to their devices.
        let others: Vec<UserId> = users[1..size].iter().rev().cloned().collect();
        for (number, batch) in others.chunks(ADD_BATCH).enumerate() {
            progress(format!("adding members: {} of {size}", number * ADD_BATCH));
            owner.add_participants(channel, batch).await?;
        }
    }
    progress(format!("connecting {} devices", load.online));
    let audience = Audience::connect(load, &users[..load.online]).await?;
    let mut bench = Bench { load, name, senders: Vec::new(), audience, operations: 0 };
    let senders = users[..load.online].iter().take(load.servers.count());
    bench.senders = senders.enumerate().map(|(node, user)| load.rest(user, node)).collect();

    progress("warming up".into());
    for channel in &channels {
        bench.round(*channel, Operation::Send, bench.senders.len(), &mut Samples::default()).await?;
    }
    let [large_send, small_send] = bench.compare(&channels, Operation::Send, load.messages, progress).await?;
    let [large_join, small_join] = bench.compare(&channels, Operation::Join, load.joins, progress).await?;
    let count = async |channel| owner.channel(channel).await.map(|channel| channel.member_count);
    let report = ChannelReport {
        online: load.online,
        send_ratio: CostRatio::of(&large_send, &small_send),
        join_ratio: CostRatio::of(&large_join, &small_join),
        large: ChannelCosts { members: count(channels[0]).await?, send: large_send, join: large_join },
        small: ChannelCosts { members: count(channels[1]).await?, send: small_send, join: small_join },
        receipt_and_presence_frames: bench.audience.unwanted_frames(),
    };
    // Otherwise every run would leave two entries in the channel directory.
    let mut hide = ChannelChange::default();
    hide.visibility = Some(Visibility::Private);
    for channel in channels {
        owner.update_channel(channel, &hide).await?;
    }
    Ok(report)
}

struct Bench<'a> {
    load: &'a ChannelLoad,
    name: String,
    /// One for each node.
    senders: Vec<Rest>,
    audience: Audience,
    operations: usize,
}

impl Bench<'_> {
    /// Measures `count` operations in each of the two channels, in the order A B B A A B B A.
    async fn compare(
        &mut self,
        channels: &[ThreadId],
        operation: Operation,
        count: usize,
        progress: &impl Fn(String),
    ) -> Result<[OperationCost; 2], FleetError> {
        let (mut samples, rounds) = ([Samples::default(), Samples::default()], ROUNDS.min(count));
        for round in 0..rounds {
            progress(format!("{operation:?}: round {} of {rounds}", round + 1));
            let share = count * (round + 1) / rounds - count * round / rounds;
            for index in [round % 2, 1 - round % 2] {
                self.round(channels[index], operation, share, &mut samples[index]).await?;
            }
        }
        Ok(samples.map(|samples| samples.cost()))
    }

    /// Starts operations on schedule, without waiting for the delivery of earlier ones.
    async fn round(
        &mut self,
        channel: ThreadId,
        operation: Operation,
        count: usize,
        samples: &mut Samples,
    ) -> Result<(), FleetError> {
        let (cpu_before, mut due) = (processor_time(&self.load.pids), Instant::now());
        let mut started = Vec::new();
        for _ in 0..count {
            self.operations += 1;
            let number = self.operations;
            let joiner = self.load.rest(&user(&self.name, "j", number), number);
            if matches!(operation, Operation::Join) {
                // This opens the connection and verifies the token, as a client that browses has done before it joins.
                joiner.channel(channel).await?;
            }
            sleep_until(due).await;
            let began = Instant::now();
            let seq = match operation {
                Operation::Send => {
                    let draft = TextDraft::new(ClientSeq(number as u64), TEXT);
                    self.senders[number % self.senders.len()].send_text(channel, &draft).await?.message.seq
                }
                // Nothing else happens in the channel meanwhile, so its last event is the join.
                Operation::Join => joiner.join_channel(channel).await?.last_seq,
            };
            samples.response.success(began.elapsed());
            started.push((seq, began));
            due += self.load.every;
        }
        for (seq, began) in started {
            samples.reached_all.success(self.audience.reached_all(channel, seq).await? - began);
        }
        sleep(SETTLE).await;
        let used = cpu_before.zip(processor_time(&self.load.pids)).map(|(before, after)| after.saturating_sub(before));
        samples.cpu = used.map(|used| used + samples.cpu.unwrap_or_default());
        Ok(())
    }
}
