//! Unique names of public channels. [`messenger_proto::channel_names`] describes the protocol.
//!
//! Owns: the claims, checking a command's permit, and finding a public channel by its name.
//! Must not know: the order in which a node sends these requests.
//! Invariants: rules compare titles byte for byte, and only the query normalizes them. A command without a permit is not checked, so
//! imports and earlier releases can create duplicates.

use super::rows::channel_claim::{ChannelClaimKey, ChannelClaimRow};
use super::rows::channel_name::ChannelNameKey;
use super::rows::name_epoch::{NameEpochKey, NameEpochRow};
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use crate::tenants::indexes;
use crate::threads::rows::thread::{ThreadKey, ThreadRow};
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::channel_names::{
    ChannelClaim, ChannelNaming, ChannelNamingQuery, ClaimChannelName, NameInUse, NameInUseQuery, NamePermit,
    RevokeNamePermits,
};
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, ThreadId};
use messenger_text::channel_name_forms;
use std::ops::ControlFlow;

/// The number of channels that one query examines in a shard.
const EXAMINED_MAX: usize = 2_000;

fn is_public(row: &ThreadRow) -> bool {
    row.channel.is_some_and(|channel| channel.visibility == ChannelVisibility::Public)
}

/// The title of a thread, if it is a public channel.
pub(crate) fn public_title(tables: &dyn Tables, thread: ThreadId) -> Result<Option<String>, TableError> {
    Ok(rows::get(tables, &ThreadKey { thread })?.filter(is_public).and_then(|row| row.title))
}

fn naming(tables: &dyn Tables, thread: ThreadId) -> Result<ChannelNaming, TableError> {
    let row = rows::get(tables, &ThreadKey { thread })?;
    let epoch = rows::get(tables, &NameEpochKey { thread })?.unwrap_or_default().epoch;
    Ok(ChannelNaming { is_public: row.as_ref().is_some_and(is_public), title: row.and_then(|row| row.title), epoch })
}

fn revoke_permits(step: &mut Step<'_>, thread: ThreadId) -> Result<(), TableError> {
    let epoch = step.get(&NameEpochKey { thread })?.unwrap_or_default().epoch.saturating_add(1);
    step.put(&NameEpochKey { thread }, &NameEpochRow { epoch });
    Ok(())
}

/// Rejects a step that has given a public channel a name for which its command has no valid permit. `before` is the thread's
/// [`public_title`] at the start of the step.
pub(crate) fn check_permit(
    step: &mut Step<'_>,
    thread: ThreadId,
    before: Option<&str>,
    permit: Option<&NamePermit>,
) -> Result<(), Stop> {
    let Some(permit) = permit else { return Ok(()) };
    let ChannelNaming { title, is_public, epoch } = naming(&step.rows, thread)?;
    let after = title.filter(|_| is_public);
    if after.as_deref() == before {
        return Ok(());
    }
    if after.is_some() && (permit.title != after || permit.epoch != epoch) {
        return refuse(ErrorCode::ChannelNameTaken, "another public channel has this name");
    }
    if before.is_some() {
        // A change of case needs no claim while the channel has the name. Its permit must end when the channel gives the name up.
        revoke_permits(step, thread)?;
    }
    Ok(())
}

fn reply(body: ReplyBody) -> Outcome {
    Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None }
}

impl Rule for ClaimChannelName {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let key = ChannelClaimKey { name: self.name };
        let ChannelClaimRow { thread, number, at } = match step.get(&key)? {
            Some(claim) if claim.thread != self.thread && self.instead_of != Some(claim.number) => claim,
            earlier => {
                let number = earlier.map_or(0, |claim| claim.number).saturating_add(1);
                let claim = ChannelClaimRow { thread: self.thread, number, at: step.now };
                step.put(&key, &claim);
                claim
            }
        };
        Ok(reply(ReplyBody::ChannelClaim(ChannelClaim { thread, number, age_ms: step.now.0.saturating_sub(at.0) })))
    }
}

impl Rule for RevokeNamePermits {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        revoke_permits(step, self.thread)?;
        Ok(reply(ReplyBody::ChannelNaming(naming(&step.rows, self.thread)?)))
    }
}

impl Lookup for ChannelNamingQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ChannelNaming, Stop> {
        Ok(naming(tables, self.thread)?)
    }
}

/// Whether a channel can have a normalized name, judging by the start of its title in the directory's key.
fn may_be_named(key: &ChannelNameKey, name: &str) -> bool {
    let start = key.place().name;
    let start = start.utf8_chunks().next().map_or("", |chunk| chunk.valid());
    // The key has lost the case of an `I`, which can stand for `l`.
    let name = name.replace('i', "l");
    channel_name_forms(start.trim_end_matches('\0')).iter().any(|start| {
        // Normalization can reorder the accents at the end of the start with those that follow it.
        name.starts_with(start.replace('i', "l").trim_end_matches(|char: char| !char.is_alphanumeric()))
    })
}

impl Lookup for NameInUseQuery {
    /// The directory's order ignores only ASCII case, so all of its keys are examined.
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<NameInUse, Stop> {
        let public = ChannelVisibility::Public;
        let after = self.after.as_ref().and_then(|place| ChannelNameKey::at(public, place));
        let (mut answer, mut examined) = (NameInUse { found: false, stopped_at: None }, 0);
        indexes::scan_channels(tables, (self.tenant.as_ref(), public), after.as_ref(), |key| {
            if key.thread != self.except && may_be_named(&key, &self.name) {
                let title = public_title(tables, key.thread)?;
                answer.found = title.is_some_and(|title| channel_name_forms(&title).contains(&self.name));
            }
            examined += 1;
            answer.stopped_at = (examined == EXAMINED_MAX).then(|| key.place());
            Ok(if answer.found || examined == EXAMINED_MAX {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            })
        })?;
        Ok(answer)
    }
}
