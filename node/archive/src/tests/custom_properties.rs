//! Tests of custom properties, and of the report on dropped fields.

use super::*;
use crate::properties::Drops;
use crate::{Properties, Reason};
use proptest::prelude::*;
use serde_json::{Value, json};

fn object(properties: &Properties) -> Value {
    let entries = properties.to_metadata().unwrap_or_default().entries.into_iter();
    entries.map(|entry| (entry.key, serde_json::from_str::<Value>(&entry.json).unwrap())).collect()
}

fn dropped(export: &Export, reason: Reason) -> Vec<(&str, usize)> {
    export.dropped.iter().filter(|it| it.reason == reason).map(|it| (it.place.as_str(), it.count)).collect()
}

#[test]
fn mattermost_properties_are_kept_and_other_fields_are_named() {
    let lines = r#"{"type":"version","version":1}
{"type":"channel","channel":{"team":"t","name":"ops","delete_at":5,"props":{"shop":7},"scheme":null}}
{"type":"user","user":{"username":"ann","props":{"tier":"gold"},"password":"secret","locale":""}}
{"type":"direct_channel","direct_channel":{"members":["ann","bob"],"props":{"order":42}}}
{"type":"post","post":{"team":"t","channel":"ops","user":"ann","message":"a","create_at":1,"type":"custom_order","price":5,"props":{"order":{"id":42},"override_username":"ci","a b":1},"replies":[{"user":"ann","message":"b","create_at":2,"price":6,"props":"text"}]}}"#;
    let export = read(lines.as_bytes());
    let posts = posts(&export, 0);
    let [channel, direct] = [0, 1].map(|at| &export.conversations[at]);
    let kept = [&channel.properties, &direct.properties, &export.users[0].properties, &posts[0].content.properties];
    assert_eq!(json!(kept.map(object)), json!([{"shop": 7}, {"order": 42}, {"tier": "gold"}, {"order": {"id": 42}}]));
    assert!(channel.is_archived && posts[1].content.properties.is_empty());
    let fields = [
        ("post.price: upload.jsonl, line 5", 2),
        ("post.type: upload.jsonl, line 5", 1),
        ("user.password: upload.jsonl, line 3", 1),
    ];
    assert_eq!(dropped(&export, Reason::FieldDropped), fields);
    let properties = [
        ("post.props (not an object, or too large): upload.jsonl, line 5", 1),
        ("post.props.a b (a key has 1 to 64 characters from A-Z a-z 0-9 _ . -): upload.jsonl, line 5", 1),
    ];
    assert_eq!(dropped(&export, Reason::PropertyDropped), properties);
}

#[test]
fn the_private_properties_of_mattermost_are_reported_and_not_kept() {
    let lines = r#"{"type":"version","version":1}
{"type":"channel","channel":{"team":"t","name":"ops"}}
{"type":"user","user":{"username":"ann","props":{"tier":"gold","RemoteEmail":"ann@example.org"}}}
{"type":"post","post":{"team":"t","channel":"ops","user":"ann","message":"a","create_at":1,"props":{"order":42,"mm_blocks_actions":{"go":{"context":"secret"}}}}}"#;
    let export = read(lines.as_bytes());
    assert_eq!(object(&export.users[0].properties), json!({"tier": "gold"}));
    assert_eq!(object(&posts(&export, 0)[0].content.properties), json!({"order": 42}));
    let expected = [
        ("post.props.mm_blocks_actions (internal or private): upload.jsonl, line 4", 1),
        ("user.props.RemoteEmail (internal or private): upload.jsonl, line 3", 1),
    ];
    assert_eq!(dropped(&export, Reason::PropertyDropped), expected);
}

#[test]
fn slack_metadata_and_profile_fields_are_kept_and_bookkeeping_is_not_reported() {
    let users = r#"[{"id": "U1", "color": "9f69e7", "profile": {"fields": {"Xf01": {"value": "Oslo"}}, "skype": "ann"}},
      {"id": "U2", "profile": {"fields": [ ], "skype": ""}}]"#;
    let metadata = json!({"event_type": "order_paid", "event_payload": {"id": 42}});
    let day =
        json!([{"type": "message", "user": "U1", "ts": "1.0", "text": "a", "metadata": metadata, "is_starred": true}]);
    let day = day.to_string();
    let export =
        read(&zip(&[("users.json", users), ("channels.json", r#"[{"id": "C1"}]"#), ("C1/2021-01-01.json", &day)]));
    assert_eq!(object(&export.users[0].properties), json!({"Xf01": {"value": "Oslo"}}));
    assert_eq!(object(&posts(&export, 0)[0].content.properties), metadata);
    let fields = [("message.is_starred: C1/2021-01-01.json, line 1", 1), ("user.profile.skype: users.json, line 1", 1)];
    assert_eq!(dropped(&export, Reason::FieldDropped), fields);
    assert_eq!(export.dropped.len(), 2);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn every_property_is_kept_whole_or_reported(
        sizes in prop::collection::btree_map("[a-z ]{0,3}", prop_oneof![4 => 0..20_usize, 1 => 0..5_000_usize], 0..60),
    ) {
        let given: Value = sizes.iter().map(|(key, size)| (key.clone(), json!("x".repeat(*size)))).collect();
        let (raw, mut drops) = (serde_json::value::to_raw_value(&given).unwrap(), Drops::default());
        let kept = drops.properties(("props", Some(&*raw)), (&[], &[]), "here");
        prop_assert!(kept.to_metadata().unwrap_or_default().is_valid());
        let kept = object(&kept);
        let kept = kept.as_object().unwrap();
        prop_assert!(kept.iter().all(|(key, value)| given[key] == *value));
        prop_assert_eq!(kept.len() + drops.into_list().len(), sizes.len());
    }
}
