//! Service level indicators of HTTP requests.
//!
//! Owns: which requests are sends and which are history reads, and the outcome of a batch.
//! Must not know: which outcomes count as failures.
//! Invariants: a request is classified by its method and path, so one that is rejected before routing is counted too.

use crate::routes::fits;
use axum::http::{Method, StatusCode};
use messenger_proto::error::ErrorCode;
use messenger_raft::send_phase::SendPhase;
use messenger_service::moderation::audit::service_level::Indicator;
use tokio::time::Instant;

const MESSAGES: &str = "/v1/threads/{thread_id}/messages";
const SENDS: [&str; 4] =
    [MESSAGES, "/v1/threads/{thread_id}/messages/batch", "/v1/incoming-webhooks", "/v1/incoming-webhooks/{secret}"];

/// Counts a response, if its request has a service level objective.
pub fn count(method: &Method, path: &str, status: StatusCode, code: Option<ErrorCode>) {
    // The items of a batch decide its outcome; see `count_batch`.
    if let Some(indicator) = indicator_of(method, path).filter(|_| status != StatusCode::MULTI_STATUS) {
        indicator.count(status.as_u16(), code);
    }
}

/// Counts a batch of messages as one send, like a batch that is rejected as a whole. `errors` has one element per item.
pub(crate) fn count_batch(errors: &[Option<ErrorCode>]) {
    if let Some((status, code)) = batch_outcome(errors) {
        Indicator::Send.count(status, code);
    }
}

/// The first failure of the service, or else a success if there is one.
fn batch_outcome(errors: &[Option<ErrorCode>]) -> Option<(u16, Option<ErrorCode>)> {
    let failure = errors.iter().flatten().find(|code| code.status() >= 500 && **code != ErrorCode::AssetProcessing);
    failure.map(|code| (code.status(), Some(*code))).or(errors.contains(&None).then_some((202, None)))
}

/// Records the `admit` phase of a send whose handler checks the credential and the rate limit itself.
pub fn admitted(since: Instant) {
    SendPhase::Admit.record(since.elapsed());
}

fn indicator_of(method: &Method, path: &str) -> Option<Indicator> {
    match *method {
        Method::POST if SENDS.iter().any(|route| fits(route, path)) => Some(Indicator::Send),
        Method::GET if fits(MESSAGES, path) => Some(Indicator::History),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_sends_and_history_reads_are_counted() {
        let path = "/v1/threads/x/messages";
        assert_eq!(indicator_of(&Method::POST, path), Some(Indicator::Send));
        assert_eq!(indicator_of(&Method::GET, path), Some(Indicator::History));
        assert_eq!(indicator_of(&Method::OPTIONS, path), None);
        assert_eq!(indicator_of(&Method::GET, "/v1/threads/x"), None);
        assert_eq!(indicator_of(&Method::POST, "/v1/threads/x/read"), None);
        for path in ["/v1/threads/x/messages/batch", "/v1/incoming-webhooks", "/v1/incoming-webhooks/mh_x"] {
            assert_eq!([Method::POST, Method::GET].map(|it| indicator_of(&it, path)), [Some(Indicator::Send), None]);
        }
    }

    #[test]
    fn a_batch_fails_if_the_service_fails_any_item() {
        let [invalid, early, failed] =
            [ErrorCode::InvalidRequest, ErrorCode::AssetProcessing, ErrorCode::Unavailable].map(Some);
        assert_eq!(batch_outcome(&[None, invalid, early, failed]), Some((503, failed)));
        assert_eq!(batch_outcome(&[invalid, early, None]), Some((202, None)));
        assert_eq!(batch_outcome(&[invalid, early]), None);
    }
}
