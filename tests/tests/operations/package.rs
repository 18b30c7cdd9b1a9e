//! Tests of the Debian package's contents. `.ci/dist` tests its installation and upgrade.

use messenger_tests::cluster::binary;
use messenger_tests::missing;
use messenger_tests::workspace;
use std::fs;
use std::path::Path;
use std::process::{Command, Output};

const SECRET: &str = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=";

/// Runs the binary as on the second node of the configuration that comes with the package.
fn messenger(arguments: &[&str]) -> Output {
    let mut command = Command::new(binary::messenger());
    command.args(arguments).env_clear().env("MESSENGER_HOST", "10.0.0.2").output().expect("the binary starts")
}

/// The output of a program that is to succeed; nothing, with a word on it, where it is not installed.
fn installed(program: &str, arguments: &[&str]) -> Option<String> {
    let Ok(output) = Command::new(program).args(arguments).env("DEB_COMPRESSION", "none").output() else {
        missing::skip(&format!("{program} is not installed"));
        return None;
    };
    assert!(output.status.success(), "{program} {arguments:?}: {output:?}");
    Some(String::from_utf8(output.stdout).expect("it is UTF-8"))
}

/// Runs the purge script on `directory` instead of the system directories.
fn assert_purge_keeps_data(postrm: String, directory: &Path) {
    let path = |name: &str| directory.join(name).to_str().expect("it is UTF-8").to_owned();
    let places = [("/var/lib/messenger", "data"), ("/etc/messenger", "etc"), ("/etc/systemd", "systemd")];
    let purge = places.iter().fold(postrm, |script, (there, here)| script.replace(there, &path(here)));
    fs::create_dir(path("data")).expect("it is writable");
    fs::create_dir(path("etc")).expect("it is writable");
    fs::write(path("data/messages"), "the only copy").expect("it is writable");
    let said = installed("sh", &["-c", &purge, "postrm", "purge"]).expect("there is a shell");
    assert!(said.contains(&path("data")) && Path::new(&path("data/messages")).exists(), "{said}");
    assert!(!Path::new(&path("etc")).exists(), "what is empty goes");
    fs::create_dir(path("etc")).expect("it is writable");
    fs::write(path("etc/node.toml"), "").expect("it is writable");
    installed("sh", &["-c", &purge, "postrm", "purge"]);
    assert!(Path::new(&path("etc/node.toml")).exists(), "the data needs its configuration");
    fs::remove_file(path("data/messages")).expect("it is writable");
    installed("sh", &["-c", &purge, "postrm", "purge"]);
    assert!(!Path::new(&path("etc")).exists());
}

#[test]
fn the_debian_package_has_all_that_a_node_needs_and_keeps_its_data() {
    if installed("dpkg-deb", &["--version"]).is_none() || installed("dpkg-shlibdeps", &["--version"]).is_none() {
        return;
    }
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name).to_str().expect("it is UTF-8").to_owned();
    let build = workspace::root().join("deploy/debian/build.sh");
    let binary = binary::messenger().display().to_string();
    let package = installed(build.to_str().expect("UTF-8"), &[&binary, &path("out")]).expect("it is shipped");
    let package = package.trim();
    let ask = |arguments: &[&str]| installed("dpkg-deb", arguments).expect("it is here");
    let control = ask(&["--field", package]);
    let version = String::from_utf8(messenger(&["--version"]).stdout).expect("it is UTF-8");
    assert!(
        control.contains(&format!("Version: {}-1\n", version.split_whitespace().nth(1).expect("a version"))),
        "{control}"
    );
    assert!(control.contains("libc6 (>= ") && control.contains("adduser, ca-certificates"), "{control}");
    let root = path("root");
    ask(&["--raw-extract", package, &root]);
    let read =
        |name: &str| fs::read_to_string(format!("{root}/{name}")).unwrap_or_else(|error| panic!("{name}: {error}"));
    let unit = read("usr/lib/systemd/system/messenger.service");
    assert!(unit.contains("ExecStart=/usr/bin/messenger serve --config /etc/messenger/node.toml\n"), "{unit}");
    assert!(!unit.contains("/usr/local"), "{unit}");
    for file in [
        "usr/share/man/man1/messenger-cluster-drain.1.gz",
        "usr/share/bash-completion/completions/messenger",
        "usr/share/zsh/vendor-completions/_messenger",
        "usr/share/fish/vendor_completions.d/messenger.fish",
        "usr/share/doc/messenger/copyright",
        "usr/share/doc/messenger/THIRD-PARTY-LICENSES.txt",
        "usr/share/doc/messenger/docs/operating/install.md",
        "usr/share/doc/messenger/examples/rules.yml",
    ] {
        assert!(Path::new(&root).join(file).is_file(), "{file}");
    }
    let released = fs::read_to_string(workspace::root().join("tests/released/pages.txt")).expect("the list exists");
    for page in released.lines() {
        assert!(Path::new(&root).join("usr/share/doc/messenger").join(page).is_file(), "{page}");
    }
    for script in ["postinst", "prerm", "postrm"] {
        installed("sh", &["-n", &format!("{root}/DEBIAN/{script}")]);
    }
    assert_purge_keeps_data(read("DEBIAN/postrm"), directory.path());

    // The template lacks only the cluster id and the keys, and the check reports both.
    let config = format!("{root}/etc/messenger/node.toml");
    fs::write(&config, read("usr/share/messenger/node.toml")).expect("it is writable");
    let check = || messenger(&["config", "check", "--config", &config]);
    let said = String::from_utf8(check().stderr).expect("it is UTF-8");
    assert!(said.contains("cluster.id: ") && said.contains("auth.keys: ") && said.lines().count() == 3, "{said}");
    let text = read("etc/messenger/node.toml").replace("id = \"\"", "id = \"000102030405060708090a0b0c0d0e0f\"");
    fs::write(&config, text).expect("it is writable");
    let keys =
        format!(r#"{{"issuer":"i","audience":"a","keys":[{{"kid":"k","algorithm":"HS256","secret":"{SECRET}"}}]}}"#);
    fs::write(format!("{root}/etc/messenger/keys.json"), keys).expect("it is writable");
    assert!(check().status.success(), "{:?}", check());
    let help = String::from_utf8(messenger(&["serve", "--help"]).stdout).expect("it is UTF-8");
    let variables = read("usr/share/messenger/node.env");
    let variables = variables.lines().filter_map(|line| line.strip_prefix("#MESSENGER_")?.split_once('='));
    let names: Vec<&str> = variables.map(|(name, _)| name).collect();
    assert!(
        names.len() > 2 && names.iter().all(|name| help.contains(&format!("[env: MESSENGER_{name}="))),
        "{names:?}"
    );
}
