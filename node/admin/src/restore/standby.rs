//! The promotion of a standby, and the demotion of its primary.
//!
//! Owns: `/admin/standby`, and the order of the steps.
//! Must not know: how the log is followed, or what a shard changes.
//! Invariants: every request can be repeated, and continues an interrupted one. Unless the request is forced, the old primary is
//! fenced in the backup location before a client is served.

use super::{conflict, record};
use crate::AdminContext;
use crate::answer::{Asked, Problem, json, with_detail};
use crate::auth::Named;
use crate::routes::Route;
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use futures_util::future::join_all;
use messenger_backup::log::{is_shipped_after, observe_primary, record_demotion};
use messenger_backup::standby::{check_promotion, run_on_all};
use messenger_backup::timelines::Location;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Role;
use messenger_base::operator_api::{Demoted, DemotionShipped, Promoted, TimelineRow};
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_identity::accounts::escrowed_secrets;
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::meta::{ClusterState, MetaCommand};
use messenger_proto::standby::{
    BeginPromotion, EndPromotion, EscrowedSecretsQuery, PromoteShard, SealShard, SetDemoted, StandbyState,
};
use messenger_proto::timeline::TimelineId;
use messenger_storage::cold;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

pub(crate) const ROUTES: &[Route] = &[
    Route { path: "/admin/standby/promote", methods: || post(promote), role: Role::Full, recorded: true },
    Route {
        path: "/admin/standby/demote",
        methods: || get(shipped).merge(post(demote)),
        role: Role::Full,
        recorded: true,
    },
    Route { path: "/admin/standby/demote/cancel", methods: || post(cancel), role: Role::Full, recorded: true },
];

/// How long a request waits for the standby to apply what the location already has, such as the seals of a demotion.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(3);

fn flag(asked: &mut Asked, name: &str) -> Option<bool> {
    asked.take(name, "must be true or false", |text| text.parse().ok())
}

fn not_a_standby() -> Problem {
    conflict("The cluster is not a standby.".into())
}

/// `POST /admin/standby/promote`
async fn promote(State(context): State<Opaque<AdminContext>>, _: Named, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let (force, confirms) = (flag(&mut asked, "force").unwrap_or(false), flag(&mut asked, "confirm").unwrap_or(true));
    asked.finish()?;
    let (mut state, mut warnings) = (record(&context).await?, Vec::new());
    let (mut locations, mut is_primary_unknown) = (context.locations.clone(), false);
    if let Some(standby) = state.standby().filter(|standby| !standby.is_promoted) {
        if let Some(why) = Box::pin(begin(&context, (&state, standby), force)).await? {
            warnings.push(format!("the old primary is not fenced yet, so make sure that it is stopped: {why}"));
            locations.retain(|location| matches!(location, Location::Files(_)));
            is_primary_unknown = true;
        }
        state = record(&context).await?;
    }
    if let Some(standby) = state.standby() {
        let fences: Vec<_> = locations.iter().map(|location| location.take_over(&state, context.now(), true)).collect();
        for (location, fenced) in locations.iter().zip(join_all(fences).await) {
            let Err(error) = fenced else { continue };
            if !force && matches!(location, Location::Backups(_)) {
                return Err(conflict(format!(
                    "The promotion has begun, but cannot stop the old primary, because {error}. Repair the location and run the \
                     command again, or make sure that the old primary is stopped and use --force."
                )));
            }
            warnings.push(format!("the old primary is not fenced yet, because {error}"));
        }
        warnings.extend(Box::pin(finish(&context, (&state, standby), confirms)).await?);
        state = record(&context).await?;
    }
    let standby = state.standby_state().ok_or_else(not_a_standby)?;
    let promoted = Promoted {
        timeline: TimelineRow::of(&state),
        complete_until: Rfc3339(standby.complete_until()),
        // Only the location shows whether a demotion was cancelled after the standby had applied it.
        is_lossless: standby.is_lossless() && !is_primary_unknown,
        is_consistent: standby.is_consistent(),
        missing_file_parts: standby.progress.pending_files,
        is_confirmed: !state.is_unconfirmed(),
        warnings,
    };
    let detail = format!("complete_until={} lossless={} force={force}", promoted.complete_until, promoted.is_lossless);
    Ok(with_detail(json(&promoted)?, detail))
}

/// Ends the following. Returns the error of the backup location, if that is unavailable.
async fn begin(
    context: &AdminContext,
    (state, standby): (&ClusterState, &StandbyState),
    force: bool,
) -> Result<Option<String>, Problem> {
    let observed = observe_primary(&context.locations, (state, standby), context.now()).await;
    let (primary, mut local) = (observed.as_ref().ok().copied(), context.record.clone());
    let is_ready = |state: &Arc<ClusterState>| {
        let Some(standby) = state.standby().filter(|standby| !standby.is_promoted) else { return true };
        if primary.is_none() {
            // Without the location, the round may still end with the entries that are downloaded.
            return standby.is_consistent();
        }
        check_promotion(standby, primary, force).err().is_none_or(|it| !it.code.retryable())
    };
    drop(timeout(CATCH_UP_WITHIN, local.wait_for(is_ready)).await);
    let current = record(context).await?;
    if let Some(standby) = current.standby().filter(|standby| !standby.is_promoted) {
        if let Err(mut refusal) = check_promotion(standby, primary, force) {
            if let Err(error) = &observed {
                refusal.detail = format!("{} The location's error: {error}", refusal.detail);
            }
            return Err(refusal.into());
        }
        let begin =
            BeginPromotion { timeline: TimelineId(rand::random()), allows_inconsistency: !standby.is_consistent() };
        match context.meta.decide(MetaCommand::BeginPromotion(begin), AdminContext::deadline()).await {
            Err(refusal) if refusal.code == ErrorCode::Conflict => {
                return Err(ApiError::new(ErrorCode::Unavailable, "The standby has just begun another round.").into());
            }
            decided => decided?,
        }
    }
    Ok(observed.err().map(|error| error.to_string()))
}

/// Promotes the shards, and makes the nodes serve clients. Returns warnings.
async fn finish(
    context: &AdminContext,
    (state, standby): (&ClusterState, &StandbyState),
    confirms: bool,
) -> Result<Vec<String>, Problem> {
    let (router, deadline, mut warnings) = (&context.router, AdminContext::deadline(), Vec::new());
    let op = PromoteShard { history: state.history_stamp().unwrap_or_default(), is_lossless: standby.is_lossless() };
    run_on_all(router, &op, deadline).await?;
    if let Some(media) = &context.media
        && let Err(refusal) = cold::resume_after_restore(router, media, deadline).await
    {
        warnings.push(format!("if the cluster uses cold history, switch it on again: {}", refusal.detail));
    }
    let mut signing_secrets = Vec::new();
    if let Some(accounts) = &context.accounts {
        signing_secrets = escrowed_secrets(router, accounts.totp_keys(), deadline).await?;
        if signing_secrets.is_empty() {
            warnings.push("users must sign in again, because this node lacks the primary's encryption key".into());
        }
    }
    let auto_split = router.ask(EscrowedSecretsQuery {}, deadline).await?.auto_split;
    let end = MetaCommand::EndPromotion(EndPromotion { signing_secrets, confirms, auto_split });
    context.meta.decide(end, AdminContext::deadline()).await?;
    Ok(warnings)
}

/// `POST /admin/standby/demote`
async fn demote(State(context): State<Opaque<AdminContext>>, _: Named) -> Result<Response, Problem> {
    let state = record(&context).await?;
    state.version.require(Feature::Standby)?;
    let ships =
        context.locations.iter().any(|it| matches!(it, Location::Backups(backups) if backups.0.is_continuous()));
    if state.is_unconfirmed() || !ships {
        return Err(conflict("Only a cluster that is shipping a continuous backup can be demoted.".into()));
    }
    context.meta.decide(MetaCommand::SetDemoted(SetDemoted { is_demoted: true }), AdminContext::deadline()).await?;
    run_on_all(&context.router, &SealShard { is_sealed: true }, AdminContext::deadline()).await?;
    let sealed_at = context.now();
    let recorded = record_demotion(&context.locations, &state, sealed_at, true).await;
    recorded.map_err(|error| ApiError::new(ErrorCode::Unavailable, error.to_string()))?;
    json(&Demoted { sealed_at: Rfc3339(sealed_at) })
}

/// `GET /admin/standby/demote?sealed_at=TIME`
async fn shipped(State(context): State<Opaque<AdminContext>>, _: Named, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let sealed_at = asked.time("sealed_at");
    asked.finish()?;
    let sealed_at = sealed_at.ok_or_else(|| ApiError::field("sealed_at", "is required"))?;
    let state = record(&context).await?;
    if !state.is_demoted() {
        return Err(conflict("The cluster is not demoted.".into()));
    }
    let is_shipped = is_shipped_after(&context.locations, &state, sealed_at).await;
    let is_shipped = is_shipped.map_err(|error| ApiError::new(ErrorCode::Unavailable, error.to_string()))?;
    json(&DemotionShipped { is_shipped })
}

/// `POST /admin/standby/demote/cancel`
async fn cancel(State(context): State<Opaque<AdminContext>>, _: Named, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let force = flag(&mut asked, "force").unwrap_or(false);
    asked.finish()?;
    let state = record(&context).await?;
    state.version.require(Feature::Standby)?;
    if state.restore.is_some() {
        return Err(conflict("The cluster is not demoted.".into()));
    }
    let unknown = |error: String| conflict(format!("{error}. If the standby has not been promoted, use --force."));
    if state.is_demoted()
        && let Err(error) = record_demotion(&context.locations, &state, context.now(), false).await
        && !force
    {
        return Err(unknown(error.to_string()));
    }
    for location in &context.locations {
        let state = &state;
        match location.with_records(|records| async move { records.owner(state).await }).await {
            Ok(Some(owner)) if owner.supersedes(state) => {
                return Err(conflict(format!(
                    "The standby has been promoted: {location} belongs to a later timeline."
                )));
            }
            Err(error) if !force => return Err(unknown(error.to_string())),
            _ => {}
        }
    }
    run_on_all(&context.router, &SealShard { is_sealed: false }, AdminContext::deadline()).await?;
    context.meta.decide(MetaCommand::SetDemoted(SetDemoted { is_demoted: false }), AdminContext::deadline()).await?;
    json(&serde_json::json!({}))
}
