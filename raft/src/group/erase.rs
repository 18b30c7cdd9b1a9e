//! Secure deletion: removes overwritten rows from the disk within minutes.
//!
//! A row that is overwritten is still in older files of the database, and what wrote it is in the log. Left alone they
//! would go some day; this makes it a matter of minutes.
//!
//! Owns: the note of which messages were taken away or changed, and the rounds that have what they said leave the disk.
//! Must not know: what a message is, how the database does it.
//! Invariants: every replica does it for its own disk; one round at a time, and none when there is nothing to erase; what
//! a round could not do is tried in the next; the note is bounded (of more threads than [`THREADS_MAX`] of a group, all of
//! the group's messages are erased alike). A restart forgets it: so every log is cut once after one, as nothing else would in
//! a group with little to do, and older rows leave the disk with the ordinary upkeep of the database, within days.

use super::registry::Registry;
use crate::blocking;
use crate::setting::Setting;
use crate::store::{Erased, Store};
use crate::transport::Groups;
use crate::types::GroupId;
use futures_util::future::join_all;
use messenger_machine::rows::account::AccountKey;
use messenger_machine::rows::delivery_response::DeliveryResponseKey;
use messenger_machine::rows::earlier_text::EarlierTextKey;
use messenger_machine::rows::envelopes::EnvelopesKey;
use messenger_machine::rows::key::KeyWriter;
use messenger_machine::rows::member::SeqRange;
use messenger_machine::rows::message;
use messenger_machine::rows::message_version::MessageVersionKey;
use messenger_machine::rows::preserved_version::PreservedVersionKey;
use messenger_machine::rows::seen_version::SeenVersionKey;
use messenger_machine::rows::version_envelopes::VersionEnvelopesKey;
use messenger_machine::rows::vote::VoteKey;
use messenger_machine::rows::voted_poll::VotedPollKey;
use messenger_machine::{of_messages, places_of_user};
use messenger_proto::event::{Event, ThreadEventBody};
use messenger_proto::ids::{LogIndex, Seq, ThreadId, UserId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Threads of a group whose messages are noted one by one.
const THREADS_MAX: usize = 1_000;
/// Deleted users of a group that are noted one by one.
const USERS_MAX: usize = 100;
/// A group is compacted when it has offloaded this percentage of the size of its rows.
const OFFLOADED_PERCENT: u64 = 10;
/// How long a round waits for a group's log to be cut short.
const PURGE_MAX: Duration = Duration::from_secs(30);
/// How long erasure is postponed for a continuous backup that stores nothing.
const SHIPPING_MAX: Duration = Duration::from_hours(1);
/// Between two looks at whether it was.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Of a thread, from which message to which.
type Spans = BTreeMap<ThreadId, (Seq, Seq)>;

/// What one group is to erase.
#[derive(Debug, Default, PartialEq, Eq)]
struct Due {
    spans: Spans,
    /// Users who were deleted.
    users: BTreeSet<UserId>,
    /// Secrets in accounts were replaced.
    accounts: bool,
    /// There were too many threads to name.
    all: bool,
}

impl Due {
    fn note(&mut self, thread: ThreadId, seq: Seq) {
        self.merge(Self { spans: Spans::from([(thread, (seq, seq))]), ..Self::default() });
    }

    /// The rows of the messages.
    fn rows(&self) -> Erased {
        if self.all {
            return Erased::All;
        }
        let rows = |(thread, (first, last)): (&ThreadId, &(Seq, Seq))| {
            let span = || SeqRange { first: *first, last: *last };
            let places = [
                message::messages(*thread, span()),
                of_messages::<EnvelopesKey>(*thread, span()),
                of_messages::<SeenVersionKey>(*thread, span()),
                of_messages::<EarlierTextKey>(*thread, span()),
                of_messages::<MessageVersionKey>(*thread, span()),
                of_messages::<VersionEnvelopesKey>(*thread, span()),
                of_messages::<DeliveryResponseKey>(*thread, span()),
                of_messages::<PreservedVersionKey>(*thread, span()),
                of_messages::<VoteKey>(*thread, span()),
                KeyWriter::of::<VotedPollKey>().thread(*thread).range(),
            ];
            places.map(|range| range.from..range.to)
        };
        let of_users = self.users.iter().flat_map(places_of_user).map(|range| range.from..range.to);
        let accounts = self.accounts.then(|| KeyWriter::of::<AccountKey>().range()).map(|range| range.from..range.to);
        Erased::Ranges(self.spans.iter().flat_map(rows).chain(of_users).chain(accounts).collect())
    }

    fn merge(&mut self, other: Self) {
        self.all |= other.all;
        self.accounts |= other.accounts;
        for (thread, (first, last)) in other.spans {
            let span = self.spans.entry(thread).or_insert((first, last));
            *span = (span.0.min(first), span.1.max(last));
        }
        self.users.extend(other.users);
        if self.spans.len() > THREADS_MAX || self.users.len() > USERS_MAX {
            self.all = true;
        }
        if self.all {
            self.spans.clear();
            self.users.clear();
        }
    }
}

/// What the groups of a node are to erase; cheap to clone.
#[derive(Clone, Default)]
pub(super) struct Erasures {
    due: Arc<Mutex<BTreeMap<GroupId, Due>>>,
    /// The bytes that each group has offloaded since they last caused a compaction.
    offloaded: Arc<Mutex<BTreeMap<GroupId, u64>>>,
}

impl Erasures {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<GroupId, Due>> {
        self.due.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes note of what events took away or changed.
    pub(super) fn note(&self, group: GroupId, events: &[Event]) {
        let mut gone = Due::default();
        for event in events {
            match event {
                Event::Thread(event) => match &event.body {
                    ThreadEventBody::Deleted(deleted) => gone.note(event.thread, deleted.of.seq),
                    ThreadEventBody::Edited(edited) => gone.note(event.thread, edited.of.seq),
                    ThreadEventBody::Metadata(changed) => gone.note(event.thread, changed.of.seq),
                    _ => {}
                },
                Event::Suspension(event) if event.deleted => {
                    gone.merge(Due { users: BTreeSet::from([event.user.clone()]), ..Due::default() });
                }
                Event::User(_)
                | Event::Device(_)
                | Event::PrekeysLow(_)
                | Event::MemberDevices(_)
                | Event::ReplyThread(_)
                | Event::Changed(_)
                | Event::ChannelRead(_)
                | Event::Imported(_)
                | Event::Profile(_)
                | Event::Asset(_)
                | Event::Suspension(_) => {}
            }
        }
        if gone != Due::default() {
            self.lock().entry(group).or_default().merge(gone);
        }
    }

    /// Any message of a thread may have deleted rows on the disk.
    pub(super) fn note_thread(&self, group: GroupId, thread: ThreadId) {
        let spans = Spans::from([(thread, (Seq(0), Seq(u64::MAX)))]);
        self.lock().entry(group).or_default().merge(Due { spans, ..Due::default() });
    }

    fn offloaded(&self) -> MutexGuard<'_, BTreeMap<GroupId, u64>> {
        self.offloaded.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Rows were offloaded, and still occupy the disk.
    pub(super) fn note_offloaded(&self, group: GroupId, bytes: u64) {
        if bytes > 0 {
            *self.offloaded().entry(group).or_default() += bytes;
        }
    }

    /// Schedules the compaction of the groups that have offloaded enough to justify it.
    fn release_space(&self, row_bytes: impl Fn(GroupId) -> u64) {
        let offloaded = std::mem::take(&mut *self.offloaded());
        for (group, bytes) in offloaded {
            if bytes > row_bytes(group) / 100 * OFFLOADED_PERCENT {
                self.note_all(group);
            } else {
                self.note_offloaded(group, bytes);
            }
        }
    }

    /// Accounts of a group have older versions on the disk that contain secrets.
    pub(super) fn note_accounts(&self, group: GroupId) {
        self.lock().entry(group).or_default().merge(Due { accounts: true, ..Due::default() });
    }

    /// Any row of a group may have an older version on the disk.
    pub(super) fn note_all(&self, group: GroupId) {
        self.lock().entry(group).or_default().merge(Due { all: true, ..Due::default() });
    }

    /// Something is in a group's log, or in rows that it had before a snapshot, that is gone elsewhere.
    pub(super) fn note_log(&self, group: GroupId) {
        self.lock().entry(group).or_default();
    }
}

/// What was noted by the end of a round, and how far the group had applied then.
type Waiting = BTreeMap<GroupId, (Due, LogIndex)>;

/// Has what was noted erased, every so often; ends with its task.
///
/// What a round notes the next one erases, so that a log always holds a round's entries: a replica that was away for less
/// catches up from it.
pub(super) async fn follow(store: Store, registry: Registry, erasures: Erasures, every: Setting<Duration>) {
    let (mut waiting, mut begun) = (Waiting::new(), BTreeSet::new());
    let mut pause = Duration::ZERO;
    loop {
        sleep(pause).await;
        pause = every.get();
        if !waiting.is_empty() {
            erase(&store, &registry, &erasures, std::mem::take(&mut waiting)).await;
        }
        if !erasures.offloaded().is_empty() {
            let (store, erasures) = (store.clone(), erasures.clone());
            let _ = blocking::run(move || erasures.release_space(|group| store.size_of_rows(group))).await;
        }
        let mut noted = std::mem::take(&mut *erasures.lock());
        let all = store.clone();
        let groups = blocking::run(move || all.groups()).await.ok().and_then(Result::ok).unwrap_or_default();
        for group in groups.into_iter().filter(|group| group.shard().is_some() && registry.port(*group).is_some()) {
            if begun.insert(group) {
                noted.entry(group).or_default();
            }
        }
        let applied = |group| store.applied(group).map_or(LogIndex(0), |applied| applied.index);
        waiting = noted.into_iter().map(|(group, due)| (group, (due, applied(group)))).collect();
    }
}

async fn erase(store: &Store, registry: &Registry, erasures: &Erasures, waiting: Waiting) {
    let again = |group, due| erasures.lock().entry(group).or_default().merge(due);
    let mut ready = BTreeMap::new();
    // Together: one that is sending a snapshot keeps its log for as long.
    let cut = waiting.into_iter().map(|(group, (due, upto))| async move {
        let is_cut = cut_log(store, registry, group, upto).await;
        (group, due, is_cut)
    });
    for (group, due, is_cut) in join_all(cut).await {
        if is_cut {
            ready.insert(group, due);
        } else {
            again(group, due);
        }
    }
    let groups: Vec<_> = ready.iter().map(|(group, due)| (*group, due.rows())).collect();
    let store = store.clone();
    let erased = blocking::run(move || store.erase(&groups)).await;
    let erased = erased.map_err(|error| error.to_string()).and_then(|erased| erased.map_err(|error| error.to_string()));
    if let Err(why) = erased {
        // A failed write has stopped the node; whatever else it was, the next round tries again.
        tracing::error!(why, "deleted, edited or expired content may still be on this disk; retrying later");
        for (group, due) in ready {
            again(group, due);
        }
    }
}

/// Has a group's log begin after an index; whether it does.
async fn cut_log(store: &Store, registry: &Registry, group: GroupId, upto: LogIndex) -> bool {
    let Some(port) = registry.port(group) else { return true };
    let raft = port.raft();
    let until = Instant::now() + PURGE_MAX;
    while store.awaits_shipping(group, upto, SHIPPING_MAX) {
        if Instant::now() > until {
            return false;
        }
        sleep(LOOK_EVERY).await;
    }
    while store.purged(group).is_some_and(|purged| purged < upto) {
        // A note of the applied position: only what it covers can go.
        let noted = raft.trigger().snapshot().await;
        if noted.and(raft.trigger().purge_log(upto.0).await).is_err() || Instant::now() > until {
            return false;
        }
        sleep(LOOK_EVERY).await;
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    fn thread(n: u64) -> ThreadId {
        ThreadId(u128::from(n).to_be_bytes())
    }

    #[test]
    fn offloading_compacts_only_above_a_share_of_the_rows() {
        let erasures = Erasures::default();
        let compacts = [60, 60, 60].map(|bytes| {
            erasures.note_offloaded(GroupId(1), bytes);
            erasures.release_space(|_| 1_000);
            erasures.lock().remove(&GroupId(1)).is_some()
        });
        assert_eq!(compacts, [false, true, false]);
    }

    #[test]
    fn a_thread_is_noted_from_its_first_message_to_its_last() {
        let mut due = Due::default();
        for seq in [5, 3, 9] {
            due.note(thread(1), Seq(seq));
        }
        due.note(thread(2), Seq(1));
        assert_eq!(due.spans, Spans::from([(thread(1), (Seq(3), Seq(9))), (thread(2), (Seq(1), Seq(1)))]));
        assert!(!due.all);
    }

    #[test]
    fn of_too_many_threads_everything_is_noted() {
        let mut due = Due::default();
        for n in 0..=THREADS_MAX as u64 {
            assert!(!due.all);
            due.note(thread(n), Seq(1));
        }
        assert_eq!(due, Due { all: true, ..Due::default() });
        due.note(thread(1), Seq(1));
        assert_eq!(due, Due { all: true, ..Due::default() }, "and stays so");
    }
}
