//! Property tests of the readers, with a fixed seed.

use super::*;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::json;

/// The same messages as a Slack export and as a Mattermost export. Each is `(milliseconds, text)`.
fn exports(messages: &[(u64, String)]) -> [Vec<u8>; 2] {
    let mut lines = vec![json!({"type": "version", "version": 1}).to_string()];
    let mut day = Vec::new();
    for (at, (ms, text)) in messages.iter().enumerate() {
        let post = json!({"team": "t", "channel": "c", "user": "u", "create_at": ms, "message": text});
        lines.push(json!({"type": "post", "post": post}).to_string());
        let escaped = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
        day.push(json!({"user": "u", "ts": format!("{}.{:03}{at:03}", ms / 1_000, ms % 1_000), "text": escaped}));
    }
    let day = serde_json::to_string_pretty(&day).unwrap();
    [zip(&[("channels.json", r#"[{"id": "C1"}]"#), ("C1/2021-01-01.json", &day)]), lines.join("\n").into_bytes()]
}

fn messages() -> impl Strategy<Value = Vec<(u64, String)>> {
    prop::collection::vec((995..1_005_u64, "x[\\pL\\pN ,.!?\"<>]{0,20}"), 1..30)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(49), ..ProptestConfig::default() })]

    #[test]
    fn every_message_keeps_its_text_and_time_in_a_strict_order(mut messages in messages()) {
        let archives = exports(&messages);
        messages.sort_by_key(|(ms, _)| *ms);
        for archive in archives {
            let posts = posts(&read(&archive), 0);
            prop_assert!(posts.is_sorted_by(|a, b| (a.stamp.ms, a.stamp.counter) < (b.stamp.ms, b.stamp.counter)));
            let found: Vec<_> = posts.into_iter().map(|post| (post.stamp.ms, post.content.text)).collect();
            prop_assert_eq!(&found, &messages);
        }
    }

    #[test]
    fn a_damaged_archive_is_rejected_or_read_without_a_panic(
        messages in messages(),
        damage in prop::collection::vec(any::<(prop::sample::Index, u8)>(), 1..4),
    ) {
        for mut archive in exports(&messages) {
            for (at, byte) in &damage {
                *at.get_mut(&mut archive) = *byte;
            }
            if let Ok(export) = read_within(&archive, Limits::default()) {
                let found: usize = (0..export.conversations.len()).map(|at| posts(&export, at).len()).sum();
                prop_assert!(found <= messages.len());
            }
        }
    }

    #[test]
    fn a_truncated_line_is_named(messages in messages(), cut: prop::sample::Index) {
        let [_, lines] = exports(&messages);
        let kept = &lines[..=cut.index(lines.len())];
        if let Err(error) = read_within(kept, Limits::default()) {
            let place = format!("upload.jsonl, line {}: ", kept.split(|byte| *byte == b'\n').count());
            prop_assert!(error.to_string().starts_with(&place), "{}", error);
        }
    }
}
