//! Download of a file, range by range.
//!
//! Owns: which ranges are asked for, and opening them.
//! Must not know: where the bytes go.
//! Invariants: nothing is written that was not in the file as it was sent, in its place; a download that does not get on ends.

use super::{CHUNK, FileCipher, MessageFile, TransferError};
use crate::call::Call;
use crate::error::ClientError;
use crate::rest::Rest;
use http::header::RANGE;
use http::{HeaderValue, Method};
use messenger_proto::asset::{ASSET_BYTES_MAX, AssetId};
use std::io::Write;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::task::spawn_blocking;

/// Chunks that are asked for at a time, where the connection takes them: 4 MiB.
const CHUNKS: u64 = 64;

impl Rest {
    /// Returns the size of an unencrypted file as the cluster stores it. The size in a message can be missing, or larger because the
    /// cluster has removed metadata, and [`Rest::download_file`] needs the stored size.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn stored_size(&self, file: AssetId) -> Result<u64, ClientError> {
        let first =
            Call::new(Method::GET, format!("/v1/assets/{file}")).header(RANGE, HeaderValue::from_static("bytes=0-0"));
        let answer = match self.call(first).await {
            // An empty file has no first byte.
            Err(ClientError::Refused(problem)) if problem.status == 416 => return Ok(0),
            answer => answer?,
        };
        let Some(range) = answer.header("content-range") else { return Ok(answer.body.len() as u64) };
        let size = range.rsplit('/').next().and_then(|size| size.parse().ok()).filter(|size| *size <= ASSET_BYTES_MAX);
        size.ok_or_else(|| ClientError::Protocol("the response has no valid Content-Range header".into()))
    }

    /// Downloads an attachment, decrypts it if it has a key, and writes it to `into`. `told` receives the number of
    /// bytes that have been written so far.
    ///
    /// # Errors
    /// Returns [`TransferError`] if a request, the decryption or a write fails. The data that was already written is
    /// the beginning of the file.
    pub async fn download_file(
        &self,
        file: &MessageFile,
        into: impl Write + Send + 'static,
        mut told: impl FnMut(u64),
    ) -> Result<(), TransferError> {
        let key: Option<[u8; 32]> = file.key[..].try_into().ok();
        let cipher = Arc::new(FileCipher::new(&key.unwrap_or_default(), file.size));
        let (rest, into) = (self.patient(), Arc::new(Mutex::new(into)));
        let (mut next, mut at_once) = (0, CHUNKS);
        // An empty file that the cluster can read has no range.
        let end = if key.is_none() && file.size == 0 { 0 } else { cipher.chunks() };
        while next < end {
            let chunks = next..end.min(next + at_once);
            let range =
                if key.is_some() { cipher.sealed_range(chunks.clone()) } else { cipher.opened_range(chunks.clone()) };
            let wanted = HeaderValue::from_str(&format!("bytes={}-{}", range.start, range.end - 1));
            let wanted = wanted.expect("digits are plain text");
            let answer = match rest
                .call(Call::new(Method::GET, format!("/v1/assets/{}", file.id)).header(RANGE, wanted))
                .await
            {
                Ok(answer) => answer,
                // Less of it may come in time.
                Err(error) if error.retryable() && at_once > 1 => {
                    at_once /= 4;
                    continue;
                }
                Err(error) => return Err(error.into()),
            };
            if answer.body.len() as u64 != range.end - range.start {
                return Err(
                    ClientError::Protocol("the server returned a different byte range than requested".into()).into()
                );
            }
            let (opening, writing) = (Arc::clone(&cipher), Arc::clone(&into));
            let written = spawn_blocking(move || {
                let bytes = if key.is_some() { opening.open(chunks.start, &answer.body)?.into() } else { answer.body };
                writing.lock().unwrap_or_else(PoisonError::into_inner).write_all(&bytes)?;
                Ok::<_, TransferError>(())
            });
            written.await.map_err(std::io::Error::other)??;
            next = end.min(next + at_once);
            told((next * CHUNK).min(file.size));
        }
        Ok(())
    }
}
