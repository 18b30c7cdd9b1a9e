//! Tests of the backend's authority, and of sharing a group's history.

use super::fixtures::*;
use crate::engine::tests::*;
use messenger_proto::backend::{BackendThreadsQuery, ManageUser, ProfileField};
use messenger_proto::profile::UpdateProfile;

fn add_with_history(actor: &str, name: &str) -> Op {
    let Op::AddParticipants(op) = add(actor, &[name]) else { unreachable!() };
    AddParticipants { shares_history: true, ..op }.into()
}

#[test]
fn a_backend_reads_and_manages_a_thread_without_being_a_member() {
    let mut shard = with_group();
    let sent = message(shard.run(text(GROUP, "a:ann", 1)));
    assert_eq!(shard.history(GROUP, BACKEND).unwrap()[0].id, sent.id);
    for op in [add(BACKEND, &["a:eve"]), remove(BACKEND, "a:bob"), title(BACKEND, Some("New"))] {
        shard.run(op).unwrap();
    }
    let thread = shard.thread(GROUP, BACKEND).unwrap();
    assert_eq!((roles(&thread), thread.title.as_deref()), (vec![("ann", "admin"), ("eve", "member")], Some("New")));
    assert_eq!(shard.refused(text(GROUP, BACKEND, 1)), ErrorCode::NotAMember);
}

#[test]
fn a_backends_thread_is_created_once_and_no_member_inherits_its_admin_role() {
    let mut shard = shard();
    let reply = shard.run(managed(GROUP, &["a:doc", "a:pat"], &["a:doc"])).unwrap();
    assert_eq!((roles(thread_of(&reply).0), thread_of(&reply).1), (vec![("doc", "admin"), ("pat", "member")], true));
    shard.run(remove("a:doc", "a:doc")).unwrap();
    let reply = shard.run(managed(GROUP, &["a:other"], &[])).unwrap();
    assert_eq!((roles(thread_of(&reply).0), thread_of(&reply).1), (vec![("pat", "member")], false));
}

#[test]
fn a_backend_pages_through_only_its_tenants_threads() {
    let mut shard = shard();
    for number in 1..=5 {
        shard.now += 1;
        shard.run(managed(ThreadId([number; 16]), &["a:pat"], &[])).unwrap();
    }
    shard.run(create(GROUP, ThreadKind::Group, "b:ann", &["b:bob"])).unwrap();
    shard.run(create(PAIR, ThreadKind::Group, "ann", &["bob"])).unwrap();
    let list = |viewer: &str, by_activity, active_since| {
        let (mut found, mut after) = (Vec::new(), None);
        loop {
            let (viewer, among, filter, active_before) = (user(viewer), None, None, None);
            let query = BackendThreadsQuery {
                viewer,
                among,
                filter,
                active_since,
                active_before,
                by_activity,
                after,
                limit: 2,
            };
            let Answer::BackendThreads(page) = shard.ask(&query.into()).unwrap() else { unreachable!() };
            found.extend(page.threads.iter().map(|listed| listed.thread.id.0[0]));
            after = page.stopped_at;
            if after.is_none() {
                return found;
            }
        }
    };
    assert_eq!(list(BACKEND, true, None), [5, 4, 3, 2, 1]);
    assert_eq!(list(BACKEND, true, Some(Millis(shard.now - 1))), [5, 4]);
    let mut by_id = list(BACKEND, false, None);
    by_id.sort_unstable();
    assert_eq!(by_id, [1, 2, 3, 4, 5]);
    assert_eq!((list("b:ops!", false, None), list("ops!", false, None)), (vec![GROUP.0[0]], vec![PAIR.0[0]]));
}

#[test]
fn only_the_backend_changes_a_locked_field() {
    let mut shard = shard();
    let status = |to: &str| UpdateProfile {
        user: user("a:pat"),
        display_name: None,
        first_name: None,
        last_name: None,
        picture: None,
        status_message: Some(TextChange { to: Some(to.into()) }),
        metadata: None,
        status: None,
        if_match: None,
    };
    let manage =
        |to, locked| ManageUser { user: user("a:pat"), change: Some(Box::new(status(to))), role: None, locked };
    shard.run(manage("Patient", Some(vec![ProfileField::Status])).into()).unwrap();
    assert_eq!(shard.refused(status("Doctor").into()), ErrorCode::Forbidden);
    shard.run(status("Patient").into()).unwrap();
    shard.run(manage("Guest", None).into()).unwrap();
    assert_eq!(shard.refused(status("Patient").into()), ErrorCode::Forbidden);
    shard.run(manage("Guest", Some(Vec::new())).into()).unwrap();
    shard.run(status("Doctor").into()).unwrap();
}

#[test]
fn a_member_who_is_given_the_history_reads_it_without_being_its_recipient() {
    let mut shard = with_group();
    let old = message(shard.run(text(GROUP, "a:ann", 1)));
    shard.run(add("a:ann", &["a:late"])).unwrap();
    shard.run(add_with_history("a:ann", "a:next")).unwrap();
    assert_eq!(shard.history(GROUP, "a:late").unwrap(), []);
    assert_eq!(shard.history(GROUP, "a:next").unwrap()[0].id, old.id);
    assert_eq!(shard.recipients(old.id, "a:ann").unwrap().len(), 1);
    let role = messenger_proto::model::Role::Admin;
    let appoint =
        messenger_proto::thread_policy::SetRole { thread: GROUP, actor: user(BACKEND), user: user("a:late"), role };
    shard.run(appoint.into()).unwrap();
    assert_eq!(shard.refused(add_with_history("a:late", "a:accomplice")), ErrorCode::Forbidden);
}
