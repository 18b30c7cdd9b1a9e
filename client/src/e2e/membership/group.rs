//! A device's reading of a membership log.
//!
//! Owns: the authority of each entry, the expiry of links, and the difference between the log and what this device knows.
//! Must not know: the network or the store.
//! Invariants: `shared` depends only on the log. An invalid entry is skipped, so no member can block the log. A clock decides only
//! whether this device saw a join in time.

use super::entry::{self, Body, Change, MembershipAction as Action, NEW_GROUP};
use super::memory::{Id, Memory, id_of};
use super::state::{Authority, Grant, Link, Member, State};
use crate::endpoints;
use bytes::Bytes;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::membership_log::MembershipEntry;
use messenger_proto::wire::Wire;

/// A link is accepted for an hour after it expires, because clocks differ.
const EXPIRY_MARGIN_MS: u64 = 60 * 60 * 1_000;
/// The number of overdue changes in one entry, which keeps it within its size limit.
const OVERDUE_MAX: usize = 128;

messenger_proto::wire_struct! {
    /// A join that this device first saw after its link had expired.
    pub(super) struct LateJoin {
        1 => user: String,
        2 => id: Id,
        3 => deadline: u64,
        /// The user has written entries since, which become valid if the join is confirmed.
        4 => has_written: bool,
    }
}

messenger_proto::wire_struct! {
    /// A member's statement that the group continues in another. It counts once the memory has accepted its id.
    pub(super) struct Closing { 1 => author: UserId, 2 => successor: ThreadId, 3 => id: Id }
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
        /// What the signatures alone establish for every reader.
        4 => shared: State,
        /// What this device acts on. It also reflects the memory, unsigned restrictions and the user's own approvals.
        5 => view: State,
        6 => memory: Memory,
        7 => late: Vec<LateJoin>,
        /// Grants that end again when the current reading is complete; see [`Group::merge`].
        8 => deferred: Vec<Id>,
        /// The grants of earlier logs that the server did not continue. It could present one again after a removal.
        9 => displaced: Vec<Grant>,
        /// The server rejected this device's last entry because the log is full.
        10 => is_full: bool,
        /// The first entry, if it names a group that this one continues.
        11 => origin: Option<MembershipEntry>,
        /// The ids of the links that had expired when the log was last read to its end.
        12 => expired: Vec<String>,
        /// This reading has passed the position that release 0.4.0 had stored.
        13 => has_inherited: bool,
        /// The latest closing of each author.
        14 => closings: Vec<Closing>,
    }
}

/// The device that reads a log.
#[derive(Clone, Copy)]
pub(super) struct Reader<'r> {
    pub(super) user: &'r UserId,
    pub(super) account_key: &'r Bytes,
    pub(super) now: u64,
}

fn deadline(link: &Link) -> u64 {
    if link.invite.expires_at == 0 { u64::MAX } else { link.invite.expires_at.saturating_add(EXPIRY_MARGIN_MS) }
}

fn authorized(entry: Id, authority: Authority) -> Id {
    id_of(&entry, "authority", &[authority as u8])
}

fn admit(state: &mut State, link: &Link, id: Id, change: &Change, memory: &mut Memory) {
    state.change_member((&link.creator, Authority::None), id, change, memory);
    if let Some(member) = state.find_mut(&change.subject) {
        member.is_unconfirmed = link.invite.confirms_joins;
    }
    state.end_links(memory);
}

impl Group {
    /// Returns a verified member.
    pub(super) fn member(&self, user: &str) -> Option<&Member> {
        self.view.find(user).filter(|member| self.memory.holds(&member.membership.grants))
    }

    /// What both this device and every other reader let a user do with this key.
    pub(super) fn authority(&self, user: &str, key: &[u8]) -> Authority {
        self.view.authority(user, key, &self.memory).min(self.shared.authority(user, key, &Memory::default()))
    }

    /// The first closing by an admin.
    pub(super) fn closing(&self) -> Option<&Closing> {
        self.closings.iter().find(|closing| self.memory.has_accepted(closing.id))
    }

    /// Applies the participants that the server lists. Their roles suffice for a closing, because a group is continued when no
    /// signed role remains.
    pub(super) fn compare(&mut self, listed: &[endpoints::Member], now: u64) {
        self.view.compare(listed, now, &mut self.memory);
        let is_admin = |user: &UserId| listed.iter().any(|it| it.user_id == *user && it.is_admin());
        if self.closing().is_none()
            && let Some(closing) = self.closings.iter().find(|closing| is_admin(&closing.author))
        {
            self.memory.accept(closing.id);
        }
    }

    /// A group is closed only once. Otherwise an admin who was removed from the continuation could redirect the messages.
    fn record_closing(&mut self, closing: Closing, authority: Authority) {
        if self.closing().is_some() {
            return;
        }
        if authority == Authority::Admin {
            self.memory.accept(closing.id);
        }
        match self.closings.iter_mut().find(|known| known.author == closing.author) {
            Some(known) => *known = closing,
            None => self.closings.push(closing),
        }
    }

    /// Starts reading the log again. The memory is kept.
    pub(super) fn rewind(&mut self) {
        (self.length, self.head, self.shared, self.view, self.late, self.has_inherited) = Default::default();
        self.closings.clear();
    }

    /// Starts reading another log, because the server no longer has the entries that were read.
    pub(super) fn displace(&mut self) {
        for grant in self.view.grants() {
            if !self.displaced.contains(&grant) {
                self.displaced.push(grant);
            }
        }
        self.is_full = false;
        self.rewind();
    }

    /// Applies this user's restriction before it is in the log.
    pub(super) fn restrict(&mut self, user: &str, change: &Change) {
        self.view.apply((user, Authority::Admin), Id::default(), change, &mut self.memory);
        self.end_displaced(change);
    }

    fn end_displaced(&mut self, change: &Change) {
        let ended =
            self.displaced.iter().filter(|grant| grant.action == change.action && grant.subject == change.subject);
        self.memory.end(&mut ended.map(|grant| grant.id).collect());
    }

    /// Ends a reading that has reached the end of the log. Returns `false` if the log must be read again, because a late join has
    /// turned out to be valid.
    pub(super) fn complete(&mut self, now: u64) -> bool {
        self.expired = self
            .view
            .links
            .iter()
            .filter(|link| deadline(link) < now)
            .map(|link| link.invite.subject.clone())
            .collect();
        if self.late.iter().any(|join| now <= join.deadline || self.memory.has_accepted(join.id)) {
            self.rewind();
            return false;
        }
        self.memory.end(&mut self.deferred);
        true
    }

    /// Adds the memory of the user's other devices.
    pub(super) fn merge(&mut self, saved: &Memory, is_restore: bool) {
        if is_restore && self.displaced.is_empty() && self.memory.holds(&saved.ended) {
            // Before its restore, this device may have been shown a log without a removal. It judges every entry again. The ends
            // that it has read wait meanwhile, because they would invalidate their subjects' earlier entries.
            self.deferred.append(&mut std::mem::take(&mut self.memory).ended);
        }
        let known = self.memory.clone();
        self.memory.merge(saved);
        if is_restore && self.memory != known {
            self.rewind();
        }
    }

    /// Makes an entry that this device is about to append count for its user, whatever key signed it.
    pub(super) fn adopt(&mut self, entry: &MembershipEntry, previous: &[u8]) {
        self.memory.accept(authorized(id_of(&entry.hash(previous), "entry", &[]), Authority::Admin));
    }

    /// Reads the next entry. Returns `false` if it is a first entry that does not belong to this group.
    pub(super) fn read(&mut self, thread: ThreadId, entry: &MembershipEntry, reader: Reader<'_>) -> bool {
        let (is_first, head) = (self.length == 0, entry.hash(&self.head));
        if is_first && entry.group_id() != thread {
            return false;
        }
        if let Some(body) = entry::verify(if is_first { NEW_GROUP } else { thread }, entry) {
            match &body.changes[..] {
                [change] if change.action == Action::Join && change.subject == entry.author.as_str() => {
                    self.join(&body, change, reader.now);
                }
                _ if is_first || body.previous == self.head => self.apply(&entry.author, &body, &head, reader),
                _ => {}
            }
            if is_first {
                self.origin = body.continues.map(|_| entry.clone());
                self.view.members.iter_mut().for_each(|member| member.membership.was_listed = true);
            }
        }
        self.previous_head = std::mem::replace(&mut self.head, Bytes::copy_from_slice(&head));
        self.length += 1;
        true
    }

    fn apply(&mut self, user: &UserId, body: &Body, head: &[u8], reader: Reader<'_>) {
        let (author, is_first) = (user.as_str(), self.length == 0);
        let shared =
            if is_first { Authority::Admin } else { self.shared.authority(author, &body.signer, &Memory::default()) };
        let id = match &body.changes[..] {
            // If a restore of the server loses the replacement of a key, the old key may repeat it, but do nothing else.
            [change] if change.action == Action::Rekey && change.subject == author && shared > Authority::None => {
                id_of(&id_of(&[], author, &change.key), "replacement", &[])
            }
            _ => id_of(head, "entry", &[]),
        };
        // Users can always decide who reads their own messages.
        let is_own = user == reader.user && body.signer == *reader.account_key;
        let current =
            if is_first || is_own { Authority::Admin } else { self.view.authority(author, &body.signer, &self.memory) };
        // Each restriction ends displaced grants only once, because some of those may follow it in this log.
        let restriction = id_of(&id, "restriction", &[]);
        let is_new = !self.memory.has_accepted(restriction);
        if current > Authority::None {
            self.memory.accept(authorized(id, current));
        }
        let levels = [Authority::Admin, Authority::Inviter, Authority::Member];
        let authority = levels
            .into_iter()
            .find(|level| self.memory.has_accepted(authorized(id, *level)))
            .unwrap_or(Authority::None);
        // A restriction needs no key, so that one from an unlinked device counts. A node that forges one could as well remove the
        // member.
        let unsigned = authority.max(self.view.rank(author, &self.memory));
        self.late.iter_mut().for_each(|join| join.has_written |= join.user == author);
        // Grants come first, so that an entry that also ends its author's rights is still attributed to an admin.
        let grants = body.changes.iter().filter(|change| change.action != Action::Join && !change.action.restricts());
        for change in grants.chain(body.changes.iter().filter(|change| change.action.restricts())) {
            self.shared.apply((author, shared), id, change, &mut Memory::default());
            let authority = if change.action.restricts() { unsigned } else { authority };
            if change.action == Action::Close
                && let Ok(successor) = change.subject.parse()
            {
                self.record_closing(
                    Closing { author: user.clone(), successor, id: id_of(&id, "closing", &[]) },
                    authority,
                );
            }
            if self.view.apply((author, authority), id, change, &mut self.memory) {
                self.settle_late_joins(change);
                // An admin has no share of the log that could be full.
                self.is_full &= change.action != Action::Promote || change.subject != reader.user.as_str();
                if is_new && change.action.restricts() {
                    self.memory.accept(restriction);
                    self.end_displaced(change);
                }
            }
        }
    }

    /// An addition or a promotion confirms its subject's late joins, and a removal discards them.
    fn settle_late_joins(&mut self, change: &Change) {
        self.late.retain(|join| match change.action {
            _ if join.user != change.subject => true,
            Action::Add | Action::Promote => {
                self.memory.accept(join.id);
                join.has_written || change.action == Action::Promote
            }
            Action::Remove => {
                self.memory.end(&mut vec![join.id]);
                self.memory.has_accepted(join.id)
            }
            _ => true,
        });
    }

    fn join(&mut self, body: &Body, change: &Change, now: u64) {
        let (id, user) = (id_of(&[], "join", &body.to_wire()), &change.subject);
        if let Some(link) = self.shared.use_link(user, &body.signer, id, &Memory::default()) {
            admit(&mut self.shared, &link, id, change, &mut Memory::default());
        }
        let Some(link) = self.view.use_link(user, &body.signer, id, &self.memory) else { return };
        // No one confirms the joins by a link of release 0.4.0, so the time that they state has to be believed.
        let is_believed = !link.invite.confirms_joins
            && change.version <= deadline(&link)
            && !self.expired.contains(&link.invite.subject);
        if now <= deadline(&link) || is_believed || self.memory.has_accepted(id) {
            self.memory.accept(id);
            admit(&mut self.view, &link, id, change, &mut self.memory);
        } else {
            self.late.push(LateJoin { user: user.clone(), id, deadline: deadline(&link), has_written: false });
        }
    }

    /// The changes that this device can sign so that every reader agrees with it: the ends of rights that the log still grants, and
    /// confirmations of the joins that it saw in time.
    pub(super) fn overdue(&self, reader: Reader<'_>) -> Vec<Change> {
        let (me, mut changes) = (reader.user.as_str(), Vec::new());
        let authority = self.authority(me, reader.account_key);
        let has_ended =
            |grants: &[Id]| authority == Authority::Admin && !grants.is_empty() && !self.memory.holds(grants);
        let mut push = |action, subject: &str, key| changes.push(Change::new(action, subject, reader.now, key));
        for Member { user, membership, role, key, is_unconfirmed, .. } in &self.shared.members {
            let may_confirm =
                authority == Authority::Admin || (authority == Authority::Inviter && membership.grantor == me);
            if has_ended(&membership.grants) {
                push(Action::Remove, user, Bytes::new());
            } else if has_ended(&role.grants) {
                push(Action::Demote, user, Bytes::new());
            } else if *is_unconfirmed
                && may_confirm
                && let Some(member) = self.member(user)
            {
                push(Action::Add, user, if member.key == *key { key.clone() } else { Bytes::new() });
            }
        }
        for link in self.shared.links.iter().filter(|link| has_ended(&link.grants)) {
            push(Action::Revoke, &link.invite.subject, Bytes::new());
        }
        if has_ended(&self.shared.open) {
            push(Action::Close, "", Bytes::new());
        }
        changes.truncate(OVERDUE_MAX);
        changes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_admin_cannot_close_a_group_again_in_favor_of_another() {
        let mut group = Group::default();
        for byte in [1, 2] {
            let closing =
                Closing { author: UserId::new("ann").unwrap(), successor: ThreadId([byte; 16]), id: [byte; 16] };
            group.record_closing(closing, Authority::Admin);
        }
        assert_eq!(group.closing().map(|closing| closing.successor), Some(ThreadId([1; 16])));
    }
}
