//! Rejected connections: counted, and logged once an hour per reason.
//!
//! Owns: that each of them is counted, and each reason logged once an hour however often it comes up.
//! Must not know: why somebody is turned away, or who listens.
//! Invariants: what is remembered is bounded, and with it what strangers can have logged.

use crate::metric_names::{CONNECTIONS_REFUSED, LISTENER, WHY};
use metrics::counter;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Reasons that are remembered, not to be logged again; no more are logged within [`AGAIN_AFTER`].
const MAX: usize = 64;
/// A reason that still comes up is worth another line then.
const AGAIN_AFTER: Duration = Duration::from_hours(1);

/// Why somebody is turned away who speaks something else.
pub const NOISE: &str = "noise";

/// The refusals of one listener.
#[derive(Debug)]
pub struct Refusals {
    listener: &'static str,
    said: Mutex<BTreeMap<String, Instant>>,
}

impl Refusals {
    /// Those of a listener by this name, of whom there are none so far.
    #[must_use]
    pub fn new(listener: &'static str) -> Self {
        counter!(CONNECTIONS_REFUSED, LISTENER => listener, WHY => NOISE).increment(0);
        Self { listener, said: Mutex::default() }
    }

    /// Counts a caller that was turned away, and logs the reason unless it was said lately.
    pub fn note(&self, why: &'static str, reason: &str) {
        counter!(CONNECTIONS_REFUSED, LISTENER => self.listener, WHY => why).increment(1);
        if self.is_news(reason, Instant::now()) {
            tracing::warn!(listener = self.listener, why, reason, "connection rejected");
        }
    }

    /// [`Refusals::note`] of one with whom no TLS was agreed on. Who hangs up, as probes do, was not turned away.
    pub fn note_tls(&self, error: &io::Error) {
        if matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::TimedOut) {
            self.note("tls", &lasting(error.to_string()));
        }
    }

    fn is_news(&self, reason: &str, now: Instant) -> bool {
        // Each change leaves a whole map.
        let mut said = self.said.lock().unwrap_or_else(PoisonError::into_inner);
        said.retain(|_, at| now.duration_since(*at) < AGAIN_AFTER);
        let is_news = said.len() < MAX && !said.contains_key(reason);
        if is_news {
            said.insert(reason.to_owned(), now);
        }
        is_news
    }
}

/// What went wrong with TLS, without the moment at which a certificate was looked at: else every attempt would be news.
pub(super) fn lasting(error: String) -> String {
    match error.split_once(": verification time") {
        Some((lasting, _)) => lasting.to_owned(),
        None => error,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::CertificateError;
    use rustls::pki_types::UnixTime;

    #[test]
    fn each_reason_is_said_once_an_hour_and_not_without_end() {
        let (refusals, start) = (Refusals::new("peer"), Instant::now());
        assert!(refusals.is_news("expired", start) && !refusals.is_news("expired", start));
        assert!(!refusals.is_news("expired", start + AGAIN_AFTER / 2));
        let said = (0..1_000).filter(|number| refusals.is_news(&number.to_string(), start)).count();
        assert_eq!(said, MAX - 1);
        assert!(refusals.is_news("expired", start + AGAIN_AFTER));
    }

    #[test]
    fn a_certificate_that_has_expired_is_the_same_reason_a_second_later() {
        let at = |seconds: u64| {
            let (time, not_after) = (UnixTime::since_unix_epoch(Duration::from_secs(seconds)), UnixTime::now());
            let error = rustls::Error::InvalidCertificate(CertificateError::ExpiredContext { time, not_after });
            lasting(io::Error::other(error).to_string())
        };
        assert_eq!(at(1), at(2));
        assert!(at(1).ends_with("certificate expired"), "{}", at(1));
    }
}
