//! The device list of a thread.
//!
//! Owns: building the list from the members' rows, and its version.
//! Must not know: keys, or what a sender does with the list.
//! Invariants: the version is a hash of the list, so it needs no row of its own and stays correct after a restore. The query
//! and the check of a send compute it with the same function.

use super::rows::member_devices::MemberDevicesKey;
use crate::engine::outbox;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Lookup;
use crate::engine::step::{Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::threads::membership::{is_arriving, members};
use crate::threads::membership_log;
use crate::threads::rows::head::HeadRow;
use crate::threads::rows::thread::ThreadKey;
use crate::threads::view::View;
use crate::users::blocks;
use messenger_proto::device_list::{DeviceList, DeviceListQuery, ListedMember};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::wire::Wire;
use xxhash_rust::xxh3::xxh3_64;

impl Lookup for DeviceListQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<DeviceList, Stop> {
        let view = View::open(tables, self.thread, &self.viewer)?;
        if view.head.channel {
            return Ok(DeviceList {
                kind: messenger_proto::model::ThreadKind::Channel,
                version: hash(&[]),
                members: Vec::new(),
            });
        }
        require_complete(tables, self.thread)?;
        let members = listed(tables, (self.thread, &view.head), &self.viewer)?;
        let kind = rows::expect(tables, &ThreadKey { thread: self.thread })?.kind;
        Ok(DeviceList { kind, version: version(tables, self.thread, &members)?, members })
    }

    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        Ok((!is_arriving(tables, self.thread, &self.viewer)?).then_some(self))
    }
}

/// Rejects a request while the devices of a new member are still in transit.
pub(crate) fn require_complete(tables: &dyn Tables, thread: ThreadId) -> Result<(), Stop> {
    if outbox::awaited(tables, thread)?.is_empty() {
        return Ok(());
    }
    refuse(ErrorCode::Unavailable, "the thread has not received its new member's devices yet; try again shortly")
}

/// The current members with their devices, sorted by user id.
pub(crate) fn listed(
    tables: &dyn Tables,
    (thread, head): (ThreadId, &HeadRow),
    viewer: &UserId,
) -> Result<Vec<ListedMember>, TableError> {
    let range = KeyWriter::of::<MemberDevicesKey>().thread(thread).range();
    // Both row families are sorted by user id, and only current members have a row of devices.
    let mut known =
        rows::collect::<MemberDevicesKey>(tables, &range, Direction::Forward, usize::MAX)?.into_iter().peekable();
    let blockers = blocks::keeping_away(tables, head, thread, viewer)?;
    let blocked = if head.blocks == 0 { Vec::new() } else { blocks::kept_away(tables, thread, viewer)? };
    let mut list = Vec::new();
    for (user, member) in members(tables, thread)? {
        let row = known.next_if(|(key, _)| key.user == user);
        if member.present() {
            let (devices_version, devices) = row.map_or((0, Vec::new()), |(_, row)| (row.devices_version, row.devices));
            let (blocks_viewer, is_blocked) = (blockers.contains(&user), blocked.contains(&user));
            list.push(ListedMember { user, devices_version, devices, blocks_viewer, is_blocked });
        }
    }
    Ok(list)
}

/// The version of a list. In a signed group it also changes with the membership log, which decides who receives keys.
pub(crate) fn version(tables: &dyn Tables, thread: ThreadId, members: &[ListedMember]) -> Result<u64, TableError> {
    Ok(hash(members) ^ u64::from(membership_log::extent(tables, thread)?.0))
}

/// Every replica must compute the same value, so a change of this function needs a new protocol version.
fn hash(members: &[ListedMember]) -> u64 {
    let mut bytes = Vec::with_capacity(members.len() * 96);
    for member in members {
        let start = bytes.len();
        member.encode_to(&mut bytes);
        bytes.extend(((bytes.len() - start) as u64).to_be_bytes());
    }
    xxh3_64(&bytes)
}
