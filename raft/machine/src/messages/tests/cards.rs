//! Tests of cards, which follow the text of their message through every change.

use super::polls::{copies_of_canary, editing, readable, replayed, saying, seen};
use crate::due_messages;
use crate::engine::tests::*;
use crate::moderation::tests::retention::hold;
use crate::notifications::tests::wake::jobs;
use crate::threads::tests::group_admin::ask;
use crate::users::tests::blocks::tell;
use messenger_proto::asset::{AssetId, NamesAssetQuery};
use messenger_proto::card::{CARD_BYTES_MAX, CardPicture};
use messenger_proto::compliance::ExportedVersionsQuery;
use messenger_proto::edit_history::EditsQuery;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::link_previews::{LINK_PREVIEWS, LinksQuery, PreviewImage, SetLinkPreviews};
use messenger_proto::preserved::{PreservedVersionsQuery, VersionPosition};
use messenger_proto::replies::SendExtras;

fn sending(shard: &Shard, card: &str) -> SendMessage {
    let extras = SendExtras { card: Some(card.to_owned()), ..SendExtras::default() }.if_any();
    SendMessage { extras, ..saying(shard, "text") }
}

fn with_card(card: &str) -> (Shard, MessageId) {
    let mut shard = readable(ThreadKind::Group);
    let id = message(shard.run(sending(&shard, card).into())).id;
    (shard, id)
}

/// An edit that changes only the card.
fn replacing(id: MessageId, card: &str) -> Op {
    let Op::EditMessage(op) = editing(id, "text") else { unreachable!() };
    EditMessage { card: Some(card.to_owned()), ..op }.into()
}

fn replays(shard: &Shard, viewer: &str, text: &str) -> bool {
    format!("{:?}", replayed(shard, viewer)).contains(text)
}

#[test]
fn a_card_needs_readable_text_and_a_bounded_size() {
    let (mut shard, id) = with_card("one");
    let large = "x".repeat(CARD_BYTES_MAX + 1);
    shard.run(create(PAIR, ThreadKind::OneToOne, "bob", &["ann"])).unwrap();
    let encrypted = SendMessage { thread: PAIR, readable: false, ..sending(&shard, "a") };
    for op in [sending(&shard, &large).into(), replacing(id, &large), encrypted.into()] {
        assert_eq!(shard.refused(op), ErrorCode::InvalidRequest);
    }
}

#[test]
fn an_edit_replaces_or_removes_the_card_and_the_history_keeps_it() {
    let (mut shard, id) = with_card("one");
    shard.run(replacing(id, "two")).unwrap();
    let events = shard.thread_events(GROUP);
    assert!(matches!(&events.last().unwrap().body, ThreadEventBody::Edited(it) if it.card.as_deref() == Some("two")));
    let is_replayed = |body: &ThreadEventBody| matches!(body, ThreadEventBody::Edited(it) if it.card.is_some());
    assert!(replayed(&shard, "ann").iter().any(is_replayed));
    shard.run(replacing(id, "two")).unwrap();
    assert_eq!(shard.thread_events(GROUP).len(), events.len());
    shard.run(editing(id, "text")).unwrap();
    assert_eq!(seen(&shard, "ann").card(), None);
    let versions = ask(&shard, EditsQuery { id, viewer: user("ann"), device: device("phone") }).unwrap().versions;
    assert_eq!(versions.iter().map(|it| it.card.as_deref()).collect::<Vec<_>>(), [Some("one"), Some("two"), None]);
}

#[test]
fn deletion_and_expiry_erase_every_copy_of_a_card() {
    let (mut shard, id) = with_card("canary 1");
    shard.run(tell("ann", 9, &["bob"])).unwrap();
    shard.run(replacing(id, "canary 2")).unwrap();
    shard.run(delete("bob", id)).unwrap();
    assert_eq!(copies_of_canary(&shard), 0);
    shard.run(tell("ann", 10, &[])).unwrap();
    shard.run(SendMessage { ttl_s: Some(1), ..sending(&shard, "canary 3") }.into()).unwrap();
    shard.now += 5_000;
    shard.run(expire(due_messages(&shard.tables, 9).unwrap())).unwrap();
    assert_eq!(copies_of_canary(&shard), 0);
}

#[test]
fn a_block_and_leaving_hide_a_later_card() {
    let (mut shard, id) = with_card("one");
    shard.run(tell("ann", 9, &["bob"])).unwrap();
    shard.run(remove("cid", "cid")).unwrap();
    shard.run(replacing(id, "canary")).unwrap();
    assert_eq!([seen(&shard, "ann").card(), seen(&shard, "bob").card()], [Some("one"), Some("canary")]);
    assert_eq!(["ann", "bob", "cid"].map(|viewer| replays(&shard, viewer, "canary")), [false, true, false]);
}

#[test]
fn an_export_and_a_hold_have_the_card_of_each_version() {
    let (mut shard, id) = with_card("one");
    shard.run(replacing(id, "two")).unwrap();
    let query = ExportedVersionsQuery { thread: GROUP, after: VersionPosition::end_of(Seq(0)), last: Seq(u64::MAX) };
    let exported = ask(&shard, query).unwrap().versions;
    assert_eq!(exported.iter().map(|it| it.message.card()).collect::<Vec<_>>(), [Some("one"), Some("two")]);
    shard.run(hold(true)).unwrap();
    shard.run(delete("bob", id)).unwrap();
    let preserved =
        ask(&shard, PreservedVersionsQuery { thread: GROUP, after: None, limit: 9, viewer: None }).unwrap().versions;
    assert_eq!(preserved.iter().map(|it| it.message.card()).collect::<Vec<_>>(), [Some("one"), Some("two")]);
}

#[test]
fn a_picture_lasts_while_the_card_has_its_url() {
    let (mut shard, id) = with_card(r#"["https://a.test/1","https://a.test/2"]"#);
    assert_eq!(jobs(&shard, &LINK_PREVIEWS).len(), 1);
    let picture = |number: u128| CardPicture {
        url: format!("https://a.test/{number}"),
        image: PreviewImage { asset: AssetId(number), width: 1, height: 1 },
    };
    let downloadable = |shard: &Shard| {
        let query = |asset| NamesAssetQuery { thread: GROUP, asset: AssetId(asset), viewer: Some(user("ann")) };
        [1, 2].map(|asset| ask(shard, query(asset)).unwrap().is_named)
    };
    let written = ask(&shard, LinksQuery { id }).unwrap().written;
    let fetched = SetLinkPreviews { id, written, previews: Vec::new(), card_pictures: vec![picture(1), picture(2)] };
    shard.run(fetched.clone().into()).unwrap();
    assert_eq!(downloadable(&shard), [true, true]);
    shard.run(replacing(id, r#"["https://a.test/12","https://a.test/2"]"#)).unwrap();
    shard.run(fetched.into()).unwrap();
    assert_eq!((seen(&shard, "ann").card_pictures(), downloadable(&shard)), (&[picture(2)][..], [false, true]));
    shard.run(delete("bob", id)).unwrap();
    assert_eq!(downloadable(&shard), [false, false]);
}
