//! A job: what waits to be run, in order of time, and behind it what is dead.
//!
//! Layout: `2a | kind NUL | due BE64 | job 16`; the time of a dead one is [`NEVER`].
//! Owns: the queue of each kind, so that what is due is found by one short scan whatever else waits.
//! Must not know: when the row is written or read; what it holds is said in [`Job`].
//! Invariants: the tag and the layout never change; the value only gains fields.

use super::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::Millis;
use messenger_proto::job::Job;
pub use messenger_proto::job::JobPlace as JobKey;

/// When a dead job runs.
pub const NEVER: Millis = Millis(u64::MAX);

impl Key for JobKey {
    const TAG: u8 = 0x2a;
    type Row = Job;

    fn write(&self, key: &mut KeyWriter) {
        key.job_kind(&self.kind).millis(self.due).job(self.id);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { kind: key.job_kind()?, due: key.millis()?, id: key.job()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{job_kind, number};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use bytes::Bytes;
    use messenger_proto::ids::ThreadId;
    use messenger_proto::job::JobId;
    use messenger_proto::job::JobKind;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = JobKey> {
        let id = prop_oneof![0..3_u128, any::<u128>()];
        (job_kind(), number(), id).prop_map(|(kind, due, id)| JobKey { kind, due: Millis(due), id: JobId(id) })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |_| 0);
        }

        #[test]
        fn rows_round_trip(failures: u32, error in prop::option::of(".{0,9}")) {
            let payload = Bytes::from_static(b"p");
            row_round_trips(&Job { subject: ThreadId([7; 16]).into(), payload, failures, error });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = JobKey { kind: JobKind::of("mail"), due: Millis(9), id: JobId(5) };
        let bytes: [&[u8]; 4] = [&[0x2a], b"mail\0", &9_u64.to_be_bytes(), &5_u128.to_be_bytes()];
        assert_eq!(key.encode(), bytes.concat());
    }
}
