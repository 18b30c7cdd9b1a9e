//! Tests of a new device that gets its person's messages: from another device, and from the backup.

use messenger_tests::cluster::Cluster;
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

/// Starts a link on two devices, and returns the code that the receiving one displays.
fn start_link(giver: &mut Talker, receiver: &mut Talker) -> String {
    giver.types("/link");
    giver.sees("looking for your other device");
    receiver.types("/link");
    let code = after(receiver, "enter this code on your other device: /link ");
    giver.sees("enter it here: /link CODE");
    code
}

/// Enters the code with a wrong receipt, so that the receiving device asks for confirmation.
fn enter_code(giver: &mut Talker, receiver: &mut Talker) {
    let code = start_link(giver, receiver);
    giver.types(&format!("/link {code}0"));
    giver.sees("the code matches; if your other device asks, confirm this there");
    receiver.sees("did your other device report that the code matches?");
}

/// Runs `/verify`, and returns the safety number, which has two rows.
fn safety_number(talker: &mut Talker) -> String {
    let known = talker.shown().len();
    talker.types("/verify");
    wait::until("the safety number is shown", wait::PATIENCE, || {
        let shown = talker.shown().into_iter().skip(known);
        let rows: Vec<_> = shown.skip_while(|line| !line.contains("sees the same number")).skip(1).take(2).collect();
        (rows.len() == 2).then(|| rows.concat())
    })
}

/// Starts the phones of two users, which exchange a message.
fn phones(cluster: &Cluster, ann: &str, ben: &str) -> (Talker, Talker) {
    let (mut hers, mut his) =
        (Talker::start(cluster, 1, ann, "phone", ben), Talker::start(cluster, 2, ben, "phone", ann));
    hers.types("hello");
    his.sees_at_the_end(": hello");
    his.types("hi");
    hers.sees_at_the_end(": hi");
    (hers, his)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_device_reads_what_was_said_before_it_came() {
    let cluster = Cluster::shared();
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
    let code = start_link(&mut phone, &mut laptop);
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

#[test]
fn a_declined_link_transfers_nothing() {
    let cluster = Cluster::shared();
    let (ann, ben) = (unique("ann"), unique("ben"));
    let (mut phone, _his) = phones(&cluster, &ann, &ben);
    let mut laptop = Talker::start(&cluster, 3, &ann, "laptop", &ben);
    enter_code(&mut phone, &mut laptop);
    laptop.types("/link no");
    laptop.sees("the link was canceled");
    laptop.types("/link yes");
    laptop.sees("no link is waiting for confirmation");
    laptop.types("/backup");
    laptop.sees("a backup already exists");
    laptop.leave();
    assert!(!laptop.shown().concat().contains("restored"), "{:#?}", laptop.shown());
}

#[test]
fn linking_ends_the_warnings_and_restores_the_safety_number_until_the_account_key_is_reset() {
    let cluster = Cluster::shared();
    let (ann, ben) = (unique("ann"), unique("ben"));
    let (mut phone, mut his) = phones(&cluster, &ann, &ben);
    let verified = safety_number(&mut his);

    let mut laptop = Talker::start(&cluster, 3, &ann, "laptop", &ben);
    laptop.sees("this device is not signed by your account key");
    phone.sees("warning: your device laptop is not verified");
    assert_ne!(safety_number(&mut his), verified);
    his.sees("has a new device, laptop, that is not signed");
    his.sees(&format!("1 of {ann}'s devices is not signed by an account key"));

    enter_code(&mut phone, &mut laptop);
    laptop.types("/link yes");
    laptop.sees("this device is now signed by your account key");
    phone.sees("your device laptop is now signed by your account key");
    assert_eq!(safety_number(&mut his), verified);
    his.sees("device laptop is now signed by their account key");

    // The first command only explains, even with the confirmation.
    phone.types("/reset-key yes");
    phone.sees("to continue, type /reset-key yes");
    assert_eq!(safety_number(&mut his), verified);
    phone.types("/reset-key yes");
    phone.sees("your account key was replaced");
    assert_ne!(safety_number(&mut his), verified);
    his.sees("has new keys");
}

#[test]
fn an_unsigned_device_that_gives_the_recovery_key_receives_the_account_key() {
    let cluster = Cluster::shared();
    let (ann, ben) = (unique("ann"), unique("ben"));
    Talker::start(&cluster, 1, &ann, "phone", &ben).end_input();
    let mut phone = Talker::start(&cluster, 1, &ann, "phone", &ben);
    // Both have no messages, so the device with the greater id gives the key.
    let mut tablet = Talker::start(&cluster, 3, &ann, "tablet", &ben);
    tablet.sees("this device is not signed by your account key");
    phone.sees("warning: your device tablet is not verified");
    enter_code(&mut tablet, &mut phone);
    phone.types("/link yes");
    tablet.sees("this device is now signed by your account key");
    phone.sees("your device tablet is now signed by your account key");
}

#[test]
fn a_group_whose_admin_started_over_is_continued_and_each_group_points_to_the_other() {
    let cluster = Cluster::shared();
    let (ann, ben) = (unique("ann"), unique("ben"));
    let mut phone = Talker::start_in(&cluster, 1, &ann, "phone", &["--group", "Plans", "--with", &ben]);
    phone.types("/continue");
    phone.sees("/continue applies only to a signed group that no admin can manage");
    phone.end_input();

    let mut laptop = Talker::start_in(&cluster, 1, &ann, "laptop", &["--group", "Plans"]);
    laptop.sees("this device is not signed by your account key");
    laptop.types("/reset-key");
    laptop.types("/reset-key yes");
    laptop.sees("you can type /continue");
    laptop.types("/continue");
    let later = after(&laptop, "open it with --thread ");
    laptop.leave();

    let mut laptop = Talker::start_in(&cluster, 1, &ann, "laptop", &["--thread", &later]);
    let earlier = after(&laptop, "read its messages with --thread ");
    laptop.leave();
    let laptop = Talker::start_in(&cluster, 1, &ann, "laptop", &["--thread", &earlier]);
    assert_eq!(after(&laptop, "open it with --thread "), later);
}
