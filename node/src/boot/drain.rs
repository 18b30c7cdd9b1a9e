//! Graceful shutdown of a node.
//!
//! Owns: the signals, and the order of the steps from SIGTERM to the end.
//! Must not know: what a part does to drain.
//! Invariants: readiness goes first and consensus last, so that whoever is sent away finds the new leader; leaders are
//! handed over until consensus stops.

use super::BootError;
use super::node::Node;
use super::serving::Serving;
use crate::control::audit_shipping::AuditShipping;
use crate::control::leaders::Leaders;
use crate::control::log_shipping::LogShipping;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncReadExt;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::Notify;
use tokio::time::sleep;

/// Set for a node that must not outlive the process holding its standard input.
pub const PARENT_ENV: &str = "MESSENGER_STOP_WITH_STDIN";
/// How long a draining node still answers, with 503, before its listener closes.
const NOTICE: Duration = Duration::from_secs(1);
/// The longest time over which connections are closed. The shipped deployments allow a minute for the whole shutdown.
const CLOSE_WITHIN: Duration = Duration::from_secs(15);

/// The signals that end a node.
pub struct Signals {
    terminate: Signal,
    interrupt: Signal,
    /// Whether the end of standard input counts as a signal.
    stdin: bool,
    /// Replaces the signals for a node that shares its process with others.
    stop: Arc<Notify>,
}

impl Signals {
    /// Listens from now on.
    ///
    /// # Errors
    /// [`BootError::Runtime`] when the system refuses.
    pub fn new(stdin: bool, stop: Arc<Notify>) -> Result<Self, BootError> {
        let failed = |error: std::io::Error| BootError::Runtime(format!("cannot listen for signals: {error}"));
        Ok(Self {
            terminate: signal(SignalKind::terminate()).map_err(failed)?,
            interrupt: signal(SignalKind::interrupt()).map_err(failed)?,
            stdin,
            stop,
        })
    }

    /// Waits for the next one.
    pub async fn next(&mut self) {
        let stdin = self.stdin;
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
            () = self.stop.notified() => {}
            () = end_of_stdin(), if stdin => self.stdin = false,
        }
    }
}

async fn end_of_stdin() {
    let mut stdin = tokio::io::stdin();
    let mut ignored = [0; 64];
    while matches!(stdin.read(&mut ignored).await, Ok(1..)) {}
}

/// Takes a node from serving to nothing.
pub(super) async fn drain(node: &Node, serving: Serving, shipping: Option<LogShipping>, audit: Option<AuditShipping>) {
    tracing::info!("draining");
    // The devices of a single node have nowhere to go, so a slow drain would only lengthen their outage.
    let within = if node.host.record().borrow().present().count() > 1 { CLOSE_WITHIN } else { NOTICE };
    let rest = async {
        // Whoever asks meanwhile is told to go elsewhere, and whoever watches sees it coming.
        tokio::join!(serving.drain(within), sleep(NOTICE));
        serving.stop().await;
    };
    Leaders::new(node.host.clone(), node.transport.clone()).hand_over(&node.readiness, rest).await;
    let shipping = shipping.map(|shipping| (shipping, node.host.replicas()));
    node.stop().await;
    node.history.finish().await;
    if let Some((shipping, replicas)) = shipping {
        shipping.finish(&replicas).await;
    }
    if let Some(audit) = audit {
        audit.finish().await;
    }
}
