//! The scrubber, for operators.
//!
//! Owns: `/admin/scrub`.
//! Must not know: how stored data is checked.

use crate::AdminState;
use crate::answer::{Problem, json};
use crate::auth::Named;
use crate::routes::Route;
use axum::extract::State;
use axum::response::Response;
use messenger_base::auth::Role;
use messenger_gateway::routing::{get, post};

pub(crate) const ROUTES: &[Route] = &[
    Route { path: "/admin/scrub", methods: || get(status), role: Role::Watch, recorded: false },
    Route { path: "/admin/scrub/start", methods: || post(start), role: Role::Full, recorded: true },
];

/// `GET /admin/scrub`
async fn status(State(state): State<AdminState>) -> Result<Response, Problem> {
    json(&state.status.scrubber.status().await?)
}

/// `POST /admin/scrub/start`
async fn start(State(state): State<AdminState>, _: Named) -> Result<Response, Problem> {
    json(&state.status.scrubber.start().await?)
}
