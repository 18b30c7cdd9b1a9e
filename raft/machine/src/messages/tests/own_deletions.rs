//! Tests of deleting messages for oneself.

use crate::engine::tests::*;
use messenger_proto::own_deletions::DeleteForUser;
use messenger_proto::version::Versions;

#[test]
fn a_member_who_returns_keeps_the_number_of_own_deletions_from_version_12() {
    for (version, expected) in [(Versions::SPOKEN.oldest, 0), (Versions::SPOKEN.newest, 1)] {
        let mut shard = Shard { version, ..Shard::with_group(&["ann", "bob"]) };
        let sent = shard.send(GROUP, "ann", 1);
        shard.run(DeleteForUser { thread: GROUP, user: user("bob"), messages: vec![sent.id] }.into()).unwrap();
        shard.run(remove("ann", "bob")).unwrap();
        shard.run(add("ann", &["bob"])).unwrap();
        assert_eq!(shard.thread(GROUP, "bob").unwrap().settings.unwrap_or_default().deleted_for_me, expected);
    }
}
