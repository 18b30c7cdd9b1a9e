//! Filters of a thread's history.
//!
//! Owns: the `root_id`, `replies` and `media` parameters, and their form in a cursor.
//! Must not know: the rest of a cursor, or how a filter is applied.
//! Invariants: a cursor without a filter has the bytes that it had before there were filters.

use super::message_of;
use crate::parse::extract::Params;
use crate::parse::input::Complaint;
use crate::routes::operation::{Parameter, Shape, parameter};
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::replies::HistoryFilter;
use schemars::json_schema;

pub(super) const ROOT: Parameter = parameter::<MessageId>("root_id", "Return only the replies under this message.");
pub(super) const REPLIES: Parameter = Parameter {
    name: "replies",
    about: "`exclude` leaves out messages that have a `root_id`, unless they have `broadcast`. The default is `include`.",
    shape: Shape::inline(|_| json_schema!({ "type": "string", "enum": ["include", "exclude"] })),
    is_required: false,
};
pub(super) const MEDIA: Parameter = parameter::<bool>("media", "If true, return only messages that have attachments.");

/// The first byte of a filtered cursor. That of any other cursor is the code of its order, which is lower.
const BY_ROOT: u8 = 0x80;
const WITHOUT_REPLIES: u8 = 0x81;
const WITH_ATTACHMENTS: u8 = 0x82;

const NONE: HistoryFilter = HistoryFilter { root: None, without_replies: false, with_attachments: false };

/// Takes the one filter that the parameters may have.
pub(super) fn take(params: &mut Params, thread: Option<ThreadId>) -> Option<HistoryFilter> {
    let root = params.take(ROOT.name, |text| message_of(text, thread));
    let without_replies = params.take(REPLIES.name, |text| choice(text, ["include", "exclude"])).unwrap_or_default();
    let with_attachments = params.take(MEDIA.name, |text| choice(text, ["false", "true"])).unwrap_or_default();
    if without_replies && root.is_some() {
        params.complain(REPLIES.name, "must not be given together with root_id");
    }
    if with_attachments && (without_replies || root.is_some()) {
        params.complain(MEDIA.name, "must not be given together with root_id or replies");
    }
    Some(HistoryFilter { root, without_replies, with_attachments }).filter(|filter| *filter != NONE)
}

fn choice(text: &str, [off, on]: [&str; 2]) -> Result<bool, Complaint> {
    if text == on || text == off { Ok(text == on) } else { Err(format!("must be one of {off}, {on}").into()) }
}

/// The bytes that precede the position in a cursor.
pub(super) fn prefix(filter: Option<HistoryFilter>) -> Vec<u8> {
    match filter {
        None => Vec::new(),
        Some(HistoryFilter { root: Some(root), .. }) => [&[BY_ROOT][..], &root.0.to_be_bytes()].concat(),
        Some(HistoryFilter { without_replies: true, .. }) => vec![WITHOUT_REPLIES],
        Some(_) => vec![WITH_ATTACHMENTS],
    }
}

/// Splits a cursor into its filter and its position.
pub(super) fn split(bytes: &[u8]) -> Option<(Option<HistoryFilter>, &[u8])> {
    Some(match bytes.split_first()? {
        (&BY_ROOT, rest) => {
            let (root, rest) = rest.split_first_chunk()?;
            (Some(HistoryFilter { root: Some(MessageId(u128::from_be_bytes(*root))), ..NONE }), rest)
        }
        (&WITHOUT_REPLIES, rest) => (Some(HistoryFilter { without_replies: true, ..NONE }), rest),
        (&WITH_ATTACHMENTS, rest) => (Some(HistoryFilter { with_attachments: true, ..NONE }), rest),
        _ => (None, bytes),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_cursor_keeps_its_filter(kind in 0usize..4, root: u128, order in 0u8..3, rest: Vec<u8>) {
            let filter = [
                None,
                Some(HistoryFilter { root: Some(MessageId(root)), ..NONE }),
                Some(HistoryFilter { without_replies: true, ..NONE }),
                Some(HistoryFilter { with_attachments: true, ..NONE }),
            ][kind];
            let position = [vec![order], rest].concat();
            let cursor = [prefix(filter), position.clone()].concat();
            prop_assert_eq!(split(&cursor), Some((filter, &position[..])));
        }
    }
}
