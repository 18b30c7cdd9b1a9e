//! The custom emoji of an import.
//!
//! Owns: adding those that the cluster lacks.
//! Must not know: which messages use them.
//! Invariants: an emoji that the cluster has is never replaced.

use super::report::{Journal, Notes};
use super::{Import, deadline, files, retried};
use messenger_archive::{CustomEmoji, Reason};
use messenger_proto::custom_emoji::{EMOJI_IMAGE_BYTES_MAX, EmojiImageQuery, SetCustomEmoji, emoji_name};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_service::tasks::Halt;
use messenger_storage::media::pictures;

/// An image can be above the limit until its metadata is removed.
const FILE_BYTES_MAX: usize = 8 * EMOJI_IMAGE_BYTES_MAX;

/// Adds the emoji from the journal's position on.
pub(super) async fn store(import: &Import, journal: &mut Journal) -> Result<(), Halt> {
    while let Some(emoji) = import.export.emoji.get(journal.state.emoji) {
        let mut notes = Notes::default();
        match retried(|| add(import, emoji)).await? {
            Ok(is_added) => notes.counts.custom_emoji = is_added.into(),
            Err(why) => notes.skip(Reason::EmojiRejected, 1, &format!("{} ({why})", emoji.name)),
        }
        journal.add(notes);
        journal.state.emoji += 1;
        journal.save_if_due().await?;
    }
    Ok(())
}

/// Returns whether the emoji is new, or why it is skipped. Only a temporary failure of the cluster is an error.
async fn add(import: &Import, emoji: &CustomEmoji) -> Result<Result<bool, String>, Refusal> {
    let Some(name) = emoji_name(&emoji.name) else {
        return Ok(Err("a name has 2 to 32 characters from a-z, 0-9, _ and -".to_owned()));
    };
    let read = files::read(import, &emoji.image, FILE_BYTES_MAX).await;
    let image = match read.and_then(|bytes| pictures::emoji::prepare(&bytes).map_err(str::to_owned)) {
        Ok(image) => image,
        Err(why) => return Ok(Err(why)),
    };
    match import.router.ask(EmojiImageQuery { name: name.clone(), tenant: import.admin.tenant() }, deadline()).await {
        Ok(existing) if existing == image => return Ok(Ok(false)),
        Ok(_) => return Ok(Err("another image has this name".to_owned())),
        Err(refusal) if refusal.code == ErrorCode::NotFound => {}
        Err(refusal) => return Err(refusal),
    }
    match import.run(SetCustomEmoji { name, image: Some(image), tenant: import.admin.tenant() }).await {
        Ok(_) => Ok(Ok(true)),
        Err(refusal) if refusal.code.retryable() => Err(refusal),
        Err(refusal) => Ok(Err(refusal.detail)),
    }
}
