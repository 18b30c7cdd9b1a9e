//! The job that executes an import.
//!
//! Owns: its policy, and collecting what it needs from the node.
//! Must not know: what an import does; see [`messenger_service::imports`].

use super::tasks;
use messenger_proto::task::IMPORT;
use messenger_proto::thread_id::ClusterSecret;
use messenger_raft::background::Background;
use messenger_raft::group::jobs::kinds::{Kinds, Policy};
use messenger_service::files::media::Media;
use messenger_service::imports::Importer;
use messenger_service::integrations::tasks::Halt;
use messenger_service::integrations::webhooks::WebhookSender;
use messenger_service::notifications::account_mail::Mails;
use std::path::PathBuf;
use std::sync::Arc;

/// A node executes one import at a time, which bounds their memory and disk space.
const POLICY: Policy = Policy { concurrency: 1, ..tasks::POLICY };

/// Adds the kind. Temporary files are created in `scratch`.
pub(crate) fn register(
    kinds: Kinds,
    mails: Mails,
    sender: WebhookSender,
    media: Option<Media>,
    scratch: PathBuf,
) -> Kinds {
    let background = kinds.background().clone();
    kinds.with(IMPORT, POLICY, move |job| {
        let importer = importer(&mails, sender.clone(), media.clone(), scratch.clone(), background.clone());
        tasks::run(Arc::clone(&mails.cross), job, |run| async move { Box::pin(importer?.work(run)).await })
    })
}

fn importer(
    mails: &Mails,
    sender: WebhookSender,
    media: Option<Media>,
    scratch: PathBuf,
    background: Background,
) -> Result<Importer, Halt> {
    let secret = mails.record.get().and_then(|record| <[u8; 32]>::try_from(&record.borrow().secret[..]).ok());
    Ok(Importer {
        accounts: tasks::accounts(mails)?,
        media: media.ok_or_else(|| Halt::Retry("file storage is not configured on this node".to_owned()))?,
        sender,
        secret: secret.map(ClusterSecret).ok_or_else(|| Halt::Retry("the node is starting".to_owned()))?,
        scratch,
        background,
    })
}
