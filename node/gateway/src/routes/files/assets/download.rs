//! Download of a file, whole or a range of it.
//!
//! Owns: the headers of a file, and which bytes a `Range` means (RFC 9110, section 14).
//! Must not know: who may have it.
//! Invariants: a browser neither guesses what a file is nor runs anything in it.

use crate::GatewayState;
use crate::parse::extract::{AssetPath, Caller};
use crate::routes::etag::is_held;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_proto::asset::{Asset, KeptAsset, Processing};
use messenger_proto::error::ErrorCode;
use messenger_proto::file_name;
use messenger_service::files::assets;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use std::fmt::Write;
use std::future;
use std::ops::Range;

/// Types that a browser shows by itself, and which run nothing.
const SHOWN: [&str; 12] = [
    "image/png",
    "image/jpeg",
    "image/gif",
    "image/webp",
    "image/avif",
    "audio/mpeg",
    "audio/ogg",
    "audio/mp4",
    "audio/m4a",
    "video/mp4",
    "video/webm",
    "video/quicktime",
];

/// What a request wants of a body.
#[derive(Debug, PartialEq, Eq)]
enum Wanted {
    Whole,
    Part(Range<u64>),
    /// There are no such bytes.
    Nothing,
}

/// What a `Range` means for so many bytes. Of several ranges none is taken, as the RFC allows; nor is one that is none.
fn wanted(range: &str, size: u64) -> Wanted {
    let Some(range) = range.trim().strip_prefix("bytes=").filter(|range| !range.contains(',')) else {
        return Wanted::Whole;
    };
    let number =
        |text: &str| text.bytes().all(|byte| byte.is_ascii_digit()).then(|| text.parse::<u64>().ok()).flatten();
    let (first, last) = range.trim().split_once('-').unwrap_or(("x", "x"));
    let range = match (first.trim(), last.trim()) {
        ("", last) => match number(last) {
            Some(0) => return Wanted::Nothing,
            Some(count) => size.saturating_sub(count)..size,
            None => return Wanted::Whole,
        },
        (first, "") => match number(first) {
            Some(first) => first..size,
            None => return Wanted::Whole,
        },
        (first, last) => match (number(first), number(last)) {
            (Some(first), Some(last)) if first <= last => first..size.min(last.saturating_add(1)),
            _ => return Wanted::Whole,
        },
    };
    if range.start < range.end { Wanted::Part(range) } else { Wanted::Nothing }
}

/// `Content-Disposition` of a file: its name in plain letters, and as it is (RFC 6266).
fn disposition(asset: &Asset) -> String {
    let shown = SHOWN.contains(&asset.about.file_type.as_str());
    let mut value = String::from(if shown { "inline" } else { "attachment" });
    let Some(name) = asset.about.name.as_deref().filter(|_| !asset.about.encrypted) else { return value };
    // Names that an earlier release stored can contain hidden characters.
    let name = file_name::clean(name);
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || " -_.()".contains(letter);
    let plain: String = name.chars().map(|letter| if is_plain(letter) { letter } else { '_' }).collect();
    let _ = write!(value, "; filename=\"{plain}\"");
    if plain != name {
        const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');
        let _ = write!(value, "; filename*=UTF-8''{}", utf8_percent_encode(&name, ESCAPED));
    }
    value
}

/// `GET /v1/assets/{id}`
pub(super) async fn download(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: AssetPath,
    asked: HeaderMap,
) -> Result<Response, ApiError> {
    let file = assets::find_download(state.actor(&who), state.media()?, path.id()?).await?;
    send_file(&state, &who, &file, &asked).await
}

/// Responds with a file that the caller may download, or with the requested range of it.
pub(crate) async fn send_file(
    state: &GatewayState,
    who: &Identity,
    file: &KeptAsset,
    asked: &HeaderMap,
) -> Result<Response, ApiError> {
    let (media, asset) = (state.media()?, &file.asset);
    let digest = asset.sha256.as_deref().map(hex::encode).unwrap_or_default();
    let tag = format!("\"{digest}\"");
    let text = |name: &HeaderName| asked.get(name).and_then(|value| value.to_str().ok());
    let mut response = if is_held(asked, &digest) {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        let range = text(&header::RANGE).filter(|_| text(&header::IF_RANGE).is_none_or(|held| held == tag));
        let (status, range) = match range.map_or(Wanted::Whole, |range| wanted(range, asset.size)) {
            Wanted::Whole => (StatusCode::OK, 0..asset.size),
            Wanted::Part(range) => (StatusCode::PARTIAL_CONTENT, range),
            Wanted::Nothing => {
                let why = format!("The file is {} bytes long.", asset.size);
                let mut refused = ApiError::new(ErrorCode::RangeNotSatisfiable, why).into_response();
                insert(refused.headers_mut(), header::CONTENT_RANGE, &format!("bytes */{}", asset.size));
                return Ok(refused);
            }
        };
        let room = media.room_to_send(&who.user, range.end - range.start)?;
        let body = assets::read(state.actor(who), media, file, range.clone()).await?;
        // The room is taken until all is sent.
        let body = body.scan(room, |_, block| future::ready(Some(block)));
        let mut response = Response::new(Body::from_stream(body));
        *response.status_mut() = status;
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_LENGTH, HeaderValue::from(range.end - range.start));
        if status == StatusCode::PARTIAL_CONTENT {
            let range = format!("bytes {}-{}/{}", range.start, range.end - 1, asset.size);
            insert(headers, header::CONTENT_RANGE, &range);
        }
        insert(headers, header::CONTENT_TYPE, &asset.about.file_type);
        insert(headers, header::CONTENT_DISPOSITION, &disposition(asset));
        response
    };
    let headers = response.headers_mut();
    insert(headers, header::ETAG, &tag);
    let is_final = asset.processing != Some(Processing::Due);
    let kept = if is_final { "private, max-age=31536000, immutable" } else { "private, no-store" };
    for (name, value) in [
        (header::ACCEPT_RANGES, "bytes"),
        (header::CACHE_CONTROL, kept),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CONTENT_SECURITY_POLICY, "default-src 'none'; sandbox"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
    Ok(response)
}

fn insert(headers: &mut HeaderMap, name: HeaderName, value: &str) {
    if let Ok(value) = HeaderValue::from_str(value) {
        headers.insert(name, value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::asset::AssetAbout;
    use messenger_proto::ids::{Millis, UserId};
    use proptest::prelude::*;

    #[test]
    fn a_range_is_read_as_the_rfc_has_it() {
        for (range, part) in [
            ("bytes=0-0", 0..1),
            ("bytes=5-", 5..10),
            ("bytes=-3", 7..10),
            ("bytes= 2 - 99", 2..10),
            ("bytes=-99", 0..10),
        ] {
            assert_eq!(wanted(range, 10), Wanted::Part(part), "{range}");
        }
        for range in ["bytes=10-", "bytes=10-11", "bytes=-0"] {
            assert_eq!(wanted(range, 10), Wanted::Nothing, "{range}");
        }
        for range in ["bytes=3-2", "bytes=0-1,4-5", "items=0-1", "bytes=a-b", "bytes=", "bytes=+1-2", ""] {
            assert_eq!(wanted(range, 10), Wanted::Whole, "{range}");
        }
        assert_eq!(wanted("bytes=0-", 0), Wanted::Nothing);
    }

    proptest! {
        #[test]
        fn whatever_is_asked_is_within_the_file(range in "(bytes=)?[0-9, -]{0,9}", size in 0..40u64) {
            if let Wanted::Part(part) = wanted(&range, size) {
                prop_assert!(part.start < part.end && part.end <= size);
            }
        }
    }

    #[test]
    fn a_name_stands_in_a_header_in_any_script() {
        let of = |name: &str, file_type: &str| {
            let about = AssetAbout { name: Some(name.into()), file_type: file_type.into(), ..AssetAbout::default() };
            let owner = UserId::new("ann").unwrap();
            disposition(&Asset::begun(owner, about, 0, Millis(0)))
        };
        assert_eq!(of("a b.png", "image/png"), "inline; filename=\"a b.png\"");
        let named = of("é\"\r\n\u{202e}.html", "text/html");
        assert_eq!(named, "attachment; filename=\"__.html\"; filename*=UTF-8''%C3%A9%22.html");
        assert!(HeaderValue::from_str(&named).is_ok());
    }
}
