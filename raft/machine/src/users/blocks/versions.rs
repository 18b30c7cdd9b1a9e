//! Earlier versions of edited messages, for members who block the sender.
//!
//! Owns: keeping such a version when its message is edited, showing it, and taking it away.
//! Must not know: who may edit.
//! Invariants: a version is kept only while a member sees it, and once however many do; it goes with what its message says.
//! Whom a new member blocks may not be known yet when somebody edits: a version is kept for it too, and counts if it turns out
//! that it blocks the sender.

use super::visibility::Visibility;
use super::{in_force, keeping_away};
use crate::devices::rows::envelopes::EnvelopesKey;
use crate::engine::outbox;
use crate::engine::rows;
use crate::engine::rows::of_message::of_message;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::message::{MessageKey, MessageMeta, MessageRow};
use crate::threads::rows::head::HeadRow;
use crate::threads::rows::member::MemberKey;
use crate::users::rows::earlier_text::{EarlierTextKey, EarlierTextRow};
use crate::users::rows::seen_version::{SeenVersionKey, SeenVersionRow};
use messenger_proto::ids::{Seq, UserId};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

/// Keeps what a message says, which is about to be edited, for those who block its sender; those who do not any more will see
/// the edit.
pub(crate) fn keep(step: &mut Step<'_>, key: MessageKey, row: &mut MessageRow) -> Result<(), Stop> {
    let head = step.head(key.thread)?;
    let blockers = keeping_away(&step.rows, &head, key.thread, &row.meta.sender)?;
    // In a channel, a new member's blocks hide the whole message.
    let arriving = if head.channel { BTreeSet::new() } else { outbox::awaited(&step.rows, key.thread)? };
    if blockers.is_empty() && arriving.is_empty() && !row.earlier_versions {
        return Ok(());
    }
    let (before, mut after, edit) = (seen_versions(&step.rows, key)?, BTreeMap::new(), head.seq.next());
    for user in blockers.iter().chain(&arriving) {
        if !sees(&step.rows, &head, (key, &row.meta.sender), user)? {
            continue;
        }
        let earlier = match before.get(user) {
            Some(seen) if arriving.contains(user) => Some(seen),
            Some(seen) => in_force(&step.rows, key.thread, &row.meta.sender, user, seen.hidden)?.then_some(seen),
            None => None,
        };
        let seen = match earlier {
            Some(seen) => seen.clone(),
            None => current(&step.rows, key, row, (user, edit))?,
        };
        after.insert(user.clone(), seen);
    }
    store(step, key, &before, &after);
    let is_seen = |edit: Seq| after.values().any(|seen| seen.hidden == edit && seen.has_text());
    if let Some(ciphertext) = row.ciphertext.clone().filter(|_| is_seen(edit)) {
        let MessageKey { thread, seq } = key;
        step.put(
            &EarlierTextKey { thread, seq, edit },
            &EarlierTextRow { ciphertext, card: row.card().map(str::to_owned) },
        );
    }
    forget_texts(step, key, |edit| !is_seen(edit))?;
    row.earlier_versions = !after.is_empty();
    Ok(())
}

/// The message says nothing any more, to nobody.
pub(crate) fn forget(step: &mut Step<'_>, key: MessageKey, row: &mut MessageRow) -> Result<(), TableError> {
    if std::mem::take(&mut row.earlier_versions) {
        let seen = seen_versions(&step.rows, key)?;
        store(step, key, &seen, &BTreeMap::new());
        forget_texts(step, key, |_| true)?;
    }
    Ok(())
}

/// The version that a viewer sees in place of the latest, and its text unless it had only envelopes.
pub(super) fn seen_by(
    tables: &dyn Tables,
    visibility: &Visibility,
    key: MessageKey,
    row: &MessageRow,
) -> Result<Option<(SeenVersionRow, Option<EarlierTextRow>)>, TableError> {
    if visibility.is_open() || !row.earlier_versions {
        return Ok(None);
    }
    let MessageKey { thread, seq } = key;
    let seen = rows::get(tables, &SeenVersionKey { thread, seq, user: visibility.viewer().clone() })?;
    let Some(seen) = seen else { return Ok(None) };
    if !visibility.hides_change(tables, &row.meta.sender, seen.hidden)? {
        return Ok(None);
    }
    let text = seen
        .has_text()
        .then(|| rows::expect(tables, &EarlierTextKey { thread, seq, edit: seen.hidden }))
        .transpose()?;
    Ok(Some((seen, text)))
}

/// Whether the version that the viewer sees is a control message. An edit that a block hides does not change that.
pub(crate) fn is_control(
    tables: &dyn Tables,
    visibility: &Visibility,
    MessageKey { thread, seq }: MessageKey,
    meta: &MessageMeta,
) -> Result<bool, TableError> {
    if visibility.is_open() || meta.changed.0 == 0 {
        return Ok(meta.control);
    }
    let seen = rows::get(tables, &SeenVersionKey { thread, seq, user: visibility.viewer().clone() });
    Ok(match crate::cold::optional(tables, seen)?.flatten() {
        Some(seen) if visibility.hides_change(tables, &meta.sender, seen.hidden)? => seen.shared_kind.is_some(),
        _ => meta.control,
    })
}

fn seen_versions(tables: &dyn Tables, key: MessageKey) -> Result<BTreeMap<UserId, SeenVersionRow>, TableError> {
    let range = of_message::<SeenVersionKey>(key);
    let rows = rows::collect::<SeenVersionKey>(tables, &range, Direction::Forward, usize::MAX)?;
    Ok(rows.into_iter().map(|(key, row)| (key.user, row)).collect())
}

/// Whether somebody, other than the sender, sees a message at all.
fn sees(
    tables: &dyn Tables,
    head: &HeadRow,
    (key, sender): (MessageKey, &UserId),
    user: &UserId,
) -> Result<bool, TableError> {
    let member = rows::get(tables, &MemberKey { thread: key.thread, user: user.clone() })?;
    let is_there = user != sender && member.is_some_and(|member| member.present() && member.sees(key.seq));
    Ok(is_there && !Visibility::of(tables, key.thread, head, user)?.hides(tables, sender, key.seq)?)
}

/// What a message says to a member now, before the edit that it is not to see.
fn current(
    tables: &dyn Tables,
    key: MessageKey,
    row: &MessageRow,
    (user, edit): (&UserId, Seq),
) -> Result<SeenVersionRow, TableError> {
    let MessageKey { thread, seq } = key;
    let envelopes = if row.enveloped {
        Some(rows::get(tables, &EnvelopesKey { thread, seq, user: user.clone() })?.unwrap_or_default())
    } else {
        None
    };
    Ok(SeenVersionRow {
        hidden: edit,
        edited_at: row.edited_at,
        envelopes,
        has_shared: row.enveloped && row.ciphertext.is_some(),
        shared_kind: row.stored_kind(),
    })
}

/// Stores what changed.
fn store(
    step: &mut Step<'_>,
    MessageKey { thread, seq }: MessageKey,
    before: &BTreeMap<UserId, SeenVersionRow>,
    after: &BTreeMap<UserId, SeenVersionRow>,
) {
    for user in before.keys().filter(|user| !after.contains_key(user)) {
        step.delete(&SeenVersionKey { thread, seq, user: user.clone() });
    }
    for (user, seen) in after.iter().filter(|(user, seen)| before.get(user) != Some(seen)) {
        step.put(&SeenVersionKey { thread, seq, user: user.clone() }, seen);
    }
}

fn forget_texts(step: &mut Step<'_>, key: MessageKey, goes: impl Fn(Seq) -> bool) -> Result<(), TableError> {
    let mut gone = Vec::new();
    rows::scan::<EarlierTextKey>(&step.rows, &of_message::<EarlierTextKey>(key), Direction::Forward, |key, _| {
        gone.extend(goes(key.edit).then_some(key));
        Ok(ControlFlow::Continue(()))
    })?;
    for key in gone {
        step.delete(&key);
    }
    Ok(())
}
