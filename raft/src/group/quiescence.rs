//! Quiescence of a replica: without writes, no Raft timers run.
//!
//! With timers each group costs each of its nodes twenty looks at the time a second, and heartbeats, whether anybody writes or
//! not. Once all members of a group have the same log and nobody wrote for a while, the timers stop, and the leader's node vouches
//! for all such groups in one message to each other node (see [`rounds`]). What those agree to counts as answers to
//! heartbeats, so a quiet leader is as sure of its place as any other.
//!
//! Owns: whether the timers of a replica run.
//! Must not know: how nodes hear of each other.
//! Invariants: the timers run before the consensus core hears of anything that could change the log or who leads; a follower
//! whose leader nobody vouches for any more lets them run as late as it would stand for election without heartbeats, and
//! withholds its vote for as long as after one.

pub(super) mod rounds;

use super::leader_liveness::LeaderLiveness;
use super::proposer::Raft;
use super::timing::Timing;
use crate::transport::{Agreements, Append, Quiescent};
use crate::types::{GroupId, LogId, TypeConfig, Vote};
use messenger_proto::ids::NodeId;
use openraft::raft::{VoteRequest, VoteResponse};
use openraft::storage::RaftStateMachine;
use openraft::{Instant as _, RaftMetrics, ServerState};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// Whether a replica's timers run; cheap to clone.
#[derive(Clone)]
pub struct Quiescence(Arc<Inner>);

struct Inner {
    timers: Box<dyn Fn(bool) + Send + Sync>,
    timing: Timing,
    liveness: LeaderLiveness,
    agreements: Agreements,
    /// False only for [`State::Active`].
    may_be_stopped: AtomicBool,
    state: Mutex<State>,
}

enum State {
    /// The timers run. What all members have, if this replica leads and they do, and since when that is so.
    Active(Option<(InSync, Instant)>),
    /// It leads, and its node vouches for it.
    Leads(Leading),
    /// The timers are stopped.
    Follows(Following),
    /// The timers are stopped, because the replica is not a member of its group.
    Detached,
}

impl State {
    /// That node does not vouch for its leader any more, whose heartbeats are about to come. Should they not, the timers run after
    /// a while.
    fn left_out(&mut self, by: NodeId, now: Instant) {
        if let Self::Follows(following) = self
            && following.leader == by
            && std::mem::replace(&mut following.is_named, false)
        {
            following.heard = now;
        }
    }
}

/// A group whose members are all there, and have the same log, which also says who they are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct InSync {
    vote: Vote,
    last: LogId,
}

struct Leading {
    in_sync: InSync,
    /// All members but the leader.
    others: Vec<NodeId>,
    /// When each was last asked and agreed.
    agreed: BTreeMap<NodeId, Instant>,
    /// Whether the leader's own timers are stopped.
    timers_stopped: bool,
}

struct Following {
    leader: NodeId,
    /// Whether the leader's node still vouches for it, as far as it said.
    is_named: bool,
    heard: Instant,
    patience: Duration,
}

impl InSync {
    /// By what a leader knows; `None` if it does not lead, or somebody is away or may have yet to catch up.
    fn of(metrics: &RaftMetrics<TypeConfig>, silence_max: Duration) -> Option<Self> {
        let membership = metrics.membership_config.membership();
        let (last, logs, answers) = (metrics.last_applied?, metrics.replication.as_ref()?, metrics.heartbeat.as_ref()?);
        let is_level = |node: &u64| {
            let answered = answers.get(node).copied().flatten();
            logs.get(node) == Some(&Some(last)) && answered.is_some_and(|at| at.elapsed() < silence_max)
        };
        let in_sync = metrics.state == ServerState::Leader
            && metrics.vote.committed
            && metrics.last_log_index == Some(last.index)
            && membership.get_joint_config().len() == 1
            && others(metrics).all(is_level);
        in_sync.then_some(Self { vote: metrics.vote, last })
    }
}

/// All members but this one.
fn others(metrics: &RaftMetrics<TypeConfig>) -> impl Iterator<Item = &u64> {
    metrics.membership_config.membership().nodes().map(|(node, _)| node).filter(|node| **node != metrics.id)
}

impl Leading {
    fn have_all_agreed(&self, since: Instant) -> bool {
        self.others.iter().all(|node| self.agreed.get(node).is_some_and(|asked| *asked >= since))
    }
}

/// What a leader's node has to do in a round.
struct Part {
    /// What it vouches for,
    quiescent: Quiescent,
    /// and to whom.
    others: Vec<NodeId>,
    /// Whether the leader needs to be told to send heartbeats, which agreements will answer.
    timers_stopped: bool,
}

impl Quiescence {
    /// Of a replica that starts, whose timers run.
    pub(super) fn new<S: RaftStateMachine<TypeConfig>>(
        raft: Raft<S>,
        liveness: LeaderLiveness,
        agreements: Agreements,
        timing: Timing,
    ) -> Self {
        Self::with_timers(Box::new(move |run| raft.runtime_config().tick(run)), liveness, agreements, timing)
    }

    fn with_timers(
        timers: Box<dyn Fn(bool) + Send + Sync>,
        liveness: LeaderLiveness,
        agreements: Agreements,
        timing: Timing,
    ) -> Self {
        let (may_be_stopped, state) = (AtomicBool::new(false), Mutex::new(State::Active(None)));
        Self(Arc::new(Inner { timers, timing, liveness, agreements, may_be_stopped, state }))
    }

    /// The round trip that the replica's timers allow for.
    #[must_use]
    pub fn round_trip(&self) -> Duration {
        self.0.timing.round_trip
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn set(&self, state: &mut State, to: State) {
        self.0.may_be_stopped.store(!matches!(to, State::Active(_)), Ordering::Release);
        *state = to;
    }

    /// Lets the timers run, if they are stopped.
    pub(super) fn wake(&self) {
        if self.0.may_be_stopped.load(Ordering::Acquire) {
            self.activate(&mut self.state());
        }
    }

    /// Stops the timers of a replica that is not a member of its group, or restarts them. Any Raft message also restarts them.
    pub(super) fn set_detached(&self, is_detached: bool) {
        let mut state = self.state();
        if is_detached && matches!(*state, State::Active(_)) {
            self.set(&mut state, State::Detached);
            (self.0.timers)(false);
        } else if !is_detached && matches!(*state, State::Detached) {
            self.activate(&mut state);
        }
    }

    fn activate(&self, state: &mut State) {
        self.set(state, State::Active(None));
        (self.0.timers)(true);
        self.0.agreements.clear();
    }

    /// Whether the timers are stopped.
    pub(super) fn timers_stopped(&self) -> bool {
        match &*self.state() {
            State::Active(_) => false,
            State::Leads(leading) => leading.timers_stopped,
            State::Follows(_) | State::Detached => true,
        }
    }

    /// A look at what this replica knows as a leader.
    fn look(&self, group: GroupId, metrics: &RaftMetrics<TypeConfig>, now: Instant) -> Option<Part> {
        let mut state = self.state();
        let in_sync = InSync::of(metrics, self.0.timing.lost_after());
        match (&mut *state, in_sync) {
            (State::Active(since), None) => *since = None,
            (State::Active(since), Some(in_sync)) => match since {
                Some((before, since)) if *before == in_sync => {
                    if now - *since >= self.0.timing.quiet_after {
                        let others = others(metrics).copied().map(NodeId).collect();
                        let leading = Leading { in_sync, others, agreed: BTreeMap::new(), timers_stopped: false };
                        self.set(&mut state, State::Leads(leading));
                    }
                }
                _ => *since = Some((in_sync, now)),
            },
            (State::Leads(leading), Some(in_sync)) if leading.in_sync == in_sync => {}
            (State::Follows(_) | State::Detached, None) if metrics.state != ServerState::Leader => {}
            _ => self.activate(&mut state),
        }
        let State::Leads(leading) = &mut *state else { return None };
        if !leading.timers_stopped && leading.have_all_agreed(now - 2 * self.0.timing.heartbeat) {
            leading.timers_stopped = true;
            (self.0.timers)(false);
            leading.agreed.iter().for_each(|(node, asked)| self.0.agreements.note(*node, *asked));
        }
        let InSync { vote, last } = leading.in_sync;
        let quiescent = Quiescent { group, vote, last };
        Some(Part { quiescent, others: leading.others.clone(), timers_stopped: leading.timers_stopped })
    }

    /// Another member was asked then, and agreed or not.
    fn answered(&self, node: NodeId, agrees: bool, asked: Instant) {
        let mut state = self.state();
        match &mut *state {
            // It needs heartbeats, and perhaps more.
            State::Leads(leading) if !agrees && leading.timers_stopped => self.activate(&mut state),
            State::Leads(leading) if !agrees => drop(leading.agreed.remove(&node)),
            State::Leads(leading) if leading.timers_stopped => self.0.agreements.note(node, asked),
            State::Leads(leading) => drop(leading.agreed.insert(node, asked)),
            State::Active(_) | State::Follows(_) | State::Detached => {}
        }
    }

    /// A node vouches for the leader of this group. Whether this replica has it so, and its timers are stopped.
    pub(super) fn hears(
        &self,
        from: NodeId,
        said: &Quiescent,
        metrics: &RaftMetrics<TypeConfig>,
        now: Instant,
    ) -> bool {
        let agrees = matches!(metrics.state, ServerState::Follower | ServerState::Learner)
            && metrics.vote == said.vote
            && said.vote.committed
            && said.vote.leader_id.node_id == from.0
            && metrics.last_applied == Some(said.last)
            && metrics.last_log_index == Some(said.last.index);
        let mut state = self.state();
        if !agrees {
            state.left_out(from, now);
            return false;
        }
        if matches!(*state, State::Active(_)) {
            (self.0.timers)(false);
        }
        let patience = self.patience();
        self.set(&mut state, State::Follows(Following { leader: from, is_named: true, heard: now, patience }));
        self.0.liveness.note();
        true
    }

    /// As long as one without heartbeats waits until it stands for election.
    fn patience(&self) -> Duration {
        let Timing { election_min, election_max, .. } = self.0.timing;
        election_max + rand::random_range(election_min..=election_max)
    }

    /// That node does not vouch for the group any more.
    pub(super) fn left_out(&self, by: NodeId, now: Instant) {
        if self.0.may_be_stopped.load(Ordering::Acquire) {
            self.state().left_out(by, now);
        }
    }

    /// Lets the timers run if the leader is silent for too long.
    fn look_out(&self, now: Instant) {
        if !self.0.may_be_stopped.load(Ordering::Acquire) {
            return;
        }
        let mut state = self.state();
        if matches!(&*state, State::Follows(following) if now - following.heard > following.patience) {
            self.activate(&mut state);
        }
    }

    /// A leader's append is about to reach the core.
    pub(super) fn appended(&self, append: &Append) {
        if !self.0.may_be_stopped.load(Ordering::Acquire) {
            return;
        }
        let mut state = self.state();
        // One that only confirms who leads, for a read, leaves things as they are.
        let changes_nothing = append.entries.is_empty()
            && matches!(&*state, State::Follows(following)
                if following.is_named && append.vote.committed && append.vote.leader_id.node_id == following.leader.0);
        if !changes_nothing {
            self.activate(&mut state);
        }
    }

    /// A candidate asks for this replica's vote. The answer, if its leader is known to be there, of which the core knows nothing.
    pub(super) fn refuses(
        &self,
        request: &VoteRequest<TypeConfig>,
        metrics: &RaftMetrics<TypeConfig>,
    ) -> Option<VoteResponse<TypeConfig>> {
        if !self.0.may_be_stopped.load(Ordering::Acquire) {
            return None;
        }
        let mut state = self.state();
        let is_led =
            matches!(&*state, State::Follows(following) if following.heard.elapsed() < self.0.timing.election_max);
        // The leader itself may have asked for another one.
        if is_led && !request.leadership_transfer {
            return Some(VoteResponse::new(metrics.vote, metrics.last_applied, false));
        }
        self.activate(&mut state);
        None
    }
}

impl fmt::Debug for Quiescence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Quiescence").field("timers_stopped", &self.timers_stopped()).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
