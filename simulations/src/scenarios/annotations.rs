//! Scripts in which edits, deletions, reactions, replies and mentions meet partitions, failovers and damaged
//! disks.
//!
//! Visitors act at chosen servers, and a script asserts that it has set up its case.

mod activity;
mod clients;
mod servers;
mod steps;

use super::script::{Script, watched_script as script};

/// All scripts.
pub const SCRIPTS: &[Script] = &[
    script("resend-after-deletion", servers::a_deleted_message_is_resent),
    script("stalled-edit", servers::a_stalled_server_holds_an_older_edit),
    script("return-from-cache", clients::clients_return_after_a_deletion),
    script("return-from-disk", clients::clients_return_after_a_deletion)
        .with(|swarm| swarm.limits.recent_lines = 1),
    script("edit-before-ban", servers::an_edit_overtakes_a_ban),
    script("edit-with-ban", servers::an_edit_arrives_together_with_a_ban),
    script("edited-message-expires", servers::an_edited_message_expires)
        .with(|swarm| swarm.retention.messages = 2),
    script("salvage", servers::a_damaged_disk_has_the_only_copy),
    script("conversation-after-wipe", servers::the_only_direct_message_is_deleted)
        // Otherwise the wiped server gets the whole message from the memory of the others.
        .with(|swarm| swarm.limits.tail_events = 1),
    script("account-erased", servers::an_account_is_erased_across_a_partition),
    script("deletion-on-lost-disk", clients::the_only_disk_with_a_deletion_is_lost),
    script(
        "closed-while-isolated",
        super::admission::the_chat_is_closed_while_a_server_is_isolated,
    ),
    script("annotation-first", servers::annotations_arrive_before_their_message),
    script("reaction-storm", clients::clients_fail_over_during_a_reaction_storm),
    script("gap-over-edit", clients::slow_clients_miss_an_edit)
        .with(|swarm| swarm.limits.session_queue_bytes = 2000),
    script("deletion-during-read", clients::a_message_is_deleted_while_it_is_read)
        .with(|swarm| swarm.read_micros = 200_000),
    script("late-mention", activity::a_mention_arrives_late),
    script("mentions", activity::mentions_meet_random_faults),
    script("mention-and-ban", activity::a_mentioned_user_is_banned),
    script("saved-and-deleted", activity::a_saved_message_is_deleted),
];
