//! The zip archive of a compliance export, written while the client reads it.
//!
//! Owns: the checksum of each entry, and checking during the download that the caller is still an admin or a backend.
//! Must not know: what the entries contain.
//! Invariants: no bytes are sent on a check that is older than [`CHECK_EVERY`].

use super::content::Source;
use crate::routes::tenants::exports::check_backend;
use crate::routes::users::exports::stream::{Broken, Download};
use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::{self, BoxStream};
use messenger_archive::ZipStream;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_service::access::revocations::Decides;
use serde::Serialize;
use sha2::{Digest, Sha256};
use std::fmt::{Display, Write};
use std::time::Duration;
use tokio::time::Instant;

/// How often a download checks the caller's role and session.
const CHECK_EVERY: Duration = Duration::from_secs(2);
/// The number of bytes that are compressed before other tasks can run.
const SLICE: usize = 32 * 1024;

/// An entry that was written.
#[derive(Clone, Serialize)]
pub(super) struct Entry {
    pub(super) path: String,
    pub(super) bytes: u64,
    pub(super) sha256: String,
}

/// Aborts a download because of an error that no request causes.
pub(super) fn internal(error: impl Display) -> Broken {
    Refusal::new(ErrorCode::Internal, format!("cannot write the archive: {error}")).into()
}

/// The response, which accepts bytes only while the caller is authorized.
struct Guarded<'a> {
    out: Download,
    source: &'a Source,
    checked_at: Instant,
}

impl Guarded<'_> {
    async fn put(&mut self, bytes: &[u8]) -> Result<(), Broken> {
        if self.checked_at.elapsed() >= CHECK_EVERY {
            let Source { state, who, .. } = self.source;
            if who.user.is_backend() {
                check_backend(state, who).await?;
            } else {
                let accounts = state.accounts().map_err(|_| internal("accounts are disabled"))?;
                accounts.require_admin(&who.user).await?;
            }
            if !state.bearers().believes(who.signed_by)
                || state.revocations().check(who, Decides::Gateway).await.is_err()
            {
                return Err(Refusal::new(ErrorCode::Forbidden, "the session has ended or cannot be checked").into());
            }
            self.checked_at = Instant::now();
        }
        self.out.put(bytes).await
    }
}

/// An archive that is being sent.
pub(super) struct Archive<'a> {
    zip: ZipStream,
    out: Guarded<'a>,
    pub(super) entries: Vec<Entry>,
}

impl<'a> Archive<'a> {
    pub(super) fn new(out: Download, source: &'a Source) -> Self {
        let zip = ZipStream::new(i64::try_from(source.state.now().0 / 1_000).unwrap_or_default());
        Self { zip, out: Guarded { out, source, checked_at: Instant::now() }, entries: Vec::new() }
    }

    /// Adds an entry whose content is read while it is sent.
    pub(super) async fn add(
        &mut self,
        path: String,
        compress: bool,
        mut blocks: BoxStream<'static, Result<Bytes, Refusal>>,
    ) -> Result<Entry, Broken> {
        let mut entry = self.zip.entry(&path, compress).map_err(internal)?;
        let (mut hash, mut bytes) = (Sha256::new(), 0);
        while let Some(block) = blocks.next().await {
            let block = block?;
            bytes += block.len() as u64;
            for slice in block.chunks(SLICE) {
                hash.update(slice);
                let produced = entry.append(slice).map_err(internal)?;
                self.out.put(&produced).await?;
                tokio::task::yield_now().await;
            }
        }
        let produced = entry.finish().map_err(internal)?;
        self.out.put(&produced).await?;
        let written = Entry { path, bytes, sha256: hex::encode(hash.finalize()) };
        self.entries.push(written.clone());
        Ok(written)
    }

    /// Adds a compressed entry.
    pub(super) async fn add_text(&mut self, path: String, text: Vec<u8>) -> Result<(), Broken> {
        let blocks = stream::iter([Ok::<Bytes, Refusal>(text.into())]).boxed();
        self.add(path, true, blocks).await.map(drop)
    }

    /// Adds the checksums of all entries in the format of `sha256sum`, and ends the archive.
    pub(super) async fn finish(mut self) -> Result<(), Broken> {
        let mut sums = String::new();
        for Entry { path, sha256, .. } in &self.entries {
            let _ = writeln!(sums, "{sha256}  {path}");
        }
        self.add_text("SHA256SUMS".to_owned(), sums.into_bytes()).await?;
        let directory = self.zip.finish().map_err(internal)?;
        self.out.put(&directory).await?;
        self.out.out.flush().await
    }
}
