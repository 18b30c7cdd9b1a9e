//! Tests of the buffers of streamed replies.

use super::*;
use messenger_proto::ids::ThreadId;
use messenger_proto::streams::{Readers, StreamState};

const POSITION: Position = Position { shard: ShardId(0), term: Term(1), applied: LogIndex(1) };

/// The result of a query for an open stream that has stored this text.
fn stored(access: StreamAccess, content: &str, at: Instant) -> Authorized {
    let query = StreamQuery { id: MessageId(1), thread: ThreadId([1; 16]), user: "bot".parse().ok(), access };
    let stored = StoredStream {
        status: StreamStatus { state: StreamState::Open, offset: offset_of(content) },
        content: content.to_owned(),
        checkpoint_in_ms: None,
        age_ms: 60_000,
        timeout_s: 60,
        is_frozen: false,
        readers: Readers::default(),
    };
    Authorized { query, stored, position: POSITION, at }
}

fn text_at(offset: Option<u32>, text: &str) -> Append {
    Append { device: "key".parse().unwrap(), offset, text: text.to_owned(), nonce: rand::random(), is_withheld: false }
}

fn append(node: &mut LiveStreams, checkpoint: &str, append: &Append) -> (StreamOutcome, Option<Chunk>) {
    let now = Instant::now();
    node.append(&Arc::new(stored(StreamAccess::Append, checkpoint, now)), append, now).unwrap()
}

fn read(node: &mut LiveStreams, access: StreamAccess, checkpoint: &str) -> String {
    node.read(&stored(access, checkpoint, Instant::now()), Instant::now()).content
}

#[test]
fn a_thousand_chunks_cause_at_most_six_checkpoints_at_any_pace() {
    for (pause_ms, expected) in [(0, 0), (10, 2), (50, 4), (1_000, 6), (59_000, 6), (599_000, 6)] {
        let (mut node, mut now) = (LiveStreams::default(), Instant::now());
        let (mut checkpoints, mut written_at, mut offset) = (0, now, 0);
        for chunk in 0..1_000 {
            now += Duration::from_millis(pause_ms);
            let mut authorized = stored(StreamAccess::Append, &"x".repeat(offset), now);
            let elapsed = u64::try_from((now - written_at).as_millis()).unwrap();
            authorized.stored.checkpoint_in_ms =
                CHECKPOINT_INTERVALS_MS.get(checkpoints).map(|interval| interval.saturating_sub(elapsed));
            let (outcome, _) = node.append(&Arc::new(authorized), &text_at(Some(chunk), "x"), now).unwrap();
            assert!(outcome.accepted, "the buffer outlasts a pause of {pause_ms} ms");
            if outcome.is_checkpoint_due {
                (checkpoints, written_at, offset) = (checkpoints + 1, now, outcome.status.offset as usize);
            }
        }
        assert_eq!(checkpoints, expected, "with pauses of {pause_ms} ms");
    }
}

#[test]
fn a_checkpoint_is_assigned_to_one_append_until_it_is_overdue() {
    let (mut node, start) = (LiveStreams::default(), Instant::now());
    let mut authorized = stored(StreamAccess::Append, "", start);
    authorized.stored.checkpoint_in_ms = Some(0);
    let authorized = Arc::new(authorized);
    let is_due = |now| node.append(&authorized, &text_at(None, "x"), now).unwrap().0.is_checkpoint_due;
    assert_eq!([start, start, start + CHECKPOINT_RETRY].map(is_due), [true, false, true]);
}

#[test]
fn streams_that_start_together_store_their_first_checkpoints_at_different_times() {
    let due_at = |age_ms: u64, is_withheld: bool| {
        let (mut node, now) = (LiveStreams::default(), Instant::now());
        let is_due = |id: &u128| {
            let mut authorized = stored(StreamAccess::Append, "", now);
            authorized.query.id = MessageId(*id);
            (authorized.stored.age_ms, authorized.stored.checkpoint_in_ms) = (age_ms, Some(0));
            let chunk = Append { is_withheld, ..text_at(None, "x") };
            node.append(&Arc::new(authorized), &chunk, now).unwrap().0.is_checkpoint_due
        };
        (0..200).filter(is_due).count()
    };
    assert!((50..150).contains(&due_at(1_500, false)));
    assert_eq!([due_at(2_000, false), due_at(1_000, true)], [200, 200]);
}

#[test]
fn a_repeated_append_publishes_only_its_new_text() {
    let (mut node, unplaced) = (LiveStreams::default(), text_at(None, "!"));
    let published = [&text_at(Some(0), "ab"), &text_at(Some(0), "ab"), &text_at(Some(1), "bé"), &unplaced, &unplaced]
        .map(|text| append(&mut node, "", text).1.map(|chunk| (chunk.offset, chunk.text)));
    assert_eq!(published, [Some((0, "ab".into())), None, Some((2, "é".into())), Some((4, "!".into())), None]);
    assert_eq!(read(&mut node, StreamAccess::Read, "ab"), "abé!");
}

#[test]
fn a_new_leader_continues_from_its_copy_or_else_from_the_checkpoint() {
    let mut leader = LiveStreams::default();
    let chunks = ["a", "b", "c", "d"].map(|text| append(&mut leader, "", &text_at(None, text)).1.unwrap());
    for (received, checkpoint, continues_at) in
        [(&[0, 1, 1, 2, 3][..], "", 4), (&[], "a", 1), (&[0, 2, 3], "a", 1), (&[0, 2, 3], "ab", 4), (&[0], "abc", 3)]
    {
        let mut follower = LiveStreams::default();
        for index in received {
            follower.follow(&chunks[*index], Instant::now());
        }
        let (outcome, _) = append(&mut follower, checkpoint, &text_at(Some(4), ""));
        assert_eq!((outcome.status.offset, outcome.accepted), (continues_at, continues_at == 4), "{received:?}");
        append(&mut follower, checkpoint, &text_at(Some(continues_at), &"abcde"[continues_at as usize..]));
        assert_eq!(read(&mut follower, StreamAccess::Read, checkpoint), "abcde");
    }
}

#[test]
fn withheld_text_is_returned_only_for_the_senders_writes_on_every_replica() {
    let (mut leader, mut follower) = (LiveStreams::default(), LiveStreams::default());
    let chunk = append(&mut leader, "a", &Append { is_withheld: true, ..text_at(None, "b") }).1.unwrap();
    assert!(chunk.is_withheld);
    follower.follow(&chunk, Instant::now());
    for node in [&mut leader, &mut follower] {
        assert_eq!([StreamAccess::Read, StreamAccess::Write].map(|access| read(node, access, "a")), ["a", "ab"]);
    }
}

#[test]
fn a_result_is_reused_only_for_the_same_caller_and_log_position() {
    let (mut node, now) = (LiveStreams::default(), Instant::now());
    let authorized = Arc::new(stored(StreamAccess::Append, "", now));
    node.append(&authorized, &text_at(None, "a"), now).unwrap();
    let (query, other) = (&authorized.query, &StreamQuery { user: "eve".parse().ok(), ..authorized.query.clone() });
    assert!(node.reusable(query, POSITION, now).is_some());
    assert!(node.reusable(other, POSITION, now).is_none());
    assert!(node.reusable(query, Position { applied: LogIndex(2), ..POSITION }, now).is_none());
    assert!(node.reusable(query, POSITION, now + REUSED_FOR).is_none());
}

#[test]
fn a_stream_and_all_buffers_are_bounded() {
    let (mut node, now) = (LiveStreams::default(), Instant::now());
    let chunk = append(&mut node, "", &text_at(None, &"x".repeat(CIPHERTEXT_MAX))).1.unwrap();
    let refusal = node.append(&Arc::new(stored(StreamAccess::Append, "", now)), &text_at(None, "x"), now).unwrap_err();
    assert_eq!(refusal.code, ErrorCode::CiphertextTooLarge);
    for id in 2..1_100 {
        node.follow(&Chunk { id: MessageId(id), ..chunk.clone() }, now);
    }
    assert!(node.bytes <= BYTES_MAX && !node.entries.contains(&MessageId(1)));
    node.follow(&chunk, now + KEPT_FOR * 2);
    assert_eq!((node.entries.len(), node.bytes), (1, ENTRY_BYTES + CIPHERTEXT_MAX));
}
