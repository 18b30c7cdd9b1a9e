//! Leadership watch: tells readiness when none of this node's shards has a leader.
//!
//! A node that is cut off, or that is left with a minority, still runs; whoever balances load should send clients elsewhere.
//!
//! Owns: the look every [`LOOK_EVERY`], and for how long nobody may lead before readiness is told.
//! Must not know: who asks whether the node is ready.
//! Invariants: one shard that is led is enough, and so is having none and reaching another node; an election counts for nothing,
//! and neither does what is heard while the disk here does not answer: a replica hears nothing while it waits for that.

use super::moves::placed_on;
use messenger_base::readiness::Readiness;
use messenger_raft::group::host::Host;
use messenger_raft::transport::Links;
use std::time::Duration;
use tokio::time::{Instant, interval};

/// Between two looks.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// For so long all shards may be without a leader; an election or two take less.
const PATIENCE: Duration = Duration::from_secs(3);

/// Since when no shard was led.
#[derive(Debug, Default)]
struct Rule(Option<Instant>);

impl Rule {
    /// Whether the node counts as one whose shards are led, by whether any is right now.
    fn judge(&mut self, is_led: bool, now: Instant) -> bool {
        if is_led {
            self.0 = None;
            return true;
        }
        now.duration_since(*self.0.get_or_insert(now)) < PATIENCE
    }
}

/// Looks for as long as its task runs.
pub(crate) async fn follow(host: Host, links: Links, readiness: Readiness) {
    let (mut rule, mut tick) = (Rule::default(), interval(LOOK_EVERY));
    loop {
        tick.tick().await;
        let is_led = rule.judge(any_led(&host, &links), Instant::now());
        readiness.led(is_led || host.troubles().disk_stalled);
    }
}

fn any_led(host: &Host, links: &Links) -> bool {
    let placed = placed_on(&host.record().borrow(), host.node());
    let mut expects_leader = false;
    for replica in host.replicas() {
        let Some(shard) = replica.group().shard() else { continue };
        if replica.status().leader.is_some() {
            return true;
        }
        // A replica that has moved away stays without a leader until a continuous backup has its log.
        expects_leader |= placed.contains(&shard);
    }
    !expects_leader && !links.is_cut_off()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_without_leaders_once_all_its_shards_were_for_some_time() {
        let (mut rule, begun) = (Rule::default(), Instant::now());
        let mut look = |second, is_led| rule.judge(is_led, begun + Duration::from_secs(second));
        assert!(look(1, true));
        assert!(look(2, false));
        assert!(look(4, false));
        assert!(!look(5, false));
        assert!(look(6, true));
        assert!(look(7, false), "it begins anew");
    }
}
