//! Row of a thread's rarely changing properties.
//!
//! Layout: `10 | thread`.
//! Owns: the row apart from the one that every message rewrites, see [`super::head`].
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};
use messenger_proto::model::ThreadKind;
use messenger_proto::pins::Pin;

row_key! {
    #[derive(Copy)]
    pub struct ThreadKey[0x10, slot(thread)] => ThreadRow { thread: ThreadId }
}

messenger_proto::wire_struct! {
    /// A thread, less its members and its progress.
    pub struct ThreadRow {
        1 => kind: ThreadKind,
        2 => title: Option<String>,
        3 => description: Option<String>,
        4 => created_at: Millis,
        5 => created_by: UserId,
        /// When the members or anything above last changed.
        6 => updated_at: Millis,
        /// In the order in which they were made.
        7 => pins: Vec<PinnedMessage>,
        /// Who set the title, and the description; `None` of what was set before version 7.
        8 => titled: Option<SetBy>,
        9 => described: Option<SetBy>,
        /// A URL, perhaps that of an asset.
        10 => picture: Option<String>,
        /// Who set that.
        11 => pictured: Option<SetBy>,
        /// Set for a channel.
        30 => channel: Option<messenger_proto::channel::ChannelSettings>,
        /// The channel has had no active admin since this event, so members who joined later cannot inherit the role.
        31 [ChannelAuthority] => vacant_after: Option<Seq>,
        /// The application's own id of a thread that its backend created.
        32 [Tenants] => external_id: Option<String>,
    }
}

messenger_proto::wire_struct! {
    /// Who set a text, by which event.
    pub struct SetBy { 1 => by: UserId, 2 => at: Seq }
}

messenger_proto::wire_struct! {
    /// A pin, and its message's number.
    pub struct PinnedMessage { 1 => seq: Seq, 2 => pin: Pin }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::row_round_trips;
    use messenger_proto::ids::MessageId;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_round_trip(title: Option<String>, at: u64, created_by in user()) {
            let (created_at, updated_at) = (Millis(at), Millis(at / 2));
            let kind = ThreadKind::Group;
            let pin = Pin { message: MessageId(u128::from(at)), by: created_by.clone(), at: created_at };
            let pins = vec![PinnedMessage { seq: Seq(at), pin }; 2];
            let (description, picture) = (title.clone(), title.clone());
            let titled = Some(SetBy { by: created_by.clone(), at: Seq(at) });
            let (described, pictured) = (titled.clone().filter(|_| at % 2 == 0), titled.clone());
            row_round_trips(&ThreadRow {
                kind,
                title,
                description,
                created_at,
                created_by,
                updated_at,
                pins,
                titled,
                described,
                picture,
                pictured,
                channel: None,
                vacant_after: Some(Seq(at)), external_id: None });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = ThreadKey { thread: ThreadId([7; 16]) };
        let bytes: [&[u8]; 3] = [&[0x10], &[0x0a, 0x73], &[7; 16]];
        assert_eq!(key.encode(), bytes.concat());
    }
}
