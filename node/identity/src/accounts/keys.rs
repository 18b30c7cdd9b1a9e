//! The cluster's signing secrets, as a node follows them.
//!
//! Owns: creating the first secret, accepting access tokens of exactly the listed secrets, and ending grace periods.
//! Must not know: what is signed.
//! Invariants: every node retires secrets, so a grace period ends even if the node that began it is down.

use super::tokens::Secrets;
use super::two_factor::encryption::TotpKeys;
use bytes::Bytes;
use messenger_base::auth::{Authenticator, Clock};
use messenger_base::rpc::meta::MetaClient;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::Millis;
use messenger_proto::meta::{AddSigningSecret, ClusterState, MetaCommand, SecretBytes, SigningSecret};
use messenger_proto::request::CommandHeader;
use messenger_proto::secret_rotation::{RetireSigningSecrets, TicketKeys};
use messenger_proto::standby::{EscrowSecrets, EscrowedSecrets, EscrowedSecretsQuery};
use messenger_router::Router;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

/// How long the meta group may take to decide.
const DECIDED_WITHIN: Duration = Duration::from_secs(5);
/// Before it is asked again.
const PAUSE: Duration = Duration::from_secs(1);
/// The longest wait for the end of a grace period, because the clock can be adjusted meanwhile.
const RECHECK_EVERY: Duration = Duration::from_mins(1);

/// Generates a signing secret.
#[must_use]
pub fn new_secret() -> SecretBytes {
    SecretBytes(Bytes::copy_from_slice(&rand::random::<[u8; 32]>()))
}

/// Stores an encrypted copy of the record's signing secrets in a shard, from which a standby receives it with the setting
/// for automatic splits. A cluster without accounts has no `keys`, and stores only that setting.
///
/// # Errors
/// The shard's refusal.
pub async fn escrow_secrets(
    router: &Router,
    keys: Option<&TotpKeys>,
    record: &ClusterState,
    deadline: Instant,
) -> Result<(), Refusal> {
    let auto_split = record.auto_split;
    if keys.is_none() && router.ask(EscrowedSecretsQuery {}, deadline).await?.auto_split == auto_split {
        return Ok(());
    }
    let encrypted = keys.map(|keys| keys.escrow(&record.signing_secrets)).unwrap_or_default();
    let escrow = EscrowedSecrets { timeline: record.timeline().began_at, epoch: record.epoch, auto_split, ..encrypted };
    router.run(CommandHeader::INTERNAL, EscrowSecrets { escrow }, deadline).await.map(drop)
}

/// The secrets that [`escrow_secrets`] stored. There are none if no key of this node decrypts them.
///
/// # Errors
/// The shard's refusal.
pub async fn escrowed_secrets(
    router: &Router,
    keys: &TotpKeys,
    deadline: Instant,
) -> Result<Vec<SigningSecret>, Refusal> {
    let escrow = router.ask(EscrowedSecretsQuery {}, deadline).await?;
    Ok(keys.open_escrow(&escrow).unwrap_or_default())
}

/// The keys of tickets.
///
/// # Errors
/// [`ErrorCode::Unavailable`] before the node has joined its cluster.
pub fn ticket_keys(router: &Router, now: Millis) -> Result<TicketKeys, Refusal> {
    let keys = TicketKeys::of(&router.watch_record().borrow(), now);
    keys.ok_or_else(|| Refusal::new(ErrorCode::Unavailable, "the node has not joined its cluster"))
}

/// Accepts tokens by the secrets of the record as they change, and has the cluster create the first one. `changed` must close the
/// connections whose tokens are no longer accepted.
pub async fn follow(
    mut record: watch::Receiver<Arc<ClusterState>>,
    authenticator: Arc<Authenticator>,
    meta: MetaClient,
    changed: impl Fn(),
) {
    let mut accepted = Vec::new();
    loop {
        let state = record.borrow_and_update().clone();
        match Secrets::of(&state.signing_secrets) {
            Some(_) if accepted == state.signing_secrets => {}
            Some(secrets) => match secrets.believed() {
                Ok(keys) => {
                    authenticator.believe_own(keys);
                    accepted.clone_from(&state.signing_secrets);
                    changed();
                }
                Err(error) => tracing::error!(%error, "cannot verify account tokens"),
            },
            None if state.epoch > 0 => {
                let add = MetaCommand::AddSigningSecret(AddSigningSecret { number: 1, secret: new_secret() });
                if let Err(refusal) = meta.decide(add, Instant::now() + DECIDED_WITHIN).await {
                    tracing::warn!(%refusal, "the cluster has no signing secret yet");
                    sleep(PAUSE).await;
                    continue;
                }
            }
            None => {}
        }
        if record.changed().await.is_err() {
            return;
        }
    }
}

/// Has the cluster delete each signing secret when its grace period ends.
pub async fn retire_secrets(mut record: watch::Receiver<Arc<ClusterState>>, meta: MetaClient, clock: Clock) {
    loop {
        let due = record.borrow_and_update().signing_secrets.iter().filter_map(|secret| secret.retires_at).min();
        let mut wait = due.map_or(RECHECK_EVERY, |at| Duration::from_millis(at.0.saturating_sub(clock().0)));
        if wait.is_zero() {
            let retire = MetaCommand::RetireSigningSecrets(RetireSigningSecrets {});
            if let Err(refusal) = meta.decide(retire, Instant::now() + DECIDED_WITHIN).await {
                tracing::warn!(%refusal, "failed to retire a signing secret; retrying");
            }
            wait = PAUSE;
        }
        if let Ok(Err(_)) = timeout(wait.min(RECHECK_EVERY), record.changed()).await {
            return;
        }
    }
}
