//! The Rust client's `Messenger`, through real nodes.

mod messaging;
mod signed_groups;
mod trust;

use messenger_client::Draft;
use messenger_client::accounts::{Accounts, Registration};
use messenger_client::e2e::BackupState;
use messenger_client::integrations::SlashCommand;
use messenger_client::messenger::{
    Confirmation, Event, LinkStep, Message, Messenger, Options, SendOptions, ThreadQuery,
};
use messenger_client::readable::{Encryption, NewChannel, SearchQuery, Visibility};
use messenger_proto::ids::{ClientSeq, ThreadId};
use messenger_tests::accounts::{PASSWORD, register, username};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::unique;
use messenger_tests::two_factor::{add_totp, confirm, recovery_codes};
use messenger_tests::wait::eventually;
use messenger_tests::workspace;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;

const LIMIT: Duration = Duration::from_mins(1);

/// The shared cluster, and a directory for the stores of one test.
struct World(Arc<Cluster>, TempDir);

impl World {
    fn new() -> Self {
        Self(Cluster::shared(), tempfile::tempdir().expect("a directory"))
    }

    fn options(&self, store: &str) -> Options {
        let urls: Vec<_> = self.0.nodes().map(|node| format!("http://{}", self.0.client_addr(node))).collect();
        let mut options = Options::from_urls(&urls, self.1.path().join(store)).expect("options");
        (options.allow_readable, options.timeouts.request) = (true, LIMIT);
        options
    }

    async fn device(&self, user: &str, device: &str) -> Messenger {
        let options = self.options(&format!("{user}-{device}"));
        let client = Messenger::with_token(options, &self.0.key().token(user, device)).await.expect("a client");
        client.ready().await.expect("connected");
        client
    }

    async fn pair(&self) -> (Messenger, Messenger) {
        tokio::join!(async { self.device(&unique("ann"), "phone").await }, async {
            self.device(&unique("ben"), "phone").await
        })
    }

    async fn register(&self, store: &str, name: &str) -> messenger_client::messenger::Result<Messenger> {
        let registration = Registration { username: name.into(), password: PASSWORD.into(), ..Registration::default() };
        Messenger::register(self.options(store), registration).await
    }
}

async fn within<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(LIMIT, Box::pin(future)).await.expect("the step finishes in time")
}

async fn event<T>(client: &Messenger, mut wanted: impl FnMut(Event) -> Option<T>) -> T {
    within(async {
        loop {
            if let Some(found) = wanted(client.next_event().await.expect("an event")) {
                return found;
            }
        }
    })
    .await
}

async fn received(client: &Messenger) -> Message {
    event(client, |event| if let Event::Message(message) = event { Some(message).filter(|m| !m.is_own) } else { None })
        .await
}

async fn say(client: &Messenger, thread: ThreadId, text: &str) -> Message {
    within(client.send(thread, text, SendOptions::default())).await.expect("sent")
}

async fn direct(from: &Messenger, to: &Messenger, encryption: Encryption) -> ThreadId {
    from.open_direct(to.user_id(), encryption).await.expect("a thread").thread.id
}

fn texts(messages: &[Message]) -> Vec<&str> {
    messages.iter().map(|message| message.text.as_str()).collect()
}

fn code<T>(result: messenger_client::messenger::Result<T>) -> String {
    result.err().expect("an error").code().to_owned()
}

#[test]
fn the_quick_start_is_the_compiled_example() {
    let read = |path| std::fs::read_to_string(workspace::root().join(path)).unwrap();
    let example = read("client/examples/echo.rs");
    assert!(read("client/README.md").contains(example.split_once("\n\n").unwrap().1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_session_is_resumed_until_it_is_signed_out() {
    let (world, name) = (World::new(), username("ann"));
    let resume = async || Messenger::resume(world.options("ann")).await.unwrap();
    assert!(resume().await.is_none());
    let ann = world.register("ann", &name).await.unwrap();
    let device = ann.device_id().clone();
    assert_eq!(code(Messenger::sign_in(world.options("ann"), &name, PASSWORD).await), "store_in_use");
    assert_eq!(ann.me().await.unwrap().username.as_ref(), Some(&name));
    ann.close().await;

    let other = username("ben");
    register(&world.0, &other, None).await;
    assert_eq!(code(Messenger::sign_in(world.options("ann"), &other, PASSWORD).await), "store_mismatch");
    assert_eq!(code(world.register("ann", &username("cy")).await), "store_mismatch");

    let ann = resume().await.unwrap();
    let found = eventually("the search finds the user", async || ann.find_user(&other.to_uppercase()).await.unwrap());
    assert_eq!(found.await.username, Some(other));
    ann.sign_out().await.unwrap();
    assert!(resume().await.is_none());

    let ann = Messenger::sign_in(world.options("ann"), &name, PASSWORD).await.unwrap();
    assert_eq!(*ann.device_id(), device);
    ann.ready().await.unwrap();
    ann.close().await;
    let laptop = Messenger::sign_in(world.options("laptop"), &name, PASSWORD).await.unwrap();
    laptop.remove_device(&device).await.unwrap();
    let ann = resume().await.unwrap();
    assert_eq!(eventually("the device is rejected", async || ann.me().await.err()).await.code(), "signed_out");
    ann.close().await;
    assert!(resume().await.is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rejected_access_token_is_refreshed_and_the_new_session_is_stored() {
    let (world, name) = (World::new(), username("ann"));
    let registration = Registration { username: name.clone(), password: PASSWORD.into(), ..Registration::default() };
    let mut signed_in = Accounts::new(world.options("ann").servers).register(&registration).await.unwrap();
    signed_in.access_token = "rejected".into();
    let ann = Messenger::adopt(world.options("ann"), signed_in).await.unwrap();
    assert_eq!(ann.me().await.unwrap().username, Some(name));
    ann.close().await;
    let ann = Messenger::resume(world.options("ann")).await.unwrap().unwrap();
    ann.ready().await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_account_with_a_second_factor_needs_a_code() {
    let (world, name) = (World::new(), username("ann"));
    let device = register(&world.0, &name, None).await;
    let codes = recovery_codes(&add_totp(&device, &confirm(&device).await).await.1);
    let with_code = async |code| Messenger::sign_in_with_code(world.options("ann"), &name, PASSWORD, code).await;
    assert_eq!(code(Messenger::sign_in(world.options("ann"), &name, PASSWORD).await), "two_factor_required");
    assert_eq!(code(with_code("12345").await), "invalid_code");
    assert_eq!(with_code(&codes[0]).await.unwrap().me().await.unwrap().user_id, device.user);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_provider_replaces_a_rejected_token() {
    let (world, name) = (World::new(), unique("ann"));
    let key = world.0.key();
    let mut claims = key.claims(&name, "phone", "chat.read chat.write");
    (claims["iat"], claims["exp"]) = (json!(key.now() - 7_200), json!(key.now() - 3_600));
    let (expired, valid) = (key.sign(&claims), key.token(&name, "phone"));
    assert_eq!(code(Messenger::with_token(world.options("ann"), &expired).await), "token_expired");
    assert_eq!(code(Messenger::with_token(world.options("ann"), "secret").await), "invalid_token");
    let provider = move |rejected: Option<String>| {
        std::future::ready(Ok(if rejected.as_ref() == Some(&expired) { valid.clone() } else { expired.clone() }))
    };
    let ann = Messenger::with_token_provider(world.options("ann"), provider).await.unwrap();
    assert_eq!(ann.request("GET", "/v1/users/me", None).await.unwrap()["user_id"], name);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn messages_are_listed_paged_and_changed_in_both_kinds_of_thread() {
    let world = World::new();
    let (ann, ben) = world.pair().await;
    for encryption in [Encryption::E2e, Encryption::Server] {
        let thread = ann.create_group("plans", &[ben.user_id().clone()], encryption).await.unwrap().thread.id;
        let mut ids = Vec::new();
        for text in ["one", "two", "three"] {
            ids.push(say(&ann, thread, text).await.id);
            assert_eq!(received(&ben).await.text, text);
        }
        assert_eq!(texts(&ben.history(thread, 2, None).await.unwrap()), ["two", "three"]);
        assert_eq!(texts(&ben.history(thread, 2, Some(ids[1])).await.unwrap()), ["one"]);

        ann.mark_read(thread, ids[2]).await.unwrap();
        let listed = eventually("the thread is listed with its last message", async || {
            let threads = ann.threads(&ThreadQuery::default()).await.unwrap().threads;
            threads.into_iter().find(|entry| entry.thread.id == thread && entry.last_read == Some(ids[2]))
        });
        let listed = listed.await;
        assert_eq!((listed.encryption, listed.last_message.unwrap().text), (encryption, "three".into()));

        let changed = async |id| {
            event(&ben, |event| match event {
                Event::Changed { message, .. } if message.id == id => Some(message),
                _ => None,
            })
            .await
        };
        ann.edit(thread, ids[0], "first", Some("typo")).await.unwrap();
        assert_eq!(changed(ids[0]).await.text, "first");
        let versions = ben.edits(thread, ids[0]).await.unwrap();
        let versions: Vec<_> = versions.iter().map(|it| (it.text.as_deref(), it.reason.as_deref())).collect();
        assert_eq!(versions, [(Some("one"), None), (Some("first"), Some("typo"))]);
        let raw = ann.request("GET", &format!("/v1/messages/{}", ids[0]), None).await.unwrap();
        assert_eq!(raw["content"] == "first", encryption == Encryption::Server);
        ann.react(ids[1], "👍").await.unwrap();
        assert_eq!(changed(ids[1]).await.reactions[0].emoji, "👍");
        ann.delete(ids[2]).await.unwrap();
        assert!(!changed(ids[2]).await.has_text());
        assert_eq!(texts(&ben.search_stored("FIRST", Some(thread), 10).unwrap()), ["first"]);

        ben.leave(thread).await.unwrap();
        assert_eq!(ann.members(thread, None).await.unwrap().member_count, 1);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn files_are_encrypted_unless_the_thread_is_readable() {
    let world = World::new();
    let (ann, ben) = world.pair().await;
    let content = [&b"%PDF-1.7\n"[..], &vec![7; 70_000]].concat();
    let source = world.1.path().join("plan.pdf");
    std::fs::write(&source, &content).unwrap();
    for encryption in [Encryption::E2e, Encryption::Server] {
        let thread = direct(&ann, &ben, encryption).await;
        let (mut options, mut progress) = (SendOptions::default(), (0, 0));
        options.files.push(ann.upload(thread, &source, |done, total| progress = (done, total)).await.unwrap());
        options.files.push(ann.upload_bytes(thread, "note", b"hello".to_vec()).await.unwrap());
        assert_eq!(progress, (70_009, 70_009));
        within(ann.send(thread, "", options)).await.unwrap();

        let files = received(&ben).await.files;
        assert_eq!((files[0].name.as_str(), files[0].file_type.as_str()), ("plan.pdf", "application/pdf"));
        assert!(files.iter().all(|file| file.key.is_empty() == (encryption == Encryption::Server)));
        let target = world.1.path().join(encryption.as_str());
        ben.download(&files[0], &target, |_, _| ()).await.unwrap();
        assert_eq!(code(ben.download(&files[1], &target, |_, _| ()).await), "io");
        assert!(std::fs::read(&target).unwrap() == content);
        assert_eq!(ben.download_bytes(&files[1], 5).await.unwrap(), b"hello");
        assert_eq!(code(ben.download_bytes(&files[1], 4).await), "too_large");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_channel_is_joined_read_and_searched_only_after_opting_in() {
    let (world, title) = (World::new(), unique("news"));
    let (ann, ben) = world.pair().await;
    let channel = ann.create_channel(&NewChannel::new(&title, Visibility::Public)).await.unwrap().thread.id;
    let earlier = say(&ann, channel, "🙂 lunch at noon").await;

    let mut options = world.options("strict");
    options.allow_readable = false;
    let strict = Messenger::with_token(options, &world.0.key().token(&unique("cy"), "phone")).await.unwrap();
    assert_eq!(code(strict.join_channel(&title).await), "readable_not_allowed");
    let joined = eventually("the channel is listed", async || ben.join_channel(&format!("#{title}")).await.ok()).await;
    assert_eq!(joined.thread.id, channel);
    assert_eq!(texts(&ben.history(channel, 10, None).await.unwrap()), [earlier.text.as_str()]);

    let mut query = SearchQuery::new("lunch");
    query.thread_id = Some(channel);
    let found = eventually("the message is indexed", async || ben.search(&query).await.unwrap().results.pop()).await;
    assert_eq!(&found.message.text[found.highlights[0].clone()], "lunch");

    let encrypted = direct(&ann, &ben, Encryption::E2e).await;
    let secret = say(&ann, encrypted, "secret").await;
    assert_eq!(code(ann.edit(channel, secret.id, "still secret", None).await), "not_found");
    query.thread_id = Some(encrypted);
    let error = ann.search(&query).await.unwrap_err();
    assert_eq!((error.code(), error.status()), ("not_searchable", None), "the query must not be sent");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bot_with_an_api_key_handles_only_its_own_commands() {
    let (world, name) = (World::new(), unique("bot"));
    let admin = format!("http://{}", world.0.admin_addr(1));
    let key =
        world.0.messenger(&["key", "create", "--id", &name, "--scopes", "chat.read,chat.write", "--admin", &admin]);
    let mut options = world.options("bot");
    options.allow_unencrypted = true;
    let bot = Messenger::with_token(options, &String::from_utf8_lossy(&key.stdout)).await.unwrap();
    assert_eq!(bot.user_id().as_str(), name);
    bot.ready().await.unwrap();
    let (ann, rival) = world.pair().await;
    for client in [&bot, &rival] {
        client.set_commands(&[SlashCommand::new("deploy")]).await.unwrap();
    }
    let members = [bot.user_id().clone(), rival.user_id().clone()];
    let thread = ann.create_group("ops", &members, Encryption::Server).await.unwrap().thread.id;
    let addressed = format!("/deploy@{} db", rival.user_id());
    for (text, expected) in
        [("/Deploy web", [Some("web"), None]), (&addressed, [None, Some("db")]), ("/x y", [None; 2])]
    {
        say(&ann, thread, text).await;
        for (client, expected) in [&bot, &rival].into_iter().zip(expected) {
            let command = client.command(&received(client).await).await.unwrap();
            assert_eq!(command.as_ref().map(|command| command.arguments.as_str()), expected, "{text}");
        }
    }

    let encrypted = direct(&ann, &bot, Encryption::E2e).await;
    say(&ann, encrypted, "/deploy web").await;
    assert!(bot.command(&received(&bot).await).await.unwrap().is_some());
    ann.rest().send(encrypted, &Draft::new(ClientSeq(1), "/deploy forged")).await.unwrap();
    let forged =
        eventually("the plain text is stored", async || bot.search_stored("forged", Some(encrypted), 1).unwrap().pop());
    assert_eq!(bot.command(&forged.await).await.unwrap(), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_linked_device_receives_the_history_and_keeps_the_safety_number() {
    let world = World::new();
    let (phone, ben) = world.pair().await;
    let thread = direct(&phone, &ben, Encryption::E2e).await;
    say(&phone, thread, "before the laptop").await;
    let number = ben.safety_number(phone.user_id()).await.unwrap();
    assert!(number.is_some() && number == phone.safety_number(ben.user_id()).await.unwrap());

    let laptop = world.device(phone.user_id().as_str(), "laptop").await;
    let unverified = async || {
        let devices = phone.devices(phone.user_id()).await.unwrap();
        devices.into_iter().filter(|device| device.is_unverified).map(|device| device.id).collect::<Vec<_>>()
    };
    assert_eq!(unverified().await, [laptop.device_id().clone()]);
    assert_eq!(code(phone.approve_device(&"tablet".parse().unwrap()).await), "unknown_device");

    let mut keys = Vec::new();
    for is_correct in [false, true] {
        let mut new = laptop.link().await.unwrap();
        let mut old = phone.link().await.unwrap();
        let (shown, asked) = within(async { tokio::join!(new.next(), old.next()) }).await;
        let (Ok(LinkStep::ShowCode(shown)), Ok(LinkStep::EnterCode)) = (shown, asked) else { panic!("no code") };
        assert_eq!(code(new.confirm(true).await), "invalid_argument");
        assert_eq!(old.enter_code(if is_correct { &shown } else { "1" }).await.unwrap(), is_correct);
        let step = within(new.next()).await.unwrap();
        assert_eq!(step, if is_correct { LinkStep::Confirm } else { LinkStep::Refused });
        if is_correct {
            assert_eq!(new.confirm(true).await.unwrap(), Confirmation::Accepted);
            keys.push(within(new.next()).await.unwrap());
        }
    }
    let [LinkStep::Received(key)] = keys[..] else { panic!("no key: {keys:?}") };
    assert_eq!(phone.backup_state().await.unwrap(), BackupState::Own(key));
    laptop.restore_backup(key).await.unwrap();
    assert_eq!(texts(&laptop.history(thread, 10, None).await.unwrap()), ["before the laptop"]);
    assert_eq!(unverified().await, []);
    assert_eq!(ben.safety_number(phone.user_id()).await.unwrap(), number);

    laptop.delete_backup().await.unwrap();
    assert_eq!(code(laptop.restore_backup(key).await), "wrong_recovery_key");
    phone.reset_account_key().await.unwrap();
    assert_ne!(ben.safety_number(phone.user_id()).await.unwrap(), number);
}
