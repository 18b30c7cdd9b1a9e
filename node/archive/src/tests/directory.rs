//! Tests of what an export records about users, channels, pins and emoji.

use super::*;
use crate::{EarlierRoot, Reason};

fn channels(export: &Export) -> Vec<(&str, bool, bool)> {
    let channels = export.conversations.iter().filter(|one| one.title.is_some());
    channels.map(|one| (one.title.as_deref().unwrap(), one.is_public, one.is_archived)).collect()
}

#[test]
fn slack_lists_guests_pictures_visibility_and_emoji() {
    let users = r#"[{"id": "U1", "profile": {"is_custom_image": true, "image_512": "https://a.test/1.png?x"}},
      {"id": "U2", "is_restricted": true, "profile": {"image_512": "https://gravatar.test/default"}},
      {"id": "U3", "is_ultra_restricted": true}]"#;
    let export = read(&zip(&[
        ("users.json", users),
        (
            "channels.json",
            r#"[{"id": "C1", "name": "a", "is_archived": true}, {"id": "C2", "name": "b", "is_private": true}]"#,
        ),
        ("groups.json", r#"[{"id": "G1", "name": "c"}]"#),
        ("__avatars/U3/me.jpg", "jpeg"),
        ("emojis/shipit.png", "png"),
        (
            "emoji.json",
            r#"{"ok": true, "emoji": {"a": "alias:far", "far": "https://a.test/f.gif", "shipit": "https://a.test/s"}}"#,
        ),
    ]));
    assert_eq!(export.users.iter().map(|user| user.is_guest).collect::<Vec<_>>(), [false, true, true]);
    let pictures: Vec<_> = export.users.iter().map(|user| user.picture.as_ref().map(|file| &*file.name)).collect();
    assert_eq!(pictures, [Some("1.png"), None, Some("me.jpg")]);
    assert_eq!(channels(&export), [("a", true, true), ("b", false, false), ("c", false, false)]);
    let emoji: Vec<_> = export.emoji.iter().map(|one| (&*one.name, &*one.image.name, one.image.size)).collect();
    assert_eq!(emoji, [("a", "f.gif", None), ("far", "f.gif", None), ("shipit", "shipit.png", Some(3))]);
}

#[test]
fn slack_pins_and_earlier_roots_have_the_stamps_of_their_posts() {
    let list =
        r#"[{"id": "C1", "members": ["U1"], "pins": [{"id": "1.000200", "user": "U1", "created": 9}, {"id": "F1"}]}]"#;
    let first = r#"[{"user": "U1", "ts": "1.000200", "text": "root", "pinned_to": ["C1"]},
      {"user": "U1", "ts": "2.0", "text": "b", "pinned_to": ["C1"]}, {"user": "U1", "ts": "3.0", "text": "c", "pinned_to": ["C2"]}]"#;
    let second = r#"[{"user": "U2", "ts": "5.0", "thread_ts": "1.000200", "parent_user_id": "U1", "text": "reply"}]"#;
    let [first, second] =
        [first, second].map(|day| read(&zip(&[("channels.json", list), ("C1/2021-01-01.json", day)])));
    let stamps: Vec<_> = first.stamps(0).collect();
    let pins: Vec<_> = first.conversations[0].pins.iter().map(|pin| (pin.post, pin.by, pin.at)).collect();
    assert_eq!(pins, [(stamps[0], Some(0), Some(9_000)), (stamps[1], None, None)]);
    assert_eq!(first.skipped.count(Reason::PinUnlinked), 1);
    let root = EarlierRoot { ms: stamps[0].ms, counter: stamps[0].counter, author_key: Some("U1".into()) };
    assert_eq!(posts(&second, 0)[0].earlier_root, Some(root));
}

#[test]
fn canvases_and_reactions_without_users_are_reported() {
    let day =
        r#"[{"user": "U1", "ts": "1.0", "text": "a", "reactions": [{"name": "tada", "users": ["U1"], "count": 3}]}]"#;
    let export = read(&zip(&[
        ("channels.json", r#"[{"id": "C1"}]"#),
        ("C1/2021-01-01.json", day),
        ("canvases.json", r#"[{"id": "F1", "title": "Plan"}]"#),
        ("lists.json", "[\n\n]"),
    ]));
    assert_eq!(
        [Reason::UnsupportedRecord, Reason::ReactionIncomplete].map(|reason| export.skipped.count(reason)),
        [1, 2]
    );
}

#[test]
fn slack_lists_admins_and_deactivated_users_and_reports_what_has_no_equivalent() {
    let users = r#"[{"id": "U1", "name": "ann", "is_owner": true, "profile": {"title": "CEO", "phone": "1"}},
      {"id": "U2", "is_admin": true, "profile": {"title": "", "status_text": null}},
      {"id": "U3", "deleted": true}, {"id": "U4", "is_bot": true}]"#;
    let day = r#"[{"user": "U1", "ts": "2.0", "thread_ts": "1.0", "subtype": "thread_broadcast", "text": "a"},
      {"user": "U1", "ts": "3.0", "text": "b", "blocks": [{"type": "rich_text", "elements": [
        {"type": "rich_text_section", "elements": [{"type": "text", "text": "b", "style": {"underline": true}}]}]}]}]"#;
    let export =
        read(&zip(&[("users.json", users), ("channels.json", r#"[{"id": "C1"}]"#), ("C1/2021-01-01.json", day)]));
    let flags: Vec<_> = export.users.iter().map(|user| (user.is_admin, user.is_deactivated)).collect();
    assert_eq!(flags, [(true, false), (true, false), (false, true), (false, false)]);
    let reasons = [Reason::ProfileFieldsDropped, Reason::ReplyBroadcastDropped, Reason::UnderlineDropped];
    assert_eq!(reasons.map(|reason| export.skipped.count(reason)), [1; 3]);
}

#[test]
fn mattermost_lists_admins_and_deactivated_users_and_reports_what_has_no_equivalent() {
    let lines = r#"{"type":"version","version":1}
{"type":"channel","channel":{"team":"a","name":"ops","header":"Ship it :tada: `:tada:`"}}
{"type":"user","user":{"username":"ann","roles":"system_admin system_user","position":"CEO","teams":[{"name":"a","channels":[{"name":"ops","favorite":true}]}]}}
{"type":"user","user":{"username":"bob","delete_at":5,"custom_status":{"text":"away"}}}
{"type":"direct_channel","direct_channel":{"members":["ann","bob"],"favorited_by":["ann"]}}
{"type":"post","post":{"team":"a","channel":"ops","user":"ann","message":"a","create_at":1600000000,"flagged_by":["ann","bob"]}}
{"type":"post","post":{"team":"a","channel":"ops","user":"ann","message":"b","create_at":1600000000000,"flagged_by":null}}"#;
    let export = read(lines.as_bytes());
    assert_eq!(export.conversations[0].description.as_deref(), Some("Ship it 🎉 `:tada:`"));
    let flags: Vec<_> = export.users.iter().map(|user| (user.is_admin, user.is_deactivated)).collect();
    assert_eq!(flags, [(true, false), (false, true)]);
    let reasons = [Reason::ProfileFieldsDropped, Reason::BookmarkDropped, Reason::TimeInSeconds];
    assert_eq!(reasons.map(|reason| export.skipped.count(reason)), [2, 4, 1]);
}

#[test]
fn each_name_of_a_bot_is_a_user_with_the_bots_message_key() {
    let day = r#"[{"bot_id": "B1", "username": "ci", "ts": "1.0", "text": "a"},
      {"bot_id": "B1", "username": "Deploy", "ts": "2.0", "text": "b"}, {"bot_id": "B1", "username": "ci", "ts": "3.0", "text": "c"}]"#;
    let export = read(&zip(&[("channels.json", r#"[{"id": "C1"}]"#), ("C1/2021-01-01.json", day)]));
    assert_eq!(transcript(&export, 0), ["ci: a", "Deploy: b", "ci: c"]);
    let keys: Vec<_> = export.users.iter().map(|user| (&*user.key, user.message_key(), user.named_key())).collect();
    assert_eq!(keys, [("B1", "B1", Some("B1/ci".into())), ("B1/deploy", "B1", Some("B1/deploy".into()))]);
}

#[test]
fn mattermost_lists_teams_guests_pictures_pins_and_emoji() {
    let lines = r#"{"type":"version","version":1}
{"type":"team","team":{"name":"a","display_name":"Sales","type":"O","allow_open_invite":true}}
{"type":"team","team":{"name":"b","display_name":"Board","type":"I"}}
{"type":"channel","channel":{"team":"a","name":"town-square","display_name":"Town Square","type":"O"}}
{"type":"channel","channel":{"team":"b","name":"town-square","display_name":"Town Square","type":"O"}}
{"type":"channel","channel":{"team":"a","name":"old","type":"P","deleted_at":5}}
{"type":"user","user":{"username":"ann","roles":"system_user","profile_image":"users/1/profile.png"}}
{"type":"user","user":{"username":"gus","roles":"system_guest"}}
{"type":"emoji","emoji":{"name":"shipit","image":"emoji/1/image"}}
{"type":"direct_channel","direct_channel":{"members":[]}}
{"type":"direct_post","direct_post":{"channel_members":[],"user":"ann","message":"lost","create_at":7}}
{"type":"post","post":{"team":"a","channel":"old","user":"ann","message":"a","create_at":9}}
{"type":"post","post":{"team":"a","channel":"old","user":"ann","message":"b","create_at":9,"is_pinned":true,"props":{"override_username":"ci"}}}"#;
    let export = read(&zip(&[("a.jsonl", lines), ("data/users/1/profile.png", "png"), ("data/emoji/1/image", "gif!")]));
    let expected = [("Town Square (Sales)", true, false), ("Town Square (Board)", false, false), ("old", false, true)];
    assert_eq!(channels(&export), expected);
    let users: Vec<_> = export.users.iter().map(|user| (user.message_key(), user.is_guest)).collect();
    assert_eq!(users, [("ann", false), ("gus", true), ("ann", false)]);
    assert_eq!([export.users[0].picture.as_ref().unwrap().size, export.emoji[0].image.size], [Some(3), Some(4)]);
    assert_eq!(transcript(&export, 2), ["ann: a", "ci: b"]);
    assert_eq!(export.conversations[2].pins[0].post, export.stamps(2).last().unwrap());
    let reasons = [Reason::UnknownParticipants, Reason::ChannelRenamed, Reason::ChannelMadePrivate];
    assert_eq!(reasons.map(|reason| export.skipped.count(reason)), [1, 2, 1]);
}
