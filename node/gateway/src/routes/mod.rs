//! The table of routes, and the router made of it.
//!
//! Owns: gathering what each feature says of its operations; one path's methods, with `Allow` and 405 for the others.
//! Must not know: what an operation does.
//! Invariants: a path has the methods of its operations and no others, and nobody reaches a handler but through
//! [`crate::middleware::limited`], unless its operation is open.

pub(crate) mod accounts;
pub(crate) mod batch;
pub(crate) mod channels;
pub(crate) mod cluster;
pub mod connect;
pub(crate) mod devices;
pub(crate) mod etag;
pub mod events;
pub(crate) mod fallback;
pub(crate) mod files;
pub mod graphql;
mod html;
mod imports;
pub(crate) mod integrations;
pub(crate) mod messages;
pub(crate) mod moderation;
pub(crate) mod notifications;
pub(crate) mod operation;
pub(crate) mod organization;
pub(crate) mod pages;
pub(crate) mod respond;
pub(crate) mod search;
pub(crate) mod tenants;
pub(crate) mod threads;
pub(crate) mod users;

pub use integrations::mcp;
pub use integrations::slack_api;
pub use integrations::slack_apps;
pub use integrations::webhooks;
pub use organization::guest_access;

use super::GatewayState;
use super::openapi;
use crate::middleware::edge::edge;
use crate::middleware::endpoint::Endpoint;
use crate::routes::operation::{Access, Operation, Verb};
use axum::http::HeaderValue;
use axum::middleware::from_fn_with_state;
use axum::routing::MethodRouter;
use messenger_base::api::error::ApiError;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// Every feature's operations, in the order in which a reader meets them.
const FEATURES: &[&[Operation]] = &[
    accounts::OPERATIONS,
    accounts::second_step::OPERATIONS,
    accounts::factors::OPERATIONS,
    accounts::asset_links::OPERATIONS,
    accounts::credentials::OPERATIONS,
    accounts::sessions::OPERATIONS,
    accounts::providers::OPERATIONS,
    accounts::provider_logout::OPERATIONS,
    accounts::identities::OPERATIONS,
    accounts::access::OPERATIONS,
    organization::saml::OPERATIONS,
    integrations::api_keys::OPERATIONS,
    accounts::deletion::OPERATIONS,
    users::exports::OPERATIONS,
    integrations::tasks::OPERATIONS,
    integrations::oauth::OPERATIONS,
    integrations::oauth::grants::OPERATIONS,
    cluster::capabilities::OPERATIONS,
    threads::OPERATIONS,
    threads::thread_list::OPERATIONS,
    threads::inbox::OPERATIONS,
    threads::member_list::OPERATIONS,
    threads::participants::OPERATIONS,
    threads::group_admin::OPERATIONS,
    threads::thread_limits::OPERATIONS,
    threads::thread_invites::OPERATIONS,
    threads::membership_log::OPERATIONS,
    threads::deletion::OPERATIONS,
    devices::device_list::OPERATIONS,
    channels::OPERATIONS,
    messages::OPERATIONS,
    messages::message_batch::OPERATIONS,
    messages::history::OPERATIONS,
    messages::unread::OPERATIONS,
    messages::unread_messages::OPERATIONS,
    messages::activity::OPERATIONS,
    search::message_search::OPERATIONS,
    messages::changes::OPERATIONS,
    messages::edit_history::OPERATIONS,
    files::assets::OPERATIONS,
    files::assets::resumable::OPERATIONS,
    messages::pins::OPERATIONS,
    messages::later::saved::OPERATIONS,
    messages::later::reminders::OPERATIONS,
    messages::later::scheduled::OPERATIONS,
    messages::polls::OPERATIONS,
    messages::link_previews::OPERATIONS,
    messages::reply_threads::OPERATIONS,
    messages::own_deletions::OPERATIONS,
    integrations::incoming_webhooks::OPERATIONS,
    integrations::bot_commands::OPERATIONS,
    integrations::interactions::OPERATIONS,
    integrations::interactions::apps::OPERATIONS,
    integrations::interactions::responses::OPERATIONS,
    integrations::streams::OPERATIONS,
    // Before the user whose id would be `search`.
    search::people::OPERATIONS,
    search::people_directory::OPERATIONS,
    accounts::user_batch::OPERATIONS,
    imports::OPERATIONS,
    users::profiles::OPERATIONS,
    devices::OPERATIONS,
    devices::prekeys::OPERATIONS,
    devices::prekey_batch::OPERATIONS,
    users::presence::OPERATIONS,
    users::blocks::OPERATIONS,
    users::privacy::OPERATIONS,
    users::sidebar::OPERATIONS,
    notifications::OPERATIONS,
    notifications::preferences::OPERATIONS,
    notifications::mail::OPERATIONS,
    devices::private_data::OPERATIONS,
    users::contacts::OPERATIONS,
    moderation::reports::OPERATIONS,
    moderation::OPERATIONS,
    moderation::retention::OPERATIONS,
    moderation::retention_preview::OPERATIONS,
    moderation::preserved::OPERATIONS,
    moderation::admin::OPERATIONS,
    moderation::admin::users::OPERATIONS,
    moderation::admin::service_accounts::OPERATIONS,
    organization::deactivation::OPERATIONS,
    organization::repair::OPERATIONS,
    moderation::admin::access_changes::OPERATIONS,
    moderation::admin::link_requests::OPERATIONS,
    moderation::admin::invites::OPERATIONS,
    moderation::admin::claims::OPERATIONS,
    organization::guests::OPERATIONS,
    organization::user_groups::OPERATIONS,
    organization::user_groups::admin::OPERATIONS,
    moderation::admin::reports::OPERATIONS,
    moderation::admin::report_context::OPERATIONS,
    moderation::admin::audit::OPERATIONS,
    moderation::admin::user_holds::OPERATIONS,
    moderation::admin::workspace::OPERATIONS,
    channels::admin::OPERATIONS,
    moderation::admin::keys::OPERATIONS,
    moderation::admin::integrations::OPERATIONS,
    slack_apps::OPERATIONS,
    moderation::admin::storage::OPERATIONS,
    organization::scim::status::OPERATIONS,
    organization::ldap::OPERATIONS,
    moderation::admin::compliance::OPERATIONS,
    messages::custom_emoji::OPERATIONS,
    tenants::usage::OPERATIONS,
    tenants::backend_threads::OPERATIONS,
    tenants::backend_users::OPERATIONS,
    tenants::exports::OPERATIONS,
    webhooks::OPERATIONS,
    webhooks::deliveries::OPERATIONS,
    connect::OPERATIONS,
    events::OPERATIONS,
    graphql::OPERATIONS,
    openapi::OPERATIONS,
    cluster::health::OPERATIONS,
];

static TABLE: LazyLock<Vec<&'static Operation>> = LazyLock::new(|| FEATURES.iter().copied().flatten().collect());

/// Every operation.
pub(super) fn all() -> impl Iterator<Item = &'static Operation> {
    TABLE.iter().copied()
}

/// Adds the gateway's own operations and the fallback to `router`, and puts every route behind the edge.
pub(super) fn add(state: &GatewayState, router: axum::Router<GatewayState>) -> axum::Router<GatewayState> {
    let mut paths: BTreeMap<&'static str, MethodRouter<GatewayState>> = BTreeMap::new();
    for operation in all().filter(|operation| operation.access != Access::Later) {
        let (endpoint, is_tus) = (Endpoint::new(operation), files::assets::resumable::has(operation.path));
        let path = paths.entry(operation.path).or_default();
        *path = std::mem::take(path).merge(if is_tus { endpoint.without_edge() } else { endpoint.with_edge() });
    }
    let (tus, paths): (Vec<_>, Vec<_>) = paths.into_iter().partition(|(path, _)| files::assets::resumable::has(path));
    // A service selects its handler after the edge has run, so the edge can override the method.
    let router = tus.into_iter().fold(organization::scim::add(router), |router, (path, methods)| {
        router.route_service(path, closed(path, methods).with_state::<()>(state.clone()))
    });
    // A layer applies only to the routes that exist already. The remaining operations include the edge.
    let edge = from_fn_with_state(state.clone(), edge);
    paths.into_iter().fold(router.fallback(fallback::no_route).layer(edge.clone()), |router, (path, methods)| {
        router.route(path, methods.merge(closed(path, MethodRouter::new()).layer(edge.clone())))
    })
}

/// A path's methods, OPTIONS among them, and 405 for the others.
pub(super) fn closed(path: &str, methods: MethodRouter<GatewayState>) -> MethodRouter<GatewayState> {
    let allow = allow(all().filter(|operation| operation.path == path).map(|operation| operation.verb));
    let named = allow.clone();
    let options = move || std::future::ready(respond::options(allow.clone()));
    let refuse = move || std::future::ready(ApiError::method_not_allowed(named.clone()));
    methods.options(options).fallback(refuse)
}

/// How `Allow` names methods.
pub(super) fn allow(verbs: impl Iterator<Item = Verb>) -> HeaderValue {
    let mut names = Vec::new();
    for verb in verbs.collect::<BTreeSet<_>>() {
        names.push(verb.as_str());
        if verb == Verb::Get {
            names.push("HEAD");
        }
    }
    names.push("OPTIONS");
    HeaderValue::from_str(&names.join(", ")).expect("names of methods are letters")
}

/// Whether a path is one of those that a template stands for.
pub(super) fn fits(template: &str, path: &str) -> bool {
    let (mut names, mut parts) = (template.split('/'), path.split('/'));
    loop {
        match (names.next(), parts.next()) {
            (None, None) => return true,
            (Some(name), Some(part)) if name == part || (name.starts_with('{') && !part.is_empty()) => {}
            _ => return false,
        }
    }
}
