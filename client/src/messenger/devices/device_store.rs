//! The locked store of a device, before and after its user is known.
//!
//! Owns: which device a directory belongs to, and running store writes without stalling the runtime.
//! Must not know: messages and keys.
//! Invariants: a directory belongs to the first device that opened it.

use crate::e2e::{KeyStore, TABLES};
use crate::messenger::{Error, ErrorKind, Options, Result};
use crate::store::{Store, Table};
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, UserId};
use std::pin::pin;
use std::sync::Arc;
use tokio::runtime::{Handle, RuntimeFlavor};

/// One row: the device that the store belongs to.
const OWNER: Table = Table::new("owner");
/// By name: values of the client, such as its session.
const VALUES: Table = Table::new("values");

messenger_proto::wire_struct! {
    /// See [`OWNER`].
    struct OwnerRow { 1 => user: UserId, 2 => device: DeviceId }
}

messenger_proto::wire_struct! {
    /// See [`VALUES`].
    struct ValueRow { 1 => value: Bytes }
}

/// Runs work that waits for the disk on a thread that may block. The work finishes even if the caller is cancelled.
pub(crate) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        Err(_) => Err(Error::closed()),
    }
}

/// Runs a future that writes to the store between its awaits. On a multi-threaded runtime, other tasks move to another thread
/// while it is polled.
pub(crate) async fn unblocked<F: Future>(future: F) -> F::Output {
    // Outside a task, as in `block_on`, there is no worker to free.
    let is_worker = tokio::task::try_id().is_some()
        && Handle::try_current().is_ok_and(|handle| handle.runtime_flavor() == RuntimeFlavor::MultiThread);
    if !is_worker {
        return future.await;
    }
    let mut future = pin!(future);
    std::future::poll_fn(|context| tokio::task::block_in_place(|| future.as_mut().poll(context))).await
}

/// An open store. Every method but `open` blocks.
#[derive(Clone)]
pub(crate) struct DeviceStore(Arc<Store>);

impl DeviceStore {
    pub(crate) async fn open(options: &Options) -> Result<Self> {
        options.timeouts.check()?;
        if options.store.as_os_str().is_empty() {
            return Err(Error::invalid("the store directory is empty; specify a path"));
        }
        let (path, key) = (options.store.clone(), options.store_key);
        blocking(move || Ok(Self(Arc::new(Store::open_with(&path, key, &TABLES)?)))).await
    }

    pub(crate) fn owner(&self) -> Result<Option<(UserId, DeviceId)>> {
        Ok(self.0.read(|view| view.get::<OwnerRow>(OWNER, b"-"))?.map(|row| (row.user, row.device)))
    }

    /// Returns the device's keys, and creates them if the store is new.
    pub(crate) fn key_store(&self, user: UserId, device: DeviceId) -> Result<KeyStore> {
        match self.owner()? {
            Some((owner, stored)) if (&owner, &stored) != (&user, &device) => {
                let text = format!("the store belongs to device {stored} of user {owner}; use a separate directory");
                return Err(Error::new(ErrorKind::Storage, "store_mismatch", text));
            }
            Some(_) => {}
            None => self.0.write(|tx| tx.put(OWNER, b"-", &OwnerRow { user: user.clone(), device: device.clone() }))?,
        }
        Ok(KeyStore::over(Arc::clone(&self.0), user, device)?)
    }

    pub(crate) fn get(&self, name: &str) -> Result<Option<Bytes>> {
        Ok(self.0.read(|view| view.get::<ValueRow>(VALUES, name.as_bytes()))?.map(|row| row.value))
    }

    pub(crate) fn put(&self, name: &str, value: &[u8]) -> Result<()> {
        let row = ValueRow { value: Bytes::copy_from_slice(value) };
        Ok(self.0.write(|tx| tx.put(VALUES, name.as_bytes(), &row))?)
    }

    pub(crate) fn delete(&self, name: &str) -> Result<()> {
        Ok(self.0.write(|tx| tx.delete(VALUES, name.as_bytes()))?)
    }

    pub(crate) fn close(&self) {
        self.0.close();
    }
}
