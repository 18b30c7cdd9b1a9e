//! Compatibility of log filters with the module paths of earlier releases.
//!
//! Owns: the tables of modules that have moved, and extending a filter so that it selects the same lines as before.
//! Must not know: how a filter is applied.

/// Modules that write log lines, each with its old and its new path. A more specific entry follows the entry that contains it.
type Moves = &'static [(&'static str, &'static str)];

/// The modules that moved when the node was divided into crates.
const INTO_CRATES: Moves = &[
    ("messenger_node::accounts", "messenger_service::accounts"),
    ("messenger_node::admin", "messenger_admin"),
    ("messenger_node::api", "messenger_base::api"),
    ("messenger_node::audit", "messenger_service::audit"),
    ("messenger_node::auth", "messenger_base::auth"),
    ("messenger_node::bearers", "messenger_service::access::bearers"),
    ("messenger_node::boot::backups", "messenger_node::control::backups"),
    ("messenger_node::boot::leaders", "messenger_node::control::leaders"),
    ("messenger_node::boot::moves", "messenger_node::control::moves"),
    ("messenger_node::boot::pushes", "messenger_service::notify::wake"),
    ("messenger_node::boot::sessions", "messenger_node::control::sessions"),
    ("messenger_node::gateway", "messenger_gateway"),
    ("messenger_node::gateway::accounts", "messenger_gateway::routes::accounts"),
    ("messenger_node::gateway::edge", "messenger_gateway::middleware::edge"),
    ("messenger_node::gateway::exports", "messenger_gateway::routes::exports"),
    ("messenger_node::gateway::serve", "messenger_gateway::server"),
    ("messenger_node::mail", "messenger_service::notify::mail"),
    ("messenger_node::media", "messenger_service::media"),
    ("messenger_node::pictures", "messenger_service::media::pictures"),
    ("messenger_node::readiness", "messenger_base::readiness"),
    ("messenger_node::realtime", "messenger_realtime"),
    ("messenger_node::revocations", "messenger_service::access::revocations"),
    ("messenger_node::rpc", "messenger_base::rpc"),
    ("messenger_node::service", "messenger_service::use_cases"),
    ("messenger_node::traces", "messenger_base::traces"),
];

/// The modules that moved later, into feature folders.
const INTO_FEATURES: Moves = &[
    ("messenger_gateway::routes::exports", "messenger_gateway::routes::users::exports"),
    ("messenger_gateway::routes::oauth", "messenger_gateway::routes::integrations::oauth"),
    ("messenger_service::audit", "messenger_service::moderation::audit"),
    ("messenger_service::media", "messenger_service::files::media"),
    ("messenger_service::notify", "messenger_service::notifications"),
    ("messenger_service::notify::webhooks", "messenger_service::integrations::webhooks"),
    ("messenger_service::use_cases::accounts", "messenger_service::accounts::flows"),
    ("messenger_service::use_cases::assets", "messenger_service::files::assets"),
    ("messenger_service::use_cases::channels", "messenger_service::channels"),
    ("messenger_service::use_cases::credentials", "messenger_service::accounts::credentials"),
    ("messenger_service::use_cases::profiles", "messenger_service::users::profiles"),
    ("messenger_service::use_cases::send_hook", "messenger_service::integrations::send_hook"),
    ("messenger_service::use_cases::webhooks", "messenger_service::integrations::webhooks::management"),
];

/// Returns `filter` with a directive for the current path of every moved module that one of its directives names or contains.
pub(super) fn with_current_paths(filter: &str) -> String {
    with_new_paths(&with_new_paths(filter, INTO_CRATES), INTO_FEATURES)
}

fn with_new_paths(filter: &str, moves: Moves) -> String {
    let mut directives: Vec<(&str, &str)> = filter
        .split(',')
        .map(|directive| directive.split_at(directive.find(['[', '=']).unwrap_or(directive.len())))
        .collect();
    // Of two directives for the same target the later one wins, so the more specific source must come later.
    directives.sort_by_key(|(target, _)| target.len());
    let mut extended = Vec::new();
    for (target, rest) in directives.into_iter().filter(|(target, _)| target.starts_with("messenger_")) {
        let named = moves.iter().rev().find_map(|(old, new)| {
            let inner = target.strip_prefix(old).filter(|inner| inner.starts_with("::"))?;
            Some(format!("{new}{inner}{rest}"))
        });
        let contained = moves.iter().filter(|(old, _)| old.starts_with(target));
        extended.extend(named.into_iter().chain(contained.map(|(_, new)| format!("{new}{rest}"))));
    }
    // Directives that the operator wrote come last, and so win over those added here.
    extended.push(filter.to_owned());
    extended.join(",")
}
