//! One user in the presence table.
//!
//! Owns: deriving the user's status from connections, and deciding when to publish it.
//! Must not know: shards, leases or leaderships.
//! Invariants: the status is published if it differs from the last publication, or from the result of any lookup since then.

use super::{CALM, GRACE};
use crate::registry::{Connections, RENEWAL};
use messenger_proto::ephemeral::{Presence, PresenceStatus};
use messenger_proto::ids::{Millis, ThreadId, UserId};
use std::time::Instant;

/// The most connections from which a user's status is derived.
const COUNTED_MAX: usize = 64;

/// The statuses that lookups have returned since the last publication. A device displays its result until the next publication.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reported {
    Nothing,
    Only(PresenceStatus),
    Several,
}

#[derive(Debug)]
pub(super) struct Person {
    pub(super) connections: Connections,
    /// The last activity, by this node's clock and the cluster's.
    pub(super) seen: (Instant, Millis),
    /// When this entry was created.
    known: Instant,
    /// The status that was published last, or `None` if it is unknown.
    pub(super) told: Option<PresenceStatus>,
    /// When this leader last published the status.
    pub(super) told_at: Option<Instant>,
    /// A node may have missed that the user went offline, so that is published again if no connection appears.
    pub(super) must_repeat: bool,
    /// The threads that have received a change, in order of id. `None` once a listener of any thread may display the user as present.
    /// Every change is then published to all of them.
    pub(super) reached: Option<Vec<ThreadId>>,
    reported: Reported,
}

impl Person {
    pub(super) fn new(now: (Instant, Millis), told: PresenceStatus) -> Self {
        Self {
            connections: Connections::default(),
            seen: now,
            known: now.0,
            told: Some(told),
            told_at: None,
            must_repeat: false,
            reached: (told == PresenceStatus::Offline).then(Vec::new),
            reported: Reported::Nothing,
        }
    }

    /// `None` during the grace period.
    fn certain_status(&self, now: Instant) -> Option<PresenceStatus> {
        match self.connections.iter().take(COUNTED_MAX).map(|connection| connection.away).min() {
            Some(false) => Some(PresenceStatus::Online),
            Some(true) => Some(PresenceStatus::Away),
            None => (now.saturating_duration_since(self.seen.0) >= GRACE).then_some(PresenceStatus::Offline),
        }
    }

    /// During the grace period, a user keeps the published status.
    fn status(&self, now: Instant) -> PresenceStatus {
        self.certain_status(now).or(self.told).unwrap_or(PresenceStatus::Online)
    }

    pub(super) fn presence(&self, user: &UserId, now: Instant) -> Presence {
        let status = self.status(now);
        let last_seen = (status == PresenceStatus::Offline).then_some(self.seen.1);
        Presence { user: user.clone(), status, last_seen }
    }

    /// Records that a connection has registered. Returns whether the status may have to be published.
    pub(super) fn note_registered(&mut self, is_settled: bool, at: (Instant, Millis)) -> bool {
        self.seen = at;
        let status = self.status(at.0);
        // An earlier leader has published the status of the settled connections, which arrive one by one.
        let is_learning = at.0.saturating_duration_since(self.known) <= RENEWAL && self.told_at.is_none();
        if is_learning && is_settled && self.told != Some(PresenceStatus::Offline) {
            self.told = Some(status);
        }
        self.told != Some(status) || self.was_misreported(status)
    }

    /// Records that a lookup has returned `status`.
    pub(super) fn note_reported(&mut self, status: PresenceStatus) {
        self.reported = if self.was_misreported(status) { Reported::Several } else { Reported::Only(status) };
    }

    /// Whether a lookup has returned anything other than `status` since the last publication.
    fn was_misreported(&self, status: PresenceStatus) -> bool {
        ![Reported::Nothing, Reported::Only(status)].contains(&self.reported)
    }

    /// Whether the status must be published now.
    pub(super) fn is_due(&self, now: Instant) -> bool {
        let calm = self.told_at.is_none_or(|told| now.saturating_duration_since(told) >= CALM);
        let repeats = self.must_repeat && now.saturating_duration_since(self.seen.0) >= GRACE;
        // A correction waits for the end of the grace period, because the user may be gone.
        let corrects = self.certain_status(now).is_some_and(|status| self.was_misreported(status));
        calm && (repeats || corrects || self.told != Some(self.status(now)))
    }

    /// Returns the presence if it must be published now. It then counts as published.
    pub(super) fn take_due(&mut self, user: &UserId, now: Instant) -> Option<Presence> {
        let presence = self.is_due(now).then(|| self.presence(user, now))?;
        (self.told, self.told_at) = (Some(presence.status), Some(now));
        (self.must_repeat, self.reported) = (false, Reported::Nothing);
        Some(presence)
    }

    /// Whether the user is connected, and there is nothing to publish.
    pub(super) fn is_steady(&self, now: Instant) -> bool {
        let status = self.status(now);
        self.connections.len() > 0 && self.told == Some(status) && !self.was_misreported(status)
    }

    /// Whether the entry can be removed: the user is offline, and the publication of that has had time to arrive.
    pub(super) fn is_gone(&self, now: Instant) -> bool {
        let has_arrived = self.told_at.is_none_or(|told| now.saturating_duration_since(told) >= GRACE);
        let is_offline = self.connections.len() == 0 && self.told == Some(PresenceStatus::Offline);
        is_offline && has_arrived && !self.must_repeat && !self.was_misreported(PresenceStatus::Offline)
    }
}
