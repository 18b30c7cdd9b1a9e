//! A load on one cluster that is checked on another, which was restored or recovered from it.
//!
//! Owns: senders that can outlive their cluster, and which of their messages the new cluster must or must not have.
//! Must not know: how the new cluster was created.

mod phone;

use self::phone::{Phone, SLEEPER};
use crate::history::{Clock, Origin, Outcome, Record, Send, Thread, Tick};
use crate::sender::Sender;
use crate::workload::{Actor, Seed};
use crate::{oracle, run};
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::{number, text, unique};
use messenger_tests::wait;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::task::JoinSet;

const USERS: [&str; 4] = ["user-0", "user-1", "user-2", "user-3"];
const THREADS: usize = 12;
/// The pause between two messages of one sender.
const REST: Duration = Duration::from_millis(5);

/// Users who send to shared groups in the background, and a member whose phone keeps waking.
pub struct Traffic {
    clock: Clock,
    threads: Vec<Thread>,
    sends: Arc<Mutex<Vec<Send>>>,
    phone: Phone,
    senders: JoinSet<()>,
}

/// The messages that a [`Traffic`] attempted.
pub struct Sent {
    threads: Vec<Thread>,
    sends: Vec<Send>,
    phone: Phone,
}

/// Where the new cluster's history ends. A message between the two times may be present or absent.
#[derive(Debug, Clone, Copy)]
pub struct Cut {
    /// Messages that were acknowledged before this time must be present.
    pub kept_before: Tick,
    /// Messages that were first attempted after this time must be absent.
    pub absent_after: Option<Tick>,
}

fn lock(sends: &Mutex<Vec<Send>>) -> MutexGuard<'_, Vec<Send>> {
    sends.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Traffic {
    /// Creates the groups and starts the senders.
    pub async fn start(cluster: &Endpoints, seed: Seed) -> Self {
        let (clock, owner) = (Clock::start(), cluster.device(1, USERS[0], "hand"));
        let (phone, senders) = (Phone::default(), JoinSet::new());
        let mut traffic = Self { clock, threads: Vec::new(), sends: Arc::default(), phone, senders };
        let members: Vec<&str> = USERS[1..].iter().copied().chain([SLEEPER]).collect();
        for n in 0..THREADS {
            traffic.threads.push(owner.group(&format!("thread {n}"), &members).await);
        }
        let clients: Vec<_> = cluster.nodes().map(|node| cluster.device(node, SLEEPER, "phone")).collect();
        wait::eventually("the phone has a resume id", || traffic.phone.wake(&clients[0])).await;
        traffic.senders.spawn(traffic.phone.clone().keep_waking(clients));
        for (n, user) in USERS.into_iter().enumerate() {
            let mut sender = Sender::new(cluster, user, seed.actor(Actor::Sender, n), clock);
            let (threads, sends) = (traffic.threads.clone(), Arc::clone(&traffic.sends));
            traffic.senders.spawn(async move {
                for client_seq in 1_u64.. {
                    let thread = &threads[(client_seq as usize + n) % THREADS];
                    // This entry remains if the sender is stopped during the send.
                    let in_doubt = Send {
                        thread: thread.clone(),
                        origin: Origin { user: user.into(), device: "hand".into(), client_seq },
                        body: format!("{user} {client_seq}"),
                        began: clock.now(),
                        ended: Tick(u64::MAX),
                        outcome: Outcome::Unknown,
                    };
                    let position = {
                        let mut sends = lock(&sends);
                        sends.push(in_doubt);
                        sends.len() - 1
                    };
                    let finished = sender.send(thread, client_seq).await;
                    lock(&sends)[position] = finished;
                    tokio::time::sleep(REST).await;
                }
            });
        }
        traffic
    }

    /// The time on the run's clock.
    #[must_use]
    pub fn now(&self) -> Tick {
        self.clock.now()
    }

    /// Waits until `count` messages that begin after this call are acknowledged, including one in every group.
    pub async fn wait_for(&self, count: usize) {
        let since = self.now();
        wait::eventually("messages are acknowledged in every group", || {
            let sends = lock(&self.sends);
            let new: Vec<&Send> = sends.iter().filter(|send| send.began > since && send.id().is_some()).collect();
            let reaches_all = self.threads.iter().all(|thread| new.iter().any(|send| send.thread == *thread));
            std::future::ready((reaches_all && new.len() >= count).then_some(()))
        })
        .await;
    }

    /// Stops the senders, without waiting for the cluster.
    pub async fn stop(mut self) -> Sent {
        self.senders.abort_all();
        while let Some(ended) = self.senders.join_next().await {
            assert!(ended.is_err_and(|error| error.is_cancelled()), "a sender failed");
        }
        let sends = lock(&self.sends).clone();
        Sent { threads: self.threads, sends, phone: self.phone }
    }
}

impl Sent {
    /// Checks that each group of a new cluster has a prefix of the old cluster's history.
    ///
    /// # Panics
    /// If an acknowledged message is missing although a later one is present, or has another position.
    pub async fn check_prefixes(&self, cluster: &Endpoints) {
        let reader = cluster.device(1, USERS[0], &unique("device"));
        for thread in &self.threads {
            let history = reader.history(thread).await;
            let stored: BTreeMap<u64, String> = history.iter().map(|it| (number(it, "seq"), text(it, "id"))).collect();
            let last = stored.keys().last().copied().unwrap_or(0);
            for send in self.sends.iter().filter(|send| send.thread == *thread) {
                if let Outcome::Accepted { id, seq } = &send.outcome {
                    assert!(*seq > last || stored.get(seq) == Some(id), "{thread} has {last}, but not {send:?}");
                }
            }
        }
    }

    /// Checks a new cluster with the oracle. Then sends to every group, which must reuse no sequence number of the old cluster.
    /// The phone wakes before and after those sends.
    ///
    /// # Panics
    /// When an invariant is broken.
    pub async fn check(&self, cluster: &Endpoints, cut: Cut) {
        let expected = |send: &Send| match send.outcome {
            _ if cut.absent_after.is_some_and(|after| send.began > after) => {
                Send { outcome: Outcome::Refused, ended: send.began, ..send.clone() }
            }
            // The old cluster may have died, so the duration of these sends is not judged.
            Outcome::Accepted { .. } | Outcome::Unknown if send.ended >= cut.kept_before => {
                Send { outcome: Outcome::Unknown, ended: send.began, ..send.clone() }
            }
            _ => send.clone(),
        };
        let record = Record {
            sends: self.sends.iter().map(expected).collect(),
            told: run::told(cluster, USERS[0], &self.threads).await,
            holdings: run::holdings(cluster).await,
            ..Record::default()
        };
        let required = record.sends.iter().filter_map(Send::id).count();
        println!("{required:>8} of {} messages must be present", record.sends.len());
        let violations: Vec<String> = oracle::judge(&record).iter().take(20).map(ToString::to_string).collect();
        assert!(required > 0 && violations.is_empty(), "{required} messages required:\n{}", violations.join("\n"));

        // The second wake finds every thread unchanged, and leaves the memos that the third must not use.
        let phone = self.phone.fork();
        for is_confirmed in [false, true] {
            phone.check(cluster, &self.threads, is_confirmed).await;
        }

        let device = cluster.device(1, USERS[1], &unique("device"));
        let listed = device.get("/v1/threads").await.expect(200).to_string();
        for thread in &self.threads {
            assert!(listed.contains(thread.as_str()), "{thread} is not in its member's list");
            let next = device.send(thread, "in the new cluster").await;
            for send in self.sends.iter().filter(|send| send.thread == *thread) {
                if let Outcome::Accepted { id, seq } = &send.outcome {
                    assert!(number(&next, "seq") > *seq && text(&next, "id") > *id, "{next} does not follow {send:?}");
                }
            }
        }
        phone.check(cluster, &self.threads, true).await;
    }
}
