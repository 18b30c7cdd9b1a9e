//! Reply threads, forwarding, personal marks and settings in the Rust client's `Messenger`.

use super::*;
use messenger_client::messenger::{Audience, Bound, Filter, ForwardOptions, MessageId, MessageQuery, PrivacyChange};
use messenger_tests::two_factor::post;
use std::time::UNIX_EPOCH;

const KINDS: [Encryption; 2] = [Encryption::E2e, Encryption::Server];

async fn send_with(client: &Messenger, thread: ThreadId, text: &str, set: impl FnOnce(&mut SendOptions)) -> Message {
    let mut options = SendOptions::default();
    set(&mut options);
    within(client.send(thread, text, options)).await.expect("sent")
}

async fn removed(client: &Messenger) -> MessageId {
    event(client, |event| if let Event::Removed { id, .. } = event { Some(id) } else { None }).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_that_is_deleted_for_me_is_erased_on_connected_and_absent_devices() {
    let world = World::new();
    for encryption in KINDS {
        let (phone, ben) = world.pair().await;
        let ann = phone.user_id().as_str();
        let laptop = world.device(ann, "laptop").await;
        let thread = direct(&phone, &ben, encryption).await;
        let mut ids = Vec::new();
        for text in ["secret one", "secret two", "kept"] {
            ids.push(say(&ben, thread, text).await.id);
            assert_eq!(texts(&[received(&phone).await, received(&laptop).await]), [text; 2]);
        }
        phone.delete_for_me(thread, &ids[..1]).await.unwrap();
        assert_eq!(phone.stored_message(thread, ids[0]).unwrap(), None);
        assert_eq!([removed(&phone).await, removed(&laptop).await], [ids[0]; 2]);

        laptop.close().await;
        let unseen = say(&ben, thread, "secret three").await.id;
        phone.delete_for_me(thread, &[ids[1], unseen]).await.unwrap();
        let laptop = world.device(ann, "laptop").await;
        say(&ben, thread, "later").await;
        for device in [&phone, &laptop] {
            assert_eq!(received(device).await.text, "later");
            assert_eq!(texts(&device.stored_history(thread, 9, None).unwrap()), ["kept", "later"]);
            assert_eq!(device.search_stored("secret", None, 9).unwrap(), []);
        }
        assert_eq!(ben.history(thread, 9, None).await.unwrap().len(), 5);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn hiding_a_thread_erases_its_messages_on_connected_and_absent_devices() {
    let world = World::new();
    for encryption in KINDS {
        let (phone, ben) = world.pair().await;
        let ann = phone.user_id().as_str();
        let laptop = world.device(ann, "laptop").await;
        let thread = direct(&phone, &ben, encryption).await;
        let secret = say(&ben, thread, "secret").await.id;
        assert_eq!(texts(&[received(&phone).await, received(&laptop).await]), ["secret"; 2]);
        laptop.close().await;

        phone.request("PATCH", &format!("/v1/threads/{thread}/me"), Some(&json!({"hidden": true}))).await.unwrap();
        say(&ben, thread, "later").await;
        let laptop = world.device(ann, "laptop").await;
        for device in [&phone, &laptop] {
            assert_eq!(removed(device).await, secret);
            assert_eq!(device.search_stored("secret", None, 9).unwrap(), []);
        }
        assert_eq!(texts(&laptop.history(thread, 9, None).await.unwrap()), ["later"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_device_applies_a_deletion_although_it_made_the_last_change_itself() {
    let world = World::new();
    let (phone, ben) = world.pair().await;
    let thread = direct(&phone, &ben, Encryption::E2e).await;
    let (first, second) = (say(&phone, thread, "one").await.id, say(&phone, thread, "two").await.id);
    // The client does not see these requests, as if it had crashed before their responses.
    let same_device = world.0.device(1, phone.user_id().as_str(), "phone");
    let delete = async |id: MessageId| {
        let body = json!({"message_ids": [id.to_string()]});
        let _ = post(&same_device, &format!("/v1/threads/{thread}/deleted-for-me"), &body).await.expect(204);
    };
    delete(first).await;
    assert_eq!(removed(&phone).await, first);

    phone.close().await;
    delete(second).await;
    let _ = same_device.patch(&format!("/v1/threads/{thread}/me"), &json!({"favourite": true})).await.expect(200);
    let phone = world.device(&same_device.user, "phone").await;
    assert_eq!(phone.stored_history(thread, 9, None).unwrap(), []);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_does_not_restore_a_message_that_is_deleted_for_me() {
    let world = World::new();
    let (phone, ben) = world.pair().await;
    let thread = direct(&phone, &ben, Encryption::E2e).await;
    let deleted = say(&phone, thread, "deleted").await.id;
    say(&phone, thread, "kept").await;
    let key = phone.enable_backup().await.unwrap();
    while phone.e2e().back_up().await.unwrap() {}
    phone.close().await;

    let laptop = world.device(phone.user_id().as_str(), "laptop").await;
    laptop.delete_for_me(thread, &[deleted]).await.unwrap();
    laptop.restore_backup(key).await.unwrap();
    assert_eq!(texts(&laptop.history(thread, 9, None).await.unwrap()), ["kept"]);
    while laptop.e2e().back_up().await.unwrap() {}
    let copies = laptop.request("GET", "/v1/users/me/data?prefix=message.", None).await.unwrap();
    assert_eq!(copies["entries"].as_array().unwrap().len(), 1, "{copies}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_does_not_restore_the_messages_of_a_thread_that_was_hidden() {
    let world = World::new();
    let (phone, ben) = world.pair().await;
    let thread = direct(&phone, &ben, Encryption::E2e).await;
    say(&phone, thread, "secret").await;
    let key = phone.enable_backup().await.unwrap();
    while phone.e2e().back_up().await.unwrap() {}
    phone.close().await;

    let ann = phone.user_id().as_str();
    let laptop = world.device(ann, "laptop").await;
    let hide = json!({"hidden": true});
    let _ = world.0.device(1, ann, "phone").patch(&format!("/v1/threads/{thread}/me"), &hide).await.expect(200);
    event(&laptop, |event| matches!(event, Event::Other(frame) if frame["t"] == "me").then_some(())).await;
    laptop.restore_backup(key).await.unwrap();
    assert_eq!(laptop.search_stored("secret", None, 9).unwrap(), []);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_query_selects_the_same_messages_in_both_kinds_of_thread() {
    let world = World::new();
    let (ann, ben) = world.pair().await;
    for encryption in KINDS {
        let thread = direct(&ann, &ben, encryption).await;
        let root = say(&ann, thread, "a").await.id;
        let reply = send_with(&ann, thread, "b", |it| it.root_id = Some(root)).await.id;
        let file = ann.upload_bytes(thread, "notes.txt", b"notes".to_vec()).await.unwrap();
        send_with(&ann, thread, "c", |it| it.files = vec![file]).await;
        let last = send_with(&ann, thread, "d", |it| it.root_id = Some(root)).await.id;
        let select = async |count, since, until, filter| {
            let mut query = MessageQuery::new(count);
            (query.since, query.until, query.filter) = (since, until, filter);
            texts(&ann.messages(thread, query).await.unwrap()).join(",")
        };
        let id = |id| Some(Bound::Message(id));
        let time = |id: MessageId| Some(Bound::Time(UNIX_EPOCH + Duration::from_millis(id.created_at().0)));
        assert_eq!(select(2, id(root), None, None).await, "b,c");
        assert_eq!(select(2, None, time(last), None).await, "b,c");
        assert_eq!(select(9, time(reply), time(last), None).await, "c");
        assert_eq!(select(1, Some(Bound::Time(UNIX_EPOCH)), None, None).await, "a");
        assert_eq!(select(9, id(last), id(root), None).await, "");
        assert_eq!(select(9, None, None, Some(Filter::Media)).await, "c");
        assert_eq!(select(1, None, None, Some(Filter::Replies(root))).await, "d");
        assert_eq!(select(9, id(reply), None, Some(Filter::Replies(root))).await, "d");

        ann.delete(reply).await.unwrap();
        event(&ann, |event| matches!(event, Event::Changed { message, .. } if message.id == reply).then_some(())).await;
        assert_eq!(select(9, None, None, Some(Filter::Replies(root))).await, ",d");
        assert_eq!(select(9, None, None, Some(Filter::WithoutReplies)).await, "a,c");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_threads_are_listed_read_and_unfollowed() {
    let world = World::new();
    let (ann, ben) = world.pair().await;
    for encryption in KINDS {
        let thread = direct(&ann, &ben, encryption).await;
        let root = say(&ann, thread, "question").await.id;
        let reply = send_with(&ben, thread, "answer", |it| it.root_id = Some(root)).await.id;
        let state = ann.reply_thread(root).await.unwrap();
        assert_eq!((state.reply_count, state.unread_count, state.last_reply_id), (1, 1, Some(reply)));
        assert_eq!(state.root.as_ref().unwrap().text, "question");
        for page in [ann.reply_threads(thread, None).await.unwrap(), ann.followed(None).await.unwrap()] {
            assert_eq!((page.reply_threads, page.next_cursor), (vec![state.clone()], None));
        }
        assert_eq!(ann.unread().await.unwrap().unread_replies, 1);
        assert_eq!(ann.mark_replies_read(root, reply).await.unwrap().unread_count, 0);
        assert!(!ann.set_following(root, false).await.unwrap().following);
        assert_eq!(ann.followed(None).await.unwrap().reply_threads, []);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_is_forwarded_once_with_its_file_between_all_kinds_of_thread() {
    let world = World::new();
    let (ann, ben) = world.pair().await;
    let cat = world.device(&unique("cat"), "phone").await;
    for source in KINDS {
        let from = direct(&ann, &ben, source).await;
        let file = ann.upload_bytes(from, "plan.txt", b"the plan".to_vec()).await.unwrap();
        send_with(&ann, from, "@all look", |it| (it.files, it.parse_mentions) = (vec![file.clone()], true)).await;
        let original = received(&ben).await.id;
        for target in KINDS {
            let to = direct(&ben, &cat, target).await;
            let mut options = ForwardOptions::default();
            options.key = Some(original.to_string());
            let sent = within(ben.forward(from, original, to, options.clone())).await.unwrap();
            assert_eq!(within(ben.forward(from, original, to, options)).await.unwrap().id, sent.id);
            let copy = received(&cat).await;
            assert_eq!((copy.id, &*copy.text, copy.forwarded, copy.mention_all), (sent.id, "@all look", true, false));
            let attached = &copy.files[0];
            assert_eq!(
                (attached.id == file.id, attached.key.is_empty()),
                (source == target, target == Encryption::Server)
            );
            assert_eq!(cat.download_bytes(attached, 99).await.unwrap(), b"the plan");
        }
        ben.delete_for_me(from, &[original]).await.unwrap();
        assert_eq!(code(within(ben.forward(from, original, from, ForwardOptions::default())).await), "not_found");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn metadata_is_sent_only_to_readable_threads_and_is_erased_with_its_message() {
    let world = World::new();
    let (ann, ben) = world.pair().await;
    let mut options = SendOptions::default();
    options.metadata.insert("order".into(), json!({"id": 42}));
    let encrypted = direct(&ann, &ben, Encryption::E2e).await;
    assert_eq!(code(ann.queue(encrypted, "shipped", options.clone()).await), "encryption_mismatch");
    let thread = direct(&ann, &ben, Encryption::Server).await;
    let sent = within(ann.send(thread, "shipped", options.clone())).await.unwrap();
    assert_eq!([&sent.metadata, &received(&ben).await.metadata], [&options.metadata; 2]);
    ann.delete(sent.id).await.unwrap();
    assert!(ben.history(thread, 1, None).await.unwrap()[0].metadata.is_empty());
    options.metadata.insert("large".into(), "x".repeat(4_096).into());
    assert_eq!(code(ann.queue(thread, "shipped", options).await), "invalid_argument");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_unread_marker_and_privacy_settings_are_changed_separately() {
    let world = World::new();
    let (ann, ben) = world.pair().await;
    let thread = direct(&ann, &ben, Encryption::E2e).await;
    for is_marked in [true, false] {
        ann.mark_unread(thread, is_marked).await.unwrap();
        assert_eq!(ann.threads(&ThreadQuery::default()).await.unwrap().threads[0].marked_unread, is_marked);
    }
    let (mut first, mut second) = (PrivacyChange::default(), PrivacyChange::default());
    (first.last_seen, second.search) = (Some(Audience::Nobody), Some(Audience::Nobody));
    ann.set_privacy(first).await.unwrap();
    let now = ann.set_privacy(second).await.unwrap();
    assert_eq!(
        [now.last_seen, now.search, now.online_status],
        [Audience::Nobody, Audience::Nobody, Audience::Everyone]
    );
    assert_eq!(ann.privacy().await.unwrap(), now);
}
