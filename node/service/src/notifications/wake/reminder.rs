//! The push for a reminder that has fired.
//!
//! Owns: whether it is still needed, and its payload.
//! Must not know: when a reminder fires.
//! Invariants: the reminder and its message are read again before every attempt. The thread's notification level does not apply,
//! because the user asked for this notification.

use super::payload::Addressee;
use super::{Pushes, STEP_WITHIN, tag};
use messenger_base::api::view::{AuthorView, MessageView};
use messenger_outbound::push::web::NOTIFICATION_MAX;
use messenger_outbound::push::{Display, Notification, quiet_hours};
use messenger_proto::ids::{Millis, ThreadId};
use messenger_proto::job::JobId;
use messenger_proto::later::{ReminderRef, RemindersQuery};
use messenger_proto::query::MessageQuery;
use messenger_proto::wake::{Push, WAKE_WITHIN_MS};
use messenger_raft::group::jobs::kinds::Failure;
use messenger_router::Router;
use serde_json::json;
use tokio::time::Instant;

impl Pushes {
    /// Sends the push of a reminder to one device.
    pub(super) async fn remind(
        &self,
        router: &Router,
        to: &Addressee<'_>,
        (job, push, reminder): (JobId, &Push, ReminderRef),
    ) -> Result<(), Failure> {
        let within = || Instant::now() + STEP_WITHIN;
        let query = RemindersQuery { user: to.user.clone(), from: Some(reminder.id), limit: 1 };
        let current = router.ask(query, within()).await.map_err(Failure::new)?.reminders;
        let is_current = current.iter().any(|found| found.id == reminder.id && found.fired_at == Some(push.at));
        let now = self.clock.agreed();
        if !is_current || to.preferences.none || to.preferences.is_paused(now) {
            return Ok(());
        }
        let query = MessageQuery { id: reminder.message, viewer: to.user.clone(), device: to.device.clone() };
        let message = MessageQuery::readable(router.ask(query, within()).await).map_err(Failure::new)?;
        let Some(message) = message else { return Ok(()) };
        let is_quiet = to.preferences.quiet.as_ref().is_some_and(|quiet| quiet_hours::are_now(quiet, now));
        let mut payload = json!({
            "type": "reminder",
            "device_id": to.device,
            "reminder_id": reminder.id.to_string(),
            "thread_id": push.thread,
            "message_id": message.id,
            "sender_id": message.sender,
            "sound": !is_quiet,
            "badge": to.badge,
        });
        if let Some(tenant) = to.user.tenant_name() {
            payload["tenant"] = tenant.into();
        }
        if let Some(author) = AuthorView::unless_sender(&message) {
            payload["author"] = json!(author);
        }
        let short = payload.to_string();
        payload["message"] =
            serde_json::to_value(MessageView::of(&message).without_card()).map_err(Failure::for_good)?;
        let whole = Some(payload.to_string()).filter(|whole| whole.len() <= NOTIFICATION_MAX);
        let notification = Notification {
            id: job.0,
            // A tag of the reminder instead of its thread, so that it replaces no other notification.
            tag: tag(to.user, to.device, ThreadId(reminder.id.0.to_be_bytes())),
            tenant: to.user.tenant(),
            fallback: whole.is_some().then(|| short.clone()),
            sealed: whole.unwrap_or(short),
            display: if is_quiet { Display::Quiet } else { Display::Sound },
            badge: Some(to.badge),
            expires: Millis(push.at.0.saturating_add(WAKE_WITHIN_MS)),
        };
        let sent = self.pusher.send(&self.secret()?, to.target, &notification, now).await;
        self.judge(router, (to.user.clone(), to.device.clone()), to.target.clone(), sent).await
    }
}
