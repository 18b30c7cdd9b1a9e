//! Tests of channels that announce only their number of members.

use super::channels::{change, join, members, world};
use crate::engine::tests::*;
use crate::integrations::tests::webhooks::{deliveries, lookup, register, webhook};
use messenger_proto::channel::ChannelVisibility::Public;
use messenger_proto::channel::{ChannelChange, MembersQuery};
use messenger_proto::event::ThreadEventBody;
use messenger_proto::feature::Feature;
use messenger_proto::model::Role;
use messenger_proto::thread_policy::SetRole;
use messenger_proto::webhook::{EventType, WebhookId};

fn channel(others: &[&str]) -> Shard {
    Shard { version: Feature::LargeChannels.version(), ..world(Public, others).threads }
}

fn hide(actor: &str) -> Op {
    change(actor, false, ChannelChange { hides_members: Some(true), ..ChannelChange::default() })
}

fn appoint(name: &str) -> Op {
    SetRole { thread: GROUP, actor: user("ann"), user: user(name), role: Role::Admin }.into()
}

/// The joins and departures that a new device receives. A quiet one is its number of members.
fn replayed(shard: &Shard, viewer: &str) -> Vec<String> {
    let events = shard.resume_one(GROUP, viewer, None, None).events;
    let describe = |body: &ThreadEventBody| match body {
        ThreadEventBody::ParticipantAdded(added) => Some(format!("+{}", added.participant.user)),
        ThreadEventBody::ParticipantRemoved(removed) => Some(format!("-{}", removed.user)),
        _ => None,
    };
    events.iter().filter_map(|it| it.body.quiet_count().map(|count| count.to_string()).or(describe(&it.body))).collect()
}

#[test]
fn a_new_device_receives_one_count_for_the_joins_of_a_large_channel() {
    let mut shard = channel(&[]);
    shard.run(join("bob")).unwrap();
    assert_eq!(replayed(&shard, "ann"), ["+bob"]);
    for number in 0..300 {
        shard.run(join(&format!("u{number}"))).unwrap();
    }
    let updated_at = shard.thread(GROUP, "ann").unwrap().updated_at;
    shard.run(remove("u0", "u0")).unwrap();
    assert_eq!(shard.thread(GROUP, "ann").unwrap().updated_at, updated_at);
    assert_eq!(replayed(&shard, "ann"), ["301"]);
    assert_eq!(replayed(&shard, "bob"), ["+bob", "301"]);
    assert_eq!(replayed(&shard, "u0"), ["+u0", "301", "-u0"]);

    shard.run(appoint("bob")).unwrap();
    shard.run(remove("bob", "bob")).unwrap();
    assert_eq!(replayed(&shard, "ann"), ["300", "-bob"]);
}

#[test]
fn a_channel_that_hides_its_members_lists_only_the_admins_and_the_viewer() {
    let mut shard = channel(&["bob", "cy", "dee"]);
    assert_eq!(shard.refused(hide("bob")), ErrorCode::Forbidden);
    shard.run(hide("ann")).unwrap();
    shard.run(appoint("dee")).unwrap();
    let listed = |mut query: MembersQuery| {
        let mut names = Vec::new();
        loop {
            let page = lookup(&shard, query.clone());
            assert_eq!(page.members, 4);
            names.extend(page.participants.iter().map(|member| member.user.to_string()));
            query.after = page.next;
            if query.after.is_none() {
                return names;
            }
        }
    };
    let replay = shard.resume_one(GROUP, "cy", None, None).events;
    let ThreadEventBody::Created(created) = &replay[0].body else { panic!("{replay:?}") };
    assert!(created.thread.participants.iter().all(|member| member.user != user("bob")));
    let of_guest =
        lookup(&shard, messenger_proto::guests::ThreadPeopleQuery { viewer: user("cy"), threads: vec![GROUP] });
    assert_eq!(of_guest.users, users(&["ann", "dee"]));
    assert_eq!(listed(members("ann", 1)), ["ann", "dee", "bob", "cy"]);
    for limit in [1, 2, 9] {
        assert_eq!(listed(members("cy", limit)), ["ann", "dee", "cy"]);
    }
    assert_eq!(listed(MembersQuery { role: Some(Role::Member), ..members("cy", 9) }), ["cy"]);
    assert_eq!(listed(MembersQuery { users: users(&["bob", "cy", "dee"]), ..members("cy", 9) }), ["dee", "cy"]);
}

#[test]
fn a_hidden_member_is_named_only_to_the_webhooks_of_admins_and_to_that_member() {
    let mut shard = channel(&["bob"]);
    shard.run(hide("ann")).unwrap();
    let hooks = [(1, None), (2, Some("ann")), (3, Some("cy")), (4, Some("bob"))];
    for (id, owner) in hooks {
        shard.run(register(webhook(WebhookId(id), owner))).unwrap();
    }
    shard.run(join("cy")).unwrap();
    shard.run(remove("cy", "cy")).unwrap();
    let received = hooks.map(|(id, _)| -> Vec<EventType> {
        deliveries(&shard, WebhookId(id), None).iter().map(|delivery| delivery.event.kind).collect()
    });
    let both = vec![EventType::MemberAdded, EventType::MemberRemoved];
    assert_eq!(received, [both.clone(), both.clone(), both, Vec::new()]);
    assert_eq!(replayed(&shard, "bob"), ["2"]);
}
