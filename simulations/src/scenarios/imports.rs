//! Scripts on imports, which meet watching users, slow and dying servers, and damaged disks.

mod clients;
mod repair;
mod servers;
mod steps;

use super::script::{Script, roster_script as script};

pub(super) use steps::Import;

/// All scripts, with the numbers of founders and machines.
pub const SCRIPTS: &[Script] = &[
    script("quiet", 3, 3, clients::a_member_watches_an_import),
    script("returning-client", 3, 3, clients::a_member_returns_after_an_import)
        .with(|swarm| swarm.limits.recent_lines = 1),
    script("import-before-ban", 3, 3, clients::an_import_overtakes_a_ban),
    script("deleted", 3, 3, clients::a_deleted_message_is_imported_again),
    script("repair", 3, 3, repair::a_user_changes_messages_across_a_partition),
    script("behind", 3, 3, servers::a_server_returns_after_an_import)
        .with(|swarm| swarm.limits.attach_lag = 20),
    script("clocks", 3, 3, servers::the_importing_clock_is_ahead),
    script("slow-server", 3, 3, servers::one_server_receives_nothing),
    script("cut-anywhere", 3, 3, servers::a_log_ends_in_the_middle_of_a_message),
    script("salvage", 3, 3, servers::a_damaged_disk_has_the_only_copy),
    script("roster-change", 3, 4, servers::the_voters_change_during_an_import),
    script("random-faults", 3, 3, servers::imports_resume_after_random_faults),
];
