//! Injected bugs, by which tests prove that the fault tests notice them.
//!
//! Owns: their names, and which one this process makes, if any.
//! Must not know: who names one, or what the mistakes are.
//! Invariants: a build without debug assertions, as operators run, makes none and holds nothing of them; a process makes
//! one at most, from its start on.

use std::fmt;
use std::sync::OnceLock;

/// A mistake. Each is made where [`is`] asks for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Bug {
    /// Entries are acknowledged once they are written, and not yet synced.
    AckBeforeFsync,
    /// A replica says that it has entries which still wait to be written.
    AckBeforeMajority,
    /// Whoever led last answers queries without asking whether it leads still.
    StaleRead,
    /// What was done is forgotten before a failover is over.
    DedupeLost,
    /// How far rows are is not written with them.
    AppliedApart,
    /// Who comes back is not told of edits.
    ResumeSkipsEdits,
    /// A read mark can be moved back.
    WatermarkGoesBack,
    /// A one-time key stays there when it is handed out.
    PrekeyTwice,
    /// Snapshots come without the marks of who took and read what.
    SnapshotLacksFamily,
    /// A new leader takes for delivered what its predecessor had still to tell other shards.
    OutboxDropped,
    /// A shard's time goes back with its leader's clock.
    IdsGoBack,
    /// The same, and message ids are that time alone, by a clock that ticks ten times a second, and a counter.
    IdsCollide,
    /// Who goes on listening to a shard elsewhere is not told that it may have missed something.
    SubscriptionSkips,
    /// Neither nodes nor shards hear of it when a device is deleted.
    DeletedDeviceWrites,
    /// A split leaves every deduplication row in the lower half.
    SplitLosesDedupe,
    /// The connection leases of a dead node never expire.
    LeaseNeverExpires,
    /// A replica does not forward notices to its subscribers.
    NoticeNotForwarded,
    /// The rows of old messages are dropped although their segment was not stored.
    DropBeforeUpload,
    /// A node that is cut off keeps its realtime connections.
    CutOffKeepsDevices,
    /// A replica keeps the memo of a thread that has changed.
    ResumeSkipsThread,
    /// A follower acknowledges entries that contradict its committed ones.
    FalseMatch,
    /// A user's shard ignores the mark of a dormant thread that has changed.
    MarkLost,
}

impl Bug {
    /// All of them.
    pub const ALL: [Self; 22] = [
        Self::AckBeforeFsync,
        Self::AckBeforeMajority,
        Self::StaleRead,
        Self::DedupeLost,
        Self::AppliedApart,
        Self::ResumeSkipsEdits,
        Self::WatermarkGoesBack,
        Self::PrekeyTwice,
        Self::SnapshotLacksFamily,
        Self::OutboxDropped,
        Self::IdsGoBack,
        Self::IdsCollide,
        Self::SubscriptionSkips,
        Self::DeletedDeviceWrites,
        Self::SplitLosesDedupe,
        Self::LeaseNeverExpires,
        Self::NoticeNotForwarded,
        Self::DropBeforeUpload,
        Self::CutOffKeepsDevices,
        Self::ResumeSkipsThread,
        Self::FalseMatch,
        Self::MarkLost,
    ];

    /// Its name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::AckBeforeFsync => "ack-before-fsync",
            Self::AckBeforeMajority => "ack-before-majority",
            Self::StaleRead => "stale-read",
            Self::DedupeLost => "dedupe-lost",
            Self::AppliedApart => "applied-apart",
            Self::ResumeSkipsEdits => "resume-skips-edits",
            Self::WatermarkGoesBack => "watermark-goes-back",
            Self::PrekeyTwice => "prekey-twice",
            Self::SnapshotLacksFamily => "snapshot-lacks-family",
            Self::OutboxDropped => "outbox-dropped",
            Self::IdsGoBack => "ids-go-back",
            Self::IdsCollide => "ids-collide",
            Self::SubscriptionSkips => "subscription-skips",
            Self::DeletedDeviceWrites => "deleted-device-writes",
            Self::SplitLosesDedupe => "split-loses-dedupe",
            Self::LeaseNeverExpires => "lease-never-expires",
            Self::NoticeNotForwarded => "notice-not-forwarded",
            Self::DropBeforeUpload => "drop-before-upload",
            Self::CutOffKeepsDevices => "cut-off-keeps-devices",
            Self::ResumeSkipsThread => "resume-skips-thread",
            Self::FalseMatch => "false-match",
            Self::MarkLost => "mark-lost",
        }
    }

    /// The mistake by its name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|bug| bug.name() == name)
    }
}

impl fmt::Display for Bug {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The mistake that this process makes.
static MADE: OnceLock<Bug> = OnceLock::new();

/// Makes a mistake from now on, unless another one is made already. Nothing comes of it without debug assertions.
pub fn commit(bug: Bug) {
    if cfg!(debug_assertions) {
        // Once is enough.
        let _ = MADE.set(bug);
    }
}

/// Whether to make this mistake here.
#[must_use]
pub fn is(bug: Bug) -> bool {
    cfg!(debug_assertions) && MADE.get() == Some(&bug)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_has_a_name_of_its_own() {
        for bug in Bug::ALL {
            assert_eq!(Bug::named(bug.name()), Some(bug));
        }
        assert_eq!(Bug::named("none"), None);
    }

    #[test]
    fn none_is_made_unless_somebody_asks_for_it() {
        assert!(Bug::ALL.into_iter().all(|bug| !is(bug)));
    }
}
