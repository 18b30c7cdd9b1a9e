//! Incoming webhooks of threads.
//!
//! Owns: who may create, list and revoke them, and their limits.
//! Must not know: secrets, or what is posted.
//! Invariants: only a server-readable thread has incoming webhooks. The sender of each is a current member, because the write
//! that removes a member also deletes that member's webhooks. A deleted thread keeps its webhooks for a restore, but no secret
//! finds them.

use super::rows::incoming_webhooks::IncomingWebhooksKey;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use crate::threads::membership;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::MemberRow;
use crate::threads::rows::thread::ThreadKey;
use crate::threads::view::View;
use messenger_proto::command::{Command, SendMessage};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::incoming_webhook::{
    CreateIncomingWebhook, FindIncomingWebhook, INCOMING_PER_SENDER_MAX, INCOMING_PER_THREAD_MAX, IncomingWebhook,
    IncomingWebhooks, IncomingWebhooksQuery, RevokeIncomingWebhook, is_webhook_id,
};
use messenger_proto::model::{Role, ThreadKind};

fn of(tables: &dyn Tables, thread: ThreadId) -> Result<Vec<IncomingWebhook>, TableError> {
    Ok(rows::get(tables, &IncomingWebhooksKey { thread })?.unwrap_or_default().webhooks)
}

fn is_group_admin(tables: &dyn Tables, thread: ThreadId, member: &MemberRow) -> Result<bool, TableError> {
    Ok(member.role == Role::Admin && rows::expect(tables, &ThreadKey { thread })?.kind != ThreadKind::OneToOne)
}

fn delete_where(
    step: &mut Step<'_>,
    thread: ThreadId,
    matches: impl Fn(&IncomingWebhook) -> bool,
) -> Result<(), TableError> {
    let mut webhooks = of(&step.rows, thread)?;
    let count = webhooks.len();
    webhooks.retain(|webhook| !matches(webhook));
    match webhooks.len() {
        left if left == count => {}
        0 => step.delete(&IncomingWebhooksKey { thread }),
        _ => step.put(&IncomingWebhooksKey { thread }, &IncomingWebhooks { webhooks }),
    }
    Ok(())
}

/// Deletes the incoming webhooks of a user who leaves the thread or is deleted.
pub(crate) fn delete_of_sender(step: &mut Step<'_>, thread: ThreadId, sender: &UserId) -> Result<(), TableError> {
    delete_where(step, thread, |webhook| webhook.sender == *sender)
}

/// Whether a user sends from a device whose id only looks like a webhook's. Users choose their device ids.
pub(crate) fn is_imitation(step: &Step<'_>, op: &SendMessage) -> Result<bool, TableError> {
    let is_named = op.extras.as_ref().is_some_and(|extras| extras.webhook_name.is_some());
    if is_named || !is_webhook_id(&op.device) {
        return Ok(false);
    }
    // A post in a backup of version 10 can lack the name.
    Ok(!of(&step.rows, op.thread)?.iter().any(|webhook| webhook.id == op.device && webhook.sender == op.sender))
}

impl Rule for CreateIncomingWebhook {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (thread, sender) = (self.thread, &self.webhook.sender);
        let head = step.head(thread)?;
        membership::present(step, thread, sender)?;
        if !head.readable {
            return refuse(ErrorCode::Conflict, "incoming webhooks require a server-readable thread");
        }
        let mut webhooks = of(&step.rows, thread)?;
        if webhooks.len() >= INCOMING_PER_THREAD_MAX {
            return refuse(ErrorCode::QuotaExceeded, "a thread can have at most 50 incoming webhooks");
        }
        if webhooks.iter().filter(|webhook| webhook.sender == *sender).count() >= INCOMING_PER_SENDER_MAX {
            return refuse(ErrorCode::QuotaExceeded, "a participant can have at most 20 incoming webhooks in a thread");
        }
        webhooks.push((*self.webhook).clone());
        step.put(&IncomingWebhooksKey { thread }, &IncomingWebhooks { webhooks });
        Ok(Outcome::done(None))
    }
}

impl Rule for RevokeIncomingWebhook {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        step.head(self.thread)?;
        if !self.moderates && !self.actor.is_backend() {
            let actor = membership::present(step, self.thread, &self.actor)?;
            let webhooks = of(&step.rows, self.thread)?;
            let is_foreign = webhooks.iter().any(|webhook| webhook.id == self.id && webhook.sender != self.actor);
            if is_foreign && !is_group_admin(&step.rows, self.thread, &actor)? {
                return refuse(
                    ErrorCode::Forbidden,
                    "only its creator and group admins may revoke an incoming webhook",
                );
            }
        }
        delete_where(step, self.thread, |webhook| webhook.id == self.id)?;
        Ok(Outcome::done(None))
    }
}

impl Lookup for IncomingWebhooksQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<IncomingWebhooks, Stop> {
        let view = View::open(tables, self.thread, &self.viewer)?;
        let sees_all = self.viewer.is_backend() || is_group_admin(tables, self.thread, &view.member)?;
        let mut webhooks = of(tables, self.thread)?;
        webhooks.retain(|webhook| sees_all || webhook.sender == self.viewer);
        Ok(IncomingWebhooks { webhooks })
    }
}

impl Lookup for FindIncomingWebhook {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<IncomingWebhooks, Stop> {
        // The query names no user, so the gate does not hide a deleted thread from it.
        if rows::get_shared(tables, &HeadKey { thread: self.thread })?.is_some_and(|head| head.deletion.is_some()) {
            return Ok(IncomingWebhooks::default());
        }
        let mut webhooks = of(tables, self.thread)?;
        webhooks.retain(|webhook| webhook.hash == self.hash);
        Ok(IncomingWebhooks { webhooks })
    }
}
