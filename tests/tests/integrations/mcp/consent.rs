//! The consent page for users of a second factor, a directory or an identity provider. The gateway's tests cover SAML.

use super::{Assistant, html, outcome, rpc, tool};
use messenger_tests::accounts::{PASSWORD, auth, register, username};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{text, unique};
use messenger_tests::servers::directory::{Directory, SUFFIX};
use messenger_tests::servers::{Provider, Returned};
use messenger_tests::two_factor::{add_totp, confirm, recovery_codes};
use serde_json::{Value, json};
use std::fs;

const PASSWORD_FIELD: &str = "type=\"password\"";

/// The value of a form field on a page.
fn field<'a>(page: &'a str, name: &str) -> &'a str {
    let (_, rest) = page.split_once(&format!("name=\"{name}\"")).unwrap_or_else(|| panic!("no {name} in {page}"));
    rest.split_once("value=\"").and_then(|(_, rest)| rest.split('"').next()).expect("a value")
}

/// Adds settings to `[accounts]` of a cluster of one node, for its next start.
fn configure(cluster: &Cluster, settings: Value) {
    let mut config: toml::Table =
        fs::read_to_string(cluster.config(1)).expect("it exists").parse().expect("it is TOML");
    let accounts = config.get_mut("accounts").and_then(toml::Value::as_table_mut).expect("there are accounts");
    accounts.extend(toml::Table::try_from(settings).expect("it is TOML"));
    fs::write(cluster.config(1), config.to_string()).expect("it is writable");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_consent_to_reading_only_outlasts_the_second_factor() {
    let cluster = Cluster::shared();
    let name = username("ann");
    let ann = register(&cluster, &name, None).await;
    let thread = ann.readable_group("Notes", &[&unique("bob")]).await;
    let codes = recovery_codes(&add_totp(&ann, &confirm(&ann).await).await.1);
    let assistant = Assistant::register(&cluster, "Aide").await;
    assert!(html(&assistant.page().await).contains("value=\"read\""));
    let page = html(&assistant.decide(&[("username", &name), ("password", PASSWORD), ("decision", "read")]).await);
    let fields =
        [("decision", field(&page, "decision")), ("challenge", field(&page, "challenge")), ("code", &codes[0])];
    let tokens = assistant.redeem(&assistant.decide(&fields).await).await;
    assert_eq!(tokens["scope"], "chat.read");

    let client = assistant.client(&tokens);
    assert_eq!(outcome(&client, "read_messages", json!({ "thread_id": thread })).await, "ok");
    let send = json!({ "name": "send_message", "arguments": { "thread_id": thread, "text": "hi" } });
    let refused = rpc(&client, &[], "tools/call", &send).await;
    refused.expect_problem(403, "missing_scope");
    let challenge = refused.header("www-authenticate").unwrap_or_default();
    assert!(
        challenge.contains("insufficient_scope") && challenge.ends_with("scope=\"chat.read chat.write\""),
        "{challenge}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directory_user_consents_while_password_sign_in_is_off() {
    let Some(directory) = Directory::slapd() else { return };
    let attributes = format!("objectClass: inetOrgPerson\nuid: ann\ncn: Ann Lee\nsn: Lee\nuserPassword: {PASSWORD}");
    directory.change(&format!("dn: uid=ann,ou=people,{SUFFIX}\n{attributes}\n\n"));
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    register(&cluster, "local", None).await;
    configure(&cluster, json!({ "password_sign_in": false }));
    cluster.use_ldap(&directory.settings(&json!({})));

    let assistant = Assistant::register(&cluster, "Aide").await;
    assert!(html(&assistant.page().await).contains(PASSWORD_FIELD));
    let local = assistant.decide(&[("username", "local"), ("password", PASSWORD), ("decision", "allow")]).await;
    assert_eq!((local.status.as_u16(), local.header("location")), (403, None));
    let client = assistant.client(&assistant.authorize("ann", "allow").await);
    assert_eq!(tool(&client, "get_me", json!({})).await["display_name"], "Ann Lee");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_provider_user_consents_on_a_page_without_a_password_form() {
    const HOME: &str = "http://127.0.0.1:4711/";
    let Some(provider) = Provider::start() else { return };
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let secret = cluster.directory().join("provider-secret");
    fs::write(&secret, Provider::SECRET).expect("it is writable");
    let corp = json!({ "issuer": provider.issuer(), "client_id": "messenger", "client_secret_file": secret });
    let uris = ["http://127.0.0.1/", "http://127.0.0.1/oauth/signed-in"];
    configure(&cluster, json!({ "password_sign_in": false, "redirect_uris": uris, "providers": { "corp": corp } }));
    cluster.restart_all();
    let started = auth(&cluster, 1, "oauth/corp/start", &json!({ "redirect_uri": HOME })).await.expect(200);
    let Returned { code, state, .. } = provider.sign_in(&text(&started, "authorization_url"), "ann").await;
    let proof = json!({ "code": code, "state": state, "session": started["session"] });
    let ann = auth(&cluster, 1, "oauth/corp", &proof).await.expect(200)["user"].take();

    let assistant = Assistant::register(&cluster, "Aide").await;
    let page = html(&assistant.page().await);
    assert!(page.contains("Sign in with corp") && !page.contains(PASSWORD_FIELD), "{page}");
    let away = assistant.get(&format!("/oauth/sign-in?with=corp&{}", assistant.query()), &[]).await;
    let cookie = away.header("set-cookie").and_then(|cookie| cookie.split(';').next()).expect("a cookie");
    let Returned { uri, .. } = provider.sign_in(away.header("location").expect("a redirect"), "ann").await;
    let back = uri.strip_prefix(&format!("http://{}", cluster.client_addr(1))).expect("it returns to the node");
    let page = html(&assistant.get(back, &[("cookie", cookie)]).await);
    let granted = assistant.decide(&[("decision", "allow"), ("recognised", field(&page, "recognised"))]).await;
    let client = assistant.client(&assistant.redeem(&granted).await);
    assert_eq!(tool(&client, "get_me", json!({})).await["user_id"], ann["user_id"]);
}
