//! Use cases of compliance exports.
//!
//! Owns: an export's criteria, creating and listing its task, and the reads of a download.
//! Must not know: the format of the archive; who is a server admin, which the caller has checked.
//! Invariants: no content is copied. The task stores which ranges of which threads each part covers (see [`plan`]), and a download
//! reads those ranges at that time, so an export never outlives a deletion.

pub mod plan;

use crate::actor::Actor;
use crate::actor::idempotency::IdempotencyKey;
use crate::tasks::{self, NewTask};
use messenger_proto::asset::AssetId;
use messenger_proto::compliance::{
    ExportedThread, ExportedThreadQuery, ExportedVersion, ExportedVersions, ExportedVersionsQuery, ExportedVotesQuery,
};
use messenger_proto::error::Refusal;
use messenger_proto::export::TaskId;
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::polls::VotesAnswer;
use messenger_proto::request::Replied;
use messenger_proto::task::{Task, TaskKind, TaskList, TasksQuery};
use messenger_proto::wire::Wire;
use plan::Part;
use serde::Deserialize;

messenger_proto::wire_struct! {
    /// What an admin requests: every thread of the users, and the named threads.
    pub struct Criteria {
        1 => users: Vec<UserId>,
        2 => threads: Vec<ThreadId>,
        /// Inclusive.
        3 => from: Option<Millis>,
        /// Exclusive.
        4 => to: Option<Millis>,
        5 => reason: Option<String>,
    }
}

impl Criteria {
    /// Reads the parameters of a task of the kind [`TaskKind::ComplianceExport`].
    ///
    /// # Errors
    /// `internal` if they are corrupt.
    pub fn of(task: &Task) -> Result<Self, Refusal> {
        tasks::decode(&task.params)
    }
}

/// An attachment of a message.
pub struct Attached {
    /// The id that the sender gave.
    pub id: String,
    /// The file, if the cluster keeps one for this message. An id alone grants no access to a file.
    pub asset: Option<AssetId>,
}

/// The attachments of a version, in order.
#[must_use]
pub fn attachments(version: &ExportedVersion) -> Vec<Attached> {
    #[derive(Deserialize)]
    struct Named {
        id: String,
    }
    let attached = |json: &String| {
        let id = serde_json::from_str::<Named>(json).map(|named| named.id).unwrap_or_default();
        Attached { asset: id.parse::<AssetId>().ok().filter(|asset| version.assets.contains(asset)), id }
    };
    version.message.attachments.iter().map(attached).collect()
}

/// Creates the task of an export.
///
/// # Errors
/// As for [`tasks::begin`].
pub async fn begin(
    actor: Actor<'_>,
    key: Option<&IdempotencyKey>,
    criteria: &Criteria,
    callback_url: Option<String>,
) -> Result<Replied<Task>, Refusal> {
    let (kind, params) = (TaskKind::ComplianceExport, criteria.to_wire().into());
    tasks::begin(actor, key, NewTask { kind, params, input: Vec::new(), total: None, callback_url }).await
}

/// Returns a page of the actor's exports, newest first.
///
/// # Errors
/// The shard's refusal.
pub async fn list(actor: Actor<'_>, before: Option<TaskId>, limit: u32) -> Result<TaskList, Refusal> {
    actor.ask(TasksQuery { user: actor.identity.user.clone(), kind: TaskKind::ComplianceExport, before, limit }).await
}

/// Returns the plan of one part of the actor's export. The first part has the index 0.
///
/// # Errors
/// `not_found`; the shard's refusal.
pub async fn part(actor: Actor<'_>, id: TaskId, index: u32) -> Result<Part, Refusal> {
    tasks::decode(&tasks::output(actor, id, index).await?)
}

/// Returns a thread with its members.
///
/// # Errors
/// `not_found`; the shard's refusal.
pub async fn thread(actor: Actor<'_>, thread: ThreadId, criteria: &Criteria) -> Result<ExportedThread, Refusal> {
    let members = Some(criteria.users.clone());
    actor
        .ask(ExportedThreadQuery {
            thread,
            from: criteria.from,
            to: criteria.to,
            members,
            viewer: actor.tenant_viewer(),
        })
        .await
}

/// Returns a page of message versions.
///
/// # Errors
/// The shard's refusal.
pub async fn versions(actor: Actor<'_>, query: ExportedVersionsQuery) -> Result<ExportedVersions, Refusal> {
    actor.ask(query).await
}

/// Returns a page of a poll's votes.
///
/// # Errors
/// The shard's refusal.
pub async fn votes(actor: Actor<'_>, query: ExportedVotesQuery) -> Result<VotesAnswer, Refusal> {
    actor.ask(query).await
}
