//! Scripts on push notifications, paging, emails, scheduled messages, reminders and polls. Each has a world of its own, in which Ann writes and Bob has
//! subscribed, and asserts exactly which pushes a simulated push service accepts.

mod attention;
mod delivery;
mod email;
mod paging;
mod plans;
mod recipients;
mod steps;

use super::script::{Script, push_script as script};
use paging::{escalation, flapping, frozen, phones, random, storms};

pub(super) use steps::PushScenario;

/// All scripts.
pub const SCRIPTS: &[Script] = &[
    script("each-once", recipients::each_kind_is_pushed_once),
    script("settings", recipients::settings_suppress_pushes),
    script("read-elsewhere", recipients::a_read_message_is_not_pushed),
    script("deleted", recipients::deletions_and_edits_apply),
    script("expired", recipients::an_expired_message_is_not_pushed)
        .with(|swarm| swarm.retention.messages = 2),
    script("removed", recipients::a_removed_user_gets_nothing),
    script("message-before-ban", recipients::a_message_overtakes_a_ban),
    script("logged-out", recipients::a_subscription_ends_with_its_login),
    script("imported", recipients::an_imported_message_is_not_pushed),
    script("first-killed", delivery::the_first_server_is_killed),
    script("first-offline", delivery::the_first_server_has_no_internet),
    script("outage", delivery::the_push_service_is_down),
    script("retry-after", delivery::the_push_service_asks_to_wait),
    script("gone", delivery::the_push_service_forgets_a_subscription),
    script("resent", delivery::two_servers_accept_one_message),
    script("restart", delivery::a_restarted_server_repeats_nothing),
    script("subscribed-later", delivery::a_restarted_server_pushes_no_backlog),
    script("behind", delivery::a_server_that_is_behind_waits)
        .with(|swarm| swarm.limits.attach_lag = 3),
    script("too-old", delivery::a_message_arrives_an_hour_late),
    script("email-once", email::one_email_lists_what_is_left),
    script("email-restart", email::all_servers_restart),
    script("email-away", email::the_first_server_is_away),
    script("email-outage", email::the_smtp_server_is_down),
    script("email-refused", email::the_recipient_is_refused),
    script("urgent", attention::servers_are_killed_in_turn),
    script("quiet", attention::only_urgent_messages_disturb),
    script("threads", attention::threads_and_room_mentions_notify),
    script("plans-with-faults", plans::faults_happen_at_random),
    script("plans-refused", plans::a_refused_message_fails),
    script("plans-late", plans::a_late_message_fails),
    script("plans-cancelled", plans::a_cancellation_is_confirmed_by_all),
    script("plans-reminder", plans::a_reminder_outlives_its_server),
    script("poll-closed", plans::a_poll_is_closed_on_one_side),
    script("poll-reactions", plans::reactions_leave_a_poll_closed),
    script("poll-edits", plans::edits_on_both_sides_make_no_poll),
    script("paging-escalation", escalation::an_alert_escalates_while_servers_are_killed),
    script("paging-last-answer", escalation::a_server_dies_as_it_confirms_an_alert),
    script("paging-restart", escalation::all_servers_restart_before_the_page),
    script("paging-rota", escalation::the_rota_changes),
    script("paging-partition", escalation::the_network_is_partitioned),
    script("paging-with-faults", random::faults_happen_at_random),
    script("paging-with-faults-in-storm", random::faults_happen_during_a_storm).with_few_seeds(),
    script("paging-storm", storms::a_storm_exceeds_every_limit).with_few_seeds(),
    script("paging-storm-lost-request", storms::a_lost_request_pages_once),
    script("paging-full-disk", storms::a_full_disk_refuses_an_alert),
    script("paging-hung-disk", escalation::a_hung_disk_misses_the_acknowledgement),
    script("paging-phone-outage", phones::the_push_service_is_down),
    script("paging-phone-revoked", phones::a_token_is_revoked),
    script("paging-phone-no-route", phones::one_server_has_no_route),
    script("paging-phone-retry-after", phones::the_push_service_asks_to_wait),
    script("paging-frozen", frozen::a_thawed_server_has_stale_reports),
    script("paging-flap", flapping::an_acknowledged_alert_fires_again),
    script("paging-flap-partition", flapping::an_alert_flaps_across_a_partition),
];
