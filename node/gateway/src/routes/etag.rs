//! Entity tags, `If-Match` and `If-None-Match` (RFC 9110, sections 8.8.3 and 13.1).
//!
//! Owns: the tag of a response, whether a request's `If-None-Match` lists it, and the precondition in its `If-Match`.
//! Must not know: what is answered, or to whom.
//! Invariants: the tag is a digest of the whole body, so it changes whenever the body does, and with the viewer whenever
//! viewers see different things; every node gives one body one tag. It is weak, as a body may go out in several
//! encodings. A field that is not as the RFC says matches nothing: the client is then sent the body.
//! The tag of an editable resource ends with the digest of its editable fields, and `If-Match` compares only that part. Unlike in
//! the RFC, it therefore accepts a weak tag.

use super::operation::{Parameter, parameter};
use axum::http::{HeaderMap, HeaderValue, header};
use messenger_proto::precondition::Precondition;
use sha2::{Digest, Sha256};

/// Bytes of the digest that are kept.
const DIGEST: usize = 16;

/// The headers of an operation that accepts a precondition.
pub(crate) const IF_MATCH: &[Parameter] = &[parameter::<String>(
    "If-Match",
    "The `ETag` of the resource as you read it. If a field that this operation can change has changed since, the request \
     fails with 412 and has no effect.",
)];

/// A weak entity tag, `W/"…"`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct EntityTag(String);

impl EntityTag {
    /// The tag of a body.
    pub(crate) fn of(body: &[u8]) -> Self {
        let digest = Sha256::digest(body);
        let kept = digest.iter().take(DIGEST).fold(0, |kept: u128, byte| kept << 8 | u128::from(*byte));
        Self(format!("{kept:032x}"))
    }

    /// Appends the digest of the resource's editable fields.
    pub(crate) fn editable(self, digest: u64) -> Self {
        Self(format!("{}.{digest:016x}", self.0))
    }

    /// The value of an `ETag` header.
    pub(crate) fn header(&self) -> Option<HeaderValue> {
        HeaderValue::from_str(&format!("W/\"{}\"", self.0)).ok()
    }

    /// Whether a request's `If-None-Match` says that the client has what this is the tag of.
    pub(crate) fn is_held(&self, headers: &HeaderMap) -> bool {
        is_held(headers, &self.0)
    }
}

/// Whether a request's `If-None-Match` holds a tag with these characters between its quotes.
pub(crate) fn is_held(headers: &HeaderMap, opaque: &str) -> bool {
    let values = headers.get_all(header::IF_NONE_MATCH);
    let mut fields = values.iter().map(|value| TagList(value.as_bytes()));
    // A list may come in several fields; `*` stands alone, and means whatever there is.
    fields.any(|field| field.holds(opaque.as_bytes()))
}

/// The precondition in a request's `If-Match`. `*` is none, because an update never creates its resource.
pub(crate) fn if_match(headers: &HeaderMap) -> Option<Precondition> {
    let fields: Vec<TagList<'_>> = headers.get_all(header::IF_MATCH).iter().map(|it| TagList(it.as_bytes())).collect();
    if fields.is_empty() || fields.iter().any(TagList::is_any) {
        return None;
    }
    let tags = fields.iter().filter_map(TagList::tags).flatten();
    Some(Precondition { digests: tags.filter_map(editable_digest).collect() })
}

/// The digest that [`EntityTag::editable`] appended. A proxy that compresses the response may have added a suffix.
fn editable_digest(tag: &[u8]) -> Option<u64> {
    let (_, digest) = str::from_utf8(tag).ok()?.split_once('.')?;
    u64::from_str_radix(digest.get(..16)?, 16).ok()
}

/// One `If-Match` or `If-None-Match` field.
struct TagList<'a>(&'a [u8]);

impl<'a> TagList<'a> {
    fn is_any(&self) -> bool {
        self.0.trim_ascii() == b"*"
    }

    /// Whether one of its tags has these characters between its quotes, which is the weak comparison.
    fn holds(&self, opaque: &[u8]) -> bool {
        self.is_any() || self.tags().is_some_and(|tags| tags.into_iter().any(|tag| tag == opaque))
    }

    /// The characters between the quotes of each tag, or `None` if the field is malformed.
    fn tags(&self) -> Option<Vec<&'a [u8]>> {
        let (mut rest, mut tags) = (self.0, Vec::new());
        loop {
            rest = rest.trim_ascii_start();
            match rest.split_first() {
                None => return Some(tags),
                // Empty members of a list are skipped.
                Some((b',', after)) => rest = after,
                Some(_) => {
                    let (tag, after) = take_tag(rest)?;
                    tags.push(tag);
                    rest = after.trim_ascii_start();
                    if !matches!(rest.first(), None | Some(b',')) {
                        return None;
                    }
                }
            }
        }
    }
}

/// Takes `"…"` or `W/"…"` off the front: what is between the quotes, and what follows them.
fn take_tag(text: &[u8]) -> Option<(&[u8], &[u8])> {
    let quoted = text.strip_prefix(b"W/").unwrap_or(text).strip_prefix(b"\"")?;
    let end = quoted.iter().position(|byte| *byte == b'"')?;
    let (tag, after) = quoted.split_at_checked(end)?;
    let is_tag = tag.iter().all(|byte| matches!(byte, 0x21 | 0x23..=0x7e | 0x80..));
    is_tag.then_some((tag, after.get(1..)?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn holds(field: &str, opaque: &str) -> bool {
        TagList(field.as_bytes()).holds(opaque.as_bytes())
    }

    #[test]
    fn a_tag_is_found_in_any_list_that_holds_it() {
        for field in ["\"a\"", "W/\"a\"", " \"a\" ", "\"x\", W/\"a\"", "\"a,b\",\"a\"", ",, \"a\" ,", "*", " * "] {
            assert!(holds(field, "a"), "{field}");
        }
        assert!(holds("\"a,b\"", "a,b") && holds("\"\"", ""));
        let broken =
            ["a", "\"a", "a\"", "\"b\"", "w/\"a\"", "\"a\" \"b\"", "\"a\"x", "*, \"a\"", "W/a", "\"a\", b", "\"a b\""];
        for field in broken.into_iter().chain(["", ","]) {
            assert!(!holds(field, "a"), "{field}");
        }
    }

    #[test]
    fn several_fields_are_one_list() {
        let tag = EntityTag::of(b"body");
        let mut headers = HeaderMap::new();
        assert!(!tag.is_held(&headers));
        headers.append(header::IF_NONE_MATCH, HeaderValue::from_static("\"x\""));
        assert!(!tag.is_held(&headers));
        headers.append(header::IF_NONE_MATCH, tag.header().unwrap());
        assert!(tag.is_held(&headers));
    }

    #[test]
    fn if_match_yields_the_digests_of_its_tags() {
        let digests = |fields: &[&str]| {
            let mut headers = HeaderMap::new();
            for field in fields {
                headers.append(header::IF_MATCH, HeaderValue::from_str(field).unwrap());
            }
            if_match(&headers).map(|precondition| precondition.digests)
        };
        let tag = EntityTag::of(b"body").editable(7).header().unwrap();
        let tag = tag.to_str().unwrap();
        assert_eq!(digests(&[tag, "\"x\", \"a.00000000000000ff-gzip\""]), Some(vec![7, 255]));
        assert_eq!((digests(&[]), digests(&["*"])), (None, None));
        for unknown in ["", "\"x\"", "\"a.7\"", tag.trim_end_matches('"')] {
            assert_eq!(digests(&[unknown]), Some(Vec::new()), "{unknown}");
        }
    }

    fn tag() -> impl Strategy<Value = String> {
        "[!#-~]{0,20}"
    }

    proptest! {
        #[test]
        fn a_list_holds_its_tags_and_no_others(
            tags in proptest::collection::vec((tag(), any::<bool>(), " {0,2}"), 0..6),
            other in tag(),
        ) {
            let written = tags.iter().map(|(tag, weak, space)| {
                format!("{space}{}\"{tag}\"{space}", if *weak { "W/" } else { "" })
            });
            let field = written.collect::<Vec<_>>().join(",");
            for (tag, ..) in &tags {
                prop_assert!(holds(&field, tag));
            }
            prop_assert_eq!(holds(&field, &other), tags.iter().any(|(tag, ..)| *tag == other));
        }

        #[test]
        fn any_bytes_get_an_answer(field in proptest::collection::vec(any::<u8>(), 0..60)) {
            let _ = TagList(&field).holds(b"a");
        }

        #[test]
        fn bodies_have_one_tag_each(body in proptest::collection::vec(any::<u8>(), 1..100), at in any::<usize>()) {
            let mut other = body.clone();
            other[at % body.len()] ^= 1;
            prop_assert_eq!(EntityTag::of(&body), EntityTag::of(&body));
            prop_assert_ne!(EntityTag::of(&body), EntityTag::of(&other));
            let mut headers = HeaderMap::new();
            headers.insert(header::IF_NONE_MATCH, EntityTag::of(&body).header().unwrap());
            prop_assert!(EntityTag::of(&body).is_held(&headers) && !EntityTag::of(&other).is_held(&headers));
        }
    }
}
