//! Connects the driver's file storage to the [`FileLedger`] and to access control.

use chatty_protocol::features::profiles::ImageId;

use super::Replica;
use crate::bugs::bug;
use crate::chat::features::profiles::images;
use crate::chat::features::timeline::files::authorize_transfer;
use crate::node::files::FileLedger;
use crate::types::event::Identity;
use crate::types::file::FileState;
use crate::types::file_ticket::FileTicket;
use crate::types::id::EventId;
use crate::types::time::Now;
use crate::wire::session::Line;
use crate::wire::transfer::TransferRefusal;

impl Replica {
    /// Read access to the file ledger.
    pub const fn files(&self) -> &FileLedger {
        &self.node.broadcast.files
    }

    /// Records whether a message's file is whole and synced on this disk. At startup, report all
    /// whole files before the first link.
    pub fn set_file_whole(&mut self, message: &Identity, is_whole: bool) {
        self.node.broadcast.files.set_whole(message, is_whole);
    }

    /// Records that a client has uploaded a part to this server, so that the others fetch it. If
    /// that completed the file, call [`Self::set_file_whole`] first.
    pub fn on_file_upload(&mut self, now: Now, message: &Identity) {
        self.node.broadcast.files.on_upload(now.time, message);
    }

    /// Records that this many bytes of a file were fetched from another server. That keeps a change
    /// of voters open while it waits for the file.
    pub fn on_file_fetch(&mut self, message: &Identity, bytes: u64) {
        self.node.broadcast.files.on_fetch(message, bytes);
    }

    /// Records how many more bytes of files fit on this disk. Larger files are refused.
    pub const fn set_file_space(&mut self, bytes: u64) {
        self.node.broadcast.files.free_bytes = Some(bytes);
    }

    /// Takes the files whose messages were deleted or have expired since the last call. Their bytes
    /// may be deleted once [`crate::store::files::look_up`] names an event that
    /// [`Self::is_replicated`].
    pub fn take_removed_files(&mut self) -> Vec<Identity> {
        self.node.broadcast.files.take_removed()
    }

    /// Whether an event is on a quorum's disks.
    pub fn is_replicated(&self, event: EventId) -> bool {
        self.node.broadcast.replicated_upto(event.log) >= event.seq || bug!(FileDeletedEarly)
    }

    /// How far a message's file has got, and how many reachable servers hold it whole. Returns `None`
    /// if this server has no such file.
    pub fn file_state(&self, now: Now, message: &Identity) -> Option<(FileState, usize)> {
        self.node.file_state(now.time, message)
    }

    /// The event that holds a profile photo or a custom emoji, if it is current and the holder of this image ticket
    /// can see it.
    ///
    /// # Errors
    /// The ticket is not valid, or this server is catching up.
    pub fn locate_image(
        &self,
        now: Now,
        ticket: &str,
        image: ImageId,
    ) -> Result<Option<EventId>, TransferRefusal> {
        images::locate(&self.chat, &self.node, self.time_ms(now), ticket, image)
    }

    /// Checks that a ticket's holder may transfer its file now. `entry` is the file's message, if
    /// this disk has it.
    ///
    /// # Errors
    /// Why not.
    pub fn authorize_transfer(
        &self,
        now: Now,
        ticket: &FileTicket,
        entry: Option<&Line>,
    ) -> Result<(), TransferRefusal> {
        authorize_transfer(&self.chat, &self.node, self.time_ms(now), ticket, entry)
    }
}
