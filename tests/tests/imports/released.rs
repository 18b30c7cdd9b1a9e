//! The test of an import that continues one that a release made.

use super::support::{contents, file, get, ids_of, import, skipped, zip};
use crate::cluster::released::PORTS;
use messenger_tests::accounts::{PASSWORD, auth, device_of};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::text;
use serde_json::json;

/// The sample has the first four messages of `general`, and the direct message.
#[tokio::test]
async fn a_later_import_continues_the_groups_of_version_8_without_duplicates() {
    let _ports = PORTS.lock().await;
    let cluster = Cluster::released("cb330720-import");
    let login = json!({"username": "root", "password": PASSWORD, "device_id": "test"});
    let admin = device_of(&cluster, 1, &auth(&cluster, 1, "login", &login).await.expect(200));
    let root = "1600000000.000100";
    let bot =
        |ts, name, text| json!({"subtype": "bot_message", "bot_id": "B1", "username": name, "ts": ts, "text": text});
    let day = [
        json!({"user": "U1", "ts": root, "text": "root"}),
        json!({"user": "U2", "ts": "1600000001.000000", "thread_ts": root, "text": "early reply"}),
        bot("1600000002.000000", "Deploy", "deployed"),
        bot("1600000003.000000", "Alerts", "disk full"),
        json!({"user": "U2", "ts": "1600000010.000000", "thread_ts": root, "text": "late reply"}),
        bot("1600000011.000000", "Alerts", "disk free"),
        bot("1600000012.000000", "Deploy", "rolled back"),
    ];
    let users = json!([{"id": "U1", "name": "ann"}, {"id": "U2", "name": "bob"}, {"id": "U3", "name": "gus", "is_restricted": true}]);
    let archive = |from: usize| {
        zip(&[
            (b"users.json", file(&users)),
            (b"channels.json", file(&json!([{"id": "C1", "name": "general", "members": ["U1", "U2", "U3"]}]))),
            (b"dms.json", file(&json!([{"id": "D1", "members": ["U1", "U2"]}]))),
            (b"general/2020-09-13.json", file(&json!(day[from..]))),
            (b"D1/2020-09-13.json", file(&json!([{"user": "U2", "ts": "1600000004.000000", "text": "psst"}]))),
        ])
    };
    // In the first archive, the root is missing and the bot's names are in another order.
    for (from, expected) in [(3, [1, 3, 2]), (0, [0, 0, 8])] {
        let (result, output) = import(&admin, &archive(from), json!({})).await;
        let counts = ["users_created", "messages", "messages_already_imported"].map(|name| result[name].clone());
        assert_eq!(counts, expected, "{result}");
        assert_eq!(skipped(&result), json!({"kept_as_group": 1, "guest": 1, "already_imported": expected[2]}));
        let (ann, group) =
            (cluster.device(2, &ids_of(&output, "user", "U1")[0], "phone"), ids_of(&output, "thread", "C1"));
        let history = ann.history(&group[0]).await;
        assert_eq!(contents(&history), day.iter().map(|message| text(message, "text")).collect::<Vec<_>>());
        assert_eq!(history[4]["root_id"], history[0]["id"]);
        assert!(
            history[6]["sender_id"] == history[2]["sender_id"] && history[5]["sender_id"] != history[2]["sender_id"]
        );
        assert_eq!(get(&ann, "/v1/threads").await["threads"].as_array().map(Vec::len), Some(2));
        assert_eq!(get(&ann, "/v1/unread").await["unread_count"], 0);
    }
}
