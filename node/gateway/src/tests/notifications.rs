//! Tests of being woken without a connection over REST.

use super::harness::world;
use serde_json::json;

const DEVICES: &str = "/v1/notifications/devices";
const PREFERENCES: &str = "/v1/notifications/preferences";

#[tokio::test]
async fn a_device_registers_as_its_system_reaches_it() {
    let world = world();
    let alice = world.client("alice");
    let token = json!({ "platform": "ios", "device_token": "00ff", "app_version": "1.2.3" });
    let registered = alice.post(DEVICES, &token).await.expect(200);
    assert!(registered["device_id"].is_string() && registered["registered_at"].is_string(), "{registered}");
    // As browsers write it.
    let keys = json!({ "p256dh": "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4", "auth": "A".repeat(22) });
    let subscription = json!({ "endpoint": "https://push.example.org/x", "expirationTime": null, "keys": keys });
    alice.post(DEVICES, &json!({ "platform": "web", "subscription": subscription })).await.expect(200);
    for (bad, field) in [
        (json!({ "platform": "web", "device_token": "x" }), "subscription"),
        (json!({ "platform": "android" }), "device_token"),
        (json!({ "platform": "android", "device_token": "" }), "device_token"),
        (json!({ "platform": "fax", "device_token": "x" }), "platform"),
        (
            json!({ "platform": "web", "subscription": { "endpoint": "http://a", "keys": keys } }),
            "subscription.endpoint",
        ),
        (
            json!({ "platform": "web", "subscription": { "endpoint": "https://push.example.org/x", "keys": {
                "p256dh": "A".repeat(87), "auth": "A".repeat(22),
            } } }),
            "subscription.keys.p256dh",
        ),
    ] {
        assert_eq!(alice.post(DEVICES, &bad).await.bad_fields(), [field], "{bad}");
    }
    let own = format!("{DEVICES}/{}", registered["device_id"].as_str().unwrap());
    alice.delete(&own).await.expect_empty(204);
    alice.delete(&own).await.expect_empty(204);
}

#[tokio::test]
async fn people_say_what_they_want_to_be_woken_for() {
    let world = world();
    let alice = world.client("alice");
    let usual = json!({ "all": true, "direct": true, "groups": true, "quiet_hours": null });
    assert_eq!(alice.get(PREFERENCES).await.expect(200), usual);
    let quiet = json!({ "from": "22:00", "to": "07:05", "time_zone": "Europe/Berlin" });
    let changed = json!({ "all": true, "direct": true, "groups": false, "quiet_hours": quiet });
    assert_eq!(alice.put(PREFERENCES, &changed).await.expect(200), changed);
    assert_eq!(alice.get(PREFERENCES).await.expect(200), changed);
    assert_eq!(world.client("bob").get(PREFERENCES).await.expect(200), usual);
    let bad = json!({ "all": true, "direct": true, "groups": true, "quiet_hours": { "from": "24:01", "to": "7:5", "time_zone": "Mars" } });
    let fields = ["quiet_hours.from", "quiet_hours.time_zone", "quiet_hours.to"];
    assert_eq!(alice.put(PREFERENCES, &bad).await.bad_fields(), fields);
}
