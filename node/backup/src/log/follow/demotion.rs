//! The record of a primary's demotions in its backup location.
//!
//! A standby learns of a cancelled demotion from the log only after the primary has begun to accept changes again. The seals that it
//! has applied therefore count only if these objects show that their demotion still stands.
//!
//! Owns: the objects `log/CLUSTER/demoted-TIME` and `log/CLUSTER/resumed-TIME`.
//! Must not know: how shards are sealed.
//! Invariants: a demotion is recorded after its last seal, and its end before the first seal is removed.

use super::super::super::manifest::Origin;
use super::super::super::store::{BackupStore, BackupStoreError};
use super::super::super::timelines::{Location, backup_store};
use super::super::folder;
use super::{REQUEST_WITHIN, within};
use bytes::Bytes;
use messenger_proto::ids::Millis;
use messenger_proto::meta::ClusterState;

const DEMOTED: &str = "demoted";
const RESUMED: &str = "resumed";

/// The time in an object's name, and whether it records the end of a demotion.
pub(in super::super) fn parse(name: &str) -> Option<(u64, bool)> {
    let (kind, time) = name.split_once('-').filter(|(kind, _)| [DEMOTED, RESUMED].contains(kind))?;
    Some((time.parse().ok()?, kind == RESUMED))
}

/// Records that all shards were sealed before `now`, or that they are about to accept changes again.
///
/// # Errors
/// [`BackupStoreError`] if the location cannot be written within a few seconds.
pub async fn record_demotion(
    locations: &[Location],
    record: &ClusterState,
    now: Millis,
    is_demoted: bool,
) -> Result<(), BackupStoreError> {
    let name = format!("{}-{:015}", if is_demoted { DEMOTED } else { RESUMED }, now.0);
    let place = folder(Origin::of(record), &name).into();
    within(REQUEST_WITHIN, async { backup_store(locations).await?.put(&place, Bytes::from(name)).await }).await
}

/// The time of the primary's last demotion, unless it was cancelled.
pub(super) async fn demoted_at(store: &BackupStore, origin: Origin) -> Result<Option<Millis>, BackupStoreError> {
    let (objects, _) = store.list_level(&folder(origin, "")).await?;
    let last = objects.iter().filter_map(|object| parse(object.location.filename()?)).max();
    Ok(last.filter(|(_, has_ended)| !has_ended).map(|(time, _)| Millis(time)))
}
