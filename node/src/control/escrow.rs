//! The copy of the signing secrets that a standby needs to keep users signed in, and of the setting for automatic splits.
//!
//! Owns: when the meta group's leader stores it.
//! Must not know: how it is encrypted.

use messenger_identity::accounts::two_factor::encryption::TotpKeys;
use messenger_identity::accounts::{Accounts, escrow_secrets};
use messenger_proto::feature::Feature;
use messenger_raft::group::host::Host;
use messenger_raft::types::META_GROUP;
use messenger_router::Router;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const CHECK_EVERY: Duration = Duration::from_secs(1);
const STORE_WITHIN: Duration = Duration::from_secs(5);

/// Stores the copy whenever the secrets, the encryption keys or the setting change. Runs until its task is aborted.
pub(crate) async fn follow(host: Host, router: Router, accounts: Option<Accounts>) {
    let mut stored = None;
    loop {
        sleep(CHECK_EVERY).await;
        let record = host.record().borrow().clone();
        let is_active = record.version.has(Feature::Standby) && !record.is_unconfirmed() && !record.is_demoted();
        if !is_active || !host.group(META_GROUP).is_some_and(|meta| meta.leads()) {
            stored = None;
            continue;
        }
        let keys = accounts.as_ref().map(Accounts::totp_keys);
        let current = Some((record.signing_secrets.clone(), keys.map(TotpKeys::ids), record.auto_split));
        if stored != current {
            match escrow_secrets(&router, keys, &record, Instant::now() + STORE_WITHIN).await {
                Ok(()) => stored = current,
                Err(refusal) => {
                    tracing::debug!(%refusal, "failed to store the signing secrets for a standby; retrying");
                }
            }
        }
    }
}
