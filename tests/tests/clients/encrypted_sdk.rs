//! Tests of an encrypted conversation between the TypeScript SDK and the terminal.

use messenger_tests::cluster::Cluster;
use messenger_tests::device::unique;
use messenger_tests::sdk::Sdk;
use messenger_tests::talker::Talker;
use serde_json::{Value, json};

#[test]
fn the_sdk_and_the_terminal_talk_see_one_safety_number_and_hear_of_new_devices() {
    let Some(sdk) = Sdk::compile() else { return };
    let cluster = Cluster::shared();
    let (ann, bob) = (unique("ann"), unique("bob"));
    let mut anns = sdk.start(&cluster, &ann, "browser", &bob, false);
    anns.tells("the SDK's device is ready", |line| line["ready"].as_bool());
    let mut bobs = Talker::start(&cluster, 1, &bob, "phone", &ann);

    bobs.types("hello from the terminal");
    let heard = anns.message("hello from the terminal");
    assert_eq!((&heard["kind"], &heard["senderId"]), (&json!("encrypted"), &json!(bob)));
    anns.does(&json!({"say": "hello from the SDK"}));
    bobs.sees_at_the_end(": hello from the SDK");

    anns.does(&json!({"safety": bob}));
    let number = anns.tells("the safety number", |line| line["safety"]["digits"].as_str().map(str::to_owned));
    bobs.types("/verify");
    bobs.sees("sees the same number unless the chat is intercepted");
    // The terminal shows it in two rows.
    let groups: Vec<&str> = number.split(' ').collect();
    for row in groups.chunks(6) {
        bobs.sees(&row.join(" "));
    }

    // Each has another device now, and the other side hears of it.
    let tablet = Talker::start(&cluster, 1, &bob, "tablet", &ann);
    tablet.sees("end-to-end encrypted");
    let laptop = sdk.start(&cluster, &ann, "laptop", &bob, false);
    laptop.tells("the SDK's second device is ready", |line| line["ready"].as_bool());
    bobs.types("is that you?");
    bobs.sees("has a new device, laptop");
    laptop.reads("is that you?");
    anns.does(&json!({"say": "it is"}));
    anns.tells("news of the tablet", |line| {
        let news = &line["news"];
        (news["type"] == "new_device" && news["deviceId"] == "tablet").then_some(())
    });
    tablet.sees_at_the_end(": it is");
    bobs.sees_at_the_end(": it is");
    laptop.reads("it is");
    assert!(!bobs.shown().iter().any(|line| line.contains("cannot be decrypted") || line.contains("not encrypted)")));
}

#[test]
fn a_device_that_dies_between_sealing_and_sending_sends_the_same_bytes() {
    let Some(sdk) = Sdk::compile() else { return };
    let cluster = Cluster::shared();
    let (ann, bob) = (unique("ann"), unique("bob"));
    let bobs = Talker::start(&cluster, 1, &bob, "phone", &ann);
    bobs.sees("end-to-end encrypted");
    let sending = |line: &Value| line["sending"].as_str().map(|body| (body.to_owned(), line["key"].clone()));

    let mut anns = sdk.start(&cluster, &ann, "browser", &bob, true);
    anns.does(&json!({"say": "only once"}));
    let first = anns.tells("the message is sealed", sending);
    anns.ends();
    let again = sdk.start(&cluster, &ann, "browser", &bob, false);
    assert_eq!(again.tells("the message is sent", sending), first);
    bobs.sees_at_the_end(": only once");
    let sent = again.tells("it is in", |line| line["sent"]["text"].as_str().map(str::to_owned));
    assert_eq!(sent, "only once");
}
