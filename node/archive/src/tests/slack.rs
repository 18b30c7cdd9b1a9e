//! Tests of Slack exports.

use super::*;
use crate::{ConversationKind, Reason};

const USERS: &str = r#"[
  {"id": "U1", "name": "ann", "profile": {"email": "ann@example.com", "real_name": "Ann Berg"}},
  {"id": "U2", "name": "bob", "deleted": true, "real_name": "Bob", "profile": {"email": null}}
]"#;
const CHANNELS: &str = r#"[{"id": "C1", "name": "general", "created": 1600000000, "creator": "U1",
  "members": ["U1", "U2", "U1"], "topic": {"value": "Q&amp;A"}, "purpose": {"value": "All of us"}}]"#;

fn with_day(day: &str, more: &[(&str, &str)]) -> Vec<u8> {
    zip(&[&[("users.json", USERS), ("channels.json", CHANNELS), ("general/2021-01-01.json", day)], more].concat())
}

#[test]
fn users_and_all_four_kinds_of_conversation_are_read() {
    let hello = r#"[{"user": "U1", "ts": "1609459200.000100", "text": "hi"}]"#;
    let export = read(&with_day(
        "null",
        &[
            ("groups.json", r#"[{"id": "G1", "name": "board", "members": ["U1"]}]"#),
            ("mpims.json", r#"[{"id": "G2", "name": "mpdm-ann--bob-1", "members": ["U1", "U2", "U9"]}]"#),
            ("dms.json", r#"[{"id": "D1", "members": ["U1", "U2"]}]"#),
            ("board/2021-01-01.json", hello),
            ("mpdm-ann--bob-1/2021-01-01.json", hello),
            ("D1/2021-01-01.json", hello),
            ("lost/2021-01-01.json", hello),
            ("lost/2021-01-02.json", hello),
            ("general/canvas_in_the_conversation.json", "{}"),
        ],
    ));
    let users: Vec<_> = export.users.iter().map(|user| (user.display_name.as_deref(), user.is_active)).collect();
    assert_eq!(users, [(Some("Ann Berg"), true), (Some("Bob"), false), (None, false)]);
    let general = &export.conversations[0];
    assert_eq!(general.description.as_deref(), Some("All of us\nQ&A"));
    assert_eq!((&general.members[..], general.created_at), (&[0, 1][..], Some(1_600_000_000_000)));
    let kinds: Vec<_> = export.conversations.iter().map(|one| one.kind == ConversationKind::Direct).collect();
    assert_eq!(kinds, [false, false, true, true]);
    assert_eq!([0, 1, 2, 3].map(|at| export.stamps(at).len()), [0, 1, 1, 1]);
    assert_eq!(export.skipped.count(Reason::UnlistedChannel), 1);
}

#[test]
fn messages_are_ordered_by_time_with_replies_edits_and_reactions() {
    let day = r#"[
      {"user": "U2", "ts": "1609459200.000200", "thread_ts": "1609459200.000100", "text": "reply",
       "edited": {"user": "U2", "ts": "1609459300.000000"}},
      {"user": "U1", "ts": "1609459200.000100", "thread_ts": "1609459200.000100", "text": "root",
       "reactions": [{"name": "+1::skin-tone-4", "users": ["U2"], "count": 1}, {"name": "shipit", "users": ["U1"]}]},
      {"user": "U1", "ts": "1609459200.000100", "text": "root"},
      {"user": "U1", "ts": 1609459201.5, "thread_ts": "1500000000.000000", "text": "orphan"},
      {"subtype": "channel_join", "user": "U2", "ts": "1609459100.000000", "text": "joined"},
      {"subtype": "tombstone", "user": "USLACKBOT", "ts": "1609459100.000001", "text": "deleted"},
      {"user": "U1", "ts": "1609459202.000000", "text": ""}
    ]"#;
    let export = read(&with_day(day, &[]));
    assert_eq!(transcript(&export, 0), ["ann: root", "bob: reply", "ann: orphan"]);
    let posts = posts(&export, 0);
    assert_eq!([0, 1, 2].map(|at| posts[at].stamp.ms), [1_609_459_200_000, 1_609_459_200_000, 1_609_459_201_500]);
    assert_eq!([0, 1, 2].map(|at| posts[at].parent), [None, Some(posts[0].stamp), None]);
    assert_eq!(posts[1].content.edited_at, Some(1_609_459_300_000));
    assert_eq!(posts[0].content.reactions.iter().map(|one| &one.emoji).collect::<Vec<_>>(), ["👍🏽", ":shipit:"]);
    let reasons = [Reason::SystemMessage, Reason::DeletedMessage, Reason::EmptyMessage, Reason::DuplicateMessage];
    assert_eq!(reasons.map(|reason| export.skipped.count(reason)), [1; 4]);
}

#[test]
fn bots_guests_and_old_records_keep_their_authors_and_text() {
    let day = r#"[
      {"subtype": "bot_message", "bot_id": "B1", "username": "ci", "ts": "1.1", "text": "",
       "attachments": [{"title": "Build 7", "fields": [{"title": "State", "value": "green"}]}]},
      {"user": "U5", "user_profile": {"name": "guest"}, "ts": "2.1", "text": "cut \ud83d",
       "attachments": [{"from_url": "https://a.test", "text": "preview"}]},
      {"bot_id": "B2", "bot_profile": {"name": "poll"}, "ts": "3.1",
       "blocks": [{"type": "section", "text": {"type": "mrkdwn", "text": "Ask <@U1> in <#C1>"}}]},
      {"subtype": "file_comment", "ts": "4.1", "text": "noise", "file": {"id": "F1"},
       "comment": {"user": "U2", "comment": "nice"}}
    ]"#;
    let expected = ["ci: Build 7\nState: green", "guest: cut \u{fffd}", "poll: Ask @ann in #general", "bob: nice"];
    assert_eq!(transcript(&read(&with_day(day, &[])), 0), expected);
}

#[test]
fn files_are_found_in_the_layouts_of_the_export_tools() {
    let day = r#"[{"user": "U1", "ts": "1.1", "text": "see", "files": [
      {"id": "F1", "name": "a:b.txt"}, {"id": "F2", "name": "c.txt", "url_private": "attachments/F2-c.txt"},
      {"id": "F3", "name": "far.txt", "size": 9, "url_private_download": "https://files.test/F3?t=x"},
      {"id": "F4", "mode": "tombstone"},
      {"id": "F5", "title": "Plan", "is_external": true, "url_private": "https://docs.test/5"}]}]"#;
    let export = read(&with_day(day, &[("__uploads/F1/a_b.txt", "one"), ("general/attachments/F2-c.txt", "two")]));
    assert_eq!(
        transcript(&export, 0),
        ["ann: see\nPlan (https://docs.test/5) [a:b.txt=one] [c.txt=two] [far.txt=] [F4=]"]
    );
    let urls: Vec<_> = posts(&export, 0).remove(0).content.attachments.into_iter().map(|file| file.url).collect();
    assert_eq!(urls, [None, None, Some("https://files.test/F3?t=x".to_owned()), None]);
}

#[test]
fn a_damaged_file_is_reported_with_its_line() {
    for (day, expected) in [
        ("[\n{\"ts\": \"1.1\", \"text\": \"a\"},\n{\"ts\": \"2.1\" \"text\"}]", "line 3: expected `,` or `}`"),
        ("[\r\n{\"ts\": \"1.1\",\r\n\"text\": \"a", "line 3: EOF while parsing a string; the file is truncated"),
        ("[\n{\"ts\": \"noon\"}]", "line 2: expected a timestamp"),
        ("[\n\n{\"text\": \"a\"}]", "line 3: missing field `ts`"),
        ("[{\"ts\": \"1.1\",\n\"text\": 5}]", "line 2: invalid type"),
        ("[] []", "line 1: trailing characters"),
        ("", "line 1: EOF"),
    ] {
        let error = error(&with_day(day, &[]));
        assert!(error.starts_with(&format!("general/2021-01-01.json, {expected}")), "{error}");
    }
}
