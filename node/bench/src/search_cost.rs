//! Benchmark of the nodes' processor time per message, in readable and in encrypted threads.
//!
//! Owns: rounds that send messages of the same sizes to direct threads of each kind.
//! Must not know: how results are printed.
//! Invariants: a round begins and ends with idle nodes, so its time includes the indexing that it caused; the kinds take turns at
//! going first; the first round of each kind is a warm-up.

use super::corpus::{Corpus, text};
use super::fleet::{FleetError, run_name, user};
use super::load::on_own_thread;
use super::pipeline::{Outgoing, connect, rest_of, send_all};
use super::processes::{processor_time, wait_idle};
use super::search::{Search, SearchProgress};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::try_join_all;
use messenger_client::readable::Encryption;
use messenger_client::{NewThread, fresh_key};
use messenger_proto::ids::ThreadId;
use serde::Serialize;

/// The number of senders, as in `bench send`.
const SENDERS: usize = 64;
/// The largest number of messages in a round.
const ROUND_MAX: u64 = 50_000;
const KINDS: [Encryption; 2] = [Encryption::E2e, Encryption::Server];

/// The nodes' processor time per message.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct SendCost {
    /// Messages in each round.
    pub messages: u64,
    /// Senders; each has one socket and one message in flight.
    pub senders: usize,
    /// The mean size of a message, in both kinds of thread.
    pub mean_bytes: f64,
    /// Microseconds per message in each round of encrypted threads.
    pub encrypted_us: Vec<f64>,
    /// The same for readable threads.
    pub readable_us: Vec<f64>,
    /// The total for readable threads divided by the total for encrypted ones.
    pub ratio: f64,
    /// Whether the nodes became idle around every round. If not, other work may be included.
    pub settled: bool,
}

/// Measures the cost of sends. Returns `None` if there are no processes to measure or no rounds.
///
/// # Errors
/// [`FleetError`] if the cluster rejects a request, or a process cannot be read.
pub async fn send_cost(config: Search, progress: SearchProgress) -> Result<Option<SendCost>, FleetError> {
    if config.pids.is_empty() || config.rounds == 0 {
        return Ok(None);
    }
    on_own_thread(move || async move { run(&config, &progress).await.map(Some) }).await?
}

struct Rounds<'a> {
    config: &'a Search,
    run: String,
    corpus: Corpus,
    /// Each sender's thread of each kind, in the order of [`KINDS`].
    threads: Vec<[ThreadId; 2]>,
    messages: u64,
}

impl Rounds<'_> {
    fn message(&self, sender: usize, kind: usize, number: u64) -> Outgoing {
        let (thread, text) = (self.threads[sender][kind], text(&self.corpus.words(number)));
        if KINDS[kind] == Encryption::Server {
            return Outgoing { thread, number, member: "content", value: text };
        }
        let mut ciphertext = text.into_bytes();
        rand::fill(&mut ciphertext[..]);
        Outgoing { thread, number, member: "ciphertext", value: STANDARD.encode(ciphertext) }
    }

    /// Returns the microseconds per message, and whether the nodes became idle afterward.
    async fn measure(&self, round: u64, kind: usize) -> Result<(f64, bool), FleetError> {
        let Search { servers, key, pids, .. } = self.config;
        let time = || processor_time(pids).ok_or_else(|| FleetError::Invalid("cannot read a process in --pids".into()));
        let connecting = (0..SENDERS).map(|sender| connect(servers.at(sender), key, user(&self.run, "s", sender)));
        let sockets = try_join_all(connecting).await?;
        let before = time()?;
        let sending = sockets.into_iter().enumerate().map(|(sender, socket)| {
            let numbers = (round * self.messages..(round + 1) * self.messages).skip(sender).step_by(SENDERS);
            send_all(socket, numbers.map(move |number| self.message(sender, kind, number)), 1, || ())
        });
        try_join_all(sending).await?;
        let settled = wait_idle(pids).await;
        Ok((time()?.saturating_sub(before).as_secs_f64() * 1e6 / self.messages as f64, settled))
    }
}

async fn run(config: &Search, progress: &SearchProgress) -> Result<SendCost, FleetError> {
    let run = run_name();
    let create = async |sender: usize| {
        let rest = rest_of(&config.servers, &config.key, user(&run, "s", sender));
        let new = NewThread::one_to_one(&user(&run, "r", sender));
        let encrypted = rest.create_thread_as(&new, KINDS[0], &fresh_key()).await?;
        Ok::<_, FleetError>([encrypted.thread.id, rest.create_thread_as(&new, KINDS[1], &fresh_key()).await?.thread.id])
    };
    let threads = try_join_all((0..SENDERS).map(create)).await?;
    let messages = config.messages.min(ROUND_MAX);
    let rounds = Rounds { config, run, corpus: Corpus::default(), threads, messages };
    let (mut times, mut settled) = ([Vec::new(), Vec::new()], true);
    for round in 0..=config.rounds {
        progress(format!("measuring processor time, round {round} of {}", config.rounds));
        for kind in if round % 2 == 0 { [0, 1] } else { [1, 0] } {
            let (micros, is_idle) = rounds.measure(round, kind).await?;
            settled &= is_idle;
            times[kind].extend((round > 0).then_some(micros));
        }
    }
    let measured = messages..(config.rounds + 1) * messages;
    let bytes: usize = measured.map(|number| text(&rounds.corpus.words(number)).len()).sum();
    let [encrypted_us, readable_us] = times;
    Ok(SendCost {
        messages,
        senders: SENDERS,
        mean_bytes: bytes as f64 / (config.rounds * messages) as f64,
        ratio: readable_us.iter().sum::<f64>() / encrypted_us.iter().sum::<f64>().max(f64::EPSILON),
        encrypted_us,
        readable_us,
        settled,
    })
}
