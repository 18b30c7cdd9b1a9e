//! Tests of message search on real nodes: queries, access rules, erasure, and recovery of the index.
//!
//! The index follows the log asynchronously, so `finds` waits for a result. A test that expects a message to be absent first
//! waits until the message is indexed, and then checks a single response.

use bytes::Bytes;
use http::Method;
use messenger_proto::slot::Slot;
use messenger_tests::cluster::placement::is_settled;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, ids, number, text, unique};
use messenger_tests::readable::{result_ids, results, shard_of, shard_of_thread};
use messenger_tests::wait;
use rand::RngExt;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

const NOTHING: [String; 0] = [];

/// Two new users whose devices use different nodes.
fn pair(cluster: &Cluster) -> (Device, Device) {
    (cluster.device(1, &unique("alice"), "phone"), cluster.device(2, &unique("bob"), "phone"))
}

/// `count` readable groups, each in a different shard.
async fn spread(cluster: &Cluster, count: u32, owner: &Device, other: &Device) -> Vec<String> {
    let mut by_shard = BTreeMap::new();
    while by_shard.len() < count as usize {
        let thread = owner.readable_group("spread", &[&other.user]).await;
        by_shard.insert(shard_of_thread(&thread, cluster.size().shards), thread);
    }
    by_shard.into_values().collect()
}

/// Excludes the public channels of other tests on the shared cluster.
const JOINED: (&str, &str) = ("joined_only", "true");

/// The ids that a single search returns.
async fn found_now(device: &Device, query: &str) -> Vec<String> {
    let page = device.search(&[JOINED, ("q", query)]).await.expect(200);
    assert_eq!(page["partial"], false, "{page}");
    result_ids(&page)
}

/// The highlighted parts of a result's content.
fn highlighted(result: &Value) -> Vec<String> {
    let units: Vec<u16> = text(&result["message"], "content").encode_utf16().collect();
    let part = |range: &Value| {
        let [start, end] = ["start", "end"].map(|name| usize::try_from(number(range, name)).expect("a small offset"));
        String::from_utf16(&units[start..end]).expect("a highlight does not split a character")
    };
    result["highlights"].as_array().expect("a list of highlights").iter().map(part).collect()
}

fn path_of(message: &Value) -> String {
    format!("/v1/messages/{}", text(message, "id"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn words_phrases_and_prefixes_are_found_in_any_script_and_shard() {
    let cluster = Cluster::shared();
    let (alice, bob) = pair(&cluster);
    let threads = spread(&cluster, 3, &alice, &bob).await;
    let contents = [
        "🎉 Meet at the Café Zürich",
        "the quick brown fox",
        "brown and quick, said the foxhound",
        "我们明天在北京大学见面",
        "東京タワーでラーメンを食べました",
        "Встреча в МОСКВЕ",
        "京都の大学",
    ];
    let mut sent = Vec::new();
    for (content, thread) in contents.into_iter().zip(threads.iter().cycle()) {
        sent.push(alice.send_text(thread, content).await);
    }
    let matches: [(&str, &[usize]); 10] = [
        ("the", &[0, 1, 2]),
        ("quick brown", &[1, 2]),
        ("\"quick brown\"", &[1]),
        ("fox", &[1]),
        ("fox*", &[1, 2]),
        ("大学", &[3, 6]),
        ("京", &[3, 4, 6]),
        ("\"brown quick\"", &[]),
        ("quick zurich", &[]),
        ("北京 東京", &[]),
    ];
    for (query, expected) in matches {
        bob.finds(&[JOINED, ("q", query)], &expected.iter().map(|n| &sent[*n]).collect::<Vec<_>>()).await;
    }
    // The emoji takes two UTF-16 code units and four bytes, so these offsets also check the unit.
    let highlights: [(&str, usize, &[&str]); 7] = [
        ("CAFE", 0, &["Café"]),
        ("cafe\u{301}", 0, &["Café"]),
        ("zurich meet", 0, &["Meet", "Zürich"]),
        ("北京", 3, &["北京"]),
        ("北京大学", 3, &["北京大学"]),
        ("ラーメン", 4, &["ラーメン"]),
        ("москве", 5, &["МОСКВЕ"]),
    ];
    for (query, n, expected) in highlights {
        let page = bob.finds(&[JOINED, ("q", query)], &[&sent[n]]).await;
        assert_eq!(results(&page)[0]["message"]["content"], contents[n]);
        assert_eq!(highlighted(&results(&page)[0]), expected, "{query}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn results_are_ranked_and_paged_without_repeats() {
    let cluster = Cluster::shared();
    let (alice, bob) = pair(&cluster);
    let threads = spread(&cluster, 3, &alice, &bob).await;
    // The best match is neither the oldest nor the newest, so no order by time passes.
    let long = "a long report that mentions the walrus only once among many other words about the weather";
    let before = alice.send_text(&threads[0], long).await;
    let best = alice.send_text(&threads[0], "walrus walrus").await;
    let after = alice.send_text(&threads[0], long).await;
    let page = bob.finds(&[JOINED, ("q", "walrus")], &[&before, &best, &after]).await;
    assert_eq!(result_ids(&page)[0], text(&best, "id"));
    let scores: Vec<f64> = results(&page).iter().filter_map(|result| result["score"].as_f64()).collect();
    assert!(scores[0] > scores[1] && scores[1] >= scores[2], "{scores:?}");

    let mut sent = Vec::new();
    for (n, thread) in threads.iter().cycle().take(25).enumerate() {
        sent.push(alice.send_text(thread, &format!("ledger{}", " entry".repeat(n % 4))).await);
    }
    let all = bob.finds(&[JOINED, ("q", "ledger"), ("limit", "100")], &sent.iter().collect::<Vec<_>>()).await;
    assert_eq!(all["next_cursor"], Value::Null);
    assert_eq!(found_now(&bob, "ledger").await.len(), 20, "the default limit");
    let (mut paged, mut cursor) = (Vec::new(), None::<String>);
    for node in cluster.nodes().cycle().take(sent.len()) {
        let mut parameters = vec![JOINED, ("q", "ledger"), ("limit", "4")];
        parameters.extend(cursor.as_deref().map(|cursor| ("cursor", cursor)));
        let page = bob.at(cluster.client_addr(node)).search(&parameters).await.expect(200);
        assert!(results(&page).len() <= 4, "{page}");
        paged.extend(result_ids(&page));
        cursor = page["next_cursor"].as_str().map(str::to_owned);
        if cursor.is_none() {
            break;
        }
        // New messages change the statistics of the index between two pages.
        alice.send_text(&threads[paged.len() % threads.len()], "an unrelated entry with several more words").await;
    }
    paged.sort();
    let mut expected = ids(&sent);
    expected.sort();
    assert_eq!((paged, cursor), (expected, None));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_filter_narrows_the_results() {
    let cluster = Cluster::shared();
    let (alice, bob) = pair(&cluster);
    let threads = spread(&cluster, 2, &alice, &bob).await;
    let plain = alice.send_text(&threads[0], "budget draft").await;
    let link = bob.send_text(&threads[0], "budget at https://example.com/sheet").await;
    let upload = [("content-type", "application/octet-stream")];
    let upload = alice.try_call(Method::POST, "/v1/assets", &upload, "1,2,3").await.expect("a response").expect(201);
    let attachment = json!({"id": upload["id"], "name": "q3.csv", "mime_type": "text/csv", "size": 5});
    let file = alice.send_body(&threads[0], json!({"content": "budget file", "attachments": [attachment]})).await;
    let other = bob.send_text(&threads[1], "budget elsewhere").await;

    let [first, third] = [&plain, &file].map(|message| text(message, "id"));
    let (thread, past, future) = (("thread_id", threads[0].as_str()), "2020-01-01T00:00:00Z", "2200-01-01T00:00:00Z");
    let finds = async |filters: &[(&str, &str)], expected: &[&Value]| {
        alice.finds(&[&[JOINED, ("q", "budget")], filters].concat(), expected).await;
    };
    finds(&[], &[&plain, &link, &file, &other]).await;
    finds(&[thread], &[&plain, &link, &file]).await;
    finds(&[("from", &bob.user)], &[&link, &other]).await;
    finds(&[("from", &bob.user), thread], &[&link]).await;
    finds(&[("from", &unique("nobody"))], &[]).await;
    finds(&[("has", "link")], &[&link]).await;
    finds(&[("has", "attachment")], &[&file]).await;
    finds(&[thread, ("since", &first)], &[&link, &file]).await;
    finds(&[thread, ("since", &first), ("until", &third)], &[&link]).await;
    finds(&[("since", past), ("until", future)], &[&plain, &link, &file, &other]).await;
    finds(&[("since", future)], &[]).await;
    finds(&[("until", past)], &[]).await;

    let untitled = alice.send_body(&threads[0], json!({"content": "", "attachments": [attachment]})).await;
    alice.finds(&[("from", &bob.user), ("has", "link")], &[&link]).await;
    alice.finds(&[JOINED, ("q", ""), thread, ("has", "attachment")], &[&file, &untitled]).await;
    let page = alice.finds(&[thread], &[&plain, &link, &file, &untitled]).await;
    assert_eq!(result_ids(&page), [&untitled, &file, &link, &plain].map(|message| text(message, "id")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_searches_are_rejected() {
    let cluster = Cluster::shared();
    let (alice, bob) = pair(&cluster);
    let encrypted = alice.one_to_one(&bob.user).await;
    alice.search(&[("q", "word"), ("thread_id", &encrypted)]).await.expect_problem(409, "not_searchable");
    let stranger = cluster.device(3, &unique("eve"), "phone");
    stranger.search(&[("q", "word"), ("thread_id", &encrypted)]).await.expect_problem(403, "not_a_member");
    let unknown = uuid::Uuid::new_v4().to_string();
    alice.search(&[("q", "word"), ("thread_id", &unknown)]).await.expect_problem(404, "not_found");
    alice.search(&[("q", "word"), ("cursor", "x")]).await.expect_problem(400, "invalid_cursor");
    alice.search(&[]).await.expect_problem(400, "invalid_request");
    let long = "word ".repeat(1_000);
    let invalid = [
        ("q", ""),
        ("q", "   "),
        ("q", &long),
        ("limit", "0"),
        ("limit", "101"),
        ("has", "wings"),
        ("from", "not an id"),
        ("thread_id", "x"),
        ("since", "yesterday"),
        ("until", "tomorrow"),
    ];
    for (name, value) in invalid {
        let parameters = if name == "q" { vec![(name, value)] } else { vec![("q", "word"), (name, value)] };
        let problem = alice.search(&parameters).await.expect_problem(400, "invalid_request");
        assert_eq!(problem["errors"][0]["field"], name, "{problem}");
    }
    // The operators of other query languages have no meaning here, and cannot widen a search.
    let thread = alice.readable_group("syntax", &[&bob.user]).await;
    let sent = alice.send_text(&thread, "harmless").await;
    alice.finds(&[JOINED, ("q", "harmless")], &[&sent]).await;
    for query in ["*", "\"", "\"\"", "x OR harmless", "content:*", "-x", "[a TO z]", "/.*/", "(((", "\u{0}"] {
        let answer = alice.search(&[JOINED, ("q", query)]).await;
        if answer.status != 400 {
            assert_eq!(result_ids(&answer.expect(200)), NOTHING, "{query}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_find_only_what_was_sent_during_their_membership() {
    let cluster = Cluster::shared();
    let (alice, bob) = pair(&cluster);
    let carol = cluster.device(3, &unique("carol"), "phone");
    let (thread, shards) = (alice.readable_group("board", &[&bob.user]).await, cluster.size().shards);
    // Carol always has a thread in this shard, so her searches reach it even when she is not in the group.
    alice.readable_group_in(shard_of_thread(&thread, shards), shards, &[&carol.user]).await;
    let early = alice.send_text(&thread, "merger plans").await;
    bob.finds(&[JOINED, ("q", "merger")], &[&early]).await;
    assert_eq!(found_now(&carol, "merger").await, NOTHING);

    let participants = format!("/v1/threads/{thread}/participants");
    let _added = alice.post(&participants, &[], &json!({"user_ids": [carol.user]})).await.expect(200);
    let late = alice.send_text(&thread, "merger signed").await;
    bob.finds(&[JOINED, ("q", "merger")], &[&early, &late]).await;
    carol.finds(&[JOINED, ("q", "merger")], &[&late]).await;
    carol.finds(&[JOINED, ("q", "merger"), ("thread_id", &thread)], &[&late]).await;

    let _removed = alice.delete(&format!("{participants}/{}", carol.user)).await.expect(204);
    assert_eq!(found_now(&carol, "merger").await, NOTHING);
    carol.search(&[("q", "merger"), ("thread_id", &thread)]).await.expect_problem(403, "not_a_member");
    bob.finds(&[JOINED, ("q", "merger")], &[&early, &late]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn messages_and_edits_made_during_a_block_are_not_found_by_the_blocker() {
    let cluster = Cluster::shared();
    let (alice, bob) = pair(&cluster);
    let thread = alice.readable_group("block", &[&bob.user]).await;
    let before = alice.send_text(&thread, "picnic before").await;
    let edited = alice.send_text(&thread, "original").await;
    let block = format!("/v1/users/me/blocks/{}", alice.user);
    let _blocked = bob.try_call(Method::PUT, &block, &[], Bytes::new()).await.expect("a response").expect(204);
    let during = alice.send_text(&thread, "picnic during").await;
    let _edited = alice.patch(&path_of(&edited), &json!({"content": "insult"})).await.expect(200);
    alice.finds(&[JOINED, ("q", "picnic")], &[&before, &during]).await;
    alice.finds(&[JOINED, ("q", "insult")], &[&edited]).await;
    assert_eq!(found_now(&bob, "picnic").await, [text(&before, "id")]);
    assert_eq!(found_now(&bob, "insult").await, NOTHING);

    let _unblocked = bob.delete(&block).await.expect(204);
    let after = alice.send_text(&thread, "picnic after").await;
    bob.finds(&[JOINED, ("q", "picnic")], &[&before, &after]).await;
    assert_eq!(found_now(&bob, "insult").await, NOTHING);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replaced_deleted_and_expired_text_is_not_found() {
    let cluster = Cluster::shared();
    let (alice, bob) = pair(&cluster);
    let thread = alice.readable_group("changes", &[&bob.user]).await;
    let edited = alice.send_text(&thread, "lunch on monday").await;
    let deleted = alice.send_text(&thread, "lunch is cancelled").await;
    let expiring = alice.send_body(&thread, json!({"content": "lunch voucher", "ttl_seconds": 5})).await;
    bob.finds(&[JOINED, ("q", "lunch")], &[&edited, &deleted, &expiring]).await;

    let _edited = alice.patch(&path_of(&edited), &json!({"content": "lunch on friday"})).await.expect(200);
    assert_eq!(found_now(&bob, "monday").await, NOTHING);
    let _deleted = alice.delete(&path_of(&deleted)).await.expect(204);
    assert_eq!(found_now(&bob, "cancelled").await, NOTHING);
    let page = bob.finds(&[JOINED, ("q", "friday")], &[&edited]).await;
    assert_eq!(results(&page)[0]["message"]["content"], "lunch on friday");
    wait::eventually("the message expires", async || {
        (bob.get(&path_of(&expiring)).await.expect(200)["deleted"] == true).then_some(())
    })
    .await;
    assert_eq!(found_now(&bob, "lunch").await, [text(&edited, "id")]);
}

fn index_directory(cluster: &Cluster, node: u16) -> PathBuf {
    cluster.node_directory(node).join("data/search")
}

/// A random word of Cyrillic letters that folding leaves unchanged.
fn canary() -> String {
    let letters: Vec<char> = "бвгджзклмнпрстфхцчшщ".chars().collect();
    (0..16).map(|_| letters[rand::rng().random_range(0..letters.len())]).collect()
}

/// Whether a file below `directory` holds a [`canary`], as text or as a term of the index.
///
/// The term dictionary is a finite state transducer. It shares both ends of a term with other terms, and stores the rest in
/// reverse order, with the state byte 0xC0 after each non-ASCII byte. A scan for the plain word would never match there.
fn holds(directory: &Path, canary: &str) -> bool {
    let middle = &canary.as_bytes()[8..canary.len() - 8];
    let term: Vec<u8> = middle.iter().rev().flat_map(|byte| [*byte, 0xC0]).collect();
    let contains = |file: &[u8], part: &[u8]| file.windows(part.len()).any(|window| window == part);
    // The node creates and deletes files during the scan.
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path()).any(|path| {
        if path.is_dir() {
            holds(&path, canary)
        } else {
            fs::read(path).is_ok_and(|file| contains(&file, middle) || contains(&file, &term))
        }
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_index_is_created_on_demand_and_a_deleted_word_leaves_every_file() {
    let cluster = Cluster::tidy();
    let (alice, bob) = pair(&cluster);
    alice.send(&alice.one_to_one(&bob.user).await, "encrypted").await;
    alice.finds(&[JOINED, ("q", "encrypted")], &[]).await;
    for node in cluster.nodes() {
        assert!(!index_directory(&cluster, node).exists(), "node {node} has an index but no readable thread");
    }

    let thread = alice.readable_group("erasure", &[&bob.user]).await;
    let [kept, deleted, replaced, replacement, expired] = std::array::from_fn(|_| canary());
    let wait_indexed = |word: &str| {
        wait::until("the word is in the index files of every node", wait::PATIENCE, || {
            cluster.nodes().all(|node| holds(&index_directory(&cluster, node), word)).then_some(())
        });
    };
    let kept_message = alice.send_text(&thread, &kept).await;
    let deleted_message = alice.send_text(&thread, &deleted).await;
    let edited_message = alice.send_text(&thread, &replaced).await;
    alice.send_body(&thread, json!({"content": expired, "ttl_seconds": 8})).await;
    // This proves that the scan can see a word in the index, so its absence below is meaningful.
    for word in [&expired, &kept, &deleted, &replaced] {
        wait_indexed(word);
    }
    let _edited = alice.patch(&path_of(&edited_message), &json!({"content": replacement})).await.expect(200);
    wait_indexed(&replacement);
    // The edit history keeps the replaced text in the rows, but the index must drop it.
    wait::until("the replaced word is in no index file", wait::PATIENCE, || {
        cluster.nodes().all(|node| !holds(&index_directory(&cluster, node), &replaced)).then_some(())
    });

    for message in [&deleted_message, &edited_message] {
        let _deleted = alice.delete(&path_of(message)).await.expect(204);
    }
    for word in [&deleted, &replaced, &replacement, &expired] {
        wait::until("the word is in no file of any node", wait::PATIENCE, || {
            cluster.nodes().all(|node| !holds(&cluster.node_directory(node), word)).then_some(())
        });
    }
    wait_indexed(&kept);
    bob.finds(&[JOINED, ("q", &kept)], &[&kept_message]).await;
}

/// Sends a message that matches `harbor` to each thread.
async fn send_to_each(device: &Device, threads: &[String]) -> Vec<Value> {
    let mut sent = Vec::new();
    for thread in threads {
        sent.push(device.send_text(thread, "harbor log").await);
    }
    sent
}

async fn every_node_finds(cluster: &Cluster, device: &Device, sent: &[Value]) {
    for node in cluster.nodes() {
        let device = device.at(cluster.client_addr(node));
        device.finds(&[JOINED, ("q", "harbor"), ("limit", "100")], &sent.iter().collect::<Vec<_>>()).await;
    }
}

/// Truncates and then overwrites the segment files of running nodes. Every response is either complete or marked partial.
async fn survives_damage(cluster: &Cluster, device: &Device, thread: &str) {
    // A search cannot read this much from the rows, so a complete response needs the index.
    let mut sent = Vec::new();
    for _ in 0..4 {
        sent.push(text(&device.send_text(thread, &format!("beacon {}", "-".repeat(60_000))).await, "id"));
    }
    sent.reverse();
    let is_complete = async || {
        let page = device.search(&[("q", "beacon")]).await.expect(200);
        (page["partial"] == false).then(|| assert_eq!(result_ids(&page), sent))
    };
    for keeps_length in [false, true] {
        wait::eventually("the index is complete", is_complete).await;
        // Only files that are open for reading are damaged. A node that is still rebuilding would overwrite the damage to others.
        let descriptors =
            cluster.nodes().filter_map(|node| fs::read_dir(format!("/proc/{}/fd", cluster.pid(node)?)).ok());
        let readers =
            descriptors.flatten().flatten().filter(|it| it.metadata().is_ok_and(|it| it.permissions().readonly()));
        let files = readers.filter_map(|descriptor| fs::read_link(descriptor.path()).ok());
        let is_segment = |path: &PathBuf| path.extension().is_some_and(|it| it == "idx" || it == "term");
        let damaged: Vec<PathBuf> = files.filter(is_segment).collect();
        assert!(!damaged.is_empty());
        // A merge may have deleted a file since it was listed.
        for mut file in damaged.iter().filter_map(|path| fs::File::options().write(true).open(path).ok()) {
            let done = if keeps_length { file.write_all(&[0; 64]) } else { file.set_len(0) };
            done.expect("the file is writable");
        }
        let is_rebuilt = async || is_complete().await.filter(|()| !damaged.iter().any(|path| path.exists()));
        wait::eventually("every index is rebuilt", is_rebuilt).await;
        assert!(cluster.nodes().all(|node| cluster.ready_status(node) == Some(200)));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn search_recovers_from_a_crash_a_lost_index_and_a_move_and_reports_missing_shards() {
    const SHARDS: u32 = 4;
    let cluster = Cluster::start(Size { nodes: 3, shards: SHARDS });
    let (alice, bob) = pair(&cluster);
    let threads = spread(&cluster, SHARDS, &alice, &bob).await;
    let mut sent = send_to_each(&alice, &threads).await;
    every_node_finds(&cluster, &bob, &sent).await;

    // All nodes crash right after these writes, which their indexes may not have saved yet.
    let _deleted = alice.delete(&path_of(&sent.remove(0))).await.expect(204);
    sent.extend(send_to_each(&alice, &threads).await);
    cluster.nodes().for_each(|node| cluster.strike(node));
    cluster.nodes().for_each(|node| cluster.wait_gone(node));
    cluster.nodes().for_each(|node| cluster.start_node(node));
    cluster.wait_ready();
    every_node_finds(&cluster, &bob, &sent).await;

    // Every node loses its index, so any result comes from a rebuilt one.
    for node in cluster.nodes() {
        cluster.kill(node);
        fs::remove_dir_all(index_directory(&cluster, node)).expect("the node has an index");
    }
    cluster.nodes().for_each(|node| cluster.start_node(node));
    cluster.wait_ready();
    every_node_finds(&cluster, &bob, &sent).await;

    survives_damage(&cluster, &alice, &threads[0]).await;

    // The new node receives replicas and leads a shard whose messages were sent before it existed.
    let newcomer = cluster.join("d", 1);
    cluster.wait_even(1, 4, 3);
    cluster.status_when(1, "the moves are complete", is_settled);
    assert!(cluster.settled_leaders().contains(&newcomer));
    every_node_finds(&cluster, &bob, &sent).await;
    sent.extend(send_to_each(&alice, &threads).await);
    every_node_finds(&cluster, &bob, &sent).await;

    partial_results(&cluster, &alice).await;
}

/// Stops nodes 3 and 4 of four, so that only the shards with replicas on both remaining nodes keep a majority.
async fn partial_results(cluster: &Cluster, alice: &Device) {
    let (status, shards) = (cluster.status(1), cluster.size().shards);
    let survives = |shard: &u32| {
        let replicas = status["shards"][*shard as usize]["replicas"].as_array().expect("a list of replicas");
        replicas.iter().filter(|replica| number(replica, "node") <= 2).count() == 2
    };
    let (up, down): (Vec<u32>, Vec<u32>) = (0..shards).partition(survives);
    // The searcher's own shard, which lists their threads, must stay available.
    let is_up = |user: &String| shard_of(Slot::of_user(&user.parse().expect("a user id")), shards) == up[0];
    let carol = std::iter::repeat_with(|| unique("carol")).find(is_up).expect("the iterator is endless");
    let carol = cluster.device(1, &carol, "phone");
    let available = alice.readable_group_in(up[0], shards, &[&carol.user]).await;
    let unavailable = alice.readable_group_in(down[0], shards, &[&carol.user]).await;
    let sent = send_to_each(alice, &[available.clone(), unavailable]).await;
    carol.finds(&[JOINED, ("q", "harbor")], &[&sent[0], &sent[1]]).await;

    cluster.kill(3);
    cluster.kill(4);
    // A search that needs only the available shard is complete.
    carol.finds(&[JOINED, ("q", "harbor"), ("thread_id", &available)], &[&sent[0]]).await;
    let page = wait::eventually("only the available shard responds", async || {
        let answer = carol.search(&[("q", "harbor")]).await;
        (answer.status == 200 && result_ids(&answer.json()) == ids(&sent[..1])).then(|| answer.json())
    })
    .await;
    assert_eq!(page["partial"], true, "{page}");
    cluster.start_node(3);
    carol.finds(&[JOINED, ("q", "harbor")], &[&sent[0], &sent[1]]).await;
}
