//! Block updates: delivers a service account's snapshot early to the threads that a changed block affects.
//!
//! A snapshot can take minutes to reach a million threads, and a later one waits behind it. For example, an account blocks a customer
//! meanwhile. This worker notices the change, finds the threads of both, and sends them the newest snapshot.
//!
//! Owns: noticing which blocks have changed while a snapshot is due, and the order and retries of those deliveries.
//! Must not know: how far [`super::member_updates`] has come.
//! Invariants: a lost delivery only delays the block, because every thread receives the snapshot again and keeps the highest version.

use super::member_updates::{by_shard, tell_in_chunks};
use super::{CrossShard, NotArrived};
use crate::blocking;
use crate::store::GroupReader;
use futures_util::future::join_all;
use messenger_machine::tables::TableError;
use messenger_proto::command::{MemberSnapshotBarrier, OutboxBarrier};
use messenger_proto::ids::UserId;
use messenger_proto::limits::USER_BLOCKS_MAX;
use messenger_proto::member_snapshot::MemberSnapshot;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// The pause before each round. A small account's snapshot usually arrives everywhere within it, and needs no early delivery.
const PAUSE: Duration = Duration::from_millis(100);
/// The most blocked users of one account in a round.
const ROUND_USERS: usize = 64;

/// The service accounts whose snapshot may be due.
pub(super) type DueAccounts = watch::Sender<BTreeSet<UserId>>;

/// What this replica last read of an account's blocks.
#[derive(Debug, Default)]
struct Blocks {
    version: u64,
    users: BTreeSet<UserId>,
    /// The users whose threads may lack a change, most urgent first.
    pending: Vec<UserId>,
}

impl Blocks {
    fn note(&mut self, snapshot: &MemberSnapshot) {
        let users: BTreeSet<UserId> = snapshot.blocks.iter().cloned().collect();
        let mut pending: Vec<UserId> = self.users.symmetric_difference(&users).cloned().collect();
        pending.append(&mut self.pending);
        // A version that was not read may have lifted a block that looks unchanged.
        if snapshot.version > self.version.saturating_add(1) {
            pending.extend(users.iter().cloned());
        }
        let mut listed = BTreeSet::new();
        pending.retain(|user| listed.insert(user.clone()));
        pending.truncate(2 * USER_BLOCKS_MAX);
        *self = Self { version: snapshot.version, users, pending };
    }
}

/// Runs rounds while this replica leads and an account is due. Never ends.
pub(super) async fn run(reader: &GroupReader, cross: &dyn CrossShard, due: &DueAccounts, leads: &impl Fn() -> bool) {
    let (mut accounts, mut added) = (BTreeMap::<UserId, Blocks>::new(), due.subscribe());
    loop {
        // This cannot fail, because `due` is the sender.
        let _ = added.wait_for(|users| !users.is_empty()).await;
        sleep(PAUSE).await;
        let users = due.send_replace(BTreeSet::new());
        if !leads() {
            accounts.clear();
            continue;
        }
        let mut rounds = Vec::new();
        for user in users {
            let blocks = accounts.remove(&user).unwrap_or_default();
            rounds.push(round(reader, cross, due, user, blocks));
        }
        accounts.extend(join_all(rounds).await);
    }
}

/// Delivers an account's most urgent changes. While its snapshot is due, it schedules another round.
async fn round(
    reader: &GroupReader,
    cross: &dyn CrossShard,
    due: &DueAccounts,
    user: UserId,
    mut blocks: Blocks,
) -> (UserId, Blocks) {
    let (snapshot, is_due) = match read(reader.clone(), user.clone()).await {
        Ok(read) => read,
        Err(error) => {
            reader.fail("reading the outbox", &error.to_string());
            return (user, blocks);
        }
    };
    blocks.note(&snapshot);
    if !is_due {
        blocks.pending.clear();
        return (user, blocks);
    }
    let others: Vec<UserId> = blocks.pending.drain(..ROUND_USERS.min(blocks.pending.len())).collect();
    let deliveries: Vec<_> = others.iter().map(|other| deliver(cross, &user, &snapshot, other)).collect();
    let results = join_all(deliveries).await;
    for (other, result) in others.into_iter().zip(results) {
        if let Err(error) = result {
            tracing::debug!(%user, %error, "a changed block was not delivered early; retrying");
            blocks.pending.push(other);
        }
    }
    due.send_modify(|users| {
        users.insert(user.clone());
    });
    (user, blocks)
}

/// An account's snapshot, and whether any of its threads may lack it.
async fn read(reader: GroupReader, user: UserId) -> Result<(MemberSnapshot, bool), TableError> {
    let read = move || {
        let view = reader.view();
        let snapshot = messenger_machine::member_snapshot_of(&view, &user)?;
        let barrier = OutboxBarrier::MemberSnapshot(MemberSnapshotBarrier { user, version: snapshot.version });
        Ok((snapshot, messenger_machine::outbox_pending(&view, &barrier)?))
    };
    blocking::run(read).await.unwrap_or_else(|error| Err(TableError(error.to_string())))
}

/// Sends a user's snapshot to the threads that the user shares with `other`. A shard that fails delays no other.
async fn deliver(
    cross: &dyn CrossShard,
    user: &UserId,
    snapshot: &MemberSnapshot,
    other: &UserId,
) -> Result<(), NotArrived> {
    let threads = cross.shared_threads(user.clone(), other.clone()).await?;
    let mut calls = Vec::new();
    for threads in by_shard(cross, &threads).into_values() {
        calls.push(tell_in_chunks(cross, user, snapshot, threads));
    }
    join_all(calls).await.into_iter().try_for_each(|(_, result)| result)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_change_comes_first_and_a_missed_version_puts_every_block_in_doubt() {
        let mut blocks = Blocks::default();
        let mut note = |version, names: &[&str], delivered: usize| {
            let users = names.iter().map(|name| UserId::new(name).unwrap()).collect();
            blocks.note(&MemberSnapshot { version, blocks: users, ..MemberSnapshot::default() });
            let pending: String = blocks.pending.iter().map(UserId::as_str).collect();
            blocks.pending.drain(..delivered);
            pending
        };
        assert_eq!(note(5, &["a", "b"], 1), "ab");
        assert_eq!(note(6, &["a", "b", "c"], 2), "cb");
        assert_eq!(note(6, &["a", "b", "c"], 0), "");
        assert_eq!(note(7, &["a", "c"], 1), "b");
        assert_eq!(note(9, &["a", "c", "d"], 0), "dac");
    }
}
