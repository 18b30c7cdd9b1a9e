//! Invariant of membership: members, thread lists and visible history follow from the acknowledged changes.
//!
//! Owns: this one check.
//! Must not know: what other invariants ask.
//! Invariants: exact; a message that overlaps a change of the member in time may be on either side of it.

use super::events::disordered;
use super::outcomes::may_be;
use super::unknown::{present, strays};
use crate::history::changes::Event;
use crate::history::members::{Members, Seen};
use crate::history::{Fate, Outcome, Record, Send, Stored, Tick};
use std::collections::{BTreeMap, BTreeSet};

/// What breaks the invariant.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    judge(&record.members, History::OfMembership)
}

/// Which messages a member can read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum History {
    /// Those that were sent during the membership, as in a group.
    OfMembership,
    /// All, as in a channel. The caller checks that.
    Whole,
}

/// The violations in the record of one group or channel.
pub(super) fn judge(record: &Members, readable: History) -> Vec<String> {
    let mut broken = Vec::new();
    let refused = record.turns.iter().filter(|turn| turn.fate.denial().is_some());
    broken.extend(refused.map(|turn| format!("nothing spoke against {turn:?}")));
    for sight in &record.sights {
        let may = may_be_in(record, &sight.user, Some(sight.began));
        if !may.contains(&sight.listed) {
            broken.push(format!("it may be {may:?} by then: {sight:?}"));
        }
    }
    let told: Vec<&[Stored]> = record.users.iter().filter_map(|user| history(record, user)).collect();
    let present = present(&record.sends, &told);
    for user in &record.users {
        broken.extend(memberships(record, user).into_iter().map(|what| format!("{user}: {what}")));
        broken.extend(messages(record, user, &present, readable).into_iter().map(|what| format!("{user}: {what}")));
    }
    broken
}

/// Whether a user may be a member at a time, or in the end.
fn may_be_in(record: &Members, user: &str, at: Option<Tick>) -> Vec<bool> {
    let by_then = record.turns_of(user).take_while(|turn| at.is_none_or(|at| turn.ended <= at));
    may_be(true, by_then.map(|turn| (turn.add, &turn.fate)))
}

/// Where nodes don't agree on whether a user is a member, or its index doesn't with them.
fn memberships(record: &Members, user: &str) -> Vec<String> {
    let mut broken = Vec::new();
    let may = may_be_in(record, user, None);
    let is_in: BTreeSet<bool> =
        record.participants.values().map(|all| all.iter().any(|participant| participant == user)).collect();
    if is_in.len() != 1 || !is_in.is_subset(&may.iter().copied().collect()) {
        broken.push(format!("is a member: {is_in:?}, may be {may:?}"));
    }
    let Some(nodes) = record.told.get(user).filter(|nodes| !nodes.is_empty()) else {
        broken.push("no node tells it anything".to_owned());
        return broken;
    };
    let first = nodes.values().next();
    for (node, seen) in nodes {
        let Seen { listed, history } = seen;
        if !is_in.contains(listed) || history.is_some() != *listed {
            let shown = history.is_some();
            broken
                .push(format!("is a member: {is_in:?}; on node {node} listed: {listed}, shown its messages: {shown}"));
        }
        if Some(seen) != first {
            broken.push(format!("node {node} tells it something else than the first"));
        }
    }
    broken
}

/// What the first node tells a user of the group's messages, if it may see them.
pub(super) fn history<'a>(record: &'a Members, user: &str) -> Option<&'a [Stored]> {
    record.told.get(user)?.values().next()?.history.as_deref()
}

/// Messages that a user was shown and should not have been, or the other way round.
fn messages(record: &Members, user: &str, present: &[Send], readable: History) -> Vec<String> {
    let told = history(record, user);
    let mut broken = strays(&record.sends.iter().collect::<Vec<_>>(), told.unwrap_or_default());
    let events = record.heard.get(user).map_or(&[][..], Vec::as_slice);
    broken.extend(disordered(events));
    let heard: BTreeSet<&str> = events.iter().filter_map(Event::message).collect();
    let there: BTreeSet<&str> = present.iter().filter_map(Send::id).collect();
    broken.extend(heard.difference(&there).map(|id| format!("heard {id}, which nobody is shown")));
    for send in present {
        let Outcome::Accepted { id, .. } = &send.outcome else { continue };
        let Some(was_in) = record.was_in(user, send) else { continue };
        if readable == History::OfMembership
            && told.is_some_and(|told| told.iter().any(|stored| stored.id == *id) != was_in)
        {
            broken.push(format!("was a member: {was_in}, and the history says otherwise of {send:?}"));
        }
        if !was_in && heard.contains(id.as_str()) {
            broken.push(format!("was no member, and heard {send:?}"));
        }
    }
    broken.extend(holes(record, user));
    let due = record.due(user).filter(|(id, _)| !heard.contains(id));
    broken.extend(due.map(|(id, seq)| format!("never heard {id}, number {seq}")));
    broken
}

/// Messages that a device did not hear between two that it did, on one connection, while nobody thought of taking its user out.
fn holes(record: &Members, user: &str) -> Vec<String> {
    let accepted = record.sends.iter().filter_map(|send| match &send.outcome {
        Outcome::Accepted { id, seq } => Some((*seq, (id.as_str(), send))),
        _ => None,
    });
    let accepted: BTreeMap<u64, (&str, &Send)> = accepted.collect();
    let heard = record.heard.get(user).into_iter().flatten();
    let heard: Vec<_> = heard.filter(|event| accepted.contains_key(&event.seq)).collect();
    let mut broken = Vec::new();
    for pair in heard.windows(2) {
        let [one, next] = pair else { continue };
        if one.connection != next.connection || one.seq >= next.seq {
            continue;
        }
        let (began, ended) = (accepted[&one.seq].1.began, accepted[&next.seq].1.ended);
        if record.turns_of(user).any(|turn| turn.began <= ended && (turn.ended >= began || turn.fate == Fate::Unknown))
        {
            continue;
        }
        let between = accepted.range(one.seq + 1..next.seq);
        broken.extend(
            between.map(|(seq, (id, _))| format!("heard {} and {}, and not {id}, number {seq}", one.seq, next.seq)),
        );
    }
    broken
}
