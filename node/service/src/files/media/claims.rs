//! Records of which clusters use a file store.
//!
//! Owns: the objects `clusters/NAME`, which the nodes of each cluster rewrite periodically.
//! Must not know: what is decided from them.
//! Invariants: a cluster that is restored, or recreated with the same id, has a different name than its predecessor.

use super::inventory::modified;
use super::{Media, refused};
use bytes::Bytes;
use futures_util::TryStreamExt;
use messenger_proto::error::Refusal;
use messenger_proto::ids::Millis;
use messenger_proto::meta::ClusterState;
use object_store::ObjectStoreExt;
use object_store::path::Path as Place;
use std::time::Duration;

const CLUSTERS: &str = "clusters";
/// How often each node renews its cluster's claim.
pub const CLAIM_EVERY: Duration = Duration::from_hours(1);

/// A record that a cluster has used the store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claim {
    /// The name of the object, which starts with the cluster id.
    pub name: String,
    /// When a node of that cluster last renewed it.
    pub renewed: Millis,
}

impl Claim {
    /// Whether the cluster may still be running. This allows for two missed renewals.
    #[must_use]
    pub fn is_active(&self, now: Millis) -> bool {
        Duration::from_millis(now.0.saturating_sub(self.renewed.0)) < 3 * CLAIM_EVERY
    }
}

pub(super) fn name(cluster: &ClusterState) -> String {
    match cluster.incarnation {
        Some(incarnation) => format!("{}-{incarnation}", cluster.cluster),
        None => cluster.cluster.to_string(),
    }
}

impl Media {
    /// Records that a cluster uses the store.
    ///
    /// # Errors
    /// The store's error.
    pub async fn claim(&self, cluster: &ClusterState) -> Result<(), object_store::Error> {
        let place = Place::from(format!("{CLUSTERS}/{}", name(cluster)));
        self.0.store.put(&place, Bytes::from_static(b"\n").into()).await.map(drop)
    }

    /// The claims of all clusters except this one.
    ///
    /// # Errors
    /// [`messenger_proto::error::ErrorCode::StorageUnavailable`].
    pub async fn other_claims(&self, cluster: &ClusterState) -> Result<Vec<Claim>, Refusal> {
        let (own, mut claims) = (name(cluster), Vec::new());
        let mut listing = self.0.store.list(Some(&Place::from(CLUSTERS)));
        while let Some(object) = listing.try_next().await.map_err(|error| refused(&error))? {
            if let Some(name) = object.location.filename().filter(|name| *name != own) {
                claims.push(Claim { name: name.to_owned(), renewed: modified(&object) });
            }
        }
        Ok(claims)
    }
}
