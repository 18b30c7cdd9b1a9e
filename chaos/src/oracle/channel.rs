//! Invariant of channels: members read the whole history, receive the messages sent during their membership, and receive no
//! other member's receipts.
//!
//! Owns: the checks in which a channel differs from a group.
//! Must not know: what other invariants require, except that membership and delivery follow the rules for groups.
//! Invariants: a message that overlaps a read in time, or whose outcome is unknown, may be absent from it.

use super::members::{self, History};
use crate::history::channel::{Backlog, ChannelRecord};
use crate::history::{Outcome, Record, Send};

/// The violations of the invariant.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let record = &record.channel;
    let mut broken = members::judge(&record.members, History::Whole);
    broken.extend(histories(record));
    for backlog in &record.backlogs {
        let missing = missing(backlog, &record.members.sends);
        broken.extend(missing.map(|seq| format!("{} joined, and could not read message {seq}", backlog.user)));
    }
    for (node, count) in &record.counts {
        let listed = record.members.participants.get(node).map_or(0, Vec::len);
        if listed != *count {
            broken.push(format!("node {node} counts {count} members, and lists {listed}"));
        }
    }
    for (user, receipts) in &record.receipts {
        let foreign = receipts.iter().filter(|receipt| receipt.by != *user || !receipt.read);
        broken.extend(foreign.map(|receipt| format!("{user} received {receipt:?}")));
    }
    broken
}

/// Checks that all members read the same ordered history, and that it has every acknowledged message.
fn histories(record: &ChannelRecord) -> Vec<String> {
    let members = &record.members;
    let mut histories = members.users.iter().filter_map(|user| Some((user, members::history(members, user)?)));
    let Some((first, expected)) = histories.next() else { return Vec::new() };
    let differing = histories.filter(|(_, history)| *history != expected);
    let mut broken: Vec<_> =
        differing.map(|(user, _)| format!("{user} and {first} read different histories")).collect();
    if !expected.is_sorted_by(|one, next| one.seq < next.seq && one.id < next.id) {
        broken.push(format!("the history that {first} reads is out of order"));
    }
    for send in &members.sends {
        if let Outcome::Accepted { id, seq } = &send.outcome
            && !expected.iter().any(|stored| stored.id == *id && stored.seq == *seq)
        {
            broken.push(format!("the history lacks {send:?}"));
        }
    }
    broken
}

/// The messages that were acknowledged before a page was requested, that belong on it, and that it lacks.
fn missing<'a>(backlog: &'a Backlog, sends: &'a [Send]) -> impl Iterator<Item = u64> + 'a {
    let oldest = backlog.seqs.iter().copied().min().filter(|_| !backlog.complete).unwrap_or(0);
    let earlier = sends.iter().filter(|send| send.ended < backlog.began).filter_map(|send| match send.outcome {
        Outcome::Accepted { seq, .. } => Some(seq),
        _ => None,
    });
    earlier.filter(move |seq| *seq > oldest && !backlog.seqs.contains(seq))
}
