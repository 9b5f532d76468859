//! The invariants of files:
//!
//! - A file that a server has called replicated is on a majority of the current voters, minus the
//!   copies that were lost, until its message is deleted or expires.
//! - A server deletes a file's bytes only after a majority has stored the reason.
//! - After the faults, every server has each file that any has, and none has a deleted one.

use std::collections::BTreeSet;

use chatty_core::event::Identity;
use chatty_core::id::EventId;
use chatty_core::store::files::FileLookup;
use chatty_core::types::file::FileState;

use super::SimFile;
use crate::invariants::rosters::{EraKey, era_of};
use crate::server::Server;
use crate::world::World;

impl World {
    /// Records which files a server calls replicated after its step, and checks them.
    pub(crate) fn check_files(&mut self, n: usize) -> Result<(), String> {
        let era = era_of(&self.servers[n]);
        let is_new = |(message, file): &(&Identity, &SimFile)| {
            !file.replicated_in.contains(&era)
                && self.file_state(n, message) == Some(FileState::Replicated)
        };
        let new: Vec<_> =
            self.files.all.iter().filter(is_new).map(|(message, _)| *message).collect();
        for message in &new {
            self.files.all.entry(*message).and_modify(|file| _ = file.replicated_in.insert(era));
        }

        let voters = self.history.voters.len();
        let have_voters_changed =
            std::mem::replace(&mut self.files.checked_voters, voters) != voters;
        if have_voters_changed || !new.is_empty() { self.check_replicated_files() } else { Ok(()) }
    }

    pub(super) fn check_replicated_files(&self) -> Result<(), String> {
        for (message, file) in &self.files.all {
            // The guarantee doesn't cover what a machine accepted while it was cloned.
            if !self.may_be_removed(message) && !file.logs.iter().any(|log| self.is_forked(*log)) {
                file.replicated_in
                    .iter()
                    .try_for_each(|era| self.check_copies(message, file, *era))?;
            }
        }
        Ok(())
    }

    fn check_copies(&self, message: &Identity, file: &SimFile, era: EraKey) -> Result<(), String> {
        let voters =
            self.voters_of(era).cloned().unwrap_or_else(|| (0..self.swarm.servers).collect());

        // A copy's disk is lost when the copy is stopped.
        let counts = |(n, server): &(usize, &Server)| {
            (voters.contains(n) || *n != server.index) && server.disk.has_whole(message)
                || server.has_lost_file(message)
        };
        let holders = self.servers.iter().enumerate().filter(counts).map(|(_, it)| it.index);
        let holders: BTreeSet<usize> = holders.chain(file.damaged_on.iter().copied()).collect();
        if holders.len() * 2 > voters.len() {
            return Ok(());
        }

        Err(format!(
            "a file was called replicated and is on too few disks: of the voters {voters:?}, only \
             {holders:?} have or lost that of message {}",
            message.mid
        ))
    }

    /// Whether any server has begun to delete a message, or has let it expire.
    fn may_be_removed(&self, message: &Identity) -> bool {
        let has_expired = |it: &Server| message.mid.unix_ms() <= it.highest_cutoff_ms(message.room);
        self.ledger.hidden_since(message).is_some() || self.servers.iter().any(has_expired)
    }

    /// Checks that a server may delete a file's bytes because of this event.
    pub(super) fn check_file_deletion(
        &self,
        n: usize,
        message: &Identity,
        event: EventId,
    ) -> Result<(), String> {
        let had = |it: &&Server| it.disk.upto(event.log).max(it.lost_upto(event.log)) >= event.seq;
        let disks =
            self.servers.iter().filter(had).map(|it| it.index).collect::<BTreeSet<_>>().len();
        let is_replicated = disks * 2 > self.current_voters(n) || self.is_forked(event.log);
        if is_replicated && self.may_be_removed(message) {
            return Ok(());
        }

        let name = &self.servers[n].server_name;
        let mid = message.mid;
        Err(format!("{name} deleted a file too early: the deletion of {mid} is on {disks} disks"))
    }

    /// Describes a file that has not converged yet. The servers must hold the same logs.
    pub(crate) fn files_differ(&self) -> Option<String> {
        let mut live = 0;
        for (message, file) in &self.files.all {
            let is_live = match self.servers[0].disk.look_up(message) {
                FileLookup::Live(..) => true,
                FileLookup::Deleted(_) => false,
                FileLookup::Unknown => continue,
            };
            live += usize::from(is_live);

            let exists = self.originals().any(|server| server.disk.has_whole(message));
            let problem = |server: &Server| {
                let is_replicated =
                    || self.file_state(server.index, message) == Some(FileState::Replicated);
                if !is_live {
                    server.disk.pieces.contains_key(message).then_some("has not deleted")
                } else if exists && !server.disk.has_whole(message) {
                    Some("lacks")
                } else if file.plan.is_some() {
                    Some("waits for the upload of")
                } else {
                    (exists != is_replicated()).then_some("has the wrong state for")
                }
            };

            if let Some((name, what)) =
                self.originals().find_map(|it| Some((&it.server_name, problem(it)?)))
            {
                return Some(format!("{name} {what} a file: that of message {}", message.mid));
            }
        }

        let counted = |server: &Server| Some(server.replica.as_ref()?.files().totals().files);
        let server = self.originals().find(|server| counted(server) != Some(live))?;
        Some(format!(
            "{} counts {:?} files in place of {live}",
            server.server_name,
            counted(server)
        ))
    }
}
