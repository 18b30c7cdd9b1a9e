//! The resume id of a connection, and the revisions in its `caught_up` frame.
//!
//! A device's positions are shared by all clients that use its id, so a client that keeps its state must know whether it was the last
//! to acknowledge. It presents the resume id of its last connection. If the device still has that id, nothing is written. Otherwise
//! the client gets a new one. A client that presents none clears the device's id.
//!
//! A stored id also survives in an old copy of the disks, so the id that the client sees depends on the cluster's run and timeline.
//!
//! Owns: that decision, and the frame's revisions.
//! Must not know: what the revisions count, or what a client loads.
//! Invariants: the decision is made once per connection. Another client's id is cleared before the replay starts. A new id that
//! cannot be stored only makes its client reload once more.

use super::replay::deadline;
use super::work::Done;
use crate::session::{Frame, FrameBody};
use crate::{Realtime, encode};
use messenger_base::api::frames::RevisionsView;
use messenger_base::auth::Identity;
use messenger_proto::command::Bearer;
use messenger_proto::error::Refusal;
use messenger_proto::meta::ClusterState;
use messenger_proto::thread_limits::Limits;
use messenger_proto::user_state::{Revisions, UserStateAnswer};
use messenger_service::devices::sessions;
use messenger_service::threads::thread_limits;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinHandle;

/// The cluster's limits are reported up to this age, and are read again after half of it.
const LIMITS_MAX_AGE: Duration = Duration::from_secs(10);

/// The progress of a connection.
#[derive(Debug, Default)]
pub(super) enum Resumption {
    /// The client passed no `resume_id`.
    #[default]
    NotRequested,
    /// The id that the client passed, or `None` if the value is not a valid id.
    Requested(Option<u64>),
    /// `caught_up` will have these revisions.
    Pending(Box<RevisionsView>),
    Finished,
}

impl Resumption {
    /// Whether the device has another client's id, which [`displace`] must clear first.
    pub(super) fn must_displace(&self, node: &Realtime, state: &UserStateAnswer) -> bool {
        let Some(stored) = state.revisions.as_ref().and_then(|revisions| revisions.resume_id) else { return false };
        match *self {
            Self::NotRequested => true,
            Self::Requested(presented) => presented != Some(stored ^ history_mask(node)),
            Self::Pending(_) | Self::Finished => false,
        }
    }

    /// Handles the response of the user's shard. Returns the task that stores a new id, if one is needed.
    pub(super) fn begin(
        &mut self,
        node: &Realtime,
        identity: &Arc<Identity>,
        stored: Option<Revisions>,
    ) -> Option<JoinHandle<()>> {
        let mask = history_mask(node);
        let presented = match self {
            Self::NotRequested => None,
            Self::Requested(id) => Some(id.map(|id| id ^ mask)),
            // The shard was read again, because events were lost.
            Self::Pending(earlier) => {
                **earlier = view(earlier.resume_id.clone(), stored?);
                return None;
            }
            Self::Finished => return None,
        };
        *self = Self::Finished;
        let stored = stored?;
        let id = presented.map(|id| id.filter(|id| stored.resume_id == Some(*id)).unwrap_or_else(rand::random));
        if let Some(id) = id {
            *self = Self::Pending(Box::new(view((id ^ mask).to_string(), stored)));
            if recent_limits(node, LIMITS_MAX_AGE / 2).is_none() {
                // The replay does not wait, because the shard of the limits may be unavailable.
                messenger_erased::spawn(read_limits(node.clone(), Arc::clone(identity)));
            }
        }
        (id != stored.resume_id).then(|| messenger_erased::spawn(store(node.clone(), Arc::clone(identity), id)))
    }

    /// Adds the revisions to a `caught_up` frame.
    pub(super) fn complete(&mut self, node: &Realtime, frame: &mut Frame) {
        if matches!(frame.body, FrameBody::CaughtUp)
            && let Self::Pending(revisions) = std::mem::replace(self, Self::Finished)
        {
            let limits = recent_limits(node, LIMITS_MAX_AGE);
            let limits = limits.map(|Limits { edit_s, delete_s, pins }| format!("{edit_s}.{delete_s}.{pins}"));
            frame.body = FrameBody::Plain(encode::caught_up(Some(RevisionsView { limits, ..*revisions })));
        }
    }
}

/// Converts between a stored id and the one that the client sees.
fn history_mask(node: &Realtime) -> u64 {
    node.router().with_record(ClusterState::history_id)
}

fn view(resume_id: String, stored: Revisions) -> RevisionsView {
    RevisionsView {
        resume_id,
        collections: stored.collections.to_string(),
        account: stored.account.to_string(),
        private_data: stored.private_data.to_string(),
        limits: None,
    }
}

fn recent_limits(node: &Realtime, max_age: Duration) -> Option<Limits> {
    let (limits, read_at) = node.router().last_cluster_limits()?;
    (read_at.elapsed() < max_age).then_some(limits)
}

/// The router keeps the result.
async fn read_limits(node: Realtime, identity: Arc<Identity>) {
    if let Err(refusal) = thread_limits::of_cluster(node.actor(&identity, deadline())).await {
        tracing::debug!(%refusal, "failed to read the cluster's limits for a connection");
    }
}

/// Clears the device's id, and returns the state without it. After a temporary failure, the replay reads the state again.
pub(super) async fn displace(node: Realtime, identity: Arc<Identity>, mut state: Box<UserStateAnswer>) -> Done {
    match set(&node, &identity, None).await {
        Err(refusal) if refusal.code.retryable() => Done::Indexed(Err(refusal)),
        // A device that is refused permanently has lost its access, and its connection is about to be closed.
        Ok(()) | Err(_) => {
            if let Some(revisions) = &mut state.revisions {
                revisions.resume_id = None;
            }
            Done::Indexed(Ok(state))
        }
    }
}

async fn store(node: Realtime, identity: Arc<Identity>, id: Option<u64>) {
    if let Err(refusal) = set(&node, &identity, id).await {
        tracing::debug!(%refusal, "failed to store a device's resume id");
    }
}

async fn set(node: &Realtime, identity: &Identity, id: Option<u64>) -> Result<(), Refusal> {
    let bearer = Bearer { device: identity.device.clone(), issued_at: identity.issued_at };
    sessions::set_resume_id(node.router(), identity.user.clone(), bearer, id, deadline()).await
}
