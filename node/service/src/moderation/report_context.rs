//! The context of a report for moderators: the reported thread and message.
//!
//! Owns: reading them without being a member, and choosing the version that was reported.
//! Must not know: who is a moderator, which the caller has checked.
//! Invariants: only the subject of a stored report is read, and nothing is copied into the report, so deletion and retention erase
//! the content for moderators too. A deleted message has no content here even under a legal hold, which only admins may detect.

use crate::actor::Actor;
use crate::files::assets;
use messenger_proto::asset::{AssetId, KeptAsset};
use messenger_proto::compliance::{ExportedThread, ExportedThreadQuery, ExportedVersion, ExportedVersionsQuery};
use messenger_proto::edit_history::VERSIONS_MAX;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Millis, ReportId, Seq, UserId};
use messenger_proto::model::Message;
use messenger_proto::moderation::{ReportSubject, ReportedMessage, ReportsQuery};
use messenger_proto::preserved::VersionPosition;
use messenger_proto::slot::Slot;
use messenger_storage::media::Media;

/// The subject of a report, as it is now.
#[derive(Default)]
pub struct ReportContext {
    /// `None` in the report of a user.
    pub thread: Option<ExportedThread>,
    /// `None` unless the report names a readable message that has not been deleted.
    pub message: Option<MessageVersions>,
}

/// A reported message.
pub struct MessageVersions {
    /// The current version.
    pub current: ExportedVersion,
    /// The version at the time of the report, if an edit has replaced it.
    pub reported: Option<ExportedVersion>,
}

/// Reads the subject of a report.
///
/// # Errors
/// `not_found` without such a report; a shard's refusal.
pub async fn read(actor: Actor<'_>, reporter: &UserId, id: ReportId) -> Result<ReportContext, Refusal> {
    let (after, before) = (ReportId(id.0.saturating_sub(1)), ReportId(id.0.saturating_add(1)));
    let query = ReportsQuery { after, before, limit: 1, tenant: reporter.tenant() };
    let found = actor.router.ask_at(Slot::of_user(reporter), query, actor.deadline).await?.reports;
    let Some(kept) = found.into_iter().find(|kept| kept.id == id && kept.report.reporter == *reporter) else {
        return Err(Refusal::new(ErrorCode::NotFound, "The report does not exist."));
    };
    let (thread, message) = match kept.report.subject {
        ReportSubject::Message(message) => (message.thread, Some(message)),
        ReportSubject::Thread(subject) => (subject.thread, None),
        ReportSubject::User(_) => return Ok(ReportContext::default()),
    };
    let (members, viewer) = (Some(Vec::new()), actor.tenant_viewer());
    let thread = actor.ask(ExportedThreadQuery { thread, from: None, to: None, members, viewer }).await?;
    let message = match message.filter(|_| thread.is_readable) {
        Some(message) => versions(actor, &message, id.filed_at()).await?,
        None => None,
    };
    Ok(ReportContext { thread: Some(thread), message })
}

/// Reads a message's versions, oldest first. The request's deadline bounds the number of pages.
async fn versions(
    actor: Actor<'_>,
    of: &ReportedMessage,
    filed_at: Millis,
) -> Result<Option<MessageVersions>, Refusal> {
    let (mut next, mut reported) =
        (Some(VersionPosition::end_of(Seq(of.seq.0.saturating_sub(1)))), None::<ExportedVersion>);
    while let Some(after) = next {
        let page = actor.ask(ExportedVersionsQuery { thread: of.thread, after, last: of.seq }).await?;
        // After a restore, another message can have the reported number.
        for version in page.versions.into_iter().filter(|version| version.message.id == of.message) {
            match version.removed_at {
                None => {
                    // Only a legal hold keeps a version that no edit replaced, or that is beyond the edit history.
                    let in_history =
                        |it: &ExportedVersion| (1..VERSIONS_MAX).contains(&version.number.saturating_sub(it.number));
                    let reported = reported.filter(in_history);
                    return Ok(Some(MessageVersions { current: version, reported }));
                }
                // Many edits push the reported version out of the history, and a later one must not stand in for it.
                Some(_) if version.message.edited_at.is_some_and(|written| written > filed_at) => {}
                Some(at) if at >= filed_at && reported.is_none() && version.is_replaced() => reported = Some(version),
                Some(_) => {}
            }
        }
        next = page.next;
    }
    Ok(None)
}

/// Returns a reported message and one of its files.
///
/// # Errors
/// `not_found` unless [`read`] returns a message with this file; as [`assets::find_attached`].
pub async fn find_file(
    actor: Actor<'_>,
    media: &Media,
    (reporter, id): (&UserId, ReportId),
    asset: AssetId,
) -> Result<(Message, KeptAsset), Refusal> {
    let current = read(actor, reporter, id).await?.message.map(|versions| versions.current);
    let Some(version) = current.filter(|version| version.assets.contains(&asset)) else {
        return Err(Refusal::new(ErrorCode::NotFound, "The reported message has no such file."));
    };
    Ok((version.message, assets::find_attached(actor, media, asset).await?))
}
