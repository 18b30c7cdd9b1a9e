//! Check for settings that have no effect.
//!
//! Owns: reading the values that the cluster uses from the running node.
//! Must not know: which settings are compared.

use super::node::LocalNode;
use super::report::Finding;
use messenger_base::operator_api::RecordedSettings;
use messenger_base::settings::ignored;

pub(super) async fn check(node: &LocalNode) -> Vec<Finding> {
    let found = match node.get_json::<RecordedSettings>("/admin/node", "the recorded settings").await {
        Ok(recorded) => ignored(&node.config, &recorded),
        Err(skipped) => return vec![skipped],
    };
    if found.is_empty() {
        return vec![Finding::ok("the configuration matches the cluster metadata")];
    }
    found.into_iter().map(|setting| Finding::warning(setting.detail, setting.fix)).collect()
}
