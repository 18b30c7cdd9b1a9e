//! Statistics of this node, for other nodes.
//!
//! Owns: what other nodes are told of it, read off its own metrics and its log of writes.
//! Must not know: who asks, or what is made of it.
//! Invariants: metrics are read as everybody reads them, so that both say the same; a family that is not there counts as
//! nothing.

use messenger_base::auth::Clock;
use messenger_base::metric_names::{
    CERTIFICATE_EXPIRES, DISK_FREE_BYTES, HTTP_REQUESTS, LISTENER, MEDIA_ERRORS, MEDIA_READ, MEDIA_WRITTEN,
    REGISTERED_SESSIONS,
};
use messenger_proto::node_stats::{CertificateEnd, NodeStats};
use messenger_service::moderation::audit::Audit;
use metrics_exporter_prometheus::PrometheusHandle;
use std::time::Instant;

/// Where the numbers come from.
pub struct StatsSource {
    metrics: PrometheusHandle,
    audit: Audit,
    clock: Clock,
    since: Instant,
}

/// Samples of a family: the labels as they stand there, and whole numbers.
fn samples<'a>(text: &'a str, family: &'a str) -> impl Iterator<Item = (&'a str, u64)> {
    text.lines().filter_map(move |line| {
        let rest = line.strip_prefix(family)?;
        let (labels, value) =
            if rest.starts_with('{') { rest.rsplit_once(' ')? } else { ("", rest.strip_prefix(' ')?) };
        Some((labels, value.split('.').next()?.parse().ok()?))
    })
}

impl StatsSource {
    /// Begins to count time.
    #[must_use]
    pub fn new(metrics: PrometheusHandle, audit: Audit, clock: Clock) -> Self {
        Self { metrics, audit, clock, since: Instant::now() }
    }

    /// How the node is doing by now.
    #[must_use]
    pub fn stats(&self) -> NodeStats {
        let text = self.metrics.render();
        let requests = |wanted: &str| -> u64 {
            let fits = |(labels, _): &(&str, u64)| labels.contains(wanted);
            samples(&text, HTTP_REQUESTS).filter(fits).map(|(_, count)| count).sum()
        };
        let certificate = |(labels, at_s): (&str, u64)| {
            let listener = labels.split('"').nth(1)?;
            labels.contains(LISTENER).then(|| CertificateEnd { listener: listener.to_owned(), at_s })
        };
        let count = |family: &str| samples(&text, family).map(|(_, count)| count).sum::<u64>();
        let (sends, threads) = self.audit.sends((self.clock)());
        NodeStats {
            up_ms: u64::try_from(self.since.elapsed().as_millis()).unwrap_or(u64::MAX),
            requests: requests(""),
            failed: requests("\"5xx\""),
            devices: samples(&text, REGISTERED_SESSIONS).map(|(_, count)| count).sum(),
            disk_free_bytes: samples(&text, DISK_FREE_BYTES).map(|(_, free)| free).next(),
            certificates: samples(&text, CERTIFICATE_EXPIRES).filter_map(certificate).collect(),
            sends,
            threads,
            file_bytes: count(MEDIA_WRITTEN) + count(MEDIA_READ),
            file_errors: count(MEDIA_ERRORS),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::metric_names::STATUS;
    use messenger_proto::ids::Millis;
    use metrics_exporter_prometheus::PrometheusBuilder;
    use std::sync::Arc;

    #[test]
    fn a_node_tells_what_its_metrics_say() {
        let recorder = PrometheusBuilder::new().build_recorder();
        metrics::with_local_recorder(&recorder, || {
            metrics::counter!(HTTP_REQUESTS, STATUS => "2xx").increment(5);
            metrics::counter!(HTTP_REQUESTS, STATUS => "5xx").increment(2);
            metrics::counter!(MEDIA_READ).increment(7);
            metrics::counter!(MEDIA_WRITTEN).increment(4);
            metrics::gauge!(REGISTERED_SESSIONS).set(3);
            metrics::gauge!(DISK_FREE_BYTES).set(123_456_789_012.0);
            metrics::gauge!(CERTIFICATE_EXPIRES, LISTENER => "peer").set(1_780_162_931.0);
        });
        let stats = StatsSource::new(recorder.handle(), Audit::default(), Arc::new(|| Millis(1))).stats();
        assert_eq!((stats.requests, stats.failed, stats.devices), (7, 2, 3));
        assert_eq!((stats.file_bytes, stats.file_errors), (11, 0));
        assert_eq!(stats.disk_free_bytes, Some(123_456_789_012));
        assert_eq!(stats.certificates, [CertificateEnd { listener: "peer".into(), at_s: 1_780_162_931 }]);
    }
}
