//! The body and headers of an event's request.
//!
//! Owns: the JSON of each event type in each payload version, the value of `webhook-id`, and the list of deprecated versions.
//! Must not know: how resources are loaded, or who may see them.
//! Invariants: a thin payload contains no text that a user wrote, except an emoji or the name of a command. The members
//! of a released version are never removed or changed.

use messenger_base::api::time::{Rfc3339, http_date};
use messenger_base::api::view::{MessageView, ProfileView, ThreadView};
use messenger_base::operator_api::ReportRow;
use messenger_outbound::webhooks::signing;
use messenger_proto::bot_commands::Invocation;
use messenger_proto::delivery::{Delivery, Parcel, WebhookEvent};
use messenger_proto::emoji::Emoji;
use messenger_proto::ids::{MessageId, Millis, Seq, TenantId, ThreadId, UserId};
use messenger_proto::model::{Message, Thread};
use messenger_proto::webhook::{EventType, PayloadVersion, Webhook};
use serde::Serialize;
use serde_json::Value;

/// The announced end of a payload version.
struct Deprecation {
    version: PayloadVersion,
    since: Millis,
    /// At least six months after `since`.
    sunset: Millis,
}

/// The deprecated versions. Requests in these versions carry `Deprecation` and `Sunset`.
const DEPRECATED: &[Deprecation] = &[];

#[derive(Serialize)]
struct Envelope<'a> {
    id: String,
    r#type: &'static str,
    created_at: Rfc3339,
    /// The name that Standard Webhooks gives to `created_at`.
    timestamp: Rfc3339,
    sequence: u64,
    api_version: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    tenant: Option<&'a TenantId>,
    data: Data<'a>,
}

/// A resource or a user's text, which is null if it is no longer available.
#[derive(Serialize)]
struct Resource<T>(Option<T>);

/// Each event type has only the members that apply to it.
#[derive(Default, Serialize)]
struct Data<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    thread_id: Option<ThreadId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message_id: Option<MessageId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    seq: Option<Seq>,
    #[serde(skip_serializing_if = "Option::is_none")]
    user_id: Option<&'a UserId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    actor_id: Option<&'a UserId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    emoji: Option<Resource<&'a Emoji>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    report_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    webhook_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    bot_id: Option<&'a UserId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    command: Option<Resource<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    arguments: Option<Resource<&'a str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<Resource<MessageView<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    thread: Option<Resource<Value>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    user: Option<Resource<ProfileView<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    report: Option<Resource<ReportRow>>,
}

impl<'a> Data<'a> {
    fn thin(webhook: &'a Webhook, parcel: &'a Parcel) -> Self {
        let event = &parcel.delivery.event;
        let is_command = event.kind == EventType::CommandInvoked;
        let is_reaction = matches!(event.kind, EventType::ReactionAdded | EventType::ReactionRemoved);
        Self {
            thread_id: event.thread,
            message_id: event.message.as_ref().map(|message| message.id),
            seq: event.message.as_ref().map(|message| message.seq),
            user_id: event.user.as_ref(),
            actor_id: event.actor.as_ref(),
            emoji: is_reaction.then_some(Resource(event.emoji.as_ref())),
            reason: event.reason.map(messenger_proto::model::DeletionReason::as_str),
            report_id: event.report.map(|id| id.to_string()),
            webhook_id: (event.kind == EventType::Test).then(|| webhook.id.to_string()),
            bot_id: webhook.owner.as_ref().filter(|_| is_command),
            command: is_command.then(|| Resource(invocation(parcel).map(|invocation| invocation.name))),
            ..Self::default()
        }
    }

    fn fat(webhook: &'a Webhook, parcel: &'a Parcel) -> Self {
        use EventType as E;
        let (event, mut data) = (&parcel.delivery.event, Self::thin(webhook, parcel));
        let message = || Some(Resource(parcel.message.as_ref().map(|message| MessageView::of(message).for_all())));
        match event.kind {
            E::MessageCreated
            | E::MessageUpdated
            | E::MessageDeleted
            | E::MessagePinned
            | E::MessageUnpinned
            | E::ReactionAdded
            | E::ReactionRemoved => data.message = message(),
            E::CommandInvoked => {
                data.arguments = Some(Resource(invocation(parcel).map(|invocation| invocation.arguments)));
                data.message = message();
            }
            E::ThreadCreated
            | E::ThreadUpdated
            | E::ThreadDeleted
            | E::ThreadRestored
            | E::MemberAdded
            | E::MemberRemoved
            | E::MemberUpdated
            | E::MemberBanned
            | E::MemberUnbanned
            | E::MemberRequested => {
                data.thread = Some(Resource(parcel.thread.as_ref().and_then(shared_view)));
            }
            E::UserCreated | E::UserUpdated | E::UserSuspended | E::UserUnsuspended | E::UserDeleted => {
                let known = event.user.as_ref().zip(parcel.profile.as_ref());
                data.user = Some(Resource(known.map(|(user, profile)| ProfileView::of(user, profile, true))));
            }
            E::ReportCreated => data.report = Some(Resource(parcel.report.clone().map(ReportRow::of))),
            E::ReceiptDelivered | E::ReceiptRead | E::InteractionCreated | E::Test => {}
        }
        data
    }
}

fn invocation(parcel: &Parcel) -> Option<Invocation<'_>> {
    parcel.message.as_ref().and_then(Message::content).and_then(Invocation::parse)
}

/// A thread without the settings of an individual member.
fn shared_view(thread: &Thread) -> Option<Value> {
    let mut view = serde_json::to_value(ThreadView::of(thread)).ok()?;
    view.as_object_mut()?.remove("me");
    Some(view)
}

/// The JSON body of a delivery.
#[must_use]
pub fn payload(webhook: &Webhook, parcel: &Parcel) -> String {
    let Delivery { event: WebhookEvent { id, kind, at, sequence, .. }, version, .. } = parcel.delivery;
    let body = |data| match version {
        PayloadVersion::First | PayloadVersion::Preview => serde_json::to_string(&Envelope {
            id: id.to_string(),
            r#type: kind.as_str(),
            created_at: Rfc3339(at),
            timestamp: Rfc3339(at),
            sequence,
            api_version: version.as_str(),
            tenant: parcel.delivery.event.tenant.as_ref(),
            data,
        }),
    };
    // A resource that cannot be serialized must not block the event, so it falls back to the ids, which always can.
    let fat = webhook.fat.then(|| body(Data::fat(webhook, parcel)).ok()).flatten();
    fat.or_else(|| body(Data::thin(webhook, parcel)).ok()).unwrap_or_default()
}

/// The headers of an attempt at `now`, signed with every secret that is valid then.
#[must_use]
pub fn request_headers(webhook: &Webhook, delivery: &Delivery, body: &str, now: Millis) -> Vec<(&'static str, String)> {
    let previous = webhook.previous_secret.iter().filter(|previous| now < previous.until);
    let secrets: Vec<&[u8]> = std::iter::once(&*webhook.secret).chain(previous.map(|old| &*old.secret)).collect();
    // Receivers drop a repeated `webhook-id`, so the versions of one event need different ids.
    let id = match delivery.version {
        PayloadVersion::First => delivery.event.id.to_string(),
        PayloadVersion::Preview => format!("{}_{}", delivery.event.id, delivery.version.as_str()),
    };
    let mut headers = signing::headers(&id, now, body, &secrets);
    headers.extend(deprecation_headers(DEPRECATED, delivery.version));
    headers
}

/// `Deprecation` (RFC 9745) and `Sunset` (RFC 8594), if the version is listed.
fn deprecation_headers(list: &[Deprecation], version: PayloadVersion) -> Vec<(&'static str, String)> {
    let listed = list.iter().filter(|entry| entry.version == version);
    listed
        .flat_map(|entry| [("deprecation", format!("@{}", entry.since.0 / 1_000)), ("sunset", http_date(entry.sunset))])
        .collect()
}

#[cfg(test)]
mod tests {
    use super::super::tests::{NOW, parcel, webhook};
    use super::*;
    use bytes::Bytes;
    use messenger_proto::webhook::PreviousSecret;
    use serde_json::json;

    fn data(fat: bool, parcel: &Parcel) -> Value {
        let body = payload(&Webhook { fat, ..webhook("") }, parcel);
        serde_json::from_str::<Value>(&body).unwrap()["data"].take()
    }

    #[test]
    fn a_thin_payload_has_only_ids() {
        let parcel = parcel(1, "private words");
        let (event, message) = (&parcel.delivery.event, parcel.message.as_ref().unwrap());
        let expected = json!({
            "id": event.id.to_string(), "type": "message.created", "created_at": "2027-01-15T08:00:00.000Z",
            "timestamp": "2027-01-15T08:00:00.000Z", "sequence": 1, "api_version": "2026-12-26",
            "data": {"thread_id": message.thread, "message_id": message.id, "seq": 1, "actor_id": "ann"},
        });
        assert_eq!(serde_json::from_str::<Value>(&payload(&webhook(""), &parcel)).unwrap(), expected);
    }

    #[test]
    fn a_payload_names_its_tenant_and_has_local_ids() {
        let (mut parcel, ann) = (parcel(1, "hello"), UserId::from_internal("clinic:ann").unwrap());
        parcel.delivery.event.tenant = ann.tenant();
        parcel.delivery.event.actor = Some(ann.clone());
        parcel.message.as_mut().unwrap().sender = ann;
        let text = payload(&Webhook { fat: true, ..webhook("") }, &parcel);
        let body: Value = serde_json::from_str(&text).unwrap();
        assert_eq!((&body["tenant"], &body["data"]["actor_id"]), (&json!("clinic"), &json!("ann")));
        assert!(!text.contains("clinic:"), "{text}");
    }

    #[test]
    fn a_fat_payload_adds_the_resource_or_null() {
        let mut parcel = parcel(1, "private words");
        assert_eq!(data(true, &parcel)["message"]["content"], "private words");
        parcel.message = None;
        for kind in EventType::ALL {
            parcel.delivery.event.kind = *kind;
            let (thin, fat) = (data(false, &parcel), data(true, &parcel));
            let added: Vec<_> = fat.as_object().unwrap().iter().filter(|(name, _)| thin.get(name).is_none()).collect();
            assert!(added.iter().all(|(_, value)| value.is_null()), "{fat}");
            let expected: &[&str] = match kind.as_str().split_once('.').unwrap().0 {
                "message" | "reaction" => &["message"],
                "command" => &["arguments", "message"],
                "thread" | "member" => &["thread"],
                "user" => &["user"],
                "report" => &["report"],
                _ => &[],
            };
            assert_eq!(added.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>(), expected, "{kind:?}");
        }
    }

    #[test]
    fn a_command_has_its_arguments_only_in_a_fat_payload() {
        let mut parcel = parcel(1, "/Deploy web now");
        parcel.delivery.event.kind = EventType::CommandInvoked;
        let thin = data(false, &parcel);
        assert_eq!((&thin["command"], &thin["bot_id"]), (&json!("deploy"), &json!("bot")));
        assert!(!thin.to_string().contains("web now"), "{thin}");
        assert_eq!(data(true, &parcel)["arguments"], "web now");
    }

    #[test]
    fn the_previous_secret_signs_until_the_rotation_ends() {
        let previous_secret = Some(PreviousSecret { secret: Bytes::from_static(&[9; 32]), until: NOW });
        let (webhook, delivery) = (Webhook { previous_secret, ..webhook("") }, parcel(1, "").delivery);
        let (id, before) = (delivery.event.id.to_string(), Millis(NOW.0 - 1));
        let both = signing::headers(&id, before, "{}", &[&webhook.secret, &[9; 32]]);
        assert_eq!(request_headers(&webhook, &delivery, "{}", before), both);
        let one = signing::headers(&id, NOW, "{}", &[&webhook.secret]);
        assert_eq!(request_headers(&webhook, &delivery, "{}", NOW), one);
        let preview = Delivery { version: PayloadVersion::Preview, ..delivery };
        assert!(request_headers(&webhook, &preview, "{}", NOW).contains(&("webhook-id", format!("{id}_preview"))));
    }

    #[test]
    fn a_deprecated_version_announces_its_sunset_six_months_ahead() {
        const SIX_MONTHS_MS: u64 = 184 * 86_400_000;
        assert!(DEPRECATED.iter().all(|entry| entry.sunset.0 >= entry.since.0 + SIX_MONTHS_MS));
        let list = [Deprecation { version: PayloadVersion::First, since: NOW, sunset: Millis(NOW.0 + SIX_MONTHS_MS) }];
        let expected = [("deprecation", "@1800000000".to_owned()), ("sunset", "Sun, 18 Jul 2027 08:00:00 GMT".into())];
        assert_eq!(deprecation_headers(&list, PayloadVersion::First), expected);
        assert!(deprecation_headers(&list, PayloadVersion::Preview).is_empty());
    }
}
