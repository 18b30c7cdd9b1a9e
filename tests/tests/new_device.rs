//! Tests of a new device that gets its person's messages: from another device, and from the backup.

use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::unique;
use messenger_tests::talker::Talker;
use messenger_tests::wait;

/// What follows a text in the lines that a chat has shown.
fn after(talker: &Talker, text: &str) -> String {
    let found = || talker.shown().iter().find_map(|line| line.split_once(text).map(|(_, rest)| rest.trim().to_owned()));
    wait::until(&format!("{} shows {text:?}", talker.device), wait::PATIENCE, found)
}

/// The recovery key, which has a line of its own.
fn recovery_key(talker: &Talker) -> String {
    let is_key = |line: &String| {
        let groups: Vec<_> = line.trim().split('-').collect();
        groups.len() == 7 && groups.iter().all(|group| group.len() == 4)
    };
    let found = || talker.shown().iter().find(|line| is_key(line)).map(|line| line.trim().to_owned());
    wait::until("the recovery key is shown", wait::PATIENCE, found)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_device_reads_what_was_said_before_it_came() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 4 });
    let (ann, ben) = (unique("ann"), unique("ben"));
    let mut phone = Talker::start(&cluster, 1, &ann, "phone", &ben);
    let mut his = Talker::start(&cluster, 2, &ben, "phone", &ann);
    phone.types("the first thing");
    his.sees_at_the_end(": the first thing");
    his.types("the answer");
    phone.sees_at_the_end(": the answer");

    let mut laptop = Talker::start(&cluster, 3, &ann, "laptop", &ben);
    laptop.sees("end-to-end encrypted");
    // The one with the messages gives them, whichever asks first.
    phone.types("/link");
    phone.sees("looking for your other device");
    laptop.types("/link");
    let code = after(&laptop, "enter this code on your other device: /link ");
    phone.sees("enter it here: /link CODE");
    phone.types(&format!("/link {code}"));
    laptop.sees("restored 2 messages from the backup");
    laptop.types("/history");
    laptop.sees_at_the_end(": the first thing");
    laptop.sees_at_the_end(": the answer");

    // What is said from now on is in the backup, too, which a third device opens by the key.
    phone.types("something later");
    his.sees_at_the_end(": something later");
    phone.types("/backup");
    let key = recovery_key(&phone);
    let mut tablet = Talker::start(&cluster, 1, &ann, "tablet", &ben);
    tablet.sees("end-to-end encrypted");
    tablet.types("/restore 0000-0000-0000-0000-0000-0000-0000");
    tablet.sees("invalid recovery key");
    wait::until("the last message is in the backup", wait::PATIENCE, || {
        tablet.types(&format!("/restore {key}"));
        std::thread::sleep(wait::PAUSE * 20);
        tablet.types("/history");
        tablet.shown().iter().any(|line| line.ends_with(": something later")).then_some(())
    });
    tablet.sees_at_the_end(": the first thing");
    [&mut phone, &mut laptop, &mut tablet, &mut his].into_iter().for_each(Talker::leave);
}
