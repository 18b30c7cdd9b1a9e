//! The table of operators' routes, and the router made of it.
//!
//! Owns: gathering what each feature says of its paths; what stands before a handler.
//! Must not know: what a route does.
//! Invariants: nobody reaches a handler whose credential does not have the route's role.

use super::auth::{admit, recognise};
use super::console::OverviewCache;
use super::recorded::record;
use super::{
    AdminContext, AdminState, accounts, api_keys, apps, audit, backup, certificate, console, files, jobs, leaving,
    moves, nodes, people, reports, restore, rows, senders, splits, users, webhooks,
};
use axum::Router;
use axum::extract::FromRef;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::routing::MethodRouter;
use messenger_base::auth::Role;
use messenger_erased::Opaque;
use std::sync::Arc;

/// A path, and what its methods have in common.
pub(super) struct Route {
    pub(super) path: &'static str,
    pub(super) methods: fn() -> MethodRouter<Shared>,
    /// Who may.
    pub(super) role: Role,
    /// Whether the audit log has its requests.
    pub(super) recorded: bool,
}

/// What handlers are given parts of.
#[derive(Clone)]
pub(super) struct Shared {
    pub(super) state: AdminState,
    pub(super) cache: Arc<OverviewCache>,
}

impl FromRef<Shared> for AdminState {
    fn from_ref(shared: &Shared) -> Self {
        shared.state.clone()
    }
}

impl FromRef<Shared> for Opaque<AdminContext> {
    fn from_ref(shared: &Shared) -> Self {
        shared.state.context.clone()
    }
}

impl FromRef<Shared> for Arc<OverviewCache> {
    fn from_ref(shared: &Shared) -> Self {
        Arc::clone(&shared.cache)
    }
}

/// Every feature's routes.
const FEATURES: &[&[Route]] = &[
    super::ROUTES,
    console::ROUTES,
    audit::ROUTES,
    senders::ROUTES,
    reports::ROUTES,
    jobs::ROUTES,
    users::ROUTES,
    accounts::ROUTES,
    people::ROUTES,
    people::repair::ROUTES,
    super::user_groups::ROUTES,
    super::ldap::ROUTES,
    api_keys::ROUTES,
    apps::ROUTES,
    webhooks::ROUTES,
    super::slack_apps::ROUTES,
    nodes::ROUTES,
    leaving::ROUTES,
    moves::ROUTES,
    splits::ROUTES,
    rows::ROUTES,
    backup::ROUTES,
    files::ROUTES,
    files::cold_history::ROUTES,
    super::status::scrub::ROUTES,
    restore::ROUTES,
    restore::histories::ROUTES,
    restore::standby::ROUTES,
    certificate::ROUTES,
    super::signing_secret::ROUTES,
];

/// The paths of the routes that require a credential.
pub fn paths() -> impl Iterator<Item = &'static str> {
    FEATURES.iter().copied().flatten().map(|route| route.path)
}

/// The routes that take a credential.
pub(super) fn guarded(shared: &Shared) -> Router<Shared> {
    let add = |router: Router<Shared>, Route { path, methods, role, recorded }: &'static Route| {
        let methods: MethodRouter<Shared> = methods().layer(from_fn(super::answer::guard_impact));
        let methods = methods.layer(from_fn_with_state(*role, admit));
        let context = shared.state.context.clone();
        let methods = if *recorded { methods.layer(from_fn_with_state((context, *path), record)) } else { methods };
        router.route(path, methods)
    };
    let routes = FEATURES.iter().copied().flatten().fold(Router::new(), add);
    routes.route_layer(from_fn_with_state(shared.state.auth.clone(), recognise))
}
