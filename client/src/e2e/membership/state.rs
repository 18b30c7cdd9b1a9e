//! The verified members, admins and invite links of a signed group.
//!
//! Owns: who may make each change, and its effect.
//! Must not know: the network, the store or the clock.
//! Invariants: a change that grants a right applies only if its version exceeds that of its subject, so a replayed entry cannot
//! undo a removal. An invalid entry is skipped, so no member can block the log.

use super::entry::{self, Change, MembershipAction as Action, NEW_GROUP};
use bytes::Bytes;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::limits::THREAD_NAMES_MAX;
use messenger_proto::membership_log::MembershipEntry;

/// The number of current and former members, and of links, that a device records. Additions that the server rejected count too.
const SUBJECTS_MAX: usize = 4 * THREAD_NAMES_MAX;
/// A link is accepted for an hour after it expires, because clocks differ.
const EXPIRY_MARGIN_MS: u64 = 60 * 60 * 1_000;

messenger_proto::wire_struct! {
    /// A current or former member.
    #[derive(Default)]
    #[allow(clippy::struct_excessive_bools, reason = "the flags are stored separately")]
    pub(super) struct Member {
        1 => user: String,
        /// The account key with which the member signs. Empty if none was recorded.
        2 => key: Bytes,
        3 => version: u64,
        4 => is_present: bool,
        5 => is_admin: bool,
        /// Another member removed this one, so links that existed then do not admit them.
        6 => is_expelled: bool,
        /// The server has listed the member since the last addition.
        7 => was_listed: bool,
    }
}

messenger_proto::wire_struct! {
    /// An invite link. It is kept after it has ended, so that it cannot be registered again.
    pub(super) struct Link {
        /// The change that registered it. Its key is cleared when the link ends.
        1 => invite: Change,
        2 => creator: String,
        3 => uses: u32,
    }
}

messenger_proto::wire_struct! {
    /// What a device has verified of a group.
    #[derive(Default)]
    pub(super) struct Group {
        /// The number of entries that were read.
        1 => length: u32,
        /// The hash of those entries.
        2 => head: Bytes,
        /// The hash of those entries without the last.
        3 => previous_head: Bytes,
        /// In the order in which they joined.
        4 => members: Vec<Member>,
        5 => links: Vec<Link>,
        /// Every member may add members.
        6 => is_open: bool,
        7 => rule_version: u64,
        /// The log is being read again from its start.
        8 => is_rereading: bool,
        /// The log was read again at least once, so any later entry may be a replay.
        9 => was_rewound: bool,
    }
}

/// What the signer of an entry may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Authority {
    None,
    Member,
    Admin,
}

impl Group {
    fn find(&self, user: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.user == user)
    }

    /// Returns a current member.
    pub(super) fn member(&self, user: &str) -> Option<&Member> {
        self.find(user).filter(|member| member.is_present)
    }

    /// The version that a change must exceed.
    pub(super) fn version_of(&self, action: Action, subject: &str) -> u64 {
        match action {
            Action::Open | Action::Close => self.rule_version,
            Action::Invite | Action::Revoke => 0,
            _ => self.find(subject).map_or(0, |member| member.version),
        }
    }

    /// Starts reading the log again, because the server no longer has the entries that were read. Their effects are kept.
    pub(super) fn rewind(&mut self) {
        (self.length, self.head, self.is_rereading) = (0, Bytes::new(), true);
        self.was_rewound = true;
    }

    /// Reads the next entry. Returns `false` if it is a first entry that does not belong to this group. `own` is this device's
    /// user and account key: users can always decide who reads their own messages.
    pub(super) fn read(&mut self, thread: ThreadId, entry: &MembershipEntry, own: (&UserId, &Bytes)) -> bool {
        let (is_first, author) = (self.length == 0, entry.author.as_str());
        if is_first && entry.group_id() != thread {
            return false;
        }
        if let Some(body) = entry::verify(if is_first { NEW_GROUP } else { thread }, entry) {
            let authority = match self.member(author).filter(|member| member.key == body.signer) {
                _ if is_first || own == (&entry.author, &body.signer) => Authority::Admin,
                Some(member) if member.is_admin => Authority::Admin,
                Some(_) => Authority::Member,
                None => Authority::None,
            };
            // A replayed grant must not become valid through a right that its author received afterward.
            let floor = match self.member(author) {
                Some(member) if self.was_rewound && entry.author != *own.0 => {
                    member.version.max(if member.is_admin { 0 } else { self.rule_version })
                }
                _ => 0,
            };
            for change in &body.changes {
                if change.action == Action::Join {
                    self.join(author, &body.signer, change);
                } else if (is_first || body.previous == self.head)
                    && (change.version > floor || change.action.restricts())
                {
                    self.apply(author, authority, change);
                }
            }
        }
        let head = Bytes::copy_from_slice(&entry.hash(&self.head));
        self.previous_head = std::mem::replace(&mut self.head, head);
        self.length += 1;
        true
    }

    fn permits(&self, author: &str, authority: Authority, change: &Change) -> bool {
        let is_own_link = |link: &Link| link.invite.subject == change.subject && link.creator == author;
        let required = match change.action {
            // Leaving needs no recorded key. Only a node can forge the author, and a node can exclude a member in any case.
            Action::Remove if change.subject == author && self.member(author).is_some() => Authority::None,
            Action::Add | Action::Invite if self.is_open => Authority::Member,
            Action::Rekey if change.subject == author => Authority::Member,
            Action::Revoke if self.links.iter().any(is_own_link) => Authority::Member,
            _ => Authority::Admin,
        };
        authority >= required
    }

    /// Applies a change if its author may make it.
    pub(super) fn apply(&mut self, author: &str, authority: Authority, change: &Change) {
        let Change { action, ref subject, version, .. } = *change;
        // A restriction ignores versions, so that members cannot prevent their removal by choosing the highest one.
        let is_fresh = version > self.version_of(action, subject) || (action.restricts() && !self.is_rereading);
        if !is_fresh || !self.permits(author, authority, change) {
            return;
        }
        match action {
            Action::Open | Action::Close => {
                (self.is_open, self.rule_version) = (action == Action::Open, self.rule_version.max(version));
            }
            Action::Invite | Action::Revoke => match self.links.iter().position(|it| it.invite.subject == *subject) {
                Some(at) if action == Action::Revoke => self.links[at].invite.key.clear(),
                None if self.links.len() < SUBJECTS_MAX => {
                    if action == Action::Revoke {
                        // The id came from the server, which may have falsified it to keep the real link valid.
                        for link in &mut self.links {
                            link.invite.key.clear();
                        }
                    }
                    self.links.push(Link { invite: change.clone(), creator: author.to_owned(), uses: 0 });
                }
                _ => {}
            },
            _ => self.change_member(author, authority, change),
        }
        self.end_links(if authority == Authority::Admin { version } else { 0 });
    }

    fn change_member(&mut self, author: &str, authority: Authority, change: &Change) {
        let known = self.members.iter().position(|member| member.user == change.subject);
        if known.is_none() && self.members.len() >= SUBJECTS_MAX {
            return;
        }
        let mut member = known.map(|at| self.members.remove(at)).unwrap_or_default();
        let was_present = member.is_present;
        match change.action {
            Action::Add | Action::Join => (member.is_present, member.was_listed) = (true, false),
            Action::Remove => member.remove(author != change.subject),
            Action::Promote => member.is_admin = was_present,
            Action::Demote => member.is_admin = false,
            _ => {}
        }
        // Adding a member again must not give the author that member's rights.
        let may_set_key = match change.action {
            Action::Add | Action::Join => !was_present || (authority == Authority::Admin && !member.is_admin),
            action => was_present && !action.restricts(),
        };
        if may_set_key && !change.key.is_empty() {
            member.key = change.key.clone();
        }
        member.user.clone_from(&change.subject);
        // A node can forge a departure, and the highest version would prevent the member's return.
        if change.action != Action::Remove || authority != Authority::None {
            member.version = member.version.max(change.version);
        }
        self.members.insert(known.filter(|_| was_present).unwrap_or(self.members.len()), member);
    }

    fn join(&mut self, author: &str, signer: &Bytes, change: &Change) {
        let known = self.find(author).cloned().unwrap_or_default();
        let Some(link) = self.links.iter_mut().find(|link| link.invite.key == *signer) else { return };
        let is_barred = !known.is_present && known.is_expelled && link.invite.version <= known.version;
        if change.subject != author || change.version <= known.version || is_barred {
            return;
        }
        link.uses += u32::from(!known.is_present);
        self.change_member(author, Authority::None, change);
        self.end_links(0);
    }

    /// Ends the links that are used up, that have expired by `time`, or whose creator may no longer add members.
    pub(super) fn end_links(&mut self, time: u64) {
        let mut links = std::mem::take(&mut self.links);
        for Link { invite, creator, uses } in links.iter_mut().filter(|link| !link.invite.key.is_empty()) {
            let is_valid = (invite.max_uses == 0 || *uses < invite.max_uses)
                && (invite.expires_at == 0 || time.saturating_sub(EXPIRY_MARGIN_MS) < invite.expires_at)
                && self.member(creator).is_some_and(|member| member.is_admin || self.is_open);
            if !is_valid {
                invite.key.clear();
            }
        }
        self.links = links;
    }

    /// Removes the members whom the server no longer lists. A removal needs no signature, but a return does. A member who was
    /// never listed stays, because an addition is signed before it is sent to the server.
    pub(super) fn compare(&mut self, listed: &[UserId]) {
        for member in self.members.iter_mut().filter(|member| member.is_present) {
            if listed.iter().any(|user| user.as_str() == member.user) {
                member.was_listed = true;
            } else if member.was_listed {
                member.remove(false);
            }
        }
        self.end_links(0);
    }
}

impl Member {
    fn remove(&mut self, is_expelled: bool) {
        (self.is_present, self.is_admin, self.is_expelled) = (false, false, is_expelled);
        self.key.clear();
    }
}
