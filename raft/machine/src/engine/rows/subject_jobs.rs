//! Row of the number of a subject's waiting jobs of a kind.
//!
//! Layout: `2b | slot BE16 | 01 | thread 16 | kind NUL`, or `2b | slot BE16 | 02 | user NUL | kind NUL`.
//! Owns: the count that bounds them.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use super::key::{Key, KeyReader, KeyWriter};
use messenger_proto::job::{JobKind, JobSubject};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SubjectJobsKey {
    /// Whose.
    pub subject: JobSubject,
    /// Of which kind.
    pub kind: JobKind,
}

impl Key for SubjectJobsKey {
    const TAG: u8 = 0x2b;
    type Row = SubjectJobsRow;

    fn write(&self, key: &mut KeyWriter) {
        key.job_subject(&self.subject).job_kind(&self.kind);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { subject: key.job_subject()?, kind: key.job_kind()? })
    }
}

messenger_proto::wire_struct! {
    /// The count; without a row it is 0.
    #[derive(Default)]
    pub struct SubjectJobsRow { 1 => waiting: u32 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{job_kind, thread, user};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use messenger_proto::ids::{ThreadId, UserId};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = SubjectJobsKey> {
        let subject = prop_oneof![
            thread().prop_map(JobSubject::from),
            user().prop_map(JobSubject::from),
            any::<u128>().prop_map(|id| messenger_proto::asset::AssetId(id).into())
        ];
        (subject, job_kind()).prop_map(|(subject, kind)| SubjectJobsKey { subject, kind })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| key.subject.slot().get());
        }

        #[test]
        fn rows_round_trip(waiting: u32) {
            row_round_trips(&SubjectJobsRow { waiting });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let kind = JobKind::of("mail");
        let key = SubjectJobsKey { subject: ThreadId([7; 16]).into(), kind: kind.clone() };
        assert_eq!(key.encode(), [&[0x2b, 0x0a, 0x73, 1][..], &[7; 16], b"mail\0"].concat());
        let key = SubjectJobsKey { subject: UserId::new("alice").unwrap().into(), kind };
        assert_eq!(key.encode(), [&[0x2b, 0x16, 0xb0, 2][..], b"alice\0mail\0"].concat());
    }
}
