//! Revocation check of an open connection.
//!
//! Owns: when that is asked, and what follows from the answer.
//! Must not know: what is told to the device or taken from it meanwhile; nothing is.

use super::{Connection, Over};
use crate::encode;
use crate::mailbox::CloseReason;
use crate::socket::wire::Close;
use messenger_base::auth::AuthError;
use messenger_proto::keys::DeviceStatus;
use messenger_service::access::revocations::Decides;
use std::time::{Duration, Instant};

/// How long a device waits whose user's shard can't say whether it may go on; then it is to try elsewhere.
const UNCONFIRMED_MAX: Duration = Duration::from_secs(30);

impl Connection {
    /// Makes sure that the device may go on, if the node may have missed that it may not: nothing is told it or taken from it
    /// before.
    pub(super) async fn assure(&mut self) -> Result<(), Over> {
        let lapses = self.node.lapses().count();
        if !self.mailbox.take_doubt() && self.lapses == lapses {
            return Ok(());
        }
        let until = Instant::now() + UNCONFIRMED_MAX;
        while self.mailbox.closing().is_none() {
            if self.identity.is_expired(self.node.now()) {
                return Err(Over(Some(Close::EXPIRED)));
            }
            match self.node.revocations().check(&self.identity, Decides::Gateway).await {
                Ok(()) => break,
                Err(AuthError::Revoked) => return Err(Over(Some(Close::REVOKED))),
                Err(AuthError::Suspended) => return Err(Over(Some(Close::SUSPENDED))),
                Err(AuthError::Deleted) => return Err(Over(Some(Close::DELETED))),
                // The question took its time.
                Err(_) if Instant::now() < until => {}
                Err(_) => return Err(Over(Some(Close::UNCONFIRMED))),
            }
        }
        self.lapses = lapses;
        Ok(())
    }

    /// How the device stands at its user's shard.
    pub(super) fn stands(&mut self, status: &DeviceStatus) {
        if let Some(at) = status.revoked_at {
            self.mailbox.revoked(at);
        }
        if status.deleted {
            self.mailbox.close(CloseReason::Deleted);
        } else if status.suspended {
            self.mailbox.close(CloseReason::Suspended);
        }
        if let Some(remaining) = status.low {
            self.session.push(encode::prekeys_low(&self.identity.device, remaining));
        }
    }
}
