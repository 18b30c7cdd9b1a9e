//! Abuse reports.
//!
//! Owns: keeping reports, in the shard of whoever files them, and for how long.
//! Must not know: whether the reporter may see what it reports; whoever proposes has asked.
//! Invariants: a user has at most so many, the newest, so that nobody pushes out the reports of others; a report that is too
//! old is shown to nobody from that instant, and each one that is filed takes away a few of the shard's oldest in its tenant.
//! A tenant's reports are a separate range, so a list never skips those of another.

use super::rows::report::ReportKey;
use super::rows::user_report::UserReportKey;
use crate::engine::apply::Outcome;
use crate::engine::rows::dedupe::{Reference, ReportRef};
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::{self, Nothing};
use crate::engine::rule::{Lookup, Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::integrations::webhooks;
use crate::tenants::rows::tenant_report::TenantReportKey;
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, ReportId, TenantId, UserId};
use messenger_proto::limits::{REPORT_NOTE_MAX, REPORT_RETENTION, REPORTS_PAGE_MAX, USER_REPORTS_MAX};
use messenger_proto::moderation::{FileReport, KeptReport, ReportReply, ReportsAnswer, ReportsQuery};
use messenger_proto::webhook::EventType;

/// Old reports that filing one takes away at most: more than one, so that it catches up.
const SWEPT: usize = 4;

impl Rule for FileReport {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.reporter)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        file(step, self, command)
    }

    fn replay(&self, _: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Report(row) => Ok((ReplyBody::Report(ReportReply { id: row.id }), None)),
            _ => reused(),
        }
    }
}

/// Writes the row of a report.
pub(super) fn store(step: &mut Step<'_>, id: ReportId, report: &FileReport) {
    match report.reporter.tenant() {
        Some(tenant) => step.put(&TenantReportKey { tenant, report: id }, report),
        None => step.put(&ReportKey { report: id }, report),
    }
}

/// Reads a report in the tenant of `user`.
pub(crate) fn stored(tables: &dyn Tables, user: &UserId, id: ReportId) -> Result<Option<FileReport>, TableError> {
    match user.tenant() {
        Some(tenant) => rows::get(tables, &TenantReportKey { tenant, report: id }),
        None => rows::get(tables, &ReportKey { report: id }),
    }
}

fn remove(step: &mut Step<'_>, reporter: UserId, id: ReportId) {
    match reporter.tenant() {
        Some(tenant) => step.delete(&TenantReportKey { tenant, report: id }),
        None => step.delete(&ReportKey { report: id }),
    }
    step.delete(&UserReportKey { user: reporter, report: id });
}

/// The first `limit` of a tenant's reports between two ids, both exclusive.
fn between(
    tables: &dyn Tables,
    tenant: Option<&TenantId>,
    (after, before): (ReportId, ReportId),
    limit: usize,
) -> Result<Vec<KeptReport>, TableError> {
    let Some(tenant) = tenant else {
        let found = rows::collect::<ReportKey>(tables, &ReportKey::between(after, before), Direction::Forward, limit)?;
        return Ok(found.into_iter().map(|(key, report)| KeptReport { id: key.report, report }).collect());
    };
    if after >= before {
        return Ok(Vec::new());
    }
    let bound = |report| TenantReportKey { tenant: tenant.clone(), report };
    let range = KeyRange { from: Vec::new(), to: bound(before).encode() }.after(&bound(after));
    let found = rows::collect::<TenantReportKey>(tables, &range, Direction::Forward, limit)?;
    Ok(found.into_iter().map(|(key, report)| KeptReport { id: key.report, report }).collect())
}

/// Deletes up to `limit` of a tenant's oldest reports before an id, and returns their number.
fn remove_before(
    step: &mut Step<'_>,
    tenant: Option<&TenantId>,
    before: ReportId,
    limit: usize,
) -> Result<usize, TableError> {
    let found = between(&step.rows, tenant, (ReportId(0), before), limit)?;
    let count = found.len();
    for KeptReport { id, report } in found {
        remove(step, report.reporter, id);
    }
    Ok(count)
}

/// Deletes up to `limit` of a tenant's reports, and returns their number.
pub(crate) fn erase(step: &mut Step<'_>, tenant: &TenantId, limit: usize) -> Result<usize, TableError> {
    remove_before(step, Some(tenant), ReportId(u128::MAX), limit)
}

/// Keeps a report.
fn file(step: &mut Step<'_>, op: &FileReport, command: &Command) -> Result<Outcome, Stop> {
    if op.note.as_ref().is_some_and(|note| note.len() > REPORT_NOTE_MAX) {
        return refuse(ErrorCode::InvalidRequest, "the note is too long");
    }
    let id = ReportId::new(step.now, command.id);
    store(step, id, op);
    step.put(&UserReportKey { user: op.reporter.clone(), report: id }, &Nothing {});
    make_room(step, &op.reporter)?;
    let oldest = kept_from(step.now);
    remove_before(step, op.reporter.tenant().as_ref(), oldest, SWEPT)?;
    webhooks::events::of_user(step, EventType::ReportCreated, &op.reporter, Some(id), command.id)?;
    Ok(Outcome {
        reply: Reply { replayed: false, body: ReplyBody::Report(ReportReply { id }), barrier: None },
        reference: Some(Reference::Report(ReportRef { id })),
    })
}

/// Takes away the oldest reports of a user beyond those that are kept.
fn make_room(step: &mut Step<'_>, user: &UserId) -> Result<(), Stop> {
    let mut all = KeyWriter::of::<UserReportKey>();
    let range = all.slotted_user(user).range();
    let own = rows::collect::<UserReportKey>(&step.rows, &range, Direction::Forward, USER_REPORTS_MAX + SWEPT)?;
    for (key, _) in own.iter().take(own.len().saturating_sub(USER_REPORTS_MAX)) {
        remove(step, user.clone(), key.report);
    }
    Ok(())
}

/// The lowest id of a report that is not too old.
fn kept_from(now: Millis) -> ReportId {
    let retention = u64::try_from(REPORT_RETENTION.as_millis()).unwrap_or(u64::MAX);
    ReportId::floor(Millis(now.0.saturating_sub(retention)))
}

impl Lookup for ReportsQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<ReportsAnswer, Stop> {
        Ok(list(tables, self, now)?)
    }
}

/// Lists the shard's reports, oldest first.
pub(crate) fn list(tables: &dyn Tables, query: &ReportsQuery, now: Millis) -> Result<ReportsAnswer, TableError> {
    let oldest = ReportId(kept_from(now).0.saturating_sub(1));
    let limit = query.limit.min(REPORTS_PAGE_MAX) as usize;
    let reports = between(tables, query.tenant.as_ref(), (query.after.max(oldest), query.before), limit)?;
    Ok(ReportsAnswer { reports })
}
