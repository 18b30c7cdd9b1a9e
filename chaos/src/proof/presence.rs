//! Scenarios that expose bugs in presence.
//!
//! Owns: which users connect, and which node fails.
//! Must not know: whether the nodes have a bug.

use super::play::Play;
use crate::actors::presence::PresenceActors;

/// Connects one user to each node in turn, so that earlier users depend on notices to see later ones.
async fn connect_in_turn(play: &mut Play<'_>) -> PresenceActors {
    play.placed();
    let (mut actors, mut connected) = (PresenceActors::new(play.cluster()).await, Vec::new());
    for node in play.cluster().nodes() {
        actors.connect(play.cluster(), node);
        connected.push(node);
        play.record.presence = actors.converge(play.cluster(), &connected).await;
        if !play.record.presence.wrong.is_empty() {
            break;
        }
    }
    actors
}

/// Users connect to a cluster in which most nodes have no replica.
pub(super) async fn users_connect(play: &mut Play<'_>) {
    connect_in_turn(play).await;
}

/// A node that leads nothing dies with its user.
pub(super) async fn gateway_dies(play: &mut Play<'_>) {
    let actors = connect_in_turn(play).await;
    assert!(play.record.presence.wrong.is_empty(), "presence is wrong before the fault: {:?}", play.record.presence);
    let victim = play.others(play.placed()[0].leader)[0];
    play.cluster().kill(victim);
    play.record.presence = actors.converge(play.cluster(), &play.others(victim)).await;
}
