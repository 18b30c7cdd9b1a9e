//! Invariant of `seq` after a mistake: it identifies one message, and increases.
//!
//! Owns: this check, for each device between its reloads, and for senders across a mistake that the servers can detect.
//! Must not know: how far a new timeline skips ahead.

use crate::history::rollback::{Message, Received, Rollbacks};
use crate::history::{Record, Tick};
use std::collections::BTreeMap;

/// The invariant's name.
pub const PROMISE: &str = "seq goes back only if the servers cannot detect a mistake, and never before a reload";

/// The violations.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let record = &record.rollbacks;
    let devices = record.devices.iter().filter_map(|(device, received)| Some(format!("{device} {}", reuse(received)?)));
    devices.chain(regressions(record)).collect()
}

/// The first message whose `seq` contradicts an earlier one. A redelivery contradicts nothing.
fn reuse(received: &[(Tick, Received)]) -> Option<String> {
    let mut threads: BTreeMap<&str, BTreeMap<u64, &str>> = BTreeMap::new();
    for (at, received) in received {
        let Received::Message(Message { thread, id, seq }) = received else {
            threads.clear();
            continue;
        };
        let (seen, at) = (threads.entry(thread).or_default(), at.seconds());
        match (seen.get(seq), seen.last_key_value()) {
            (Some(earlier), _) if earlier == id => {}
            (Some(earlier), _) => return Some(format!("received seq {seq} as {earlier}, and at {at:.1} s as {id}")),
            (None, Some((last, _))) if last > seq => {
                return Some(format!("received seq {seq} after {last}, at {at:.1} s"));
            }
            (None, _) => drop(seen.insert(*seq, id)),
        }
    }
    None
}

fn regressions(record: &Rollbacks) -> Vec<String> {
    let (mut broken, mut known_since) = (Vec::new(), Tick::default());
    for (index, mistake) in record.mistakes.iter().enumerate() {
        if !mistake.is_detectable {
            known_since = mistake.at;
            continue;
        }
        let next = record.mistakes.get(index + 1).map_or(Tick(u64::MAX), |next| next.at);
        let mut greatest: BTreeMap<&str, u64> = BTreeMap::new();
        for sent in record.acknowledged.iter().filter(|sent| sent.during.from >= known_since) {
            let Message { thread, seq, .. } = &sent.message;
            let before = greatest.entry(thread).or_default();
            if sent.during.to < mistake.at {
                *before = (*before).max(*seq);
            } else if (mistake.at..next).contains(&sent.during.from) && seq <= before {
                let at = mistake.at.seconds();
                broken.push(format!("{thread} had reached seq {before} at {at:.1} s, and continued with {seq}"));
                break;
            }
        }
    }
    broken
}
