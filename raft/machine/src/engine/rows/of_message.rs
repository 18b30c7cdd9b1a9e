//! Rows beside a message's own.
//!
//! Owns: ranges of those families whose keys begin with a message's thread and number.
//! Must not know: what the rows hold.

use super::key::{Key, KeyRange, KeyWriter};
use crate::messages::rows::message::MessageKey;
use crate::threads::rows::member::SeqRange;
use messenger_proto::ids::ThreadId;

/// A key that begins with `thread | seq BE64` of a message.
pub trait OfMessage: Key {}

/// Those of one message.
#[must_use]
pub fn of_message<K: OfMessage>(MessageKey { thread, seq }: MessageKey) -> KeyRange {
    of_messages::<K>(thread, SeqRange { first: seq, last: seq })
}

/// Those of a thread's messages between two numbers.
#[must_use]
pub fn of_messages<K: OfMessage>(thread: ThreadId, range: SeqRange) -> KeyRange {
    KeyWriter::of::<K>().thread(thread).numbers(range.first, range.last)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::devices::rows::envelopes::EnvelopesKey;
    use crate::engine::rows::key::tests::{seq, thread, user};
    use crate::users::rows::earlier_text::EarlierTextKey;
    use crate::users::rows::seen_version::SeenVersionKey;
    use proptest::prelude::*;

    fn holds<K: OfMessage>(thread: ThreadId, range: SeqRange, key: &K) -> bool {
        let KeyRange { from, to } = of_messages::<K>(thread, range);
        (from..to).contains(&key.encode())
    }

    proptest! {
        #[test]
        fn a_range_holds_the_rows_of_its_messages(
            first in seq(), last in seq(), wanted in thread(), thread in thread(), seq in seq(), edit in seq(), user in user(),
        ) {
            for of in [wanted, thread] {
                let range = || SeqRange { first, last };
                let inside = of == thread && (first..=last).contains(&seq);
                prop_assert_eq!(holds(of, range(), &EnvelopesKey { thread, seq, user: user.clone() }), inside);
                prop_assert_eq!(holds(of, range(), &SeenVersionKey { thread, seq, user: user.clone() }), inside);
                prop_assert_eq!(holds(of, range(), &EarlierTextKey { thread, seq, edit }), inside);
            }
        }
    }
}
