//! Repairs of accounts' names and links, for operators.
//!
//! Owns: the `links`, `rename`, `detach` and `relink` routes of a user, those of a whole provider, reviews, and link requests.
//! Must not know: what a repair changes.
//! Invariants: each change has one audit record. That of the account in the path is the request's own record.

use crate::AdminContext;
use crate::accounts::body;
use crate::answer::{Problem, json, with_detail};
use crate::auth::{Named, name_of};
use crate::routes::Route;
use crate::users::{plain_user_of, with_owner};
use axum::Json;
use axum::extract::{FromRequest, RawPathParams, Request, State};
use axum::response::{IntoResponse, Response};
use messenger_base::api::peer::PeerAddress;
use messenger_base::api::repair::{
    DetachRequest, LinkDecision, ProviderRepairRequest, RelinkRequest, RenameRequest, ReviewRequest,
};
use messenger_base::auth::Role;
use messenger_base::traces;
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_identity::organization::repair::{Repair, Repairs};
use messenger_proto::error::Refusal;
use messenger_proto::ids::UserId;
use messenger_service::moderation::audit::{Ending, Kind, Record, Target};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

const RENAME: &str = "/admin/users/{user_id}/rename";
const DETACH: &str = "/admin/users/{user_id}/detach";
const RELINK: &str = "/admin/users/{user_id}/relink";
const KEEP: &str = "/admin/users/{user_id}/access/keep";
const UNDO: &str = "/admin/users/{user_id}/access/undo";
const DECIDE: &str = "/admin/users/{user_id}/link-decisions";
const RENAME_ALL: &str = "/admin/providers/rename";
const DETACH_ALL: &str = "/admin/providers/detach";
const RELINK_ALL: &str = "/admin/providers/relink";

pub(crate) const ROUTES: &[Route] = &[
    Route { path: "/admin/users/{user_id}/links", methods: || get(links), role: Role::Full, recorded: true },
    Route { path: RENAME, methods: || post(rename), role: Role::Full, recorded: true },
    Route { path: DETACH, methods: || post(detach), role: Role::Full, recorded: true },
    Route { path: RELINK, methods: || post(relink), role: Role::Full, recorded: true },
    Route { path: "/admin/access-changes", methods: || get(pending), role: Role::Full, recorded: true },
    Route { path: "/admin/users/{user_id}/access", methods: || get(access), role: Role::Full, recorded: true },
    Route { path: KEEP, methods: || post(keep), role: Role::Full, recorded: true },
    Route { path: UNDO, methods: || post(undo), role: Role::Full, recorded: true },
    Route { path: "/admin/link-requests", methods: || get(link_requests), role: Role::Full, recorded: true },
    Route { path: DECIDE, methods: || post(decide), role: Role::Full, recorded: true },
    Route { path: RENAME_ALL, methods: || post(rename_all), role: Role::Full, recorded: true },
    Route { path: DETACH_ALL, methods: || post(detach_all), role: Role::Full, recorded: true },
    Route { path: RELINK_ALL, methods: || post(relink_all), role: Role::Full, recorded: true },
];

type Context = State<Opaque<AdminContext>>;

/// Returns the function that records the change of one account.
fn recorder(context: &AdminContext, route: &'static str, request: &Request) -> impl Fn(Target) + Send + Sync + use<> {
    let (audit, clock) = (context.audit.clone(), context.clock.clone());
    let record = Record {
        at: context.now(),
        kind: Kind::Operator,
        who: None,
        operator: name_of(request),
        address: request.extensions().get::<PeerAddress>().map(|peer| peer.ip),
        method: "POST",
        route,
        trace: traces::at_work(),
        payload: None,
        target: Target::default(),
        ending: Ending::done(200),
        took: Duration::ZERO,
    };
    move |target| audit.note(Record { at: clock(), target, ..record.clone() })
}

/// The audit records of a request that repairs one account.
struct Changes<F: Fn(Target)> {
    user: UserId,
    /// The change of `user`, which is recorded separately only if the request is cancelled.
    own: Mutex<Option<Target>>,
    record: F,
}

impl<F: Fn(Target)> Changes<F> {
    fn new(user: UserId, record: F) -> Self {
        Self { user, own: Mutex::default(), record }
    }

    fn add(&self, target: Target) {
        if target.user.as_ref() == Some(&self.user) {
            *self.own.lock().unwrap_or_else(PoisonError::into_inner) = Some(target);
        } else {
            (self.record)(target);
        }
    }

    fn take_own(&self) -> Option<Target> {
        self.own.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    fn respond(&self, dry_run: bool, result: Result<impl serde::Serialize, Refusal>) -> Response {
        let response = match result {
            Ok(report) => json(&report).into_response(),
            Err(refusal) => Problem::from(refusal).into_response(),
        };
        described(response, self.take_own().and_then(|own| own.detail), dry_run)
    }
}

impl<F: Fn(Target)> Drop for Changes<F> {
    fn drop(&mut self) {
        if let Some(target) = self.take_own() {
            (self.record)(target);
        }
    }
}

/// Sets the detail of the request's audit record.
fn described(response: Response, change: Option<String>, dry_run: bool) -> Response {
    with_detail(response, change.unwrap_or_else(|| format!("dry_run={dry_run}")))
}

fn repairs<'a>(context: &'a AdminContext, record: &'a (dyn Fn(Target) + Sync)) -> Result<Repairs<'a>, Problem> {
    Ok(Repairs { context: context.accounts()?, admin: None, record })
}

/// `GET /admin/users/{id}/links`
async fn links(State(context): Context, params: RawPathParams) -> Result<Response, Problem> {
    let user = plain_user_of(&params)?;
    let found = repairs(&context, &drop::<Target>)?.links(&user).await?;
    json(&with_owner(&context, &user, found).await?)
}

/// `POST /admin/users/{id}/rename`
async fn rename(State(context): Context, _: Named, path: RawPathParams, request: Request) -> Result<Response, Problem> {
    let changes = Changes::new(plain_user_of(&path)?, recorder(&context, RENAME, &request));
    let request: RenameRequest = body(Json::from_request(request, &()).await)?;
    let record = |target: Target| changes.add(target);
    let result = Box::pin(repairs(&context, &record)?.rename(&changes.user, &request)).await;
    Ok(changes.respond(request.dry_run, result))
}

/// `POST /admin/users/{id}/detach`
async fn detach(State(context): Context, _: Named, path: RawPathParams, request: Request) -> Result<Response, Problem> {
    let changes = Changes::new(plain_user_of(&path)?, recorder(&context, DETACH, &request));
    let request: DetachRequest = body(Json::from_request(request, &()).await)?;
    let record = |target: Target| changes.add(target);
    let result = Box::pin(repairs(&context, &record)?.detach(&changes.user, &request)).await;
    Ok(changes.respond(request.dry_run, result))
}

/// `POST /admin/users/{id}/relink`
async fn relink(State(context): Context, _: Named, path: RawPathParams, request: Request) -> Result<Response, Problem> {
    let changes = Changes::new(plain_user_of(&path)?, recorder(&context, RELINK, &request));
    let request: RelinkRequest = body(Json::from_request(request, &()).await)?;
    let record = |target: Target| changes.add(target);
    let result = Box::pin(repairs(&context, &record)?.relink(&changes.user, &request)).await;
    Ok(changes.respond(request.dry_run, result))
}

/// `GET /admin/access-changes`
async fn pending(State(context): Context) -> Result<Response, Problem> {
    json(&repairs(&context, &drop::<Target>)?.pending_reviews().await?)
}

/// `GET /admin/users/{id}/access`
async fn access(State(context): Context, params: RawPathParams) -> Result<Response, Problem> {
    json(&repairs(&context, &drop::<Target>)?.access(&plain_user_of(&params)?).await?)
}

/// `POST /admin/users/{id}/access/keep`
async fn keep(State(context): Context, _: Named, path: RawPathParams, request: Request) -> Result<Response, Problem> {
    let changes = Changes::new(plain_user_of(&path)?, recorder(&context, KEEP, &request));
    let request: ReviewRequest = body(Json::from_request(request, &()).await)?;
    let record = |target: Target| changes.add(target);
    let result = repairs(&context, &record)?.keep(&changes.user, request.change_id).await;
    Ok(changes.respond(false, result.map(|()| request)))
}

/// `POST /admin/users/{id}/access/undo`
async fn undo(State(context): Context, _: Named, path: RawPathParams, request: Request) -> Result<Response, Problem> {
    let changes = Changes::new(plain_user_of(&path)?, recorder(&context, UNDO, &request));
    let request: ReviewRequest = body(Json::from_request(request, &()).await)?;
    let record = |target: Target| changes.add(target);
    let result = repairs(&context, &record)?.undo(&changes.user, request.change_id).await;
    Ok(changes.respond(false, result))
}

/// `GET /admin/link-requests`
async fn link_requests(State(context): Context) -> Result<Response, Problem> {
    json(&repairs(&context, &drop::<Target>)?.pending_link_requests().await?)
}

/// `POST /admin/users/{id}/link-decisions`
async fn decide(State(context): Context, _: Named, path: RawPathParams, request: Request) -> Result<Response, Problem> {
    let changes = Changes::new(plain_user_of(&path)?, recorder(&context, DECIDE, &request));
    let decision: LinkDecision = body(Json::from_request(request, &()).await)?;
    let record = |target: Target| changes.add(target);
    let result = Box::pin(repairs(&context, &record)?.decide(&changes.user, &decision)).await;
    Ok(changes.respond(false, result.map(|()| decision)))
}

/// `POST /admin/providers/rename`
async fn rename_all(State(context): Context, _: Named, request: Request) -> Result<Response, Problem> {
    page(&context, RENAME_ALL, Repair::Rename, request).await
}

/// `POST /admin/providers/detach`
async fn detach_all(State(context): Context, _: Named, request: Request) -> Result<Response, Problem> {
    page(&context, DETACH_ALL, Repair::Detach, request).await
}

/// `POST /admin/providers/relink`
async fn relink_all(State(context): Context, _: Named, request: Request) -> Result<Response, Problem> {
    page(&context, RELINK_ALL, Repair::Relink, request).await
}

async fn page(
    context: &AdminContext,
    route: &'static str,
    repair: Repair,
    request: Request,
) -> Result<Response, Problem> {
    let record = recorder(context, route, &request);
    let request: ProviderRepairRequest = body(Json::from_request(request, &()).await)?;
    let page = Box::pin(repairs(context, &record)?.page(repair, &request)).await;
    let response = match page {
        Ok(page) => json(&page).into_response(),
        Err(refusal) => Problem::from(refusal).into_response(),
    };
    Ok(described(response, None, request.dry_run))
}
