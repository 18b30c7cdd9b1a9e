//! The deletion of damaged objects, so that nodes that cannot overwrite them write them again.
//!
//! Owns: which of the objects that a verification has reported may be deleted.
//! Must not know: which backups need them.
//! Invariants: an object is deleted only if two reads show that it is damaged, without regard to any other object. A forged row
//! can therefore not cause the deletion of a genuine copy.

use super::super::chunks::ChunkName;
use super::super::files::part_at;
use super::super::log;
use super::super::store::{BackupStore, BackupStoreError};
use super::Verified;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet};

/// Deletes the damaged objects among those that `found` names, and returns their paths. Archived objects and segments of the log
/// remain.
///
/// # Errors
/// The location's error.
pub async fn remove_damaged(store: &BackupStore, found: &Verified) -> Result<Vec<String>, BackupStoreError> {
    let (mut suspects, mut files) = (BTreeSet::new(), BTreeMap::<&str, BTreeSet<_>>::new());
    for path in found.paths.values() {
        let place = Place::from(path.as_str());
        if let Some(((file, _), (folder, _))) = part_at(&place).zip(path.rsplit_once('/')) {
            files.entry(folder).or_default().insert(file);
        } else if !path.contains(log::SEGMENTS) {
            suspects.insert(place);
        }
    }
    // A verification names only the first part of a file.
    for (folder, files) in files {
        let listed = store.list(folder).await?.into_iter().map(|object| object.location);
        suspects.extend(listed.filter(|place| part_at(place).is_some_and(|(file, _)| files.contains(&file))));
    }
    let mut removed = Vec::new();
    for place in suspects {
        if is_damaged(store, &place).await? && is_damaged(store, &place).await? {
            store.delete(&place).await?;
            removed.push(place.to_string());
        }
    }
    Ok(removed)
}

async fn is_damaged(store: &BackupStore, place: &Place) -> Result<bool, BackupStoreError> {
    let name = store.generations().into_iter().find_map(|generation| store.of(generation).chunk_at(place));
    match store.get(place).await {
        Ok(content) => Ok(name.is_some_and(|name| name != ChunkName::of(&content))),
        Err(BackupStoreError::Damaged(_)) => Ok(store.exists(place).await? && !store.is_unreadable(place).await),
        Err(BackupStoreError::MissingKey(_)) => Ok(false),
        Err(error) => Err(error),
    }
}
