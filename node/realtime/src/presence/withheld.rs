//! The users whose presence has not been published to their dormant threads.
//!
//! Most wakes are short, and few dormant threads have a listener. A leader therefore publishes to those threads only after the user has
//! been connected for [`BRIEF`]. Every node that receives a change keeps this list, so a new leader completes its predecessor's work.
//!
//! Owns: the list, its bound, and when an entry is due.
//! Must not know: who is connected, or how a change is published.

use super::table::NEW;
use messenger_proto::ephemeral::{Presence, PresenceStatus};
use messenger_proto::ids::UserId;
use std::collections::HashMap;
use std::time::{Duration, Instant};

/// How long a wake can last without a publication to the user's dormant threads.
const BRIEF: Duration = Duration::from_secs(30);
/// The most users in the list. Beyond it, a leader withholds nothing.
const WITHHELD_MAX: usize = 65_536;

/// The time of the first withheld change, by user.
#[derive(Debug, Default)]
pub(super) struct Withheld(HashMap<UserId, Instant>);

impl Withheld {
    pub(super) fn is_full(&self) -> bool {
        self.0.len() >= WITHHELD_MAX
    }

    /// Records a change that any leader has published.
    pub(super) fn note(&mut self, presence: &Presence, omits_dormant: bool, now: Instant) {
        if !omits_dormant || presence.status == PresenceStatus::Offline {
            self.0.remove(&presence.user);
        } else if !self.is_full() {
            self.0.entry(presence.user.clone()).or_insert(now);
        }
    }

    /// Calls `announce` for each user who is due. If it returns `false`, the user stays listed while a new leader may still appear.
    pub(super) fn announce_due(&mut self, now: Instant, mut announce: impl FnMut(&UserId) -> bool) {
        self.0.retain(|user, since| {
            let age = now.saturating_duration_since(*since);
            age < BRIEF || (!announce(user) && age < BRIEF + NEW)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use PresenceStatus::{Away, Offline, Online};

    fn presence(user: &str, status: PresenceStatus) -> Presence {
        Presence { user: UserId::new(user).unwrap(), status, last_seen: None }
    }

    fn due(withheld: &mut Withheld, now: Instant, is_announced: bool) -> Vec<String> {
        let mut users = Vec::new();
        withheld.announce_due(now, |user| {
            users.push(user.to_string());
            is_announced
        });
        users
    }

    #[test]
    fn only_a_user_who_stays_is_announced_and_a_later_status_does_not_postpone_it() {
        let (mut withheld, start) = (Withheld::default(), Instant::now());
        for user in ["stays", "leaves", "published"] {
            withheld.note(&presence(user, Online), true, start);
        }
        withheld.note(&presence("stays", Away), true, start + BRIEF / 2);
        withheld.note(&presence("leaves", Offline), true, start + BRIEF / 2);
        withheld.note(&presence("published", Away), false, start + BRIEF / 2);
        assert!(due(&mut withheld, start + BRIEF / 2, true).is_empty());
        assert_eq!(due(&mut withheld, start + BRIEF, true), ["stays"]);
        assert!(withheld.0.is_empty());
    }

    #[test]
    fn a_replica_keeps_a_user_while_it_may_become_the_leader() {
        let (mut withheld, start) = (Withheld::default(), Instant::now());
        withheld.note(&presence("ann", Online), true, start);
        for now in [start + BRIEF, start + BRIEF + NEW] {
            assert_eq!(due(&mut withheld, now, false), ["ann"]);
        }
        assert!(withheld.0.is_empty());
    }
}
