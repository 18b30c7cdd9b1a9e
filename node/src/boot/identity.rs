//! Identity of a node: whose data directory it is.
//!
//! Owns: finding out who a node is by its configuration, its data directory and the cluster that it joins.
//! Must not know: what is in the rest of the directory.
//! Invariants: a directory that is another node's is not touched.

use super::BootError;
use super::join::{Joining, ask};
use crate::control::peers;
use messenger_base::config::{Config, PeerConfig};
use messenger_raft::group::host::stored_record;
use messenger_raft::store::{OpenError, Store, StoreError};
use messenger_raft::transport::Peers;
use messenger_raft::types::Identity;

/// Why a data directory can't be read.
pub(super) fn unreadable(config: &Config, error: &StoreError) -> BootError {
    OpenError::of(&config.node.data_dir, error).into()
}

/// Makes sure that the data directory is this node's, or makes it so.
pub(super) async fn identify(
    config: &Config,
    join: Option<Joining>,
    this: &PeerConfig,
    store: &Store,
) -> Result<(Identity, Peers), BootError> {
    let (cluster, node) = (config.cluster_id()?, config.node_id());
    let unreadable = |error: StoreError| unreadable(config, &error);
    let known = store.identity().map_err(unreadable)?;
    let Some(found) = known else {
        if !config.joins() {
            return Ok((store.create_identity(cluster, node).map_err(unreadable)?, peers::of_config(config)));
        }
        let Some(join) = join else {
            let advice = "is new and cluster.nodes is not set: specify a node of the cluster with --join";
            return Err(BootError::Config(format!("{} {advice}", config.node.data_dir.display())));
        };
        let join = join()?;
        if join.credential.is_some() && config.auth.operators.is_none() {
            let why = "the cluster has operators: without the setting, this node would accept admin requests from any \
                       local user";
            return Err(BootError::Config(format!("auth.operators is missing, and {why}")));
        }
        let drawn = store.draw_id().map_err(unreadable)?;
        let (given, peers) = ask(&join, config, this, drawn, store.format().spoken()).await?;
        return Ok((store.create_identity(cluster, given).map_err(unreadable)?, peers));
    };
    if found.cluster == cluster && (config.joins() || found.node == node) {
        let record = stored_record(store).map_err(unreadable)?;
        return Ok((found, record.map_or_else(|| peers::of_config(config), |state| peers::of_record(&state))));
    }
    let path = config.node.data_dir.display();
    let wanted = if config.joins() { "a node".to_owned() } else { format!("node {node}") };
    Err(BootError::WrongData(format!(
        "{path} belongs to node {} of cluster {}, not to {wanted} of cluster {cluster}",
        found.node, found.cluster
    )))
}
