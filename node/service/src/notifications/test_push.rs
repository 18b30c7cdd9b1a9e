//! The test notification that a user sends to their own device.
//!
//! Owns: sending it without a job, and explaining the outcome to the user.
//! Must not know: HTTP, or the protocols of push services.
//! Invariants: an explanation is a fixed sentence and at most an HTTP status. The user chooses the endpoint, so a response body or an
//! address from an error could reveal the node's network or credentials; only the log has them.

use super::wake;
use crate::actor::Actor;
use messenger_outbound::push::{Display, Notification, PushError, Pusher};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{Millis, ThreadId};
use messenger_proto::push::{DropPushTarget, PushPlatform, PushQuery};
use messenger_proto::thread_id::ClusterSecret;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use std::time::Duration;
use tokio::time::timeout_at;

/// The tag of a test notification, or its prefix in a tenant. The tag of a thread has another length.
const TAG: &str = "test";
/// How long a push service keeps the notification for an offline device, in milliseconds.
const KEPT_MS: u64 = 60_000;
/// The part of the request's time that is reserved for the response.
const RESERVED: Duration = Duration::from_millis(500);

/// The outcome of a test notification.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
#[allow(missing_docs, reason = "descriptions of the variants would turn the schema's enum into a union")]
pub enum TestResult {
    Sent,
    NotRegistered,
    Disabled,
    NotConfigured,
    Rejected,
    Unreachable,
}

/// The outcome of a test notification.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "NotificationTest")]
pub struct TestReport {
    result: TestResult,
    /// An explanation in English, with the next step. The wording may change.
    detail: String,
}

/// Sends a test notification to the actor's device, whatever the actor's preferences are.
///
/// # Errors
/// The shard's refusal. A failure to deliver is part of the report.
pub async fn send(
    actor: Actor<'_>,
    pusher: &Pusher,
    secret: &ClusterSecret,
    now: Millis,
) -> Result<TestReport, Refusal> {
    let (user, device) = (actor.identity.user.clone(), actor.identity.device.clone());
    let devices = actor.ask(PushQuery { user: user.clone(), thread: None }).await?.devices;
    let Some(target) = devices.into_iter().find(|found| found.device == device).map(|found| found.target) else {
        let detail = "This device is not registered for push notifications. Turn on notifications on this device.";
        return Ok(TestReport { result: TestResult::NotRegistered, detail: detail.to_owned() });
    };
    let mut payload = json!({ "type": "test", "device_id": device, "sound": true });
    let tag = if let Some(tenant) = user.tenant_name() {
        payload["tenant"] = tenant.into();
        // It must not replace the test notification of another tenant on the same device.
        format!("{TAG}-{}", wake::tag(&user, &device, ThreadId([0; 16])))
    } else {
        TAG.to_owned()
    };
    let notification = Notification {
        id: rand::random(),
        tag,
        tenant: user.tenant(),
        sealed: payload.to_string(),
        fallback: None,
        display: Display::Sound,
        badge: None,
        expires: Millis(now.0.saturating_add(KEPT_MS)),
    };
    let deadline = actor.deadline.checked_sub(RESERVED).unwrap_or(actor.deadline);
    let sent = timeout_at(deadline, pusher.send(secret, &target, &notification, now)).await;
    let sent = sent.unwrap_or_else(|_| Err(PushError::Failed { why: "timed out".to_owned(), wait: None }));
    let report = explain(target.platform, &sent);
    if let Err(error) = sent {
        tracing::info!(platform = target.platform.as_str(), %error, "test notification failed");
        if matches!(error, PushError::Gone(_)) {
            // If this fails, the next notification removes the registration.
            let _ = actor.do_once(DropPushTarget { user, device, address: Some(target.address) }).await;
        }
    }
    Ok(report)
}

/// The HTTP status that an error reports.
fn status_in(why: &str) -> Option<u16> {
    why.split_once(" returned ")?.1.get(..3)?.parse().ok()
}

fn explain(platform: PushPlatform, sent: &Result<(), PushError>) -> TestReport {
    let why = match sent {
        Err(PushError::Gone(why) | PushError::Refused(why) | PushError::Failed { why, .. }) => why.as_str(),
        _ => "",
    };
    let (status, has_credentials) = (status_in(why), matches!(platform, PushPlatform::Ios | PushPlatform::Android));
    let (result, sentence) = match sent {
        Ok(()) => (
            TestResult::Sent,
            "The push service accepted the notification. If it does not appear, check the notification and do-not-disturb settings of this device.",
        ),
        Err(PushError::Disabled) => {
            (TestResult::Disabled, "The operator has turned off push notifications on this server.")
        }
        Err(PushError::NotConfigured) => (
            TestResult::NotConfigured,
            "The server has no credentials for this device's push service. Ask the operator to configure them.",
        ),
        Err(PushError::Gone(_)) => (
            TestResult::Rejected,
            "The push service no longer accepts this device's registration. Turn notifications off and on again.",
        ),
        Err(_) if why.contains("push.contact") => (
            TestResult::Rejected,
            "The push service requires a valid contact address. Ask the operator to set push.contact.",
        ),
        Err(_) if why.contains("push.private_hosts") => (
            TestResult::Rejected,
            "The server may not contact this device's push service. Ask the operator to check push.private_hosts.",
        ),
        Err(_) if has_credentials && (matches!(status, Some(401 | 403)) || why.contains("authenticating with")) => (
            TestResult::Rejected,
            "The server could not authenticate with the push service. Ask the operator to check its credentials.",
        ),
        Err(PushError::Refused(_)) => (
            TestResult::Rejected,
            "The push service rejected the notification. The operator can find the reason in the server's log.",
        ),
        Err(PushError::Failed { .. }) if status.is_some() => {
            (TestResult::Unreachable, "The push service is busy or unavailable. Try again later.")
        }
        Err(PushError::Failed { .. }) => (
            TestResult::Unreachable,
            "The server could not reach the push service. If this persists, ask the operator to check outbound HTTPS access.",
        ),
    };
    let status = status.map(|status| format!(" (HTTP status {status})")).unwrap_or_default();
    TestReport { result, detail: format!("{sentence}{status}") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use PushPlatform::{Ios, Web};

    #[test]
    fn a_failure_is_explained_without_the_text_of_its_error() {
        let failed = |why: &str| PushError::Failed { why: why.to_owned(), wait: None };
        let refused = |why: &str| PushError::Refused(why.to_owned());
        for (platform, error, result, hint) in [
            (Web, PushError::Disabled, TestResult::Disabled, "turned off"),
            (Ios, PushError::NotConfigured, TestResult::NotConfigured, "no credentials"),
            (Web, PushError::Gone("SECRET returned 410 Gone".into()), TestResult::Rejected, "off and on again"),
            (Web, refused("SECRET returned 403 Forbidden; push.contact must be"), TestResult::Rejected, "push.contact"),
            (Web, refused("SECRET is not listed in push.private_hosts"), TestResult::Rejected, "push.private_hosts"),
            (Web, refused("SECRET returned 400 Bad Request: SECRET"), TestResult::Rejected, "HTTP status 400"),
            (Ios, failed("SECRET returned 403 Forbidden: SECRET"), TestResult::Rejected, "credentials"),
            (Web, failed("SECRET returned 503 Service Unavailable"), TestResult::Unreachable, "Try again later"),
            (Web, failed("SECRET: connection refused"), TestResult::Unreachable, "outbound HTTPS"),
        ] {
            let report = explain(platform, &Err(error));
            assert!(report.result == result && report.detail.contains(hint), "{report:?}");
            assert!(!report.detail.contains("SECRET"), "{report:?}");
        }
    }
}
