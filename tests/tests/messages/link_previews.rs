//! Tests of link previews through a real node, with a site on loopback.

use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::servers::{Behavior, Receiver};
use messenger_tests::wait::eventually;
use serde_json::json;

/// A GIF of one pixel.
const PICTURE: &[u8] = b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;";
const PAGE: &[u8] =
    b"<title>Fallback</title><meta property=og:title content='Caf\xe9'><meta property=og:image content=a.gif>";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_gets_a_preview_whose_picture_lasts_as_long_as_it_does() {
    let (cluster, site) = (Cluster::start(Size { nodes: 1, shards: 2 }), Receiver::start());
    site.behave("/short", Behavior::Redirect("/news/page".into()));
    site.behave("/news/page", Behavior::Serve("text/html; charset=iso-8859-1", PAGE));
    site.behave("/news/a.gif", Behavior::Serve("image/gif", PICTURE));
    site.behave("/other", Behavior::Serve("text/html", b"<title>Other</title>"));
    let section: toml::Table = "enabled = true\nallowed_hosts = ['127.0.0.1']".parse().expect("TOML");
    let logged = cluster.reload(1, |table| drop(table.insert("link_previews".into(), section.into())));
    assert!(logged.contains("link_previews.enabled"), "{logged}");
    cluster.kill(1);
    cluster.restart(1);
    cluster.wait_ready();

    let [alice, bob, eve] = ["alice", "bob", "eve"].map(|name| cluster.device(1, &unique(name), "phone"));
    let thread = alice.readable_group("News", &[&bob.user]).await;
    let mut live = bob.connect().await;
    live.catch_up().await;
    alice.send(&alice.one_to_one(&bob.user).await, &site.url("/encrypted")).await;
    let (short, other) = (site.url("/short"), site.url("/other"));
    let sent = alice.send_text(&thread, &format!("Read {short}, not `{}`", site.url("/code"))).await;
    let message = format!("/v1/messages/{}", text(&sent, "id"));

    let previews = live.next_of("link_previews").await["link_previews"].take();
    let asset = text(&previews[0]["image"], "id");
    let image = json!({"id": asset, "width": 1, "height": 1});
    assert_eq!(previews, json!([{"id": 1, "url": short, "title": "Café", "image": image}]));
    assert_eq!(bob.get(&message).await.expect(200)["link_previews"], previews);
    let picture = format!("/v1/assets/{asset}");
    assert_eq!((bob.get(&picture).await.status.as_u16(), eve.get(&picture).await.status.as_u16()), (200, 404));

    let _removed = alice.delete(&format!("{message}/link-previews/1")).await.expect(204);
    assert_eq!(live.next_of("link_previews").await["link_previews"], json!([]));
    bob.get(&picture).await.expect_problem(404, "not_found");
    let _edited = alice.patch(&message, &json!({"content": format!("{short} [more]({other})")})).await.expect(200);
    assert_eq!(
        live.next_of("link_previews").await["link_previews"],
        json!([{"id": 2, "url": other, "title": "Other"}])
    );

    // The second message is served from the cache, and has its own copy of the picture.
    let second = format!("/v1/messages/{}", text(&bob.send_text(&thread, &short).await, "id"));
    let preview = eventually("the second message has a preview", || async {
        alice.get(&second).await.expect(200).pointer("/link_previews/0").cloned()
    })
    .await;
    let picture = format!("/v1/assets/{}", text(&preview["image"], "id"));
    assert_eq!(alice.get(&picture).await.status, 200);
    let _deleted = bob.delete(&second).await.expect(204);
    alice.get(&picture).await.expect_problem(404, "not_found");
    let requests = ["/short", "/news/a.gif", "/code", "/encrypted"].map(|path| site.received(path).len());
    assert_eq!(requests, [1, 1, 0, 0]);
    previews_links_in_japanese_text(&alice, &thread, &site).await;
    previews_pictures_of_a_generic_type(&alice, &thread, &site).await;
}

async fn previews_pictures_of_a_generic_type(alice: &Device, thread: &str, site: &Receiver) {
    site.behave("/bucket/page", Behavior::Serve("text/html", PAGE));
    site.behave("/bucket/a.gif", Behavior::Serve("application/octet-stream", PICTURE));
    site.behave("/bucket/b.gif", Behavior::Serve("binary/octet-stream", PICTURE));
    site.behave("/bucket/c.gif", Behavior::Serve("application/octet-stream", b"GIFTS"));
    let [page, picture, other] = ["/bucket/page", "/bucket/b.gif", "/bucket/c.gif"].map(|path| site.url(path));
    let sent = alice.send_text(thread, &format!("{page}を見て {picture}🎉 {other}—it")).await;
    let message = format!("/v1/messages/{}", text(&sent, "id"));
    let previews = eventually("the message has previews", || async {
        alice.get(&message).await.expect(200)["link_previews"].as_array().cloned()
    })
    .await;
    let found: Vec<_> = previews.iter().map(|preview| (text(preview, "url"), preview["image"].is_object())).collect();
    assert_eq!(found, [(page, true), (picture, true)]);
}

async fn previews_links_in_japanese_text(alice: &Device, thread: &str, site: &Receiver) {
    let late = [b"<title>\x93\xfa\x96\x7b</title>", &b" ".repeat(5_000)[..], b"<meta charset=Shift_JIS>"].concat();
    site.behave("/-_x_-/late", Behavior::ServeGzipped(late));
    site.behave("/%E6%97%A5%201.gif", Behavior::Serve("image/gif", PICTURE));
    let [page, picture, other] = ["/-_x_-/late", "/%E6%97%A5%201.gif", "/other"].map(|path| site.url(path));
    let sent = alice.send_text(thread, &format!("（{page}）と{picture}。 {other}")).await;
    let message = format!("/v1/messages/{}", text(&sent, "id"));
    let previews = eventually("the message has previews", || async {
        alice.get(&message).await.expect(200)["link_previews"].as_array().cloned()
    })
    .await;
    let found: Vec<_> = previews.iter().map(|preview| [text(preview, "url"), text(preview, "title")]).collect();
    assert_eq!(found, [[page.as_str(), "日本"], [picture.as_str(), "日 1.gif"], [other.as_str(), "Other"]]);
}
