//! The users and threads of the benchmark of a day.
//!
//! Owns: how many threads each user has, their kinds, and their members.
//! Must not know: the cluster.
//! Invariants: every user has exactly the planned number of threads, no pair has two 1:1 threads, and the plan depends only on
//! its parameters.

use rand::SeedableRng;
use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use std::cmp::Reverse;

/// The fewest threads of a user in the skewed distribution.
const THREADS_MIN: usize = 10;

/// Which users exist, and which threads they have.
#[derive(Debug, Clone, Copy)]
pub struct Population {
    /// The number of users who wake.
    pub users: usize,
    /// The number of threads of every user. With `None`, most users have few threads and some have many.
    pub threads: Option<usize>,
    /// The upper end of the skewed distribution.
    pub threads_max: usize,
    /// Whether all threads are groups. Otherwise half of a user's threads are 1:1, and a tenth are channels.
    pub groups_only: bool,
    /// Determines the members of the threads, and where users send.
    pub seed: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ThreadKind {
    OneToOne,
    Group,
    Channel,
}

impl ThreadKind {
    fn members(self) -> usize {
        match self {
            Self::OneToOne => 2,
            Self::Group => 4,
            Self::Channel => 20,
        }
    }
}

/// A thread to create.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PlannedThread {
    pub(super) kind: ThreadKind,
    /// User numbers, starting with the creator. Numbers from [`Population::users`] on are contacts who never connect. They fill the
    /// thread when too few other users need one.
    pub(super) members: Vec<usize>,
}

impl Population {
    /// All threads, in the order of their creation.
    pub(super) fn plan(&self) -> Vec<PlannedThread> {
        let mut random = SmallRng::seed_from_u64(self.seed);
        let mut counts: Vec<usize> = (0..self.users).map(|rank| self.threads_of(rank)).collect();
        counts.shuffle(&mut random);
        let mut threads = Vec::new();
        for kind in [ThreadKind::OneToOne, ThreadKind::Group, ThreadKind::Channel] {
            let needed = counts.iter().map(|count| self.share(kind, *count)).collect();
            threads.extend(assign(kind, needed, &mut random));
        }
        threads.shuffle(&mut random);
        threads
    }

    /// Uses evenly spaced quantiles, so that the seed does not change the amount of work.
    #[allow(clippy::cast_sign_loss, reason = "a power of a positive number is positive")]
    fn threads_of(&self, rank: usize) -> usize {
        let quantile = rank as f64 / self.users.saturating_sub(1).max(1) as f64;
        let range = self.threads_max as f64 / THREADS_MIN as f64;
        self.threads.unwrap_or((THREADS_MIN as f64 * range.powf(quantile * quantile)).round() as usize)
    }

    /// How many of a user's threads are of this kind.
    fn share(&self, kind: ThreadKind, threads: usize) -> usize {
        let (pairs, channels) = if self.groups_only { (0, 0) } else { (threads / 2, threads / 10) };
        match kind {
            ThreadKind::OneToOne => pairs,
            ThreadKind::Group => threads - pairs - channels,
            ThreadKind::Channel => channels,
        }
    }
}

/// Plans threads of one kind until each user has the `needed` number. The users who need the most choose first.
fn assign(kind: ThreadKind, mut needed: Vec<usize>, random: &mut SmallRng) -> Vec<PlannedThread> {
    let users = needed.len();
    let mut creators: Vec<usize> = (0..users).collect();
    creators.sort_by_key(|user| Reverse(needed[*user]));
    let mut threads = Vec::new();
    for creator in creators {
        let count = std::mem::take(&mut needed[creator]);
        let mut candidates: Vec<usize> = (0..users).collect();
        let mut contacts = users..;
        for _ in 0..count {
            candidates.retain(|user| needed[*user] > 0);
            let mut members = vec![creator];
            members.extend_from_slice(candidates.partial_shuffle(random, kind.members() - 1).0);
            for member in &members[1..] {
                needed[*member] -= 1;
            }
            if kind == ThreadKind::OneToOne {
                candidates.retain(|user| !members.contains(user));
            }
            let vacant = kind.members() - members.len();
            members.extend(contacts.by_ref().take(vacant));
            threads.push(PlannedThread { kind, members });
        }
    }
    threads
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    const SKEWED: Population = Population { users: 50, threads: None, threads_max: 1_000, groups_only: false, seed: 1 };

    fn sorted_counts(population: Population) -> Vec<usize> {
        let plan = population.plan();
        let count = |user| plan.iter().filter(|thread| thread.members.contains(&user)).count();
        let mut counts: Vec<usize> = (0..population.users).map(count).collect();
        counts.sort_unstable();
        counts
    }

    #[test]
    fn users_have_the_planned_number_of_threads() {
        let skewed = sorted_counts(SKEWED);
        assert_eq!((skewed[0], skewed[25], skewed[49]), (10, 33, 1_000));
        for groups_only in [false, true] {
            assert_eq!(sorted_counts(Population { threads: Some(100), groups_only, ..SKEWED }), [100; 50]);
        }
    }

    #[test]
    fn threads_are_full_and_no_pair_repeats() {
        let mut pairs = BTreeSet::new();
        for thread in SKEWED.plan() {
            let members: BTreeSet<usize> = thread.members.into_iter().collect();
            assert_eq!(members.len(), thread.kind.members());
            assert!(thread.kind != ThreadKind::OneToOne || pairs.insert(members));
        }
    }

    #[test]
    fn the_seed_determines_the_plan() {
        assert_eq!(SKEWED.plan(), SKEWED.plan());
        assert_ne!(SKEWED.plan(), Population { seed: 2, ..SKEWED }.plan());
    }
}
