//! The names of imported public channels.
//!
//! Owns: choosing the existing channel, called the host, that a channel of the same name is merged into; and finding a free name
//! for a channel that is not merged.
//! Must not know: how messages or members are stored.
//! Invariants: only a public channel gets a host, and a host receives only one channel of one source. The choice is permanent. It is
//! stored as a claim on a name that only imports can derive, so it survives a rename of either channel.

use super::conversation::{TITLE_BYTES, group_id};
use super::{Import, clipped, digest};
use messenger_archive::{Conversation, ConversationKind, Format};
use messenger_proto::accounts::NameId;
use messenger_proto::channel::{ChannelChange, ChannelVisibility};
use messenger_proto::channel_names::{ClaimChannelName, NamePermit};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::ThreadId;
use messenger_proto::import::{ImportStatus, ImportStatusQuery};
use messenger_proto::model::TextChange;
use messenger_service::channels;
use messenger_service::channels::names::{PublicNames, Reservation};
use messenger_text::channel_name;

/// The highest number that is appended to a name.
const NUMBER_MAX: usize = 1_000;

/// Whether an import has created a channel, but has not opened it yet.
pub(super) fn is_unpublished(status: &ImportStatus) -> bool {
    status.awaits_members && status.channel.is_some_and(|now| now.visibility == ChannelVisibility::Private)
}

/// Whether two titles are the same name, and do not only look alike.
fn is_same_name(first: &str, second: &str) -> bool {
    channel_name(first).trim_start_matches(['#', ' ']) == channel_name(second).trim_start_matches(['#', ' '])
}

/// The host of a conversation. It can get one until its own channel is published.
pub(super) async fn host(import: &Import, source: &Conversation) -> Result<Option<ThreadId>, Refusal> {
    if source.kind != ConversationKind::Channel || import.export.format == Format::Stream {
        return Ok(None);
    }
    let (own, name) = (group_id(import, source, 0), NameId(import.derive("host", &source.key).0));
    let chosen = import.run(ClaimChannelName { name, thread: own, instead_of: None }).await?;
    if chosen.thread != own {
        return Ok(Some(chosen.thread));
    }
    let Some(title) = source.title.as_deref().filter(|_| source.is_public && !source.is_archived) else {
        return Ok(None);
    };
    let status = import.status(ImportStatusQuery::of(own)).await?;
    if status.exists && !is_unpublished(&status) {
        return Ok(None);
    }
    let (admin, title) = (import.node.identity(&import.admin), clipped(title, TITLE_BYTES));
    let Reservation::Taken(other, other_title) = import.names.reserve(import.actor(&admin), own, title).await? else {
        return Ok(None);
    };
    if !is_same_name(title, &other_title) || !import.status(ImportStatusQuery::of(other)).await?.accepts_merge {
        return Ok(None);
    }
    // The digest of this input is not that of any title, because it is not UTF-8.
    let received = NameId(digest(&[b"\xffmerged into", &other.0]));
    if import.run(ClaimChannelName { name: received, thread: own, instead_of: None }).await?.thread != own {
        return Ok(None);
    }
    let chosen = import.run(ClaimChannelName { name, thread: other, instead_of: Some(chosen.number) }).await?;
    if chosen.thread == own {
        return Err(Refusal::new(ErrorCode::Conflict, "another import is storing the same channel"));
    }
    Ok(Some(chosen.thread))
}

/// The permit for the first free name among `title`, `title (2)` and so on, unless the channel is already published.
pub(super) async fn permit(
    import: &Import,
    source: &Conversation,
    thread: ThreadId,
    title: &str,
) -> Result<Option<NamePermit>, Refusal> {
    if !is_unpublished(&import.status(ImportStatusQuery::of(thread)).await?) {
        return Ok(None);
    }
    let (admin, none) = (import.node.identity(&import.admin_of(source)), PublicNames::default());
    // Every public channel of a tenant has a claim on its name.
    let names = if admin.user.tenant_name().is_some() { &none } else { &import.names };
    for number in 1..=NUMBER_MAX {
        let title = if number == 1 { title.to_owned() } else { format!("{title} ({number})") };
        if let Reservation::Granted(permit) = names.reserve(import.actor(&admin), thread, &title).await? {
            return Ok(Some(permit));
        }
    }
    Err(Refusal::new(ErrorCode::QuotaExceeded, format!("More than {NUMBER_MAX} public channels are named {title}.")))
}

/// Archives the unpublished channel that an import began before the conversation got a host, if there is one.
pub(super) async fn retire(import: &Import, thread: ThreadId, title: &str) -> Result<(), Refusal> {
    if !is_unpublished(&import.status(ImportStatusQuery::of(thread)).await?) {
        return Ok(());
    }
    let title = Some(TextChange { to: Some(format!("{title} (unused import)")) });
    let change = ChannelChange { title, archived: Some(true), ..ChannelChange::default() };
    let admin = import.node.identity(&import.admin);
    channels::update(import.actor(&admin), thread, change, true).await.map(drop)
}
