//! Notifications: each of their rows.

use crate::api::surface::scene::Scene;
use serde_json::json;

pub async fn all(scene: &Scene) {
    let (_, his, _) = scene.pair().await;
    let token = json!({"platform": "android", "device_token": "fCm-tOkEn"});
    let registered = his.post("/v1/notifications/devices", &[], &token).await.expect(200);
    assert_eq!(registered["device_id"], json!("phone"));
    let key = his.get("/v1/notifications/web-key").await.expect(200);
    assert!(key["key"].as_str().is_some_and(|key| key.len() == 87), "{key}");
    let preferences = "/v1/notifications/preferences";
    let quiet = json!({"from": "22:00", "to": "07:00", "time_zone": "Europe/Berlin"});
    let wanted = json!({"all": true, "direct": true, "groups": false, "quiet_hours": quiet});
    assert_eq!(his.put(preferences, &wanted).await.expect(200), wanted);
    assert_eq!(his.get(preferences).await.expect(200), wanted);
    let _nothing = his.delete("/v1/notifications/devices/phone").await.expect(204);
}
