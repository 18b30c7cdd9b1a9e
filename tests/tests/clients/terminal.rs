//! Tests of the chat's input: a terminal whose keys were typed ahead, and no input at all; and of the sign-ins that it keeps.

use messenger_tests::cluster::{Cluster, binary};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::talker::Talker;
use messenger_tests::wait;
use nix::pty::openpty;
use serde_json::json;
use std::fs::File;
use std::io::{Read, Write};
use std::process::{Command, Stdio};

#[test]
fn what_is_typed_ahead_of_the_prompt_is_sent() {
    let cluster = Cluster::shared();
    let (alice, bob) = (unique("alice"), unique("bob"));
    let terminal = openpty(None, None).expect("there are terminals");
    let mut keys = File::from(terminal.master);
    let mut screen = keys.try_clone().expect("a file handle can be cloned");
    keys.write_all(b"one\rtwo\rthree\r").expect("a terminal takes keys before anybody reads them");
    let side = || Stdio::from(terminal.slave.try_clone().expect("a file handle can be cloned"));
    let mut chat = Command::new(binary::messenger())
        .args(["chat", "--as", &alice, "--with", &bob, "--server", &format!("http://{}", cluster.client_addr(1))])
        .arg("--data")
        .arg(cluster.data())
        .env("TERM", "xterm")
        .stdin(side())
        .stdout(side())
        .stderr(side())
        .spawn()
        .expect("the binary starts");
    // Somebody looks: a screen that is full would stop the chat.
    std::thread::spawn(move || while matches!(screen.read(&mut [0; 1024]), Ok(1..)) {});

    let his = Talker::start(&cluster, 2, &bob, "phone", &alice);
    let says = |expected: &[&str]| {
        his.sees(expected.last().expect("something is said"));
        let from_her = |line: String| line.split_once(": ").map(|(_, text)| text.to_owned());
        let heard: Vec<String> =
            his.shown().into_iter().filter(|line| line.contains(&format!(" {alice}: "))).filter_map(from_her).collect();
        assert_eq!(heard, expected);
    };
    says(&["one", "two", "three"]);
    // The prompt stands by now; several lines come at once, as from a clipboard.
    keys.write_all(b"four\rfive\r").expect("the chat runs");
    says(&["one", "two", "three", "four", "five"]);
    // A line that is not sent yet is no secret, what it says is.
    let typing = format!("{alice} is typing");
    let told = || his.shown().iter().filter(|line| line.contains(&typing)).count();
    let before = told();
    keys.write_all(b"six").expect("the chat runs");
    wait::until("word of typing", wait::PATIENCE, || (told() > before).then_some(()));
    assert!(!his.shown().iter().any(|line| line.contains("six")));
    keys.write_all(b"\x15/quit\r").expect("the chat runs");
    let status = wait::until("the chat ends", wait::PATIENCE, || chat.try_wait().ok().flatten());
    assert_eq!(status.code(), Some(0));
}

#[tokio::test]
async fn a_new_device_without_input_shows_what_waits() {
    let cluster = Cluster::shared();
    let (alice, bob) = (unique("alice"), unique("bob"));
    let hers = cluster.device(1, &alice, "curl");
    let thread = hers.one_to_one(&bob).await;
    hers.send(&thread, "name\tsize\r\na\t1\r\n").await;
    let chat = Command::new(binary::messenger())
        .args(["chat", "--as", &bob, "--with", &alice, "--server", &format!("http://{}", cluster.client_addr(2))])
        .arg("--data")
        .arg(cluster.data())
        .stdin(Stdio::null())
        .output()
        .expect("the binary starts");
    let shown = String::from_utf8_lossy(&chat.stdout);
    assert!(chat.status.success(), "{chat:?}");
    assert!(shown.contains(&format!(" {alice}: name\tsize\n        a\t1 (not encrypted)\n")), "{shown}");
}

/// Signs somebody new in, with the password piped in.
fn register(cluster: &Cluster, account: &str) {
    let mut login = Command::new(binary::messenger())
        .args(["login", account, "--register", "--server", &format!("http://{}", cluster.client_addr(1)), "--data"])
        .arg(cluster.data())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("the binary starts");
    login.stdin.take().expect("a pipe").write_all(b"correct horse battery\n").expect("it reads the password");
    let said = login.wait_with_output().expect("it ends");
    assert!(said.status.success() && String::from_utf8_lossy(&said.stdout).contains(account), "{said:?}");
}

/// A copy of a sign-in that is left elsewhere would sign the device out when it is used.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sign_in_stays_in_its_place_though_the_account_is_called_otherwise() {
    let cluster = Cluster::shared();
    let (old, new) = (unique("n")[..14].to_owned(), unique("n")[..14].to_owned());
    register(&cluster, &old);
    let stranger = Device::new(cluster.client_addr(1), "nobody", "none", String::new());
    let who = json!({ "username": old, "password": "correct horse battery" });
    let web = stranger.post("/v1/auth/login", &[], &who).await.expect(200);
    let (user, token) = (text(&web["user"], "user_id"), text(&web, "access_token"));
    let web = Device::new(cluster.client_addr(1), &user, &text(&web, "device_id"), token);
    let _renamed = web.patch("/v1/users/me", &json!({ "username": new })).await.expect(200);
    let server = format!("http://{}", cluster.client_addr(1));
    let logout = |account: &str| cluster.messenger(&["logout", account, "--server", &server]);
    let out = logout(&old);
    assert!(out.status.success(), "{out:?}");
    let again = String::from_utf8_lossy(&logout(&new).stderr).into_owned();
    assert!(again.contains("is not signed in on this machine"), "{again}");
}

#[test]
fn accounts_chat_by_their_names_and_one_sign_in_serves_one_command_at_a_time() {
    let cluster = Cluster::shared();
    let (ann, ben) = (unique("n")[..14].to_owned(), unique("n")[..14].to_owned());
    register(&cluster, &ann);
    register(&cluster, &ben);
    let mut hers = Talker::start(&cluster, 1, &ann, "terminal", &ben);
    hers.types("hello");
    let mut his = Talker::start(&cluster, 2, &ben, "terminal", &ann);
    his.sees(&format!(" {ann}: hello"));
    // A second process that refreshed the same sign-in would end it.
    let server = format!("http://{}", cluster.client_addr(3));
    let second = cluster.messenger(&["listen", "--as", &ann, "--server", &server]);
    let why = String::from_utf8_lossy(&second.stderr);
    assert!(!second.status.success() && why.contains("another messenger command is using the session"), "{why}");
    hers.leave();
    let logout = |account: &str| cluster.messenger(&["logout", account, "--server", &server]);
    let out = logout(&ann);
    assert!(out.status.success(), "{out:?}");
    his.leave();
    let admin = format!("http://{}", cluster.admin_addr(1));
    let deleted = cluster.messenger(&["user", "delete", &ben, "--admin", &admin]);
    assert!(deleted.status.success(), "{deleted:?}");
    let out = logout(&ben);
    assert!(out.status.success(), "it has ended already: {out:?}");
    let again = String::from_utf8_lossy(&logout(&ben).stderr).into_owned();
    assert!(again.contains("is not signed in on this machine"), "{again}");
}

#[test]
fn nobody_chats_as_or_with_another_user_whose_id_is_an_account_s_name() {
    let cluster = Cluster::shared();
    let [ann, ben, nobody] = ["a", "b", "c"].map(|name| unique(name)[..14].to_owned());
    register(&cluster, &ann);
    register(&cluster, &ben);
    let server = format!("http://{}", cluster.client_addr(1));
    let fails = |arguments: &[&str], status: i32, why: &str| {
        let output = cluster.messenger(&[arguments, &["--server", &server]].concat());
        let told = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(status) && told.contains(why), "{output:?}");
    };
    fails(&["chat", "--as", &ann, "--with", &nobody], 2, &format!("user {nobody} not found"));
    let out = cluster.messenger(&["logout", &ann, "--server", &server]);
    assert!(out.status.success(), "{out:?}");
    let signed_out = format!("{ann} is signed out: run `messenger login {ann}`");
    fails(&["chat", "--as", &ann, "--with", &ben], 10, &signed_out);
    fails(&["listen", "--as", &ann], 10, &signed_out);
    // Users of tokens from outside find accounts by their names, and are found by their ids.
    let alice = unique("alice");
    let mut hers = Talker::start(&cluster, 1, &alice, "phone", &ben);
    hers.types("hello");
    hers.sees("no other participant has a device yet");
    let his = Talker::start(&cluster, 2, &ben, "terminal", &alice);
    his.sees(&format!(" {alice}: hello"));
}
