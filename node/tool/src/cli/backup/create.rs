//! Backup of a running cluster, through its nodes' listeners for operators.
//!
//! Owns: the order of the steps, and which earlier backup the new one goes on from.
//! Must not know: how a backup is kept, how rows are read, who wants it.
//! Invariants: this process reads from nodes and writes to where backups are kept; one that is stopped leaves no backup, and
//! what it wrote is found by the next.

use super::super::CliError;
use super::super::operators::AdminArgs;
use super::fetch::{self, Earlier};
use futures_util::{StreamExt, TryStreamExt, stream};
use http::Method;
use indicatif::ProgressBar;
use messenger_base::operator_api::BackupSource;
use messenger_client::Call;
use messenger_proto::ids::{ClusterId, IncarnationId};
use messenger_service::backup::manifest::{Manifest, Origin, format_of};
use messenger_service::backup::{BackupStore, MadeShard, Making, fresh_id};

/// Shards that are backed up at once.
const SHARDS: usize = 2;

/// A backup that was made.
pub struct Made {
    /// What it says of itself.
    pub manifest: Manifest,
    /// Bytes that were not there before.
    pub written: u64,
    /// Bytes that nodes read.
    pub read: u64,
}

/// Makes one, unless `stop` says why not; `bar` is shown so many shards. With `full`, every row is read anew.
///
/// # Errors
/// [`CliError`].
pub async fn create(
    store: &BackupStore,
    admin: &AdminArgs,
    full: bool,
    bar: impl Fn(u64) -> ProgressBar,
    stop: impl Future<Output = CliError>,
) -> Result<Made, CliError> {
    let describe = async || -> Result<BackupSource, CliError> {
        admin.ask(&Call::new(Method::GET, "/admin/backup")).await?.read()
    };
    let source = describe().await?;
    let unread = |_| CliError::Failed("the cluster returned an invalid cluster id".into());
    let cluster: ClusterId = source.cluster_id.parse().map_err(unread)?;
    let incarnation = source.incarnation.as_deref().map(str::parse::<IncarnationId>).transpose().map_err(unread)?;
    // By the cluster's time: which backup is the newest must not hang on the clock of whoever makes it.
    let backup_id = fresh_id(source.now.0);
    let making = Making::begin(store, backup_id).await?;
    let bar = bar(source.shards.into());
    let all = async {
        let newest = if full { None } else { store.newest_of(Origin { cluster, incarnation }).await? };
        let earlier = Earlier::of(newest.filter(|earlier| earlier.shards.len() == source.shards as usize));
        let shards = stream::iter(0..source.shards).map(|shard| {
            let (making, earlier, bar) = (&making, &earlier, &bar);
            async move {
                let made = fetch::shard(making, store, admin, earlier, shard).await;
                bar.inc(1);
                made
            }
        });
        let made = shards.buffered(SHARDS).try_collect::<Vec<MadeShard>>().await?;
        // Rows may be of a version that was put in force meanwhile.
        Ok((made, describe().await?.store_format))
    };
    let mut stop = std::pin::pin!(stop);
    let made = tokio::select! {
        made = all => made,
        why = &mut stop => Err(why),
    };
    bar.finish_and_clear();
    let (made, store_format) = match made {
        Ok(made) => made,
        Err(error) => {
            making.give_up().await;
            return Err(error);
        }
    };
    let (written, read) = made.iter().fold((0, 0), |(written, read), made| (written + made.written, read + made.read));
    let shards: Vec<_> = made.into_iter().map(|made| made.entry).collect();
    let manifest = Manifest {
        format: format_of(&shards),
        backup_id,
        made_at: source.now,
        version: env!("CARGO_PKG_VERSION").into(),
        cluster_id: cluster,
        incarnation,
        secret: source.secret,
        store_format,
        shards,
    };
    tokio::select! {
        finished = making.finish(&manifest) => finished?,
        why = &mut stop => return Err(why),
    }
    Ok(Made { manifest, written, read })
}
