//! Tests of Stream's files.

use super::*;
use crate::{ConversationKind, Format, Mentioned, Reason};
use messenger_proto::user_roles::UserRole;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

fn record(kind: &str, item: &Value) -> Value {
    json!({"type": kind, "item": item})
}

fn lines(records: &[Value]) -> String {
    records.iter().map(Value::to_string).collect::<Vec<_>>().join("\n")
}

/// A message of Ann in the channel `support:1`, with further fields.
fn message(id: &str, second: usize, more: &Value) -> Value {
    let at = format!("2024-05-01T09:30:{second:02}Z");
    let mut item =
        json!({"id": id, "channel_type": "support", "channel_id": "1", "user": "ann", "text": id, "created_at": at});
    item.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    item
}

fn channel() -> Value {
    json!({"type": "support", "id": "1", "team": "north", "name": "Visit", "created_by": "ann", "ward": 7})
}

#[test]
fn records_refer_to_each_other_in_any_order() {
    let reply = json!({"parent_id": "root", "text": "@Bob Lee hi", "mentioned_users_ids": ["bob"], "mood": "calm"});
    let member = json!({"channel_type": "support", "channel_id": "1", "user_id": "bob", "is_moderator": true});
    let records = [
        record("reaction", &json!({"message_id": "root", "type": "like", "user_id": "bob"})),
        record("message", &message("quote", 3, &json!({"quoted_message_id": "reply"}))),
        record("message", &message("reply", 2, &reply)),
        record("message", &message("root", 1, &json!({}))),
        record("member", &member),
        record("channel", &channel()),
        record("user", &json!({"id": "bob", "name": "Bob Lee", "teams": ["north", "south"], "language": "de"})),
    ];
    let export = read(lines(&records).as_bytes());
    assert_eq!(export.format, Format::Stream);
    let people: Vec<_> = export.users.iter().map(|user| (user.team.as_deref(), user.username.as_str())).collect();
    assert_eq!(people, [(Some("north"), "bob"), (Some("south"), "bob"), (Some("north"), "ann")]);
    let thread = &export.conversations[0];
    assert_eq!((thread.kind, thread.external_id.as_deref()), (ConversationKind::Group, Some("support:1")));
    assert_eq!((thread.members.clone(), thread.admins.clone(), thread.creator), (vec![0], vec![0], Some(2)));
    assert_eq!(thread.properties.to_metadata().unwrap().entries[0].key, "ward");
    let found = posts(&export, 0);
    assert_eq!((found[1].parent, found[2].quoted), (Some(found[0].stamp), Some(found[1].stamp)));
    assert_eq!(found[0].content.reactions[0].emoji, "👍");
    let mention = &found[1].content.mentions[0];
    assert_eq!((mention.range.clone(), mention.target), (0..8, Mentioned::User(0)));
    assert_eq!(found[1].content.properties.to_metadata().unwrap().entries[0].key, "mood");
    assert!(export.dropped[0].place.starts_with("user.language"), "{:?}", export.dropped);
}

#[test]
fn an_unknown_role_becomes_the_most_restricted_one_and_is_reported() {
    for (mut item, role, is_reported) in [
        (json!({"role": "user"}), None, false),
        (json!({"role": "admin"}), None, false),
        (json!({"role": "guest"}), Some(UserRole::Participant), false),
        (json!({"role": "contact"}), Some(UserRole::Contact), false),
        (json!({"role": "patient"}), Some(UserRole::Participant), true),
        (json!({"role": "user", "teams": ["a"], "teams_role": {"a": "patient"}}), Some(UserRole::Participant), true),
    ] {
        item["id"] = "ann".into();
        let export = read(record("user", &item).to_string().as_bytes());
        let reported =
            export.dropped.iter().any(|it| it.reason == Reason::UnknownRole && it.place.starts_with("patient"));
        assert_eq!((export.users[0].role, reported), (role, is_reported), "{item}");
    }
}

#[test]
fn a_distinct_channel_gets_the_id_that_stream_derives_from_its_members() {
    let item = json!({"type": "messaging", "member_ids": ["bob", "ann"], "created_by": "ann"});
    let export = read(record("channel", &item).to_string().as_bytes());
    let thread = &export.conversations[0];
    assert_eq!(thread.kind, ConversationKind::Direct);
    assert_eq!(thread.external_id.as_deref(), Some("messaging:!members-9ncRsImMIu7ZsyIDncbIasmcnKWynse3-frQIhVfz2o"));
}

#[test]
fn messages_that_the_members_could_not_read_are_reported() {
    for (more, reason) in [
        (json!({"type": "deleted"}), Reason::DeletedMessage),
        (json!({"shadowed": true}), Reason::RestrictedMessage),
        (json!({"restricted_visibility": ["bob"]}), Reason::RestrictedMessage),
        (json!({"channel_id": "2"}), Reason::UnlistedChannel),
    ] {
        let records = [record("channel", &channel()), record("message", &message("m", 1, &more))];
        let export = read(lines(&records).as_bytes());
        assert_eq!((export.stamps(0).len(), export.skipped.count(reason)), (0, 1), "{more}");
    }
}

#[test]
fn an_archive_can_have_several_files_and_attachments() {
    let item = message("m", 1, &json!({"attachments": [{"title": "a.txt", "path": "files/1"}]}));
    let of_channel = json!({"channel": channel(), "messages": [item]}).to_string();
    let of_user = json!({"user": {"id": "ann", "teams": ["north"], "banned": true}, "messages": [item]}).to_string();
    let export = read(&zip(&[("x/channels.json", &*of_channel), ("x/users.json", &*of_user), ("x/files/1", "abc")]));
    assert_eq!(transcript(&export, 0), ["ann: m [a.txt=abc]"]);
    assert_eq!(export.skipped.count(Reason::DuplicateMessage), 1);
    assert!(export.users[0].is_deactivated);
}

#[test]
fn a_damaged_record_of_stream_is_reported_with_its_line() {
    let first = format!("{}\r\n\r\n", record("channel", &channel()));
    let undated = record("message", &message("m", 1, &json!({"created_at": "May 1"}))).to_string();
    for (line, expected) in [
        (&br#"{"type":"user","item":{"id":"a"#[..], "EOF while parsing a string"),
        (br#"{"type":"user","item":{}}"#, "missing field `id`"),
        (br#"{"type":"user"}"#, "a record of Stream must have"),
        (b"{\"type\":\"user\",\"item\":{\"id\":\"j\xf6rg\"}}", "the text is not UTF-8"),
        (undated.as_bytes(), "`created_at` must be a time"),
    ] {
        let error = error(&[first.as_bytes(), line].concat());
        assert!(error.starts_with(&format!("upload.jsonl, line 3: {expected}")), "{error}");
    }
    assert!(error(b"\xff\xfe[\0").contains("UTF-16"));
}

#[test]
fn the_size_limit_applies_to_each_message_of_an_exported_channel() {
    let messages: Vec<Value> = (0..50).map(|second| message(&format!("m{second}"), second, &json!({}))).collect();
    let file = json!({"channel": channel(), "messages": messages}).to_string();
    let within = |record_bytes| read_within(file.as_bytes(), Limits { record_bytes, ..Limits::default() });
    assert_eq!(within(200).unwrap().stamps(0).len(), 50);
    assert!(within(100).err().unwrap().to_string().contains("a record is larger"));
}

/// The same messages as JSON Lines, as an array, and as the export of a channel.
fn layouts(texts: &[String]) -> [String; 3] {
    let item = |(at, text): (usize, &String)| message(&format!("m{at}"), at, &json!({"text": text}));
    let messages: Vec<Value> = texts.iter().enumerate().map(item).collect();
    let mut records = vec![record("channel", &channel())];
    records.extend(messages.iter().map(|item| record("message", item)));
    [
        lines(&records),
        format!("{:#}", json!(records)),
        format!("{:#}", json!({"channel": channel(), "messages": messages})),
    ]
}

fn texts() -> impl Strategy<Value = Vec<String>> {
    prop::collection::vec(r#"x[\pL\n ,:"\\{}\[\]]{0,20}"#, 1..20)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(2700), ..ProptestConfig::default() })]

    #[test]
    fn every_layout_and_way_of_saving_gives_the_same_messages(texts in texts(), bom: bool, crlf: bool, zipped: bool) {
        let expected: Vec<String> = texts.iter().map(|text| format!("ann: {text}")).collect();
        for layout in layouts(&texts) {
            let layout = if crlf { layout.replace('\n', "\r\n") } else { layout };
            let file = if bom { format!("\u{feff}{layout}") } else { layout };
            let bytes = if zipped { zip(&[("export/a.json", file)]) } else { file.into_bytes() };
            prop_assert_eq!(&transcript(&read(&bytes), 0), &expected);
        }
    }

    #[test]
    fn a_truncated_file_of_stream_is_rejected_with_a_line(texts in texts(), cut: prop::sample::Index) {
        for layout in &layouts(&texts)[1..] {
            let error = error(&layout.as_bytes()[..=cut.index(layout.len() - 1)]);
            prop_assert!(error.starts_with("upload.jsonl, line "), "{}", error);
        }
    }

    #[test]
    fn a_damaged_file_of_stream_is_rejected_or_read_without_a_panic(
        texts in texts(),
        damage in prop::collection::vec(any::<(prop::sample::Index, u8)>(), 1..4),
    ) {
        for mut bytes in layouts(&texts).map(String::into_bytes) {
            for (at, byte) in &damage {
                *at.get_mut(&mut bytes) = *byte;
            }
            if let Ok(export) = read_within(&bytes, Limits::default()) {
                let found: usize = (0..export.conversations.len()).map(|at| posts(&export, at).len()).sum();
                prop_assert!(found <= texts.len());
            }
        }
    }
}
