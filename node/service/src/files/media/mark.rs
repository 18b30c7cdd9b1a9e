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
/// A store that is slow to accept writes must still be identified within [`WITHIN`].
const PROBE_WITHIN: Duration = Duration::from_secs(2);

/// Whether a store has a mark, and so was used by a cluster.
pub(super) async fn is_there(store: &dyn ObjectStore) -> Result<bool, Error> {
    Ok(read(store, &Place::from(FILES_MARK)).await?.is_some())
}

pub(super) async fn read(store: &dyn ObjectStore, place: &Place) -> Result<Option<StoreId>, Error> {
    match store.get(place).await {
        Ok(found) => Ok(std::str::from_utf8(&found.bytes().await?).ok().and_then(|text| text.trim().parse().ok())),
        Err(Error::NotFound { .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Whether the store ignores or rejects the condition in a request to create the existing mark again.
async fn lacks_conditions(store: &dyn ObjectStore, place: &Place, mark: StoreId) -> bool {
    let create = store.put_opts(place, mark.to_string().into(), PutOptions::from(PutMode::Create));
    matches!(timeout(PROBE_WITHIN, create).await, Ok(Ok(_) | Err(Error::NotImplemented { .. } | Error::Generic { .. })))
}

async fn read_or_make(store: &dyn ObjectStore) -> Result<Option<StoreId>, Error> {
    let place = Place::from(FILES_MARK);
    if let Some(mark) = read(store, &place).await? {
        if !lacks_conditions(store, &place, mark).await {
            return Ok(Some(mark));
        }
        // A node that started at the same time may be about to overwrite it.
        sleep(SETTLE).await;
        return read(store, &place).await;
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
    tracing::error!(error = %failed, "file storage (media.place) is unavailable; files and cold history cannot be read");
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::stream::BoxStream;
    use object_store::memory::InMemory;
    use object_store::{
        CopyOptions, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, PutMultipartOptions, PutOptions,
        PutPayload, PutResult, Result,
    };
    use std::sync::atomic::{AtomicU32, Ordering};

    /// How a service handles a conditional write.
    #[derive(Debug, Default)]
    enum Conditions {
        #[default]
        Ignored,
        /// Checked when the request arrives, but not when the object is stored.
        CheckedEarly,
        /// The first two requests get status 409, and store nothing.
        Conflicting,
    }

    #[derive(Debug, Default)]
    struct Service(InMemory, Conditions, AtomicU32);

    impl std::fmt::Display for Service {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("a service")
        }
    }

    #[async_trait::async_trait]
    impl ObjectStore for Service {
        async fn put_opts(&self, place: &Place, payload: PutPayload, how: PutOptions) -> Result<PutResult> {
            let count = self.2.fetch_add(1, Ordering::Relaxed) + 1;
            let conflict = Err(Error::AlreadyExists { path: place.to_string(), source: "conflict".into() });
            match self.1 {
                Conditions::Ignored => {}
                Conditions::CheckedEarly if self.0.head(place).await.is_ok() => return conflict,
                Conditions::CheckedEarly => sleep(Duration::from_millis(100) * count).await,
                Conditions::Conflicting if count <= 2 => return conflict,
                Conditions::Conflicting => return self.0.put_opts(place, payload, how).await,
            }
            self.0.put(place, payload).await
        }
        async fn put_multipart_opts(
            &self,
            place: &Place,
            how: PutMultipartOptions,
        ) -> Result<Box<dyn MultipartUpload>> {
            self.0.put_multipart_opts(place, how).await
        }
        async fn get_opts(&self, place: &Place, how: GetOptions) -> Result<GetResult> {
            self.0.get_opts(place, how).await
        }
        fn delete_stream(&self, places: BoxStream<'static, Result<Place>>) -> BoxStream<'static, Result<Place>> {
            self.0.delete_stream(places)
        }
        fn list(&self, prefix: Option<&Place>) -> BoxStream<'static, Result<ObjectMeta>> {
            self.0.list(prefix)
        }
        async fn list_with_delimiter(&self, prefix: Option<&Place>) -> Result<ListResult> {
            self.0.list_with_delimiter(prefix).await
        }
        async fn copy_opts(&self, from: &Place, to: &Place, how: CopyOptions) -> Result<()> {
            self.0.copy_opts(from, to, how).await
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_reads_a_mark_just_before_it_is_overwritten_gets_the_last_one() {
        let (store, place) = (Service::default(), Place::from(FILES_MARK));
        let [first, last] = [1, 2].map(|byte| StoreId([byte; 16]));
        store.put(&place, first.to_string().into()).await.unwrap();
        let racing_node = async {
            sleep(SETTLE / 2).await;
            store.put(&place, last.to_string().into()).await.unwrap();
        };
        assert_eq!(tokio::join!(of(&store), racing_node).0, Some(last));
    }

    #[tokio::test(start_paused = true)]
    async fn nodes_that_start_together_agree_on_the_marker() {
        for conditions in [Conditions::Ignored, Conditions::CheckedEarly, Conditions::Conflicting] {
            let store = Service(InMemory::new(), conditions, AtomicU32::new(0));
            let late = async {
                sleep(Duration::from_millis(150)).await;
                of(&store).await
            };
            let found = tokio::join!(of(&store), of(&store), late);
            let stored = read(&store, &Place::from(FILES_MARK)).await.unwrap();
            assert!(stored.is_some() && found == (stored, stored, stored), "{:?}: {found:?}", store.1);
        }
    }

    #[tokio::test]
    async fn a_store_keeps_its_mark() {
        let (one, other) = (InMemory::new(), InMemory::new());
        let (first, again) = tokio::join!(of(&one), of(&one));
        assert!(first.is_some() && first == again);
        assert_ne!(of(&other).await, first);
    }
}
