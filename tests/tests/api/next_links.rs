//! Tests of `Link: rel="next"` on the operator API. The gateway's tests and `surface` cover the client API.

use http::Method;
use messenger_tests::cluster::{Cluster, operators};
use messenger_tests::device::{text, unique};
use messenger_tests::http::Http;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_page_of_the_operator_api_links_to_the_next_one() {
    let cluster = Cluster::shared();
    let admin = format!("http://{}", cluster.admin_addr(1));
    for user in [unique("first"), unique("second")] {
        let output = cluster.messenger(&["key", "create", "--id", &user, "--scopes", "chat.read", "--admin", &admin]);
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }
    let (http, credential) = (Http::new(cluster.admin_addr(1)), operators::bearer("dana"));
    let get = async |path: &str| {
        http.request(Method::GET, path, &[("authorization", &credential)], "").await.expect("a response")
    };
    let first = get("/admin/keys?page_size=1").await;
    let next = format!("/admin/keys?page_size=1&cursor={}", text(&first.expect(200), "next_cursor"));
    assert_eq!(first.header("link"), Some(&*format!("<{next}>; rel=\"next\"")));
    assert_ne!(get(&next).await.expect(200)["keys"], first.json()["keys"]);
}
