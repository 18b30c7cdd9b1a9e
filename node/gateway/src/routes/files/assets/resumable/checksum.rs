//! Checksum of what one request brings, as tus has it.
//!
//! Owns: the header `Upload-Checksum`, and the hashes that it may name.
//! Must not know: what is checked.

use axum::http::HeaderMap;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use messenger_base::api::error::ApiError;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_service::files::assets::Check;
use sha1::Sha1;
use sha2::Sha256;
use sha2::digest::DynDigest;

pub(super) const ALGORITHMS: &str = "sha1,sha256";
const UPLOAD_CHECKSUM: &str = "upload-checksum";

/// What a body's hash must be.
pub(super) struct Checksum {
    hash: Box<dyn DynDigest + Send>,
    wanted: Vec<u8>,
}

impl Checksum {
    /// That of a request, if it has one.
    pub(super) fn of(headers: &HeaderMap) -> Result<Option<Self>, ApiError> {
        let Some(value) = headers.get(UPLOAD_CHECKSUM) else { return Ok(None) };
        let complain = |complaint: &'static str| ApiError::field("Upload-Checksum", complaint);
        let value = value.to_str().map_err(|_| complain("must be ASCII text"))?;
        let (algorithm, wanted) = value
            .trim()
            .split_once(' ')
            .ok_or_else(|| complain("must be an algorithm name and a hash, separated by a space"))?;
        let hash: Box<dyn DynDigest + Send> = match algorithm {
            "sha1" => Box::<Sha1>::default(),
            "sha256" => Box::<Sha256>::default(),
            _ => return Err(complain("must use sha1 or sha256")),
        };
        let wanted = STANDARD.decode(wanted.trim()).ok().filter(|wanted| wanted.len() == hash.output_size());
        Ok(Some(Self { hash, wanted: wanted.ok_or_else(|| complain("must contain a base64-encoded hash"))? }))
    }
}

impl Check for Checksum {
    fn look(&mut self, bytes: &[u8]) {
        self.hash.update(bytes);
    }

    fn passed(self) -> Result<(), Refusal> {
        if *self.hash.finalize() == *self.wanted {
            return Ok(());
        }
        Err(Refusal::new(ErrorCode::ChecksumMismatch, "The body does not match the checksum. Send it again."))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::HeaderValue;

    fn checked(header: &str, bytes: &[u8]) -> Option<bool> {
        let headers =
            HeaderMap::from_iter([(UPLOAD_CHECKSUM.parse().unwrap(), HeaderValue::from_str(header).unwrap())]);
        let mut checksum = Checksum::of(&headers).ok()??;
        checksum.look(&bytes[..1]);
        checksum.look(&bytes[1..]);
        Some(checksum.passed().is_ok())
    }

    #[test]
    fn a_checksum_is_of_all_bytes() {
        assert_eq!(checked("sha1 qvTGHdzF6KLavt4PO0gs2a6pQ00=", b"hello"), Some(true));
        assert_eq!(checked("sha1 qvTGHdzF6KLavt4PO0gs2a6pQ00=", b"hullo"), Some(false));
        assert_eq!(checked("sha256 LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=", b"hello"), Some(true));
        for bad in
            ["md5 XUFAKrxLKna5cZ2REBfFkg==", "sha1", "sha1 x", "sha1 LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ="]
        {
            assert_eq!(checked(bad, b"hello"), None, "{bad}");
        }
    }
}
