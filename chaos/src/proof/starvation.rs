//! The scenario that exposes a node that keeps devices to which it cannot deliver.
//!
//! Owns: which node is cut off, and for how long.
//! Must not know: whether the nodes have a bug.

use super::play::Play;
use crate::actors::starvation::StarvationActors;
use crate::oracle::starvation::MISSED_MAX;

/// A follower loses its peers, which continue to deliver messages.
pub(super) async fn follower_is_cut_off(play: &mut Play<'_>) {
    let victim = play.others(play.placed()[0].leader)[0];
    let actors = StarvationActors::connect(play.cluster()).await;
    for other in play.others(victim) {
        play.testbed.links.change(victim, other, |way| way.closed = true);
        play.testbed.links.change(other, victim, |way| way.closed = true);
    }
    play.record.witnesses = actors.observe(|beats| beats < MISSED_MAX + 10).await;
}
