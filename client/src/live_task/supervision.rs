//! Early detection of half-open connections, and presence.
//!
//! Owns: when a silent connection is probed, and the signals that an application sends to the connection task.
//! Must not know: what a probe consists of.
//! Invariants: any frame answers a probe, and only one probe is outstanding.

use super::attempts::OpenSocket;
use crate::position::SharedPosition;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// After a commit, the connection is probed if no frame arrives within this time.
const EXPECTED_WITHIN: Duration = Duration::from_secs(2);

/// The settings and signals of a supervised connection.
pub(crate) struct Supervision {
    pub(crate) socket: OpenSocket,
    pub(super) position: Arc<SharedPosition>,
    heartbeat: Duration,
    probe: Duration,
    is_away: AtomicBool,
    woken: Notify,
    expecting: Notify,
    presence_changed: Notify,
}

pub(super) enum Signal {
    Wake,
    Expect,
    Presence,
}

impl Supervision {
    /// A connection is probed after `heartbeat` of silence, and abandoned if it stays silent for `probe`.
    pub(crate) fn new(heartbeat: Duration, probe: Duration, position: Arc<SharedPosition>) -> Self {
        let (woken, expecting, presence_changed) = (Notify::new(), Notify::new(), Notify::new());
        let socket = OpenSocket::default();
        Self { socket, position, heartbeat, probe, is_away: AtomicBool::new(false), woken, expecting, presence_changed }
    }

    /// Reconnects immediately, or probes the connection.
    pub(crate) fn wake(&self) {
        self.woken.notify_one();
    }

    /// Reports that a frame is due, because a write was committed.
    pub(crate) fn expect(&self) {
        self.expecting.notify_one();
    }

    pub(crate) fn set_away(&self, is_away: bool) {
        self.is_away.store(is_away, Ordering::Relaxed);
        self.presence_changed.notify_one();
    }

    pub(super) fn is_away(&self) -> bool {
        self.is_away.load(Ordering::Relaxed)
    }
}

/// Waits for a signal. An unsupervised connection has none.
pub(super) async fn signal(supervision: Option<&Supervision>) -> Signal {
    let Some(supervision) = supervision else { return std::future::pending().await };
    tokio::select! {
        () = supervision.woken.notified() => Signal::Wake,
        () = supervision.expecting.notified() => Signal::Expect,
        () = supervision.presence_changed.notified() => Signal::Presence,
    }
}

/// Waits for [`Supervision::wake`].
pub(super) async fn woken(supervision: Option<&Supervision>) {
    match supervision {
        Some(supervision) => supervision.woken.notified().await,
        None => std::future::pending().await,
    }
}

/// When one connection is probed next.
#[derive(Default)]
pub(super) struct Probe {
    /// `None` while a probe is outstanding, and on an unsupervised connection.
    pub(super) at: Option<Instant>,
}

impl Probe {
    pub(super) fn heard(&mut self, supervision: Option<&Supervision>) {
        self.at = supervision.map(|supervision| Instant::now() + supervision.heartbeat);
    }

    pub(super) fn hurry(&mut self) {
        self.at = self.at.map(|_| Instant::now());
    }

    pub(super) fn expect(&mut self) {
        self.at = self.at.map(|at| at.min(Instant::now() + EXPECTED_WITHIN));
    }

    /// If a probe is due, counts it as sent and returns the deadline of its answer.
    pub(super) fn take_due(&mut self, supervision: Option<&Supervision>) -> Option<Instant> {
        let now = Instant::now();
        self.at.take_if(|at| *at <= now).and(supervision).map(|supervision| now + supervision.probe)
    }
}
