//! Tests of reports, legal holds, maximum ages and custom emoji in tenants.

use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::first_jobs;
use crate::moderation::rows::user_report::UserReportKey;
use crate::moderation::tests::reports::report;
use crate::tenants::rows::tenant_emoji_image::TenantEmojiImageKey;
use crate::tenants::rows::tenant_retention::TenantRetentionKey;
use crate::threads::tests::group_admin::ask;
use crate::users::tests::deletion::settle_outbox;
use messenger_proto::administration::ResolveReport;
use messenger_proto::compliance::{ExportedThreadQuery, ExportedVersionsQuery};
use messenger_proto::custom_emoji::{CustomEmojiQuery, EmojiImage, EmojiImageQuery, SetCustomEmoji, emoji_name};
use messenger_proto::ids::{ReportId, TenantId};
use messenger_proto::job::{JobDone, JobOutcome, SettleJob};
use messenger_proto::model::Encryption;
use messenger_proto::moderation::{KeptReport, ReportsQuery};
use messenger_proto::preserved::{PreservedVersionsQuery, VersionPosition};
use messenger_proto::retention::{
    ErasableQuery, LegalHoldsQuery, OverdueThreadsQuery, SetLegalHold, ThreadRetentionQuery,
};
use messenger_proto::tenant_settings::{
    ContinueTenantRetention, EraseTenantSettings, SetTenantMaxAge, TENANT_RETENTION, TenantRetentionQuery,
};
use messenger_proto::thread_deletion::{ContinueThreadDeletion, DeleteThread};
use messenger_proto::thread_policy::MaxAge;
use messenger_proto::user_holds::{SetUserHold, UserHoldsQuery};
use messenger_proto::version::Versions;

/// A group in the tenant `b`. [`GROUP`] is in the tenant `a`.
const OTHER: ThreadId = ThreadId([8; 16]);

fn tenant(name: &str) -> TenantId {
    TenantId::new(name).unwrap()
}

fn empty() -> Shard {
    Shard { version: Versions::SPOKEN.newest, ..Shard::new() }
}

/// A readable group with one message in each of two tenants.
fn two_groups() -> Shard {
    let mut shard = empty();
    for (thread, ann, bob) in [(GROUP, "a:ann", "a:bob"), (OTHER, "b:ann", "b:bob")] {
        let Op::CreateThread(group) = create(thread, ThreadKind::Group, ann, &[bob]) else { unreachable!() };
        shard.run(CreateThread { encryption: Encryption::Server, ..group }.into()).unwrap();
        let Op::SendMessage(text) = send(thread, ann, 1) else { unreachable!() };
        shard.run(SendMessage { readable: true, ..text }.into()).unwrap();
    }
    shard
}

fn reports(shard: &Shard, of: Option<&str>, limit: u32) -> Vec<KeptReport> {
    let query = ReportsQuery { after: ReportId(0), before: ReportId(u128::MAX), limit, tenant: of.map(tenant) };
    ask(shard, query).unwrap().reports
}

fn hold(thread: ThreadId, actor: &str, held: bool) -> Op {
    SetLegalHold { thread, actor: user(actor), held, reason: None }.into()
}

fn delete_now(thread: ThreadId) -> Op {
    DeleteThread { thread, actor: user("a:ops!"), as_server_admin: false, erases_now: true }.into()
}

fn max_age(of: &str, seconds: Option<u32>, delay_s: Option<u32>) -> Op {
    SetTenantMaxAge { tenant: tenant(of), max_age: MaxAge { seconds }, delay_s }.into()
}

/// The numbers of rows and of jobs of all tenants' maximum ages.
fn rows_and_jobs(shard: &Shard) -> (usize, usize) {
    (family::<TenantRetentionKey>(&shard.tables).len(), first_jobs(&shard.tables, &TENANT_RETENTION, 9).unwrap().len())
}

fn put_emoji(of: Option<&str>, bytes: &'static [u8]) -> Op {
    let image = Some(EmojiImage { content_type: "image/png".into(), bytes: Bytes::from_static(bytes) });
    SetCustomEmoji { name: emoji_name("ok").unwrap(), image, tenant: of.map(tenant) }.into()
}

#[test]
fn reports_are_listed_and_resolved_only_in_their_tenant() {
    let mut shard = empty();
    for reporter in ["a:ann", "ann", "ab:ann", "b:ann"] {
        shard.now += 10;
        shard.run(report(reporter, "spam")).unwrap();
    }
    for (of, reporter) in [(Some("a"), "a:ann"), (None, "ann"), (Some("b"), "b:ann")] {
        assert_eq!(reports(&shard, of, 1)[0].report.reporter, user(reporter));
        assert_eq!(reports(&shard, of, 9).len(), 1);
    }
    let id = reports(&shard, Some("a"), 1)[0].id;
    let resolve = |reporter, by| Op::from(ResolveReport { reporter: user(reporter), id, by: Some(user(by)) });
    assert_eq!(shard.refused(resolve("b:ann", "b:ops!")), ErrorCode::NotFound);
    shard.run(resolve("a:ann", "a:ops!")).unwrap();
    assert!(reports(&shard, Some("a"), 1)[0].report.resolution.is_some());
}

#[test]
fn holds_and_compliance_reads_are_hidden_from_other_tenants() {
    let mut shard = two_groups();
    assert_eq!(shard.refused(hold(GROUP, "root", true)), ErrorCode::NotFound);
    shard.run(hold(GROUP, "a:ops!", true)).unwrap();
    settle_outbox(&mut shard);
    shard.run(SetUserHold { user: user("a:ann"), actor: user("a:ops!"), held: true, reason: None }.into()).unwrap();
    for (name, is_visible) in [("a:ops!", true), ("b:ops!", false), ("root", false)] {
        let (thread, viewer) = (GROUP, || Some(user(name)));
        let seen = [
            !ask(&shard, LegalHoldsQuery { after: None, limit: 9, viewer: viewer() }).unwrap().threads.is_empty(),
            !ask(&shard, UserHoldsQuery { after: None, limit: 9, viewer: viewer() }).unwrap().users.is_empty(),
            ask(&shard, PreservedVersionsQuery { thread, after: None, limit: 9, viewer: viewer() }).is_ok(),
            ask(&shard, ExportedThreadQuery { thread, from: None, to: None, members: None, viewer: viewer() }).is_ok(),
            ask(&shard, ThreadRetentionQuery { thread, admin: None, viewer: viewer() }).is_ok(),
        ];
        assert_eq!(seen, [is_visible; 5], "{name}");
    }
}

#[test]
fn a_hold_keeps_a_deleted_thread_for_exports_until_it_is_released() {
    let mut shard = two_groups();
    let advance = || Op::from(ContinueThreadDeletion { thread: GROUP, held_members: Vec::new() });
    let versions = |shard: &Shard| {
        let query = ExportedVersionsQuery { thread: GROUP, after: VersionPosition::end_of(Seq(0)), last: Seq(99) };
        ask(shard, query).unwrap().versions.len()
    };
    shard.run(delete_now(GROUP)).unwrap();
    shard.run(hold(GROUP, "a:ops!", true)).unwrap();
    shard.run(advance()).unwrap();
    let (members, viewer) = (Some(Vec::new()), Some(user("a:ops!")));
    let thread = ask(&shard, ExportedThreadQuery { thread: GROUP, from: None, to: None, members, viewer }).unwrap();
    assert_eq!((thread.is_held, thread.members.len(), versions(&shard)), (true, 2, 1));
    shard.run(hold(GROUP, "a:ops!", false)).unwrap();
    for _ in 0..4 {
        shard.run(advance()).unwrap();
    }
    assert_eq!((versions(&shard), shard.refused(hold(GROUP, "a:ops!", true))), (0, ErrorCode::NotFound));
}

#[test]
fn a_pass_and_a_preview_visit_only_the_threads_of_their_tenant() {
    let mut shard = two_groups();
    shard.now += 5_000;
    for (of, threads) in [(Some("a"), vec![GROUP]), (Some("b"), vec![OTHER]), (Some("c"), Vec::new())] {
        let (tenant, sent_until) = (of.map(tenant), Millis(shard.now));
        let overdue = OverdueThreadsQuery { max_age_s: 1, after: None, tenant: tenant.clone() };
        assert_eq!(ask(&shard, overdue).unwrap().threads, threads);
        let count = ErasableQuery { thread: None, sent_until, from: None, includes_held: false, tenant };
        assert_eq!(ask(&shard, count).unwrap().messages, threads.len() as u64);
    }
}

#[test]
fn a_maximum_age_is_pending_first_and_leaves_nothing_when_it_is_removed() {
    let mut shard = empty();
    let active = |shard: &Shard, of: &str| ask(shard, TenantRetentionQuery { tenant: tenant(of) }).unwrap().seconds;
    shard.run(max_age("a", Some(60), Some(600))).unwrap();
    assert_eq!((active(&shard, "a"), rows_and_jobs(&shard)), (None, (1, 1)));
    for _ in 0..3 {
        let (place, _) = first_jobs(&shard.tables, &TENANT_RETENTION, 1).unwrap().remove(0);
        shard.now = shard.now.max(place.due.0);
        // A job can run twice.
        for _ in 0..2 {
            shard.run(ContinueTenantRetention { tenant: tenant("a"), run: place.due, from: None }.into()).unwrap();
        }
        shard.run(SettleJob { place, outcome: JobOutcome::Done(JobDone {}) }.into()).unwrap();
        shard.now += 10;
    }
    assert_eq!((active(&shard, "a"), active(&shard, "b"), rows_and_jobs(&shard)), (Some(60), None, (1, 1)));
    shard.run(max_age("a", Some(30), Some(600))).unwrap();
    assert_eq!((active(&shard, "a"), rows_and_jobs(&shard)), (Some(60), (1, 2)));
    shard.run(max_age("a", None, None)).unwrap();
    assert_eq!(rows_and_jobs(&shard), (0, 0));
}

#[test]
fn each_tenant_has_separate_emoji() {
    let mut shard = empty();
    shard.run(put_emoji(None, b"none")).unwrap();
    shard.run(put_emoji(Some("a"), b"a")).unwrap();
    for (of, bytes) in [(None, Some("none")), (Some("a"), Some("a")), (Some("b"), None)] {
        let image = ask(&shard, EmojiImageQuery { name: emoji_name("ok").unwrap(), tenant: of.map(tenant) });
        assert_eq!(image.ok().map(|image| image.bytes), bytes.map(Bytes::from));
        let listed = ask(&shard, CustomEmojiQuery { tenant: of.map(tenant) }).unwrap().emoji;
        assert_eq!(listed.len(), usize::from(bytes.is_some()));
    }
}

#[test]
fn erasing_the_settings_of_a_tenant_keeps_those_of_others() {
    let mut shard = empty();
    for (of, reporter) in [("a", "a:ann"), ("b", "b:ann")] {
        shard.run(put_emoji(Some(of), b"image")).unwrap();
        shard.run(max_age(of, Some(60), None)).unwrap();
        shard.run(max_age(of, Some(30), Some(600))).unwrap();
        shard.run(report(reporter, "spam")).unwrap();
    }
    shard.run(EraseTenantSettings { tenant: tenant("a") }.into()).unwrap();
    let left = |of: &str| {
        let emoji = ask(&shard, CustomEmojiQuery { tenant: Some(tenant(of)) }).unwrap().emoji;
        (emoji.len(), reports(&shard, Some(of), 9).len())
    };
    assert_eq!((left("a"), left("b"), rows_and_jobs(&shard)), ((0, 0), (1, 1), (1, 2)));
    let images = family::<TenantEmojiImageKey>(&shard.tables);
    assert_eq!((images.len(), family::<UserReportKey>(&shard.tables).len()), (1, 1));
}
