//! Test of an object store, for `messenger config check --connect`.
//!
//! Owns: trying each operation that a node needs, and naming the one that fails.
//! Must not know: what the store holds.
//! Invariants: it touches only a randomly named object, and creates no storage directory, which the wrong user would then own.

use crate::objects::{self, Creator, Kept, Purpose, Unusable};
use futures_util::TryStreamExt;
use object_store::path::Path as Location;
use object_store::{ObjectStore, ObjectStoreExt};
use std::path::Path;
use std::time::Duration;
use tokio::time::timeout;

/// How long each operation may take, including its retries.
const WITHIN: Duration = Duration::from_secs(10);
const RETRY_FOR: Duration = Duration::from_secs(2);
const CONTENT: &str = "Written by `messenger config check --connect`. It is safe to delete this object.\n";

/// Writes, reads, lists and deletes an object in a directory or in `s3://BUCKET/PREFIX`. Returns false if a bucket for backups denies
/// the deletion, because nodes need not prune.
///
/// # Errors
/// [`Unusable`], with the operation that failed and the cause.
pub async fn check(place: &str, purpose: Purpose) -> Result<bool, Unusable> {
    let name = format!("connection-check-{:016x}", rand::random::<u64>());
    let is_bucket = objects::bucket_of(place).is_some();
    if !is_bucket && !Path::new(place).exists() {
        return can_create(Path::new(place), &name).map(|()| true);
    }
    let store = objects::open(place, Kept { purpose, tidy: true, patience: RETRY_FOR })?;
    let aws = objects::variable_prefix(purpose);
    let advice =
        format!("; check the bucket, and {aws}ACCESS_KEY_ID, {aws}SECRET_ACCESS_KEY, {aws}REGION and {aws}ENDPOINT");
    let advice = if is_bucket { advice.as_str() } else { "" };
    let may_deny = is_bucket && matches!(purpose, Purpose::Backups);
    exercise(&*store, &name, may_deny).await.map_err(|why| Unusable(format!("{place}: {why}{advice}")))
}

/// A node creates a missing directory when it starts.
fn can_create(directory: &Path, name: &str) -> Result<(), Unusable> {
    let parent = directory.ancestors().find(|ancestor| ancestor.exists()).unwrap_or(Path::new("."));
    let trial = parent.join(name);
    std::fs::create_dir(&trial).and_then(|()| std::fs::remove_dir(&trial)).map_err(|error| {
        Unusable(format!(
            "{} does not exist and cannot be created in {}: {error}",
            directory.display(),
            parent.display()
        ))
    })
}

async fn exercise(store: &dyn ObjectStore, name: &str, may_deny_deletion: bool) -> Result<bool, String> {
    let (folder, object) = (Location::from(name), Location::from(format!("{name}/object")));
    step("write", Creator::default().create(store, &object, CONTENT.into())).await?;
    let read = step("read", async { store.get(&object).await?.bytes().await }).await;
    let listed = step("list", store.list(Some(&folder)).try_collect::<Vec<_>>()).await;
    let delete = async {
        match store.delete(&object).await {
            Err(error) if may_deny_deletion && objects::is_denied(&error) => Ok(false),
            deleted => deleted.map(|()| true),
        }
    };
    let deleted = step("delete", delete).await;
    if read? != CONTENT.as_bytes() {
        return Err("a test object was read back with different content".into());
    }
    if listed?.is_empty() {
        return Err("a test object is missing from the listing".into());
    }
    deleted
}

async fn step<T>(verb: &str, operation: impl Future<Output = object_store::Result<T>>) -> Result<T, String> {
    let outcome = timeout(WITHIN, operation).await.map_err(|_| format!("no response within {} s", WITHIN.as_secs()));
    let outcome = outcome.and_then(|outcome| outcome.map_err(|error| error.to_string()));
    outcome.map_err(|why| format!("cannot {verb} a test object: {why}"))
}
