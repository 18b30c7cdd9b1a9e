//! Model test of devices and groups: generated sequences of what people, clocks and a dishonest node can do.
//!
//! `MODEL_SEQUENCES` sets the number of sequences, and `MODEL_SEED` the first seed. A failure is shrunk to the steps that cause it.

mod app;
mod devices;
mod dishonest;
mod examples;
mod groups;
mod node;
mod promises;
mod settings;
mod trial;

use rand::{RngExt, SeedableRng, rngs::StdRng};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use trial::{DAY, DIRECT, PEOPLE, Trial};

#[derive(Debug, Clone, Copy)]
enum Kind {
    Write,
    Edit,
    Delete,
    Sync,
    BackUp,
    SignIn,
    Restore,
    Replace,
    Link,
    SignOut,
    Lose,
    ResetKeys,
    StartOver,
    Dismiss,
    Verify,
    Add,
    Remove,
    RemoveUnsigned,
    Promote,
    Demote,
    Leave,
    Deactivate,
    Invite,
    Revoke,
    Join,
    Continue,
    FillLog,
    Wait,
    Skew,
    TimeOut,
    Server,
    Plant,
    Present,
    Intrude,
    GrantSecretly,
    ReplayEntry,
    Tamper,
    SetAge,
    Purge,
    Configure,
    WriteToEarlier,
    Outage,
}

/// A sequence draws from a few of these themes, so that related steps often meet.
const THEMES: [&[Kind]; 12] = {
    use Kind as K;
    [
        &[K::Write, K::Edit, K::Edit, K::Edit, K::Delete, K::BackUp, K::BackUp, K::Replace, K::Replace, K::Tamper],
        &[K::BackUp, K::BackUp, K::SignIn, K::Restore, K::Replace, K::Link, K::SignOut, K::Lose],
        &[K::ResetKeys, K::ResetKeys, K::StartOver, K::Dismiss, K::Verify, K::SignIn],
        &[K::Plant, K::Present, K::Present, K::Present, K::Write, K::Write, K::Dismiss, K::Verify],
        &[K::Add, K::Remove, K::Remove, K::Promote, K::Promote, K::Intrude, K::Intrude, K::GrantSecretly],
        &[K::Add, K::Demote, K::Leave, K::Deactivate, K::RemoveUnsigned, K::Continue, K::FillLog],
        &[K::Invite, K::Invite, K::Join, K::Join, K::Join, K::Revoke, K::Wait, K::Skew, K::Promote, K::ReplayEntry],
        &[K::Server, K::Server, K::Server],
        &[K::TimeOut, K::TimeOut, K::Wait, K::Skew],
        &[K::SetAge, K::SetAge, K::Wait, K::Wait, K::Write, K::Write, K::Write, K::Purge, K::SignOut],
        &[K::Configure, K::Continue, K::Continue, K::WriteToEarlier, K::WriteToEarlier, K::Edit, K::Promote, K::Remove],
        &[K::Link, K::Link, K::Verify, K::Dismiss, K::ResetKeys, K::Outage],
    ]
};

/// What happens, who does it, whom it concerns, and a number that selects the device and any variant.
#[derive(Debug, Clone, Copy)]
struct Step(Kind, &'static str, &'static str, usize);

fn generate(seed: u64) -> Vec<Step> {
    let mut random = StdRng::seed_from_u64(seed);
    let mut kinds = vec![Kind::Write, Kind::Write, Kind::Sync, Kind::Sync];
    for _ in 0..[1, 1, 2, 2, 3, 5][random.random_range(0..6)] {
        kinds.extend(THEMES[random.random_range(0..THEMES.len())]);
    }
    let length = random.random_range(8..=30);
    // Half of the sequences concentrate on one subject.
    let focus = random.random_bool(0.5).then(|| PEOPLE[[1, 1, 3][random.random_range(0..3)]]);
    let step = |_| {
        let actor = PEOPLE[[0, 0, 0, 0, 1, 1, 1, 2, 3][random.random_range(0..9)]];
        let subject = PEOPLE[[0, 0, 1, 1, 2, 3, 3, 4][random.random_range(0..8)]];
        Step(
            kinds[random.random_range(0..kinds.len())],
            actor,
            focus.filter(|_| random.random_bool(0.7)).unwrap_or(subject),
            random.random_range(0..60),
        )
    };
    (0..length).map(step).collect()
}

fn pick<T: Copy>(items: &[T], number: usize) -> Option<T> {
    items.get(number % items.len().max(1)).copied()
}

impl Trial {
    /// Returns `None` if the step is impossible in this state.
    fn step(&mut self, step @ Step(kind, actor, subject, number): Step) -> Option<()> {
        match kind {
            Kind::Wait => self.time.set(self.time.get() + 2 * DAY),
            Kind::TimeOut => self.node.borrow_mut().fault = Some((number / 3, number % 3 > 0)),
            Kind::Server if self.snapshot.is_none() => self.back_up_server(),
            Kind::Server => self.restore_server(),
            Kind::Plant if self.planted.len() <= usize::from(number % 4 == 0) => self.plant(subject, number % 3),
            Kind::Plant | Kind::Present => self.present((number / 5).checked_rem(self.planted.len())?, number % 5),
            Kind::Intrude => self.list(subject),
            Kind::ReplayEntry => self.replay_entry(number),
            Kind::FillLog => self.listed().is_log_full |= number % 3 == 0,
            Kind::SetAge => self.set_max_age([Some(1), Some(3), Some(3), None][number % 4]),
            Kind::Purge => self.purge(),
            Kind::Configure => self.configure(number),
            Kind::Deactivate => self.deactivate(subject),
            Kind::RemoveUnsigned => self.is_listed(subject).then(|| self.unlist(subject))?,
            _ => {
                let name = if matches!(kind, Kind::Join) { subject } else { actor };
                if self.data().deactivated.contains(name) {
                    return None;
                }
                let devices = self.devices_of(name);
                let is_new = matches!(kind, Kind::SignIn) && devices.len() < 3;
                let at = pick(&devices, number / 6).filter(|_| !is_new).unwrap_or_else(|| self.sign_in(name));
                self.excuse_first_contacts();
                self.device_step(at, step)?;
            }
        }
        Some(())
    }

    fn device_step(&mut self, at: usize, Step(kind, actor, subject, number): Step) -> Option<()> {
        match kind {
            Kind::Write => _ = self.write(at, [DIRECT, self.truth.group_id][number % 2]),
            Kind::WriteToEarlier => _ = self.write(at, pick(&self.truth.earlier, number)?),
            Kind::Edit => self.edit(at, pick(&self.own_messages(at), number)?),
            Kind::Delete => self.delete(pick(&self.own_messages(at), number)?),
            Kind::Tamper => self.tamper(at, pick(&self.truth.written.keys().copied().collect::<Vec<_>>(), number)?),
            Kind::Sync => self.sync(at),
            Kind::BackUp => _ = self.begin_backup(at),
            Kind::Restore => self.restore(at),
            Kind::Outage => {
                self.restore_in_outage(at, [DIRECT, self.truth.group_id][number % 2], [503, 500, 400][number % 3]);
            }
            Kind::Replace if number % 3 == 0 => {
                let new = self.wipe(at);
                self.restore(new);
            }
            Kind::Replace => {
                [Self::lose, Self::sign_out][number % 2](self, at);
                let new = self.sign_in(actor);
                self.restore(new);
            }
            Kind::Link => {
                let other = self.devices_of(actor).into_iter().rfind(|other| *other != at);
                let new = other.unwrap_or_else(|| self.sign_in(actor));
                self.link(at, new);
            }
            Kind::SignOut => self.sign_out(at),
            Kind::Lose => self.lose(at),
            Kind::ResetKeys if number % 2 == 0 => self.reset_while_running(at),
            Kind::ResetKeys => self.reset_keys(at),
            Kind::StartOver => self.start_over(at),
            Kind::Dismiss => self.dismiss(at, subject),
            Kind::Verify => self.verify(at, subject),
            Kind::Add => self.add(at, subject),
            Kind::Remove => self.remove(at, subject),
            Kind::Promote => self.promote(at, subject),
            Kind::Demote => self.demote(at, subject),
            Kind::Leave => self.leave(at),
            Kind::Invite => self.invite(at, number % 3 > 0),
            Kind::Revoke => self.revoke(at),
            Kind::Join => self.join(at, [None, None, Some(1_000), Some(u64::MAX)][number % 4]),
            Kind::Continue => self.continue_group(at, number % 2 == 0),
            Kind::GrantSecretly => self.grant_secretly(at, subject, number % 2 == 0),
            Kind::Skew => {
                let days = [3, 400, 0, 0, -3][number % 5];
                self.had_slow_clock |= days < 0;
                self.app(at).skew.set(days * DAY.cast_signed());
            }
            _ => {}
        }
        Some(())
    }
}

/// Returns the promises that a sequence breaks, with details.
fn violations(steps: &[Step]) -> BTreeMap<String, String> {
    let mut trial = Trial::new();
    let result = catch_unwind(AssertUnwindSafe(|| {
        for step in steps {
            trial.step(*step);
            trial.erase_old();
            trial.excuse_first_contacts();
            trial.check_warnings();
        }
        trial.finish();
    }));
    if let Err(panic) = result {
        trial.violate("no operation fails", panic.downcast_ref::<String>());
    }
    trial.violations
}

fn shrink(mut steps: Vec<Step>, promise: &str) -> Vec<Step> {
    for at in (0..steps.len()).rev().chain((0..steps.len()).rev()) {
        let shorter: Vec<_> =
            steps.iter().enumerate().filter(|(other, _)| *other != at).map(|(_, step)| *step).collect();
        if at < steps.len() && violations(&shorter).contains_key(promise) {
            steps = shorter;
        }
    }
    steps
}

#[test]
fn generated_sequences_keep_the_promises_of_encrypted_chats() {
    let setting = |name, default| std::env::var(name).map_or(default, |text| text.parse::<u64>().unwrap());
    let (first, count) = (setting("MODEL_SEED", 0), setting("MODEL_SEQUENCES", 12));
    let (mut broken, mut failed) = (BTreeMap::<String, usize>::new(), 0);
    for seed in first..first + count {
        let found = violations(&generate(seed));
        failed += usize::from(!found.is_empty());
        for promise in found.into_keys() {
            if broken.get(&promise).is_none_or(|count| *count < 2) {
                let steps = shrink(generate(seed), &promise);
                println!("MODEL_SEED={seed}: {promise}: {:?}\n  {steps:?}", violations(&steps).get(&promise));
            }
            *broken.entry(promise).or_default() += 1;
        }
    }
    assert!(broken.is_empty(), "{failed} of {count} sequences failed: {broken:#?}");
}
