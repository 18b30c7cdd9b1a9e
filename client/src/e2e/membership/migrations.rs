//! The state of a signed group in stores of release 0.4.0.
//!
//! Owns: its format, and carrying over what a new reading of the log would not find.
//! Must not know: the network or the store.
//! Invariants: at the position that the old release had reached, the members and their rights are the ones that it had verified.

use super::entry::{Change, MembershipAction as Action};
use super::group::Group;
use super::memory::id_of;
use super::state::{Authority, Link};
use bytes::Bytes;

messenger_proto::wire_struct! {
    /// A current or former member.
    pub(super) struct ReleasedMember {
        1 => user: String,
        2 => key: Bytes,
        3 => version: u64,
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
        7 => rule_version: u64,
    }
}

impl Group {
    /// Ends the rights that the old release did not have. If the reading is at its position, this also restores the approvals that
    /// applied only to this device. In any other log, only the old release's versions show which grants it had seen.
    pub(super) fn inherit(&mut self, released: &ReleasedGroup) {
        let Self { view, memory, .. } = self;
        let is_at_position = released.head == self.head;
        for member in &mut view.members {
            match released.members.iter().find(|known| known.user == member.user) {
                // The old release may have rejected the join because of a clock, so an admin decides.
                None if is_at_position => member.membership.grants.clear(),
                Some(known) if !is_at_position && member.version > known.version => {}
                Some(known) if !known.is_present => member.remove(memory),
                Some(known) if !known.is_admin => memory.end(&mut member.role.grants),
                Some(known) if known.key != member.key => memory.end(&mut member.key_grants),
                _ => {}
            }
        }
        for Link { invite, grants, .. } in &mut view.links {
            if released.links.iter().any(|known| known.invite.subject == invite.subject && known.invite.key.is_empty())
            {
                memory.end(grants);
            }
        }
        if !released.is_open && (is_at_position || view.rule_version <= released.rule_version) {
            memory.end(&mut view.open);
        }
        let id = id_of(&[], "released", &released.head);
        for known in released.members.iter().filter(|known| known.is_present && is_at_position) {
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
        self.has_inherited = is_at_position;
    }
}
