//! Tests of usernames, email addresses and user search, with names as people type them.

use messenger_tests::accounts::{PASSWORD, auth, device_of, finds_self, register, signs_in_as, username, verify};
use messenger_tests::cluster::Cluster;
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_spellings_of_a_name_are_one_account() {
    let cluster = Cluster::shared();
    for (one, other) in [("ΝΙΚΟΣ", "νικος"), ("νικος", "ΝΙΚΟΣ"), ("İpek", "ipek"), ("ipek", "İpek")]
    {
        let prefix = username("n");
        let (one, other) = (format!("{prefix}.{one}"), format!("{prefix}.{other}"));
        let device = register(&cluster, &one, None).await;
        assert_eq!(signs_in_as(&cluster, &other).await.as_ref(), Some(&device.user));
        let second = json!({ "username": other, "password": PASSWORD });
        auth(&cluster, 2, "register", &second).await.expect_problem(409, "username_taken");
        // A rename releases every spelling.
        let _ = device.patch("/v1/users/me", &json!({ "username": prefix })).await.expect(200);
        let _ = auth(&cluster, 2, "register", &second).await.expect(201);
    }
    let name = username("ann");
    let (unicode, ascii) = (format!("{name}@bücher.example"), format!("{name}@xn--bcher-kva.example"));
    let ann = register(&cluster, &name, Some(&ascii)).await;
    assert_eq!(signs_in_as(&cluster, &unicode).await.as_ref(), Some(&ann.user));
    let _ = verify(&cluster, &ann, &ascii, 1).await.expect(204);
    let second = json!({ "username": username("ben"), "password": PASSWORD, "email": unicode });
    auth(&cluster, 2, "register", &second).await.expect_problem(409, "email_taken");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_one_of_several_confusable_usernames_can_be_taken() {
    let (cluster, prefix) = (Cluster::shared(), username("n"));
    let names = ["olga", "\u{43e}lga", "0lga", "oIga", "olg\u{430}", "o1ga"].map(|name| format!("{prefix}.{name}"));
    let bodies = names.each_ref().map(|name| json!({ "username": name, "password": PASSWORD }));
    let requests =
        bodies.iter().zip(cluster.nodes().cycle()).map(|(body, node)| auth(&cluster, node, "register", body));
    let answers = futures_util::future::join_all(requests).await;
    let (created, rejected): (Vec<_>, Vec<_>) =
        answers.iter().zip(&names).partition(|(answer, _)| answer.status == 201);
    assert_eq!(created.len(), 1);
    for (answer, name) in &rejected {
        answer.expect_problem(409, "username_taken");
        assert_eq!(signs_in_as(&cluster, name).await, None);
    }

    let (owner, other) =
        (device_of(&cluster, 1, &created[0].0.json()), register(&cluster, &username("ben"), None).await);
    let rename = json!({ "username": rejected[0].1 });
    other.patch("/v1/users/me", &rename).await.expect_problem(409, "username_taken");
    let _ = owner.patch("/v1/users/me", &rename).await.expect(200);
    let _ = owner.patch("/v1/users/me", &json!({ "username": prefix })).await.expect(200);
    let _ = other.patch("/v1/users/me", &json!({ "username": rejected[1].1 })).await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn search_finds_a_name_by_a_part_that_starts_inside_a_word() {
    let cluster = Cluster::shared();
    let device = register(&cluster, &username("ann"), None).await;
    for (name, query) in
        [("🌸Mila🌸", "mila"), ("Luc d'Arville", "Arville"), ("Luc d'Arville", "d’arv"), ("王小明", "小明")]
    {
        let _ = device.patch("/v1/users/me", &json!({ "display_name": name })).await.expect(200);
        assert!(finds_self(&device, query).await, "{query} finds {name}");
    }
    assert!(!finds_self(&device, "mila").await, "the former name is not indexed");
}
