//! Tests of storing and removing link previews.

use super::polls::{copies_of_canary, editing, readable, replayed, saying, seen};
use crate::engine::tests::*;
use crate::notifications::tests::wake::jobs;
use crate::users::tests::blocks::tell;
use messenger_proto::asset::{AssetId, NamesAssetQuery};
use messenger_proto::event::ThreadEventBody;
use messenger_proto::link_previews::{
    LINK_PREVIEWS, LinkPreview, LinksQuery, MessageLinks, PreviewImage, RemoveLinkPreview, SetLinkPreviews,
};

const A: &str = "https://a.test";
const B: &str = "https://b.test";

fn links(shard: &Shard, id: MessageId) -> MessageLinks {
    let Ok(Answer::Links(links)) = shard.ask(&LinksQuery { id }.into()) else { panic!("no answer") };
    links
}

/// The result of a job that starts now. Each preview has the picture with its number.
pub(super) fn fetched(shard: &Shard, id: MessageId, urls: &[(&str, u128)]) -> Op {
    let preview = |(url, asset): &(&str, u128)| LinkPreview {
        id: 0,
        url: (*url).to_owned(),
        title: "canary".into(),
        description: None,
        site_name: None,
        image: Some(PreviewImage { asset: AssetId(*asset), width: 1, height: 1 }),
    };
    SetLinkPreviews {
        id,
        written: links(shard, id).written,
        previews: urls.iter().map(preview).collect(),
        card_pictures: Vec::new(),
    }
    .into()
}

fn shown(shard: &Shard, viewer: &str) -> Vec<u32> {
    seen(shard, viewer).link_previews().iter().map(|preview| preview.id).collect()
}

pub(super) fn is_downloadable(shard: &Shard, asset: u128) -> bool {
    let query = NamesAssetQuery { thread: GROUP, asset: AssetId(asset), viewer: Some(user("ann")) };
    matches!(shard.ask(&query.into()), Ok(Answer::NamesAsset(answer)) if answer.is_named)
}

fn with_two_previews() -> (Shard, MessageId) {
    let mut shard = readable(ThreadKind::Group);
    let id = message(shard.run(saying(&shard, &format!("{A} {B}")).into())).id;
    shard.run(fetched(&shard, id, &[(A, 1), (B, 2)])).unwrap();
    (shard, id)
}

#[test]
fn only_readable_text_with_a_link_enqueues_the_job() {
    let mut shard = readable(ThreadKind::Group);
    shard.run(create(PAIR, ThreadKind::OneToOne, "bob", &["ann"])).unwrap();
    let encrypted = message(shard.run(SendMessage { thread: PAIR, readable: false, ..saying(&shard, A) }.into())).id;
    let plain = message(shard.run(saying(&shard, "no link").into())).id;
    assert_eq!((jobs(&shard, &LINK_PREVIEWS).len(), links(&shard, encrypted).text), (0, None));
    shard.run(editing(plain, A)).unwrap();
    shard.run(saying(&shard, B).into()).unwrap();
    assert_eq!(jobs(&shard, &LINK_PREVIEWS).len(), 2);
}

#[test]
fn a_repeated_job_changes_nothing_and_deletion_erases_everything() {
    let (mut shard, id) = with_two_previews();
    let (events, late) = (shard.thread_events(GROUP).len(), fetched(&shard, id, &[(A, 3), (B, 4)]));
    shard.run(late.clone()).unwrap();
    assert_eq!((shard.thread_events(GROUP).len(), shown(&shard, "ann")), (events, vec![1, 2]));
    assert_eq!([1, 3].map(|asset| is_downloadable(&shard, asset)), [true, false]);
    shard.run(delete("bob", id)).unwrap();
    shard.run(late).unwrap();
    assert_eq!((copies_of_canary(&shard), is_downloadable(&shard, 1)), (0, false));
}

#[test]
fn an_edit_drops_the_previews_of_removed_links_and_of_late_jobs() {
    let (mut shard, id) = with_two_previews();
    let late = fetched(&shard, id, &[(A, 3), (B, 4)]);
    shard.run(editing(id, B)).unwrap();
    shard.run(late).unwrap();
    assert_eq!((shown(&shard, "ann"), [1, 2].map(|asset| is_downloadable(&shard, asset))), (vec![2], [false, true]));
    let count = |body| match body {
        ThreadEventBody::Previews(changed) => Some(changed.current.unwrap().previews.len()),
        _ => None,
    };
    assert_eq!(replayed(&shard, "ann").into_iter().filter_map(count).collect::<Vec<_>>(), [1]);
}

#[test]
fn a_preview_that_the_sender_removed_does_not_return() {
    let (mut shard, id) = with_two_previews();
    let removal = |name| Op::from(RemoveLinkPreview { id, actor: user(name), preview: 1 });
    assert_eq!(shard.refused(removal("ann")), ErrorCode::Forbidden);
    shard.run(removal("bob")).unwrap();
    shard.run(editing(id, &format!("{B} and {A}"))).unwrap();
    shard.run(fetched(&shard, id, &[(B, 3), (A, 4)])).unwrap();
    assert_eq!((shown(&shard, "ann"), is_downloadable(&shard, 1)), (vec![2], false));
}

#[test]
fn a_block_hides_the_previews_of_the_edits_that_it_hides() {
    let mut shard = readable(ThreadKind::Group);
    let id = message(shard.run(saying(&shard, "no link").into())).id;
    shard.run(tell("ann", 9, &["bob"])).unwrap();
    shard.run(editing(id, A)).unwrap();
    shard.run(fetched(&shard, id, &[(A, 1)])).unwrap();
    assert_eq!(shard.thread_events(GROUP).pop().unwrap().hidden_from, users(&["ann"]));
    assert_eq!([shown(&shard, "ann"), shown(&shard, "cid")], [vec![], vec![1]]);
    assert!(!format!("{:?}", replayed(&shard, "ann")).contains("canary"));
}

#[test]
fn the_previews_of_a_hidden_edit_remain_hidden_after_the_block_ends() {
    let mut shard = readable(ThreadKind::Group);
    let id = message(shard.run(saying(&shard, "no link").into())).id;
    shard.run(tell("ann", 9, &["bob"])).unwrap();
    shard.run(editing(id, A)).unwrap();
    shard.run(tell("ann", 10, &[])).unwrap();
    shard.run(fetched(&shard, id, &[(A, 1)])).unwrap();
    assert_eq!(shard.thread_events(GROUP).pop().unwrap().hidden_from, users(&["ann"]));
}

#[test]
fn an_edit_that_extends_a_link_removes_its_preview() {
    let (mut shard, id) = with_two_previews();
    shard.run(editing(id, &format!("{A}.org and **{B}**."))).unwrap();
    assert_eq!(shown(&shard, "ann"), [2]);
}
