//! A metrics recorder that attributes each increment to the simulated node whose turn it is.
//!
//! Owns: the counters.
//! Must not know: the kinds of calls; it records whichever labels the nodes register.

use super::machine::PARTS;
use super::part::running;
use messenger_raft::metric_names::{
    APPLY_ENTRIES, KIND, PEER_CALL_BYTES, PEER_CALLS, PEER_LINK_BYTES, ROW_READS, ROWS_WRITTEN, STORE_QUERY_READS,
};
use metrics::{
    Counter, CounterFn, Gauge, Histogram, HistogramFn, Key, KeyName, Metadata, Recorder, SharedString, Unit,
};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// One count for each part of the simulation.
pub(super) struct Series([AtomicU64; PARTS]);

impl Default for Series {
    fn default() -> Self {
        Self([const { AtomicU64::new(0) }; PARTS])
    }
}

impl Series {
    pub(super) fn of(&self, node: u16) -> u64 {
        self.0[usize::from(node)].load(Ordering::Relaxed)
    }
}

impl CounterFn for Series {
    fn increment(&self, value: u64) {
        self.0[usize::from(running())].fetch_add(value, Ordering::Relaxed);
    }

    fn absolute(&self, value: u64) {
        self.0[usize::from(running())].fetch_max(value, Ordering::Relaxed);
    }
}

/// Keeps only the sum of the samples.
impl HistogramFn for Series {
    #[allow(clippy::cast_sign_loss, reason = "the samples are numbers of entries")]
    fn record(&self, value: f64) {
        self.increment(value as u64);
    }
}

pub(super) type ByKind = RefCell<BTreeMap<String, Arc<Series>>>;

/// Records the metrics that the reports use, and discards all others. Both directions of a kind share one series.
#[derive(Default)]
pub(super) struct NodeRecorder {
    pub(super) calls: ByKind,
    pub(super) bytes: ByKind,
    /// By connection and zone, such as `streams_other_zone`.
    pub(super) link_bytes: ByKind,
    pub(super) entries: Arc<Series>,
    pub(super) rows_written: Arc<Series>,
    pub(super) row_reads: Arc<Series>,
    pub(super) query_reads: Arc<Series>,
}

impl Recorder for NodeRecorder {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        let by_kind = match key.name() {
            PEER_CALLS => &self.calls,
            PEER_CALL_BYTES => &self.bytes,
            PEER_LINK_BYTES => {
                let name = key.labels().map(metrics::Label::value).chain(["zone"]).collect::<Vec<_>>().join("_");
                return Counter::from_arc(Arc::clone(self.link_bytes.borrow_mut().entry(name).or_default()));
            }
            ROWS_WRITTEN => return Counter::from_arc(Arc::clone(&self.rows_written)),
            ROW_READS => return Counter::from_arc(Arc::clone(&self.row_reads)),
            STORE_QUERY_READS => return Counter::from_arc(Arc::clone(&self.query_reads)),
            _ => return Counter::noop(),
        };
        let kind = key.labels().find(|label| label.key() == KIND).expect("both metrics have a kind");
        Counter::from_arc(Arc::clone(by_kind.borrow_mut().entry(kind.value().to_owned()).or_default()))
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, key: &Key, _: &Metadata<'_>) -> Histogram {
        if key.name() == APPLY_ENTRIES { Histogram::from_arc(Arc::clone(&self.entries)) } else { Histogram::noop() }
    }
}
