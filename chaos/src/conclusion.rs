//! Verdict on a run: what was checked, and which invariants broke.
//!
//! Owns: counting what was checked, and failing when a promise was broken or when the run proved nothing.
//! Must not know: how the record came about; what is right, the oracle says.

use crate::history::{Ear, Fate, Outcome, Record};
use crate::oracle::{self, Violation};
use std::collections::BTreeMap;

/// Violations of each invariant that are shown.
const SHOWN: usize = 5;

/// What a run amounted to.
#[derive(Debug, Clone)]
pub struct Conclusion {
    /// How much of what was checked.
    pub counts: Vec<(&'static str, usize)>,
    /// Promises that were broken.
    pub violations: Vec<Violation>,
    /// Parts of the load of which nothing came: if there are any, the run proved nothing.
    pub idle: Vec<&'static str>,
}

impl Conclusion {
    /// Judges a run.
    #[must_use]
    pub fn of(record: &Record) -> Self {
        Self { counts: counts(record), violations: oracle::judge(record), idle: idle(record) }
    }

    /// The invariants that were broken.
    #[must_use]
    pub fn broken(&self) -> Vec<&'static str> {
        let mut broken: Vec<_> = self.violations.iter().map(|violation| violation.invariant).collect();
        broken.dedup();
        broken
    }

    /// Some violations of each invariant that was broken.
    #[must_use]
    pub fn shown(&self) -> Vec<String> {
        let of_each = self.violations.chunk_by(|one, next| one.invariant == next.invariant);
        of_each.flat_map(|of| of.iter().take(SHOWN)).map(ToString::to_string).collect()
    }
}

/// Prints what a run amounted to and fails on any violation, or when it proved nothing.
///
/// # Panics
/// When an invariant was broken, or too little happened for the run to mean anything.
pub fn conclude(record: &Record) {
    let conclusion = Conclusion::of(record);
    for (what, count) in &conclusion.counts {
        println!("{count:>8} {what}");
    }
    let Conclusion { violations, idle, .. } = &conclusion;
    assert!(violations.is_empty(), "{} violations:\n{}", violations.len(), conclusion.shown().join("\n"));
    assert!(idle.is_empty(), "parts of the workload made no progress: {idle:?}");
}

/// Parts of the load of which nothing came.
fn idle(record: &Record) -> Vec<&'static str> {
    let Record { changes, keys, receipts, blocks, members, envelopes, expiry, search, .. } = record;
    let frames: usize = record.heard.values().map(Vec::len).sum();
    let accepted = accepted(record);
    let parts = [
        ("sending", accepted >= record.least.max(1)),
        ("listening", frames > accepted),
        ("looking at threads", !record.glances.is_empty()),
        ("editing and deleting", changes.changes.iter().any(|change| change.fate == Fate::Acknowledged)),
        ("reacting", changes.reactions.iter().any(|reacting| reacting.fate == Fate::Acknowledged)),
        ("taking keys", !keys.repeats.is_empty()),
        ("reading", receipts.markings.iter().any(|marking| marking.fate == Fate::Acknowledged)),
        ("looking at recipients", !receipts.looks.is_empty()),
        ("blocking", blocks.turns.iter().any(|turn| turn.fate == Fate::Acknowledged) && !blocks.states.is_empty()),
        ("coming and going", members.turns.iter().any(|turn| turn.fate == Fate::Acknowledged)),
        ("waking", record.wakes.iter().any(|wake| wake.missed.is_some())),
        ("looking at lists", !members.sights.is_empty()),
        ("sending in envelopes", envelopes.sends.iter().any(|send| matches!(send.outcome, Outcome::Accepted { .. }))),
        ("registering", !envelopes.registrations.is_empty()),
        ("disappearing", expiry.told.values().any(|told| !told.is_empty())),
        // A run without readable threads has no searches at all.
        ("searching", search.afterward.is_empty() || (!search.searches.is_empty() && !search.notes.is_empty())),
        ("joining the channel", record.channel.members.users.is_empty() || channel_joins(record) > 0),
        ("comparing replicas at the same entry", oracle::replicas::compared(&record.replicas) > 0),
        ("comparing their rows", oracle::replicas::compared(&record.holdings) > 0),
    ];
    parts.into_iter().filter(|(_, happened)| !happened).map(|(part, _)| part).collect()
}

fn channel_joins(record: &Record) -> usize {
    record.channel.members.turns.iter().filter(|turn| turn.add && turn.fate == Fate::Acknowledged).count()
}

fn accepted(record: &Record) -> usize {
    record.sends.iter().filter(|send| matches!(send.outcome, Outcome::Accepted { .. })).count()
}

/// How often a device that listened connected anew.
fn returns(record: &Record) -> usize {
    let mut connections: BTreeMap<&Ear, u32> = BTreeMap::new();
    for ((ear, _), heard) in &record.heard {
        let last = heard.last().map_or(0, |heard| heard.connection);
        let known = connections.entry(ear).or_default();
        *known = last.max(*known);
    }
    connections.values().map(|last| last.saturating_sub(1) as usize).sum()
}

fn counts(record: &Record) -> Vec<(&'static str, usize)> {
    let Record { changes, keys, receipts, blocks, members, envelopes, expiry, search, .. } = record;
    let ended = |wanted: &Outcome| record.sends.iter().filter(|send| send.outcome == *wanted).count();
    let acknowledged = |fate: &Fate| *fate == Fate::Acknowledged;
    vec![
        ("messages acknowledged", accepted(record)),
        ("messages whose sender gave up in doubt", ended(&Outcome::Unknown)),
        ("messages refused for now", ended(&Outcome::Refused)),
        ("reads of threads", record.glances.len()),
        ("devices that listened", receipts.heard.len()),
        ("times that one of them came back", returns(record)),
        ("messages heard by them", record.heard.values().map(Vec::len).sum()),
        ("edits and deletions", changes.changes.iter().filter(|change| acknowledged(&change.fate)).count()),
        ("reactions", changes.reactions.iter().filter(|reacting| acknowledged(&reacting.fate)).count()),
        ("events of changed threads heard", changes.heard.values().map(Vec::len).sum()),
        ("read marks", receipts.markings.iter().filter(|marking| acknowledged(&marking.fate)).count()),
        ("receipts heard", receipts.heard.values().map(Vec::len).sum()),
        ("looks at recipients", receipts.looks.len()),
        ("publications of keys", keys.publications.len()),
        ("requests for keys", keys.takings.len() + keys.repeats.len()),
        ("blocks set and lifted", blocks.turns.len()),
        ("messages to who blocks", blocks.states.len()),
        ("members added and removed", members.turns.len()),
        ("messages to who comes and goes", members.sends.len()),
        ("looks at lists of threads", members.sights.len()),
        ("messages in envelopes", envelopes.sends.len()),
        ("registrations of devices", envelopes.registrations.len()),
        ("messages that disappeared", expiry.told.values().next().map_or(0, Vec::len)),
        ("looks at them", expiry.looks.len()),
        ("searches", search.searches.len()),
        ("search results checked", search.searches.iter().map(|search| search.hits.len()).sum()),
        ("channel joins", channel_joins(record)),
        ("channel messages", record.channel.members.sends.iter().filter(|send| send.id().is_some()).count()),
        ("presence statuses compared", record.presence.compared),
        ("connections of a waking phone", record.wakes.iter().filter(|wake| wake.missed.is_some()).count()),
        ("shard splits", record.splits),
        ("shards whose replicas were compared", oracle::replicas::compared(&record.replicas)),
        ("shards whose replicas were compared row by row", oracle::replicas::compared(&record.holdings)),
    ]
}
