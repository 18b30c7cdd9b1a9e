//! Blocking work: runs it on threads of its own, or in place inside a simulation.
//!
//! Owns: the choice between threads of the runtime's that are there for it, and the thread that has the work.
//! Must not know: what the work is.
//! Invariants: a thread does such work itself only once it was told to. That is for simulations, in which everything takes
//! turns on one thread and a sync lasts as long as it is said to; nothing else is different there.

use std::cell::Cell;
use std::future::Future;
use std::panic::resume_unwind;
use std::thread::Builder;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::task::{JoinHandle, spawn_blocking};

/// Of long work, by which others come first: see `setpriority(2)`.
#[cfg(target_os = "linux")]
const NICE: i32 = 10;

thread_local! {
    /// How long a sync lasts, where this thread does the work.
    static SYNC: Cell<Option<Duration>> = const { Cell::new(None) };
}

/// Has this thread do such work itself from now on, and syncs of its disk last so long, by the runtime's clock.
pub fn work_here(sync: Duration) {
    SYNC.set(Some(sync));
}

/// Whether this thread does such work itself.
#[must_use]
pub fn is_here() -> bool {
    sync_here().is_some()
}

/// How long a sync lasts for a thread that does such work itself; `None` for all others.
pub(crate) fn sync_here() -> Option<Duration> {
    SYNC.get()
}

/// Does some blocking work.
pub fn run<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    match sync_here() {
        None => spawn_blocking(work),
        Some(_) => tokio::spawn(async { work() }),
    }
}

/// Does some long work while the processors have nothing more urgent to do.
pub fn run_patiently<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    take_turns(async { work() })
}

/// Does some long work that also waits for tasks, while the processors have nothing more urgent to do.
pub(crate) fn take_turns<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    if is_here() {
        return tokio::spawn(work);
    }
    let runtime = Handle::current();
    let patient = move || {
        give_way();
        runtime.block_on(work)
    };
    // On a thread of its own: one that was made to give way can't be made urgent again. The runtime still waits for it.
    spawn_blocking(|| {
        let thread = Builder::new().name("blocking".into()).spawn(patient).expect("the system has room for a thread");
        thread.join().unwrap_or_else(|panicked| resume_unwind(panicked))
    })
}

/// Lets the processors do what other threads have before what this one has; where they are all busy it gets a tenth as much.
fn give_way() {
    // On other systems that is about the whole process.
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::setpriority_process(None, NICE) {
        tracing::debug!(%error, "failed to lower the priority of background work");
    }
}
