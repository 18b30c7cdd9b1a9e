//! Writes that never replace an object.
//!
//! Owns: the conditional write, and its substitute in stores that lack one.
//! Must not know: what an existing object contains.
//! Invariants: a write is unconditional only after the store has rejected the condition, and the name was found to be unused.

use super::is_rejected;
use bytes::Bytes;
use object_store::path::Path as Location;
use object_store::{Error, ObjectStore, ObjectStoreExt, PutMode, Result};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const ATTEMPTS: u32 = 4;
const PAUSE: Duration = Duration::from_millis(200);
/// A request that failed later than this has already been retried by the library.
const RETRY_WITHIN: Duration = Duration::from_mins(2);

/// Creates the objects of one store.
#[derive(Debug, Default)]
pub struct Creator {
    /// Saves uploading each object twice to a store without conditional writes.
    lacks_conditions: AtomicBool,
}

async fn exists(store: &dyn ObjectStore, location: &Location) -> Result<bool> {
    match store.head(location).await {
        Err(Error::NotFound { .. }) => Ok(false),
        found => found.map(|_| true),
    }
}

impl Creator {
    /// Writes an object. Returns false if the name is in use, which includes an earlier attempt whose response was lost.
    ///
    /// # Errors
    /// The error of the store.
    pub async fn create(&self, store: &dyn ObjectStore, location: &Location, content: Bytes) -> Result<bool> {
        let (started, mut attempts) = (Instant::now(), 0);
        while !self.lacks_conditions.load(Relaxed) {
            let Err(error) = store.put_opts(location, content.clone().into(), PutMode::Create.into()).await else {
                return Ok(true);
            };
            match &error {
                // The library reports 409 ConditionalRequestConflict in the same way, although no write may have succeeded.
                Error::AlreadyExists { .. } => {
                    if exists(store, location).await? {
                        return Ok(false);
                    }
                }
                // Some file systems lack hard links.
                Error::Generic { store: "LocalFileSystem", .. } => break,
                error if is_rejected(error) => break,
                // The library does not repeat a conditional write whose connection was interrupted.
                Error::Generic { store: "S3", .. } if started.elapsed() < RETRY_WITHIN => {}
                _ => attempts = ATTEMPTS,
            }
            attempts += 1;
            if attempts >= ATTEMPTS {
                return Err(error);
            }
            sleep(PAUSE).await;
        }
        if exists(store, location).await? {
            return Ok(false);
        }
        let written = store.put(location, content.into()).await;
        // After a failure, the next write has the condition again, because a policy may require it by now.
        self.lacks_conditions.store(written.is_ok(), Relaxed);
        written.map(|_| true)
    }
}
