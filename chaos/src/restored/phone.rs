//! A phone that wakes during the load on one cluster, and then on the cluster that was restored from it.
//!
//! Owns: what the phone has received, its resume id, and the observations of its wakes.
//! Must not know: how the new cluster was created.
//! Invariants: the phone records a message before it acknowledges it, and never reads one.

use crate::actors::waking::catch_up;
use crate::history::waking::Wake;
use crate::history::{Record, Thread, Tick};
use crate::oracle;
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::{Device, number, text};
use messenger_tests::dormancy::WATCHED;
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

pub(super) const SLEEPER: &str = "sleeper";
/// The pause between two wakes during the load.
const SLEEP: Duration = Duration::from_millis(300);

#[derive(Default, Clone)]
struct Store {
    /// The thread and the `seq` of each message.
    received: BTreeSet<(Thread, u64)>,
    resume_id: Option<String>,
}

/// A handle of the phone.
#[derive(Default, Clone)]
pub(super) struct Phone(Arc<Mutex<Store>>);

impl Phone {
    fn store(&self) -> MutexGuard<'_, Store> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Another phone in the same state.
    pub(super) fn fork(&self) -> Self {
        Self(Arc::new(Mutex::new(self.store().clone())))
    }

    /// Connects once. Returns whether the cluster confirmed the resume id, or `None` if the connection failed or received no id.
    pub(super) async fn wake(&self, client: &Device) -> Option<bool> {
        let presented = self.store().resume_id.clone().unwrap_or_else(|| "new".into());
        let receive =
            |message: &Value| self.store().received.extend([(text(message, "thread_id"), number(message, "seq"))]);
        let caught_up = catch_up(client, &format!("&resume_id={presented}{WATCHED}"), receive).await?;
        let id = caught_up["revisions"]["resume_id"].as_str()?.to_owned();
        let is_confirmed = id == presented;
        self.store().resume_id = Some(id);
        Some(is_confirmed)
    }

    /// Wakes at each node in turn, until the task is aborted.
    pub(super) async fn keep_waking(self, clients: Vec<Device>) {
        for turn in 0_usize.. {
            self.wake(&clients[turn % clients.len()]).await;
            tokio::time::sleep(SLEEP).await;
        }
    }

    /// Wakes on an idle cluster, and checks the replay and the unread counts against the stored messages.
    pub(super) async fn check(&self, cluster: &Endpoints, threads: &[Thread], is_confirmed: bool) {
        let client = cluster.device(1, SLEEPER, "phone");
        assert_eq!(
            self.wake(&client).await,
            Some(is_confirmed),
            "only the cluster that issued a resume id confirms it"
        );
        let page = client.get("/v1/threads").await.expect(200);
        let mut wakes = Vec::new();
        for thread in threads {
            let stored: Vec<u64> = client.history(thread).await.iter().map(|message| number(message, "seq")).collect();
            let is_missed = |seq: &u64| !self.store().received.contains(&(thread.clone(), *seq));
            let listed = page["threads"].as_array().into_iter().flatten().find(|listed| listed["id"] == *thread);
            let unread = listed.map_or(0, |listed| number(listed, "unread_count") as u32);
            let missed = stored.iter().copied().filter(is_missed).collect();
            wakes.push(Wake { at: Tick(0), sent: stored.len(), missed: Some(missed), unread: Some(unread) });
        }
        let violations = oracle::waking::check(&Record { wakes, ..Record::default() });
        assert!(violations.is_empty(), "{}: {}", oracle::waking::PROMISE, violations.join("\n"));
    }
}
