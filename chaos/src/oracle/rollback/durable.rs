//! Invariant of durability after a mistake: it destroys only the messages that its copy or backup lacks.
//!
//! Owns: this check.
//! Must not know: what devices received.

use crate::history::Record;
use crate::history::rollback::{Acknowledged, Checkpoint, Mistake};

/// The invariant's name.
pub const PROMISE: &str =
    "a message that is acknowledged after a mistake, or before the copy that it used, is never lost";

/// The violations.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let record = &record.rollbacks;
    let mut broken = Vec::new();
    for checkpoint in record.reads.iter().chain(&record.checkpoints) {
        let is_required = |sent: &&Acknowledged| !record.mistakes.iter().any(|one| undoes(one, sent, checkpoint));
        let required: Vec<&Acknowledged> = record.covered_by(checkpoint).filter(is_required).collect();
        for (node, stored) in &checkpoint.stored {
            let lost: Vec<_> = required.iter().filter(|sent| !stored.contains(&sent.message.id)).collect();
            if let Some(first) = lost.first() {
                broken.push(format!(
                    "at {:.1} s, node {node} lacks {} messages; the first is {}, acknowledged at {:.1} s",
                    checkpoint.at.seconds(),
                    lost.len(),
                    first.message.id,
                    first.during.to.seconds()
                ));
            }
        }
    }
    broken
}

fn undoes(mistake: &Mistake, sent: &Acknowledged, checkpoint: &Checkpoint) -> bool {
    mistake.at < checkpoint.at
        && sent.during.from < mistake.at
        && mistake.undoes_from.is_some_and(|from| sent.during.to >= from)
}
