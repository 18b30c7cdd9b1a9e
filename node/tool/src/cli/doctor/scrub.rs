//! Check of what the scrubber has found.
//!
//! Owns: its verdicts.
//! Must not know: how stored data is checked.

use super::node::LocalNode;
use super::report::Finding;
use crate::cli::cluster::scrub::{check_text, restorable_text};
use messenger_base::operator_api::{ClusterStatus, Level, ScrubActivity, ScrubStatus, Trouble};

pub(super) async fn check(node: &LocalNode) -> Vec<Finding> {
    match node.get_json("/v1/cluster/status", "the cluster status").await {
        Ok(ClusterStatus { scrub: Some(status), .. }) => verdicts(&status),
        Ok(_) => vec![Finding::skipped("the node has no scrubber", "Use the same release as the running node.")],
        Err(skipped) => vec![skipped],
    }
}

fn verdicts(status: &ScrubStatus) -> Vec<Finding> {
    let parts: Vec<_> =
        std::iter::once(check_text(status)).chain(status.restorable.iter().map(restorable_text)).collect();
    let detail = parts.join("; ");
    let summary = match status.state {
        ScrubActivity::Unused | ScrubActivity::Inactive => Finding::unused(detail),
        ScrubActivity::Unknown => {
            Finding::skipped(detail, "If this persists, see docs/troubleshooting/lost-quorum.md.")
        }
        ScrubActivity::Idle | ScrubActivity::Running => Finding::ok(detail),
    };
    let troubles = status.troubles().into_iter().map(|Trouble { level, what, advice }| match level {
        Level::Bad => Finding::failed(what, advice),
        Level::Warn | Level::Note => Finding::warning(what, advice),
    });
    troubles.chain([summary]).collect()
}

#[cfg(test)]
mod tests {
    use super::super::report::Status;
    use super::*;

    #[test]
    fn damage_fails_and_an_overdue_check_warns() {
        let worst = |overdue, damaged_segments| {
            let status =
                ScrubStatus { state: ScrubActivity::Idle, overdue, damaged_segments, ..ScrubStatus::default() };
            verdicts(&status).iter().map(|finding| finding.status).max().unwrap()
        };
        assert_eq!([worst(false, 0), worst(true, 0), worst(false, 1)], [Status::Ok, Status::Warning, Status::Failed]);
    }
}
