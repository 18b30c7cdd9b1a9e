//! Tests of unusual uploads over real nodes: damaged pictures, very large pictures, and misleading or long file names.

use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::{Answer, form};
use serde_json::{Value, json};

const LOCATION: &[u8] = b"47.3769 N 8.5417 E";

fn segment(marker: u8, parts: &[&[u8]]) -> Vec<u8> {
    let content = parts.concat();
    let length = u16::try_from(content.len() + 2).expect("the segment is short");
    [&[0xFF, marker][..], &length.to_be_bytes(), &content].concat()
}

/// A grey colour JPEG with a location in its Exif segment, followed by `after_exif`. Each block of pixels takes two bits, so any size
/// is quick to create.
pub(crate) fn photo(width: u16, height: u16, after_exif: &[u8]) -> Vec<u8> {
    let blocks = usize::from(width.div_ceil(16)) * usize::from(height.div_ceil(16)) * 6;
    let huffman_table = |class: u8| segment(0xC4, &[&[class, 1], &[0; 16]]);
    [
        vec![0xFF, 0xD8],
        segment(0xE1, &[b"Exif\0\0MM\0*\0\0\0\x08\0\0\0\0\0\0", LOCATION]),
        after_exif.to_vec(),
        segment(0xDB, &[&[0], &[1; 64]]),
        segment(0xC0, &[&[8], &height.to_be_bytes(), &width.to_be_bytes(), &[3, 1, 0x22, 0, 2, 0x11, 0, 3, 0x11, 0]]),
        huffman_table(0x00),
        huffman_table(0x10),
        segment(0xDA, &[&[3, 1, 0, 2, 0, 3, 0, 0, 63, 0]]),
        vec![0; blocks.div_ceil(4)],
        vec![0xFF, 0xD9],
    ]
    .concat()
}

pub(crate) async fn upload(device: &Device, query: &str, bytes: Vec<u8>) -> Answer {
    device.try_call(Method::POST, &format!("/v1/assets?{query}"), &[], bytes).await.expect("a response")
}

/// Uploads a picture of any size, and returns its description once it is processed.
pub(crate) async fn upload_picture(device: &Device, metadata: &str, bytes: Vec<u8>) -> Value {
    let mut socket = device.connect().await;
    let _earlier = socket.catch_up().await;
    let length = bytes.len().to_string();
    let headers = [
        ("upload-length", length.as_str()),
        ("upload-metadata", metadata),
        ("content-type", "application/offset+octet-stream"),
    ];
    let created = device.try_call(Method::POST, "/v1/media", &headers, bytes).await.expect("a response");
    assert_eq!(created.status, 201);
    socket.next_of("asset").await
}

async fn send(device: &Device, thread: &str, asset: &Value) -> Answer {
    let body = json!({ "client_seq": device.next_client_seq(), "ciphertext": "aGk=", "attachment_id": asset["id"] });
    device.post(&format!("/v1/threads/{thread}/messages"), &[("idempotency-key", &unique("key"))], &body).await
}

async fn pair(cluster: &Cluster) -> (Device, Device, String) {
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let thread = alice.one_to_one(&bob.user).await;
    (alice, bob, thread)
}

/// The output for [`photo`]: everything but its Exif segment.
fn without_exif(photo: &[u8]) -> Vec<u8> {
    [&photo[..2], &photo[26 + LOCATION.len()..]].concat()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stray_byte_does_not_keep_the_location_in_a_photo() {
    let cluster = Cluster::shared();
    let (alice, bob, thread) = pair(&cluster).await;
    let asset = upload_picture(&alice, "", photo(64, 48, &[0])).await;
    let _sent = send(&alice, &thread, &asset).await.expect(202);
    assert_eq!(bob.get(&text(&asset, "url")).await.body, without_exif(&photo(64, 48, &[])));
    assert_eq!((&asset["processing_status"], &asset["metadata_removed"]), (&json!("ready"), &json!(true)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_photo_whose_metadata_cannot_be_removed_is_not_delivered() {
    let cluster = Cluster::shared();
    let (alice, bob, thread) = pair(&cluster).await;
    let damaged = photo(64, 48, &[0xFF, 0xD8]);
    let asset = upload_picture(&alice, "", damaged.clone()).await;
    send(&alice, &thread, &asset).await.expect_problem(409, "metadata_not_removed");
    assert_eq!((&asset["processing_status"], &asset["metadata_removed"]), (&json!("failed"), &json!(false)));
    assert_eq!(bob.get(&text(&asset, "url")).await.status, 404);
    assert_eq!(alice.get(&text(&asset, "url")).await.body, damaged);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_photo_over_64_mib_loses_its_location() {
    let cluster = Cluster::shared();
    let (alice, bob, thread) = pair(&cluster).await;
    let profile = (0..1_030u16).map(|n| segment(0xE2, &[b"ICC_PROFILE\0", &n.to_be_bytes().repeat(32_750)]));
    let large = photo(64, 48, &profile.collect::<Vec<_>>().concat());
    assert!(large.len() > 64 * 1024 * 1024);
    let asset = upload_picture(&alice, "", large.clone()).await;
    let _sent = send(&alice, &thread, &asset).await.expect(202);
    let mut received = Vec::new();
    // The test client limits the size of one response.
    for start in (0..without_exif(&large).len()).step_by(4_000_000) {
        let range = format!("bytes={start}-{}", start + 3_999_999);
        let part = bob.try_call(Method::GET, &text(&asset, "url"), &[("range", &range)], "").await.expect("a response");
        received.extend_from_slice(&part.body);
    }
    assert!(received == without_exif(&large), "{} of {} bytes", received.len(), large.len());
    assert_eq!((&asset["file_type"], &asset["metadata_removed"]), (&json!("image/jpeg"), &json!(true)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_50_megapixel_photo_gets_a_thumbnail_and_can_be_a_profile_picture() {
    let cluster = Cluster::shared();
    let alice = cluster.device(1, &unique("alice"), "phone");
    let asset = upload_picture(&alice, "", photo(8_160, 6_144, &[])).await;
    assert_eq!(asset["dimensions"], json!({ "width": 8_160, "height": 6_144 }), "{asset}");
    let thumbnail = image::load_from_memory(&alice.get(&text(&asset, "thumbnail_url")).await.body);
    assert_eq!(thumbnail.expect("the thumbnail is a picture").width(), 640);
    let _profile = alice.patch("/v1/users/me", &json!({ "picture": asset["url"] })).await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_picture_that_is_too_large_to_display_is_no_profile_or_group_picture() {
    let cluster = Cluster::shared();
    let alice = cluster.device(1, &unique("alice"), "phone");
    let group = format!("/v1/threads/{}", alice.group("lunch", &[&unique("bob")]).await);
    // 30,000 by 30,000 pixels.
    let png =
        b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\x75\x30\0\0\x75\x30\x08\0\0\0\0\x43\x4c\xa7\x66\0\0\0\0IEND\xaeB`\x82";
    let asset = upload_picture(&alice, "", png.to_vec()).await;
    for path in ["/v1/users/me", &group] {
        let response = alice.patch(path, &json!({ "picture": asset["url"] })).await;
        assert_eq!(response.expect_problem(400, "invalid_request")["errors"][0]["field"], "picture");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn file_names_are_shortened_and_lose_direction_overrides() {
    let cluster = Cluster::shared();
    let alice = cluster.device(1, &unique("alice"), "phone");
    let (long, shortened) = (format!("{}.pdf", "写".repeat(88)), format!("{}.pdf", "写".repeat(83)));
    for (given, stored) in [("photo\u{202e}gpj.exe", "photogpj.exe"), (&long, &shortened)] {
        let asset = upload(&alice, &form(&[("file_name", given)]), b"content".to_vec()).await.expect(201);
        assert_eq!(asset["file_name"], stored);
    }
}
