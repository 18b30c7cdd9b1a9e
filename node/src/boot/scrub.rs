//! Start of a node's scrubber.
//!
//! Owns: its task, and making it available to its jobs.
//! Must not know: when a pass runs, or what it checks.

use super::node::Node;
use messenger_backup::scrub::Scrubber;
use messenger_base::auth::Clock;
use messenger_base::config::Config;
use messenger_erased::{Opaque, spawn};
use tokio_util::sync::CancellationToken;

/// Starts the scrubber, which runs until `stop` is cancelled.
pub(super) fn start(config: &Config, node: &Node, clock: Clock, stop: &CancellationToken) -> Opaque<Scrubber> {
    let scrubber =
        Opaque::new(Scrubber::new(config, node.host.clone(), node.router.clone(), node.media.clone(), clock));
    let scheduler = node.scrubber.get_or_init(|| scrubber.clone()).clone();
    spawn(stop.clone().run_until_cancelled_owned(async move { scheduler.follow().await }));
    scrubber
}
