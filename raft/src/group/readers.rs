//! The blocking threads on which a replica executes queries.
//!
//! Owns: the queue of reads, and the number of threads that execute them.
//! Must not know: what is read. The limits on requests in flight bound the queue.
//! Invariants: every queued read is eventually dequeued. Reads start in order, and cancelled reads are skipped.
//!
//! Hundreds of sessions read at once after a split or a change of leader. Starting dozens of threads for them would block the
//! runtime's worker, and with it every request to the node.

use crate::blocking;
use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::runtime::Handle;
use tokio::sync::oneshot;

/// More than one, because a read can wait for the disk.
const THREADS_PER_CORE: usize = 2;
const THREADS_MIN: usize = 4;
const THREADS_MAX: usize = 16;
/// A thread returns to the runtime's pool after this many reads, so that busy replicas cannot starve other blocking work.
const READS_PER_TURN: usize = 128;

#[derive(Default)]
struct Queue {
    reads: VecDeque<Box<dyn FnOnce() + Send>>,
    threads: usize,
}

fn lock(queue: &Mutex<Queue>) -> MutexGuard<'_, Queue> {
    queue.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Executes reads on a limited number of blocking threads.
pub(super) struct Readers {
    queue: Arc<Mutex<Queue>>,
    threads_max: usize,
    /// Never the runtime of consensus, whose own blocking work must not wait for reads.
    runtime: Handle,
}

impl Readers {
    pub(super) fn new(runtime: Handle) -> Self {
        Self {
            queue: Arc::default(),
            threads_max: (blocking::cores() * THREADS_PER_CORE).clamp(THREADS_MIN, THREADS_MAX),
            runtime,
        }
    }

    /// Queues a read. The receiver fails if the read panics or the runtime shuts down.
    pub(super) fn run<T: Send + 'static>(&self, read: impl FnOnce() -> T + Send + 'static) -> oneshot::Receiver<T> {
        let (sender, receiver) = oneshot::channel();
        let mut queue = lock(&self.queue);
        queue.reads.push_back(Box::new(move || {
            if !sender.is_closed() {
                let _ = sender.send(read());
            }
        }));
        if queue.threads < self.threads_max {
            queue.threads += 1;
            drop(queue);
            let (reader, _pool) = (Reader(Some(Arc::clone(&self.queue))), self.runtime.enter());
            blocking::run(move || reader.drain());
        }
        receiver
    }
}

/// A reserved thread slot, which is released on drop if the thread never starts.
struct Reader(Option<Arc<Mutex<Queue>>>);

impl Reader {
    fn drain(mut self) {
        let Some(shared) = self.0.take() else { return };
        for _ in 0..READS_PER_TURN {
            let mut queue = lock(&shared);
            let Some(read) = queue.reads.pop_front() else {
                queue.threads -= 1;
                return;
            };
            drop(queue);
            // The caller's receiver reports the failure.
            let _ = catch_unwind(AssertUnwindSafe(read));
        }
        self.0 = Some(shared);
        blocking::run(move || self.drain());
    }
}

impl Drop for Reader {
    /// A runtime that shuts down does not start the thread. The queued reads would then keep their replica open.
    fn drop(&mut self) {
        let Some(shared) = self.0.take() else { return };
        let mut queue = lock(&shared);
        queue.threads -= 1;
        let _abandoned = (queue.threads == 0).then(|| std::mem::take(&mut queue.reads));
        drop(queue);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::RwLock;
    use tokio::runtime::{Builder, Runtime};

    fn start(threads_max: usize) -> (Runtime, Readers) {
        let runtime = Builder::new_current_thread().thread_name("readers").build().unwrap();
        let readers = Readers { threads_max, ..Readers::new(runtime.handle().clone()) };
        (runtime, readers)
    }

    #[test]
    fn a_read_does_not_use_the_threads_of_its_caller() {
        let ((_runtime, readers), consensus) = (start(1), Builder::new_current_thread().build().unwrap());
        let _entered = consensus.enter();
        let name = readers.run(|| std::thread::current().name().map(str::to_owned)).blocking_recv().unwrap();
        assert_eq!(name.as_deref(), Some("readers"));
    }

    #[test]
    fn a_burst_of_reads_shares_a_few_threads() {
        let (runtime, readers) = start(3);
        let (_entered, disk) = (runtime.enter(), Arc::new(RwLock::new(())));
        let stalled = disk.write().unwrap();
        let read = |_| {
            let disk = Arc::clone(&disk);
            readers.run(move || disk.read().is_ok().then(|| std::thread::current().id()))
        };
        let results: Vec<_> = (0..100).map(read).collect();
        drop(stalled);
        let mut threads = Vec::new();
        for result in results {
            let thread = result.blocking_recv().unwrap().unwrap();
            if !threads.contains(&thread) {
                threads.push(thread);
            }
        }
        assert!(threads.len() <= 3, "{} threads", threads.len());
    }

    #[test]
    fn a_long_queue_lets_other_blocking_work_run() {
        let runtime = Builder::new_current_thread().max_blocking_threads(1).build().unwrap();
        let (_entered, readers) =
            (runtime.enter(), Readers { threads_max: 1, ..Readers::new(runtime.handle().clone()) });
        let (resume, paused) = oneshot::channel();
        let _first = readers.run(|| paused.blocking_recv());
        let _backlog: Vec<_> = (0..READS_PER_TURN).map(|_| readers.run(|| ())).collect();
        let (other, mut has_run) = oneshot::channel();
        let last = readers.run(move || has_run.try_recv().is_ok());
        blocking::run(|| other.send(()));
        resume.send(()).unwrap();
        assert_eq!(last.blocking_recv(), Ok(true));
    }

    #[test]
    fn a_panic_fails_only_its_own_read() {
        let (runtime, readers) = start(1);
        let _entered = runtime.enter();
        assert!(readers.run::<()>(|| panic!("a bug")).blocking_recv().is_err());
        for number in 0..100 {
            assert_eq!(readers.run(move || number).blocking_recv(), Ok(number));
        }
    }

    #[test]
    fn a_read_is_dropped_if_the_runtime_has_shut_down() {
        let (runtime, readers) = start(1);
        let handle = runtime.handle().clone();
        drop(runtime);
        let _entered = handle.enter();
        assert_eq!(readers.run(|| 1).try_recv(), Err(oneshot::error::TryRecvError::Closed));
    }
}
