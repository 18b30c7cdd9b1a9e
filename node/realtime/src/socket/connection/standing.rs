//! Revocation check of an open connection.
//!
//! Owns: when that is asked, and what follows from the answer.
//! Must not know: what is told to the device or taken from it meanwhile; nothing is.

use super::{Connection, Over};
use crate::encode;
use crate::mailbox::CloseReason;
use crate::socket::notices;
use crate::socket::wire::Close;
use messenger_base::auth::AuthError;
use messenger_proto::feature::Feature;
use messenger_proto::keys::DeviceStatus;
use messenger_service::access::revocations::Decides;
use messenger_service::devices::sessions::UserState;
use std::sync::Arc;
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
            let check = Box::pin(self.node.revocations().check(&self.identity, Decides::Gateway));
            let Some(checked) = self.mailbox.unless_closed(check).await else { break };
            match checked {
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

    /// Handles the responses of the user's shard. If any query failed, all are repeated.
    pub(super) fn indexed(&mut self, state: UserState, now: Instant) {
        let UserState { index, status, blocks } = state;
        let others = status.as_ref().map(drop).and(blocks.as_ref().map(drop)).map_err(Clone::clone);
        if let Ok(blocks) = blocks {
            self.session.keep_away(blocks.users, blocks.version);
        }
        if status.as_ref().is_ok_and(|status| status.unlisted) && self.node.router().has(Feature::KeylessDevices) {
            self.session.hold_caught_up(true);
            self.work.push(Box::pin(notices::list(self.node.clone(), Arc::clone(&self.identity))));
        }
        self.replay.indexed(&mut self.session, others.and(index), now);
        if let Ok(status) = status {
            self.stands(&status);
        }
    }

    /// Closes the connection or warns the device, as its status requires.
    fn stands(&mut self, status: &DeviceStatus) {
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
