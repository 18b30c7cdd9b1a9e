//! Photos and files, uploaded through one node and downloaded through another.

use crate::api::surface::scene::{Scene, online};
use bytes::Bytes;
use http::Method;
use messenger_tests::device::{Device, text};
use serde_json::json;

/// Of one pixel.
const PICTURE: &[u8] = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0\x01\0\0\0\x01\x08\0\0\0\0:~\x9bU\0\0\0\nIDAT\
    x\xdac`\x07\0\0\x09\0\x08\x8d\xab\xb9\x01\0\0\0\0IEND\xaeB`\x82";

async fn ask(device: &Device, path: &str, header: (&str, &str)) -> (u16, Bytes) {
    let answer = device.try_call(Method::GET, path, &[header], Bytes::new()).await.expect("an answer");
    (answer.status.as_u16(), answer.body)
}

/// All that there is of them.
pub async fn assets(scene: &Scene) {
    let (hers, his, thread) = scene.pair().await;
    let upload = async |bytes: &'static str| {
        let headers = [("content-type", "text/plain")];
        hers.try_call(Method::POST, "/v1/assets", &headers, bytes).await.expect("an answer").expect(201)
    };
    let asset = upload("a file").await;
    let (id, url) = (text(&asset, "id"), text(&asset, "url"));
    his.get(&url).await.expect_problem(404, "not_found");
    let said = json!({ "client_seq": hers.next_client_seq(), "ciphertext": "aGk=", "attachment_id": id });
    let key = messenger_tests::device::unique("key");
    let sent = hers.post(&format!("/v1/threads/{thread}/messages"), &[("idempotency-key", &key)], &said).await;
    assert_eq!(sent.expect(202)["attachments"], json!([{ "id": id }]));
    let whole = his.get(&url).await;
    assert_eq!((whole.status.as_u16(), &whole.body[..]), (200, &b"a file"[..]));
    let tag = whole.header("etag").expect("a tag");
    assert_eq!(ask(&his, &url, ("if-none-match", tag)).await.0, 304);
    assert_eq!(ask(&his, &url, ("range", "bytes=2-")).await, (206, Bytes::from_static(b"file")));
    assert_eq!(ask(&his, &url, ("range", "bytes=6-")).await.0, 416);
    let other = text(&upload("another").await, "url");
    let _gone = hers.delete(&other).await.expect(204);
    hers.delete(&other).await.expect_problem(404, "not_found");
    let mut online = online(&hers).await;
    let picture = hers.try_call(Method::POST, "/v1/assets", &[], PICTURE).await.expect("an answer").expect(201);
    assert_eq!(online.next_of("asset").await["id"], picture["id"]);
    let post =
        async |path: &str, bytes: Vec<u8>| hers.try_call(Method::POST, path, &[], bytes).await.expect("an answer");
    post("/v1/assets?width=wide", vec![]).await.expect_problem(400, "invalid_request");
    post("/v1/assets", vec![0; 16 * 1024 * 1024 + 1]).await.expect_problem(413, "body_too_large");
    uploads(&hers, &his).await;
}

/// Uploads that come in pieces.
async fn uploads(hers: &Device, his: &Device) {
    const MORE: (&str, &str) = ("content-type", "application/offset+octet-stream");
    let path = "/v1/media";
    let call = async |device: &Device, method: Method, path: &str, headers: &[(&str, &str)], bytes: &'static str| {
        device.try_call(method, path, headers, bytes).await.expect("an answer")
    };
    let begun = call(hers, Method::POST, path, &[("upload-length", "5")], "").await;
    assert_eq!(begun.status.as_u16(), 201);
    let one = begun.header("location").expect("a place").to_owned();
    let from = |offset| [MORE, ("upload-offset", offset)];
    assert_eq!(call(hers, Method::PATCH, &one, &from("0"), "he").await.status.as_u16(), 204);
    assert_eq!(call(hers, Method::GET, &one, &[], "").await.header("upload-offset"), Some("2"));
    let wrong = [MORE, ("upload-offset", "2"), ("upload-checksum", "sha1 qvTGHdzF6KLavt4PO0gs2a6pQ00=")];
    call(hers, Method::PATCH, &one, &wrong, "llo").await.expect_problem(460, "checksum_mismatch");
    let at_once = [MORE, ("upload-length", "3"), ("upload-checksum", "sha1 qvTGHdzF6KLavt4PO0gs2a6pQ00=")];
    call(hers, Method::POST, path, &at_once, "llo").await.expect_problem(460, "checksum_mismatch");
    call(hers, Method::PATCH, &one, &from("2"), "llo, and more").await.expect_problem(413, "body_too_large");
    call(hers, Method::PATCH, &one, &[("upload-offset", "2")], "llo")
        .await
        .expect_problem(415, "unsupported_media_type");
    call(his, Method::PATCH, &one, &from("2"), "llo").await.expect_problem(404, "not_found");
    call(his, Method::DELETE, &one, &[], "").await.expect_problem(404, "not_found");
    for (method, path) in [(Method::POST, path), (Method::GET, &one), (Method::PATCH, &one), (Method::DELETE, &one)] {
        let other = [("tus-resumable", "2.0.0"), ("upload-length", "1"), MORE, ("upload-offset", "2")];
        call(hers, method, path, &other, "").await.expect_problem(412, "precondition_failed");
    }
    call(hers, Method::POST, path, &[], "").await.expect_problem(400, "invalid_request");
    call(hers, Method::POST, path, &[("upload-length", "99999999999")], "").await.expect_problem(413, "body_too_large");
    assert_eq!(call(hers, Method::DELETE, &one, &[], "").await.status.as_u16(), 204);
}
