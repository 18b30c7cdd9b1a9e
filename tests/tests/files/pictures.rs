//! Tests of pictures that the cluster can read, over real nodes: what becomes of them, and the process that decodes them.

use http::Method;
use image::codecs::jpeg::JpegEncoder;
use image::{ExtendedColorType, ImageFormat, RgbImage, RgbaImage};
use messenger_tests::cluster::{Cluster, binary};
use messenger_tests::device::{Device, text, unique};
use serde_json::{Value, json};
use std::fs;
use std::io::{Cursor, Read, Write};
use std::process::{Child, Command, ExitStatus, Stdio};

const SECRET: &[u8] = b"47.3769 N 8.5417 E";

/// A photo of 900 by 300 pixels that says where it was taken, and is to be turned by a quarter.
fn photo() -> Vec<u8> {
    let mut plain = Vec::new();
    let pixels = RgbImage::from_fn(900, 300, |x, y| image::Rgb([(x / 4) as u8, y as u8, 90]));
    JpegEncoder::new(&mut plain).encode(&pixels, 900, 300, ExtendedColorType::Rgb8).expect("a photo");
    let exif = b"\xFF\xE1\0\x22Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
    [&plain[..2], exif, b"\xFF\xFE\0\x14", SECRET, &plain[2..]].concat()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_photo_reaches_others_without_where_it_was_taken_and_with_a_smaller_one() {
    let cluster = Cluster::shared();
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let mut tablet = cluster.device(3, &alice.user, "tablet").connect().await;
    let _before = tablet.catch_up().await;
    let thread = alice.one_to_one(&bob.user).await;
    let answer = alice.try_call(Method::POST, "/v1/assets?file_name=lake.jpg", &[], photo()).await.expect("an answer");
    let id = answer.expect(201)["id"].clone();
    // On a busy machine the answer did not wait for it.
    let asset = tablet.next_of("asset").await;
    assert_eq!((&asset["id"], &asset["file_name"]), (&id, &json!("lake.jpg")));
    assert_eq!(
        (&asset["processing_status"], &asset["dimensions"]),
        (&json!("ready"), &json!({ "width": 300, "height": 900 }))
    );
    let said = json!({ "client_seq": 1, "ciphertext": "aGk=", "attachment_id": asset["id"] });
    let path = format!("/v1/threads/{thread}/messages");
    let _sent = alice.post(&path, &[("idempotency-key", &unique("key"))], &said).await.expect(202);
    let got = bob.get(&text(&asset, "url")).await;
    assert_eq!((got.status.as_u16(), got.header("etag")), (200, Some(&*format!("\"{}\"", text(&asset, "sha256")))));
    assert!(!got.body.windows(SECRET.len()).any(|part| part == SECRET));
    let small = bob.get(&text(&asset, "thumbnail_url")).await;
    let decoded = image::load_from_memory(&small.body).expect("a picture");
    assert_eq!((decoded.width(), decoded.height()), (213, 640));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upload_in_pieces_is_whole_though_less_is_kept() {
    let cluster = Cluster::shared();
    let alice = cluster.device(1, &unique("alice"), "phone");
    let mut tablet = cluster.device(2, &alice.user, "tablet").connect().await;
    let _before = tablet.catch_up().await;
    let (photo, more) = (photo(), ("content-type", "application/offset+octet-stream"));
    let length = photo.len().to_string();
    let call = async |method: Method, path: &str, headers: &[(&str, &str)], bytes: Vec<u8>| {
        alice.try_call(method, path, headers, bytes).await.expect("an answer")
    };
    let begun = call(Method::POST, "/v1/media", &[("upload-length", &length)], vec![]).await;
    let path = begun.header("location").expect("a place").to_owned();
    // So few that nothing can be told by them.
    let first = call(Method::PATCH, &path, &[more, ("upload-offset", "0")], photo[..2].to_vec()).await;
    assert_eq!(first.header("upload-offset"), Some("2"));
    let last = call(Method::PATCH, &path, &[more, ("upload-offset", "2")], photo[2..].to_vec()).await;
    assert_eq!(last.header("upload-offset"), Some(&*length));
    let asset = tablet.next_of("asset").await;
    assert_eq!(
        (&asset["file_type"], asset["file_size"].as_u64() < Some(photo.len() as u64)),
        (&json!("image/jpeg"), true)
    );
    let head = call(Method::HEAD, &path, &[], vec![]).await;
    assert_eq!((head.header("upload-offset"), head.header("upload-length")), (Some(&*length), Some(&*length)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_group_s_picture_is_for_its_members_while_it_is_shown() {
    let cluster = Cluster::shared();
    let [alice, bob, carol, eve] = [(1, "alice"), (2, "bob"), (3, "carol"), (2, "eve")]
        .map(|(via, name)| cluster.device(via, &unique(name), "phone"));
    let group = alice.group("lunch", &[&bob.user]).await;
    let path = format!("/v1/threads/{group}");
    let mut tablet = cluster.device(3, &alice.user, "tablet").connect().await;
    let _before = tablet.catch_up().await;
    let upload = async |query: &str| {
        let answer =
            alice.try_call(Method::POST, &format!("/v1/assets{query}"), &[], photo()).await.expect("an answer");
        answer.expect(201)
    };
    let hidden = upload("?encrypted=true").await;
    // On a busy machine the answer did not wait for the smaller one.
    let _first = upload("").await;
    let first = tablet.next_of("asset").await;
    let _second = upload("").await;
    let second = tablet.next_of("asset").await;
    let mut online = bob.connect().await;
    let _before = online.catch_up().await;
    for (device, picture) in [(&alice, &hidden), (&bob, &first)] {
        let refused = device.patch(&path, &json!({ "picture": picture["url"] })).await;
        let problem = refused.expect_problem(400, "invalid_request");
        assert_eq!(problem["errors"][0]["field"], "picture", "{problem}");
    }
    let changed = alice.patch(&path, &json!({ "picture": first["url"] })).await.expect(200);
    assert_eq!((&changed["picture"], &bob.thread(&group).await["picture"]), (&first["url"], &first["url"]));
    let frame = online.next_where("thread", |frame| frame["op"] == "updated").await;
    assert_eq!((&frame["picture"], frame.get("title")), (&first["url"], None));

    let added = json!({ "user_ids": [carol.user] });
    let _grown = alice.post(&format!("{path}/participants"), &[], &added).await.expect(200);
    let status = async |device: &Device, url: &Value| device.get(url.as_str().expect("a URL")).await.status.as_u16();
    for url in [&first["url"], &first["thumbnail_url"]] {
        let had = [status(&bob, url).await, status(&carol, url).await, status(&eve, url).await];
        assert_eq!(had, [200, 200, 404], "{url}");
    }
    let _changed = alice.patch(&path, &json!({ "picture": second["url"] })).await.expect(200);
    for (url, had) in [(&first["url"], 404), (&first["thumbnail_url"], 404), (&second["url"], 200)] {
        assert_eq!((status(&bob, url).await, status(&alice, url).await), (had, 200), "{url}");
    }
}

/// The process that decodes a picture, with so much memory.
fn decoder(memory: &str) -> Child {
    let mut command = Command::new(binary::messenger());
    command.args(["decode-picture", memory, "7"]).env("SECRET", "of the node").stderr(Stdio::null());
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("a process")
}

/// What it answers, up to its end.
fn ask(mut decoder: Child, picture: &[u8]) -> (ExitStatus, Vec<u8>) {
    // It may end before it has heard all.
    let _ = decoder.stdin.take().expect("a pipe").write_all(picture);
    let mut answer = Vec::new();
    decoder.stdout.take().expect("a pipe").read_to_end(&mut answer).expect("an answer");
    (decoder.wait().expect("an end"), answer)
}

/// What no codec makes small.
fn noise(width: u32, height: u32) -> Vec<u8> {
    let mut state = 1u32;
    let pixels = RgbaImage::from_fn(width, height, |_, _| {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        image::Rgba(state.to_be_bytes())
    });
    let mut bytes = Vec::new();
    pixels.write_to(&mut Cursor::new(&mut bytes), ImageFormat::Png).expect("a picture");
    bytes
}

#[test]
fn a_picture_is_decoded_by_a_process_that_can_do_nothing_else() {
    let mut decoder = decoder("768");
    let mut to = decoder.stdin.take().expect("a pipe");
    to.write_all(&noise(500, 500)).expect("it listens");
    drop(to);
    // Its answer is longer than a pipe holds: it waits for us while we look at it.
    let mut from = decoder.stdout.take().expect("a pipe");
    from.read_exact(&mut [0; 100]).expect("an answer");
    let about = |file: &str| fs::read_to_string(format!("/proc/{}/{file}", decoder.id())).expect("it is there");
    let (status, limits) = (about("status"), about("limits"));
    assert!(status.contains("Seccomp:\t2") && status.contains("NoNewPrivs:\t1"), "{status}");
    let limit = |name: &str| {
        let line = limits.lines().find(|line| line.starts_with(name)).expect("a limit");
        line[name.len()..].split_whitespace().next().expect("a number").to_owned()
    };
    assert_eq!(limit("Max address space"), (768 * 1024 * 1024).to_string());
    assert_eq!(["Max cpu time", "Max file size", "Max open files"].map(limit), ["7", "0", "0"]);
    assert_eq!(about("environ"), "");
    let open = fs::read_dir(format!("/proc/{}/fd", decoder.id())).expect("it is there").count();
    assert_eq!(open, 3);
    from.read_to_end(&mut Vec::new()).expect("the rest");
    assert!(decoder.wait().expect("an end").success());
}

#[test]
fn a_picture_that_takes_too_much_memory_ends_its_process_alone() {
    let mut large = Vec::new();
    RgbImage::new(7_000, 7_000).write_to(&mut Cursor::new(&mut large), ImageFormat::Png).expect("a picture");
    let (status, answer) = ask(decoder("768"), &large);
    assert!(status.success() && answer.len() > 1_000, "{status}, {} bytes", answer.len());
    // The limit includes the program's code, and leaves less than the 140 MiB of the decoded picture.
    let tight = ((fs::metadata(binary::messenger()).expect("the binary").len() >> 20) + 32).to_string();
    let (status, answer) = ask(decoder(&tight), &large);
    assert!(!status.success() || answer.len() < 1_000, "{status}, {} bytes", answer.len());
    // The same one has enough for others.
    let (status, answer) = ask(decoder(&tight), &noise(300, 300));
    assert!(status.success() && answer.len() > 1_000, "{status}, {} bytes", answer.len());
}
