//! A cluster's file storage, reached through its admin listeners.
//!
//! Owns: the requests that read, write and look for the parts of files.
//! Must not know: where the cluster or a backup stores them.
//! Invariants: this process needs neither access to file storage nor its credentials.

use super::super::CliError;
use super::super::operators::{AdminArgs, AdminPool};
use bytes::Bytes;
use http::{HeaderValue, Method, header};
use messenger_base::operator_api::{FileParts, MissingFiles, MissingFilesRequest};
use messenger_client::Call;
use messenger_proto::asset::AssetId;
use messenger_service::cluster::backup::{BackupFile, FileSource, FileStorage};
use std::collections::BTreeMap;
use tokio::sync::OnceCell;

/// It connects on first use, because a backup may reference nothing in file storage.
pub(super) struct ClusterFiles {
    admin: AdminArgs,
    pool: OnceCell<AdminPool>,
}

impl ClusterFiles {
    pub(super) fn new(admin: &AdminArgs) -> Self {
        Self { admin: admin.clone(), pool: OnceCell::new() }
    }

    async fn pool(&self) -> Result<&AdminPool, CliError> {
        self.pool.get_or_try_init(|| AdminPool::new(&self.admin)).await
    }
}

fn path(file: AssetId, part: u64) -> String {
    format!("/admin/files/{file}/parts/{part:016x}")
}

impl FileSource for ClusterFiles {
    type Error = CliError;

    async fn read(&self, file: AssetId, part: u64) -> Result<Option<Bytes>, CliError> {
        self.pool().await?.send(&Call::new(Method::GET, path(file, part))).await
    }
}

impl FileStorage for ClusterFiles {
    async fn write(&self, file: AssetId, part: u64, bytes: Bytes) -> Result<(), CliError> {
        let octets = HeaderValue::from_static("application/octet-stream");
        let call = Call::new(Method::POST, path(file, part)).body(bytes).header(header::CONTENT_TYPE, octets);
        let response = self.pool().await?.send(&call).await?;
        response.map(drop).ok_or_else(|| CliError::Failed(format!("the cluster did not store a part of {file}")))
    }

    async fn missing(&self, files: &[BackupFile]) -> Result<BTreeMap<AssetId, u64>, CliError> {
        let parts =
            |file: &BackupFile| FileParts { id: file.id.to_string(), parts: file.parts.clone(), size: file.size };
        let request = MissingFilesRequest { files: files.iter().map(parts).collect() };
        let MissingFiles { missing_parts } = self.pool().await?.post("/admin/files/missing", &request).await?;
        Ok(files.iter().zip(missing_parts).filter_map(|(file, part)| Some((file.id, part?))).collect())
    }
}
