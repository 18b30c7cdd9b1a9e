//! Tests of configuration files and variables as people write them.

use messenger_tests::cluster::binary;
use std::fs;
use std::path::Path;
use std::process::{Command, Output};

fn messenger(directory: &Path, environment: &[(&str, &str)], arguments: &[&str]) -> Output {
    Command::new(binary::messenger())
        .args(arguments)
        .current_dir(directory)
        .env_clear()
        .envs(environment.iter().copied())
        .output()
        .expect("the binary starts")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("commands print UTF-8")
}

/// Every file that a node of its own reads, but for certificates.
const FILES: [&str; 5] = ["node.toml", "keys.json", "hs256", "operators.json", "join"];

/// A directory with them.
fn configured() -> tempfile::TempDir {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let secret = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=\n";
    let contents = [
        "[node]\nid = 1\ndata_dir = \"data\"\n[cluster]\nid = \"000102030405060708090a0b0c0d0e0f\"\nreplication = 1\n\
         nodes = [{ id = 1, client_addr = \"a:1\", peer_addr = \"a:2\", admin_addr = \"a:3\" }]\n\
         [auth]\nkeys = \"keys.json\"\noperators = \"operators.json\"\n",
        "{\"issuer\": \"i\", \"audience\": \"a\",\n \"keys\": [{\"kid\": \"k\", \"algorithm\": \"HS256\", \"secret_file\": \"hs256\"}]}\n",
        secret,
        "{\"operators\": [\n {\"name\": \"dana\", \"role\": \"full\", \"secret_file\": \"join\"}]}\n",
        secret,
    ];
    for (name, content) in FILES.into_iter().zip(contents) {
        fs::write(directory.path().join(name), content).expect("it is writable");
    }
    directory
}

fn checked(directory: &Path) -> (Option<i32>, String) {
    let output = messenger(directory, &[], &["config", "check"]);
    (output.status.code(), text(&output.stderr))
}

#[test]
fn every_file_is_read_as_an_editor_saves_it_or_refused_with_the_remedy() {
    let directory = configured();
    assert_eq!(checked(directory.path()), (Some(0), String::new()));
    for name in FILES {
        let path = directory.path().join(name);
        let good = fs::read_to_string(&path).expect("it is readable");
        let windows = good.replace('\n', "\r\n");
        for same in [format!("\u{feff}{good}"), windows.clone(), format!("\u{feff}{windows}\r\n ")] {
            fs::write(&path, &same).expect("it is writable");
            assert_eq!(checked(directory.path()), (Some(0), String::new()), "{name}: {same:?}");
        }
        let utf16: Vec<u8> = format!("\u{feff}{windows}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (content, remedy) in [(utf16.as_slice(), "save it as UTF-8"), (b"\r\n", "is empty")] {
            fs::write(&path, content).expect("it is writable");
            let (status, said) = checked(directory.path());
            assert!(status == Some(3) && said.contains(name) && said.contains(remedy), "{name}: {said}");
        }
        fs::remove_file(&path).expect("it is ours");
        let (status, said) = checked(directory.path());
        assert!(status == Some(3) && said.contains(name) && said.contains("there is no such file"), "{name}: {said}");
        fs::create_dir(&path).expect("it is writable");
        let (status, said) = checked(directory.path());
        assert!(status == Some(3) && said.contains(name) && said.contains("is a directory"), "{name}: {said}");
        fs::remove_dir(&path).expect("it is ours");
        fs::write(&path, good).expect("it is writable");
    }
}

#[test]
fn a_mistake_in_a_file_of_keys_is_told_with_its_cause() {
    let directory = configured();
    let path = directory.path().join("keys.json");
    let good = fs::read_to_string(&path).expect("it is readable");
    for (from, to, cause) in [
        ("HS256", "HS512", "keys[0].algorithm: unknown variant `HS512`"),
        ("\"kid\"", "\"id\"", "unknown field `id`"),
        ("}]", "},]", "trailing comma"),
    ] {
        fs::write(&path, good.replacen(from, to, 1)).expect("it is writable");
        let (status, said) = checked(directory.path());
        assert!(status == Some(3) && said.contains("line 2") && said.contains(cause), "{said}");
    }
}

#[test]
fn variables_are_read_as_people_set_them() {
    let directory = configured();
    let print = |environment: &[(&str, &str)]| messenger(directory.path(), environment, &["config", "print"]);
    let plain = print(&[]);
    assert!(plain.status.success() && plain.stderr.is_empty(), "{plain:?}");

    // As `docker run --env-file` passes them on.
    let quoted = print(&[("MESSENGER_DATA", "\"/data\""), ("MESSENGER_LOG", " 'warning' "), ("MESSENGER_ZONE", "''")]);
    let table: toml::Table = text(&quoted.stdout).parse().expect("it is TOML");
    assert_eq!((table["node"]["data_dir"].as_str(), table["log"]["filter"].as_str()), (Some("/data"), Some("warn")));

    // Nothing is nothing, whatever the variable.
    let help = text(&messenger(directory.path(), &[], &["config", "print", "--help"]).stdout);
    let names: Vec<&str> = help.split("[env: ").skip(1).filter_map(|rest| rest.split('=').next()).collect();
    assert!(names.len() >= 10 && names.contains(&"MESSENGER_DATA"), "{help}");
    for nothing in ["", " ", "\"\""] {
        let empty: Vec<(&str, &str)> = names.iter().map(|name| (*name, nothing)).collect();
        let printed = print(&empty);
        assert_eq!((text(&printed.stdout), text(&printed.stderr)), (text(&plain.stdout), String::new()), "{nothing:?}");
        let help = messenger(directory.path(), &empty, &["config", "print", "--help"]);
        assert!(text(&help.stdout).contains("[env: MESSENGER_DATA="), "{help:?}");
    }
}

#[test]
fn what_a_variable_says_wrongly_is_told_by_its_own_name() {
    let directory = configured();
    for (name, value, flag) in [
        ("MESSENGER_LISTEN_IP", "here", "--listen-ip"),
        ("MESSENGER_DATA", "~/data", "--data"),
        ("MESSENGER_LOG_FORMAT", "xml", "--log-format"),
    ] {
        let refused = messenger(directory.path(), &[(name, value)], &["config", "check"]);
        let said = text(&refused.stderr);
        assert!(refused.status.code() == Some(2) && said.contains(name) && !said.contains(flag), "{said}");
        let refused = messenger(directory.path(), &[], &["config", "check", flag, value]);
        let said = text(&refused.stderr);
        assert!(refused.status.code() == Some(2) && said.contains(flag) && !said.contains(name), "{said}");
    }
    let warned = messenger(directory.path(), &[("MESSENGER_DATA_DIR", "/data")], &["config", "check"]);
    let said = text(&warned.stderr);
    assert!(
        warned.status.success() && said.contains("MESSENGER_DATA_DIR has no effect: did you mean MESSENGER_DATA?"),
        "{said}"
    );
}
