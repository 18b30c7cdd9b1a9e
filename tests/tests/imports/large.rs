//! An import with the largest user map. It takes minutes, so only `make test-large` runs it.

use super::migration::{people, spreadsheet, upload};
use super::support::{cluster, finish, get, skipped, start};
use serde_json::json;
use std::time::Duration;

#[tokio::test]
async fn an_import_maps_100_000_users_and_lists_all_of_them() {
    const COUNT: usize = 100_000;
    let (_cluster, admin) = cluster().await;
    let task =
        start(&admin, &people(COUNT), json!({"user_map_asset_id": upload(&admin, spreadsheet(COUNT)).await})).await;
    let has_ended = async {
        while get(&admin, &task).await["state"] == "running" {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    };
    tokio::time::timeout(Duration::from_mins(20), has_ended).await.expect("the import ends");
    let (result, output) = finish(&admin, &task).await;
    assert_eq!((&result["users_matched"], skipped(&result)), (&json!(COUNT), json!({})));
    assert_eq!(output.len(), COUNT);
    assert!(output.iter().enumerate().all(|(number, line)| line["user_id"] == format!("{number:036}")));
}
