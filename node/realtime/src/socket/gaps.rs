//! Probing of a connected device's gaps in cold history.
//!
//! Owns: which threads are probed, and how often.
//! Must not know: how a gap is replayed, which the device's next connection does.

use super::replay::deadline;
use super::work::Done;
use crate::Realtime;
use crate::mailbox::{CloseReason, Mailbox};
use messenger_admission::overload::Priority;
use messenger_proto::cold::UpdateGap;
use messenger_proto::ids::ThreadId;
use messenger_proto::query::{ResumeFrom, ResumeQuery};
use messenger_proto::rpc::Backoff;
use messenger_service::devices::sessions;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

/// The pauses before probes.
const PAUSES: Backoff = Backoff { min: Duration::from_secs(2), max: Duration::from_mins(1) };
/// The maximum number of threads in one probe.
const THREADS_MAX: usize = 64;

/// The threads in which a connection has found an open gap.
#[derive(Debug, Default)]
pub(super) struct Gaps {
    threads: VecDeque<ThreadId>,
    probes: u32,
    pub(super) is_probing: bool,
}

impl Gaps {
    pub(super) fn note(&mut self, updates: &[UpdateGap]) {
        for update in updates {
            if (!update.rewinds || update.opens.is_some()) && !self.threads.contains(&update.thread) {
                self.threads.push_back(update.thread);
            }
        }
    }

    /// The pause and the threads of the next probe, unless one is in progress.
    pub(super) fn next_probe(&mut self) -> Option<(Duration, Vec<ResumeFrom>)> {
        if self.is_probing || self.threads.is_empty() {
            return None;
        }
        self.is_probing = true;
        let pause = PAUSES.step(self.probes);
        self.probes = self.probes.saturating_add(1);
        self.threads.rotate_left(self.threads.len().min(THREADS_MAX));
        let threads = self.threads.iter().take(THREADS_MAX);
        Some((pause, threads.map(|&thread| ResumeFrom { thread, position: None, unless_new: false }).collect()))
    }
}

/// After a pause, makes the client reconnect if a skipped message is available.
pub(super) async fn probe(node: Realtime, pause: Duration, query: ResumeQuery, mailbox: Arc<Mailbox>) -> Done {
    let pause = pause.mul_f64(rand::random_range(0.5..1.0));
    tokio::time::sleep(pause).await;
    let _turn = node.turn(Priority::Resume, &query.user).await;
    let answer = sessions::missed(node.router(), query, deadline()).await;
    if answer.is_ok_and(|answer| answer.gaps.iter().any(|gap| gap.rewinds)) {
        mailbox.close(CloseReason::Rewound);
    }
    Done::Probed
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::{DeviceId, UserId};

    #[test]
    fn open_gaps_share_one_probe_with_backoff() {
        let update = |id, rewinds| {
            let (user, device) = (UserId::new("u").unwrap(), DeviceId::new("d").unwrap());
            UpdateGap { thread: ThreadId([id; 16]), user, device, rewinds, opens: None }
        };
        let mut gaps = Gaps::default();
        gaps.note(&[update(1, false), update(1, false), update(2, true)]);
        for pause in [PAUSES.min, 2 * PAUSES.min] {
            assert_eq!(gaps.next_probe().map(|(pause, threads)| (pause, threads.len())), Some((pause, 1)));
            assert!(gaps.next_probe().is_none());
            gaps.is_probing = false;
        }
    }
}
