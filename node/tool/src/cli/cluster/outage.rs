//! The reason why part of a cluster is unavailable.
//!
//! Owns: the line that `messenger cluster status` prints in place of the failure tolerance.
//! Must not know: how the tolerance is computed.

use crate::cli::moves;
use messenger_base::operator_api::{MetaRow, ReplicaRow, Role, ShardRow};
use std::collections::BTreeMap;

/// What a group lacks. Followers still report a leader that has stopped responding, until they start an election.
fn fault(leader: Option<u64>, replicas: &[ReplicaRow]) -> Option<String> {
    let Some(leader) = leader else { return Some("no leader".to_owned()) };
    let is_down = |replica: &ReplicaRow| matches!(replica.role, Role::Unknown | Role::Stopped);
    if replicas.iter().any(|replica| replica.node == leader && is_down(replica)) {
        return Some(format!("the leader, node {leader}, does not respond"));
    }
    let possible_voters = replicas.iter().filter(|replica| replica.role != Role::Learner).count();
    let down = replicas.iter().filter(|replica| is_down(replica)).count();
    (down > 0 && 2 * down >= possible_voters).then(|| "half or more of the replicas do not respond".to_owned())
}

/// Names each unavailable group and what it lacks. Returns `None` if the replicas' rows do not show it.
pub(super) fn text(meta: &MetaRow, shards: &[ShardRow]) -> Option<String> {
    let mut faults: BTreeMap<String, Vec<u32>> = BTreeMap::new();
    for shard in shards {
        if let Some(fault) = fault(shard.leader, &shard.replicas) {
            faults.entry(fault).or_default().push(shard.id);
        }
    }
    let of_meta = fault(meta.leader, &meta.replicas).map(|fault| format!("cluster metadata: {fault}"));
    let of_shards = faults.iter().map(|(fault, ids)| format!("shards {}: {fault}", moves::listed(ids)));
    let parts: Vec<String> = of_meta.into_iter().chain(of_shards).collect();
    (!parts.is_empty()).then(|| format!("unavailable: {}", parts.join("; ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_names_the_groups_and_what_they_lack() {
        let replicas = |roles: [Role; 3]| -> Vec<ReplicaRow> {
            (1..).zip(roles).map(|(node, role)| ReplicaRow { node, role, applied: None, digest: None }).collect()
        };
        let shard = |id, leader, roles| ShardRow { id, slots: [0, 0], bytes: None, leader, replicas: replicas(roles) };
        let (led, paused) =
            ([Role::Leader, Role::Follower, Role::Unknown], [Role::Follower, Role::Follower, Role::Unknown]);
        let meta = MetaRow { leader: Some(1), replicas: replicas(led) };
        assert_eq!(text(&meta, &[shard(0, Some(1), led)]), None);
        assert_eq!(
            text(&meta, &[shard(0, Some(1), led), shard(1, Some(3), paused)]).unwrap(),
            "unavailable: shards 1: the leader, node 3, does not respond"
        );
        let meta = MetaRow { leader: None, replicas: replicas(paused) };
        assert_eq!(
            text(&meta, &[shard(0, Some(1), [Role::Leader, Role::Unknown, Role::Unknown])]).unwrap(),
            "unavailable: cluster metadata: no leader; shards 0: half or more of the replicas do not respond"
        );
    }
}
