//! Tests of a newcomer's installation: `messenger init`, and `messenger config check --connect`.

use messenger_client::{ServerUrl, Trust};
use messenger_tests::cluster::ports;
use messenger_tests::files;
use messenger_tests::servers::{S3, SMTP, Server};
use messenger_tests::standalone::{Nodes, Variables, invitation, messenger, printed, sign_up_and_send_photo};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

fn init(dir: &Path, arguments: &[&str]) -> Output {
    messenger(&[], &[&["init", "--dir", dir.to_str().expect("UTF-8")], arguments].concat())
}

fn contents(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    files::below(dir).into_iter().map(|path| (path.clone(), fs::read(path).expect("it is readable"))).collect()
}

/// The variables that a shell has after it reads a file.
pub(super) fn sourced(file: &Path) -> Variables {
    let shell = Command::new("sh").args(["-c", "set -a; . \"$0\"; env"]).arg(file).env_clear().output();
    let all = String::from_utf8(shell.expect("there is a shell").stdout).expect("it is UTF-8");
    let pairs = all.lines().filter_map(|line| line.split_once('='));
    let pairs = pairs.filter(|(name, _)| name.starts_with("MESSENGER_") || name.starts_with("AWS_"));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// Copies a node's directory to its own place, as to `/etc/messenger` on its host, and starts the node.
pub(super) fn install(nodes: &mut Nodes, dir: &Path, id: u16) {
    let etc = dir.with_file_name(format!("host-{id}"));
    files::copy(&dir.join(format!("node-{id}")), &etc);
    let here = |(name, value): (String, String)| (name, value.replace("/etc/messenger", etc.to_str().expect("UTF-8")));
    let variables: Variables = sourced(&etc.join("node.env")).into_iter().map(here).collect();
    nodes.start(&etc.join("node.toml"), &variables);
}

#[tokio::test]
async fn init_leads_from_host_names_to_a_tls_cluster_with_accounts_and_files_that_can_grow_and_move() {
    let root = tempfile::tempdir().expect("a temporary directory");
    let (dir, media) = (root.path().join("ann's cluster"), root.path().join("files"));
    let base = ports::free_base(4);
    let hosts =
        [0, 1, 2, 3].map(|node| format!("{}:{}", if node == 1 { "localhost" } else { "127.0.0.1" }, base + node));
    let options = ["--shards", "2", "--data-dir", "data", "--media", media.to_str().expect("UTF-8")];
    let arguments = [&options[..], &[&hosts[0], &hosts[1], &hosts[2]]].concat();
    let created = init(&dir, &arguments);
    assert!(created.status.success(), "{created:?}");

    let before = contents(&dir);
    let secrets =
        ["ca/ca.key", "operator.secret", "prometheus.secret", "join.secret"].map(|name| &before[&dir.join(name)]);
    for (path, content) in &before {
        assert_eq!(fs::metadata(path).expect("it is there").permissions().mode() & 0o077, 0, "{}", path.display());
        let is_on_a_node = path.strip_prefix(&dir).is_ok_and(|name| name.to_string_lossy().starts_with("node-"));
        assert!(!(is_on_a_node && secrets.contains(&content)), "{}", path.display());
    }
    let again = init(&dir, &arguments);
    assert!(again.status.code() == Some(2) && printed(&again).contains("--add"), "{again:?}");

    let mut nodes = Nodes::new(root.path());
    (1..=3).for_each(|id| install(&mut nodes, &dir, id));
    nodes.wait_ready();
    let operator = sourced(&dir.join("operator.env"));
    let trust = Trust::only(&before[&dir.join("ca/ca.pem")]).expect("it is a CA");
    let urls =
        hosts.clone().map(|host| format!("https://{host}").parse::<ServerUrl>().expect("a URL").trusting(&trust));
    sign_up_and_send_photo(&urls[0], &urls[1], Some(&invitation(&operator))).await;

    let add = || init(&dir, &["--add", &hosts[3], "--data-dir", "data"]);
    let (added, twice) = (add(), add());
    assert!(added.status.success() && twice.status.code() == Some(2), "{added:?} {twice:?}");
    assert!(printed(&added).contains("operator.env"), "{added:?}");
    let after = contents(&dir);
    assert!(before.iter().all(|(path, content)| after.get(path) == Some(content)), "an existing file changed");
    assert_ne!(after[&dir.join("node-4/tls/node.key")], after[&dir.join("node-1/tls/node.key")]);
    install(&mut nodes, &dir, 4);
    nodes.wait_ready();
    sign_up_and_send_photo(&urls[3], &urls[2], Some(&invitation(&operator))).await;
    let status = messenger(&operator, &["cluster", "status", "--output", "json"]);
    let status: Value = serde_json::from_slice(&status.stdout).expect("it is JSON");
    assert_eq!((&status["nodes"][3]["state"], &status["settings"]["differences"]), (&json!("active"), &json!([])));
    let location = &status["backup_location"];
    assert_eq!((&location["shares_data_disk"], &location["unshared_nodes"]), (&json!(true), &json!([])), "{location}");

    drop(nodes);
    let _nodes = restart_at_other_peer_ports(root.path(), base + ports::PEER_OFFSET);
    sign_up_and_send_photo(&urls[0], &urls[3], Some(&invitation(&operator))).await;
}

/// Gives each of four stopped nodes a new peer port, and the port of the node that joined as its contact.
fn restart_at_other_peer_ports(root: &Path, first: u16) -> Nodes {
    let mut nodes = Nodes::new(root);
    for (id, port) in (1..=4).zip(first..) {
        let path = root.join(format!("host-{id}/node.toml"));
        let config = fs::read_to_string(&path).expect("it exists");
        fs::write(&path, config.replace(&format!(":{port}\""), &format!(":{}\"", port + 40))).expect("it is writable");
        nodes.start(&path, &[("MESSENGER_CONTACT".into(), format!("127.0.0.1:{}", first + 43))]);
    }
    nodes.wait_ready();
    nodes
}

#[test]
fn init_prepares_a_restore_and_a_standby_from_what_was_kept_off_site() {
    let root = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| root.path().join(name).to_str().expect("UTF-8").to_owned();
    let read = |name: &str| fs::read_to_string(path(name)).expect("it exists");
    let (base, key, place, old) = (ports::free_base(3), path("backup.key"), path("off-site"), path("old/cluster"));
    let prepare = |site: &str, files: &str, more: &[&str]| {
        let files = path(files);
        let options = ["--data-dir", "data", "--media", &files, "--key-file", &key];
        init(&root.path().join(site).join("cluster"), &[&options[..], more].concat())
    };
    let operate = |site: &str, arguments: &[&str]| {
        let output = messenger(&sourced(&root.path().join(site).join("cluster/operator.env")), arguments);
        assert!(output.status.success(), "{output:?}");
        printed(&output)
    };
    assert!(messenger(&[], &["backup", "keygen", &key]).status.success());
    let created = prepare("old", "old/files", &["--shards", "2", &format!("127.0.0.1:{base}")]);
    assert!(created.status.success(), "{created:?}");
    let mut nodes = Nodes::new(&root.path().join("old"));
    install(&mut nodes, Path::new(&old), 1);
    nodes.wait_ready();
    operate("old", &["user", "create", "before"]);
    operate("old", &["backup", "create", &place]);
    drop(nodes);

    let hosts = format!("127.0.0.1:{},127.0.0.1:{}", base + 1, base + 2);
    let keyless = init(&root.path().join("keyless"), &[&hosts, "--restore", &place]);
    assert!(printed(&keyless).contains("is encrypted") && !root.path().join("keyless").exists(), "{keyless:?}");
    assert!(printed(&prepare("bare", "files", &[&hosts, "--restore", &place])).contains("--old-keys is missing"));
    let standby = |files: &str| {
        printed(&prepare("standby", files, &[&hosts, "--restore", &place, "--old-keys", &old, "--standby"]))
    };
    assert!(standby("old/files").contains("separate file storage"));
    assert!(standby("files").contains(&format!("messenger restore '{place}' --standby")));

    let prepared = prepare("new", "new/files", &[&hosts, "--restore", &place, "--old-keys", &old]);
    assert!(printed(&prepared).contains(&format!("messenger restore '{place}' --revoke-api-keys")), "{prepared:?}");
    for name in ["hs256", "encryption-key", "backup.key"] {
        assert_eq!(read(&format!("new/cluster/node-2/{name}")), read(&format!("old/cluster/node-1/{name}")));
    }
    let mut nodes = Nodes::new(&root.path().join("new"));
    (1..=2).for_each(|id| install(&mut nodes, &root.path().join("new/cluster"), id));
    operate("new", &["restore", "--revoke-api-keys"]);
    nodes.wait_ready();
    operate("new", &["cluster", "confirm-restore"]);
    assert!(operate("new", &["user", "list"]).contains("before"));
}

#[test]
fn the_status_names_a_node_that_has_a_separate_backup_directory() {
    let root = tempfile::tempdir().expect("a temporary directory");
    let (dir, media, base) = (root.path().join("cluster"), root.path().join("files"), ports::free_base(2));
    let hosts = format!("127.0.0.1:{base},127.0.0.1:{}", base + 1);
    let created =
        init(&dir, &["--shards", "1", "--data-dir", "data", "--media", media.to_str().expect("UTF-8"), &hosts]);
    assert!(created.status.success(), "{created:?}");
    let file = dir.join("node-2/node.toml");
    let config = fs::read_to_string(&file).expect("it exists").replace("files-backups", "other-backups");
    fs::write(file, config).expect("it is writable");
    let mut nodes = Nodes::new(root.path());
    (1..=2).for_each(|id| install(&mut nodes, &dir, id));
    nodes.wait_ready();
    let status = printed(&messenger(&sourced(&dir.join("operator.env")), &["cluster", "status"]));
    // Either node can respond, and names the other.
    let names = |place: &str, node: u16| {
        status.contains(&format!("{place} is not shared with, or not writable by, node {node}."))
    };
    assert!(names("files-backups", 2) || names("other-backups", 1), "{status}");
}

#[test]
fn a_node_is_added_only_with_the_current_ca() {
    let root = tempfile::tempdir().expect("a temporary directory");
    let dir = root.path().join("cluster");
    let path = |name: &str| dir.join(name).to_str().expect("UTF-8").to_owned();
    let copy = |from: &str, to: &str| fs::copy(path(from), path(to)).map(drop).expect("it is writable");
    let fails = |output: Output, cause: &str| {
        assert!(output.status.code() == Some(3) && printed(&output).contains(cause), "{output:?}");
    };
    assert!(init(&dir, &["127.0.0.1"]).status.success() && init(&dir, &["--add", "127.0.0.2"]).status.success());
    assert!(messenger(&[], &["cert", "ca", "--dir", &path("new")]).status.success());
    let both = ["ca/ca.pem", "new/ca.pem"].map(|name| fs::read(path(name)).expect("it exists")).concat();

    copy("new/ca.pem", "node-2/tls/ca.pem");
    fails(messenger(&[], &["config", "check", "--config", &path("node-2/node.toml")]), "not signed by a trusted CA");
    let add = || init(&dir, &["--add", "127.0.0.3"]);
    copy("new/ca.pem", "node-1/tls/ca.pem");
    fails(add(), "If you replaced the CA");
    copy("new/ca.pem", "ca/ca.pem");
    fails(add(), "ca.key does not belong");
    assert!(!dir.join("node-3").exists());
    fs::write(path("ca/ca.pem"), both).expect("it is writable");
    copy("new/ca.key", "ca/ca.key");
    let added = add();
    assert!(added.status.success(), "{added:?}");
}

#[test]
fn init_names_what_is_wrong_and_writes_nothing() {
    let root = tempfile::tempdir().expect("a temporary directory");
    for (arguments, cause) in [
        (&["a.example", "b.example"][..], "--media"),
        (&["a.example", "a.example"], "listed twice"),
        (&["a.example:7401", "a.example:7501"], "listed twice"),
        (&["https://a.example"], "no https://"),
        (&["0.0.0.0"], "--listen-ip"),
        (&["a.example", "--zone", "a,b"], "2 zones for 1 hosts"),
        (&["a.example", "--media", "gs://files"], "media.place"),
        (&["a.example", "--mail-host", "b.example", "--mail-from", "Chat"], "mail.from"),
        (&["a.example", "--add", "--shards", "4"], "cannot be used with"),
        (&["a.example", "--add"], "cluster"),
        (&["a.example", "--agree-tos"], "require --acme"),
        (&["a.example", "--acme", "b.example"], "--agree-tos"),
        (&["a.example", "--acme", "a.example", "--agree-tos"], "public name"),
    ] {
        let refused = init(&root.path().join("cluster"), arguments);
        assert!(!refused.status.success() && printed(&refused).contains(cause), "{arguments:?}: {}", printed(&refused));
        assert_eq!(fs::read_dir(root.path()).expect("it is there").count(), 0, "{arguments:?}");
    }
}

#[test]
fn config_check_connects_to_the_store_and_the_mail_server_on_request() {
    let Some(store) = Server::start_python(S3, &json!({"bucket": "files"})) else { return };
    let Some(mail) = Server::start(SMTP, &json!({"tls": "none", "user": "chat", "password": "hunter2"})) else {
        return;
    };
    let root = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| root.path().join(name).to_str().expect("UTF-8").to_owned();
    let aws = "\u{feff}export AWS_ACCESS_KEY_ID=key\r\nAWS_SECRET_ACCESS_KEY=secret\r\nAWS_REGION=us-east-1\r\n";
    fs::write(path("aws"), format!("{aws}AWS_ENDPOINT=http://127.0.0.1:{}\r\n", store.port)).expect("it is writable");
    fs::write(path("smtp"), "hunter2\r\n").expect("it is writable");
    let options = format!(
        "127.0.0.1 --media s3://files/chat --env-file {} --mail-host 127.0.0.1 --mail-port {} --mail-tls none \
         --mail-from chat@example.org --mail-user chat --mail-password-file {}",
        path("aws"),
        mail.port,
        path("smtp")
    );
    let created = init(&root.path().join("cluster"), &options.split(' ').collect::<Vec<_>>());
    assert!(created.status.success(), "{created:?}");
    let (config, variables) = (path("cluster/node-1/node.toml"), sourced(&root.path().join("cluster/node-1/node.env")));
    let check = |more: &[&str]| {
        let output = messenger(&variables, &[&["config", "check", "--config", &config], more].concat());
        (output.status.code(), printed(&output))
    };
    let text = fs::read_to_string(&config).expect("it is there");
    let with_backups = |place: &str| text.replace("s3://files/chat-backups", &path(place));
    fs::write(&config, with_backups("backups/daily")).expect("it is writable");
    let (status, lines) = check(&["--connect"]);
    let expected = ["media.place: s3://files/chat is writable", "backups/daily is writable", "mail.host: connected"];
    assert!(status == Some(0) && expected.iter().all(|line| lines.contains(line)), "{lines}");
    assert!(mail.said().len() == 1 && !root.path().join("backups").exists(), "the check left something behind");

    fs::write(&config, with_backups("smtp/daily").replace("s3://files", "s3://other")).expect("it is writable");
    fs::write(path("cluster/node-1/smtp-password"), "hunter3").expect("it is writable");
    assert_eq!(check(&[]).0, Some(0));
    let (status, lines) = check(&["--connect"]);
    let expected =
        ["media.place: s3://other/chat: cannot write", "cannot be created", "Authentication failed", "3 problems"];
    assert!(status == Some(3) && expected.iter().all(|line| lines.contains(line)), "{lines}");
    assert!(!lines.contains("hunter"), "{lines}");
}
