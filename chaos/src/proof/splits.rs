//! Oracle tests with a shard split.
//!
//! Owns: what happens in each.
//! Must not know: which bug a node has, or what is correct.

use super::play::Play;
use crate::actors::{Stage, prekeys};
use crate::workload::{Seed, Shape};
use messenger_proto::ids::UserId;
use messenger_proto::slot::Slot;

/// A user claims a one-time key, the key's owner moves to a new shard, and the user repeats the request.
pub(super) async fn request_is_repeated_after_a_split(play: &mut Play<'_>) {
    let cluster = play.testbed.cluster.endpoints();
    let stage = Stage::new(cluster, Seed(1), play.clock, Shape::default());
    let owner = Slot::of_user(&UserId::new(prekeys::PUBLISHER).expect("a valid user id"));
    play.record.keys = prekeys::repeat_after(&stage, cluster.split_at(0, owner.get())).await;
}
