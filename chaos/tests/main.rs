//! Tests of the oracle, and of clusters under injected faults.

mod addresses;
mod budgets;
mod cold;
mod cut;
mod cut_off;
mod day;
mod detour;
mod failover;
mod kill;
mod large;
mod links;
mod oracle;
mod point_in_time;
mod power;
mod proof;
mod recover;
mod regions;
mod rollback;
mod scale;
mod second_node;
mod sim;
mod split;
#[cfg(feature = "idle-machine")]
mod stalls;
mod standby;

use tokio::sync::Mutex;

/// Held by a test that puts a cluster under load. With two such clusters, a small machine makes no progress in either.
static LOADED: Mutex<()> = Mutex::const_new(());
/// Held by a test whose cluster mostly waits for elections. One of these runs beside the test that holds [`LOADED`].
static LIGHT: Mutex<()> = Mutex::const_new(());

/// Lowers the priority of this thread and of the processes that it starts. Simulated time does not depend on scheduling, so
/// simulations run in the processor time that the other tests leave.
fn use_idle_time() {
    // This fails only if the priority is already lower.
    let _lowered = rustix::process::setpriority_process(None, 15);
}
