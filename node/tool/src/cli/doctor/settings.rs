//! Check for settings that have no effect or differ between nodes.
//!
//! Owns: reading the values that the cluster uses from the running node.
//! Must not know: which settings are compared.

use super::node::LocalNode;
use super::report::Finding;
use messenger_base::operator_api::{ClusterStatus, RecordedSettings};
use messenger_base::settings::ignored;

pub(super) async fn check(node: &LocalNode) -> Vec<Finding> {
    let found = match node.get_json::<RecordedSettings>("/admin/node", "the recorded settings").await {
        Ok(recorded) => ignored(&node.config, &recorded),
        Err(skipped) => return vec![skipped],
    };
    let mut findings: Vec<Finding> =
        found.into_iter().map(|setting| Finding::warning(setting.detail, setting.fix)).collect();
    if findings.is_empty() {
        findings.push(Finding::ok("the configuration matches the cluster metadata"));
    }
    match node.get_json::<ClusterStatus>("/v1/cluster/status", "the settings of the other nodes").await {
        Ok(status) => {
            let fix = "Use the same settings on all nodes. See docs/operating/configuration.md.";
            for difference in &status.settings.differences {
                findings.push(Finding::warning(format!("settings differ between nodes: {difference}"), fix));
            }
        }
        Err(skipped) => findings.push(skipped),
    }
    findings
}
