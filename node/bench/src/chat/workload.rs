//! The users and threads of the chat benchmark, and the bodies of its messages.
//!
//! Owns: who sends to whom, the choice of a thread, and the message number at the start of each body.
//! Must not know: a system's protocol, or time.
//! Invariants: threads `0..pairs` are 1:1 and the rest are groups; a thread's receivers are distinct.

use crate::payload::Payload;
use std::fmt::Write;

/// The largest group. The receivers that a message has yet to reach fit in a 64-bit mask.
pub const GROUP_SIZE_MAX: usize = 64;
/// The smallest message, in bytes. It holds the message number.
pub const PAYLOAD_MIN: usize = 16;

/// The shape of the traffic. Pair `n` consists of sender `n` and receiver `n`.
#[derive(Debug, Clone, Copy)]
pub struct Workload {
    /// Pairs of distinct users, each with a 1:1 thread. At least 1.
    pub pairs: usize,
    /// Groups, each of one sender and several receivers from those pairs.
    pub groups: usize,
    /// Members of a group, including its sender: 2 to [`GROUP_SIZE_MAX`].
    pub group_size: usize,
    /// The percentage of messages that go to groups, if there are any.
    pub group_percent: u8,
    /// Bytes of a message, at least [`PAYLOAD_MIN`].
    pub payload: usize,
}

impl Workload {
    pub(super) fn threads(&self) -> usize {
        self.pairs + self.groups
    }

    /// A random thread.
    pub(super) fn pick(&self) -> usize {
        if self.groups > 0 && rand::random_range(0..100_u8) < self.group_percent {
            rand::random_range(self.pairs..self.threads())
        } else {
            rand::random_range(0..self.pairs)
        }
    }

    /// The sender of a thread, who has the same number as its first receiver.
    pub(super) fn sender(&self, thread: usize) -> usize {
        thread.checked_sub(self.pairs).map_or(thread, |group| group * (self.group_size - 1) % self.pairs)
    }

    pub(super) fn receivers(self, thread: usize) -> impl ExactSizeIterator<Item = usize> {
        let count = if thread < self.pairs { 1 } else { (self.group_size - 1).min(self.pairs) };
        let first = self.sender(thread);
        (0..count).map(move |offset| (first + offset) % self.pairs)
    }
}

/// Random bytes in base64, whose first 16 characters are the message number in hexadecimal.
pub(super) fn body(number: u64, payload: &mut Payload) -> String {
    let (mut body, mut stamp) = (String::new(), String::with_capacity(PAYLOAD_MIN));
    payload.append_base64(&mut body);
    // Writing to a String cannot fail.
    let _ = write!(stamp, "{number:016x}");
    body.replace_range(..PAYLOAD_MIN.min(body.len()), &stamp);
    body
}

/// The message number of a body.
pub(super) fn number_of(body: &str) -> Option<u64> {
    u64::from_str_radix(body.get(..PAYLOAD_MIN)?, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    proptest! {
        #[test]
        fn a_body_keeps_its_size_and_its_number(number: u64, size in PAYLOAD_MIN..600) {
            let body = body(number, &mut Payload::new(size));
            prop_assert_eq!(STANDARD.decode(&body).unwrap().len(), size);
            prop_assert_eq!(number_of(&body), Some(number));
        }

        #[test]
        fn a_thread_has_distinct_receivers_that_exist(pairs in 1..90_usize, groups in 0..9_usize, group_size in 2..=GROUP_SIZE_MAX) {
            let workload = Workload { pairs, groups, group_size, group_percent: 50, payload: PAYLOAD_MIN };
            let thread = workload.pick();
            let receivers: BTreeSet<_> = workload.receivers(thread).collect();
            prop_assert!(thread < workload.threads() && workload.sender(thread) < pairs);
            prop_assert_eq!(receivers.len(), workload.receivers(thread).len());
            prop_assert!(!receivers.is_empty() && receivers.iter().all(|receiver| *receiver < pairs));
        }
    }
}
