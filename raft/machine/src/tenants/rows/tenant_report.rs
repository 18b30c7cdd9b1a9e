//! Row of an abuse report in a tenant.
//!
//! Layout: `bb | tenant NUL | report 16`.
//! Owns: the order of a tenant's reports in time. The row is in its reporter's shard.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{ReportId, TenantId};
use messenger_proto::moderation::FileReport;

row_key! {
    pub struct TenantReportKey[0xbb] => FileReport { tenant: TenantId, report: ReportId }
}
