//! Creating and changing apps, and what ends their tokens.

use super::{APPS, Installed, call, manifest};
use crate::moderation::administration::with_role;
use messenger_tests::accounts::username;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text};
use serde_json::{Value, json};

/// The error of `auth.test` on every node, which is null if the token is valid.
async fn error_of(cluster: &Cluster, token: &str) -> Value {
    let mut errors = Vec::new();
    for node in cluster.nodes() {
        // A token that is valid is used on one node only, because each new URL is stored in the registry.
        errors.push(call(cluster, node, token, ("auth.test", json!({}))).await["error"].take());
        if errors[0].is_null() {
            break;
        }
    }
    assert!(errors.iter().all(|error| *error == errors[0]), "{errors:?}");
    errors.remove(0)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tokens_work_only_for_their_purpose_and_end_with_the_admin() {
    let app = Installed::new(&manifest(None, &[])).await;
    let (cluster, token) = (&app.cluster, text(&app.credentials, "bot_token"));
    for native in [token.clone(), token.replacen("xoxb-", "mk_", 1)] {
        let bot = Device::new(cluster.client_addr(1), &app.bot, "key", native);
        bot.get("/v1/threads").await.expect_problem(401, "unauthenticated");
    }
    let app_token = text(&app.credentials, "app_token");
    assert_eq!(error_of(cluster, &app_token).await, "not_allowed_token_type");
    assert!(error_of(cluster, &app_token.replacen("xapp-", "xoxb-", 1)).await.is_string());
    let webhooks = app.admin.get("/v1/webhooks").await.expect(200);
    assert!(!webhooks.to_string().contains(&app.bot), "{webhooks}");

    let (other, moderator) = (with_role(cluster, "admin").await, with_role(cluster, "moderator").await);
    let rotation = format!("{}/credentials", app.path);
    moderator.post(&rotation, &[], &json!({})).await.expect_problem(403, "forbidden");
    let rotated = text(&other.post(&rotation, &[], &json!({})).await.expect(200)["credentials"], "bot_token");
    assert!(error_of(cluster, &token).await.is_string());
    assert_eq!(error_of(cluster, &rotated).await, Value::Null);

    let _ =
        app.admin.put(&format!("/v1/admin/users/{}/role", other.user), &json!({ "role": "user" })).await.expect(204);
    assert!(error_of(cluster, &rotated).await.is_string());
    app.delete().await;
    let commands = app.ann.get(&format!("/v1/threads/{}/commands", app.thread)).await.expect(200);
    assert_eq!(commands["commands"], json!([]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_app_cannot_take_over_a_person() {
    let cluster = Cluster::shared();
    let (admin, name) = (with_role(&cluster, "admin").await, username("ann"));
    let _person = messenger_tests::accounts::register(&cluster, &name, None).await;
    let body = json!({ "manifest": manifest(None, &[]).to_string(), "username": name });
    admin.post(APPS, &[], &body).await.expect_problem(409, "username_taken");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_manages_an_app_with_the_command() {
    let (cluster, name) = (Cluster::shared(), username("bot"));
    let file = tempfile::NamedTempFile::new().expect("a file");
    let yaml = format!("display_information:\n  name: {name}\nsettings:\n  socket_mode_enabled: true\n");
    std::fs::write(&file, yaml).expect("it is writable");
    let (path, admin) = (file.path().to_str().expect("UTF-8"), format!("http://{}", cluster.admin_addr(1)));
    let run = |arguments: &[&str]| {
        let output = cluster.messenger(&[&["slack-app"], arguments, &["--admin", &admin]].concat());
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).expect("UTF-8")
    };
    let token_in = |output: String| {
        let names: Vec<&str> = output.lines().filter_map(|line| line.split('=').next()).collect();
        assert_eq!(names, ["SLACK_BOT_TOKEN", "SLACK_APP_TOKEN", "SLACK_SIGNING_SECRET"]);
        output.split(['=', '\n']).nth(1).expect("a token").to_owned()
    };
    let listed = || {
        let line = run(&["list"]).lines().find(|line| line.ends_with(&name)).expect("the app").to_owned();
        let mut words = line.split_whitespace().map(str::to_owned);
        (words.next().expect("an id"), words.next().expect("a bot user"))
    };

    assert_eq!(error_of(&cluster, &token_in(run(&["create", path]))).await, Value::Null);
    let (id, bot) = listed();
    run(&["update", &id, path]);
    let token = token_in(run(&["rotate", &id]));
    assert_eq!(error_of(&cluster, &token).await, Value::Null);
    run(&["delete", &id]);
    assert!(error_of(&cluster, &token).await.is_string());

    run(&["create", path, "--username", &name]);
    assert_eq!(listed(), (id.clone(), bot), "the bot keeps its account");
    run(&["delete", &id]);
}
