//! One employee's time at a company, as scheduled synchronizations follow it.

use super::{count_accounts, group, group_dn, login, person, person_dn, read, user_group};
use crate::moderation::administration::with_role;
use crate::organization::dismissal::Dismissal;
use jiff::Timestamp;
use messenger_proto::webhook::registry_slot;
use messenger_tests::accounts::{PASSWORD, device_of};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text};
use messenger_tests::readable::shard_of;
use messenger_tests::servers::directory::Directory;
use messenger_tests::wait::eventually;
use serde_json::json;

const SIZE: Size = Size { nodes: 3, shards: 3 };
const COLLEAGUES: usize = 24;

/// Attaches a new private channel to a group of the directory, and returns the channel's path.
async fn attach_channel(admin: &Device, name: &str) -> String {
    let group = text(&eventually("the group is synchronized", || user_group(admin, name)).await, "id");
    let channel = json!({ "type": "CHANNEL", "title": name, "visibility": "private" });
    let channel = text(&admin.post("/v1/threads", &[], &channel).await.expect(201), "id");
    let _ = admin.put(&format!("/v1/admin/user-groups/{group}/channels/{channel}"), &json!({})).await.expect(200);
    format!("/v1/threads/{channel}")
}

async fn wait_for_membership(device: &Device, channel: &str, is_member: bool) {
    eventually("the channel follows the group", async || {
        let status = device.get(channel).await.status;
        (if is_member { status == 200 } else { status == 403 || status == 404 }).then_some(())
    })
    .await;
}

/// Hires more people than a run creates in five seconds, and kills the node that executes it. Returns that node.
async fn kill_during_a_run(cluster: &Cluster, directory: &Directory, admin: &Device) -> u16 {
    cluster.wait_for_each_preferred_leader();
    let runner = cluster.leader_of(1, shard_of(registry_slot(), SIZE.shards)).expect("the shard has a leader");
    let admin = admin.at(cluster.client_addr(runner % SIZE.nodes + 1));
    let before = count_accounts(&admin, "deactivated=false").await.expect("the cluster is healthy");
    directory.change(&(0..COLLEAGUES).map(|number| person(&format!("colleague{number}"))).collect::<String>());
    let count = || count_accounts(&admin, "deactivated=false");
    eventually("the run has started", async || count().await.filter(|count| *count > before)).await;
    cluster.kill(runner);
    let killed_at = Timestamp::now();
    eventually("another node creates the rest", async || count().await.filter(|count| *count == before + COLLEAGUES))
        .await;
    let page = eventually("the accounts are listed", || read(&admin, "/v1/admin/users?directory=ldap&limit=100")).await;
    let created_at = |user| text(user, "created_at").parse::<Timestamp>().expect("a time");
    let newest = page["users"].as_array().expect("a list").iter().map(created_at).max();
    assert!(newest > Some(killed_at), "the run had finished before its node was killed");
    runner
}

#[tokio::test]
async fn an_employee_is_followed_from_hiring_to_dismissal() {
    let Some(directory) = Directory::slapd() else { return };
    let (bob, cid) = (person_dn("bob"), person_dn("cid"));
    let support = [group("support", &[group_dn("helpdesk")]), group("helpdesk", &[cid.clone(), group_dn("support")])];
    directory.change(&[person("bob"), person("cid"), group("design", &[person_dn("bob")]), support.concat()].concat());
    let cluster = Cluster::start(SIZE);
    let admin = with_role(&cluster, "admin").await;
    cluster.use_ldap(&directory.settings(&json!({ "sync_interval_seconds": 1, "changes_per_second": 4 })));
    cluster.wait_for_each_preferred_leader();
    let (design, support) = (attach_channel(&admin, "design").await, attach_channel(&admin, "support").await);

    directory.change(&person("ann"));
    directory.replace(&group_dn("design"), "member", &[&bob, &person_dn("ann").to_uppercase()]);
    let ann = device_of(&cluster, 2, &login(&cluster, "ann", PASSWORD).await.expect(200));
    wait_for_membership(&ann, &design, true).await;
    wait_for_membership(&ann, &support, false).await;

    directory.change(&format!("dn: {}\nchangetype: modrdn\nnewrdn: uid=ann.park\ndeleteoldrdn: 1\n", person_dn("ann")));
    let renamed = person_dn("ann.park");
    directory.replace(&renamed, "cn", &["Ann Park"]);
    directory.replace(&renamed, "mail", &["park@example.test"]);
    eventually("the account is renamed", async || {
        let view = read(&admin, &format!("/v1/admin/users/{}", ann.user)).await?.to_string();
        ["\"ann.park\"", "Ann Park", "park@example.test"].iter().all(|name| view.contains(name)).then_some(())
    })
    .await;
    assert_eq!(login(&cluster, "ann.park", PASSWORD).await.expect(200)["user"]["user_id"], ann.user);
    login(&cluster, "ann", PASSWORD).await.expect_problem(401, "wrong_credentials");

    // She reaches `support` only through `helpdesk`, and the two groups contain each other.
    directory.replace(&group_dn("design"), "member", &[&bob]);
    directory.replace(&group_dn("helpdesk"), "member", &[&cid, &renamed, &group_dn("support")]);
    wait_for_membership(&ann, &support, true).await;
    wait_for_membership(&ann, &design, false).await;

    let killed = kill_during_a_run(&cluster, &directory, &admin).await;
    cluster.restart(killed);
    cluster.wait_for_each_preferred_leader();
    let report = eventually("a run finds nothing to change", async || {
        let report = read(&admin, "/v1/admin/ldap").await?["last_run"].clone();
        (report["unchanged_users"] == COLLEAGUES + 3).then_some(report)
    })
    .await;
    assert_eq!((&report["outcome"], &report["changes"]), (&json!("succeeded"), &json!([])));
    assert_eq!(count_accounts(&admin, "deactivated=false").await, Some(COLLEAGUES + 3), "no account is duplicated");

    let mut socket = ann.connect().await;
    directory.delete(&renamed);
    eventually("a run deactivates her", async || count_accounts(&admin, "deactivated=true").await.filter(|n| *n > 0))
        .await;
    let dismissal = Dismissal::now();
    assert_eq!(socket.closed_within(dismissal.remaining()).await, Some(4401));
    for node in cluster.nodes() {
        dismissal.assert_rejected(&ann.at(cluster.client_addr(node))).await;
    }
    login(&cluster, "ann.park", PASSWORD).await.expect_problem(401, "wrong_credentials");
    assert_eq!(count_accounts(&admin, "deactivated=true").await, Some(1));
}
