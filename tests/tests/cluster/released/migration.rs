//! Tests of `messenger migrate`, with clusters that a release was killed in while it accepted messages.

use super::{PORTS, unpacked_from};
use crate::moderation::compliance::sha256;
use messenger_tests::accounts::{PASSWORD, auth, device_of, finds_self, signs_in_as};
use messenger_tests::cluster::{Endpoints, operators};
use messenger_tests::device::{Device, ids, text};
use messenger_tests::standalone::{Nodes, messenger, printed};
use messenger_tests::{released, wait};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

fn start(cluster: &Endpoints, directory: &Path) -> Nodes {
    let mut nodes = Nodes::new(directory);
    cluster.nodes().for_each(|node| nodes.start(&cluster.config(node), &[]));
    nodes.wait_ready();
    nodes
}

fn hashes(folder: &Path) -> BTreeMap<PathBuf, String> {
    let paths = std::fs::read_dir(folder).expect("it is readable").map(|entry| entry.expect("it is listed").path());
    let hash = |path: PathBuf| match std::fs::read(&path) {
        Ok(content) => [(path, sha256(&content))].into(),
        Err(_) => hashes(&path),
    };
    paths.flat_map(hash).collect()
}

#[tokio::test]
async fn every_acknowledged_message_of_a_killed_cluster_is_on_every_replica() {
    let _ports = PORTS.lock().await;
    for release in released::ALL {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let cluster = unpacked_from(release, "killed", directory.path());
        let printed = released::migrate(&cluster.data());
        if release == released::SIXTH {
            assert!(printed.starts_with("nothing to migrate"), "{printed}");
        } else {
            assert!(printed.starts_with("migrated format") && printed.contains("log entries"), "{release}: {printed}");
        }
        assert!(!printed.contains("skipped"), "{release}: {printed}");
        std::fs::remove_file(cluster.data().join("keys/operator")).expect("it had an owner");
        operators::introduce(&cluster.data());
        let _nodes = start(&cluster, directory.path());
        let recorded = std::fs::read(directory.path().join("acknowledged.json")).expect("they were recorded");
        let recorded: Value = serde_json::from_slice(&recorded).expect("they are JSON");
        let thread = text(&recorded, "thread");
        let mut expected = ids(recorded["messages"].as_array().expect("a list"));
        expected.push(text(&cluster.device(1, "ann", "new-phone").send(&thread, "after the migration").await, "id"));
        let history = ids(&cluster.device(2, "ann", "new-phone").history(&thread).await);
        let lost: Vec<_> = expected.iter().filter(|id| !history.contains(id)).collect();
        assert!(expected.len() > 20 && lost.is_empty(), "{release}: {lost:?}");
        for shard in 0..4 {
            wait::eventually("the replicas have the same rows", async || {
                let first = cluster.rows(1, shard).await;
                (!first.is_null() && first == cluster.rows(2, shard).await && first == cluster.rows(3, shard).await)
                    .then_some(())
            })
            .await;
        }
    }
}

#[tokio::test]
async fn old_directories_stay_unchanged_until_all_of_them_are_migrated_together() {
    let _ports = PORTS.lock().await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let cluster = unpacked_from(released::FIFTH, "killed", directory.path());
    let [first, second, third] = released::directories(&cluster.data());
    let all = || [&first, &second, &third].map(|root| hashes(Path::new(root)));
    let (before, config) = (all(), cluster.config(1).display().to_string());
    for (arguments, status, advice) in [
        (vec!["serve", "--config", &config], 12, "run `messenger migrate` with the data directories of all"),
        (vec!["migrate", &first, &third], 2, "these nodes are missing: 2."),
        (vec!["migrate", &first, "--without", "2", "--without", "3"], 5, "use `messenger recover`"),
        (vec!["migrate", &first, &second, &third, "--dry-run"], 0, "would migrate format 10 to 11"),
    ] {
        let output = messenger(&[], &arguments);
        assert!(output.status.code() == Some(status) && printed(&output).contains(advice), "{arguments:?}: {output:?}");
        assert!(all() == before, "{arguments:?} modified a directory");
    }
    let original = Path::new(&first).join("before-migration");
    std::fs::create_dir(&original).expect("an operator's own directory");
    let output = messenger(&[], &["migrate", &first, &second, &third]);
    assert!(!output.status.success() && printed(&output).contains("already exists"), "{output:?}");
    assert!(all() == before, "a directory was modified");
    std::fs::remove_dir(&original).expect("it is still empty");
    released::migrate(&cluster.data());
    let [one, two, three] = [&first, &second, &third].map(|root| format!("{root}/before-migration"));
    let output = messenger(&[], &["migrate", &one, &two, &three]);
    assert!(!output.status.success() && printed(&output).contains("this is the original"), "{output:?}");
    let kept =
        |(path, hash): (PathBuf, String)| (Path::new(&first).join(path.strip_prefix(&original).expect("inside")), hash);
    let database = Path::new(&first).join("db");
    let is_stored =
        |path: &PathBuf| path.starts_with(&database) || path.ends_with("format") || path.ends_with("synced");
    let stored: BTreeMap<_, _> = before[0].clone().into_iter().filter(|(path, _)| is_stored(path)).collect();
    assert_eq!(hashes(&original).into_iter().map(kept).collect::<BTreeMap<_, _>>(), stored);
}

#[tokio::test]
async fn names_from_version_7_are_upgraded_and_colliding_accounts_both_keep_working() {
    let _ports = PORTS.lock().await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let cluster = unpacked_from(released::SECOND, "killed", directory.path());
    released::migrate(&cluster.data());
    let _nodes = start(&cluster, directory.path());
    let sign_in = async |username: &str| {
        let body = json!({ "username": username, "password": PASSWORD, "device_id": "second" });
        device_of(&cluster, 1, &auth(&cluster, 1, "login", &body).await.expect(200))
    };
    let (unicode, ascii) = ("a@bücher.example", "a@xn--bcher-kva.example");
    let (lower, upper, ipek) = (sign_in("νικος").await, sign_in("ΝΙΚΟΣ").await, sign_in("İpek").await);
    let look_alikes = [sign_in("olga").await, sign_in("\u{43e}lga").await];
    assert!(lower.user != upper.user && look_alikes[0].user != look_alikes[1].user);
    // The existing names may not be indexed yet.
    let rename = async |device: &Device, name: &str| device.patch("/v1/users/me", &json!({ "username": name })).await;
    rename(&ipek, "yu\u{455}uf").await.expect_problem(409, "username_taken");
    wait::eventually("her names are upgraded", async || finds_self(&ipek, "小明").await.then_some(())).await;
    assert!(finds_self(&ipek, "کریمی").await && finds_self(&ipek, "كريمي").await);
    for (logins, device) in
        [(["ipek", "i@xn--bcher-kva.example"], &ipek), (["νικος", unicode], &lower), (["ΝΙΚΟΣ", ascii], &upper)]
    {
        for login in logins {
            assert_eq!(signs_in_as(&cluster, login).await.as_ref(), Some(&device.user), "{login}");
        }
    }
    let _ = lower.patch("/v1/users/me", &json!({ "username": "Νικος" })).await.expect(200);
    ipek.patch("/v1/users/me", &json!({ "username": "νικος" })).await.expect_problem(409, "username_taken");

    let log = |node| std::fs::read_to_string(directory.path().join(format!("node-{node}.log"))).unwrap_or_default();
    let is_indexed = |node| log(node).contains("all usernames are indexed");
    wait::until("the usernames are indexed", wait::PATIENCE, || cluster.nodes().all(is_indexed).then_some(()));
    rename(&ipek, "yu\u{455}uf").await.expect_problem(409, "username_taken");
    for (name, device) in ["Olga", "\u{41e}lga"].into_iter().zip(&look_alikes) {
        let _ = rename(device, name).await.expect(200);
        assert_eq!(signs_in_as(&cluster, name).await.as_ref(), Some(&device.user));
    }
    // The skeleton stays reserved for as long as either of the two accounts has it.
    for (name, device) in ["first", "second"].into_iter().zip(&look_alikes) {
        rename(&ipek, "0lga").await.expect_problem(409, "username_taken");
        let _ = rename(device, name).await.expect(200);
    }
    let _ = rename(&ipek, "0lga").await.expect(200);
}
