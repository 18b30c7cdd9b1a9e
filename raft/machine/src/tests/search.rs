//! Tests of the search for users.

use super::*;
use messenger_proto::limits::SEARCHED_NAMES_MAX;
use messenger_proto::profile::{Name, NameChange, NamePlace, NameWord, SearchUsers, SearchUsersAnswer, UpdateProfile};

fn word(text: &str) -> NameWord {
    NameWord::new(text).unwrap()
}

pub(super) fn called(who: &str, words: &[&str]) -> Op {
    let name = Name { text: words.join(" "), words: words.iter().map(|text| word(text)).collect(), parts: vec![] };
    Op::UpdateProfile(UpdateProfile {
        user: user(who),
        display_name: Some(NameChange { to: Some(Box::new(name)) }),
        first_name: None,
        last_name: None,
        picture: None,
        status_message: None,
        metadata: None,
    })
}

fn search(shard: &Shard, words: &[&str], after: Option<NamePlace>, limit: u32) -> SearchUsersAnswer {
    let words = words.iter().map(|text| word(text)).collect();
    match shard.ask(&Query::SearchUsers(SearchUsers { words, viewer: user("asker"), after, limit })).unwrap() {
        Answer::SearchUsers(answer) => answer,
        other => panic!("{other:?}"),
    }
}

fn names(answer: &SearchUsersAnswer) -> Vec<&str> {
    answer.found.iter().map(|place| place.user.as_str()).collect()
}

#[test]
fn a_user_is_found_once_by_its_first_word_that_matches() {
    let mut shard = Shard::seventh();
    for (who, words) in [("u1", vec!["anna", "annabel"]), ("u2", vec!["ann", "smith"]), ("u3", vec!["bob", "annie"])] {
        shard.run(called(who, &words)).unwrap();
    }
    let all = search(&shard, &["ann"], None, 9);
    assert_eq!((names(&all), &all.searched_to), (vec!["u2", "u1", "u3"], &None));
    assert_eq!(names(&search(&shard, &["ann", "b"], None, 9)), ["u3"], "each word begins one");
    assert_eq!(names(&search(&shard, &["annab"], None, 9)), ["u1"]);
    let first = search(&shard, &["ann"], None, 2);
    assert_eq!(names(&first), ["u2", "u1"]);
    let rest = search(&shard, &["ann"], first.searched_to, 2);
    assert_eq!((names(&rest), &rest.searched_to), (vec!["u3"], &None));
}

#[test]
fn a_search_looks_at_so_many_names_and_no_more() {
    let mut shard = Shard::seventh();
    for n in 0..=SEARCHED_NAMES_MAX {
        shard
            .run(called(&format!("u{n:04}"), &["ann", if n == SEARCHED_NAMES_MAX { "smith" } else { "jones" }]))
            .unwrap();
    }
    let first = search(&shard, &["ann", "smith"], None, 9);
    assert!(first.found.is_empty() && first.searched_to.is_some(), "it got as far as it may: {first:?}");
    let rest = search(&shard, &["ann", "smith"], first.searched_to, 9);
    assert_eq!((names(&rest), &rest.searched_to), (vec!["u1000"], &None));
}
