//! The conditions about backups, and about what is left to do after the cluster's keys were
//! replaced because a server was stolen.

use super::{Code, Host, PeerProblem, RESTART_GRACE, Search, how_to_join};
use crate::lineage::HOW_TO_REPLACE_SECRET;

impl Search<'_> {
    pub(super) fn backups(&mut self, host: &Host) {
        let me = self.me;
        let status = &host.backups;
        let first = self.first_server();

        if status.is_overdue {
            let action = "Its log has the reason. Check that the folder in `backup.folder` exists there, is writable and has space.";
            let summary = format!("The scheduled backups of {me} have stopped.");
            self.add(Code::BackupOverdue, summary, action);
        }

        if status.lacks_files {
            let action = "Check that it has free space, and run `chatty verify`. If its log says that no server has a file, see docs/operate/backups.md. Then delete its partial backups, and it takes a new one.";
            let summary = format!("The last backup of {me} lacks files.");
            self.add(Code::BackupIncomplete, summary, action);
        }

        if status.has_copy_failed {
            let summary = format!("The backup command of {me} has failed.");
            self.add(Code::OffsiteFailing, summary, "Its log has the reason.");
        }

        if !status.orphans.is_empty() {
            let patterns: Vec<_> =
                status.orphans.iter().map(|prefix| format!("{prefix}*")).collect();
            let names = patterns.join(", ");
            let action = "They are from a former server, from before a recovery, or from a restored copy. Stop any such copy. Once there are no problems, delete those that you no longer need.";
            let summary =
                format!("Nobody rotates these backups in the `backup.folder` of {me}: {names}");
            self.add(Code::BackupsNotRotated, summary, action).about(first);
        }

        if host.lacks_backup_folder && self.server.peers.is_empty() {
            let action = "Run `chatty-server config set backup.folder FOLDER`, or add a server.";
            let summary = format!("{me} is the only server, and has no scheduled backups.");
            self.add(Code::NoBackups, summary, action);
        }

        // The rest concerns the whole cluster. Nobody at a site without a vote can act on it.
        if self.server.may_be_away {
            return;
        }

        if host.lacks_offsite_copy {
            let action = if host.lacks_backup_folder {
                "Run `chatty-server config set backup.folder FOLDER`. Only scheduled backups are copied."
            } else {
                "Set `[backup] command` in the server.toml of a server at the main site, or CHATTY_BACKUP_COMMAND. If it is set, read that server's log."
            };
            let summary = format!(
                "Neither {first} nor another server has made a recent off-site copy of a backup."
            );
            self.add(Code::OffsiteOverdue, summary, action).about(first).grace = RESTART_GRACE;
        }

        if status.withholds_keys {
            let action = "Once the stolen machine can't read the backups or their copies, run `chatty-server config set backup.with_keys yes`.";
            let summary = format!(
                "The scheduled backups of {first} and any other servers lack the new keys."
            );
            self.add(Code::BackupKeysWithheld, summary, action).about(first);
        }
    }

    pub(super) fn theft(&mut self, host: &Host) {
        let me = self.me;
        if host.peer_problem == Some(PeerProblem::RetiredSecret) {
            let summary = format!(
                "The CHATTY_SECRET of {me} is from before the new keys, so no server can join with it."
            );
            self.add(Code::SecretRetired, summary, HOW_TO_REPLACE_SECRET);
        }

        if host.backups.has_old_keys {
            let summary = format!(
                "The backup folder shows that the keys of {me} were replaced, so it takes no backups."
            );
            let action = format!(
                "If that was only practice on a copy, move its backups away. Otherwise {}",
                how_to_join(me)
            );
            self.add(Code::OldKeys, summary, action);
        }

        for name in &host.with_old_keys {
            let summary = format!(
                "{name} has not joined since the keys were replaced, and may go on with the old ones."
            );
            let action = format!(
                "When it is reachable, {} If it is stolen or gone, run `chatty-server remove {name}` on {me}.",
                how_to_join(name)
            );
            self.add(Code::OldKeys, summary, action).about(name);
        }
    }
}
