//! Tests of the JSON of readable threads and of search.

use super::*;
use crate::files::MessageFile;
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{ClientSeq, MessageId, ThreadId, UserId};
use proptest::prelude::*;
use serde_json::{Value, json};

const THREAD: ThreadId = ThreadId([7; 16]);

fn message(more: &Value) -> crate::Message {
    let mut message = json!({"id": MessageId(1).to_string(), "thread_id": THREAD.to_string(), "seq": 1, "sender_id": "ann",
        "sender_device_id": "pc", "client_seq": 1, "ciphertext": null, "created_at": "2030-01-01T10:00:00.000Z"});
    message.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    crate::json::from_slice(message.to_string().as_bytes()).unwrap()
}

#[test]
fn a_message_is_readable_only_if_it_has_a_content_member() {
    assert_eq!(message(&json!({})).readable, None);
    assert_eq!(message(&json!({"content": "hi"})).content(), Some("hi"));
    let deleted = message(&json!({"content": null, "deleted": true}));
    assert!(deleted.readable.is_some() && deleted.content().is_none());
}

#[test]
fn the_author_follows_the_content_type_and_the_webhook_and_survives_a_deletion() {
    let extras = |more: Value| message(&more).readable.unwrap().extras;
    assert_eq!(extras(json!({"content": "hi", "content_type": "text"})).author(false), Author::User);
    let system = extras(json!({"content": "Paid", "content_type": "system"}));
    assert_eq!([system.author(true), system.erased().author(false)], [Author::System, Author::System]);
    let post = extras(json!({"content": "Disk full", "incoming_webhook": {"id": "hook-1", "name": "Alerts"}}));
    assert_eq!([post.author(false), post.author(true)], [Author::IncomingWebhook("Alerts".into()), Author::User]);
    assert_eq!(post.erased().author(false), Author::IncomingWebhook("Incoming webhook".into()));
}

#[test]
fn reaction_times_follow_their_users() {
    let read = message(&json!({"reactions": [{"emoji": "+", "by": ["ann", "bob"], "reacted_at": [null, "noon"]}]}));
    let at = |user| read.reacted_at("+", &UserId::new(user).unwrap());
    assert_eq!([at("ann"), at("bob"), at("cid")], [None, Some("noon"), None]);
}

#[test]
fn attachments_round_trip_without_a_key_and_foreign_ones_are_skipped() {
    let file = MessageFile {
        id: AssetId(1),
        name: "a".into(),
        file_type: "b/c".into(),
        size: 2,
        width: 3,
        ..MessageFile::default()
    };
    let mut draft = TextDraft::new(ClientSeq(1), "");
    draft.files = vec![MessageFile { key: vec![9; 32].into(), ..file.clone() }];
    let sent = draft.body()["attachments"][0].clone();
    assert_eq!(sent, json!({"id": AssetId(1).to_string(), "name": "a", "mime_type": "b/c", "size": 2, "width": 3}));
    let read = message(&json!({"content": "", "attachments": [{"id": "other"}, 7, sent]}));
    assert_eq!(read.readable.unwrap().files, [file]);
}

#[test]
fn a_thread_is_readable_only_if_the_server_names_that_kind() {
    let kind = |more: &str| {
        let json =
            format!(r#"{{"id":"{THREAD}","type":"GROUP","created_at":"","participants":[],"unread_count":2{more}}}"#);
        let listed: ListedThread = crate::json::from_slice(json.as_bytes()).unwrap();
        assert_eq!(listed.summary.unread_count, 2);
        assert_eq!(crate::json::from_slice::<ThreadInfo>(json.as_bytes()).unwrap().encryption, listed.encryption);
        listed.encryption
    };
    assert_eq!(kind(r#","encryption":"server""#), Encryption::Server);
    assert_eq!([kind(""), kind(r#","encryption":"e2e""#), kind(r#","encryption":"later""#)], [Encryption::E2e; 3]);
}

#[test]
fn a_search_query_is_encoded() {
    let query = SearchQuery { limit: Some(5), ..SearchQuery::new("\"a b\" c*&limit=?") };
    assert_eq!(query.target(), "/v1/search/messages?q=%22a%20b%22%20c%2A%26limit%3D%3F&limit=5");
}

proptest! {
    #[test]
    fn a_highlight_selects_the_same_text_in_bytes(text in "[aé字😀]{0,8}", start in 0..18usize, end in 0..18usize) {
        let units: Vec<u16> = text.encode_utf16().collect();
        let is_boundary = |at: usize| units.get(..at).is_some_and(|head| String::from_utf16(head).is_ok());
        let expected = units.get(start..end).filter(|_| is_boundary(start) && is_boundary(end));
        let found = Highlight { start, end }.bytes_in(&text).map(|range| text[range].to_owned());
        prop_assert_eq!(found, expected.map(String::from_utf16_lossy));
    }
}
