//! Mark of a store of files, by which nodes see whether they have the same one.
//!
//! Owns: reading the mark, and making it in a store that has none.
//! Must not know: what nodes make of it.
//! Invariants: a store gets one mark, whoever comes first.

use messenger_proto::asset::FILES_MARK;
use messenger_proto::ids::StoreId;
use object_store::path::Path as Place;
use object_store::{Error, ObjectStore, ObjectStoreExt, PutMode, PutOptions};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// A store that says nothing for so long is looked at again when the node next starts.
const WITHIN: Duration = Duration::from_secs(5);
/// Without conditional writes, nodes that start together overwrite each other's marks. Each waits this long before it reads the mark
/// back, so that all of them get the last one.
const SETTLE: Duration = Duration::from_secs(2);

/// Whether a store has a mark, and so was used by a cluster.
pub(super) async fn is_there(store: &dyn ObjectStore) -> Result<bool, Error> {
    Ok(read(store, &Place::from(FILES_MARK)).await?.is_some())
}

async fn read(store: &dyn ObjectStore, place: &Place) -> Result<Option<StoreId>, Error> {
    match store.get(place).await {
        Ok(found) => Ok(std::str::from_utf8(&found.bytes().await?).ok().and_then(|text| text.trim().parse().ok())),
        Err(Error::NotFound { .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

async fn read_or_make(store: &dyn ObjectStore) -> Result<Option<StoreId>, Error> {
    let place = Place::from(FILES_MARK);
    if let Some(mark) = read(store, &place).await? {
        return Ok(Some(mark));
    }
    let mark = StoreId(rand::random()).to_string();
    let create = || store.put_opts(&place, mark.clone().into(), PutOptions::from(PutMode::Create));
    let is_exclusive = match create().await {
        // A service that ignores the condition accepts the same request again.
        Ok(_) => create().await.is_err(),
        Err(Error::AlreadyExists { .. } | Error::Precondition { .. }) => true,
        // Services reject the condition with status 501 or 400, both of which the library reports as `Generic`.
        Err(Error::NotImplemented { .. } | Error::Generic { .. }) => {
            if read(store, &place).await?.is_none() {
                store.put(&place, mark.clone().into()).await?;
            }
            false
        }
        Err(error) => return Err(error),
    };
    if !is_exclusive {
        sleep(SETTLE).await;
    }
    read(store, &place).await
}

/// The mark of a store, if it answers.
pub(super) async fn of(store: &dyn ObjectStore) -> Option<StoreId> {
    let failed = match timeout(WITHIN, read_or_make(store)).await {
        Ok(Ok(mark)) => return mark,
        Ok(Err(error)) => error.to_string(),
        Err(_) => "the request timed out".to_owned(),
    };
    tracing::error!(error = %failed, "file storage (media.place) is unavailable; messages without files are not \
                                      affected");
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use object_store::memory::InMemory;

    #[tokio::test]
    async fn a_store_keeps_its_mark() {
        let (one, other) = (InMemory::new(), InMemory::new());
        let (first, again) = tokio::join!(of(&one), of(&one));
        assert!(first.is_some() && first == again);
        assert_ne!(of(&other).await, first);
    }
}
