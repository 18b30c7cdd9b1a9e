//! Tests of Mattermost bulk exports.

use super::*;
use crate::{Format, Reason};

const LINES: &str = r#"{"type":"version","version":1,"info":{"generator":"test"}}
{"type":"team","team":{"name":"acme","display_name":"Acme","type":"O"}}
{"type":"channel","channel":{"team":"acme","name":"ops","display_name":"Operations","type":"P","header":"","purpose":"On call"}}
{"type":"user","user":{"username":"ann","email":"ann@example.com","first_name":"Ann","last_name":"Berg","delete_at":0,"teams":[{"name":"acme","channels":[{"name":"ops","roles":"channel_user channel_admin"}]}]}}
{"type":"user","user":{"username":"bob","nickname":null,"delete_at":5,"teams":null}}
{"type":"bot","bot":{"username":"ci","display_name":"Builds"}}
{"type":"post","post":{"team":"acme","channel":"ops","user":"bob","message":"later","create_at":3000,"props":null,"reactions":null,"replies":null}}
{"type":"post","post":{"team":"acme","channel":"ops","user":"ci","message":"","create_at":1000,"props":{"attachments":[{"text":"card"}]}}}
{"type":"post","post":{"team":"acme","channel":"ops","user":"ann","type":"","message":"root :tada:","create_at":1000,"edit_at":0,"reactions":[{"user":"bob","emoji_name":"+1_dark_skin_tone","create_at":1500}],"attachments":[{"path":"20240101/teams/noteam/x/résumé.txt"}],"replies":[{"user":"bob","message":"reply","create_at":1000,"attachments":[{"path":"bulk-export-attachments/F0AB_log.txt"}]}]}}
{"type":"post","post":{"team":"acme","channel":"ops","user":"ann","type":"system_join_channel","message":"joined","create_at":500}}
{"type":"emoji","emoji":{"name":"shipit","image":"emoji/1/image"}}
{"type":"direct_channel","direct_channel":{"participants":[{"username":"bob"},{"username":"ann"}],"header":""}}
{"type":"direct_channel","direct_channel":{"members":["ann","ann"]}}
{"type":"direct_post","direct_post":{"channel_members":["ann","bob"],"user":"ann","message":"psst","create_at":7}}
"#;

#[test]
fn an_archive_is_read_with_replies_reactions_and_files() {
    let export = read(&zip(&[
        ("import.jsonl", LINES),
        ("data/20240101/teams/noteam/x/re\u{301}sume\u{301}.txt", "cv"),
        ("bulk-export-attachments/F0AB_log.txt", "log"),
        ("data/other/channels.json", "an attachment"),
    ]));
    assert_eq!(export.format, Format::Mattermost);
    assert_eq!(export.users.iter().map(|user| user.is_active).collect::<Vec<_>>(), [true, false, false]);
    let ops = &export.conversations[0];
    assert_eq!((ops.title.as_deref(), &ops.members[..], &ops.admins[..]), (Some("Operations"), &[0][..], &[0][..]));
    let expected = ["ci: card", "ann: root 🎉 [résumé.txt=cv]", "bob: reply [log.txt=log]", "bob: later"];
    assert_eq!(transcript(&export, 0), expected);
    let posts = posts(&export, 0);
    assert_eq!((posts[2].parent, posts[1].content.edited_at), (Some(posts[1].stamp), None));
    assert_eq!(posts[1].content.reactions, [crate::Reaction { emoji: "👍🏿".into(), user: 1, at: Some(1_500) }]);
    assert_eq!((transcript(&export, 1), export.conversations[2].members.len()), (vec!["ann: psst".to_owned()], 1));
    assert_eq!([Reason::SystemMessage, Reason::UnsupportedRecord].map(|reason| export.skipped.count(reason)), [1, 0]);
}

#[test]
fn a_bare_file_saved_on_windows_is_read() {
    let export = read(format!("\u{feff}{}\r\n", LINES.replace('\n', "\r\n")).as_bytes());
    assert_eq!(transcript(&export, 0)[1], "ann: root 🎉 [résumé.txt=]");
}

#[test]
fn a_damaged_line_is_reported() {
    let version = "{\"type\":\"version\",\"version\":1}\n\n";
    for (line, expected) in [
        (&br#"{"type":"post","post":{"channel":"a","user":"b","mess"#[..], "line 3: EOF while parsing a string"),
        (br#"{"type":"post"}"#, "line 3: missing field `post`"),
        (br#"{"type":"post","post":{"channel":"a","user":"b"}}"#, "line 3: missing field `create_at`"),
        (br#"{"type":"version","version":2}"#, "line 3: only version 1"),
        (b"{\"type\":\"user\",\"user\":{\"username\":\"j\xf6rg\"}}", "line 3: the text is not UTF-8"),
    ] {
        let error = error(&[version.as_bytes(), line].concat());
        assert!(error.starts_with(&format!("upload.jsonl, {expected}")), "{error}");
    }
    assert!(error(b"\xff\xfe{\0").contains("UTF-16"));
    assert!(error(br#"{"type":"team"}"#).contains("must begin with a version line"));
}
