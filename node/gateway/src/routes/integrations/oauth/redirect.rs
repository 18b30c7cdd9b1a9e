//! The way back to an app.
//!
//! Owns: an answer in the address that an app is answered at, and how a policy names that.
//! Must not know: which addresses an app may name, or what is answered.

use reqwest::Url;

/// An address with an answer in its query.
pub(super) fn with_answer(uri: &str, answer: &[(&str, &str)]) -> Option<Url> {
    let mut url = Url::parse(uri).ok()?;
    url.query_pairs_mut().extend_pairs(answer);
    Some(url)
}

/// How a content security policy names where a form's answer leads.
pub(super) fn source(uri: &str) -> String {
    let Ok(url) = Url::parse(uri) else { return String::new() };
    match url.host_str() {
        // Policies know no IPv6 addresses.
        Some(host) if matches!(url.scheme(), "https" | "http") && !host.starts_with('[') => {
            url.origin().ascii_serialization()
        }
        _ => format!("{}:", url.scheme()),
    }
}

/// The scheme, host and port of a redirect URI, by which a user recognizes an app.
pub(super) fn shown(uri: &str) -> String {
    let Ok(url) = Url::parse(uri) else { return String::new() };
    let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
    url.host_str().map_or_else(|| source(uri), |host| format!("{}://{host}{port}", url.scheme()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_user_sees_the_host_of_every_redirect() {
        for place in ["https://[2001:db8::1]:8443", "vscode://some.extension", "https://app.example"] {
            assert_eq!(shown(&format!("{place}/back?a=1")), place);
        }
        assert_eq!(shown("com.example.app:/back"), "com.example.app:");
    }

    #[test]
    fn an_answer_stands_beside_what_the_address_has() {
        let url = |uri: &str| with_answer(uri, &[("code", "a&b"), ("state", "\u{e9} #")]).unwrap().to_string();
        assert_eq!(url("https://a.example/cb?x=1"), "https://a.example/cb?x=1&code=a%26b&state=%C3%A9+%23");
        assert_eq!(url("com.example.app:/cb"), "com.example.app:/cb?code=a%26b&state=%C3%A9+%23");
        assert_eq!(source("https://a.example:8443/cb"), "https://a.example:8443");
        assert_eq!([source("http://[::1]:1/"), source("com.example.app:/cb")], ["http:", "com.example.app:"]);
    }
}
