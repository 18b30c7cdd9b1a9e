//! Short sequences of the model, one for each rule that generated sequences reach only occasionally.

use super::trial::{DAY, DIRECT, Trial};
use crate::e2e::MembershipAction as Action;
use crate::e2e::tests::world::user;

const ANN: usize = 0;
const BEN: usize = 1;
const CLEO: usize = 2;

fn check(steps: impl FnOnce(&mut Trial)) {
    let mut trial = Trial::new();
    steps(&mut trial);
    trial.check_warnings();
    trial.finish();
    assert!(trial.violations.is_empty(), "{:#?}", trial.violations);
}

/// Signs a device out, and restores the backup on a new one.
fn replace(trial: &mut Trial, at: usize) -> usize {
    let name = trial.app(at).user.clone();
    trial.sign_out(at);
    let new = trial.sign_in(&name);
    trial.restore(new);
    new
}

#[test]
fn a_replayed_edit_does_not_erase_a_restored_message() {
    check(|trial| {
        let id = trial.write(ANN, DIRECT).unwrap();
        trial.edit(ANN, id);
        trial.begin_backup(BEN);
        trial.lose(ANN);
        replace(trial, BEN);
    });
}

#[test]
fn a_restore_provides_what_arrived_while_the_user_had_no_device() {
    check(|trial| {
        trial.begin_backup(BEN);
        trial.lose(BEN);
        for thread in [DIRECT, trial.truth.group_id] {
            let id = trial.write(ANN, thread).unwrap();
            trial.write(ANN, thread);
            trial.edit(ANN, id);
        }
        trial.sign_out(ANN);
        let secrets = |trial: &Trial| -> Vec<_> {
            trial
                .data()
                .accounts
                .data
                .keys()
                .filter(|(_, name)| name.starts_with("recovery-device."))
                .cloned()
                .collect()
        };
        let (before, new) = (secrets(trial), trial.sign_in("ben"));
        trial.restore(new);
        assert!(secrets(trial).len() == 1 && secrets(trial) != before && !trial.app(new).warns_of("ann"));
        replace(trial, new);
    });
}

#[test]
fn a_device_that_was_deleted_reads_what_it_missed_from_the_backup_device() {
    check(|trial| {
        trial.begin_backup(BEN);
        trial.data().accounts.keys.remove(&trial.app(BEN).name());
        for thread in [DIRECT, trial.truth.group_id] {
            trial.write(ANN, thread).unwrap();
        }
        trial.lose(ANN);
    });
}

#[test]
fn a_message_from_a_removed_device_is_read_after_the_removal_is_known() {
    check(|trial| {
        trial.write(BEN, DIRECT);
        trial.sync(ANN);
        trial.write(ANN, DIRECT);
        trial.sign_out(ANN);
        trial.write(BEN, trial.truth.group_id);
    });
}

#[test]
fn a_key_message_for_lost_keys_leaves_no_placeholder() {
    check(|trial| {
        trial.write(ANN, trial.truth.group_id);
        trial.begin_backup(BEN);
        let new = trial.wipe(BEN);
        trial.restore(new);
        trial.app(new).catch_up();
        assert_eq!(trial.app(new).store.history(trial.truth.group_id, 9).unwrap().len(), 1);
    });
}

#[test]
fn a_resend_leaves_no_placeholder_on_a_later_device() {
    check(|trial| {
        trial.write(ANN, DIRECT);
        let second = trial.sign_in("ben");
        trial.sync(second);
        trial.sync(ANN);
        trial.sign_in("ben");
    });
}

#[test]
fn a_device_cannot_clear_its_warning_by_changing_its_key_back() {
    check(|trial| {
        trial.write(ANN, DIRECT);
        trial.plant("ben", 0);
        for publication in [0, 1, 0, 3] {
            trial.present(0, publication);
            trial.write(ANN, trial.truth.group_id);
        }

        assert!(trial.app(ANN).warns_of("ben"));
    });
}

#[test]
fn messages_to_a_verified_contact_wait_until_changed_keys_are_accepted() {
    check(|trial| {
        trial.verify(ANN, "ben");
        trial.begin_backup(ANN);
        let ann = replace(trial, ANN);
        trial.reset_keys(BEN);
        assert_eq!((trial.write(ann, DIRECT), trial.write(ann, trial.truth.group_id)), (None, None));
        trial.dismiss(ann, "ben");
        assert!(trial.write(ann, DIRECT).is_some() && !trial.app(ann).warns_of("ben"));
    });
}

#[test]
fn a_linked_device_inherits_a_warning_about_a_device_that_is_hidden_again() {
    check(|trial| {
        trial.write(ANN, DIRECT);
        trial.plant("ben", 0);
        trial.write(ANN, DIRECT);
        trial.present(0, 4);
        let new = trial.sign_in("ann");
        trial.link(ANN, new);
    });
}

#[test]
fn an_unsigned_device_beside_a_signed_one_is_flagged_at_the_first_contact() {
    check(|trial| {
        trial.plant("ben", 2);
        trial.write(ANN, DIRECT);
    });
}

#[test]
fn a_restored_device_knows_a_removal_that_the_log_has_lost() {
    check(|trial| {
        let (id, before) = (trial.truth.group_id, trial.listed().clone());
        trial.remove(ANN, "cleo");
        trial.begin_backup(BEN);
        *trial.listed() = before;
        let ben = replace(trial, BEN);
        assert!(!trial.app(ben).members(id).contains("cleo"));
    });
}

#[test]
fn a_grant_to_a_non_participant_ends_with_its_admin() {
    for is_admin in [false, true] {
        check(|trial| {
            trial.promote(ANN, "ben");
            trial.grant_secretly(BEN, "eve", is_admin);
            trial.remove(ANN, "ben");
            trial.list("eve");
        });
    }
}

#[test]
fn an_expired_link_admits_only_the_joins_that_were_confirmed() {
    check(|trial| {
        trial.invite(ANN, true);
        let (dan, eve) = (trial.sign_in("dan"), trial.sign_in("eve"));
        trial.join(dan, None);
        trial.sync(ANN);
        let backdated = trial.time.replace(trial.time.get() + 2 * DAY);
        trial.join(eve, Some(backdated));
    });
}

#[test]
fn a_removal_by_an_unlinked_device_is_signed_by_the_next_linked_one() {
    check(|trial| {
        let unlinked = trial.sign_in("ann");
        trial.remove(unlinked, "cleo");
        trial.list("cleo");
        trial.sync(ANN);
        assert_eq!(trial.listed().log.len(), 3);
    });
}

#[test]
fn a_group_continues_after_its_only_admin_is_deactivated() {
    check(|trial| trial.deactivate("ann"));
}

#[test]
fn a_group_continues_after_its_only_admin_starts_over() {
    check(|trial| {
        let new = trial.sign_in("ann");
        trial.lose(ANN);
        trial.start_over(new);
    });
}

#[test]
fn an_admin_keeps_the_role_through_several_resets() {
    check(|trial| {
        (0..3).for_each(|_| trial.reset_keys(ANN));
        assert!(trial.can_sign(ANN));
    });
}

#[test]
fn a_leaving_admin_appoints_an_active_member_with_keys() {
    for disqualify in [|trial: &mut Trial| trial.deactivate("ben"), |trial: &mut Trial| trial.sign_out(BEN)] {
        check(|trial| {
            disqualify(trial);
            trial.leave(ANN);
            assert!(trial.can_sign(CLEO));
        });
    }
}

#[test]
fn an_admins_fast_clock_does_not_end_a_link() {
    check(|trial| {
        trial.promote(ANN, "ben");
        trial.invite(ANN, true);
        trial.app(BEN).skew.set(3 * DAY.cast_signed());
        trial.add(BEN, "eve");
        let dan = trial.sign_in("dan");
        trial.join(dan, None);
    });
}

#[test]
fn a_full_log_is_an_error() {
    check(|trial| {
        trial.listed().is_log_full = true;
        trial.sign(ANN, Action::Add, "dan");
    });
}

#[test]
fn the_highest_version_does_not_block_a_promotion() {
    check(|trial| {
        trial.invite(ANN, false);
        let dan = trial.sign_in("dan");
        trial.join(dan, Some(u64::MAX));
        trial.promote(ANN, "dan");
    });
}

#[test]
fn a_continuation_that_a_server_restore_lost_does_not_get_its_id_again() {
    check(|trial| {
        trial.deactivate("ann");
        trial.back_up_server();
        trial.continue_group(BEN, false);
        let lost = trial.truth.group_id;
        trial.leave(BEN);
        trial.restore_server();
        trial.continue_group(BEN, false);
        assert_ne!(trial.truth.group_id, lost);
    });
}

#[test]
fn a_message_is_readable_although_its_key_is_older_than_a_later_maximum_age() {
    check(|trial| {
        for _ in 0..8 {
            trial.time.set(trial.time.get() + 3 * DAY - 1_000);
            trial.write(ANN, trial.truth.group_id).unwrap();
        }
        trial.sign_out(ANN);
        trial.set_max_age(Some(1));
        trial.erase_old();
    });
}

#[test]
fn a_sender_replaces_a_key_whose_message_was_deleted() {
    check(|trial| {
        trial.write(ANN, trial.truth.group_id);
        trial.purge();
        trial.write(ANN, trial.truth.group_id).unwrap();
        trial.sign_out(ANN);
    });
}

#[test]
fn a_message_for_a_continued_group_reaches_only_the_members_of_its_continuation() {
    check(|trial| {
        let (old, laptop) = (trial.truth.group_id, trial.sign_in("ann"));
        trial.link(ANN, laptop);
        trial.promote(ANN, "cleo");
        trial.configure(0);
        trial.set_max_age(Some(3));
        let first = trial.write(BEN, old).unwrap();
        trial.write(laptop, old);
        trial.continue_group(ANN, true);
        assert!(trial.write(laptop, old).is_some());
        trial.remove(ANN, "cleo");
        let queued = trial.write(BEN, old).unwrap();
        let thread = trial.data().messages[&queued].thread;
        assert_eq!((trial.app(CLEO).eavesdrop(thread, queued), trial.write(CLEO, old)), (None, None));
        trial.edit(BEN, first);
    });
}

#[test]
fn a_continuation_is_completed_after_a_timeout_of_any_request() {
    for calls in 0.. {
        let mut trial = Trial::new();
        trial.listed().admins.insert("ben".into());
        trial.configure(0);
        let (app, old, before) = (trial.app(ANN), trial.truth.group_id, trial.listed().clone());
        trial.node.borrow_mut().fault = Some((calls, true));
        trial.truth.group_id = app.attempt(|| app.e2e.continue_group(old)).unwrap();
        trial.check_handover(ANN, old, &before);
        assert!(trial.violations.is_empty(), "{calls}: {:#?}", trial.violations);
        if trial.node.borrow().fault.is_some() {
            break;
        }
    }
}

#[test]
fn an_ordinary_member_cannot_close_a_group() {
    check(|trial| {
        let (ben, old) = (trial.app(BEN), trial.truth.group_id);
        let new = ben.continue_group(old, true).unwrap();
        trial.sign(BEN, Action::Close, &new.to_string());
        let id = trial.write(CLEO, old).unwrap();
        assert_eq!(trial.data().messages[&id].thread, old);
    });
}

#[test]
fn linked_devices_raise_no_alarm_after_a_reset() {
    check(|trial| {
        let laptop = trial.sign_in("ann");
        trial.link(ANN, laptop);
        trial.reset_while_running(ANN);
    });
}

#[test]
fn a_reset_exposes_a_device_that_lacks_the_new_recovery_key() {
    check(|trial| {
        let (ann, stolen) = (trial.app(ANN), trial.sign_in("ann"));
        trial.link(ANN, stolen);
        ann.attempt(|| ann.e2e.end_backup()).unwrap();
        trial.truth.backups.clear();
        trial.begin_backup(ANN);
        trial.reset_keys(ANN);
        assert_eq!(ann.attempt(|| ann.e2e.unverified_devices()).unwrap(), [trial.app(stolen).store.device().clone()]);
    });
}

#[test]
fn a_verification_reaches_a_running_device_without_a_false_warning() {
    check(|trial| {
        let laptop = trial.sign_in("ann");
        trial.link(ANN, laptop);
        trial.write(laptop, DIRECT);
        trial.sync(laptop);
        trial.sync(ANN);
        trial.sign_out(BEN);
        trial.sign_in("ben");
        trial.verify(ANN, "ben");
        trial.sync(ANN);
        let app = trial.app(laptop);
        app.attempt(|| app.e2e.publish_if_gone()).unwrap();
        assert!(app.store.verified_number(&user("ben")).unwrap().is_some() && !app.warns_of("ben"));
    });
}

#[test]
fn a_restore_fails_while_a_thread_is_unavailable() {
    check(|trial| {
        trial.begin_backup(BEN);
        trial.lose(BEN);
        trial.write(ANN, DIRECT);
        let new = trial.sign_in("ben");
        trial.restore_in_outage(new, DIRECT, 503);
    });
}

#[test]
fn a_device_with_a_contacts_outdated_key_does_not_end_the_warning_of_another() {
    check(|trial| {
        trial.write(ANN, trial.truth.group_id);
        for (old, name) in [(BEN, "ben"), (ANN, "ann")] {
            let new = trial.sign_in(name);
            trial.link(old, new);
            trial.write(new, DIRECT);
        }
        trial.reset_keys(ANN);
        trial.write(BEN, trial.truth.group_id);
    });
}
