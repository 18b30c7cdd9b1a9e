//! Operators' web console.
//!
//! Owns: its files and what browsers are told of them, and the overview that it shows.
//! Must not know: how nodes count.
//! Invariants: the page needs nothing from outside the node, works below any path of a proxy, and its policy lets nothing else
//! in: no script, style or form but its own, in no frame; texts become text, never markup; a credential is in a header, never
//! in a URL.

mod live;
mod overview_cache;
mod troubles;

pub(super) use overview_cache::OverviewCache;

use super::routes::Route;
use axum::Router;
use axum::extract::State;
use axum::http::{HeaderName, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use messenger_base::auth::Role;
use messenger_gateway::routing::get;
use std::sync::Arc;

pub(super) const ROUTES: &[Route] =
    &[Route { path: "/v1/cluster/overview", methods: || get(overview), role: Role::Watch, recorded: false }];

/// What a browser may do with the page.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri \
                      'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

const JAVASCRIPT: &str = "text/javascript; charset=utf-8";

/// The files: path, type, content.
const FILES: [(&str, &str, &str); 11] = [
    ("/", "text/html; charset=utf-8", include_str!("page.html")),
    ("/console/style.css", "text/css; charset=utf-8", concat!(include_str!("tokens.css"), include_str!("style.css"))),
    ("/console/icon.svg", "image/svg+xml", include_str!("icon.svg")),
    ("/console/main.js", JAVASCRIPT, include_str!("main.js")),
    ("/console/view.js", JAVASCRIPT, include_str!("view.js")),
    ("/console/restore.js", JAVASCRIPT, include_str!("restore.js")),
    ("/console/ring.js", JAVASCRIPT, include_str!("ring.js")),
    ("/console/words.js", JAVASCRIPT, include_str!("words.js")),
    ("/console/dom.js", JAVASCRIPT, include_str!("dom.js")),
    ("/console/webhooks.js", JAVASCRIPT, include_str!("webhooks.js")),
    ("/console/webhook_view.js", JAVASCRIPT, include_str!("webhook_view.js")),
];

/// The files' routes. They say nothing of the cluster, so anybody may have them.
pub(super) fn files<S: Clone + Send + Sync + 'static>() -> Router<S> {
    FILES.into_iter().fold(Router::new(), |routes, (path, kind, content)| {
        routes.route(path, get(move || std::future::ready(file(kind, content))))
    })
}

fn file(kind: &'static str, content: &'static str) -> Response {
    let headers: [(HeaderName, &'static str); 7] = [
        (header::CONTENT_TYPE, kind),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        // A node of another version has other files.
        (header::CACHE_CONTROL, "no-cache"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
        (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
    ];
    (headers.map(|(name, value)| (name, HeaderValue::from_static(value))), content).into_response()
}

/// `GET /v1/cluster/overview`
async fn overview(State(cache): State<Arc<OverviewCache>>) -> Response {
    ([(header::CONTENT_TYPE, "application/json"), (header::CACHE_CONTROL, "no-store")], cache.look().await)
        .into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_ask_nobody_else_and_need_nothing_that_the_policy_forbids() {
        for (path, _, content) in FILES {
            // Names of XML are none that anybody is asked for.
            let content = content.replace("http://www.w3.org/2000/svg", "");
            for foreign in ["http://", "https://", "@import", "url("] {
                assert!(!content.contains(foreign), "{path} has {foreign}");
            }
            // What takes text for markup or code.
            for sink in [
                "innerHTML",
                "outerHTML",
                "insertAdjacent",
                "document.write",
                "eval(",
                "new Function",
                "srcdoc",
                "DOMParser",
            ] {
                assert!(!content.contains(sink), "{path} has {sink}");
            }
        }
        let page = FILES[0].2;
        let handler = |word: &str| word.starts_with("on") && word.contains('=');
        assert!(!page.contains("<style") && !page.contains(" style=") && !page.split_whitespace().any(handler));
        assert!(page.matches("<script").count() == page.matches("<script type=\"module\" src=\"").count());
    }

    #[test]
    fn the_page_works_below_any_path_of_a_proxy() {
        for (path, _, content) in FILES {
            let asks = |text: &str| text.starts_with('/') && text[1..].starts_with(|c: char| c.is_ascii_alphanumeric());
            let asked = content.split(['"', '\'', '`']).find(|text| asks(text));
            assert_eq!(asked, None, "{path} asks the site's root");
            let directory = &path[..=path.rfind('/').unwrap()];
            let named = ["src=\"", "href=\"", "from \"./"].map(|before| content.split(before).skip(1));
            for name in named.into_iter().flatten().map(|rest| rest.split('"').next().unwrap()) {
                assert!(FILES.iter().any(|(known, ..)| *known == format!("{directory}{name}")), "{path}: {name}");
            }
        }
    }

    #[test]
    fn the_webhook_form_offers_every_payload_version() {
        let versions: Vec<_> = messenger_proto::webhook::PayloadVersion::ALL.iter().map(|it| it.as_str()).collect();
        assert!(include_str!("webhook_view.js").contains(&format!("const VERSIONS = {versions:?};")));
    }

    #[test]
    fn browsers_are_told_to_take_nothing_from_elsewhere() {
        let response = file(JAVASCRIPT, "");
        let policy = response.headers()[header::CONTENT_SECURITY_POLICY].to_str().unwrap();
        assert!(policy.starts_with("default-src 'none'") && !policy.contains("unsafe") && !policy.contains('*'));
        assert_eq!(response.headers()[header::X_CONTENT_TYPE_OPTIONS], "nosniff");
    }
}
