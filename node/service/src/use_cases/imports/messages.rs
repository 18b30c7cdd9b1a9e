//! Converting a post to a message.
//!
//! Owns: fitting its text, reactions and attachments into the limits of a message, and reporting what does not fit.
//! Must not know: which thread a post belongs in.

use super::conversation::Target;
use super::report::Notes;
use super::{clipped, files};
use messenger_archive::{Post, Reason};
use messenger_proto::asset::KeptAsset;
use messenger_proto::emoji::Emoji;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{Millis, ThreadId};
use messenger_proto::import::{ImportedMessage, StoredImport};
use messenger_proto::limits::{ATTACHMENTS_MAX, CIPHERTEXT_MAX, MESSAGE_REACTIONS_MAX, USER_REACTIONS_MAX};
use messenger_proto::model::{ContentType, Reaction};
use serde_json::json;

/// Converts a post and uploads its files. Returns `None` if its author was deleted.
pub(super) async fn convert(
    target: &Target<'_>,
    thread: ThreadId,
    loaded: &(Post, bool),
    notes: &mut Notes,
) -> Result<Option<ImportedMessage>, Refusal> {
    let Post { stamp, parent, content, .. } = &loaded.0;
    let Some(sender) = target.users[stamp.author as usize].clone() else { return Ok(None) };
    let (mut text, mut stored) = (content.text.clone(), Vec::new());
    for file in &content.attachments {
        let outcome = if stored.len() < ATTACHMENTS_MAX {
            files::store(target.import, &sender, file).await?
        } else {
            Err((Reason::FileRejected, "a message has up to 32 files".to_owned()))
        };
        match outcome {
            Ok(kept) => stored.push(kept),
            Err((reason, why)) => {
                let name = files::name(file);
                let place = format!("{}: {name} ({why})", target.place(*stamp));
                notes.skip(reason, 1, place.trim_end_matches(" ()"));
                text.extend([if text.is_empty() { "" } else { "\n" }, "[File not imported: ", &name, "]"]);
            }
        }
    }
    notes.counts.files += stored.len() as u64;
    let reactions = count(target, loaded, notes);
    let edited_at = content.edited_at.map(|at| Millis(at.min(target.import.started_at.0).max(stamp.ms)));
    Ok(Some(ImportedMessage {
        id: target.message_id(thread, *stamp),
        sender,
        text: clipped(&text, CIPHERTEXT_MAX).to_owned().into(),
        content_type: content_type(&stored),
        attachments: stored.iter().map(attachment).collect(),
        assets: stored.iter().map(|kept| kept.id).collect(),
        reply_to: parent.map(|parent| target.message_id(thread, parent)),
        edited_at,
        reactions,
    }))
}

/// Reports a message that this task stored after its last checkpoint.
pub(super) fn recount(target: &Target<'_>, loaded: &(Post, bool), stored: &StoredImport, notes: &mut Notes) {
    count(target, loaded, notes);
    notes.counts.files += u64::from(stored.attachments);
    let (files, place) = (&loaded.0.content.attachments, target.place(loaded.0.stamp));
    let absent: Vec<Reason> = files.iter().filter_map(|file| files::absence(target.import, file)).collect();
    notes.skip(Reason::FileRejected, (files.len() - absent.len()).saturating_sub(stored.attachments as usize), &place);
    for reason in absent {
        notes.skip(reason, 1, &place);
    }
}

/// Reports a message, apart from its files, and returns the reactions that it can have.
fn count(target: &Target<'_>, (post, is_reply): &(Post, bool), notes: &mut Notes) -> Vec<Reaction> {
    let (reactions, dropped) = reactions(target, post);
    let has_parent = post.parent.is_some_and(|parent| target.users[parent.author as usize].is_some());
    let changes = [
        (Reason::ReactionLimit, dropped),
        (Reason::ReplyUnlinked, (*is_reply && !has_parent).into()),
        (Reason::TextTruncated, (post.content.text.len() > CIPHERTEXT_MAX).into()),
    ];
    for (reason, count) in changes.into_iter().filter(|(_, count)| *count > 0) {
        notes.skip(reason, count, &target.place(post.stamp));
    }
    notes.counts.messages += 1;
    reactions
}

/// The reactions that fit, grouped by emoji, and the number of the others.
fn reactions(target: &Target<'_>, post: &Post) -> (Vec<Reaction>, usize) {
    let (mut grouped, mut kept, mut dropped) = (Vec::<Reaction>::new(), 0, 0);
    for reaction in &post.content.reactions {
        let user = target.users[reaction.user as usize].as_ref().filter(|user| {
            kept < MESSAGE_REACTIONS_MAX
                && grouped.iter().filter(|group| group.by.contains(user)).count() < USER_REACTIONS_MAX
        });
        let (Some(user), Ok(emoji)) = (user, Emoji::new(&reaction.emoji)) else {
            dropped += 1;
            continue;
        };
        let at = grouped.iter().position(|group| group.emoji == emoji).unwrap_or_else(|| {
            grouped.push(Reaction { emoji, by: Vec::new(), at: Vec::new() });
            grouped.len() - 1
        });
        let group = &mut grouped[at];
        if !group.by.contains(user) {
            group.by.push(user.clone());
            match reaction.at {
                Some(at) => group.at.push(Millis(at.min(target.import.started_at.0))),
                // The times belong to the last users of the list.
                None => group.at.clear(),
            }
            kept += 1;
        }
    }
    (grouped, dropped)
}

fn content_type(files: &[KeptAsset]) -> ContentType {
    match files.first().and_then(|file| file.asset.about.file_type.split('/').next()) {
        None => ContentType::Text,
        Some("image") => ContentType::ImageRef,
        Some("video") => ContentType::VideoRef,
        Some("audio") => ContentType::AudioRef,
        Some(_) => ContentType::FileRef,
    }
}

/// An attachment, in the form that the bundled clients read.
fn attachment(KeptAsset { id, asset }: &KeptAsset) -> String {
    let about = &asset.about;
    let mut object =
        json!({"id": id.to_string(), "name": about.name, "mime_type": about.file_type, "size": asset.size});
    if let (Some(width), Some(height)) = (about.width, about.height) {
        (object["width"], object["height"]) = (width.into(), height.into());
    }
    if let Some(duration) = about.duration_ms {
        object["duration_ms"] = duration.into();
    }
    object.to_string()
}
