//! Tests of the oracle, and of clusters under injected faults.

mod cut;
mod detour;
mod failover;
mod kill;
mod links;
mod oracle;
mod power;
mod proof;
mod regions;
mod sim;
mod split;

use tokio::sync::RwLock;

/// Tests that load a cluster hold this for reading. Those in [`kill`] hold it for writing: beside a second cluster under load, a
/// small machine makes no progress in either.
static MACHINE: RwLock<()> = RwLock::const_new(());
