//! A member's own settings of a thread, requests of strangers, and whom a user lets near.
//!
//! Owns: the commands, questions and events, and the settings as the member is shown them.
//! Must not know: what brings an archived or hidden thread back; who is a stranger, and when that matters.

use crate::decision::Level;
use crate::ids::{DeviceId, Millis, Seq, ThreadId, UserId};
use crate::message_filter::LevelChange;

crate::wire_code! {
    /// Whether a member has let a thread in.
    #[derive(Default)]
    pub enum ThreadState {
        /// It takes part like anybody.
        #[default]
        1 => Accepted = "accepted",
        /// A stranger brought it in, and it has not said yet. Until then it gives no sign of itself there.
        2 => Requested = "requested",
        /// It does not want to hear of the thread.
        3 => Declined = "declined",
    }
}

crate::wire_code! {
    /// One of the lists that a user's threads are in.
    pub enum ThreadList { 1 => Accepted = "accepted", 2 => Requested = "requested" }
}

crate::wire_code! {
    /// Who may open a thread with a user, or take it into a group.
    #[derive(Default)]
    pub enum Contacts {
        #[default]
        1 => Everyone = "everyone",
        /// Those who share a thread with the user that it accepted.
        2 => Known = "known",
        3 => Nobody = "nobody",
    }
}

crate::wire_struct! {
    /// What a member has made of a thread for itself. Nobody else is told.
    #[derive(Default)]
    pub struct ThreadSettings {
        /// No notifications until then, which may be over.
        1 => muted_until: Option<Millis>,
        /// Put away until there is a new message.
        2 => archived: bool,
        3 => favourite: bool,
        /// Not listed until there is a new message.
        4 => hidden: bool,
        5 => state: ThreadState,
        /// The member marked the thread as unread.
        40 => marked_unread: bool,
        /// The number of messages that the member deleted for themselves.
        41 => deleted_for_me: u64,
        /// Hiding the thread has removed the events up to this one from the member's history.
        42 [ClearedPosition] => cleared: Seq,
        /// The thread's own notification level.
        600 => level: Option<Level>,
    }
}

crate::wire_struct! {
    /// A time that is replaced; `None` takes it away.
    pub struct TimeChange { 1 => to: Option<Millis> }
}

crate::wire_struct! {
    /// Changes a member's own settings of a thread; what is `None` stays as it is.
    pub struct SetThreadSettings {
        1 => thread: ThreadId,
        2 => user: UserId,
        3 => muted_until: Option<TimeChange>,
        4 => archived: Option<bool>,
        5 => favourite: Option<bool>,
        /// Of a 1:1. `true` also takes everything that there is of it out of the member's sight, for good.
        6 => hidden: Option<bool>,
        /// Answers a request: that it is accepted or declined. Whoever declines a group leaves it.
        7 => state: Option<ThreadState>,
        40 => marked_unread: Option<bool>,
        600 => level: Option<LevelChange>,
    }
}

crate::wire_struct! {
    /// The settings, after the command.
    pub struct ThreadSettingsReply { 1 => settings: ThreadSettings }
}

crate::wire_struct! {
    /// A member changed its own settings.
    pub struct SettingsChanged {
        1 => user: UserId,
        /// The device that did, which is not told; `None` if it is not known.
        2 => device: Option<DeviceId>,
        3 => settings: ThreadSettings,
    }
}

crate::wire_struct! {
    /// To a user's shard: who may bring it into threads.
    pub struct SetContacts { 1 => user: UserId, 2 => contacts: Contacts }
}

crate::wire_struct! {
    /// Who may bring a user into threads. Answer: [`ContactsAnswer`].
    pub struct ContactsQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// See [`ContactsQuery`].
    pub struct ContactsAnswer { 1 => contacts: Contacts }
}

crate::wire_struct! {
    /// To the shard of some users: which of them are in none of these threads, or have accepted none. Answer:
    /// [`StrangersAnswer`].
    pub struct StrangersQuery { 1 => users: Vec<UserId>, 2 => threads: Vec<ThreadId> }
}

crate::wire_struct! {
    /// The users, in the order asked.
    pub struct StrangersAnswer { 1 => strangers: Vec<UserId> }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire;
    use proptest::prelude::*;

    fn settings() -> impl Strategy<Value = ThreadSettings> {
        let state = prop::sample::select(ThreadState::ALL);
        (any::<Option<u64>>(), any::<[bool; 3]>(), state).prop_map(|(until, [archived, favourite, hidden], state)| {
            ThreadSettings {
                muted_until: until.map(Millis),
                archived,
                favourite,
                hidden,
                state,
                marked_unread: false,
                deleted_for_me: 0,
                cleared: Seq(0),
                level: None,
            }
        })
    }

    proptest! {
        #[test]
        fn changes_and_settings_come_back(
            until: Option<Option<u64>>, flags: [Option<bool>; 3], settings in settings(), device in any::<bool>(),
            state in prop::option::of(prop::sample::select(ThreadState::ALL)),
        ) {
            let [archived, favourite, hidden] = flags;
            let user = UserId::new("al").unwrap();
            let muted_until = until.map(|until| TimeChange { to: until.map(Millis) });
            let thread = ThreadId([7; 16]);
            let user_too = user.clone();
            let change =
                SetThreadSettings { thread, user: user_too, muted_until, archived, favourite, hidden, state, marked_unread: None, level: None };
            prop_assert_eq!(SetThreadSettings::from_wire(&change.to_wire()).unwrap(), change);
            let device = device.then(|| DeviceId::new("phone").unwrap());
            let changed = SettingsChanged { user, device, settings };
            prop_assert_eq!(SettingsChanged::from_wire(&changed.to_wire()).unwrap(), changed);
        }

        #[test]
        fn bytes_that_are_no_settings_are_refused_or_read(bytes in prop::collection::vec(any::<u8>(), 0..60)) {
            let _ = (SetThreadSettings::from_wire(&bytes), SettingsChanged::from_wire(&bytes));
        }
    }

    #[test]
    fn the_tags_are_pinned() {
        let settings = ThreadSettings {
            muted_until: Some(Millis(5)),
            archived: true,
            favourite: true,
            hidden: true,
            state: ThreadState::Requested,
            marked_unread: false,
            deleted_for_me: 0,
            cleared: Seq(0),
            level: None,
        };
        assert_eq!(settings.to_wire(), [0x0a, 2, 0x08, 5, 0x10, 1, 0x18, 1, 0x20, 1, 0x28, 2]);
    }
}
