//! Tests of the rules of a membership log, with entries that an honest client would not write.

use super::entry::{self, Change, MembershipAction as Action, NEW_GROUP, public_key};
use super::group::{Group, Reader};
use super::memory::{Memory, id_of};
use super::migrations::{ReleasedGroup, ReleasedMember};
use crate::endpoints::Member;
use bytes::Bytes;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::membership_log::MembershipEntry;
use messenger_proto::wire::Wire;
use proptest::prelude::*;
use sha2::{Digest, Sha256};
use vodozemac::Ed25519SecretKey;

fn user(name: &str) -> UserId {
    UserId::new(name).unwrap()
}

fn key(name: &str) -> Ed25519SecretKey {
    Ed25519SecretKey::from_slice(&Sha256::digest(name).into())
}

fn change(action: Action, subject: &str, version: u64) -> Change {
    Change::new(action, subject, version, public_key(&key(subject)))
}

/// A log, and a device that reads it. Ann is the admin, and Ben is a member.
struct Log {
    thread: ThreadId,
    entries: Vec<MembershipEntry>,
    group: Group,
    now: u64,
}

impl Log {
    fn new() -> Self {
        let changes =
            vec![change(Action::Add, "ann", 1), change(Action::Add, "ben", 1), change(Action::Promote, "ann", 2)];
        let first = entry::sign(NEW_GROUP, (&user("ann"), &key("ann")), Bytes::new(), changes);
        let mut log = Self { thread: first.group_id(), entries: Vec::new(), group: Group::default(), now: 1 };
        assert!(log.thread.is_signed_group() && log.read(first));
        log
    }

    fn read(&mut self, entry: MembershipEntry) -> bool {
        let is_valid = self.group.read(
            self.thread,
            &entry,
            Reader { user: &user("reader"), account_key: &Bytes::new(), now: self.now },
        );
        self.entries.push(entry);
        is_valid
    }

    fn next(&self, action: Action, subject: &str) -> Change {
        change(action, subject, 10 + self.entries.len() as u64)
    }

    fn signed(&mut self, author: &str, signer: &str, change: Change) {
        self.read(entry::sign(self.thread, (&user(author), &key(signer)), self.group.head.clone(), vec![change]));
    }

    fn by(&mut self, author: &str, action: Action, subject: &str) {
        self.signed(author, author, self.next(action, subject));
    }

    fn adds(&mut self, author: &str, subject: &str) -> bool {
        self.by(author, Action::Add, subject);
        self.has(subject)
    }

    fn joins(&mut self, author: &str, link: &str) -> bool {
        self.signed(author, link, self.next(Action::Join, author));
        self.has(author)
    }

    /// The server lists these participants, the first as the admin.
    fn lists(&mut self, names: &[&str]) {
        let role = |name| if name == names[0] { "admin" } else { "member" };
        let listed: Vec<_> = names
            .iter()
            .map(|name| Member { user_id: user(name), role: role(*name).into(), deactivated: false })
            .collect();
        self.group.view.compare(&listed, self.now, &mut self.group.memory);
    }

    /// The server presents this log instead.
    fn presents(&mut self, entries: &[MembershipEntry]) {
        self.group.displace();
        self.entries.clear();
        assert!(entries.iter().all(|entry| self.read(entry.clone())));
    }

    fn has(&self, name: &str) -> bool {
        self.group.member(name).is_some()
    }
}

#[test]
fn only_a_member_who_currently_has_the_right_can_add() {
    for (grant, revoke) in
        [(Action::Promote, Action::Demote), (Action::Promote, Action::Remove), (Action::Open, Action::Close)]
    {
        let mut log = Log::new();
        log.by("ben", grant, "ben");
        log.signed("ann", "node", log.next(grant, "ben"));
        assert!(!log.adds("ben", "eve"));
        log.by("ann", grant, "ben");
        assert!(log.adds("ben", "cleo") && !log.adds("eve", "eve"));
        log.by("ann", revoke, "ben");
        assert!(!log.adds("ben", "eve") && log.has("cleo"));
    }
}

#[test]
fn neither_a_member_nor_a_link_can_replace_the_key_of_an_admin() {
    let mut log = Log::new();
    log.by("ann", Action::Open, "");
    log.by("ann", Action::Invite, "link");
    for (author, signer, action) in
        [("ben", "ben", Action::Add), ("ben", "ben", Action::Rekey), ("ann", "link", Action::Join)]
    {
        log.signed(author, signer, Change { key: public_key(&key("ben")), ..log.next(action, "ann") });
        assert_eq!(log.group.member("ann").unwrap().key, public_key(&key("ann")));
    }
}

#[test]
fn a_replayed_log_does_not_undo_a_removal() {
    for is_signed in [true, false] {
        let mut log = Log::new();
        log.by("ann", Action::Invite, "link");
        assert!(log.adds("ann", "eve") && log.joins("dan", "link"));
        let earlier = log.entries.clone();
        if is_signed {
            for name in ["ben", "dan", "eve"] {
                log.by("ann", Action::Remove, name);
            }
        } else {
            log.lists(&["ann", "ben", "dan", "eve"]);
            log.lists(&["ann"]);
        }
        log.group.displace();
        assert!(earlier.into_iter().all(|entry| log.read(entry)));
        assert!(!log.has("ben") && !log.has("dan") && !log.has("eve"));
        assert!(log.adds("ann", "eve"), "the group continues on the shorter log");
    }
}

#[test]
fn a_replayed_addition_gains_nothing_from_its_authors_later_rights() {
    for grant in [Action::Promote, Action::Open] {
        let mut log = Log::new();
        assert!(!log.adds("ben", "eve"));
        log.by("ann", grant, "ben");
        log.group.displace();

        for entry in log.entries.clone() {
            log.read(entry);
        }
        assert!(!log.has("eve") && log.adds("ben", "cleo"));
    }
}

#[test]
fn a_removal_in_a_store_of_0_4_0_outlasts_a_restore_but_not_a_later_addition() {
    let (user, key) = ("ben".to_owned(), Bytes::new());
    let removed = ReleasedMember { user, key, version: 100, is_present: false, is_admin: false, was_listed: true };
    let (head, members) = (Bytes::from("a position that the server lost"), vec![removed]);
    let released = ReleasedGroup { head, members, links: Vec::new(), is_open: false, rule_version: 0 };
    let mut log = Log::new();
    for (time, is_member) in [(0, false), (101, true)] {
        log.signed("ann", "ann", change(Action::Add, "ben", time));
        log.group.inherit(&released);
        assert_eq!(log.has("ben"), is_member);
    }
}

#[test]
fn a_forged_departure_can_be_undone() {
    let mut log = Log::new();
    log.signed("ben", "node", change(Action::Remove, "ben", u64::MAX));
    assert!(!log.has("ben") && log.adds("ann", "ben"));
}

#[test]
fn entries_after_an_omitted_one_are_skipped() {
    let (mut log, mut other) = (Log::new(), Log::new());
    log.by("ann", Action::Remove, "ben");
    assert!(log.adds("ann", "cleo"));
    other.read(log.entries[2].clone());
    assert!(!other.has("cleo"));
}

#[test]
fn a_link_ends_with_its_limits_its_revocation_and_its_creators_role() {
    let ends: [fn(&mut Log); 5] = [
        |log| log.by("ann", Action::Revoke, "false id"),
        |log| assert!(log.joins("dan", "link")),
        |log| {
            log.now = 4_000_000;
            assert!(log.group.complete(log.now));
        },
        |log| log.by("ann", Action::Revoke, "link"),
        |log| log.by("ann", Action::Demote, "ann"),
    ];
    for end in ends {
        let mut log = Log::new();
        log.signed("ann", "ann", Change { max_uses: 2, expires_at: 1_000, ..log.next(Action::Invite, "link") });
        assert!(log.joins("cleo", "link") && !log.joins("eve", "guess"));
        end(&mut log);
        assert!(!log.joins("eve", "link"));
    }
}

#[test]
fn a_removed_member_needs_a_newer_link_and_cannot_prevent_the_removal() {
    let mut log = Log::new();
    log.by("ann", Action::Invite, "old");
    log.by("ben", Action::Remove, "ben");
    assert!(!log.has("ben") && log.joins("ben", "old"));
    log.by("ann", Action::Remove, "ben");
    assert!(!log.joins("ben", "old"));
    log.by("ann", Action::Invite, "new");
    log.signed("ben", "new", change(Action::Join, "ben", u64::MAX));
    assert!(log.has("ben"));
    log.by("ann", Action::Remove, "ben");
    assert!(!log.has("ben"));
}

#[test]
fn a_truncated_removal_still_bars_the_member_from_a_link() {
    let mut log = Log::new();
    log.by("ann", Action::Invite, "link");
    let before = log.entries.clone();
    log.by("ann", Action::Remove, "ben");
    log.presents(&before);
    assert!(!log.joins("ben", "link") && log.joins("dan", "link"));
}

#[test]
fn a_removal_in_a_truncated_log_also_applies_to_the_whole_log() {
    let mut log = Log::new();
    log.by("ann", Action::Remove, "ben");
    assert!(log.adds("ann", "ben") && log.adds("ann", "eve"));
    let whole = log.entries.clone();
    log.presents(&whole[..1]);
    log.by("ann", Action::Remove, "eve");
    log.presents(&whole);
    assert!(log.has("ben") && !log.has("eve"));
}

#[test]
fn a_former_admin_cannot_continue_the_log_from_before_their_removal() {
    let mut log = Log::new();
    log.by("ann", Action::Promote, "ben");
    assert!(log.adds("ben", "cleo"));
    let before = log.entries.clone();
    log.by("ann", Action::Remove, "ben");
    // A new device is shown the false continuation before it restores the backup.
    let mut new = Log::new();
    new.presents(&before);
    new.group.displaced.clear();
    assert!(new.adds("ben", "eve"));
    new.group.merge(&log.group.memory, true);
    for device in [&mut log, &mut new] {
        device.presents(&before);
        assert!(!device.adds("ben", "eve") && device.has("cleo"));
    }
}

#[test]
fn a_right_that_the_server_does_not_list_ends() {
    let mut log = Log::new();
    log.by("ann", Action::Promote, "ben");
    assert!(log.adds("ann", "eve"));
    log.lists(&["ann", "ben"]);
    assert!(log.has("eve"), "the request may still be on its way");
    log.now += 11 * 60_000;
    log.lists(&["ann", "ben"]);
    assert!(!log.has("eve") && !log.adds("ben", "dan"));
    let overdue = log.group.overdue(Reader { user: &user("ann"), account_key: &public_key(&key("ann")), now: 0 });
    let overdue: Vec<_> = overdue.iter().map(|change| (change.action, change.subject.as_str())).collect();
    assert_eq!(overdue, [(Action::Demote, "ben"), (Action::Remove, "eve")]);
}

#[test]
fn the_memory_of_a_full_log_fits_in_backup_entries() {
    let (mut memory, mut merged) = (Memory::default(), Memory::default());
    for number in 0..10_000_u32 {
        memory.accept(id_of(&number.to_be_bytes(), "entry", &[]));
        memory.end(&mut vec![id_of(&number.to_be_bytes(), "grant", &[])]);
    }
    for part in memory.parts().iter().map(Wire::to_wire) {
        assert!(part.len() + 1_024 < messenger_proto::private_data::DATA_VALUE_MAX);
        merged.merge(&Memory::from_wire(&part).unwrap());
    }
    assert_eq!(merged, memory);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn a_modified_or_moved_entry_is_invalid(at: prop::sample::Index, bit in 0..8_u8, noise: Vec<u8>) {
        let mut log = Log::new();
        let first = log.entries[0].clone();
        prop_assert!(entry::verify(log.thread, &first).is_none());
        let mut flipped = first.content.to_vec();
        *at.get_mut(&mut flipped) ^= 1_u8 << bit;
        log.group.displace();
        for (author, content) in [("eve", first.content), ("ann", flipped.into()), ("ann", noise.into())] {
            let forged = MembershipEntry { author: user(author), content };
            prop_assert!(entry::verify(NEW_GROUP, &forged).is_none() && !log.read(forged));
        }
    }
}
