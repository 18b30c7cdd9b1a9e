//! Nodes that have only a public key, and credentials that can neither delete nor overwrite.

use super::bucket::Bucket;
use super::bucket::Harm::{Empty, Lose};
use super::cases::{after, assert_restores_everything};
use super::cluster::Cluster;
use super::simulate;
use super::steps::Step::{self, Cold, Continuous, Damage, Failover, RevertDisks, Send, SendFile, Ship, Wait};
use super::steps::Store::Backups;
use super::world::{HOUR, World};
use crate::lease::{Job, Lease};
use crate::log::History;
use crate::manifest::Manifest;
use crate::{BackupKey, BackupStore, BackupStoreError, PrunePolicy, Scope, Target, Verification};
use crate::{fresh_id, prune, remove_damaged};
use messenger_base::api::time::Rfc3339;
use messenger_proto::ids::{Millis, NodeId, RunId};
use messenger_proto::meta::Run;
use messenger_raft::types::RunProgress;
use messenger_storage::timeline_records::RunRecord;
use std::sync::Arc;

fn open(bucket: Bucket, keys: Option<&str>) -> BackupStore {
    BackupStore::new(Arc::new(bucket), "s3://backups".into(), keys.map(|keys| BackupKey::parse(keys).unwrap()))
}

/// The location as a node sees it, with the public keys of these secret ones.
fn on_node(world: &World, secrets: &str) -> BackupStore {
    let public = BackupKey::parse(secrets).unwrap().public_text();
    open(world.backups.append_only(), Some(public.as_str()))
}

fn on_pruning_host(world: &World, secrets: &str) -> BackupStore {
    open(world.backups.clone(), Some(secrets))
}

async fn run(world: &mut World, steps: &[Step]) {
    for step in steps {
        world.step(*step).await.unwrap();
    }
}

async fn back_up(world: &World) -> Manifest {
    Box::pin(world.live.back_up(&world.store, true)).await.unwrap()
}

/// The numbers of repairs and of problems.
async fn scrub(world: &World) -> (u64, usize) {
    let steps = Box::pin(world.live.scrub(&world.store)).await.unwrap();
    (steps.iter().map(|it| it.repaired).sum(), steps.iter().map(|it| it.problems.len()).sum())
}

fn count(world: &World, part: &str) -> usize {
    world.backups.state().objects.keys().filter(|name| name.contains(part)).count()
}

/// A cluster with a file, cold history and a backup.
async fn protected(key: &str, is_continuous: bool) -> World {
    let mut world = after(&[]).await;
    world.store = on_node(&world, key);
    if is_continuous {
        run(&mut world, &[Continuous]).await;
    }
    run(&mut world, &[Cold(true), SendFile(0), Wait]).await;
    back_up(&world).await;
    world
}

#[test]
fn a_node_backs_up_what_only_the_pruning_host_can_read_or_delete() {
    simulate(async {
        let key = BackupKey::generate();
        let mut world = protected(&key, true).await;
        run(&mut world, &[SendFile(1), Ship]).await;
        let second = back_up(&world).await;
        assert_eq!((count(&world, "files/0"), second.files().unwrap().count, second.missing_segments()), (2, 2, 0));
        assert_eq!(scrub(&world).await, (0, 0));
        assert_eq!(world.store.manifest(second.backup_id).await.unwrap().secret.0, "");
        let restored = world.live.restore(&world.store, Target::Latest, &Bucket::new(&world.process)).await;
        assert!(matches!(restored, Err(BackupStoreError::MissingKey(_))));
        assert!(matches!(world.live.prune(&world.store, 1, true).await, Err(BackupStoreError::MissingKey(_))));

        let with_secret = open(world.backups.append_only(), Some(key.as_str()));
        let denied = world.live.prune(&with_secret, 1, true).await.unwrap_err().to_string();
        assert!(denied.contains("cannot delete") && count(&world, "running/prune-") == 0, "{denied}");
        Lease::begin(&with_secret, Job::Prune, fresh_id(world.live.now())).await.unwrap().end().await;
        let third = back_up(&world).await;
        run(&mut world, &[Send, Ship, Ship]).await;

        world.store = on_pruning_host(&world, &key);
        world.live.prune(&world.store, 1, false).await.unwrap();
        assert_eq!((world.store.backups().await.unwrap(), count(&world, "running/")), (vec![third.backup_id], 0));
        assert!(Cluster::is_intact(&world.store).await.unwrap());
        assert!(!assert_restores_everything(&world, Target::Latest).await);
        assert_eq!(world.backups.state().versions_max, 1);
    });
}

#[test]
fn a_node_notices_what_is_missing_and_the_pruning_host_removes_what_is_damaged() {
    for (folder, harm, found) in
        [("files/0", Lose, (1, 0)), ("history/", Lose, (1, 0)), ("files/0", Empty, (0, 1)), ("chunks/", Empty, (0, 1))]
    {
        simulate(async {
            let key = BackupKey::generate();
            let mut world = protected(&key, false).await;
            run(&mut world, &[Damage(Backups, folder, 0, harm)]).await;
            assert_eq!(scrub(&world).await, found, "{folder} {harm:?}");
            let host = on_pruning_host(&world, &key);
            if harm == Empty {
                let error = Box::pin(world.live.back_up(&world.store, true)).await.unwrap_err().to_string();
                assert!(error.contains("cannot replace it"), "{error}");
                let verified = Verification { scope: Scope::All, media: None, repairs: false }.run(&host).await;
                assert_eq!(remove_damaged(&host, &verified.unwrap()).await.unwrap().len(), 1, "{folder}");
                back_up(&world).await;
            }
            assert!(Cluster::is_intact(&host).await.unwrap(), "{folder} {harm:?}");
        });
    }
}

#[test]
fn a_key_change_leaves_no_gap_and_the_old_key_expires_with_its_backups() {
    simulate(async {
        let (old, new) = (BackupKey::generate(), BackupKey::generate());
        let both = format!("{new}{old}");
        let mut world = protected(&old, true).await;
        let before = count(&world, "");
        let error = world.live.ship(&on_node(&world, &new)).await.unwrap_err().to_string();
        assert!(error.contains("a different key") && count(&world, "") == before, "{error}");
        // During the rolling restart, the shards' leader has either key file.
        for keys in [&both, &old, &both] {
            world.store = on_node(&world, keys);
            run(&mut world, &[Failover, SendFile(1), Ship, Ship]).await;
        }
        let (node, host) = (world.store.clone(), on_pruning_host(&world, &both));
        world.store = host.clone();
        assert_eq!(History::read_all(&host).await.unwrap()[0].windows().len(), 1);
        assert!(!assert_restores_everything(&world, Target::Latest).await);

        world.store = node;
        run(&mut world, &[Wait]).await;
        back_up(&world).await;
        run(&mut world, &[Send, Ship, Ship]).await;
        let (with_new, chunks) = (on_pruning_host(&world, &new), count(&world, "chunks/"));
        assert!(matches!(world.live.prune(&with_new, 1, false).await, Err(BackupStoreError::MissingKey(_))));
        assert_eq!((count(&world, "backups/"), count(&world, "chunks/")), (2, chunks));
        let needed = async || {
            let store = on_pruning_host(&world, &both);
            assert!(Cluster::is_intact(&store).await.unwrap());
            store.key_usage().into_iter().map(|(_, is_used)| is_used).collect::<Vec<_>>()
        };
        assert_eq!(needed().await, [true, true]);
        world.live.prune(&host, 1, false).await.unwrap();
        assert_eq!(needed().await, [true, false]);
        assert_eq!(count(&world, &format!("-{}/", BackupKey::parse(&old).unwrap().first())), 0);
        world.store = with_new;
        assert!(!assert_restores_everything(&world, Target::Latest).await);
    });
}

#[test]
fn a_public_key_detects_a_rollback_from_the_segments_alone() {
    simulate(async {
        let mut world = after(&[]).await;
        world.store = on_node(&world, &BackupKey::generate());
        run(&mut world, &[Continuous, Send, Ship]).await;
        world.backups.state().objects.retain(|name, _| !name.contains("/progress/"));
        run(&mut world, &[RevertDisks(1)]).await;
        assert!(!world.live.shards.record().is_unconfirmed());
        run(&mut world, &[Ship]).await;
        assert!(world.live.shards.record().is_unconfirmed());
    });
}

#[test]
fn superseded_records_cost_no_requests_until_pruning_deletes_them() {
    simulate(async {
        let mut world = after(&[]).await;
        world.store = open(world.backups.append_only(), None);
        back_up(&world).await;
        let (records, record, mut written) = (world.store.timeline_records(), world.live.shards.record(), None);
        let mut shipping = 0;
        for synced in 1..=800 {
            let (now, before) = (world.process.advance(10_000), world.backups.state().requests);
            world.live.ship(&world.store).await.unwrap();
            shipping += world.backups.state().requests - before;
            let run = RunRecord::new(RunProgress { run: Run { number: 1, id: RunId([1; 16]) }, synced }, now, true);
            written = Some(records.record_run((&record, NodeId(1)), &run, written).await.unwrap());
        }
        assert!(shipping < 2 * 800 + 60, "{shipping} requests");
        let newest = async || {
            let shipped = History::read_all(&world.store).await.unwrap()[0].latest().time();
            (shipped, records.last_run(&record, NodeId(1)).await.unwrap().unwrap().progress().synced)
        };
        let found = newest().await;
        assert!(found.0.0 + 10_000 > world.process.now().0 && found.1 == 800, "{found:?}");
        world.live.prune(&open(world.backups.clone(), None), 1, false).await.unwrap();
        assert_eq!((count(&world, "/progress/"), count(&world, "/runs/")), (2 + 8, 2));
        assert_eq!(newest().await, found);
    });
}

#[test]
fn forged_manifests_do_not_displace_real_backups() {
    simulate(async {
        let world = after(&[]).await;
        let (store, real) = (&world.store, back_up(&world).await);
        let forge = |time: u64, made_at: u64| Manifest {
            backup_id: fresh_id(Millis(time)),
            made_at: Rfc3339(Millis(made_at)),
            ..real.clone()
        };
        let prune_since = async |since: Option<Millis>| {
            prune(store, PrunePolicy { keep: 1, since, ..PrunePolicy::default() }, fresh_id(world.live.now())).await
        };
        let now = world.live.now().0;
        store.put_manifest(&forge(now + 24 * HOUR, now + 24 * HOUR)).await.unwrap();
        world.process.advance(48 * HOUR);
        let pruned = prune_since(None).await.unwrap();
        assert!(pruned.backups.is_empty() && pruned.warnings[0].contains("before its own date"), "{pruned:?}");

        // Its name is the newest, but it claims to be outside the retention period.
        store.put_manifest(&forge(now + 47 * HOUR, 1)).await.unwrap();
        assert_eq!(prune_since(Some(real.made_at.0)).await.unwrap().backups, []);

        let copy = crate::manifest::seal(&forge(1, 1)).unwrap();
        store.put(&BackupStore::manifest_place(fresh_id(Millis(2))), copy.into()).await.unwrap();
        assert!(prune_since(None).await.unwrap_err().to_string().contains("the manifest of another backup"));
    });
}

#[test]
fn backups_that_a_public_key_made_displace_none_until_the_location_has_had_them_for_the_whole_period() {
    simulate(async {
        let key = BackupKey::generate();
        let world = protected(&key, false).await;
        world.process.advance(HOUR);
        let (real, host) = (back_up(&world).await, on_pruning_host(&world, &key));
        let prune_with = async |policy: PrunePolicy| prune(&host, policy, fresh_id(world.live.now())).await.unwrap();
        let pruned = prune_with(PrunePolicy::default()).await;
        assert_eq!((pruned.backups.len(), pruned.protected), (0, 1));

        // Both real backups are older than the period. The forged ones do not admit to a public key.
        let now = world.process.advance(20 * 24 * HOUR).0;
        for time in [real.made_at.0.0 + HOUR, now - HOUR, now, now + 48 * HOUR] {
            let forged = Manifest { backup_id: fresh_id(Millis(time)), made_at: Rfc3339(Millis(time)), ..real.clone() };
            let sealed = crate::manifest::seal(&forged).unwrap();
            world.store.put(&BackupStore::manifest_place(forged.backup_id), sealed.into()).await.unwrap();
        }
        world.process.advance(13 * 24 * HOUR);
        assert_eq!(prune_with(PrunePolicy::default()).await.backups.len(), 1);
        assert_eq!(host.backups().await.unwrap()[0], real.backup_id);
        assert!(crate::tests::verify(&host, real.backup_id).await.is_intact());

        let dry_run = PrunePolicy { is_dry_run: true, ..PrunePolicy::default() };
        for (policy, count) in [
            (PrunePolicy { since: Some(Millis(now - 24 * HOUR)), ..dry_run }, 0),
            (PrunePolicy { since: Some(Millis(now + 24 * HOUR)), ..dry_run }, 3),
            (PrunePolicy { trusts_recent: true, ..dry_run }, 3),
        ] {
            assert_eq!(prune_with(policy).await.backups.len(), count, "{policy:?}");
        }
    });
}

#[test]
fn verification_names_what_needs_a_missing_key_and_checks_the_rest() {
    simulate(async {
        let (old, new) = (BackupKey::generate(), BackupKey::generate());
        let mut world = protected(&old, true).await;
        world.store = on_node(&world, &format!("{new}{old}"));
        run(&mut world, &[Failover, SendFile(1), Ship, Ship, Wait]).await;
        let newest = back_up(&world).await.backup_id;
        let verify = async |keys: &str| {
            let (store, verification) =
                (on_pruning_host(&world, keys), Verification { scope: Scope::All, media: None, repairs: false });
            let found = Box::pin(verification.run(&store)).await.unwrap();
            assert!(!found.is_intact() && found.damage().next().is_none() && found.backups.len() == 1, "{found:?}");
            found
        };
        let with_old = verify(&old).await;
        for name in ["/segments/".to_owned(), newest.to_string()] {
            assert!(with_old.locked.iter().any(|line| line.contains(&name)), "{name}: {with_old:?}");
        }
        let oldest = with_old.backups[0].backup_id.to_string();
        for keys in [new.clone(), format!("{new}{}", BackupKey::parse(&old).unwrap().public_text())] {
            let found = verify(&keys).await;
            assert!(
                found.backups[0].backup_id == newest && found.locked.iter().any(|it| it.contains(&oldest)),
                "{found:?}"
            );
        }
    });
}
