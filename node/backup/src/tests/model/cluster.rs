//! A running cluster: users' requests, background jobs, and what can be read from it.

use super::bucket::{Bucket, Harm, Items, Process, content, items_in};
use super::shards::{Shard, Shards};
use crate::log::Shipper;
use crate::manifest::Origin;
use bytes::Bytes;
use messenger_base::config::MediaConfig;
use messenger_fixtures::{cluster_state, plain};
use messenger_machine::cold::codec;
use messenger_machine::first_jobs;
use messenger_machine::rows::cold_block::{ColdBlockKey, ColdBlockRow};
use messenger_machine::rows::{asset::AssetKey, key::Key, message::MessageKey};
use messenger_proto::asset::{ASSET, AssetId, AttachAsset, BeginAsset, ExtendAsset, RELEASED_ASSETS, WholeAsset};
use messenger_proto::cold::{COLD_CLEANUP, COLD_OFFLOAD, COLD_SCHEDULE, ColdBlock};
use messenger_proto::command::{CreateThread, SendMessage};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{
    ClientSeq, ClusterId, CommandId, DeviceId, IncarnationId, MessageId, NodeId, ThreadId, UserId,
};
use messenger_proto::job::{Job, JobDone, JobOutcome, JobPlace, JobSubject, SettleJob};
use messenger_proto::meta::ClusterState;
use messenger_proto::model::{ContentType, Encryption, ThreadKind};
use messenger_proto::preserved::ERASE_PRESERVED;
use messenger_proto::request::{CommandHeader, Operation, Routed};
use messenger_proto::retention::THREAD_RETENTION;
use messenger_proto::wire::Wire;
use messenger_raft::background::WorkKind;
use messenger_raft::{background::Background, clock::HybridClock, cold::BlockCache};
use messenger_router::Router;
use messenger_service::cluster::bulk::BulkWork;
use messenger_service::files::assets;
use messenger_service::moderation::retention;
use messenger_storage::cold::{self, Pass};
use messenger_storage::media::Media;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::{runtime::Handle, sync::watch, time::Instant};

pub(super) const THREADS: [ThreadId; 2] = [ThreadId([1; 16]), ThreadId([2; 16])];

pub(super) fn ann() -> UserId {
    UserId::new("ann").unwrap()
}

pub(super) fn deadline() -> Instant {
    Instant::now() + Duration::from_secs(1)
}

/// The state of all nodes' disks.
pub(super) type Disks = (ClusterState, Vec<Shard>);

pub(super) fn empty_disks(shards: usize) -> Disks {
    let mut record = ClusterState {
        cluster: ClusterId(rand::random()),
        incarnation: Some(IncarnationId(rand::random())),
        ..cluster_state()
    };
    record.shards.truncate(shards);
    for placed in &mut record.shards {
        placed.replicas = (1..=3).map(NodeId).collect();
    }
    (record, vec![Shard::default(); shards])
}

pub(super) struct Cluster {
    pub(super) shards: Shards,
    pub(super) router: Arc<Router>,
    pub(super) bucket: Bucket,
    pub(super) media: Media,
    pub(super) shipper: Shipper,
}

/// What a cluster can serve.
#[derive(Debug, Default)]
pub(super) struct Contents {
    /// The messages on the nodes.
    pub(super) local: Items,
    pub(super) readable: Items,
    pub(super) lost_blocks: Vec<ColdBlock>,
    pub(super) lost_messages: u64,
    pub(super) lost_files: u64,
}

pub(super) fn open_media(bucket: &Bucket) -> Media {
    Media::unsandboxed(Arc::new(bucket.clone()), MediaConfig::kept_in("s3://media".into()))
}

impl Cluster {
    /// Starts a cluster whose shards are all led by `node`.
    pub(super) fn start(process: &Arc<Process>, (record, disks): Disks, bucket: &Bucket, node: u64) -> Self {
        let (media, (record, watched)) = (open_media(bucket), watch::channel(Arc::new(record)));
        media.use_record(Arc::new(watched.clone().into()));
        let blocks = BlockCache::new(Arc::new(media.clone()), Handle::current(), 0);
        let shards = Shards { disks: Arc::new(Mutex::new(disks)), record, process: Arc::clone(process), blocks };
        let shipper = Shipper::new(NodeId(node), HybridClock::with_source(process.clone()), Some(media.clone()), true);
        let router = Arc::new(Router::new(shards.clone(), watched));
        Self { shards, router, bucket: bucket.clone(), media, shipper }
    }

    pub(super) fn disks(&self) -> Disks {
        ((*self.shards.record()).clone(), self.shards.disks().clone())
    }

    pub(super) fn origin(&self) -> Origin {
        Origin::of(&self.shards.record())
    }

    pub(super) async fn run<O: Operation + Routed>(&self, op: O) -> Result<O::Reply, Refusal> {
        let header = CommandHeader { id: CommandId(rand::random()), ..CommandHeader::INTERNAL };
        Ok(self.router.run(header, op, deadline()).await?.body)
    }

    pub(super) async fn create_threads(&self) {
        for thread in THREADS {
            let create = CreateThread {
                thread,
                kind: ThreadKind::Group,
                creator: ann(),
                others: Vec::new(),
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
            };
            self.run(create).await.unwrap();
        }
        self.shards.deliver();
    }

    pub(super) async fn upload(&self, thread: ThreadId, item: usize) -> Result<AssetId, Refusal> {
        let (bytes, size) = (content(item), content(item).len() as u64);
        let asset = self.run(BeginAsset { user: ann(), about: Box::default(), size, room: u64::MAX }).await?.id;
        let whole =
            Some(WholeAsset { sha256: Sha256::digest(&bytes).to_vec().into(), about: Box::default(), process: false });
        let parts = vec![self.media.keep(asset, bytes).await?];
        self.run(ExtendAsset { asset, user: ann(), from: 0, to: size, keep: 0, parts, hashing: Bytes::new(), whole })
            .await?;
        self.run(AttachAsset { asset, thread, by: ann(), may_read: true }).await.map(|_| asset)
    }

    pub(super) async fn send(&self, thread: ThreadId, item: usize, assets: Vec<AssetId>) -> MessageId {
        let send = SendMessage {
            thread,
            sender: ann(),
            device: DeviceId::new("phone").unwrap(),
            client_seq: ClientSeq(item as u64 + 1),
            ciphertext: content(item),
            content_type: ContentType::Text,
            attachments: Vec::new(),
            reply_to: None,
            ttl_s: None,
            envelopes: None,
            assets,
            lacks_asset: false,
            notify: None,
            readable: false,
            invokes: None,
            extras: None,
        };
        self.run(send).await.unwrap().message.id
    }

    /// Attempts each due job once, including those that become due meanwhile.
    pub(super) async fn run_jobs(&self) {
        let kinds =
            [THREAD_RETENTION, ERASE_PRESERVED, RELEASED_ASSETS, ASSET, COLD_SCHEDULE, COLD_OFFLOAD, COLD_CLEANUP];
        let mut tried = BTreeSet::new();
        for (kind, shard) in kinds.iter().flat_map(|kind| (0..self.shards.count()).map(move |shard| (kind, shard))) {
            loop {
                let (jobs, now) =
                    (first_jobs(&self.shards.disks()[shard].rows, kind, 100).unwrap(), self.shards.process.now());
                let Some((place, job)) = jobs.into_iter().find(|(it, _)| it.due <= now && tried.insert(it.id)) else {
                    break;
                };
                if Box::pin(self.run_job(&place, job)).await.is_ok() {
                    let _killed = self
                        .shards
                        .apply(shard, plain(SettleJob { place, outcome: JobOutcome::Done(JobDone {}) }.into()));
                }
            }
        }
    }

    async fn run_job(
        &self,
        JobPlace { kind, id, .. }: &JobPlace,
        Job { subject, payload, .. }: Job,
    ) -> Result<(), Refusal> {
        let (router, media) = (&self.router, Some(&self.media));
        let subject = match subject {
            JobSubject::Asset(it) => {
                return assets::tend(router, media, it.asset, &Wire::decode_from(payload).unwrap()).await;
            }
            JobSubject::Thread(it) => it.thread,
            _ => return cold::schedule(router, media, *id, payload.is_empty()).await,
        };
        let (blocks, background) = (self.shards.blocks.clone(), Background::default());
        let work = BulkWork::new(&background, WorkKind::Erasure);
        let pass = Pass { router: Arc::clone(router), media: self.media.clone(), blocks, background, subject };
        match kind {
            _ if *kind == COLD_OFFLOAD => pass.offload(Wire::decode_from(payload).unwrap()).await,
            _ if *kind == COLD_CLEANUP => pass.clean(Wire::decode_from(payload).unwrap()).await,
            _ if *kind == RELEASED_ASSETS => assets::release(router, subject).await,
            _ if *kind == ERASE_PRESERVED => retention::erase_preserved(router, &work, subject).await,
            _ => retention::enforce_in_thread(router, &work, subject, &Wire::decode_from(payload).unwrap()).await,
        }
    }

    /// Reads the rows and the bucket directly, so that it also works during an outage.
    pub(super) fn contents(&self) -> Contents {
        let (mut found, bucket, root) = (Contents::default(), self.bucket.state(), self.media.history_root().unwrap());
        for shard in self.shards.disks().iter() {
            let family = |tag: u8| shard.rows.0.range(vec![tag]..vec![tag + 1]);
            found.local |= family(MessageKey::TAG).fold(0, |all, (_, row)| all | items_in(row));
            for (key, row) in family(ColdBlockKey::TAG) {
                let row = ColdBlockRow::from_wire(row).unwrap();
                let (block, segment) = (ColdBlockKey::decode(key).unwrap().block(&row), row.location.segment);
                let object = bucket.objects.get(&format!("{root}/{:04}/{segment}", segment.folder()));
                if let Some(block) =
                    object.filter(|it| it.harm != Some(Harm::Archive)).and_then(|it| codec::extract(&it.bytes, &block))
                {
                    found.readable |= items_in(&block.content);
                } else {
                    found.lost_messages += u64::from(row.messages);
                    found.lost_blocks.push(block);
                }
            }
            for file in family(AssetKey::TAG).filter_map(|(key, row)| messenger_machine::assets::in_row(key, row)) {
                let object = bucket.objects.get(&format!(
                    "{}/{}/{:016x}",
                    Media::group_of(file.id),
                    file.id,
                    file.asset.parts[0]
                ));
                match object.filter(|it| {
                    it.harm != Some(Harm::Archive)
                        && Some(&Sha256::digest(&it.bytes)[..]) == file.asset.sha256.as_deref()
                }) {
                    Some(object) => found.readable |= object.items,
                    None => found.lost_files += 1,
                }
            }
        }
        found.readable |= found.local;
        found
    }
}
