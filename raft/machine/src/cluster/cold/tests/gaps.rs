//! Tests of recorded gaps.

use super::isolation::{page_of, resume_at, scattered, without};
use super::*;
use messenger_proto::cold::{OpenGap, UpdateGap};

fn update(opens: Option<OpenGap>) -> UpdateGap {
    UpdateGap { thread: GROUP, user: user("bob"), device: device("phone"), rewinds: false, opens }
}

#[test]
fn a_device_receives_the_messages_of_its_gap_once_they_are_available() {
    let mut cold = scattered(4).0;
    let fill = || page_of(HistoryRange::ChangedAfter(SeqBound { seq: Seq(3) }));
    assert!(without(&cold, 4, fill()).is_err(), "nothing is omitted unless the gap is recorded");
    let before = without(&cold, 4, resume_at(None)).unwrap().threads[0].position;
    let mut rest = without(&cold, 4, resume_at(Some(before))).unwrap();
    cold.once(rest.gaps.remove(0)).unwrap();
    let page = without(&cold, 4, fill()).unwrap();
    assert!(page.next.is_none() && page.messages.iter().any(|message| message.seq == Seq(5)));
    cold.once(ack("bob", 6, Some(rest.threads[0].position))).unwrap();

    let resume = |cold: &ColdShard, lost| {
        let answer = without(cold, lost, resume_at(None)).unwrap();
        (answer.threads[0].events.iter().find_map(|event| event.seq), answer.gaps)
    };
    assert_eq!(resume(&cold, 4), (None, vec![update(None)]), "the gap is reported as open");
    let (first, mut updates) = resume(&cold, 0);
    assert_eq!(first, Some(Seq(4)));
    cold.once(updates.remove(0)).unwrap();
    assert_eq!(resume(&cold, 0), (Some(Seq(4)), Vec::new()), "the replay survives a lost connection");
}

#[test]
fn filling_a_backlog_records_each_unavailable_block_and_any_recovery_rewinds() {
    let mut cold = scattered(4).0;
    let backlog = crate::cold::gaps::for_backlog(&cold.tables, GROUP, Position::default()).unwrap();
    cold.once(update(backlog)).unwrap();
    assert!(without(&cold, 0, resume_at(None)).unwrap().gaps.is_empty());
    for (lost, rewinds) in [(3, false), (5, true)] {
        let mut page = without(&cold, lost, page_of(HistoryRange::ChangedAfter(SeqBound { seq: Seq(0) }))).unwrap();
        assert_eq!(page.next, None);
        cold.once(page.gaps.remove(0)).unwrap();
        assert_eq!(without(&cold, 3, resume_at(None)).unwrap().gaps[0].rewinds, rewinds);
    }
}
