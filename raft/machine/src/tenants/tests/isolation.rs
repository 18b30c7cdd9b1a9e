//! Tests that a thread is unknown to other tenants.

use super::fixtures::*;
use crate::engine::tests::*;

#[test]
fn a_foreign_thread_or_message_gives_the_response_of_an_unknown_one() {
    let (mut owner, mut empty) = (with_group(), shard());
    let id = message(owner.run(text(GROUP, "a:ann", 1))).id;
    let events = owner.events.len();
    for name in ["b:ann", "ann", "b:ops!", "ops!"] {
        let ops = [
            text(GROUP, name, 2),
            title(name, Some("Mine")),
            add(name, &[name]),
            remove(name, name),
            read(name, id),
            react(name, id, "x", true),
            pin(name, id, true),
            DeleteMessage { id, actor: user(name), moderates: true, cluster_limits: None }.into(),
        ];
        for op in ops {
            let refusal = owner.run(op.clone()).unwrap_err();
            assert_eq!((refusal.code, &refusal), (ErrorCode::NotFound, &empty.run(op).unwrap_err()));
        }
        assert_eq!(owner.thread(GROUP, name), empty.thread(GROUP, name));
        assert_eq!(owner.history(GROUP, name), empty.history(GROUP, name));
        assert_eq!(owner.recipients(id, name), empty.recipients(id, name));
        assert_eq!(owner.resume_one(GROUP, name, None, None), empty.resume_one(GROUP, name, None, None));
    }
    assert_eq!(owner.events.len(), events);
    assert_eq!(owner.thread(GROUP, "a:eve").unwrap_err().code, ErrorCode::NotAMember);
}

#[test]
fn a_thread_has_members_of_only_one_tenant_and_no_backend() {
    let mut shard = with_group();
    for (name, code) in [("b:bob", ErrorCode::NotFound), ("bob", ErrorCode::NotFound), (BACKEND, ErrorCode::Forbidden)]
    {
        assert_eq!(shard.refused(add("a:ann", &[name])), code);
        assert_eq!(shard.refused(create(PAIR, ThreadKind::Group, "a:ann", &[name])), code);
    }
    assert_eq!(shard.refused(create(GROUP, ThreadKind::Group, "b:ann", &["b:bob"])), ErrorCode::Conflict);
}
