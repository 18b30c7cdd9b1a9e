//! Assembly of a node from its parts.
//!
//! Owns: the wiring of store, groups, links, router and listeners.
//! Must not know: what flows through them.

use super::Threads;
use super::bootstrap::first_record;
use super::drain::{PARENT_ENV, Signals, drain};
use super::history::check_history;
use super::identity::{identify, unreadable};
use super::join::Joining;
use super::limits::Limits;
use super::listeners::{Listeners, bind};
use super::reload::{Believed, Reload, Reloads, compared_settings};
use super::secured::{self, Secured};
use super::{BootError, acme, backups, location, serving, systemd};
use crate::control::backups::MakeBackup;
use crate::control::history_watch::HistoryWatch;
use crate::control::sessions::NodeSessions;
use crate::control::settings::OwnSettings;
use crate::control::{file_claim, gauges, led};
use crate::jobs::imports::AuditSlot;
use crate::jobs::ldap::LdapParts;
use crate::jobs::scrub::{self, ScrubberSlot};
use crate::jobs::tasks::{RevocationsSlot, register_erasure};
use messenger_backup::timelines::Location;
use messenger_base::config::Config;
use messenger_base::readiness::Readiness;
use messenger_base::rpc::cross::RouterCross;
use messenger_base::rpc::handler::NodeHandler;
use messenger_base::rpc::meta::MetaClient;
use messenger_base::rpc::transport::NodeTransport;
use messenger_erased::boxed;
use messenger_gateway::Pages;
use messenger_identity::notifications::account_mail::Mails;
use messenger_identity::notifications::digest::Digests;
use messenger_integrations::webhooks::Webhooks;
use messenger_outbound::mail::{Mailer, Post};
use messenger_outbound::push::{Pusher, Services};
use messenger_outbound::webhooks::{SenderSettings, WebhookSender};
use messenger_proto::meta::ClusterState;
use messenger_proto::version::Versions;
use messenger_raft::blocking;
use messenger_raft::clock::HybridClock;
use messenger_raft::group::host::{Host, HostParts};
use messenger_raft::group::jobs::kinds::Kinds;
use messenger_raft::group::registry::Registry;
use messenger_raft::group::timing::Timing;
use messenger_raft::search::SearchOptions;
use messenger_raft::store::{Store, StoreOptions};
use messenger_raft::transport::{Links, PeerServer, Peers, Runs, TransportConfig, measure_round_trips};
use messenger_raft::types::Identity;
use messenger_router::Router;
use messenger_service::messages::send_hook::HookEndpoint;
use messenger_service::notifications::wake::Pushes;
use messenger_storage::media::Media;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

/// Runs a node from start to end.
pub async fn run(
    config: Config,
    join: Option<Joining>,
    backup: Option<MakeBackup>,
    reload: Reload,
    (versions, pages): (Versions, Pages),
    Threads { raft, files, sizing }: Threads,
    stop: Arc<Notify>,
) -> Result<(), BootError> {
    let reloads = Reloads::new(reload)?;
    let mut signals = Signals::new(std::env::var_os(PARENT_ENV).is_some(), stop)?;
    // All that the configuration says and names is checked before anything is made.
    let this = config.this_node()?;
    let believed = Believed::read(&config.auth)?;
    let secured = Secured::read(&config.tls)?;
    secured::check(&config)?;
    let mailer = Mailer::new(Post::configured(config.mail.as_ref()).map_err(BootError::Config)?);
    let pusher = Pusher::new(Services::configured(config.push.as_ref()).map_err(BootError::Config)?);
    let sender = WebhookSender::new(SenderSettings::read(&config.webhooks).map_err(BootError::Config)?);
    HookEndpoint::configured(&config).map_err(BootError::Config)?;
    let media = super::media::open(&config, files)?;
    let first = first_record_of(&config, versions)?;
    let listeners = Listeners {
        client: bind(&config, &this.client_addr).await?,
        peer: bind(&config, &this.peer_addr).await?,
        admin: bind(&config, &this.admin_addr).await?,
        redirect: match config.tls.acme.as_ref().and_then(|acme| acme.redirect_port) {
            Some(port) => Some(bind(&config, &this.client_addr.with_port(port)).await?),
            None => None,
        },
    };
    let limits = Limits::new(&config.limits);
    let unshipped_bytes = backups::unshipped_bytes(&config);
    let options = StoreOptions { unshipped_bytes, versions, ..limits.store_options(sizing.store_options()) };
    let path = config.node.data_dir.clone();
    let store = tokio::select! {
        // On a thread for blocking work: there may be much to replay, and the disk may not answer.
        opened = blocking::run(move || messenger_raft::store::migrations::open(&path, &options)) => {
            opened.map_err(|error| BootError::Runtime(format!("opening the data directory: {error}")))??
        }
        // Nothing has begun that would have to end.
        () = signals.next() => return Ok(()),
    };
    if !blocking::is_here() {
        // The only node of its process. Closing the database waits for what it does in the background, and so for the disk: the
        // process ends without that.
        std::mem::forget(store.clone());
    }
    let (mut fatal, format) = (store.fatal(), store.format().clone());
    let readiness = Readiness::default();
    // Until the process ends: also a node that goes is watched over.
    let _told = systemd::SystemdNotifier::from_env()
        .map(|notifier| AbortOnDropHandle::new(messenger_erased::spawn(notifier.follow(readiness.clone()))));
    // A simulation cannot wait for the threads of a store.
    let locations =
        if blocking::is_here() { Vec::new() } else { Location::configured(media.as_ref(), config.backup.as_ref()) };
    let life = async {
        let stored = Box::pin(check_history(&config, &store, &locations)).await?;
        let known = tokio::select! {
            known = identify(&config, join, &this, &store) => known?,
            // Nothing has begun that would have to end.
            () = signals.next() => return Ok(()),
        };
        if let Some(why) = store.outdated().map_err(|error| unreadable(&config, &error))? {
            return Err(BootError::Outdated(why));
        }
        let runs = store.begin_run().and_then(|history| Runs::new(Arc::new(history)));
        let runs = runs.map_err(|error| unreadable(&config, &error))?;
        sizing.log();
        let data = Data { store, identity: known.0, peers: known.1, runs, stored, locations };
        let (senders, storage, cluster) = ((mailer, pusher, sender), media.clone(), data.identity.cluster);
        let checked = Checked { believed, first, backup, reloads, secured, limits, senders, media, pages };
        let running = Box::pin(live(&config, checked, raft, listeners, data, readiness, &mut signals));
        file_claim::unless_fenced(storage, cluster, running).await.map_err(BootError::Refused)?
    };
    tokio::select! {
        // First: whatever else ends then ends because of it.
        biased;
        why = format.is_outgrown() => Err(BootError::Version(why)),
        outcome = life => outcome,
        stopped = fatal.wait_for(Option::is_some) => {
            let why = stopped.ok().and_then(|fatal| fatal.clone());
            Err(why.map_or_else(|| BootError::Storage("it stopped".into()), Into::into))
        }
    }
}

/// A data directory that is this node's.
struct Data {
    store: Store,
    identity: Identity,
    /// The other nodes, as far as they are known before the record is.
    peers: Peers,
    /// Its starts, and those of others.
    runs: Runs,
    /// The cluster record that it has.
    stored: Option<ClusterState>,
    locations: Vec<Location>,
}

/// What a configuration comes to that was found good, and the way to a newer one.
struct Checked {
    /// Who comes in.
    believed: Believed,
    /// The record to make a cluster with, at the node that may.
    first: Option<ClusterState>,
    /// How backups are made.
    backup: Option<MakeBackup>,
    reloads: Reloads,
    /// What its listeners show.
    secured: Secured,
    /// Limits that may change.
    limits: Limits,
    /// How mail, push notifications and webhooks are sent.
    senders: (Mailer, Pusher, WebhookSender),
    /// The bytes of files.
    media: Option<Media>,
    /// The web client.
    pages: Pages,
}

fn first_record_of(config: &Config, versions: Versions) -> Result<Option<ClusterState>, BootError> {
    let cluster = config.cluster_id()?;
    // Nobody was there before who would have to be waited for.
    let first = config.cluster.bootstrap.then(|| first_record(config, cluster, versions.newest)).transpose();
    first.map_err(|error| BootError::Config(format!("cluster: {error}")))
}

async fn live(
    config: &Config,
    checked: Checked,
    raft: Handle,
    listeners: Listeners,
    mut data: Data,
    readiness: Readiness,
    signals: &mut Signals,
) -> Result<(), BootError> {
    let secured = checked.secured.with_peers(&config.tls, data.identity)?;
    acme::load(config, &data.store, secured.client.as_ref());
    let wire = location::transport(config, secured.peer.clone(), data.store.format().spoken())?;
    let stored = data.stored.take();
    let node =
        assemble(config, checked.limits, (checked.senders, checked.media), &raft, data, wire.clone(), &readiness)?;
    let Listeners { client, peer, admin, redirect } = listeners;
    node.serve_peers(&raft, peer, wire);
    let serving = serving::start(config, checked.believed, &node, secured, (client, admin), checked.pages)?;
    let measuring = gauges::follow(node.host.clone(), Arc::clone(&node.sessions), readiness.clone());
    let _acme = acme::start(config, &node, serving.in_force(), redirect)?;
    let _measured = AbortOnDropHandle::new(messenger_erased::spawn(measuring));
    let _led =
        AbortOnDropHandle::new(messenger_erased::spawn(led::follow(node.host.clone(), node.links.clone(), readiness)));
    let _pinged =
        AbortOnDropHandle::new(raft.spawn(boxed(measure_round_trips(node.links.clone(), node.clock.clone()))));
    let _claimed =
        AbortOnDropHandle::new(messenger_erased::spawn(file_claim::follow(node.media.clone(), node.host.clone())));
    let (_scheduled, shipping) = backups::start(config, checked.backup, &node);
    let audit_shipping = backups::ship_audit_log(config, &node);
    let _escrowed = backups::escrow(config, &node, serving.in_force().accounts.clone());
    let ended = tokio::select! {
        lived = node.live((checked.first, stored), config) => match lived {
            // One that is removed still has clients.
            Ok(()) | Err(BootError::Refused(_) | BootError::Restart) => lived,
            Err(error) => return Err(error),
        },
        () = checked.reloads.follow(serving.in_force(), config) => Ok(()),
        // Also while it starts: some of its replicas may lead already.
        () = signals.next() => Ok(()),
    };
    if matches!(ended, Err(BootError::Restart)) {
        node.readiness.plan_restart();
    }
    tokio::select! {
        () = drain(&node, serving, shipping, audit_shipping) => ended,
        () = signals.next() => {
            let led = node.host.leads();
            tracing::warn!(led, "stopping immediately");
            Err(BootError::CutShort { led })
        }
    }
}

/// The parts of a node that others need.
pub struct Node {
    /// Its groups.
    pub host: Host,
    /// Its clock.
    pub clock: HybridClock,
    /// Its links to other nodes.
    pub links: Links,
    /// What it does when others ask.
    pub handler: NodeHandler,
    /// The way to every node.
    pub transport: NodeTransport,
    /// The way to the cluster's record.
    pub meta: MetaClient,
    /// The way to every shard.
    pub router: Router,
    /// Whether it takes requests.
    pub readiness: Readiness,
    /// Its registry of sessions and the sockets it holds.
    pub sessions: Arc<NodeSessions>,
    /// The settings that it compares with other nodes.
    pub settings: Arc<OwnSettings>,
    cross: Arc<RouterCross>,
    pub(super) send_parts: crate::jobs::later::SendParts,
    pub(super) ldap_parts: LdapParts,
    pub(super) revocations: RevocationsSlot,
    pub(super) audit: AuditSlot,
    pub(super) scrubber: ScrubberSlot,
    /// How much it takes on.
    pub limits: Limits,
    /// How it sends mail.
    pub mailer: Mailer,
    /// How it wakes devices.
    pub pusher: Pusher,
    /// How it sends webhooks and callbacks.
    pub webhooks: Webhooks,
    /// The bytes of files.
    pub media: Option<Media>,
    pub(super) replace_after: Option<Duration>,
    pub(super) identity: Identity,
    pub(super) spoken: Versions,
    peers: watch::Receiver<Arc<Peers>>,
    pub(super) runs: Runs,
    pub(super) history: Arc<HistoryWatch>,
    registry: Registry,
    stop: CancellationToken,
}

/// Adds the kinds of jobs that need mail, pushes, webhooks or file storage.
fn with_senders(
    jobs: Kinds,
    config: &Config,
    sessions: &Arc<NodeSessions>,
    (mails, pusher, webhooks): (Mails, &Pusher, &Webhooks),
    media: Option<Media>,
    audit: &AuditSlot,
) -> Kinds {
    let (online, present) = (Arc::clone(sessions), Arc::clone(sessions));
    let waking = Pushes::new(
        (mails.cross.clone(), mails.record.clone()),
        mails.clock.clone(),
        pusher.clone(),
        Arc::new(move |user, id| online.is_connected(user, id)),
    );
    let digests = Digests { mails: mails.clone(), is_active: Arc::new(move |user| present.is_active(user)) };
    let (scratch, previews) = ((config.node.data_dir.clone(), audit), &config.link_previews);
    crate::jobs::digests::register(crate::jobs::kinds(jobs, mails, waking, webhooks, media, scratch, previews), digests)
}

fn assemble(
    config: &Config,
    limits: Limits,
    ((mailer, pusher, webhook_sender), media): ((Mailer, Pusher, WebhookSender), Option<Media>),
    raft: &Handle,
    data: Data,
    wire: TransportConfig,
    readiness: &Readiness,
) -> Result<Node, BootError> {
    let (main, _on_raft_threads) = (Handle::current(), raft.enter());
    let Data { store, identity, peers, runs, locations, .. } = data;
    let (clock, spoken, peers) = (HybridClock::system(), wire.versions, watch::Sender::new(Arc::new(peers)));
    let (registry, listed) = (Registry::new(store.clone()), peers.subscribe());
    let links = Links::start(identity, clock.clone(), listed.clone(), runs.clone(), wire);
    let (cross, recorded) = (Arc::new(RouterCross::default()), Arc::new(OnceLock::new()));
    mailer.join(cross.clone());
    let mails = Mails { mailer: mailer.clone(), clock: clock.clone(), cross: cross.clone(), record: recorded.clone() };
    let (sessions, webhooks) = (Arc::new(NodeSessions::default()), Webhooks::new(webhook_sender, mails.clone()));
    let (send_parts, ldap_parts, audit, scrubber, revocations) = Default::default();
    let jobs = webhooks.register(main.clone()).with_background(limits.background.clone());
    let jobs = with_senders(jobs, config, &sessions, (mails, &pusher, &webhooks), media.clone(), &audit);
    let jobs = scrub::register(crate::jobs::ldap::register(jobs, &cross, &ldap_parts), &scrubber);
    let host = Host::new(HostParts {
        node: identity.node,
        store,
        clock: clock.clone(),
        links: links.clone(),
        registry: registry.clone(),
        timing: Timing::for_round_trip(config.cluster.round_trip()),
        admission_bytes: config.limits.proposal_bytes,
        disk_reserve_bytes: limits.disk_reserve_bytes.clone(),
        tail_bytes: config.limits.tail_bytes as usize,
        cross: Arc::clone(&cross) as _,
        jobs: crate::jobs::later::register(register_erasure(jobs, &cross, &revocations), &cross, &send_parts),
        runtime: raft.clone(),
        storage_threads: main.clone(),
        erase_every: limits.erase_every.clone(),
        search: search_options(config),
    })
    .map_err(|error| BootError::Runtime(error.to_string()))?;
    // It is made once.
    let _ = recorded.set(host.record());
    messenger_erased::spawn(crate::control::peers::follow(host.node(), peers, host.record()));
    let settings = Arc::new(OwnSettings::new(compared_settings(config)?, config.joins(), host.record()));
    sessions.report(Arc::clone(&settings));
    let handler = NodeHandler::new(host.clone(), links.clone(), Arc::clone(&sessions) as _, readiness.clone(), main);
    let transport = NodeTransport::new(identity.node, handler.clone(), links.clone());
    let (router, meta) = (Router::new(transport.clone(), host.record()), MetaClient::new(host.clone(), links.clone()));
    cross.connect(router.clone());
    Ok(Node {
        history: Arc::new(HistoryWatch::new(locations, (&host, &meta), &runs, (&clock, readiness))?),
        meta,
        host,
        clock,
        links,
        handler,
        transport,
        router,
        readiness: readiness.clone(),
        sessions,
        settings,
        cross,
        send_parts,
        ldap_parts,
        revocations,
        audit,
        scrubber,
        replace_after: config.cluster.replace_after(),
        limits,
        mailer,
        pusher,
        webhooks,
        media,
        identity,
        spoken,
        peers: listed,
        runs,
        registry,
        stop: CancellationToken::new(),
    })
}

impl Drop for Node {
    /// Its parts know each other, and keep the data directory open among them. With many nodes in a process that has to end; a
    /// process with one ends itself, with the database open.
    fn drop(&mut self) {
        if blocking::is_here() {
            self.cross.disconnect();
            self.sessions.disconnect();
        }
    }
}

impl Node {
    /// Stops consensus, and whatever else still runs.
    pub async fn stop(&self) {
        self.links.note_runs().await;
        self.host.stop().await;
        self.links.shutdown();
        self.stop.cancel();
    }

    fn serve_peers(&self, raft: &Handle, listener: TcpListener, wire: TransportConfig) {
        let server = PeerServer::new(
            self.identity,
            self.clock.clone(),
            self.peers.clone(),
            Arc::new(self.registry.clone()),
            Arc::new(self.handler.clone()),
            self.runs.clone(),
            wire,
        )
        .beside(&self.links);
        let stop = self.stop.clone();
        raft.spawn(boxed(async move {
            if let Err(error) = server.serve(listener, stop).await {
                tracing::error!(%error, "the peer listener stopped; other nodes can no longer reach this node");
            }
        }));
    }
}

fn search_options(config: &Config) -> SearchOptions {
    SearchOptions { directory: config.node.data_dir.join("search"), memory_bytes: config.search.memory_bytes as usize }
}
