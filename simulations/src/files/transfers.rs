//! Moves and deletes pieces, as `crates/runtime/src/files` and an uploading client do.

use chatty_core::event::Identity;
use chatty_core::node::files::WantedFile;
use chatty_core::store::files::{FileLookup, has_whole_note, look_up};
use chatty_core::types::file::{FileState, PIECE_BYTES};
use chatty_core::types::file_ticket::{Bearer, FileTicket};
use chatty_core::wire::transfer::RefusalCode;

use super::UploadPlan;
use crate::environment::disk::Disk;
use crate::environment::randomness::RandomStream;
use crate::server::Server;
use crate::world::World;

/// How many files a server fetches at once.
const FETCHES_MAX: usize = 4;
/// During faults, a file is damaged in one of this many of a server's steps.
const DAMAGE_ONE_IN: u64 = 100;

impl Disk {
    /// What its database says about a message's file.
    pub(crate) fn look_up(&self, message: &Identity) -> FileLookup {
        let Ok(lookup) = look_up(&**self, message);
        lookup
    }

    pub(crate) fn pieces_of(&self, message: &Identity) -> u32 {
        self.pieces.get(message).map_or(0, |stored| stored.count)
    }

    pub(crate) fn has_whole(&self, message: &Identity) -> bool {
        self.pieces.get(message).is_some_and(|stored| stored.is_whole)
    }

    pub(crate) fn has_whole_note(&self, message: &Identity) -> bool {
        let Ok(has_note) = has_whole_note(&**self, message);
        has_note
    }

    fn is_live(&self, message: &Identity) -> bool {
        matches!(self.look_up(message), FileLookup::Live(..))
    }
}

impl Server {
    /// Tells a new run what is on its disk.
    pub(crate) fn load_files(&mut self) {
        let Some(replica) = &mut self.replica else { return };
        self.orphaned_files.clear();
        for (message, stored) in &self.disk.pieces {
            replica.set_file_whole(message, stored.is_whole);
            if !replica.files().is_live(message) {
                self.orphaned_files.insert(*message);
            }
        }
    }
}

impl World {
    /// Takes the next step of every upload, fetcher and cleanup.
    pub(crate) fn move_files(&mut self) -> Result<(), String> {
        if self.files.all.is_empty() {
            return Ok(());
        }

        for message in self.files.all.keys().copied().collect::<Vec<_>>() {
            self.continue_upload(message);
        }

        for n in 0..self.servers.len() {
            if self.is_running(n) && !self.files.held_back.contains(&n) {
                self.fetch_files(n);
                self.delete_removed_files(n)?;
                self.maybe_damage_file(n);
            }
            if self.is_running(n) && self.files.has_notes {
                self.update_notes(n);
            }
        }
        self.check_replicated_files()
    }

    fn is_running(&self, n: usize) -> bool {
        self.servers[n].is_alive() && !self.servers[n].is_paused(self.time)
    }

    /// What a server answers to a request with this ticket.
    pub(crate) fn use_ticket(&self, n: usize, ticket: &FileTicket) -> Result<(), RefusalCode> {
        let server = &self.servers[n];
        let replica = server.replica.as_ref().filter(|_| self.is_running(n));
        let replica = replica.ok_or(RefusalCode::Unavailable)?;
        let (message, found) = match server.disk.look_up(&ticket.message) {
            FileLookup::Live(message, _) => (Some(message), Ok(())),
            FileLookup::Deleted(_) => (None, Err(RefusalCode::Deleted)),
            FileLookup::Unknown => (None, Err(RefusalCode::Unavailable)),
        };
        let allowed = replica.authorize_transfer(self.now_of(n), ticket, message.as_ref());
        allowed.map_err(|refusal| refusal.code).and(found)
    }

    /// How far a file has got according to a server.
    pub(crate) fn file_state(&self, n: usize, message: &Identity) -> Option<FileState> {
        Some(self.servers[n].replica.as_ref()?.file_state(self.now_of(n), message)?.0)
    }

    fn continue_upload(&mut self, message: Identity) {
        let file = &self.files.all[&message];
        let (Some(plan), pieces) = (file.plan, file.pieces) else { return };
        let servers = self.servers.len() as u64;
        let rng = self.randomness.of(RandomStream::Client(0));
        let n = file.server.unwrap_or_else(|| rng.below(servers) as usize);
        let bearer = Bearer::User(message.account, None);
        let answer = self.use_ticket(n, &FileTicket::new(bearer, message, self.now_of(n).wall_ms));
        let goal = pieces - u32::from(plan == UploadPlan::Abandon);
        let (has_stopped, stays) = match answer {
            Err(RefusalCode::Forbidden | RefusalCode::Deleted) => (true, false),
            Err(_) => (false, false),
            Ok(()) if self.servers[n].disk.pieces_of(&message) < goal => {
                (false, self.upload_piece(n, message))
            }
            Ok(()) if plan == UploadPlan::Abandon => (true, false),
            Ok(()) => (self.file_state(n, &message) == Some(FileState::Replicated), true),
        };

        self.files.all.entry(message).and_modify(|file| {
            file.plan = (!has_stopped).then_some(plan);
            file.server = stays.then_some(n);
        });
    }

    /// Stores the next piece from a client. Returns `false` if the disk is full or stalled.
    pub(crate) fn upload_piece(&mut self, n: usize, message: Identity) -> bool {
        let is_stored = self.store_piece(n, message);
        let now = self.now_of(n);
        if let Some(replica) = self.servers[n].replica.as_mut().filter(|_| is_stored) {
            replica.on_file_upload(now, &message);
        }
        is_stored
    }

    fn store_piece(&mut self, n: usize, message: Identity) -> bool {
        let server = &mut self.servers[n];
        let is_writable = !server.full && server.disk_stall(self.time).is_none();
        let Some(replica) = server.replica.as_mut().filter(|_| is_writable) else { return false };
        let stored = server.disk.pieces.entry(message).or_default();
        stored.count += 1;
        stored.is_whole = stored.count >= self.files.all[&message].pieces;
        replica.set_file_whole(&message, stored.is_whole);
        self.tick_soon(n);
        true
    }

    fn fetch_files(&mut self, n: usize) {
        let Some(replica) = &self.servers[n].replica else { return };
        let wanted = replica.files().all_wanted(self.time).filter(|it| self.can_fetch(n, it));
        for WantedFile { message, .. } in wanted.take(FETCHES_MAX).collect::<Vec<_>>() {
            if self.store_piece(n, message)
                && let Some(replica) = &mut self.servers[n].replica
            {
                replica.on_file_fetch(&message, PIECE_BYTES as u64);
                self.files.fetched += u64::from(self.servers[n].disk.has_whole(&message));
            }
        }
    }

    /// Whether one of a file's sources can send the next piece to this server.
    fn can_fetch(&self, n: usize, WantedFile { message, sources, .. }: &WantedFile) -> bool {
        let disk = &self.servers[n].disk;
        let serves = |(m, source): (usize, &Server)| {
            sources.contains(&source.server_name)
                && self.is_running(m)
                && !self.is_blocked(n, m)
                && !self.is_blocked(m, n)
                && source.disk.pieces_of(message) > disk.pieces_of(message)
                && source.disk.is_live(message)
        };
        disk.is_live(message) && self.servers.iter().enumerate().any(serves)
    }

    fn update_notes(&mut self, n: usize) {
        let now = self.now_of(n);
        let server = &mut self.servers[n];
        let Some(replica) = &mut server.replica else { return };
        for message in replica.files().unread_notes(usize::MAX) {
            replica.set_file_noted(&message, server.disk.has_whole_note(&message));
        }

        replica.write_file_notes(now);
        self.tick_soon(n);
    }

    fn delete_removed_files(&mut self, n: usize) -> Result<(), String> {
        let server = &mut self.servers[n];
        let Some(replica) = &mut server.replica else { return Ok(()) };
        server.orphaned_files.extend(replica.take_removed_files());

        let mut deleted = Vec::new();
        server.orphaned_files.retain(|message| match server.disk.look_up(message) {
            FileLookup::Live(..) => false,
            FileLookup::Deleted(event) if replica.is_replicated(event) => {
                replica.set_file_whole(message, false);
                deleted.extend(server.disk.pieces.remove(message).map(|_| (*message, event)));
                false
            }
            FileLookup::Deleted(_) | FileLookup::Unknown => true,
        });

        for (message, event) in deleted {
            self.files.deleted += 1;
            self.check_file_deletion(n, &message, event)?;
            self.tick_soon(n);
        }
        Ok(())
    }

    /// A damaged copy is missing from its server's mark, so this spares worlds whose voters change.
    fn maybe_damage_file(&mut self, n: usize) {
        let rng = self.randomness.of(RandomStream::Disk(n));
        if self.faults_active && self.swarm.founding.is_none() && rng.one_in(DAMAGE_ONE_IN) {
            let stored = &self.servers[n].disk.pieces;
            let chosen = stored.keys().nth(rng.below(stored.len().max(1) as u64) as usize).copied();
            chosen.into_iter().for_each(|message| self.damage_file(n, message));
        }
    }

    /// A server finds that a file on its disk is damaged, and discards it.
    pub(crate) fn damage_file(&mut self, n: usize, message: Identity) {
        let server = &mut self.servers[n];
        if server.disk.pieces.remove(&message).is_some_and(|stored| stored.is_whole) {
            self.files
                .all
                .entry(message)
                .and_modify(|file| _ = file.damaged_on.insert(server.index));
        }

        if let Some(replica) = &mut server.replica {
            replica.set_file_whole(&message, false);
            self.tick_soon(n);
        }
    }
}
