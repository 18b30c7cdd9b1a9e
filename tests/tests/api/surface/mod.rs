//! Tests of the whole contract over real processes: every row, frame, close code and error code, each through a node that does
//! not lead the shard in question.
//!
//! All threads and users are led by one node, and all clients talk to the other two. What the clients see is held against
//! the documents that the nodes serve, and at the end all that these name has been seen.

mod accounts;
mod admin;
mod apps;
mod assets;
mod bots;
mod channels;
mod ends;
mod events;
mod frames;
mod graphql;
mod groups;
mod imports;
mod integrations;
mod later;
mod mail;
mod notifications;
mod organization;
mod oversight;
mod polls;
mod profiles;
mod readable;
mod refusals;
mod replies;
mod rows;
mod scene;
mod sweep;
mod tasks;
mod tenants;
mod twice;
mod two_factor;
mod webhooks;
mod workspace;

use messenger_tests::ledger::{Elsewhere, Item};
use scene::Scene;
use std::sync::Arc;

fn code(code: &str) -> Item {
    Item::Code(code.to_owned())
}

const fn by_a_provider(item: fn() -> Item, test: &'static str) -> Elsewhere {
    Elsewhere { item, why: "it takes a provider that people sign in by", file: "tests/tests/accounts/sign_in.rs", test }
}

const fn by_saml(item: fn() -> Item, test: &'static str) -> Elsewhere {
    Elsewhere { item, why: "it takes a SAML provider", file: "node/gateway/src/tests/organization/saml.rs", test }
}

const fn with_ldap(item: fn() -> Item) -> Elsewhere {
    let (file, test) = ("tests/tests/organization/ldap/safeguards.rs", "a_doubtful_result_deactivates_no_one");
    Elsewhere { item, why: "it takes an LDAP directory", file, test }
}

const fn without_passwords(item: fn() -> Item) -> Elsewhere {
    let test = "only_emergency_admins_use_a_password_when_password_sign_in_is_off";
    Elsewhere { item, why: "password sign-in must be off", file: "tests/tests/organization/deactivation.rs", test }
}

const fn of_a_managed_account(item: fn() -> Item) -> Elsewhere {
    let (file, test) = ("tests/tests/organization/ldap/sign_in.rs", "the_directory_checks_only_its_own_passwords");
    Elsewhere { item, why: "a directory must manage the account", file, test }
}

const fn without_totp_key(item: fn() -> Item) -> Elsewhere {
    let test = "secrets_leave_the_disks_when_they_are_encrypted_and_survive_a_rotation_of_the_key";
    Elsewhere { item, why: "the nodes must lack an encryption key", file: "tests/tests/accounts/two_factor.rs", test }
}

const fn without_mcp(item: fn() -> Item) -> Elsewhere {
    let test = "an_operator_restricts_or_disables_the_server_without_a_restart";
    Elsewhere { item, why: "the MCP server must be off", file: "tests/tests/integrations/mcp/oauth.rs", test }
}

fn forbidden(route: &str) -> Item {
    Item::Problem(route.to_owned(), "forbidden".to_owned())
}

/// What takes longer than a test may, or cannot be brought about from outside.
const ELSEWHERE: &[Elsewhere] = &[
    without_mcp(|| Item::Problem("POST /oauth/register".to_owned(), "not_found".to_owned())),
    without_mcp(|| Item::Problem("GET /.well-known/oauth-protected-resource/mcp".to_owned(), "not_found".to_owned())),
    without_totp_key(|| forbidden("POST /v1/auth/two-factor")),
    without_totp_key(|| forbidden("POST /v1/users/me/two-factor/confirm")),
    without_passwords(|| forbidden("POST /v1/auth/login")),
    without_passwords(|| forbidden("POST /v1/auth/passkey")),
    without_passwords(|| forbidden("POST /v1/auth/password")),
    without_passwords(|| forbidden("POST /v1/auth/password/reset")),
    without_passwords(|| forbidden("POST /v1/auth/register")),
    of_a_managed_account(|| forbidden("DELETE /v1/users/me")),
    of_a_managed_account(|| forbidden("PATCH /v1/users/me")),
    of_a_managed_account(|| forbidden("POST /v1/auth/email")),
    Elsewhere {
        item: || Item::Row("GET /.well-known/assetlinks.json".to_owned(), 200),
        why: "an Android app must be configured",
        file: "tests/tests/accounts/asset_links.rs",
        test: "a_configured_android_app_is_listed_with_its_certificate",
    },
    Elsewhere {
        item: || Item::Row("GET /v1/notifications/unsubscribe".to_owned(), 200),
        why: "it takes a cluster that mails digests",
        file: "tests/tests/notifications/digest.rs",
        test: "missed_messages_arrive_in_one_digest_with_one_click_unsubscribe",
    },
    Elsewhere {
        item: || Item::Row("POST /v1/notifications/unsubscribe".to_owned(), 200),
        why: "it takes a cluster that mails digests",
        file: "tests/tests/notifications/digest.rs",
        test: "missed_messages_arrive_in_one_digest_with_one_click_unsubscribe",
    },
    Elsewhere {
        item: || Item::Problem("POST /v1/channels/{thread_id}/join".to_owned(), "thread_full".to_owned()),
        why: "it takes a million members",
        file: "raft/machine/src/channels/tests/channels.rs",
        test: "a_channel_has_up_to_a_million_members_and_lists_only_the_viewer_and_some_admins",
    },
    Elsewhere {
        item: || Item::Problem("POST /v1/admin/channels/{thread_id}/join".to_owned(), "thread_full".to_owned()),
        why: "it takes a million members",
        file: "raft/machine/src/channels/tests/channels.rs",
        test: "a_channel_has_up_to_a_million_members_and_lists_only_the_viewer_and_some_admins",
    },
    Elsewhere {
        item: || Item::Problem("POST /v1/auth/register".to_owned(), "two_factor_required".to_owned()),
        why: "it takes a cluster that requires a second factor",
        file: "tests/tests/accounts/two_factor.rs",
        test: "a_required_second_factor_is_set_up_at_sign_in",
    },
    Elsewhere {
        item: || Item::Problem("POST /v1/auth/passkey/start".to_owned(), "not_found".to_owned()),
        why: "it takes a cluster without passkeys",
        file: "tests/tests/accounts/two_factor.rs",
        test: "a_required_second_factor_is_set_up_at_sign_in",
    },
    by_a_provider(
        || Item::Problem("POST /v1/auth/oauth/{provider}".to_owned(), "two_factor_required".to_owned()),
        "a_provider_does_not_replace_the_second_factor",
    ),
    Elsewhere {
        item: || Item::Problem("POST /v1/threads".to_owned(), "forbidden".to_owned()),
        why: "it takes a cluster that forbids one kind of thread",
        file: "tests/tests/threads/readable_threads.rs",
        test: "an_operator_can_forbid_either_kind_without_closing_existing_threads",
    },
    Elsewhere {
        item: || forbidden("PUT /v1/backend/threads/{external_id}"),
        why: "it takes a cluster that forbids one kind of thread",
        file: "tests/tests/threads/readable_threads.rs",
        test: "an_operator_can_forbid_either_kind_without_closing_existing_threads",
    },
    Elsewhere {
        item: || code("conflict"),
        why: "a user has to be in ten thousand threads",
        file: "node/gateway/src/tests/threads/participants.rs",
        test: "whoever_is_in_as_many_threads_as_there_may_be_is_not_invited",
    },
    Elsewhere {
        item: || code("quota_exceeded"),
        why: "it takes 256 MiB",
        file: "raft/machine/src/devices/tests/private_data.rs",
        test: "a_user_keeps_so_much_and_no_more",
    },
    Elsewhere {
        item: || Item::Problem("POST /v1/assets".to_owned(), "not_found".to_owned()),
        why: "it takes a cluster without a place for files",
        file: "node/gateway/src/tests/assets.rs",
        test: "a_cluster_without_a_place_for_files_says_so",
    },
    Elsewhere {
        item: || Item::Problem("POST /v1/media".to_owned(), "not_found".to_owned()),
        why: "it takes a cluster without a place for files",
        file: "node/gateway/src/tests/assets.rs",
        test: "a_cluster_without_a_place_for_files_says_so",
    },
    Elsewhere {
        item: || code("user_group_limit"),
        why: "it takes thousands of groups or members, or 50 channels",
        file: "raft/machine/src/organization/groups/tests/registry.rs",
        test: "groups_members_and_channels_are_limited",
    },
    Elsewhere {
        item: || code("user_group_managed"),
        why: "it takes a group from a directory",
        file: "raft/machine/src/organization/groups/tests/registry.rs",
        test: "only_its_directory_changes_the_name_and_members_of_a_group",
    },
    Elsewhere {
        item: || code("forbidden_file"),
        why: "it takes a list of such files",
        file: "node/gateway/src/tests/assets.rs",
        test: "a_forbidden_file_neither_comes_nor_goes",
    },
    Elsewhere {
        item: || code("file_missing"),
        why: "the store has to lose an object",
        file: "tests/tests/files/stores.rs",
        test: "a_file_that_the_store_has_lost_is_gone",
    },
    Elsewhere {
        item: || code("metadata_not_removed"),
        why: "a download gets it only if the file was sent while the node was busy with other pictures",
        file: "node/gateway/src/tests/pictures.rs",
        test: "a_photo_that_is_found_to_be_damaged_after_it_was_sent_is_withheld",
    },
    Elsewhere {
        item: || code("storage_full"),
        why: "it takes a full disk",
        file: "node/storage/src/media/tests.rs",
        test: "a_full_store_is_told_from_one_that_does_not_answer",
    },
    Elsewhere {
        item: || code("storage_unavailable"),
        why: "it takes a store that fails",
        file: "node/storage/src/media/tests.rs",
        test: "what_was_kept_is_read_and_dropped",
    },
    Elsewhere {
        item: || code("asset_processing"),
        why: "a node has to be busy with other pictures",
        file: "node/gateway/src/tests/pictures.rs",
        test: "nobody_else_has_a_photo_until_it_was_looked_into",
    },
    by_a_provider(
        || Item::Row("GET /oauth/sign-in".to_owned(), 303),
        "who_has_no_password_lets_an_app_in_by_the_provider",
    ),
    by_a_provider(
        || Item::Row("GET /oauth/signed-in".to_owned(), 200),
        "who_has_no_password_lets_an_app_in_by_the_provider",
    ),
    by_a_provider(
        || Item::Row("POST /v1/auth/oauth/{provider}/start".to_owned(), 200),
        "somebody_new_signs_in_by_a_provider_through_any_node_and_comes_back",
    ),
    by_a_provider(
        || Item::Row("POST /v1/auth/oauth/{provider}".to_owned(), 200),
        "somebody_new_signs_in_by_a_provider_through_any_node_and_comes_back",
    ),
    by_a_provider(
        || Item::Problem("POST /v1/auth/oauth/{provider}".to_owned(), "invalid_invitation".to_owned()),
        "nobody_new_comes_in_by_a_provider_where_registration_is_closed",
    ),
    by_a_provider(
        || Item::Row("POST /v1/users/me/identities/{provider}".to_owned(), 204),
        "an_account_is_linked_and_keeps_a_way_in",
    ),
    by_a_provider(
        || Item::Row("DELETE /v1/users/me/identities/{provider}".to_owned(), 204),
        "an_account_is_linked_and_keeps_a_way_in",
    ),
    by_saml(
        || Item::Row("GET /v1/auth/saml/{provider}/metadata".to_owned(), 200),
        "admins_see_the_status_and_test_the_metadata",
    ),
    by_saml(
        || Item::Row("POST /v1/admin/saml/{provider}/test".to_owned(), 200),
        "admins_see_the_status_and_test_the_metadata",
    ),
    by_saml(
        || Item::Row("POST /v1/auth/saml/{provider}/acs".to_owned(), 303),
        "a_response_and_its_code_are_accepted_once",
    ),
    by_saml(
        || Item::Row("GET /v1/auth/saml/{provider}/logout".to_owned(), 303),
        "a_signed_logout_request_ends_the_sessions_that_it_names",
    ),
    by_saml(
        || Item::Row("POST /v1/auth/saml/{provider}/logout".to_owned(), 303),
        "a_signed_logout_request_ends_the_sessions_that_it_names",
    ),
    Elsewhere {
        item: || Item::Row("POST /v1/auth/oauth/{provider}/logout".to_owned(), 200),
        why: "it takes a provider that signs logout tokens",
        file: "tests/tests/accounts/provider_logout.rs",
        test: "a_back_channel_logout_ends_tokens_and_sockets_on_every_node",
    },
    by_a_provider(
        || Item::Problem("POST /v1/auth/oauth/{provider}".to_owned(), "email_taken".to_owned()),
        "an_address_opens_no_account_until_its_owner_links_the_provider",
    ),
    Elsewhere {
        item: || Item::Problem("POST /v1/auth/oauth/{provider}".to_owned(), "username_taken".to_owned()),
        why: "it takes a provider and a provisioned account",
        file: "node/identity/src/organization/people/tests/linking.rs",
        test: "the_user_name_of_a_provisioned_person_causes_a_request_instead_of_a_second_account",
    },
    by_a_provider(|| code("identity_taken"), "an_account_is_linked_and_keeps_a_way_in"),
    by_a_provider(|| code("last_sign_in"), "an_account_is_linked_and_keeps_a_way_in"),
    by_a_provider(|| code("invalid_sign_in"), "a_code_is_good_for_who_began_alone"),
    by_a_provider(|| code("provider_unavailable"), "a_provider_that_fails_is_named_soon"),
    with_ldap(|| Item::Row("POST /v1/admin/ldap/test".to_owned(), 200)),
    with_ldap(|| Item::Row("POST /v1/admin/ldap/sync".to_owned(), 202)),
    Elsewhere {
        item: || code("registration_closed"),
        why: "it takes a cluster where nobody may register",
        file: "node/gateway/src/tests/accounts.rs",
        test: "nobody_registers_where_operators_make_accounts",
    },
    Elsewhere {
        item: || code("overloaded"),
        why: "the clients at one address cannot fill a node",
        file: "tests/tests/cluster/disk.rs",
        test: "a_lone_node_short_of_disk_serves_reads_and_tells_operators_why_it_refuses_writes",
    },
    Elsewhere {
        item: || code("internal"),
        why: "no request is known that brings it about",
        file: "node/gateway/src/tests/edge.rs",
        test: "a_handler_that_panics_harms_nobody_else",
    },
    Elsewhere {
        item: || code("change_window_closed"),
        why: "fifteen minutes have to pass",
        file: "node/gateway/src/tests/messages/changes.rs",
        test: "others_and_latecomers_change_nothing",
    },
    Elsewhere {
        item: || Item::Shown("link_previews".to_owned()),
        why: "it takes a cluster that fetches previews",
        file: "tests/tests/messages/link_previews.rs",
        test: "a_link_gets_a_preview_whose_picture_lasts_as_long_as_it_does",
    },
    Elsewhere {
        item: || Item::Shown("gap".to_owned()),
        why: "ten thousand events have to be missed; that test sends them, over real processes",
        file: "tests/tests/messages/resume.rs",
        test: "too_long_an_absence_is_a_gap_that_history_fills",
    },
    Elsewhere {
        item: || Item::Closed(4408),
        why: "75 seconds of silence have to pass",
        file: "node/realtime/src/tests/handshake.rs",
        test: "silence_ends_a_connection_and_pongs_keep_it",
    },
    Elsewhere {
        item: || Item::Closed(4429),
        why: "30 seconds of not reading have to pass, and the code reaches only who reads again in the next two",
        file: "node/realtime/src/tests/faults.rs",
        test: "a_reader_that_stands_still_is_closed_with_4429",
    },
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_row_frame_and_code_is_seen_through_a_node_that_leads_nothing_of_it() {
    let scene = Scene::start().await;
    // A ping takes half a minute, which passes beside everything else.
    let pinged = tokio::spawn(frames::pinged(scene.phone(2, "idle"), Arc::clone(&scene.ledger)));
    rows::threads(&scene).await;
    rows::settings(&scene).await;
    rows::messages(&scene).await;
    assets::assets(&scene).await;
    rows::devices(&scene).await;
    rows::people(&scene).await;
    rows::open(&scene).await;
    accounts::all(&scene).await;
    two_factor::all(&scene).await;
    notifications::all(&scene).await;
    mail::all(&scene).await;
    profiles::all(&scene).await;
    readable::all(&scene).await;
    replies::all(&scene).await;
    polls::all(&scene).await;
    integrations::streams::all(&scene).await;
    Box::pin(integrations::app_surfaces::all(&scene)).await;
    bots::all(&scene).await;
    channels::all(&scene).await;
    workspace::all(&scene).await;
    groups::all(&scene).await;
    later::all(&scene).await;
    organization::user_groups::all(&scene).await;
    graphql::all(&scene).await;
    events::all(&scene).await;
    webhooks::all(&scene).await;
    tasks::all(&scene).await;
    imports::all(&scene).await;
    admin::all(&scene).await;
    oversight::all(&scene).await;
    organization::all(&scene).await;
    tenants::all(&scene).await;
    twice::sending(&scene).await;
    twice::every_post(&scene).await;
    frames::of_sends(&scene).await;
    frames::of_threads(&scene).await;
    frames::of_reception(&scene).await;
    frames::of_people(&scene).await;
    frames::authenticated_by_a_frame(&scene).await;
    frames::closed(&scene).await;
    sweep::every_route(&scene).await;
    sweep::lists(&scene).await;
    refusals::of_threads(&scene).await;
    refusals::of_messages(&scene).await;
    refusals::of_latecomers(&scene).await;
    refusals::of_handshakes(&scene).await;
    refusals::of_keys(&scene).await;
    refusals::of_tokens(&scene).await;
    refusals::of_too_much(&scene).await;
    ends::of_room(&scene).await;
    pinged.await.expect("a ping came");
    scene.still_leads();
    ends::of_a_node(&scene).await;
    ends::of_the_majority(&scene).await;
    scene.ledger.close(ELSEWHERE);
}
