//! The state of a signed group in stores of release 0.4.0.
//!
//! Owns: its format, and carrying over what a new reading of the log would not find.
//! Must not know: the network or the store.
//! Invariants: at the position that the old release had reached, the members and their rights are the ones that it had verified.

use super::entry::{Change, MembershipAction as Action};
use super::group::Group;
use super::memory::id_of;
use super::state::Authority;
use bytes::Bytes;

messenger_proto::wire_struct! {
    /// A current or former member.
    pub(super) struct ReleasedMember {
        1 => user: String,
        2 => key: Bytes,
        4 => is_present: bool,
        5 => is_admin: bool,
        7 => was_listed: bool,
    }
}

messenger_proto::wire_struct! {
    /// An invite link. Its key is empty if it has ended.
    pub(super) struct ReleasedLink { 1 => invite: Change }
}

messenger_proto::wire_struct! {
    /// A row of [`SIGNED_MEMBERS`](crate::e2e::rows::SIGNED_MEMBERS).
    pub(super) struct ReleasedGroup {
        2 => head: Bytes,
        4 => members: Vec<ReleasedMember>,
        5 => links: Vec<ReleasedLink>,
        6 => is_open: bool,
    }
}

impl Group {
    /// Ends the rights that the old release did not have. If the reading is at its position, this also restores the approvals that
    /// applied only to this device.
    pub(super) fn inherit(&mut self, released: &ReleasedGroup) {
        let Self { view, memory, .. } = self;
        for member in &mut view.members {
            match released.members.iter().find(|known| known.user == member.user && known.is_present) {
                None => member.remove(memory),
                Some(known) if known.key != member.key && known.is_admin => memory.end(&mut member.key_grants),
                Some(known) if !known.is_admin => memory.end(&mut member.role.grants),
                Some(_) => {}
            }
        }
        for link in
            view.links.iter_mut().filter(|link| released.links.iter().all(|it| it.invite.key != link.invite.key))
        {
            memory.end(&mut link.grants);
        }
        if !released.is_open {
            memory.end(&mut view.open);
        }
        let id = id_of(&[], "released", &released.head);
        for known in released.members.iter().filter(|known| known.is_present && released.head == self.head) {
            let read = view.find(&known.user).cloned().unwrap_or_default();
            let lacks_role = known.is_admin && (read.role.grants.is_empty() || read.key != known.key);
            for (action, is_lacking) in
                [(Action::Add, read.membership.grants.is_empty()), (Action::Promote, lacks_role)]
            {
                if is_lacking {
                    view.apply(
                        ("", Authority::Admin),
                        id,
                        &Change::new(action, &known.user, 0, known.key.clone()),
                        memory,
                    );
                }
            }
            if let Some(member) = view.find_mut(&known.user) {
                member.membership.was_listed |= known.was_listed;
            }
        }
        self.has_inherited = true;
    }
}
