//! Payloads of pushes to browsers and `UnifiedPush` apps.
//!
//! Owns: the JSON that is encrypted for a device.
//! Must not know: whether a push is needed, or how it is sent.
//! Invariants: released types and fields keep their meaning; a payload fits [`NOTIFICATION_MAX`].

use messenger_base::api::view::{AuthorView, MessageView};
use messenger_outbound::push::Display;
use messenger_outbound::push::web::NOTIFICATION_MAX;
use messenger_proto::ids::{DeviceId, MessageId, ThreadId, UserId};
use messenger_proto::model::Message;
use messenger_proto::push::{PushPreferences, PushTarget};
use messenger_proto::wake::{Notify, Push, ToWake};
use serde::Serialize;
use serde_json::json;

/// The content of a push. See [`messenger_outbound::push::Notification`] for the fields.
pub(super) struct Payload {
    pub(super) sealed: String,
    pub(super) fallback: Option<String>,
    pub(super) display: Display,
}

/// The payload that notifies a device of a message.
#[derive(Serialize)]
struct MessagePayload<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    /// Identifies the account, because a browser has one subscription for all of its accounts.
    device_id: &'a DeviceId,
    #[serde(skip_serializing_if = "Option::is_none")]
    tenant: Option<&'a str>,
    thread_id: ThreadId,
    message_id: MessageId,
    sender_id: &'a UserId,
    /// Set if the sender did not write the message, because the message itself may not fit.
    #[serde(skip_serializing_if = "Option::is_none")]
    author: Option<AuthorView>,
    sound: bool,
    urgent: bool,
    badge: u32,
    /// Set if this older message replaces the notification of a deleted one.
    #[serde(skip_serializing_if = "Option::is_none")]
    replaces_up_to_msg_id: Option<MessageId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<MessageView<'a>>,
}

/// The device that a push is for, and its user's preferences.
pub(super) struct Addressee<'a> {
    pub(super) user: &'a UserId,
    pub(super) device: &'a DeviceId,
    pub(super) target: &'a PushTarget,
    pub(super) preferences: &'a PushPreferences,
    pub(super) badge: u32,
}

impl Addressee<'_> {
    /// The payload for a message. It includes the message itself if that fits.
    pub(super) fn message(
        &self,
        push: &Push,
        found: &ToWake,
        message: Option<&Message>,
        display: Display,
    ) -> serde_json::Result<Payload> {
        let payload = MessagePayload {
            kind: "message",
            device_id: self.device,
            tenant: self.user.tenant_name(),
            thread_id: push.thread,
            message_id: found.message,
            sender_id: &found.sender,
            author: message.and_then(AuthorView::unless_sender),
            sound: display == Display::Sound,
            urgent: found.notify == Notify::Urgent && push.withdrawn.is_none(),
            badge: self.badge,
            replaces_up_to_msg_id: push.withdrawn.as_ref().map(|withdrawn| MessageId::floor(withdrawn.before)),
            message: None,
        };
        let short = serde_json::to_string(&payload)?;
        let view = message.map(|message| MessageView::of(message).without_card());
        let whole = serde_json::to_string(&MessagePayload { message: view, ..payload })?;
        Ok(if message.is_some() && whole.len() <= NOTIFICATION_MAX {
            Payload { sealed: whole, fallback: Some(short), display }
        } else {
            Payload { sealed: short, fallback: None, display }
        })
    }

    /// The payload that dismisses the thread's notification, or `None` if the push reports neither a read nor a withdrawal.
    pub(super) fn dismissal(&self, push: &Push) -> Option<Payload> {
        let mut payload = json!({ "device_id": self.device, "thread_id": push.thread, "badge": self.badge });
        if let Some(tenant) = self.user.tenant_name() {
            payload["tenant"] = tenant.into();
        }
        let mut display = Display::Hidden;
        if let Some(withdrawn) = &push.withdrawn {
            payload["type"] = "withdrawn".into();
            payload["up_to_msg_id"] = json!(MessageId::floor(withdrawn.before));
            payload["deleted"] = withdrawn.deleted.into();
            if withdrawn.deleted {
                display = Display::Deletion;
            }
        } else {
            payload["type"] = "read".into();
            payload["up_to_msg_id"] = json!(push.read?);
        }
        Some(Payload { sealed: payload.to_string(), fallback: None, display })
    }
}
