//! Service accounts on a real cluster: their designation, and the thread list of a large one.

use crate::moderation::administration::{operate, with_role};
use futures_util::StreamExt;
use http::Method;
use messenger_tests::accounts::{register, username};
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{text, unique};
use messenger_tests::http::Http;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

#[tokio::test]
async fn admins_and_operators_designate_a_service_account_and_are_audited() {
    let (cluster, name) = (Cluster::shared(), username("support"));
    let (admin, support) = (with_role(&cluster, "admin").await, register(&cluster, &name, None).await);
    let (account, profile) = (format!("/v1/admin/users/{}", support.user), format!("/v1/users/{}", support.user));
    let path = format!("{account}/service-account");
    let is_service = async || {
        let label = admin.get(&profile).await.expect(200)["is_service"] == true;
        assert_eq!(admin.get(&account).await.expect(200)["is_service"], label);
        label
    };
    for caller in [&support, &with_role(&cluster, "moderator").await] {
        caller.put(&path, &json!({})).await.expect_problem(403, "forbidden");
    }
    let _ = admin.put(&path, &json!({})).await.expect(204);
    assert!(is_service().await);
    assert!(operate(&cluster, &["user", "service", &name, "--off"]).ends_with("is not a service account"));
    assert!(!is_service().await);
    assert!(operate(&cluster, &["user", "service", &name]).ends_with("is a service account"));
    assert!(operate(&cluster, &["user", "show", &name]).contains("is a service account"));
    let _ = admin.delete(&path).await.expect(204);
    assert!(!is_service().await);

    let (http, operator) = (Http::new(cluster.admin_addr(1)), bearer("dana"));
    let audit = format!("/admin/audit?user={}&page_size=100", admin.user);
    eventually("both changes by the admin are recorded", async || {
        let page = http.request(Method::GET, &audit, &[("authorization", operator.as_str())], "").await.ok()?.json();
        let is_change = |record: &&Value| {
            record["route"] == "/v1/admin/users/{user_id}/service-account"
                && record["target_user"] == support.user.as_str()
        };
        (page["records"].as_array()?.iter().filter(is_change).count() == 2).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reply_moves_the_oldest_thread_of_a_large_account_to_its_first_page() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 4 });
    let (support, ann) = (cluster.device(1, &unique("support"), "desk"), cluster.device(1, &unique("ann"), "phone"));
    let oldest = ann.one_to_one(&support.user).await;
    operate(&cluster, &["user", "service", "--id", &support.user]);
    let customers: Vec<String> = (0..1_010).map(|number| format!("customer{number}")).collect();
    let creations = futures_util::stream::iter(&customers).map(|customer| support.one_to_one(customer));
    assert_eq!(creations.buffer_unordered(16).count().await, customers.len());

    let (mut listed, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = support.get(&format!("/v1/threads?page_size=100{cursor}")).await.expect(200);
        listed.extend(page["threads"].as_array().expect("a list").iter().map(|thread| text(thread, "id")));
        let Some(next) = page["next_cursor"].as_str() else { break };
        cursor = format!("&cursor={next}");
    }
    assert_eq!((listed.len(), listed.last()), (customers.len() + 1, Some(&oldest)));

    ann.send(&oldest, "Where is my order?").await;
    eventually("the thread is first", async || {
        let page = support.get("/v1/threads?page_size=1").await.expect(200);
        (text(&page["threads"][0], "id") == oldest).then_some(())
    })
    .await;
}
