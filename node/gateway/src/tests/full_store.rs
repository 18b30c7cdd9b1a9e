//! Tests of uploads to a store that is full.

use super::assets::{begin, go_on, offset, upload};
use super::harness::world_with_files;
use futures_util::TryStreamExt;
use futures_util::stream::BoxStream;
use messenger_proto::asset::ASSET_PART;
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

/// A store that takes so many bytes more.
#[derive(Debug)]
struct Small {
    store: InMemory,
    room: AtomicU64,
}

impl std::fmt::Display for Small {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("small")
    }
}

#[async_trait::async_trait]
impl ObjectStore for Small {
    async fn put_opts(&self, place: &Path, bytes: PutPayload, options: PutOptions) -> Result<PutResult> {
        let size = bytes.content_length() as u64;
        let taken = self.room.fetch_update(SeqCst, SeqCst, |room| room.checked_sub(size));
        let full = |_| Error::Generic { store: "small", source: io::Error::from(io::ErrorKind::StorageFull).into() };
        taken.map_err(full)?;
        self.store.put_opts(place, bytes, options).await
    }

    async fn put_multipart_opts(&self, place: &Path, options: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        self.store.put_multipart_opts(place, options).await
    }

    async fn get_opts(&self, place: &Path, options: GetOptions) -> Result<GetResult> {
        self.store.get_opts(place, options).await
    }

    fn delete_stream(&self, places: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        self.store.delete_stream(places)
    }

    fn list(&self, place: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.store.list(place)
    }

    async fn list_with_delimiter(&self, place: Option<&Path>) -> Result<ListResult> {
        self.store.list_with_delimiter(place).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        self.store.copy_opts(from, to, options).await
    }
}

const PART: usize = ASSET_PART as usize;

fn with_room_for(parts: u64) -> Arc<Small> {
    Arc::new(Small { store: InMemory::new(), room: AtomicU64::new(parts * ASSET_PART) })
}

async fn objects(store: &Small) -> Vec<Path> {
    store.list(None).map_ok(|object| object.location).try_collect().await.unwrap()
}

#[tokio::test]
async fn nothing_stays_of_a_file_that_a_full_store_did_not_take_whole() {
    let store = with_room_for(2);
    let world = world_with_files(Some(Arc::clone(&store) as _));
    let alice = world.client("alice");
    upload(&alice, "", "", &vec![1; 5 * PART]).await.problem(507, "storage_full");
    assert_eq!(objects(&store).await, []);
}

#[tokio::test]
async fn an_upload_goes_on_once_a_full_store_has_room_again() {
    let store = with_room_for(3);
    let world = world_with_files(Some(Arc::clone(&store) as _));
    let alice = world.client("alice");
    let bytes: Vec<u8> = (0..6 * PART).map(|at| (at / 251) as u8).collect();
    let path = begin(&alice, bytes.len(), "").await;
    go_on(&alice, &path, 0, &[], &bytes[..2 * PART]).await.expect_empty(204);
    go_on(&alice, &path, 2 * PART, &[], &bytes[2 * PART..]).await.problem(507, "storage_full");
    let (_, come) = offset(&alice, &path).await;
    assert_eq!(come, Some(2 * PART));
    store.room.store(u64::MAX, SeqCst);
    go_on(&alice, &path, 2 * PART, &[], &bytes[2 * PART..]).await.expect_empty(204);
    let got = alice.get(&path.replace("/media/", "/assets/")).await;
    assert!(got.body == bytes);
}
