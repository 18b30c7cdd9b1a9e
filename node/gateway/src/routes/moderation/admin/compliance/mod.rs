//! Routes for compliance exports.
//!
//! Owns: `/v1/admin/compliance-exports`, the download of an archive, and their audit records.
//! Must not know: what an archive contains; see [`content`].
//! Invariants: only the admin who created an export can list or download it, and only while that user is an admin.

mod archive;
mod content;
mod files;
mod lines;
mod manifest;

use super::{ADMIN_READ, ADMIN_WRITE, Admin, Paging, Staff};
use crate::GatewayState;
use crate::parse::body::read_with;
use crate::parse::cursor::{NextCursor, invalid_cursor};
use crate::parse::extract::{Params, TaskPath, idempotency_key};
use crate::parse::input::Complaint;
use crate::parse::read::{Members, request};
use crate::parse::values::{Bounded, List, Time};
use crate::routes::integrations::tasks::{CallbackUrl, accepted, callback_url};
use crate::routes::operation::{CURSOR, Key, Operation, PAGE_SIZE, Verb, bare, body, located, parameter, success};
use crate::routes::respond::json;
use crate::routes::users::exports::{require_ready, stream};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::TaskView;
use messenger_proto::compliance::{EXPORT_REASON_MAX, EXPORT_THREADS_MAX, EXPORT_USERS_MAX};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::export::TaskId;
use messenger_proto::ids::{LocalUserId, Millis, ThreadId, UserId};
use messenger_proto::task::{TaskKind, TaskRef};
use messenger_proto::wire::Wire;
use messenger_service::moderation::administration::ListPosition;
use messenger_service::moderation::audit::Target;
use messenger_service::moderation::compliance::{self, Criteria};
use messenger_service::tasks;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeSet;
use std::num::NonZeroU32;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/admin/compliance-exports",
        handler: |method| on(method, begin),
        id: "createComplianceExport",
        summary: "Create a compliance export",
        about: "Creates a task that exports the readable messages and files of every thread that one of the users is \
            or was in, and of the named threads, including what a legal hold preserves. End-to-end encrypted threads \
            are only listed. When the task is ready, download each of its `result.parts` from its `url`.",
        key: Key::Honoured,
        body: body::<NewComplianceExport>(|| json!({ "user_ids": ["alice"] })),
        successes: &[located::<TaskView>(202, "The export task. Poll it until it is ready.")],
        errors: &[E::Forbidden, E::QuotaExceeded],
        ..ADMIN_WRITE
    },
    Operation {
        path: "/v1/admin/compliance-exports",
        handler: |method| on(method, list),
        id: "listComplianceExports",
        summary: "List your compliance exports",
        about: "Returns the exports that you created and that have not expired, newest first.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<Page>(200, "A page of exports.")],
        errors: &[E::Forbidden, E::InvalidCursor],
        ..ADMIN_READ
    },
    Operation {
        path: "/v1/admin/compliance-exports/{task_id}/archive",
        handler: |method| on(method, download),
        id: "downloadComplianceExport",
        summary: "Download a compliance export",
        about: "Returns one part of an export that you created, as a zip archive (`application/zip`) with the \
            messages as JSON Lines and CSV, their files, and a manifest. The content is read during the download. \
            If the download fails, the response is aborted and can be retried.",
        query: &[parameter::<NonZeroU32>("part", "The part, from 1 to the task's `result.parts`. The default is 1.")],
        successes: &[bare(200, "The archive.")],
        errors: &[E::Forbidden, E::NotFound, E::Conflict],
        ..ADMIN_READ
    },
];

request! {
    /// The criteria of a compliance export. It needs at least one user or thread.
    struct NewComplianceExport {
        /// Exports every thread that one of these users is or was in, with the messages of all its members.
        user_ids: Option<List<LocalUserId, 0, EXPORT_USERS_MAX>>,
        /// Also exports these channels or other threads.
        thread_ids: Option<List<ThreadId, 0, EXPORT_THREADS_MAX>>,
        /// Exports only messages that were sent at or after this time.
        from: Option<Time>,
        /// Exports only messages that were sent before this time.
        to: Option<Time>,
        /// A note for the manifest, such as a case number.
        reason: Option<Bounded<EXPORT_REASON_MAX>>,
        callback_url: Option<CallbackUrl>,
    }
}

/// The criteria of a compliance export.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ComplianceExportRequest")]
struct RequestView<'a> {
    user_ids: &'a [UserId],
    thread_ids: &'a [ThreadId],
    from: Option<Rfc3339>,
    to: Option<Rfc3339>,
    reason: Option<&'a str>,
}

impl<'a> RequestView<'a> {
    fn of(criteria: &'a Criteria) -> Self {
        Self {
            user_ids: &criteria.users,
            thread_ids: &criteria.threads,
            from: criteria.from.map(Rfc3339),
            to: criteria.to.map(Rfc3339),
            reason: criteria.reason.as_deref(),
        }
    }
}

/// A compliance export.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ComplianceExport")]
struct ExportView<'a> {
    task: TaskView<'a>,
    request: RequestView<'a>,
}

/// A page of compliance exports.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ComplianceExportPage")]
struct Page<'a> {
    exports: Vec<ExportView<'a>>,
    next_cursor: NextCursor,
}

fn distinct<T: Ord, const MAX: usize>(list: Option<List<T, 0, MAX>>) -> Vec<T> {
    list.into_iter().flat_map(|List(items)| items).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Records the criteria. One record is too small for all users and threads, so each of them gets another.
fn audit(staff: &Staff, id: Option<TaskId>, criteria: &Criteria) {
    let export = format!("export={}", id.map_or_else(|| "none".to_owned(), |id| id.to_string()));
    let [from, to] = [criteria.from, criteria.to]
        .map(|time: Option<Millis>| time.map_or_else(|| "any".to_owned(), |time| Rfc3339(time).to_string()));
    staff.note(format!(
        "{export} users={} threads={} from={from} to={to}",
        criteria.users.len(),
        criteria.threads.len()
    ));
    let subject = Target { detail: Some(export), ..Target::default() };
    let users = criteria.users.iter().map(|user| Target { user: Some(user.clone()), ..subject.clone() });
    let threads = criteria.threads.iter().map(|thread| Target { thread: Some(*thread), ..subject.clone() });
    staff.record_each(users.chain(threads).collect());
}

/// `POST /v1/admin/compliance-exports`
async fn begin(State(state): State<GatewayState>, Admin(staff): Admin, request: Request) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let (new, key) =
        read_with(&state, request, |object| NewComplianceExport::take(object).zip(object.beside(key))).await?;
    let criteria = Criteria {
        users: staff.who.user.peers(&distinct(new.user_ids)),
        threads: distinct(new.thread_ids),
        from: new.from.map(|Time(time)| time),
        to: new.to.map(|Time(time)| time),
        reason: new.reason.map(|Bounded(reason)| reason),
    };
    if criteria.users.is_empty() && criteria.threads.is_empty() {
        return Err(ApiError::field("user_ids", "must name a user unless thread_ids names a thread"));
    }
    if criteria.from.zip(criteria.to).is_some_and(|(from, to)| to <= from) {
        return Err(ApiError::field("to", "must be later than from"));
    }
    messenger_service::users::mistaken_names::reject(state.actor(&staff.who), "user_ids", &criteria.users).await?;
    let url = callback_url(&state, &staff.who, new.callback_url).await?;
    // If the client disconnects, the task may exist although this handler never learns its id.
    let mut record = Creation { staff: &staff, criteria: &criteria, id: None };
    let created = compliance::begin(state.actor(&staff.who), key.as_ref(), &criteria, url).await?;
    record.id = Some(created.body.id);
    accepted(&state, created)
}

/// Records a creation however its request ends.
struct Creation<'a> {
    staff: &'a Staff,
    criteria: &'a Criteria,
    id: Option<TaskId>,
}

impl Drop for Creation<'_> {
    fn drop(&mut self) {
        audit(self.staff, self.id, self.criteria);
    }
}

/// `GET /v1/admin/compliance-exports`
async fn list(State(state): State<GatewayState>, Admin(staff): Admin, uri: Uri) -> Result<Response, ApiError> {
    let paging = Paging::finish(&state, &staff, Params::of(&uri)?, b"compliance-exports")?;
    let before = paging.from.0.after.clone().map(TaskRef::decode_from).transpose().map_err(|_| invalid_cursor())?;
    let found = compliance::list(state.actor(&staff.who), before.map(|task| task.id), paging.from.1).await?;
    let criteria = found.tasks.iter().map(Criteria::of).collect::<Result<Vec<_>, _>>()?;
    let exports = found.tasks.iter().zip(&criteria);
    let exports =
        exports.map(|(task, criteria)| ExportView { task: TaskView::of(task), request: RequestView::of(criteria) });
    let next = found.next.map(|id| ListPosition { shard: 0, after: Some(TaskRef { id }.to_wire().into()) });
    let page = Page { exports: exports.collect(), next_cursor: paging.cursor(next) };
    let size = 128 + found.tasks.iter().map(|task| 1_024 + 2 * task.params.len()).sum::<usize>();
    json(&state, StatusCode::OK, &page, size)
}

fn part_number(text: &str) -> Result<NonZeroU32, Complaint> {
    text.parse().map_err(|_| "must be a positive integer".into())
}

/// `GET /v1/admin/compliance-exports/{id}/archive`
async fn download(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: TaskPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let (id, mut params) = (path.id()?, Params::of(&uri)?);
    let number = params.take("part", part_number).map_or(1, NonZeroU32::get);
    params.finish()?;
    staff.note(format!("export={id} part={number}"));
    let who = staff.who;
    let task = tasks::one(state.actor(&who), id).await?;
    if task.kind != TaskKind::ComplianceExport {
        return Err(ApiError::new(E::NotFound, "The task is not a compliance export."));
    }
    require_ready(&task)?;
    if number > task.output.parts {
        return Err(ApiError::new(E::NotFound, format!("The last part of the export is {}.", task.output.parts)));
    }
    let (criteria, part) = (Criteria::of(&task)?, compliance::part(state.actor(&who), id, number - 1).await?);
    let source = content::Source { state, who, task, criteria, part, number };
    let background = source.state.rates().background();
    stream::download(
        background,
        stream::ZIP,
        &format!("compliance-export-{id}-part-{number}.zip"),
        move |out| async move { Box::pin(content::write(out, &source)).await },
    )
}
