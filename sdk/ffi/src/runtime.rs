//! The tokio runtime on which every call runs.
//!
//! Owns: the runtime, and the link between a foreign future and its task.
//! Must not know: what the tasks do.
//! Invariants: the caller's thread never runs client code that can block; dropping a call's future aborts its task; a panic
//! becomes an error.

use crate::error::{Result, SdkError};
use once_cell::race::OnceBox;
use std::pin::Pin;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::oneshot;
use tokio::task::AbortHandle;

const WORKER_THREADS: usize = 2;
/// Unoptimized builds of the client's futures need more than the default.
const STACK_BYTES: usize = 8 << 20;

/// The runtime of one process. Threads do not survive a fork, so a child process appends a new runtime to the inherited list.
struct Started {
    process: u32,
    runtime: Runtime,
    next: OnceBox<Started>,
}

/// Returns the runtime of this process. It uses no lock, because a child would inherit a lock that is held at the fork.
pub(crate) fn handle() -> Result<Handle> {
    static FIRST: OnceBox<Started> = OnceBox::new();
    let process = std::process::id();
    let mut slot = &FIRST;
    loop {
        match slot.get() {
            Some(last) if last.process == process && last.next.get().is_none() => {
                return Ok(last.runtime.handle().clone());
            }
            Some(inherited) => slot = &inherited.next,
            None => {
                if let Err(unused) = slot.set(Box::new(Started { process, runtime: start()?, next: OnceBox::new() })) {
                    unused.runtime.shutdown_background();
                }
            }
        }
    }
}

fn start() -> Result<Runtime> {
    Builder::new_multi_thread()
        .worker_threads(WORKER_THREADS)
        .thread_name("messenger-sdk")
        .thread_stack_size(STACK_BYTES)
        .enable_all()
        .build()
        .map_err(|error| SdkError::internal(format!("cannot start the runtime: {error}")))
}

struct AbortOnDrop(AbortHandle);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Takes a boxed task so that tokio's task machinery is compiled once, not once per call.
fn spawn(task: Pin<Box<dyn Future<Output = ()> + Send>>) -> Result<AbortOnDrop> {
    Ok(AbortOnDrop(handle()?.spawn(task).abort_handle()))
}

/// Runs the future that `start` returns. It is created on the runtime, because it may be too large for a foreign stack.
pub(crate) async fn run<T, F>(start: impl FnOnce() -> F + Send + 'static) -> Result<T>
where
    T: Send + 'static,
    F: Future<Output = Result<T>> + Send + 'static,
{
    let (sender, receiver) = oneshot::channel();
    let _task = spawn(Box::pin(async move {
        // The receiver is gone if the call was cancelled.
        let _ = sender.send(Box::pin(start()).await);
    }))?;
    receiver.await.map_err(|_| panicked())?
}

/// Runs work that blocks. Cancelling the call does not interrupt it.
pub(crate) async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    let task = handle()?.spawn_blocking(work);
    task.await.map_err(|_| panicked())?
}

fn panicked() -> SdkError {
    SdkError::internal("the call panicked; see the standard error output")
}
