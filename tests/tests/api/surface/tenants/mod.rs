//! The routes of an application's backend, and the deletion of threads.

mod backend;
mod deletion;

use super::scene::Scene;
use crate::tenants::backend_key;
use messenger_tests::device::Device;

/// A new backend key for all tenants, whose responses the ledger checks.
pub async fn backend(scene: &Scene) -> Device {
    let owner = scene.user("ops");
    scene.bearing(1, &owner, backend_key(&scene.cluster, &owner).await.token)
}

pub async fn all(scene: &Scene) {
    Box::pin(backend::threads(scene)).await;
    Box::pin(backend::users(scene)).await;
    Box::pin(deletion::all(scene)).await;
}
