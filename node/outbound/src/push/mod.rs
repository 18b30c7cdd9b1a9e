//! Push: waking devices that have no connection.
//!
//! Owns: when a user's hours are quiet; how a notification reaches a device, by the configuration that is in force.
//! Must not know: who wrote a message, or who is to hear of it.
//! Invariants: a push service learns that there is something, and neither who wrote it, nor where, nor what, though Apple and
//! Google receive the tenant's id; no error, log line or debug output has a credential; a node can't be made to ask its own
//! network.

mod apns;
mod fcm;
pub mod quiet_hours;
mod subscriptions;
#[cfg(test)]
mod tests;
mod transport;
mod vapid;
pub mod web;

pub use vapid::web_key;

use crate::http_client::{self, Certificate};
use apns::Apns;
use arc_swap::ArcSwap;
use fcm::Fcm;
use messenger_base::config::PushConfig;
use messenger_proto::ids::{Millis, TenantId};
use messenger_proto::push::{PushPlatform, PushTarget};
use messenger_proto::thread_id::ClusterSecret;
use reqwest::header::HeaderValue;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use subscriptions::Subscriptions;

/// Services keep a notification for four weeks at most.
const KEPT_S: u64 = 28 * 24 * 60 * 60;

/// What a device is told.
#[derive(Clone, PartialEq, Eq)]
pub struct Notification {
    /// The same at every try: whoever gets it twice sees it once.
    pub id: u128,
    /// By which it takes the place of an earlier one of the thread; says nothing to anybody else. Base64url, at most 32
    /// characters.
    pub tag: String,
    /// The recipient's tenant, by which an app with several identities selects one.
    pub tenant: Option<TenantId>,
    /// JSON for the device alone, which subscriptions are sent; at most [`web::NOTIFICATION_MAX`] bytes.
    pub sealed: String,
    /// A shorter form of `sealed`, which is sent if a service rejects the payload as too large.
    pub fallback: Option<String>,
    /// How it shows.
    pub display: Display,
    /// Unread conversations, for the app's icon.
    pub badge: Option<u32>,
    /// After that nobody wants to know.
    pub expires: Millis,
}

/// How a notification shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Display {
    /// At once, with a sound.
    Sound,
    /// Without one.
    Quiet,
    /// Not at all: the app is told that something changed.
    Hidden,
    /// Like `Hidden`, but the device may be showing a deleted message. It is also sent to browsers that show every push.
    Deletion,
}

impl Display {
    /// Whether the device shows a notification of a message.
    fn is_alert(self) -> bool {
        matches!(self, Self::Sound | Self::Quiet)
    }
}

/// Why a device was not told. No variant repeats a credential, or where the device is reached.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PushError {
    /// The node has no credentials for the platform.
    #[error("[push] on this node has no credentials for the device's platform")]
    NotConfigured,
    /// `push.enabled` is `false`.
    #[error("push notifications are disabled on this node")]
    Disabled,
    /// The service does not know the device any more: its target is to be dropped.
    #[error("the device is no longer registered with the push service: {0}")]
    Gone(String),
    /// No try will help.
    #[error("the push service rejected the notification: {0}")]
    Refused(String),
    /// Another try may help.
    #[error("{why}")]
    Failed {
        /// What went wrong.
        why: String,
        /// Not before so long, if the service said so.
        wait: Option<Duration>,
    },
}

impl Notification {
    /// For how long a service keeps it while it can't reach the device.
    fn seconds_left(&self, now: Millis) -> u64 {
        (self.expires.0.saturating_sub(now.0) / 1_000).min(KEPT_S)
    }

    fn tag_value(&self) -> Result<HeaderValue, PushError> {
        HeaderValue::try_from(&self.tag).map_err(|_| PushError::Refused("the tag is not base64url".into()))
    }
}

/// What an app is told by way of Apple and Google: enough to know what to fetch, or which notification to take back.
#[derive(Serialize)]
struct Hint<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    tag: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    tenant: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    badge: Option<u32>,
    sound: bool,
}

impl<'a> Hint<'a> {
    fn of(notification: &'a Notification) -> Self {
        let Notification { tag, tenant, display, badge, .. } = notification;
        let kind = if display.is_alert() { "message" } else { "changed" };
        Self {
            kind,
            tag,
            tenant: tenant.as_ref().map(TenantId::as_str),
            badge: *badge,
            sound: *display == Display::Sound,
        }
    }
}

/// How devices are reached, as configured.
pub struct Services {
    is_enabled: bool,
    subscriptions: Subscriptions,
    apns: Option<Apns>,
    fcm: Option<Fcm>,
}

impl Services {
    /// Reads all files that the configuration names; nothing is connected to.
    ///
    /// # Errors
    /// What is wrong, with the field.
    pub fn configured(config: Option<&PushConfig>) -> Result<Self, String> {
        let config = config.cloned().unwrap_or_default();
        let authorities = config.ca_certificates.as_deref().map(authorities).transpose()?.unwrap_or_default();
        Ok(Self {
            is_enabled: config.enabled.unwrap_or(true),
            subscriptions: Subscriptions::new(&config, &authorities)?,
            apns: config.apns.as_ref().map(|apns| Apns::new(apns, &authorities)).transpose()?,
            fcm: config.fcm.as_ref().map(|fcm| Fcm::new(fcm, &authorities)).transpose()?,
        })
    }
}

fn authorities(path: &Path) -> Result<Vec<Certificate>, String> {
    http_client::authorities("push.ca_certificates", path)
}

/// Tells devices by what is in force; cheap to clone.
#[derive(Clone)]
pub struct Pusher {
    services: Arc<ArcSwap<Services>>,
}

impl Pusher {
    /// One that reaches devices so.
    #[must_use]
    pub fn new(services: Services) -> Self {
        Self { services: Arc::new(ArcSwap::from_pointee(services)) }
    }

    /// Reaches them otherwise from now on; what is under way goes as it began.
    pub fn replace(&self, services: Services) {
        self.services.store(Arc::new(services));
    }

    /// Checks an endpoint that a device names, as far as it can be done without looking up its name.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn check_endpoint(&self, endpoint: &str) -> Result<(), &'static str> {
        self.services.load().subscriptions.check(endpoint)
    }

    /// Tells a device, unless nobody wants to know any more. `secret` is the cluster's, from which browsers' key is derived.
    ///
    /// # Errors
    /// [`PushError`], which says whether another try may help.
    pub async fn send(
        &self,
        secret: &ClusterSecret,
        target: &PushTarget,
        notification: &Notification,
        now: Millis,
    ) -> Result<(), PushError> {
        if notification.expires <= now {
            return Ok(());
        }
        let services = self.services.load_full();
        if !services.is_enabled {
            return Err(PushError::Disabled);
        }
        match target.platform {
            PushPlatform::Ios => {
                services.apns.as_ref().ok_or(PushError::NotConfigured)?.send(target, notification, now).await
            }
            PushPlatform::Android => {
                services.fcm.as_ref().ok_or(PushError::NotConfigured)?.send(target, notification, now).await
            }
            PushPlatform::Web | PushPlatform::UnifiedPush => {
                services.subscriptions.send(secret, target, notification, now).await
            }
        }
    }
}
