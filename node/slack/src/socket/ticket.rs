//! The ticket in a Socket Mode URL.
//!
//! Owns: its text and its lifetime.
//! Must not know: whether its key is still valid.
//! Invariants: any node of the cluster can check a ticket, and no client can create or extend one.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::thread_id::ClusterSecret;
use sha2::Sha256;

/// How long a ticket opens connections.
const VALID_MS: u64 = 30_000;

fn mac(secret: &ClusterSecret, content: &[u8]) -> Hmac<Sha256> {
    let mut mac = Hmac::<Sha256>::new_from_slice(&secret.0).expect("HMAC accepts keys of any length");
    mac.update(b"Socket Mode ticket\0");
    mac.update(content);
    mac
}

/// A ticket for the key of an app-level token.
pub(super) fn issue(secret: &ClusterSecret, (bot, key): (&UserId, &DeviceId), now: Millis) -> String {
    // No id contains a slash.
    let content = format!("{bot}/{key}/{}", now.0.saturating_add(VALID_MS));
    let tag = mac(secret, content.as_bytes()).finalize().into_bytes();
    format!("{}.{}", URL_SAFE_NO_PAD.encode(content), URL_SAFE_NO_PAD.encode(tag))
}

/// The bot user and the key of a valid ticket.
pub(super) fn open(secret: &ClusterSecret, ticket: &str, now: Millis) -> Option<(UserId, DeviceId)> {
    let (content, tag) = ticket.split_once('.')?;
    let content = URL_SAFE_NO_PAD.decode(content).ok()?;
    mac(secret, &content).verify_slice(&URL_SAFE_NO_PAD.decode(tag).ok()?).ok()?;
    let mut parts = str::from_utf8(&content).ok()?.split('/');
    let owner = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
    (now.0 < parts.next()?.parse::<u64>().ok()?).then_some(owner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const SECRET: ClusterSecret = ClusterSecret([1; 32]);

    fn owner() -> (UserId, DeviceId) {
        (UserId::new("bot").unwrap(), DeviceId::new("key-1").unwrap())
    }

    #[test]
    fn a_ticket_expires_and_belongs_to_its_cluster() {
        let (bot, key) = owner();
        let ticket = issue(&SECRET, (&bot, &key), Millis(0));
        assert_eq!(open(&SECRET, &ticket, Millis(VALID_MS - 1)), Some(owner()));
        assert_eq!(open(&SECRET, &ticket, Millis(VALID_MS)), None);
        assert_eq!(open(&ClusterSecret([2; 32]), &ticket, Millis(0)), None);
    }

    proptest! {
        #[test]
        fn a_changed_ticket_is_rejected(at in 0_usize..60, replacement in "[ -~]{0,2}") {
            let (bot, key) = owner();
            let ticket = issue(&SECRET, (&bot, &key), Millis(0));
            let changed = format!("{}{replacement}{}", &ticket[..at], &ticket[at + 1..]);
            prop_assert_eq!(open(&SECRET, &changed, Millis(0)).is_some(), changed == ticket);
        }
    }
}
