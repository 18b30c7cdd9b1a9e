//! Metrics of the store.
//!
//! Owns: what is recorded of a batch.
//! Must not know: who reads it.

use crate::metric_names::{
    APPLY_ENTRIES, APPLY_SECONDS, BATCH_BYTES, BATCH_TASKS, FILE_READS, ROW_READS, ROWS_WRITTEN, STORE_QUERY_READS,
    SYNC_SECONDS,
};
use crate::send_phase::SendPhase;
use messenger_proto::event::{Event, ThreadEvent, ThreadEventBody};
use std::time::Duration;

pub(super) fn synced(took: Duration) {
    metrics::histogram!(SYNC_SECONDS).record(took);
}

#[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
pub(super) fn batch(tasks: usize, bytes: usize) {
    metrics::histogram!(BATCH_TASKS).record(tasks as f64);
    metrics::histogram!(BATCH_BYTES).record(bytes as f64);
}

#[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
pub(super) fn applied(entries: usize, events: &[Event], omitted_messages: usize, took: Duration) {
    let is_message =
        |event: &&Event| matches!(event, Event::Thread(ThreadEvent { body: ThreadEventBody::Message(_), .. }));
    let messages = events.iter().filter(is_message).count() + omitted_messages;
    SendPhase::Apply.record_many(took, messages);
    crate::background::count_applied_messages(messages);
    metrics::histogram!(APPLY_ENTRIES).record(entries as f64);
    metrics::histogram!(APPLY_SECONDS).record(took);
}

pub(super) fn rows(reads: u64, written: usize) {
    metrics::counter!(ROW_READS).increment(reads);
    metrics::counter!(ROWS_WRITTEN).increment(written as u64);
}

pub(super) fn query_reads(reads: u64) {
    metrics::counter!(STORE_QUERY_READS).increment(reads);
}

pub(super) fn file_read() {
    metrics::counter!(FILE_READS).increment(1);
}
