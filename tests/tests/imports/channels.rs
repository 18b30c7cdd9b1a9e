//! Tests of imported channels and guests, and of imports while clients are connected.

use super::support::{call, cluster, contents, examples, file, get, ids_of, import, jsonl, picture, skipped, zip};
use http::Method;
use messenger_tests::accounts::register;
use messenger_tests::device::{Device, ids, text};
use messenger_tests::socket::Socket;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::time::{SystemTime, UNIX_EPOCH};

const ROOT: &str = "1600000000.000100";

/// A Slack export of Ann and Bob, whose `general` has these messages and is listed in the file `list`.
fn export(list: &str, messages: &Value) -> Vec<u8> {
    let old = json!({"id": "C2", "name": "old", "is_archived": true, "members": ["U1"]});
    let mut lists = json!({"channels.json": [old], "groups.json": []});
    let general = json!({"id": "C1", "name": "general", "creator": "U2", "members": ["U1", "U2"]});
    lists[list].as_array_mut().expect("a list").push(general);
    zip(&[
        (b"users.json", file(&json!([{"id": "U1", "name": "ann"}, {"id": "U2", "name": "bob"}]))),
        (b"channels.json", file(&lists["channels.json"])),
        (b"groups.json", file(&lists["groups.json"])),
        (b"dms.json", file(&json!([{"id": "D1", "members": ["U1", "U2"]}]))),
        (b"general/2020-09-13.json", file(messages)),
        (b"D1/2020-09-13.json", file(&json!([{"user": "U2", "ts": ROOT, "text": "psst"}]))),
        (b"__uploads/F1/chart.png", picture()),
    ])
}

/// The frames up to the message `last`, without those about presence and profiles.
async fn frames_until(socket: &mut Socket, last: &Value) -> Vec<Value> {
    let mut frames = Vec::new();
    loop {
        let frame = socket.next().await;
        if frame["t"] == "msg" && frame["id"] == last["id"] {
            return frames;
        }
        if !["presence", "user", "device"].iter().any(|kind| frame["t"] == *kind) {
            frames.push(frame);
        }
    }
}

fn ops_in<'a>(frames: &'a [Value], thread: &str) -> Vec<&'a Value> {
    frames.iter().filter(|frame| frame["thread_id"] == thread).map(|frame| &frame["op"]).collect()
}

async fn counts(device: &Device, thread: &str) -> [Value; 3] {
    let page = get(device, "/v1/threads").await;
    let row = page["threads"].as_array().and_then(|rows| rows.iter().find(|row| row["id"] == thread)).expect("listed");
    ["unread_count", "unread_mentions", "unread_replies"].map(|name| json!(row[name].as_u64().unwrap_or_default()))
}

#[tokio::test]
async fn channels_arrive_whole_and_open_clients_receive_no_imported_message() {
    let (cluster, admin) = cluster().await;
    let [ann, bob, eve] = ["ann", "bob", "eve"].map(|name| cluster.device(1, name, "phone"));
    let mut socket = ann.connect().await;
    socket.catch_up().await;
    let shout =
        |at: u64| json!({"user": "U2", "ts": format!("{}.000000", 1_600_000_001 + at), "text": "<!here> <@U1>"});
    let mut day: Vec<Value> = (0..250).map(shout).collect();
    day[..4].iter_mut().for_each(|message| message["pinned_to"] = json!(["C1"]));
    day.push(json!({"user": "U1", "ts": ROOT, "text": "roadmap", "files": [{"id": "F1", "name": "chart.png"}]}));
    let map = json!({"users": [{"name": "ann", "user_id": "ann"}, {"name": "bob", "user_id": "bob"}]});
    let (result, output) = import(&admin, &export("channels.json", &json!(day)), map).await;
    assert_eq!(skipped(&result), json!({"pin_limit": 1}));
    assert_eq!(examples(&result, "pin_limit"), json!(["general, 2020-09-13T12:26:41Z"]));
    let [general, old, pair] = ["C1", "C2", "D1"].map(|id| ids_of(&output, "thread", id).remove(0));
    // Each thread's frames are in order, so these messages follow everything that the import sent.
    let direct = bob.send_text(&pair, "hello").await;
    let mut frames = frames_until(&mut socket, &direct).await;
    let live = bob.send_text(&general, "live").await;
    frames.extend(frames_until(&mut socket, &live).await);
    assert!(frames.iter().all(|frame| frame["t"] == "thread"), "{frames:?}");
    assert_eq!([ops_in(&frames, &general), ops_in(&frames, &pair)], [["created", "updated"]; 2]);
    let history = ann.history(&general).await;
    let announced = frames.iter().find(|frame| frame["thread_id"] == general && frame["op"] == "updated");
    assert_eq!(announced.expect("a frame")["imported"], json!({"after_id": null, "last_id": history[250]["id"]}));
    assert_eq!((&history[1]["mentions"], &history[1]["mention_all"]), (&json!(["ann"]), &json!(true)));
    assert_eq!(counts(&ann, &general).await, [1, 0, 0]);
    let pins = get(&ann, &format!("/v1/threads/{general}/pins")).await;
    let pinned: Vec<String> =
        pins["pins"].as_array().expect("a list").iter().map(|pin| text(pin, "message_id")).collect();
    assert_eq!(pinned, ids(&history[2..5]));

    assert_eq!(
        ann.thread(&old).await["channel"],
        json!({"visibility": "public", "default": false, "archived": true, "hide_members": false})
    );
    assert_eq!(ids(get(&eve, "/v1/channels").await["channels"].as_array().expect("a list")), [general.as_str()]);
    call(&eve, Method::POST, &format!("/v1/channels/{general}/join"), b"{}".to_vec()).await;
    assert_eq!(ids(&eve.history(&general).await), ids(&history));
    eve.finds(&[("q", "roadmap")], &[&history[0]]).await;

    // A later export lacks the root, does not name its author, and has the channel as private.
    let after = ann.send_body(&general, json!({"content": "mine", "root_id": history[0]["id"]})).await;
    frames_until(&mut socket, &after).await;
    let now = || SystemTime::now().duration_since(UNIX_EPOCH).expect("it is after 1970").as_secs();
    let sent = now();
    eventually("a second has passed", async || (now() > sent).then_some(())).await;
    let reply = json!({"user": "U2", "ts": format!("{}.000000", sent + 1), "thread_ts": ROOT, "text": "later <@U1>"});
    let (result, _) = import(&admin, &export("groups.json", &json!([reply])), json!({})).await;
    let expected = json!({"visibility_changed": 1, "member_removed": 1, "already_imported": 1});
    assert_eq!((&result["messages"], skipped(&result)), (&json!(1), expected));
    assert_eq!(examples(&result, "member_removed"), json!(["general: eve"]));
    assert_eq!(counts(&ann, &general).await, [1, 0, 0]);
    let frames = frames_until(&mut socket, &bob.send_text(&general, "still here").await).await;
    let replies = get(&ann, &format!("/v1/threads/{general}/messages?root_id={}", text(&history[0], "id"))).await;
    let replies = replies["messages"].as_array().expect("a list");
    assert_eq!(contents(replies), ["later @[ann](ann)", "mine"]);
    assert_eq!((frames.len(), &frames[1]["channel"]["visibility"]), (3, &json!("private")), "{frames:?}");
    assert_eq!(frames[2]["imported"], json!({"after_id": after["id"], "last_id": replies[0]["id"]}));
    ann.finds(&[("q", "later")], &[&replies[0]]).await;
    let missed = cluster.device(1, "ann", "tablet").connect().await.catch_up().await;
    assert_eq!(missed.iter().filter(|frame| frame["t"] == "msg").count(), 4, "only live messages are replayed");
}

#[tokio::test]
async fn guests_stay_out_of_default_channels_and_pictures_and_emoji_are_imported() {
    let (cluster, admin) = cluster().await;
    let staff = json!({"type": "CHANNEL", "title": "staff", "default": true});
    let staff = text(&call(&admin, Method::POST, "/v1/threads", staff.to_string().into()).await, "id");
    let person = |name: &str, roles: &str, image: &str| {
        (
            "user",
            json!({"username": name, "email": format!("{name}@example.org"), "roles": roles, "profile_image": image}),
        )
    };
    let emoji = |name: &str, image: &str| ("emoji", json!({"name": name, "image": image}));
    let records = [
        emoji("shipit", "face.png"),
        emoji("notes", "notes.txt"),
        person("gus", "system_guest", "notes.txt"),
        person("ann", "system_user", "face.png"),
    ];
    let archive = zip(&[
        (b"import.jsonl", jsonl(&records)),
        (b"data/face.png", picture()),
        (b"data/notes.txt", b"text".to_vec()),
    ]);
    let (result, output) = import(&admin, &archive, json!({})).await;
    assert_eq!(skipped(&result), json!({"guest": 1, "emoji_rejected": 1, "profile_picture_skipped": 1}));
    assert_eq!(
        [&result["guests"], &result["profile_pictures"], &result["custom_emoji"]],
        [&json!(["gus"]), &json!(1), &json!(1)]
    );
    let [gus, ann] = ["gus", "ann"].map(|name| cluster.device(1, &ids_of(&output, "user", name)[0], "phone"));
    for member in [&ann, &register(&cluster, "later", None).await] {
        let has_joined = async || (member.get(&format!("/v1/threads/{staff}")).await.status == 200).then_some(());
        eventually("a member joins the default channel", has_joined).await;
    }
    assert_eq!(get(&gus, "/v1/threads").await["threads"], json!([]));

    assert_eq!(get(&ann, &format!("/v1/users/{}", gus.user)).await["is_guest"], true);
    gus.get(&format!("/v1/users/{}", ann.user)).await.expect_problem(404, "not_found");

    let profile = get(&admin, &format!("/v1/users/{}", ann.user)).await;
    assert_eq!(admin.get(&text(&profile, "picture")).await.status, 200);
    assert_eq!(get(&gus, "/v1/emoji").await["emoji"][0]["name"], "shipit");
}
