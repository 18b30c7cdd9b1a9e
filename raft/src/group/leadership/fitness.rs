//! Eligibility of a node to lead, by the state of its disk and clock.
//!
//! Owns: how fit a node is to lead, and when its replicas stand for election.
//! Must not know: how the state is found out, or which node leads instead (see [`super::balance`]).
//! Invariants: a node that can't accept commands neither stands for election nor stays leader while another voter could lead;
//! where none can, one of them leads all the same, so that reads go on. This holds from the moment a replica starts.

use std::time::Duration;

/// A group has been without a leader for so long that no fit voter can be there: elections take half of it, split votes
/// included.
const LAST_RESORT_AFTER: Duration = Duration::from_secs(2);

/// What speaks against a node's leading anything.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Troubles {
    /// Its disk is almost full: it takes no commands.
    pub short_of_disk: bool,
    /// Its disk does not answer, or did not until lately.
    pub disk_stalled: bool,
    /// Its clock is off the majority's.
    pub clock_off: bool,
}

impl Troubles {
    /// What they come to.
    #[must_use]
    pub fn fitness(self) -> Fitness {
        match self {
            Self { clock_off: true, .. } => Fitness::Unfit,
            Self { short_of_disk: false, disk_stalled: false, .. } => Fitness::Fit,
            _ => Fitness::LastResort,
        }
    }
}

/// How fit a node is to lead.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fitness {
    /// It leads what the placement wants it to lead.
    Fit,
    /// It leads only what no fit node can lead: its disk is almost full, or does not answer.
    LastResort,
    /// It leads only groups that it is the only voter of: its clock is off, or it is on its way out.
    Unfit,
}

impl Fitness {
    /// Whether a replica may stand for election: one that is the only voter of its group if `alone`, and that has heard of no
    /// leader for `leaderless`.
    #[must_use]
    pub fn may_campaign(self, alone: bool, leaderless: Duration) -> bool {
        alone
            || match self {
                Self::Fit => true,
                Self::LastResort => leaderless >= LAST_RESORT_AFTER,
                Self::Unfit => false,
            }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_clock_is_worse_than_a_full_disk() {
        let well = Troubles::default();
        assert_eq!(well.fitness(), Fitness::Fit);
        assert_eq!(Troubles { short_of_disk: true, ..well }.fitness(), Fitness::LastResort);
        assert_eq!(Troubles { disk_stalled: true, ..well }.fitness(), Fitness::LastResort);
        assert_eq!(Troubles { short_of_disk: true, clock_off: true, ..well }.fitness(), Fitness::Unfit);
    }

    #[test]
    fn a_node_short_of_disk_stands_for_election_only_when_nobody_else_does() {
        let may = |fitness: Fitness, leaderless| fitness.may_campaign(false, leaderless);
        let soon = LAST_RESORT_AFTER / 2;
        assert!(may(Fitness::Fit, Duration::ZERO));
        assert!(!may(Fitness::LastResort, soon) && may(Fitness::LastResort, LAST_RESORT_AFTER));
        assert!(!may(Fitness::Unfit, LAST_RESORT_AFTER * 100));
        assert!(Fitness::Unfit.may_campaign(true, Duration::ZERO), "nobody else ever could");
    }
}
