//! Converting a post to a message.
//!
//! Owns: fitting its text, mentions, reactions and attachments into the limits of a message, and reporting what does not fit.
//! Must not know: which thread a post belongs in.

use super::conversation::Target;
use super::report::Notes;
use super::{clipped, files};
use messenger_archive::{Mentioned, Post, Reason};
use messenger_proto::asset::KeptAsset;
use messenger_proto::emoji::Emoji;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{MessageId, Millis, UserId};
use messenger_proto::import::{ImportedMessage, StoredImport};
use messenger_proto::limits::{ATTACHMENTS_MAX, CIPHERTEXT_MAX, MESSAGE_REACTIONS_MAX, PINS_MAX, USER_REACTIONS_MAX};
use messenger_proto::model::{ContentType, Reaction};
use messenger_proto::pins::Pin;
use messenger_proto::replies::{Audience, MENTIONS_MAX};
use serde_json::json;

/// The characters of a name in a mention, as in the bundled clients.
const MENTION_NAME_MAX: usize = 64;

/// A post in the thread that stores it.
pub(super) struct Placed<'a> {
    pub(super) post: &'a Post,
    pub(super) is_reply: bool,
    pub(super) id: MessageId,
    /// Its root, if the thread has it.
    pub(super) root: Option<MessageId>,
    /// The post that it quotes. The thread ignores it unless it has that post.
    pub(super) quoted: Option<MessageId>,
}

/// The parts of a message that do not depend on its files.
struct Parts {
    text: String,
    audience: Audience,
    reactions: Vec<Reaction>,
}

/// Converts a post and uploads its files. Returns `None` if its author was deleted.
pub(super) async fn convert(
    target: &Target<'_>,
    placed: &Placed<'_>,
    notes: &mut Notes,
) -> Result<Option<ImportedMessage>, Refusal> {
    let Post { stamp, content, .. } = placed.post;
    let Some(sender) = target.users[stamp.author as usize].clone() else { return Ok(None) };
    let Parts { text, audience, reactions } = parts(target, placed, notes);
    let (mut stored, mut missing) = (Vec::new(), String::new());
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
                missing.extend(["\n[File not imported: ", &name, "]"]);
            }
        }
    }
    notes.counts.files += stored.len() as u64;
    let whole = if text.is_empty() { missing.trim_start().to_owned() } else { format!("{text}{missing}") };
    if text.len() <= CIPHERTEXT_MAX && whole.len() > CIPHERTEXT_MAX {
        notes.skip(Reason::TextTruncated, 1, &target.place(*stamp));
    }
    let edited_at = content.edited_at.map(|at| Millis(at.min(target.import.started_at.0).max(stamp.ms)));
    Ok(Some(ImportedMessage {
        id: placed.id,
        pin: pin(target, placed, &sender),
        sender,
        text: clipped(&whole, CIPHERTEXT_MAX).to_owned().into(),
        content_type: content_type(&stored),
        attachments: stored.iter().map(attachment).collect(),
        assets: stored.iter().map(|kept| kept.id).collect(),
        reply_to: placed.quoted,
        audience: (audience != Audience::default()).then(|| Box::new(audience)),
        edited_at,
        reactions,
        metadata: content.properties.to_metadata().map(Box::new),
    }))
}

/// A post's pin, if it is among the newest pinned posts, which are as many as a thread can have.
fn pin(target: &Target<'_>, placed: &Placed<'_>, sender: &UserId) -> Option<Pin> {
    let pin = target.source.pins.iter().rev().take(PINS_MAX).find(|pin| pin.post == placed.post.stamp)?;
    let by = pin.by.and_then(|by| target.users[by as usize].as_ref()).unwrap_or(sender).clone();
    let at = pin.at.unwrap_or_default().min(target.import.started_at.0).max(pin.post.ms);
    Some(Pin { message: placed.id, by, at: Millis(at) })
}

/// Reports a message that this task stored after its last checkpoint.
pub(super) fn recount(target: &Target<'_>, placed: &Placed<'_>, stored: &StoredImport, notes: &mut Notes) {
    parts(target, placed, notes);
    notes.counts.files += u64::from(stored.attachments);
    let (files, place) = (&placed.post.content.attachments, target.place(placed.post.stamp));
    let absent: Vec<Reason> = files.iter().filter_map(|file| files::absence(target.import, file)).collect();
    notes.skip(Reason::FileRejected, (files.len() - absent.len()).saturating_sub(stored.attachments as usize), &place);
    for reason in absent {
        notes.skip(reason, 1, &place);
    }
}

/// Converts and reports a message, apart from its files.
fn parts(target: &Target<'_>, placed: &Placed<'_>, notes: &mut Notes) -> Parts {
    let (post, mut audience, mut unlinked) = (placed.post, Audience { root: placed.root, ..Audience::default() }, 0);
    let text = post.content.text_with(|mentioned| {
        let Mentioned::User(index) = mentioned else {
            audience.everyone = true;
            return None;
        };
        let fits = |user: &&UserId| audience.mentions.len() < MENTIONS_MAX || audience.mentions.contains(user);
        let Some(user) = target.users[index as usize].as_ref().filter(fits) else {
            unlinked += 1;
            return None;
        };
        if let Err(at) = audience.mentions.binary_search(user) {
            audience.mentions.insert(at, user.clone());
        }
        let person = &target.import.export.users[index as usize];
        Some(mention(person.display_name.as_ref().unwrap_or(&person.username), user))
    });
    let (reactions, dropped) = reactions(target, post);
    let changes = [
        (Reason::ReactionLimit, dropped),
        (Reason::MentionLimit, unlinked),
        (Reason::ReplyUnlinked, (placed.is_reply && placed.root.is_none()).into()),
        (Reason::TextTruncated, (text.len() > CIPHERTEXT_MAX).into()),
    ];
    for (reason, count) in changes.into_iter().filter(|(_, count)| *count > 0) {
        notes.skip(reason, count, &target.place(post.stamp));
    }
    notes.counts.messages += 1;
    Parts { text, audience, reactions }
}

/// A mention, in the form that the bundled clients read.
fn mention(name: &str, user: &UserId) -> String {
    let name: String = name.chars().filter(|c| !matches!(c, '[' | ']' | '`' | '\n')).take(MENTION_NAME_MAX).collect();
    let id = user.local();
    format!("@[{}]({id})", if name.is_empty() { id } else { &name })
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
