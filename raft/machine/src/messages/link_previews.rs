//! Link previews: scheduling the job that fetches them, storing them, and removing them.
//!
//! Owns: the previews and the fetched pictures of a card in a message's row, and the references to their pictures.
//! Must not know: whether the operator has enabled previews, or which parts of a text are links. The job decides both.
//! Invariants: only a send or an edit of readable text enqueues the job. Previews are stored only for the text that they were
//! fetched for. A URL whose preview the sender removed never gets another one in that message.

use super::changes;
use super::disappear;
use super::query::message;
use super::rows::message::{MessageKey, MessageRow, StoredPreviews};
use crate::devices::access;
use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::Tables;
use crate::files::named_assets;
use messenger_proto::asset::AssetId;
use messenger_proto::card::CARD_PICTURES_MAX;
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::ids::{CommandId, Millis, Seq};
use messenger_proto::job::NewJob;
use messenger_proto::link_previews::{
    LINK_PREVIEWS, LINK_PREVIEWS_MAX, LinkPreview, LinksQuery, MessageLinks, PreviewsChanged, RemoveLinkPreview,
    SetLinkPreviews, url_hash,
};
use messenger_proto::wire::Wire;

/// A message gets no new previews once its sender has removed this many, which bounds the list of removed URLs.
const REMOVED_MAX: usize = 32;

/// The previews of a message, if it ever had any.
pub(crate) fn stored(row: &MessageRow) -> Option<&StoredPreviews> {
    row.extras.as_ref()?.previews.as_ref()
}

fn text(row: &MessageRow) -> Option<&str> {
    row.ciphertext.as_deref().filter(|_| row.readable).and_then(|text| str::from_utf8(text).ok())
}

fn icon_url(row: &MessageRow) -> Option<&str> {
    row.extras.as_ref()?.persona.as_ref()?.icon_url.as_deref()
}

/// The event that wrote the message's current text.
fn written(key: MessageKey, row: &MessageRow) -> Seq {
    row.last_edit.as_ref().map_or(key.seq, |edit| edit.event)
}

/// Enqueues the job for a new text that may contain a link, a new card that may reference a picture, or an icon.
pub(crate) fn schedule(step: &mut Step<'_>, key: MessageKey, row: &MessageRow) -> Result<(), Stop> {
    if row.is_streaming() || !icon_url(row).or(row.card()).or(text(row)).is_some_and(|text| text.contains("://")) {
        return Ok(());
    }
    let payload = LinksQuery { id: row.meta.id }.to_wire().into();
    let job = NewJob { kind: LINK_PREVIEWS, subject: key.thread.into(), due: step.now, payload };
    match jobs::add(step, job, CommandId(row.meta.id.0.to_be_bytes())) {
        // A full queue costs the message its previews, and must not reject it.
        Err(Stop::Refused(_)) => Ok(()),
        added => added,
    }
}

/// Whether `url` occurs in `text` other than as the prefix of a longer link. The job's parser cannot be used in a rule,
/// because its results may differ between releases.
fn has_link(text: &str, url: &str) -> bool {
    text.match_indices(url).any(|(start, _)| {
        text.bytes()
            .skip(start + url.len())
            .take_while(|byte| !byte.is_ascii_whitespace() && !b")]<>\"`".contains(byte))
            .all(|byte| b".,:;!?'*_~".contains(&byte))
    })
}

/// After an edit, removes the previews of links that are no longer in the text, and enqueues the job.
pub(crate) fn edited(step: &mut Step<'_>, key: MessageKey, row: &mut MessageRow) -> Result<(), Stop> {
    if let Some(mut previews) = stored(row).cloned() {
        let card = row.card();
        previews.list.retain(|preview| card.is_none() && text(row).is_some_and(|text| has_link(text, &preview.url)));
        // The URL of a picture has no character that JSON escapes.
        previews.card_pictures.retain(|it| {
            icon_url(row) == Some(it.url.as_str()) || card.is_some_and(|card| card.contains(&format!("\"{}\"", it.url)))
        });
        replace(step, key, row, previews)?;
    }
    schedule(step, key, row)
}

fn pictures(previews: &StoredPreviews) -> Vec<AssetId> {
    let of_card = previews.card_pictures.iter().map(|picture| picture.image.asset);
    previews.list.iter().filter_map(|preview| Some(preview.image?.asset)).chain(of_card).collect()
}

/// Removes the link previews from a row that is not stored.
pub(super) fn strip(row: &mut MessageRow) {
    let Some(previews) = row.extras.as_mut().and_then(|extras| extras.previews.as_mut()) else { return };
    let before = pictures(previews);
    previews.list.clear();
    let after = pictures(previews);
    row.assets.retain(|asset| after.contains(asset) || !before.contains(asset));
}

/// Stores new previews with their event, unless the list is unchanged.
fn replace(step: &mut Step<'_>, key: MessageKey, row: &mut MessageRow, previews: StoredPreviews) -> Result<(), Stop> {
    let none = StoredPreviews::default();
    let before = stored(row).unwrap_or(&none);
    if before.list == previews.list && before.card_pictures == previews.card_pictures {
        return Ok(());
    }
    let (before, after) = (pictures(before), pictures(&previews));
    let added: Vec<AssetId> = after.iter().copied().filter(|asset| !before.contains(asset)).collect();
    let released: Vec<AssetId> = before.into_iter().filter(|asset| !after.contains(asset)).collect();
    named_assets::name(step, key, &added)?;
    named_assets::release(step, key.thread, row.meta.id, &released)?;
    row.assets.retain(|asset| !released.contains(asset));
    row.assets.extend(added);
    let changed = step.head(key.thread)?.seq.next();
    row.extras.get_or_insert_default().previews = Some(StoredPreviews { changed, ..previews });
    changes::change(step, key, row, |of| ThreadEventBody::Previews(PreviewsChanged { of, current: None }))
}

impl Lookup for LinksQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<MessageLinks, Stop> {
        let (key, row) = message::at(tables, self.id)?;
        let text = text(&row).filter(|_| !disappear::is_over(row.expires_at, now)).map(str::to_owned);
        let StoredPreviews { list: previews, removed, card_pictures, .. } = stored(&row).cloned().unwrap_or_default();
        let written = written(key, &row);
        let card = row.card().filter(|_| text.is_some()).map(str::to_owned);
        Ok(MessageLinks {
            icon_url: icon_url(&row).filter(|_| text.is_some()).map(str::to_owned),
            thread: key.thread,
            sender: row.meta.sender,
            text,
            written,
            previews,
            removed,
            card,
            card_pictures,
        })
    }
}

impl Rule for SetLinkPreviews {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (key, mut row) = message::at(&step.rows, self.id)?;
        if text(&row).is_none() || disappear::is_over(row.expires_at, step.now) || written(key, &row) != self.written {
            // An edit has enqueued another job.
            return Ok(Outcome::done(None));
        }
        let mut previews = stored(&row).cloned().unwrap_or_default();
        let before = std::mem::take(&mut previews.list);
        for fetched in self.previews.iter().take(LINK_PREVIEWS_MAX) {
            if let Some(known) = before.iter().find(|known| known.url == fetched.url) {
                previews.list.push(known.clone());
            } else if previews.removed.len() < REMOVED_MAX && !previews.removed.contains(&url_hash(&fetched.url)) {
                previews.last_id = previews.last_id.saturating_add(1);
                previews.list.push(LinkPreview { id: previews.last_id, ..fetched.clone() });
            }
        }
        let before = std::mem::take(&mut previews.card_pictures);
        for fetched in self.card_pictures.iter().take(CARD_PICTURES_MAX) {
            previews
                .card_pictures
                .push(before.iter().find(|known| known.url == fetched.url).unwrap_or(fetched).clone());
        }
        replace(step, key, &mut row, previews)?;
        Ok(Outcome::done(None))
    }
}

impl Rule for RemoveLinkPreview {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (key, mut row) = message::find(&step.rows, self.id, &self.actor)?;
        access::check(step, key.thread, &self.actor)?;
        if row.meta.sender != self.actor || row.meta.is_system() {
            return refuse(ErrorCode::Forbidden, "only the sender may remove a link preview");
        }
        let mut previews = stored(&row).cloned().unwrap_or_default();
        if let Some(index) = previews.list.iter().position(|preview| preview.id == self.preview) {
            previews.removed.push(url_hash(&previews.list.remove(index).url));
            replace(step, key, &mut row, previews)?;
        }
        Ok(Outcome::done(None))
    }
}
