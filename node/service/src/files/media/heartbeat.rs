//! Objects by which copies of a cluster detect that they share a folder of cold history.
//!
//! A heartbeat is `checksum | encoded ColdHeartbeat`. The content of a conflict has no meaning.
//!
//! Owns: the objects under `history-owners/`.
//! Must not know: what is decided from them; see [`crate::cluster::cold`].

use super::inventory::unavailable;
use super::{Media, refused};
use bytes::Bytes;
use messenger_machine::cold::codec;
use messenger_proto::cold::ColdHeartbeat;
use messenger_proto::error::Refusal;
use messenger_proto::wire::Wire;
use object_store::path::Path as Place;
use object_store::{Error, ObjectStoreExt};

const HEARTBEAT: &str = "heartbeat";
const CONFLICT: &str = "conflict";
/// The object gets a new name after this many heartbeats, because some versioned buckets refuse a key after 10,000 writes.
const GENERATION_LENGTH: u64 = 4_096;

fn heartbeat_name(generation: u64) -> String {
    if generation == 0 { HEARTBEAT.to_owned() } else { format!("{HEARTBEAT}-{generation}") }
}

impl Media {
    fn owner_object(&self, name: &str) -> Result<Place, Refusal> {
        Ok(Place::from(format!("history-owners/{}/{name}", self.history_name()?)))
    }

    async fn put_owner_object(&self, name: &str, content: Bytes) -> Result<(), Refusal> {
        let place = self.owner_object(name)?;
        self.0.store.put(&place, content.into()).await.map(drop).map_err(|error| refused(&error))
    }

    /// The heartbeat that any copy wrote last, or the default before the first.
    pub(crate) async fn heartbeat(&self) -> Result<ColdHeartbeat, Refusal> {
        let listed =
            self.0.store.list_with_delimiter(Some(&self.owner_object("")?)).await.map_err(|error| refused(&error))?;
        let generations = listed
            .objects
            .iter()
            .filter_map(|it| it.location.filename()?.strip_prefix(HEARTBEAT)?.strip_prefix('-')?.parse().ok());
        let place = self.owner_object(&heartbeat_name(generations.max().unwrap_or(0)))?;
        let Some(object) = self.read_object(&place).await? else { return Ok(ColdHeartbeat::default()) };
        object
            .split_first_chunk::<16>()
            .filter(|(checksum, content)| codec::checksum(content) == **checksum)
            .and_then(|(_, content)| ColdHeartbeat::from_wire(content).ok())
            .ok_or_else(|| unavailable(format!("the object {place} is damaged; delete it if this error persists")))
    }

    pub(crate) async fn put_heartbeat(&self, heartbeat: ColdHeartbeat, rotates: bool) -> Result<(), Refusal> {
        let content = heartbeat.to_wire();
        let object = [&codec::checksum(&content)[..], &content[..]].concat();
        let generation = if rotates { heartbeat.number / GENERATION_LENGTH } else { 0 };
        self.put_owner_object(&heartbeat_name(generation), object.into()).await?;
        // The first object remains, because a copy that runs 0.4.0 reads only that one.
        if generation > 2
            && heartbeat.number.is_multiple_of(GENERATION_LENGTH)
            && let Err(error) = self.0.store.delete(&self.owner_object(&heartbeat_name(generation - 2))?).await
        {
            tracing::debug!(%error, "failed to delete an old heartbeat");
        }
        Ok(())
    }

    /// Whether a copy of this cluster has found another copy's heartbeat.
    ///
    /// # Errors
    /// The store's error.
    pub async fn has_history_conflict(&self) -> Result<bool, Refusal> {
        Ok(self.read_object(&self.owner_object(CONFLICT)?).await?.is_some())
    }

    pub(crate) async fn record_history_conflict(&self) -> Result<(), Refusal> {
        self.put_owner_object(CONFLICT, Bytes::from_static(b"\n")).await
    }

    pub(crate) async fn clear_history_conflict(&self) -> Result<(), Refusal> {
        match self.0.store.delete(&self.owner_object(CONFLICT)?).await {
            Ok(()) | Err(Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(refused(&error)),
        }
    }
}
