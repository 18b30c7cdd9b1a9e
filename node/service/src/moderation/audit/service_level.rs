//! Counters from which the service level indicators are computed.
//!
//! Owns: which outcomes count as a success or as a failure of the service.
//! Must not know: routes, frames, or the objectives, which are in the alerting rules.
//! Invariants: a client's error counts as neither, so invalid requests cannot dilute an outage. Nothing is counted before
//! [`register`].

use messenger_base::metric_names as names;
use messenger_proto::error::ErrorCode;
use metrics::Counter;
use std::sync::OnceLock;

/// The labels, in the order of [`Indicator`].
const OPERATIONS: [&str; 2] = ["send", "history"];
const RESULTS: [&str; 2] = ["ok", "error"];

static COUNTERS: OnceLock<[[Counter; RESULTS.len()]; OPERATIONS.len()]> = OnceLock::new();

/// An operation that has a service level objective.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Indicator {
    /// Sending a message.
    Send,
    /// Reading a page of a thread's history.
    History,
}

impl Indicator {
    /// Counts a response by its HTTP status, or the equivalent status of a frame.
    pub fn count(self, status: u16, code: Option<ErrorCode>) {
        if let Some((counters, failed)) = COUNTERS.get().zip(has_failed(status, code)) {
            counters[self as usize][usize::from(failed)].increment(1);
        }
    }
}

/// `None` for a response that says nothing about the service's health.
fn has_failed(status: u16, code: Option<ErrorCode>) -> Option<bool> {
    match (status, code) {
        // A client that attaches a file before it has been processed is expected to retry.
        (400..500, _) | (_, Some(ErrorCode::AssetProcessing)) => None,
        _ => Some(status >= 500),
    }
}

/// Creates the counters at zero, so that `rate()` sees the first failure. Call it after the process has installed its recorder.
pub fn register() {
    let counter = |operation, result| metrics::counter!(names::SLO_REQUESTS, names::OPERATION => operation, names::RESULT => result);
    COUNTERS.get_or_init(|| OPERATIONS.map(|operation| RESULTS.map(|result| counter(operation, result))));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_server_errors_use_the_error_budget() {
        let of = |code: ErrorCode| has_failed(code.status(), Some(code));
        for code in [ErrorCode::Internal, ErrorCode::Overloaded, ErrorCode::Unavailable, ErrorCode::OutcomeUnknown] {
            assert_eq!(of(code), Some(true), "{code:?}");
        }
        for code in [ErrorCode::RateLimited, ErrorCode::Unauthenticated, ErrorCode::AssetProcessing] {
            assert_eq!(of(code), None, "{code:?}");
        }
        assert_eq!([200, 202, 304].map(|status| has_failed(status, None)), [Some(false); 3]);
    }
}
