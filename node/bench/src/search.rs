//! Benchmark of message search: query latency, the delay until a message is found, and memory.
//!
//! Owns: filling readable groups, the kinds of query, and checking their results against the messages that were sent.
//! Must not know: how results are printed.
//! Invariants: one query is in flight at a time, and the kinds take turns; every query has at least one match among its user's
//! messages; a response that is wrong or partial is counted.

use super::corpus::{Corpus, Terms, Word, text};
use super::fleet::{FleetError, run_name, user};
use super::load::on_own_thread;
use super::pipeline::{Outgoing, connect, rest_of, send_all};
use super::processes::anonymous_kib;
use super::report::{Latencies, Recorder};
use futures_util::future::try_join_all;
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_client::readable::{Encryption, SearchPage, SearchQuery, TextDraft};
use messenger_client::{NewThread, Rest, Servers, fresh_key};
use messenger_devkey::DevKey;
use messenger_proto::ids::{ClientSeq, ThreadId, UserId};
use serde::Serialize;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Messages in a thread, within the bounds of [`THREADS`].
const THREAD_MESSAGES: u64 = 200;
/// The fewest and the most threads.
const THREADS: (u64, u64) = (100, 5_000);
/// The members of a thread who search.
const READERS: usize = 10;
/// There is one reader for this many threads, so each is in `READERS` times as many.
const THREADS_PER_READER: usize = 5;
/// One more user is in every thread whose number is a multiple of this.
const BUSY_EVERY: usize = 5;
/// The users who create the threads and send all messages.
const WRITERS: usize = 16;
/// Unacknowledged messages of each writer.
const IN_FLIGHT: usize = 64;
/// Results per query, which is the API's default.
const PAGE: usize = 20;
/// The number of new messages whose delay is measured.
const FRESH: u64 = 100;
/// The pause between searches for a new message.
const POLL: Duration = Duration::from_millis(10);
/// The longest wait for the index.
const INDEXED_WITHIN: Duration = Duration::from_mins(10);

/// Receives a description of the current step.
pub type SearchProgress = Arc<dyn Fn(String) + Send + Sync>;

/// What to run.
#[derive(Debug, Clone)]
pub struct Search {
    /// The nodes.
    pub servers: Servers,
    /// Signs the tokens.
    pub key: DevKey,
    /// Messages to store.
    pub messages: u64,
    /// Queries of each kind.
    pub queries: u32,
    /// Measured rounds of [`send_cost`](super::send_cost).
    pub rounds: u64,
    /// The nodes' processes, if they are local.
    pub pids: Vec<u32>,
}

/// The results for one kind of query.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct QueryReport {
    /// Its name.
    pub kind: &'static str,
    /// From the request to the parsed response.
    #[serde(flatten)]
    pub latencies: Latencies,
    /// Responses that were partial, lacked a match, or contained anything else.
    pub wrong: u64,
}

/// The results of a run.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct SearchReport {
    /// Messages stored.
    pub messages: u64,
    /// Threads that contain them.
    pub threads: usize,
    /// Users who search.
    pub users: usize,
    /// The rate at which they were stored.
    pub stored_per_s: f64,
    /// Seconds from the last acknowledgement until every thread's last message was found.
    pub indexed_after_s: f64,
    /// By kind of query.
    pub queries: Vec<QueryReport>,
    /// From a send's acknowledgement until another member's search returns the message.
    pub found_after: Latencies,
    /// The largest `RssAnon` of a node before the run.
    pub anonymous_before_kib: Option<u64>,
    /// The same at its peak.
    pub anonymous_peak_kib: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Common,
    Rare,
    TwoWords,
    Phrase,
    Prefix,
    OneThread,
    BusyUser,
}

impl Kind {
    const ALL: [(Self, &'static str); 7] = [
        (Self::Common, "common word"),
        (Self::Rare, "rare word"),
        (Self::TwoWords, "two words"),
        (Self::Phrase, "phrase"),
        (Self::Prefix, "prefix"),
        (Self::OneThread, "in one thread"),
        (Self::BusyUser, "common word, busy user"),
    ];

    /// A query that matches this message.
    fn terms(self, message: &[Word]) -> Terms {
        let at = rand::random_range(0..message.len() - 1);
        match self {
            Self::Common | Self::BusyUser => Terms::All(message.iter().min().copied().into_iter().collect()),
            Self::Rare => Terms::All(message.iter().max().copied().into_iter().collect()),
            Self::TwoWords => Terms::All(vec![message[at], message[message.len() - 1]]),
            Self::Phrase => Terms::Phrase([message[at], message[at + 1]]),
            Self::Prefix => Terms::prefix_of(message[at]),
            Self::OneThread => Terms::All(vec![message[at]]),
        }
    }
}

/// The stored messages. Message `n` is in thread `n % threads.len()`, and has the `client_seq` `n`.
struct Stored<'a> {
    config: &'a Search,
    run: String,
    threads: Vec<ThreadId>,
    words: Vec<Vec<Word>>,
    /// Each reader's client and threads. The last reader is the busy one.
    readers: Vec<(Rest, Vec<usize>)>,
}

/// The readers of a thread, out of `readers` and the busy one.
fn readers_of(thread: usize, readers: usize) -> impl Iterator<Item = usize> {
    let regular = (0..READERS).map(move |member| (thread + member) % readers);
    regular.chain(thread.is_multiple_of(BUSY_EVERY).then_some(readers))
}

impl<'a> Stored<'a> {
    async fn create(config: &'a Search) -> Result<Self, FleetError> {
        let run = run_name();
        let count = (config.messages / THREAD_MESSAGES).clamp(THREADS.0, THREADS.1) as usize;
        let regular = count / THREADS_PER_READER;
        let rest = |role, number| rest_of(&config.servers, &config.key, user(&run, role, number));
        let writers: Vec<Rest> = (0..WRITERS).map(|writer| rest("w", writer)).collect();
        let create = async |thread: usize| {
            let members: Vec<UserId> = readers_of(thread, regular).map(|reader| user(&run, "r", reader)).collect();
            let new = NewThread::group(None, &members);
            let created = writers[thread % WRITERS].create_thread_as(&new, Encryption::Server, &fresh_key()).await;
            created.map(|created| created.thread.id)
        };
        let threads = stream::iter((0..count).map(create)).buffered(2 * WRITERS).try_collect().await?;
        let mut readers: Vec<_> = (0..=regular).map(|reader| (rest("r", reader), Vec::new())).collect();
        for thread in 0..count {
            readers_of(thread, regular).for_each(|reader| readers[reader].1.push(thread));
        }
        let corpus = Corpus::default();
        let words = (0..config.messages).map(|number| corpus.words(number)).collect();
        Ok(Self { config, run, threads, words, readers })
    }

    fn messages_of(&self, thread: usize) -> impl Iterator<Item = usize> + use<> {
        (thread..self.words.len()).step_by(self.threads.len())
    }

    async fn fill(&self, progress: &SearchProgress) -> Result<(), FleetError> {
        let stored = Cell::new(0u64);
        let count = || {
            stored.set(stored.get() + 1);
            if stored.get().is_multiple_of(10_000) {
                progress(format!("{} messages stored", stored.get()));
            }
        };
        let write = async |writer: usize| {
            let socket =
                connect(self.config.servers.at(writer), &self.config.key, user(&self.run, "w", writer)).await?;
            let own = (0..self.words.len()).filter(|number| number % self.threads.len() % WRITERS == writer);
            let messages = own.map(|number| Outgoing {
                thread: self.threads[number % self.threads.len()],
                number: number as u64,
                member: "content",
                value: text(&self.words[number]),
            });
            Ok::<_, FleetError>(send_all(socket, messages, IN_FLIGHT, &count).await?)
        };
        try_join_all((0..WRITERS).map(write)).await.map(drop)
    }

    /// Searches a thread until it returns the message with this `client_seq`.
    async fn wait_found(&self, thread: usize, words: String, number: u64) -> Result<(), FleetError> {
        let mut query = SearchQuery::new(words);
        query.thread_id = Some(self.threads[thread]);
        let (reader, deadline) = (&self.readers[thread % (self.readers.len() - 1)].0, Instant::now() + INDEXED_WITHIN);
        while !reader.search(&query).await?.results.iter().any(|result| result.message.client_seq == number) {
            if Instant::now() >= deadline {
                return Err(FleetError::Invalid(format!("a search does not find message {number}")));
            }
            sleep(POLL).await;
        }
        Ok(())
    }

    /// Waits for the last message of the threads that were written last, which cover all shards.
    async fn wait_indexed(&self) -> Result<(), FleetError> {
        for number in (0..self.words.len()).rev().take(self.threads.len().min(500)) {
            self.wait_found(number % self.threads.len(), text(&self.words[number]), number as u64).await?;
        }
        Ok(())
    }

    /// Runs one query, and returns its latency and whether its results are right.
    async fn query(&self, kind: Kind) -> Result<(Duration, bool), FleetError> {
        let busy = self.readers.len() - 1;
        let (rest, threads) = &self.readers[if kind == Kind::BusyUser { busy } else { rand::random_range(0..busy) }];
        let thread = threads[rand::random_range(0..threads.len())];
        let numbers: Vec<usize> = self.messages_of(thread).collect();
        let terms = kind.terms(&self.words[numbers[rand::random_range(0..numbers.len())]]);
        let mut query = SearchQuery::new(terms.query());
        query.thread_id = (kind == Kind::OneThread).then(|| self.threads[thread]);
        let began = Instant::now();
        let page = rest.search(&query).await?;
        let latency = began.elapsed();
        let scope = if kind == Kind::OneThread { std::slice::from_ref(&thread) } else { threads };
        Ok((latency, self.is_right(&page, &terms, scope)))
    }

    fn is_right(&self, page: &SearchPage, terms: &Terms, threads: &[usize]) -> bool {
        let visible = threads.iter().flat_map(|thread| self.messages_of(*thread));
        let expected = visible.filter(|number| terms.matches(&self.words[*number])).take(PAGE).count();
        let valid = page.results.iter().filter_map(|result| {
            let number = usize::try_from(result.message.client_seq).ok()?;
            let (words, thread) = (self.words.get(number)?, number % self.threads.len());
            let is_visible = threads.contains(&thread) && result.message.thread_id == self.threads[thread];
            let is_match = terms.matches(words) && result.message.content() == Some(&text(words));
            (is_visible && is_match && !result.highlights.is_empty()).then_some(number)
        });
        !page.partial && page.results.len() == expected && valid.collect::<BTreeSet<_>>().len() == expected
    }

    async fn queries(&self) -> Result<Vec<QueryReport>, FleetError> {
        let mut results = Kind::ALL.map(|_| (Recorder::default(), 0));
        for _ in 0..self.config.queries {
            for ((kind, _), (recorder, wrong)) in Kind::ALL.iter().zip(&mut results) {
                let (latency, is_right) = self.query(*kind).await?;
                recorder.success(latency);
                *wrong += u64::from(!is_right);
            }
        }
        let reports = Kind::ALL.into_iter().zip(results);
        Ok(reports
            .map(|((_, kind), (recorder, wrong))| QueryReport { kind, latencies: recorder.latencies(), wrong })
            .collect())
    }

    async fn found_after(&self) -> Result<Latencies, FleetError> {
        let mut recorder = Recorder::default();
        for fresh in 0..FRESH.min(self.config.queries.into()) {
            let thread = rand::random_range(0..self.threads.len());
            let writer = rest_of(&self.config.servers, &self.config.key, user(&self.run, "w", thread % WRITERS));
            let (word, number) = (format!("fresh{fresh}"), self.config.messages + fresh);
            writer.send_text(self.threads[thread], &TextDraft::new(ClientSeq(number), word.as_str())).await?;
            let acknowledged = Instant::now();
            self.wait_found(thread, word, number).await?;
            recorder.success(acknowledged.elapsed());
        }
        Ok(recorder.latencies())
    }
}

/// Stores messages in readable threads, and searches them.
///
/// # Errors
/// [`FleetError`] if the cluster rejects a request, or never finds a message.
pub async fn search(config: Search, progress: SearchProgress) -> Result<SearchReport, FleetError> {
    if config.messages < THREADS.0 {
        return Err(FleetError::Invalid(format!("the benchmark needs at least {} messages", THREADS.0)));
    }
    on_own_thread(move || async move {
        let before = anonymous_kib(&config.pids);
        let peak = Cell::new(before);
        let watch = async {
            loop {
                sleep(Duration::from_millis(100)).await;
                peak.set(peak.get().max(anonymous_kib(&config.pids)));
            }
        };
        let report = tokio::select! {
            report = run(&config, &progress) => report?,
            never = watch => never,
        };
        Ok(SearchReport { anonymous_before_kib: before, anonymous_peak_kib: peak.get(), ..report })
    })
    .await?
}

async fn run(config: &Search, progress: &SearchProgress) -> Result<SearchReport, FleetError> {
    progress("creating threads".into());
    let stored = Stored::create(config).await?;
    let began = Instant::now();
    stored.fill(progress).await?;
    let (stored_per_s, filled) = (config.messages as f64 / began.elapsed().as_secs_f64(), Instant::now());
    progress("waiting for the index".into());
    stored.wait_indexed().await?;
    let indexed_after_s = filled.elapsed().as_secs_f64();
    progress("searching".into());
    Ok(SearchReport {
        messages: config.messages,
        threads: stored.threads.len(),
        users: stored.readers.len(),
        stored_per_s,
        indexed_after_s,
        queries: stored.queries().await?,
        found_after: stored.found_after().await?,
        anonymous_before_kib: None,
        anonymous_peak_kib: None,
    })
}
