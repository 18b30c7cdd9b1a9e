//! The confirmation of a new timeline, and the preview of its effects.
//!
//! Owns: `/admin/restore/confirm`.
//! Must not know: how a shard postpones work, or how a location is taken over.
//! Invariants: the preview fails if a shard does not respond, so that it never understates the effects.

use crate::AdminContext;
use crate::answer::{Asked, Problem, json};
use crate::auth::Named;
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use messenger_backup::timelines;
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::{
    ConfirmationPreview, PostponedJobs, PostponedMessage, RestoreConfirmed, TimelineRow,
};
use messenger_erased::Opaque;
use messenger_proto::feature::Feature;
use messenger_proto::job::{JobCounts, JobCountsQuery, JobSubject, WaitingJob, WaitingJobsQuery};
use messenger_proto::later::{LaterRef, SCHEDULED_MESSAGE};
use messenger_proto::retention::{ClusterRetentionQuery, LegalHoldsQuery};
use messenger_proto::user_holds::UserHoldsQuery;
use messenger_proto::wire::Wire;

/// The number of legal holds and of scheduled messages that are listed for each shard.
const LISTED_MAX: u32 = 100;

fn postponed_message(WaitingJob { due, job }: WaitingJob) -> Option<PostponedMessage> {
    let JobSubject::User(subject) = job.subject else { return None };
    let id = LaterRef::decode_from(job.payload).ok()?.id.to_string();
    Some(PostponedMessage { id, user_id: subject.user.to_string(), send_at: Rfc3339(due) })
}

/// `GET /admin/restore/confirm`
pub(super) async fn preview(State(context): State<Opaque<AdminContext>>, _: Named) -> Result<Response, Problem> {
    let (record, deadline, router) = (super::record(&context).await?, AdminContext::deadline(), &context.router);
    timelines::check_restore_complete(&record)?;
    let mut preview = ConfirmationPreview {
        timeline: TimelineRow::of(&record),
        is_waiting: record.restore_unconfirmed,
        ..ConfirmationPreview::default()
    };
    if !preview.is_waiting {
        return json(&preview);
    }
    let mut counts = Vec::new();
    for (_, answer) in router.ask_all(&JobCountsQuery {}, deadline).await {
        counts.extend(answer?.kinds);
    }
    for JobCounts { kind, waiting, .. } in JobCounts::sum(counts) {
        if waiting > 0 && !messenger_machine::runs_unconfirmed(&kind) {
            preview.jobs.push(PostponedJobs { kind: kind.to_string(), waiting });
        }
    }
    if record.version.has(Feature::Timelines) {
        let query = WaitingJobsQuery { kind: SCHEDULED_MESSAGE, limit: LISTED_MAX };
        for (_, waiting) in router.ask_all(&query, deadline).await {
            preview.scheduled_messages.extend(waiting?.jobs.into_iter().filter_map(postponed_message));
        }
        preview.scheduled_messages.sort_by_key(|message| message.send_at.0);
    }
    for (_, holds) in router.ask_all(&LegalHoldsQuery { after: None, limit: LISTED_MAX, viewer: None }, deadline).await
    {
        preview.held_threads.extend(holds?.threads.iter().map(|held| held.thread.to_string()));
    }
    if record.version.has(Feature::UserHolds) {
        for (_, holds) in
            router.ask_all(&UserHoldsQuery { after: None, limit: LISTED_MAX, viewer: None }, deadline).await
        {
            preview.held_users.extend(holds?.users.iter().map(|held| held.user.to_string()));
        }
    }
    let retention = router.ask(ClusterRetentionQuery {}, deadline).await?;
    preview.max_age_seconds = retention.pending.map(|pending| pending.seconds).or(retention.seconds);
    json(&preview)
}

/// `POST /admin/restore/confirm`
pub(super) async fn confirm(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    uri: Uri,
) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let force = asked.take("force", "must be true or false", |text| text.parse::<bool>().ok()).unwrap_or(false);
    asked.finish()?;
    let (deadline, mut local) = (AdminContext::deadline(), context.record.clone());
    let was_waiting = timelines::confirm(&context.meta, &context.locations, (context.now(), deadline), force).await?;
    // The operator's next request should see the change, but the confirmation is valid even if this node lags.
    let _ = tokio::time::timeout_at(deadline, local.wait_for(|record| !record.restore_unconfirmed)).await;
    json(&RestoreConfirmed { was_waiting })
}
