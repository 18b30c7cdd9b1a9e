//! The life of an assembled node, from its start until it must stop.
//!
//! Owns: the control loops that run beside each other, and the events that end them.
//! Must not know: how the node's parts are wired.

use super::BootError;
use super::node::Node;
use crate::control::leaders::Leaders;
use crate::control::moves::Moves;
use crate::control::settings::SettingsCheck;
use crate::control::splits::Splits;
use messenger_backup::log::Follower;
use messenger_base::config::Config;
use messenger_proto::meta::ClusterState;
use std::sync::Arc;

impl Node {
    /// Starts and then lives until it is removed.
    pub(super) async fn live(
        &self,
        (first, stored): (Option<ClusterState>, Option<ClusterState>),
        config: &Config,
    ) -> Result<(), BootError> {
        let leaders = Leaders::new(self.host.clone(), self.transport.clone());
        let (host, transport) = (self.host.clone(), self.transport.clone());
        let (meta, caps, replace_after) = (self.meta.clone(), self.limits.moves.clone(), self.replace_after);
        let moves = Moves { host, transport, meta, caps, replace_after };
        let splits = Splits::beside(&moves, self.router.clone(), self.limits.splits.clone());
        let life = async {
            self.start(first, stored.as_ref(), config).await?;
            tokio::select! {
                ended = Box::pin(self.serve()) => ended,
                () = self.removed() => Err(BootError::Refused("it was removed from the cluster".into())),
                // Its replicas are started by now: what has none yet begins with nothing.
                settled = moves.settle() => settled.map_err(BootError::from),
                () = moves.plan() => Ok(()),
                why = self.meta.disowned() => Err(BootError::Refused(why)),
            }
        };
        tokio::select! {
            // First: such a node takes no further step.
            biased;
            why = self.links.supplanted() => Err(BootError::Outdated(why)),
            () = self.host.discarded() => Err(BootError::Restart),
            ended = life => ended,
            // Also while it starts: what it leads by then it may not be able to serve.
            () = leaders.balance(self.readiness.clone(), &self.settings) => Ok(()),
            () = moves.steer() => Ok(()),
            () = splits.drive() => Ok(()),
        }
    }

    /// Makes a started node ready, after its promotion if the cluster is a standby. Resolves when the node must stop.
    async fn serve(&self) -> Result<(), BootError> {
        let was_standby = self.follow_primary().await;
        let started_on = self.host.record().borrow().clone();
        let mut check = SettingsCheck::new(Arc::clone(&self.settings), self.transport.clone(), self.readiness.clone());
        check.compare().await;
        self.readiness.ready();
        if self.readiness.is_serving() {
            tracing::info!(node = %self.host.node(), "ready");
        }
        let history = async {
            // An unavailable location must not delay a promoted node, so its first record follows its readiness.
            if was_standby && let Err(stop) = Box::pin(self.history.renew()).await {
                return stop;
            }
            self.history.follow().await
        };
        tokio::select! {
            () = check.follow() => Ok(()),
            stop = history => Err(stop.into()),
            () = self.timeline_changed(&started_on) => Err(BootError::Restart),
        }
    }

    /// Resolves when the cluster is not a standby, and returns whether it ever was one.
    async fn follow_primary(&self) -> bool {
        let mut record = self.host.record();
        if record.borrow().standby().is_some() {
            self.readiness.standby();
            tracing::info!(node = %self.host.node(), "started as a standby");
            let follower = Follower {
                host: self.host.clone(),
                router: self.router.clone(),
                meta: self.meta.clone(),
                locations: self.history.locations(),
                media: self.media.clone(),
            };
            let promoted = async { record.wait_for(|state| state.standby().is_none()).await.is_ok() };
            tokio::select! {
                () = Box::pin(follower.run()) => {}
                _ = promoted => {}
            }
        }
        self.host.record().borrow().standby_state().is_some()
    }

    /// Resolves once the record says that this node was removed.
    async fn removed(&self) {
        let this = self.host.node();
        let mut record = self.host.record();
        if record.wait_for(|state| state.was_removed(this)).await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}
