//! Email alerts about webhooks.
//!
//! Owns: the job that sends an alert, its recipient and its text.
//! Must not know: when an alert is due.
//! Invariants: an alert names only the host of a URL, because the path or query may be a credential. It contains no text that a
//! user wrote, and goes only to a verified address or to the operator's contact.

use super::{Webhooks, deadline};
use messenger_base::api::time::http_date;
use messenger_outbound::mail::{MailError, Notice};
use messenger_proto::accounts::AccountQuery;
use messenger_proto::ids::Millis;
use messenger_proto::job::{JobKind, JobSubject, NewJob};
use messenger_proto::webhook::{Webhook, WebhooksQuery};
use messenger_raft::group::jobs::kinds::{Failure, Task};
use messenger_router::Router;
use reqwest::Url;
use serde::{Deserialize, Serialize};

/// The job that emails one alert. Its payload is an [`Alert`] as JSON.
pub(super) const WEBHOOK_NOTICE: JobKind = JobKind::of("webhook_notice");

/// What an alert reports. The names are stored in jobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum AlertKind {
    Failing,
    Disabled,
    Unauthorized,
    Rejected,
    Overflow,
    Gone,
}

impl AlertKind {
    /// The end of a sentence that starts with the webhook.
    pub(super) fn summary(self) -> &'static str {
        match self {
            Self::Failing => "is failing",
            Self::Disabled => "was disabled because it kept failing",
            Self::Unauthorized => "was disabled because it is no longer authorized",
            Self::Gone => "was disabled because its endpoint returned 410",
            Self::Rejected => "is rejecting deliveries",
            Self::Overflow => "is losing events because its backlog is full",
        }
    }
}

#[derive(Serialize, Deserialize)]
struct Alert {
    kind: AlertKind,
    webhook: String,
    /// When the problem was found, in milliseconds since 1970.
    at: u64,
}

/// The job that sends an alert.
pub(super) fn job(kind: AlertKind, webhook: &Webhook, subject: JobSubject, now: Millis) -> NewJob {
    let alert = Alert { kind, webhook: webhook.id.to_string(), at: now.0 };
    let payload = serde_json::to_vec(&alert).expect("a struct of strings and numbers is valid JSON").into();
    NewJob { kind: WEBHOOK_NOTICE, subject, due: now, payload }
}

/// The subject and the text of an alert.
fn letter(kind: AlertKind, webhook: &Webhook, disabled_at: Millis) -> (String, String) {
    if let (Some(_), Some(bot)) = (&webhook.slack, &webhook.owner) {
        let subject = format!("The Slack app of the bot user {bot} {}", kind.summary());
        let advice = "To see its state: messenger slack-app list\n\
            To enable it after failures: messenger slack-app update\n\
            To enable it with new credentials: messenger slack-app rotate";
        return (subject.clone(), format!("{subject}.\n\n{advice}\n"));
    }
    let url = webhook.url.as_deref().and_then(|url| Url::parse(url).ok());
    let host = url.as_ref().and_then(Url::host_str).unwrap_or("a local listener");
    let (path, summary) = (format!("/v1/webhooks/{}", webhook.id), kind.summary());
    let enable = format!("PATCH {path} {{\"enabled\": true}}");
    let replay = format!("POST {path}/replay {{\"dead_letters\": true}}");
    let missed = format!(
        "The events that it misses are kept for 30 days. To deliver them and its dead letters after you have enabled it: {replay}"
    );
    let details = match kind {
        AlertKind::Failing => format!(
            "At least 90% of its recent delivery attempts failed. If it is still failing at {}, it will be disabled.\n\n\
             To see the errors: GET {path}/deliveries",
            http_date(disabled_at)
        ),
        AlertKind::Disabled | AlertKind::Gone => format!(
            "Fix the endpoint, and then enable the webhook: {enable}\nTo see its dead letters: GET {path}/dead-letters\n\n{missed}"
        ),
        AlertKind::Unauthorized => format!(
            "Its API key was revoked or has expired, its owner's password was changed, the session that set it up was revoked, \
             or its owner was suspended, deactivated or deleted, or is no longer an admin.\n\n\
             If you do not recognize its URL, delete it: DELETE {path}\nTo enable it with valid credentials: {enable}\n\n{missed}"
        ),
        AlertKind::Rejected => format!(
            "The endpoint returned 400, 401, 403 or 410, so the affected deliveries are not retried. Check that the endpoint \
             uses the current secret.\n\nTo see the deliveries that you can replay: GET {path}/dead-letters\n\
             To replay all of them: {replay}"
        ),
        AlertKind::Overflow => format!(
            "The endpoint accepts events more slowly than they occur, or the webhook has too many dead letters or missed events. \
             Dropped events cannot be replayed; read the current state through the API instead.\n\n\
             To see the backlog and the number of dropped events: GET {path}"
        ),
    };
    (
        format!("The webhook for {host} {summary}"),
        format!("The webhook {} for {host} {summary}.\n\n{details}\n", webhook.id),
    )
}

/// The verified address of a webhook's owner.
async fn owner_address(router: &Router, webhook: &Webhook) -> Result<Option<String>, Failure> {
    let Some(user) = webhook.credential_owner().cloned() else { return Ok(None) };
    let known = router.ask(AccountQuery { user }, deadline()).await.map_err(Failure::new)?;
    Ok(known.account.filter(|account| account.email_verified && !known.suspended).and_then(|account| account.email))
}

impl Webhooks {
    /// Runs a job of the kind [`WEBHOOK_NOTICE`].
    pub(super) async fn send_alert(self, task: Task) -> Result<(), Failure> {
        let alert: Alert = serde_json::from_slice(&task.payload).map_err(Failure::new)?;
        let (router, config) = (self.router()?, self.sender.config());
        let registry = router.ask(WebhooksQuery {}, deadline()).await.map_err(Failure::new)?;
        let Some(webhook) = registry.webhooks.iter().find(|webhook| webhook.id.to_string() == alert.webhook) else {
            return Ok(());
        };
        let Some(address) = owner_address(&router, webhook).await?.or_else(|| config.contact.clone()) else {
            return Ok(());
        };
        let disabled_at = Millis(alert.at.saturating_add(config.disable_after_ms));
        let (subject, text) = letter(alert.kind, webhook, disabled_at);
        match self.mails.mailer.send_notice(Notice { id: task.id.0, address: &address, subject, text }).await {
            // The check job has already logged the alert.
            Ok(()) | Err(MailError::NotConfigured) => Ok(()),
            Err(error @ MailError::Undeliverable(_)) => {
                tracing::info!(webhook = %webhook.id, %error, "cannot email a webhook alert");
                Ok(())
            }
            Err(error) => Err(error.into_failure()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{NOW, webhook};
    use super::*;

    #[test]
    fn an_alert_names_the_host_but_not_the_rest_of_the_url() {
        use AlertKind as A;
        let webhook = webhook("https://crm.example/hooks/s3cret?token=s3cret");
        for kind in [A::Failing, A::Disabled, A::Unauthorized, A::Rejected, A::Overflow, A::Gone] {
            let (subject, text) = letter(kind, &webhook, NOW);
            assert!(subject.starts_with("The webhook for crm.example ") && text.contains(&webhook.id.to_string()));
            assert!(!subject.contains("s3cret") && !text.contains("s3cret"), "{text}");
        }
        assert!(letter(A::Failing, &webhook, NOW).1.contains("Fri, 15 Jan 2027 08:00:00 GMT"));
        assert!(letter(A::Disabled, &webhook, NOW).1.contains("/replay"));
    }

    #[test]
    fn the_alerts_about_rejected_events_name_the_cause_and_the_replay() {
        let text = |kind| letter(kind, &webhook("https://crm.example"), NOW).1;
        assert!(text(AlertKind::Rejected).contains(r#"/replay {"dead_letters": true}"#));
        assert!(text(AlertKind::Overflow).contains("dead letters"));
    }
}
