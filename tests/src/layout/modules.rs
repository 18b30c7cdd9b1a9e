//! Allowed dependencies between the modules of the node's layered crates.
//!
//! Owns: which modules each module may import.
//! Must not know: the rules between crates.
//! Invariants: a module imports only modules that are listed before it; tests may import any.

use super::{Breach, Source, breach, code_of, is_test_file};

/// The modules of a crate, lowest first, each with the modules that it may import.
pub type Layers = &'static [(&'static str, &'static [&'static str])];

/// The source directory and the layers of each crate that has layers.
pub const LAYERS: [(&str, Layers); 3] = [("node/base/src/", BASE), ("node/service/src/", SERVICE), ("node/src/", NODE)];

const BASE: Layers = &[
    ("files", &[]),
    ("variables", &[]),
    ("metric_names", &[]),
    ("features", &[]),
    ("readiness", &["features"]),
    ("config", &["files", "features"]),
    ("tls", &["files", "config"]),
    ("auth", &["files"]),
    ("api", &["auth"]),
    ("operator_api", &["api"]),
    ("settings", &["features", "config", "auth", "operator_api"]),
    ("rpc", &["readiness"]),
    ("traces", &["metric_names", "config", "api"]),
];

const SERVICE: Layers = &[
    ("objects", &[]),
    ("store_check", &["objects"]),
    ("media::pictures", &[]),
    ("media", &["objects", "media::pictures"]),
    ("backup", &["objects", "media"]),
    ("notify::outbound", &[]),
    ("notify::jwt", &[]),
    ("notify::mail", &["notify::outbound", "notify::jwt"]),
    ("notify::push", &["notify::outbound", "notify::jwt"]),
    ("audit", &[]),
    ("access::revocations", &[]),
    ("access::rates", &[]),
    ("access::bearers", &["access::revocations", "access::rates"]),
    ("access", &[]),
    ("accounts", &["notify::mail"]),
    ("notify::account_mail", &["notify::mail", "accounts"]),
    ("notify::factor_mail", &["notify::mail", "notify::account_mail"]),
    ("notify::invite_mail", &["notify::mail", "notify::account_mail", "accounts"]),
    ("notify::wake", &["notify::push", "notify::account_mail"]),
    ("notify::webhooks", &["notify::outbound", "notify::mail", "notify::account_mail"]),
    ("notify", &[]),
    (
        "use_cases",
        &[
            "media::pictures",
            "media",
            "access::revocations",
            "access::rates",
            "accounts",
            "notify::outbound",
            "notify::webhooks",
        ],
    ),
];

const NODE: Layers = &[("control", &[]), ("jobs", &[]), ("boot", &["control", "jobs"])];

/// A source imports only the modules that its layer allows.
#[must_use]
pub fn edges(source: &Source) -> Vec<Breach> {
    let found = LAYERS.iter().find_map(|(directory, layers)| Some((source.path.strip_prefix(directory)?, *layers)));
    let Some((inner, layers)) = found.filter(|_| source.is_rust() && !is_test_file(&source.path)) else {
        return Vec::new();
    };
    if inner == "lib.rs" {
        return Vec::new();
    }
    let path = inner.trim_end_matches(".rs").trim_end_matches("/mod").replace('/', "::");
    let Some((own, allowed)) = layer_of(layers, &path) else {
        return vec![breach(source, format!("{path} has no place among the crate's modules"))];
    };
    let code = code_of(&source.text);
    let mut imported: Vec<&str> =
        crate_paths(&code).iter().filter_map(|path| layer_of(layers, path)).map(|(name, _)| name).collect();
    imported.sort_unstable();
    imported.dedup();
    let mut breaches: Vec<Breach> = imported
        .into_iter()
        .filter(|name| *name != own && !allowed.contains(name))
        .map(|name| breach(source, format!("{own} names {name}, and may not")))
        .collect();
    // A path that leaves the layer through `super` would escape the check above.
    let depth = path.split("::").count() - own.split("::").count() + 1;
    if code.contains(&"super::".repeat(depth)) {
        breaches.push(breach(source, "leaves its layer through `super`; use `crate`".to_owned()));
    }
    breaches
}

/// The innermost layer that contains a module path.
fn layer_of(layers: Layers, path: &str) -> Option<(&'static str, &'static [&'static str])> {
    let contains = |name: &str| path.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"));
    layers.iter().copied().filter(|(name, _)| contains(name)).max_by_key(|(name, _)| name.len())
}

/// Every path after `crate::`, with groups such as `crate::{auth, config::Config}` expanded.
fn crate_paths(code: &str) -> Vec<String> {
    code.match_indices("crate::").flat_map(|(at, root)| expand(&code[at + root.len()..])).collect()
}

/// The paths of the use tree that `text` begins with.
fn expand(text: &str) -> Vec<String> {
    let end = text.find(|c: char| !(c.is_alphanumeric() || c == '_' || c == ':')).unwrap_or(text.len());
    let (prefix, rest) = text.split_at(end);
    let Some(group) = rest.strip_prefix('{') else { return vec![prefix.to_owned()] };
    members(group).flat_map(expand).map(|path| format!("{prefix}{path}")).collect()
}

/// The members of a group; `group` is the text after its opening brace.
fn members(group: &str) -> impl Iterator<Item = &str> {
    let mut depth = 1;
    let inner = group.find(move |c: char| {
        depth += i32::from(c == '{') - i32::from(c == '}');
        depth == 0
    });
    let mut depth = 0;
    let parts = group[..inner.unwrap_or(group.len())].split(move |c: char| {
        depth += i32::from(c == '{') - i32::from(c == '}');
        c == ',' && depth == 0
    });
    parts.map(str::trim_start).filter(|member| !member.is_empty())
}
