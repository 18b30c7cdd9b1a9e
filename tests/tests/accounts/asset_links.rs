//! Tests of the file that allows Android apps to use passkeys.

use http::Method;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::http::Http;
use serde_json::json;

#[tokio::test]
async fn a_configured_android_app_is_listed_with_its_certificate() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let origins = ["https://chat.example".to_owned(), format!("android:apk-key-hash:-{}", "A".repeat(42))];
    let settings = json!({ "rp_id": "chat.example", "origins": origins, "android_packages": ["com.example.chat"] });
    let mut config: toml::Table = std::fs::read_to_string(cluster.config(1)).unwrap().parse().unwrap();
    config["accounts"]["two_factor"] = toml::Value::try_from(settings).unwrap();
    std::fs::write(cluster.config(1), config.to_string()).unwrap();
    cluster.restart_all();

    let response =
        Http::new(cluster.client_addr(1)).request(Method::GET, "/.well-known/assetlinks.json", &[], "").await;
    let expected = json!([{
        "relation": ["delegate_permission/common.handle_all_urls", "delegate_permission/common.get_login_creds"],
        "target": {
            "namespace": "android_app",
            "package_name": "com.example.chat",
            "sha256_cert_fingerprints": [format!("F8{}", ":00".repeat(31))],
        },
    }]);
    assert_eq!(response.unwrap().expect(200), expected);
}
