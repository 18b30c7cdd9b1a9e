//! Repair of the [file references that a restore lost](messenger_proto::asset_repair).
//!
//! Owns: comparing a thread's references with their assets, and the pace of that work.
//! Must not know: which node does it, or when.
//! Invariants: the position advances only past references that are intact, repaired or beyond repair. A reference that is deleted
//! meanwhile is detached again by the check that follows every attachment.

use super::STEP_WITHIN;
use super::release::run;
use futures_util::future::try_join_all;
use messenger_proto::asset::{AssetAnswer, AssetQuery, AttachAsset};
use messenger_proto::asset_repair::{AssetReference, MarkAssetsChecked, UncheckedAssetsQuery};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::ShardId;
use messenger_router::Router;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// References that are checked concurrently.
const CHECKED_AT_ONCE: usize = 10;
/// The pause between two pages, which leaves capacity for messages.
const PAUSE: Duration = Duration::from_millis(20);

/// Checks the remaining references of a shard. In a shard that was not restored, this costs one query.
///
/// # Errors
/// A shard's refusal. The next call continues with the same page.
pub async fn repair(router: &Router, shard: ShardId) -> Result<(), Refusal> {
    loop {
        let page = router.ask_on(shard, UncheckedAssetsQuery {}, Instant::now() + STEP_WITHIN).await?.references;
        let Some(&AssetReference { thread, asset }) = page.last() else { return Ok(()) };
        for references in page.chunks(CHECKED_AT_ONCE) {
            let mut checks = Vec::new();
            for reference in references {
                checks.push(check(router, *reference));
            }
            try_join_all(checks).await?;
        }
        run(router, MarkAssetsChecked { thread, asset }).await?;
        sleep(PAUSE).await;
    }
}

async fn check(router: &Router, AssetReference { thread, asset }: AssetReference) -> Result<(), Refusal> {
    let AssetAnswer { asset: found, threads } = router.ask(AssetQuery { asset }, Instant::now() + STEP_WITHIN).await?;
    let Some(found) = found.filter(|_| !threads.contains(&thread)) else { return Ok(()) };
    match run(router, AttachAsset { asset, thread, by: found.owner, may_read: true }).await {
        Ok(_) => tracing::info!(%asset, %thread, "repaired a file reference that a restore had lost"),
        Err(refusal) if matches!(refusal.code, ErrorCode::NotFound | ErrorCode::QuotaExceeded) => {
            tracing::warn!(%asset, %thread, %refusal, "cannot repair a file reference that a restore had lost");
        }
        Err(refusal) => return Err(refusal),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use messenger_fixtures::{MemoryShard, cluster_state, deliver, plain};
    use messenger_proto::asset::{AssetId, BeginAsset, ExtendAsset, WholeAsset};
    use messenger_proto::command::{Command, CommandResult, CreateThread, Op, ReplyBody, SendMessage};
    use messenger_proto::ids::{BackupId, ClientSeq, DeviceId, Millis, NodeId, ThreadId, UserId};
    use messenger_proto::model::{ContentType, Encryption, ThreadKind};
    use messenger_proto::restore::{LoadRows, Whole};
    use messenger_proto::rpc::{ShardCall, ShardOutcome, ShardRequest};
    use messenger_router::{CallError, ShardStream, ShardTransport};
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::sync::{Arc, Mutex};

    const THREAD: ThreadId = ThreadId([1; 16]);

    #[derive(Clone, Default)]
    struct Shard {
        rows: Arc<Mutex<MemoryShard>>,
        rejects_attaching: Arc<AtomicBool>,
    }

    impl Shard {
        fn apply(&self, command: Command) -> CommandResult {
            let apply = |command| self.rows.lock().unwrap().apply(Millis(1_000), command).0;
            let result = apply(command);
            let outbox = self.rows.lock().unwrap().outbox();
            deliver(ShardId(0), outbox, |_, command| apply(command));
            result
        }

        fn run(&self, op: impl Into<Op>) -> ReplyBody {
            self.apply(plain(op.into())).unwrap().body
        }

        fn upload(&self, is_complete: bool) -> AssetId {
            let op = BeginAsset { user: ann(), about: Box::default(), size: 1, room: u64::MAX };
            let ReplyBody::Asset(begun) = self.run(op) else { panic!("not an asset") };
            let whole = WholeAsset { sha256: vec![1; 32].into(), about: Box::default(), process: false };
            let (asset, hashing, whole) = (begun.id, Bytes::new(), is_complete.then_some(whole));
            self.run(ExtendAsset { asset, user: ann(), from: 0, to: 1, keep: 0, parts: vec![1], hashing, whole });
            asset
        }

        fn serve(&self, call: ShardCall) -> Result<ShardOutcome, Refusal> {
            match call {
                ShardCall::Query(query) => self.rows.lock().unwrap().query(&query).map(ShardOutcome::Answer),
                ShardCall::Command(Command { op: Op::AttachAsset(_), .. })
                    if self.rejects_attaching.load(Ordering::Relaxed) =>
                {
                    Err(Refusal::new(ErrorCode::Overloaded, "busy"))
                }
                ShardCall::Command(command) => self.apply(command).map(ShardOutcome::Reply),
                other => panic!("{other:?}"),
            }
        }
    }

    #[async_trait::async_trait]
    impl ShardTransport for Shard {
        fn local(&self) -> NodeId {
            NodeId(1)
        }

        async fn call(&self, _: NodeId, calls: Vec<ShardRequest>, _: Instant) -> Vec<Result<ShardOutcome, CallError>> {
            calls.into_iter().map(|call| Ok(self.serve(call.call).unwrap_or_else(ShardOutcome::Refused))).collect()
        }

        async fn open(&self, _: NodeId, _: ShardId) -> Result<ShardStream, CallError> {
            Err(CallError::NotSent("there are no streams".into()))
        }
    }

    fn ann() -> UserId {
        UserId::new("ann").unwrap()
    }

    /// A restored shard with a message whose assets do not know its thread: one is intact, one incomplete, and one is missing.
    fn damaged() -> (Shard, AssetId) {
        let (shard, whole) = (Shard::default(), Some(Whole { rows: 0, digest: 0 }));
        shard.run(LoadRows {
            backup: BackupId(1),
            made_at: Millis(1),
            after: 0,
            rows: Bytes::new(),
            whole,
            settled: false,
        });
        shard.run(CreateThread {
            thread: THREAD,
            kind: ThreadKind::Group,
            creator: ann(),
            others: vec![UserId::new("bob").unwrap()],
            title: None,
            description: None,
            access: None,
            requests: Vec::new(),
            encryption: Encryption::E2e,
            channel: None,
            metadata: None,
            name_permit: None,
            membership: None,
            managed: None,
        });
        let intact = shard.upload(true);
        shard.run(SendMessage {
            thread: THREAD,
            sender: ann(),
            device: DeviceId::new("phone").unwrap(),
            client_seq: ClientSeq(1),
            ciphertext: Bytes::from_static(b"files"),
            content_type: ContentType::Text,
            attachments: Vec::new(),
            reply_to: None,
            ttl_s: None,
            envelopes: None,
            assets: vec![AssetId(7), intact, shard.upload(false)],
            lacks_asset: false,
            notify: None,
            readable: false,
            invokes: None,
            extras: None,
        });
        (shard, intact)
    }

    #[tokio::test(start_paused = true)]
    async fn a_lost_reference_is_repaired_after_a_failure_and_missing_files_are_skipped() {
        let (shard, asset) = damaged();
        let router = Router::new(shard.clone(), tokio::sync::watch::channel(Arc::new(cluster_state())).1);
        let threads = async || router.ask(AssetQuery { asset }, Instant::now() + STEP_WITHIN).await.unwrap().threads;
        shard.rejects_attaching.store(true, Ordering::Relaxed);
        assert_eq!(repair(&router, ShardId(0)).await.unwrap_err().code, ErrorCode::Overloaded);
        assert!(threads().await.is_empty());

        shard.rejects_attaching.store(false, Ordering::Relaxed);
        repair(&router, ShardId(0)).await.unwrap();
        assert_eq!(threads().await, [THREAD]);
        let rest = router.ask_on(ShardId(0), UncheckedAssetsQuery {}, Instant::now() + STEP_WITHIN).await.unwrap();
        assert!(rest.references.is_empty());
    }
}
