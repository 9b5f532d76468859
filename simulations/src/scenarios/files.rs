//! Scripts in which files meet lost disks, bans, deletions and changes of the cluster's servers.

mod access;
mod copies;
mod loss;
mod rosters;
mod steps;

use chatty_core::types::file::PIECE_BYTES;

use super::script::{Script, roster_script as script};

/// All scripts, with the numbers of founders and machines.
pub const SCRIPTS: &[Script] = &[
    script("quorum", 3, 3, copies::a_file_reaches_a_majority),
    script("message-not-replicated", 3, 3, copies::a_holder_loses_the_message),
    script("holder-restarts", 3, 3, copies::a_holder_returns_without_the_file),
    script("holder-rolled-back", 3, 3, copies::a_rolled_back_disk_has_the_file),
    script("deletion-lost", 3, 3, copies::a_deletion_is_lost),
    script("drain", 3, 3, copies::a_drain_waits_for_a_peer),
    script("lost", 3, 3, loss::every_copy_of_a_file_is_lost),
    script("lost-after-upgrade", 3, 3, loss::a_file_of_an_older_version_is_lost),
    script("limits", 3, 3, access::two_files_compete_for_the_limit)
        .with(|swarm| swarm.limits.account_file_bytes = 3 * PIECE_BYTES as u64),
    script("access-ends", 3, 3, access::tickets_stop_working),
    script("ban-while-down", 3, 3, access::a_server_restarts_after_a_ban),
    script("file-before-ban", 3, 3, access::a_file_overtakes_a_ban),
    script("holder-removed", 3, 3, rosters::a_holder_is_removed),
    script("leaver-has-only-copy", 3, 3, rosters::the_leaver_has_the_only_copy),
    script("closer-lacks-message", 5, 5, rosters::the_closing_server_lacks_the_message),
    script("long-file-list", 3, 3, rosters::a_link_reopens_with_a_long_list)
        .with(|swarm| swarm.delay_micros = (100_000, 1000)),
    script("nothing-to-copy", 3, 3, rosters::abandoned_and_deleted_files_block_nothing),
    script("only-holder-dies", 4, 4, rosters::the_only_holder_dies_after_marking),
    script("clone-removed", 3, 3, rosters::a_clone_with_a_file_is_removed),
    script("slow-copy", 3, 3, rosters::one_file_takes_long)
        .with(|swarm| swarm.limits.file_bytes = u64::MAX),
    script("stalled-copy", 3, 3, rosters::a_copy_stalls),
    script("newcomer", 3, 4, rosters::a_newcomer_lacks_a_file),
];
