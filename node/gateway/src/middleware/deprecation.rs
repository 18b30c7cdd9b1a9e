//! Deprecated operations.
//!
//! Owns: the table of deprecated operations, the rules for its entries, and the headers and metric that follow from them.
//! Must not know: what an operation does.
//! Invariants: every response of a deprecated operation has the headers, including errors; an empty table costs nothing.

use crate::routes;
use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderName, HeaderValue, Method, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use messenger_base::api::time;
use messenger_base::metric_names as names;
use messenger_proto::ids::Millis;
use metrics::{Counter, counter};
use std::sync::Arc;

/// The deprecated operations. `docs/apps/api-lifecycle.md` explains how to add one.
pub(crate) const DEPRECATIONS: &[Deprecation] = &[];

/// The plan to remove an operation. Dates are `YYYY-MM-DD`, and mean midnight UTC.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Deprecation {
    /// The operation's id.
    pub(crate) operation: &'static str,
    /// The date of the release that announces the deprecation.
    pub(crate) since: &'static str,
    /// The date from which a release may remove the operation: at least six months after `since`.
    pub(crate) sunset: &'static str,
    /// The URL of the migration guide.
    pub(crate) guide: &'static str,
}

impl Deprecation {
    /// The response headers, or `None` if a date or the URL is malformed.
    fn headers(&self) -> Option<[(HeaderName, HeaderValue); 3]> {
        let (since, sunset) = (midnight(self.since)?, midnight(self.sunset)?);
        let link = format!("<{}>; rel=\"deprecation\"; type=\"text/html\"", self.guide);
        Some([
            (HeaderName::from_static("deprecation"), format!("@{}", since.0 / 1000).try_into().ok()?),
            (HeaderName::from_static("sunset"), time::http_date(sunset).try_into().ok()?),
            (header::LINK, link.try_into().ok()?),
        ])
    }
}

fn midnight(date: &str) -> Option<Millis> {
    time::parse(&format!("{date}T00:00:00Z"))
}

/// An entry of the table, prepared for serving.
struct Notice {
    method: &'static str,
    path: &'static str,
    headers: [(HeaderName, HeaderValue); 3],
    requests: Counter,
}

/// Adds the headers to the responses of the operations in `table`, and counts their requests.
pub(crate) fn announce(router: axum::Router, table: &[Deprecation]) -> axum::Router {
    // A test rejects a table with an entry that this would skip.
    let notices = table.iter().filter_map(|entry| {
        let operation = routes::all().find(|operation| operation.id == entry.operation)?;
        let requests = counter!(names::DEPRECATED_REQUESTS, names::OPERATION => entry.operation);
        Some(Notice { method: operation.verb.as_str(), path: operation.path, headers: entry.headers()?, requests })
    });
    let notices: Arc<[Notice]> = notices.collect();
    if notices.is_empty() { router } else { router.layer(from_fn_with_state(notices, add_headers)) }
}

async fn add_headers(State(notices): State<Arc<[Notice]>>, request: Request, next: Next) -> Response {
    let method = if request.method() == Method::HEAD { "GET" } else { request.method().as_str() };
    let path = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    let notice = notices.iter().find(|notice| notice.method == method && Some(notice.path) == path);
    let mut response = next.run(request).await;
    if let Some(notice) = notice {
        notice.requests.increment(1);
        for (name, value) in &notice.headers {
            response.headers_mut().append(name, value.clone());
        }
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether `sunset` is at least six calendar months after `since`. Both are valid dates.
    fn gives_six_months(since: &str, sunset: &str) -> bool {
        let month_and_day = |date: &str| {
            let parts: Vec<u32> = date.split('-').map(|part| part.parse().unwrap()).collect();
            (parts[0] * 12 + parts[1], parts[2])
        };
        let (month, day) = month_and_day(since);
        month_and_day(sunset) >= (month + 6, day)
    }

    fn problems(table: &[Deprecation]) -> Vec<(&'static str, &'static str)> {
        let problem = |entry: &Deprecation| {
            let is_date = |date: &str| date.len() == "YYYY-MM-DD".len() && midnight(date).is_some();
            let is_url_byte = |byte: u8| byte.is_ascii_graphic() && !b"<>\"".contains(&byte);
            let is_url = entry.guide.starts_with("https://") || entry.guide.starts_with('/');
            if !routes::all().any(|operation| operation.id == entry.operation) {
                Some("no such operation")
            } else if table.iter().filter(|other| other.operation == entry.operation).count() > 1 {
                Some("listed twice")
            } else if !is_date(entry.since) || !is_date(entry.sunset) {
                Some("dates must be YYYY-MM-DD")
            } else if !is_url || !entry.guide.bytes().all(is_url_byte) {
                Some("the guide must be a URL")
            } else {
                (!gives_six_months(entry.since, entry.sunset)).then_some("the sunset must be at least six months later")
            }
        };
        table.iter().filter_map(|entry| Some((entry.operation, problem(entry)?))).collect()
    }

    #[test]
    fn every_deprecation_is_valid_and_gives_six_months_of_notice() {
        assert_eq!(problems(DEPRECATIONS), []);
    }

    #[test]
    fn the_check_rejects_each_kind_of_invalid_entry() {
        let valid = Deprecation { operation: "getContacts", since: "2027-08-15", sunset: "2028-02-15", guide: "/docs" };
        assert_eq!(problems(&[valid]), []);
        assert_eq!(problems(&[valid, valid]).len(), 2);
        for (entry, expected) in [
            (Deprecation { sunset: "2028-02-14", ..valid }, "six months"),
            (Deprecation { sunset: "2027-02-15", ..valid }, "six months"),
            (Deprecation { since: "2027-08-31", sunset: "2028-02-29", ..valid }, "six months"),
            (Deprecation { sunset: "2028-02-30", ..valid }, "dates"),
            (Deprecation { since: "20270815", ..valid }, "dates"),
            (Deprecation { operation: "unknown", ..valid }, "no such"),
            (Deprecation { guide: "https://example.com/a>b", ..valid }, "URL"),
        ] {
            assert!(matches!(problems(&[entry])[..], [(_, problem)] if problem.contains(expected)), "{entry:?}");
        }
    }
}
