//! Tests of `messenger setup` with Pebble as the CA, from a failed first run to a cluster of three nodes.

use super::init::{install, sourced};
use messenger_tests::cluster::{ports, process};
use messenger_tests::device::text;
use messenger_tests::pebble::Pebble;
use messenger_tests::s3::{BUCKET, S3};
use messenger_tests::standalone::{Nodes, messenger, printed};
use messenger_tests::{files, wait};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::process::Command;

pub(super) const NAME: &str = "chat.example.org";
const PASSWORD: &str = "correct horse battery";
const FILE: &str = "Minutes of the first meeting";

fn utf8(path: &Path) -> &str {
    path.to_str().expect("UTF-8")
}

/// Runs the command, checks its exit status, and returns its output.
#[track_caller]
pub(super) fn setup(dir: &Path, ca: &Pebble, port: u16, arguments: &[&str], status: i32) -> String {
    let (port, directory, roots) = (port.to_string(), ca.directory(), ca.ca());
    let local = ["setup", "--dir", utf8(dir), "--port", &port, "--listen-ip", "127.0.0.1", "--skip-dns-check"];
    let acme = ["--acme-directory", &directory, "--acme-ca", utf8(&roots), "--timeout", "60s"];
    let output = messenger(&[], &[&local[..], &acme[..], arguments].concat());
    let log = fs::read_to_string(dir.join("node.log")).unwrap_or_default();
    assert_eq!(output.status.code(), Some(status), "{}\n{log}", printed(&output));
    printed(&output)
}

/// Sends a request to the public name, trusting only the CA's root, and returns the body of a successful response.
pub(super) fn https(root: &Path, port: u16, path: &str, arguments: &[&str]) -> Result<String, String> {
    let mut curl = Command::new("curl");
    curl.args(["-sS", "--fail-with-body", "--max-time", "30", "--noproxy", "*", "--cacert", utf8(root), "--resolve"]);
    curl.arg(format!("{NAME}:{port}:127.0.0.1")).arg(format!("https://{NAME}:{port}{path}")).args(arguments);
    let output = curl.output().expect("curl is installed");
    if output.status.success() { Ok(printed(&output)) } else { Err(printed(&output)) }
}

fn field(body: &str, name: &str) -> String {
    text(&serde_json::from_str::<Value>(body).expect("it is JSON"), name)
}

/// Moves the files of a stopped node as docs/operating/files.md describes.
fn move_files(dir: &Path, bucket: &S3) {
    let media = dir.join("media");
    for path in files::below(&media) {
        let key = format!("files/{}", utf8(path.strip_prefix(&media).expect("it is in the directory")));
        bucket.contents().objects.insert(key, (fs::read(&path).expect("it is readable"), 0));
    }
    fs::remove_dir_all(&media).expect("it is writable");
    let config = fs::read_to_string(dir.join("node.toml")).expect("it is readable");
    let config =
        config.replace(utf8(&media), &format!("s3://{BUCKET}/files")).replace("bootstrap = true", "bootstrap = false");
    fs::write(dir.join("node.toml"), config).expect("it is writable");
    let lines: Vec<String> =
        bucket.environment().iter().map(|(name, value)| format!("{name}={}", value.display())).collect();
    fs::write(dir.join("node.env"), lines.join("\n")).expect("it is writable");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn setup_resumes_after_a_failure_and_its_node_grows_to_three() {
    let port = ports::free_base(4);
    // This CA validates on a closed port, as if a firewall blocked the server.
    let Some(blocked) = Pebble::start(port + 3, 86_400).await else { return };
    let Some(ca) = Pebble::start(port, 86_400).await else { return };
    let temporary = tempfile::tempdir().expect("a temporary directory");
    let mut nodes = Nodes::new(temporary.path());
    let (dir, root) = (temporary.path().join("server"), temporary.path().join("root.pem"));
    fs::write(&root, ca.root().await).expect("it is writable");

    assert!(setup(&dir, &ca, port, &[NAME], 2).contains("--agree-tos") && !dir.exists());
    let failure = setup(&dir, &blocked, port, &["caht.example.org", "--agree-tos"], 1);
    assert!(failure.contains("forward TCP port 443") && !failure.contains("#code="), "{failure}");
    // Another run retries without waiting for the node's backoff.
    assert!(setup(&dir, &blocked, port, &["caht.example.org"], 1).contains("forward TCP port 443"));
    let link = format!("https://{NAME}:{port}/#code=");
    assert!(setup(&dir, &ca, port, &["https://Chat.Example.org./", "--agree-tos"], 0).contains(&link));

    // A lost link is replaced without a restart, but a password never is.
    let log = || fs::read_to_string(dir.join("node.log")).expect("it is readable");
    let output = setup(&dir, &ca, port, &[NAME], 0);
    assert!(!output.contains("Starting"), "{output}\n{}", log());
    let (code, _) = output.split_once(&link).and_then(|(_, rest)| rest.split_once('&')).expect("it prints a link");
    let wait_https =
        |port| wait::until("the certificate is served", wait::PATIENCE, || https(&root, port, "/readyz", &[]).ok());
    let send = |path: &str, body: Value| {
        https(&root, port, path, &["-H", "Content-Type: application/json", "-d", &body.to_string()]).expect(path)
    };
    wait_https(port);
    send("/v1/auth/password/reset", json!({"username": "admin", "code": code, "new_password": PASSWORD}));
    assert!(!setup(&dir, &ca, port, &[NAME], 0).contains("#code="));
    assert!(setup(&dir, &ca, port, &["other.example.org"], 2).contains("--rename"));
    let session = send("/v1/auth/login", json!({"username": "admin", "password": PASSWORD}));
    let bearer = format!("Authorization: Bearer {}", field(&session, "access_token"));
    let upload = https(&root, port, "/v1/assets", &["-H", &bearer, "-H", "Content-Type: text/plain", "-d", FILE]);
    let file = field(&upload.expect("the upload succeeds"), "url");

    let cluster = dir.join("cluster");
    let operator = sourced(&cluster.join("operator.env"));
    let (_, server) = operator.iter().find(|(name, _)| name == "MESSENGER_SERVER").expect("it is set");
    let health = messenger(&operator, &["health", "--url", server]);
    assert!(health.status.success(), "{health:?}");

    // Purging an earlier package deleted the configuration and kept the data.
    process::kill_all(&dir);
    fs::remove_file(dir.join("node.toml")).expect("it is writable");
    let output = setup(&dir, &ca, port, &[NAME, "--agree-tos"], 0);
    assert!(output.contains("Keeping the data") && output.contains("An admin can already sign in"), "{output}");

    let bucket = S3::start().await;
    process::kill_all(&dir);
    move_files(&dir, &bucket);
    setup(&dir, &ca, port, &[NAME], 0);
    for id in [2, 3] {
        let host = format!("127.0.0.1:{}", port + id - 1);
        let added = messenger(&[], &["init", "--dir", utf8(&cluster), "--add", &host, "--data-dir", "data"]);
        assert!(added.status.success(), "{added:?}");
        install(&mut nodes, &cluster, id);
        nodes.wait_ready();
    }
    wait_https(port + 2);
    assert_eq!(https(&root, port + 2, &file, &["-H", &bearer]).as_deref(), Ok(FILE));
    wait::until("every shard has three replicas", wait::PATIENCE, || {
        let status = messenger(&operator, &["cluster", "status", "--output", "json"]);
        let status: Value = serde_json::from_slice(&status.stdout).ok()?;
        let votes = |replica: &Value| replica["role"] == "leader" || replica["role"] == "follower";
        let has_three =
            |shard: &Value| shard["replicas"].as_array().is_some_and(|all| all.len() == 3 && all.iter().all(votes));
        status["shards"].as_array()?.iter().all(has_three).then_some(())
    });
    fs::remove_file(dir.join("node.toml")).expect("it is writable");
    assert!(setup(&dir, &ca, port, &[NAME], 3).contains("whose configuration is missing"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn setup_restores_a_server_after_mistakes_and_replaces_no_data() {
    let port = ports::free_base(1);
    let Some(ca) = Pebble::start(port, 86_400).await else { return };
    let temporary = tempfile::tempdir().expect("a temporary directory");
    let _nodes = Nodes::new(temporary.path());
    let [old, new, backups] = ["old", "new", "backups"].map(|name| temporary.path().join(name));
    let operate = |dir: &Path, arguments: &[&str]| {
        let output = messenger(&sourced(&dir.join("cluster/operator.env")), arguments);
        assert!(output.status.success(), "{output:?}");
    };
    let restore = |dir: &Path, options: &[&str], status| {
        setup(dir, &ca, port, &[&[NAME, "--agree-tos", "--restore", utf8(&backups)], options].concat(), status)
    };
    assert!(restore(&new, &[], 2).contains("does not exist") && !new.exists());
    setup(&old, &ca, port, &[NAME, "--agree-tos"], 0);
    operate(&old, &["user", "create", "before"]);
    operate(&old, &["backup", "create", utf8(&backups), "--files"]);
    assert!(restore(&old, &[], 5).contains("nothing was changed"));
    process::kill_all(&old);

    assert!(restore(&new, &["--at", "soon"], 2).contains("--at") && !new.exists());
    fs::create_dir(&new).expect("it is writable");
    fs::rename(old.join("media"), new.join("media")).expect("it is writable");
    assert!(restore(&new, &["--at", "2020-01-01T00:00Z"], 2).contains("the restore is incomplete"));
    process::kill_all(&new);
    assert!(setup(&new, &ca, port, &[NAME], 2).contains("--restore"));
    assert!(restore(&new, &["--old-keys", utf8(&old)], 0).contains("confirm-restore"));
    for name in ["hs256", "encryption-key"] {
        assert_eq!(fs::read(new.join(name)).expect("it exists"), fs::read(old.join(name)).expect("it exists"));
    }

    operate(&new, &["user", "create", "after"]);
    assert!(restore(&new, &[], 0).contains("already restored"));
    assert!(restore(&new, &["--at", "latest"], 5).contains("nothing was changed"));
    for user in ["before", "after"] {
        operate(&new, &["user", "reset", user]);
    }
    process::kill_all(&new);
}
