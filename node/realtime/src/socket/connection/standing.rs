//! Revocation check of an open connection.
//!
//! Owns: when that is asked, and what follows from the answer.
//! Must not know: what is told to the device or taken from it meanwhile; nothing is.

use super::{Connection, Over};
use crate::encode;
use crate::mailbox::CloseReason;
use crate::socket::wire::Close;
use crate::socket::work::Done;
use crate::socket::{notices, resumption};
use futures_util::future::{OptionFuture, join};
use messenger_base::auth::AuthError;
use messenger_proto::error::Refusal;
use messenger_proto::keys::DeviceStatus;
use messenger_proto::user_state::UserStateAnswer;
use messenger_service::access::revocations::Decides;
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

    /// Handles the response of the user's shard.
    pub(super) fn indexed(&mut self, state: Result<Box<UserStateAnswer>, Refusal>, now: Instant) {
        let state = match state {
            Ok(state) => state,
            Err(refusal) => return self.replay.indexed(&mut self.session, Err(refusal), now),
        };
        if self.resumption.must_displace(&self.node, &state) {
            self.work.push(Box::pin(resumption::displace(self.node.clone(), Arc::clone(&self.identity), state)));
            return;
        }
        if self.wire.wants_presence() {
            self.hints.prefetch.begin(&state, self.watched.is_none());
        }
        let UserStateAnswer { index, status, blocks, revisions, omits_dormant, .. } = *state;
        self.replay.expect_idle(omits_dormant);
        self.session.keep_away(blocks.users, blocks.version);
        let is_unlisted = status.as_ref().is_some_and(|status| status.unlisted);
        let listing = is_unlisted.then(|| notices::list(self.node.clone(), Arc::clone(&self.identity)));
        for what in revisions.map_or(&[][..], |revisions| self.told.changed_collections(revisions.collections)) {
            self.session.push(encode::changed(*what));
        }
        let storing = self.resumption.begin(&self.node, &self.identity, revisions);
        if listing.is_some() || storing.is_some() {
            self.session.hold_caught_up(true);
            self.work.push(Box::pin(async move {
                join(OptionFuture::from(listing), OptionFuture::from(storing)).await;
                Done::Listed
            }));
        }
        self.replay.indexed(&mut self.session, Ok(index), now);
        if let Some(status) = status {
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
