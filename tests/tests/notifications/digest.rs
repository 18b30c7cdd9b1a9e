//! Mail digests, sent to a real mail server.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::Method;
use messenger_tests::accounts::{PASSWORD, device_of, register, verify};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Http;
use messenger_tests::servers::{SMTP, Server};
use messenger_tests::wait;
use serde_json::{Value, json};

const PREFERENCES: &str = "/v1/notifications/mail";
const URL: &str = "https://chat.example.org";

/// The value of a header of a mail or of one of its parts.
fn header(mail: &str, name: &str) -> Option<String> {
    let head = mail.split_once("\r\n\r\n")?.0.replace("\r\n ", " ");
    head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':')).map(|value| value.trim().to_owned())
}

/// The decoded body of the part with this content type.
fn part(mail: &str, content_type: &str) -> String {
    let is_wanted = |part: &&str| header(part, "Content-Type").is_some_and(|found| found.starts_with(content_type));
    let multipart = header(mail, "Content-Type").expect("the mail has a type");
    let (_, boundary) = multipart.split_once("boundary=").expect("the mail has parts");
    let delimiter = format!("\r\n--{}", boundary.trim_matches('"'));
    let part = mail.split(&delimiter).find(is_wanted).expect("the mail has the part");
    let (_, body) = part.split_once("\r\n\r\n").expect("the part has a body");
    let bytes = match header(part, "Content-Transfer-Encoding").as_deref() {
        Some("base64") => STANDARD.decode(body.replace("\r\n", "")).expect("it is base64"),
        Some("quoted-printable") => {
            let body = body.replace("=\r\n", "");
            let mut pieces = body.split('=');
            let mut bytes = pieces.next().unwrap_or_default().as_bytes().to_vec();
            for piece in pieces {
                bytes.push(u8::from_str_radix(&piece[..2], 16).expect("it is an escape"));
                bytes.extend(piece[2..].bytes());
            }
            bytes
        }
        _ => body.into(),
    };
    String::from_utf8(bytes).expect("it is UTF-8")
}

async fn say(sender: &Device, thread: &str, mut message: Value) -> String {
    message["client_seq"] = json!(sender.next_client_seq());
    let (path, key) = (format!("/v1/threads/{thread}/messages"), unique("key"));
    text(&sender.post(&path, &[("idempotency-key", &key)], &message).await.expect(202), "id")
}

/// Registers ben from a German browser, and verifies his address.
async fn register_ben(cluster: &Cluster) -> Device {
    let new = json!({"username": "ben", "email": "ben@example.org", "password": PASSWORD, "device_id": "first"});
    let headers = [("content-type", "application/json"), ("accept-language", "de-DE,en;q=0.5")];
    let http = Http::new(cluster.client_addr(1));
    let registered = http.request(Method::POST, "/v1/auth/register", &headers, new.to_string()).await;
    let ben = device_of(cluster, 1, &registered.expect("it responds").expect(201));
    let mail = cluster.mail_to("ben@example.org", 1);
    let (_, rest) = mail.split_once("Dein Code lautet ").expect("the mail is in German");
    let _verified =
        ben.post("/v1/auth/email/verify", &[], &json!({"code": rest.split_whitespace().next()})).await.expect(204);
    ben
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn missed_messages_arrive_in_one_digest_with_one_click_unsubscribe() {
    let Some(server) = Server::start(SMTP, &json!({"tls": "none"})) else { return };
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let (ann, ben) = (register(&cluster, "ann", Some("ann@example.org")).await, register_ben(&cluster).await);
    let _verified = verify(&cluster, &ann, "ann@example.org", 1).await.expect(204);
    assert_eq!(ben.get(PREFERENCES).await.expect(200), json!({"digest": true, "language": "de", "available": false}));

    let direct = ben.one_to_one(&ann.user).await;
    ann.send(&direct, "before digests").await;
    let channel = json!({"type": "CHANNEL", "title": "<general>", "participants": [ann.user]});
    let channel = text(&ben.post("/v1/threads", &[], &channel).await.expect(201), "id");
    say(&ann, &channel, json!({"content": "before digests", "mentions": [ben.user]})).await;
    let mail = format!(
        "from = \"Chat <chat@example.org>\"\nhost = \"127.0.0.1\"\nport = {}\ntls = \"none\"\n\
         [digest]\nurl = \"{URL}/\"\nafter_seconds = 3\ninterval_seconds = 1",
        server.port
    );
    cluster
        .reload(1, |config| drop(config.insert("mail".into(), toml::Value::Table(mail.parse().expect("it is TOML")))));
    wait::until("digests are on", wait::PATIENCE, || {
        cluster.log(1).contains("applied the digest settings").then_some(())
    });

    // A digest waits while its user is active, so one mail has all of these however slowly they are sent.
    let socket = ben.connect().await;
    let mention = |content: &str| json!({"content": format!("@[Ben]({}) {content}", ben.user), "mentions": [ben.user]});
    let deleted = say(&ann, &channel, mention("wrong channel")).await;
    let _deleted = ann.delete(&format!("/v1/messages/{deleted}")).await.expect(204);
    ann.send(&direct, "encrypted secret").await;
    let first = say(&ann, &channel, mention("is <b>this</b> ready?")).await;
    say(&ann, &channel, json!({"content": "not for anyone in particular"})).await;
    let delayed = r#"messenger_job_runs_total{kind="digest_mail",outcome="done"}"#;
    wait::until("the digest is delayed", wait::PATIENCE, || {
        cluster.told(1, "/metrics").contains(delayed).then_some(())
    });
    let admin = format!("http://{}", cluster.admin_addr(1));
    wait::until("both threads are in the digest", wait::PATIENCE, || {
        let jobs =
            String::from_utf8_lossy(&cluster.messenger(&["jobs", "list", "--admin", &admin]).stdout).into_owned();
        (jobs.contains("digest_mail") && !jobs.contains("find_missed")).then_some(())
    });
    assert!(server.said().iter().all(|line| line["data"].is_null()), "an active user received mail");
    drop(socket);

    let received = server.wait_said("the digest", |line| line["data"].is_string().then(|| line.clone()));
    let mail = text(&received, "data");
    assert_eq!(received["to"], json!(["ben@example.org"]));
    assert_eq!(header(&mail, "Subject").as_deref(), Some("2 ungelesene Nachrichten in Chat"));
    let (plain, html) = (part(&mail, "text/plain"), part(&mail, "text/html"));
    let link = format!("{URL}/#/t/{channel}@{first}");
    for expected in ["ann: Verschlüsselte Nachricht", "<general>", "ann: @Ben is <b>this</b> ready?", &link] {
        assert!(plain.contains(expected), "{expected} is not in {plain}");
    }
    assert!(html.contains("&lt;general&gt;") && html.contains("is &lt;b&gt;this"), "{html}");
    for omitted in ["before digests", "wrong channel", "secret", "in particular"] {
        assert!(!plain.contains(omitted) && !html.contains(omitted), "{omitted} is in {plain}");
    }

    assert_eq!(header(&mail, "List-Unsubscribe-Post").as_deref(), Some("List-Unsubscribe=One-Click"));
    let url = header(&mail, "List-Unsubscribe").expect("the mail has the header");
    let path = url.strip_prefix(&format!("<{URL}")).and_then(|rest| rest.strip_suffix('>')).expect("it is one URL");
    let (http, form) = (Http::new(cluster.client_addr(1)), [("content-type", "application/x-www-form-urlencoded")]);
    let altered = path.replacen("unsub_", "unsub_A", 1);
    for (method, path, status, digest) in
        [(Method::GET, path, 200, true), (Method::POST, &altered, 410, true), (Method::POST, path, 200, false)]
    {
        let body = if method == Method::POST { "List-Unsubscribe=One-Click" } else { "" };
        assert_eq!(http.request(method, path, &form, body).await.expect("it responds").status, status);
        assert_eq!(
            ben.get(PREFERENCES).await.expect(200),
            json!({"digest": digest, "language": "de", "available": true})
        );
    }
    assert_eq!(ann.get(PREFERENCES).await.expect(200)["digest"], json!(true));
}
