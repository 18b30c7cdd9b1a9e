//! Revisions, from which a reconnecting client knows that the data it has loaded is unchanged.
//!
//! A client receives a resume id and the revisions with `caught_up`, and presents the id when it reconnects. If the id is still the
//! device's, the replay continues that client's last one, and an equal revision means equal data.
//!
//! Owns: the counters, the resume ids, and the `changed` event.
//! Must not know: what a client loads.
//! Invariants: a counter increases in the same write as the data. A restore drops the row, and so ends every resume id.

use super::rows::revisions::{DeviceResumeId, RevisionsKey, RevisionsRow};
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::shard::ShardKey;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{TableError, Tables};
use messenger_proto::changed::{Changed, Collection};
use messenger_proto::command::Command;
use messenger_proto::event::Event;
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::user_state::{Revisions, SetResumeId};

/// The most resume ids of one user. The oldest is dropped, which makes its client reload once.
const RESUME_IDS_MAX: usize = 64;

fn advance(step: &mut Step<'_>, user: &UserId, counter: fn(&mut RevisionsRow) -> &mut u64) -> Result<(), Stop> {
    if !step.is_version_10() {
        let key = RevisionsKey { user: user.clone() };
        let mut row = step.get(&key)?.unwrap_or_default();
        let count = counter(&mut row);
        *count = count.saturating_add(1);
        step.put(&key, &row);
    }
    Ok(())
}

/// Counts a change of a collection, and notifies the user's connected devices.
pub(crate) fn collection_changed(step: &mut Step<'_>, user: &UserId, what: Collection) -> Result<(), Stop> {
    step.emit_event(Event::Changed(Changed { user: user.clone(), what }));
    advance(step, user, |row| &mut row.collections)
}

/// Counts a change of the user's account, or of its history.
pub(crate) fn account_changed(step: &mut Step<'_>, user: &UserId) -> Result<(), Stop> {
    advance(step, user, |row| &mut row.account)
}

/// Counts a change of the user's private data.
pub(crate) fn private_data_changed(step: &mut Step<'_>, user: &UserId) -> Result<(), Stop> {
    advance(step, user, |row| &mut row.private_data)
}

/// The revisions for a device. `snapshot_version` is the user's, and counts the changes of the profile, the devices and the blocks.
pub(crate) fn of(
    tables: &dyn Tables,
    user: &UserId,
    device: &DeviceId,
    snapshot_version: u64,
) -> Result<Option<Revisions>, TableError> {
    // Until the shard has applied a command of version 11, a leader with stale metadata could apply a change without counting it.
    if rows::get_shared(tables, &ShardKey)?.is_none_or(|shard| shard.is_version_10()) {
        return Ok(None);
    }
    let row = rows::get(tables, &RevisionsKey { user: user.clone() })?.unwrap_or_default();
    Ok(Some(Revisions {
        collections: row.collections,
        account: row.account.saturating_add(snapshot_version),
        private_data: row.private_data,
        resume_id: row.resume_ids.iter().find(|entry| entry.device == *device).map(|entry| entry.id),
    }))
}

impl Rule for SetResumeId {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let key = RevisionsKey { user: self.user.clone() };
        let mut row = step.get(&key)?.unwrap_or_default();
        row.resume_ids.retain(|entry| entry.device != self.device);
        row.resume_ids.extend(self.id.map(|id| DeviceResumeId { device: self.device.clone(), id }));
        if row.resume_ids.len() > RESUME_IDS_MAX {
            row.resume_ids.remove(0);
        }
        step.put(&key, &row);
        Ok(Outcome::done(None))
    }
}

#[cfg(test)]
mod tests {
    use super::RESUME_IDS_MAX;
    use crate::cluster::tests::restore::restored_into;
    use crate::engine::tests::*;
    use crate::threads::tests::group_admin::ask;
    use messenger_proto::command::SetBlock;
    use messenger_proto::later::SetSaved;
    use messenger_proto::private_data::{ChangeData, DataChange, DataName};
    use messenger_proto::sidebar::SetSidebar;
    use messenger_proto::user_state::{Revisions, SetResumeId, UserStateQuery};
    use messenger_proto::version::Versions;

    fn newest() -> Shard {
        Shard { version: Versions::SPOKEN.newest, ..Shard::new() }
    }

    fn revisions(shard: &Shard, name: &str) -> Option<Revisions> {
        let query = UserStateQuery {
            user: user("ann"),
            left_since: None,
            accepted: false,
            device: Some(device(name)),
            dormant: None,
        };
        ask(shard, query).unwrap().revisions
    }

    fn sidebar(based_on: u64) -> Op {
        SetSidebar { user: user("ann"), based_on, sections: Vec::new() }.into()
    }

    #[test]
    fn each_change_advances_its_revision_once_the_shard_counts() {
        let mut shard = Shard { version: VERSION_10, ..Shard::new() };
        shard.run(sidebar(0)).unwrap();
        assert_eq!(revisions(&shard, "phone"), None);
        shard.version = Versions::SPOKEN.newest;
        let store = |name| {
            let changes =
                vec![DataChange { name: DataName::new(name).unwrap(), value: Some(Bytes::from_static(b"k")) }];
            Op::from(ChangeData { user: user("ann"), changes, only_new: false })
        };
        let steps: [(Op, [u64; 3]); 6] = [
            (sidebar(1), [1, 0, 0]),
            (SetSaved { user: user("ann"), messages: vec![MessageId(1)], present: true }.into(), [2, 0, 0]),
            (SetBlock { user: user("ann"), other: user("eve"), present: true }.into(), [3, 1, 0]),
            (store("key"), [3, 1, 1]),
            (SetResumeId { user: user("ann"), device: device("phone"), id: Some(7) }.into(), [3, 1, 1]),
            (store("known.user.bob"), [4, 2, 2]),
        ];
        for (op, expected) in steps {
            shard.run(op).unwrap();
            let Revisions { collections, account, private_data, .. } = revisions(&shard, "phone").unwrap();
            assert_eq!([collections, account, private_data], expected);
        }
    }

    #[test]
    fn a_resume_id_lasts_until_it_is_cleared_displaced_or_restored() {
        let set = |name: &str, id: Option<u64>| Op::from(SetResumeId { user: user("ann"), device: device(name), id });
        let ids = |shard: &Shard| ["phone", "laptop"].map(|name| revisions(shard, name).unwrap().resume_id);
        let mut shard = newest();
        for (name, id) in [("phone", 1), ("laptop", 2), ("phone", 3)] {
            shard.run(set(name, Some(id))).unwrap();
        }
        assert_eq!(ids(&shard), [Some(3), Some(2)]);
        assert_eq!(ids(&restored_into(newest(), &shard.tables, shard.now + 50)), [None, None]);
        for number in 1..RESUME_IDS_MAX {
            shard.run(set(&format!("d{number}"), Some(4))).unwrap();
        }
        assert_eq!(ids(&shard), [Some(3), None]);
        shard.run(set("phone", None)).unwrap();
        assert_eq!(ids(&shard), [None, None]);
    }
}
