//! The operator's hook, which can reject or change readable text before it is stored.
//!
//! Owns: the active `[send_hook]` settings, the request and response formats, and the limits on time and concurrency.
//! Must not know: which writes are reviewed, or how a retry is recognized.
//! Invariants: only a 2xx response with a valid decision counts as a decision; anything else is handled as `on_failure` says.
//! A request whose own deadline expires first fails, so a client cannot shorten the hook's time by delaying its send. No log
//! line contains the text or the URL.

use arc_swap::ArcSwapOption;
use bytes::Bytes;
use messenger_admission::budgets::{Claimant, FairQueue};
use messenger_base::api::card::Card;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::MetadataView;
use messenger_base::auth::Clock;
use messenger_base::config::{Config, HookFailure};
use messenger_base::files;
use messenger_base::metric_names::{SEND_HOOK_CALLS, SEND_HOOK_SECONDS};
use messenger_erased::Opaque;
use messenger_outbound::webhooks::{Exchange, SenderSettings, SignedRequest, Verdict, WebhookSender, signing};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{CommandId, DeviceId, MessageId, Millis, ThreadId, UserId};
use messenger_proto::limits::CIPHERTEXT_MAX;
use messenger_proto::metadata::Metadata;
use messenger_proto::model::ContentType;
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout, timeout_at};

/// The part of a request's deadline that is reserved for storing the message.
const STORE_TIME: Duration = Duration::from_millis(250);
/// Characters of a rejection's reason that are returned to the sender.
const REASON_MAX: usize = 500;
/// The minimum interval between two warnings about failed calls.
const WARN_EVERY_MS: u64 = 60_000;

/// The settings of `[send_hook]`, with the secret.
pub struct HookEndpoint {
    url: String,
    key: Bytes,
    timeout: Duration,
    on_failure: HookFailure,
    slots: Semaphore,
    queue: FairQueue,
}

impl HookEndpoint {
    /// Reads the secret and checks the URL, if a hook is configured. No connection is made.
    ///
    /// # Errors
    /// A message that starts with the name of the invalid setting.
    pub fn configured(config: &Config) -> Result<Option<Self>, String> {
        let Some(hook) = &config.send_hook else { return Ok(None) };
        let sender = WebhookSender::new(SenderSettings::read(&config.webhooks)?);
        sender.check_url(&hook.url).map_err(|problem| format!("send_hook.url: {problem}"))?;
        let secret = files::secret(&hook.secret).map_err(|error| format!("send_hook.secret: {error}"))?;
        let key = signing::parse_secret(&secret)
            .ok_or("send_hook.secret: the file must contain whsec_ followed by 24 to 64 bytes in base64")?;
        Ok(Some(Self {
            url: hook.url.clone(),
            key,
            timeout: Duration::from_millis(hook.timeout_ms),
            on_failure: hook.on_failure,
            slots: Semaphore::new(hook.concurrency as usize),
            queue: FairQueue::default(),
        }))
    }
}

/// Text that is about to be stored.
pub struct Proposed<'a> {
    /// The same for every retry of a send.
    pub id: CommandId,
    /// The thread of the message.
    pub thread: ThreadId,
    /// The user who sends it.
    pub sender: &'a UserId,
    /// That user's device.
    pub device: &'a DeviceId,
    /// Whether an incoming webhook posts it.
    pub is_incoming_webhook: bool,
    /// Its text.
    pub content: &'a str,
    /// The JSON of the card, if the text is its fallback.
    pub card: Option<&'a str>,
    /// The format of the text.
    pub content_type: ContentType,
    /// The ids of its files.
    pub attachments: &'a [String],
    /// The message that it quotes.
    pub reply_to: Option<MessageId>,
    /// The options, if the text is the question of a new poll.
    pub poll_options: &'a [String],
    /// The metadata that the message will have.
    pub metadata: Option<&'a Metadata>,
    /// For an edit: the message, and the reason that the editor gave.
    pub edit: Option<(MessageId, Option<&'a str>)>,
}

impl Proposed<'_> {
    fn body(&self, id: &str, now: Millis) -> String {
        let attachments: Vec<Value> = self.attachments.iter().filter_map(|it| serde_json::from_str(it).ok()).collect();
        let mut body = json!({
            "id": id,
            "type": if self.edit.is_some() { "message.editing" } else { "message.sending" },
            "created_at": Rfc3339(now),
            "timestamp": Rfc3339(now),
            "data": {
                "thread_id": self.thread.to_string(),
                "sender_id": self.sender.local(),
                "device_id": self.device.as_str(),
                "incoming_webhook": self.is_incoming_webhook,
                "content": self.content,
                "content_type": self.content_type.as_str(),
                "attachments": attachments,
                "reply_to_msg_id": self.reply_to.map(|id| id.to_string()),
                "message_id": self.edit.map(|(id, _)| id.to_string()),
                "reason": self.edit.and_then(|(_, reason)| reason),
            },
        });
        if let Some(tenant) = self.sender.tenant_name() {
            body["tenant"] = json!(tenant);
        }
        if !self.poll_options.is_empty() {
            body["data"]["poll_options"] = json!(self.poll_options);
        }
        if let Some(metadata) = MetadataView::of(self.metadata) {
            body["data"]["metadata"] = json!(metadata);
        }
        if let Some(card) = self.card.and_then(Card::stored) {
            body["data"]["card_text"] = json!(card.fallback());
            body["data"]["card"] = json!(card);
        }
        body.to_string()
    }
}

/// What the hook wants stored instead of the original. What is `None` is unchanged.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Replacement {
    /// The new text, which also removes any card.
    pub content: Option<String>,
    pub(crate) poll_options: Option<Vec<String>>,
}

/// The body of the hook's response.
#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
enum Decision {
    Allow,
    Replace(Replacement),
    Reject { reason: Option<String> },
}

impl Decision {
    /// Parses a 2xx response. The error is a log message, and never quotes the body.
    fn parse(body: &[u8], has_attachments: bool) -> Result<Self, &'static str> {
        if body.trim_ascii().is_empty() {
            return Ok(Self::Allow);
        }
        let decision: Self =
            serde_json::from_slice(body).map_err(|_| "the response is not JSON with a valid action")?;
        let Self::Replace(Replacement { content, poll_options }) = &decision else { return Ok(decision) };
        match content {
            Some(content) if content.len() > CIPHERTEXT_MAX => Err("the replacement is longer than 65,536 bytes"),
            Some(content) if content.is_empty() && !has_attachments => Err("the replacement is empty"),
            None if poll_options.is_none() => Err("the replacement has neither content nor poll_options"),
            _ => Ok(decision),
        }
    }

    fn of(exchange: &Exchange, has_attachments: bool) -> Result<Self, String> {
        match &exchange.result {
            Ok(response) if exchange.verdict() == Verdict::Delivered && response.is_truncated => {
                Err("the response is incomplete or larger than 128 KiB".to_owned())
            }
            Ok(response) if exchange.verdict() == Verdict::Delivered => {
                Ok(Self::parse(&response.body, has_attachments)?)
            }
            _ => Err(exchange.summary()),
        }
    }
}

fn rejection(reason: Option<&str>) -> Refusal {
    let printable = reason.unwrap_or_default().chars().map(|c| if c.is_control() { ' ' } else { c });
    let reason: String = printable.take(REASON_MAX).collect();
    let detail = match reason.trim() {
        "" => "The server's content policy rejected the message.",
        reason => reason,
    };
    Refusal::new(ErrorCode::Forbidden, detail)
}

/// The node's send hook, which may be unconfigured. Clones share the settings.
#[derive(Clone)]
pub struct SendHook(Opaque<Inner>);

struct Inner {
    endpoint: ArcSwapOption<HookEndpoint>,
    sender: WebhookSender,
    clock: Clock,
    warned_at: AtomicU64,
}

impl Default for SendHook {
    fn default() -> Self {
        Self::new(None, WebhookSender::default(), Arc::new(|| Millis(0)))
    }
}

impl SendHook {
    /// A hook that calls `endpoint`, or one that allows everything.
    #[must_use]
    pub fn new(endpoint: Option<HookEndpoint>, sender: WebhookSender, clock: Clock) -> Self {
        let endpoint = ArcSwapOption::from_pointee(endpoint);
        Self(Opaque::new(Inner { endpoint, sender, clock, warned_at: AtomicU64::new(0) }))
    }

    /// Applies new settings. Calls in flight finish with the old ones.
    pub fn replace(&self, endpoint: Option<HookEndpoint>) {
        self.0.endpoint.store(endpoint.map(Arc::new));
    }

    /// Whether the node has a send hook.
    #[must_use]
    pub fn is_configured(&self) -> bool {
        self.0.endpoint.load().is_some()
    }

    /// Returns what to store instead of the original.
    ///
    /// # Errors
    /// The hook's rejection or failure.
    pub async fn review(&self, proposed: &Proposed<'_>, deadline: Instant) -> Result<Replacement, Refusal> {
        let replacement = self.review_content(proposed, deadline).await?;
        let card =
            proposed.card.filter(|_| replacement.content.is_none() && self.is_configured()).and_then(Card::stored);
        let Some(card_text) = card.map(|card| card.fallback()).filter(|text| text != proposed.content) else {
            return Ok(replacement);
        };
        // A hook that predates cards reads only `content`, so a card could otherwise carry any text past it.
        let id = CommandId(proposed.id.0.map(|byte| !byte));
        let of_card = Proposed { id, content: &card_text, ..*proposed };
        let is_replaced = Box::pin(self.review_content(&of_card, deadline)).await?.content.is_some();
        Ok(Replacement { content: is_replaced.then(|| proposed.content.to_owned()), ..replacement })
    }

    async fn review_content(&self, proposed: &Proposed<'_>, deadline: Instant) -> Result<Replacement, Refusal> {
        let Some(endpoint) = self.0.endpoint.load_full() else { return Ok(Replacement::default()) };
        let started = Instant::now();
        let call = timeout(endpoint.timeout, self.call(&endpoint, proposed));
        let Ok(result) = timeout_at(deadline - STORE_TIME, call).await else {
            return Err(Refusal::new(ErrorCode::Unavailable, "the request timed out while waiting for the send hook"));
        };
        let outcome = match &result {
            Ok(Ok(Decision::Allow)) => "allowed",
            Ok(Ok(Decision::Replace(_))) => "replaced",
            Ok(Ok(Decision::Reject { .. })) => "rejected",
            Ok(Err(_)) => "failed",
            Err(_) => "timeout",
        };
        metrics::counter!(SEND_HOOK_CALLS, "outcome" => outcome).increment(1);
        metrics::histogram!(SEND_HOOK_SECONDS).record(started.elapsed());
        match result.unwrap_or_else(|_| Err("no response within send_hook.timeout_ms".to_owned())) {
            Ok(Decision::Allow) => Ok(Replacement::default()),
            Ok(Decision::Replace(replacement)) => Ok(replacement),
            Ok(Decision::Reject { reason }) => Err(rejection(reason.as_deref())),
            Err(error) => {
                self.warn(&error, endpoint.on_failure);
                match endpoint.on_failure {
                    HookFailure::Allow => Ok(Replacement::default()),
                    HookFailure::Reject => Err(Refusal::new(ErrorCode::Unavailable, "the send hook failed")),
                }
            }
        }
    }

    async fn call(&self, endpoint: &HookEndpoint, proposed: &Proposed<'_>) -> Result<Decision, String> {
        let place = endpoint.queue.enter(Claimant::default().signed_in(proposed.sender)).await;
        let _slot = endpoint.slots.acquire().await.map_err(|closed| closed.to_string())?;
        drop(place);
        let (id, now) = (format!("hook_{:032x}", u128::from_be_bytes(proposed.id.0)), (self.0.clock)());
        let request = SignedRequest {
            url: &endpoint.url,
            id: &id,
            body: proposed.body(&id, now),
            secrets: &[&endpoint.key[..]],
            now,
            // Longer than the caller's limit, which therefore reports every timeout.
            timeout: Some(endpoint.timeout * 2),
        };
        Decision::of(&self.0.sender.post(request).await, !proposed.attachments.is_empty())
    }

    fn warn(&self, error: &str, on_failure: HookFailure) {
        let now = (self.0.clock)().0;
        let is_due = |last: u64| (now >= last.saturating_add(WARN_EVERY_MS)).then_some(now);
        if self.0.warned_at.fetch_update(Ordering::Relaxed, Ordering::Relaxed, is_due).is_ok() {
            tracing::warn!(error, ?on_failure, "send hook call failed");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn only_a_valid_response_is_a_decision() {
        let parse = |body: &str| Decision::parse(body.as_bytes(), false);
        for body in ["", " \r\n", r#"{"action":"allow","score":0.1}"#] {
            assert_eq!(parse(body), Ok(Decision::Allow), "{body}");
        }
        assert_eq!(parse(r#"{"action":"reject"}"#), Ok(Decision::Reject { reason: None }));
        let text = Replacement { content: Some("a".into()), poll_options: None };
        assert_eq!(parse(r#"{"action":"replace","content":"a"}"#), Ok(Decision::Replace(text)));
        let options = Replacement { content: None, poll_options: Some(vec!["a".into(), "b".into()]) };
        assert_eq!(parse(r#"{"action":"replace","poll_options":["a","b"]}"#), Ok(Decision::Replace(options)));
        let (empty, long) = (r#"{"action":"replace","content":""}"#, "a".repeat(CIPHERTEXT_MAX + 1));
        let long = json!({ "action": "replace", "content": long }).to_string();
        for body in ["ok", "<html>", "{}", r#"{"action":"deny"}"#, r#"{"action":"replace"}"#, empty, &long] {
            assert!(parse(body).is_err(), "{body}");
        }
        assert!(Decision::parse(empty.as_bytes(), true).is_ok());
    }

    fn hook(listener: &std::net::TcpListener, on_failure: HookFailure) -> SendHook {
        let config: messenger_base::config::WebhooksConfig = toml::from_str("allowed_hosts = [\"127.0.0.1\"]").unwrap();
        let endpoint = HookEndpoint {
            url: format!("http://{}/", listener.local_addr().unwrap()),
            key: signing::new_secret(),
            timeout: Duration::from_secs(1),
            on_failure,
            // No slot is ever free, as if the hook had stopped responding under load.
            slots: Semaphore::new(0),
            queue: FairQueue::default(),
        };
        let sender = WebhookSender::new(SenderSettings::read(&config).unwrap());
        SendHook::new(Some(endpoint), sender, Arc::new(|| Millis(1)))
    }

    #[tokio::test(start_paused = true)]
    async fn waiting_for_a_slot_counts_as_a_timeout_but_a_short_deadline_never_allows_a_message() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let (sender, device) = (UserId::new("al").unwrap(), DeviceId::new("phone").unwrap());
        let proposed = Proposed {
            id: CommandId([1; 16]),
            thread: ThreadId([2; 16]),
            sender: &sender,
            device: &device,
            is_incoming_webhook: false,
            content: "hi",
            card: None,
            content_type: ContentType::Text,
            attachments: &[],
            reply_to: None,
            poll_options: &[],
            metadata: None,
            edit: None,
        };
        for (on_failure, time_ms, waited_ms, expected) in [
            (HookFailure::Allow, 5_000, 1_000, Ok(Replacement::default())),
            (HookFailure::Reject, 5_000, 1_000, Err(ErrorCode::Unavailable)),
            (HookFailure::Allow, 1_000, 750, Err(ErrorCode::Unavailable)),
        ] {
            let started = Instant::now();
            let result = hook(&listener, on_failure).review(&proposed, started + Duration::from_millis(time_ms)).await;
            assert_eq!((result.map_err(|it| it.code), started.elapsed().as_millis()), (expected, waited_ms));
        }
        listener.set_nonblocking(true).unwrap();
        assert!(listener.accept().is_err(), "no call was made without a slot");
    }

    proptest! {
        #[test]
        fn a_reason_is_short_printable_and_not_empty(reason in "(?s).{0,700}") {
            let detail = rejection(Some(&reason)).detail;
            prop_assert!((1..=REASON_MAX).contains(&detail.chars().count()) && !detail.contains(char::is_control));
        }
    }
}
