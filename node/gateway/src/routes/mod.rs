//! The table of routes, and the router made of it.
//!
//! Owns: gathering what each feature says of its operations; one path's methods, with `Allow` and 405 for the others.
//! Must not know: what an operation does.
//! Invariants: a path has the methods of its operations and no others, and nobody reaches a handler but through
//! [`crate::middleware::limited`], unless its operation is open.

pub(crate) mod accounts;
pub(crate) mod admin;
pub(crate) mod api_keys;
pub(crate) mod assets;
pub(crate) mod batch;
pub(crate) mod blocks;
pub(crate) mod bot_commands;
pub(crate) mod capabilities;
pub(crate) mod changes;
pub(crate) mod channels;
pub mod connect;
pub(crate) mod contacts;
pub(crate) mod custom_emoji;
pub(crate) mod device_list;
pub(crate) mod devices;
pub(crate) mod edit_history;
pub(crate) mod etag;
pub mod events;
pub(crate) mod exports;
pub(crate) mod fallback;
pub mod graphql;
pub(crate) mod group_admin;
pub(crate) mod health;
pub(crate) mod history;
mod imports;
pub(crate) mod inbox;
pub(crate) mod incoming_webhooks;
pub(crate) mod member_list;
pub(crate) mod message_batch;
pub(crate) mod message_search;
pub(crate) mod messages;
pub(crate) mod moderation;
pub(crate) mod notifications;
pub(crate) mod oauth;
pub(crate) mod operation;
pub(crate) mod own_deletions;
pub(crate) mod pages;
pub(crate) mod participants;
pub(crate) mod people;
pub(crate) mod pins;
pub(crate) mod prekey_batch;
pub(crate) mod prekeys;
pub(crate) mod presence;
pub(crate) mod preserved;
pub(crate) mod privacy;
pub(crate) mod private_data;
pub(crate) mod profiles;
pub(crate) mod reply_threads;
pub(crate) mod reports;
pub(crate) mod respond;
pub(crate) mod retention;
pub(crate) mod tasks;
pub(crate) mod thread_invites;
pub(crate) mod thread_list;
pub(crate) mod threads;
pub(crate) mod unread;
pub(crate) mod user_batch;
pub mod webhooks;

use super::GatewayState;
use super::openapi;
use crate::middleware::limited::{limited, limited_by_address};
use crate::middleware::next_link::link_next;
use crate::routes::operation::{Access, Operation, Verb};
use axum::http::HeaderValue;
use axum::middleware::from_fn;
use axum::routing::MethodRouter;
use messenger_base::api::error::ApiError;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// Every feature's operations, in the order in which a reader meets them.
const FEATURES: &[&[Operation]] = &[
    accounts::OPERATIONS,
    accounts::second_step::OPERATIONS,
    accounts::factors::OPERATIONS,
    accounts::credentials::OPERATIONS,
    accounts::sessions::OPERATIONS,
    accounts::providers::OPERATIONS,
    accounts::identities::OPERATIONS,
    api_keys::OPERATIONS,
    accounts::deletion::OPERATIONS,
    exports::OPERATIONS,
    tasks::OPERATIONS,
    oauth::OPERATIONS,
    oauth::grants::OPERATIONS,
    capabilities::OPERATIONS,
    threads::OPERATIONS,
    thread_list::OPERATIONS,
    inbox::OPERATIONS,
    member_list::OPERATIONS,
    participants::OPERATIONS,
    group_admin::OPERATIONS,
    thread_invites::OPERATIONS,
    device_list::OPERATIONS,
    channels::OPERATIONS,
    messages::OPERATIONS,
    message_batch::OPERATIONS,
    history::OPERATIONS,
    unread::OPERATIONS,
    message_search::OPERATIONS,
    changes::OPERATIONS,
    edit_history::OPERATIONS,
    assets::OPERATIONS,
    assets::resumable::OPERATIONS,
    pins::OPERATIONS,
    reply_threads::OPERATIONS,
    own_deletions::OPERATIONS,
    incoming_webhooks::OPERATIONS,
    bot_commands::OPERATIONS,
    // Before the user whose id would be `search`.
    people::OPERATIONS,
    user_batch::OPERATIONS,
    imports::OPERATIONS,
    profiles::OPERATIONS,
    devices::OPERATIONS,
    prekeys::OPERATIONS,
    prekey_batch::OPERATIONS,
    presence::OPERATIONS,
    blocks::OPERATIONS,
    privacy::OPERATIONS,
    notifications::OPERATIONS,
    private_data::OPERATIONS,
    contacts::OPERATIONS,
    reports::OPERATIONS,
    moderation::OPERATIONS,
    retention::OPERATIONS,
    preserved::OPERATIONS,
    admin::OPERATIONS,
    admin::users::OPERATIONS,
    admin::invites::OPERATIONS,
    admin::reports::OPERATIONS,
    admin::channels::OPERATIONS,
    admin::keys::OPERATIONS,
    admin::storage::OPERATIONS,
    custom_emoji::OPERATIONS,
    webhooks::OPERATIONS,
    webhooks::deliveries::OPERATIONS,
    connect::OPERATIONS,
    events::OPERATIONS,
    graphql::OPERATIONS,
    openapi::OPERATIONS,
    health::OPERATIONS,
];

static TABLE: LazyLock<Vec<&'static Operation>> = LazyLock::new(|| FEATURES.iter().copied().flatten().collect());

/// Every operation.
pub(super) fn all() -> impl Iterator<Item = &'static Operation> {
    TABLE.iter().copied()
}

/// Adds the operations that the gateway itself carries out.
pub(super) fn add(state: &GatewayState, router: axum::Router<GatewayState>) -> axum::Router<GatewayState> {
    let mut paths: BTreeMap<&'static str, MethodRouter<GatewayState>> = BTreeMap::new();
    for operation in all().filter(|operation| operation.access != Access::Later) {
        let methods = (operation.handler)(operation.verb.filter());
        let methods = if operation.is_paged() { methods.route_layer(from_fn(link_next)) } else { methods };
        let methods = match operation.access {
            Access::Open => methods,
            Access::Anyone => limited_by_address(state, operation, methods),
            _ => limited(state, operation, methods),
        };
        let path = paths.entry(operation.path).or_default();
        *path = std::mem::take(path).merge(methods);
    }
    paths.into_iter().fold(router, |router, (path, methods)| {
        let methods = closed(path, methods);
        if assets::resumable::has(path) {
            // A service selects its handler after the edge has run, so the edge can override the method.
            return router.route_service(path, methods.with_state::<()>(state.clone()));
        }
        router.route(path, methods)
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
